/**
 * Installs the system on a cluster: namespaces, Secrets, charts, and Vaults with their
 * records. Each step is idempotent.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseAllDocuments } from 'yaml';
import * as kinds from '@scs/operator/internal/kube/kinds.ts';
import type { Pod } from '@scs/operator/internal/kube/objects.ts';
import { shellWord } from '@scs/runtime/escapes';
import { ensureHelm, ensureKubectl } from '../cluster/cluster.ts';
import { kubectlOf, type Kubectl } from '../cluster/kubectl.ts';
import { checkInterrupt } from '../scripts/host/interrupt.ts';
import { tryRun, run } from '../scripts/host/run.ts';
import { DOMAIN, enterprises, type DemoData, type Enterprise } from './data.ts';
import { repository } from './folders.ts';
import type { DemoGroup } from './group.ts';
import { say } from './narration.ts';
import { objectReaderFor, watchTasks, type WatchedTasks } from './object-reader.ts';
import { MADE_BY_DEMO } from './ownership.ts';
import { forward } from './port-forward.ts';

/** The masters' namespace. */
export const SYSTEM = 'scs';
/** The enterprise that joins later. */
export const NEWCOMER = 'dogwood';
/** The enterprise that keeps the roastery's members (examples/campaign-lift). */
export const CLUB = 'club';
export const submitterNamespaces = ['roastery', 'stranger'];
/** The roastery's signer keeps its key here, away from its answers. */
export const SIGNER_NAMESPACE = 'roastery-signer';
/** The namespaces that the demo and its tour make. */
export const NAMESPACES = [SYSTEM, ...enterprises, NEWCOMER, CLUB, ...submitterNamespaces, SIGNER_NAMESPACE];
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
  readonly signer: string;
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
 * Polls `check` until it returns a value. On timeout, the error says what was awaited, followed by
 * the text of `describeState`.
 */
