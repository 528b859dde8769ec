/**
 * The masters' side of dividends (rule K6). Batches add the subjects' share to each Vault's pot for
 * the epoch. When the epoch closes, the pot is fixed and the Vault may publish a Merkle root over
 * it. All amounts follow from charges, never from who or how many were in a result. Amounts that
 * roots don't pay out flow into later pots.
 */
import type { CommandOf } from '../../log/commands.ts';
import { encodeDividendRoot } from '../../economy/dividends.ts';
import { economyOf, type Economy } from '../../economy/parameters.ts';
import { verifyStatement } from '../../core/statements.ts';
import { qualityFunds } from '../../economy/quality.ts';
import { distribute } from '../../economy/settlement.ts';
import type { PotRecord } from '../../log/state.ts';
import { fault, policyOf, type Fault, type Rule } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { has } from '../common/versions.ts';
import { decideLeaf, economyIn } from './chain-leaves.ts';

type Publish = CommandOf<'vault.dividends'>;
const potsIndex = (epoch: number): string => `pots/${epoch}`;
export const potName = (epoch: number, vault: string): string => `${epoch}/${vault}`;

/**
 * Returns each delivering Vault's share of a task's dividends. The remainder stays in the chain's
 * pot.
 */
export const shareOfVault = (dividends: bigint, delivered: number): bigint =>
  delivered === 0 ? 0n : dividends / BigInt(delivered);

/**
 * The number of leaves under a root depends only on the policy. It is twice the subjects of the
 * largest band, so that half of the leaves can be blinding values.
 */
export const leavesUnderRoot = ({ dividends }: Pick<Economy, 'dividends'>): bigint =>
  2n ** BigInt(Math.max(...dividends.subjectBits) + 1);
/**
 * Returns the maximum number of subjects in this size band, from which a Vault's rate is computed.
 */
export const subjectsOfBand = ({ dividends }: Pick<Economy, 'dividends'>, sizeBand: number): bigint =>
  2n ** BigInt(dividends.subjectBits[Math.min(sizeBand, dividends.subjectBits.length - 1)]!);

/** Adds a batch's shares to the Vaults' pots for the open epoch. */
export const fillPots = (draft: Draft, shares: ReadonlyMap<string, bigint>): void => {
  const { epoch } = draft.must('meta');
  const index = draft.get('index', potsIndex(epoch)) ?? [];
  const fresh = [...shares.keys()].filter((vault) => !draft.get('pot', potName(epoch, vault)));
  let sum = 0n;
  for (const [vault, share] of shares) {
    const known = draft.get('pot', potName(epoch, vault));
    draft.put('pot', potName(epoch, vault), { ...known, epoch, vault, amount: (known?.amount ?? 0n) + share });
    sum += share;
  }
  if (fresh.length > 0) draft.put('index', potsIndex(epoch), [...index, ...fresh].toSorted());
  const economy = economyIn(draft);
  if (sum > 0n) draft.put('economy', '', { ...economy, earmarked: economy.earmarked + sum });
};

/** Adds the quality points of a Vault's receipts to its pot for the open epoch (rule K4). */
export const addPoints = (draft: Draft, vault: string, points: bigint, { pot, cap }: Economy['quality']): void => {
  fillPots(draft, new Map([[vault, 0n]]));
  const name = potName(draft.must('meta').epoch, vault);
  const known = draft.must('pot', name);
  draft.put('pot', name, {
    ...known,
    quality: { points: (known.quality?.points ?? 0n) + points, pot, cap, earned: 0n },
  });
};

/** Divides an amount among the pots by weight. */
const partsOf = (
  amount: bigint,
  pots: readonly PotRecord[],
  weightOf: (pot: PotRecord) => bigint,
): ((pot: PotRecord) => bigint) => {
  const weights = pots.map((pot) => ({ account: pot.vault, weight: weightOf(pot) }));
  const parts = new Map(distribute(amount, weights).map((part) => [part.account, part.amount]));
  return ({ vault }) => parts.get(vault) ?? 0n;
};

/**
 * Fixes the pots when the epoch closes, adding the chain's unpromised surplus and the quality
 * rewards (rule K4). Returns the Vaults that have one.
 */
