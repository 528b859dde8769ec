/**
 * Turns headings into names that SQL and the catalogue accept, and finds a name's heading again. A
 * name never depends on a column's position, which differs from site to site.
 */
import { hash } from 'node:crypto';
import { normalizeName } from './spelling.ts';

/** PostgreSQL cuts a name at 63 bytes. */
const MAX_BYTES = 60;
/** Unicode does not split these letters into a base and an accent. */
const LETTERS: Readonly<Record<string, string>> = { ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', đ: 'd', ł: 'l', ı: 'i', μ: 'u' };
const SIGNS: Readonly<Record<string, string>> = {
  '+': 'plus',
  '-': 'minus',
  '−': 'minus',
  '%': 'pct',
  '<': 'lt',
  '>': 'gt',
  '≤': 'le',
  '≥': 'ge',
  $: 'dollar',
  '€': 'euro',
  '£': 'pound',
};
/** A hyphen between words is no sign. */
const SIGN = /[+−%<>≤≥$€£]|(?<=\S)-(?![\p{L}\d])/gu;
/** A Latin letter with its accents, or the μ of a unit such as μg. */
const LATIN_LETTER = /\p{sc=Latin}\p{M}*|μ(?=[A-Za-z])/gu;

/** Splits a name at punctuation and in camel case: "birthDate (UTC)" has birth, date and utc. */
export const wordsOf = (name: string): readonly string[] =>
  normalizeName(name)
    .replaceAll(/([a-z])([A-Z])/g, '$1 $2')
    .toLowerCase()
    .match(/[\p{L}\d]+/gu) ?? [];

/** Normalizes a column name, ignoring case and the difference between spaces and underscores. */
export const foldColumnName = (name: string): string =>
  normalizeName(name)
    .toLowerCase()
    .replaceAll(/[\s_]+/g, '_');

const decomposed = (heading: string): string => normalizeName(heading).normalize('NFKD');
const withoutAccents = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll(/\p{M}/gu, '')
    .replaceAll(/[^ -~]/g, (letter) => LETTERS[letter] ?? letter);
/** Joins words by underscores. A name can't begin with a digit, so such a name gets an n. */
const joined = (words: readonly string[] | null): string => (words ?? []).join('_').replace(/^\d/, 'n$&');
/** Cuts a name to `bytes` bytes of UTF-8, without splitting a character. */
const shortened = (name: string, bytes = MAX_BYTES): string => {
  const { read: fittingLength } = new TextEncoder().encodeInto(name, new Uint8Array(bytes));
  return name.slice(0, fittingLength).replace(/_$/, '');
};
const WORD_OF_ANY_SCRIPT = /[\p{L}\d][\p{L}\p{M}\p{Nd}]*/gu;
const unshortenedNameOf = (heading: string): string => {
  const withPlainLatin = decomposed(heading).replaceAll(LATIN_LETTER, withoutAccents).normalize('NFC');
  return joined(withPlainLatin.match(WORD_OF_ANY_SCRIPT));
};

/** Returns the heading's name in ASCII. It is empty without Latin letters or digits. */
export const asciiNameOf = (heading: string): string =>
  shortened(joined(withoutAccents(decomposed(heading)).match(/[a-z\d]+/g)));

/**
 * "Weight (kg)" becomes weight_kg, and "BirthDate" birthdate, as SQL reads it without quotes. SQL
 * folds no other script, so 年齢 and Возраст stay.
 */
export const sqlNameOf = (heading: string): string => shortened(unshortenedNameOf(heading));

/**
 * Returns a name that spells out the heading's signs. Two sites' headings are one column if these
 * names are equal: "Age" and "age", but not CD4+ and CD4-.
 */
export const signedNameOf = (heading: string): string =>
  unshortenedNameOf(heading.normalize('NFKC').replaceAll(SIGN, (sign) => ` ${SIGNS[sign]} `)).toLowerCase();

/** Returns a name that no other heading has: the heading itself if plain, else with a hash. */
export const uniqueNameOf = (heading: string): string => {
  const written = normalizeName(heading);
  const isSnakeCase = /^[a-z][a-z\d]*(_[a-z\d]+)*$/.test(written);
  if (isSnakeCase && written.length <= MAX_BYTES) return written;
  const suffix = `_${hash('sha256', written).slice(0, 6)}`;
  return shortened(unshortenedNameOf(written) || 'column', MAX_BYTES - suffix.length) + suffix;
};

/** The names that a heading's column may get, the plainest first. */
export const NAMINGS = [sqlNameOf, (heading: string) => shortened(signedNameOf(heading)), uniqueNameOf];
/**
 * The ways to spell a heading as a name, the closest first. Table files of release 5 have ASCII
 * names for all headings.
 */
const SPELLINGS = [(heading: string) => heading, foldColumnName, ...NAMINGS.toReversed(), asciiNameOf];

export interface ColumnMatch<C> {
  readonly columns: readonly C[];
  /** The index in `SPELLINGS` that matched: 0 if the heading is spelled as the name. */
  readonly distance: number;
}

/** Names keep the letter case of other scripts, so every spelling but the exact one ignores it. */
const searchKey = (name: string, distance: number): string =>
  distance === 0 ? name : name.replaceAll(/[^ -~]+/g, (nonAscii) => nonAscii.toLowerCase());

/** Returns a search for the columns whose headings are closest to a name. */
export const columnFinder = <C extends { readonly name: string }>(
  columns: readonly C[],
): ((wanted: string) => ColumnMatch<C> | undefined) => {
  // Each spelling has an index of the columns, which is built when a search first needs it.
  const indexes: Map<string, C[]>[] = [];
  return (wanted) => {
    for (const [distance, spell] of SPELLINGS.entries()) {
      const index: Map<string, C[]> =
        indexes[distance] ?? Map.groupBy(columns, ({ name }) => searchKey(spell(name), distance));
      indexes[distance] = index;
      // Folding applies to both sides. The other spellings turn a heading into the wanted name.
      const wantedName = spell === foldColumnName ? foldColumnName(wanted) : wanted;
      const found = index.get(searchKey(wantedName, distance));
      if (found) return { columns: found, distance };
    }
    return undefined;
  };
};

/** Matches names such as is_deleted, _fivetran_deleted, voided_at and del_flg. */
const DELETION = /^(.*_)?(is)?(deleted|voided)(_?(at|on|date|flag|ind|yn))?$|^(is_?delete|del(ete)?_?fla?g)$/;
/** Replication tools and applications keep a deleted row, and mark it in such a column. */
export const isDeletionName = (heading: string): boolean => DELETION.test(foldColumnName(heading));
