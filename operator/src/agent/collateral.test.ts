import { Registry } from 'prom-client';
import { expect, onTestFinished, test } from 'vitest';
import { guestOf, type Attestation, type FirmwarePolicy } from '@scs/protocol/attestation';
import { fromHex } from '@scs/protocol/core';
import { A_SLICE } from '@scs/protocol/testing/enclaves/hardware.ts';
import { attestSnp, testChip } from '@scs/protocol/testing/enclaves/snp-certificates.ts';
import {
  attestTdx,
  evaluated,
  intel,
  TDX_ROOT,
  tdxFiles,
  type TdxChanges,
} from '@scs/protocol/testing/enclaves/tdx.ts';
import { certificate, FOR_YEARS, revocations } from '@scs/protocol/testing/enclaves/x509.ts';
import { assembleAttestation, CollateralFetcher, machinesLacking, machinesNamedIn } from '@scs/proto';
import { startVendorServices, type VendorReply } from '@scs/proto/testing/vendor-services.ts';
import { fakeClock, skippingClock } from '@scs/runtime/testing/fake-clock.ts';
import * as kinds from '../kube/kinds.ts';
import type { ConfigMap } from '../kube/objects.ts';
import { MemoryCluster } from '../kube/testing/memory-cluster.ts';
import { CollateralKeeper } from './collateral.ts';

const DAY = 86_400_000;
const START = Date.UTC(2027, 0);
const chip = testChip('0123456789abcdef', 0x5100_0000_0403_0201n, { bits: 1536 });
const ofTurin = attestSnp(chip, A_SLICE, '00'.repeat(48), { version: 5, cpuid: '1a0201' });

/** A quote with the collateral that Intel issues on that day. */
const issuedOn = (day: number, changes: TdxChanges = {}): Attestation => {
  const month = { from: START + day * DAY, until: START + (day + 30) * DAY };
  return attestTdx('00'.repeat(64), { ...changes, valid: { tcb: month, qe: month, pckList: month } });
};
const first = issuedOn(0);

const anAgent = async ({
  renews = true,
  supplied = [] as readonly Uint8Array[],
  roots = [chip.root, TDX_ROOT],
} = {}) => {
  const clock = fakeClock(START);
  const services = await startVendorServices({ chips: [chip], quotes: [first] }, clock);
  const cluster = new MemoryCluster();
  const ref = { kind: kinds.ConfigMap, namespace: 'alder', name: 'scs-collateral' };
  const binaryData = Object.fromEntries(supplied.map((file, i) => [`mine-${i}`, Buffer.from(file).toString('base64')]));
  const metadata = { name: ref.name, namespace: ref.namespace };
  if (supplied.length > 0) await cluster.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData });

  const warnings: object[] = [];
  const log = { info: () => undefined, error: () => undefined, warn: (fields: object) => warnings.push(fields) };
  const fetcher = renews ? new CollateralFetcher({ mirror: services.url, clock: skippingClock() }) : undefined;
  const registry = new Registry();
  const policy: { tdx: NonNullable<FirmwarePolicy['tdx']> } = { tdx: {} };
  const minimumEvaluation = () => Promise.resolve(policy.tdx.minimumEvaluation);
  const context = { cluster, namespace: 'alder', roots, fetcher, registry, clock, log, minimumEvaluation };
  const keeper = new CollateralKeeper(context);
  const stop = new AbortController();
  const running = keeper.run(stop.signal);
  onTestFinished(async () => {
    stop.abort();
    await Promise.all([running, services[Symbol.asyncDispose]()]);
  });
  await clock.untilSleeping();

  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms);
    await clock.untilSleeping();
  };
  const files = async () => {
    const map = await cluster.get<ConfigMap>(ref);
    const text = Object.entries(map?.data ?? {}).map(([name, one]) => [name, Buffer.from(one)] as const);
    const binary = Object.entries(map?.binaryData ?? {}).map(
      ([name, one]) => [name, Buffer.from(one, 'base64')] as const,
    );
    return new Map([...text, ...binary]);
  };
  /** An enclave attests with the ConfigMap's files, and the agent hears what it lacks. Returns the masters' objection. */
  const attest = async ({ report }: Attestation): Promise<string | undefined> => {
    const held = [...(await files()).values()];
    const attestation = assembleAttestation({ raw: fromHex(report), certificates: [] }, held, clock.now())!;
    const guest = guestOf(attestation, { from: clock.now(), until: clock.now() });
    keeper.learn(machinesNamedIn(`It lacks files for ${machinesLacking(attestation).join(' or ')}.`));
    await clock.untilSleeping();
    if (typeof guest === 'string') return guest;
    return guest.upToDate({ minimumTcb: 0n, ...policy }) ?? guest.genuine({ kind: 'hardware', roots });
  };
  const daysLeft = async (): Promise<number> => {
    const { values } = await registry.getSingleMetric('scs_collateral_expiry_timestamp_seconds')!.get();
    return (Math.min(...values.map(({ value }) => value * 1000)) - clock.now()) / DAY;
  };
  return { services, pass, files, attest, daysLeft, warnings, cluster, registry, policy };
};

