/** Selects a source's data files from a folder. */
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { formatColumnNames } from '../../fields.ts';
import { ImportError } from '../../import-error.ts';
import { LOGGED, type Progress } from '../../progress.ts';
import { printable } from '../../findings.ts';
import type { FileFormat } from '../../formats/text.ts';
import { parseLog } from './log-text.ts';

const ENDINGS = {
  csv: ['.csv', '.tsv', '.csv.gz', '.tsv.gz'],
  parquet: ['.parquet', '.parq', '.pq'],
  jsonl: ['.jsonl', '.ndjson', '.json', '.jsonl.gz', '.ndjson.gz', '.json.gz'],
  xlsx: ['.xlsx', '.xlsm'],
} as const;
/** Matches hidden and temporary names: `._a.csv`, `~$a.csv`, `_temporary/`, `_SUCCESS`. */
const NO_DATA = /(^|\/)(\.|~\$|_[^/=]*\/|_[^/.]*$|$)|_\$folder\$$/;
/** Matches what operating systems, editors, jobs and volumes leave behind. None holds records. */
const LEFTOVER =
  /(^|\/)(\.[._~]|~\$|[._][^/.]*$|(_temporary|__MACOSX|__pycache__|\.git|\.ipynb_checkpoints|lost\+found)\/)|\.crc$|_\$folder\$$/;
export const isLeftover = (name: string): boolean => LEFTOVER.test(name);
/** Redshift and Athena list their parts in such files. */
const MANIFEST = /manifest$|[0-9a-f]{12}-manifest\.csv$|(^|\/)_?manifest\.json$/;
/**
 * Matches the numbered parts of Athena, Redshift, Hive and BigQuery, which have no ending, or the
 * number after it: `0001_part_00.gz`, `sales.csv000`. Other codecs match too, and are then refused
 * by their names.
 */
const NUMBERED_PART = /^([^.]*\d[^.]*|.*\.(csv|tsv|json|parquet)[_.-]?\d[\d_part]*)(\.(gz|zst|bz2))?$/;
/**
 * Matches the names that only Athena, Redshift and Hive give. Beside files with an ending, any
 * other numbered name is more likely a copy or a list of checksums.
 */
