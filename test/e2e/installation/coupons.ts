/**
 * A submitter's pod that receives activations over HTTPS and prints them. Tests also send requests
 * to the cluster's Services from it.
 */
import { randomBytes } from 'node:crypto';
import { issue, newAuthority } from '../../../tools/cluster/pki/certificates.ts';
import { userId } from '../../../tools/images/oci/build-image.ts';
import { NODE_IMAGE } from '../../../tools/cluster/system-images.ts';
import type { Kubectl } from '../../../tools/cluster/kubectl.ts';
import type { DemoScenario } from '../../../tools/demo/scenario.ts';

const NAMESPACE = 'roastery';
export const authority = newAuthority('e2e-ca');
export const activationKey = randomBytes(32);
export const COUPONS_URL = `https://coupons.${NAMESPACE}.svc:8443/activate`;

const SERVE = `
  const fs = require('fs');
  const tls = { cert: fs.readFileSync(process.env.TLS + '/tls.crt'), key: fs.readFileSync(process.env.TLS + '/tls.key') };
  require('https').createServer(tls, (request, response) => {
    let body = '';
    request.on('data', (chunk) => (body += chunk));
    request.on('end', () => {
      const { headers } = request;
      console.log(JSON.stringify({ body, timestamp: headers['scs-timestamp'], signature: headers['scs-signature'], key: headers['idempotency-key'] }));
      response.writeHead(204).end();
    });
  }).listen(8443, '0.0.0.0');`;
/** This script sends the request in its argument and prints the response. */
const ASK = `
  const { url, method, headers, body, encoding } = JSON.parse(process.argv[1]);
  const request = require('https').request(url, { method, headers, ca: require('fs').readFileSync(process.env.TLS + '/ca.crt') }, (response) => {
    let text = '';
    response.on('data', (chunk) => (text += chunk));
    response.on('end', () => console.log(JSON.stringify({ status: response.statusCode, text })));
  });
  request.end(body && Buffer.from(body, encoding));`;

const secret = (
  name: string,
  namespace: string,
  entries: Readonly<Record<string, string | Buffer>>,
  type = 'Opaque',
): object => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace },
  type,
  data: Object.fromEntries(Object.entries(entries).map(([key, value]) => [key, Buffer.from(value).toString('base64')])),
});
const tlsSecret = (name: string, namespace: string, host: string): object => {
  const { certificate, key } = issue(authority, { user: host }, [host]);
  return secret(
    name,
    namespace,
    { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': authority.certificate },
    'kubernetes.io/tls',
  );
};
/**
 * The Secrets that a Vault's manifest names: its certificate for subjects, its activation key, and
 * the key that marks receipts.
 */
export const vaultSecrets = (namespace: string, marksKey: string): readonly object[] => [
  secret('receipt-marks', namespace, { key: marksKey }),
  tlsSecret('rights-tls', namespace, `vault-shoppers-rights.${namespace}.svc`),
  secret('coupons', namespace, { key: activationKey, 'ca.crt': authority.certificate }),
];

export const startCoupons = async ({ cluster, kubectl }: DemoScenario): Promise<void> => {
  await cluster.load([NODE_IMAGE]);
  const labels = { app: 'coupons' };
  await kubectl.apply(tlsSecret('coupons-tls', NAMESPACE, `coupons.${NAMESPACE}.svc`), {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'coupons', namespace: NAMESPACE },
    spec: { selector: labels, ports: [{ port: 8443 }] },
  });
  await kubectl.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'coupons', namespace: NAMESPACE, labels },
    spec: {
      terminationGracePeriodSeconds: 1,
      automountServiceAccountToken: false,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: userId,
        fsGroup: userId,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [
        {
          name: 'coupons',
          image: 'scs.local/node:26',
          imagePullPolicy: 'Never',
          args: ['-e', SERVE],
          env: [{ name: 'TLS', value: '/tls' }],
          // Without a request, busy pods can starve this one for longer than a Vault waits for the
          // TLS handshake of `requestFromCluster`.
          resources: { requests: { cpu: '50m' } },
          readinessProbe: { tcpSocket: { port: 8443 }, periodSeconds: 1 },
          volumeMounts: [{ name: 'tls', mountPath: '/tls', readOnly: true }],
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'] },
          },
        },
      ],
      volumes: [{ name: 'tls', secret: { secretName: 'coupons-tls', defaultMode: 0o440 } }],
    },
  });
  await kubectl('wait', '-n', NAMESPACE, 'pod/coupons', '--for=condition=Ready', '--timeout=300s');
};

export interface ReceivedActivation {
  readonly body: string;
  readonly timestamp: string;
  readonly signature: string;
  readonly key: string;
}
export const activations = async (kubectl: Kubectl): Promise<readonly ReceivedActivation[]> =>
  (await kubectl('logs', '-n', NAMESPACE, 'coupons'))
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as ReceivedActivation);

/** Returns the subjects that were activated for a task, in the order in which they came. */
export const activatedFor = async (kubectl: Kubectl, task: string): Promise<readonly string[]> =>
  (await activations(kubectl))
    .map(({ body }) => JSON.parse(body) as { task: string; subjects: string[] })
    .flatMap((batch) => (batch.task === task ? batch.subjects : []));

export interface InClusterRequest {
  readonly url: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The body's encoding, for bytes that are no text. */
  readonly encoding?: 'base64';
}
/** Sends a request from inside the cluster, by DNS name, trusting only the test's CA. */
export const requestFromCluster = async (
  kubectl: Kubectl,
  request: InClusterRequest,
): Promise<{ readonly status: number; readonly text: string }> =>
  JSON.parse(
    await kubectl(
      'exec',
      '-n',
      NAMESPACE,
      'coupons',
      '--',
      '/usr/local/bin/node',
      '-e',
      ASK,
      JSON.stringify({ method: 'GET', ...request }),
    ),
  ) as { status: number; text: string };
