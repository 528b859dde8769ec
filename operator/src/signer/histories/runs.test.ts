/** Edits, retries, schedules and the default limits, each in a short history. */
import { describe, expect, test, vi } from 'vitest';
import { ScsError } from '@scs/client/core';
import { DAY_MS } from '@scs/protocol/core';
import { Delay } from '../applied-task.ts';
import { generationsAt, inForceSinceMs } from '../policy.ts';
import { microRhoOf } from '../spending/ledger.ts';
import { COMPLETED, OUTAGE, PROVISIONAL, REJECTED, RUNNING, WHOLE, type FakeMasters } from '../testing/fake-masters.ts';
import { BINDING, SHORT, SUM, TestSigner } from '../testing/test-signer.ts';

const READY = 'Ready Answered';
const WAITING = 'Reconciling Submitted';
const HOUR_MS = 3_600_000;
/** The signer starts on Tuesday, 1 January 2030. */
const WEEKLY = { ...SHORT, schedule: '0 6 * * 1' };

const aSigner = (firstStatus = COMPLETED, variables = {}): TestSigner => {
  const signer = new TestSigner({ SCS_MAX_EPSILON_PER_DAY: undefined, SCS_MAX_FEE_PER_DAY: '999', ...variables });
  signer.masters.firstStatus = firstStatus;
  return signer;
};
const source = (signer: TestSigner): string | undefined => signer.answer('buyers', 'task');

describe('an edit', () => {
  test('keeps the last answer until the new one is there, and its rollback is free', async () => {
    const signer = aSigner();
    await signer.ask();
    const [first, uid] = [source(signer), signer.secret()?.metadata.uid];
    signer.masters.firstStatus = RUNNING;
    signer.edit({ usage: 'marketing' });
    expect([await signer.after(HOUR_MS), source(signer)]).toEqual([WAITING, first]);
    signer.edit({ usage: undefined });
    expect([await signer.after(), source(signer)]).toEqual([READY, first]);
    signer.masters.show(COMPLETED);
    signer.edit({ usage: 'marketing' });
    expect([await signer.after(), signer.masters.paid.size]).toEqual([READY, 2]);
    expect(signer.task()?.status?.budget).toEqual({ used: '12.5%', left: '75%' });
    const annotations = {
      'scp.symphony.foundation/generation': '4',
      'scp.symphony.foundation/asked-at': '2030-01-01T01:01:00Z',
    };
    expect(signer.secret()?.metadata).toMatchObject({ uid, annotations });
  });

  test.each([
    ['after', READY],
    ['before', 'Stalled EditorUnknown'],
  ])('%s the signer saw a new policy, and while it was down, gives %s', async (order, shown) => {
    const signer = aSigner();
    await signer.ask();
    signer.install(BINDING);
    expect(await generationsAt(signer.context, await inForceSinceMs(signer.context))).toBeUndefined();
    if (order === 'before') signer.edit(SUM);
    signer.clock.advance(5_000);
    await generationsAt(signer.context, await inForceSinceMs(signer.context));
    if (order === 'after') signer.edit(SUM);
    signer.restart();
    expect([await signer.after(DAY_MS), signer.masters.paid.size]).toEqual([shown, order === 'after' ? 3 : 1]);
    signer.edit({ maxFee: '11' });
    expect([await signer.after(), signer.masters.paid.size]).toEqual([READY, 3]);
  });

  test.each([{ sql: `\n ${SUM.sql}\n` }, { maxFee: '11' }, { maxFee: undefined }])(
    'to %j pays nothing',
    async (change) => {
      const signer = aSigner();
      await signer.ask(SUM);
      const first = source(signer);
      signer.edit(change);
      expect([await signer.after(), source(signer), signer.masters.paid.size]).toEqual([READY, first, 2]);
    },
  );

  test("of maxFee frees no part of the day's limit", async () => {
    const signer = aSigner(COMPLETED, { SCS_MAX_FEE_PER_DAY: '25' });
    await signer.ask({ maxFee: '20' });
    signer.edit({ maxFee: '1' });
    expect([await signer.after(), await signer.ask({}, 'other')]).toEqual([READY, 'Reconciling DailyLimitReached']);
  });
});

