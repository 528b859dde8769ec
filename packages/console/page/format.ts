/** Formats names, numbers and times for display. */
import type { TaskName } from '../src/api.ts';

export { stateText } from '../src/plain-words.ts';
export { capitalizeFirst, humanize } from '../src/titles.ts';

const NUMBER = new Intl.NumberFormat('en', { maximumFractionDigits: 2 });
export const number = (value: number): string => NUMBER.format(value);
export const formatCount = (n: number, noun: string): string => `${number(n)} ${noun}${n === 1 ? '' : 's'}`;
/** Money is never rounded. */
export const sym = (amount: string): string => `${amount.replace(/^\d+/, (whole) => NUMBER.format(BigInt(whole)))} SYM`;

const MOMENT = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
export const formatMoment = (time: string): string => MOMENT.format(new Date(time));
const MINUTE = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });
export const formatMinute = (time: string): string => MINUTE.format(new Date(time));
export const formatMonth = (name: string): string =>
  new Date(name).toLocaleDateString('en-GB', { month: 'long', year: 'numeric', timeZone: 'UTC' });

export const linkTo = ({ namespace, name }: TaskName): string => `#/tasks/${namespace}/${name}`;

/** Two decimals, rounded down, for a list or a headline. A smaller amount keeps its digits. */
export const shortSym = (amount: string): string => {
  const [whole, decimals = ''] = amount.split('.');
  return sym(Number(amount) < 0.01 ? amount : `${whole}.${decimals.padEnd(2, '0').slice(0, 2)}`);
};
