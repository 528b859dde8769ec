/** The limit for a Task is 5,000 micro-rho, and a default question would take 100,000. */
import { expect, test } from 'vitest';
import { ScsError } from '@scs/client/core';
import type { QuestionRecord } from '../records.ts';
import { WHOLE } from '../testing/fake-masters.ts';
import { aRecord, aStep } from '../testing/schedules.ts';
import { SHORT, SUM, TestSigner } from '../testing/test-signer.ts';
import { signStep } from './signing.ts';

const aSigner = (spec: object = SHORT, variables = {}) => {
  const signer = new TestSigner({ SCS_MAX_EPSILON_PER_TASK: '0.1', SCS_MAX_EPSILON_PER_DAY: '9', ...variables });
  const task = signer.apply(spec);
  const { context, masters } = signer;
  const quoted: (number | undefined)[] = [];
  const price = { of: (limit: number): number => limit };
  const quote = masters.quote.bind(masters);
  masters.quote = async (asked, record) => {
    const plain = await quote(asked, record);
    // The fake's own signature quotes without steps.
    if (!record.steps) return plain;
    quoted.push(record.maxMicroRho);
    return { ...plain, microRho: price.of(plain.microRho) };
  };
  const sign = async (more: Partial<QuestionRecord> = {}): Promise<QuestionRecord> => {
    const [before] = await context.records.all();
    const record = await context.records.save(aRecord('q', { schedule: undefined, ...before, ...more }), before);
    return signStep(context, task, record, record);
  };
  const outcome = (more?: Partial<QuestionRecord>) =>
    sign(more).then(
      ({ maxMicroRho }) => maxMicroRho,
      (error: ScsError) => error.code,
    );
  return { signer, masters, quoted, price, sign, outcome };
};

test.each<[string, (limit: number) => number, number[], number | undefined]>([
  ['is its limit', (limit) => limit, [5000], 5000],
  ['has 100 on top', (limit) => limit + 100, [5000, 4875], 4875],
  ['is always 100 too much', () => 5100, [5000, 4875, 4650, 4325], 3900],
  ['is far too much', () => 50_000, [5000], 20],
])('a default budget whose quote %s', async (_, priceOf, tried, lowered) => {
  const { quoted, price, outcome } = aSigner();
  price.of = priceOf;
  expect([await outcome(), quoted]).toEqual([lowered, [undefined, ...tried]]);
});

test('a default budget that just fits is not lowered', async () => {
  const { masters, outcome } = aSigner();
  const budget = { ...masters.budget(), whole: 50_000 };
  masters.budget = () => budget;
  expect(await outcome()).toBeUndefined();
});

test('a named budget is signed without a quote, and never lowered', async () => {
  const { quoted, outcome } = aSigner({ ...SHORT, privacy: { budget: '0.4%' } });
  expect([await outcome({ maxMicroRho: 7 }), quoted]).toEqual([undefined, []]);
});

test.each([{}, { failingSinceMs: 0 }])("with %j, a run's later step keeps its lowered budget", async (more) => {
  const { sign, outcome } = aSigner({ ...SHORT, ...SUM });
  await sign();
  expect(await outcome({ maxMicroRho: 4000, ...more })).toBe(4000);
});

test.each<[object, number, number | string | undefined]>([
  [SHORT, 5000, 5000],
  [SHORT, 4999, 'BudgetExhausted'],
  [{ ...SHORT, privacy: { budget: '0.4%' } }, 4000, undefined],
  [{ ...SHORT, privacy: { budget: '0.4%' } }, 3999, 'BudgetExhausted'],
])('a retry of %j with %i left gives %s', async (spec, left, expected) => {
  const { masters, outcome } = aSigner(spec);
  masters.spentOutside = WHOLE - left;
  expect(await outcome({ failingSinceMs: 0 })).toBe(expected);
});

test.each([
  [90, 300, 300],
  [89, 300, 'BudgetExhausted'],
  [19, 15, 'BudgetExhausted'],
])('with %i left, the retry of a begun run of %i needs only its rest', async (left, maxMicroRho, expected) => {
  const { signer, masters, outcome } = aSigner();
  masters.spentOutside = WHOLE - left;
  const quote = { maxFee: '2', microRho: maxMicroRho / 3 };
  const steps = [aStep({ answers: false, quote, signedAtMs: signer.clock.now() })];
  expect(await outcome({ steps, maxMicroRho, failingSinceMs: 0 })).toBe(expected);
});

test('only a retry is held up by the cause that the masters show', async () => {
  const outcomes = [{}, { failingSinceMs: 0 }].map((more) => {
    const { masters, outcome } = aSigner();
    masters.obstacle = new ScsError('EscrowInsufficient', '');
    return outcome(more);
  });
  expect(await Promise.all(outcomes)).toEqual([5000, 'EscrowInsufficient']);
});

