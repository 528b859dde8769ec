/**
 * The outbound webhook for activations (rule T1). It posts to the manifest's URL over HTTPS, signs
 * with a shared key, and reads only the response's status.
 *
 * The body is `{"version":1,"vault":..,"task":..,"message":..,"subjects":[..]}`. The headers are:
 * - scs-timestamp: the time in milliseconds.
 * - scs-signature: the hex HMAC-SHA256 of `<timestamp>.<body>`.
 * - scs-signature-2: the hex HMAC-SHA256 of `<timestamp>.<idempotency-key>.<body>`, which exposes a
 *   batch replayed under another key.
 * - idempotency-key: the batch's key. The receiver must accept each key once, even if a retry has
 *   fewer subjects or another message.
 */
import { createHmac } from 'node:crypto';
import type { OutgoingHttpHeaders } from 'node:http';
import https from 'node:https';
import { agentProxy, CodedError, httpRequest } from '@scs/runtime';

export interface WebhookBatch {
  /** The idempotency key, which is unique to the batch. */
  readonly key: string;
  /** The Vault's `namespace/name`. */
  readonly vault: string;
  readonly task: string;
  readonly message: string;
  readonly subjects: readonly string[];
}
export interface Webhook {
  /** Throws WebhookError if the batch was not accepted. */
  send(batch: WebhookBatch): Promise<void>;
}
export class WebhookError extends CodedError<'WebhookRefused' | 'WebhookUnreachable'> {}

const TIMEOUT_MS = 10_000;
const MIN_KEY_BYTES = 32;

const isLoopback = ({ hostname }: URL): boolean =>
  hostname === '127.0.0.1' || hostname === 'localhost' || hostname === '[::1]';
/** Accepts HTTPS, or plain HTTP to the loopback address. Throws RangeError otherwise. */
export const webhookUrl = (text: string): URL => {
  const url = new URL(text);
  if (url.username !== '' || url.password !== '') throw new RangeError('the webhook address may hold no password');
  if (url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback(url))) return url;
  throw new RangeError('the webhook address must be https');
};

export const signatureOf = (key: Uint8Array, timestamp: string, body: string): string =>
  createHmac('sha256', key).update(`${timestamp}.${body}`).digest('hex');

/**
 * Returns the response's status, without following redirects or reading the body. Rejects on a
 * timeout.
 */
const post = async (url: URL, headers: OutgoingHttpHeaders, body: string, ca: string | undefined): Promise<number> => {
  const agent = url.protocol === 'https:' && new https.Agent(agentProxy());
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await httpRequest(url.href, { method: 'POST', agent, signal, headers, ca }, body);
  response.destroy();
  return response.statusCode ?? 0;
};

export interface WebhookKeys {
  /** Signs each batch. */
  readonly key: Uint8Array;
  /** The PEM certificate of a private CA, which is trusted instead of the public ones. */
  readonly ca?: string;
}
/** `url` must come from `webhookUrl`. Throws RangeError if the key is too short. */
export const httpWebhook = (url: URL, { key, ca }: WebhookKeys, now: () => number): Webhook => {
  if (key.length < MIN_KEY_BYTES) throw new RangeError(`the webhook's key has fewer than ${MIN_KEY_BYTES} bytes`);
  return {
    send: async ({ key: batch, vault, task, message, subjects }) => {
      const body = JSON.stringify({ version: 1, vault, task, message, subjects });
      const timestamp = String(now());
      const headers = {
        'content-type': 'application/json',
        'content-length': Buffer.byteLength(body),
        'scs-timestamp': timestamp,
        'scs-signature': signatureOf(key, timestamp, body),
        'scs-signature-2': signatureOf(key, `${timestamp}.${batch}`, body),
        'idempotency-key': batch,
      };
      const status = await post(url, headers, body, ca).catch(() => {
        throw new WebhookError(
          'WebhookUnreachable',
          'the webhook does not answer; run it again, nobody is activated twice',
        );
      });
      if (status < 200 || status > 299)
        throw new WebhookError('WebhookRefused', `the webhook answered ${status}; run it again once it takes them`);
    },
  };
};
