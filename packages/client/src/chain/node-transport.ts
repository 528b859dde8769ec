/** The client's connection to an Aptos node: proxy, API key, rate limits, retries and timeout. */
import { AptosConfig, Network, type Client } from '@aptos-labs/ts-sdk';
import { aptosTransport, TransportError, honorRetryAfter } from '@scs/proto';
import { proxyFor, realClock, type Clock } from '@scs/runtime';
import { ScsError } from '../errors.ts';
import type { Settings } from '../settings.ts';

export type Caller = Partial<Pick<Settings, 'signal' | 'err' | 'variable'>> & { readonly clock?: Clock };

/** The timeout of one request. */
const NODE_TIMEOUT_MS = 60_000;
/** The part of the timeout that may be spent in pauses that the node requests. */
const MAX_RETRY_WAIT_MS = 45_000;
const PAUSE_AFTER_RESET_MS = 2_000;

/**
 * Whether a request failed by a connection reset, and is safe to repeat. A node or proxy may close
 * a kept-alive connection just as it is reused. A transaction is never sent twice, because it may
 * have been committed.
 */
const canRetryRequest = ({ url }: { readonly url: string }, thrown: unknown): boolean => {
  const cause = thrown instanceof TransportError ? thrown.cause : undefined;
  const wasReset = cause instanceof Error && 'code' in cause && cause.code === 'ECONNRESET';
  return wasReset && !url.endsWith('/transactions');
};

/** The SDK's own client knows no proxy, and repeats requests on its own. */
const proxyAwareClient = (fullnode: string): Client => {
  const isHttps = URL.canParse(fullnode) && fullnode.startsWith('https:');
  const proxy = isHttps ? proxyFor(new URL(fullnode), process.env) : undefined;
  return aptosTransport(NODE_TIMEOUT_MS, proxy);
};

const retryingAfterReset = (client: Client, { signal, clock = realClock }: Caller): Client => ({
  provider: async (request) => {
    try {
      return await client.provider(request);
    } catch (cause) {
      if (!canRetryRequest(request, cause)) throw cause;
      await clock.sleep(PAUSE_AFTER_RESET_MS, signal);
      return client.provider(request);
    }
  },
});

const waitingOutRateLimits = (client: Client, { signal, err, clock = realClock }: Caller): Client => {
  const onWait = (seconds: number): void => err?.(`The node limits how often it is asked; waiting ${seconds} s.`);
  const limited = honorRetryAfter({ patienceMs: MAX_RETRY_WAIT_MS, signal, onWait, clock });
  return { provider: (request) => limited(() => client.provider(request)) };
};

/** Configures the SDK for the node at the URL `fullnode`. */
export const sdkConfigOf = (fullnode: string, caller: Caller): AptosConfig => {
  const key = caller.variable?.('SCS_CHAIN_API_KEY')?.trim();
  const config = new AptosConfig({ network: Network.CUSTOM, ...(key && { clientConfig: { API_KEY: key } }) });
  const retrying = retryingAfterReset(proxyAwareClient(fullnode), caller);
  const client = waitingOutRateLimits(retrying, caller);
  // Given a URL, the SDK's constructor prints a note to standard output, which is reserved for
  // results.
  return Object.assign(config, { fullnode, client });
};

const interruptedError = (): ScsError =>
  new ScsError('Interrupted', 'Interrupted. A transaction that was sent may still land: see kubectl symphony account.');

const timeoutError = (what: string): ScsError =>
  new ScsError('ChainUnreachable', `The chain gave no answer about ${what} in ${NODE_TIMEOUT_MS / 1000} s.`);

/** Rejects when the user interrupts, or after a minute. */
export const rejectOnTimeout = (what: string, signal: AbortSignal | undefined): Promise<never> =>
  new Promise((_resolve, reject) => {
    const signals = [AbortSignal.timeout(NODE_TIMEOUT_MS)];
    if (signal) signals.push(signal);
    const limit = AbortSignal.any(signals);
    const stop = (): void => reject(signal?.aborted ? interruptedError() : timeoutError(what));
    if (limit.aborted) stop();
    else limit.addEventListener('abort', stop, { once: true });
  });
