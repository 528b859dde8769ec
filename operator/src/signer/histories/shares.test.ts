/** A schedule's share beside other questions, each in a short history. The budget is renewed each January. */
import { expect, test } from 'vitest';
import { ScsError } from '@scs/client/core';
import { DAY_MS } from '@scs/protocol/core';
import { COMPLETED, RUNNING, WHOLE } from '../testing/fake-masters.ts';
import { SHORT, TestSigner } from '../testing/test-signer.ts';

const READY = 'Ready Answered';
const WEEK_MS = 7 * DAY_MS;
/** From Tuesday, 1 January 2030, it has 53 runs, so half of the budget gives each 0.943 %. */
const WEEKLY = { ...SHORT, schedule: '0 6 * * 1' };

const aSigner = (variables = {}): TestSigner => {
  const signer = new TestSigner({ SCS_MAX_EPSILON_PER_DAY: undefined, SCS_MAX_FEE_PER_DAY: '999', ...variables });
  signer.masters.firstStatus = COMPLETED;
  return signer;
};
const statusOf = (signer: TestSigner, name = 'buyers') => signer.task(name)!.status!;
const withPercent = (signer: TestSigner, scheduledPercent: number): void => {
  const { config } = signer.context;
  signer.context = { ...signer.context, config: { ...config, limits: { ...config.limits, scheduledPercent } } };
  signer.restart();
};

test('other questions wait before they take the share, and every run is as precise as the first', async () => {
  const signer = aSigner();
  await signer.ask(WEEKLY);
  const shown: string[] = [];
  for (let week = 0; week < 52; week++) {
    if (week < 7) shown.push(await signer.ask(SHORT, `q${week}`));
    expect([await signer.after(WEEK_MS), statusOf(signer).budget?.used]).toEqual([READY, '0.943%']);
  }
  expect(shown.join()).toBe(`${`${READY},`.repeat(5)}Reconciling BudgetHeldBack,Reconciling BudgetHeldBack`);
  expect(statusOf(signer, 'q5').message).toMatch(
    /held back for the schedules of task\/buyers. It waits until 2031-01-01/,
  );
  expect(await signer.after(2 * DAY_MS, 'q5')).toBe(READY);
});

test('a question that is first after the renewal leaves the share alone', async () => {
  const signer = aSigner({ SCS_MAX_EPSILON_PER_TASK: '2' });
  await signer.ask(WEEKLY);
  signer.clock.advance(366 * DAY_MS);
  expect(await signer.ask({ ...SHORT, privacy: { budget: '60%' } }, 'large')).toBe('Reconciling BudgetHeldBack');
});

test('questions that the masters do not show yet count', async () => {
  const signer = aSigner({ SCS_MAX_EPSILON_PER_DAY: '9' });
  await signer.ask(WEEKLY);
  const stale = signer.masters.budget();
  signer.masters.budget = () => stale;
  for (let index = 0; index < 7; index++) await signer.ask(SHORT, `q${index}`);
  expect(signer.masters.paid.size).toBe(1 + 5);
});

test.each([
  [undefined, READY],
  ['0.78', 'Reconciling DailyLimitReached'],
])("with the day's limit %s, a run after three default questions is %s", async (limit, shown) => {
  const signer = aSigner({ SCS_MAX_EPSILON_PER_DAY: limit });
  await signer.ask(WEEKLY);
  signer.clock.advance(WEEK_MS);
  for (const name of ['a', 'b', 'c']) expect(await signer.ask(SHORT, name)).toBe(READY);
  expect(await signer.after()).toBe(shown);
});

test('a slip in a new schedule halves a running share once, which says so and gets it back', async () => {
  const signer = aSigner();
  await signer.ask(WEEKLY);
  await signer.ask({ ...SHORT, schedule: '* 6 * * 1' }, 'slip');
  const warning = 'Its share was lowered from 0.943% to 0.472%, to make room for task/slip.';
  expect([await signer.after(), statusOf(signer).share]).toMatchObject([READY, { perRun: '0.472%', warning }]);
  expect([statusOf(signer).message, signer.events.at(-1)]).toMatchObject([
    expect.stringContaining(warning),
    { type: 'Warning', reason: 'ShareAtRisk', note: warning },
  ]);
  signer.deleteTask('slip');
  await signer.reconcile('slip');
  await signer.after(1_800_000);
  expect(statusOf(signer).share).toEqual({ perRun: '0.943%', renewsAt: '2031-01-01T00:00:00Z' });
});

