/**
 * docs/design/planner.md and the first file of each phase show what the planner makes of one
 * statement. This plans the page's SQL, and holds them to the result.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { tablesOf } from '@scs/protocol/sql';
import { joinCatalogue } from '@scs/protocol/testing/sql/sql-join.ts';
import { evenBudget, sumsPlan } from '@scs/client/internal/sql/asking/budget/split.ts';
import { loadPostgres, type Postgres } from './postgres/postgres.ts';
import { as } from './postgres/syntax-tree.ts';
import { planLines } from './plan-text.ts';
import { bindingLines, groupingLines, treeLines } from './testing/planner-forms.ts';
import { overOf } from './assemble/sums-statements.ts';
import type { PrivateQuery, Query } from './bind/scope.ts';
import { planSource } from './bind/sources.ts';
import { parseStatements } from './parse/parse.ts';
import { planReport } from './plan-report.ts';
import { contextOf } from './plan-statement.ts';

const read = (path: string): string => readFileSync(join(import.meta.dirname, path), 'utf8');
const page = read('../../../docs/design/planner.md');
const catalogue = joinCatalogue();
const BOUND = 5000;

/** The code block that follows `<!-- example: name -->`. */
const shown = (name: string): string => {
  const block = new RegExp(`<!-- example: ${name} -->\\s+\`\`\`\\w*\\n([^\`]*)\\n\`\`\``).exec(page)?.[1];
  if (block === undefined) throw new Error(`The page has no example ${name}.`);
  return block;
};

const privateQuery = (query: Query | undefined): PrivateQuery => {
  if (query?.kind !== 'private') throw new Error('The example must read private rows here.');
  return query;
};

const signedPlanLines = (text: string, postgres: Postgres): string[] => {
  const report = planReport({ text, name: 'example' }, catalogue, postgres);
  const aggregate = report.statements[0]!.aggregates[0]!;
  const known = { histograms: new Map(), given: new Map(aggregate.sumKeys.map((key) => [key, BOUND])) };
  return planLines(
    sumsPlan(overOf(report), [evenBudget(aggregate, 0.1, { known, setting: { draws: 1, threshold: 10 } })]),
  );
};

const formsOf = (postgres: Postgres) => {
  const text = shown('statement');
  const parsed = parseStatements(text, postgres)[0]!;
  const context = contextOf(parsed, { postgres, tables: tablesOf(catalogue) }, {});
  const subquery = parsed.select.fromClause![0]!;
  const table = as('SelectStmt', as('RangeSubselect', subquery)!.subquery)!.fromClause![0]!;
  const bound = privateQuery(planSource(table, context)?.query);
  const lowered = privateQuery(planSource(subquery, context)?.query);
  const statement = planReport({ text, name: 'example' }, catalogue, postgres).statements[0]!;
  return {
    parse: [
      `title: ${parsed.title}`,
      `choices: ${JSON.stringify([...parsed.choices.values()])}`,
      `select: ${postgres.deparse({ SelectStmt: parsed.select })}`,
    ],
    bind: bindingLines(bound.columns),
    lower: [...treeLines(lowered.relation), ...bindingLines(lowered.columns)],
    split: [...groupingLines(statement.aggregates[0]!), `post-processing: ${statement.postProcessing.sql}`],
    assemble: signedPlanLines(text, postgres),
    federated: signedPlanLines(shown('join'), postgres),
  };
};

let forms: ReturnType<typeof formsOf>;
beforeAll(async () => {
  forms = formsOf(await loadPostgres());
});

/** Page and comments break long lines where they like. */
const words = (text: string): string => text.replaceAll(/\s+/g, ' ').trim();

test.each([
  ['parse', 'parse/parse.ts'],
  ['bind', 'bind/sources.ts'],
  ['lower', 'lower/expression.ts'],
  ['split', 'split/query.ts'],
  ['assemble', 'assemble/assemble.ts'],
] as const)('the page and the first file of %s show its real output', (phase, file) => {
  const form = words(forms[phase].join('\n'));
  const [opening = ''] = read(file).split('*/');
  expect(words(shown(phase))).toBe(form);
  expect(words(opening.replaceAll(/^ \*/gm, ''))).toContain(form);
});

test('the page shows the real plan of its join', () => {
  expect(shown('federated')).toBe(forms.federated.join('\n'));
});
