/** examples/propensity: train, get the model, score, keep an audience, send the coupon. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { scorer, unguardedScratch, TrainedModel } from '@scs/protocol/plan';
import { exactAuc, trainOn } from '@scs/protocol/testing/training.ts';
import { enterprises, type DemoData } from '../../../tools/demo/data.ts';
import { households, propensity } from '../../../tools/demo/households.ts';
import { expectCounts, TOLERANCE, type CompletedExample, type Examples, type ExampleRun } from './example.ts';

const SHIFT_DAYS = 184;
/**
 * The share that audience.yaml asks for, and how far its noised threshold may move a Vault's
 * audience.
 */
const BEST = 0.1;
const MAX_SIZE_ERROR = 25 / 0.1;
/** The example's minimum of 10, for each of three Vaults. */
const SUPPRESSED_BELOW = 30;

const modelOf = ({ symphony }: ExampleRun<DemoData>): Promise<string> =>
  symphony('result', 'task/redeemers', '-o', 'model', '--shift-days', `${SHIFT_DAYS}`);
const parametersOf = (model: string): number[] => TrainedModel.parse(JSON.parse(model)).parameters;

/**
 * I1, I2, B7: the model is about as good as one of pooled rows without noise, and its card says so.
 */
const checkModel = async (completed: CompletedExample<DemoData>): Promise<void> => {
  const { scenario, task, result, symphony } = completed;
  expect(task.status?.training?.rounds?.map(({ outcome }) => outcome)).toEqual(['verified', 'verified', 'verified']);
  const all = await Promise.all(enterprises.map((name) => households(scenario.data, name)));
  const rows = all.flat().flatMap(({ row, usages }) => (usages.includes('training') ? [row] : []));
  const auc = exactAuc(propensity, parametersOf(await modelOf(completed)), rows);
  // One scenario raises the example's epsilon of 0.1, and is held to closer bounds.
  const epsilon = Math.min(1, Number(task.spec.privacy.epsilon));
  const lostAuc = epsilon < 1 ? 0.15 : 0.03;
  expect(auc).toBeGreaterThan(exactAuc(propensity, trainOn(propensity, [rows]).parameters, rows) - lostAuc);
  const { subjects, quality } = await result<{ subjects: { all: number }; quality: { value: number; noise: number } }>();
  // The bound is six standard deviations of the noise, plus the error of the score bands.
  expect(Math.abs(subjects.all - rows.length)).toBeLessThan(45 / epsilon);
  expect(Math.abs(quality.value - auc)).toBeLessThan(6 * quality.noise + 0.02);
  expect(await symphony('result', 'task/redeemers', '-o', 'onnx')).toContain(JSON.stringify(quality));
  expect(await symphony('verify', 'task/redeemers', '--chain-url', `${scenario.chainUrl}/v1`)).toMatch(/^ok +model /m);
};

/**
 * Each Vault reaches about its best share, and nobody who scores lower than a household left out.
 */
const checkAudience = async ({ scenario, folder, result, activate }: CompletedExample<DemoData>): Promise<void> => {
  const scoreOf = scorer({ ...propensity, parameters: parametersOf(await readFile(join(folder, 'model.json'), 'utf8')) }, unguardedScratch);
  let size = 0;
  for (const name of enterprises) {
    const reached = new Set(await activate(name));
    const own = (await households(scenario.data, name, SHIFT_DAYS)).filter(({ usages }) => usages.includes('marketing'));
    const scores = (isReached: boolean) => own.filter(({ subject }) => reached.has(subject) === isReached).map(({ row }) => scoreOf(row));
    expect(scores(true)).toHaveLength(reached.size);
    expect(Math.min(...scores(true))).toBeGreaterThanOrEqual(Math.max(...scores(false)));
    expect(Math.abs(reached.size - BEST * own.length)).toBeLessThan(MAX_SIZE_ERROR);
    size += reached.size;
  }
  // At this budget, the noise can take the count of so small an audience below the minimum.
  const counted = await result();
  if (counted.cells[0]!.count === undefined) expect(size).toBeLessThan(SUPPRESSED_BELOW + TOLERANCE * counted.halfWidth95);
  else expectCounts(counted, [size]);
};

export const propensityExamples: Examples<DemoData> = {
  'propensity/train.yaml': { check: checkModel },
  'propensity/audience.yaml': {
    after: 'propensity/train.yaml',
    prepare: async (run) => writeFile(join(run.folder, 'model.json'), await modelOf(run)),
    check: checkAudience,
  },
};
