/** The verdict on a start report, and how it ages. The test plays the pods and the masters. */
import { setImmediate } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { startReportData, type StartReport } from '@scs/protocol/attestation';
import { A_SLICE, AN_HOUR, onHardware } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import { attestTdx, evaluated, PPID, TDX_MEASUREMENT, TDX_ROOT, tdxFiles } from '@scs/protocol/testing/enclaves/tdx.ts';
import { MEASUREMENT } from '@scs/protocol/testing/genesis.ts';
import type { Pod } from '../../kube/objects.ts';
import { StartChecks } from './start-checks.ts';
import { judgeStartReport, onNode, overallVerdict, type Verdict } from './start-verdict.ts';

const HOUR_MS = 3_600_000;
const chip = testChip('c1'.repeat(64), 1n, { bits: 1536 });
const cloud = testChip('', 1n, { bits: 1536, cloud: 'CN=cloud.example' });
const genesis = onHardware([chip.root], [chip.chipId]);
const member = genesis.actors.find(({ enterprise }) => enterprise);
const RULES = { genesis, policy: genesis.policy, member };
const reportOf = (nonce: string, machine = chip, fields = {}) => ({
  attestation: attestSnp(machine, A_SLICE, MEASUREMENT, { reportData: startReportData(nonce), ...fields }),
});
const fault = { code: 'VaultUnreachable', message: 'No way.' };

test.each<[StartReport, string, RegExp]>([
  [{}, 'AttestationInvalid', /^The guest gave no report.$/],
  [{ fault }, 'VaultUnreachable', /^No way.$/],
  [{ ...reportOf('ab'), fault }, 'VaultUnreachable', /^No way. Chip (c1){64}, measurement /],
  [
    { attestation: { ...reportOf('ab').attestation, report: '00' } },
    'AttestationInvalid',
    /would refuse .* 1184 bytes/,
  ],
  [
    reportOf('ab', cloud, { keyFlags: 4 }),
    'AttestationInvalid',
    /would refuse .* Cloud CN=cloud.example, measurement /,
  ],
])('A2: a report is refused with its cause: %#', (report, reason, message) => {
  expect(judgeStartReport(report, 'ab', { ...RULES, measurements: [] }, AN_HOUR.from)).toEqual({
    status: 'False',
    reason,
    message: expect.stringMatching(message),
  });
});

test('a pod that is still checked hides no verdict, and one without a node names none', () => {
  const unknown: Verdict = { status: 'Unknown', reason: 'Checking', message: '' };
  const accepted: Verdict = { ...unknown, status: 'True' };
  expect([overallVerdict([unknown, accepted]), onNode(undefined, unknown)]).toEqual([accepted, unknown]);
});

const aPod = (name: string, more: object = {}): Pod => ({
  metadata: { name, creationTimestamp: new Date(AN_HOUR.from).toISOString() },
  spec: { nodeName: name, containers: [] },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
  ...more,
});
const [A, B] = [aPod('a'), aPod('b')];
const UNSCHEDULED = aPod('a', { spec: undefined, status: { conditions: [{ type: 'PodScheduled', status: 'False' }] } });

const anAgent = () => {
  const state = {
    now: AN_HOUR.from,
    answer: (nonce: string, _pod: Pod): unknown => reportOf(nonce),
    hasMasters: true,
    counts: { attested: 0, news: 0, rules: 0, learnt: 0, events: 0 },
  };
  const { counts } = state;
  const checks = new StartChecks({
    attest: async (pod, nonce) => {
      counts.attested++;
      return JSON.stringify(await state.answer(nonce, pod));
    },
    eventsOf: () => {
      counts.events++;
      return Promise.reject(new Error('forbidden'));
    },
    rules: async () => {
      counts.rules++;
      return state.hasMasters ? RULES : undefined;
    },
    now: () => state.now,
    onAttestation: () => counts.learnt++,
    onNews: () => counts.news++,
  });
  const verdict = () => checks.verdictOf('shoppers', [], new AbortController().signal);
  /** Lets this time pass, looks at the pods, and returns the verdict's reason. */
  const look = async (pods: Pod[], afterMs = 0, template = 'first'): Promise<string> => {
    state.now += afterMs;
    checks.observe('shoppers', template, pods);
    await setImmediate();
    return (await verdict()).reason;
  };
  return { state, counts, checks, verdict, look };
};

