import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { affectedTests, longTests, withinBudget } from './affected.ts';
import { changedFiles, recentBase } from './repository.ts';

const sources = new Map([
  ['app/task.test.ts', "import { task } from './task.ts';"],
  ['app/task.ts', "import { quote } from '@scs/money';"],
  ['app/crash.test.ts', "fork(new URL('./child.ts', import.meta.url)); read(join(here, 'old-store.sql'));"],
  ['app/child.ts', ''],
  ['money/index.ts', "export * from './quote.ts';"],
  ['money/quote.test.ts', "import { quote } from './quote.ts';"],
  ['money/quote.ts', ''],
  ['charts/docs.test.ts', ''],
]);
const resolvePackage = (specifier: string): string => `${specifier.slice('@scs/'.length)}/index.ts`;

test.each([
  ['money/quote.ts', ['money/quote.test.ts', 'app/task.test.ts']],
  ['app/task.test.ts', ['app/task.test.ts']],
  ['app/child.ts', ['app/crash.test.ts']],
  ['app/old-store.sql', ['app/crash.test.ts']],
  ['docs/guide.md', ['charts/docs.test.ts']],
  ['app/deleted.test.ts', []],
  ['package-lock.json', ['app/task.test.ts', 'app/crash.test.ts', 'money/quote.test.ts', 'charts/docs.test.ts']],
])('a change of %s affects %j', (file, tests) => {
  expect(affectedTests([file], sources, resolvePackage)).toEqual(tests);
});

test('a test that does not fit leaves its time to later ones, unless it is the nearest', () => {
  expect(withinBudget(['4', '7', '5', '2'], Number, 10)).toEqual(['4', '5']);
  expect(withinBudget(['12', '1'], Number, 10)).toEqual(['12']);
});

test('changed are the files of unpushed commits, and edited, deleted and new files', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-changes-'));
  const env = { PATH: process.env['PATH'], GIT_CONFIG_GLOBAL: devNull };
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
      cwd: folder.path,
      env,
      stdio: 'pipe',
    });
  const write = (name: string, text = name): void => writeFileSync(join(folder.path, name), text);
  const commit = (...names: string[]): void => {
    for (const name of names) write(name);
    git('add', '.');
    git('commit', '--message', 'Add files');
  };
  git('init');
  commit('same', 'edited', 'deleted');
  git('branch', 'pushed');
  commit('committed');
  write('edited', 'otherwise');
  write('new');
  rmSync(join(folder.path, 'deleted'));
  expect(changedFiles(undefined, folder.path)).toEqual(['deleted', 'edited', 'new']);
  git('branch', '--set-upstream-to', 'pushed');
  expect(changedFiles(undefined, folder.path)).toEqual(['committed', 'deleted', 'edited', 'new']);
});

test.each(['tools/demo/main.ts', 'tools/cluster/node.ts'])('a change of %s reaches the test of the demo', (file) => {
  const demo = 'test/integration/demo-without-root.long.test.ts';
  expect(affectedTests([file], new Map([...sources, [demo, '']]), resolvePackage)).toEqual([demo]);
});

test('a long run takes only the short files that have a long mode', () => {
  const withLong = new Map([
    ...sources,
    ['app/slow.long.test.ts', ''],
    ['app/child.ts', "import { soak } from '../protocol/src/testing/long-run.ts';"],
  ]);
  expect(longTests(withLong, resolvePackage)).toEqual(['app/crash.test.ts', 'app/slow.long.test.ts']);
});

test.each([
  { commits: 1, minutesApart: 1, recent: 0 },
  { commits: 15, minutesApart: 1, recent: 14 },
  { commits: 15, minutesApart: 31, recent: 12 },
  { commits: 15, minutesApart: 600, recent: 10 },
])('of $commits commits $minutesApart minutes apart, $recent are recent', ({ commits, minutesApart, recent }) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-recent-'));
  const git = (args: string, input = ''): string =>
    execFileSync('git', args.split(' '), { cwd: folder.path, input, encoding: 'utf8' });
  const times = Array.from({ length: commits }, (_, index) => 1e9 + index * minutesApart * 60);
  const history = times.map((time) => `commit refs/heads/main\ncommitter test <> ${time} +0000\ndata 0\n`);
  git('init --quiet --initial-branch=main');
  git('fast-import --quiet', history.join(''));
  expect(Number(git(`rev-list --count ${recentBase(folder.path)}..HEAD`))).toBe(recent);
});
