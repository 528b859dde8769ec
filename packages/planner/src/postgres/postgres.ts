/**
 * PostgreSQL inside this process: its parser, and PGlite for everything that needs no private row.
 * The packages load on first use, so other commands don't pay for them. All calls are synchronous.
 */
import { zstdDecompressSync } from 'node:zlib';
import type { Node, RawStmt, ScanToken } from 'libpg-query';
import { postgresFile, type PostgresFile } from '../../postgres-files.ts';
import { ScsError } from '../errors.ts';
import { exceedsLimit, maxBytes, maxOutputBytes, outOfMemory, withTimeLimit } from './limits.ts';
import { unambiguous } from './unambiguous-tree.ts';

export type Row = readonly (string | null)[];

export interface Rows {
  /** `type` is the OID of the column's type. */
  readonly fields: readonly { readonly name: string; readonly type: number }[];
  /** Values are in PostgreSQL's text format. */
  readonly rows: readonly Row[];
}

export class PostgresError extends Error {
  /** Counts characters of the statement from zero. */
  readonly position: number | undefined;
  constructor(message: string, position?: number) {
    super(message);
    this.position = position;
  }
}

export type FunctionKind = 'aggregate' | 'volatile' | 'plain';

/** `parse`, `scan` and `query` throw PostgresError. A call that exceeds a limit throws ScsError. */
export interface Postgres {
  parse(text: string): readonly RawStmt[];
  scan(text: string): readonly ScanToken[];
  deparse(node: Node): string;
  /** Every parameter has the type json. */
  query(sql: string, parameters?: readonly string[]): Rows;
  /** Takes messages of PostgreSQL's wire protocol, and gives the server's. */
  exchange(messages: Uint8Array): Uint8Array;
  readonly functions: ReadonlyMap<string, FunctionKind>;
  /** Gives all queries of `work` one time limit together. Otherwise each has its own. */
  limited<Result>(work: () => Result, seconds?: number): Result;
  /** An exceeded limit ends the server with all its state. This starts a new one if need be, and then calls `work`. */
  whenReady<Result>(work: () => Result): Promise<Result>;
}

interface Server extends Pick<Postgres, 'query' | 'exchange' | 'functions'> {
  stopTimers(): void;
}

interface WasmMemory {
  readonly buffer: ArrayBuffer;
  grow(pages: number): number;
}

declare const WebAssembly: { compile(bytes: Uint8Array): Promise<object> };

const JSON_OID = 114;
const TEMP_FILE_LIMIT_EXCEEDED = '53400';
const PAGE_BYTES = 64 * 1024;
/** Each file fits into one chunk, so that its bytes are not copied again. */
const CHUNK_BYTES = 10 * 1024 ** 2;

const unpacked = async (name: PostgresFile): Promise<Uint8Array<ArrayBuffer>> =>
  zstdDecompressSync(await postgresFile(name), { chunkSize: CHUNK_BYTES });

const withoutPositions = (key: string, value: unknown): unknown =>
  /(location|list_start|list_end|stmt_len)$/.test(key) ? undefined : value;

/** Whether two texts parse to the same tree, apart from positions. False if either is invalid. */
export const haveSameTree = (one: string, other: string, postgres: Pick<Postgres, 'parse'>): boolean => {
  const treeOf = (text: string): string => JSON.stringify(postgres.parse(text), withoutPositions);
  try {
    return treeOf(one) === treeOf(other);
  } catch (error) {
    if (error instanceof PostgresError) return false;
    throw error;
  }
};

