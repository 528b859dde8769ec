/** The objects have the names, labels and variables that release 10's charts give them. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { forbidden, testApiServer } from '@scs/client/testing/api-server.ts';
import { encodeGenesis } from '@scs/protocol/governance';
import { aChainlessGenesis } from '@scs/protocol/testing/pilot.ts';
import { symphony } from '../../testing/cli.ts';

/** The items of each list. A list that is null is forbidden. */
type Lists = Readonly<Record<string, readonly object[] | null>>;

const upgradeNotes = async (account: string, version: string, lists: Lists): Promise<string[]> => {
  const labels = { 'app.kubernetes.io/version': version };
  const all: Lists = { serviceaccounts: [{ metadata: { name: account, labels } }], ...lists };
  const genesis = Buffer.from(encodeGenesis(aChainlessGenesis())).toString();
  await using server = await testApiServer((path) => {
    const items = all[basename(path)];
    if (items === null) return forbidden('no');
    if (path.endsWith('scs-genesis')) return { body: { data: { 'genesis.bin': genesis } } };
    return path.endsWith('tlsroutes') && !items ? undefined : { body: { groups: [], items: items ?? [] } };
  });
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-doctor-'));
  writeFileSync(join(folder.path, 'kubeconfig'), server.kubeconfig);
  const { out, err } = await symphony(['doctor', '-n', 'here', '--kubeconfig', join(folder.path, 'kubeconfig')]);
  expect(out, err).not.toBe('');
  return out.split('\n').filter((line) => /^note +(\S+ )?upgrade /.test(line));
};
const anchorsIn = (notes: readonly string[]): string[] => notes.map((note) => note.replace(/.*CHANGELOG\.md#/, ''));

const aPod = (program: string, variables: Readonly<Record<string, string>> = {}, secretName = 'scs-tls') => ({
  metadata: { name: program, labels: { 'app.kubernetes.io/name': program } },
  spec: {
    containers: [{ env: Object.entries(variables).map(([name, value]) => ({ name, value })) }],
    volumes: [{ name: 'tls', secret: { secretName } }],
  },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
});
const aBinding = (role: string, name: string, namespace?: string) => ({
  metadata: { name, namespace },
  roleRef: { name: role },
  subjects: [{ kind: 'Group', name }],
});
const inForce = (protocolVersion: number) => [{ status: { state: 'Active', protocolVersion } }];
const OF_EVERY_GROUP = ['new-plugin', 'heaviest'];
const OF_EVERY_OWNER = [...OF_EVERY_GROUP, 'accept-votes', 'fewer-people', 'long-texts', 'owners-plugin'];

const OPEN_MASTERS: Lists = {
  pods: [aPod('scs-master')],
  policyversions: inForce(9),
  services: [{ metadata: { name: 'scs-master-0-public' }, spec: { ports: [{ port: 7444 }] } }],
  tlsroutes: [{}],
  clusterroles: [{ metadata: { name: 'scs-viewer' } }],
  clusterrolebindings: [aBinding('scs-public-reader', 'system:authenticated')],
  rolebindings: [
    aBinding('scs-master-tasks', 'masters', 'analysts'),
    aBinding('view', 'dashboard', 'analysts'),
    aBinding('view', 'strangers', 'elsewhere'),
  ],
};

test('an operator is told the rows of her masters, until she has upgraded', async () => {
  const notes = await upgradeNotes('scs-master-0', '0.10.0', OPEN_MASTERS);
  const rows = ['step-up', 'masters-backup', 'load-balancers', 'gateway', 'readers', 'task-readers'];
  expect(anchorsIn(notes)).toEqual([...OF_EVERY_GROUP, ...rows]);
  expect(notes.at(-1)).toContain(': analysts/dashboard. ');
  expect(await upgradeNotes('scs-master-0', '0.11.0', OPEN_MASTERS)).toEqual([]);
});

test('prepared masters have only the rows of every group, and a list that is forbidden is named', async () => {
  const lists = { pods: [aPod('scs-master', { SCS_ARCHIVE: '{}' })], policyversions: inForce(10), clusterroles: null };
  expect(anchorsIn(await upgradeNotes('scs-master-0', '0.10.0', lists))).toEqual([
    ...OF_EVERY_GROUP,
    expect.stringContaining('You may not list the ClusterRoles'),
  ]);
});

test('rights that aggregateClusterRoles has left behind are named', async () => {
  const labels = { 'rbac.authorization.k8s.io/aggregate-to-edit': 'true' };
  const lists = { clusterroles: [{ metadata: { name: 'scs-submitter', labels } }] };
  expect(anchorsIn(await upgradeNotes('scs-master-0', '0.10.0', lists))).toContain('aggregated-roles');
});

const slicesReach = (to?: readonly object[]) => [
  { metadata: { name: 'scs-slices' }, spec: { egress: [{ to, ports: [{ port: 443 }] }] } },
];

test('an owner is told the rows of her chart and her Vaults', async () => {
  const variables = { SCS_MASTERS: 'master.example:443', SCS_PROXY: 'http://proxy:3128', SCS_JOURNAL_CLAIMS: 'false' };
  const domains = [{ name: 'shop.sale', usages: ['analytics'], classes: ['query'] }];
  const spec = { enterprise: 'alder', domains, sizeBand: 1, subjects: { kind: 'code' } };
  const notes = await upgradeNotes('scs-agent', '0.10.0', {
    pods: [aPod('scs-agent', variables), aPod('scs-sponsor')],
    networkpolicies: slicesReach(),
    vaults: [{ metadata: { namespace: 'here', name: 'shop' }, spec }],
  });
  const rows = ['network-masters', 'network-proxy', 'journal-claims', 'sponsor-certificate', 'kind-code'];
  expect(anchorsIn(notes)).toEqual([...OF_EVERY_OWNER, ...rows]);
  expect(notes.at(-1)).toMatch(/^note +here\/shop upgrade /);
});

test('a prepared owner has only the rows of every owner', async () => {
  const notes = await upgradeNotes('scs-agent', '0.10.0', {
    pods: [aPod('scs-agent', { SCS_MASTERS: 'master.example:443' }), aPod('scs-sponsor', {}, 'scs-sponsor-tls')],
    networkpolicies: slicesReach([{ ipBlock: { cidr: '192.0.2.0/29' } }]),
  });
  expect(anchorsIn(notes)).toEqual(OF_EVERY_OWNER);
});

test("a signer's administrator is told the rows of her Tasks", async () => {
  const long = { class: 'query', usage: 'analytics', query: {} };
  const specs = {
    short: { sql: 'SELECT 1' },
    sundays: { sql: 'SELECT 1', schedule: '0 6 * * 7' },
    long,
    chosen: { ...long, coordination: { quorum: 2 } },
    signed: { ...long, authorization: {} },
    trees: { sql: 'SELECT 1', fit: { kind: 'trees' } },
  };
  const notes = await upgradeNotes('scs-signer', '0.10.0', {
    pods: [aPod('scs-signer', { SCS_TASK_NAMESPACE: 'here' })],
    tasks: Object.entries(specs).map(([name, spec]) => ({ metadata: { name }, spec })),
  });
  expect(notes.map((note) => /(?:: (.*)\. )?See CHANGELOG\.md#(.*)/.exec(note)?.slice(1).join(' ').trim())).toEqual([
    'signer-namespace',
    'signer-memory',
    'empty-noise',
    'sundays schedules',
    'sundays kept-runs',
    'long default-quorum',
    'trees removed-trainings',
  ]);
});

test("a Vault that this release can't read is named, and fails no other check", async () => {
  const vaults = [{ metadata: { namespace: 'here', name: 'shop' }, spec: { enterprise: 'alder' } }];
  const notes = await upgradeNotes('scs-agent', '0.10.0', { pods: [aPod('scs-agent')], vaults });
  expect(notes).toEqual([expect.stringContaining('The list of Vaults in here is not valid')]);
});
