/** Reads the types and sizes of a plan's linked files, before any record. */
import { quoteIdentifier } from '@scs/protocol/core';
import { linkedSources } from '@scs/protocol/plan';
import { linkedField, linkedFiles, ROW_FIELD, rowField, valueFile, type LinkedSize } from '@scs/protocol/sql';
import type { ExecutionContext } from '../../execution-context.ts';
import type { Input } from '../files.ts';
import { type Columns } from '../../statement.ts';

export const ROW = quoteIdentifier(ROW_FIELD);

export const linkedPath = ({ linked }: Input, name: string): string | undefined =>
  linked?.find((file) => file.name === name)?.path;

export interface OpenedLinks {
  /** The snapshot's columns, together with the linked ones. */
  readonly columns: Columns;
  readonly sizes: ReadonlyMap<string, LinkedSize>;
}

const SIZE_SQL = `SELECT 1 + max(${ROW}), (SELECT sum(total_uncompressed_size) FROM parquet_metadata($1)) FROM read_parquet($1)`;

/**
 * Returns undefined unless the snapshot has all row numbers and files that the plan needs. The
 * linked columns must then be in the segments themselves.
 */
export const openLinks = async (
  { database, plan, files }: Pick<ExecutionContext, 'database' | 'plan' | 'files'>,
  stored: Columns,
): Promise<OpenedLinks | undefined> => {
  const paths = linkedSources(plan);
  if (paths.length === 0 || paths.some(({ steps }) => stored.get(rowField(steps[0]!)) !== 'BIGINT')) return undefined;
  const sizes = new Map<string, LinkedSize>();
  const types = new Map<string, string | undefined>();
  for (const { name } of linkedFiles(paths)) {
    const path = linkedPath(files, name);
    if (!path) return undefined;
    const [[rows, bytes] = []] = await database.rows({ sql: SIZE_SQL, parameters: [path] });
    sizes.set(name, { rows: Number(rows), bytes: Number(bytes) });
    types.set(name, (await database.columns(path)).get('value'));
  }
  const columns = new Map(stored);
  for (const path of paths) {
    const file = valueFile(path);
    const type = file ? types.get(file.name) : 'BIGINT';
    if (type) columns.set(linkedField(path), type);
  }
  return { columns, sizes };
};

/** A query of a linked field's values under its own name, or undefined if it has no file. */
export const linkedValuesSql = (
  { plan, files }: Pick<ExecutionContext, 'plan' | 'files'>,
  from: string,
  text: (value: string) => string,
): string | undefined => {
  const source = linkedSources(plan).find((path) => linkedField(path) === from);
  const file = source && valueFile(source);
  const path = file && linkedPath(files, file.name);
  return path && `SELECT value AS ${quoteIdentifier(from)} FROM read_parquet(${text(path)})`;
};
