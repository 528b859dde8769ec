import { describe, expect, test, vi } from 'vitest';
import { hex } from '@scs/protocol/core';
import type { ConsentKind } from '@scs/protocol/resources';
import { SubjectSet } from '@scs/protocol/task';
import { unpackSubjectIds } from '../../journal/subject-ids.ts';
import { bought, DOMAIN, granted, VAULT } from '../../testing/a-store.ts';
import { aReservation, NOW, sharedStore } from '../../testing/budget/shared-store.ts';
import { anOutput, aRequest, journaledBy, rowsOf } from '../../testing/budget/task-requests.ts';
import { chargesOf } from '../../testing/store-contents.ts';
import { aFilledStore } from '../../testing/store-for-test.ts';
import { AppendBuffer } from '../database/append-buffer.ts';
import type { CurrentSnapshot } from '../snapshots/snapshots.ts';
import { Unprepared } from '../unprepared.ts';
import type { VaultStore } from '../vault-store.ts';
import { WriterCache } from '../writer-cache.ts';
import {
  eligibleFor,
  firstConsentMark,
  joinCohort,
  lacksSnapshot,
  snapshotFor,
  type TaskStepContext,
} from './attempts.ts';
import { reserveTask } from './task-steps.ts';

const emptyStore = sharedStore(Array.from({ length: 17 }, (_, i) => `person-${i}`));
const ASKED = aRequest('t1');
/** The subjects 1 to 17 consent, and 18 does not. */
const CURRENT: CurrentSnapshot = {
  snapshot: { id: 1n, nonce: '', commitment: '', ranges: [], linked: [] },
  basis: { columns: [], versions: [], sequence: 5n },
  subjects: SubjectSet.of([1, 2, 3, 18]),
};

/** Gives a step outside the writer, so that a test can act between its runs. */
const aStep = async (...statements: string[]) => {
  const { database } = await emptyStore();
  const sql = await database.write((writer) => Promise.resolve(writer));
  await sql.run(['DELETE FROM folded', 'DELETE FROM erasures', ...statements].join('; '));
  const prepared: TaskStepContext['prepared'] = {};
  const step = {
    sql,
    cache: await WriterCache.read(sql),
    buffer: new AppendBuffer(sql),
    flushed: () => Promise.resolve(sql),
    journal: vi.fn<TaskStepContext['journal']>(),
    lastAccount: undefined,
    vault: VAULT,
    snapshots: {
      current: vi.fn<TaskStepContext['snapshots']['current']>(() => CURRENT),
      known: () => undefined,
      update: () => Promise.resolve(),
    },
    prepared,
    takeLedgerTurn: vi.fn<() => Promise<void>>(() => Promise.resolve()),
    wordsPerStep: 1,
    now: () => NOW,
  } satisfies TaskStepContext;
  const finish = async <T>(work: () => Promise<T>, runsLeft = 5): Promise<T> => {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof Unprepared) || runsLeft === 0) throw error;
      await error.prepare(database);
      return finish(work, runsLeft - 1);
    }
  };
  const eligible = async (changes: Partial<TaskStepContext> = {}) => [
    ...(await finish(() => eligibleFor({ ...step, ...changes }, ASKED, 100n, CURRENT))).ids(),
  ];
  return { step, finish, eligible };
};

describe('the subjects of a task of 10, under a limit of 100', () => {
  test.each([
    { spent: 90, ids: [1, 2, 3], ledgerReads: 0 },
    { spent: 91, ids: [1, 3], ledgerReads: 1 },
  ])('B5: are $ids if the first has spent 90 and the second $spent', async ({ spent, ids, ledgerReads }) => {
    const { step, eligible } = await aStep(
      `INSERT INTO folded VALUES (1, 'marketing', 90), (2, 'marketing', ${spent})`,
    );
    expect(await eligible()).toEqual(ids);
    expect(step.takeLedgerTurn).toHaveBeenCalledTimes(ledgerReads);
  });

  test("B5: do not follow a reading of the ledger that is not of the usage's last task", async () => {
    const { eligible } = await aStep("INSERT INTO folded VALUES (2, 'marketing', 91)");
    expect(await eligible({ prepared: { overspent: { after: 7n, subjects: SubjectSet.of([]) } } })).toEqual([1, 3]);
  });

  test('C4: lack those who were erased after the snapshot was cut', async () => {
    const { eligible } = await aStep('INSERT INTO erasures (id, sequence) VALUES (1, 5), (2, 6)');
    expect(await eligible()).toEqual([1, 3]);
  });

  test('B8: end at the last account that the journal knows', async () =>
    expect(await (await aStep()).eligible({ lastAccount: 2n })).toEqual([1, 2]));
});

test('a step that runs again does not wait for the imports that came meanwhile', async () => {
  const { step } = await aStep('UPDATE versions SET version = 7');
  snapshotFor(step, DOMAIN);
  await step.sql.run('UPDATE versions SET version = 8');
  await step.cache.catchUp(step.sql);
  snapshotFor(step, DOMAIN);
  expect(step.snapshots.current).toHaveBeenLastCalledWith(DOMAIN, [7n]);
});

