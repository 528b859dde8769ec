/**
 * docs/start/your-own-data.md and examples/promotion with the bundled plugin, an API server, three
 * masters, the agent's reconciler and Vaults with their enclaves. A script stands in for kubectl's
 * way into a pod.
 */
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { EXAMPLES } from '@scs/cli/internal/commands/lists/examples.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { withTableFile } from '@scs/client/tables';
import { submitterFolder } from '@scs/client/testing/settled-task.ts';
import { aConfig } from '@scs/operator/internal/agent/testing/a-config.ts';
import { reconcileVault, type VaultContext } from '@scs/operator/internal/agent/vaults/vault-reconciler.ts';
import { scpKind } from '@scs/operator/internal/kube/kinds.ts';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { generateSealKey } from '@scs/proto';
import { encodeGenesis } from '@scs/protocol/governance';
import { specDigest, type Vault } from '@scs/protocol/resources';
import { catalogueInForce } from '@scs/protocol/rules';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { actorKey, masterKey } from '@scs/protocol/testing/keys.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { socketPath, startAdmin, type AdminServices } from '@scs/vault/internal/admin/socket.ts';
import { localAttributes } from '@scs/vault/internal/import/local-attributes.ts';
import { peekNextJournalHead, refreshedRollbackRefusal } from '@scs/vault/internal/masters/rollback-check.ts';
import { aFolder, openStore } from '@scs/vault/testing/a-store.ts';
import { linkDuckDb } from '../../cli/build.ts';
import { writeCachedPlugin } from '../../tools/demo/bundles.ts';
import { ensureKubectl } from '../../tools/cluster/cluster.ts';
import { serveEnterprise, type ServingOptions } from '../group/enterprise.ts';
import { expectOwnDataPageWorks, PAGE } from '../group/own-data-page.ts';
import { runBlock, shellBlocksOf } from '../group/shell-blocks.ts';
import { InProcessGroup, until } from './masters/group.ts';

const ROOT = join(import.meta.dirname, '../..');
const PATIENCE_MS = 120_000;
/** Only alder always runs here, so a task must not wait for another enterprise's aggregator. */
const actors = aGenesis().actors.map(({ enterprise, ...actor }) => ({
  ...actor,
  ...(enterprise && { enterprise: { ...enterprise, contributesCompute: actor.name === 'alder' } }),
}));

const ending = new AsyncDisposableStack();
let group: InProcessGroup;
let folder: string;
let environment: Record<string, string>;
type Reconcile = () => Promise<Vault | undefined>;
let reconcile: Reconcile;
const servingEnterprises = new Set<string>();
const at = (name: string): string => join(folder, name);

const writeKubectl = async (): Promise<void> => {
  const plugin = await writeCachedPlugin(at('bin/kubectl-symphony'));
  linkDuckDb(at('bin'));
  const script = `#!/bin/sh
case "$1" in
  symphony) shift; exec '${process.execPath}' '${plugin}' "$@";;
  exec) while [ "$1" != /app/main.mjs ]; do
      case "$1" in --namespace=*) namespace=\${1#*=};; vault-*) pod=$1;; esac; shift
    done; shift
    SCS_DATA="${folder}/$namespace-$pod/data" exec '${process.execPath}' '${join(ROOT, 'vault/src/main.ts')}' "$@";;
  *) exec '${await ensureKubectl()}' "$@";;
esac`;
  await writeFile(at('bin/kubectl'), script, { mode: 0o755 });
};

const writeKeys = async (): Promise<void> => {
  const result = await generateSealKey();
  await mkdir(at('keys'));
  await submitterFolder(at('keys/roastery'), 'roastery', { publicKey: result.publicKey, seed: result.privateKey });
  for (const master of [0, 1]) {
    await mkdir(at(`keys/master-${master}`));
    await writeFile(at(`keys/master-${master}/durable.key`), masterKey(master).seed);
  }
  await writeFile(at('genesis.bin'), encodeGenesis(group.genesis));
};

beforeAll(async () => {
  ({ folder } = ending.adopt(await aFolder(), ({ remove }) => remove()));
  const demo = await readFile(join(ROOT, 'examples/demo/catalogue.yaml'), 'utf8');
  const catalogue = withTableFile(demo, 'demo', 'CatalogueInvalid');
  group = ending.adopt(await InProcessGroup.start('own-data', undefined, undefined, { catalogue, actors }), (it) =>
    it.stop(),
  );
  await Promise.all([...[0, 1, 2].map((i) => group.startMaster(i)), writeKubectl(), writeKeys()]);
  for (const name of ['alder', 'birch'])
    await group.admin.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  await copyFile(group.plane.user('roastery', ['system:masters']), at('roastery.kubeconfig'));
  environment = {
    HOME: folder,
    PATH: `${at('bin')}:/usr/bin:/bin`,
    KUBECONFIG: group.plane.kubeconfig,
    SCS_GENESIS: at('genesis.bin'),
    SCS_KEYS: at('keys/roastery'),
  };
});
afterAll(() => ending.disposeAsync());

