/** Turns the heading of a file's column into a name that SQL and the catalogue accept. */
import { normalizeName } from './spelling.ts';

const MAX_LENGTH = 60;
/** Unicode does not split these letters into a base and an accent. */
const LETTERS: Readonly<Record<string, string>> = { ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', đ: 'd', ł: 'l', ı: 'i', μ: 'u' };

/**
 * "Weight (kg)" becomes weight_kg. "BirthDate" becomes birthdate, as SQL reads it without quotes. A
 * heading without Latin letters or digits gives the empty text.
 */
export const sqlNameOf = (heading: string): string => {
  const plain = normalizeName(heading)
    .normalize('NFKD')
    .toLowerCase()
    .replaceAll(/\p{M}/gu, '')
    .replaceAll(/[^ -~]/g, (letter) => LETTERS[letter] ?? ' ');
  const words = plain.match(/[a-z0-9]+/g) ?? [];
  return words.join('_').replace(/^\d/, 'n$&').slice(0, MAX_LENGTH);
};
