/** The situations of a single pod are in test/kata/first-day.test.ts. */
import { setImmediate } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { startReportData } from '@scs/protocol/attestation';
import { A_SLICE, AN_HOUR, onHardware } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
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
])('%s gives no verdict', async (_, attest, reason, needsPod) => {
  expect(await afterOneLook(attest)).toMatchObject({ status: 'Unknown', reason, needsPod });
});

const chip = testChip('c1'.repeat(64), 1n, { bits: 1536 });
const genesis = onHardware([chip.root], [chip.chipId]);
const RULES = { genesis, policy: genesis.policy, member: genesis.actors.find(({ enterprise }) => enterprise)! };
const genuine: StartCheckContext['attest'] = async (_, nonce) =>
  JSON.stringify({ attestation: attestSnp(chip, A_SLICE, MEASUREMENT, { reportData: startReportData(nonce) }) });
const noDevice = async () => JSON.stringify({ fault: { code: 'ReportUnavailable', message: 'No device.' } });

test('a genuine report gives no verdict while no master answers', async () => {
  expect(await afterOneLook(genuine)).toMatchObject({ status: 'Unknown', reason: 'Checking', needsPod: true });
});

const WELL = { attest: genuine, pods: [READY], hasMasters: true };
test.each<[string, Partial<typeof WELL>, number, string]>([
  ['goes on attesting', {}, Infinity, 'Accepted'],
  ['is gone, as its Vault has no Tasks', { pods: [] }, Infinity, 'Accepted'],
  ['answers no call', { attest: failing(status.UNAVAILABLE) }, 40, 'StartReportOverdue: .* no report since 20'],
  ['is no longer ready', { pods: [aPod([])] }, 40, 'StartReportOverdue: .* no report since 20'],
  ['attests while no master answers', { hasMasters: false }, 40, 'StartReportOverdue: .* no master'],
  ['loses its device while no master answers', { attest: noDevice, hasMasters: false }, 10, 'ReportUnavailable'],
])('A2: a verdict is as old as its evidence, if an accepted pod %s', async (_, change, minutes, then) => {
  let now = AN_HOUR.from;
  let is = WELL;
  const checks = new StartChecks({
    attest: (pod, nonce) => is.attest(pod, nonce),
    rules: async () => (is.hasMasters ? RULES : undefined),
    eventsOf: async () => [],
    now: () => now,
    onNews: () => {},
  });
  const look = async (): Promise<string> => {
    checks.observe('shoppers', '', is.pods);
    await setImmediate();
    const { reason, message } = await checks.verdictOf('shoppers', [], new AbortController().signal);
    return `${reason}: ${message}`;
  };
  expect(await look()).toMatch(/^Accepted/);
  is = { ...WELL, ...change };
  for (let passed = 10; passed <= 50; passed += 10) {
    now += 10 * 60_000;
    expect(await look()).toMatch(new RegExp(passed < minutes ? '^Accepted' : `^${then}`));
  }
  // The pod's end brings no old verdict back, and a new report does.
  is = { ...is, pods: [] };
  expect(await look()).toMatch(new RegExp(`^${then}`));
  is = WELL;
  now += 60_000;
  expect(await look()).toMatch(/^Accepted/);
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
