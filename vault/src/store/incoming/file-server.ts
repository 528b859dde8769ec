/**
 * Lets DuckDB read and write encrypted files, which it can't open by path. The server listens on the pod's loopback
 * interface. It knows a file only while that is in use, and under a random name. DuckDB writes to no other kind of URL
 * than S3's, so the server also speaks the requests of an S3 upload.
 */
import { randomUUID } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { release } from '@scs/ingest';
import { close, listen } from '@scs/runtime';
import { Mutex } from '../database/mutex.ts';
import type { EncryptedFile } from './encrypted-file.ts';

const PIECE_BYTES = 256 * 1024;

interface Served {
  readonly file: EncryptedFile;
  /** Only for a file that may be written: the position of each part of its upload, the next one included. */
  readonly partStarts: number[] | undefined;
  /** DuckDB repeats a part after a timeout. A stalled write of the first attempt must not land among the second's. */
  readonly writing: Mutex;
}

const send = async ({ file }: Served, request: IncomingMessage, response: ServerResponse): Promise<void> => {
  const [range, first = 0, last = Infinity] = /^bytes=(\d+)-(\d+)$/.exec(request.headers.range ?? '') ?? [];
  const end = Math.min(Number(last) + 1, file.size);
  const start = Math.min(Number(first), end);
  response.writeHead(range ? 206 : 200, {
    'content-length': end - start,
    ...(range && { 'content-range': `bytes ${start}-${end - 1}/${file.size}` }),
  });
  for (let at = start; at < end && request.method === 'GET' && !response.destroyed; at += PIECE_BYTES) {
    // The read is synchronous, because the queries that wait for it may occupy all of Node's threads.
    const piece = file.readSync(at, Math.min(PIECE_BYTES, end - at));
    await new Promise((sent) => response.write(piece, sent));
    release(piece);
  }
  response.end();
};

/** Takes the parts in their order. A part may come again, and the first one starts the file over. */
const receive = async (
  { file, partStarts }: Served,
  part: number,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> => {
  const start = partStarts?.[part - 1];
  if (!partStarts || start === undefined) return void response.writeHead(403).end();
  await file.truncate(start);
  await file.appendAll(request.iterator({ destroyOnReturn: false }));
  partStarts.splice(part, Infinity, file.size);
  response.writeHead(200, { etag: `"${part}"` }).end();
};

export class FileServer implements AsyncDisposable {
  readonly #served = new Map<string, Served>();
  // An idle connection is not closed, or DuckDB's next request could race with its end.
  readonly #server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    this.#answer(request, response).catch(() => {
      if (response.headersSent) return void response.destroy();
      request.resume();
      response.writeHead(500).end();
    });
  });

  static async start(): Promise<FileServer> {
    const started = new FileServer();
    await listen(started.#server, { host: '127.0.0.1', port: 0 });
    // A store that is left open must not keep its process alive.
    started.#server.unref().on('connection', (socket) => socket.unref());
    return started;
  }

  /** All URLs begin with this one. */
  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/incoming/`;
  }

  /** Serves the file until the result is disposed. */
  serve(file: EncryptedFile, isWritable: boolean): { readonly url: string } & Disposable {
    const url = this.url + randomUUID();
    const { pathname } = new URL(url);
    this.#served.set(pathname, { file, partStarts: isWritable ? [0] : undefined, writing: new Mutex() });
    return { url, [Symbol.dispose]: () => void this.#served.delete(pathname) };
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost');
    const served = this.#served.get(pathname);
    if (!served) return void response.writeHead(404).end();
    const part = Number(searchParams.get('partNumber') ?? 1);
    if (request.method === 'PUT') return served.writing.run(() => receive(served, part, request, response));
    if (request.method !== 'POST') return send(served, request, response);
    // An upload in parts begins and ends with a POST. DuckDB looks for one of these elements in each answer.
    response.end('<CompleteMultipartUploadResult><UploadId>1</UploadId></CompleteMultipartUploadResult>');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return close(this.#server);
  }
}
