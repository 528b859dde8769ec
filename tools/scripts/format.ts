/**
 * `make format`: formats the sources and wraps the manual. `--check` only lists the files that it
 * would change, and then exits with 1.
 */
import { spawnSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { wrapProse } from './wrap-prose.ts';

const root = resolve(import.meta.dirname, '../..');
const check = process.argv.includes('--check');
const PAGES = ['*.md', 'docs/**/*.md', '{charts,contracts,packages,tools,test}/*/README.md'];

const formatSources = (): boolean => {
  const { status, error } = spawnSync('oxfmt', check ? ['--list-different'] : [], { cwd: root, stdio: 'inherit' });
  if (error) throw error;
  return status === 0;
};

const formatPage = async (file: string): Promise<boolean> => {
  const page = readFileSync(join(root, file), 'utf8');
  const wrapped = await wrapProse(page);
  if (wrapped === page) return true;
  if (check) console.error(`${file} has a line that is too long.`);
  else writeFileSync(join(root, file), wrapped);
  return !check;
};

const results = [formatSources(), ...(await Promise.all(globSync(PAGES, { cwd: root }).map(formatPage)))];
if (results.includes(false)) {
  if (check) console.error('Run: make format');
  process.exitCode = 1;
}
