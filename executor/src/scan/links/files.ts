/**
 * Reads the types and sizes of a plan's linked files, before any record is read. A linked file has
 * one column of a table without people, as row numbers and values. A record refers to such a table
 * by row number, and a link follows one or more of these references (its steps) to a field.
 */
import { quoteIdentifier } from '@scs/protocol/core';
import { linkedSources } from '@scs/protocol/plan';
import { linkedField, linkedFiles, ROW_FIELD, rowField, valueFile, type LinkedSize } from '@scs/protocol/sql';
import type { ExecutionContext } from '../../execution-context.ts';
import { columnsOf, type Input } from '../files.ts';
import { check } from '../parquet/cursor.ts';
import { readFooter, type Footer } from '../parquet/footer.ts';
import { type Columns } from '../../statement.ts';

export const ROW = quoteIdentifier(ROW_FIELD);

export const linkedPath = ({ linked }: Input, name: string): string | undefined =>
  linked?.find((file) => file.name === name)?.path;

export interface OpenedLinks {
  /** The snapshot's columns, together with the linked ones. */
  readonly columns: Columns;
  readonly sizes: ReadonlyMap<string, LinkedSize>;
  readonly footers: ReadonlyMap<string, Footer>;
}

/** Returns a file's highest row number plus 1, and its uncompressed bytes. */
const sizeOf = ({ rowGroups }: Footer): LinkedSize => {
  let rows = 0;
  let bytes = 0;
  for (const { chunks } of rowGroups) {
    const highest = chunks.get(ROW_FIELD)?.greatest;
    check(highest?.length === BigInt64Array.BYTES_PER_ELEMENT, 'a linked file does not say its highest row number');
    rows = Math.max(rows, 1 + Number(highest.readBigInt64LE()));
    for (const { plainBytes } of chunks.values()) bytes += plainBytes;
  }
  return { rows, bytes };
};

/**
 * Adds the linked columns' types to the `stored` ones, and measures the files. Returns undefined if
 * the plan has no links, or if the snapshot lacks a row number or a file that they need. The
 * records' own files must then contain the linked columns.
 */
export const openLinks = async (
  { database, plan, files }: Pick<ExecutionContext, 'database' | 'plan' | 'files'>,
  stored: Columns,
): Promise<OpenedLinks | undefined> => {
  const links = linkedSources(plan);
  if (links.length === 0 || links.some(({ steps }) => stored.get(rowField(steps[0]!)) !== 'BIGINT')) return undefined;
  const sizes = new Map<string, LinkedSize>();
  const footers = new Map<string, Footer>();
  const types = new Map<string, string | undefined>();
  for (const { name } of linkedFiles(links)) {
    const path = linkedPath(files, name);
    if (!path) return undefined;
    const footer = readFooter(path);
    footers.set(name, footer);
    sizes.set(name, sizeOf(footer));
    types.set(name, (await columnsOf(database, path, footer)).get('value'));
  }
  const columns = new Map(stored);
  for (const link of links) {
    const file = valueFile(link);
    // A link without a file of values only asks whether a row exists, and gives 0 or 1.
    const type = file ? types.get(file.name) : 'BIGINT';
    if (type) columns.set(linkedField(link), type);
  }
  return { columns, sizes, footers };
};

/** A query of a linked field's values under its own name, or undefined if it has no file. */
export const linkedValuesSql = (
  { plan, files }: Pick<ExecutionContext, 'plan' | 'files'>,
  from: string,
  addParameter: (value: string) => string,
): string | undefined => {
  const source = linkedSources(plan).find((link) => linkedField(link) === from);
  const file = source && valueFile(source);
  const path = file && linkedPath(files, file.name);
  return path && `SELECT value AS ${quoteIdentifier(from)} FROM read_parquet(${addParameter(path)})`;
};
