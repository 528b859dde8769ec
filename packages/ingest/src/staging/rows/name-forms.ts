/**
 * Finds people who are named in two forms, such as 17 and C-0017. It derives the plainer forms of
 * some names and looks those up, so that no pattern runs over all names.
 */
import { importNote, type ImportNote } from '../../import-note.ts';
import type { Sql } from '../database/sql.ts';

/** Each gives the plainer forms of a name. Its key says how the two differ. */
const FORMS: Readonly<Record<string, (name: string) => string[]>> = {
  "with 15 and with 18 characters, as Salesforce's ids are": (name) =>
    /^(?=.*\d)[a-z\d]{15}(?!\d{3})[a-z0-5]{3}$/i.test(name) ? [name.slice(0, 15)] : [],
  'in different letter case': (name) => [name.toLowerCase(), name.toUpperCase()],
  'with and without leading zeros': (name) => [name.replace(/^(\D*)0+(?=\d+$)/, '$1')],
  'with and without a final .0': (name) => [name.replace(/\.0$/, '')],
  // A key of shop and customer, such as 1-23, is not the name 123.
  'with and without punctuation': (name) =>
    /^\d+\D\d+$/.test(name) && !/,\d{3}$/.test(name)
      ? []
      : [name.replaceAll(/(?!^-)[^\p{L}\d]/gu, ''), name.replaceAll(/[{}]/g, '')].flatMap((bare) => [
          bare,
          bare.toLowerCase(),
        ]),
  // A letter up to f may be a digit of a hexadecimal number.
  'with and without a prefix': (name) =>
    /^([\da-f]+|-\d+)$/.test(name) ? [] : [/^\D+/, /^\D+0+/, /^\D+[-_:/|]/].map((prefix) => name.replace(prefix, '')),
  'with and without a suffix': (name) => [name.replace(/(?<=\d)[-_:/|@]\D+$/, '')],
};

const SAMPLED_NAMES = 1000;
/** Fewer pairs may be chance. */
export const MIN_PAIRS = 3;

/** Says how names of `sampled` differ from their plainer forms in `searched`, if enough do. */
const differenceIn = async (sql: Sql, sampled: string, searched: string): Promise<string | undefined> => {
  const names = await sql.texts(
    `SELECT name FROM ${sampled} WHERE name IS NOT NULL ORDER BY hash(name) LIMIT ${SAMPLED_NAMES}`,
  );
  const kinds = Object.entries(FORMS).map(([difference, formsOf]) => ({
    difference,
    forms: new Set(names.flatMap((name) => formsOf(name).filter((form) => form !== name))),
  }));
  const sought = [...new Set(kinds.flatMap(({ forms }) => [...forms]))].join('\n');
  if (sought === '') return undefined;
  const found = new Set(
    await sql.texts(`SELECT DISTINCT name FROM ${searched} WHERE name IN (SELECT unnest(split($sought, chr(10))))`, {
      sought,
    }),
  );
  return kinds.find(({ forms }) => forms.intersection(found).size >= MIN_PAIRS)?.difference;
};

/**
 * Warns if the `added` names repeat each other, or the `earlier` ones, in another form. Both are
 * SQL relations with the text column `name`, in which few names repeat. The note quotes no name,
 * since it outlives erasures.
 */
export const nameFormNotes = async (sql: Sql, added: string, earlier?: string): Promise<ImportNote[]> => {
  const all = earlier ? `(FROM ${added} UNION ALL FROM ${earlier})` : added;
  const difference = (await differenceIn(sql, added, all)) ?? (earlier && (await differenceIn(sql, earlier, added)));
  if (!difference) return [];
  const note = importNote('similar-names');
  return [
    note`people's ids seem to be written in two forms, ${difference}; each form counts as another person, whose rows don't join; if they are the same people, export their ids alike`,
  ];
};
