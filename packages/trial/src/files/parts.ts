/** Opens the parts of a folder as one table. Their columns are matched by heading. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { distinctNotes, quoteLiteral } from '@scs/protocol/core';
import {
  formatColumnNames,
  importNote,
  partitionsOf,
  problemOf,
  RowError,
  signedNameOf,
  type ImportNote,
} from '@scs/ingest';
import { asText, withFormatErrors, type FileTable, type OpenTable } from '@scs/ingest/staging';
import { inFile, type Scratch } from './scratch.ts';

export interface OpenPart extends OpenTable {
  readonly path: string;
  /** Its path from the table's folder. */
  readonly name: string;
}
type Column = FileTable['columns'][number];

const contentDigest = async ({ path, name }: OpenPart): Promise<string> => {
  const digest = createHash('sha256').update(JSON.stringify(partitionsOf(name)));
  for await (const chunk of createReadStream(path)) digest.update(chunk as Buffer);
  return digest.digest('hex');
};

/** Drops the parts that repeat an earlier one, since a Vault imports the same bytes only once. */
const withoutCopies = async (parts: readonly OpenPart[]) => {
  const originals = new Map<string, OpenPart>();
  const notes: ImportNote[] = [];
  for (const part of parts) {
    const content = await contentDigest(part);
    const original = originals.get(content);
    if (!original) originals.set(content, part);
    else if (part.table.rows)
      notes.push(importNote('copy-left-out')`left out ${part.name}, which is a copy of ${original.name}`);
  }
  return { parts: [...originals.values()], notes };
};

/**
 * Returns a matrix by column, then by part. Headings that differ only in spelling are one column.
 */
const matchedColumns = (parts: readonly OpenPart[]): (Column | undefined)[][] => {
  const keyed = parts.map(({ table }) => {
    const alike = Map.groupBy(table.columns, ({ name }) => signedNameOf(name));
    return new Map(
      [...alike].flatMap(([key, namesakes]) =>
        namesakes.map((column, i) => [namesakes[1] ? `${column.name}/${i}` : key, column]),
      ),
    );
  });
  return [...new Set(keyed.flatMap((own) => [...own.keys()]))].map((key) => keyed.map((own) => own.get(key)));
};

/** Parts that disagree about a column's type give it as text. */
const unitedColumn = (inParts: readonly (Column | undefined)[], place: number): Column => {
  const present = inParts.filter((column) => column !== undefined);
  const first = present.find(problemOf) ?? present[0]!;
  const isMixed = !problemOf(first) && present.some(({ type }) => type !== first.type);
  return { ...(isMixed ? { name: first.name, type: 'VARCHAR' } : first), sql: `c${place}` };
};

const cellSql = (inPart: Column | undefined, united: Column): string => {
  if (problemOf(united)) return 'NULL';
  if (!inPart) return `NULL::${united.type}`;
  return inPart.type === united.type ? inPart.sql : asText(inPart.sql, inPart.type);
};

/**
 * Returns one table with the rows of all parts. The parts are copied one by one, so that their
 * number costs no memory. Throws ScsError.
 */
export const unitedParts = async (scratch: Scratch, given: readonly OpenPart[]): Promise<OpenTable> => {
  const { parts, notes } = await withoutCopies(given);
  const matched = matchedColumns(parts);
  const columns = matched.map(unitedColumn);
  const copies = parts.map(() => quoteLiteral(scratch.newPath('parquet')));
  // `starts[i]` is the number of rows before part i.
  const starts = [0];
  for (const [i, { table, path }] of parts.entries()) {
    const cells = columns.map((column, place) => `${cellSql(matched[place]![i], column)} AS ${column.sql}`);
    const copy = `COPY (SELECT ${cells.join()} FROM ${table.source}) TO ${copies[i]}`;
    const [copied] = await withFormatErrors(table, () => scratch.sql.rows(copy)).catch(inFile(path));
    starts.push(starts[i]! + Number(copied?.['Count']));
  }
  for (const { close } of given) await close();
  for (const [place, { name }] of columns.entries()) {
    const lacking = parts.filter((_, i) => !matched[place]![i] && starts[i] !== starts[i + 1]).map((part) => part.name);
    if (lacking.length > 0)
      notes.push(
        importNote('column-absent', {
          column: name,
        })`column ${name} is not in ${formatColumnNames(lacking)}, and is NULL there`,
      );
  }
  // Translates an error's row number in the whole table into its part, and the row there.
  const located = async (error: unknown): Promise<unknown> => {
    if (!(error instanceof RowError)) return error;
    const { code, fault } = error;
    const i = starts.findLastIndex((start) => start < fault.row);
    const part = parts[i];
    if (!part) return error;
    return part.located(new RowError(code, { ...fault, part: part.name, row: fault.row - starts[i]! }));
  };
  const table: FileTable = {
    ...parts[0]!.table,
    source: `read_parquet([${copies.join()}], hive_partitioning = false)`,
    number: 'row_number() OVER ()',
    rows: BigInt(starts.at(-1)!),
    columns,
    notes: [...distinctNotes(parts.flatMap((part) => part.table.notes)), ...notes],
  };
  return { table, located, close: () => Promise.resolve() };
};
