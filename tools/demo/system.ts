/**
 * Installs the system on a cluster: namespaces, Secrets, charts, and Vaults with their
 * records. Each step is idempotent.
 */
import { readFileSync } from 'node:fs';
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAllDocuments } from 'yaml';
import * as kinds from '@scs/operator/internal/kube/kinds.ts';
import type { Pod } from '@scs/operator/internal/kube/objects.ts';
import { ensureHelm, ensureKubectl } from '../cluster/cluster.ts';
import { kubectlOf, type Kubectl } from '../cluster/kubectl.ts';
import { checkInterrupt } from '../scripts/host/interrupt.ts';
import { tryRun, run } from '../scripts/host/run.ts';
import { DOMAIN, enterprises, type DemoData, type Enterprise } from './data.ts';
import { repository } from './folders.ts';
import type { DemoGroup } from './group.ts';
import { objectReaderFor, watchTasks, type WatchedTasks } from './object-reader.ts';
import { MADE_BY_DEMO } from './ownership.ts';

export const SYSTEM = 'scs';
/** The enterprise that joins later. */
export const NEWCOMER = 'dogwood';
/** The enterprise that keeps the roastery's members (examples/campaign-lift). */
export const CLUB = 'club';
export const submitterNamespaces = ['roastery', 'stranger'];
/** The namespaces that the demo and its tour make. */
export const NAMESPACES = [SYSTEM, ...enterprises, NEWCOMER, CLUB, ...submitterNamespaces];
export const TEE_LABEL = 'feature.node.kubernetes.io/cpu-security.sev.snp.enabled';
const GAS = 1_000_000_000;

export interface Images {
  readonly master: string;
  readonly agent: string;
  readonly vault: string;
  readonly sidecar: string;
  readonly executor: string;
  readonly reader: string;
  readonly devnet: string;
}
export interface DemoSystem {
  readonly kubeconfig: string;
  readonly kubectl: Kubectl;
  readonly group: DemoGroup;
  /** The chain's URL, reachable from this machine. */
  readonly chainUrl: string;
  readonly tasks: WatchedTasks;
  readonly stop: () => void;
}

/**
 * Polls `look` until it returns a value. On timeout, the error says what was awaited and includes
 * `instead`.
 */
export const until = async <T>(
  what: string,
  timeoutMs: number,
  look: () => Promise<T | undefined>,
  instead: () => Promise<string> = () => Promise.resolve(''),
  everyMs = 500,
): Promise<T> => {
  const end = Date.now() + timeoutMs;
  for (;;) {
    checkInterrupt();
    const found = await look();
    if (found !== undefined) return found;
    if (Date.now() > end)
      throw new Error(`waited ${Math.round(timeoutMs / 1000)} s in vain for ${what}${await instead()}`);
    await sleep(everyMs);
  }
};

export const namespaceObject = (name: string) => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels: { ...MADE_BY_DEMO, 'pod-security.kubernetes.io/enforce': 'restricted' } },
});

/** Returns a file that `group new` wrote for the masters or for an enterprise. */
const writtenFor = ({ folder }: DemoGroup, party: string, file: string): string =>
  party === SYSTEM ? join(folder, file) : join(folder, 'enterprises', party, file);

/**
 * Applies the parties' namespaces and Secrets. Each namespace gets the demo's label as it is made,
 * so that a later demo may replace it.
 */
export const applySecrets = async (
  kubectl: Kubectl,
  group: DemoGroup,
  ...parties: readonly string[]
): Promise<void> => {
  const objects = parties
    .flatMap((party) => parseAllDocuments(readFileSync(writtenFor(group, party, 'secrets.yaml'), 'utf8')))
    .map((document) => document.toJS() as { kind: string; metadata: { name: string } });
  await kubectl.apply(...objects.map((one) => (one.kind === 'Namespace' ? namespaceObject(one.metadata.name) : one)));
};

export const helm = async (kubeconfig: string, ...args: readonly string[]): Promise<void> => {
  await run(await ensureHelm(), args, { env: { ...process.env, KUBECONFIG: kubeconfig }, timeoutMs: 400_000 });
};

