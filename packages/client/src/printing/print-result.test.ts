import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import { LOGISTIC } from '../testing/made-up-answers.ts';
import { recordedFile, recordedProof } from '../testing/recorded.ts';
import { containing, failureOf, stub } from '../testing/stubs.ts';
import { checkFitFormat, printFit, type FitFormat } from './print-fit.ts';
import { printResult, resultFileOf } from './print-result.ts';
import { readResult } from './read-result.ts';

const NOW = new Date(0);
const printed = async (release: number, name: string, format: FitFormat) => {
  const { proof, genesis, keys } = await recordedProof(release, name);
  return resultFileOf(
    await readResult(proof, { keys, findGenesis: async () => genesis }),
    { format },
    NOW,
  ).content.toString();
};

test.each([
  [4, 'query-measures', 'json'],
  [4, 'query-measures', 'csv'],
  [4, 'compute-vector', 'json'],
  [4, 'compute-vector', 'csv'],
  [4, 'sql-sums-bounds', 'json'],
  [5, 'audience', 'csv'],
  [5, 'search-keys', 'json'],
  [5, 'lookalike', 'model'],
  [5, 'fit-linear', 'model'],
] as const)(
  "the file of release %i's %s as %s is what that release printed, beside allNotes",
  async (release, name, format) =>
    expect(`${await printed(release, name, format)}\n`.replace(/,\n {2}"allNotes": \[\n.*?\n {2}\]/s, '')).toBe(
      readFileSync(recordedFile(release, `released/${name}.${format}`), 'utf8'),
    ),
);

test('the Tasks before an answer show what they found', async () => {
  expect(await printed(5, 'search-keys', 'text')).toMatch(/^This Task searched.*\nFound: "I10", "E11", "J45"$/);
  expect(`${await printed(4, 'sql-sums-bounds', 'text')}\n`).toBe(
    readFileSync(recordedFile(4, 'current/sql-sums-bounds.txt'), 'utf8'),
  );
});

test.each([
  [5, 'search-keys', 'csv', 'Usage'],
  [5, 'search-keys', 'onnx', 'Usage'],
  [4, 'sql-sums-bounds', 'csv', 'Usage'],
  [4, 'query-count', 'model', 'NoModel'],
  [4, 'query-count', 'onnx', 'NoModel'],
] as const)("release %i's %s has no format %s", async (release, name, format, code) => {
  await expect(printed(release, name, format)).rejects.toMatchObject({ code });
});

test('a result without a presentation needs the genesis, unless it brings its catalogue', async () => {
  const withoutGenesis = async (name: string) => {
    const { proof, keys } = await recordedProof(4, name);
    return failureOf(() =>
      readResult(proof, { keys, findGenesis: async () => undefined }).then((answer) =>
        resultFileOf(answer, { format: 'csv' }, NOW),
      ),
    );
  };
  expect([await withoutGenesis('sql-sums'), await withoutGenesis('sql-changed-catalogue')]).toEqual([
    containing('GenesisMissing'),
    'none',
  ]);
});

const aPrinter = () => ({
  out: vi.fn<(text: string) => void>(),
  err: vi.fn<() => void>(),
  outBytes: vi.fn<() => void>(),
  onNotes: vi.fn<() => void>(),
  now: () => NOW,
});

test.each([
  ['text', false],
  ['json', false],
  ['csv', true],
] as const)('in %s, notes go to standard error: %s', async (format, goes) => {
  const { proof, keys } = await recordedProof(4, 'query-count');
  const ofTable = aPrinter();
  const ofFit = aPrinter();
  const warning = noteOf('incomplete-result', 'A site is missing.');
  await printResult(ofTable, proof, { format, keys, findGenesis: async () => undefined });
  printFit(ofFit, format, { ...LOGISTIC, warnings: [warning] });
  expect([ofTable, ofFit].map(({ err }) => err.mock.calls.length > 0)).toEqual([goes, goes]);
  expect(ofTable.onNotes).toHaveBeenCalledWith(
    expect.arrayContaining([expect.objectContaining({ code: 'task-cost' })]),
  );
  expect(ofFit.onNotes).toHaveBeenCalledWith(expect.arrayContaining([warning]));
  expect(ofFit.out.mock.lastCall![0].includes(warning.text)).toBe(!goes);
});

test.each([
  [{ kind: 'linear', formula: 'y ~ a + b' }, []],
  [{ kind: 'trees' }, ['csv']],
  ...[
    { kind: 'survival' },
    { kind: 'cox' },
    { kind: 'poisson' },
    { kind: 'linear', formula: 'y ~ a * b' },
    { kind: 'linear', formula: 'y ~ a + vault' },
  ].map((fit): [object, string[]] => [fit, ['model', 'onnx']]),
])('%j lacks the formats %j', async (fit, lacking) => {
  const formats = ['text', 'csv', 'model', 'onnx'] as const;
  const failures = await Promise.all(formats.map((format) => failureOf(() => checkFitFormat(stub(fit), format))));
  expect(formats.filter((_, i) => failures[i] !== 'none')).toEqual(lacking);
});