test.each([
  { rows: [[0]], told: '1 x 1' },
  { rows: [[3], [5, 3], [2]], told: '2 x 8' },
  { rows: [[3], [5, 4], [2]], told: '1 x 16' },
  { rows: [[8], [8], [1]], told: '4 x 8' },
  { rows: [[8], [8], [8], [8], [0]], told: '4 x 8' },
])('B4: a free refusal learns of ranges with $rows records only the class $told', async ({ rows, told }) => {
  const { step } = await aStep();
  const segment = { id: 1n, bytes: 1, key: '', time: 0 };
  const ranges = rows.map((counts) => ({
    from: 0,
    below: 0,
    segments: counts.map((count) => ({ ...segment, rows: count })),
  }));
  step.snapshots.current.mockReturnValue({ ...CURRENT, snapshot: { ...CURRENT.snapshot, ranges } });
  expect(
    await reserveTask(step, { ...ASKED, timeProblem: (size) => `${size.ranges} x ${size.records}` }),
  ).toMatchObject({ message: told });
});

test.each([
  { parts: [], turns: 0 },
  { parts: [[1, 2]], turns: 0 },
  { parts: [[1, 2], [40], [70]], turns: 1 },
])("B5: a cohort gains $parts part by part, in $turns of the ledger's turns", async ({ parts, turns }) => {
  const { step, finish } = await aStep();
  const join = () => finish(() => joinCohort(step, ASKED, SubjectSet.of(parts.flat())));
  const first = await join();
  expect(await join()).toEqual({ cohort: first.cohort, id: first.id + 1n });
  const entries = step.journal.mock.calls.map(([kind, entry]) => [
    kind,
    [...unpackSubjectIds((entry as { joined: string }).joined)],
  ]);
  expect(entries).toEqual(parts.map((ids) => ['cohort', ids]));
  expect(step.takeLedgerTurn).toHaveBeenCalledTimes(turns);
});

// Stored receipts hold these digests. They were computed with Python's hashlib.
test.each([
  ['marketing', 18, 'f9d1739b8d184053b7cedd8f14dbf225aff318655c0fc6bb789ffa061f7f382a'],
  ['analytics', 0, '7f0e71861b0c60f420c5a6c119bdd7f70fdec92a6d02e251092eb9260f0797da'],
] as const)('C2: the mark of consents to %s covers the accounts below %i', async (usage, below, digest) => {
  const { step, finish } = await aStep();
  expect(await finish(() => firstConsentMark(step, { ...ASKED, usage }))).toEqual({ below, digest });
});

test.each([
  [0n, 'reserved', true],
  [1n, 'reserved', false],
  [0n, 'committed', false],
] as const)('a reservation with snapshot %i that is %s needs another: %s', (snapshot, state, lacks) =>
  expect(lacksSnapshot(aReservation(1n, { snapshot, state }))).toBe(lacks),
);

describe('C2, B4: while a task charges ann and bob', () => {
  let store: VaultStore;
  const say = (subject: string, state: 'granted' | 'revoked', usage: ConsentKind = 'marketing') =>
    store.consent({ subject, usage, state, time: Date.now() });
  /** Cem has records but no consent, and dua has consent but no records. */
  const reserve = async (): Promise<void> => {
    ({ store } = await aFilledStore(['ann', 'bob', 'cem'].map(bought), ['ann', 'bob'].map(granted)));
    await say('dua', 'granted');
    await store.reserve(ASKED);
  };
  const attempt = async () => (await store.refresh('t1'))?.attempt;
  const alter = (set: string) => store.write('alter', (sql) => sql.run(`UPDATE reservations SET ${set}`));

  test('a new attempt does not tell whether the task had the subject', async () => {
    await reserve();
    await say('newcomer', 'granted');
    await say('ann', 'revoked', 'analytics');
    expect(await attempt()).toBe(1n);
    await say('dua', 'revoked');
    expect(await attempt()).toBe(2n);
    await store.erase('cem');
    expect(await attempt()).toBe(3n);
    expect(await chargesOf(store)).toEqual([10n, 10n]);
  });

  test('a revocation is refunded and journaled, until the output is stored', async () => {
    await reserve();
    await say('bob', 'revoked');
    expect(await store.reserve(ASKED)).toMatchObject({ reservation: { attempt: 1n } });
    const entries = await journaledBy(store, attempt);
    const { snapshot, consentNonce, receipt } = (await store.unfinished())[0]!;
    const opening = { snapshot: (await store.snapshot(snapshot)).commitment, consentNonce, receipt: hex(receipt) };
    expect(entries).toMatchObject([{ kind: 'refresh', task: 't1', attempt: 2n, opening }]);
    await store.storeOutput(await anOutput(store, 't1'));
    await say('ann', 'revoked');
    expect(await attempt()).toBe(2n);
    expect(await chargesOf(store)).toEqual([10n]);
  });

  test("an earlier release's reservation begins a new attempt only for its own subjects", async () => {
    await reserve();
    await alter("receipt = ''");
    await say('dua', 'revoked');
    expect(await attempt()).toBe(1n);
    await say('bob', 'revoked');
    expect(await attempt()).toBe(2n);
  });

  test('a lost snapshot is replaced in a new attempt, although no consent has changed', async () => {
    await reserve();
    const { snapshot } = (await store.reservation('t1'))!;
    await alter('snapshot = 0, consent_version = (SELECT max(sequence) FROM journal)');
    expect(await store.reserve(ASKED)).toMatchObject({ ok: true, reservation: { attempt: 2n, snapshot } });
  });

  test('C4: a join charges only those who also consent to matching', async () => {
    await reserve();
    for (const subject of ['bob', 'cem']) await say(subject, 'granted', 'matching');
    await store.reserve(aRequest('t2', { ask: 5n, join: { identifier: 'email', partners: [] } }));
    const charges = await rowsOf(store, 'SELECT subject, reserved FROM ledger JOIN subjects USING (id) ORDER BY 1');
    expect(charges).toEqual([
      ['ann', 10n],
      ['bob', 15n],
    ]);
  });
});