export const installMasters = (
  kubeconfig: string,
  group: DemoGroup,
  images: Images,
  helmArguments: readonly string[] = [],
): Promise<void> =>
  helm(
    kubeconfig,
    'upgrade',
    '--install',
    'scs',
    join(repository, 'charts/scs'),
    '-n',
    SYSTEM,
    `--values=${writtenFor(group, SYSTEM, 'values.yaml')}`,
    // A replaced master gives the group a later genesis file.
    `--set-file=genesis=${group.genesisFile}`,
    '--set',
    'masters.storage=1Gi,devnet.storage=1Gi',
    '--set',
    `image.master=${images.master},image.devnet=${images.devnet}`,
    ...helmArguments,
  );

export const installEnterprise = (
  kubeconfig: string,
  group: DemoGroup,
  images: Images,
  name: string,
  helmArguments: readonly string[] = [],
): Promise<void> =>
  helm(
    kubeconfig,
    'upgrade',
    '--install',
    'scs-enterprise',
    join(repository, 'charts/scs-enterprise'),
    '-n',
    name,
    // All Vaults share one machine.
    '--set=vaults.memoryRequestPercent=10',
    name === NEWCOMER ? '--set=simulation=true' : `--values=${writtenFor(group, name, 'values.yaml')}`,
    `--set-file=genesis=${group.genesisFile}`,
    '--set',
    `image.agent=${images.agent},image.vault=${images.vault},image.sidecar=${images.sidecar},image.executor=${images.executor},image.reader=${images.reader}`,
    ...helmArguments,
  );

export const uninstall = (kubeconfig: string, release: string, namespace: string): Promise<void> =>
  helm(kubeconfig, 'uninstall', release, '-n', namespace, '--wait', '--timeout', '5m');

/**
 * Starts a port-forward to `target` (service/NAME) that restarts when it ends, since pods may be
 * killed. Resolves with the local host and port.
 */
export const forward = async (
  kubeconfig: string,
  namespace: string,
  target: string,
  port: number,
  signal: AbortSignal,
): Promise<string> => {
  const kubectl = await ensureKubectl();
  let local: number | undefined;
  const start = (): Promise<number> =>
    new Promise((resolve) => {
      const child = spawn(kubectl, ['port-forward', '-n', namespace, target, `${local ?? ''}:${port}`], {
        env: { ...process.env, KUBECONFIG: kubeconfig },
        stdio: ['ignore', 'pipe', 'ignore'],
        signal,
      });
      child.on('error', () => undefined);
      child.stdout.on('data', (chunk: Buffer) => {
        const found = /127\.0\.0\.1:(\d+)/.exec(chunk.toString());
        if (found) resolve(Number(found[1]));
      });
      child.once('exit', () => {
        if (!signal.aborted) setTimeout(() => void start().then((again) => resolve((local = again))), 500).unref();
      });
    });
  local = await start();
  return `127.0.0.1:${local}`;
};

/** Gives gas to an account of the devnet. */
export const faucet = async (url: string, address: string): Promise<void> => {
  const answer = await fetch(`${url}/fund`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ address, amount: GAS }),
    signal: AbortSignal.timeout(20_000),
  });
  if (!answer.ok) throw new Error(`the devnet's faucet refused ${address}: ${await answer.text()}`);
};

/** Vault manifests, with the addresses of this group filled in. */
export const vaultManifest = (group: DemoGroup, name: Enterprise): string =>
  readFileSync(join(repository, 'examples/vaults', `${name}.yaml`), 'utf8')
    .replaceAll(`\${${name}}`, group.addressOf(`enterprise-${name}`))
    .replaceAll('${roastery}', group.addressOf('submitter-roastery'));

/** Streams a Parquet file into the Vault's pod, where the Vault imports it once. */
export const loadRecords = async (kubectl: Kubectl, name: Enterprise, data: DemoData): Promise<void> => {
  await importFile(kubectl, name, data.records[name], ['--domain', DOMAIN]);
  await importFile(kubectl, name, data.consents[name], ['--consents']);
};
/** `options` go to the Vault's own command: --consents, or --domain and its name. */
export const importFile = async (
  kubectl: Kubectl,
  namespace: string,
  file: string,
  options: readonly string[],
): Promise<void> => {
  const command = await ensureKubectl();
  const line = `"$0" exec -i -n "$1" vault-shoppers-0 -c vault -- /usr/local/bin/node /app/main.mjs import ${options.map((o) => `'${o}'`).join(' ')} < "$2"`;
  await run('sh', ['-c', line, command, namespace, file], {
    env: { ...process.env, KUBECONFIG: kubectl.kubeconfig },
    timeoutMs: 300_000,
  });
};

/**
 * Waits until a pod's first container has started. On timeout, the error shows the namespace's pods
 * and latest events.
 */