const startParser = async (): Promise<Pick<Postgres, 'parse' | 'scan' | 'deparse'>> => {
  const { loadModule, parseSync, scanSync, hasSqlDetails } = await import('libpg-query');
  const { deparseSync, QuoteUtils } = await import('pgsql-deparser');
  await loadModule({ wasm: await unpacked('parser') });
  const located = <T>(call: () => T): T => {
    try {
      return call();
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      throw new PostgresError(error.message, hasSqlDetails(error) ? error.sqlDetails?.cursorPosition : undefined);
    }
  };
  const parse: Postgres['parse'] = (text) => located(() => parseSync(text).stmts ?? []);
  const deparse: Postgres['deparse'] = (node) => {
    const plain = deparseSync(node, { pretty: false });
    const exact = deparseSync(
      unambiguous(node, (name) => QuoteUtils.quoteIdentifier(name)),
      { pretty: false },
    );
    // `exact` has the parentheses and quotes that the deparser would drop. Stored results hold the
    // plain text, so that is kept wherever both mean the same.
    const start = 'SelectStmt' in node ? '' : 'SELECT ';
    return plain === exact || haveSameTree(start + plain, start + exact, { parse }) ? plain : exact;
  };
  return { parse, scan: (text) => located(() => scanSync(text).tokens), deparse };
};

/** Lets the memory grow by `maxBytes`. The result says whether its last growth was refused. */
const capped = (memory: WasmMemory): (() => boolean) => {
  const most = memory.buffer.byteLength + maxBytes();
  const grow = memory.grow.bind(memory);
  let isFull = false;
  memory.grow = (pages) => {
    isFull = memory.buffer.byteLength + pages * PAGE_BYTES > most;
    if (isFull) throw new RangeError('The memory is at its limit.');
    return grow(pages);
  };
  return () => isFull;
};

const startServer = async (): Promise<Server> => {
  const server = await unpacked('server');
  // Other threads check the module while this one unpacks the rest.
  const [pgliteWasmModule, { PGlite, protocol }, shared, dataFolder] = await Promise.all([
    WebAssembly.compile(server),
    import('@electric-sql/pglite'),
    unpacked('shared'),
    unpacked('dataFolder'),
  ]);
  const { serialize, messages, Parser } = protocol;
  class Database extends PGlite {
    /** `execProtocolRawStream` works synchronously, but would report this only by its promise. */
    failure: unknown;

    override execProtocolRawSync(message: Uint8Array): Uint8Array {
      try {
        return super.execProtocolRawSync(message);
      } catch (error) {
        this.failure = error;
        throw error;
      }
    }

    /** Only PGlite's own `query` needs the types of arrays, and finding them slows the start. */
    override _initArrayTypes(): Promise<void> {
      return Promise.resolve();
    }
  }
  // PGlite sets the exit code of the process while it starts.
  const { exitCode } = process;
  const settings = ['shared_buffers=4MB', 'timezone=UTC', `temp_file_limit=${Math.ceil(maxBytes() / 1024)}kB`];
  let isFull: () => boolean;
  const database = new Database({
    pgliteWasmModule,
    fsBundle: new Blob([shared]),
    loadDataDir: new Blob([dataFolder]),
    startParams: [...PGlite.defaultStartParams, ...settings.flatMap((setting) => ['-c', setting])],
    extensions: {
      // Only an extension gets to see the memory.
      cap: {
        name: 'cap',
        setup: (_, { wasmMemory }: { wasmMemory: WasmMemory }) => {
          isFull = capped(wasmMemory);
          return Promise.resolve({});
        },
      },
    },
  });
  await database.waitReady;
  process.exitCode = exitCode;
  // PostgreSQL's timers only flush statistics here, and they would keep a program from ending.
  const stopTimers = Reflect.get(database.Module, '_clear_setitimer') as () => void;
  stopTimers();
  const exchange = (bytes: Uint8Array): Uint8Array => {
    const chunks: Uint8Array[] = [];
    let room = maxOutputBytes();
    const onRawData = (chunk: Uint8Array): void => {
      room -= chunk.length;
      if (room < 0) throw new RangeError('The output is at its limit.');
      chunks.push(chunk.slice());
    };
    database.failure = undefined;
    database.execProtocolRawStream(bytes, { syncToFs: false, onRawData }).catch(() => undefined);
    stopTimers();
    if (room < 0 || isFull()) throw outOfMemory();
    if (database.failure) throw database.failure;
    return Buffer.concat(chunks);
  };
  const query: Postgres['query'] = (text, values = []) => {
    const request = Buffer.concat([
      serialize.parse({ text, types: values.map(() => JSON_OID) }),
      serialize.bind({ values: [...values] }),
      serialize.describe({ type: 'P' }),
      serialize.execute(),
      serialize.sync(),
    ]);
    let fields: Rows['fields'] = [];
    const rows: Row[] = [];
    new Parser().parse(exchange(request), (message) => {
      if (message instanceof messages.DatabaseError && message.code === TEMP_FILE_LIMIT_EXCEEDED) throw outOfMemory();
      if (message instanceof messages.DatabaseError)
        throw new PostgresError(
          message.message,
          message.position === undefined ? undefined : Number(message.position) - 1,
        );
      if (message instanceof messages.DataRowMessage) rows.push(message.fields);
      if (message instanceof messages.RowDescriptionMessage)
        fields = message.fields.map(({ name, dataTypeID }) => ({ name, type: dataTypeID }));
    });
    return { fields, rows };
  };
  const kinds = database.Module.FS.readFile(`${PGlite.paths.PGDATA}/functions.json`, { encoding: 'utf8' });
  return { query, exchange, functions: new Map(JSON.parse(kinds) as [string, FunctionKind][]), stopTimers };
};

