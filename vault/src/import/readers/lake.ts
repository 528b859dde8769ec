/**
 * Reads a Delta Lake or Iceberg table at its current version. If files were only added since the last read, it delivers
 * their rows. After any other change it delivers the whole table, which replaces what the source had. Each copy is
 * checked against the table's log.
 */
import { randomUUID } from 'node:crypto';
import { ImportError, LOGGED, type Progress } from '@scs/ingest';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { sourceNameOf, tableReadName } from '../delivery/delivery.ts';
import { withCopy, type Engine, type EngineOptions } from './engine.ts';
import type { FileStore } from './file-store.ts';
import { explainLake } from './lake-errors.ts';
import { positionAt } from './marks.ts';
import { fileStoreOf } from './open-files.ts';
import { usesOf } from './read-columns.ts';
import { digestOf, type Reading, type ReadOutcome, type SourceReader } from './reader.ts';

export interface TableVersion {
  /** Identifies the version, also against a table that was made again in the same place. */
  readonly id: string;
  readonly number: number;
}
/** The number of a version's data files, and of their rows, as its log states them. */
interface Totals {
  readonly files: number;
  readonly rows: number;
}
/** The version that was read last. */
interface Position extends TableVersion {
  /** The digest of the table's place and mapping at that read. */
  readonly readAs: string;
  /** A stored position of release 4 has neither of these. */
  readonly totals?: Totals;
  readonly isWhole?: boolean;
}
export interface AddedFile {
  /** The file's name in the engine. */
  readonly url: string;
  readonly rows: number;
}
/** A version, once an engine has opened it. */
export interface OpenTable {
  /** The SQL of its rows, which have `FILE_COLUMN` if `addedSince` can find files. */
  readonly scan: string;
  readonly totals: Totals;
  /** The scan gives exactly `totals.rows`, because the log counts all files and deletes. */
  readonly isCounted: boolean;
  /** Returns the files that were added since a version, or undefined if anything else happened. */
  readonly addedSince: (before: TableVersion) => Promise<readonly AddedFile[] | undefined>;
}
export interface LakeTable {
  /** The table's folder, with a slash at its end. */
  readonly folder: string;
  readonly version: TableVersion;
  readonly extensions: readonly string[];
  /** `url` is the engine's name for the folder. */
  readonly open: (engine: Engine, url: string) => Promise<OpenTable>;
}
/** The name of the column in which the engine says from which file a row is. */
export const FILE_COLUMN = 'source/file';

/**
 * Builds the list of columns to copy. Those that the mapping does not read keep their names and
 * lose their values, so they are not fetched.
 */
const columnsSql = async (reading: Reading, { rows }: Engine, scan: string): Promise<string> => {
  const names = (await rows(`DESCRIBE FROM ${scan}`))
    .map((row) => String(row['column_name']))
    .filter((name) => name !== FILE_COLUMN);
  const uses = await usesOf(reading, names);
  return names
    .map((name, i) => `${uses[i] === 'unread' ? 'NULL::BOOLEAN AS ' : ''}${quoteIdentifier(name)}`)
    .join(', ');
};

/** Copies the rows of the files added since `before`. Returns false if that is not enough. */
const copyAddedRows = async (engine: Engine, table: OpenTable, select: string, before: Position): Promise<boolean> => {
  const { totals } = table;
  const added = await table.addedSince(before);
  if (!added) return false;
  const known = before.totals;
  const rows = added.reduce((sum, file) => sum + file.rows, 0);
  const among = ['NULL', ...added.map((file) => quoteLiteral(file.url))].join(', ');
  // The totals don't add up if a commit did more than it seemed to.
  const addsUp = !known || (known.files + added.length === totals.files && known.rows + rows === totals.rows);
  if (!addsUp) return false;
  // The copy falls short if the engine spells a name otherwise than the log does.
  const copiedRows = await engine.copy(`${select} WHERE "${FILE_COLUMN}" IN (${among})`);
  return copiedRows === rows;
};

interface Copied {
  readonly totals: Totals;
  readonly isWhole: boolean;
}
/** Copies the rows that are new since `before`, or else all. Throws ImportError. */
const copyRows = async (
  reading: Reading,
  engine: Engine,
  table: OpenTable,
  before: Position | undefined,
): Promise<Copied> => {
  const { scan, totals, isCounted } = table;
  const select = `SELECT ${await columnsSql(reading, engine, scan)} FROM ${scan}`;
  if (before && (await copyAddedRows(engine, table, select, before))) return { totals, isWhole: false };
  const copiedRows = await engine.copy(select);
  if (isCounted && copiedRows !== totals.rows)
    throw new ImportError(
      'CopyDiffers',
      "its files have another number of rows than its log states; one of them is damaged, or was changed past the table's log",
    );
  return { totals, isWhole: true };
};

/** A table's log may name the same objects under Hadoop's schemes. */
const withHadoopAliases = (url: string): string[] => [
  ...new Set(['s3:', 's3a:', 's3n:'].map((scheme) => url.replace(/^s3:/, scheme))),
];

type TableFinder = (files: FileStore, reading: Reading) => Promise<LakeTable>;

const readTable = async (find: TableFinder, reading: Reading, say: Progress): Promise<ReadOutcome> => {
  const { store, source, isComparing } = reading;
  const name = sourceNameOf(source);
  const files = fileStoreOf(reading);
  const table = await find(files, reading);
  const { version, folder } = table;

  const place = `table ${digestOf([name, reading.scope])}`;
  // A table is read whole under a new mapping, which corrects what the former one stored.
  const readAs = digestOf([files.place, folder, source.mapping]);
  const { position, moveTo } = await positionAt<Position>(store, place, source);
  const before = position?.readAs === readAs && !isComparing ? position : undefined;
  if (before?.id === version.id) {
    say(`done: version ${version.number} was read before, nothing changed`, LOGGED);
    return { isPartial: !before.isWhole };
  }

  const { url, setup, sessionEnd } = await files.forEngine(folder);
  const options: EngineOptions = {
    extensions: table.extensions,
    setup,
    folders: withHadoopAliases(url),
    explain: (message) => explainLake(message, sessionEnd),
  };
  const copy = async (engine: Engine): Promise<Copied> =>
    copyRows(reading, engine, await table.open(engine, url), before);
  say(`copying version ${version.number}`, LOGGED);
  return withCopy(reading, options, say, copy, async (path, copied) => {
    await reading.deliver({ path, format: 'parquet' }, say, {
      name: tableReadName(name, version.number),
      version: randomUUID(),
      whole: copied.isWhole,
      isUnordered: true,
      isComplete: copied.isWhole,
      isAppended: !copied.isWhole,
      isRepeated: position?.id === version.id && isComparing,
      commit: moveTo({ ...version, ...copied, readAs }),
    });
    return { isPartial: !copied.isWhole };
  });
};

export const readLake =
  (find: TableFinder): SourceReader =>
  (reading) =>
    reading.named(sourceNameOf(reading.source), (say) => readTable(find, reading, say));
