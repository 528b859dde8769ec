/** A cluster of kind that the user names, in place of the embedded one. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ensureKubectl } from '../cluster/cluster.ts';
import { writeArchive } from '../cluster/load.ts';
import { run } from '../scripts/host/run.ts';
import type { ClusterUnderTest } from './cluster-under-test.ts';
import { MADE_BY_DEMO } from './ownership.ts';

const KIND = 'kind-';

/** Uses a kind cluster of the user's kubeconfig, and changes nothing in it yet. */
export const kindCluster = async (context: string, folder: string): Promise<ClusterUnderTest> => {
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
    folder,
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
