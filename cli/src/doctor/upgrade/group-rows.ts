/** The rows of the changelog that follow from the genesis. They concern the operator and each owner. */
import type { Genesis } from '@scs/protocol/governance';
import { depositProblems, holdsRealMoney } from '../../founding/real-money.ts';
import { CHAIN_IDS } from '../../genesis/chain-ids.ts';
import type { Rows } from './rows.ts';

const isOnAptos = ({ chain, profile }: Genesis): boolean =>
  !profile && (chain?.chainId === CHAIN_IDS.mainnet || chain?.chainId === CHAIN_IDS.testnet);

export const GROUP_ROWS: Rows<Genesis> = {
  'new-plugin': () => 'Everybody who asks needs the new plugin or library before the vote.',
  heaviest: () => 'Clipped numbers get a warning, until their table declares its heaviest people.',
  'check-code': (genesis) => isOnAptos(genesis) && 'Each machine that deposits or stakes must compare the code once.',
  'real-money': (genesis) =>
    holdsRealMoney(genesis) &&
    depositProblems(genesis, { policy: genesis.policy, homes: genesis.homes, rotations: 0 }).length > 0 &&
    'As it was founded, this group takes no further deposit.',
};
