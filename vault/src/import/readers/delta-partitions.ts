/**
 * Reads a Delta table's schema and partition values from its log. Under column mapping, DuckDB
 * 1.5.5 gives NULL for partition columns (duckdb/duckdb-delta#343).
 */
import * as z from 'zod';
import { ImportError } from '@scs/ingest';
import { parseLog } from '@scs/ingest/staging';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { Engine } from './engine.ts';
import { FILE_COLUMN } from './lake.ts';

const ACTIONS = `{add: 'STRUCT(path VARCHAR, "partitionValues" MAP(VARCHAR, VARCHAR))',
  "metaData": 'STRUCT("schemaString" VARCHAR, "partitionColumns" VARCHAR[], configuration MAP(VARCHAR, VARCHAR))'}`;
const versionOf = (name: string): number => parseInt(name, 10);

/** Returns the files of the current version: the last whole checkpoint, and later commits. */
export const logSegment = (names: readonly string[]): readonly string[] => {
  const checkpoints = Map.groupBy(
    names.filter((name) => /^\d{20}\.checkpoint\.(.+\.)?(parquet|json)$/.test(name)),
    // The parts of one checkpoint are `N.checkpoint.PART.PARTS.parquet`.
    (name) => name.replace(/\.\d{10}(?=\.\d{10}\.)/, ''),
  );
  // Take the newest checkpoint that has as many parts as its name states.
  const [, parts = []] =
    [...checkpoints]
      .filter(([name, { length }]) => length === Number(/\.(\d{10})\.parquet$/.exec(name)?.[1] ?? 1))
      .toSorted(([a], [b]) => versionOf(b) - versionOf(a))[0] ?? [];
  const since = parts[0] === undefined ? -1 : versionOf(parts[0]);
  return [...parts, ...names.filter((name) => /^\d{20}\.json$/.test(name) && versionOf(name) > since)];
};

/** Selects `version` and the `fields` of one kind of action in these files of the log. */
const actionsSql = (url: string, names: readonly string[], action: string, fields: readonly string[]): string => {
  const readers = {
    '.json': `read_json(FILES, format = 'newline_delimited', columns = ${ACTIONS}`,
    '.parquet': 'read_parquet(FILES, union_by_name = true',
  };
  const selected = fields.map((field) => `"${action}"."${field}"`).join(', ');
  return Object.entries(readers)
    .flatMap(([ending, reader]) => {
      const files = names
        .filter((name) => name.endsWith(ending))
        .map((name) => quoteLiteral(`${url}/_delta_log/${name}`));
      const call = `${reader.replace('FILES', () => `[${files.join(', ')}]`)}, filename = true, hive_partitioning = false)`;
      const version = "regexp_extract(filename, '/(\\d{20})[^/]*$', 1) AS version";
      return files.length === 0
        ? []
        : [`SELECT ${version}, ${selected} FROM ${call} WHERE "${action}"."${fields[0]}" IS NOT NULL`];
    })
    .join(' UNION ALL ');
};

const Schema = z.object({
  fields: z.array(
    z.object({
      name: z.string(),
      type: z.unknown(),
      metadata: z.looseObject({ 'delta.columnMapping.physicalName': z.string().optional() }).nullish(),
    }),
  ),
});
export const deltaSchema = async ({ rows }: Engine, url: string, names: readonly string[]) => {
  const metadataSql = actionsSql(url, logSegment(names), 'metaData', [
    'schemaString',
    'partitionColumns',
    'configuration',
  ]);
  const [latest = {}] = await rows(
    `SELECT *, configuration['delta.columnMapping.mode'] IN ('name', 'id') AS is_mapped FROM (${metadataSql}) ORDER BY version DESC LIMIT 1`,
  );
  const { fields } = parseLog("the table's schema", String(latest['schemaString']), Schema);
  const partitions = latest['is_mapped'] ? (latest['partitionColumns'] as readonly string[]) : [];
  return { fields, mappedPartitions: fields.filter(({ name }) => partitions.includes(name)) };
};

interface MappedTable {
  readonly url: string;
  /** The names in `_delta_log`. */
  readonly names: readonly string[];
  /** The table's rows with `FILE_COLUMN`, and its files as `delta_list_files` gives them. */
  readonly scan: string;
  readonly files: string;
}
/** Returns the scan with the log's values in its mapped partition columns. Throws ImportError. */
export const withMappedPartitions = async (
  engine: Engine,
  { url, names, scan, files }: MappedTable,
): Promise<string> => {
  const { mappedPartitions } = await deltaSchema(engine, url, names);
  if (mappedPartitions.length === 0) return scan;
  const sidecars = names.filter((name) => /^_sidecars\/[^.][^/]*\.parquet$/.test(name));
  // A checkpoint with sidecars has no column `add` of its own, so they are read together.
  const adds = actionsSql(url, [...logSegment(names), ...sidecars], 'add', ['path', 'partitionValues']);
  await engine.rows(
    `CREATE TEMP TABLE partitions AS SELECT ${quoteLiteral(`${url}/`)} || url_decode(path) AS file,
       arg_max("partitionValues", version) AS cells FROM (${adds}) GROUP BY file`,
  );
  if ((await engine.rows(`FROM ${files} ANTI JOIN partitions ON file = data_file LIMIT 1`)).length > 0)
    throw new ImportError('TableUnreadable', "the table can't be read: its log lacks the partition values of a file");
  const types = new Map(
    (await engine.rows(`DESCRIBE FROM ${scan}`)).map((row) => [row['column_name'], String(row['column_type'])]),
  );
  const values = mappedPartitions.map(({ name, metadata }) => {
    const text = `nullif(p.cells[${quoteLiteral(metadata?.['delta.columnMapping.physicalName'] ?? name)}], '')`;
    return `${types.get(name) === 'BLOB' ? `encode(${text})` : `${text}::${types.get(name)}`} AS ${quoteIdentifier(name)}`;
  });
  return `(SELECT s.* REPLACE (${values.join(', ')}) FROM ${scan} s JOIN partitions p ON p.file = s."${FILE_COLUMN}")`;
};
