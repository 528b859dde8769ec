/** The SQL of the manual and of the examples can be asked of the demo's catalogue. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { symphony } from '@scs/cli/testing/cli.ts';
import { recipes } from './recipes.ts';

const at = (path: string) => join(import.meta.dirname, '../..', path);
const check = (input: string) =>
  symphony(['sql', '--check', '--catalogue', at('examples/demo/catalogue.yaml'), '-f', '-'], { input });

test('the recipes can be asked, as one report', async () => {
  const report = recipes().map(({ sql }) => sql);
  expect(await check(report.join(''))).toEqual({
    code: 0,
    out: 'All 16 statements can be asked, as one report.',
    err: expect.stringMatching(/^Warning: basket is a key[^\n]*$/),
  });
});

test("the demo's report can be asked", async () => {
  expect(await check(readFileSync(at('examples/sql/report.sql'), 'utf8'))).toMatchObject({ code: 0, err: '' });
});

test("the statement in the README's manifest can be asked", async () => {
  const [, yaml = ''] = /```yaml\n([^]+?)```/.exec(readFileSync(at('README.md'), 'utf8')) ?? [];
  expect(await check(String(parse(yaml).spec.sql))).toMatchObject({ code: 0, err: '' });
});

test('the statements of the first tutorial can be asked', async () => {
  const page = 'docs/start/first-question.md';
  const statements = [...readFileSync(at(page), 'utf8').matchAll(/symphony sql [^"\n]*"([^"]+)"/g)];
  expect(statements).not.toEqual([]);
  for (const [, sql] of statements) expect(await check(sql!)).toMatchObject({ code: 0, err: '' });
});
