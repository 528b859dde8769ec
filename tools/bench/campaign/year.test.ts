import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { total } from '@scs/statistics/numbers';
import { ROOT } from '../page.ts';
import { statementOf } from './questions.ts';
import { PLAN } from './year.ts';

const guide = readFileSync(join(ROOT, 'docs/guides/joins.md'), 'utf8');
const budgetsBy = (pattern: RegExp): Record<string, number> =>
  Object.fromEntries([...guide.matchAll(pattern)].map(([, name = '', budget]) => [name, Number(budget)]));

test('the guide to joins plans the budgets that the benchmark measures, and adds them up', () => {
  expect(budgetsBy(/^\| `([\w-]+)\.sql` \|.*\| (\d+) % \|$/gm)).toEqual(PLAN);
  expect(PLAN).toMatchObject(budgetsBy(/campaign\/([\w-]+)\.sql --budget (\d+)%/g));
  expect(guide).toContain(`**${total(Object.values(PLAN))} %**`);
});

test.each(['match-rate', 'last-touch', 'lift'])('the guide shows %s.sql as it is', (name) =>
  expect(guide).toContain(statementOf(name)),
);
