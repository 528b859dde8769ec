import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import type { VaultUse } from '@scs/protocol/rules';
import { DOMAIN } from '../../testing/a-store.ts';
import { addTasks, NOW, sharedStore } from '../../testing/budget/shared-store.ts';
import { anOpening, anOutput, aRequest, journaledBy, rowsOf } from '../../testing/budget/task-requests.ts';
import { chargesOf } from '../../testing/store-contents.ts';
import { useOfTask } from '../uses/use-table.ts';
import type { VaultStore } from '../vault-store.ts';
import type { OutputToStore, ReserveRequest } from './task-steps.ts';

const emptyStore = sharedStore(['ann', 'bob', 'cem']);
let store: VaultStore;
beforeEach(async () => {
  store = await emptyStore();
});
const reserve = (task: string, changes?: Partial<ReserveRequest>) => store.reserve(aRequest(task, changes));
const column = async (query: string) => (await rowsOf(store, query)).flat();

describe('reserving', () => {
  const newKey = { submitter: 'new', keyChanges: [{ from: 'roastery', to: 'new' }] };
  const study = { request: 1, microRho: 20n };

  test.each<{ code: string; refused: Partial<ReserveRequest>; allowed: Partial<ReserveRequest> }>([
    { code: 'NonceReused', refused: { nonce: 't1' }, allowed: { nonce: 't1', submitter: 'bakery' } },
    {
      code: 'QuotaExceeded',
      refused: { ...newKey, quotas: [{ openTasks: 1 }] },
      allowed: { ...newKey, quotas: [{ openTasks: 2 }] },
    },
    { code: 'ShareExhausted', refused: { ...newKey, share: 19n }, allowed: { ...newKey, share: 20n } },
    { code: 'StudyExhausted', refused: { study, ask: 11n }, allowed: { study } },
    { code: 'YearExhausted', refused: { yearLimits: { all: 19n } }, allowed: { yearLimits: { all: 20n } } },
    { code: 'BudgetExhausted', refused: { limit: 19n }, allowed: { limit: 20n } },
    { code: 'ReportTooSlow', refused: { timeProblem: () => 'slow' }, allowed: { timeProblem: () => undefined } },
  ])('B4, C5: $code refuses a second task of the same transaction, at no cost', async ({ code, refused, allowed }) => {
    // A first task loads the sets of subjects, for which a later one would lose its place.
    await reserve('t0', { submitter: 'other', ask: 0n });
    const [, second] = await Promise.all([reserve('t1', { study }), reserve('t2', refused)]);
    expect(second).toMatchObject({ ok: false, code });
    expect(await reserve('t2', allowed)).toMatchObject({ ok: true });
    expect(await chargesOf(store)).toEqual([20n, 20n, 20n]);
  });

  test('B4: a limit below what was spent leaves nothing', async () => {
    await reserve('t1');
    expect(await reserve('t2', { limit: 5n })).toEqual({ ok: false, code: 'BudgetExhausted', left: 0n });
  });

  test('B8: a Vault that has lost its journal has no budget', async () => {
    await store.write('lose', (sql) => sql.run("INSERT INTO meta VALUES ('journal/lost', '')"));
    const outcome = await reserve('t1');
    await store.write('find', (sql) => sql.run("DELETE FROM meta WHERE key = 'journal/lost'"));
    expect(outcome).toEqual({ ok: false, code: 'BudgetExhausted', left: 0n });
  });

  test("B4: another table's tasks refuse a task, so that it leaves nobody out", async () => {
    await store.write('past', (sql) => addTasks(sql, [{ id: 9000n, domain: 'bank.account', ask: 95n }]));
    expect(await reserve('t2')).toEqual({ ok: false, code: 'BudgetExhausted', left: 5n });
    expect(await reserve('t2', { ask: 5n })).toMatchObject({ ok: true });
  });

  test("B4: a person's ledger refuses no task, also in a pilot", async () => {
    await store.write('past', (sql) => sql.run(`INSERT INTO folded (id, usage, spent) VALUES (1, 'marketing', 95)`));
    onTestFinished(() => store.write('past', (sql) => sql.run('DELETE FROM folded')));
    expect(await reserve('t2', { yearLimits: { all: 1000n } })).toMatchObject({ ok: true });
  });

  test("A4: a share counts the Vault's own period, although the masters have replenished", async () => {
    await store.write('past', (sql) => addTasks(sql, [{ id: 9000n, state: 'committed', isReplenished: true }]));
    expect(await reserve('t2', { share: 19n, periodStart: NOW })).toMatchObject({ code: 'ShareExhausted' });
  });

  test('B8: the journal gets the terms of a task once', async () => {
    const join = { identifier: 'email', partners: ['b/bank'] };
    const ask = () => reserve('t1', { study, join, time: 7 });
    const entry = { kind: 'reserve', task: 't1', ask: 10n, time: 7n, study: 1, join };
    expect((await journaledBy(store, ask)).at(-1)).toMatchObject({ ...entry, event: { what: 'reserved', time: NOW } });
    expect(await journaledBy(store, ask)).toEqual([]);
    expect(await store.unfinished()).toMatchObject([{ task: 't1', join, state: 'reserved', used: 0n, attempt: 1n }]);
  });
});

