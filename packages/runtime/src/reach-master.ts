import { agentProxy, grpcProxyFor } from './proxy.ts';

const TIMEOUT_MS = 5_000;

/** Resolves if the server has a certificate of the authority `ca`. This takes no key of ours. */
export const reachMaster = (address: string, ca: string): Promise<void> =>
  new Promise((resolve, reject) => {
    const { Agent, get } = process.getBuiltinModule('node:https');
    // Node calls this once it has verified the certificate, and hangs up on its error.
    const checkServerIdentity = (): Error => {
      resolve();
      return new Error('the handshake is enough');
    };
    // Node reads no_proxy by other rules, and the probe must take the way that gRPC takes.
    const proxyEnv = { https_proxy: grpcProxyFor(address, agentProxy().proxyEnv ?? {}) };
    const agent = new Agent({ proxyEnv, ca, checkServerIdentity, ALPNProtocols: ['h2'] });
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    get(`https://${address}`, { agent, signal }).on('error', reject);
  });
