import { assert, expect, test } from 'vitest';
import { ScsError } from '../../errors.ts';
import { quoteFor, storedWith } from '../../testing/small-reports.ts';
import { newQuestion, nextStep, type SignedTask, type SignStep } from './next-step.ts';

const observation = { stored: async () => [] };
const BY_VAULT = 'SELECT vault, sum(n) FROM sale GROUP BY vault';

const questionOn = async (sql: string) => newQuestion((await quoteFor(sql, { budget: 10 })).preparation);

/** A histogram has its people in the third bin, and every other vector has them in its first cell. */
const released = async ({ key, request }: SignStep): Promise<SignedTask> => {
  const vectors = request.purpose === 'bounds' ? [[0, 0, 5000]] : [[50]];
  return { key, outcome: { status: 'fulfilled', value: (await storedWith(request, vectors).open())! } };
};
const failed = ({ key }: SignStep): SignedTask => ({
  key,
  outcome: { status: 'rejected', reason: new ScsError('DeadlineExceeded', 'Too late.') },
});

test.each([
  ['SELECT count(*) FROM person', 'answer'],
  ['SELECT sum(n) FROM sale', 'bounds answer'],
  ['SELECT code, sum(n) FROM sale GROUP BY 1', 'keys bounds answer'],
  ['SELECT count(*) FROM person WHERE age > (SELECT sum(n) FROM sale)', 'subquery subquery answer'],
  [BY_VAULT, 'bounds answer bounds answer'],
])('%s takes the steps %s, also after a restart at each', async (sql, purposes) => {
  const signed: SignedTask[] = [];
  const steps: SignStep[] = [];
  let step = await nextStep(await questionOn(sql), observation, []);
  while (step.kind === 'sign') {
    const { key, request, isLast } = step;
    expect(await nextStep(await questionOn(sql), observation, signed)).toMatchObject({ key, request, isLast });
    steps.push(step);
    signed.push(await released(step));
    step = await nextStep(step.question, observation, signed.slice(-1));
  }
  expect(steps.map(({ request }) => request.purpose).join(' ')).toBe(purposes);
  expect(steps.findIndex(({ isLast }) => isLast)).toBe(steps.length - 1);
  expect([step.kind, (await nextStep(await questionOn(sql), observation, signed)).kind]).toEqual(['answer', 'answer']);
});

test('a Task that runs is not signed again, and holds up no other Vault', async () => {
  const question = await questionOn(BY_VAULT);
  const first = await nextStep(question, observation, []);
  assert(first.kind === 'sign');
  const second = await nextStep(question, observation, [{ key: first.key }]);
  assert(second.kind === 'sign');
  expect([first.request.only, second.request.only]).toEqual([['a/a'], ['b/b']]);
  expect((await nextStep(question, observation, [{ key: first.key }, { key: second.key }])).kind).toBe('wait');

  expect(await nextStep(question, observation, [failed(first)])).toMatchObject({ key: second.key, failures: [{}] });
  const ended = await nextStep(question, observation, [failed(first), failed(second)]);
  expect(ended).toMatchObject({ kind: 'refuse', error: { code: 'DeadlineExceeded' } });
});

test('a result that the plan does not ask for stops the question', async () => {
  const other = await nextStep(await questionOn('SELECT sum(n) FROM sale WHERE n > 1'), observation, []);
  assert(other.kind === 'sign');
  const step = await nextStep(await questionOn('SELECT sum(n) FROM sale'), observation, [await released(other)]);
  expect(step).toMatchObject({ kind: 'refuse', error: { code: 'PlanChanged' } });
});
