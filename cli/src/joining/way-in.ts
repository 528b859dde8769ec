/** Finds the addresses at which a new member reaches the group, and tries them as it would. */
import { VersionApi, type V1Service } from '@kubernetes/client-node';
import { sleep } from '@scs/runtime';
import { apiCaller, connect, Kubeconfig, kubeConfig } from '@scs/client/cluster';
import { ignoring, parseWithSchema, readText, ScsError, UsageError, withoutKubeconfigAdvice } from '@scs/client/core';
import { SEATS } from '../founding/group-file.ts';
import { addressesOf } from '../masters/endpoints.ts';
import {
  addressOfBalancer,
  admittedRangesOf,
  balancersAmong,
  declaredAddressesOf,
  mastersServices,
  publicDomainOf,
  WITHOUT_BALANCERS,
} from '../masters/services.ts';
import type { Invocation } from '../shell/command.ts';
import { MEMBERS_NAMESPACE, secretNames } from './access.ts';
import { Invitation, kubeconfigOf } from './invitation.ts';

type ApiServer = Invitation['cluster'];

const BALANCER_WAIT_SECONDS = 300;
const HANDSHAKE_MS = 10_000;
/** An API server takes a moment to learn of a new account and its roles. */
const TOKEN_PAUSES_MS = [250, 1_000, 3_000];
/** Every API server has this name in its certificate, which may lack the public one. */
const INNER_NAME = 'kubernetes.default.svc';
const LOOPBACK_URL = /^https:\/\/(localhost|127\.|\[::1\])/;
const PEM_CERTIFICATES = /-+BEGIN CERTIFICATE-+[^-]+-+END CERTIFICATE-+/g;

const servicesOf = (invocation: Invocation): Promise<V1Service[]> =>
  mastersServices(invocation, invocation.required('system-namespace'));

const waitForBalancers = async (invocation: Invocation): Promise<readonly string[]> => {
  for (let seconds = 0; seconds < BALANCER_WAIT_SECONDS; seconds++) {
    const addresses = balancersAmong(await servicesOf(invocation)).flatMap((one) => addressOfBalancer(one) ?? []);
    if (addresses.length === SEATS.length) return addresses;
    if (seconds === 0) invocation.err(`Waiting for the addresses of the masters' load balancers. ${WITHOUT_BALANCERS}`);
    await sleep(1000, invocation.signal);
  }
  throw new ScsError('MastersUnavailable', `The masters' load balancers got no addresses. ${WITHOUT_BALANCERS}`);
};

/**
 * Returns the masters' addresses: from --masters, the chart's list, the public domain, the load
 * balancers, or else the cluster's own Services. Throws ScsError.
 */
export const mastersOf = async (invocation: Invocation<'masters'>): Promise<readonly string[]> => {
  if (invocation.text('masters')) return addressesOf(invocation);
  const services = await servicesOf(invocation);
  const admitted = admittedRangesOf(services);
  if (admitted.length > 0)
    invocation.err(
      `The masters' load balancers admit only ${admitted.join(', ')}. If this enterprise connects from elsewhere, add its network to masters.loadBalancers.sourceRanges.`,
    );
  const declared = declaredAddressesOf(services);
  if (declared) return declared;
  const domain = publicDomainOf(services);
  if (domain) return SEATS.map((seat) => `master-${seat}.${domain}:443`);
  if (balancersAmong(services).length > 0) return waitForBalancers(invocation);
  invocation.err(
    'Warning: the masters have no load balancers and no publicDomain, so this enterprise must run in their cluster.',
  );
  return SEATS.map((seat) => `scs-master-${seat}.${invocation.required('system-namespace')}.svc:7444`);
};

/** Returns a master of this cluster, or undefined if all three run here. Throws ScsError. */
export const homeOf = async (invocation: Invocation): Promise<number | undefined> => {
  const services = (await servicesOf(invocation).catch(ignoring('Forbidden'))) ?? [];
  const seats = SEATS.filter((seat) => services.some(({ metadata }) => metadata?.name === `scs-master-${seat}`));
  return declaredAddressesOf(services) && seats.length < SEATS.length ? Number(seats[0]) : undefined;
};

const authorityIn = async (file: string): Promise<string> => {
  // The file may also hold a private key, which must stay out of the invitation.
  const certificates = (await readText(file, 'a certificate')).match(PEM_CERTIFICATES);
  if (!certificates) throw new UsageError(`${file} holds no certificate in PEM.`);
  return Buffer.from(`${certificates.join('\n')}\n`).toString('base64');
};

/** Returns the request's error as a value. An interrupt or a bug is still thrown. */
const problemOf = (request: Promise<unknown>): Promise<ScsError | undefined> =>
  request.then(
    () => undefined,
    (cause: unknown) => {
      if (!(cause instanceof ScsError) || cause.code === 'Interrupted') throw cause;
      return cause;
    },
  );

/**
 * Returns why the server can't be reached, if it can't. The request has no credentials, so even a
 * refusal shows that the handshake works.
 */
const handshakeProblem = async ({ signal }: Invocation, cluster: ApiServer): Promise<string | undefined> => {
  const config = new Kubeconfig(kubeconfigOf({ name: 'probe', namespace: 'default', cluster }), undefined);
  const version = () => config.makeApiClient(VersionApi).getCode();
  const problem = await problemOf(apiCaller(signal, config)('its version', version, HANDSHAKE_MS));
  return problem?.code === 'ClusterUnreachable' ? withoutKubeconfigAdvice(problem) : undefined;
};

