/**
 * Runs the charts and `invite` on the oldest Kubernetes, which grants tokens for a day as EKS does.
 * Members come through Squid and HAProxy. The masters are only TLS servers; the release's trial
 * runs the real programs.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { connect as connectTcp } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { kubeconfigOf, type Invitation } from '@scs/cli/internal/joining/invitation.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { writeKeyFolder } from '@scs/client/core';
import { masterIdentity } from '@scs/proto';
import { certify } from '@scs/proto/testing/parties.ts';
import { addressOf } from '@scs/protocol/core';
import { encodeGenesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { listen, reachMaster } from '@scs/runtime';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import { startControlPlane, type ControlPlane } from '../../../tools/cluster/control-plane.ts';
import { kubectlOf, type Kubectl } from '../../../tools/cluster/kubectl.ts';
import { issue, newAuthority } from '../../../tools/cluster/pki/certificates.ts';
import { haproxyCommand, proxyUrl, squidCommand } from '../../../tools/cluster/sites/proxies.ts';
import { ensureKubectl } from '../../../tools/cluster/tools/tools.ts';
import { VERSION_VARIABLE } from '../../../tools/cluster/tools/version.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { openHelm, type Helm } from '../charts/helm.ts';
import { until } from '../masters/group.ts';

const DOMAIN = 'study.example';
const DAY_MS = 86_400_000;
const { genesis, identities } = await certify(aGenesis());
const folder = mkdtempSync(join(tmpdir(), 'scs-one-port-'));
const at = (path: string): string => join(folder, path);
/** This takes the place of 443, which needs root. */
const port = await freePort();
const squidPort = await freePort();
const squid = `127.0.0.1:${squidPort}`;
const THROUGH_PROXIES = `--server=https://api.${DOMAIN}:${port}`;

const ending = new AsyncDisposableStack();
let plane: ControlPlane;
let helm: Helm;
let kubectl: Kubectl;

const installMasters = (...values: string[]): Promise<string> =>
  helm.install('scs', 'scs', plane.kubeconfig, {
    genesis,
    set: ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={analysts}', ...values],
  });

/** The server answers every request with 401. Returns its port. */
const serveTls = (cert: string, key: string): Promise<number> => {
  const server = createServer({ cert, key, ALPNProtocols: ['http/1.1', 'h2'] }, (_, response) =>
    response.writeHead(401).end(),
  );
  ending.defer(() => server.close().closeAllConnections());
  return listen(server, { host: '127.0.0.1', port: 0 });
};

const startProxy = async (command: readonly string[], listening: number): Promise<void> => {
  const child = spawn('setpriv', ['--pdeathsig=TERM', ...command], { stdio: 'inherit' });
  ending.defer(() => void child.kill());
  await until('the proxy listens', () => {
    const socket = connectTcp(listening, '127.0.0.1');
    return once(socket, 'connect').finally(() => socket.destroy());
  });
};

/** Without nodes, a Service's address leads nowhere, so each is replaced by its server's. */
const writeHaproxyConfiguration = async (): Promise<string> => {
  const template = join(repository, 'examples/network/haproxy.tmpl');
  const addressOfService = (namespace: string, name: string) =>
    kubectl('get', 'service', name, '-n', namespace, '-o', 'jsonpath={.spec.clusterIP}');
  let text = await kubectl('get', 'services', '--all-namespaces', '-o', `go-template-file=${template}`);
  text = text.replace('bind :443', `bind 127.0.0.1:${port}`);
  text = text.replace(`${await addressOfService('default', 'kubernetes')}:443`, new URL(plane.server).host);
  for (const seat of [0, 1, 2]) {
    const { certificatePem, keyPem } = identities.get(masterIdentity(seat))!;
    text = text.replace(
      `${await addressOfService('scs', `scs-master-${seat}`)}:7444`,
      `127.0.0.1:${await serveTls(certificatePem, keyPem)}`,
    );
  }
  expect(text.match(/server service 127\.0\.0\.1:/g)).toHaveLength(4);
  writeFileSync(at('members.acl'), '127.0.0.1\n');
  writeFileSync(at('haproxy.cfg'), `${text}\n`);
  return at('haproxy.cfg');
};

