/** How release 4 read phone numbers. Vaults still hold the names and digests that it made, so this never changes. */
import { readPhoneNumber } from '../phone-numbers.ts';

const TRUNK_PREFIXES: ReadonlyMap<number, RegExp> = new Map([
  [7, /^8(?=\d{10}$)/],
  [36, /^06/],
  [39, /^/],
]);
const leastDigits = (digits: string): number => {
  if (/^(45|47|65)/.test(digits)) return 10;
  return digits.startsWith('55') ? 12 : 11;
};
const withCallingCode = (digits: string, countryCode: number | undefined): string => {
  if (digits.startsWith('+')) return digits;
  const exit = (countryCode === 1 ? /^011/ : /^00/).exec(digits)?.[0];
  if (exit !== undefined) return `+${digits.slice(exit.length)}`;
  if (digits.startsWith(String(countryCode ?? '')) && digits.length >= leastDigits(digits)) return `+${digits}`;
  return countryCode === undefined
    ? ''
    : `+${countryCode}${digits.replace(TRUNK_PREFIXES.get(countryCode) ?? /^0/, '')}`;
};
export const formerPhoneNumber = (text: string, countryCode: number | undefined): string | undefined => {
  const digits = text
    .normalize('NFKC')
    .replace(/^'/, '')
    .replace(/^((?:\+|00)\d{1,3})[\s-]*\(0\)/, '$1')
    .replaceAll(/[\s()./\p{Pd}\p{Cf}]/gu, '');
  const number = withCallingCode(digits, countryCode);
  return /^\+[1-9]\d{6,14}$/.test(number) ? number : undefined;
};

/**
 * Returns the number that release 4 stored as the impossible number `stored`, if only one can have
 * been meant. It tries the cells that were misread: a float, a calling code without its plus, and a
 * prefix for calls abroad.
 */
export const meantPhoneNumber = (stored: string, countryCode: number | undefined): string | undefined => {
  const national = stored.slice(`+${countryCode ?? ''}`.length);
  const cells = [`${stored.slice(0, -1)}.0`, national, `0${national}`, `00${stored.slice(1)}`];
  const misread = cells.filter((cell) => formerPhoneNumber(cell, countryCode) === stored);
  const [meant, another] = new Set(misread.flatMap((cell) => readPhoneNumber(cell, countryCode) ?? []));
  return another === undefined ? meant : undefined;
};
