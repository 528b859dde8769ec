/** A user applies the short and the long form of a Task, on the oldest Kubernetes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { until } from '../../../tools/cluster/api.ts';
import { startControlPlane, type ControlPlane } from '../../../tools/cluster/control-plane.ts';
import { kubectlOf, type Kubectl } from '../../../tools/cluster/kubectl.ts';
import { VERSION_VARIABLE } from '../../../tools/cluster/tools/version.ts';
import { openHelm } from '../charts/helm.ts';
import { aTask, minimalSpec } from './objects.ts';

const sql = 'SELECT count(*) FROM retail.purchase';
const privacy = { epsilon: '0.1', minimumResultCardinality: 20 };
const LONG = { sql, class: 'query', usage: 'analytics', privacy, maxFee: '20' };
const WARNING = 'quorum is left at 2';
const PATIENCE = { timeoutMs: 60_000, everyMs: 500 };
const SIDES = ['--server-side=false', '--server-side=true'];

const ending = new AsyncDisposableStack();
let plane: ControlPlane;
let analyst: Kubectl;

const apply = (name: string, spec: object, ...flags: readonly string[]) => {
  const file = join(plane.folder, 'task.json');
  writeFileSync(file, JSON.stringify(aTask(name, { ...spec })));
  return analyst.attempt('apply', '-f', file, ...flags);
};
/** A patch stores a quorum that the applied manifest lacks, as release 8's definition did. */
const isWarning = async (): Promise<true | undefined> => {
  await apply('probe', LONG);
  const patch = JSON.stringify({ spec: { coordination: { quorum: 2 } } });
  const { stderr } = await analyst.attempt('patch', 'task/probe', '-n', 'retail', '--type=merge', '-p', patch, '--dry-run=server');
  return stderr.includes(WARNING) || undefined;
};
const dryRun = (spec: object, ...flags: readonly string[]) => apply('tried', spec, '--dry-run=server', ...flags);

beforeAll(async () => {
  vi.stubEnv(VERSION_VARIABLE, 'oldest');
  plane = ending.adopt(await startControlPlane({ name: 'short-form' }), (one) => one.stop());
  const helm = ending.adopt(await openHelm(), (one) => one.close());
  analyst = await kubectlOf(plane.user('analyst', ['system:masters']));
  await analyst('create', 'namespace', 'retail');
  const set = ['users={analyst}', 'taskNamespace=retail', 'group.kubeconfigSecret=scs-group'];
  await helm.install('signer', 'scs-signer', plane.kubeconfig, { namespace: 'default', set });
  await until('the warning', isWarning, PATIENCE);
});
afterAll(() => ending.disposeAsync());

test.each<object>([
  { sql },
  { sql, privacy: { budget: '2.5%' }, maxFee: 20 },
  { sql, privacy: { epsilon: 0.1 }, maxFee: 12.5 },
  { sql, fit: { kind: 'linear', label: 'age' } },
  { sql, audience: { expiresSeconds: 60 } },
  LONG,
  { ...LONG, coordination: { quorum: 'all' } },
  { ...LONG, coordination: { quorum: 2 } },
])('%j is stored as it is written, without a warning', async (spec) => {
  for (const side of SIDES) {
    const { stdout, stderr } = await dryRun(spec, side, '-o=jsonpath={.spec}');
    expect(stderr).toBe('');
    expect(JSON.parse(stdout)).toEqual(spec);
  }
});

test.each<[object, string]>([
  [{ sql, privacy: { budget: 5 } }, 'such as 5%'],
  [{ sql, privacy: { budget: '0%' } }, 'such as 5%'],
  [{ sql, privacy: { budget: '5%', epsilon: 0.1 } }, 'remove one of them'],
  [{ sql, privacy: { epsilon: 0 } }, 'spec.privacy.epsilon'],
  [{ sql, privacy: { epsilon: '0.0' } }, 'spec.privacy.epsilon'],
  [{ sql, maxFee: true }, 'spec.maxFee'],
  [{ sql, maxFee: [1] }, 'spec.maxFee'],
  [{ query: { domain: 'retail.purchase' } }, 'without spec.sql needs class, usage'],
  [{ ...minimalSpec, maxFee: undefined }, 'a signed Task needs class, usage'],
  [{ ...minimalSpec, maxFee: 25 }, 'spec.maxFee'],
])('%j is refused', async (spec, message) => {
  expect((await dryRun(spec)).stderr).toContain(message);
});

test("a signed Task's amounts stay, although rules can't read them", async () => {
  expect((await apply('signed', minimalSpec)).stderr).toBe('');
  expect((await analyst.attempt('label', 'task/signed', '-n', 'retail', 'team=data')).stderr).toBe('');
  for (const change of [{ maxFee: '99' }, { privacy: { ...minimalSpec.privacy, epsilon: '0.9' } }])
    expect((await apply('signed', { ...minimalSpec, ...change })).stderr).toContain('immutable');
});

test("release 8's default outlives an edit to the short form, with a warning until the quorum is written", async () => {
  const path = '/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/coordination/default';
  const setDefault = async (patch: object, quorum: string): Promise<void> => {
    await analyst('patch', 'crd/tasks.scp.symphony.foundation', '--type=json', '-p', JSON.stringify([patch]));
    const stored = async () => (await dryRun(LONG, '-o=jsonpath=[{.spec.coordination.quorum}]')).stdout;
    await until('the changed definition', async () => (await stored()) === `[${quorum}]` || undefined, PATIENCE);
  };
  await setDefault({ op: 'add', path, value: { quorum: 2 } }, '2');
  for (const [i, side] of SIDES.entries()) await apply(`old-${i}`, LONG, side);
  await setDefault({ op: 'remove', path }, '');
  for (const [i, side] of SIDES.entries()) {
    expect((await apply(`old-${i}`, { sql }, side)).stderr).toContain(WARNING);
    expect((await apply(`old-${i}`, { sql, coordination: { quorum: 'all' } }, side)).stderr).toBe('');
  }
});
