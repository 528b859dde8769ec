/**
 * Over generated schemas, SCS's result without noise equals that of a real PostgreSQL, or a message
 * names the cause. SCS_TEST_SCHEMAS=40 tries more.
 */
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { symphony } from '@scs/cli/testing/cli.ts';
import { planReport } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { withTableFile } from '@scs/client/tables';
import { importAttributesOf } from '@scs/ingest';
import { sqlType } from '@scs/ingest/staging';
import type { Catalogue } from '@scs/protocol/catalogue';
import { Source } from '@scs/protocol/resources';
import { fileRecords, productionPolicy } from '@scs/trial';
import { Scratch } from '@scs/trial/internal/files/scratch.ts';
import { openSnapshot, writeSnapshot } from '@scs/trial/internal/files/snapshot.ts';
import type { TrialSnapshot } from '@scs/trial/internal/records.ts';
import { truthOf } from '@scs/trial/internal/truth.ts';
import { aFolder, openStore, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { importSources } from '@scs/vault/testing/import-sources.ts';
import { startPostgres } from '../../../tools/cluster/postgres.ts';
import { extensionsFolder } from '../../../vault/scripts/fetch-extensions.ts';
import { put } from './tried.ts';
import { schemaOf, SHARED_TYPES } from './typed-schemas.ts';

const SEEDS = Array.from({ length: Number(process.env['SCS_TEST_SCHEMAS'] ?? 4) }, (_, seed) => seed);
/** PostgreSQL's own sums of reals are no closer. */
const TOLERANCE = 1e-4;

const { folder, remove } = await aFolder();
const server = await startPostgres();
afterAll(() => server.stop().then(remove));
const admin = await server.connect();
const postgres = await loadPostgres();
await admin.query(`${SHARED_TYPES}; CREATE ROLE reader LOGIN PASSWORD 'secret' IN ROLE pg_read_all_data`);
for (const [entry, value] of Object.entries({ username: 'reader', password: 'secret', 'ca.crt': server.certificate }))
  put(join(folder, `postgres-reader.${entry}`), value);

interface Stored {
  readonly catalogue: Catalogue;
  readonly snapshot: TrialSnapshot | undefined;
}

/** Reads the table by the file and the source that `table new` prints. */
const throughVault = async (url: string, closing: DisposableStack): Promise<Stored> => {
  const { out, err } = await symphony(['table', 'new', '--from', url]);
  expect(err).toContain('spec.sources');
  const sources = Source.array().parse(parse(/spec\.sources:\n((?: .*\n)+)/.exec(err)![1]!));
  const domain = sources[0]!.domain!;
  const catalogue = withTableFile(out, 'tables.yaml', 'CatalogueInvalid');
  const store = await openStore(join(folder, domain), { catalogue, domains: [domain], enterprise: PRODUCER });
  onTestFinished(() => store.close());
  const places = { folder, secrets: folder, extensions: await extensionsFolder(), bucket: () => expect.unreachable() };
  await importSources(store, sources, places, () => undefined);
  const lines = await store.database.read((sql) => sql.texts(`SELECT to_json(r)::VARCHAR FROM "records/${domain}" r`));
  const columns = importAttributesOf(catalogue, domain).map((one) => `'${one.name}': '${sqlType(one)}'`);
  const rows = `FROM read_ndjson('${put(join(folder, 'rows.jsonl'), lines.join('\n'))}', columns = {subject: 'BIGINT', ${columns.join()}})`;
  const scratch = closing.use(await Scratch.open());
  return { catalogue, snapshot: await openSnapshot(scratch, await writeSnapshot(scratch, rows), closing) };
};

/** Only the planner and the executor compute this. */
const ownAnswer = async (text: string, { catalogue, snapshot }: Stored) => {
  const report = planReport({ text, name: 'It' }, catalogue, postgres);
  const vaults = [{ vault: 'shop/main', domain: report.table!.name, snapshot }];
  const [result] = await truthOf(report, { catalogue, policy: productionPolicy(), vaults }, postgres);
  const isExcused = report.statements[0]!.warnings.some(({ code }) => code === 'ordered-by-bytes');
  return { cells: result!.rows.flat().map((value) => value.text), isExcused };
};

/** A label may have the padding of a char(n), or any spelling of a citext. */
const isSame = (ours: string | null, theirs: string | null | undefined): boolean =>
  ours && theirs && /^-?[\d.]+$/.test(theirs)
    ? Math.abs(Number(ours) - Number(theirs)) <= TOLERANCE * Math.max(1, Math.abs(Number(theirs)))
    : [theirs, theirs?.trimEnd(), theirs?.toLowerCase()].includes(ours);

test.each(SEEDS)('schema %i means the same in a trial and in a Vault', { timeout: 600_000 }, async (seed) => {
  const { relname, setup, statements, timeZone } = schemaOf(seed);
  await admin.query(`SET timezone = '${timeZone}'; ALTER ROLE reader SET timezone = '${timeZone}'; ${setup}`);
  const url = `postgresql://reader:secret@127.0.0.1:${server.port}/postgres?tables=${encodeURIComponent(relname)}`;
  using closing = new DisposableStack();
  const { catalogue, snapshots, notes } = closing.use(await fileRecords({ data: [url] }));
  const ways = {
    trial: { catalogue, snapshot: snapshots.get('postgres/main') },
    vault: await throughVault(url, closing),
  };
  const withNaN = notes.filter(({ code }) => code === 'infinity-as-null').flatMap(({ about }) => about.columns);
  const faults: string[] = [];
  let equal = 0;
  for (const { text, column } of statements.filter((one) => !withNaN.includes(one.column))) {
    const { rows } = await admin.query<(string | null)[]>({
      text,
      rowMode: 'array',
      types: { getTypeParser: () => String },
    });
    const truth = rows.flat();
    for (const [way, stored] of Object.entries(ways)) {
      const { cells, isExcused } = await ownAnswer(text, stored).catch((cause: unknown) => ({
        cells: [String(cause)],
        isExcused: String(cause).includes(`orders ${column} by the collation`),
      }));
      if (cells.length === truth.length && cells.every((cell, i) => isSame(cell, truth[i]))) equal++;
      else if (!isExcused) faults.push(`${way}: ${text} gives ${cells.join()} for ${truth.join()}`);
    }
  }
  expect(faults).toEqual([]);
  expect(equal).toBeGreaterThan(0.8 * 2 * statements.length);
});
