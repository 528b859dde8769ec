/** A Vault, PostgreSQL, ONNX Runtime and Python predict the same from one model's file. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { env, InferenceSession, Tensor } from 'onnxruntime-web';
import { afterAll, describe, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { fittedOnnx } from '@scs/client/internal/model/onnx.ts';
import { predict, Predictor, type PredictorColumn, type RawValue } from '@scs/planner/formats';
import { formatDay } from '@scs/protocol/sql';
import { pythonEnvironment } from '../../../packages/python/testing/environment.ts';
import { pick, seededRandom } from '../../../packages/trial/src/dummy/random.ts';
import { python3 } from '../../../tools/scripts/host/interpreter.ts';
import { run } from '../../../tools/scripts/host/run.ts';

env.wasm.numThreads = 1;
const folder = mkdtempDisposableSync(join(tmpdir(), 'scs-agreement-'));
afterAll(() => folder.remove());
const written = (name: string, content: string): string => {
  writeFileSync(join(folder.path, name), content);
  return join(folder.path, name);
};

const PEOPLE = 400;
const random = seededRandom(1);
const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));

const CUTS = [-20, -0.5, 0, 0.1, 0.7, 3, 19.99, 100, 1250, 70_000];
const DAYS = [19_000, 19_030, 19_100, 19_400];
const TEXTS = ["it's", 'Zürich', 'None', 'a b', 'true', 'x', 'y'];
/** The cells lie on and beside each cut, and the tables list other texts than the model. */
const KINDS = [
  {
    bins: { type: 'number', cuts: CUTS },
    declared: '{ type: decimal, places: 2 }',
    cells: [...CUTS, -999, 0.69, 19.98],
  },
  {
    bins: { type: 'text', values: [...TEXTS, 'gone'] },
    declared: JSON.stringify([...TEXTS, 'new']),
    cells: [...TEXTS, 'new'],
  },
  { bins: { type: 'boolean', values: ['false', 'true'] }, declared: 'boolean', cells: [false, true] },
  { bins: { type: 'date', cuts: DAYS }, declared: 'date', cells: [...DAYS, 18_999, 19_099].map(formatDay) },
  { bins: { type: 'text', values: TEXTS }, declared: 'text', cells: [...TEXTS, 'X', 'unseen'] },
  { bins: { type: 'number', cuts: CUTS }, declared: 'integer', cells: [-21, -20, 0, 1, 3, 20, 1_000_000] },
];
const columns = times(30, (i) => ({ name: i === 0 ? 'score' : `feature_number_${i}`, ...KINDS[i % KINDS.length]! }));
const rows = times(PEOPLE, () =>
  Object.fromEntries(columns.map(({ name, cells }) => [name, pick<RawValue>([...cells, null], random)])),
);
const declarations = columns.map(({ name, declared }) => `${name}: ${declared}`).join(', ');
const tableFile = written(
  'table.yaml',
  `table: person\nrows: one-per-subject\ncolumns: { ${declarations}, wanted: { type: decimal, places: 6 } }`,
);

const aModel = (classes: number): Predictor => {
  const effect = () => times(classes > 2 ? classes : 1, () => Number((random() - 0.5).toFixed(4)));
  return Predictor.parse({
    kind: 'predictor',
    label: 'outcome',
    ...(classes > 0 && { classes: times(classes, (i) => `class ${i}`) }),
    intercept: effect(),
    columns: columns.map(({ name, bins }) => ({
      column: name,
      ...bins,
      effects: times(bins.cuts ? bins.cuts.length + 1 : bins.values.length, effect),
      missing: effect(),
    })),
  });
};

const tensorOf = ({ column, type }: PredictorColumn): Tensor => {
  const cells = rows.map((row) => row[column]);
  if (type === 'text')
    return new Tensor(
      'string',
      cells.map((cell) => String(cell ?? '')),
      [PEOPLE, 1],
    );
  const numbers = cells.map((cell) => (type === 'date' ? Date.parse(String(cell)) / 86_400_000 : Number(cell ?? NaN)));
  return new Tensor('float64', numbers, [PEOPLE, 1]);
};

const IN_PYTHON = `import sys, pandas, symphony_scs
frame = pandas.read_csv(sys.argv[2], keep_default_na=False, na_values=[""])
print(symphony_scs.predict(sys.argv[1], frame).to_numpy().ravel().tolist())`;

describe.each([
  [0, 'score(m)'],
  [2, 'score(m, person)'],
  [11, "score(m, 'class 10')"],
])('a model of 30 columns and %i classes', (classes, score) => {
  const model = aModel(classes);
  const predictions = rows.map((row) => predict(model, row).slice(-model.intercept.length));
  const expected = predictions.flat().map((number) => expect.closeTo(number, 6));
  const modelFile = written(`${classes}.json`, JSON.stringify(model));
  const lines = rows.map((row, i) => [i, ...Object.values(row), predictions[i]!.at(-1)!.toFixed(6)].join());
  const data = written(
    `person${classes}.csv`,
    [['subject', ...Object.keys(rows[0]!), 'wanted'].join(), ...lines].join('\n'),
  );
  const tried = async (...args: string[]): Promise<string> => {
    const files = ['--data', data, '--catalogue', tableFile, '--model', `m=${modelFile}`];
    files.push('--mapping', 'accept: [missing-codes]');
    const { code, out, err } = await symphony([...args, ...files, '--policy', 'study', '--epsilon', '0.5', '--notes']);
    expect(code, err).toBe(0);
    return out;
  };
  const agreeing = `FROM person WHERE abs(${score} - wanted) < 0.000001`;

  test('in a Vault', async () =>
    expect(await tried('audience', `SELECT subject ${agreeing}`)).toContain(`The audience has ${PEOPLE} in`));

  test('it can rank an audience', async () => {
    const out = await tried('audience', `SELECT subject FROM person ORDER BY ${score} DESC`, '--best', '50%');
    expect(Math.abs(Number(/The audience has (\d+)/.exec(out)?.[1]) - PEOPLE / 2)).toBeLessThan(PEOPLE / 4);
  });

  test('in a report, and in PostgreSQL, which gives its truth', async () => {
    const out = await tried('try', `SELECT count(*) ${agreeing}`);
    expect(out).toMatch(new RegExp(` ${PEOPLE}$`, 'm'));
    expect(out).not.toMatch(/without noise|DuckDB/);
  });

  test('in ONNX Runtime', async () => {
    const session = await InferenceSession.create(fittedOnnx(model, {}));
    const { outcome } = await session.run(Object.fromEntries(model.columns.map((one) => [one.column, tensorOf(one)])));
    await session.release();
    expect([...outcome!.data]).toEqual(expected);
  });

  test('in Python', async () => {
    const printed = await run(python3(), ['-W', 'error', '-c', IN_PYTHON, modelFile, data], {
      env: await pythonEnvironment(''),
    });
    expect(JSON.parse(printed)).toEqual(expected);
  });
});
