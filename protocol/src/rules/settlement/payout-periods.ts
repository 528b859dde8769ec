/**
 * Collects a Vault's pots until its payout period closes (rule K6). The period's first pot keeps
 * the list, so an epoch writes two records for each Vault, however long the period is.
 *
 * A pot holds the dividends that a Vault's subjects earned in one epoch. A payout period is a run
 * of epochs whose pots the Vault pays out together, under one Merkle root.
 */
import { economyOf, payoutPeriodEnd } from '../../economy/parameters.ts';
import type { PotRecord } from '../../log/state.ts';
import { policyOf, type RuleContext } from '../common/context.ts';
import type { Draft } from '../common/draft.ts';
import { potName } from './dividend-pots.ts';

/** Lists the first pot of each open period. */
const OPEN_PERIODS = 'payout-periods';
/** A year of daily epochs. It bounds a record, and the work of one publication. */
export const MAX_POTS_PER_PERIOD = 366;

const nameOf = ({ epoch, vault }: PotRecord): string => potName(epoch, vault);
const openPeriods = (draft: Draft): readonly PotRecord[] =>
  (draft.get('index', OPEN_PERIODS) ?? []).map((name) => draft.must('pot', name));

/** Closes the open periods whose first pot `isDue`. */
export const closePeriods = (draft: Draft, closedAt: number, isDue: (first: PotRecord) => boolean): void => {
  const { due, open = [] } = Object.groupBy(openPeriods(draft), (first) => (isDue(first) ? 'due' : 'open'));
  if (!due) return;
  for (const first of due) draft.put('pot', nameOf(first), { ...first, period: { ...first.period!, closedAt } });
  draft.put('index', OPEN_PERIODS, open.map(nameOf));
};

/** Adds each Vault's pot of this epoch to its open period, or opens a period with it. */
const addToPeriods = (draft: Draft, epoch: number, vaults: readonly string[]): void => {
  const firstPotByVault = new Map(openPeriods(draft).map((first) => [first.vault, first]));
  for (const vault of vaults) {
    const pot = draft.must('pot', potName(epoch, vault));
    if (!pot.total) continue;
    const firstPot = firstPotByVault.get(vault) ?? pot;
    const { epochs, total } = firstPot.period ?? { epochs: [], total: 0n };
    const period = { epochs: [...epochs, epoch], total: total + pot.total };
    draft.put('pot', nameOf(firstPot), { ...firstPot, period });
    const opensPeriod = firstPot === pot;
    if (opensPeriod) firstPotByVault.set(vault, pot);
    else draft.put('pot', nameOf(pot), { ...pot, paidWith: firstPot.epoch });
  }
  draft.put('index', OPEN_PERIODS, [...firstPotByVault.values()].map(nameOf));
};

/**
 * Adds these Vaults' fixed pots to their periods at an epoch's end, and closes those that are due.
 */
export const advancePeriods = (draft: Draft, epoch: number, vaults: readonly string[], ctx: RuleContext): void => {
  const economy = economyOf(policyOf(ctx, draft.must('epoch', String(epoch)).policyVersion));
  const periodEndOf = (firstEpoch: number): number | undefined =>
    payoutPeriodEnd(economy, ctx.genesis.time, draft.must('epoch', String(firstEpoch)).start);
  const paysEachEpochAlone = periodEndOf(epoch) === undefined;
  if (paysEachEpochAlone) {
    // An earlier policy may have left periods open.
    closePeriods(draft, ctx.time, () => true);
    return;
  }
  addToPeriods(draft, epoch, vaults);
  closePeriods(draft, ctx.time, (firstPot) => {
    const isOver = ctx.time >= periodEndOf(firstPot.epoch)!;
    const isFull = firstPot.period!.epochs.length >= MAX_POTS_PER_PERIOD;
    return isOver || isFull || draft.must('vault', firstPot.vault).removedAt !== undefined;
  });
};
