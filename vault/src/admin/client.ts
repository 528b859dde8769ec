/**
 * The admin socket's client, which `kubectl exec ... main.js import` runs next to the serving
 * process.
 */
import { hash, randomUUID } from 'node:crypto';
import { rm } from 'node:fs/promises';
import http from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Transform, type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { UseQuery, VaultUse } from '@scs/protocol/rules';
import { CodedError, errorCode, readAtMost } from '@scs/runtime';
import { MAX_FILE_BYTES } from '@scs/ingest';
import { UPLOAD_PREFIX } from '../store/database/files.ts';
import { EncryptedFile } from '../store/incoming/encrypted-file.ts';
import { MAX_DOCUMENT_BYTES } from '../store/subjects/documents.ts';
import type { ImportKind } from './imports.ts';
import type { AdminOutcome } from './outcome.ts';
import { socketPath } from './socket.ts';
import { receiveUpload, type Upload } from './uploads.ts';

/** The request's query parameters, as listed in `socket.ts`. */
type Query = Readonly<Record<string, string | undefined>>;

export interface AdminRequest {
  readonly method?: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly query?: Query;
  readonly body?: string | Uint8Array | undefined;
  readonly say?: (line: string) => void;
}

export interface ImportArguments {
  /** The Vault's data folder. */
  readonly data: string;
  readonly kind: ImportKind;
  readonly query: Query;
  /** The mapping as JSON. */
  readonly mapping?: string | undefined;
  readonly input: Readable;
  /** The sender can begin in the middle of the file. */
  readonly upload?: Upload | undefined;
  readonly say: (line: string) => void;
}

class VaultStopped extends CodedError<'VaultStopped'> {}
const STOPPED =
  'it stopped before the command was done. Run the same command again; an import is stored whole or not at all, and never twice';

const stoppedError = (): Error => new VaultStopped('VaultStopped', STOPPED);

const pathOf = (route: string, query: Query): string => {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined) parameters.set(name, value);
  return `/${route}?${parameters.toString()}`;
};

const connectionError = (cause: Error): Error => {
  const wasConnected = ['ECONNRESET', 'EPIPE'].includes(errorCode(cause));
  return wasConnected ? stoppedError() : new Error('no Vault serves here: is the pod up?', { cause });
};

/** Passes a reply's progress lines to `say`, and returns its outcome. Rejects if it breaks off. */
const readReply = (response: http.IncomingMessage, say: AdminRequest['say']): Promise<AdminOutcome> =>
  new Promise((resolve, reject) => {
    // The last line is the outcome, so a line counts as progress only once another follows it.
    let last: string | undefined;
    const lines = createInterface({ input: response });
    lines.on('line', (line) => {
      if (last !== undefined) say?.(last);
      last = line;
    });
    lines.on('close', () => {
      if (response.complete && last?.startsWith('{"ok":')) resolve(JSON.parse(last) as AdminOutcome);
      else reject(stoppedError());
    });
    for (const stream of [response, lines]) stream.on('error', () => reject(stoppedError()));
  });

/**
 * Calls the serving process, and passes its progress lines to `say`. Rejects if no Vault is
 * serving.
 */
export const callAdminSocket = (
  data: string,
  route: string,
  { method = 'POST', query = {}, body, say }: AdminRequest = {},
): Promise<AdminOutcome> =>
  new Promise((resolve, reject) => {
    const request = http.request({ socketPath: socketPath(data), path: pathOf(route, query), method }, (response) => {
      readReply(response, say).then(resolve, reject);
    });
    request.on('error', (error) => reject(connectionError(error)));
    request.end(body);
  });

const sizeLimiter = (limit: number): Transform => {
  let size = 0;
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      size += chunk.length;
      if (size > limit) done(new Error(`the file has more than ${limit} bytes; split it`));
      else done(null, chunk);
    },
  });
};

const isServing = (data: string): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(socketPath(data), () => {
      socket.end();
      resolve(true);
    });
    socket.on('error', () => resolve(false));
  });
const MAX_START_SECONDS = 300;
/**
 * Waits up to five minutes for the admin socket. A starting Vault empties the folder `incoming`, so
 * no file may arrive before it serves.
 */
const awaitStart = async (data: string, say: (line: string) => void): Promise<void> => {
  for (let seconds = 0; seconds < MAX_START_SECONDS && !(await isServing(data)); seconds++) {
    if (seconds % 10 === 0) say(`waiting for the Vault to open its store (${seconds} s)`);
    await sleep(1000);
  }
};

/** Has the serving process import or check a file of the folder `incoming`. */
const requestImport = ({ data, kind, query, mapping, say }: ImportArguments, file: string): Promise<AdminOutcome> =>
  callAdminSocket(data, kind, { query: { file, ...query }, body: mapping, say });

/** The name of an upload's kept part is a hash of the command, so a repeated command finds it and resumes. */
const keptPartOf = ({ data, kind, query, mapping, upload }: ImportArguments): string =>
  join(data, 'incoming', UPLOAD_PREFIX + hash('sha256', JSON.stringify([upload, kind, query, mapping])));

const receive = async (command: ImportArguments, path: string, key: string): Promise<void> => {
  const { input, upload, say } = command;
  await using output = await EncryptedFile.open(path, key);
  if (upload) return await receiveUpload(output, { ...upload, part: keptPartOf(command), key }, input, say);
  say('receiving the file');
  await pipeline(input, sizeLimiter(MAX_FILE_BYTES), (chunks: AsyncIterable<Buffer>) => output.appendAll(chunks));
};

/** Saves the input to the Vault's volume in encrypted form, has it imported or checked, and removes it. */
export const importFrom = async (command: ImportArguments): Promise<AdminOutcome> => {
  const { data, upload, say } = command;
  await awaitStart(data, say);
  const keyReply = await callAdminSocket(data, 'upload-key');
  if (!keyReply.ok) return keyReply;
  const file = randomUUID();
  const path = join(data, 'incoming', file);
  try {
    await receive(command, path, String(keyReply['key']));
    // The call throws if the Vault stops, and then the kept part stays.
    const outcome = await requestImport(command, file);
    if (upload) await rm(keptPartOf(command), { force: true });
    return outcome;
  } finally {
    await rm(path, { force: true });
  }
};
/** Asks for the log a page at a time, so that a slow reader costs the serving process no memory. */
export const printLog = async (data: string, query: UseQuery, say: (line: string) => void): Promise<AdminOutcome> => {
  let { after, limit } = query;
  for (;;) {
    const lines: string[] = [];
    const body = JSON.stringify({ ...query, after, limit });
    const outcome = await callAdminSocket(data, 'log', { body, say: (line) => lines.push(line) });
    const last = lines.at(-1);
    if (last !== undefined) say(lines.join('\n'));
    if (limit !== undefined) limit -= lines.length;
    if (!outcome.ok || !outcome['hasMore'] || last === undefined || limit === 0) return outcome;
    const { time, uid } = JSON.parse(last) as VaultUse;
    after = { time, uid };
  }
};
/** Asks for the proofs a page at a time, for the same reason. */
export const printProofs = async (data: string, say: (line: string) => void, after = ''): Promise<AdminOutcome> => {
  const outcome = await callAdminSocket(data, 'proofs', { query: { after }, say });
  return outcome.ok && typeof outcome['next'] === 'string' ? printProofs(data, say, outcome['next']) : outcome;
};
/** Adds the input as a document. */
export const addDocumentFrom = async (data: string, query: Query, input: Readable): Promise<AdminOutcome> =>
  callAdminSocket(data, 'documents', { method: 'PUT', query, body: await readAtMost(input, MAX_DOCUMENT_BYTES) });
