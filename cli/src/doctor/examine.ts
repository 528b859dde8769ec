/** Gathers what `doctor` reports of one namespace. It only reads, and never a Secret. */
import { CoreV1Api, CustomObjectsApi, type CoreV1Event } from '@kubernetes/client-node';
import * as z from 'zod';
import { GROUP, VERSION } from '@scs/protocol/resources';
import { ScsError, withTexts } from '@scs/client/core';
import { apiCaller, connect, findGenesis, kubeConfig } from '@scs/client/cluster';
import { findMasters } from '../commands/group/masters.ts';
import type { HealthStatus } from '../console/api.ts';
import { groupStanding, settlementAlarms, ShownVault, vaultStanding } from '../console/health.ts';
import type { Invocation } from '../shell/command.ts';
import { workloadFindings } from './workloads.ts';

/** A check that can't be made is a finding too, so that the others are still shown. */
const attempt = (name: string, check: () => Promise<readonly HealthStatus[]>): Promise<readonly HealthStatus[]> =>
  check().catch((cause: unknown) => {
    if (!(cause instanceof ScsError) || cause.code === 'Interrupted') throw cause;
    return [{ name, mood: 'bad', message: cause.message }];
  });
const timeOf = ({ lastTimestamp, eventTime }: CoreV1Event): number =>
  new Date(lastTimestamp ?? eventTime ?? 0).getTime();

/** Throws ScsError if the namespace can't be read, or has no installation. */
export const examine = async (invocation: Invocation, namespace: string): Promise<readonly HealthStatus[]> => {
  const [config, kube] = [kubeConfig(invocation), connect(invocation)];
  const [core, ask] = [config.makeApiClient(CoreV1Api), apiCaller(invocation.signal, config)];
  const ours = { namespace, labelSelector: 'app.kubernetes.io/part-of=symphony' };
  const [accounts, pods, claims, events] = await Promise.all([
    ask(`the service accounts of ${namespace}`, () => core.listNamespacedServiceAccount(ours)),
    ask(`the pods of ${namespace}`, () => core.listNamespacedPod(ours)),
    ask(`the claims of ${namespace}`, () => core.listNamespacedPersistentVolumeClaim({ namespace })),
    ask(`the events of ${namespace}`, () => core.listNamespacedEvent({ namespace, fieldSelector: 'type=Warning' })),
  ]);
  const names = new Set(accounts.items.map(({ metadata }) => metadata?.name));
  const has = { masters: names.has('scs-master-0'), agent: names.has('scs-agent') };
  if (!has.masters && !has.agent)
    throw new ScsError(
      'NotFound',
      `Neither chart of SCS is installed in namespace ${namespace}. Name another by -n NAMESPACE.`,
    );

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
    return items.map((vault) => vaultStanding(vault, invocation.now().getTime()));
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
    ...(has.masters && isAnyRunning ? await attempt('masters', masters) : []),
    ...(has.agent ? await attempt('Vaults', vaults) : []),
  ];
};