/** The kubeconfig entries with which a member might trust the API server's certificate. */
interface TrustCandidates {
  readonly bestFirst: readonly ApiServer[];
  /** The invitation gets this entry if none can be tried. */
  readonly likeliest: ApiServer;
}

const trustCandidates = async (invocation: Invocation<'server' | 'server-ca'>): Promise<TrustCandidates> => {
  const operatorCluster = kubeConfig(invocation).getCurrentCluster()!;
  const services = await servicesOf(invocation).catch(ignoring('Forbidden'));
  const domain = publicDomainOf(services ?? []);
  const defaultServer = domain ? `https://api.${domain}` : operatorCluster.server;
  const server = invocation.text('server') ?? defaultServer;

  const givenCaFile = invocation.text('server-ca');
  const caFile = givenCaFile ?? operatorCluster.caFile;
  const authority = caFile ? await authorityIn(caFile) : operatorCluster.caData;

  const byHostName: ApiServer = authority ? { server, 'certificate-authority-data': authority } : { server };
  const innerName = domain ? INNER_NAME : (operatorCluster.tlsServerName ?? INNER_NAME);
  const byInnerName = { ...byHostName, 'tls-server-name': innerName };
  const byPublicAuthority = { server };

  if (givenCaFile) return { bestFirst: [byHostName, byInnerName], likeliest: byHostName };
  if (server !== operatorCluster.server)
    return { bestFirst: [byHostName, byInnerName, byPublicAuthority], likeliest: byInnerName };
  // The member uses the operator's own address, so it trusts the server as the operator does.
  const asOperator = operatorCluster.tlsServerName ? byInnerName : byHostName;
  return { bestFirst: [asOperator], likeliest: asOperator };
};

/**
 * Returns an error's text if any handshake failed on the certificate. Most trust candidates fail in
 * that way even with a healthy server. So if another handshake merely broke off, its candidate may
 * be the right one, and the text advises trying again.
 */
export const distrustOf = (server: string, problems: readonly string[]): string | undefined => {
  const untrusted = problems.find((problem) => problem.includes('certificate'));
  if (!untrusted) return undefined;
  const advice = `${untrusted} If a front end has its own certificate, give its authority by --server-ca FILE. If it passes TLS through, let it route the name ${INNER_NAME} too.`;
  const brokenOff = problems.find((problem) => !problem.includes('certificate'));
  return brokenOff
    ? `A connection to ${server} broke off, so try again. ${brokenOff}\nIf that repeats, a member would not trust the server. ${advice}`
    : `A member would not trust ${server}. ${advice}`;
};

/**
 * Returns the invitation's entry for the API server, and whether this machine reached it. Throws
 * ScsError if the server answers with a certificate that a member would refuse.
 */
export const apiServerOf = async (
  invocation: Invocation<'server' | 'server-ca'>,
): Promise<{ cluster: ApiServer; isReached: boolean }> => {
  const { bestFirst, likeliest } = await trustCandidates(invocation);
  const { server } = likeliest;
  parseWithSchema(Invitation.pick({ cluster: true }), { cluster: likeliest }, 'The invitation', 'InvitationInvalid');
  if (LOOPBACK_URL.test(server))
    invocation.err(`Warning: only this machine reaches ${server}. For a member elsewhere, give --server URL.`);
  invocation.err(`Trying ${server} as the member would ...`);
  const outcomes = await Promise.all(bestFirst.map((cluster) => handshakeProblem(invocation, cluster)));
  const firstWorking = bestFirst.find((_, i) => outcomes[i] === undefined);
  if (firstWorking) return { cluster: firstWorking, isReached: true };

  const problems = outcomes.filter((problem) => problem !== undefined);
  const distrust = distrustOf(server, problems);
  if (distrust) throw new ScsError('InvitationUnusable', distrust);
  invocation.err(`Warning: this machine does not reach ${server}, so the invitation is untried. ${problems[0]}`);
  return { cluster: likeliest, isReached: false };
};

/** Makes the first request of `join`, and again after each pause. Throws ScsError if all fail. */
export const tryInvitation = async (
  invocation: Invocation,
  invitation: Invitation,
  pausesMs = TOKEN_PAUSES_MS,
): Promise<void> => {
  const kube = connect({
    ...invocation,
    kubeConfig: new Kubeconfig(kubeconfigOf(invitation, invitation.token), undefined),
  });
  const reading = kube.secret(MEMBERS_NAMESPACE, secretNames(invitation.name).invitation);
  const problem = await problemOf(reading);
  if (!problem && (await reading)) return;
  const [pauseMs, ...laterPausesMs] = pausesMs;
  if (pauseMs === undefined)
    throw new ScsError(
      'InvitationUnusable',
      `${invitation.cluster.server} does not take the invitation's token (${problem?.code ?? 'NotFound'}), so no file was written. A front end must pass service accounts' tokens on; in Rancher, turn on JWT Authentication. Or give the API server's own address by --server, and its authority by --server-ca.`,
    );
  await sleep(pauseMs, invocation.signal);
  return tryInvitation(invocation, invitation, laterPausesMs);
};