export const waitForPod = (kubectl: Kubectl, namespace: string, pod: string, timeoutMs = 400_000): Promise<string> =>
  until(
    `pod ${namespace}/${pod} to run`,
    timeoutMs,
    async () => {
      const found = await objectReaderFor(kubectl)
        .get<Pod>({ kind: kinds.Pod, namespace, name: pod })
        .catch(() => undefined); // the API server may be busy
      return found?.status?.containerStatuses?.[0]?.started ? pod : undefined;
    },
    async () => {
      const pods = await kubectl.attempt('get', 'pods', '-n', namespace, '--no-headers');
      const events = await kubectl.attempt(
        'get',
        'events',
        '-n',
        namespace,
        '--no-headers',
        '--sort-by=.lastTimestamp',
      );
      return `. Its namespace:\n${pods.stdout}${events.stdout.split('\n').slice(-7).join('\n')}`;
    },
  );

/** A Vault's pod runs before its store is open, and takes imports only once it is ready. */
export const waitForVault = async (kubectl: Kubectl, namespace: string, name = 'shoppers'): Promise<void> => {
  await waitForPod(kubectl, namespace, `vault-${name}-0`);
  await kubectl('wait', '-n', namespace, `pod/vault-${name}-0`, '--for=condition=Ready', '--timeout=300s');
};

/**
 * Deletes pods by name or, with `-l`, by label, and resolves when they are gone. kubectl's own wait
 * compares names rather than UIDs, so it can hang when a StatefulSet recreates a pod at once.
 */
export const deletePods = async (kubectl: Kubectl, namespace: string, ...which: readonly string[]): Promise<void> => {
  const uids = await kubectl(
    'get',
    'pods',
    '-n',
    namespace,
    ...which,
    '--ignore-not-found',
    '-o',
    'go-template',
    '--template',
    UIDS,
  );
  const before = uids.split(' ').filter(Boolean);
  await kubectl('delete', 'pods', '-n', namespace, ...which, '--ignore-not-found', '--wait=false');
  await until(`the pods ${which.join(' ')} of ${namespace} to be gone`, 300_000, async () => {
    const { items } = await objectReaderFor(kubectl).list<Pod>(kinds.Pod, { namespace });
    return items.some(({ metadata }) => before.includes(metadata.uid ?? '')) ? undefined : true;
  });
};
/** kubectl prints one pod as an object, and several as a list. */
const UIDS =
  '{{if .items}}{{range .items}}{{.metadata.uid}} {{end}}{{else}}{{if .metadata.uid}}{{.metadata.uid}}{{end}}{{end}}';

const PODS_OF_NAMESPACES = 'jsonpath={range .items[*]}-n {.metadata.namespace} {.metadata.name}{"\\n"}{end}';
/** Describes the cluster's current state, to print after a timeout. */
export const diagnose = async (kubeconfig: string, wrapper: readonly string[] = []): Promise<string> => {
  const kubectl = [...wrapper, await ensureKubectl()];
  const ask = async (...args: readonly string[]) =>
    (await tryRun('env', [`KUBECONFIG=${kubeconfig}`, ...kubectl, ...args])).stdout;
  const logs = async (pod: string): Promise<string> =>
    `--- log of ${pod}\n${await ask('logs', ...pod.split(' '), '--all-containers', '--prefix', '--tail=20')}`;
  const pods = await ask('get', 'pods', '-A', '-l', 'app.kubernetes.io/part-of=symphony', '-o', PODS_OF_NAMESPACES);
  return [
    await ask('get', 'pods', '-A', '-o', 'wide'),
    await ask('get', 'scp', '-A'),
    (await ask('get', 'events', '-A', '--sort-by=.lastTimestamp')).split('\n').slice(-100).join('\n'),
    ...(await Promise.all(pods.split('\n').filter(Boolean).map(logs))),
  ].join('\n');
};

export const openSystem = async (kubeconfig: string, group: DemoGroup): Promise<DemoSystem> => {
  const abort = new AbortController();
  process.once('exit', () => abort.abort());
  const chainUrl = `http://${await forward(kubeconfig, SYSTEM, 'service/scs-devnet', 8080, abort.signal)}`;
  const kubectl = await kubectlOf(kubeconfig);
  return { kubeconfig, kubectl, group, chainUrl, tasks: watchTasks(kubectl, abort.signal), stop: () => abort.abort() };
};
