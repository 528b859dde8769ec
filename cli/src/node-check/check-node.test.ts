/** Sidecars, namespaces and options that `test/kata/first-day.test.ts` does not have. */
import { hash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { forbidden, notFound, testApiServer } from '@scs/client/testing/api-server.ts';
import { failureOf } from '@scs/client/testing/stubs.ts';
import { aFolder } from '@scs/client/testing/surroundings.ts';
import type { Pod } from '@scs/operator/check-pod';
import { attestationAgentReply } from '@scs/proto/testing/guest-evidence.ts';
import { startVendorServices } from '@scs/proto/testing/vendor-services.ts';
import { startReportData } from '@scs/protocol/attestation';
import { encodeGenesis } from '@scs/protocol/governance';
import { AN_HOUR } from '@scs/protocol/testing/enclaves/hardware.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { ofTurin, TURIN, TURINS_GENESIS } from '../testing/a-turin.ts';
import { anInitdata, IMAGES } from '../testing/an-initdata.ts';
import { anInvocation } from '../testing/an-invocation.ts';
import { checkNode } from './check-node.ts';
import { checkFile, hardwareGenesis, timeOf } from './check.ts';
import { readGroupRules } from './group-rules.ts';

const INITDATA = await anInitdata('default ReadStreamRequest := true');
const env = Object.entries({
  ...Object.fromEntries(
    ['GENESIS', 'KEYS', 'TLS', 'IMAGE_VAULT', 'IMAGE_SIDECAR', 'IMAGE_EXECUTOR'].map((n) => [n, 'x']),
  ),
  NAMESPACE: 'alder',
  MASTERS: 'a.invalid:1,b.invalid:1,c.invalid:1',
  RUNTIME_CLASS: 'kata-qemu-snp',
}).map(([name, value]) => ({ name: `SCS_${name}`, value }));
const vaultsWith = (measurements: string[]) => ({
  items: [{ metadata: { name: 'shoppers' }, spec: { sizeBand: 0, measurements }, status: { state: 'Ready' } }],
});
const INSTALLED: Readonly<Record<string, object | undefined>> = {
  'scs-agent': { spec: { template: { spec: { containers: [{ name: 'agent', env }] } } } },
  'scs-genesis': { data: { 'genesis.bin': Buffer.from(encodeGenesis(TURINS_GENESIS)).toString() } },
  vaults: vaultsWith([]),
  actors: { items: [] },
};
const reporting =
  (fields = {}, more = {}) =>
  (nonce: string): string =>
    JSON.stringify({ attestation: { ...ofTurin({ reportData: startReportData(nonce), ...fields }), ...more } });

interface Given {
  readonly objects?: typeof INSTALLED;
  readonly answer?: (nonce: string) => string;
  readonly options?: (at: (name: string) => string) => Record<string, string | undefined>;
  readonly fetches?: boolean;
}

const check = async ({ objects = {}, answer = reporting(), options, fetches }: Given) => {
  const pods: Pod[] = [];
  await using api = await testApiServer((path, body, { method }) => {
    const name = path.split('/').at(-1)!;
    if (method === 'POST' && name === 'pods') pods.push(body as Pod);
    if (method === 'POST') return { body: body as object };
    if (name.startsWith('report-')) return { body: answer(name.slice('report-'.length)) };
    if (method === 'GET' && name.startsWith('scs-check-'))
      return { body: { ...pods[0], status: { conditions: [{ type: 'Ready', status: 'True' }] } } };
    const object = { ...INSTALLED, n: {}, events: { items: [] }, ...objects }[name];
    return object ? { body: object } : notFound('objects', name);
  });
  await using vendors = await startVendorServices({
    chips: [{ ...TURIN, revocation: TURIN.emptyRevocation }],
    quotes: [],
  });
  const other = {
    ...TURINS_GENESIS,
    policy: { ...TURINS_GENESIS.policy, enclave: { ...TURINS_GENESIS.policy.enclave, hostData: ['bb'.repeat(32)] } },
  };
  const folder = aFolder({
    kubeconfig: api.kubeconfig,
    initdata: INITDATA,
    other: encodeGenesis(other),
    'collateral/Turin.pem': TURIN.root,
    'collateral/Turin.crl': 'outdated',
    ...Object.fromEntries(TURIN.collateral.map((part, i) => [`collateral/${i}`, part])),
  });
  const at = (name: string): string => join(folder, name);
  const invocation = anInvocation(
    {
      ...Object.fromEntries(['kubeconfig', 'collateral', 'out'].map((name) => [name, at(name)])),
      namespace: 'alder',
      'collateral-mirror': vendors.url,
      ...(!fetches && { 'no-fetch': '' }),
      ...options?.(at),
    },
    { now: () => new Date(AN_HOUR.from) },
  );
  const failure = await failureOf(() => checkNode(invocation, 'n', undefined));
  const record = (existsSync(at('out')) ? JSON.parse(readFileSync(at('out'), 'utf8')) : {}) as {
    findings?: { check: string; problem?: string; unchecked?: string }[];
    warnings?: string[];
    attestation?: object;
  };
  const doubts = record.findings?.flatMap(({ check: name, problem, unchecked }) =>
    (problem ?? unchecked) ? [`${name} ${problem ? 'NO' : '?'} ${problem ?? unchecked}`] : [],
  );
  const asked = vendors.requests.map(({ path }) => path.replace(/\?.*/, ''));
  return { failure, record, doubts, pod: pods[0], asked, at, out: invocation.printed.join('\n'), err: invocation.said };
};

const UNINSTALLED: Given = {
  objects: { 'scs-agent': undefined },
  options: (at) => ({ initdata: at('initdata'), 'runtime-class': 'kata-qemu-snp' }),
};
const hostData = hash('sha256', INITDATA);

test.each<[string, Given, unknown[]]>([
  ['an installed agent', {}, []],
  ['no ready Vault', { objects: { vaults: { items: [] } } }, ['vault ? the namespace has no Vault that is ready']],
  ['an answer that is no report', { answer: () => 'hello' }, ['attested NO its answer is no report']],
  ['an unreadable report', { answer: reporting({}, { report: '00' }) }, [expect.stringMatching(/^attested NO .*1184/)]],
  ['another genesis', { options: (at) => ({ genesis: at('other') }) }, [expect.stringMatching(/^initdata NO/)]],
  ['no agent', { ...UNINSTALLED, answer: reporting({ hostData }) }, [expect.stringMatching(/^vault \? neither/)]],
  ['no agent, and other initdata', UNINSTALLED, [expect.stringMatching(/^initdata NO/), expect.any(String)]],
])('A2: the findings with %s', async (_, given, expected) => {
  const { doubts, failure, out, record, asked } = await check(given);
  expect(doubts).toEqual(expected);
  expect(failure).toMatch(doubts!.join().includes(' NO ') ? /^AttestationInvalid/ : /^none$/);
  expect(out).toMatch(/^node {9}n\n.*^started {6}yes$.*^Wrote /ms);
  expect([out.includes('create configmap'), asked]).toEqual([false, []]);
  expect('attestation' in record).toBe(!doubts!.join().includes('no report'));
});

test("an installed guest is judged without the plugin's folder, which only gives the advice", async () => {
  const { doubts, out, asked, at } = await check({ answer: reporting({}, { collateral: [] }), fetches: true });
  expect(doubts).toEqual([expect.stringMatching(/^genuine NO .*collateral/)]);
  expect(out).toContain(`kubectl -n alder create configmap scs-collateral --from-file=${at('collateral')} `);
  expect(out).not.toContain('To fetch');
  // The folder has the certificates of Turin already.
  expect(asked).toEqual(['/vcek/v1/Turin/crl', '/vcek/v1/Turin/c2c2c2c2c2c2c2c2']);
  expect(readdirSync(at('collateral'))).toContain('Turin-c2c2c2c2c2c2c2c2-5100000004030201.der');
});

test('a download that fails is a warning, and its command is printed', async () => {
  const { err, out } = await check({ answer: reporting({ chipId: 'c3'.repeat(8).padEnd(128, '0') }), fetches: true });
  expect(err).toContainEqual(expect.stringMatching(/^Warning: Turin-c3.* answers 404/));
  expect((await check({})).out).toContain('holds no current revocation list');
  expect(out).not.toContain('holds no current revocation list');
});

test('options replace the runtime class and the initdata of an installed agent', async () => {
  const classed = await check({ options: () => ({ 'runtime-class': 'kata-other' }) });
  expect(classed.pod).toMatchObject({
    metadata: { name: expect.stringMatching(/^scs-check-[0-9a-f]{6}$/) },
    spec: { runtimeClassName: 'kata-other', containers: [{ image: 'x' }] },
  });
  expect(classed.record.warnings).toEqual([]);
  const { pod, record, at } = await check({ options: (path) => ({ initdata: path('initdata') }) });
  expect(pod?.spec).toMatchObject({ runtimeClassName: 'kata-qemu-snp', containers: [{ image: IMAGES[1] }] });
  expect(JSON.stringify(pod)).toContain('shoppers');
  expect(record.warnings).toEqual([expect.stringContaining(`${at('initdata')} allows ReadStreamRequest`)]);
});

test.each(['initdata', 'runtime-class'])('without an agent, --%s alone starts no pod', async (option) => {
  const { failure, pod } = await check({ ...UNINSTALLED, options: (at) => ({ [option]: at('initdata') }) }).catch(
    (error: Error) => ({ failure: error.message, pod: undefined }),
  );
  expect([failure, pod]).toEqual([expect.stringContaining('Namespace alder has no agent'), undefined]);
});

test("a file is held against --initdata, which is also checked for the guest's logs", async () => {
  const run = async (fields: object) => {
    const evidence = attestationAgentReply(ofTurin(fields));
    const folder = aFolder({ evidence, root: TURIN.root, initdata: INITDATA });
    const invocation = anInvocation({ initdata: join(folder, 'initdata'), at: '2026-06-01' });
    return [await failureOf(() => checkFile(join(folder, 'evidence'), invocation)), invocation.said];
  };
  const warnings = [expect.stringMatching(/^Warning: .* allows ReadStreamRequest/)];
  expect(await run({ hostData })).toEqual(['none', warnings]);
  expect(await run({})).toEqual([expect.stringMatching(/^AttestationInvalid: The masters would refuse/), warnings]);
  expect(await run({ cpuid: '1a5000' })).toEqual([
    expect.stringMatching(/^AttestationInvalid: .*evidence.*Venice/),
    [],
  ]);
});

test.each([
  ['', /^AttestationInvalid: .* is an empty TDX quote/],
  [new Uint8Array(2 ** 20 + 1), /^AttestationInvalid: .* is neither/],
])('a file without a report is named: %#', async (evidence, failure) => {
  expect(await failureOf(() => checkFile(join(aFolder({ evidence }), 'evidence'), anInvocation()))).toMatch(failure);
});

test('--at takes only a date that begins with its year', () => {
  expect(timeOf(anInvocation({ at: '1970-01-02' }))).toBe(86_400_000);
  for (const at of ['7', '2026-13-45', 'Jan 1 2026-0100']) expect(() => timeOf(anInvocation({ at }))).toThrow('--at');
});

test('a genesis without hardware is refused only if it is named', async () => {
  const genesis = join(aFolder({ genesis: encodeGenesis(aGenesis()) }), 'genesis');
  expect(await hardwareGenesis(anInvocation({ SCS_GENESIS: genesis }))).toBeUndefined();
  await expect(hardwareGenesis(anInvocation({ genesis }))).rejects.toMatchObject({ code: 'AttestationInvalid' });
});

test.each([
  [undefined, "Name the masters' cluster with --context."],
  [{ body: { items: [] } }, 'This cluster has no masters.'],
  [forbidden('no right'), 'no right'],
])("G1: without the masters' answer, the rules are those of the genesis: %#", async (reply, why) => {
  const api = await testApiServer(() => reply);
  onTestFinished(async () => api[Symbol.asyncDispose]());
  const given = { genesis: 'file', ...(reply && { kubeconfig: join(aFolder({ config: api.kubeconfig }), 'config') }) };
  const { policy, actors } = TURINS_GENESIS;
  expect(await readGroupRules(anInvocation(given), TURINS_GENESIS)).toEqual({
    genesis: TURINS_GENESIS,
    policy,
    enterprises: actors.filter(({ role }) => role === 'enterprise'),
    fallback: expect.stringContaining(why),
  });
  if (!reply) return;
  const interrupt = new AbortController();
  const interrupted = readGroupRules(anInvocation(given, { signal: interrupt.signal }), TURINS_GENESIS);
  interrupt.abort();
  await expect(interrupted).rejects.toMatchObject({ code: 'Interrupted' });
});

test('an agent without a runtime class starts no pod', async () => {
  const containers = [{ name: 'agent', env: env.filter(({ name }) => name !== 'SCS_RUNTIME_CLASS') }];
  const { failure, pod } = await check({ objects: { 'scs-agent': { spec: { template: { spec: { containers } } } } } });
  expect([failure, pod]).toEqual([expect.stringContaining('--runtime-class'), undefined]);
});
