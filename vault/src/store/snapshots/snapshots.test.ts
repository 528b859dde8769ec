/** Segments follow the records at the cost of the change, and tasks keep theirs (A2, C4, H5). */
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { MAX_RANGE_SEGMENTS } from '@scs/proto';
import { storageFullError } from '@scs/ingest/staging';
import { importRecords } from '../../import/import.ts';
import {
  aFolder,
  bought,
  CATALOGUE,
  DOMAIN,
  fill,
  granted,
  openStore,
  parquetOf,
  PRODUCER,
} from '../../testing/a-store.ts';
import { segmentRows, snapshotRows } from '../../testing/store-contents.ts';
import type { Reservation } from '../budget/reservations.ts';
import type { Row } from '../database/database.ts';
import { recordsTable } from '../database/schema.ts';
import { deleteRecords, insertRecords } from '../records.ts';
import type { StoreOptions } from '../store-options.ts';
import type { VaultStore } from '../vault-store.ts';
import { MAX_SEGMENTS } from './compaction.ts';
import { allSegments, currentBases } from './segment-rows.ts';

const HOUR = 3_600_000;
const OTHER = 'bank.account';
const CROSSED = `${DOMAIN}+${OTHER}:account.income`;
const catalogue = {
  ...CATALOGUE,
  domains: [...CATALOGUE.domains, { name: OTHER, overlapBound: 1, description: 'accounts' }],
  canonicalAttributes: [
    ...CATALOGUE.canonicalAttributes,
    { ...CATALOGUE.canonicalAttributes[1]!, name: 'account.income', domain: OTHER },
  ],
};
let store: VaultStore;
let folder: string;
let remove: () => Promise<void>;
let now: number;
let free: number;
const open = async (more: Partial<StoreOptions> = {}): Promise<void> => {
  const room = () => Promise.resolve({ free, size: 2 ** 40 });
  const rangeLimits = { rows: 16, bytes: 2 ** 20 };
  store = await openStore(folder, { catalogue, domains: [DOMAIN, OTHER], now: () => now, room, rangeLimits, ...more });
};
beforeEach(async () => {
  ({ folder, remove } = await aFolder());
  [now, free] = [Date.now(), 2 ** 40];
});
afterEach(async () => {
  await store.close();
  await remove();
});

let tasks = 0;
const reserve = async (domain = DOMAIN): Promise<Reservation> => {
  const task = `t${++tasks}`;
  const answer = await store.reserve({
    task,
    submitter: 'x',
    nonce: task,
    domain,
    usage: 'marketing',
    ask: 1n,
    limit: 10_000n,
  });
  if (!answer.ok) throw new Error(answer.code);
  return answer.reservation;
};
const finish = async ({ task }: Reservation): Promise<void> => {
  await store.commit(task, 1n, 1n);
  await store.end(task);
};
const enrol = (count: number): Promise<void> => {
  const names = Array.from({ length: count }, (_, i) => `s${i}`);
  return fill(store, names.map(bought), names.map(granted));
};
const COLUMN = { [DOMAIN]: '"purchase.commodity"', [OTHER]: '"account.income"' };
/** Gives each of the accounts one more record. */
const add = (ids: readonly number[], value: string, domain: keyof typeof COLUMN = DOMAIN): Promise<bigint> =>
  store.write('import receipt', (sql) =>
    insertRecords(
      sql,
      domain,
      ['subject', 'producer', COLUMN[domain]],
      `SELECT unnest([${ids.join()}]), 1, '${value}'`,
    ),
  );
const segmentsOf = async ({ snapshot }: Reservation) =>
  (await store.snapshot(snapshot)).ranges.flatMap(({ segments }) => segments);
const lines = (rows: readonly Row[]): readonly string[] =>
  rows.map((row) => [row['subject'], row['purchase.commodity'], row['account.income']].join()).toSorted();
const stored = (domain = DOMAIN): Promise<readonly Row[]> =>
  store.database.read((sql) => sql.rows(`FROM ${recordsTable(domain)}`));