const interrupted = (): ScsError =>
  new ScsError('Interrupted', 'PostgreSQL was stopped, because another statement exceeded its limits. Try again.');

/** A new instance, for a caller that changes its state. */
export const startPostgres = async (): Promise<Postgres> => {
  const parser = await startParser();
  let server: Server | undefined = await startServer();
  let restart: Promise<void> | undefined;
  let isLimited = false;
  /** The stopped caller may still roll back, which must not hide the cause. */
  let cause: ScsError | undefined;
  const running = (): Server => {
    if (!server) throw cause ?? interrupted();
    return server;
  };
  const limited: Postgres['limited'] = (work, seconds) => {
    const isOutermost = !isLimited;
    isLimited = true;
    try {
      return isOutermost ? withTimeLimit(work, seconds) : work();
    } catch (error) {
      if (server && exceedsLimit(error)) {
        server.stopTimers();
        server = undefined;
        cause = error;
        queueMicrotask(() => (cause = undefined));
      }
      throw error;
    } finally {
      isLimited = !isOutermost;
    }
  };
  const whenReady: Postgres['whenReady'] = async (work) => {
    if (server) return work();
    restart ??= startServer()
      .then((fresh) => void (server = fresh))
      .finally(() => (restart = undefined));
    await restart;
    // Another caller that has waited may have stopped the new server already.
    return whenReady(work);
  };
  return {
    ...parser,
    functions: server.functions,
    query: (sql, parameters) => limited(() => running().query(sql, parameters)),
    exchange: (messages) => limited(() => running().exchange(messages)),
    limited,
    whenReady,
  };
};

let started: Promise<Postgres> | undefined;

/** One instance serves the whole thread. It starts with no table and no state. */
export const loadPostgres = async (): Promise<Postgres> => {
  const postgres = await (started ??= startPostgres());
  return postgres.whenReady(() => postgres);
};

/**
 * The same instance for SQL that comes from a file or a cluster. It runs only a SELECT, in a
 * transaction that can't write and is rolled back, so nothing of it reaches a later statement.
 */
export const readOnly = (postgres: Postgres): Postgres => {
  const selects = new Set<string>();
  const query: Postgres['query'] = (sql, parameters) => {
    const isSelect = selects.has(sql) || postgres.parse(sql).every(({ stmt = {} }) => 'SelectStmt' in stmt);
    if (!isSelect) throw new PostgresError('only a SELECT may run here');
    selects.add(sql);
    postgres.query('BEGIN READ ONLY');
    try {
      return postgres.query(sql, parameters);
    } finally {
      postgres.query('ROLLBACK');
    }
  };
  return { ...postgres, query };
};
