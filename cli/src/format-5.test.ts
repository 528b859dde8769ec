/**
 * Commit a8b99ffa wrote the saved results in testing/format-5, from generated people. Its plugin
 * asked its masters, Vaults and simulated enclaves. Tests whose title begins with "correctable" may
 * be updated by a release. All others must pass as they are.
 */
import { describe, expect, test } from 'vitest';
import { PLANNER_VERSION } from '@scs/client/internal/sql/planner/version.ts';
import {
  csvTables,
  releasedColumns,
  releasedFields,
  savedResults,
  testChecks,
  testCurrentText,
  testGenesis,
  testQueryAnswers,
  testSqlAnswers,
} from './testing/saved-results.ts';

const results = savedResults('format-5', new Date('2026-12-29T12:00:00Z'));
const { released, printed } = results;
const MODELS = ['fit-linear', 'fit-logistic', 'fit-trees', 'lookalike'];

testGenesis(results, '5d55c837b18fc109de49a7f16d233c7cbe6faf6222e5109cd573182149d94632', 5);
// Only the planner that made a plan can say that it follows from its text (ADR 0093).
testChecks(results, PLANNER_VERSION === 3 ? [] : ['sql']);
testSqlAnswers(results, ['sql-tables', 'sql-windows', 'sql-text', 'sql-lookup', 'join-overlap']);
testQueryAnswers(results, ['audience']);
testCurrentText(results);

test('a Task that only searched free text keeps the keys that it found', async () => {
  const found = JSON.parse(released('search-keys.json')) as object;
  expect(JSON.parse(await printed('search-keys', 'json'))).toMatchObject(found);
});

describe.each([...MODELS, 'fit-survival'])('%s', (name) => {
  test('keeps its fields and estimates', async () => {
    expect(JSON.parse(await printed(name, 'json'))).toMatchObject(releasedFields(results, name));
  });

  if (name !== 'fit-trees')
    test('keeps its columns in CSV', async () => {
      expect(csvTables(await printed(name, 'csv'))).toMatchObject(releasedColumns(results, name));
    });
});

test.each(MODELS)('%s keeps its model file, byte for byte', async (name) => {
  expect(await printed(name, 'model')).toBe(released(`${name}.model`));
});
