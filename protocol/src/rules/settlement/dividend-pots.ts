/**
 * The masters' side of dividends (rule K6). Batches add the subjects' share to each Vault's pot for
 * the epoch. When the epoch closes, the pot is fixed and the Vault may publish a Merkle root over
 * it. All amounts follow from charges, never from who or how many were in a result. Amounts that
 * roots don't pay out flow into later pots.
 *
 * The chain has one pot for all Vaults. Its part under no root is `unpromised`, and the amount that
 * is owed to Vaults is `earmarked`. Anything unpromised beyond that is the surplus.
 */
import type { CommandOf } from '../../log/commands.ts';
import { encodeDividendRoot } from '../../economy/dividends.ts';
import { economyOf, type Economy } from '../../economy/parameters.ts';
import { verifyStatement } from '../../core/statements.ts';
import { qualityFunds } from '../../economy/quality.ts';
import { distribute } from '../../economy/settlement.ts';
import type { PotRecord } from '../../log/state.ts';
import { fault, policyOf, type Fault, type Rule, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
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

/** Divides an amount among the pots by weight, and returns a lookup of each pot's part. */
const divideAmong = (
  amount: bigint,
  pots: readonly PotRecord[],
  weightOf: (pot: PotRecord) => bigint,
): ((pot: PotRecord) => bigint) => {
  const weights = pots.map((pot) => ({ account: pot.vault, weight: weightOf(pot) }));
  const parts = new Map(distribute(amount, weights).map((part) => [part.account, part.amount]));
  return ({ vault }) => parts.get(vault) ?? 0n;
};

/** The amounts that are divided among an epoch's pots when it closes. */
interface ClosingFunds {
  readonly qualityFromSurplus: bigint;
  readonly qualityFromFees: bigint;
  /** The rest of the surplus. It is divided by the pots' fees, so it is 0 if they have none. */
  readonly sharedSurplus: bigint;
}

const closingFunds = (pots: readonly PotRecord[], surplus: bigint): ClosingFunds => {
  const fees = pots.reduce((sum, { amount }) => sum + amount, 0n);
  const qualityBudget = pots.find((pot) => pot.quality)?.quality?.pot ?? 0n;
  const { fromSurplus, fromFees } = qualityFunds(qualityBudget, surplus, fees);
  return {
    qualityFromSurplus: fromSurplus,
    qualityFromFees: fromFees,
    sharedSurplus: fees === 0n ? 0n : surplus - fromSurplus,
  };
};

/**
 * Sets each pot's `total`: its fees (`amount`), plus its share of the surplus, minus its levy for
 * the quality rewards, plus its own reward. Surplus and levy are divided in proportion to the pots'
 * fees, and rewards in proportion to their quality points.
 */
const withTotals = (pots: readonly PotRecord[], funds: ClosingFunds): PotRecord[] => {
  const { qualityFromSurplus, qualityFromFees, sharedSurplus } = funds;
  const surplusOf = divideAmong(sharedSurplus, pots, ({ amount }) => amount);
  const levyOf = divideAmong(qualityFromFees, pots, ({ amount }) => amount);
  const rewardOf = divideAmong(qualityFromSurplus + qualityFromFees, pots, ({ quality }) => quality?.points ?? 0n);
  return pots.map((pot) => {
    const earned = rewardOf(pot);
    const total = pot.amount + surplusOf(pot) - levyOf(pot) + earned;
    return pot.quality ? { ...pot, total, quality: { ...pot.quality, earned } } : { ...pot, total };
  });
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
  const funds = closingFunds(pots, surplus);
  for (const pot of withTotals(pots, funds)) draft.put('pot', potName(epoch, pot.vault), pot);
  if (surplus > 0n) {
    const earmarked = economy.earmarked + funds.qualityFromSurplus + funds.sharedSurplus;
    draft.put('economy', '', { ...economy, earmarked });
  }
  return vaults;
};

const publishedBefore = (pot: PotRecord, { vault, epoch, root }: Publish['statement']): Fault =>
  pot.root === root
    ? fault('AlreadyDecided', `the dividends of ${vault} for epoch ${epoch} are decided`)
    : fault('Conflicts', `other dividends of ${vault} for epoch ${epoch} are decided`);

/** Returns the amount that the root pays out, or why this pot can't have the root now. */
const payableTotal = (pot: PotRecord, statement: Publish['statement']): bigint | Fault => {
  const { vault, epoch } = statement;
  if (pot.root !== undefined) return publishedBefore(pot, statement);
  if (pot.paidWith !== undefined)
    return fault('NotDue', `the pot of ${vault} for epoch ${epoch} is paid with that of epoch ${pot.paidWith}`);
  if (pot.period && pot.period.closedAt === undefined)
    return fault('NotDue', `the payout period of ${vault} from epoch ${epoch} is still open`);
  const { total } = pot.period ?? pot;
  if (total === undefined || total === 0n)
    return fault('NotDue', `the pot of ${vault} for epoch ${epoch} is not fixed, or empty`);
  return total;
};

/**
 * Anybody can bring a decided root to the chain, and after a recovery the contracts take it even
 * before its coins. Batches land in order, and none fills a pot of an earlier epoch than its own.
 */
const awaitsBatch = (draft: Draft, pot: PotRecord): boolean => {
  const { chain, nextBatch } = draft.must('meta');
  const nextToLand = (chain?.settled ?? 0n) + 1n;
  const lastEpoch = pot.period?.epochs.at(-1) ?? pot.epoch;
  return nextToLand < nextBatch && draft.must('settlement', String(nextToLand)).epoch <= lastEpoch;
};

const toSeconds = (timeMs: number): bigint => BigInt(Math.floor(timeMs / 1000));

/** Creates the leaf `dividends/<n>` under the policy of the pot's epoch, and returns its number. */
const decideRootLeaf = (
  draft: Draft,
  { epoch, root }: Publish['statement'],
  total: bigint,
  ctx: RuleContext,
): bigint => {
  const { policyVersion, start } = draft.must('epoch', String(epoch));
  const economy = economyOf(policyOf(ctx, policyVersion));
  const claimTerms = {
    least: economy.stakes.producer,
    since: toSeconds(start),
    expiresAt: toSeconds(ctx.time) + economy.dividends.claimSeconds,
  };
  const count = leavesUnderRoot(economy);
  return decideLeaf(draft, 'dividends', epoch, (number) =>
    encodeDividendRoot({ number, root, count, total, ...claimTerms }),
  );
};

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
  const total = payableTotal(pot, statement);
  if (typeof total !== 'bigint') return total;
  if (awaitsBatch(draft, pot))
    return fault('NotDue', `the dividends of ${vault} for epoch ${epoch} wait for a batch to land`);

  const number = decideRootLeaf(draft, statement, total, ctx);
  for (const paidEpoch of pot.period?.epochs ?? [epoch]) {
    const name = potName(paidEpoch, vault);
    draft.put('pot', name, { ...draft.must('pot', name), root, number });
  }
  // `rolledOver` is the range of roots, by number, that have nothing left to claim. It starts as an
  // empty range at the first root that is published without one.
  if (!economyIn(draft).rolledOver)
    draft.put('economy', '', { ...economyIn(draft), rolledOver: { from: number, to: number } });
  return undefined;
};
