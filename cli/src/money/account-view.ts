/**
 * Reads all SYM balances of one account at one ledger version, and formats them (rules K2, K8, G3).
 */
import { formatSym } from '@scs/protocol/core';
import { stakeRoles } from '@scs/protocol/economy';
import { formatChainTime, parseChainInteger, readBond, type Bond, type Ledger } from '@scs/client/cluster';
import { alignColumns } from '@scs/runtime';

/** The output of `-o json`. Amounts are decimal strings in SYM, and times are in RFC 3339. */
export interface StakeOutput {
  readonly role: string;
  readonly bonded: string;
  readonly since?: string;
  readonly unbonding: string;
  readonly ripensAt?: string;
  readonly offences: number;
  readonly expelled: boolean;
}
export interface AccountOutput {
  readonly account: string;
  readonly balance: string;
  readonly escrow: string;
  readonly withdrawing: string;
  readonly ripensAt?: string;
  readonly expiresAt?: string;
  readonly debt: string;
  readonly claimable: string;
  /** In whole native coins of the chain, not in SYM. */
  readonly gas: string;
  /** The stakes of the roles that have a bonded, unbonding or slashed amount. */
  readonly stakes: readonly StakeOutput[];
}

const stakeOf = (role: string, { bonded, since, unbonding, ripensAt, offences, expelled }: Bond): StakeOutput => ({
  role,
  bonded: formatSym(bonded),
  ...(since > 0n && { since: formatChainTime(since) }),
  unbonding: formatSym(unbonding),
  ...(unbonding > 0n && { ripensAt: formatChainTime(ripensAt) }),
  offences: Number(offences),
  expelled,
});

type Escrow = [held: bigint, withdrawing: bigint, ripensAt: bigint, expiresAt: bigint, debt: bigint];

/** Throws ScsError if the chain is unreachable or is the wrong one. */
export const readAccount = async (ledger: Ledger, address: string): Promise<AccountOutput> => {
  const point = await ledger.check();
  const stakesAs = async ([role, number]: [string, number]): Promise<StakeOutput[]> => {
    const bond = await readBond(ledger, number, address, point);
    return bond.bonded + bond.unbonding + bond.offences > 0n ? [stakeOf(role, bond)] : [];
  };
  const [[balance], escrow, [claimable], gas, stakes] = await Promise.all([
    ledger.view('sym::balance', [address], point),
    ledger.view('escrow::account', [address], point),
    ledger.view('rewards::claimable', [address], point),
    ledger.gasBalance(address),
    Promise.all(Object.entries(stakeRoles).map(stakesAs)),
  ]);
  const [held, withdrawing, ripensAt, expiresAt, debt] = escrow.map(parseChainInteger) as Escrow;
  return {
    account: address,
    balance: formatSym(parseChainInteger(balance)),
    escrow: formatSym(held),
    withdrawing: formatSym(withdrawing),
    ...(withdrawing > 0n && { ripensAt: formatChainTime(ripensAt), expiresAt: formatChainTime(expiresAt) }),
    debt: formatSym(debt),
    claimable: formatSym(parseChainInteger(claimable)),
    gas: formatSym(gas),
    stakes: stakes.flat(),
  };
};

const stakeText = ({ bonded, since, unbonding, ripensAt, offences, expelled }: StakeOutput): string =>
  [
    `${bonded} SYM bonded${since ? ` since ${since}` : ''}`,
    ...(ripensAt ? [`${unbonding} SYM unbonding, to be collected from ${ripensAt}`] : []),
    ...(offences > 0 ? [`${offences} ${offences === 1 ? 'offence' : 'offences'}`] : []),
    ...(expelled ? ['expelled'] : []),
  ].join('; ');

export const accountLines = (view: AccountOutput, locked?: string): string[] =>
  alignColumns([
    ['account', view.account],
    ['balance', `${view.balance} SYM`],
    ['escrow', `${view.escrow} SYM`],
    ...(locked === undefined ? [] : [['locked', locked]]),
    [
      'withdrawing',
      `${view.withdrawing} SYM${view.ripensAt ? `, to be collected from ${view.ripensAt} until ${view.expiresAt}` : ''}`,
    ],
    ['debt', `${view.debt} SYM`],
    ['claimable', `${view.claimable} SYM`],
    ...view.stakes.map((stake) => [`stake, ${stake.role}`, stakeText(stake)]),
    ['gas', `${view.gas} of the chain's own coin`],
  ]);
