/** Sends one request, and follows no redirect. The modules load when they are first needed. */
import type { IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';

/** Gives up on a server that is silent for `options.timeout`, also in the middle of its reply. */
export const httpRequest = (url: string, options: RequestOptions, body?: string | Uint8Array) =>
  new Promise<IncomingMessage>((resolve, reject) => {
    const { request } = process.getBuiltinModule(url.startsWith('https:') ? 'node:https' : 'node:http');
    const asked = request(url, options, resolve).on('error', reject);
    if (options.timeout !== undefined) asked.on('timeout', () => asked.destroy());
    asked.end(body);
  });
