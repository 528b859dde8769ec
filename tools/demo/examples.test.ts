/** Every file in examples/ must have a test. */
import { globSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { expect, test } from 'vitest';
import { purchaseExamples } from '../../test/e2e/examples/purchases.ts';
import { receiptExamples } from '../../test/e2e/examples/receipts.ts';
import { enterprises } from './data.ts';
import { repository } from './folders.ts';

const folder = join(repository, 'examples');
const files = globSync('**', { cwd: folder, withFileTypes: true })
  .filter((entry) => entry.isFile())
  .map(({ parentPath, name }) => relative(folder, join(parentPath, name)))
  // test/e2e/house-rules.long.test.ts applies this folder as a whole, and checks its Task's answer.
  .filter((file) => !file.startsWith('gitops/'));
const isTask = (file: string): boolean => /^\W*kind"?: *"?Task\b/m.test(readFileSync(join(folder, file), 'utf8'));

/** A scenario of its own holds each of these against its truth. */
const WITH_SCENARIO = ['hospitals/by-site.yaml', 'publisher/task.yaml'];

test('every Task manifest has a truth, against which a scenario holds its result', () => {
  const known = [...Object.keys({ ...purchaseExamples, ...receiptExamples }), ...WITH_SCENARIO];
  expect(files.filter(isTask).toSorted()).toEqual(known.toSorted());
});

/** Tests compute the paths of these files. */
const UNNAMED = [
  ...globSync('campaign/*.sql', { cwd: join(repository, 'examples') }),
  'compute/program.wat',
  'demo/genesis.yaml',
  'notebook/coffee.ipynb',
  ...enterprises.map((name) => `vaults/${name}.yaml`),
];

test('every other file is named by a test', () => {
  const sources = globSync(
    ['{test,tools/bench,tools/demo}/**/*.ts', '{*,packages/*}/src/**/*.test.ts', 'charts/*.test.ts'],
    {
      cwd: repository,
      exclude: ['**/node_modules'],
    },
  );
  const text = sources.map((source) => readFileSync(join(repository, source), 'utf8')).join('\n');
  expect(files.filter((file) => !isTask(file) && !UNNAMED.includes(file) && !text.includes(`${file}'`))).toEqual([]);
});