const vaultObject = (namespace = 'alder', name = 'patients') =>
  group.admin.get<Vault & KubeObject>({ kind: scpKind('Vault'), namespace, name });

/** Does what the agent and the kubelet do once the manifest is there. */
const runVault = async (namespace: string, vault: string, table: string): Promise<Reconcile> => {
  const enterprise = actorKey(namespace);
  const pod = at(`${namespace}-vault-${vault}-0`);
  const current = () => vaultObject(namespace, vault);
  const { spec } = await until('the manifest is applied', current, PATIENCE_MS);
  const catalogue = await until('the table is in force', () => {
    const inForce = catalogueInForce(group.masters[0]!.log.state());
    return inForce.domains.some(({ name }) => name === table) ? inForce : undefined;
  });
  const options = { vault: `${namespace}/${vault}`, catalogue, domains: [table], enterprise: enterprise.address };
  const store = ending.adopt(await openStore(pod, options), (open) => open.close());
  const services = { store } as AdminServices;
  let refreshJournalHead: () => Promise<unknown>;
  const serving: ServingOptions = {
    learnsCatalogues: true,
    onlySlices: servingEnterprises.has(namespace),
    onContext: (served) => {
      const { approvals, uses, catalogues } = served;
      Object.assign(services, { approvals, uses, catalogues });
      refreshJournalHead = () => refreshedRollbackRefusal(served, PATIENCE_MS);
    },
  };
  servingEnterprises.add(namespace);
  ending.defer(await serveEnterprise(group, store, spec.domains, console.error, serving));
  ending.adopt(await startAdmin(services, socketPath(join(pod, 'data')), silent), (admin) => admin.close());
  const { publicKey, noiseKeyCommitment } = store.keys;
  const health = { ready: true, reason: 'Serving', message: '', publicKey, noiseKeyCommitment };
  const context: VaultContext = {
    cluster: group.admin,
    masters: ending.adopt(group.mastersFor(namespace), (masters) => masters.close()),
    founders: group.genesis.actors,
    genesisDigest: group.genesisDigest,
    trustDigest: group.genesisDigest,
    sizeBands: 4,
    actorShareBasisPoints: 10_000,
    now: Date.now,
    config: aConfig({ SCS_NAMESPACE: namespace }),
    events: { record: () => undefined },
    enterprise,
    healthOf: async (_, { declaration }) => ({
      ...health,
      specDigest: specDigest(JSON.parse(JSON.parse(declaration).spec)),
      journal: await refreshJournalHead().then(() => peekNextJournalHead(store)),
      localAttributes: await localAttributes(store),
    }),
  };
  const reconcileOnce = async () => {
    await reconcileVault(context, (await current())!, new Map(), new AbortController().signal);
    return current();
  };
  await until('the Vault is ready', async () => (await reconcileOnce())?.status?.state === 'Ready', PATIENCE_MS);
  return reconcileOnce;
};

const plugin = async (...args: string[]): Promise<string> => {
  const { code, out, err } = await symphony([...args, '--kubeconfig', group.plane.kubeconfig], {
    environment,
    now: new Date(),
  });
  expect(code, err).toBe(0);
  return out;
};

test('G5, C5: the commands of the page lead from a file to an answer', async () => {
  [, reconcile] = await Promise.all([
    expectOwnDataPageWorks(folder, environment),
    runVault('alder', 'patients', 'study.patient'),
  ]);
  const [, shown = ''] = /^```yaml\n(apiVersion:.*?)^```/ms.exec(await readFile(PAGE, 'utf8')) ?? [];
  const { spec, status } = (await vaultObject())!;
  expect(spec).toMatchObject((parse(shown) as Vault).spec);
  expect(status?.actors).toContainEqual({ name: 'roastery', address: actorKey('roastery').address });
});

