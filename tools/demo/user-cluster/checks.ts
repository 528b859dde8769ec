/** Judges whether the demo fits a cluster. Each problem comes with the way to solve it. */
import { shellWord } from '@scs/runtime/escapes';
import { minorOf } from '../../cluster/tools/tools.ts';
import { totalOf, type Identity, type Room, type Survey } from './survey.ts';
import type { Target } from './target.ts';

const GIB = 1024 ** 3;
/** The charts' `kubeVersion`. */
export const OLDEST_MINOR = 31;
/** The demo's pods request at most this much together. */
export const NEEDED: Room = { cores: 1.5, bytes: 4 * GIB };

export const roomText = ({ cores, bytes }: Room): string =>
  `${cores.toFixed(1)} cores and ${(bytes / GIB).toFixed(1)} GiB`;

export const versionProblem = ({ version }: Identity): string | undefined =>
  minorOf(version) < OLDEST_MINOR
    ? `Kubernetes is at ${version}. Upgrade it to 1.${OLDEST_MINOR} or later, which the charts need.`
    : undefined;

export const rightsProblem = (missing: readonly string[]): string | undefined =>
  missing.length > 0
    ? `You may not ${missing.join(', ').replaceAll(/\.[\w.]+/g, '')}. Take a context with the role cluster-admin.`
    : undefined;

export const storageProblem = ({ storageClasses }: Survey, { context }: Target): string | undefined => {
  if (storageClasses.some(({ isDefault }) => isDefault)) return undefined;
  if (storageClasses.length === 0)
    return 'The cluster has no StorageClass. Install a provisioner of volumes, and make its class the default.';
  const names = storageClasses.map(({ name }) => name).join(', ');
  return (
    `No StorageClass is the default. Choose one of ${names} as NAME:\n` +
    `  kubectl --context ${shellWord(context)} annotate --overwrite storageclass NAME storageclass.kubernetes.io/is-default-class=true`
  );
};

export const roomProblem = ({ nodes }: Survey, { addsNodes, registry }: Target): string | undefined => {
  // A small cluster of kind may just fit, and the demo prints both figures before it starts.
  if (registry === undefined) return undefined;
  const free = totalOf(nodes);
  if (addsNodes || (free.cores >= NEEDED.cores && free.bytes >= NEEDED.bytes)) return undefined;
  const lack =
    nodes.length === 0
      ? 'No ready node with Linux on x86-64 takes new pods. A tainted node needs tolerations in VALUES=FILE.'
      : `The demo's pods request ${roomText(NEEDED)}, and the nodes have ${roomText(free)} free.`;
  return `${lack} Add a node, or give AUTOSCALING=1 if the cluster does so itself.`;
};
