/**
 * An engine is a DuckDB in a process of its own, which copies the rows of a database or table into
 * a Parquet file. The Vault's own database reaches no network and loads none of these extensions. A
 * crash or a hanging connection thus ends one read, and not the Vault (ADR 0075).
 */
import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { getCACertificates } from 'node:tls';
import { ImportError, LOGGED, MAX_FILE_BYTES } from '@scs/ingest';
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

const scratchOf = (path: string): string => `${path}.d`;

/** Rejects if the copy outgrows its limits or stands still. Returns once `signal` aborts. */
const watch = async ({ store }: Reading, path: string, say: Progress, signal: AbortSignal): Promise<void> => {
  let size = 0;
  let grewAt = Date.now();
  let saidAt = Date.now();
  for (await sleep(WATCH_MS, signal); !signal.aborted; await sleep(WATCH_MS, signal)) {
    const now = Date.now();
    const currentSize = (await stat(path).catch(() => undefined))?.size ?? 0;
    if (currentSize !== size) [size, grewAt] = [currentSize, now];
    if (size > MAX_FILE_BYTES)
      throw new ImportError('FileTooLarge', `its copy has more than ${MAX_FILE_BYTES} bytes; divide it among sources`);
    if (!(await store.hasFreeSpace())) throw storageFullError();
    if (now - grewAt > STALLED_MS) throw new ImportError('SourceUnavailable', 'it has sent no rows for an hour');
    if (now - saidAt < PROGRESS_MS) continue;
    saidAt = now;
    say('still copying', LOGGED);
  }
};

const runEngine = async <T>(
  reading: Reading,
  { extensions, setup, folders = [], environment, explain }: EngineOptions,
  { path, authorities, say }: { readonly path: string; readonly authorities: string; readonly say: Progress },
  work: (engine: Engine) => Promise<T>,
): Promise<T> => {
  const { places, store } = reading;
  // The engine gets only the proxy of the Vault's environment, and its output goes nowhere.
  const proxy = Object.entries(agentProxy().proxyEnv ?? {}).filter(([name]) => /^(https|no)_proxy$/i.test(name));
  const env = {
    HOME: store.folders.incoming,
    TZ: 'UTC',
    SSL_CERT_FILE: authorities,
    ...Object.fromEntries(proxy),
    ...environment?.(authorities),
  };
  const child = fork(PROGRAM!, ARGUMENTS, { env, execArgv: [], stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
  const finished = new AbortController();
  const exited = once(child, 'exit').catch(() => undefined);
  // This rejects when the watchdog gives up or the child exits. Each query races against it.
  const failed = Promise.race([
    watch(reading, path, say, AbortSignal.any([reading.signal, finished.signal])),
    exited,
  ]).then((): never => {
    reading.signal.throwIfAborted();
    throw new ImportError('SourceUnavailable', 'the process that copies it has ended; it may lack memory');
  });
  failed.catch(() => undefined);
  const rows: Engine['rows'] = async (sql) => {
    const replied = new Promise<EngineReply>((resolve) => child.once('message', resolve));
    child.send(sql, () => undefined);
    const reply = await Promise.race([replied, failed]);
    if ('rows' in reply) return reply.rows;
    if (/No space left on device/.test(reply.error)) throw storageFullError();
    if (reply.error.startsWith('Out of Memory'))
      throw new ImportError('SourceUnavailable', 'its copy needs more memory; raise spec.resources.memoryMiB');
    throw explain(reply.error);
  };
  const copy: Engine['copy'] = async (select) => {
    const options = "FORMAT parquet, ROW_GROUP_SIZE_BYTES '16MB', USE_TMP_FILE false";
    return Number((await rows(`COPY (${select}) TO ${quoteLiteral(path)} (${options})`))[0]!['Count']);
  };
  try {
    for (const name of extensions) {
      const file = join(places.extensions ?? '', `${name}.duckdb_extension`);
      if (!(await stat(file).catch(() => undefined)))
        throw new ImportError('SourceUnavailable', `the Vault's image lacks DuckDB's extension ${name}`);
      await rows(`LOAD ${quoteLiteral(file)}`);
    }
    // Limit the engine's memory and files, and lock these settings.
    const settings = [
      `memory_limit = '${Math.floor((places.copyMemoryBytes ?? DEFAULT_MEMORY_BYTES) / 1024 ** 2)}MiB'`,
      'threads = 2',
      'preserve_insertion_order = false',
      ...(extensions.includes('httpfs') ? [`ca_cert_file = ${quoteLiteral(authorities)}`] : []),
      `allowed_paths = [${quoteLiteral(path)}]`,
      `allowed_directories = [${[...folders, scratchOf(path)].map((folder) => quoteLiteral(`${folder}/`)).join(', ')}]`,
    ];
    await rows([...settings.map((setting) => `SET ${setting}`), ...setup].join(';'));
    await rows('SET enable_external_access = false; SET lock_configuration = true');
    return await work({
      rows,
      copy,
      copied: `read_parquet(${quoteLiteral(path)}, hive_partitioning = false)`,
      scratch: scratchOf(path),
    });
  } finally {
    finished.abort();
    child.kill('SIGKILL');
    await exited;
  }
};

/**
 * Runs `work` in an engine, ends the engine, and then calls `use` with the path of the copy, which
 * is removed afterwards. Throws ImportError, and StoreError if the volume is full.
 */
export const withCopy = async <T, Result>(
  reading: Reading,
  options: EngineOptions,
  say: Progress,
  work: (engine: Engine) => Promise<T>,
  use: (path: string, outcome: T) => Promise<Result>,
): Promise<Result> => {
  const path = join(reading.store.folders.incoming, randomUUID());
  const authorities = `${path}.crt`;
  try {
    await writeFile(authorities, getCACertificates().join('\n'));
    return await use(path, await runEngine(reading, options, { path, authorities, say }, work));
  } finally {
    for (const file of [path, authorities, scratchOf(path)]) await rm(file, { force: true, recursive: true });
  }
};
