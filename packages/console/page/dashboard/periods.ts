/** The periods that the dashboard offers with one click. */
import type { DashboardChoice, TableView } from '../../src/api-sql.ts';

export type Period = Pick<DashboardChoice, 'first' | 'last'>;

const DAY_MS = 86_400_000;
const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/** The last whole month, quarter or year that has ended with `day` or before it. */
export const lastPeriod = (months: number, day: string): Period => {
  const next = new Date(Date.parse(day) + DAY_MS);
  const end = next.getUTCMonth() - (next.getUTCMonth() % months);
  const startOf = (month: number): number => Date.UTC(next.getUTCFullYear(), month);
  return { first: dayOf(startOf(end - months)), last: dayOf(startOf(end) - DAY_MS) };
};

/**
 * Returns the preset periods. None ends after yesterday, or after the last day that a Vault covers.
 */
export const presetsFor = (tables: readonly TableView[]): ReadonlyMap<string, Period> => {
  const covered = tables.flatMap(({ vaults = [] }) => vaults.flatMap(({ period }) => period?.slice(-10) ?? []));
  const yesterday = dayOf(Date.now() - DAY_MS);
  const latest = covered.toSorted().at(-1) ?? yesterday;
  const day = latest < yesterday ? latest : yesterday;
  return new Map([
    ['All time', { first: '', last: '' }],
    ['Last month', lastPeriod(1, day)],
    ['Last quarter', lastPeriod(3, day)],
    ['Last year', lastPeriod(12, day)],
  ]);
};
