/** Tries what the firewall and the enforced NetworkPolicies let through. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { version } from '../../../tools/release/artefact.ts';
import { dnsAddress, nodeAddress } from '../../../tools/cluster/components.ts';
import { gatewayAddress, privateAddress, publicAddress, type Internet } from '../../../tools/cluster/sites/internet.ts';
import { runBeside, type Namespace } from '../../../tools/cluster/sites/namespace.ts';
import { PROXIES } from './one-port.ts';
import type { Party } from './party.ts';
import { podOf, processIn, VAULTS_SLICE } from './pods.ts';

const PROBE = `
  const opens = (target) => new Promise((resolve) => {
    const [host, port] = target.split(':');
    net.connect({ host, port, timeout: 5000 }).on('connect', () => resolve(true)).on('error', () => resolve(false)).on('timeout', () => resolve(false));
  });
  const targets = Object.entries(JSON.parse(process.argv[1]));
  Promise.all(targets.map(([, target]) => opens(target))).then((open) => {
    console.log(JSON.stringify(targets.filter((_, i) => open[i]).map(([name]) => name)));
    process.exit();
  });`;
type Targets = Readonly<Record<string, string>>;
/** Returns the names of the targets that accept a connection from a process's network. */
const reachedFrom = async (pid: number, targets: Targets): Promise<string[]> =>
  JSON.parse(await runBeside(pid, process.execPath, '-e', PROBE, JSON.stringify(targets))) as string[];

const listen = async (place: Namespace, port: number): Promise<void> => {
  const script = `net.createServer((socket) => socket.on('error', () => {}).end()).listen(${port}, '0.0.0.0', console.log)`;
  await once(place.start([process.execPath, '-e', script], ['ignore', 'pipe', 'inherit']).stdout!, 'data');
};

/** A node reaches its own pods whatever the policies say, which shows that each target listens. */
const assertSliceReaches = async (party: Party, namespace: string, open: Targets, closed: Targets): Promise<void> => {
  const at = async (name: string, port: number): Promise<string> =>
    `${(await podOf(party, namespace, name)).status.podIP}:${port}`;
  const allowed = { ...open, 'its Vault': await at('scs-vault', 7445), DNS: `${dnsAddress}:53` };
  const targets = {
    ...allowed,
    ...closed,
    "its Vault's metrics": await at('scs-vault', 8080),
    "its agent's metrics": await at('scs-agent', 8080),
    'the API server': '10.96.0.1:443',
    'a kubelet': `${nodeAddress}:10250`,
  };
  const listening = await Promise.all(party.site.nodes.map(({ pid }) => reachedFrom(pid, targets)));
  assert.deepEqual(new Set(listening.flat()), new Set(Object.keys(targets)));
  const slice = await podOf(party, namespace, `${VAULTS_SLICE},scp.symphony.foundation/warm=true`);
  assert.deepEqual(await reachedFrom(processIn(slice), targets), Object.keys(allowed));
};

const addressOfPod = async (party: Party, namespace: string, name: string): Promise<string> =>
  (await podOf(party, namespace, name)).status.podIP;

export const tryPoliciesWithProxy = async (operator: Party, cedar: Party, { firewall }: Internet): Promise<void> => {
  const outbound = { HAProxy: `${publicAddress}:443`, 'the API server': `${publicAddress}:6443` };
  assert.deepEqual(await reachedFrom(firewall.pid, outbound), Object.keys(outbound));
  assert.deepEqual(await reachedFrom(cedar.site.nodes[0].pid, outbound), []);

  await listen(firewall, 443);
  await assertSliceReaches(
    cedar,
    'cedar',
    { 'its proxy': PROXIES.inside },
    { "another host at the masters' port": `${gatewayAddress}:443` },
  );
  await assertSliceReaches(
    operator,
    'alder',
    { 'its proxy': PROXIES.outside },
    {
      "another enterprise's Vault": `${await addressOfPod(operator, 'birch', 'scs-vault')}:7445`,
    },
  );
};

/** Cedar connects to load balancers, and alder to the Services of its own cluster. */
export const tryPoliciesWithoutProxy = async (operator: Party, cedar: Party, { firewall }: Internet): Promise<void> => {
  await listen(cedar.site.nodes[0], 7444);
  const inbound = { node: `${privateAddress}:7444` };
  assert.deepEqual(await reachedFrom(firewall.pid, inbound), ['node']);
  assert.deepEqual(await reachedFrom(operator.site.nodes[0].pid, inbound), []);

  await listen(firewall, 7444);
  const { masters } = await cedar.json<{ masters: string[] }>('helm get values scs-enterprise -n cedar -o json');
  await assertSliceReaches(cedar, 'cedar', Object.fromEntries(masters.map((master) => [master, master])), {
    "the masters' API server": `${publicAddress}:6443`,
    "another host at the masters' port": `${gatewayAddress}:7444`,
  });

  const master = await addressOfPod(operator, 'scs', 'scs-master');
  await assertSliceReaches(
    operator,
    'alder',
    { 'a master': `${master}:7444` },
    {
      "a master's peers": `${master}:7443`,
      'the chain': `${await addressOfPod(operator, 'scs', 'scs-devnet')}:8080`,
    },
  );
};

/** The API server reaches masters on the other node only by `networkPolicy.apiServerFrom`. */
export const tryDiagnosis = async (operator: Party, cedar: Party): Promise<void> => {
  assert.match(await operator.run('kubectl symphony masters 2>&1 || true'), /networkPolicy\.apiServerFrom/);
  await operator.run(`
helm upgrade scs scs-${version}.tgz -n scs --reset-then-reuse-values --wait --wait-for-jobs \\
  --set 'networkPolicy.apiServerFrom[0].ipBlock.cidr=${nodeAddress}/32'
kubectl symphony masters
helm test scs -n scs --logs
helm test scs-enterprise -n alder --logs`);
  await cedar.run('helm test scs-enterprise -n cedar --logs');
};

/** Makes each namespace if it is missing, and denies all traffic that no chart's policy allows. */
export const denyByDefault = async (party: Party, ...namespaces: readonly string[]): Promise<void> => {
  const spec = { podSelector: {}, policyTypes: ['Ingress', 'Egress'] };
  const items = namespaces.flatMap((namespace) => [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'default-deny', namespace }, spec },
  ]);
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  await party.run(`echo '${list}' | kubectl apply --server-side --field-manager=house -f -`);
};

export const trySignersPolicy = async (institute: Party): Promise<void> => {
  const allowed = { 'its API server': '10.96.0.1:443', "the masters' API server": `${publicAddress}:6443` };
  const targets = { ...allowed, 'a kubelet': `${nodeAddress}:10250` };
  assert.deepEqual(await reachedFrom(institute.site.nodes[0].pid, targets), Object.keys(targets));
  const signer = await podOf(institute, 'signer', 'scs-signer');
  assert.deepEqual(await reachedFrom(processIn(signer), targets), Object.keys(allowed));
};
