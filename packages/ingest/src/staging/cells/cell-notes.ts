/** Counts the cells of text that were tidied, or that mark a missing value. */
import { cellNote, type CellNote } from '../../notes.ts';
import { INTEGER_AS_FLOAT } from '../../spelling.ts';
import type { ImportNote } from '../../import-note.ts';
import { among, regexMatchSql, type ExpectedField } from '../columns.ts';

const BITS = { respelled: 1, marked: 2, doubtful: 4, floated: 8, empty: 16 };
const NOTES = ['respelled', 'marked', 'doubtful', 'floated'] as const satisfies CellNote[];

/** The entries of DuckDB's `histogram` over the flags of a column. */
export type FlagCounts = readonly { readonly key: number; readonly value: bigint }[];

const isFloated = (text: string): string =>
  `(CASE WHEN suffix(${text}, '.0') THEN ${regexMatchSql(text, INTEGER_AS_FLOAT)} ELSE false END)`;

/** Builds the sum of a cell's bits, which is 0 or NULL for most. */
export const flagsSql = ({ markers, doubtful = [], kind }: ExpectedField, raw: string, tidy: string): string => {
  const ofMarkers = `CASE WHEN NOT ${among(tidy, [...markers, ...doubtful])} THEN 0 WHEN ${tidy} = '' THEN ${BITS.empty}
    WHEN ${among(tidy, doubtful)} THEN ${BITS.doubtful} ELSE ${BITS.marked} END`;
  const floated = kind === 'name' ? ` + if(${isFloated(raw)}, ${BITS.floated}, 0)` : '';
  return `(if(${tidy} <> ${raw}, ${BITS.respelled}, 0) + ${ofMarkers}${floated})::TINYINT`;
};

export const cellNotes = (field: ExpectedField, counts: FlagCounts): ImportNote[] =>
  NOTES.flatMap((note) => {
    const rows = counts.filter(({ key }) => key & BITS[note]).reduce((sum, { value }) => sum + value, 0n);
    return rows > 0n ? cellNote(field, note, rows) : [];
  });
