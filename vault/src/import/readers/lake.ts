/**
 * Reads a Delta Lake or Iceberg table at its current version. If files were only added since the
 * last read, it delivers their rows. After any other change it delivers the whole table, which
 * replaces what the source had. Each copy is checked against the table's log (ADR 0106).
 */
import { randomUUID } from 'node:crypto';
import { ImportError, LOGGED } from '@scs/ingest';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { sourceNameOf, tableReadName } from '../delivery/delivery.ts';
import { withCopy, type Engine } from './engine.ts';
import type { FileStore } from './file-store.ts';
import { positionAt } from './marks.ts';
import { fileStoreOf } from './open-files.ts';
import { usesOf } from './read-columns.ts';
import { digestOf, type Reading, type SourceReader } from './reader.ts';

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
interface Position extends TableVersion {
  readonly readAs: string;
  /** Release 4 noted neither of these. */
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

/** Turns a message of DuckDB, which may quote rows, into a safe error. */
const explain = (message: string): ImportError => {
  const feature = /[Ff]eatures?:? \W{0,2}(?:Unknown\(")?([\w-]{1,40})['"]/.exec(message)?.[1];
  const reasons = [
    [/Permission Error/, "it refers to files outside of its folder, which a Vault doesn't read"],
    [/\b40[13]\b|AccessDenied|Forbidden/, 'the credentials lack the permission s3:GetObject on its files'],
    [/\b404\b|No such file|not found|No files found/i, 'a file of this version is gone; it may have been cleaned up'],
    [
      /unsupported|not implemented|not supported|unknown feature/i,
      `it uses ${feature ? `the feature ${feature}, which` : 'a feature that'} DuckDB 1.5.5 can't read`,
    ],
  ] as const;
  if (/Could not (establish|connect|resolve)|Connection error|timed? ?out|\b50[0-4]\b|error sending/i.test(message))
    return new ImportError('SourceUnavailable', 'its bucket does not answer');
  const why = reasons.find(([sign]) => sign.test(message))?.[1] ?? 'its log or one of its files is damaged';
  return new ImportError('TableUnreadable', `the table can't be read: ${why}`);
};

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

/** Copies the rows that are new since `before`, or else all. Throws ImportError. */
const copyRows = async (reading: Reading, engine: Engine, table: OpenTable, before: Position | undefined) => {
  const { scan, totals, isCounted } = table;
  const select = `SELECT ${await columnsSql(reading, engine, scan)} FROM ${scan}`;
  const added = before && (await table.addedSince(before));
  if (added) {
    const known = before.totals;
    const rows = added.reduce((sum, file) => sum + file.rows, 0);
    const among = ['NULL', ...added.map((file) => quoteLiteral(file.url))].join(', ');
    // The totals don't add up if a commit did more than it seemed to. The copy falls short if the
    // engine spells a name otherwise than the log does.
    const addsUp = !known || (known.files + added.length === totals.files && known.rows + rows === totals.rows);
    if (addsUp && (await engine.copy(`${select} WHERE "${FILE_COLUMN}" IN (${among})`)) === rows)
      return { totals, isWhole: false };
  }
  if ((await engine.copy(select)) !== totals.rows && isCounted)
    throw new ImportError(
      'CopyDiffers',
      "its files have another number of rows than its log states; one of them is damaged, or was changed past the table's log",
    );
  return { totals, isWhole: true };
};

export const readLake =
  (find: (files: FileStore, reading: Reading) => Promise<LakeTable>): SourceReader =>
  (reading) => {
    const { store, source, isComparing } = reading;
    const name = sourceNameOf(source);
    return reading.named(name, async (say) => {
      const files = fileStoreOf(reading);
      const table = await find(files, reading);
      const { version, folder } = table;
      // A table is read whole under a new mapping, which corrects what the former one stored.
      const place = `table ${digestOf([name, reading.scope])}`;
      const readAs = digestOf([files.place, folder, source.mapping]);
      const { position, moveTo } = await positionAt<Position>(store, place, source);
      const before = position?.readAs === readAs && !isComparing ? position : undefined;
      if (before?.id === version.id) {
        say(`done: version ${version.number} was read before, nothing changed`, LOGGED);
        return { isPartial: !before.isWhole };
      }
      const { url, setup } = await files.forEngine(folder);
      const copy = async (engine: Engine) => copyRows(reading, engine, await table.open(engine, url), before);
      say(`copying version ${version.number}`, LOGGED);
      const folders = [...new Set(['s3:', 's3a:', 's3n:'].map((scheme) => url.replace(/^s3:/, scheme)))];
      const engine = { extensions: ['httpfs', ...table.extensions], setup, folders, explain };
      return withCopy(reading, engine, say, copy, async (path, copied) => {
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
    });
  };
