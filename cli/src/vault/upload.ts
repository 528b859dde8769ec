/** Sends a file to import, so that a repeated command sends only what the Vault lacks. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { ScsError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';
import { fileInput } from './input.ts';
import { eachLine, type Reached } from './verb.ts';

/**
 * A smaller file is simply sent again. Its digest stays out of the API server's audit log, where it
 * would confirm a guess of a few rows.
 */
const RESUMED_FROM_BYTES = 1024 ** 2;

const send = async (invocation: Invocation, vault: Reached, print: (line: string) => void): Promise<void> => {
  const whole = await fileInput(invocation);
  const { file } = whole;
  if (!file || file.bytes < RESUMED_FROM_BYTES) return vault.call([whole], eachLine(print));

  const hash = createHash('sha256');
  for await (const chunk of whole.open()) hash.update(chunk);
  const start = Promise.withResolvers<number>();
  const rest = {
    args: [...whole.args, `--digest=${hash.digest('hex')}`],
    async *open(): AsyncGenerator<Uint8Array> {
      yield* createReadStream(file.path, { start: await start.promise });
    },
  };
  const read = eachLine((line) => {
    const [, held] = /^resume at (\d+)$/.exec(line) ?? [];
    if (held === undefined) print(line);
    else start.resolve(Number(held));
  });
  await vault.call([rest], read).catch((error: unknown) => {
    // A Vault of release 4 takes only whole files.
    if (error instanceof ScsError && error.code === 'VaultTooOld') return vault.call([whole], eachLine(print));
    throw error;
  });
};

export const sendImport = (invocation: Invocation, vault: Reached): Promise<void> => {
  let hasBegun = false;
  const print = (line: string): void => {
    hasBegun = true;
    invocation.out(line);
  };
  return send(invocation, vault, print).catch((error: unknown) => {
    if (!hasBegun || !(error instanceof ScsError) || error.code !== 'VaultUnreachable') throw error;
    throw new ScsError(
      error.code,
      `The import was interrupted. Run the same command again; it stores nothing twice. ${error.message}`,
    );
  });
};
