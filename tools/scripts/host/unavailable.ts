import { spawnSync } from 'node:child_process';
import { checkInterrupt } from './interrupt.ts';

/**
 * The machine lacks a program or an ability, and can't get it. A test that meets this error is
 * skipped, except in CI.
 */
export class Unavailable extends Error {
  override readonly name = 'Unavailable';
}

/** Reports a failed installation as `Unavailable`. */
export const installing = async <T>(program: string, install: () => Promise<T>): Promise<T> => {
  try {
    return await install();
  } catch (cause) {
    checkInterrupt();
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new Unavailable(`${program} could not be installed.\n${reason}`, { cause });
  }
};

/**
 * Completes the flags of `unshare` for this user, and tries them. Unprivileged containers and
 * Ubuntu 24.04 forbid the namespaces.
 */
export const unshareFlags = (...wanted: readonly string[]): string[] => {
  const flags = process.getuid?.() === 0 ? [...wanted] : ['--map-root-user', ...wanted];
  if (spawnSync('unshare', [...flags, '--root=/', 'true']).status !== 0)
    throw new Unavailable('This machine does not let `unshare` isolate a program.');
  return flags;
};
