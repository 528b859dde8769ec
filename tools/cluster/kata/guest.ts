/** The fake of a Kata guest, for a pod of the process node. Its errors have the real ones' words. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import type { Server } from 'node:http';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { V1NetworkPolicyList, V1Pod, V1RuntimeClass } from '@kubernetes/client-node';
import type { Api } from '../api.ts';
import { findImage } from '../processes/images.ts';
import type { NodeLayout } from '../processes/layout.ts';
import { mismatches, NO_INITDATA, readInitdata, type Initdata, type Oci } from './agent-policy.ts';
import { attestationAgent } from './attestation-agent.ts';
import { mayReach } from './egress.ts';
import { callHost, socketsFolder, type HostSettings, type Launch } from './host.ts';
import { containersOf, HYPERVISOR, INITDATA, ociOf } from './oci.ts';

export const AGENT_PORT = 8006;
const SHIM_FAILED = 'failed to create containerd task: failed to create shim task';

type Node = NodeLayout & { readonly api: Api };

const UNITS: Readonly<Record<string, number>> = { '': 1, m: 1e-3, Mi: 2 ** 20, Gi: 2 ** 30 };

const amountOf = (quantity = '0'): number => {
  const unit = UNITS[quantity.replace(/^[\d.]+/, '')];
  if (unit === undefined) throw new Error(`This fake of Kata can't read the quantity ${quantity}.`);
  return parseFloat(quantity) * unit;
};

/** A pod's own limit takes the place of its containers' sum. */
const limitOf = (pod: V1Pod, resource: 'cpu' | 'memory'): number =>
  amountOf(pod.spec?.resources?.limits?.[resource]) ||
  containersOf(pod).reduce((sum, { resources }) => sum + amountOf(resources?.limits?.[resource]), 0);

/** Kata adds the pod's limits to its `default_vcpus` and `default_memory`. */
export const launchOf = (pod: V1Pod, kataVersion: string, initdataDigest: string): Launch => ({
  kataVersion,
  processors: Math.ceil(1 + limitOf(pod, 'cpu')),
  mebibytes: 2048 + Math.floor(limitOf(pod, 'memory') / 2 ** 20),
  kernelParams: pod.metadata?.annotations?.[`${HYPERVISOR}kernel_params`] ?? '',
  initdataDigest,
});

const initdataOf = async ({ metadata }: V1Pod, { enableAnnotations }: HostSettings): Promise<Initdata> => {
  const annotations = metadata?.annotations ?? {};
  for (const key of Object.keys(annotations))
    if (key.startsWith(HYPERVISOR) && !enableAnnotations.includes(key.slice(HYPERVISOR.length)))
      throw new Error(`${SHIM_FAILED}: annotation ${key} is not enabled`);
  return annotations[INITDATA] ? readInitdata(annotations[INITDATA]) : NO_INITDATA;
};

const policyRefusal = ({ policy }: Initdata, asked: Oci): string | undefined => {
  const forbidden = policy ? mismatches(policy, asked) : [];
  if (forbidden.length === 0) return undefined;
  return `${SHIM_FAILED}: "CreateContainerRequest is blocked by policy: ${forbidden.join(', ')}"`;
};

export class Guest {
  readonly #node: Node;
  readonly #pod: V1Pod;
  readonly #settings: HostSettings;
  readonly #initdata: Initdata;
  readonly #agent: Server;

  private constructor(node: Node, pod: V1Pod, settings: HostSettings, initdata: Initdata, agent: Server) {
    this.#node = node;
    this.#pod = pod;
    this.#settings = settings;
    this.#initdata = initdata;
    this.#agent = agent;
  }

  /** Throws if the pod's sandbox does not start. */
  static async boot(node: Node, pod: V1Pod, agentSocket: string): Promise<Guest> {
    const path = `/apis/node.k8s.io/v1/runtimeclasses/${pod.spec?.runtimeClassName}`;
    const { handler } = (await node.api.get(path)) as V1RuntimeClass;
    const host = join(socketsFolder(node), handler);
    if (!existsSync(host)) throw new Error(`failed to get sandbox runtime: no runtime for "${handler}" is configured`);
    const settings = await callHost(host, 'settings', null);
    const initdata = await initdataOf(pod, settings);
    await delay(settings.bootMs);
    const refusal = policyRefusal(initdata, ociOf(pod, undefined, settings.ociVersion));
    if (refusal) throw new Error(refusal);

    const launch = launchOf(pod, settings.kataVersion, initdata.digest);
    const agent = attestationAgent({
      kernelParams: launch.kernelParams,
      reportMs: settings.reportMs,
      evidence: (reportData) => callHost(host, 'evidence', { launch, reportData }),
    });
    await once(agent.listen(agentSocket), 'listening');
    return new Guest(node, pod, settings, initdata, agent);
  }

  /** Says whether the host may read logs, read a termination message, or start a further process. */
  allows(request: 'ReadStreamRequest' | 'GetDiagnosticDataRequest' | 'ExecProcessRequest'): boolean {
    const { policy } = this.#initdata;
    return !policy || (request !== 'ExecProcessRequest' && policy.request_defaults[request]);
  }

  /** Says why a container does not start. `variables` include the values from Secrets. */
  async refusalOf(name: string, variables: readonly (readonly [string, string])[]): Promise<string | undefined> {
    const container = containersOf(this.#pod).find((one) => one.name === name)!;
    const env = variables.map(([variable, value]) => ({ name: variable, value }));
    const asked = ociOf(this.#pod, Object.assign({}, container, { env }), this.#settings.ociVersion);
    return policyRefusal(this.#initdata, asked) ?? (await this.#pullRefusal(container.image!));
  }

  stop(): void {
    this.#agent.close().closeAllConnections();
  }

  async #pullRefusal(image: string): Promise<string | undefined> {
    const cause = await this.#pullProblem(image);
    if (cause === undefined) return undefined;
    const tried = `Failed to pull image ${image} from all mirror/mapping locations or original location: image: ${image}`;
    return `${SHIM_FAILED}: rpc status: Status { code: INTERNAL, message: "[CDH] [ERROR]: Image Pull error: ${tried}, error: ${cause}" }`;
  }

  async #pullProblem(image: string): Promise<string | undefined> {
    const { namespace, labels = {} } = this.#pod.metadata!;
    const path = `/apis/networking.k8s.io/v1/namespaces/${namespace}/networkpolicies`;
    const { items } = (await this.#node.api.get(path)) as V1NetworkPolicyList;
    if (!mayReach(items, labels, this.#settings.registry) || !findImage(this.#node.folder, image))
      return 'Failed to pull image manifest';
    return this.#initdata.mayPull(image) ? undefined : 'Image policy rejected: Denied by policy';
  }
}