test('a new schedule lowers no other if there is room, or if it cannot be planned', async () => {
  const signer = aSigner();
  await signer.ask({ ...WEEKLY, privacy: { budget: '0.5%' } }, 'named');
  await signer.ask(WEEKLY);
  signer.failures.set('sign step', new ScsError('AccuracyUnreachable', 'Too few.'));
  await signer.ask(WEEKLY, 'hopeless');
  for (const name of ['named', 'buyers', 'hopeless']) await signer.after(DAY_MS, name);
  expect(['named', 'buyers', 'hopeless'].map((name) => statusOf(signer, name).share?.perRun)).toEqual([
    '0.5%',
    '0.443%',
    undefined,
  ]);
});

test('an edited report keeps its room after other questions have taken theirs', async () => {
  const signer = aSigner();
  await signer.ask(WEEKLY);
  signer.masters.spentOutside = WHOLE / 2;
  signer.edit({ sql: 'count(other)' });
  expect([await signer.after(DAY_MS), statusOf(signer).share?.perRun]).toEqual([READY, '0.925%']);
});

test.each<[string, (signer: TestSigner) => unknown]>([
  ['a lower budget', (signer) => signer.edit({ privacy: { budget: '0.5%' } })],
  ['a higher limit', (signer) => withPercent(signer, 100)],
])('a schedule that cannot last names the date at once, and %s helps', async (_, follow) => {
  const signer = aSigner();
  expect(await signer.ask({ ...WEEKLY, privacy: { budget: '1.5%' } })).toBe(READY);
  // Half of the budget pays 33 runs, the last on the 32nd Monday.
  expect(statusOf(signer).share?.endsAt).toBe('2030-08-19T06:00:00Z');
  expect(signer.events.filter(({ note }) => note.includes('does not last'))).toMatchObject([{ reason: 'ShareAtRisk' }]);
  expect(statusOf(signer).message).toMatch(
    /no run is paid from 2030-08-19T06:00:00Z .* Lower spec.privacy.budget, or raise/,
  );
  follow(signer);
  expect([await signer.after(), statusOf(signer).share?.warning]).toEqual([READY, undefined]);
});

test('a schedule stops on the date that it has named, and goes on after the renewal', async () => {
  const signer = aSigner();
  await signer.ask({ schedule: '@daily' });
  expect(statusOf(signer).share?.endsAt).toBe('2030-01-05T00:00:00Z');
  for (let day = 0; day < 6; day++) await signer.after(DAY_MS);
  expect([signer.shown(), signer.masters.paid.size]).toEqual(['Reconciling ScheduleLimitReached', 4]);
  expect(await signer.after(360 * DAY_MS)).toBe(READY);
});

test.each<[string, (signer: TestSigner) => unknown]>([
  ['remove spec.schedule from another Task', (signer) => signer.edit({ schedule: undefined }, 'large')],
  ['raise limits.scheduledPercent', (signer) => withPercent(signer, 60)],
])('a schedule without room runs once you %s', async (advice, follow) => {
  const signer = aSigner();
  await signer.ask({ ...SHORT, privacy: { budget: '25%' }, schedule: '0 0 1 7 *' }, 'large');
  expect([await signer.ask(WEEKLY), statusOf(signer).message]).toEqual([
    'Reconciling ScheduleLimitReached',
    expect.stringContaining(advice),
  ]);
  follow(signer);
  expect([await signer.after(0, 'large'), await signer.after()]).toEqual([READY, READY]);
});

