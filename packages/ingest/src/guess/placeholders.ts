/** Recognizes a name that stands for nobody, such as the customer 0 of all guests' orders. */
import { RECORD_CAP } from '@scs/protocol/plan';
import { importNote, type ImportNote } from '../import-note.ts';
import { ownerOnly, sentence } from '../progress.ts';
import { rowsOf } from './profile.ts';
import { toYamlFlow } from './settings.ts';

export interface CountedName {
  readonly name: string;
  readonly rows: number;
}

/** Tills and shops write these for nobody. */
const USUAL =
  /^([0-]+(\.0)?|-\d{1,4}|9{4,}|(guest|gast|anon|anonymous|unknown|undefined|walk.?in|cash|no.?reply|no.?e?mail)([-_ @].*)?|\(not set\))$/i;
/** A real person may have the id 0, so even a name that matches `USUAL` needs this many rows. */
export const MIN_PLACEHOLDER_ROWS = 20;
/**
 * A placeholder must have so many times the rows of a real person. The factor is lower for a name
 * that matches `USUAL`.
 */
const TIMES_THE_NEXT = { usual: 2, other: 10 };
/**
 * A name that does not match `USUAL` also needs this share of all rows. With less, it is more
 * likely a wholesale customer.
 */
const MIN_SHARE = 0.05;
/** Such a name refuses a file only with this many rows, and this share of all. */
const CROWD = { rows: 1000, share: 0.2 };

/** Tests only the last part of a combined key such as 2/0, which is customer 0 of shop 2. */
const isUsual = ({ name }: CountedName): boolean => USUAL.test(name.split('/').at(-1)!);
const standsOut = ({ rows }: CountedName, other: CountedName | undefined, times: number): boolean =>
  rows >= Math.max(MIN_PLACEHOLDER_ROWS, times * (other?.rows ?? 1));

/**
 * Returns the usual placeholders that have far more rows than a person. `heaviest` has the names
 * with the most rows, in falling order.
 */
const usualPlaceholdersAmong = (heaviest: readonly CountedName[]): CountedName[] => {
  const people = heaviest.filter((one) => !isUsual(one));
  // Where ids count from 0, the oldest customer is often among the busiest.
  const rivalOf = ({ name }: CountedName) => people.at(name === '0' ? 0 : -1);
  return heaviest.filter((one) => isUsual(one) && standsOut(one, rivalOf(one), TIMES_THE_NEXT.usual));
};

/**
 * Like `usualPlaceholdersAmong`. It adds the most frequent other name, if that has a large share of
 * the `total` rows and far more rows than the next.
 */
export const placeholdersAmong = (heaviest: readonly CountedName[], total: number): CountedName[] => {
  const [first, second] = heaviest.filter((one) => !isUsual(one));
  const isOutsized =
    first && second && first.rows >= MIN_SHARE * total && standsOut(first, second, TIMES_THE_NEXT.other);
  return [...usualPlaceholdersAmong(heaviest), ...(isOutsized ? [first] : [])];
};

const isCrowd = (one: CountedName, total: number): boolean =>
  isUsual(one) || one.rows >= Math.max(CROWD.rows, CROWD.share * total);

const quoted = (crowds: readonly CountedName[], logged: string) => ({
  text: crowds.map(({ name }) => JSON.stringify(name)).join(' or '),
  logged,
});
const leavingOut = (column: string, crowds: readonly CountedName[]) =>
  sentence`if that stands for nobody, as for guests, leave them out by the mapping where${ownerOnly(`: ${toYamlFlow([{ column, isNot: crowds.map(({ name }) => name) }])}`)}`;

/** Returns a note that refuses the file, or else one that only tells of a busy person. */
export const placeholderNotes = (column: string, placeholders: readonly CountedName[], total: number): ImportNote[] => {
  if (placeholders.length === 0) return [];
  const note = importNote(placeholders.some((one) => isCrowd(one, total)) ? 'person-placeholder' : 'heavy-person', {
    column,
  });
  return [
    note`column ${column} has ${quoted(placeholders, 'a placeholder')} in ${rowsOf(placeholders)} rows, which count as one person's; ${leavingOut(column, placeholders)}`,
  ];
};

/** Returns the notes that refuse a file. The names in `capped` have more records than the record cap. */
export const crowdNotes = (
  column: string,
  heaviest: readonly CountedName[],
  total: number,
  capped: readonly CountedName[],
): ImportNote[] => {
  const isUncapped = ({ name }: CountedName): boolean => !capped.some((one) => one.name === name);
  const crowds = placeholdersAmong(heaviest, total).filter((one) => isCrowd(one, total) && isUncapped(one));
  const notes = placeholderNotes(column, crowds, total);
  if (capped.length === 0) return notes;
  const note = importNote('beyond-record-cap', { column });
  return [
    ...notes,
    note`in column ${column}, ${quoted(capped, 'one name')} has more than ${RECORD_CAP.toLocaleString('en')} records, so answers leave out all of them; ${leavingOut(column, capped)}`,
  ];
};
