/** Puts and gets an object by a signed URL. Neither follows a redirect. */
import type { IncomingMessage } from 'node:http';
import { httpRequest } from '@scs/runtime';
import { EnclaveFault } from '../fault.ts';

/** A bucket that is silent for so long is asked again. */
const PATIENCE_MS = 30_000;

const ask = async (url: string, signal: AbortSignal, body?: Uint8Array): Promise<IncomingMessage> => {
  // Azure demands this header and answers 201. Other stores ignore it.
  const headers = body && { 'x-ms-blob-type': 'BlockBlob' };
  const options = { method: body ? 'PUT' : 'GET', headers, signal, timeout: PATIENCE_MS };
  const response = await httpRequest(url, options, body);
  if (response.statusCode === 200 || response.statusCode === 201) return response;
  response.destroy();
  throw new EnclaveFault('BucketUnavailable', `The bucket answered with status ${response.statusCode}.`);
};

export const putObject = async (url: string, body: Uint8Array, signal: AbortSignal): Promise<void> =>
  void (await ask(url, signal, body)).resume();

/**
 * Throws RangeError on an object that is larger than `bytes`, and fills a smaller one with zeros.
 */
export const getObject = async (url: string, bytes: number, signal: AbortSignal): Promise<Uint8Array> => {
  const object = new Uint8Array(bytes);
  let filled = 0;
  for await (const chunk of (await ask(url, signal)) as AsyncIterable<Uint8Array>) {
    object.set(chunk, filled);
    filled += chunk.length;
  }
  return object;
};