test('a schedule that has ended beside another is told only its own part of the rest', async () => {
  const signer = aSigner();
  for (const name of ['other', 'buyers']) await signer.ask({ ...WEEKLY, privacy: { budget: '12%' } }, name);
  await signer.after(WEEK_MS, 'other');
  expect([await signer.after(), signer.masters.paid.size]).toEqual(['Reconciling ScheduleLimitReached', 3]);
  expect(statusOf(signer).message).toMatch(/takes 12% .* schedules have 7% left for it/);
});

test('a question that names its epsilon is told one that fits', async () => {
  const signer = aSigner();
  await signer.ask(WEEKLY);
  signer.masters.spentOutside = 0.4 * WHOLE;
  await signer.ask({}, 'single');
  const [, epsilon] = /set spec.privacy.epsilon to (\S+) or less/.exec(statusOf(signer, 'single').message!)!;
  signer.edit({ privacy: { epsilon } }, 'single');
  expect(await signer.after(0, 'single')).toBe(READY);
});

test('a share that the plugin has spent says so before a run is lost, and its runs stay as precise', async () => {
  const signer = aSigner();
  await signer.ask(WEEKLY);
  signer.masters.spentOutside = 0.97 * WHOLE;
  await signer.after(1_800_000);
  expect(statusOf(signer).share?.warning).toMatch(
    /such as the plugin's, have spent .* Runs from 2030-01-21T06:00:00Z on/,
  );
  const weeks = [await signer.after(WEEK_MS), await signer.after(WEEK_MS), await signer.after(WEEK_MS)];
  expect([weeks, statusOf(signer).budget?.used]).toEqual([
    [READY, READY, 'Reconciling ScheduleLimitReached'],
    '0.943%',
  ]);
  expect(statusOf(signer).message?.match(/the plugin's|raise/g)).toEqual(["the plugin's"]);
});

test('a moved hour keeps every share, and the run with which one ends', async () => {
  const signer = aSigner();
  const shares = () => ['buyers', 'large'].map((name) => statusOf(signer, name).share);
  await signer.ask(WEEKLY);
  await signer.ask({ ...WEEKLY, privacy: { budget: '10%' } }, 'large');
  await signer.after(WEEK_MS, 'large');
  await signer.after();
  signer.masters.spentOutside = 0.7 * WHOLE;
  const [weekly, large] = shares();
  expect(large?.endsAt).toBe('2030-01-14T06:00:00Z');
  for (const hour of [5, 7]) {
    for (const name of ['large', 'buyers']) signer.edit({ schedule: `0 ${hour} * * 1` }, name);
    for (const name of ['large', 'buyers']) await signer.after(0, name);
    expect(shares()).toMatchObject([{ perRun: weekly?.perRun }, { endsAt: `2030-01-14T0${hour}:00:00Z` }]);
  }
});

test('a run that a move brings before the renewal waits for it, and lowers no share', async () => {
  const signer = aSigner();
  // 2031 begins on a Wednesday, at 09:00 in Tokyo.
  await signer.ask({ ...SHORT, schedule: '0 9 * * 3', timeZone: 'Asia/Tokyo' });
  signer.masters.spentOutside = WHOLE / 2;
  const share = statusOf(signer).share;
  signer.edit({ schedule: '0 8 * * 3' });
  await signer.after(DAY_MS);
  const warning = expect.not.stringContaining('plugin');
  expect(statusOf(signer).share).toEqual({ ...share, endsAt: '2030-12-31T23:00:00Z', warning });
  signer.edit({ schedule: '0 9 * * 3' });
  expect([await signer.after(), statusOf(signer).share]).toEqual([READY, share]);
});

test('a retry goes by the price of its lowered budget', async () => {
  const signer = aSigner();
  const { masters } = signer;
  masters.firstStatus = RUNNING;
  await signer.ask(WEEKLY);
  const quote = masters.quote.bind(masters);
  const obstacle = new ScsError('FeeAboveMaximum', 'The whole default costs more.');
  masters.quote = async (task, record) => ({
    ...(await quote(task, record)),
    ...(!record.maxMicroRho && { obstacle }),
  });
  masters.fail();
  await signer.reconcile();
  expect(await signer.after(30_000)).toBe('Reconciling Submitted');
});
