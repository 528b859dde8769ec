/**
 * An engine is a DuckDB in a process of its own, which copies the rows of a database or table into a Parquet file. The
 * Vault's own database reaches no network and loads none of these extensions. A crash or a hanging connection thus ends
 * one read, and not the Vault.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getCACertificates } from 'node:tls';
import { ImportError, LOGGED, MAX_FILE_BYTES, type ServedFile } from '@scs/ingest';
import { quoteLiteral } from '@scs/protocol/core';
import { agentProxy, sleep } from '@scs/runtime';
import { storageFullError } from '@scs/ingest/staging';
import type { Progress } from '../import.ts';
import type { EngineReply } from './engine-main.ts';
import type { Reading } from './reader.ts';

export interface Engine {
  /** Numbers beyond 32 bits come as text. */
  readonly rows: (sql: string) => Promise<readonly Readonly<Record<string, unknown>>[]>;
  /** Writes the copy, and returns the number of its rows. */
  readonly copy: (select: string) => Promise<number>;
  /** The SQL that reads the copy. */
  readonly copied: string;
  /** A folder that the engine may read. It does not exist yet, and is removed with the copy. */
  readonly scratch: string;
}
export interface EngineOptions {
  /** The extensions besides httpfs. */
  readonly extensions: readonly string[];
  /** Statements that run before the engine is locked. */
  readonly setup: readonly string[];
  /** The names of the source's folder, which the engine may read afterwards. */
  readonly folders?: readonly string[];
  /** `authorities` is a file with the certificates that this process trusts. */
  readonly environment?: (authorities: string) => Readonly<Record<string, string>>;
  /** Replaces DuckDB's message, which may quote rows and keys. */
  readonly explain: (message: string) => ImportError;
}
const DEFAULT_MEMORY_BYTES = 256 * 1024 ** 2;
const WATCH_MS = 1000;
const PROGRESS_MS = 30_000;
/**
 * A copy that does not grow for this long has stalled. A query may sort long before its first row.
 */
const STALLED_MS = 3_600_000;
/** The engine's command. In an image, one bundled file serves all of the Vault's processes. */
const [PROGRAM, ...ARGUMENTS] = import.meta.filename.endsWith('.ts')
  ? [join(import.meta.dirname, 'engine-main.ts')]
  : [import.meta.filename, 'engine'];

/** DuckDB begins each message with its kind, as in `IO Error`. Unlike the rest, that quotes no row. */
export const errorKindIn = (message: string): string => /^[A-Z][A-Za-z ]{1,24} Error/.exec(message)?.[0] ?? 'no code';

/** The temporary files of one engine. */
interface EngineFiles {
  /** The Parquet file that the engine writes. */
  readonly copy: ServedFile;
  /** The certificates that this process trusts. */
  readonly authorities: string;
  readonly scratch: string;
}

/** DuckDB writes only to S3's kind of URL. */
const s3UrlOf = ({ url }: ServedFile): string => `s3:/${new URL(url).pathname}`;
/** Leads that URL to the Vault's own server, which asks for no credentials. */
const copySecretSql = (copy: ServedFile): string =>
  `CREATE TEMPORARY SECRET own_copy (TYPE s3, SCOPE ${quoteLiteral(s3UrlOf(copy))}, ENDPOINT ${quoteLiteral(new URL(copy.url).host)},
     KEY_ID '', SECRET '', URL_STYLE 'path', USE_SSL false)`;

/** Rejects if the copy outgrows its limits or stands still. Returns once `signal` aborts. */
const watch = async ({ store }: Reading, copy: ServedFile, say: Progress, signal: AbortSignal): Promise<void> => {
  let size = 0;
  let grewAt = Date.now();
  let saidAt = Date.now();
  for (;;) {
    await sleep(WATCH_MS, signal);
    if (signal.aborted) return;
    const now = Date.now();
    if (copy.size !== size) {
      size = copy.size;
      grewAt = now;
    }
    if (size > MAX_FILE_BYTES)
      throw new ImportError('FileTooLarge', `its copy has more than ${MAX_FILE_BYTES} bytes; divide it among sources`);
    if (!(await store.hasFreeSpace())) throw storageFullError();
    if (now - grewAt > STALLED_MS) throw new ImportError('SourceUnavailable', 'it has sent no rows for an hour');
    if (now - saidAt < PROGRESS_MS) continue;
    saidAt = now;
    say('still copying', LOGGED);
  }
};

