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
/** A file of the log begins with its version, in 20 digits. */
const versionOf = (name: string): number => parseInt(name, 10);
const COMMIT_FILE = /^\d{20}\.json$/;
const CHECKPOINT_FILE = /^\d{20}\.checkpoint\.(.+\.)?(parquet|json)$/;
const SIDECAR_FILE = /^_sidecars\/[^.][^/]*\.parquet$/;
/** The parts of one checkpoint are `N.checkpoint.PART.PARTS.parquet`. */
const PART_NUMBER = /\.\d{10}(?=\.\d{10}\.)/;
const PART_COUNT = /\.(\d{10})\.parquet$/;

/** Returns the files of the newest checkpoint that has as many parts as its name states. */
const lastWholeCheckpoint = (names: readonly string[]): readonly string[] => {
  const files = names.filter((name) => CHECKPOINT_FILE.test(name));
  const checkpoints = Map.groupBy(files, (name) => name.replace(PART_NUMBER, ''));
  const newestFirst = [...checkpoints].toSorted(([a], [b]) => versionOf(b) - versionOf(a));
  for (const [name, parts] of newestFirst) {
    const statedParts = Number(PART_COUNT.exec(name)?.[1] ?? 1);
    if (parts.length === statedParts) return parts;
  }
  return [];
};

/** Returns the files of the current version: the last whole checkpoint, and later commits. */
export const logSegment = (names: readonly string[]): readonly string[] => {
  const checkpoint = lastWholeCheckpoint(names);
  const since = checkpoint[0] === undefined ? -1 : versionOf(checkpoint[0]);
  const commits = names.filter((name) => COMMIT_FILE.test(name) && versionOf(name) > since);
  return [...checkpoint, ...commits];
};

const LOG_FORMATS = [
  { ending: '.json', reader: 'read_json', options: `format = 'newline_delimited', columns = ${ACTIONS}` },
  { ending: '.parquet', reader: 'read_parquet', options: 'union_by_name = true' },
];
const VERSION_SQL = "regexp_extract(filename, '/(\\d{20})[^/]*$', 1) AS version";

/** Selects `version` and the `fields` of one kind of action in these files of the log. */
const actionsSql = (url: string, names: readonly string[], action: string, fields: readonly string[]): string => {
  const selected = fields.map((field) => `"${action}"."${field}"`).join(', ');
  const selects: string[] = [];
  for (const { ending, reader, options } of LOG_FORMATS) {
    const files = names
      .filter((name) => name.endsWith(ending))
      .map((name) => quoteLiteral(`${url}/_delta_log/${name}`));
    if (files.length === 0) continue;
    const call = `${reader}([${files.join(', ')}], ${options}, filename = true, hive_partitioning = false)`;
    selects.push(`SELECT ${VERSION_SQL}, ${selected} FROM ${call} WHERE "${action}"."${fields[0]}" IS NOT NULL`);
  }
  return selects.join(' UNION ALL ');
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
type Field = z.infer<typeof Schema>['fields'][number];
interface DeltaSchema {
  readonly fields: readonly Field[];
  /** The partition columns, if the table has column mapping. */
  readonly mappedPartitions: readonly Field[];
}

export const deltaSchema = async ({ rows }: Engine, url: string, names: readonly string[]): Promise<DeltaSchema> => {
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

/** Creates `partitions`, with each data file's partition values as `cells`. Throws ImportError. */
const loadPartitionValues = async (engine: Engine, { url, names, files }: MappedTable): Promise<void> => {
  const sidecars = names.filter((name) => SIDECAR_FILE.test(name));
  // A checkpoint with sidecars has no column `add` of its own, so they are read together.
  const adds = actionsSql(url, [...logSegment(names), ...sidecars], 'add', ['path', 'partitionValues']);
  const folder = quoteLiteral(`${url}/`);
  await engine.rows(
    `CREATE TEMP TABLE partitions AS SELECT ${folder} || url_decode(path) AS file,
       arg_max("partitionValues", version) AS cells FROM (${adds}) GROUP BY file`,
  );
  const filesWithoutValues = await engine.rows(`FROM ${files} ANTI JOIN partitions ON file = data_file LIMIT 1`);
  if (filesWithoutValues.length > 0)
    throw new ImportError('TableUnreadable', "the table can't be read: its log lacks the partition values of a file");
};

/** Builds a partition column of this type from the log's text, which is empty for NULL. */
const partitionColumnSql = ({ name, metadata }: Field, type: string | undefined): string => {
  const physicalName = metadata?.['delta.columnMapping.physicalName'] ?? name;
  const text = `nullif(p.cells[${quoteLiteral(physicalName)}], '')`;
  const value = type === 'BLOB' ? `encode(${text})` : `${text}::${type}`;
  return `${value} AS ${quoteIdentifier(name)}`;
};

/** Returns the scan with the log's values in its mapped partition columns. Throws ImportError. */
export const withMappedPartitions = async (engine: Engine, table: MappedTable): Promise<string> => {
  const { url, names, scan } = table;
  const { mappedPartitions } = await deltaSchema(engine, url, names);
  if (mappedPartitions.length === 0) return scan;
  await loadPartitionValues(engine, table);
  const columns = await engine.rows(`DESCRIBE FROM ${scan}`);
  const types = new Map(columns.map((row) => [row['column_name'], String(row['column_type'])]));
  const values = mappedPartitions.map((field) => partitionColumnSql(field, types.get(field.name)));
  return `(SELECT s.* REPLACE (${values.join(', ')}) FROM ${scan} s JOIN partitions p ON p.file = s."${FILE_COLUMN}")`;
};
