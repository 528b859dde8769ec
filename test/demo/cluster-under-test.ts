/**
 * The cluster that the system runs on: the embedded one, or a context that the user names. It loads
 * images and issues kubeconfigs.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hash } from 'node:crypto';
import { chartImageNames, imageSpec } from '../../images/specs.ts';
import { down, ensureKubectl, isRunning, loadImages, up, userKubeconfig } from '../cluster/cluster.ts';
import { buildImage, bundleProgram, localRef, type Image } from '../../images/oci/build-image.ts';
import { writeArchive } from '../cluster/load.ts';
import { defaultName } from '../../scripts/host/paths.ts';
import { step } from '../../scripts/host/progress.ts';
import { run } from '../../scripts/host/run.ts';
import { groupFolder } from './folders.ts';
import type { Images } from './system.ts';

export interface ClusterUnderTest {
  readonly kubeconfig: string;
  readonly userKubeconfig: (user: string) => Promise<string>;
  readonly load: (images: readonly Image[]) => Promise<void>;
}

/** Starts the embedded cluster. With `fresh`, nothing from an earlier run remains. */
export const embeddedCluster = async (fresh: boolean, name = defaultName): Promise<ClusterUnderTest> => {
  if (fresh && isRunning(name)) await step('stopping the cluster of an earlier run', () => down({ name }));
  const { kubeconfig } = await up({ name });
  return {
    kubeconfig,
    userKubeconfig: (user) => Promise.resolve(userKubeconfig(user, [], name)),
    load: async (images) => void (await loadImages(images, name)),
  };
};

/**
 * Uses a context of the user's kubeconfig. Images are loaded into a kind cluster. Any other cluster
 * must have them already.
 */
export const namedCluster = async (context: string, folder = groupFolder('demo')): Promise<ClusterUnderTest> => {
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
      if (!context.startsWith('kind-'))
        throw new Error(
          `context ${context} is not kind's: run make release, and install it as docs/operate/install.md says`,
        );
      const archive = join(mkdtempSync(join(tmpdir(), 'scs-images-')), 'images.tar');
      await writeArchive(images, archive);
      await run('kind', ['load', 'image-archive', archive, '--name', context.slice('kind-'.length)], {
        timeoutMs: 600_000,
      });
      rmSync(archive);
    },
  };
};

/** Creates a user through the cluster's certificate signing, as an administrator would. */
const certifiedUser = async (kubectl: string, kubeconfig: string, user: string, folder: string): Promise<string> => {
  const env = { ...process.env, KUBECONFIG: kubeconfig };
  const at = (suffix: string) => join(folder, `user-${user}.${suffix}`);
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
    at('key'),
    '-out',
    at('csr'),
  ]);
  const name = `scs-demo-${user}`;
  await run(kubectl, ['delete', 'csr', name, '--ignore-not-found'], { env });
  const request = {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name },
    spec: {
      signerName: 'kubernetes.io/kube-apiserver-client',
      usages: ['client auth'],
      request: readFileSync(at('csr')).toString('base64'),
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
  writeFileSync(at('crt'), Buffer.from(certificate, 'base64'));
  const mine = at('kubeconfig');
  writeFileSync(mine, readFileSync(kubeconfig), { mode: 0o600 });
  const own = { ...process.env, KUBECONFIG: mine };
  await run(
    kubectl,
    [
      'config',
      'set-credentials',
      user,
      `--client-certificate=${at('crt')}`,
      `--client-key=${at('key')}`,
      '--embed-certs',
    ],
    { env: own },
  );
  await run(kubectl, ['config', 'set-context', '--current', `--user=${user}`], { env: own });
  return mine;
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

/** Builds the charts' images without Docker. No image waits for another's downloads. */
export const buildImages = (unused: readonly string[] = []): Promise<readonly Image[]> =>
  Promise.all(
    chartImageNames.filter((name) => !unused.includes(name)).map(async (name) => buildImage(await imageSpec(name))),
  );

/** The genesis must allow this measurement (A2). */
export const sidecarMeasurement = async (): Promise<string> =>
  hash('sha384', await bundleProgram(await imageSpec('scs-enclave-sidecar')), 'hex');
