/** A thread that runs `computations`, one at a time. */
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { ScsError } from '@scs/client/core';
import { loadPostgres } from '@scs/client/postgres';
import type { ThreadReply } from '@scs/runtime';
import { computations, type Computations } from './computations.ts';

export interface Request {
  readonly name: keyof Computations;
  readonly input: unknown;
}

export interface Reply extends ThreadReply {
  readonly value?: unknown;
  readonly refusal?: Pick<ScsError, 'code' | 'message'>;
}

const ROLE = 'computations';
/** Beyond this, only the thread ends, and not the pod. */
const MAX_HEAP_MIB = 512;

/** In the image this file is the whole program, and signer-image.ts leads a thread here. */
export const startThread = (): Promise<Worker> =>
  Promise.resolve(
    new Worker(import.meta.filename, {
      workerData: ROLE,
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MIB },
    }),
  );

/** Any other error than ScsError ends the thread. */
const replyTo = async ({ name, input }: Request): Promise<Reply> => {
  try {
    return { value: await computations[name](input as never) };
  } catch (error) {
    if (!(error instanceof ScsError)) throw error;
    // The restart of a stopped PostgreSQL must not make the next call look slow.
    await loadPostgres();
    return { refusal: { code: error.code, message: error.message } };
  }
};

if (!isMainThread && workerData === ROLE) {
  const port = parentPort!;
  port.on('message', (request: Request) => void replyTo(request).then((reply) => port.postMessage(reply)));
  void loadPostgres().then(() => port.postMessage({} satisfies Reply));
}
