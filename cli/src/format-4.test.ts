/** Commit 7f3db1ca wrote the saved results in testing/format-4, from generated people. */
import { expect, test } from 'vitest';
import { NOW } from './testing/cli.ts';
import {
  savedResults,
  testChecks,
  testCurrentText,
  testGenesis,
  testQueryAnswers,
  testSqlAnswers,
} from './testing/saved-results.ts';

const results = savedResults('format-4', NOW);
const { names, released, printed } = results;
const BOUNDS = 'sql-sums-bounds';
const ofSql = names.filter((name) => /^(sql|join)-/.test(name) && name !== BOUNDS);
const ofQueries = names.filter((name) => /^(query|compute)-/.test(name));

testGenesis(results, '16b552c498086e3e0b53f9f5189c796da5a1adeb46ddcd95eb534609b0edc7c7', 4);
testChecks(results);
testSqlAnswers(results, ofSql);
testQueryAnswers(results, ofQueries);
testCurrentText(results);

test('a Task that only found bounds keeps its histograms', async () => {
  expect(JSON.parse(await printed(BOUNDS, 'json'))).toMatchObject(JSON.parse(released(`${BOUNDS}.json`)) as object);
});