describe('a failed step', () => {
  test('is tried again with pauses that grow to an hour, and leaves no tries behind', async () => {
    const signer = aSigner(RUNNING);
    await signer.ask(SUM);
    signer.masters.show(COMPLETED);
    await signer.reconcile();
    for (const minutes of [0.5, 1, 2, 4, 8, 16, 32, ...Array.from({ length: 20 }, () => 60)]) {
      signer.masters.fail();
      await signer.reconcile();
      signer.restart();
      expect([await signer.after(minutes * 60_000 - 1), await signer.after(1)]).toEqual([
        'Reconciling Retrying',
        WAITING,
      ]);
    }
    signer.masters.fail();
    await signer.reconcile();
    expect(signer.masters.tasks.size).toBe(2);
    signer.masters.firstStatus = COMPLETED;
    expect([await signer.after(HOUR_MS), signer.masters.budget().left]).toEqual([READY, WHOLE - 125_000]);
  });

  test.each<[string, (masters: FakeMasters, isOn: boolean) => unknown, string]>([
    [
      'a Vault is away',
      (masters, isOn) => (masters.obstacle = isOn ? new Delay('Retrying', 'Away.') : undefined),
      'Reconciling Retrying',
    ],
    ['the budget is spent', (masters, isOn) => (masters.spentOutside = isOn ? WHOLE : 0), 'Stalled BudgetExhausted'],
  ])('is not signed again while the masters show that %s', async (_, turn, shown) => {
    const signer = aSigner(RUNNING);
    await signer.ask();
    signer.masters.fail();
    turn(signer.masters, true);
    await signer.reconcile();
    expect([await signer.after(DAY_MS), signer.masters.signatures]).toEqual([shown, 1]);
    turn(signer.masters, false);
    expect(await signer.after()).toBe(WAITING);
  });

  test("that needs a person stalls, is tried again, and keeps nobody from the day's limit", async () => {
    const signer = aSigner(RUNNING, { SCS_MAX_FEE_PER_DAY: '25' });
    await signer.ask({ maxFee: '20' });
    signer.masters.fail({ ...OUTAGE, reason: 'EscrowInsufficient', isPassing: false });
    expect([await signer.after(), await signer.reconcile()]).toEqual([
      'Stalled EscrowInsufficient',
      { requeueAfterMs: 2000 },
    ]);
    signer.masters.firstStatus = COMPLETED;
    expect([await signer.ask({ maxFee: '5.5' }, 'other'), await signer.after(DAY_MS)]).toEqual([READY, READY]);
  });

  test.each<[string, (signer: TestSigner) => void, number]>([
    ['has no certificate', ({ masters }) => masters.show(REJECTED), 1],
    ['cost something', ({ masters }) => masters.fail({ ...OUTAGE, isFree: false }), 1],
    ['was declined', ({ masters }) => masters.fail({ ...OUTAGE, isPassing: false, mayPass: false }), 2],
  ])('stalls if it %s', async (_, fail, signedInTheEnd) => {
    const signer = aSigner(RUNNING);
    await signer.ask();
    fail(signer);
    await signer.reconcile();
    expect(await signer.after(DAY_MS)).toMatch(/^Stalled/);
    signer.edit({ maxFee: '11' });
    await signer.reconcile();
    expect(signer.masters.paid.size).toBe(signedInTheEnd);
  });
});

