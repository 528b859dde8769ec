/** An edit that raises the budget buys only the difference, through the real port. */
import { expect, test } from 'vitest';
import { ServerFailure } from '@scs/client/cluster';
import { loadPostgres } from '@scs/client/postgres';
import { failureOf } from '@scs/client/testing/stubs.ts';
import type { TaskStatus } from '@scs/protocol/resources';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { costOf } from '../applied-task.ts';
import type { QuestionRecord, Step } from '../records.ts';
import { REJECTED, RUNNING } from '../testing/fake-masters.ts';
import { setUp, taskOf, TERMS } from '../testing/served-masters.ts';
import { anAppliedTask, SUM } from '../testing/test-signer.ts';
import { formerTasksOf } from './former.ts';

await loadPostgres();

const COUNT = { sql: 'SELECT count(DISTINCT subject) FROM retail.purchase' };
const rhoOf = (steps: readonly Step[]): number => steps.reduce((sum, { epsilon }) => sum + Number(epsilon) ** 2 / 2, 0);

/** `ask` runs the Task's next spec to its end. `afterStep` is called when a step has its result. */
const aTaskToEdit = async () => {
  const { served, masters, record } = await setUp();
  const records: QuestionRecord[] = [];
  const vaults = { imports: 1 };
  const prepare = (world: World): void => {
    for (const vault of vaultNames) world.block(registerCommand(world, anOffer(vault, { revision: 1, ...vaults })));
  };
  const ask = async (epsilon: string, spec: object, afterStep?: () => void): Promise<Step[]> => {
    const task = anAppliedTask({ ...TERMS, privacy: { ...TERMS.privacy, epsilon }, ...spec });
    const question = { ...record, id: String(records.length).repeat(16), ...costOf(task), steps: [] as Step[] };
    const former = formerTasksOf(question, records);
    while (!question.steps.at(-1)?.answers) {
      served.slot = { ...vaults };
      const step = await masters.sign(task, question, former);
      await served.complete(step, { prepare });
      question.steps.push(step);
      afterStep?.();
    }
    served.nowMs += 1000;
    records.push(question);
    return question.steps;
  };
  const filesOf = async (steps: readonly Step[]) => (await masters.answer(steps.at(-1)!)).answer.files;
  /** Signs the first step of the Task's next spec, which gets no result. */
  const begin = async (epsilon: string, spec: object, change: Partial<Step> = {}): Promise<Step> => {
    const task = anAppliedTask({ ...TERMS, privacy: { ...TERMS.privacy, epsilon }, ...spec });
    const question = { ...record, id: String(records.length).repeat(16), ...costOf(task) };
    served.slot = { ...vaults };
    const step = { ...(await masters.sign(task, question, formerTasksOf(question, records))), ...change };
    served.objects.put(taskOf(step));
    served.nowMs += 1000;
    records.push({ ...question, steps: [step] });
    return step;
  };
  const complete = (step: Step) => served.complete(step, { prepare });
  return { served, masters, vaults, ask, begin, complete, filesOf };
};

test.each([COUNT, SUM])('each raise of the budget buys the difference, and the Secret has all: $sql', async (spec) => {
  const { ask, filesOf } = await aTaskToEdit();
  const paid = await ask('0.3', spec);
  for (const epsilon of [0.4, 0.5]) {
    const earlier = paid.filter(({ answers }) => answers).map(({ name }) => name);
    const steps = await ask(String(epsilon), spec);
    paid.push(...steps);
    expect(rhoOf(paid)).toBeCloseTo(epsilon ** 2 / 2, 3);
    expect(steps.at(-1)!.addsTo!.map(({ name }) => name)).toEqual(earlier);
    const json = (await filesOf(steps))['result.json'];
    for (const name of earlier) expect(json).toContain(`"name": "${name}"`);
    expect(json).not.toContain('difference-alone');
  }
});

test.each<[string, string, object, number]>([
  ['a lower budget', '0.2', COUNT, 1],
  ['a comment', '0.5', { sql: `${COUNT.sql} -- again` }, 1],
  ['another usage', '0.5', { ...COUNT, usage: 'analytics' }, 1],
  ['an import', '0.5', COUNT, 2],
])('after %s, the whole budget buys a new answer', async (_, epsilon, spec, imports) => {
  const { ask, vaults } = await aTaskToEdit();
  await ask('0.3', COUNT);
  vaults.imports = imports;
  const [step] = await ask(epsilon, spec);
  expect([step!.epsilon, step!.former, step!.addsTo]).toEqual([epsilon, undefined, undefined]);
});

