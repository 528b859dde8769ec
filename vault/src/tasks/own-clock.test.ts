/** A4: a pilot's Vault keeps its own clock and counters, also across a restore. */
import { readdir } from 'node:fs/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { firstPolicy, periodLimits } from '@scs/protocol/governance';
import { aPilot } from '@scs/protocol/testing/pilot.ts';
import type { TaskBuilder } from '@scs/protocol/testing/task.ts';
import { MastersUnavailable, PolicyCache } from '@scs/proto';
import { allSegments } from '../store/snapshots/segment-rows.ts';
import { genesisFor, ROASTERY } from '../testing/a-group.ts';
import { chargesOf, segmentRows } from '../testing/store-contents.ts';
import { asking, aVaultUnderLiars, type VaultUnderLiars } from '../testing/under-liars.ts';
import { TASK_LIFETIME_MS } from './expiry.ts';
import { TaskFollower } from './follower.ts';
import { storeAndRelease } from './release.ts';

const HOUR_MS = 3_600_000;
const TENTH = { actors: [], rules: [{ actor: ROASTERY, budgetPercent: 10 }] };

beforeEach(() => void vi.setSystemTime(Date.UTC(2030, 1, 1)));
afterEach(() => vi.useRealTimers());
const pass = (ms: number): void => void vi.setSystemTime(Date.now() + ms);

let replenished = 0;
/** The masters invent a replenishment before the task, and a refund after its slice has read. */
const spend = async (vault: VaultUnderLiars, task: TaskBuilder): Promise<string | undefined> => {
  const record = { ...vault.afterRollback(task), replenished: ++replenished };
  const answer = await vault.show(record);
  if (answer !== 'reserved') return answer;
  await vault.run(await vault.dispatch(record.uid));
  await vault.show(vault.refunded(record.uid));
  return answer;
};

test('A4, C4: erased rows leave the volume within 48 hours, while no master answers', async () => {
  const vault = await aVaultUnderLiars();
  const { store } = vault.context;
  const peopleOnVolume = async (): Promise<number> => {
    await store.compact();
    const segments = await store.database.read(allSegments);
    expect(await readdir(store.folders.sealed)).toHaveLength(segments.length);
    const rows = await Promise.all(segments.map((segment) => segmentRows(store, segment)));
    return new Set(rows.flat().map((row) => row['subject'])).size;
  };
  await vault.run(await vault.dispatch());
  await store.erase('ann');
  await store.compact();
  pass(23 * HOUR_MS - 1);
  await vault.dispatch();
  pass(TASK_LIFETIME_MS);
  expect(await peopleOnVolume()).toBe(3);

  vault.masters.before = () => {
    throw new MastersUnavailable('all', undefined);
  };
  vault.masters.watchTasks = async function* () {};
  const stop = new AbortController();
  const following = new TaskFollower(vault.context).run(stop.signal);
  stop.abort();
  await following;
  expect(await peopleOnVolume()).toBe(2);
  expect(await chargesOf(store)).toEqual([5000n, 5000n, 5000n]);
  expect((await vault.lines({ outcome: 'unknown' })).map(({ microRho }) => microRho)).toEqual(['0', '5000']);
});

test('A4: a restore gives a task no new time, and neither does a clock that is set back', async () => {
  const vault = await aVaultUnderLiars();
  const restore = await vault.backUp();
  const uid = await vault.dispatch();
  pass(TASK_LIFETIME_MS - 1);
  await restore();
  const output = await vault.compute(uid);
  pass(1);
  expect(await storeAndRelease(output, vault.context)).toMatchObject({ refusal: { code: 'TaskExpired' } });
  expect(await vault.run(uid)).toBe('TaskExpired');
  pass(-2 * TASK_LIFETIME_MS);
  expect(await vault.run(uid)).toBe('TaskExpired');

  vault.faults.at = 'end:uncommitted';
  await expect(vault.show(vault.world.task(uid))).rejects.toThrow('died here');
  vault.faults.at = '';
  await vault.show(vault.world.task(uid));
  expect(await vault.context.store.reservation(uid)).toMatchObject({ used: 5000n, ended: true });
});

