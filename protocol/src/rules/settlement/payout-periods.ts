/**
 * Collects a Vault's pots until its payout period closes (rule K6). The period's first pot keeps
 * the list, so an epoch writes two records for each Vault, however long the period is.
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

const addToPeriods = (draft: Draft, epoch: number, vaults: readonly string[]): void => {
  const firsts = new Map(openPeriods(draft).map((first) => [first.vault, first]));
  for (const vault of vaults) {
    const pot = draft.must('pot', potName(epoch, vault));
    if (!pot.total) continue;
    const first = firsts.get(vault) ?? pot;
    const { epochs, total } = first.period ?? { epochs: [], total: 0n };
    draft.put('pot', nameOf(first), { ...first, period: { epochs: [...epochs, epoch], total: total + pot.total } });
    if (first === pot) firsts.set(vault, pot);
    else draft.put('pot', nameOf(pot), { ...pot, paidWith: first.epoch });
  }
  draft.put('index', OPEN_PERIODS, [...firsts.values()].map(nameOf));
};

/**
 * Adds these Vaults' fixed pots to their periods at an epoch's end, and closes those that are due.
 */
export const advancePeriods = (draft: Draft, epoch: number, vaults: readonly string[], ctx: RuleContext): void => {
  const economy = economyOf(policyOf(ctx, draft.must('epoch', String(epoch)).policyVersion));
  const endOf = (first: number) => payoutPeriodEnd(economy, ctx.genesis.time, draft.must('epoch', String(first)).start);
  if (endOf(epoch) === undefined) return closePeriods(draft, ctx.time, () => true);
  addToPeriods(draft, epoch, vaults);
  closePeriods(
    draft,
    ctx.time,
    (first) =>
      ctx.time >= endOf(first.epoch)! ||
      first.period!.epochs.length >= MAX_POTS_PER_PERIOD ||
      draft.must('vault', first.vault).removedAt !== undefined,
  );
};
