/**
 * An upgrade brings enclave images that the policy does not allow until the masters have voted (rules A2, X4;
 * docs/design/tooling.md, "Rolling upgrades"). Meanwhile the agent runs those of an earlier release, which it reads
 * from the ReplicaSets of its own Deployment.
 *
 * A policy names the enclaves that it allows. In simulation the agent goes by the sidecar's
 * measurement. On hardware, where `config.guest` is set, it goes by the host data. This is the
 * SHA-256 of the initdata, the file that configures a Kata guest.
 */
import { hash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { isPilot, type Genesis, type Policy } from '@scs/protocol/governance';
import { guestAnnotations } from '@scs/runtime';
import type { Cluster } from '../kube/client.ts';
import * as kinds from '../kube/kinds.ts';
import type { ReplicaSet } from '../kube/objects.ts';
import { ownerUid } from '../kube/owner.ts';
import type { AgentConfig } from './config.ts';

export interface Release {
  /** Its host data on hardware, and its measurement in simulation. Undefined if unknown. */
  readonly identity: string | undefined;
  readonly config: AgentConfig;
}
/** The newest comes first. */
export type Releases = readonly [Release, ...Release[]];

const REVISION = 'deployment.kubernetes.io/revision';
const INITDATA_DIGEST = 'scp.symphony.foundation/initdata-digest';
const hostDataOf = (initdata: Uint8Array): string => hash('sha256', initdata, 'hex');

/** Returns the settings for enclaves that the policy allows, as far as the agent can tell. */
export const configUnder = (releases: Releases, policy: Pick<Policy, 'enclave'>): AgentConfig => {
  const [newest] = releases;
  // Don't read the policy if there is no choice. A pilot (a group without enclave hardware) always
  // has one release, so a malformed policy can't keep its agent from applying a manifest.
  if (releases.length === 1 || newest.identity === undefined) return newest.config;
  const allowed = [...policy.enclave.measurements, ...(policy.enclave.hostData ?? [])];
  const allowedRelease = releases.find(({ identity }) => identity !== undefined && allowed.includes(identity));
  // A chart with images of one's own may name no measurement.
  const unidentified = releases.find(({ identity }) => identity === undefined);
  return (allowedRelease ?? unidentified ?? newest).config;
};

const hasSidecarOf = ({ images }: AgentConfig, { config }: Release): boolean =>
  config.images.sidecar === images.sidecar;

const revisionOf = ({ metadata }: ReplicaSet): number => Number(metadata.annotations?.[REVISION]);

/** Returns the ReplicaSet's release, if that is an earlier one which can run. */
const releaseOf = (
  { spec }: ReplicaSet,
  config: AgentConfig,
  initdata: Uint8Array | undefined,
): Release | undefined => {
  const env = new Map(spec?.template?.spec?.containers[0]?.env?.map(({ name, value }) => [name, value]));
  const sidecar = env.get('SCS_IMAGE_SIDECAR');
  const executor = env.get('SCS_IMAGE_EXECUTOR');
  if (!sidecar || !executor) return undefined;
  const earlier = {
    ...config,
    images: { ...config.images, sidecar, executor, reader: env.get('SCS_IMAGE_READER') ?? config.images.reader },
    helpers: { ...config.helpers, mostPods: Number(env.get('SCS_MOST_PODS') ?? 1) },
  };
  if (!config.guest) {
    if (sidecar === config.images.sidecar) return undefined;
    return { identity: env.get('SCS_MEASUREMENT'), config: earlier };
  }
  // On hardware the initdata can change alone, as it does with Kata's rules.
  const hostData = spec?.template?.metadata?.annotations?.[INITDATA_DIGEST];
  if (!initdata || hostDataOf(initdata) !== hostData) return undefined;
  return { identity: hostData, config: { ...earlier, guest: guestAnnotations(initdata, config.runtimeClass) } };
};

/**
 * Reads the earlier releases from the agent's ReplicaSets. On hardware an earlier release can run
 * only with its initdata.
 */
export const earlierReleases = (
  config: AgentConfig,
  sets: readonly ReplicaSet[],
  initdata: Uint8Array | undefined,
): readonly Release[] =>
  sets
    .toSorted((a, b) => revisionOf(b) - revisionOf(a))
    .flatMap((set) => releaseOf(set, config, initdata) ?? [])
    // Releases with the current sidecar image go last. An upgrade that forgot the new initdata has
    // left the new images beside the earlier file.
    .toSorted((a, b) => Number(hasSidecarOf(config, a)) - Number(hasSidecarOf(config, b)));

const readIfNamed = (file: string | undefined): Promise<Uint8Array | undefined> =>
  file === undefined ? Promise.resolve(undefined) : readFile(file);

/** `deployment` is the uid of the agent's Deployment. Throws ApiError. */
export const readReleases = async (
  cluster: Pick<Cluster, 'list'>,
  config: AgentConfig,
  deployment: string,
  genesis: Pick<Genesis, 'profile'>,
): Promise<Releases> => {
  const initdata = await readIfNamed(config.initdataFile);
  const newest = { identity: initdata ? hostDataOf(initdata) : config.measurement, config };
  // A pilot's masters must not bring back an earlier release, with a leak that is fixed since.
  if (newest.identity === undefined || isPilot(genesis)) return [newest];
  const { items } = await cluster.list<ReplicaSet>(kinds.ReplicaSet, {
    namespace: config.namespace,
    labelSelector: 'app.kubernetes.io/name=scs-agent',
  });
  const ownSets = items.filter((set) => ownerUid(set) === deployment);
  return [newest, ...earlierReleases(config, ownSets, await readIfNamed(config.previousInitdataFile))];
};
