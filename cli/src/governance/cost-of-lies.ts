/** Says what a proven lie costs each role under a policy (rules G3, H4). */
import { economyOf, penaltyOf } from '@scs/protocol/economy';
import { formatSym } from '@scs/protocol/core';
import { challengePolicy, isPilot, type Genesis, type Policy } from '@scs/protocol/governance';
import { CHAIN_IDS } from '../genesis/chain-ids.ts';

interface CostOfLies {
  readonly sections: readonly { readonly heading: string; readonly sentences: readonly string[] }[];
  readonly warnings: readonly string[];
}

const sym = (amount: bigint): string => `${formatSym(amount)} SYM`;

const sentencesOf = (policy: Policy): string[] => {
  const { enterprise, master } = economyOf(policy).stakes;
  const { bondBasisPoints, shareBasisPoints } = challengePolicy(policy);
  const { amount: penalty } = penaltyOf(enterprise, 'confirmed_challenge', 0);
  const reward = (penalty * BigInt(shareBasisPoints)) / 10_000n;
  return [
    enterprise > 0n
      ? `An enterprise must bond ${sym(enterprise)} to serve Tasks. A falsified result costs it ${sym(penalty)} of that, and its fee. A second one costs the rest, and its membership.`
      : 'An enterprise need not bond anything. A falsified result then costs it only its fee, and a second one its membership.',
    `A challenger who proves the lie then gets ${reward > 0n ? sym(reward) : 'nothing'}. One who is wrong loses ${bondBasisPoints / 100} % of the Task's price.`,
    master > 0n
      ? `A master must bond ${sym(master)} to earn node rewards, but keeps its seat without. Voting for two blocks at one height costs it all that it has bonded.`
      : 'A master need not bond anything. Voting for two blocks at one height then costs it no SYM.',
    'No lie of a producer or a submitter can be proven, so they lose nothing.',
  ];
};

/**
 * A pilot has neither stakes nor evidence, which its own description says. The warning is for a
 * group on mainnet that an older release founded without stakes, or that voted them away.
 */
export const costOfLies = (policy: Policy, genesis: Genesis): CostOfLies => {
  if (isPilot(genesis)) return { sections: [], warnings: [] };
  const { stakes } = economyOf(policy);
  const free = (['enterprise', 'master'] as const).filter((role) => stakes[role] === 0n);
  const roles = free.map((role) => `${role}s`).join(' and ');
  const parameters = free.map((role) => `economy.stakes.${role}`).join(' and ');
  return {
    sections: [{ heading: 'What a proven lie costs', sentences: sentencesOf(policy) }],
    warnings:
      free.length === 0 || genesis.chain?.chainId !== CHAIN_IDS.mainnet
        ? []
        : [
            `Warning: a proven lie costs ${roles} no stake. Set the policy's ${parameters}: see docs/concepts/economics.md#choosing-the-stakes.`,
          ],
  };
};