/** Returns the subjects who have a record in any file on the volume. */
const onVolume = async (): Promise<ReadonlySet<unknown>> => {
  const segments = await store.database.read(allSegments);
  expect(await readdir(store.folders.sealed)).toHaveLength(segments.length);
  const subjects = new Set<unknown>();
  for (const segment of segments)
    if (!segment.removes) for (const row of await segmentRows(store, segment)) subjects.add(row['subject']);
  return subjects;
};
const idOf = async (subject: string): Promise<unknown> =>
  (await store.database.read((sql) => sql.rows('SELECT id FROM subjects WHERE subject = $subject', { subject })))[0]![
    'id'
  ];

test('A2: a consent changes no segment, and an import adds small ones to the ranges that it touches', async () => {
  await open();
  await enrol(60);
  const first = await reserve();
  const before = await segmentsOf(first);
  expect(before.map(({ rows }) => rows)).toEqual([15, 15, 15, 15]);
  await store.consent({ subject: 's1', usage: 'marketing', state: 'revoked', time: now });
  const second = await reserve();
  expect(second.snapshot).toBe(first.snapshot);
  expect(second.firstConsent).not.toBe(first.firstConsent);
  expect([(await store.eligible(first)).size, (await store.eligible(second)).size]).toEqual([60, 59]);
  await add([1, 2, 60], 'tea');
  const after = await segmentsOf(await reserve());
  expect(after.map(({ rows }) => rows)).toEqual([15, 2, 15, 15, 15, 1]);
  expect(after).toEqual(expect.arrayContaining(before));
});

if (LONG_RUN)
  test('A2: however many imports come, a range keeps few segments and rewrites its first one seldom', async () => {
    await open({ rangeLimits: { rows: 1000, bytes: 2 ** 20 } });
    await enrol(60);
    const [large] = await segmentsOf(await reserve());
    for (let i = 1; i <= 20; i++) {
      await add([i], 'tea');
      await store.compact();
    }
    const last = await reserve();
    const segments = await segmentsOf(last);
    expect(segments[0]).toEqual(large);
    expect(segments.length).toBeLessThanOrEqual(MAX_SEGMENTS);
    expect(lines(await snapshotRows(store, last.snapshot))).toEqual(lines(await stored()));
  });

if (LONG_RUN)
  test('B4: no task gets more segments than the padding allows for, even after a merge has failed', async () => {
    let sealsLeft = Infinity;
    const onStep = (step: string): void => {
      if (step === 'segment:sealed') sealsLeft--;
      if (step === 'segment:sealed' && sealsLeft === 0) throw new Error('the merge fails');
    };
    await open({ rangeLimits: { rows: 1000, bytes: 2 ** 20 }, onStep });
    await enrol(60);
    for (let i = 1; i <= MAX_RANGE_SEGMENTS; i++) {
      expect(await segmentsOf(await reserve())).toHaveLength(i);
      await add([i], 'tea');
    }
    sealsLeft = 2;
    await expect(reserve()).rejects.toThrow('the store failed');
    expect(sealsLeft).toBe(0);
    expect(await segmentsOf(await reserve())).toHaveLength(2);
  });

test('A2: wide records make narrower ranges', async () => {
  await open({ rangeLimits: { rows: 10_000, bytes: 20_000 } });
  const wide = `SELECT 's' || i AS subject, sha256('c' || i) AS "purchase.commodity", '${PRODUCER}' AS producer FROM range(2000) t(i)`;
  await importRecords(store, DOMAIN, { path: await parquetOf(store, wide), format: 'parquet' }, () => undefined);
  const reservation = await reserve();
  expect(Math.max(...(await segmentsOf(reservation)).map(({ bytes }) => bytes))).toBeLessThanOrEqual(20_000);
  expect(await snapshotRows(store, reservation.snapshot)).toHaveLength(2000);
});

test('C4: erased records leave the segments within a day, and those of a task when it ends', async () => {
  await open();
  await enrol(60);
  const early = await reserve();
  const erased = await idOf('s7');
  await store.erase('s7');
  await store.compact();
  const late = await reserve();
  expect((await snapshotRows(store, late.snapshot)).map((row) => row['subject'])).not.toContain(erased);
  await finish(late);
  now += 24 * HOUR;
  await store.compact();
  expect(await snapshotRows(store, early.snapshot)).toHaveLength(60);
  await finish(early);
  await store.cleanUp();
  expect(await onVolume()).not.toContain(erased);
  expect((await onVolume()).size).toBe(59);
});