test.each([
  [4750, 4750],
  [4749, 'ScheduleLimitReached'],
])('a scheduled run with %i left takes no less than 95 percent of its share', async (left, expected) => {
  const { signer, masters, sign, outcome } = aSigner();
  const { steps } = await sign({ schedule: '@monthly' });
  expect(steps).toMatchObject([{ microRho: 5000, isScheduled: true, budget: { poolBase: WHOLE } }]);
  expect(signer.context.outlooks.get('q')?.atMs).toBe(signer.clock.now());
  masters.spentOutside = WHOLE - left;
  expect(await outcome({ steps: [] })).toBe(expected);
});

test.each([
  [undefined, []],
  [1, ['analytics']],
])('a refused schedule of attempt %s stores the shares of %j', async (attempt, usages) => {
  const { signer, outcome } = aSigner({ ...SHORT, privacy: { budget: '60%' } });
  expect(await outcome({ schedule: '@monthly', attempt })).toBe('SignerLimitExceeded');
  expect(Object.keys(await signer.context.pools.all())).toEqual(usages);
});

test("a run that the day's limit refuses is not planned again until its Task changes", async () => {
  const { signer, masters, outcome } = aSigner(SHORT, { SCS_MAX_FEE_PER_TASK: '1', SCS_MAX_FEE_PER_DAY: '1' });
  const ledger = [aStep({ signedAtMs: signer.clock.now() })];
  const signatures: number[] = [];
  for (const generation of [1, 1, 2]) {
    expect(await outcome({ ledger, generation })).toBe('DailyLimitReached');
    signatures.push(masters.signatures);
  }
  expect(signatures).toEqual([1, 1, 2]);
  expect([await outcome({ ledger: [] }), signer.context.waiting.size]).toEqual([5000, 1]);
});

test.each([
  ['@monthly', SHORT, 'AccuracyUnreachable'],
  [undefined, SHORT, 5000],
  ['@monthly', { ...SHORT, privacy: { budget: '0.4%' } }, undefined],
])('with the schedule %s, a run of %j that would be all noise gives %s', async (schedule, spec, expected) => {
  const { masters, outcome } = aSigner(spec);
  const quote = masters.quote.bind(masters);
  masters.quote = async (task, record) => ({ ...(await quote(task, record)), isAllNoise: true });
  expect(await outcome({ schedule })).toBe(expected);
});

test('a step that is signed again replaces the one of its name', async () => {
  const { sign } = aSigner({ ...SHORT, ...SUM });
  await sign();
  await sign();
  expect((await sign()).steps).toMatchObject([{ signature: 'signature-1' }, { signature: 'signature-3' }]);
});

type Kind = 'new' | 'begun' | 'scheduled' | 'begun, scheduled';

/** Signs for the first of these Tasks, which are named after their places. Each begun run still needs 2,000. */
const outcomeAmong = async (kinds: readonly Kind[], left: number): Promise<string> => {
  const { signer, masters } = aSigner();
  const { context, clock } = signer;
  const paid = { microRho: 1000, signedAtMs: clock.now(), budget: masters.budget() };
  masters.spentOutside = WHOLE - left;
  const step = aStep({ ...paid, answers: false, quote: { maxFee: '2', microRho: 3000 } });
  const tasks = kinds.map((_, place) => signer.apply(SHORT, `t${place}`));
  const records: QuestionRecord[] = [];
  for (const [place, { metadata }] of tasks.entries()) {
    const isScheduled = kinds[place]!.endsWith('scheduled');
    const record = aRecord(metadata.name, {
      taskUid: metadata.uid,
      schedule: isScheduled ? '@monthly' : undefined,
      ...(kinds[place]!.startsWith('begun') && { steps: [{ ...step, isScheduled }], maxMicroRho: 3000 }),
    });
    records.push(await context.records.save(record, undefined));
  }
  return signStep(context, tasks[0]!, records[0]!, records[0]!).then(
    () => 'signed',
    ({ code, message }: ScsError) => `${code}: ${message}`,
  );
};

test.each<[Kind[], number, string]>([
  [['new', 'begun'], 7000, 'signed'],
  [['new', 'begun'], 6999, 'Another 0.2% is held back until task/t1 has its answer.'],
  [['begun', 'begun'], 1999, 'signed'],
  [['begun', 'begun', 'scheduled'], 2000, 'signed'],
  [['begun', 'begun', 'scheduled'], 1999, 'Another 0.2% is held back until task/t1 has its answer.'],
  // Schedules may take half of the budget, and this run takes 3,000 in all.
  [['begun, scheduled'], 5000, 'signed'],
  [['begun, scheduled'], 4999, 'ScheduleLimitReached'],
])('the first of the runs %j, with %i left: %s', async (kinds, left, outcome) =>
  expect(await outcomeAmong(kinds, left)).toContain(outcome),
);
