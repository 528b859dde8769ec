/** Reads what an enterprise's chart has installed in a namespace, so that a check's pod is the agent's. */
import { AppsV1Api, CustomObjectsApi } from '@kubernetes/client-node';
import * as z from 'zod';
import type { Genesis } from '@scs/protocol/governance';
import { decodeGenesisFile } from '@scs/protocol/log';
import { GROUP, VERSION } from '@scs/protocol/resources';
import { ignoring, ScsError } from '@scs/client/core';
import { apiCaller, connect, ownKubeConfig } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';
import type { AgentVariables } from './check-pod.ts';

export interface InstalledAgent {
  readonly variables: AgentVariables;
  readonly genesis: Genesis;
  readonly initdata: Buffer | undefined;
  /** The Vault that the guest shall call, if there is one. */
  readonly vault:
    | { readonly name: string; readonly sizeBand: number; readonly measurements: readonly string[] }
    | undefined;
}

const Vaults = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string() }),
      spec: z.object({ sizeBand: z.int(), measurements: z.array(z.string()).default([]) }),
      status: z.object({ state: z.string().optional() }).optional(),
    }),
  ),
});

/** Returns undefined unless the namespace has the agent of a group on hardware. Throws ScsError. */
export const readInstalledAgent = async (
  invocation: Invocation<'vault'>,
  namespace: string,
): Promise<InstalledAgent | undefined> => {
  const config = ownKubeConfig(invocation);
  const callApi = apiCaller(invocation.signal, config);
  const deployment = await callApi(`Deployment ${namespace}/scs-agent`, () =>
    config.makeApiClient(AppsV1Api).readNamespacedDeployment({ namespace, name: 'scs-agent' }),
  ).catch(ignoring('NotFound'));
  if (!deployment) return undefined;

  const kube = connect({ ...invocation, kubeConfig: config });
  const genesisFile = (await kube.configMap(namespace, 'scs-genesis'))?.['genesis.bin'];
  const genesis = genesisFile && decodeGenesisFile(genesisFile);
  if (genesis?.enclave.kind !== 'hardware') return undefined;
  const initdata = (await kube.configMap(namespace, 'scs-initdata'))?.['initdata.toml'];

  const listed = await callApi(`the Vaults of ${namespace}`, () =>
    config
      .makeApiClient(CustomObjectsApi)
      .listNamespacedCustomObject({ group: GROUP, version: VERSION, plural: 'vaults', namespace }),
  );
  const wanted = invocation.text('vault');
  const vault = Vaults.parse(listed).items.find(({ metadata, status }) =>
    wanted === undefined ? status?.state === 'Ready' : metadata.name === wanted,
  );
  if (wanted !== undefined && !vault) throw new ScsError('NotFound', `There is no Vault ${namespace}/${wanted}.`);

  const env = deployment.spec?.template.spec?.containers[0]?.env ?? [];
  return {
    variables: Object.fromEntries(env.flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]]))),
    genesis,
    initdata: initdata && Buffer.from(initdata),
    vault: vault && { name: vault.metadata.name, ...vault.spec },
  };
};
