/** Asks git for the files of the checkout. All paths are relative to its root. */
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const root = resolve(import.meta.dirname, '../../..');

const listed = (folder: string, command: string, ...args: readonly string[]): string[] =>
  execFileSync('git', [command, '-z', ...args], { cwd: folder, encoding: 'utf8', maxBuffer: Infinity })
    .split('\0')
    .filter((file) => file !== '');

/** Lists the tracked files and the new ones. */
export const allFiles = (folder = root): string[] =>
  listed(folder, 'ls-files', '--cached', '--others', '--exclude-standard').filter((file) =>
    existsSync(join(folder, file)),
  );

/** Counts the commits up to HEAD. */
export const commitCount = (): number =>
  Number(execFileSync('git', ['rev-list', '--count', 'HEAD'], { cwd: root, encoding: 'utf8' }));

/** Finds the last commit that was pushed. Without a remote, that is taken to be HEAD. */
const lastPushed = (folder: string): string => {
  for (const remote of ['@{upstream}', 'origin/HEAD']) {
    const { status, stdout } = spawnSync('git', ['merge-base', 'HEAD', remote], { cwd: folder, encoding: 'utf8' });
    if (status === 0) return stdout.trim();
  }
  return 'HEAD';
};

/** Lists the files that differ from a commit: committed or not, new and deleted ones too. */
export const changedFiles = (since?: string, folder = root): string[] => [
  ...listed(folder, 'diff', '--name-only', '--no-renames', since ?? lastPushed(folder), '--'),
  ...listed(folder, 'ls-files', '--others', '--exclude-standard'),
];
