/**
 * Shows an account's unclaimed earnings, funded or still owed, and the dividend pot (rules K2, K3,
 * K6).
 */
import { formatSym } from '@scs/protocol/core';
import { parseChainInteger, type Ledger } from '@scs/client/cluster';
import type { ClaimOutput } from './dividend-file.ts';
import { alignColumns } from './money.ts';

export interface RewardBalances {
  readonly claimable: bigint;
  /** The amount that a claim would pay now. The rest is owed until the treasury can fund it. */
  readonly funded: bigint;
}
/** The output of `-o json`, in SYM. */
export interface RewardsOutput {
  readonly account: string;
  readonly claimable: string;
  readonly funded: string;
  readonly owed: string;
  readonly dividends: {
    /**
     * The treasury's pot, the part that published roots have promised, and the part left for new
     * roots.
     */
    readonly pot: string;
    readonly promised: string;
    readonly next: string;
    /** Owed to the pot until the treasury can fund it. */
    readonly owed: string;
    /** With --dividends, the file's proofs and the amount that they can claim now. */
    readonly proofs?: readonly ClaimOutput[];
    readonly claimable?: string;
  };
}

const least = (a: bigint, b: bigint): bigint => (a < b ? a : b);

export const readRewards = async (ledger: Ledger, address: string): Promise<RewardBalances> => {
  const point = await ledger.check();
  const [[claimable], [held]] = await Promise.all([
    ledger.view('rewards::claimable', [address], point),
    ledger.view('rewards::totals', [], point),
  ]);
  return {
    claimable: parseChainInteger(claimable),
    funded: least(parseChainInteger(claimable), parseChainInteger(held)),
  };
};

export const readPot = async (
  ledger: Ledger,
): Promise<{ readonly pot: bigint; readonly promised: bigint; readonly owed: bigint }> => {
  const point = await ledger.check();
  const [[, pot, , owed], [promised]] = await Promise.all([
    ledger.view('treasury::totals', [], point),
    ledger.view('dividends::promised', [], point),
  ]);
  return { pot: parseChainInteger(pot), promised: parseChainInteger(promised), owed: parseChainInteger(owed) };
};

export const toRewardsOutput = (
  account: string,
  { claimable, funded }: RewardBalances,
  { pot, promised, owed }: Awaited<ReturnType<typeof readPot>>,
  proofs: { readonly claims: readonly ClaimOutput[]; readonly claimable: bigint } | undefined,
): RewardsOutput => ({
  account,
  claimable: formatSym(claimable),
  funded: formatSym(funded),
  owed: formatSym(claimable - funded),
  dividends: {
    pot: formatSym(pot),
    promised: formatSym(promised),
    next: formatSym(pot - promised),
    owed: formatSym(owed),
    ...(proofs && { proofs: proofs.claims, claimable: formatSym(proofs.claimable) }),
  },
});

export const rewardLines = ({ account, claimable, funded, owed, dividends }: RewardsOutput): string[] => [
  ...alignColumns([
    ['account', account],
    ['rewards', `${claimable} SYM: ${funded} can be claimed now, ${owed} not funded yet`],
    [
      'next dividends',
      `${dividends.next} SYM wait in the pot for the next roots; ${dividends.promised} are promised by roots already`,
    ],
    ...(dividends.claimable === undefined
      ? []
      : [['dividends', `${dividends.claimable} SYM can be claimed by this file`]]),
  ]),
  ...(dividends.proofs
    ? [
        '',
        ...alignColumns([
          ['root', 'leaf', 'SYM', 'pays you', 'state'],
          ...dividends.proofs.map((p) => [p.number, `${p.index}`, p.amount, p.pays, p.state]),
        ]),
      ]
    : []),
];