describe('a schedule', () => {
  test('asks once in a period of UTC, makes up none, and keeps its runs', async () => {
    vi.stubEnv('TZ', 'Asia/Tokyo');
    const signer = aSigner();
    const { masters } = signer;
    await signer.ask(WEEKLY);
    vi.unstubAllEnvs();
    expect(signer.task()?.status?.signer?.nextRunAt).toBe('2030-01-07T06:00:00Z');
    await signer.after(Date.parse('2030-01-07T05:59:59Z') - signer.clock.now());
    expect([await signer.reconcile(), masters.paid.size]).toEqual([{ requeueAfterMs: 1000 }, 1]);
    expect([await signer.after(1000), masters.paid.size]).toEqual([READY, 2]);
    expect([await signer.after(30 * DAY_MS), await signer.after(), masters.paid.size]).toEqual([READY, READY, 3]);
    expect(masters.tasks.size).toBe(3);
    signer.deleteTask();
    await signer.reconcile();
    expect([await signer.ask(WEEKLY), masters.paid.size]).toEqual([READY, 3]);
    await signer.after(365 * DAY_MS);
    expect([masters.paid.size, masters.tasks.size]).toEqual([4, 4]);
  });

  describe('whose run begins a minute before its next time', () => {
    const straddling = async (spec: object): Promise<TestSigner> => {
      const signer = aSigner(RUNNING);
      signer.clock.advance(Date.parse('2030-01-07T05:59:00Z') - signer.clock.now());
      await signer.ask({ ...WEEKLY, ...spec });
      await signer.after(120_000);
      signer.masters.firstStatus = COMPLETED;
      return signer;
    };
    const asked = ({ masters }: TestSigner): string =>
      masters.admitted.map(({ step }) => step.name.split('-').slice(-2).join(' ')).join(', ');

    test.each<[string, object, (masters: FakeMasters) => void, string]>([
      ['answers', {}, (masters) => masters.show(COMPLETED), '1 answer, 2 answer'],
      ['finds its bounds', SUM, (masters) => masters.show(COMPLETED), '1 bounds, 1 answer, 2 bounds, 2 answer'],
      ['fails for free', SUM, (masters) => masters.fail(), '1 bounds, 2 bounds, 2 answer'],
    ])('and %s after it, asks once for the new period', async (_, spec, end, steps) => {
      const signer = await straddling(spec);
      end(signer.masters);
      await signer.reconcile();
      signer.restart();
      expect([await signer.after(), await signer.after(DAY_MS), asked(signer)]).toEqual([READY, READY, steps]);
      expect(signer.task()?.status?.signer?.nextRunAt).toBe('2030-01-14T06:00:00Z');
    });

    test('and finds its bounds after the renewal, gives way to the new runs', async () => {
      const signer = aSigner(RUNNING);
      const { masters, clock } = signer;
      clock.advance(Date.parse('2030-12-31T23:59:00Z') - clock.now());
      await signer.ask({ ...SHORT, ...SUM, schedule: '@monthly' });
      const before = masters.admitted.length;
      masters.firstStatus = COMPLETED;
      masters.show(COMPLETED);
      expect(await signer.after(120_000)).toBe(READY);
      for (let month = 1; month < 12; month++) expect(await signer.after(31 * DAY_MS)).toBe(READY);
      const steps = masters.admitted.slice(before).map(({ step }) => step);
      const answers = steps.filter((step) => step.answers).map(({ microRho }) => microRho);
      expect([answers.length, new Set(answers).size]).toEqual([12, 1]);
      expect(microRhoOf(steps)).toBeLessThanOrEqual(WHOLE / 2);
    });
  });

  test('keeps every Task that was paid for, and no record of it', async () => {
    const signer = aSigner();
    const { masters } = signer;
    await signer.ask({ ...WEEKLY, ...SUM });
    for (const isFree of [false, true]) {
      masters.firstStatus = RUNNING;
      await signer.after(7 * DAY_MS);
      masters.fail({ ...OUTAGE, isFree });
      await signer.reconcile();
    }
    const free = masters.admitted.at(-1)!.step.name;
    masters.firstStatus = COMPLETED;
    for (let month = 0; month < 14; month++) await signer.after(31 * DAY_MS);
    expect([...masters.tasks.keys()]).toEqual([...masters.paid.values()].filter((name) => name !== free));
    expect(await signer.context.records.all()).toMatchObject([{ superseded: [] }]);
  });

  describe('with a lifetime', () => {
    const lasting = (days: number) => ({ ...WEEKLY, ttlSecondsAfterFinished: (days * DAY_MS) / 1000 });

    test.each([
      [0, 1],
      [20, 3],
      [365, 6],
    ])('of %i days keeps %i of six runs, and itself', async (days, kept) => {
      const signer = aSigner();
      const { masters } = signer;
      await signer.ask(WEEKLY);
      for (let week = 0; week < 4; week++) await signer.after(7 * DAY_MS);
      expect([await signer.ask(lasting(days)), masters.paid.size]).toEqual([READY, 5]);
      expect(await signer.after(7 * DAY_MS)).toBe(READY);
      expect([...masters.tasks.keys()]).toEqual([...masters.paid.values()].slice(-kept));
    });

    test('keeps a run until it is settled, whatever one master shows', async () => {
      const signer = aSigner(PROVISIONAL);
      const { masters } = signer;
      await signer.ask(lasting(0));
      const first = source(signer)!;
      masters.firstStatus = COMPLETED;
      masters.lies.set(first, COMPLETED);
      for (let week = 0; week < 3; week++) await signer.after(7 * DAY_MS);
      expect([...masters.tasks.keys()]).toEqual([first, source(signer)]);
      masters.show(COMPLETED);
      await signer.after(7 * DAY_MS);
      expect([...masters.tasks.keys()]).toEqual([source(signer)]);
    });

    test('keeps the last good answer until the next is final', async () => {
      const signer = aSigner();
      await signer.ask({ ...lasting(0), ...SUM });
      const first = source(signer);
      signer.masters.firstStatus = PROVISIONAL;
      await signer.after(7 * DAY_MS);
      expect([...signer.masters.tasks.keys()]).toEqual([first, expect.stringMatching(/2-bounds$/), source(signer)]);
    });
  });

  test.each(['AnswerUnprintable', 'ResultUnverified', 'NoResult'] as const)(
    'goes on after a run with %s',
    async (code) => {
      const signer = aSigner();
      signer.failures.set('answer step', new ScsError(code, 'Only this run.'));
      expect(await signer.ask(WEEKLY)).toContain(code);
      await signer.after(7 * DAY_MS);
      expect(signer.masters.paid.size).toBe(2);
      signer.failures.delete('answer step');
      expect(await signer.after()).toBe(READY);
    },
  );

  test.each<[string, (signer: TestSigner) => unknown, string]>([
    ['runs', () => undefined, 'Submitted'],
    ['waits for a retry', ({ masters }) => masters.fail(), 'Retrying'],
    ['has failed at a cost', ({ masters }) => masters.fail({ ...OUTAGE, isFree: false }), 'QuorumUnreachable'],
    [
      'stalls after its bounds',
      ({ masters, failures }) => {
        masters.show({ ...COMPLETED, fee: { maximum: '1', locked: '0', charged: '1' } });
        failures.set('sign step', new ScsError('AccuracyUnreachable', 'Too few.'));
      },
      'AccuracyUnreachable',
    ],
  ])('shows fee, budget, share and next run while it %s, and advises no edit', async (_, change, reason) => {
    const signer = aSigner(RUNNING);
    await signer.ask({ ...WEEKLY, ...SUM });
    change(signer);
    await signer.reconcile();
    const isFree = reason === 'Retrying';
    expect(signer.task()?.status).toMatchObject({
      reason,
      message: expect.not.stringContaining('edit'),
      fee: { maximum: '2', ...(reason === 'AccuracyUnreachable' && { charged: '1' }) },
      budget: isFree ? { used: '0%', left: '100%' } : { used: '0.189%', left: '99.8%' },
      share: { perRun: '0.943%' },
      signer: { nextRunAt: isFree ? '2030-01-01T00:01:30Z' : '2030-01-07T06:00:00Z' },
    });
  });

  test('stays Ready while a run is under way, and goes back to its last good answer', async () => {
    const signer = aSigner();
    await signer.ask(WEEKLY);
    const first = source(signer);
    signer.masters.firstStatus = RUNNING;
    expect([await signer.after(7 * DAY_MS), source(signer)]).toEqual([READY, first]);
    signer.masters.fail();
    expect([await signer.after(), source(signer)]).toEqual(['Reconciling Retrying', first]);
    signer.masters.firstStatus = PROVISIONAL;
    expect([await signer.after(30_000), signer.answer()]).toEqual([READY, 'awaiting_settlement']);
    signer.masters.fail({ ...OUTAGE, reason: 'ChallengeConfirmed', isFree: false });
    expect([await signer.after(), source(signer)]).toEqual(['Stalled ChallengeConfirmed', first]);
    expect(await signer.after(7 * DAY_MS)).toBe(READY);
  });

  test.each([
    [60_000, READY],
    [DAY_MS, WAITING],
  ])('whose answer is %i ms old when the next run begins shows %s', async (ageMs, shown) => {
    const signer = aSigner(RUNNING);
    await signer.ask({ schedule: '* * * * *' });
    signer.masters.show(COMPLETED);
    expect([await signer.after(ageMs), signer.answer(), signer.masters.paid.size]).toEqual([shown, 'completed', 2]);
  });

  test.each(['61 * * * *', '0 0 30 2 *'])('"%s" pays nothing', async (schedule) => {
    const signer = aSigner();
    expect([await signer.ask({ schedule }), signer.masters.signatures]).toEqual(['Stalled ScheduleInvalid', 0]);
  });
});