test('H5: outside a pilot, a task keeps its snapshot for a challenge', async () => {
  const vault = await aVaultUnderLiars({}, genesisFor(4));
  const uid = await vault.dispatch();
  pass(2 * TASK_LIFETIME_MS);
  await vault.show(vault.world.task(uid));
  expect(await vault.context.store.unfinished()).toHaveLength(1);
});

const quarterly = () => {
  const { policy } = aPilot();
  const { schedule: _schedule, ...yearlyLimit } = policy.privacy.yearlyLimit!;
  const privacy = { ...policy.privacy, yearlyLimit, subjectLimitMicroRho: periodLimits(yearlyLimit, 6) };
  return aPilot({ policy: { ...policy, privacy } });
};

test.each`
  limit                   | manifest                                                  | genesis        | epsilon   | code                | back
  ${'a share'}            | ${TENTH}                                                  | ${aPilot()}    | ${'0.12'} | ${'ShareExhausted'} | ${'2031-01-01'}
  ${"a quarter's share"}  | ${TENTH}                                                  | ${quarterly()} | ${'0.06'} | ${'ShareExhausted'} | ${'2030-04-01'}
  ${'a limit on a usage'} | ${{ limits: [{ usage: 'marketing', microRho: '9000' }] }} | ${aPilot()}    | ${'0.12'} | ${'YearExhausted'}  | ${'2031-01-01'}
`("A4, C5: $limit comes back by the Vault's calendar alone", async ({ manifest, genesis, epsilon, code, back }) => {
  const vault = await aVaultUnderLiars(manifest, genesis);
  const restore = await vault.backUp();
  expect(await spend(vault, asking(epsilon))).toBe('reserved');
  await restore();
  vi.setSystemTime(Date.parse(back) - 1);
  expect(await spend(vault, asking(epsilon))).toBe(code);
  pass(1);
  expect(await spend(vault, asking(epsilon))).toBe('reserved');
});

test("A4, C5: no policy raises a submitter's share of the year", async () => {
  const { world, masters, context, show } = await aVaultUnderLiars(TENTH);
  const first = firstPolicy(world.genesis);
  const subjectLimitMicroRho = { ...first.policy.privacy.subjectLimitMicroRho, marketing: 10n ** 12n };
  const policy = { ...first.policy, version: 2, privacy: { ...first.policy.privacy, subjectLimitMicroRho } };
  world.state = world.state.put('policy', '2', { ...first, policy });
  context.policies = new PolicyCache(world.genesis, masters);
  const ask = () => show({ ...world.task(world.submit(asking('0.12'))), policyVersion: 2, vaultPart: 10n ** 12n });
  expect([await ask(), await ask(), await ask()]).toEqual(['reserved', 'reserved', 'ShareExhausted']);
});

test('A4: a restore keeps the year and its count of openings', async () => {
  const vault = await aVaultUnderLiars();
  const restore = await vault.backUp();
  for (const usage of ['marketing', 'training'] as const) await spend(vault, asking('0.39').usage(usage));
  await restore();
  expect(await vault.context.store.database.read((sql) => sql.countRows("access WHERE what = 'opened'"))).toBe(2n);
  expect(await spend(vault, asking('0.39'))).toBe('YearExhausted');
});

test("C5: no time in the masters' record revives a rule that has ended", async () => {
  const vault = await aVaultUnderLiars({ actors: [], rules: [{ actor: ROASTERY, until: '2030-01-31' }] });
  for (const time of [0, Date.UTC(10_000, 0)]) {
    const record = vault.afterRollback(asking());
    const history = record.history.map((entry) => ({ ...entry, time }));
    expect(await vault.show({ ...record, history })).toBe('RuleEnded');
  }
});

test("C5: no time in the masters' record gets a task past the Vault's last day", async () => {
  const vault = await aVaultUnderLiars({ limits: [{ usage: 'all', until: '2030-01-31' }] });
  const record = vault.afterRollback(asking());
  expect(await vault.show({ ...record, history: record.history.map((entry) => ({ ...entry, time: 0 })) })).toBe(
    'VaultEnded',
  );
});
