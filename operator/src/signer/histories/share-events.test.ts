/** A schedule's share and its due run, after two ordinary events. */
import { describe, expect, test } from 'vitest';
import { ScsError } from '@scs/client/core';
import { DAY_MS } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { budgetUnder, withAwaited } from '../masters/budget.ts';
import { COMPLETED, WHOLE } from '../testing/fake-masters.ts';
import { anAppliedTask, SHORT, TestSigner } from '../testing/test-signer.ts';

const READY = 'Ready Answered';
const HOUR_MS = 3_600_000;
/** From Tuesday, 1 January 2030, it has 53 runs, so half of the budget gives each 0.943 %. */
const WEEKLY = { ...SHORT, schedule: '0 6 * * 1' };

const aSigner = (): TestSigner => {
  const signer = new TestSigner({ SCS_MAX_EPSILON_PER_DAY: '99', SCS_MAX_FEE_PER_DAY: '999' });
  signer.masters.firstStatus = COMPLETED;
  return signer;
};
const shareOf = (signer: TestSigner) => signer.task()!.status!.share;
const at = (signer: TestSigner, time: string): Promise<string> => signer.after(Date.parse(time) - signer.clock.now());

describe('a slip in an edit, and its rollback', () => {
  test.each([
    ['the SQL', { sql: 'SELECT cuont(*)' }],
    ['the time zone', { timeZone: 'Europe/Berln' }],
    ['the schedule', { schedule: '61 6 * * 1' }],
    ['the SQL and the schedule', { sql: 'SELECT cuont(*)', schedule: '61 6 * * 1' }],
  ])('in %s leave the share to no waiting question', async (_, slip) => {
    const signer = aSigner();
    const { masters } = signer;
    await signer.ask(WEEKLY);
    const { spec } = signer.task()!;
    masters.spentOutside = 0.45 * WHOLE;
    expect(await signer.ask(SHORT, 'waiting')).toBe('Reconciling BudgetHeldBack');
    const quote = masters.quote.bind(masters);
    masters.quote = (task, record) =>
      String(task.spec['sql']).includes('cuont') ? Promise.reject(new ScsError('SqlInvalid', '')) : quote(task, record);
    signer.edit(slip);
    expect([await signer.after(), signer.task()?.status?.signer?.nextRunAt]).toEqual([
      expect.stringMatching(/^Stalled/),
      'schedule' in slip || 'timeZone' in slip ? undefined : '2030-01-07T06:00:00Z',
    ]);
    expect(await signer.after(60_000, 'waiting')).toBe('Reconciling BudgetHeldBack');
    signer.edit({ ...spec, timeZone: undefined });
    expect([await signer.after(), shareOf(signer)?.perRun, masters.paid.size]).toEqual([READY, '0.943%', 1]);
  });

  test('lose no run that came due in between', async () => {
    const signer = aSigner();
    await signer.ask(WEEKLY);
    signer.edit({ timeZone: 'Europe/Berln' });
    expect(await at(signer, '2030-01-07T05:50Z')).toBe('Stalled ScheduleInvalid');
    signer.edit({ timeZone: undefined });
    expect([await at(signer, '2030-01-07T06:10Z'), signer.masters.paid.size]).toEqual([READY, 2]);
  });
});

test('a signer that moves to another namespace of Tasks holds nothing back for the old one', async () => {
  const signer = aSigner();
  await signer.ask(WEEKLY, 'old');
  const { config } = signer.context;
  signer.context = { ...signer.context, config: { ...config, taskNamespace: 'reports' } };
  signer.restart();
  signer.cluster.put({ ...anAppliedTask(WEEKLY), metadata: { name: 'buyers', namespace: 'reports' } });
  // The old namespace's run has taken one of the 53 parts, and the rest pays 53 runs.
  expect([await signer.after(), shareOf(signer)?.perRun]).toEqual([READY, '0.925%']);
});

test("a share outlasts its Secret, after other questions have taken the budget's other half", async () => {
  const signer = aSigner();
  await signer.ask(WEEKLY);
  signer.masters.spentOutside = WHOLE / 2;
  signer.cluster.remove('Secret', 'scs-schedule-shares');
  signer.restart();
  expect([await signer.after(), shareOf(signer)?.perRun]).toEqual([READY, '0.943%']);
});

const policyWith = (schedule: 'carryOver' | undefined): Policy => {
  const { policy } = aGenesis();
  const yearlyLimit = { epsilon: 5_000_000n, shares: { analytics: 10_000 }, ...(schedule && { schedule }) };
  return { ...policy, epoch: { ...policy.epoch, lengthMs: DAY_MS }, privacy: { ...policy.privacy, yearlyLimit } };
};