test('C4: they leave a small Vault at the next compaction', async () => {
  await open({ rangeLimits: { rows: 1000, bytes: 2 ** 20 } });
  await enrol(3);
  await finish(await reserve());
  await store.erase('s1');
  await store.compact();
  expect((await onVolume()).size).toBe(2);
});

if (LONG_RUN)
  test('C4: they leave a full volume too, and the segments come back when there is room', async () => {
    await open();
    await enrol(20);
    await store.compact();
    free = 0;
    await store.erase('s1');
    await expect(store.compact()).rejects.toMatchObject({ code: 'StorageFull' });
    expect((await onVolume()).size).toBe(0);
    free = 2 ** 40;
    expect(await snapshotRows(store, (await reserve()).snapshot)).toHaveLength(19);
  });

test('A2: a task whose snapshot has been replaced reads it without a query', async () => {
  await open();
  await enrol(20);
  const running = await reserve();
  const before = await store.snapshot(running.snapshot);
  await add([1], 'tea');
  await store.compact();
  expect(await store.snapshot(running.snapshot)).toBe(before);
  await finish(running);
  await store.cleanUp();
  await expect(store.snapshot(running.snapshot)).rejects.toThrow('the store failed');
});

/** Leaves a snapshot of two tables without a task for an hour. */
const leaveIdle = async (): Promise<Reservation> => {
  await enrol(20);
  const reservation = await reserve(CROSSED);
  await finish(reservation);
  now += HOUR;
  await store.compact();
  return reservation;
};
const isKept = async (): Promise<boolean> => (await store.database.read(currentBases)).has(CROSSED);

test('A2, C4: an idle snapshot outlasts a restart, and loses erased records within a day', async () => {
  await open();
  const before = await segmentsOf(await leaveIdle());
  await store.close();
  await open();
  const erased = await idOf('s0');
  await store.erase('s0');
  await store.compact();
  now += 24 * HOUR;
  await store.compact();
  expect(await onVolume()).not.toContain(erased);
  const after = await segmentsOf(await reserve(CROSSED));
  expect(after.filter(({ id }) => before.some((old) => old.id === id))).toHaveLength(1);
});

test('B8: a backup needs the files of an idle snapshot only while a task can be reviewed', async () => {
  await open();
  await leaveIdle();
  expect((await store.idleSegmentFiles()).size).toBe(2);
  await reserve(CROSSED);
  now += HOUR;
  expect((await store.idleSegmentFiles()).size).toBe(0);
});

if (LONG_RUN)
  test.each<[string, () => Promise<unknown>]>([
    ['the background work', () => store.compact()],
    ['a task', () => reserve()],
    ['an import', () => add([1], 'tea')],
    [
      'a backup',
      () =>
        store.withCopy(
          'ab'.repeat(32),
          () => Promise.resolve(),
          () => Promise.resolve(),
        ),
    ],
  ])('A2: an idle snapshot makes room for %s', async (_, work) => {
    let mostFiles = Infinity;
    const countFiles = async (): Promise<number> => (await readdir(store.folders.sealed)).length;
    await open({ room: async () => ({ free: (await countFiles()) < mostFiles ? free : 0, size: free }) });
    await leaveIdle();
    mostFiles = await countFiles();
    await work();
    await store.compact();
    expect(await isKept()).toBe(false);
  });

if (LONG_RUN)
  test('A2: a cut that fills the volume succeeds without the idle snapshots', async () => {
    let mostFiles = Infinity;
    const countFiles = async (): Promise<number> => (await readdir(store.folders.sealed)).length;
    await open({ room: async () => ({ free: (await countFiles()) < mostFiles ? free : 0, size: free }) });
    await leaveIdle();
    mostFiles = (await countFiles()) + 1;
    expect(await segmentsOf(await reserve(`${DOMAIN}+${OTHER}:*`))).toHaveLength(2);
    expect(await isKept()).toBe(false);
  });

if (LONG_RUN)
  test.each<[string, () => Promise<unknown>]>([
    ['its table is no longer offered', () => store.close().then(() => open({ domains: [DOMAIN] }))],
    [
      'an import has filled the volume',
      () => store.write('import records', () => Promise.reject(storageFullError())).catch(String),
    ],
    [
      'it cannot be updated',
      async () => {
        await store.erase('s0');
        await store.close();
        await open({ onStep: (step) => expect(step).not.toBe('segment:sealed') });
      },
    ],
  ])('C4: an idle snapshot goes if %s', async (_, happen) => {
    await open();
    await leaveIdle();
    await happen();
    await store.compact().catch(String);
    expect(await isKept()).toBe(false);
  });

