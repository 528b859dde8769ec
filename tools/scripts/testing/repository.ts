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

const RECENT_SECONDS = 6 * 60 * 60;
const RECENT_COMMITS = 10;

/**
 * Finds the commit before the recent ones: those of the six hours up to HEAD, and at least ten. A
 * fresh clone can't tell which commits came with the last push.
 */
export const recentBase = (folder = root): string => {
  const commits = listed(folder, 'log', '--first-parent', '--max-count=1000', '--format=%h %ct').map((line) => {
    const [name = '', time] = line.split(' ');
    return { name, time: Number(time) };
  });
  const from = commits[0]!.time - RECENT_SECONDS;
  const base = commits.slice(RECENT_COMMITS).find(({ time }) => time < from) ?? commits.at(-1)!;
  return base.name;
};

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