test('an import between two steps changes no plan, and the answer says that it stands alone', async () => {
  const { ask, vaults, filesOf } = await aTaskToEdit();
  const before = await ask('0.2', SUM);
  const steps = await ask('0.9', SUM, () => void (vaults.imports = 2));
  expect(steps.map(({ answers }) => answers)).toEqual([false, true]);
  expect(rhoOf([...before, ...steps])).toBeCloseTo(0.9 ** 2 / 2, 3);
  expect((await filesOf(steps))['result.json']).toContain('difference-alone');
});

test('the answer stands only while the Task that it adds to does', async () => {
  const { ask, served, filesOf } = await aTaskToEdit();
  const [first] = await ask('0.3', COUNT);
  const steps = await ask('0.5', COUNT);
  served.objects.remove('Task', taskOf(first!).metadata.name);
  expect(await failureOf(() => filesOf(steps))).toMatch(/^SignedTaskGone/);
});

const REFUSED = {
  failure: { reason: 'VaultRefused', message: '', isFree: true, isPassing: false, mayPass: false, atMs: 0 },
};

test.each<[string, object, Partial<Step>]>([
  ['a raise that was refused', COUNT, REFUSED],
  ['a raise that still waits', COUNT, {}],
  ['another statement that was refused', SUM, REFUSED],
])('after %s, a smaller raise buys the difference', async (_, spec, outcome) => {
  const { ask, begin } = await aTaskToEdit();
  const before = await ask('0.3', COUNT);
  await begin('0.9', spec, outcome);
  const steps = await ask('0.5', COUNT);
  expect(rhoOf([...before, ...steps])).toBeCloseTo(0.5 ** 2 / 2, 3);
});

test.each([COUNT, SUM])('a raise waits for the Task that is under way, and then adds to it: $sql', async (spec) => {
  const { ask, begin, complete } = await aTaskToEdit();
  const first = await begin('0.3', spec);
  expect(await failureOf(() => ask('0.5', spec))).toMatch(`WaitingForEarlierRun: task/${first.name} `);
  await complete(first);
  expect(rhoOf([first, ...(await ask('0.5', spec))])).toBeCloseTo(0.5 ** 2 / 2, 3);
});

test('a second raise waits for the first, and the Secret has all three', async () => {
  const { ask, begin, complete } = await aTaskToEdit();
  const before = [...(await ask('0.3', COUNT)), await begin('0.4', COUNT)];
  expect(await failureOf(() => ask('0.5', COUNT))).toMatch(/^WaitingForEarlierRun/);
  await complete(before[1]!);
  const [last] = await ask('0.5', COUNT);
  expect(rhoOf([...before, last!])).toBeCloseTo(0.5 ** 2 / 2, 3);
  expect(last!.addsTo!.map(({ name }) => name)).toEqual(before.map(({ name }) => name));
});

test('a raise says so if the Task under way waits for owners, because that may rightly take days', async () => {
  const { ask, begin, served } = await aTaskToEdit();
  served.objects.put({ ...taskOf(await begin('0.3', COUNT)), status: { reason: 'WaitingForOwners' } });
  expect(await failureOf(() => ask('0.5', COUNT))).toMatch(/^WaitingForOwners/);
});

test.each<[string, string, object, TaskStatus]>([
  ['a lower budget', '0.2', COUNT, RUNNING],
  ['a comment', '0.5', { sql: `${COUNT.sql} -- again` }, RUNNING],
  ['another usage', '0.5', { ...COUNT, usage: 'analytics' }, RUNNING],
  ['a raise after a rejection', '0.5', COUNT, REJECTED],
])('%s waits for no earlier Task', async (_, epsilon, spec, status) => {
  const { ask, begin, served } = await aTaskToEdit();
  served.objects.put({ ...taskOf(await begin('0.3', COUNT)), status });
  expect(await ask(epsilon, spec)).toMatchObject([{ epsilon }]);
});

test('a raise waits while the API server fails to show the earlier result', async () => {
  const { ask, served } = await aTaskToEdit();
  const before = await ask('0.3', COUNT);
  served.replies.set(`${before[0]!.name}-result`, { status: 503, body: {} });
  await expect(ask('0.5', COUNT)).rejects.toBeInstanceOf(ServerFailure);
  served.replies.clear();
  expect(rhoOf([...before, ...(await ask('0.5', COUNT))])).toBeCloseTo(0.5 ** 2 / 2, 3);
});

test('a schedule neither adds nor is added to', async () => {
  const { record, sign } = await setUp(COUNT);
  const last = { ...record, id: 'other', steps: [await sign()] };
  const schedule = '0 6 * * 1';
  expect(formerTasksOf(record, [last])).toHaveLength(1);
  expect(formerTasksOf({ ...record, schedule }, [last])).toEqual([]);
  expect(formerTasksOf(record, [{ ...last, schedule }])).toEqual([]);
});
