/** Compares the texts of plans that may ask the same question for different periods. */
import { parseDay } from '@scs/protocol/sql';
import { BORROWING } from '@scs/statistics/tuning';

const DAY = /"(\d{4}-\d\d-\d\d)"/g;

const dayOf = (day = ''): number => parseDay(day) ?? 0;
const daysIn = (text: string): number[] => Array.from(text.matchAll(DAY), ([, day]) => dayOf(day));

/**
 * Returns a plan's shape: its text with each date replaced by the rounded number of weeks since
 * its earliest date. So the same question has the same shape for January and for February.
 */
export const shapeOf = (text: string): string => {
  const first = Math.min(...daysIn(text));
  return text.replaceAll(DAY, (_, day: string) => `"week ${Math.round((dayOf(day) - first) / 7)}"`);
};

const periodOf = (text: string): { first: number; length: number } => {
  const days = daysIn(text);
  const first = days.length > 0 ? Math.min(...days) : 0;
  return { first, length: Math.max(first, ...days) - first + 1 };
};

/**
 * Whether two plans of one shape read about equally many days, not far apart. A plan with one date
 * may read all days since then, so it has the shortest reach.
 */
export const areNearPeriods = (text: string, otherText: string): boolean => {
  const [one, other] = [periodOf(text), periodOf(otherText)];
  const longer = Math.max(one.length, other.length);
  const { oneDate, days, periods } = BORROWING.reach;
  const reach = longer === 1 ? oneDate : Math.max(days, periods * longer);
  return (
    Math.abs(one.length - other.length) <= BORROWING.unequalDays * longer && Math.abs(one.first - other.first) <= reach
  );
};
