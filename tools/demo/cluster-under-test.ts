/**
 * The cluster that the system runs on: the embedded one, or a context that the user names. It loads
 * images and issues kubeconfigs.
 */
import { hash } from 'node:crypto';
import { chartImageNames, imageSpec } from '../images/specs.ts';
import { defaultName, stateFolder } from '../scripts/testing/cluster-folders.ts';
import { down, isRunning, loadImages, up, userKubeconfig } from '../cluster/cluster.ts';
import { assembleImage, localRef, type UnpackedImage } from '../images/oci/build-image.ts';
import { step } from '../scripts/host/progress.ts';
import { cachedBundles } from './bundles.ts';
import type { Images } from './system.ts';

export interface ClusterUnderTest {
  readonly kubeconfig: string;
  /** `make clean-cluster` stops the daemons that are recorded in this folder. */
  readonly folder: string;
  readonly userKubeconfig: (user: string) => Promise<string>;
  readonly load: (images: readonly UnpackedImage[]) => Promise<void>;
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
  };
};

export const IMAGES: Images = {
  master: localRef('scs-master'),
  agent: localRef('scs-agent'),
  vault: localRef('scs-vault'),
  sidecar: localRef('scs-enclave-sidecar'),
  executor: localRef('scs-executor'),
  reader: localRef('scs-reader'),
  devnet: localRef('scs-devnet'),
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