export const closePots = (draft: Draft, epoch: number): readonly string[] => {
  const vaults = draft.get('index', potsIndex(epoch)) ?? [];
  if (vaults.length === 0) return [];
  draft.drop('index', potsIndex(epoch));
  const economy = economyIn(draft);
  const pots = vaults.map((vault) => draft.must('pot', potName(epoch, vault)));
  const surplus = economy.unpromised > economy.earmarked ? economy.unpromised - economy.earmarked : 0n;
  const fees = pots.reduce((sum, { amount }) => sum + amount, 0n);
  const { fromSurplus, fromFees } = qualityFunds(pots.find((pot) => pot.quality)?.quality?.pot ?? 0n, surplus, fees);
  const surplusLeft = fees === 0n ? 0n : surplus - fromSurplus;
  const surplusShare = partsOf(surplusLeft, pots, ({ amount }) => amount);
  const qualityLevy = partsOf(fromFees, pots, ({ amount }) => amount);
  const earned = partsOf(fromSurplus + fromFees, pots, ({ quality }) => quality?.points ?? 0n);
  for (const pot of pots)
    draft.put('pot', potName(epoch, pot.vault), {
      ...pot,
      total: pot.amount + surplusShare(pot) - qualityLevy(pot) + earned(pot),
      ...(pot.quality && { quality: { ...pot.quality, earned: earned(pot) } }),
    });
  if (surplus > 0n) draft.put('economy', '', { ...economy, earmarked: economy.earmarked + fromSurplus + surplusLeft });
  return vaults;
};

const publishedBefore = (pot: PotRecord, { vault, epoch, root }: Publish['statement']): Fault =>
  pot.root === root
    ? fault('AlreadyDecided', `the dividends of ${vault} for epoch ${epoch} are decided`)
    : fault('Conflicts', `other dividends of ${vault} for epoch ${epoch} are decided`);

/**
 * Applies `vault.dividends`. The root that a Vault signs for a closed epoch becomes the next leaf
 * `dividends/<n>`, with the pot as its total, or all pots of the payout period that it begins.
 */
export const publishDividends: Rule<'vault.dividends'> = (draft, { statement, signature }, ctx) => {
  const { vault, epoch, root } = statement;
  const record = draft.get('vault', vault);
  if (!record) return fault('VaultUnknown', `there is no Vault ${vault}`);
  if (!verifyStatement(record.publicKey, 'vault.dividends', ctx.genesisDigest, statement, signature))
    return fault('SignatureInvalid', `the dividends are not signed by ${vault}`);
  const pot = draft.get('pot', potName(epoch, vault));
  if (!pot) return fault('NotDue', `${vault} has no pot of epoch ${epoch}`);
  if (pot.root !== undefined) return publishedBefore(pot, statement);
  if (pot.paidWith !== undefined)
    return fault('NotDue', `the pot of ${vault} for epoch ${epoch} is paid with that of epoch ${pot.paidWith}`);
  if (pot.period && pot.period.closedAt === undefined)
    return fault('NotDue', `the payout period of ${vault} from epoch ${epoch} is still open`);
  const { total } = pot.period ?? pot;
  if (total === undefined || total === 0n)
    return fault('NotDue', `the pot of ${vault} for epoch ${epoch} is not fixed, or empty`);
  const economy = economyOf(policyOf(ctx, draft.must('epoch', String(epoch)).policyVersion));
  const terms = {
    least: economy.stakes.producer,
    since: BigInt(Math.floor(draft.must('epoch', String(epoch)).start / 1000)),
    expiresAt: BigInt(Math.floor(ctx.time / 1000)) + economy.dividends.claimSeconds,
  };
  const count = leavesUnderRoot(economy);
  const number = decideLeaf(draft, 'dividends', epoch, (n) =>
    encodeDividendRoot({ number: n, root, count, total, ...terms }),
  );
  for (const paid of pot.period?.epochs ?? [epoch])
    draft.put('pot', potName(paid, vault), { ...draft.must('pot', potName(paid, vault)), root, number });
  if (has(draft, 'rollOvers') && !economyIn(draft).rolledOver)
    draft.put('economy', '', { ...economyIn(draft), rolledOver: { from: number, to: number } });
  return undefined;
};
