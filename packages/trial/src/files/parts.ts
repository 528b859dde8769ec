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
  type MappingPreset,
} from '@scs/ingest';
import { asText, withFormatErrors, type FileTable, type OpenTable } from '@scs/ingest/staging';
import { withOverlapJudged, type CopiedPart } from './overlapping-parts.ts';
import { inFile, type Scratch } from './scratch.ts';

export interface OpenPart extends OpenTable {
  readonly path: string;
  /** Its path from the table's folder. */
  readonly name: string;
}
type Column = FileTable['columns'][number];

/** A column of the whole table, with its counterpart in each part that has one. */
interface MatchedColumn {
  readonly united: Column;
  readonly byPart: ReadonlyMap<OpenPart, Column>;
}
interface PartCopy extends CopiedPart {
  readonly part: OpenPart;
}

const contentDigest = async ({ path, name }: OpenPart): Promise<string> => {
  const digest = createHash('sha256').update(JSON.stringify(partitionsOf(name)));
  for await (const chunk of createReadStream(path)) digest.update(chunk as Buffer);
  return digest.digest('hex');
};

/** Drops the parts that repeat an earlier one, since a Vault imports the same bytes only once. */
const withoutDuplicates = async (parts: readonly OpenPart[]): Promise<{ parts: OpenPart[]; notes: ImportNote[] }> => {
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
 * Gives each of a part's columns the key by which it is matched. Headings that differ only in
 * spelling get the same key, unless one part has several of them.
 */
const columnsByKey = ({ table }: OpenPart): Map<string, Column> => {
  const columns = new Map<string, Column>();
  for (const [key, namesakes] of Map.groupBy(table.columns, ({ name }) => signedNameOf(name))) {
    const isAmbiguous = namesakes.length > 1;
    for (const [i, column] of namesakes.entries()) columns.set(isAmbiguous ? `${column.name}/${i}` : key, column);
  }
  return columns;
};

/** A column is unreadable if it is so in one part, and text if the parts disagree on its type. */
const unitedColumn = (inParts: readonly Column[], place: number): Column => {
  const sql = `c${place}`;
  const unreadable = inParts.find(problemOf);
  if (unreadable) return { ...unreadable, sql };
  const first = inParts[0]!;
  const isMixed = inParts.some(({ type }) => type !== first.type);
  return isMixed ? { name: first.name, type: 'VARCHAR', sql } : { ...first, sql };
};

const matchColumns = (parts: readonly OpenPart[]): MatchedColumn[] => {
  const matches = new Map<string, Map<OpenPart, Column>>();
  for (const part of parts) {
    for (const [key, column] of columnsByKey(part)) {
      const byPart = matches.get(key) ?? new Map<OpenPart, Column>();
      byPart.set(part, column);
      matches.set(key, byPart);
    }
  }
  return [...matches.values()].map((byPart, place) => ({ united: unitedColumn([...byPart.values()], place), byPart }));
};

const cellSql = (inPart: Column | undefined, united: Column): string => {
  if (problemOf(united)) return 'NULL';
  if (!inPart) return `NULL::${united.type}`;
  return inPart.type === united.type ? inPart.sql : asText(inPart.sql, inPart.type);
};

/** Copies the parts one by one, so that their number costs no memory. */
const copyParts = async (
  scratch: Scratch,
  parts: readonly OpenPart[],
  columns: readonly MatchedColumn[],
): Promise<PartCopy[]> => {
  const targets = parts.map((part) => ({ part, pathSql: quoteLiteral(scratch.newPath('parquet')) }));
  const copies: PartCopy[] = [];
  let rowsBefore = 0;
  for (const { part, pathSql } of targets) {
    const cells = columns.map(({ united, byPart }) => `${cellSql(byPart.get(part), united)} AS ${united.sql}`);
    const copySql = `COPY (SELECT ${cells.join()} FROM ${part.table.source}) TO ${pathSql}`;
    const [outcome] = await withFormatErrors(part.table, () => scratch.sql.rows(copySql)).catch(inFile(part.path));
    const rows = Number(outcome?.['Count']);
    copies.push({ part, pathSql, rowsBefore, rows });
    rowsBefore += rows;
  }
  return copies;
};

const absenceNotes = ({ united: { name }, byPart }: MatchedColumn, copies: readonly PartCopy[]): ImportNote[] => {
  const lacking = copies.filter(({ part, rows }) => !byPart.has(part) && rows !== 0);
  if (lacking.length === 0) return [];
  const partNames = formatColumnNames(lacking.map(({ part }) => part.name));
  return [importNote('column-absent', { column: name })`column ${name} is not in ${partNames}, and is NULL there`];
};

/** Translates an error's row number in the whole table into its part, and the row there. */
const locateInPart = async (error: unknown, copies: readonly PartCopy[]): Promise<unknown> => {
  if (!(error instanceof RowError)) return error;
  const { code, fault } = error;
  const copy = copies.find(({ rowsBefore, rows }) => rowsBefore < fault.row && fault.row <= rowsBefore + rows);
  if (!copy) return error;
  const inPart = new RowError(code, { ...fault, part: copy.part.name, row: fault.row - copy.rowsBefore });
  return copy.part.located(inPart.withCauses(error.causes));
};

/** Returns one table with the rows of all parts, and closes the parts. Throws ScsError. */
export const unitedParts = async (
  scratch: Scratch,
  given: readonly OpenPart[],
  settings: MappingPreset = {},
): Promise<OpenTable> => {
  const { parts, notes: duplicateNotes } = await withoutDuplicates(given);
  const columns = matchColumns(parts);
  const copies = await copyParts(scratch, parts, columns);
  for (const { close } of given) await close();
  const table: FileTable = {
    ...parts[0]!.table,
    source: `read_parquet([${copies.map(({ pathSql }) => pathSql).join()}], hive_partitioning = false)`,
    number: 'row_number() OVER ()',
    rows: BigInt(copies.reduce((sum, { rows }) => sum + rows, 0)),
    columns: columns.map(({ united }) => united),
    notes: [
      ...distinctNotes(parts.flatMap((part) => part.table.notes)),
      ...duplicateNotes,
      ...columns.flatMap((column) => absenceNotes(column, copies)),
    ],
  };
  const judged = await withOverlapJudged(scratch, table, copies, settings);
  return { table: judged, located: (error) => locateInPart(error, copies), close: () => Promise.resolve() };
};
