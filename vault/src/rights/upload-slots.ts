/** Limits the concurrent uploads to the subject rights service, since each is held in memory. */
import type { IncomingHttpHeaders } from 'node:http';
import { RequestRefused } from '../rights-api/problem.ts';

const MAX_UPLOADS_PER_CALLER = 2;
const MAX_UPLOADS = 64;
const MAX_TOTAL_BYTES = 128 * 1024 ** 2;

export class UploadSlots {
  readonly #uploads = new Set<{ readonly caller: string; readonly bytes: number }>();

  /** Reserves memory for an upload until the result is disposed. Throws RequestRefused. */
  acquire(caller: string, headers: IncomingHttpHeaders, maxBytes: number): Disposable {
    const upload = { caller, bytes: Math.min(Number(headers['content-length'] ?? maxBytes), maxBytes) };
    const others = [...this.#uploads];
    if (others.filter((other) => other.caller === caller).length >= MAX_UPLOADS_PER_CALLER)
      throw new RequestRefused('TooManyRequests');
    const totalBytes = others.reduce((sum, other) => sum + other.bytes, upload.bytes);
    if (others.length >= MAX_UPLOADS || totalBytes > MAX_TOTAL_BYTES) throw new RequestRefused('Busy');
    this.#uploads.add(upload);
    return { [Symbol.dispose]: () => void this.#uploads.delete(upload) };
  }
}