const writeOperatorsFolder = async (): Promise<void> => {
  writeFileSync(at('genesis.bin'), encodeGenesis(genesis));
  mkdirSync(at('keys'));
  await symphony(['keygen', 'simulated-root', `--out=${at('keys')}`]);
  for (const seat of [0, 1, 2]) {
    const { seed, publicKey } = masterKey(seat);
    const identity = { kind: 'master', name: `master-${seat}`, publicKey, address: addressOf(publicKey) } as const;
    await writeKeyFolder(at(`keys/master-${seat}`), { public: identity, secrets: { 'durable.key': seed } });
  }
};

beforeAll(async () => {
  ending.defer(() => rmSync(folder, { recursive: true }));
  vi.stubEnv(VERSION_VARIABLE, 'oldest');
  plane = ending.adopt(
    await startControlPlane({ name: 'one-port', controllerManager: true, maxTokenHours: 24 }),
    (one) => one.stop(),
  );
  helm = ending.adopt(await openHelm(), (one) => one.close());
  kubectl = await kubectlOf(plane.kubeconfig);
  for (const namespace of ['scs', 'analysts', 'alder']) await kubectl('create', 'namespace', namespace);
  await installMasters(`publicDomain=${DOMAIN}`);
  await writeOperatorsFolder();
  await startProxy(await haproxyCommand(await writeHaproxyConfiguration()), port);
  const allowed = { domain: DOMAIN, host: '127.0.0.1', port };
  await startProxy(await squidCommand({ folder: at('squid'), listen: squid, allowed }), squidPort);
});
afterAll(() => {
  vi.unstubAllEnvs();
  return ending.disposeAsync();
});

const useProxy = (url: string): void => {
  for (const name of ['HTTPS_PROXY', 'https_proxy']) vi.stubEnv(name, url);
  for (const name of ['NO_PROXY', 'no_proxy']) vi.stubEnv(name, '.svc');
  vi.stubEnv('NODE_USE_ENV_PROXY', '1');
};
beforeEach(() => useProxy(proxyUrl(squid)));

const invite = async (name: string, ...args: string[]) =>
  symphony(
    [
      'group',
      'invite',
      name,
      `--out=${at(name)}`,
      `--genesis=${at('genesis.bin')}`,
      `--kubeconfig=${plane.kubeconfig}`,
      ...args,
    ],
    {
      environment: { PATH: dirname(await ensureKubectl()) },
      now: new Date(),
    },
  );
const invitationOf = (name: string): Invitation => JSON.parse(readFileSync(at(name), 'utf8')) as Invitation;
/** Returns the member's own token, as kubectl reads it with `token`, or nothing if it can't. */
const readWith = async (token: string, invitation: Invitation): Promise<string> => {
  writeFileSync(at('kubeconfig'), JSON.stringify(kubeconfigOf(invitation, token)));
  const secret = [`secret/${invitation.name}.token`, '-n', 'scs-members', '-o', 'jsonpath={.data.token}'];
  return atob((await tryRun(await ensureKubectl(), ['get', ...secret, `--kubeconfig=${at('kubeconfig')}`])).stdout);
};

test('the oldest Kubernetes takes both charts, and selects Tasks by field as the masters do', async () => {
  expect(await kubectl('get', '--raw', '/version')).toContain('v1.31.');
  await helm.install('agent', 'scs-enterprise', plane.kubeconfig, { namespace: 'alder' });
  expect(await kubectl.attempt('get', 'tasks', '--field-selector=status.forgotten!=true')).toMatchObject({ code: 0 });
});

test('each name leads through both proxies to its own master', async () => {
  const reach = (name: number, seat: number) =>
    reachMaster(`master-${name}.${DOMAIN}:${port}`, genesis.masters[seat]!.tlsAuthority);
  for (const seat of [0, 1, 2]) await reach(seat, seat);
  await expect(reach(0, 1)).rejects.toThrow('certificate');
});

test('a wrong password is named as the cause, and is not printed', async () => {
  useProxy(proxyUrl(squid, 'mistyped'));
  const ofPod = await reachMaster(`master-0.${DOMAIN}:${port}`, '').catch(String);
  const { err: ofPlugin } = await invite('ash', THROUGH_PROXIES);
  expect(ofPod).toContain('407');
  expect(ofPlugin).toContain('the proxy demands a valid password');
  expect([ofPod, ofPlugin].join()).not.toContain('mistyped');
});

