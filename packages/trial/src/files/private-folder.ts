/** A temporary folder for copies of people's records. It is removed however the process ends. */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ScsError } from '@scs/client/errors';
import { isSafePath } from '@scs/executor';

export interface PrivateFolder extends Disposable {
  readonly path: string;
}

const makeFolder = (): string => {
  if (!isSafePath(resolve(tmpdir())))
    throw new ScsError(
      'ScratchUnusable',
      `The executor reads no path like ${tmpdir()}. Set TMPDIR to one of letters, digits and dashes.`,
    );
  try {
    return mkdtempSync(join(resolve(tmpdir()), 'scs-try-'));
  } catch {
    throw new ScsError('ScratchUnusable', `No folder can be made in ${tmpdir()}. Set TMPDIR to another.`);
  }
};

/** Creates a folder that only this user can read. Throws ScsError. */
export const privateFolder = (): PrivateFolder => {
  const path = makeFolder();
  const remove = (): void => rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  // A process that is killed runs no handler. Its pipe closes, and this shell removes the folder.
  const watcher = spawn('/bin/sh', ['-c', 'read -r _; rm -rf -- "$0"', path], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  watcher.on('error', () => undefined).unref();
  process.once('exit', remove);
  return {
    path,
    [Symbol.dispose]: () => {
      process.off('exit', remove);
      remove();
      watcher.stdin.destroy();
    },
  };
};
