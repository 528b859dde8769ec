import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { baseCommit, changedLines, testsNear } from './change.ts';

const aRepository = () => {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'scs-'));
  onTestFinished(() => folder.remove());
  const settings = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  const git = (...args: string[]): string =>
    execFileSync('git', [...settings, ...args], { cwd: folder.path, encoding: 'utf8', stdio: 'pipe' }).trim();
  git('init');
  /** Each word becomes a line. A file without words is deleted. */
  const commit = (files: Readonly<Record<string, string>>): string => {
    for (const [name, words] of Object.entries(files))
      if (words === '') rmSync(join(folder.path, name));
      else writeFileSync(join(folder.path, name), `${words.replaceAll(' ', '\n')}\n`);
    git('add', '--all');
    git('commit', '--message=change');
    return git('rev-parse', 'HEAD');
  };
  return { path: folder.path, git, commit };
};

test('new and edited lines count, and deleted or moved ones do not', () => {
  const { path, commit } = aRepository();
  const base = commit({ 'edited.ts': 'a b c d', 'cut.ts': 'e f g', 'gone.ts': 'h', 'old.ts': 'i j k l m n' });
  commit({ 'edited.ts': 'a B c d x y', 'cut.ts': 'e g', 'gone.ts': '', 'old.ts': '', 'moved.ts': 'i j k l m N' });
  commit({ 'new.ts': 'o p', 'page.md': 'q' });
  expect(Object.fromEntries(changedLines(base, path))).toEqual({
    'edited.ts': new Set([2, 5, 6]),
    'moved.ts': new Set([6]),
    'new.ts': new Set([1, 2]),
  });
});

test('another branch counts from where it parted, and an unknown commit is refused', () => {
  const { path, git, commit } = aRepository();
  const parted = commit({ 'a.ts': 'a' });
  git('switch', '--create', 'other');
  commit({ 'b.ts': 'b' });
  git('switch', '--detach', parted);
  commit({ 'c.ts': 'c' });
  expect(baseCommit('other', path)).toBe(parted);
  expect(() => baseCommit('missing', path)).toThrow('Git finds no missing');
});

test.each([
  ['vault/src/store/far.test.ts', 3, 0, true],
  ['vault/src/near.test.ts', 2, 0, true],
  ['vault/src/far.test.ts', 3, 0, false],
  ['cli/src/near.test.ts', 2, 0, false],
  ['cli/src/on-topic.test.ts', 3, 4, true],
  ['cli/src/in-passing.test.ts', 3, 3, false],
  ['vault/src/store/unrelated.test.ts', undefined, 4, false],
  ['vault/src/store/slow.long.test.ts', 1, 4, false],
  ['test/integration/server.test.ts', 1, 4, false],
])('%s, %s imports away and with %i changed lines on the topic, is chosen: %s', (file, distance, lines, isChosen) => {
  const chain = ['vault/src/store/wallets.ts', 'vault/src/store/tables.ts', 'vault/src/index.ts'];
  const imports = distance === undefined ? '' : `'${chain[distance - 1]}'`;
  const sources = new Map([
    ...chain.map((source, i) => [source, i > 0 ? `'${chain[i - 1]}'` : ''] as const),
    [file, `${'aWallet();\n'.repeat(5)}${imports}`],
  ]);
  const changed = new Map([[file, new Set(Array.from({ length: lines }, (_, i) => i + 1))]]);
  expect(testsNear(chain[0]!, changed, sources, () => undefined)).toEqual(isChosen ? [file] : []);
});
