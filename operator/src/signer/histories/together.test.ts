/** Questions that are applied at once, as by one sync from Git. Their steps interleave. */
import { expect, test, vi } from 'vitest';
import { ScsError } from '@scs/client/core';
import { DAY_MS } from '@scs/protocol/core';
import { ApiError } from '../../kube/errors.ts';
import { COMPLETED, WHOLE } from '../testing/fake-masters.ts';
import { SHORT, SUM, TestSigner } from '../testing/test-signer.ts';

const READY = 'Ready Answered';
const WEEKLY = '0 6 * * 1';
const MONTHLY = '0 6 1 * *';

const aSigner = (): TestSigner => new TestSigner({ SCS_MAX_EPSILON_PER_DAY: undefined, SCS_MAX_FEE_PER_DAY: '9999' });

const applyMany = (signer: TestSigner, count: number, spec: object, prefix = 'report'): string[] =>
  Array.from({ length: count }, (_, index) => signer.apply({ ...SHORT, ...SUM, ...spec }, `${prefix}-${index}`)).map(
    ({ metadata }) => metadata.name,
  );

/** All Tasks sign their first step before any signs its second. */
const inRounds = async (signer: TestSigner, names: readonly string[], between = (): void => {}): Promise<void> => {
  for (let round = 0; round < 3; round++) {
    for (const name of names) {
      await signer.after(100, name);
      between();
    }
    signer.masters.show(COMPLETED);
  }
};

const chargesOf = ({ masters }: TestSigner, name: string): number[] =>
  masters.admitted.filter(({ task }) => task.metadata.name === name).map(({ step }) => step.microRho);
const paidBy = (signer: TestSigner, name: string): number => chargesOf(signer, name).reduce((a, b) => a + b, 0);

test.for([
  { count: 10, schedule: WEEKLY, day: 0, restarts: false },
  { count: 10, schedule: WEEKLY, day: 360, restarts: false },
  { count: 10, schedule: MONTHLY, day: 340, restarts: true },
  { count: 20, schedule: MONTHLY, day: 340, restarts: false },
  { count: 20, schedule: MONTHLY, day: 310, restarts: true },
])('$count equal schedules on day $day all get their answer, at equal shares', async (batch) => {
  const signer = aSigner();
  signer.clock.advance(batch.day * DAY_MS);
  const names = applyMany(signer, batch.count, { schedule: batch.schedule });
  await inRounds(signer, names, () => batch.restarts && signer.restart());

  expect(names.map((name) => signer.shown(name))).toEqual(names.map(() => READY));
  expect(names.map((name) => chargesOf(signer, name).length)).toEqual(names.map(() => 2));
  const paid = names.map((name) => paidBy(signer, name));
  expect(Math.max(...paid) - Math.min(...paid)).toBeLessThanOrEqual(1);
  expect(WHOLE - signer.masters.budget().left).toBeLessThanOrEqual(WHOLE / 2);
});

test('equal schedules that have all waited for the renewal get equal shares then', async () => {
  const signer = aSigner();
  signer.clock.advance(340 * DAY_MS);
  signer.masters.spentOutside = WHOLE;
  const names = applyMany(signer, 10, { schedule: WEEKLY });
  await inRounds(signer, names);
  expect(names.map((name) => signer.shown(name))).toEqual(names.map(() => 'Reconciling ScheduleLimitReached'));

  signer.masters.spentOutside = 0;
  signer.clock.advance(30 * DAY_MS);
  await inRounds(signer, names);
  expect(names.map((name) => signer.shown(name))).toEqual(names.map(() => READY));
  const paid = names.map((name) => paidBy(signer, name));
  expect(Math.max(...paid) - Math.min(...paid)).toBeLessThanOrEqual(1);
});

test('schedules that come after a first step leave that run its whole quote', async () => {
  const signer = aSigner();
  signer.clock.advance(340 * DAY_MS);
  const early = applyMany(signer, 4, { schedule: MONTHLY }, 'early');
  for (const name of early) await signer.after(100, name);
  const late = applyMany(signer, 10, { schedule: MONTHLY }, 'late');
  await inRounds(signer, [...late, ...early]);

  expect([...early, ...late].filter((name) => signer.shown(name) !== READY)).toEqual([]);
  expect(early.map((name) => paidBy(signer, name))).toEqual(early.map(() => WHOLE / 10));
  expect(WHOLE - signer.masters.budget().left).toBeLessThanOrEqual(WHOLE / 2);
});

test.for([{}, { privacy: { budget: '10%' } }])('no question begins with budget that others need: %j', async (spec) => {
  const signer = aSigner();
  signer.masters.spentOutside = 0.65 * WHOLE;
  const names = applyMany(signer, 6, spec);
  for (const name of names) await signer.after(100, name);

  expect(names.map((name) => chargesOf(signer, name).length)).toEqual([1, 1, 1, 0, 0, 0]);
  expect(signer.task(names[3])!.status).toMatchObject({
    reason: 'BudgetHeldBack',
    message: expect.stringContaining('24% is held back until task/report-0, task/report-1, task/report-2 have'),
  });
  await inRounds(signer, names.slice(0, 3));
  expect(names.slice(0, 3).map((name) => signer.shown(name))).toEqual([READY, READY, READY]);
});

