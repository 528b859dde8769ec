/**
 * Reaches the API server as kubectl does, where client-node by itself differs
 * (docs/design/clients.md, "Reaching the cluster").
 */
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, join } from 'node:path';
import { KubeConfig, type Cluster, type RequestContext, type User } from '@kubernetes/client-node';
import { mention, msg } from '@scs/protocol/core';
import { proxyFor } from '@scs/runtime';
import { ScsError } from '../errors.ts';
import { rememberedGroup, type GroupChoice } from '../remembered-group.ts';
import { reuseConnections } from './connections.ts';
import { credentialOf, forgetCredential } from './credential-plugin.ts';
import {
  hasContent,
  parseKubeconfig,
  readKubeconfigs,
  type ClusterEntry,
  type KubeconfigFile,
  type UserEntry,
} from './kubeconfig-file.ts';

/** The server that client-node assumes if it finds no kubeconfig. */
const NO_CLUSTER = 'http://localhost:8080';

const base64 = (text: string | undefined): string | undefined => text && Buffer.from(text).toString('base64');

const homeKubeconfig = (): string => join(homedir(), '.kube/config');

/** The named file, or else those in $KUBECONFIG, or else the one at home. */
const pathsToRead = (file: string | undefined): string[] => {
  if (file) return [file];
  const listed = process.env['KUBECONFIG'];
  const candidates = listed ? listed.split(delimiter) : [homeKubeconfig()];
  return candidates.filter(hasContent);
};

export class Kubeconfig extends KubeConfig {
  /** Says why there is no cluster to ask. Commands that can work offline never see it. */
  #problem: ScsError | undefined;
  #entries: { readonly cluster: ClusterEntry; readonly user: UserEntry } | undefined;

  /** Takes a file's path or its content. Throws ScsError. */
  constructor(file: string | object | undefined, context: string | undefined) {
    super();
    const paths = pathsToRead(typeof file === 'string' ? file : undefined);
    if (typeof file === 'object') this.#load(parseKubeconfig(file), context);
    else if (paths.length > 0) this.#load(readKubeconfigs(paths), context);
    else this.#loadWithoutFile(context);
    reuseConnections(this, this.#entries?.user);
  }

  /** Loads a placeholder cluster, and keeps the problem for `signIn` to throw. */
  #deferProblem(problem: ScsError): void {
    this.#problem = problem;
    this.loadFromClusterAndUser({ name: 'none', server: NO_CLUSTER, skipTLSVerify: false }, { name: 'none' });
    this.contexts = [{ name: '', cluster: 'none', user: 'none' }];
    this.currentContext = '';
  }

