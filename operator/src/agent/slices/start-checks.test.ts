/** The situations of a single pod are in test/kata/first-day.test.ts. */
import { setImmediate } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import type { Pod } from '../../kube/objects.ts';
import { diagnoseGuest } from '../guest-diagnosis.ts';
import { StartChecks, type StartCheckContext } from './start-checks.ts';
import { overallVerdict, type Verdict } from './start-verdict.ts';

const aPod = (conditions: { type: string; status: string }[]): Pod => ({
  metadata: { name: 'shoppers-warm-1', creationTimestamp: new Date(0).toISOString() },
  spec: { nodeName: 'node-1', containers: [] },
  status: { conditions },
});
const READY = aPod([{ type: 'Ready', status: 'True' }]);

const afterOneLook = async (attest: StartCheckContext['attest']) => {
  const rules = () => Promise.resolve(undefined);
  const checks = new StartChecks({
    attest,
    rules,
    eventsOf: () => Promise.resolve([]),
    now: () => 0,
    onNews: () => {},
  });
  checks.observe('shoppers', '', [READY]);
  await setImmediate();
  return {
    ...(await checks.verdictOf('shoppers', [], new AbortController().signal)),
    needsPod: checks.needsPod('shoppers'),
  };
};
const failing = (code: number) => () => Promise.reject(Object.assign(new Error('failed'), { code }));

test.each<[string, StartCheckContext['attest'], string, boolean]>([
  ['a silent pod', failing(status.UNAVAILABLE), 'Checking', true],
  ['a malformed answer', () => Promise.resolve('{"fault":{"code":"no code","message":""}}'), 'Checking', true],
  ['a report while no master answers', () => Promise.resolve('{}'), 'Checking', true],
])('%s gives no verdict', async (_, attest, reason, needsPod) => {
  expect(await afterOneLook(attest)).toMatchObject({ status: 'Unknown', reason, needsPod });
});

const verdictFor = (reason: string): Verdict => ({
  status: reason === 'Accepted' ? 'True' : 'False',
  reason,
  message: '',
});

test.each([
  [['Accepted', 'AttestationInvalid'], 'AttestationInvalid'],
  [['Unschedulable', 'Accepted'], 'Accepted'],
  [['Unschedulable'], 'Unschedulable'],
  [[], 'Checking'],
])('pods with %j give the Vault %s', (reasons, reason) => {
  expect(overallVerdict(reasons.map(verdictFor)).reason).toBe(reason);
});

const HAS_SANDBOX = [{ type: 'PodReadyToStartContainers', status: 'True' }];
const UNMOUNTED = { reason: 'FailedMount', message: 'secret "scs-tls" not found' };

test.each([
  [4, [], [UNMOUNTED], undefined],
  [5, [], [UNMOUNTED], 'SandboxFailed: secret "scs-tls"'],
  [5, [], [], 'SandboxFailed: The guest has not started'],
  [4, HAS_SANDBOX, [{ reason: 'FailedCreatePodSandBox', message: 'once' }], undefined],
  [5, HAS_SANDBOX, [], 'StartTimedOut'],
  [0, [], [{ reason: 'FailedCreatePodSandBox', message: `sandbox ${'0f'.repeat(32)} failed` }], 'sandbox ID failed'],
])('after %i minutes, a guest with %j and %j shows %s', (minutes, conditions, events, shown) => {
  const diagnosis = diagnoseGuest(aPod(conditions), events, minutes * 60_000);
  expect(diagnosis && `${diagnosis.reason}: ${diagnosis.message}`).toEqual(shown && expect.stringContaining(shown));
});

test.each([
  ['memory', 'all its memory'],
  ['sev-snp.amd.com/esids', 'one key'],
  ['tdx.intel.com/keys', 'one key'],
])('a node with too little of %s gets its own advice', (resource, advice) => {
  const message = `0/1 nodes are available: 1 Insufficient ${resource}.`;
  const unscheduled = { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message };
  expect(diagnoseGuest(aPod([unscheduled]), [], 0)?.message).toContain(advice);
});
