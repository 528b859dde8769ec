/** Counts the cells of text that were tidied, or that mark a missing value. */
import { cellNote, INTEGER_AS_FLOAT, type CellNote } from '@scs/ingest';
import { among, regexMatchSql, type ExpectedField } from '../columns.ts';

const NOTES = ['respelled', 'marked', 'doubtful', 'floated'] as const satisfies CellNote[];

/** The entries of DuckDB's `histogram` over the flags of a column. */
export type FlagCounts = readonly { readonly key: number; readonly value: bigint }[];

const isFloated = (text: string): string =>
  `(CASE WHEN suffix(${text}, '.0') THEN ${regexMatchSql(text, INTEGER_AS_FLOAT)} ELSE false END)`;

/** Builds a cell's flags: a bit for each note, and one for an empty text. Most cells have NULL. */
export const flagsSql = ({ markers, doubtful = [], kind }: ExpectedField, raw: string, tidy: string): string => {
  const tests = {
    respelled: `${tidy} <> ${raw}`,
    marked: among(tidy, markers.filter(Boolean)),
    doubtful: among(tidy, doubtful),
    floated: kind === 'name' ? isFloated(raw) : 'false',
  };
  const bits = [...NOTES.map((note) => tests[note]), `${tidy} = ''`].map((test, i) => `${2 ** i} * (${test})::TINYINT`);
  const hasAny = [tests.respelled, among(tidy, [...markers, ...doubtful]), tests.floated].join(' OR ');
  return `CASE WHEN ${hasAny} THEN (${bits.join(' + ')})::TINYINT END`;
};

export const cellNotes = (field: ExpectedField, counts: FlagCounts): string[] =>
  NOTES.flatMap((note, bit) => {
    const rows = counts.filter(({ key }) => (key >> bit) & 1).reduce((sum, { value }) => sum + value, 0n);
    return rows > 0n ? cellNote(field, note, rows) : [];
  });
