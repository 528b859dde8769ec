/**
 * Asks a Vault that is filled without imports, which would take most of the time.
 * `node large-question.ts <records>` prints JSON.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { recordsTable, VERSION_COLUMN } from '@scs/vault/internal/store/database/schema.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { DOMAIN, PRODUCER } from '@scs/vault/testing/a-store.ts';
import { startRealGroup } from './real-group.ts';
import { ATTRIBUTES, COLUMNS, RECORDS_PER_HOUSEHOLD, Shop } from './shop.ts';
import { check, groupBare } from './truth.ts';

const RECORDS_PER_WRITE = 5_000_000;

const note = (line: string): void => void process.stderr.write(`${Math.round(process.uptime())} s: ${line}\n`);

/**
 * Selects records `from` up to `below`, as subject, producer 1, attributes and version 1. The
 * expressions in `ATTRIBUTES` read the columns `i` and `household`.
 */
const recordsSql = (from: number, below: number): string =>
  `SELECT id, 1, ${ATTRIBUTES.join(', ')}, 1
     FROM (SELECT i, 1 + i // ${RECORDS_PER_HOUSEHOLD} AS id, hash(id) AS household FROM range(${from}, ${below}) t(i))`;

/** A question reads neither names nor their hashes, so the households have none. */
const fill = async (store: VaultStore, records: number): Promise<void> => {
  const households = `range(1, ${Math.ceil(records / RECORDS_PER_HOUSEHOLD) + 1}) t(id)`;
  await store.write('import records', (sql) =>
    sql.run(`INSERT INTO accounts (id, hash) SELECT id, '' FROM ${households};
      INSERT INTO consents (id, usage, granted, time) SELECT id, 'marketing', true, 0 FROM ${households};
      INSERT INTO versions VALUES ('records/${DOMAIN}', 1);
      INSERT INTO producers VALUES (1, '${PRODUCER}')`),
  );
  const columns = ['subject', 'producer', ...COLUMNS, `"${VERSION_COLUMN}"`].join(', ');
  for (let from = 0; from < records; from += RECORDS_PER_WRITE) {
    const below = Math.min(records, from + RECORDS_PER_WRITE);
    // DuckDB reads one `range` with one thread.
    const middle = Math.floor((from + below) / 2);
    const select = `${recordsSql(from, middle)} UNION ALL ${recordsSql(middle, below)}`;
    await store.write('import records', (sql) => sql.run(`INSERT INTO ${recordsTable(DOMAIN)} (${columns}) ${select}`));
    note(`${below} records are in the Vault`);
  }
};

const measure = async (records: number) => {
  await using cleanup = new AsyncDisposableStack();
  const folder = await mkdtemp(join(tmpdir(), 'scs-question-bench-'));
  cleanup.defer(() => rm(folder, { recursive: true, force: true }));
  const shop = await Shop.open(folder, Date.now);
  cleanup.defer(() => shop.close());
  const { store } = shop;
  await fill(store, records);
  note('cutting segments');
  await store.compact();
  note('listing who consents');
  const first = { task: 'first', submitter: 'x', nonce: 'first' };
  await store.reserve({ ...first, domain: DOMAIN, usage: 'marketing', ask: 1n, limit: 100n });
  const group = cleanup.use(await startRealGroup(store, folder));
  note('asking');
  const asked = await group.ask();
  note('checking the answer');
  await check(store, asked);
  note('asking bare DuckDB');
  const bare = await groupBare(shop, asked, 2);
  return { asked, bare };
};
export type LargeQuestionFigures = Awaited<ReturnType<typeof measure>>;
console.log(JSON.stringify(await measure(Number(process.argv[2]))));
