import { expect, test } from 'vitest';
import { ServerFailure } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import type { TaskStatus } from '@scs/protocol/resources';
import { ApiError } from '../kube/errors.ts';
import { ASK_AGAIN, Delay, idOf, type AppliedTask } from './applied-task.ts';
import type { QuestionRecord, Step } from './records.ts';
import { PLANNING, progressOfError, progressOfSigned, type Progress } from './progress.ts';
import { accountOf, statusOf } from './status.ts';
import { aSignedTask } from './testing/fake-masters.ts';
import { anAppliedTask } from './testing/test-signer.ts';

const TASK: AppliedTask = { ...anAppliedTask(), metadata: { name: 'buyers', generation: 1 } };
const STEP: Step = {
  name: 'buyers-1',
  microRho: 125_000,
  maxFee: '8',
  epsilon: '0.4',
  answers: true,
  signature: '',
  signedAtMs: 0,
  chargedBefore: '1.5',
  warnings: [],
};
const relayed = (status: TaskStatus | undefined, answers = true) =>
  progressOfSigned({ ...STEP, answers }, aSignedTask(STEP.name, status));

const holding = (holds: string, observedGeneration?: number): TaskStatus => ({
  state: 'accepted',
  observedGeneration,
  conditions: ['Ready', 'Reconciling', 'Stalled'].map((type) => ({
    type,
    status: type === holds ? 'True' : 'False',
    reason: `Why${type}`,
    message: 'Because.',
    lastTransitionTime: '',
  })),
});
const AGAIN = `No certified record shows its cost. ${ASK_AGAIN}`;
const READY: Progress = { phase: 'Ready', reason: 'Answered', message: '' };
const ACCEPTED = 'Reconciling Submitted: The signed Task is accepted.';

test.each<[TaskStatus | undefined, string]>([
  [undefined, 'Reconciling Submitted: The signed Task is waiting for the masters.'],
  [{ reason: 'Round2', message: 'It runs.' }, 'Reconciling Round2: It runs.'],
  [{ state: 'accepted', reason: 'two words', observedGeneration: 1 }, ACCEPTED],
  [holding('Reconciling', 1), 'Reconciling WhyReconciling: Because.'],
  [holding('Stalled', 1), 'Stalled WhyStalled: Because.'],
  [holding('Ready', 1), ACCEPTED],
  [holding('Stalled', 0), ACCEPTED],
  [holding('Stalled'), ACCEPTED],
  [{ state: 'timed_out' }, `Stalled Rejected: It ended timed_out. ${AGAIN}`],
  [{ state: 'rejected', reason: 'Cancelled', message: 'Gone.' }, `Stalled Cancelled: Gone. ${AGAIN}`],
])("the masters' status %# is relayed", (status, shown) => {
  const { phase, reason, message } = relayed(status);
  expect(`${phase} ${reason}: ${message}`).toBe(shown);
  expect(relayed(status, false).message).toBe(`task/buyers-1 prepares the question. ${message}`);
});

test.each([
  [new ScsError('PlanChanged', 'words'), 'Stalled'],
  [new Delay('WaitingForGroup', 'words'), 'Reconciling'],
  [new ServerFailure('Refused', 'words'), 'Reconciling'],
  [new ScsError('ClusterUnreachable', 'words'), 'Reconciling'],
  [new ScsError('Interrupted', 'words'), 'Reconciling'],
  [new ScsError('NoResult', 'words'), 'Reconciling'],
  [new ApiError('Forbidden', 403, 'words'), 'Stalled'],
  [new ApiError('Internal', 500, 'words'), 'Reconciling'],
  [new ApiError('Conflict', 409, 'words'), 'Reconciling'],
])('error %# stalls a Task only if it needs a person', (error, phase) => {
  expect(progressOfError(error)).toEqual({ phase, reason: error.code, message: expect.stringContaining('words') });
});

test("a bug's message stays out of the status, since it may quote the answer", () => {
  const message = expect.not.stringContaining('412');
  expect(progressOfError(new TypeError('412'))).toEqual({ phase: 'Stalled', reason: 'SignerFailed', message });
});

test.each([
  [true, { quoted: '3', charged: '2' }, { quoted: '4.5', charged: '3.5' }],
  [true, { quoted: '3' }, { quoted: '4.5' }],
  [false, { quoted: '3', charged: '2' }, { charged: '3.5' }],
])('the fee is that of all steps, and only the last has a quote: %s, %j', (answers, ofStep, total) => {
  const step = { ...STEP, answers };
  const record: QuestionRecord = {
    version: 1,
    generation: 1,
    id: 'ab',
    namespace: '',
    name: '',
    maxFee: '10',
    steps: [step],
  };
  const last = { record, step, signed: aSignedTask(step.name, { fee: { maximum: '8', locked: '7', ...ofStep } }) };
  const nothing = { refusal: undefined, good: undefined, secret: undefined, failed: [] };
  expect(accountOf({ task: TASK, record, records: [record], last, ...nothing }, 0).fee).toEqual({
    maximum: '10',
    locked: '7',
    ...total,
  });
});

test('only an answered Task names its Secret, and no relayed status makes it completed', () => {
  const status = statusOf(TASK, relayed({ state: 'completed' }), undefined, 0);
  expect([status.state, status.signer?.secret, status.signer?.task]).toEqual([undefined, undefined, 'buyers-1']);
  expect(statusOf(TASK, READY, undefined, 0).signer?.secret).toBe('buyers-result');
});

test.each([
  [1, ['Ready True 9', 'Reconciling False 9', 'Stalled False 1']],
  [2, ['Ready True 9', 'Reconciling False 9', 'Stalled False 9']],
])('a condition keeps its time while its status and generation stay: generation %i', (generation, expected) => {
  const task = {
    ...TASK,
    metadata: { name: 'buyers', generation },
    status: statusOf(TASK, PLANNING, undefined, 1_000),
  };
  const { conditions = [], observedGeneration } = statusOf(task, READY, undefined, 9_000);
  const shown = conditions.map((one) => `${one.type} ${one.status} ${Date.parse(one.lastTransitionTime) / 1000}`);
  expect([observedGeneration, shown]).toEqual([generation, expected]);
});

test('an edit that keeps the question keeps its fee, budget, share and times while it is planned', () => {
  const facts = {
    fee: { maximum: '2', locked: '0' },
    budget: { used: '1%' },
    share: { perRun: '1%', renewsAt: '1971-01-01T00:00:00Z' },
  };
  const status = statusOf(TASK, READY, { ...facts, question: idOf(TASK), askedAtMs: 0, nextRunMs: 60_000 }, 0);
  const planned = (edit: object) =>
    statusOf({ ...TASK, spec: { ...TASK.spec, ...edit }, status }, PLANNING, undefined, 0);
  const signer = { askedAt: '1970-01-01T00:00:00Z', nextRunAt: '1970-01-01T00:01:00Z' };
  expect(planned({ maxFee: '3' })).toMatchObject({ ...facts, signer });
  expect(planned({ usage: 'marketing' })).toMatchObject({ fee: undefined, budget: undefined, share: undefined });
});

test('a long message is cut', () => {
  const { message = '', conditions } = statusOf(TASK, { ...PLANNING, message: 'ä'.repeat(2000) }, undefined, 0);
  expect(Buffer.byteLength(message)).toBeLessThanOrEqual(2048);
  expect(conditions?.[0]?.message).toBe(message);
});
