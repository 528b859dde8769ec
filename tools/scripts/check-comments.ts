/** `npm run comments`: checks the comments of every hand-written source file. */
import { globSync, readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { commentProblems } from './comments.ts';

const root = resolve(import.meta.dirname, '../..');
const NOT_OURS = new Set(['node_modules', 'build', 'dist', 'gen']);
const problems = globSync('**/*.{ts,tsx}', { cwd: root, exclude: (path) => NOT_OURS.has(basename(path)) }).flatMap(
  (file) => commentProblems(readFileSync(join(root, file), 'utf8')).map((problem) => `${file}:${problem}`),
);
for (const problem of problems) console.error(problem);
process.exitCode = problems.length > 0 ? 1 : 0;