const WAREHOUSE_PART = /^(\d{8}_\d{6}_\d{5}_|\d{6}_\d)|\d{4}_part_\d\d/;
/** The files of these tables include deleted and replaced rows, which only their logs identify. */
const LOGGED_TABLES = [
  {
    log: /(^|\/)_delta_log\//,
    kind: 'a Delta table (_delta_log)',
    advice: "set format: delta, and path to the table's folder",
  },
  { log: /(^|\/)\.hoodie\//, kind: 'a Hudi table (.hoodie)', advice: 'export the table as plain Parquet' },
  {
    log: /(^|\/)metadata\/[^/]*\.metadata\.json/,
    kind: 'an Iceberg table (metadata)',
    advice: "set format: iceberg, and path to the table's folder",
  },
];

export const mayBeData = (name: string): boolean => !NO_DATA.test(name) && !MANIFEST.test(name);

const firstNames = (names: readonly string[]): string =>
  `${formatColumnNames(names.slice(0, 3))}${names.length > 3 ? ' and more' : ''}`;

const Commit = z.object({ added: z.array(z.string()).default([]), removed: z.array(z.string()).default([]) });
/**
 * Databricks writes parts straight to their folder, with the job's id in their names. The job
 * leaves `_started_ID` there, and then `_committed_ID`, which lists the parts that it added and
 * those that it replaced. Returns the parts that Databricks itself would not read.
 */
const uncommittedParts = async (
  names: readonly string[],
  readText: (name: string) => Promise<string>,
): Promise<Set<string>> => {
  const present = new Set(names);
  const added = new Set<string>();
  const removed = new Set<string>();
  for (const name of names.filter((one) => /^_committed_[^.]+$/.test(basename(one)))) {
    const commit = parseLog(name, await readText(name), Commit);
    for (const part of commit.added) added.add(join(dirname(name), part));
    for (const part of commit.removed) removed.add(join(dirname(name), part));
  }
  const isPending = (name: string): boolean => {
    const job = /-tid-(\d+)-/.exec(basename(name))?.[1];
    const isMarked = (state: string): boolean => present.has(join(dirname(name), `_${state}_${job}`));
    return job !== undefined && (isMarked('started') || isMarked('committed')) && !added.has(name);
  };
  return new Set(names.filter((name) => removed.has(name) || isPending(name)));
};

/** Finds a table that only its log makes readable. `folder` is the path to it. */
export const loggedTableIn = (
  names: readonly string[],
): { kind: string; advice: string; folder: string } | undefined => {
  for (const { log, kind, advice } of LOGGED_TABLES) {
    const logFile = names.find((name) => log.test(name));
    if (logFile !== undefined) return { kind, advice, folder: logFile.slice(0, logFile.search(log)) };
  }
  return undefined;
};

interface SortedFiles {
  readonly data: string[];
  /** The parts that Databricks has not committed, or has replaced. */
  readonly pending: string[];
  /** The files that have another ending, and are no numbered parts. */
  readonly others: string[];
  /** The hidden files that may hold records, so the user should hear of them. */
  readonly hidden: string[];
}

/** Matches a file or folder that begins with a dot or an underscore, unless it is a partition. */
const HIDDEN_SEGMENT = /(^|\/)[._][^/=]*(\/|$)/;

/** Sorts a folder's files into its data and those that are not read. Throws ImportError. */
export const sortedFiles = async (
  names: readonly string[],
  hasEnding: (name: string) => boolean,
  readText: (name: string) => Promise<string>,
): Promise<SortedFiles> => {
  const candidates = names.filter(mayBeData).toSorted();
  const hidden = names.filter((name) => NO_DATA.test(name) && HIDDEN_SEGMENT.test(name) && !isLeftover(name));
  const someHaveEnding = candidates.some(hasEnding);
  const isPart = (name: string): boolean => NUMBERED_PART.test(name) && (!someHaveEnding || WAREHOUSE_PART.test(name));
  const uncommitted = await uncommittedParts(names, readText);
  const {
    data = [],
    pending = [],
    others = [],
  } = Object.groupBy(candidates, (name) => {
    if (!hasEnding(name) && !isPart(basename(name))) return 'others';
    return uncommitted.has(name) ? 'pending' : 'data';
  });
  return { data, pending, others, hidden };
};

export const hasEndingOf = (format: FileFormat, name: string): boolean =>
  ENDINGS[format].some((ending) => name.toLowerCase().endsWith(ending));

/** Matches what jobs and people put beside their tables: flags, checksums, logs and descriptions. */
const MARKER =
  /\.(done|ok|ready|success|complete|flag|trg|ctl|lock|log|md|md5|sha\d+|sig)$|(^|[/._-])(readme|notes?|licen[cs]e|manifest|metadata|schema|success|done|ready|checksums?|(md5|sha\d+)sums)(\.(txt|json))?$|(^|\/)_[^/]*\.(txt|json)$/i;
export const isMarker = (name: string): boolean => MARKER.test(name);

/** Matches tables and archives of any format, even if they are packed or encrypted. */
const TABLE =
  /\.([ctp]sv|tab|txt|dat|parquet|parq|pq|avro|orc|(nd)?json|jsonl|xml|xls[xmb]?|ods|numbers|zip|7z|rar|tar|tgz)(\.(gz|zst|bz2|xz|gpg|pgp|asc|enc))*$/i;
export const mayBeTable = (name: string): boolean => mayBeData(name) && TABLE.test(name) && !isMarker(name);

const NAMES_PER_NOTE = 10;
const sayUnread = (say: Progress, why: string, names: readonly string[]): void => {
  for (let first = 0; first < names.length; first += NAMES_PER_NOTE)
    say(printable(`note: not read, ${why}: ${names.slice(first, first + NAMES_PER_NOTE).join(', ')}`), LOGGED);
};

/**
 * Returns a folder's data files, and reports the others. `names` are relative to the folder. Throws
 * ImportError if the folder has no data, or holds a Delta, Hudi or Iceberg table.
 */
export const dataFiles = async (
  names: readonly string[],
  format: FileFormat,
  readText: (name: string) => Promise<string>,
  say: Progress,
): Promise<readonly string[]> => {
  const table = loggedTableIn(names);
  if (table)
    throw new ImportError(
      'FormatInvalid',
      `the folder has ${table.kind}, whose files hold deleted rows too; ${table.advice}`,
    );
  const hasEnding = (name: string): boolean => hasEndingOf(format, name);
  const { data, pending, others, hidden } = await sortedFiles(names, hasEnding, readText);
  if (data.length + pending.length === 0) {
    const contents = others.length > 0 ? `has ${firstNames(others)}` : 'is empty';
    throw new ImportError(
      'NothingMapped',
      `no file was found that ends in ${ENDINGS[format].join(', ')}, or has a number and no ending; the folder ${contents}`,
    );
  }
  sayUnread(say, 'for their endings', others);
  sayUnread(say, 'because their names mark them as hidden or temporary', hidden);
  sayUnread(say, 'because Databricks did not commit them or replaced them', pending);
  return data;
};
