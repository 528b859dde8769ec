/** A cluster of kind that the user names, in place of the embedded one. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ensureKubectl } from '../cluster/cluster.ts';
import { kubectlOf, type Kubectl } from '../cluster/kubectl.ts';
import { writeArchive } from '../cluster/load.ts';
import { newRequest } from '../cluster/pki/certificates.ts';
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
    userKubeconfig: (user) => certifiedUser(kubeconfig, user, folder),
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

/** Has the cluster sign a certificate request, as an administrator would. Returns PEM. */
const certify = async (kubectl: Kubectl, request: string): Promise<Buffer> => {
  // Kubernetes removes an issued request after an hour.
  const name = `scs-demo-${randomUUID()}`;
  await kubectl.apply({
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name, labels: MADE_BY_DEMO },
    spec: {
      signerName: 'kubernetes.io/kube-apiserver-client',
      usages: ['client auth'],
      request: Buffer.from(request).toString('base64'),
    },
  });
  await kubectl('certificate', 'approve', name);
  const field = 'jsonpath={.status.certificate}';
  return Buffer.from(await kubectl('wait', 'csr', name, `--for=${field}`, '--timeout=300s', '-o', field), 'base64');
};

/** Returns the path of a new user's kubeconfig. */
const certifiedUser = async (kubeconfig: string, user: string, folder: string): Promise<string> => {
  const write = (suffix: string, content: string | Buffer): string => {
    const file = join(folder, `user-${user}.${suffix}`);
    writeFileSync(file, content, { mode: 0o600 });
    return file;
  };
  const { request, key } = newRequest({ user });
  const certificate = await certify(await kubectlOf(kubeconfig), request);
  const credentials = [`--client-certificate=${write('crt', certificate)}`, `--client-key=${write('key', key)}`];
  const asUser = await kubectlOf(write('kubeconfig', readFileSync(kubeconfig)));
  await asUser('config', 'set-credentials', user, ...credentials, '--embed-certs');
  await asUser('config', 'set-context', '--current', `--user=${user}`);
  return asUser.kubeconfig;
};
