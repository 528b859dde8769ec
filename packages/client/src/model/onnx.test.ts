/** ONNX Runtime, which shares no code with us, gives the scores that a Vault gives. */
import { env, InferenceSession, Tensor } from 'onnxruntime-web';
import { assert, expect, test } from 'vitest';
import { inner, itemWeights, ONE, scorer, unguardedScratch, type PlanModel } from '@scs/protocol/plan';
import { aTraining, itemRows, labelledRows, trainOn } from '@scs/protocol/testing/training.ts';
import type { Predictor } from '@scs/planner/formats';
import type { ModelTree } from '@scs/planner/internal/formats/model-file.ts';
import {
  designOf,
  fitRows,
  mortality,
  savedFitOf,
  type PlainRow,
} from '@scs/statistics/internal/fit/testing/studies.ts';
import { onnxOf } from '../spec-train/onnx.ts';
import { fittedOnnx } from './onnx.ts';

env.wasm.numThreads = 1;
const trained = (kind: PlanModel['kind'], rows: number[][]): PlanModel => {
  const training = aTraining(kind);
  return { kind, features: training.features, parameters: trainOn(training, [rows]).parameters };
};
const infer = async (file: Uint8Array, width: number, rows: readonly PlainRow[], output: string): Promise<number[]> => {
  const session = await InferenceSession.create(file);
  const values = rows.flatMap((row) => row.slice(0, width));
  const outputs = await session.run({ features: new Tensor('float32', values, [rows.length, width]) });
  await session.release();
  return [...outputs[output]!.data].map(Number);
};
const run = (model: PlanModel, rows: number[][], output: string) =>
  infer(onnxOf(model, {}), model.features.length, rows, output);

test.each(['logistic', 'trees'] as const)('%s: score and chance, also of values beyond the bounds', async (kind) => {
  const rows = labelledRows(300).map(([a, b, c, , label]) => [a!, c!, b!, 1000 * a!, label!]);
  const model = trained(kind, rows);
  const wanted = [...rows, [100, 0, 0, 100_000]].map((row) => scorer(model, unguardedScratch)(row) / ONE);
  const given = [...rows, [900, -5, -5, 1e9]];
  expect(await run(model, given, 'score')).toEqual(wanted.map((score) => expect.closeTo(score, 2)));
  expect(await run(model, given, 'chance')).toEqual(
    wanted.map((score) => expect.closeTo(1 / (1 + Math.exp(-score)), 3)),
  );
});

test('items: a score for each item', async () => {
  const rows = itemRows(100);
  const model = trained('items', rows);
  const scorers = itemWeights(12, model.parameters).map((parameters) =>
    scorer({ ...model, parameters }, unguardedScratch),
  );
  expect(await run(model, rows, 'score')).toEqual(rows.flatMap((row) => scorers.map((scoreOf) => scoreOf(row) / ONE)));
});

const leafOf = (tree: ModelTree, row: PlainRow): number =>
  typeof tree === 'number' ? tree : leafOf(row[tree.term]! > tree.above ? tree.yes : tree.no, row);

test.each(['linear', 'logistic', 'trees'] as const)('a fit of kind %s scores as its model file says', async (kind) => {
  const rows = mortality.sample(2000, 1);
  const model = (await (kind === 'trees' ? savedFitOf : fitRows)(designOf(kind, ...mortality.design.columns), rows))
    .model!;
  assert(model.kind !== 'predictor');
  const scoreOf = (row: PlainRow): number =>
    model.intercept +
    (model.kind === 'trees'
      ? model.trees.reduce((sum: number, tree) => sum + leafOf(tree, row), 0)
      : inner(model.coefficients, row));
  const some = rows.slice(0, 50);
  expect(await infer(fittedOnnx(model, {}), 3, [...some, [140, 1, 0]], 'score')).toEqual(
    [...some, [100, 1, 0.4]].map((row) => expect.closeTo(scoreOf(row), 3)),
  );
  expect(scoreOf([90, 1, 2])).toBeGreaterThan(scoreOf([30, 0, 0.7]) + 0.4);
});

test.each<[string[], (sum: number) => number[]]>([
  [[], (sum) => [sum]],
  [['a', 'b'], (sum) => [1 / (1 + Math.exp(-sum))]],
  [['a', 'b', 'c'], (sum) => [1, 1, Math.exp(sum)].map((odds) => odds / (2 + Math.exp(sum)))],
])('a predictor of the classes %j reads raw, missing and unlisted values', async (classes, link) => {
  const effect = (number: number): number[] => (classes.length > 2 ? [0, 0, number] : [number]);
  const model: Predictor = {
    kind: 'predictor',
    label: 'y',
    ...(classes.length > 0 && { classes }),
    intercept: effect(-1),
    columns: [
      { column: 'x', type: 'number', cuts: [0, 2.5], effects: [0, 1, 2].map(effect), missing: effect(3) },
      { column: 'kind', type: 'text', values: ['ice', 'tea'], effects: [0.1, 0.2].map(effect), missing: effect(0.3) },
      {
        column: 'paid',
        type: 'boolean',
        values: ['true', 'false'],
        effects: [0.01, 0.02].map(effect),
        missing: effect(0.03),
      },
      { column: 'late', type: 'boolean', values: ['true'], effects: [effect(0.001)], missing: effect(0.002) },
    ],
  };
  const file = fittedOnnx(model, { note: 'kept' });
  const session = await InferenceSession.create(file);
  const { y } = await session.run({
    x: new Tensor('float64', [-0.01, 0, 2.5, NaN], [4, 1]),
    kind: new Tensor('string', ['tea', 'ice', 'unlisted', ''], [4, 1]),
    paid: new Tensor('float64', [1, 0, 1, NaN], [4, 1]),
    late: new Tensor('float64', [1, 0, 1, NaN], [4, 1]),
  });
  await session.release();
  expect([...y!.data].map(Number)).toEqual(
    [-0.789, 0.122, 1.311, 2.332].flatMap(link).map((one) => expect.closeTo(one, 9)),
  );
  const text = Buffer.from(file).toString('latin1');
  expect([text.includes('{"note":"kept"}'), text.includes(JSON.stringify(classes))]).toEqual([
    true,
    classes.length > 0,
  ]);
});
