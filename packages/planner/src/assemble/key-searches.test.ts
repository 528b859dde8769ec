import { expect, test } from 'vitest';
import { planReport } from '../plan-report.ts';
import { catalogue, postgres } from '../testing/few-rows.ts';
import { assemble } from './assemble.ts';
import { searchesOf, searchStatement, withKeys, withKeysOf } from './key-searches.ts';
import { distinctAggregates, sumsStatement } from './sums-statements.ts';

const reportOf = (text: string) => planReport({ text, name: 'it' }, catalogue, postgres);
const BY_CODE = 'SELECT code, count(*) FROM sale GROUP BY code';

test('two statements share a search, and each takes the keys that it has room for', () => {
  const report = reportOf(`${BY_CODE}; ${BY_CODE} ORDER BY 2 DESC LIMIT 1`);
  const searches = searchesOf(report);
  expect(searches).toHaveLength(1);
  const found = withKeys(report, new Map([[searches[0]!.key, ['b', 'a']]]));
  const plan = assemble(
    'sale',
    distinctAggregates(found.statements).map((one) => sumsStatement(one)),
  );
  for (const { statements } of [found, withKeysOf(report, plan)])
    expect(distinctAggregates(statements)).toMatchObject([
      {
        dimensions: [{ cells: ['b', 'a', '(other)', null] }],
        sums: [{ maxNorm: 2 }, { maxNorm: Infinity }],
        searched: [],
      },
      { dimensions: [{ cells: ['b', '(other)', null] }] },
    ]);
});

test('a search stays open until its own keys are found, and its bits share their weight', () => {
  const report = reportOf(`${BY_CODE}, lower(code)`);
  const [first, second] = searchesOf(report);
  expect(searchesOf(withKeys(report, new Map([[first!.key, []]]))).map(({ key }) => key)).toEqual([second!.key]);
  const sketch = { fn: 'sketch', value: first!.text, buckets: 2 } as const;
  expect(searchStatement(first!.relation, [sketch, sketch]).statement).toMatchObject({
    sums: [1, 12, 12].map((weight) => ({ length: '1', weight })),
  });
});
