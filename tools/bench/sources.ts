/** A Vault that reads PostgreSQL, beside DuckDB's bare copy of the same query. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { Source } from '@scs/protocol/resources';
import { importSources } from '@scs/vault/testing/import-sources.ts';
import { aFolder, DOMAIN, openStore, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { duckdbExtension, extensionsFolder } from '../../vault/scripts/fetch-extensions.ts';
import { startPostgres } from '../cluster/postgres.ts';
import { milliseconds, times } from './figures.ts';
import type { BenchReport } from './report.ts';

const QUERY = 'SELECT * FROM sales';

/** Adds so many sales after the first `from`. Each was changed a second after the one before. */
const salesSql = (from: number, rows: number): string =>
  `INSERT INTO sales SELECT g, 'customer-' || g / 10, date '2026-01-01' + g % 90, 'product ' || g % 300, '25-34',
     timestamptz '2020-01-01Z' + g * interval '1 second' FROM generate_series(${from + 1}, ${from + rows}) g; ANALYZE sales`;

type Store = Awaited<ReturnType<typeof openStore>>;
type Locations = Parameters<typeof importSources>[2];

/** Writes the reader's Secret, and returns where a Vault finds it and DuckDB's extensions. */
const prepareLocations = async (folder: string): Promise<Locations> => {
  const secrets = join(folder, 'secrets');
  await mkdir(secrets);
  for (const entry of ['username', 'password']) await writeFile(join(secrets, `reader.${entry}`), 'reader');
  const bucket = (): never => {
    throw new Error('there is no bucket');
  };
  return { folder, secrets, extensions: await extensionsFolder(), bucket };
};

/** With a `cursor` column, a later import reads only the rows that have changed. */
const salesSource = (name: string, port: number, cursor?: string): Source => {
  const postgres = {
    host: '127.0.0.1',
    port,
    database: 'postgres',
    secret: 'reader',
    query: QUERY,
    sslMode: 'require',
    cursor,
    deletedRows: 'keep',
  };
  const mapping = cursor === undefined ? { producer: PRODUCER } : { producer: PRODUCER, key: 'id', changed: 'replace' };
  return Source.parse({ name, domain: DOMAIN, postgres, mapping });
};

const timeBareCopy = async (file: string, port: number, query: string): Promise<number> => {
  const began = performance.now();
  const instance = await DuckDBInstance.create(file, { threads: '2' });
  const address = `host=127.0.0.1 port=${port} dbname=postgres user=reader password=reader sslmode=require`;
  const connection = await instance.connect();
  const extension = await duckdbExtension('postgres_scanner');
  await connection.run(`LOAD '${extension}'; ATTACH '${address}' AS pg (TYPE postgres, READ_ONLY);
        CREATE TABLE sales AS FROM postgres_query('pg', $$${query}$$); CHECKPOINT`);
  instance.closeSync();
  return performance.now() - began;
};

interface Vault {
  readonly store: Store;
  readonly source: Source;
  readonly locations: Locations;
}

/** Imports the Vault's source, and returns the table's row. */
const measureImport = async (title: string, { store, source, locations }: Vault, bareMs: number): Promise<string[]> => {
  const began = performance.now();
  let copyMs = 0;
  await importSources(store, [source], locations, (line) => {
    // The import first copies the rows into a file.
    if (line.endsWith('reading the file')) copyMs = performance.now() - began;
  });
  const ms = performance.now() - began;
  return [title, milliseconds(ms), milliseconds(copyMs), milliseconds(bareMs), times(ms, bareMs)];
};

export const sources = async (rows: number): Promise<BenchReport> => {
  await using cleanup = new AsyncDisposableStack();
  const { folder } = cleanup.adopt(await aFolder(), ({ remove }) => remove());
  const server = cleanup.adopt(await startPostgres(), (running) => running.stop());
  const admin = cleanup.adopt(await server.connect(), (client) => client.end());
  await admin.query(`CREATE ROLE reader LOGIN PASSWORD 'reader';
    CREATE UNLOGGED TABLE sales (id bigint, subject text, "purchase.day" date, "purchase.commodity" text, "household.age" text, changed timestamptz);
    GRANT SELECT ON sales TO reader; ${salesSql(0, rows)}; CREATE INDEX ON sales (changed)`);
  await admin.query('VACUUM sales');

  const locations = await prepareLocations(folder);
  const openVault = async (name: string, cursor?: string): Promise<Vault> => {
    const store = await openStore(join(folder, name), { threads: 2, memoryLimitBytes: 1024 ** 3 });
    cleanup.defer(() => store.close());
    return { store, source: salesSource(name, server.port, cursor), locations };
  };
  const withoutKey = await openVault('whole');
  const withCursor = await openVault('followed', 'changed');

  const bareAllMs = await timeBareCopy(join(folder, 'bare-1.db'), server.port, QUERY);
  const measured = [
    await measureImport('all rows, without a key', withoutKey, bareAllMs),
    await measureImport('all rows, with cursor and key', withCursor, bareAllMs),
  ];

  await admin.query(salesSql(rows, rows / 10));
  const newRowsQuery = `${QUERY} WHERE changed > timestamptz '2020-01-01Z' + ${rows} * interval '1 second'`;
  const bareNewMs = await timeBareCopy(join(folder, 'bare-2.db'), server.port, newRowsQuery);
  measured.push(await measureImport('then a tenth more, by the cursor', withCursor, bareNewMs));
  return {
    name: 'sources',
    work: [
      `${rows.toLocaleString('en-US')} rows of six columns, ten a subject, from PostgreSQL on the same machine over TLS. Both sides have two threads, and load the extension and connect within their time. Bare DuckDB copies the query into a table of a plain file. The Vault also checks each cell, numbers subjects and hashes keys, and encrypts.`,
    ],
    tables: [{ head: ['read', 'Vault', 'of it, the copy', 'bare DuckDB', 'times'], rows: measured }],
  };
};
