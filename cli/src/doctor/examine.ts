/** Gathers what `doctor` reports of one namespace. It only reads, and never a Secret. */
import { CoreV1Api, CustomObjectsApi, type CoreV1Event } from '@kubernetes/client-node';
import * as z from 'zod';
import { GROUP, VERSION } from '@scs/protocol/resources';
import { withTexts } from '@scs/client/core';
import { apiCaller, connect, findGenesis, kubeConfig } from '@scs/client/cluster';
import { ShownVault, type HealthStatus } from '@scs/console/api';
import { findMasters } from '../masters/find.ts';
import { groupStanding, settlementAlarms, vaultStanding } from './standing.ts';
import type { Invocation } from '../shell/command.ts';
import { backupStanding } from '../vault/backup-standing.ts';
import { attempt } from './attempt.ts';
import { loadBalancerFindings } from './load-balancers.ts';
import { journalDiskFindings } from './journal-disk.ts';
import { workloadFindings } from './workloads.ts';

const timeOf = ({ lastTimestamp, eventTime }: CoreV1Event): number =>
  new Date(lastTimestamp ?? eventTime ?? 0).getTime();

/** Returns undefined if the namespace has no installation. Throws ScsError if it can't be read. */
export const examine = async (
  invocation: Invocation,
  namespace: string,
): Promise<readonly HealthStatus[] | undefined> => {
  const config = kubeConfig(invocation);
  const kube = connect(invocation);
  const core = config.makeApiClient(CoreV1Api);
  const ask = apiCaller(invocation.signal, config);
  const ours = { namespace, labelSelector: 'app.kubernetes.io/part-of=symphony' };
  const [accounts, pods, claims, events] = await Promise.all([
    ask(`the service accounts of ${namespace}`, () => core.listNamespacedServiceAccount(ours)),
    ask(`the pods of ${namespace}`, () => core.listNamespacedPod(ours)),
    ask(`the claims of ${namespace}`, () => core.listNamespacedPersistentVolumeClaim({ namespace })),
    ask(`the events of ${namespace}`, () => core.listNamespacedEvent({ namespace, fieldSelector: 'type=Warning' })),
  ]);
  const names = new Set(accounts.items.map(({ metadata }) => metadata?.name));
  const has = { masters: names.has('scs-master-0'), agent: names.has('scs-agent') };
  if (!has.masters && !has.agent) return undefined;

  const genesis = async (): Promise<readonly HealthStatus[]> => {
    // $SCS_GENESIS would hide the one that is installed.
    const here = { ...withTexts(invocation, { 'system-namespace': namespace }), variable: () => undefined };
    const { name, enclave, profile } = (await findGenesis(here, () => kube)).genesis;
    if (profile) return [{ name: 'genesis', mood: 'good', message: `${name} is a pilot, and needs no enclaves.` }];
    return enclave.kind === 'simulated'
      ? [{ name: 'genesis', mood: 'waiting', message: `The enclaves of ${name} are simulated, and protect nothing.` }]
      : [{ name: 'genesis', mood: 'good', message: `The enclaves of ${name} run on hardware.` }];
  };
  const masters = async (): Promise<readonly HealthStatus[]> => {
    const figures = await findMasters(kube, [namespace], invocation.err);
    return [...groupStanding(figures), ...settlementAlarms(figures)];
  };
  const vaults = async (): Promise<readonly HealthStatus[]> => {
    const list = () =>
      config
        .makeApiClient(CustomObjectsApi)
        .listNamespacedCustomObject({ group: GROUP, version: VERSION, plural: 'vaults', namespace });
    const { items } = z.object({ items: z.array(ShownVault) }).parse(await ask(`the Vaults of ${namespace}`, list));
    const readVolume = (name: string) => ask(`PersistentVolume ${name}`, () => core.readPersistentVolume({ name }));
    const findings = items.map(async (vault) => [
      vaultStanding(vault, invocation.now().getTime()),
      backupStanding(`${namespace}/${vault.metadata.name} backup`, vault.status),
      ...(await journalDiskFindings(vault.metadata, workloads, readVolume)),
    ]);
    return (await Promise.all(findings)).flat();
  };
  const workloads = {
    pods: pods.items,
    claims: claims.items,
    events: events.items.toSorted((a, b) => timeOf(a) - timeOf(b)),
  };
  const isAnyRunning = pods.items.some(({ status }) => status?.phase === 'Running');
  return [
    ...(await attempt('genesis', genesis)),
    ...workloadFindings(workloads, has),
    ...(has.masters ? await loadBalancerFindings(invocation, namespace) : []),
    ...(has.masters && isAnyRunning ? await attempt('masters', masters) : []),
    ...(has.agent ? await attempt('Vaults', vaults) : []),
  ];
};