describe("C5: a task's line in the owners' log", () => {
  const use: VaultUse = {
    uid: 't1',
    time: NOW,
    submitter: 'roastery',
    usage: 'marketing',
    tables: [DOMAIN],
    microRho: '0',
    outcome: 'running',
    isFinal: false,
    computation: 'count',
  };

  test.each<{ name: string; line: Partial<VaultUse>; isReserved?: true; ok: boolean }>([
    { name: 'has another computation', line: { computation: 'sum' }, ok: false },
    { name: 'reserved for another computation', line: { computation: 'sum' }, isReserved: true, ok: false },
    { name: 'has the charge of a pruned task', line: { microRho: '10' }, ok: false },
    { name: 'has the charge of this task', line: { microRho: '10' }, isReserved: true, ok: true },
    { name: "is the masters', and open", line: { computation: undefined }, ok: true },
    { name: "is the masters', and final", line: { computation: undefined, isFinal: true }, ok: false },
    { name: 'is of an earlier release', line: { computation: undefined, isFinal: true }, isReserved: true, ok: true },
  ])('admits the task if it $name: $ok', async ({ line, isReserved, ok }) => {
    if (isReserved) await reserve('t1');
    await store.noteUse({ ...use, ...line }, false);
    expect(await reserve('t1', { use })).toMatchObject(ok ? { ok } : { ok, code: 'TaskChanged' });
  });

  test('gets the charge, and keeps a difference from the masters', async () => {
    const difference = { time: 5, certified: { usage: 'analytics' } };
    await store.noteUse({ ...use, difference }, false);
    await reserve('t1', { use });
    expect(await store.database.read((sql) => useOfTask(sql, 't1'))).toEqual({ ...use, microRho: '10', difference });
  });

  test('binds the reservation to its computation', async () => {
    await reserve('t1', { use });
    expect(await store.recordOpening(anOpening('t1', { computation: 'sum' }))).toBe('TaskChanged');
  });
});

