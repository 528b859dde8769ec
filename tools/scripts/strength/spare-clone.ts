/**
 * A clone of the last commit in the cache, with the tools that measure tests. Stryker rewrites
 * sources in place, and no other work needs these packages.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import manifest from '../../../package.json' with { type: 'json' };
import { cacheFolder } from '../host/paths.ts';
import { say, step } from '../host/progress.ts';
import { run } from '../host/run.ts';
import { changedFiles, root } from '../testing/repository.ts';

export const CLONE = join(cacheFolder(), 'spare-clone');

const TOOLS = ['@stryker-mutator/instrumenter@10.1.1', `@vitest/coverage-v8@${manifest.devDependencies.vitest}`];

/** The command prints to the terminal. Throws if it fails. */
export const runInClone = (command: string, args: readonly string[], variables: NodeJS.ProcessEnv = {}): void => {
  const PATH = [join(CLONE, 'node_modules/.bin'), process.env['PATH']].join(delimiter);
  execFileSync(command, args, { cwd: CLONE, stdio: 'inherit', env: { ...process.env, ...variables, PATH } });
};

export const prepareClone = async (): Promise<void> => {
  if (changedFiles('HEAD').length > 0) say('This measures the last commit, without your uncommitted changes.');
  mkdirSync(join(CLONE, 'build'), { recursive: true });
  const git = (...args: string[]): Promise<string> => run('git', args, { cwd: CLONE });
  await git('init');
  await git('fetch', root, 'HEAD');
  await git('reset', '--hard', 'FETCH_HEAD');
  await git('clean', '-fd');
  runInClone(process.execPath, ['tools/scripts/host/packages.mjs', 'all']);
  if (existsSync(join(CLONE, 'node_modules/@stryker-mutator/instrumenter'))) return;
  await step('installing StrykerJS and the coverage provider', () =>
    run('npm', ['install', '--no-save', '--ignore-scripts', '--no-audit', ...TOOLS], { cwd: CLONE }),
  );
};
