/**
 * The cluster that the system runs on: the embedded one, or a context that the user names. It loads
 * images and issues kubeconfigs.
 */
import { hash } from 'node:crypto';
import { chartImageNames, imageSpec } from '../images/specs.ts';
import { defaultName, stateFolder } from '../scripts/testing/cluster-folders.ts';
import { down, isRunning, loadImages, up, userKubeconfig } from '../cluster/cluster.ts';
import { kubectlOf } from '../cluster/kubectl.ts';
import { assembleImage, localRef, type UnpackedImage } from '../images/oci/build-image.ts';
import { step } from '../scripts/host/progress.ts';
import { cachedBundles } from './bundles.ts';
import type { DemoGroup } from './group.ts';
import { installEnterprise, TEE_LABEL, type Images } from './system.ts';

export interface ClusterUnderTest {
  readonly kubeconfig: string;
  /** `make clean-cluster` stops the daemons that are recorded in this folder. */
  readonly folder: string;
  readonly userKubeconfig: (user: string) => Promise<string>;
  readonly load: (images: readonly UnpackedImage[]) => Promise<void>;
  /** The names under which the nodes find the images after `load`. */
  readonly images: Images;
  /** Helm arguments for the masters' and the signer's chart. */
  readonly values: readonly string[];
  /** Further Helm arguments for the masters' chart. */
  readonly masterValues?: readonly string[];
  /** Helm arguments for an enterprise's chart. */
  readonly enterpriseValues: readonly string[];
  /** Provides what pods need to start in these namespaces, which must exist. */
  readonly admitPods: (namespaces: readonly string[]) => Promise<void>;
}

/** Starts the embedded cluster. With `fresh`, nothing from an earlier run remains. */
export const embeddedCluster = async (fresh: boolean, name = defaultName): Promise<ClusterUnderTest> => {
  if (fresh && isRunning(name)) await step('removing the cluster of an earlier run', () => down({ name }));
  const { kubeconfig } = await up({ name });
  return {
    kubeconfig,
    folder: stateFolder(name),
    userKubeconfig: (user) => Promise.resolve(userKubeconfig(user, [], name)),
    load: (images) => loadImages(images, name),
    images: IMAGES,
    values: [],
    enterpriseValues: [],
    // Enclaves then find their node as they do on hardware.
    admitPods: async () => {
      const kubectl = await kubectlOf(kubeconfig);
      await kubectl('label', 'nodes', '--all', '--overwrite', `${TEE_LABEL}=true`);
    },
  };
};

export const imagesBy = (refOf: (name: string) => string): Images => ({
  master: refOf('scs-master'),
  agent: refOf('scs-agent'),
  vault: refOf('scs-vault'),
  sidecar: refOf('scs-enclave-sidecar'),
  executor: refOf('scs-executor'),
  reader: refOf('scs-reader'),
  devnet: refOf('scs-devnet'),
  signer: refOf('scs-signer'),
});

export const IMAGES = imagesBy(localRef);

/** Installs an enterprise beside a running group. Its namespace must exist. */
export const installMember = async (
  { cluster, group }: { readonly cluster: ClusterUnderTest; readonly group: DemoGroup },
  name: string,
  helmArguments: readonly string[] = [],
): Promise<void> => {
  await cluster.admitPods([name]);
  await installEnterprise(cluster.kubeconfig, group, cluster.images, name, [
    ...cluster.enterpriseValues,
    ...helmArguments,
  ]);
};

const SIDECAR = 'scs-enclave-sidecar';

export interface BuiltImages {
  readonly images: readonly UnpackedImage[];
  /** The genesis must allow this measurement of the sidecar (A2). */
  readonly measurement: string;
}

/**
 * Builds the charts' images without Docker. The Vault's leaves out 190 MB of DuckDB's extensions,
 * which only read PostgreSQL, Delta Lake and Iceberg.
 */
export const buildImages = async (unused: readonly string[] = [], withSigner = false): Promise<BuiltImages> => {
  const wanted = withSigner ? [...chartImageNames, 'scs-signer' as const] : chartImageNames;
  const names = wanted.filter((name) => !unused.includes(name));
  const specs = await Promise.all(names.map((name) => imageSpec(name, ['httpfs'])));
  const bundles = await cachedBundles(specs);
  const images = await Promise.all(specs.map((spec, i) => assembleImage(spec, bundles[i])));
  return { images, measurement: hash('sha384', bundles[names.indexOf(SIDECAR)]!.program, 'hex') };
};
