/**
 * PostgreSQL inside this process: its parser, and PGlite for everything that needs no private row.
 * The packages load on first use, so other commands don't pay for them. All calls are synchronous.
 */
// Node 20 gets Zstandard from the bundle, and only the default export shows it.
import zlib from 'node:zlib';
import type { Node, RawStmt, ScanToken } from 'libpg-query';
import { postgresFile, type PostgresFile } from '../../postgres-files.ts';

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
const FUNCTIONS = `SELECT proname, CASE WHEN bool_and(prokind = 'a') THEN 'aggregate' WHEN bool_and(provolatile = 'v') THEN 'volatile' END
  FROM pg_proc GROUP BY 1`;

/** The planner gives them their meaning. PostgreSQL must only know their names and types. */
const SAMPLE_AGGREGATES = ['sample_avg', 'sample_median'];
const declarationOf = (name: string): string => `CREATE AGGREGATE pg_catalog.${name}(numeric)
  (SFUNC = numeric_avg_accum, STYPE = internal, FINALFUNC = numeric_avg)`;

const unpacked = async (name: PostgresFile): Promise<Uint8Array<ArrayBuffer>> =>
  zlib.zstdDecompressSync(await postgresFile(name));

const startParser = async (): Promise<Pick<Postgres, 'parse' | 'scan' | 'deparse'>> => {
  const { loadModule, parseSync, scanSync, hasSqlDetails } = await import('libpg-query');
  const { deparseSync } = await import('pgsql-deparser');
  await loadModule({ wasm: await unpacked('parser') });
  const located = <T>(call: () => T): T => {
    try {
      return call();
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      throw new PostgresError(error.message, hasSqlDetails(error) ? error.sqlDetails?.cursorPosition : undefined);
    }
  };
  return {
    parse: (text) => located(() => parseSync(text).stmts ?? []),
    scan: (text) => located(() => scanSync(text).tokens),
    deparse: (node) => deparseSync(node, { pretty: false }),
  };
};

const startServer = async (): Promise<Pick<Postgres, 'query' | 'exchange'>> => {
  const { PGlite, protocol } = await import('@electric-sql/pglite');
  const { serialize, messages, Parser } = protocol;
  // PGlite sets the exit code of the process while it starts.
  const { exitCode } = process;
  const database = await PGlite.create({
    pgliteWasmModule: await WebAssembly.compile(await unpacked('server')),
    fsBundle: new Blob([await unpacked('shared')]),
    loadDataDir: new Blob([await unpacked('dataFolder')]),
    startParams: [...PGlite.defaultStartParams, '-c', 'shared_buffers=4MB', '-c', 'timezone=UTC'],
  });
  process.exitCode = exitCode;
  // PostgreSQL's timers only flush statistics here, and they would keep a program from ending.
  const stopTimers = Reflect.get(database.Module, '_clear_setitimer') as () => void;
  const exchange = (bytes: Uint8Array): Uint8Array => {
    try {
      return database.execProtocolRawSync(bytes);
    } finally {
      stopTimers();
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
  return { query, exchange };
};

/** A new instance, for a caller that changes its state. */
export const startPostgres = async (): Promise<Postgres> => {
  const parser = await startParser();
  const server = await startServer();
  for (const name of SAMPLE_AGGREGATES) server.query(declarationOf(name));
  const kinds = server.query(FUNCTIONS).rows.map(([name, kind]) => [name!, (kind ?? 'plain') as FunctionKind] as const);
  return { ...parser, ...server, functions: new Map(kinds) };
};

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
