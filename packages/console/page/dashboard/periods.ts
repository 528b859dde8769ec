/** The periods that the dashboard offers with one click. */
import type { DashboardChoice, Period, TableView } from '../../src/api-sql.ts';
import { coveredBy, daysAfter, daysIn } from '../../src/period.ts';

/** The month, quarter or year that holds `day`. */
const periodAround = (months: number, day: string): Period => {
  const date = new Date(day);
  const start = date.getUTCMonth() - (date.getUTCMonth() % months);
  const startOf = (month: number): string =>
    new Date(Date.UTC(date.getUTCFullYear(), month)).toISOString().slice(0, 10);
  return { first: startOf(start), last: daysAfter(startOf(start + months), -1) };
};

const daysInBoth = (a: Period, b: Period): number =>
  daysIn({ first: a.first > b.first ? a.first : b.first, last: a.last < b.last ? a.last : b.last });

/**
 * The last month, quarter or year of the covered days that has ended before today. If the data end within it, the one
 * before is taken where that has more of their days. Undefined if neither has any.
 */
export const lastPeriod = (months: number, covered: Period, today: string): Period | undefined => {
  const latest = periodAround(months, covered.last < today ? covered.last : today);
  const earlier = periodAround(months, daysAfter(latest.first, -1));
  const isWhole = latest.last <= covered.last;
  const isBetter = isWhole || daysInBoth(latest, covered) >= daysInBoth(earlier, covered);
  const chosen = latest.last < today && isBetter ? latest : earlier;
  return daysInBoth(chosen, covered) > 0 ? chosen : undefined;
};

const MONTHS = { 'Last month': 1, 'Last quarter': 3, 'Last year': 12 };

/** If no Vault says which days it covers, the periods are those of the calendar. */
export const presetsFor = (
  tables: readonly TableView[],
  today: string,
): ReadonlyMap<string, Pick<DashboardChoice, 'first' | 'last'>> => {
  const covered = coveredBy(tables.flatMap(({ vaults = [] }) => vaults)) ?? { first: '1900-01-01', last: today };
  const presets = Object.entries(MONTHS).flatMap(([name, months]) => {
    const period = lastPeriod(months, covered, today);
    return period ? [[name, period] as const] : [];
  });
  return new Map([['All time', { first: '', last: '' }], ...presets]);
};
