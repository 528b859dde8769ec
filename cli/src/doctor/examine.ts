/** Gathers what `doctor` reports of one namespace. It only reads, and never a Secret. */
import { CustomObjectsApi } from '@kubernetes/client-node';
import * as z from 'zod';
import { GROUP, permittedActors, VERSION } from '@scs/protocol/resources';
import { ignoring, withTexts } from '@scs/client/core';
import { findGenesis, policyInForce } from '@scs/client/cluster';
import { ShownVault, type HealthStatus } from '@scs/console/api';
import type { Genesis } from '@scs/protocol/governance';
import { findMasters } from '../masters/find.ts';
import { groupStanding, settlementAlarms, vaultStanding } from './standing.ts';
import type { Invocation } from '../shell/command.ts';
import { backupStanding } from '../vault/backup-standing.ts';
import { attempt } from './attempt.ts';
import { shareFindings, SharingSpec } from './budget-shares.ts';
import { clusterViewerFindings } from './cluster-viewers.ts';
import { contractFindings, ownContractFindings, withoutRepeats } from './contracts.ts';
import { contractsOf } from '../masters/contracts.ts';
import { lastComparison } from '../money/code-comparison.ts';
import { loadBalancerFindings } from './load-balancers.ts';
import { journalDiskFindings } from './journal-disk.ts';
import { NOT_COMPLETED, olderRunFindings } from './older-runs.ts';
import { sharedNamespaceFindings } from './shared-namespaces.ts';
import { targetOf, type Target } from './target.ts';
import { enterpriseUpgrade, mastersUpgrade, signerUpgrade } from './upgrade/findings.ts';
import { awaitsUpgrade } from './upgrade/rows.ts';
import { storageFindings, StorageSpec } from './vault-storage.ts';
import { certificateFindings, timeOf, workloadFindings, type Installed, type Workloads } from './workloads.ts';

interface Installation {
  /** Each chart is recognized by its service account. */
  readonly installed: Installed;
  readonly workloads: Workloads;
  /** The charts whose release is older than this plugin's steps. */
  readonly outdated: Readonly<Record<'masters' | 'agent' | 'signer', boolean>>;
}

const readInstallation = async ({ namespace, core, callApi }: Target): Promise<Installation | undefined> => {
  const selector = { namespace, labelSelector: 'app.kubernetes.io/part-of=symphony' };
  const [accounts, pods, claims, events] = await Promise.all([
    callApi(`the service accounts of ${namespace}`, () => core.listNamespacedServiceAccount(selector)),
    callApi(`the pods of ${namespace}`, () => core.listNamespacedPod(selector)),
    callApi(`the claims of ${namespace}`, () => core.listNamespacedPersistentVolumeClaim({ namespace })),
    callApi(`the events of ${namespace}`, () => core.listNamespacedEvent({ namespace, fieldSelector: 'type=Warning' })),
  ]);
  const names = new Set(accounts.items.map(({ metadata }) => metadata?.name));
  const masters = ['scs-master-0', 'scs-master-1', 'scs-master-2'].filter((name) => names.has(name));
  const installed = { masters, agent: names.has('scs-agent') };
  if (masters.length === 0 && !installed.agent && !names.has('scs-signer')) return undefined;
  const isOutdated = (account: string | undefined): boolean =>
    accounts.items.some(
      ({ metadata }) => metadata?.name === account && awaitsUpgrade(metadata?.labels?.['app.kubernetes.io/version']),
    );
  const outdated = {
    masters: isOutdated(masters[0]),
    agent: isOutdated('scs-agent'),
    signer: isOutdated('scs-signer'),
  };
  const workloads = {
    pods: pods.items,
    claims: claims.items,
    events: events.items.toSorted((a, b) => timeOf(a).getTime() - timeOf(b).getTime()),
  };
  return { installed, workloads, outdated };
};

const installedGenesis = async ({ invocation, namespace, kube }: Target): Promise<Genesis> => {
  // Ignore the environment, because $SCS_GENESIS would hide the installed genesis.
  const inNamespace = { ...withTexts(invocation, { 'system-namespace': namespace }), variable: () => undefined };
  return (await findGenesis(inNamespace, () => kube)).genesis;
};

const genesisFindings = async (
  invocation: Invocation,
  installed: Promise<Genesis>,
): Promise<readonly HealthStatus[]> => {
  const genesis = await installed;
  return [...enclaveFindings(genesis), ...(await ownContractFindings(invocation, genesis))];
};

const enclaveFindings = ({ name, enclave, profile }: Genesis): readonly HealthStatus[] => {
  if (profile) return [{ name: 'genesis', mood: 'good', message: `${name} is a pilot, and needs no enclaves.` }];
  return enclave.kind === 'simulated'
    ? [{ name: 'genesis', mood: 'waiting', message: `The enclaves of ${name} are simulated, and protect nothing.` }]
    : [{ name: 'genesis', mood: 'good', message: `The enclaves of ${name} run on hardware.` }];
};

