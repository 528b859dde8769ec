/**
 * A2, A5: a group follows hardware.md and install-full.md, up to settled joins. Alder's guests have
 * the fake SEV-SNP, and birch's the fake TDX. Each test goes on where the one before it ended.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { repository } from '../../../tools/release/artefact.ts';
import { BLOCKS } from '../../kata/manual-blocks.ts';
import { assertCountNear } from '../../release/install/page.ts';
import { startSite, type Site } from './site.ts';
import {
  atEachEnterprise,
  bondMasters,
  checkMachine,
  foundGroup,
  importContacts,
  invite,
  joinAsAnalyst,
  joinAsEnterprises,
  makeInitdata,
  refusalOf,
  unpack,
  withMirror,
} from './steps.ts';

const SETTLED = /^ok +chain +chain +the contract on the chain accepted/m;
const CHECK_NODE = 'kubectl symphony group attest check --node $NODE_NAME -n $NAME';
const IN_BOTH = `SELECT count(DISTINCT email) AS in_both
  FROM clinic.contact(vaults => 'alder/hospital') a JOIN clinic.contact(vaults => 'birch/hospital') b USING (email)`;
/** This is more than six standard deviations of the join's noise. */
const MAX_ERROR = 200;

const stack = new AsyncDisposableStack();
let site: Site;
let hasFailed = false;

beforeAll(async () => {
  site = await startSite(stack);
  await unpack(site);
  await makeInitdata(site);
}, 1_200_000);
afterAll(() => stack.disposeAsync());
beforeEach(({ skip, onTestFailed }) => {
  skip(hasFailed, 'an earlier step failed');
  onTestFailed(() => void (hasFailed = true));
});

test.for([
  ['tools/cluster/kata/guest.ts', 'This fake of Kata'],
  ['tools/cluster/kata/genpolicy.ts', 'This fake of genpolicy'],
  ['tools/cluster/kata/processors.ts', 'ARK-Genoa'],
  ['protocol/src/testing/enclaves/snp-certificates.ts', 'SEV-Test'],
  ['protocol/src/testing/enclaves/tdx.ts', 'Intel SGX PCK Platform CA'],
] as const)('the plugin, the kit, the charts and the programs have nothing of %s', ([file, words]) => {
  expect(readFileSync(join(repository, file), 'utf8')).toContain(words);
  const archives = globSync(join(site.release, '*gz')).map((archive) => gunzipSync(readFileSync(archive)));
  const programs = site.images
    .flatMap(({ layers }) => layers.flat())
    .flatMap((one) => ('bytes' in one ? [one.bytes] : []));
  expect(archives).toHaveLength(4);
  expect([...archives, ...programs].filter((bytes) => Buffer.from(bytes).includes(words))).toHaveLength(0);
});

test('each machine passes its check before there is a group', async () => {
  const [snp, tdx] = await atEachEnterprise(site, (enterprise) => checkMachine(site, enterprise));
  expect(snp).toMatch(/^machine +SEV-SNP/m);
  expect(tdx).toMatch(/^machine +TDX/m);
  expect(`${snp}${tdx}`).not.toContain('Warning');
});

test("the release does not trust the fakes' roots unless it is given them", async () => {
  const withoutRoots = 'mkdir empty; kubectl symphony group attest check scs-check-$NODE_NAME.json --collateral empty';
  for (const printed of await atEachEnterprise(site, (enterprise) => refusalOf(enterprise, withoutRoots)))
    expect(printed).toMatch(/^genuine +NO/m);
});

test('the operator founds the group, and the members join', { timeout: 1_200_000 }, async () => {
  for (const step of [foundGroup, bondMasters, invite, joinAsAnalyst, joinAsEnterprises]) await step(site);
  const states = await site.operator.run("kubectl get actors -o 'jsonpath={.items[*].status.state}'");
  expect(states).toBe('active active active');
});

test("each Vault's enclaves are accepted, with the collateral that its agent has fetched", async () => {
  await atEachEnterprise(site, async (enterprise) => {
    await enterprise.run(BLOCKS.openVault);
    const printed = await enterprise.run(withMirror(site, BLOCKS.checkEnclaves));
    expect(printed).toMatch(/^registered +yes[^]*^vault +yes/m);
    expect(await enterprise.run('kubectl -n $NAME describe vault')).toContain(enterprise.variables['MEASUREMENT']);
  });
});

test('the first question is answered and settled', async () => {
  const printed = await site.institute.run(BLOCKS.ask);
  expect(printed).toContain('answered by 2 of 2 Vaults');
  expect(printed).toMatch(SETTLED);
});

describe('a join', () => {
  const expectSettledAt = async (host: 'alder' | 'birch'): Promise<void> => {
    const atHome = 'kubectl --kubeconfig institute/kubeconfig';
    const { institute } = site;
    const answer = await institute.run(
      `kubectl symphony sql --fresh --name ${host} --epsilon 0.05 "${IN_BOTH}" 2> /dev/null`,
    );
    assertCountNear(answer, 2000, MAX_ERROR);
    await institute.run(`${atHome} wait task/${host} --for=condition=Completed --timeout=10m`);
    expect(await institute.run(`kubectl symphony verify task/${host}`)).toMatch(SETTLED);
    const aggregator = await institute.run(`${atHome} get task/${host} -o 'jsonpath={.status.aggregator}'`);
    expect(aggregator).toBe(site[host].variables['ADDRESS']);
  };

  test('is settled with its joiner on SEV-SNP', async () => {
    await atEachEnterprise(site, importContacts);
    await expectSettledAt('alder');
  });

  test('is settled with its joiner on TDX, after a file of collateral was supplied by hand and removed', async () => {
    const supply = BLOCKS.supplyCollateral;
    await atEachEnterprise(site, (enterprise) =>
      enterprise.run(`echo old > collateral/old.pem\n${supply}\nrm collateral/old.pem\n${supply}
kubectl -n $NAME patch vault hospital --type merge -p '{"spec": {"matching": {"hosts": ["birch"]}}}'
generation=$(kubectl -n $NAME get vault hospital -o 'jsonpath={.metadata.generation}')
kubectl -n $NAME wait vault/hospital --for="jsonpath={.status.observedGeneration}=$generation" --timeout=5m
kubectl -n $NAME wait vault/hospital --for=condition=Ready --timeout=5m`),
    );
    await expectSettledAt('birch');
  });
});

test.for([
  [{ kataVersion: '9.0.0' }, /^measured +NO/m],
  [{ ociVersion: '1.2.0' }, /^started +NO: BlockedByPolicy.*ociVersion/m],
  [{ registry: { address: '192.0.2.3', port: 443 } }, /^started +NO: GuestPullFailed.*networkPolicy.registry/m],
] as const)('the check names the fault of a node with %j', async ([change, named]) => {
  const { settings } = site.hosts.snp;
  const before = { ...settings };
  Object.assign(settings, change, { bootMs: 0 });
  const check = withMirror(site, CHECK_NODE);
  expect(await refusalOf(site.alder, check).finally(() => Object.assign(settings, before))).toMatch(named);
});

test('the check names the causes of an empty TDX quote', async () => {
  site.hosts.tdx.evidence = () => JSON.stringify({ cc_eventlog: null, quote: '' });
  const check = withMirror(site, CHECK_NODE);
  expect(await refusalOf(site.birch, check)).toMatch(/^attested +NO.*an empty TDX quote.*qgsd/m);
});