test.for(['stalls', 'is edited', 'is deleted'])(
  'a question that %s after its first step holds nothing',
  async (how) => {
    const signer = aSigner();
    signer.masters.spentOutside = 0.85 * WHOLE;
    await signer.ask({ ...SHORT, ...SUM }, 'first');
    expect(await signer.ask({ ...SHORT, ...SUM }, 'second')).toBe('Reconciling BudgetHeldBack');

    signer.masters.show(COMPLETED);
    signer.failures.set('sign step', new ScsError('TooFewPeople', 'The first step found nobody.'));
    if (how === 'is edited') signer.edit({ sql: 'SELECT 1' }, 'first');
    if (how === 'is deleted') signer.deleteTask('first');
    await signer.after(100, 'first');
    signer.failures.delete('sign step');
    await inRounds(signer, ['second']);
    expect(signer.shown('second')).toBe(READY);
  },
);

test("a new run does not take over the hold of last period's, which never ended", async () => {
  const signer = aSigner();
  await signer.ask({ ...SHORT, ...SUM, schedule: WEEKLY, privacy: { budget: '45%' } });
  signer.masters.show(COMPLETED);
  await signer.after(7 * DAY_MS);
  expect([signer.shown(), paidBy(signer, 'buyers')]).toEqual(['Reconciling ScheduleLimitReached', 0.09 * WHOLE]);
});

test("last period's run, which never ended, holds nothing while the next waits for budget", async () => {
  const signer = aSigner();
  await signer.ask({ ...SHORT, ...SUM, schedule: WEEKLY, privacy: { budget: '45%' } });
  signer.masters.show(COMPLETED);
  expect(await signer.after(7 * DAY_MS)).toBe('Reconciling ScheduleLimitReached');
  signer.masters.spentOutside = 0.3 * WHOLE;
  await signer.ask({ ...SHORT, privacy: { budget: '40%' } }, 'other');
  expect(signer.task('other')!.status).toMatchObject({ reason: 'Submitted' });
});

test.for([new TypeError('a bug'), new ApiError('Conflict', 409, 'The Task has changed.')])(
  'a new schedule whose quote fails with %s stops no other',
  async (error) => {
    const signer = aSigner();
    const quote = signer.masters.quote.bind(signer.masters);
    vi.spyOn(signer.masters, 'quote').mockImplementation((task, record) =>
      task.metadata.name === 'bad' ? Promise.reject(error) : quote(task, record),
    );
    signer.apply({ ...SHORT, schedule: WEEKLY }, 'bad');
    await inRounds(signer, applyMany(signer, 1, { schedule: WEEKLY }));
    expect(signer.shown('report-0')).toBe(READY);
  },
);

test('a stalled run whose room others have taken waits, and schedules keep to their half', async () => {
  const signer = aSigner();
  signer.clock.advance(340 * DAY_MS);
  await signer.ask({ ...SHORT, ...SUM, schedule: MONTHLY }, 'stalled');
  signer.masters.show(COMPLETED);
  signer.failures.set('sign step', new ScsError('PlanChanged', 'A Vault has left.'));
  await signer.after(100, 'stalled');
  signer.failures.delete('sign step');
  await inRounds(signer, applyMany(signer, 10, { schedule: MONTHLY }));
  await inRounds(signer, ['stalled']);
  expect(WHOLE - signer.masters.budget().left).toBeLessThanOrEqual(WHOLE / 2);
});

test('a schedule that anybody may have written takes no room', async () => {
  const signer = aSigner();
  const stranger = signer.apply({ ...SHORT, schedule: WEEKLY }, 'stranger');
  signer.cluster.put({ ...stranger, metadata: { ...stranger.metadata, creationTimestamp: '2029-01-01T00:00:00Z' } });
  await signer.ask({ ...SHORT, schedule: WEEKLY });
  expect(signer.task()!.status!.share!.perRun).toBe('0.943%');
});

/** Below this part of the budget, each question's answer is all noise. */
const drownBelow = ({ masters }: TestSigner, part: number): void => {
  const quote = masters.quote.bind(masters);
  vi.spyOn(masters, 'quote').mockImplementation(async (task, record) => {
    const quoted = await quote(task, record);
    return { ...quoted, isAllNoise: quoted.microRho < part * WHOLE };
  });
};

test('schedules whose share buys only noise pay nothing, and leave their room to the others', async () => {
  const signer = aSigner();
  drownBelow(signer, 0.002);
  const names = applyMany(signer, 10, { schedule: WEEKLY });
  await inRounds(signer, names);

  const answered = names.filter((name) => signer.shown(name) === READY);
  const refused = names.filter((name) => signer.shown(name) === 'Stalled AccuracyUnreachable');
  // Half of the budget lasts four reports for 53 runs of 0.2 %.
  expect([answered.length, refused.length]).toEqual([4, 6]);
  for (const name of answered) expect(paidBy(signer, name)).toBeGreaterThanOrEqual(0.002 * WHOLE);
  expect(refused.flatMap((name) => chargesOf(signer, name))).toEqual([]);
  expect(signer.task(refused[0])!.status!.message).toMatch(/^Its share is 0\.1\d*% .* remove spec.schedule from other/);

  signer.deleteTask(answered[0]);
  await signer.after(100, answered[0]);
  await inRounds(signer, [refused[0]!]);
  expect(signer.shown(refused[0])).toBe(READY);
});

test.for([{}, { schedule: WEEKLY, privacy: { budget: '0.1%' } }])(
  'a budget that no share has lowered is paid, however noisy: %j',
  async (spec) => {
    const signer = aSigner();
    drownBelow(signer, 1);
    await inRounds(signer, applyMany(signer, 1, spec));
    expect(signer.shown('report-0')).toBe(READY);
  },
);
