/** For tests: the Vault's gRPC service on loopback, over mutual TLS, and its callers. */
import {
  authoritiesOf,
  clientCredentials,
  createAuthority,
  enterpriseIdentity,
  grpcClient,
  issueCertificate,
  VaultNode,
  type GrpcClient,
  type TlsIdentity,
} from '@scs/proto';
import { silent } from '@scs/runtime/testing/loggers.ts';
import type { Genesis } from '@scs/protocol/governance';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import type { ReleaseContext } from '../tasks/release.ts';
import { startServer, type RunningServer, type ServerOptions } from '../grpc-server.ts';

const ENTERPRISES = ['alder', 'birch', 'cedar'] as const;
type Enterprise = (typeof ENTERPRISES)[number];

export interface TlsGroup {
  /** Names each enterprise's authority. */
  readonly genesis: Genesis;
  readonly identities: ReadonlyMap<string, TlsIdentity>;
}
export const withTls = async (plain: Genesis): Promise<TlsGroup> => {
  const anHourAgo = new Date(Date.now() - 3_600_000);
  const identities = new Map<string, TlsIdentity>();
  const authorities = new Map<string, string>();
  for (const name of ENTERPRISES) {
    const { seed, address } = actorKey(name);
    const authority = await createAuthority(seed, enterpriseIdentity(address), anHourAgo, 1);
    identities.set(name, await issueCertificate(authority, seed, enterpriseIdentity(address), anHourAgo, 1));
    authorities.set(name, authority.certificatePem);
  }
  const masters = plain.masters.map((m) => ({ ...m, tlsAuthority: authorities.get('alder')! }));
  const actors = plain.actors.map((a) =>
    a.enterprise ? { ...a, enterprise: { ...a.enterprise, tlsAuthority: authorities.get(a.name)! } } : a,
  );
  return { genesis: { ...plain, masters, actors }, identities };
};

/** Alder's Vault serves. */
export const serveVault = (
  context: ReleaseContext,
  { genesis, identities }: TlsGroup,
  onCall: NonNullable<ServerOptions['onCall']>,
): Promise<RunningServer> =>
  startServer({
    ...context,
    listen: '127.0.0.1:0',
    tls: identities.get('alder')!,
    authorities: authoritiesOf(genesis),
    log: silent,
    health: () => ({ ready: true, reason: 'Serving', message: '' }),
    onCall,
  });

export const callerOf = (
  port: number,
  { genesis, identities }: TlsGroup,
  name: Enterprise,
): GrpcClient<typeof VaultNode> => {
  const credentials = clientCredentials(
    identities.get(name)!,
    authoritiesOf(genesis),
    enterpriseIdentity(actorKey('alder').address),
  );
  return grpcClient(VaultNode, `127.0.0.1:${port}`, credentials);
};
