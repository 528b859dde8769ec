/** A real Vault's gRPC service in any test group (`proto/src/testing/group.ts`). */
import { authoritiesFor } from '@scs/proto';
import { enterpriseOf, type ListeningVault, type Parties } from '@scs/proto/testing/parties.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { startServer, type ServerOptions } from '../grpc-server.ts';
import type { ReleaseContext } from '../tasks/release.ts';

export interface ServedVault extends ListeningVault, AsyncDisposable {
  close(): Promise<void>;
}

export const serveVault = async (
  parties: Parties,
  context: ReleaseContext,
  options: Partial<ServerOptions> = {},
): Promise<ServedVault> => {
  const { vault } = context.store;
  const tls = parties.tlsOf(enterpriseOf(vault));
  const server = await startServer({
    ...context,
    listen: '127.0.0.1:0',
    tls,
    authorities: authoritiesFor(parties.genesis, tls),
    log: silent,
    health: () => ({ ready: true, reason: 'Serving', message: '' }),
    ...options,
  });
  const close = (): Promise<void> => server.close();
  return { vault, address: `127.0.0.1:${server.port}`, close, [Symbol.asyncDispose]: close };
};