/** Lets the masters hand out `WHOLE` in each quarter of 2030. A vote changes the returned terms. */
const withCalendar = ({ masters, clock }: TestSigner, schedule: 'carryOver' | undefined) => {
  const terms = { schedule, perQuarter: WHOLE };
  const quarterOf = (timeMs: number): number => Math.floor(new Date(timeMs).getUTCMonth() / 3);
  masters.budget = () => {
    const quarter = quarterOf(clock.now());
    const steps = masters.admitted.map(({ step }) => step);
    const counted = steps.filter(({ signedAtMs }) => terms.schedule || quarterOf(signedAtMs) === quarter);
    const spent = counted.reduce((sum, { microRho }) => sum + microRho!, masters.spentOutside);
    const [whole, given] = terms.schedule ? [4, quarter + 1] : [1, 1];
    const amounts = { usage: 'analytics', whole: whole * terms.perQuarter, left: given * terms.perQuarter - spent };
    return budgetUnder(policyWith(terms.schedule), amounts, clock.now());
  };
  return terms;
};

describe('under carryOver', () => {
  test("a step that was never sent hides no later quarter's budget", async () => {
    const signer = aSigner();
    withCalendar(signer, 'carryOver');
    await signer.ask(WEEKLY);
    signer.failures.set('send step', new ScsError('ClusterUnreachable', 'No answer.'));
    await signer.ask({ ...SHORT, privacy: { budget: '2%' } }, 'unsent');
    signer.failures.delete('send step');
    signer.deleteTask('unsent');
    await signer.reconcile('unsent');
    await at(signer, '2030-10-07T06:00Z');
    expect(await signer.ask({ ...SHORT, privacy: { budget: '12%' } }, 'late')).toBe(READY);
  });

  test("a run that a move brings before a quarter's start is not blamed on the plugin", async () => {
    const signer = aSigner();
    withCalendar(signer, 'carryOver');
    // The second quarter begins on a Monday, at 09:00 in Tokyo.
    await signer.ask({ ...SHORT, schedule: '0 9 * * 1', timeZone: 'Asia/Tokyo' });
    // The first quarter's 13 runs take 12.3 % of the year's budget, and it brings 25 %.
    for (const name of ['a', 'b', 'c', 'd'])
      expect(await signer.ask({ ...SHORT, privacy: { budget: '3.1%' } }, name)).toBe(READY);
    signer.edit({ schedule: '0 8 * * 1' });
    await signer.after(HOUR_MS);
    expect(shareOf(signer)?.warning).toMatch(/^Its share counts on budget that comes later .* 2030-03-31T23:00:00Z on/);
    signer.edit({ schedule: '0 9 * * 1' });
    expect([await signer.after(), shareOf(signer)?.warning]).toEqual([READY, undefined]);
    signer.masters.spentOutside = 0.1 * WHOLE;
    await signer.after(HOUR_MS);
    expect(shareOf(signer)?.warning).toContain("the plugin's");
  });
});

describe('after a vote', () => {
  test('that halves the budget, schedules get half of the new one', async () => {
    const signer = aSigner();
    const terms = withCalendar(signer, undefined);
    await signer.ask(WEEKLY);
    terms.perQuarter = WHOLE / 2;
    await signer.after(HOUR_MS);
    // The first of 13 runs has taken 7.69 % of the new budget. Twelve share the rest of its half.
    expect(shareOf(signer)?.perRun).toBe('3.53%');
  });

  test("for carryOver, the year's half is spread over the year", async () => {
    const signer = aSigner();
    const terms = withCalendar(signer, undefined);
    await signer.ask(WEEKLY);
    terms.schedule = 'carryOver';
    await signer.after(HOUR_MS);
    // The first run has taken 0.96 % of the year's budget, and 52 runs get half of the rest.
    expect(shareOf(signer)).toEqual({ perRun: '0.952%', renewsAt: '2031-01-01T00:00:00Z' });
  });

  test("against carryOver, the last quarter's runs get its half", async () => {
    const signer = aSigner();
    const terms = withCalendar(signer, 'carryOver');
    await signer.ask(WEEKLY);
    await at(signer, '2030-01-07T06:00Z');
    for (let week = 0; week < 38; week++) await signer.after(7 * DAY_MS);
    await at(signer, '2030-10-02T00:00Z');
    terms.schedule = undefined;
    await signer.after(HOUR_MS);
    // It has 13 Mondays.
    const share = { perRun: '3.85%', renewsAt: '2031-01-01T00:00:00Z' };
    for (let week = 0; week < 4; week++)
      expect([await signer.after(7 * DAY_MS), shareOf(signer)]).toEqual([READY, share]);
  });
});

test('a renewal that an outage has delayed for a week is still awaited', async () => {
  const [policy, nowMs] = [policyWith(undefined), Date.UTC(2030, 3, 8)];
  const budget = budgetUnder(policy, { usage: 'analytics', whole: 1000, left: 30 }, nowMs);
  expect(
    await withAwaited(budget, policy, nowMs, async () => ({ number: 0, start: Date.UTC(2030, 2, 31) })),
  ).toMatchObject({ awaited: 970 });
});
