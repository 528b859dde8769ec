/**
 * PostgreSQL inside this process: its parser, and PGlite for everything that needs no private row.
 * The packages load on first use, so other commands don't pay for them. All calls are synchronous.
 */
// Node 20 gets Zstandard from the bundle, and only the default export shows it.
import zlib from 'node:zlib';
import type { Node, RawStmt, ScanToken } from 'libpg-query';
import { postgresFile, type PostgresFile } from '../../postgres-files.ts';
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

/** `parse`, `scan` and `query` throw PostgresError. */
export interface Postgres {
  parse(text: string): readonly RawStmt[];
  scan(text: string): readonly ScanToken[];
  deparse(node: Node): string;
  /** Every parameter has the type json. */
  query(sql: string, parameters?: readonly string[]): Rows;
  /** Takes messages of PostgreSQL's wire protocol, and gives the server's. */
  exchange(messages: Uint8Array): Uint8Array;
  readonly functions: ReadonlyMap<string, FunctionKind>;
}

declare const WebAssembly: { compile(bytes: Uint8Array): Promise<object> };

const JSON_OID = 114;
/** Each file fits into one chunk, so that its bytes are not copied again. */
const CHUNK_BYTES = 10 * 1024 ** 2;

const unpacked = async (name: PostgresFile): Promise<Uint8Array<ArrayBuffer>> =>
  zlib.zstdDecompressSync(await postgresFile(name), { chunkSize: CHUNK_BYTES });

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

const startServer = async (): Promise<Pick<Postgres, 'query' | 'exchange' | 'functions'>> => {
  // Other threads check the module while this one unpacks the rest.
  const [pgliteWasmModule, { PGlite, protocol }, shared, dataFolder] = await Promise.all([
    WebAssembly.compile(await unpacked('server')),
    import('@electric-sql/pglite'),
    unpacked('shared'),
    unpacked('dataFolder'),
  ]);
  const { serialize, messages, Parser } = protocol;
  class Server extends PGlite {
    /** Only PGlite's own `query` needs the types of arrays, and finding them slows the start. */
    override _initArrayTypes(): Promise<void> {
      return Promise.resolve();
    }
  }
  // PGlite sets the exit code of the process while it starts.
  const { exitCode } = process;
  const database = new Server({
    pgliteWasmModule,
    fsBundle: new Blob([shared]),
    loadDataDir: new Blob([dataFolder]),
    startParams: [...PGlite.defaultStartParams, '-c', 'shared_buffers=4MB', '-c', 'timezone=UTC'],
  });
  await database.waitReady;
  process.exitCode = exitCode;
  // PostgreSQL's timers only flush statistics here, and they would keep a program from ending.
  const stopTimers = Reflect.get(database.Module, '_clear_setitimer') as () => void;
  stopTimers();
  const exchange = (bytes: Uint8Array): Uint8Array => {
    try {
      return database.execProtocolRawSync(bytes);
    } finally {
      stopTimers();
      // PGlite keeps every message until the next `execProtocol`. This call only frees them,
      // because PGlite ignores the request to end.
      void database.execProtocol(serialize.end(), { syncToFs: false, throwOnError: false });
    }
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
  return { query, exchange, functions: new Map(JSON.parse(kinds) as [string, FunctionKind][]) };
};

/** A new instance, for a caller that changes its state. */
export const startPostgres = async (): Promise<Postgres> => ({ ...(await startParser()), ...(await startServer()) });

let started: Promise<Postgres> | undefined;

/** One instance serves the whole thread. It starts with no table and no state. */
export const loadPostgres = (): Promise<Postgres> => (started ??= startPostgres());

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