test.each([
  [{}, 600_000, 'Accepted'],
  [{ fault }, 30_000, 'VaultUnreachable'],
])('a pod that reports %j attests again after %i ms', async (more, afterMs, reason) => {
  const { state, counts, look } = anAgent();
  state.answer = (nonce) => ({ ...reportOf(nonce), ...more });
  expect([await look([A]), await look([A], afterMs - 1), counts.attested]).toEqual([reason, reason, 1]);
  state.hasMasters = false;
  expect(await look([A], 1)).toBe(reason);
  expect(counts).toMatchObject({ attested: 2, learnt: 2, news: 2 });
});

test('a verdict asks for a new pod after a day, and lapses an hour later', async () => {
  const { checks, look } = anAgent();
  await look([A]);
  const seen = [];
  for (const ms of [24 * HOUR_MS - 1, 1, HOUR_MS - 1, 1]) seen.push([await look([], ms), checks.needsPod('shoppers')]);
  expect(seen).toEqual([
    ['Accepted', false],
    ['Accepted', true],
    ['Accepted', true],
    ['Checking', true],
  ]);
});

test("a refused pod's verdict goes with it, once another pod has one", async () => {
  const { state, counts, checks, look } = anAgent();
  state.answer = (nonce, pod) => (pod === B ? { fault } : reportOf(nonce));
  expect(await look([A, B])).toBe('VaultUnreachable');
  expect([checks.needsPod('shoppers'), checks.observe('shoppers', 'first', [A, B]), counts.learnt]).toEqual([
    false,
    true,
    1,
  ]);
  const leaving = { ...B, metadata: { ...B.metadata, deletionTimestamp: 'now' } };
  expect([await look([A, leaving]), counts.news]).toEqual(['Accepted', 3]);
  expect([checks.observe('shoppers', 'first', [A]), checks.observe('shoppers', 'first', [A, B])]).toEqual([
    false,
    true,
  ]);
});

test('another template or a forgotten Vault ends the verdict', async () => {
  const { counts, checks, verdict, look } = anAgent();
  await look([A]);
  expect([await look([], 0, 'second'), counts.news]).toEqual(['Checking', 2]);
  await look([A], 0, 'second');
  checks.forget('shoppers');
  expect((await verdict()).reason).toBe('Checking');
});

test('a slow pod is asked once, and its report does not count for a later template', async () => {
  const { state, counts, verdict, look } = anAgent();
  const slow = Promise.withResolvers<void>();
  state.answer = (nonce) => slow.promise.then(() => reportOf(nonce));
  await look([A]);
  await look([A], 0, 'second');
  slow.resolve();
  await setImmediate();
  expect([(await verdict()).reason, counts.attested, counts.rules]).toEqual(['Checking', 1, 0]);
});

test('a pod that has attested keeps its verdict if it misses one report or ends', async () => {
  const { state, look } = anAgent();
  await look([A]);
  state.answer = () => Promise.reject(new Error('silent'));
  expect([await look([A], HOUR_MS / 4), await look([UNSCHEDULED])]).toEqual(['Accepted', 'Accepted']);
});

test('a pod that fails is asked again, and that is news once', async () => {
  const { state, counts, look } = anAgent();
  state.answer = () => Promise.reject(Object.assign(new Error('failed'), { code: status.UNAVAILABLE }));
  for (const ms of [0, 0, HOUR_MS]) await look([A], ms);
  expect(counts).toMatchObject({ attested: 3, news: 1 });
});

test('a pod that does not start is judged without its events, which only a placed one needs', async () => {
  const { counts, look } = anAgent();
  const placed = aPod('a', { status: {} });
  expect([await look([placed]), await look([placed], 300_000), await look([UNSCHEDULED])]).toEqual([
    'Checking',
    'SandboxFailed',
    'Unschedulable',
  ]);
  expect(counts).toMatchObject({ events: 2, news: 2, attested: 0 });
});

test("A5: a node that Intel's newest evaluation would refuse is accepted with a warning, which no other node hides", () => {
  const onTdx = onHardware([TDX_ROOT], [PPID], { measurements: [TDX_MEASUREMENT] });
  const attestation = attestTdx(startReportData('ab'), evaluated(18));
  const verdicts = ['UpToDate', 'OutOfDate'].map((status) => {
    const collateral = [attestation, attestTdx('', evaluated(19, status))].flatMap(tdxFiles);
    const rules = { genesis: onTdx, policy: onTdx.policy, member: onTdx.actors.find(({ enterprise }) => enterprise) };
    return judgeStartReport({ attestation }, 'ab', { ...rules, collateral, measurements: [] }, AN_HOUR.from);
  });
  expect(verdicts[0]).toMatchObject({ reason: 'Accepted' });
  expect(overallVerdict(verdicts)).toEqual({
    status: 'True',
    reason: 'FirmwareUpdateDue',
    message: expect.stringMatching(/newest evaluation.* OutOfDate.* Update its firmware/),
  });
});
