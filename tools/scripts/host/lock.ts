import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { python3 } from './interpreter.ts';
import { say } from './progress.ts';

const noticeMs = 2_000;

/** Node has no call for flock(2), and macOS has no program for it. */
const HOLDER = `
import fcntl, sys
file = open(sys.argv[1], 'a')
fcntl.flock(file, fcntl.LOCK_EX)
print('held', flush=True)
sys.stdin.read()`;

/**
 * Runs `work` under an exclusive lock on `file`, shared across processes. A child process holds the
 * lock and exits when its pipe closes, so the lock is freed however this process dies.
 */
export const withLock = async <T>(file: string, work: () => Promise<T>): Promise<T> => {
  await mkdir(dirname(file), { recursive: true });
  const holder = spawn(python3(), ['-I', '-S', '-c', HOLDER, file], {
    stdio: ['pipe', 'pipe', 'inherit'],
    detached: true,
  });
  const ended = once(holder, 'close');
  const notice = setTimeout(() => say(`waiting for another process that holds ${file}`), noticeMs);
  const held = await Promise.race([once(holder.stdout, 'data').then(() => true), ended.then(() => false)]);
  clearTimeout(notice);
  if (!held) throw new Error(`cannot lock ${file}`);
  try {
    return await work();
  } finally {
    holder.stdin.end();
    await ended;
  }
};