test.each([
  ['SEV-SNP', ofTurin, 2],
  ['TDX', first, 7],
])('A5: a machine with %s gets its collateral after its first report, once', async (_, machine, requests) => {
  const { attest, services, pass } = await anAgent();
  expect(await attest(machine)).toContain('collateral');
  expect(await attest(machine)).toBeUndefined();
  await pass(DAY / 2);
  expect(services.requests).toHaveLength(requests);
});

test("Intel's files stay valid for forty days, beside the administrator's own, with six requests a day", async () => {
  const { attest, services, pass, daysLeft, files } = await anAgent({ supplied: tdxFiles(first) });
  for (let day = 1; day <= 40; day++) {
    services.quotes = [issuedOn(day)];
    for (let quarter = 0; quarter < 4; quarter++) await pass(DAY / 4);
  }
  expect(await attest(first)).toBeUndefined();
  expect(await daysLeft()).toBeGreaterThan(29);
  expect(services.requests.length).toBeLessThanOrEqual(6 * 40);
  expect((await files()).get('mine-1')).toEqual(Buffer.from(tdxFiles(first)[1]!));
});

test('A5: a raised minimum works at once for a patched machine, and on every later day', async () => {
  const { attest, services, pass, policy } = await anAgent();
  const intelOn = (day: number) => [issuedOn(day, evaluated(18)), issuedOn(day, evaluated(19))];
  services.quotes = intelOn(0);
  await attest(first);
  policy.tdx = { minimumEvaluation: 19 };
  for (let day = 1; day <= 4; day++) {
    expect(await attest(first)).toBeUndefined();
    services.quotes = intelOn(10 * day);
    await pass(10 * DAY);
  }
});

test("A5: within ten minutes of a vote, a machine is judged by the policy's evaluation, also a lowered one", async () => {
  const { attest, services, pass, policy } = await anAgent({ supplied: tdxFiles(issuedOn(0, evaluated(18))) });
  const statuses = ['UpToDate', 'SWHardeningNeeded', 'OutOfDate'];
  services.quotes = statuses.map((status, i) => issuedOn(0, evaluated(18 + i, status)));
  const outcomes = [];
  for (const minimumEvaluation of [17, 19, 20, 21, 19]) {
    policy.tdx = { minimumEvaluation, tolerate: ['SWHardeningNeeded'] };
    await pass(600_000);
    outcomes.push(await attest(first));
  }
  const [outdated, unpublished] = ['OutOfDate', "below the policy's 21"].map((words) => expect.stringContaining(words));
  expect(outcomes).toEqual([undefined, undefined, outdated, unpublished, undefined]);
});

test('fresh files of an evaluation that the policy refuses hide no expiry', async () => {
  const supplied = [issuedOn(0, evaluated(18)), issuedOn(-25, evaluated(19))].flatMap(tdxFiles);
  const { pass, daysLeft, policy } = await anAgent({ renews: false, supplied });
  policy.tdx = { minimumEvaluation: 19 };
  await pass(DAY);
  expect(await daysLeft()).toBe(4);
});

test('through an outage the files stay and their expiry nears, and then they are renewed', async () => {
  const { attest, services, pass, daysLeft, warnings } = await anAgent();
  await attest(first);
  services.trouble = () => ({ status: 503 });
  await pass(24 * DAY);
  expect([await attest(first), await daysLeft()]).toEqual([undefined, 6]);
  expect(JSON.stringify(warnings)).toContain('answers 503');
  Object.assign(services, { trouble: () => undefined, quotes: [issuedOn(24)] });
  await pass(DAY / 4);
  expect(await daysLeft()).toBe(29.75);
});

test('a mirror that lags takes no newer file away', async () => {
  const { attest, services, pass, daysLeft } = await anAgent();
  await attest(first);
  services.quotes = [issuedOn(-20)];
  await pass(2 * DAY);
  expect(await daysLeft()).toBe(28);
});

const withSigner = (body: string | undefined, signer: string): VendorReply => ({
  status: 200,
  body: body ?? '',
  headers: { 'TCB-Info-Issuer-Chain': encodeURIComponent(signer) },
});
const [forger = '', forgedTcb, forgedQe = ''] = attestTdx('', {
  signer: { ...intel.stranger, name: intel.signer.name },
  issuerOf: { signer: intel.stranger },
}).collateral;
const forgedList = revocations({ ...intel.stranger, name: intel.authority.name }, [], FOR_YEARS);
const listHeader = { 'SGX-PCK-CRL-Issuer-Chain': encodeURIComponent(certificate(intel.stranger, intel.stranger, [])) };

