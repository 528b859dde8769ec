import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { checkInterrupt } from '../scripts/host/interrupt.ts';
import type { Access } from './pki/kubeconfig.ts';

export type Answer = { status: number; body: string };

const MAX_ANSWER_BYTES = 16 * 1024 * 1024;
const REQUEST_TIMEOUT_MS = 60_000;

/**
 * A few requests to an API server, enough to bring a cluster up without kubectl. No proxy is used.
 */
export type Api = {
  send(method: string, path: string, body?: unknown, contentType?: string): Promise<Answer>;
  get(path: string): Promise<unknown>;
  /** Server-side apply of one object at its full path. */
  apply(path: string, object: unknown): Promise<void>;
  /** The lines of a long answer, such as a watch's, as they come. */
  lines(path: string): AsyncIterable<string>;
  close(): void;
};

const agentFor = ({ authority, credential }: Access): Agent => {
  const clientCertificate = 'token' in credential ? {} : { cert: credential.certificate, key: credential.key };
  return new Agent({ keepAlive: true, ca: authority, ...clientCertificate });
};

const readAnswer = (
  incoming: IncomingMessage,
  onAnswer: (answer: Answer) => void,
  onError: (error: Error) => void,
): void => {
  const chunks: Buffer[] = [];
  let size = 0;
  incoming.on('data', (chunk: Buffer) => {
    size += chunk.length;
    if (size > MAX_ANSWER_BYTES) incoming.destroy(new Error('answer too large'));
    else chunks.push(chunk);
  });
  incoming.on('error', onError);
  incoming.on('end', () =>
    onAnswer({ status: incoming.statusCode ?? 0, body: Buffer.concat(chunks).toString('utf8') }),
  );
};

export const apiOf = (access: Access): Api => {
  const { credential } = access;
  const agent = agentFor(access);
  const authorization = 'token' in credential ? { authorization: `Bearer ${credential.token}` } : {};
  const send = (method: string, path: string, body?: unknown, contentType = 'application/json'): Promise<Answer> => {
    const headers: Record<string, string> = { accept: 'application/json', ...authorization };
    const text = body === undefined ? '' : JSON.stringify(body);
    if (body !== undefined) headers['content-type'] = contentType;
    // Node would not announce the body of a DELETE by itself.
    headers['content-length'] = String(Buffer.byteLength(text));
    return new Promise((resolve, reject) => {
      const outgoing = request(new URL(path, access.server), { method, agent, timeout: REQUEST_TIMEOUT_MS, headers });
      outgoing.once('response', (incoming) => readAnswer(incoming, resolve, reject));
      outgoing.on('timeout', () =>
        outgoing.destroy(new Error(`${method} ${path}: no answer in ${REQUEST_TIMEOUT_MS} ms`)),
      );
      outgoing.on('error', reject);
      outgoing.end(text);
    });
  };
  const get = async (path: string): Promise<unknown> => {
    const answer = await send('GET', path);
    if (answer.status !== 200) throw new Error(`GET ${path}: ${answer.status} ${answer.body.slice(0, 500)}`);
    return JSON.parse(answer.body) as unknown;
  };
  const apply = async (path: string, object: unknown): Promise<void> => {
    const answer = await send(
      'PATCH',
      `${path}?fieldManager=scs-cluster&force=true`,
      object,
      'application/apply-patch+yaml',
    );
    if (answer.status >= 300) throw new Error(`apply ${path}: ${answer.status} ${answer.body.slice(0, 500)}`);
  };
  const lines = async function* (path: string): AsyncIterable<string> {
    const outgoing = request(new URL(path, access.server), { agent, headers: authorization }).end();
    const [incoming] = (await once(outgoing, 'response')) as [IncomingMessage];
    outgoing.on('error', (error) => incoming.destroy(error));
    try {
      if (incoming.statusCode !== 200) throw new Error(`GET ${path}: ${incoming.statusCode}`);
      yield* createInterface({ input: incoming });
    } finally {
      incoming.destroy();
    }
  };
  return { send, get, apply, lines, close: () => agent.destroy() };
};

type PollOptions = {
  timeoutMs: number;
  everyMs?: number;
  /** Returns a reason once further waiting is pointless, as when the awaited program has exited. */
  failed?: () => string | undefined;
};

/**
 * Polls every `everyMs` until `check` returns a value. Throws `what` with the last error at the
 * deadline, or as soon as `failed` gives a reason.
 */
export const until = async <T>(
  what: string,
  check: () => Promise<T | undefined>,
  { timeoutMs, everyMs = 50, failed = () => undefined }: PollOptions,
): Promise<T> => {
  const deadline = Date.now() + timeoutMs;
  let lastError = '';
  for (;;) {
    checkInterrupt();
    try {
      const value = await check();
      if (value !== undefined) return value;
    } catch (error) {
      lastError = error instanceof Error ? error.message : String(error);
    }
    const reason = failed();
    if (reason !== undefined) throw new Error(`${what}: ${reason}`);
    if (Date.now() > deadline) throw new Error(`${what}: not after ${Math.round(timeoutMs / 1000)} s. ${lastError}`);
    await delay(everyMs);
  }
};
