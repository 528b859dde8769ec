/**
 * test/integration/charts/charts.test.ts runs the command against a real API server, without nodes.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { forbidden, testApiServer } from '@scs/client/testing/api-server.ts';
import { symphony } from '../../testing/cli.ts';
import { links } from '../../testing/master-links.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-doctor-'));
afterAll(() => rmSync(folder, { recursive: true }));
const genesis = readFileSync(join(import.meta.dirname, '../../testing/format-3/genesis.bin'), 'utf8');

const READY = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
const aMaster = (index: number, status: object = READY, nodeName = `node-${index}`) => ({
  metadata: { name: `scs-master-${index}-0`, uid: `pod-${index}`, labels: { 'app.kubernetes.io/name': 'scs-master' } },
  spec: { nodeName, containers: [{ name: 'master', image: 'scs-master' }] },
  status,
});
const doctor = async (
  third: object | undefined,
  events: readonly object[] = [],
  metrics = '',
  services: readonly object[] = [],
  bindings: readonly object[] = [],
) => {
  const bodies: Readonly<Record<string, object | string>> = {
    serviceaccounts: { items: [0, 1, 2].map((seat) => ({ metadata: { name: `scs-master-${seat}` } })) },
    pods: { items: [aMaster(0), aMaster(1), ...(third ? [third] : [])] },
    persistentvolumeclaims: { items: [{ metadata: { name: 'data-scs-master-0-0' }, status: { phase: 'Bound' } }] },
    services: { items: services },
    events: { items: events },
    clusterrolebindings: { items: bindings },
    apis: { groups: [] },
    'scs-genesis': { data: { 'genesis.bin': genesis } },
    metrics: `scs_log_height 12\n${metrics}\n${links()}`,
  };
  await using server = await testApiServer((path) => ({ body: bodies[basename(path)]! }));
  writeFileSync(join(folder, 'kubeconfig'), server.kubeconfig);
  return await symphony(['doctor', '--kubeconfig', join(folder, 'kubeconfig')]);
};

test('a healthy group passes, with a note on what is risky', async () => {
  const { code, out } = await doctor(aMaster(2, READY, 'node-0'));
  expect([code, out]).toEqual([
    0,
    expect.stringMatching(/are simulated.*3 are ready.*share a node.*One of three may fail/s),
  ]);
});

const stuck = (container: object) => aMaster(2, { containerStatuses: [{ ready: false, ...container }] });
test.each<[string, object | undefined, object[]]>([
  [
    'no node has room',
    aMaster(2, { conditions: [{ type: 'PodScheduled', status: 'False', message: 'no node has room' }] }),
    [],
  ],
  ['Back-off pulling image', stuck({ state: { waiting: { message: 'Back-off pulling image' } } }), []],
  [
    'DiskForeign: not ours',
    stuck({ lastState: { terminated: { exitCode: 3, message: 'DiskForeign: not ours\n' } } }),
    [],
  ],
  ['exit code 137 (OOMKilled)', stuck({ lastState: { terminated: { exitCode: 137, reason: 'OOMKilled' } } }), []],
  ['secret not found', stuck({}), [{ involvedObject: { uid: 'pod-2' }, message: 'secret not found' }]],
  [
    'It has no pod. Creating one failed at 2030-01-01T08:00:00Z: exceeded quota',
    undefined,
    [
      {
        reason: 'FailedCreate',
        involvedObject: { name: 'scs-master-2' },
        message: 'exceeded quota',
        lastTimestamp: '2030-01-01T08:00:00Z',
      },
    ],
  ],
])('a master that does not run is explained: %s', async (words, third, events) => {
  const { code, out, err } = await doctor(third, events);
  expect(out.split('\n').filter((line) => line.startsWith('wrong'))).toEqual([expect.stringContaining(words)]);
  expect([code, err]).toEqual([1, expect.stringContaining('One thing is wrong')]);
});

test("the masters' own alarms are shown", async () => {
  expect((await doctor(aMaster(2), [], 'scs_settlement_stuck 1\n')).out).toMatch(
    /^wrong +Master 0 .*\(SettlementStuck\)$/m,
  );
});

test("a master's certificate fails the check in its last 90 days", async () => {
  const withDaysLeft = (days: number) =>
    doctor(aMaster(2), [], `scs_tls_certificate_remaining_seconds ${days * 86_400}\n`);
  expect((await withDaysLeft(89)).out).toMatch(/^wrong +Master 0 .*\(CertificateExpiring\)$/m);
  expect((await withDaysLeft(91)).code).toBe(0);
});

test("an agent's warning of its certificate is shown, until its pod is replaced", async () => {
  const warning = (name: string) => ({
    reason: 'CertificateExpiring',
    involvedObject: { name },
    message: 'It expires.',
  });
  expect((await doctor(aMaster(2), [warning('scs-master-2-0')])).out).toMatch(/^wrong +certificate +It expires/m);
  expect((await doctor(aMaster(2), [warning('a-former-pod')])).code).toBe(0);
});

test('a cluster-wide view is named, because it reads the proofs of all results', async () => {
  const binding = (role: string, name: string) => ({
    metadata: { name },
    roleRef: { name: role },
    subjects: [{ kind: 'Group', name: 'all' }],
  });
  const { code, out } = await doctor(
    aMaster(2),
    [],
    '',
    [],
    [binding('view', 'staff'), binding('scs-applicant', 'guests')],
  );
  expect([code, out.match(/^.*clusterrolebinding\/.*$/gm)]).toEqual([
    0,
    [expect.stringMatching(/^note +clusterrolebinding\/staff +It lets Group all read/)],
  ]);
});

test('a backup that does not reach its bucket fails the check', async () => {
  const { code, out } = await doctor(aMaster(2), [], 'scs_backup_behind 1\n');
  expect([code, out]).toEqual([1, expect.stringMatching(/^wrong +Master 0 .*not backed up.*\(ArchiveNotSent\)$/m)]);
});

test.each([
  [/^ok +load balancers .*\[2001:db8::7\]:7445/m, '2020', [{ ip: '2001:db8::7' }]],
  [/^wrong +load balancers .*scs-master-1-public.*k3s.*--masters/m, '2020', []],
  [/^note +load balancers /m, '2999', []],
])('a load balancer has some minutes to get its address: %s', async (finding, year, ingress) => {
  const service = {
    metadata: { name: 'scs-master-1-public', creationTimestamp: `${year}-01-01T00:00:00Z` },
    spec: { ports: [{ port: 7445 }] },
    status: { loadBalancer: { ingress } },
  };
  expect((await doctor(aMaster(2), [], '', [service])).out).toMatch(finding);
});

test.each([
  ['v1.30.9-eks-1', 'wrong'],
  ['v1.31.1-gke.2', 'ok'],
])('without an installation the cluster itself is checked: %s is %s', async (gitVersion, verdict) => {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  await using server = await testApiServer((path) => {
    if (path.endsWith('leases')) return forbidden('no leases for you');
    const items = path.endsWith('storageclasses') ? [{ metadata: { name: 'disk', annotations } }] : [];
    return { body: { gitVersion, items } };
  });
  writeFileSync(join(folder, 'kubeconfig'), server.kubeconfig);
  const { code, out, err } = await symphony(['doctor', '--kubeconfig', join(folder, 'kubeconfig')]);
  expect(out).toMatch(new RegExp(`^${verdict} +version.*\nok +storage.*disk.*\nnote +clocks.*not allowed`));
  expect([code, err]).toEqual([1, expect.stringContaining('No chart of SCS is installed')]);
});

test.each(['', 'simulation: true', '{ [', 'a: *b'])('-f says what it takes in place of %j', async (input) => {
  expect((await symphony(['doctor', '-f', '-'], { input })).err).toContain('-f takes the output of helm template');
});

const pinnedBy = (key: string) => ({
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: 'In', values: ['a'] }] }] } },
});
test.each<[string, string, object | undefined, RegExp]>([
  [
    'with a backup',
    'BackedUp',
    pinnedBy('topology.kubernetes.io/zone'),
    /ok +alder\/shop backup +The last backup.*Z\.$/,
  ],
  ['without backups', 'BackupNotConfigured', {}, /note +alder\/shop backup .*\(BackupNotConfigured\)$/],
  ['on a host path', 'BackedUp', { hostPath: { path: '/data' } }, /note +alder\/shop journal .*\(JournalOnNode\)$/],
  ['on a local driver', 'BackedUp', pinnedBy('topology.topolvm.io/node'), /\(JournalOnNode\)$/],
  [
    'on a disk that the user may not see',
    'BackedUp',
    undefined,
    /note +alder\/shop journal .*not known.*administrator.*doctor -n alder$/,
  ],
])('B8: a Vault %s', async (_, reason, disk, said) => {
  const condition = { type: 'Ready', status: 'True', reason: 'Registered', message: '', lastTransitionTime: '' };
  const restorable = { ...condition, type: 'Restorable', status: reason === 'BackedUp' ? 'True' : 'False', reason };
  const status = { state: 'Ready', lastBackupTime: '2026-01-01T03:00:00Z', conditions: [condition, restorable] };
  const volumes = [{ name: 'journal', persistentVolumeClaim: { claimName: 'far' } }];
  const agent = { metadata: { labels: { 'app.kubernetes.io/name': 'scs-agent' } }, status: READY };
  const bodies: Readonly<Record<string, object | undefined>> = {
    serviceaccounts: { items: [{ metadata: { name: 'scs-agent' } }] },
    pods: { items: [agent, { metadata: { name: 'vault-shop-0' }, spec: { volumes }, status: READY }] },
    persistentvolumeclaims: { items: [{ metadata: { name: 'far' }, spec: { volumeName: 'disk' } }] },
    events: { items: [] },
    apis: { groups: [] },
    'scs-genesis': { data: { 'genesis.bin': genesis } },
    vaults: { items: [{ metadata: { namespace: 'alder', name: 'shop' }, status }] },
    disk: disk && { spec: disk },
  };
  await using server = await testApiServer((path) => {
    const body = bodies[basename(path)];
    return body ? { body } : forbidden('no');
  });
  writeFileSync(join(folder, 'kubeconfig'), server.kubeconfig);
  const { code, out } = await symphony(['doctor', '-n', 'alder', '--kubeconfig', join(folder, 'kubeconfig')]);
  expect([code, out]).toEqual([0, expect.stringMatching(said)]);
});