  #loadWithoutFile(context: string | undefined): void {
    // client-node finds a pod's service account, and fails on an empty file at home.
    if (!process.env['KUBECONFIG'] && !existsSync(homeKubeconfig())) this.loadFromDefault();
    if ((this.getCurrentCluster()?.server ?? NO_CLUSTER) === NO_CLUSTER)
      this.#deferProblem(
        new ScsError(
          'KubeconfigMissing',
          msg`There is no kubeconfig. Give ${mention('kubeconfig', 'FILE')}, or set KUBECONFIG to a file that exists.`,
        ),
      );
    if (context && context !== this.currentContext) throw unknownContext(context);
  }

  #load(file: KubeconfigFile, wanted: string | undefined): void {
    const name = wanted || file['current-context'];
    const context = file.contexts.find((one) => one.name === name)?.context;
    if (wanted && !context) throw unknownContext(wanted);
    if (!name || !context) return this.#deferProblem(name ? unknownContext(name) : noContext());
    const cluster = file.clusters.find((one) => one.name === context.cluster)?.cluster;
    const user = file.users.find((one) => one.name === context.user)?.user ?? undefined;
    // Add https:// where the scheme is missing, and drop a final slash.
    const server = cluster?.server?.replace(/^(?!\w+:\/\/)/, 'https://').replace(/\/$/, '');
    if (!cluster || !server || !URL.canParse(server))
      return this.#deferProblem(
        new ScsError(
          'KubeconfigInvalid',
          `The context ${name} names no cluster with a server's URL. See kubectl config view.`,
        ),
      );
    this.#entries = user && { cluster, user };
    this.loadFromOptions({
      currentContext: name,
      contexts: [
        { name, cluster: 'cluster', user: 'user', ...(context.namespace && { namespace: context.namespace }) },
      ],
      clusters: [clusterOf(server, cluster)],
      users: [userOf(user)],
    });
  }

  /** Gets the user's credentials, which may take as long as the user does. Throws ScsError. */
  async signIn(): Promise<void> {
    if (this.#problem) throw this.#problem;
    if (!this.#entries) return;
    const { cluster, user } = this.#entries;
    const tokenFile = user.tokenFile ?? user['token-file'];
    const current = this.getCurrentUser()!;
    if (tokenFile) Object.assign(current, { token: readFileSync(tokenFile, 'utf8').trim() });
    // kubectl prefers what the file itself holds.
    const credentialInFile = tokenFile || user.token || user['client-certificate'] || user['client-certificate-data'];
    if (!user.exec || credentialInFile) return;
    const { token, clientCertificateData, clientKeyData } = await credentialOf(user.exec, cluster);
    Object.assign(current, { token, certData: base64(clientCertificateData), keyData: base64(clientKeyData) });
  }

  /** Makes the next request run the credential plugin again. */
  signOut(): void {
    if (this.#entries?.user.exec) forgetCredential(this.#entries.user.exec, this.#entries.cluster);
  }

  override async applySecurityAuthentication(request: RequestContext): Promise<void> {
    await this.signIn();
    await super.applySecurityAuthentication(request);
  }
}

const withoutUndefined = <T>(fields: { readonly [K in keyof T]: T[K] | undefined }): T =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;

const clusterOf = (server: string, cluster: ClusterEntry): Cluster =>
  withoutUndefined<Cluster>({
    name: 'cluster',
    server,
    caFile: cluster['certificate-authority'],
    caData: cluster['certificate-authority-data'],
    // client-node takes plain HTTP, as `kubectl proxy` serves it, only with this flag.
    skipTLSVerify: cluster['insecure-skip-tls-verify'] === true || server.startsWith('http:'),
    tlsServerName: cluster['tls-server-name'],
    proxyUrl: cluster['proxy-url'] ?? proxyFor(new URL(server), process.env),
  });

const userOf = (user: UserEntry | undefined): User =>
  withoutUndefined<User>({
    name: 'user',
    certFile: user?.['client-certificate'],
    certData: user?.['client-certificate-data'],
    keyFile: user?.['client-key'],
    keyData: user?.['client-key-data'],
    token: user?.token,
    username: user?.username,
    password: user?.password,
    impersonateUser: user?.as,
    authProvider: user?.['auth-provider'],
  });

const unknownContext = (name: string): ScsError =>
  new ScsError('ContextUnknown', `The kubeconfig has no context ${name}. See kubectl config get-contexts.`);
const noContext = (): ScsError =>
  new ScsError(
    'ContextUnknown',
    msg`The kubeconfig has no current context. Give ${mention('context', 'NAME')}, or run kubectl config use-context.`,
  );

interface ClusterChoice extends GroupChoice {
  readonly kubeConfig?: Kubeconfig;
}

/** The cluster that kubectl would take. Throws ScsError if the named context or file is missing. */
export const ownKubeConfig = (settings: ClusterChoice): Kubeconfig =>
  settings.kubeConfig ?? new Kubeconfig(settings.text('kubeconfig'), settings.text('context'));

/**
 * Returns the kubeconfig of the masters' cluster. The remembered group's file takes precedence,
 * because a member's $KUBECONFIG points to the member's own cluster.
 */
export const kubeConfig = (settings: ClusterChoice): Kubeconfig => {
  const remembered = settings.kubeConfig ? undefined : rememberedGroup(settings).kubeconfig;
  return remembered ? new Kubeconfig(remembered, undefined) : ownKubeConfig(settings);
};
