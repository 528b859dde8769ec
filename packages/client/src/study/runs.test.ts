import { expect, test } from 'vitest';
import { API_VERSION, GROUP, type Task, type TaskStatus } from '@scs/protocol/resources';
import { aTask } from '@scs/protocol/testing/task.ts';
import { answeringRun, chargeOf, forAttempt, ownChargeOf, Run, runsIn, stateOf } from './runs.ts';
import { microRhoOf } from '../sql/asking/sites/charge.ts';
import type { KubeAccess } from '../kube/client.ts';
import type { PlannedStep } from './plan.ts';
import { aRun, aStudy, COUNT, CRUDE } from './testing/a-study.ts';
import { recordedProof, recordedRun } from './testing/recorded-study.ts';

const taskWith = (status: TaskStatus): Task => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name: 'a' },
  spec: aTask().epsilon('0.1').spec(),
  status,
});

test.each<[TaskStatus, bigint, number]>([
  [{}, 0n, 5000],
  [{ state: 'resolving' }, 6000n, 6000],
  [{ state: 'rejected' }, 6000n, 0],
  [{ state: 'timed_out', envelopeDigest: '00' }, 0n, 5000],
])('a Task with %j, under a least charge of %s, counts as %i', (status, least, microRho) => {
  expect(chargeOf(taskWith(status), [], least)).toBe(microRho);
});

test('a fit counts the rounds that ran, and once more those that an outage spent', () => {
  const columns = ['x', 'y'].map((name) => ({ name, values: ['false', 'true'] }));
  const fit = { kind: 'logistic', method: 'weighted', label: 'y', columns } as const;
  const rounds = ['one', 'two'].map((task) => ({ task, outcome: 'verified' as const }));
  const charge = (
    state: TaskStatus['state'],
    training: Partial<TaskStatus['training']>,
    others: Task[] = [],
  ): number => {
    const task = taskWith({ state, training: { round: '2/7', ...training } });
    return chargeOf({ ...task, spec: { ...task.spec, fit } }, others, 0n);
  };
  const outage = (spentBudget: boolean) => ({
    rounds,
    interrupted: rounds.map(({ task }, i) => ({ task, round: i + 1, spentBudget })),
  });
  const refused = { ...taskWith({ state: 'rejected' }), metadata: { name: 'one' } };
  expect(charge('dispatched', { rounds })).toBeCloseTo(5000, -1);
  // The first two rounds take 7 % of a fit.
  expect([charge('rejected', outage(false)), charge('rejected', outage(true))]).toEqual([350, 700]);
  expect(charge('rejected', { rounds: rounds.slice(0, 1) }, [refused])).toBe(0);
});

test('a Vault pays for the Tasks of all, and for its own', () => {
  const ofSites = [
    { site: 'a', microRho: 1 },
    { site: 'b', microRho: 1 },
    { site: 'b', microRho: 2 },
  ];
  expect([microRhoOf([]), microRhoOf([{ microRho: 10 }, ...ofSites])]).toEqual([0, 13]);
});

test.each([
  [{}, 'running'],
  [{ result: {} }, 'done'],
  [{ result: { invalid: true } }, 'failed'],
  [{ state: 'timed_out' }, 'failed'],
  [{ result: {}, training: { stoppedBy: 'Budget' } }, 'failed'],
  [{ result: {}, training: { stoppedBy: 'Deadline' } }, 'failed'],
  [{ result: {}, training: { stoppedBy: 'Rounds' } }, 'done'],
])('a Task with %j is %s', (status, state) => expect(stateOf(taskWith(status as TaskStatus))).toBe(state));

const study = aStudy({ crude: { ...CRUDE, budget: '2%' }, count: COUNT });

test.each<[Partial<Run>, object, boolean, boolean]>([
  [{}, {}, true, true],
  [{ state: 'failed' }, {}, false, false],
  [{ isLost: true }, {}, false, false],
  [{ shares: [['crude', 1.98]] }, {}, true, true],
  [{ shares: [['crude', 1.97]] }, {}, false, true],
  [{ sites: ['alder/main'] }, {}, false, true],
  [{}, { usage: 'training' }, false, false],
  [{}, { text: '' }, true, true],
  [{}, { plan: '' }, true, true],
  [{}, { text: '', plan: '' }, false, false],
  [{}, { choice: 'other' }, false, false],
])('a run with %j and %j answers a step on the cohort: %s, and another: %s', (change, terms, ...expected) => {
  const isAnswered = (step: PlannedStep) =>
    answeringRun(study, step, undefined, [aRun(step, { ...change, answers: { ...aRun(step).answers!, ...terms } })]) !==
    undefined;
  expect(study.steps.map(isAnswered)).toEqual(expected);
});

test('the recorded Tasks give the runs that release 7 saved, and no round is a run', async () => {
  const { task, training } = await recordedProof(recordedRun('adjusted').task);
  const note = {
    labels: { [`${GROUP}/study`]: 'a' },
    annotations: { [`${GROUP}/study-step`]: JSON.stringify(recordedRun('adjusted')) },
  };
  const tasks = [training!.parent, task].map((one) => ({ ...one, metadata: { ...one.metadata, ...note } }));
  expect([runsIn(tasks, 'a', 0n), runsIn(tasks, 'b', 0n)]).toEqual([[recordedRun('adjusted')], []]);
  // The last round takes 62 % of 23,151.
  expect([
    ownChargeOf(task, 0n),
    ownChargeOf(task, 20_000n),
    ownChargeOf({ ...task, status: { state: 'rejected' } }, 1n),
  ]).toEqual([expect.closeTo(14_354, -1), 20_000, 0]);
});

test('an attempt marks the Tasks that it creates, and sees no others', async () => {
  const created: unknown[] = [taskWith({})];
  const kube = {
    tasks: async () => created,
    createTask: async (task: unknown) => created.push(task),
  } as unknown as KubeAccess;
  const [own, other] = ['own', 'other'].map((attempt) =>
    forAttempt(kube, 'deaths', aRun(study.steps[0]!, { attempt })),
  );
  await other!.createTask(taskWith({}), false);
  await own!.createTask(taskWith({}), false);
  expect(await own!.tasks('default', 9)).toEqual([created[2]]);
});