export const until = async <T>(
  what: string,
  timeoutMs: number,
  check: () => Promise<T | undefined>,
  describeState: () => Promise<string> = () => Promise.resolve(''),
  everyMs = 500,
): Promise<T> => {
  const end = Date.now() + timeoutMs;
  for (;;) {
    checkInterrupt();
    const found = await check();
    if (found !== undefined) return found;
    if (Date.now() > end)
      throw new Error(`waited ${Math.round(timeoutMs / 1000)} s in vain for ${what}${await describeState()}`);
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
 * Applies the parties' namespaces and Secrets. Each object gets the demo's label as it is made,
 * so that the demo may remove it again.
 */
export const applySecrets = async (
  kubectl: Kubectl,
  group: DemoGroup,
  ...parties: readonly string[]
): Promise<void> => {
  const objects = parties
    .flatMap((party) => parseAllDocuments(readFileSync(writtenFor(group, party, 'secrets.yaml'), 'utf8')))
    .map((document) => document.toJS() as { kind: string; metadata: { name: string; labels?: object } })
    .map((one) => ({ ...one, metadata: { ...one.metadata, labels: { ...one.metadata.labels, ...MADE_BY_DEMO } } }));
  await kubectl.apply(...objects.map((one) => (one.kind === 'Namespace' ? namespaceObject(one.metadata.name) : one)));
};

let printedContext: string | undefined;
/** From now on, each Helm command is printed as the owner of this context would type it. */
export const printHelmCommands = (context: string): void => {
  printedContext = context;
};

export const helm = async (kubeconfig: string, ...args: readonly string[]): Promise<void> => {
  if (printedContext) say(`$ helm ${[...args, `--kube-context=${printedContext}`].map(shellWord).join(' ')}`);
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
    'masters.storage=1Gi,masters.requireBackup=false,devnet.storage=1Gi',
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

/** Imports an enterprise's records and then its consents into its Vault. */
export const loadRecords = async (kubectl: Kubectl, name: Enterprise, data: DemoData): Promise<void> => {
  await importFile(kubectl, name, data.records[name], ['--table', DOMAIN]);
  await importFile(kubectl, name, data.consents[name], ['--consents']);
};

/**
 * Streams a file into the Vault's pod, where the Vault imports it once. `options` go to the Vault's
 * own command: --consents, or --table and its name.
 */
export const importFile = async (
  kubectl: Kubectl,
  namespace: string,
  file: string,
  options: readonly string[],
): Promise<void> => {
  const kubectlPath = await ensureKubectl();
  const quotedOptions = options.map((option) => `'${option}'`).join(' ');
  const importCommand = `/usr/local/bin/node /app/main.mjs import ${quotedOptions}`;
  // A shell redirects the file to stdin. It gets kubectl as $0, the namespace as $1 and the file
  // as $2.
  const script = `"$0" exec -i -n "$1" vault-shoppers-0 -c vault -- ${importCommand} < "$2"`;
  await run('sh', ['-c', script, kubectlPath, namespace, file], {
    env: { ...process.env, KUBECONFIG: kubectl.kubeconfig },
    timeoutMs: 300_000,
  });
};

const lastLines = (text: string, count: number): string => text.split('\n').slice(-count).join('\n');

const describeNamespace = async (kubectl: Kubectl, namespace: string): Promise<string> => {
  const pods = await kubectl.attempt('get', 'pods', '-n', namespace, '--no-headers');
  const events = await kubectl.attempt('get', 'events', '-n', namespace, '--no-headers', '--sort-by=.lastTimestamp');
  return `. Its namespace:\n${pods.stdout}${lastLines(events.stdout, 7)}`;
};

/**
 * Waits until a pod's first container has started. On timeout, the error shows the namespace's pods
 * and latest events.
 */
export const waitForPod = (kubectl: Kubectl, namespace: string, pod: string, timeoutMs = 400_000): Promise<string> => {
  const nameIfStarted = async (): Promise<string | undefined> => {
    const found = await objectReaderFor(kubectl)
      .get<Pod>({ kind: kinds.Pod, namespace, name: pod })
      .catch(() => undefined); // the API server may be busy
    return found?.status?.containerStatuses?.[0]?.started ? pod : undefined;
  };
  return until(`pod ${namespace}/${pod} to run`, timeoutMs, nameIfStarted, () => describeNamespace(kubectl, namespace));
};

/** A Vault's pod runs before its store is open, and takes imports only once it is ready. */
export const waitForVault = async (kubectl: Kubectl, namespace: string, name = 'shoppers'): Promise<void> => {
  await waitForPod(kubectl, namespace, `vault-${name}-0`);
  await kubectl('wait', '-n', namespace, `pod/vault-${name}-0`, '--for=condition=Ready', '--timeout=300s');
};

/** Prints UIDs with spaces between. kubectl gives one pod as an object, and several as a list. */
const UIDS_TEMPLATE =
  '{{if .items}}{{range .items}}{{.metadata.uid}} {{end}}{{else}}{{if .metadata.uid}}{{.metadata.uid}}{{end}}{{end}}';

/**
 * Deletes pods by name or, with `-l`, by label, and resolves when they are gone. kubectl's own wait
 * compares names rather than UIDs, so it can hang when a StatefulSet recreates a pod at once.
 */
export const deletePods = async (kubectl: Kubectl, namespace: string, ...which: readonly string[]): Promise<void> => {
  const selection = ['pods', '-n', namespace, ...which, '--ignore-not-found'];
  const printedUids = await kubectl('get', ...selection, '-o', 'go-template', '--template', UIDS_TEMPLATE);
  const deletedUids = printedUids.split(' ').filter(Boolean);
  await kubectl('delete', ...selection, '--wait=false');
  await until(`the pods ${which.join(' ')} of ${namespace} to be gone`, 300_000, async () => {
    const { items } = await objectReaderFor(kubectl).list<Pod>(kinds.Pod, { namespace });
    const isAnyLeft = items.some(({ metadata }) => deletedUids.includes(metadata.uid ?? ''));
    return isAnyLeft ? undefined : true;
  });
};

/** Prints a line `-n NAMESPACE NAME` for each pod, which `kubectl logs` takes as arguments. */
const POD_ARGUMENTS = 'jsonpath={range .items[*]}-n {.metadata.namespace} {.metadata.name}{"\\n"}{end}';

/** Describes the cluster's current state, to print after a timeout. */
export const diagnose = async (kubeconfig: string, wrapper: readonly string[] = []): Promise<string> => {
  const command = [...wrapper, await ensureKubectl()];
  const kubectl = async (...args: readonly string[]): Promise<string> => {
    const { stdout } = await tryRun('env', [`KUBECONFIG=${kubeconfig}`, ...command, ...args]);
    return stdout;
  };
  const logOf = async (podArguments: string): Promise<string> => {
    const log = await kubectl('logs', ...podArguments.split(' '), '--all-containers', '--prefix', '--tail=20');
    return `--- log of ${podArguments}\n${log}`;
  };
  const ourPods = await kubectl('get', 'pods', '-A', '-l', 'app.kubernetes.io/part-of=symphony', '-o', POD_ARGUMENTS);
  const allPods = await kubectl('get', 'pods', '-A', '-o', 'wide');
  const resources = await kubectl('get', 'scp', '-A');
  const events = await kubectl('get', 'events', '-A', '--sort-by=.lastTimestamp');
  const logs = await Promise.all(ourPods.split('\n').filter(Boolean).map(logOf));
  return [allPods, resources, lastLines(events, 100), ...logs].join('\n');
};

/** Connects to an installed system: it forwards the devnet's port and watches the Tasks. */
export const openSystem = async (kubeconfig: string, group: DemoGroup): Promise<DemoSystem> => {
  const abort = new AbortController();
  process.once('exit', () => abort.abort());
  const chainUrl = `http://${await forward(kubeconfig, SYSTEM, 'service/scs-devnet', 8080, abort.signal)}`;
  const kubectl = await kubectlOf(kubeconfig);
  return { kubeconfig, kubectl, group, chainUrl, tasks: watchTasks(kubectl, abort.signal), stop: () => abort.abort() };
};
