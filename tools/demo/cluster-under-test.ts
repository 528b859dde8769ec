/**
 * The cluster that the system runs on: the embedded one, or a context that the user names. It loads
 * images and issues kubeconfigs.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { hash, randomUUID } from 'node:crypto';
import { chartImageNames, imageSpec } from '../images/specs.ts';
import { defaultName } from '../scripts/testing/cluster-folders.ts';
import { down, ensureKubectl, isRunning, loadImages, up, userKubeconfig } from '../cluster/cluster.ts';
import { assembleImage, bundleTogether, localRef, type UnpackedImage } from '../images/oci/build-image.ts';
import { writeArchive } from '../cluster/load.ts';
import { step } from '../scripts/host/progress.ts';
import { run } from '../scripts/host/run.ts';
import { MADE_BY_DEMO } from './ownership.ts';
import type { Images } from './system.ts';

export interface ClusterUnderTest {
  readonly kubeconfig: string;
  readonly userKubeconfig: (user: string) => Promise<string>;
  readonly load: (images: readonly UnpackedImage[]) => Promise<void>;
}

/** Starts the embedded cluster. With `fresh`, nothing from an earlier run remains. */
export const embeddedCluster = async (fresh: boolean, name = defaultName): Promise<ClusterUnderTest> => {
  if (fresh && isRunning(name)) await step('removing the cluster of an earlier run', () => down({ name }));
  const { kubeconfig } = await up({ name });
  return {
    kubeconfig,
    userKubeconfig: (user) => Promise.resolve(userKubeconfig(user, [], name)),
    load: (images) => loadImages(images, name),
  };
};

const KIND = 'kind-';

/** Uses a kind cluster of the user's kubeconfig, and changes nothing in it yet. */
export const namedCluster = async (context: string, folder: string): Promise<ClusterUnderTest> => {
  if (!context.startsWith(KIND))
    throw new Error(
      `context ${context} is not kind's: run make release, and install it as docs/operate/install.md says`,
    );
  const kubectl = await ensureKubectl();
  const kubeconfig = join(folder, 'kubeconfig');
  writeFileSync(
    kubeconfig,
    await run(kubectl, ['config', 'view', '--raw', '--minify', '--flatten', '--context', context]),
    {
      mode: 0o600,
    },
  );
  return {
    kubeconfig,
    userKubeconfig: (user) => certifiedUser(kubectl, kubeconfig, user, folder),
    load: async (images) => {
      const archive = join(mkdtempSync(join(tmpdir(), 'scs-images-')), 'images.tar');
      await writeArchive(images, archive);
      await run('kind', ['load', 'image-archive', archive, '--name', context.slice(KIND.length)], {
        timeoutMs: 600_000,
      });
      rmSync(dirname(archive), { recursive: true });
    },
  };
};

/** Creates a user through the cluster's certificate signing, as an administrator would. */
const certifiedUser = async (kubectl: string, kubeconfig: string, user: string, folder: string): Promise<string> => {
  const env = { ...process.env, KUBECONFIG: kubeconfig };
  const userFile = (suffix: string) => join(folder, `user-${user}.${suffix}`);
  await run('openssl', [
    'req',
    '-new',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:prime256v1',
    '-nodes',
    '-subj',
    `/CN=${user}`,
    '-keyout',
    userFile('key'),
    '-out',
    userFile('csr'),
  ]);
  // Kubernetes removes an issued request after an hour.
  const name = `scs-demo-${user}-${randomUUID()}`;
  const request = {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name, labels: MADE_BY_DEMO },
    spec: {
      signerName: 'kubernetes.io/kube-apiserver-client',
      usages: ['client auth'],
      request: readFileSync(userFile('csr')).toString('base64'),
    },
  };
  await run(kubectl, ['apply', '-f', '-'], { env, input: JSON.stringify(request) });
  await run(kubectl, ['certificate', 'approve', name], { env });
  const certificate = await run(
    kubectl,
    [
      'wait',
      'csr',
      name,
      '--for=jsonpath={.status.certificate}',
      '--timeout=300s',
      '-o',
      'jsonpath={.status.certificate}',
    ],
    { env },
  );
  writeFileSync(userFile('crt'), Buffer.from(certificate, 'base64'));
  const userConfig = userFile('kubeconfig');
  writeFileSync(userConfig, readFileSync(kubeconfig), { mode: 0o600 });
  const userEnv = { ...process.env, KUBECONFIG: userConfig };
  await run(
    kubectl,
    [
      'config',
      'set-credentials',
      user,
      `--client-certificate=${userFile('crt')}`,
      `--client-key=${userFile('key')}`,
      '--embed-certs',
    ],
    { env: userEnv },
  );
  await run(kubectl, ['config', 'set-context', '--current', `--user=${user}`], { env: userEnv });
  return userConfig;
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
export const buildImages = async (unused: readonly string[] = []): Promise<BuiltImages> => {
  const names = chartImageNames.filter((name) => !unused.includes(name));
  const specs = await Promise.all(names.map((name) => imageSpec(name, ['httpfs'])));
  const bundles = await bundleTogether(specs);
  const images = await Promise.all(specs.map((spec, i) => assembleImage(spec, bundles[i])));
  return { images, measurement: hash('sha384', bundles[names.indexOf(SIDECAR)]!.program, 'hex') };
};