test.each([
  ['lost', (path: string) => rm(path)],
  ['altered', async (path: string) => writeFile(path, (await readFile(path)).reverse())],
])('C2: a segment that is %s is noticed, and its task gets a fresh snapshot', async (_, harm) => {
  await open();
  await enrol(20);
  const reservation = await reserve();
  await harm(store.segmentPath((await segmentsOf(reservation))[1]!));
  await store.compact();
  const fresh = (await store.refresh(reservation.task))!;
  expect(fresh.attempt).toBe(2n);
  expect(await snapshotRows(store, fresh.snapshot)).toHaveLength(20);
});

test('A2: records are written only by the two calls that segments follow', async () => {
  await open();
  const root = join(import.meta.dirname, '../..');
  const sources = (await readdir(root, { recursive: true })).filter((name) =>
    /^(?!testing).*(?<!\.test)\.ts$/.test(name),
  );
  const writing = [];
  for (const name of sources)
    if (
      /(INSERT INTO|DELETE FROM|UPDATE|deleteRows\(sql, `?) ?(\$\{)?recordsTable\(/.test(
        await readFile(join(root, name), 'utf8'),
      )
    )
      writing.push(name);
  expect(writing).toEqual(['store/records.ts']);
});

const PEOPLE = 24;
const someIds = fc.array(fc.integer({ min: 1, max: PEOPLE }), { minLength: 1, maxLength: 20 });
const domain = fc.constantFrom(DOMAIN, DOMAIN, OTHER);
const value = fc.constantFrom('a', 'b');
const operation = fc.oneof(
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('add'), ids: someIds, value, domain }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('delete'), ids: someIds, value, domain }) },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('erase'), person: fc.nat(PEOPLE - 1) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constant('ask'), readSet: fc.constantFrom(DOMAIN, CROSSED) }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('compact', 'compact', 'end a task', 'a day passes') }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('restart') }) },
);
const expectedRows = async (readSet: string): Promise<readonly Row[]> => {
  const others = readSet === CROSSED ? Map.groupBy(await stored(OTHER), (row) => row['subject']) : undefined;
  return (await stored()).map((row) => {
    const incomes = new Set(others?.get(row['subject'])?.map((other) => other['account.income']));
    return { ...row, 'account.income': incomes.size === 1 ? [...incomes][0] : null };
  });
};

if (LONG_RUN)
  test('A2, H5: after any changes a task reads the records of its moment, and keeps them until it ends', async () => {
    await open();
    await enrol(PEOPLE);
    const running: (readonly [Reservation, readonly string[]])[] = [];
    for (const op of await fc.sample(operation, { numRuns: 120, seed: 35 }))
      if (op.kind === 'add') await add(op.ids, op.value, op.domain);
      else if (op.kind === 'delete')
        await store.write('import receipt', (sql) =>
          deleteRecords(sql, op.domain, `subject IN (${op.ids.join()}) AND ${COLUMN[op.domain]} <> '${op.value}'`),
        );
      else if (op.kind === 'erase') {
        await store.erase(`s${op.person}`);
        await store.consent({ subject: `s${op.person}`, usage: 'marketing', state: 'granted', time: now });
      } else if (op.kind === 'ask') {
        const reservation = await reserve(op.readSet);
        const rows = await expectedRows(op.readSet);
        const subjects = [...new Set(rows.map((row) => Number(row['subject'])))].toSorted((a, b) => a - b);
        expect([...(await store.eligible(reservation)).ids()]).toEqual(subjects);
        running.push([reservation, lines(rows)]);
      } else if (op.kind === 'compact') await store.compact();
      else if (op.kind === 'a day passes') now += 24 * HOUR;
      else if (op.kind === 'restart') await store.close().then(() => open());
      else if (running[0]) {
        const [reservation, rows] = running.shift()!;
        expect(lines(await snapshotRows(store, reservation.snapshot))).toEqual(rows);
        await finish(reservation);
      }
    expect(running.length).toBeGreaterThan(3);
    for (const [{ snapshot }, rows] of running) expect(lines(await snapshotRows(store, snapshot))).toEqual(rows);
  });
