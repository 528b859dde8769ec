/**
 * Commit a8b99ffa wrote the saved results in testing/format-5, from generated people. Its plugin
 * asked its masters, Vaults and simulated enclaves. Tests whose title begins with "correctable" may
 * be updated by a release. All others must pass as they are.
 */
import { expect, test } from 'vitest';
import { PLANNER_VERSION } from '@scs/planner/internal/version.ts';
import {
  savedResults,
  testChecks,
  testCurrentText,
  testFits,
  testGenesis,
  testQueryAnswers,
  testSqlAnswers,
} from './testing/saved-results.ts';

const results = savedResults('format-5', new Date('2026-12-29T12:00:00Z'));
const { released, printed } = results;
const MODELS = ['fit-linear', 'fit-logistic', 'fit-trees', 'lookalike'];

testGenesis(results, '5d55c837b18fc109de49a7f16d233c7cbe6faf6222e5109cd573182149d94632', 5);
// Only the planner that made a plan can say that it follows from its text
// (docs/design/planner.md, "Results outlive the planner").
testChecks(results, PLANNER_VERSION === 3 ? [] : ['sql']);
testSqlAnswers(results, ['sql-tables', 'sql-windows', 'sql-text', 'sql-lookup', 'join-overlap']);
testQueryAnswers(results, ['audience']);
testFits(results, MODELS, ['fit-survival']);
testCurrentText(results);

test('a Task that only searched free text keeps the keys that it found', async () => {
  const found = JSON.parse(released('search-keys.json')) as object;
  expect(JSON.parse(await printed('search-keys', 'json'))).toMatchObject(found);
});