test.each<[string, string, VendorReply]>([
  ['a forged TCB info', '/tcb?', withSigner(forgedTcb, forger)],
  ['a forged QE identity', '/qe/', { status: 200, body: forgedQe }],
  ['a forged revocation list', '/pckcrl', { status: 200, body: forgedList, headers: listHeader }],
  ['a chain without its signer', '/tcb?', withSigner(first.collateral[1], TDX_ROOT)],
  ['another genuine document', '/qe/', { status: 200, body: issuedOn(1).collateral[1]! }],
])('a mirror that serves %s takes no good file away, and hides no expiry', async (_, path, reply) => {
  const { attest, services, pass, daysLeft } = await anAgent();
  await attest(first);
  services.quotes = [issuedOn(1)];
  services.trouble = (asked) => (asked.includes(path) ? reply : undefined);
  await pass(2 * DAY);
  expect([await attest(first), await daysLeft()]).toEqual([undefined, 28]);
});

test("without Intel's root in the genesis, the files still come, so that the refusal names the root", async () => {
  const { attest } = await anAgent({ roots: [chip.root] });
  await attest(first);
  expect(await attest(first)).toContain('a root that genesis pins');
});

test('a chip that AMD does not know is asked for every ten minutes, however often it attests', async () => {
  const { attest, services, pass } = await anAgent();
  services.trouble = (path) => (path.includes('SPL') ? { status: 404 } : undefined);
  for (let i = 0; i < 5; i++) await attest(ofTurin);
  expect(services.requests.map(({ status }) => status)).toEqual([200, 404]);
  services.trouble = () => undefined;
  await pass(600_000);
  expect(await attest(ofTurin)).toBeUndefined();
});

test('without renewal the agent asks nobody, and still says when the supplied files expire', async () => {
  const { attest, services, pass, daysLeft } = await anAgent({ renews: false, supplied: tdxFiles(first) });
  await attest(ofTurin);
  await pass(25 * DAY);
  expect([await attest(first), await daysLeft(), services.requests]).toEqual([undefined, 5, []]);
});

test('the ConfigMap has text and binary files where kubectl puts them, and is written only for a change', async () => {
  const { attest, services, pass, cluster, warnings } = await anAgent();
  await attest(first);
  const { data, binaryData, apiVersion } = cluster.find<ConfigMap>('ConfigMap', 'scs-collateral')!;
  expect([apiVersion, Object.keys(data!).toSorted(), Object.keys(binaryData!).toSorted()]).toEqual([
    'v1',
    [
      'intel-signer.pem',
      'intel.pem',
      'platform-signer.pem',
      'qe-early.json',
      'qe.json',
      'tcb-90c06f000000-early.json',
      'tcb-90c06f000000.json',
    ],
    ['platform.crl', 'root.crl'],
  ]);
  await pass(2 * DAY);
  expect([services.requests.length, cluster.written('replace'), warnings]).toEqual([13, [], []]);
});

test('renewals begin 29 days before the expiry, and are six hours apart', async () => {
  const { services, pass } = await anAgent({ supplied: tdxFiles(first) });
  const requests: number[] = [];
  for (const ms of [DAY, 600_000, DAY / 4 - 600_000, 600_000]) {
    await pass(ms);
    requests.push(services.requests.length);
  }
  expect(requests).toEqual([0, 6, 6, 12]);
});

test("a missing signer's file is fetched again, but not for a machine that has had all its files", async () => {
  const { attest, services, pass, files, cluster } = await anAgent();
  const remove = (name: string): void => {
    const { data: { [name]: _, ...data } = {}, ...map } = cluster.find<ConfigMap>('ConfigMap', 'scs-collateral')!;
    cluster.put({ ...map, data });
  };
  await attest(first);
  remove('intel-signer.pem');
  await pass(600_000);
  expect([(await files()).has('intel-signer.pem'), services.requests.length]).toEqual([true, 9]);
  await pass(600_000);
  remove('intel-signer.pem');
  await pass(600_000);
  expect(services.requests).toHaveLength(9);
});

test('a damaged file is replaced by a genuine one', async () => {
  const { attest, pass, cluster, files } = await anAgent();
  await attest(first);
  const map = cluster.find<ConfigMap>('ConfigMap', 'scs-collateral')!;
  cluster.put({ ...map, data: { ...map.data, 'qe.json': forgedQe } });
  await pass(2 * DAY);
  expect(String((await files()).get('qe.json'))).toBe(first.collateral[2]);
});

test('each document has a figure while it is held, and a failed look is repeated', async () => {
  const { pass, cluster, registry, warnings } = await anAgent({ renews: false, supplied: tdxFiles(first) });
  expect(await registry.metrics()).toContain(`{document="QE identity"} ${(START + 30 * DAY) / 1000}`);
  cluster.remove('ConfigMap', 'scs-collateral');
  cluster.onRequest = () => {
    if (warnings.length === 0) throw new Error('away');
  };
  await pass(600_000);
  await pass(600_000);
  expect([await registry.metrics(), warnings.length]).toEqual([expect.not.stringContaining('document='), 1]);
});