test("an invitation has the public domain's names, and says if it could not be tried", async () => {
  expect((await invite('elm')).err).toMatch(/untried.*HTTP 403/);
  expect(invitationOf('elm')).toMatchObject({
    masters: [0, 1, 2].map((seat) => `master-${seat}.${DOMAIN}:443`),
    cluster: { server: `https://api.${DOMAIN}`, 'tls-server-name': 'kubernetes.default.svc' },
  });
});

test("both tokens outlast the cluster's limit, and each ends with its timer", async () => {
  expect(await invite('oak', THROUGH_PROXIES)).toMatchObject({ code: 0, err: expect.not.stringContaining('Warning') });
  const invitation = invitationOf('oak');
  const own = await readWith(invitation.token, invitation);
  const inMembers = (...args: string[]) => kubectl(...args, '-n', 'scs-members');
  for (const [secret, token, end, days] of [
    ['oak.invitation', invitation.token, invitation.expires, 3],
    ['oak.token', own, invitation.accessEnds!, 365],
  ] as const) {
    expect(Buffer.from(token.split('.')[1]!, 'base64url').toString()).not.toContain('"exp"');
    expect(await readWith(token, invitation)).toBe(own);
    const timer = await inMembers('get', 'secret', secret, '-o', 'jsonpath={.metadata.ownerReferences[0].name}');
    const field = (path: string) => inMembers('get', 'job', timer, '-o', `jsonpath={${path}}`);
    expect(Number(await field('.spec.ttlSecondsAfterFinished')) * 1000).toBe(days * DAY_MS);
    expect(Date.parse(end) - Date.parse(await field('.status.completionTime'))).toBe(days * DAY_MS);
    await inMembers('patch', 'job', timer, '-p', '{"spec": {"ttlSecondsAfterFinished": 1}}');
    await until('the token has ended', async () =>
      (await kubectl.attempt('auth', 'whoami', `--token=${token}`)).stderr.includes('Unauthorized'),
    );
  }
  expect(await inMembers('get', 'pods', '-o', 'name')).toBe('');
});

test('where no Job may be made, the tokens stay short and invite says so', async () => {
  await kubectl('create', 'quota', 'no-jobs', '-n', 'scs-members', '--hard=count/jobs.batch=0');
  await kubectl('wait', 'quota/no-jobs', '-n', 'scs-members', '--for=jsonpath={.status.used}');
  expect(await invite('yew', THROUGH_PROXIES)).toMatchObject({
    code: 0,
    err: expect.stringContaining('--days unlimited'),
  });
});

test("a front end's certificate and its refusal of the token each get their advice, and no file", async () => {
  const authority = newAuthority('company');
  const { certificate, key } = issue(authority, { user: 'front end' }, ['127.0.0.1']);
  const server = `--server=https://127.0.0.1:${await serveTls(certificate, key)}`;
  writeFileSync(at('front.pem'), authority.certificate);
  expect((await invite('fir', server)).err).toMatch(/would not trust.*--server-ca FILE/);
  expect((await invite('fir', server, `--server-ca=${at('front.pem')}`)).err).toMatch(
    /does not take the invitation's token/,
  );
  expect(existsSync(at('fir'))).toBe(false);
  expect(await invite('fir', THROUGH_PROXIES, `--server-ca=${plane.caFile}`)).toMatchObject({ code: 0 });
});

test('load balancers that share an address have a port each, as on k3s', async () => {
  await installMasters(
    'masters.loadBalancers.enabled=true',
    'masters.loadBalancers.sourceRanges={192.0.2.0/24}',
    'masters.loadBalancers.ports={7444,7445,7446}',
  );
  const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } });
  for (const seat of [0, 1, 2])
    await kubectl('patch', `service/scs-master-${seat}-public`, '-n', 'scs', '--subresource=status', '-p', status);
  expect((await invite('pine')).err).toContain('admit only 192.0.2.0/24');
  expect(invitationOf('pine').masters).toEqual(['192.0.2.1:7444', '192.0.2.1:7445', '192.0.2.1:7446']);
});