const masterFindings = async (
  { invocation, namespace, kube }: Target,
  installed: Promise<Genesis>,
): Promise<readonly HealthStatus[]> => {
  const metrics = await findMasters(kube, [namespace], invocation.err);
  // A genesis that can't be read has a finding of its own.
  const own = await installed.then((genesis) => lastComparison(invocation, genesis)).catch(() => undefined);
  return [...groupStanding(metrics), ...settlementAlarms(metrics), ...contractFindings(contractsOf(metrics), own)];
};

/** The role "view" does not show the submitters' Tasks. */
const taskFindings = async ({ config, callApi }: Target): Promise<readonly HealthStatus[]> => {
  const tasks = { group: GROUP, version: VERSION, plural: 'tasks', fieldSelector: NOT_COMPLETED };
  const list = (): Promise<unknown> => config.makeApiClient(CustomObjectsApi).listClusterCustomObject(tasks);
  const listed = await callApi('the Tasks of all namespaces', list).catch(ignoring('Forbidden', 'NotFound'));
  return listed === undefined ? [] : olderRunFindings(listed);
};

const vaultFindings = async (
  { invocation, namespace, config, core, callApi }: Target,
  { workloads, outdated }: Installation,
  installed: Promise<Genesis>,
): Promise<readonly HealthStatus[]> => {
  const list = () =>
    config
      .makeApiClient(CustomObjectsApi)
      .listNamespacedCustomObject({ group: GROUP, version: VERSION, plural: 'vaults', namespace });
  const vaults = z.array(ShownVault.extend({ spec: StorageSpec.extend(SharingSpec.shape).optional() }));
  const { items } = z.object({ items: vaults }).parse(await callApi(`the Vaults of ${namespace}`, list));
  const readVolume = (name: string) => callApi(`PersistentVolume ${name}`, () => core.readPersistentVolume({ name }));
  const isAnyShared = items.some(({ spec }) => spec && permittedActors(spec).length > 1);
  // A genesis that can't be read has a finding of its own.
  const genesis = isAnyShared ? await installed.catch(() => undefined) : undefined;
  const policy = genesis && (await policyInForce(invocation, genesis));
  const findings = items.map(async (vault) => [
    vaultStanding(vault, invocation.now().getTime()),
    backupStanding(`${namespace}/${vault.metadata.name} backup`, vault.status),
    ...storageFindings(vault, workloads),
    ...(policy ? shareFindings(vault, policy.privacy.actorShareBasisPoints, outdated.agent) : []),
    ...(await journalDiskFindings(vault.metadata, workloads, readVolume)),
  ]);
  return (await Promise.all(findings)).flat();
};

const upgradeFindings = async (
  target: Target,
  { workloads: { pods }, outdated }: Installation,
  genesis: Promise<Genesis>,
): Promise<HealthStatus[]> => [
  ...(outdated.masters ? await mastersUpgrade(target, pods, await genesis) : []),
  ...(outdated.agent ? await enterpriseUpgrade(target, pods, await genesis) : []),
];

/** Returns undefined if the namespace has no installation. Throws ScsError if it can't be read. */
export const examine = async (
  invocation: Invocation,
  namespace: string,
): Promise<readonly HealthStatus[] | undefined> => {
  const target = targetOf(invocation, namespace);
  const installation = await readInstallation(target);
  if (!installation) return undefined;
  const { installed, workloads, outdated } = installation;
  const ofSigner = outdated.signer
    ? await attempt('upgrade', () => signerUpgrade(target, workloads.pods), 'waiting')
    : [];
  // A signer's genesis is in a Secret.
  if (installed.masters.length === 0 && !installed.agent)
    return [...workloadFindings(workloads, installed), ...ofSigner];

  const genesis = installedGenesis(target);
  const ofGenesis = await attempt('genesis', () => genesisFindings(invocation, genesis));
  const findings = [...ofGenesis, ...workloadFindings(workloads, installed), ...certificateFindings(workloads)];
  if (installed.masters.length > 0) {
    findings.push(...(await loadBalancerFindings(invocation, namespace)));
    const isAnyRunning = workloads.pods.some(({ status }) => status?.phase === 'Running');
    if (isAnyRunning) findings.push(...(await attempt('masters', () => masterFindings(target, genesis))));
    findings.push(...(await attempt('open runs', () => taskFindings(target), 'waiting')));
    findings.push(...(await attempt('namespaces', () => sharedNamespaceFindings(invocation), 'waiting')));
    findings.push(...(await attempt('viewers', () => clusterViewerFindings(invocation), 'waiting')));
  }
  if (installed.agent) findings.push(...(await attempt('Vaults', () => vaultFindings(target, installation, genesis))));
  findings.push(...(await attempt('upgrade', () => upgradeFindings(target, installation, genesis), 'waiting')));
  return withoutRepeats([...findings, ...ofSigner]);
};