test.each([
  ['a tenth each', SHORT, undefined, 3],
  ['half each', { privacy: { epsilon: '1' } }, undefined, 1],
  ["an eighth each, under a user's limit", {}, '1', 4],
  ["the least charge, under a user's limit", { privacy: { epsilon: '0.001' } }, '0.02', 10],
])('a runaway pipeline that takes %s is slowed', async (_, spec, limit, answered) => {
  const signer = aSigner(COMPLETED, { SCS_MAX_EPSILON_PER_DAY: limit });
  for (let index = 0; index < 12; index++) await signer.ask(spec, `q${index}`);
  expect([await signer.after(0, 'q11'), signer.masters.paid.size]).toEqual(['Reconciling DailyLimitReached', answered]);
  expect(signer.requests).not.toContain('sign step');
  expect(signer.task('q11')?.status?.message).toContain('until 2030-01-02T00:01:00Z');
  expect(await signer.after(DAY_MS, 'q11')).toBe(READY);
});

test('a default budget is lowered to the limit for a Task', async () => {
  const signer = aSigner(COMPLETED, { SCS_MAX_EPSILON_PER_TASK: '0.3' });
  expect([await signer.ask({ ...SHORT, ...SUM }), signer.task()?.status?.budget?.used]).toEqual([READY, '4.5%']);
});
