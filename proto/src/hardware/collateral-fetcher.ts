/**
 * Downloads collateral from AMD and Intel, within their limits
 * (docs/design/attestation.md#renewing-collateral). It checks no signature, so a caller that
 * replaces files must (`signedByIntel`).
 */
import type { IncomingMessage } from 'node:http';
import { utf8 } from '@scs/protocol/core';
import {
  ConcurrencyLimiter,
  errorCode,
  httpRequest,
  monotonic,
  proxyFor,
  readAtMost,
  realClock,
  type Clock,
} from '@scs/runtime';
import { certificatesIn, MAX_FILE_BYTES } from './assemble.ts';
import { documentIn } from './collateral-expiry.ts';
import { urlOf, type CollateralSource } from './collateral-sources.ts';

/** AMD answers 429 to a request that follows a like one within ten seconds. */
const PAUSE_MS = 10_000;
const ATTEMPTS = 3;
/** A service that asks for a longer wait is left alone until a later call. */
const LONGEST_WAIT_MS = 60_000;
const TIMEOUT_MS = 30_000;

export interface FetchedCollateral {
  /** The contents by file name. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** A sentence for each file that is missing. */
  readonly problems: readonly string[];
}

interface FetcherOptions {
  /** The URL of a server that stands for AMD's and Intel's, or undefined for their own. */
  readonly mirror: string | undefined;
  readonly clock?: Clock;
  /** Gets a line before each request and each wait. */
  readonly onProgress?: (line: string) => void;
}

type Download = readonly (readonly [file: string, content: Uint8Array])[];
/** `retryAfterMs` is absent if the service works, and would give the same answer again. */
interface Failure {
  readonly why: string;
  readonly retryAfterMs?: number;
}

/** Retry-After has seconds or a date (RFC 9110, 10.2.3). */
const retryAfterMs = ({ headers }: IncomingMessage, now: number): number => {
  const value = headers['retry-after'] ?? '';
  const asked = /^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - now;
  return asked > PAUSE_MS ? asked : PAUSE_MS;
};

const get = (url: string, signal: AbortSignal | undefined): Promise<IncomingMessage> => {
  const proxy = url.startsWith('https:') ? proxyFor(new URL(url), process.env) : undefined;
  const agent = proxy && new (process.getBuiltinModule('node:https').Agent)({ proxyEnv: { HTTPS_PROXY: proxy } });
  const timeout = AbortSignal.timeout(TIMEOUT_MS);
  return httpRequest(url, { agent: agent || false, signal: signal ? AbortSignal.any([signal, timeout]) : timeout });
};

/** A proxy's error page can come with status 200, and must not replace a good file. */
const downloadIn = (source: CollateralSource, reply: IncomingMessage, body: Uint8Array): Download | Failure => {
  const { file, kind, signer } = source;
  if (kind === 'document' ? !documentIn(body) : certificatesIn(body).length === 0)
    return { why: 'answers with something else than collateral' };
  if (!signer) return [[file, body]];
  const chain = certificatesIn(utf8(String(reply.headers[signer.header.toLowerCase()])));
  if (chain.length === 0) return { why: `answers without the header ${signer.header}` };
  return [
    [file, body],
    [signer.file, utf8(chain.join(''))],
  ];
};

export class CollateralFetcher {
  readonly #options: FetcherOptions;
  readonly #clock: Clock;
  readonly #oneAtATime = new ConcurrencyLimiter(1);
  /** The monotonic time before which a service, or AMD's issuer of VCEKs, gets no request. */
  readonly #notBefore = new Map<CollateralSource['service' | 'kind'], number>();

  constructor(options: FetcherOptions) {
    this.#options = options;
    this.#clock = options.clock ?? realClock;
  }

  /** Fetches the files one by one. A file that fails loses only itself. Never rejects. */
  fetch(sources: readonly CollateralSource[], signal?: AbortSignal): Promise<FetchedCollateral> {
    return this.#oneAtATime.run(async () => {
      const files = new Map<string, Uint8Array>();
      const problems: string[] = [];
      const outages = new Map<CollateralSource['service'], Failure>();
      for (const source of sources) {
        const outcome = outages.get(source.service) ?? (await this.#withRetries(source, signal));
        if ('why' in outcome) {
          if (outcome.retryAfterMs !== undefined) outages.set(source.service, outcome);
          problems.push(`${source.file}: ${new URL(urlOf(source, this.#options.mirror)).host} ${outcome.why}`);
        } else for (const [file, content] of outcome) files.set(file, content);
      }
      return { files, problems };
    });
  }

  async #withRetries(source: CollateralSource, signal: AbortSignal | undefined): Promise<Download | Failure> {
    const { service, kind, file } = source;
    const now = (): number => monotonic(this.#clock);
    for (let attempt = 1; ; attempt++) {
      const waitMs = Math.max(this.#notBefore.get(service) ?? 0, this.#notBefore.get(kind) ?? 0) - now();
      const seconds = Math.ceil(waitMs / 1000);
      if (waitMs > LONGEST_WAIT_MS) return { why: `asks to wait ${seconds} s`, retryAfterMs: waitMs };
      if (waitMs > 0) {
        this.#options.onProgress?.(`Waiting ${seconds} s before asking for ${file}.`);
        await this.#clock.sleep(waitMs, signal);
      }
      this.#options.onProgress?.(`Fetching ${file}.`);
      const outcome = await this.#ask(source, signal);
      if (kind === 'vcek') this.#notBefore.set(kind, now() + PAUSE_MS);
      if (!('why' in outcome) || outcome.retryAfterMs === undefined) return outcome;
      this.#notBefore.set(service, now() + outcome.retryAfterMs);
      if (attempt === ATTEMPTS || signal?.aborted) return outcome;
    }
  }

  async #ask(source: CollateralSource, signal: AbortSignal | undefined): Promise<Download | Failure> {
    try {
      const reply = await get(urlOf(source, this.#options.mirror), signal);
      const body = await readAtMost(reply, MAX_FILE_BYTES);
      const status = reply.statusCode ?? 0;
      if (status === 200) return downloadIn(source, reply, body);
      const { fallback, ...rest } = source;
      if (fallback && (status === 404 || status === 410)) return await this.#ask({ ...rest, path: fallback }, signal);
      if (status === 429 || status >= 500)
        return { why: `answers ${status}`, retryAfterMs: retryAfterMs(reply, this.#clock.now()) };
      return { why: status === 404 ? 'answers 404: it does not know this machine or file' : `answers ${status}` };
    } catch (cause) {
      if (cause instanceof RangeError) return { why: 'answers with more than 1 MiB' };
      return { why: `does not answer (${errorCode(cause)})`, retryAfterMs: PAUSE_MS };
    }
  }
}
