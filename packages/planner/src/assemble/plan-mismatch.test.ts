import { expect, test } from 'vitest';
import { encodeSqlPlan, tablesOf } from '@scs/protocol/sql';
import type { Report } from '../model.ts';
import { planReport } from '../plan-report.ts';
import { catalogue, postgres } from '../testing/few-rows.ts';
import { assemble, type DraftStatement } from './assemble.ts';
import { searchesOf, searchStatement, withKeys } from './key-searches.ts';
import { planMismatch } from './plan-mismatch.ts';
import { distinctAggregates, overOf, sumsStatement } from './sums-statements.ts';

const reportOf = (text: string) =>
  planReport(
    { text: text.replaceAll(/^|;/g, '$&SELECT ').replaceAll('#', 'FROM sale'), name: 'it' },
    catalogue,
    postgres,
  );
const DRAFTS = {
  sums: (report) =>
    distinctAggregates(
      withKeys(report, new Map(searchesOf(report).map(({ key }) => [key, ['a', 'b']]))).statements,
    ).map((one) =>
      sumsStatement(
        one,
        one.sums.map(() => ({ length: '7', weight: 3 })),
      ),
    ),
  bounds: (report) =>
    distinctAggregates(report.statements).map(({ relation, sums }) => ({
      relation,
      statement: { kind: 'lengths', dimensions: [], histograms: [{ of: sums[1]!.of, edges: ['1', '2'], weight: 1 }] },
    })),
  keys: (report) =>
    searchesOf(report).map(({ relation, text }) =>
      searchStatement(relation, [{ fn: 'sketch', value: text, buckets: 2 }]),
    ),
} satisfies Record<string, (report: Report) => DraftStatement[]>;

test.each([
  ['sums', 'sum(n) #;sum(x) #', 'sum(x) #;2 * sum(n) #', undefined],
  ['sums', 'count(*) # GROUP BY code', 'code, count(*) # GROUP BY 1', undefined],
  ['sums', 'sum(n) #;sum(age) FROM person', 'sum(age) FROM person;sum(n) #', undefined],
  [
    'sums',
    'sum(n) # JOIN contact USING (email);count(DISTINCT email) #',
    'count(DISTINCT email) #;sum(n) # JOIN contact USING (email)',
    undefined,
  ],
  ['sums', 'sum(n) #', 'sum(n) #;sum(x) #', 'leaves out'],
  ['sums', 'sum(n) #;sum(x) #', 'sum(n) #', 'asks for something'],
  ['sums', 'sum(n) # WHERE paid', 'sum(n) #', 'asks for something'],
  ['sums', 'sum(n) #', '1', 'reads no table'],
  ['bounds', 'sum(n) #', 'sum(n) #;sum(x) #', undefined],
  ['bounds', 'sum(n) #;sum(x) #', 'sum(n) #', 'asks for something'],
  ['keys', 'count(*) # GROUP BY code', 'sum(n) # GROUP BY size, code', undefined],
  ['keys', 'count(*) # GROUP BY code, lower(code)', 'count(*) # GROUP BY code', 'searches for keys'],
] as const)('a plan for the %s of %s, beside the text %s: %s', (kind, planned, text, fault) => {
  const report = reportOf(planned);
  const encoded = encodeSqlPlan(assemble(overOf(report), DRAFTS[kind](report)));
  expect(planMismatch(encoded, reportOf(text), tablesOf(catalogue))).toEqual(fault && expect.stringContaining(fault));
  expect(planMismatch(encoded, report, [])).toContain('not valid');
});
