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
const timed = async (work: () => Promise<unknown>): Promise<number> => {
  const began = performance.now();
  await work();
  return performance.now() - began;
};
const salesSql = (from: number, rows: number): string =>
  `INSERT INTO sales SELECT g, 'customer-' || g / 10, date '2026-01-01' + g % 90, 'product ' || g % 300, '25-34',
     timestamptz '2020-01-01Z' + g * interval '1 second' FROM generate_series(${from + 1}, ${from + rows}) g; ANALYZE sales`;

export const sources = async (rows: number): Promise<BenchReport> => {
  await using cleanup = new AsyncDisposableStack();
  const { folder } = cleanup.adopt(await aFolder(), ({ remove }) => remove());
  const server = cleanup.adopt(await startPostgres(), (running) => running.stop());
  const admin = cleanup.adopt(await server.connect(), (client) => client.end());
  await admin.query(`CREATE ROLE reader LOGIN PASSWORD 'reader';
    CREATE UNLOGGED TABLE sales (id bigint, subject text, "purchase.day" date, "purchase.commodity" text, "household.age" text, changed timestamptz);
    GRANT SELECT ON sales TO reader; ${salesSql(0, rows)}; CREATE INDEX ON sales (changed)`);
  await admin.query('VACUUM sales');
  await mkdir(join(folder, 'secrets'));
  for (const entry of ['username', 'password']) await writeFile(join(folder, 'secrets', `reader.${entry}`), 'reader');
  const places = { folder, secrets: join(folder, 'secrets'), extensions: await extensionsFolder() };

  let copies = 0;
  const timeBareCopy = (query: string): Promise<number> =>
    timed(async () => {
      const instance = await DuckDBInstance.create(join(folder, `bare-${++copies}.db`), { threads: '2' });
      const address = `host=127.0.0.1 port=${server.port} dbname=postgres user=reader password=reader sslmode=require`;
      await (
        await instance.connect()
      ).run(`LOAD '${await duckdbExtension('postgres_scanner')}'; ATTACH '${address}' AS pg (TYPE postgres, READ_ONLY);
        CREATE TABLE sales AS FROM postgres_query('pg', $$${query}$$); CHECKPOINT`);
      instance.closeSync();
    });
  const aVault = async (name: string, cursor?: string) => {
    const options = { threads: 2, memoryLimitBytes: 1024 ** 3 };
    const store = cleanup.adopt(await openStore(join(folder, name), options), (open) => open.close());
    const postgres = { host: '127.0.0.1', port: server.port, database: 'postgres', secret: 'reader', query: QUERY };
    const mapping = { producer: PRODUCER, ...(cursor !== undefined && { key: 'id', changed: 'replace' }) };
    const source = Source.parse({
      name,
      domain: DOMAIN,
      postgres: { ...postgres, sslMode: 'require', cursor },
      mapping,
    });
    const bucket = (): never => {
      throw new Error('there is no bucket');
    };
    return async (what: string, bareMs: number): Promise<readonly string[]> => {
      const began = performance.now();
      let copyMs = 0;
      const ms = await timed(() =>
        importSources(store, [source], { ...places, bucket }, (line) => {
          if (line.endsWith('reading the file')) copyMs = performance.now() - began;
        }),
      );
      return [what, milliseconds(ms), milliseconds(copyMs), milliseconds(bareMs), times(ms, bareMs)];
    };
  };
  const importWhole = await aVault('whole');
  const importByCursor = await aVault('followed', 'changed');
  const bareAllMs = await timeBareCopy(QUERY);
  const measured = [
    await importWhole('all rows, without a key', bareAllMs),
    await importByCursor('all rows, with cursor and key', bareAllMs),
  ];
  await admin.query(salesSql(rows, rows / 10));
  const since = `${QUERY} WHERE changed > timestamptz '2020-01-01Z' + ${rows} * interval '1 second'`;
  measured.push(await importByCursor('then a tenth more, by the cursor', await timeBareCopy(since)));
  return {
    name: 'sources',
    work: [
      `${rows.toLocaleString('en-US')} rows of six columns, ten a subject, from PostgreSQL on the same machine over TLS. Both sides have two threads, and load the extension and connect within their time. Bare DuckDB copies the query into a table of a plain file. The Vault also checks each cell, numbers subjects and hashes keys, and encrypts.`,
    ],
    tables: [{ head: ['read', 'Vault', 'of it, the copy', 'bare DuckDB', 'times'], rows: measured }],
  };
};