describe('after a reservation of 10', () => {
  let output: OutputToStore;
  beforeEach(async () => {
    await reserve('t1');
    output = await anOutput(store, 't1');
  });
  const audience = { bitmap: Uint8Array.of(0b101), expiresSeconds: 60 };
  const features = { ...audience, name: 'habits', names: ['visits'], values: Buffer.alloc(12) };
  const expires = BigInt(NOW + 60_000);

  test.each<[string, Partial<OutputToStore>, string]>([
    ['of an unknown task', { task: 't2' }, 'NotReserved'],
    ['of another snapshot', { snapshotCommitment: '00' }, 'ConsentChanged'],
    ['of other subjects', { consentCommitment: '00' }, 'ConsentChanged'],
    ['that selects a fourth subject', { audience: { ...audience, bitmap: Uint8Array.of(0b1000) } }, 'AudienceUnfit'],
    ['with features of two subjects', { features: { ...features, values: Buffer.alloc(8) } }, 'AudienceUnfit'],
  ])('B3: an output %s is refused', async (_, changes, code) => {
    expect(await store.storeOutput({ ...output, ...changes })).toEqual({ ok: false, code });
    expect(await column('SELECT task FROM outputs UNION ALL SELECT task FROM kept_parts')).toEqual([]);
  });

  test('B6: the first output is final, and may be repeated after its release', async () => {
    const other = { ...output, evidence: Uint8Array.of(3) };
    expect(await Promise.all([store.storeOutput(output), store.storeOutput(other)])).toMatchObject([
      { ok: true, stored: { output: Uint8Array.of(1), height: undefined } },
      { ok: false, code: 'AlreadyStored' },
    ]);
    await store.commit('t1', 10n, 4n);
    expect(await store.storeOutput(output)).toMatchObject({ ok: true, stored: { height: 4n } });
    expect(await column('SELECT what FROM task_events ORDER BY rowid')).toEqual(['reserved', 'output']);
  });

  test.each<[string, Partial<OutputToStore>, object]>([
    ['an audience', { audience }, { audience: { expires, selected: '05' } }],
    [
      "an audience's name",
      { audience: { ...audience, name: 'a/b' } },
      { audience: { expires, selected: '05', name: 'a/b' } },
    ],
    ['features without their values', { features }, { features: { expires, name: 'habits' } }],
  ])('B8, C4: the journal gets an output and %s', async (_, kept, journaled) => {
    const entry = { kind: 'output', task: 't1', envelope: 'envelope', output: '01', evidence: '02' };
    expect(await journaledBy(store, () => store.storeOutput({ ...output, ...kept }))).toEqual([
      { ...entry, event: { what: 'output', time: NOW }, ...journaled },
    ]);
  });

  describe.each([
    { kept: { audience }, sets: 'audiences', members: 'audience_members' },
    { kept: { features }, sets: 'feature_sets', members: 'feature_values' },
  ])('T1: $sets', ({ kept, sets, members }) => {
    test.each([
      { name: 'are listed with a release', height: 4n, rows: [['t1', expires]], ids: [1n, 2n, 3n] },
      { name: 'are dropped without one', height: undefined, rows: [], ids: [] },
    ])('$name', async ({ height, rows, ids }) => {
      await store.storeOutput({ ...output, ...kept });
      await store.commit('t1', 10n, height);
      expect(await rowsOf(store, `SELECT task, expires FROM ${sets}`)).toEqual(rows);
      expect(await column(`SELECT id FROM ${members} ORDER BY id`)).toEqual(ids);
    });
  });

  test('T1: a commit lists every part', async () => {
    const parts = [1n, 2n, 3n].map((id) => ['t1', id, id + 1n, Uint8Array.of(1), null]);
    await store.database.write((sql) => sql.append('kept_parts', parts));
    await store.commit('t1', 10n, 4n);
    expect(await column('SELECT id FROM audience_members ORDER BY id')).toEqual([1n, 2n, 3n]);
  });

  test('B5: no more can be committed', async () => {
    await expect(store.commit('t1', 11n, 4n)).rejects.toHaveProperty(
      'cause.message',
      'more is to be committed than was reserved',
    );
    expect(await store.reservation('t1')).toMatchObject({ state: 'reserved' });
  });

  test.each([
    {
      name: 'a commit spends what was used',
      settle: () => store.commit('t1', 7n, 4n),
      entry: { kind: 'commit', used: 7n, height: 4n },
      after: { state: 'committed', used: 7n },
      seen: 'released',
    },
    {
      name: 'an unopened task gets all back',
      settle: () => store.release('t1'),
      entry: { kind: 'release' },
      after: { state: 'released', used: 0n },
      seen: 'given back',
    },
    {
      name: 'an opened task gets nothing back',
      settle: () => Promise.all([store.recordOpening(anOpening('t1')), store.release('t1')]),
      entry: { kind: 'commit', used: 10n },
      after: { state: 'committed', used: 10n },
      seen: 'opened',
    },
  ])('B2: $name, and no later step changes that', async ({ settle, entry, after, seen }) => {
    expect((await journaledBy(store, settle)).at(-1)).toEqual({ task: 't1', ...entry });
    await store.release('t1');
    await store.commit('t1', 1n, 5n);
    expect(await store.refresh('t1')).toBeUndefined();
    expect(await store.storeOutput(output)).toEqual({ ok: false, code: 'NotReserved' });
    expect([await store.reservation('t1'), ...(await store.unfinished())]).toMatchObject([after, after]);
    expect(await rowsOf(store, 'SELECT what, task, "by", time FROM access ORDER BY rowid')).toEqual(
      ['reserved', seen].map((what) => [what, 't1', 'roastery', BigInt(NOW)]),
    );
  });

  test('B2: the steps of an unknown task do nothing', async () => {
    const steps = () =>
      Promise.all([store.refresh('t2'), store.commit('t2', 1n), store.release('t2'), store.end('t2')]);
    expect(await journaledBy(store, steps)).toEqual([]);
  });

  test('B3: only the end of a settled task deletes its output, and the charge remains', async () => {
    for (const task of ['t1', 't2', 't3']) {
      await reserve(task);
      await store.storeOutput(await anOutput(store, task));
    }
    for (const task of ['t1', 't2']) await store.commit(task, 10n, 4n);
    for (const task of ['t1', 't3']) await store.end(task);
    expect(await column('SELECT task FROM outputs ORDER BY task')).toEqual(['t2', 't3']);
    expect(await store.unfinished()).toMatchObject([{ task: 't2' }, { task: 't3' }]);
    expect(await reserve('t1')).toMatchObject({ ok: true, reservation: { ended: true } });
    expect(await chargesOf(store)).toEqual([30n, 30n, 30n]);
  });
});
