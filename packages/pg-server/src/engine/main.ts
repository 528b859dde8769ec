/** The entry point of an engine's thread. It answers one request at a time. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { parentPort } from 'node:worker_threads';
import type { Catalogue } from '@scs/protocol/catalogue';
import { ScsError } from '@scs/client/core';
import { exceedsLimit, loadPostgres, type Postgres } from '@scs/client/postgres';
import type { ThreadReply } from '@scs/runtime';
import { SQLSTATE, SqlStateError, type Diagnostic } from '../wire/errors.ts';
import { Engine } from './engine.ts';

export interface Request {
  readonly method: keyof Engine;
  readonly args: readonly unknown[];
  /** Set if the engine must install a new catalogue first. */
  readonly catalogue: Catalogue | undefined;
}

export interface Reply extends ThreadReply {
  readonly value?: unknown;
  readonly error?: Diagnostic;
}

const MAX_EXTERNAL_BYTES = 400 * 1024 * 1024;

const reply = (engine: Engine, postgres: Postgres, { method, args, catalogue }: Request): Reply => {
  const isSpent = (): boolean => process.memoryUsage().external > MAX_EXTERNAL_BYTES;
  try {
    if (catalogue) engine.install(catalogue);
    return { value: postgres.limited((): unknown => Reflect.apply(engine[method], engine, args)), isSpent: isSpent() };
  } catch (error) {
    if (error instanceof SqlStateError) return { error: error.diagnostic, isSpent: isSpent() };
    if (error instanceof ScsError) {
      const isStopped = exceedsLimit(error);
      const code = isStopped ? SQLSTATE.programLimitExceeded : SQLSTATE.dataException;
      return { error: { code, message: `${error.message} (${error.code})` }, isSpent: isStopped };
    }
    const message = `The server's PostgreSQL failed on this statement: ${error instanceof Error ? error.message : String(error)}.`;
    const hint = 'The statement may be nested too deeply, or need too much memory.';
    return { error: { code: SQLSTATE.programLimitExceeded, message, hint }, isSpent: true };
  }
};

void loadPostgres().then((postgres) => {
  const engine = new Engine(postgres);
  parentPort!.on('message', (request: Request) => parentPort!.postMessage(reply(engine, postgres, request)));
  parentPort!.postMessage({ isSpent: false } satisfies Reply);
  // The start leaves over 100 MiB of unpacked files, and a quiet thread would keep them for long.
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
});