/** The engine gets only the proxy of the Vault's environment, and its output goes nowhere. */
const forkEngine = ({ store }: Reading, { environment }: EngineOptions, { authorities }: EngineFiles): ChildProcess => {
  const proxy = Object.entries(agentProxy().proxyEnv ?? {}).filter(([name]) => /^(https|no)_proxy$/i.test(name));
  const env = {
    HOME: store.folders.incoming,
    TZ: 'UTC',
    SSL_CERT_FILE: authorities,
    ...Object.fromEntries(proxy),
    ...environment?.(authorities),
  };
  return fork(PROGRAM!, ARGUMENTS, { env, execArgv: [], stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
};

/** Returns the engine whose statements run in `child`. Each of them rejects once `failed` does. */
const connectTo = (
  { store }: Reading,
  child: ChildProcess,
  failed: Promise<never>,
  { explain }: EngineOptions,
  files: EngineFiles,
): Engine => {
  const rows: Engine['rows'] = async (sql) => {
    const replied = new Promise<EngineReply>((resolve) => child.once('message', resolve));
    child.send(sql, () => undefined);
    const reply = await Promise.race([replied, failed]);
    if ('rows' in reply) return reply.rows;
    if (!(await store.hasFreeSpace())) throw storageFullError();
    if (reply.error.startsWith('Out of Memory'))
      throw new ImportError('SourceUnavailable', 'its copy needs more memory; raise spec.resources.memoryMiB');
    throw explain(reply.error);
  };
  const copy: Engine['copy'] = async (select) => {
    const options = "FORMAT parquet, ROW_GROUP_SIZE_BYTES '16MB', USE_TMP_FILE false";
    const [result] = await rows(`COPY (${select}) TO ${quoteLiteral(s3UrlOf(files.copy))} (${options})`);
    return Number(result!['Count']);
  };
  const copied = `read_parquet(${quoteLiteral(s3UrlOf(files.copy))}, hive_partitioning = false)`;
  return { rows, copy, copied, scratch: files.scratch };
};

const loadExtensions = async ({ rows }: Engine, { places }: Reading, { extensions }: EngineOptions): Promise<void> => {
  for (const name of ['httpfs', ...extensions]) {
    const file = join(places.extensions ?? '', `${name}.duckdb_extension`);
    if (!(await stat(file).catch(() => undefined)))
      throw new ImportError('SourceUnavailable', `the Vault's image lacks DuckDB's extension ${name}`);
    await rows(`LOAD ${quoteLiteral(file)}`);
  }
};

/** Limits the engine's memory and files, runs the setup, and locks these settings. */
const lockDown = async (
  { rows }: Engine,
  { places }: Reading,
  { setup, folders = [] }: EngineOptions,
  files: EngineFiles,
): Promise<void> => {
  const memoryMiB = Math.floor((places.copyMemoryBytes ?? DEFAULT_MEMORY_BYTES) / 1024 ** 2);
  const readableFolders = [...folders, files.scratch].map((folder) => quoteLiteral(`${folder}/`));
  const settings = [
    `memory_limit = '${memoryMiB}MiB'`,
    'threads = 2',
    'preserve_insertion_order = false',
    `ca_cert_file = ${quoteLiteral(files.authorities)}`,
    // The copy's parts must arrive in order. This limit gives them the least size, 5 MiB.
    's3_uploader_thread_limit = 1',
    "s3_uploader_max_filesize = '50GB'",
    `allowed_paths = [${quoteLiteral(s3UrlOf(files.copy))}]`,
    `allowed_directories = [${readableFolders.join(', ')}]`,
  ];
  await rows([...settings.map((setting) => `SET ${setting}`), copySecretSql(files.copy), ...setup].join(';'));
  await rows('SET enable_external_access = false; SET lock_configuration = true');
};

const runEngine = async <T>(
  reading: Reading,
  options: EngineOptions,
  files: EngineFiles,
  say: Progress,
  work: (engine: Engine) => Promise<T>,
): Promise<T> => {
  const child = forkEngine(reading, options, files);
  const finished = new AbortController();
  const exited = once(child, 'exit').catch(() => undefined);
  const watchdog = watch(reading, files.copy, say, AbortSignal.any([reading.signal, finished.signal]));
  const failed = Promise.race([watchdog, exited]).then((): never => {
    reading.signal.throwIfAborted();
    // The kernel ends a process with this signal when memory runs out.
    const advice = child.signalCode === 'SIGKILL' ? '; it may lack memory' : '';
    const cause = child.signalCode ?? `code ${child.exitCode}`;
    throw new ImportError('SourceUnavailable', `the process that copies it has ended (${cause})${advice}`);
  });
  // The rejection must not count as unhandled while no statement waits for it.
  failed.catch(() => undefined);
  const engine = connectTo(reading, child, failed, options, files);
  try {
    await loadExtensions(engine, reading, options);
    await lockDown(engine, reading, options, files);
    return await work(engine);
  } finally {
    finished.abort();
    child.kill('SIGKILL');
    await exited;
  }
};

/**
 * Runs `work` in an engine, ends the engine, and then calls `use` with the copy, which
 * is removed afterwards. Throws ImportError, and StoreError if the volume is full.
 */
export const withCopy = async <T, Result>(
  reading: Reading,
  options: EngineOptions,
  say: Progress,
  work: (engine: Engine) => Promise<T>,
  use: (copy: ServedFile, outcome: T) => Promise<Result>,
): Promise<Result> => {
  const path = join(reading.store.folders.incoming, randomUUID());
  await using copy = await reading.store.incoming.open(randomUUID(), { isWritable: true });
  const files: EngineFiles = { copy, authorities: `${path}.crt`, scratch: `${path}.d` };
  try {
    await writeFile(files.authorities, getCACertificates().join('\n'));
    const outcome = await runEngine(reading, options, files, say, work);
    return await use(copy, outcome);
  } finally {
    for (const file of [files.authorities, files.scratch]) await rm(file, { force: true, recursive: true });
  }
};