/** The output of each example in the help, unless a tested page has it. */
const PRINTED: Record<string, RegExp> = {
  tables: /study\.patient/,
  describe: /creatinine/,
  sql: /\d +±\d/,
  fit: /^sex\[/m,
  study: /^included /m,
  console: /http:\/\/127\.0\.0\.1:/,
  status: /men/,
  verify: /signature/i,
  'vault requests': /No request waits in Vault patients/,
  'vault log': /roastery/,
  doctor: /^ok +version +Kubernetes/m,
};
const SCRIPTS: Record<string, (example: string) => string> = {
  study: (example) => `kubectl symphony new study --catalogue patient.yaml > study.yaml; ${example}`,
  console: (example) => `coproc { exec ${example} 2>&1; }; grep -m 1 http <&"\${COPROC[0]}"; kill $COPROC_PID`,
  'vault requests': (example) => `${example} 2>&1`,
  // No chart is installed here, so it finds a problem.
  doctor: (example) => `${example} || test $? = 1`,
};

test.each(Object.entries(EXAMPLES))('the example of %s --help works', async (name, example) => {
  const pages = [PAGE, join(ROOT, 'docs/operate/install.md')];
  const found = PRINTED[name]
    ? await runBlock(SCRIPTS[name]?.(example) ?? example, { cwd: folder, env: environment })
    : (await Promise.all(pages.map(shellBlocksOf))).join();
  expect(found).toMatch(PRINTED[name] ?? example);
});

test('C5: describe leaves out the columns that the Vault does not name', async () => {
  const vault = (await vaultObject())!;
  const domains = vault.spec.domains.map((domain) => ({ ...domain, fields: ['sex'] }));
  await group.admin.replace({ ...vault, spec: { ...vault.spec, domains } });
  const columns = await until('the offer is shown', async () => {
    await reconcile();
    const table = JSON.parse(await plugin('describe', 'study.patient', '-o', 'json'));
    return table.absent && table.columns;
  });
  expect(columns).toMatchObject([{ name: 'subject' }, { name: 'sex' }]);
});

test('S1, S4: the API server keeps every kind of column, also under a name that another table has', async () => {
  const page = await readFile(join(ROOT, 'docs/concepts/semantics.md'), 'utf8');
  const [, tables = ''] = /^```yaml\n(.*?)^```/ms.exec(page) ?? [];
  const loyalty = await readFile(join(ROOT, 'examples/governance/add-domain.yaml'), 'utf8');
  await writeFile(at('more.yaml'), `${tables}---\n${loyalty}`);
  const proposal = ['more', '--reason', 'More', '-f', at('more.yaml'), '--close-epoch'];
  await plugin('group', 'propose', ...proposal, '--keys', at('keys/master-0'));
  await plugin('group', 'vote', 'more', 'yes', '--keys', at('keys/master-1'));
  // The masters write the catalogue's objects one by one, so a table may still lack a column.
  const described = (table: string) => expect.poll(() => plugin('describe', table), { timeout: PATIENCE_MS });
  await described('retail.loyalty').toMatch(
    /goes together with retail.purchase[^]*^spend +numeric \(2 places, 0 to 200, dollars\)/m,
  );
  await described('retail.purchase').toMatch(/^spend +bigint \(cents\)/m);
  await described('study.diagnosis').toMatch(/study.patient, study.prescription[^]*^seen +timestamp/m);
});

test('S3: a local attribute is reported, promoted by a vote, imported again and asked for', async () => {
  for (const file of ['examples/promotion/table.yaml', 'examples/promotion/promote.yaml'])
    await copyFile(join(ROOT, file), at(basename(file)));
  const [open, report, vote, importAgain, ask] = await shellBlocksOf(join(ROOT, 'examples/promotion/README.md'));
  const run = (block = '') => runBlock(block, { cwd: folder, env: environment });
  await run(open);
  const agents = await Promise.all(['alder', 'birch'].map((name) => runVault(name, 'orders', 'retail.sale')));
  const untilEachReports = async (count: number): Promise<void> => {
    for (const agent of agents) {
      const hasReported = async (): Promise<boolean> => {
        const status = (await agent())?.status;
        return status?.state === 'Ready' && (status.localAttributes ?? []).length === count;
      };
      await until(`a Vault reports ${count} attributes`, hasReported, PATIENCE_MS);
    }
  };

  await expect(
    plugin(
      'group',
      'propose',
      'early',
      '--reason',
      'Unreported',
      '-f',
      at('promote.yaml'),
      '--keys',
      at('keys/master-0'),
    ),
  ).rejects.toThrow('0 enterprises report CHANNEL');
  const [reported] = await Promise.all([run(report), untilEachReports(1)]);
  expect(JSON.parse(reported.split('\n').at(-1)!)).toEqual([
    { domain: 'retail.sale', name: 'CHANNEL', type: 'string', coverage: 'most' },
  ]);
  await run(vote);
  await run(importAgain);
  const answer = await run(ask);
  const countOf = (channel: string): number => Number(new RegExp(`^${channel} +(\\d+)`, 'm').exec(answer)?.[1]);
  expect([countOf('shop'), countOf('web')], answer).toEqual([expect.closeTo(200, -2), expect.closeTo(400, -2)]);
  await untilEachReports(0);
});
