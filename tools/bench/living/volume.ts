/**
 * Measures how a Vault's disk use grows over a day of tasks, with the data changing before each
 * task. All tasks stay open until the day is over, as if their results could still be challenged.
 * `node volume.ts <records> <tasks>` prints JSON.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { insertRecords } from '@scs/vault/internal/store/records.ts';
import { commitmentsOf } from '@scs/vault/internal/store/tasks/commitments.ts';
import { DOMAIN } from '@scs/vault/testing/a-store.ts';
import { ATTRIBUTES, bytesBelow, COLUMNS, Shop } from './shop.ts';

const records = Number(process.argv[2]);
const tasks = Number(process.argv[3]);
const DAY_MS = 86_400_000;
const SALES_PER_TASK = 100;
const TASKS_PER_ERASURE = 50;
const TASKS_PER_COMPACTION = 5;
/** About the sizes of a small output and its evidence. */
const OUTPUT = { envelope: 'e', output: new Uint8Array(200), evidence: new Uint8Array(2000) };

const folder = await mkdtemp(join(tmpdir(), 'scs-living-bench-'));
let skippedMs = 0;
const open = (): Promise<Shop> => Shop.open(folder, () => Date.now() + skippedMs);
const sizes = async () => ({
  volume: await bytesBelow(join(folder, 'data')),
  segments: await bytesBelow(join(folder, 'data/snapshots')),
});

const runTask = async (shop: Shop, number: number): Promise<void> => {
  const { store } = shop;
  const first = records + number * SALES_PER_TASK;
  const sales = `SELECT 1 + household, 1, ${ATTRIBUTES.join(', ')}
    FROM (SELECT i, hash(i, 2) % ${shop.households} AS household FROM range(${first}, ${first + SALES_PER_TASK}) t(i))`;
  await store.write('import receipt', (sql) => insertRecords(sql, DOMAIN, ['subject', 'producer', ...COLUMNS], sales));
  await shop.revoke();
  if (number % TASKS_PER_ERASURE === 0) await store.erase(shop.nextHousehold());
  const task = `task-${number}`;
  const answer = await store.reserve({
    task,
    submitter: 'x',
    nonce: task,
    domain: DOMAIN,
    usage: 'marketing',
    ask: 1n,
    limit: 1_000_000n,
  });
  if (!answer.ok) throw new Error(answer.code);
  const { snapshot, consent } = commitmentsOf(answer.reservation, await store.snapshot(answer.reservation.snapshot));
  await store.storeOutput({ task, ...OUTPUT, snapshotCommitment: snapshot, consentCommitment: consent });
  await store.commit(task, 1n, 1n);
  skippedMs += DAY_MS / tasks;
  if (number % TASKS_PER_COMPACTION === 0) await store.compact();
};

const measure = async () => {
  const filled = await open();
  await filled.fill(records);
  await filled.store.compact();
  await filled.close();
  const before = await sizes();
  const shop = await open();
  shop.households = filled.households;
  for (let number = 0; number < tasks; number++) await runTask(shop, number);
  const running = await sizes();
  for (let number = 0; number < tasks; number++) await shop.store.end(`task-${number}`);
  await shop.store.cleanUp();
  await shop.close();
  return { records, added: tasks * SALES_PER_TASK, tasks, before, running, ended: await sizes() };
};
export type VolumeFigures = Awaited<ReturnType<typeof measure>>;
try {
  console.log(JSON.stringify(await measure()));
} finally {
  await rm(folder, { recursive: true, force: true });
}
