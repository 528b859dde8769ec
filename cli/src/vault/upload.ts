/** Sends a file to import, so that a repeated command sends only what the Vault lacks. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { ScsError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';
import { fileInput, type VaultCommandInput } from './input.ts';
import { awaitContainer, mayBeStarting } from './starting.ts';
import { eachLine, type Reached } from './verb.ts';

/**
 * Uploads of at least this size can be resumed, and the file's digest identifies them. A smaller
 * file is sent without its digest. The API server's audit log would keep the digest, and a reader
 * could use it to confirm a guess of a few rows.
 */
const RESUMED_FROM_BYTES = 1024 ** 2;

/** Sends the input. For a large file, the Vault first answers with the offset to resume from. */
const send = async (whole: VaultCommandInput, vault: Reached, print: (line: string) => void): Promise<void> => {
  const { file } = whole;
  if (!file || file.bytes < RESUMED_FROM_BYTES) return vault.call([whole], eachLine(print));

  const hash = createHash('sha256');
  for await (const chunk of whole.open()) hash.update(chunk);
  const start = Promise.withResolvers<number>();
  const remainder = {
    args: [...whole.args, `--digest=${hash.digest('hex')}`],
    async *open(): AsyncGenerator<Uint8Array> {
      yield* createReadStream(file.path, { start: await start.promise });
    },
  };
  const read = eachLine((line) => {
    const [, offset] = /^resume at (\d+)$/.exec(line) ?? [];
    if (offset === undefined) print(line);
    else start.resolve(Number(offset));
  });
  await vault.call([remainder], read);
};

/** `args` go to the Vault beside the command's own. */
export const sendImport = async (
  invocation: Invocation<'file' | 'name'>,
  vault: Reached,
  args: readonly string[],
): Promise<void> => {
  const input = await fileInput(invocation);
  const whole = { ...input, args: [...input.args, ...args] };
  let hasBegun = false;
  const print = (line: string): void => {
    hasBegun = true;
    invocation.out(line);
  };
  const sent = send(whole, vault, print).catch(async (error: unknown) => {
    // Retry once if the Vault is starting. Standard input can't be read a second time.
    if (hasBegun || !whole.file || !mayBeStarting(error)) throw error;
    await awaitContainer(invocation, vault.name, error);
    return send(whole, vault, print);
  });
  return sent.catch((error: unknown) => {
    if (!hasBegun || !(error instanceof ScsError) || error.code !== 'VaultUnreachable') throw error;
    throw new ScsError(
      error.code,
      `The import was interrupted. Run the same command again; it stores nothing twice. ${error.message}`,
    );
  });
};
