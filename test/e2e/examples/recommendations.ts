/** examples/recommendations: three Vaults learn which product groups go together. */
import { expect } from 'vitest';
import { enterprises, withDuckDb, type DemoData, type Enterprise } from '../../../tools/demo/data.ts';
import type { CompletedExample, Examples } from './example.ts';

interface Card {
  readonly subjects: { readonly all: number };
  readonly quality: { readonly metric: string };
  readonly model: { readonly towards: readonly unknown[] };
}

const PRODUCT_GROUPS = 5;

const consentingHouseholds = (data: DemoData, enterprise: Enterprise): Promise<number> =>
  withDuckDb(async (db) => {
    const reader = await db.runAndReadAll(`
      SELECT count(DISTINCT subject) FROM read_parquet('${data.records[enterprise]}') WHERE subject IN (
        SELECT subject FROM read_parquet('${data.consents[enterprise]}')
        WHERE usage = 'training' GROUP BY subject HAVING arg_max(state, time) = 'granted')`);
    return Number(reader.getRows()[0]![0]);
  });

/** I1, I2: both rounds are verified, and the model has learned from the households that consent. */
const checkModel = async ({ scenario, task, result, symphony }: CompletedExample<DemoData>): Promise<void> => {
  expect(task.status?.training?.rounds?.map(({ outcome }) => outcome)).toEqual(['verified', 'verified']);
  const counts = await Promise.all(enterprises.map((name) => consentingHouseholds(scenario.data, name)));
  const households = counts.reduce((sum, count) => sum + count);
  const { subjects, quality, model } = await result<Card>();
  // The noise has a standard deviation of 4 / epsilon. One scenario raises the example's epsilon.
  const epsilon = Math.min(1, Number(task.spec.privacy.epsilon));
  expect(Math.abs(subjects.all - households)).toBeLessThan(45 / epsilon);
  expect([quality.metric, model.towards.length]).toEqual(['recall', PRODUCT_GROUPS]);
  expect(await symphony('result', 'task/baskets', '-o', 'onnx')).toContain(JSON.stringify(quality));
  expect(await symphony('verify', 'task/baskets', '--chain-url', `${scenario.chainUrl}/v1`)).toMatch(/^ok +model /m);
};

export const recommendationExamples: Examples<DemoData> = { 'recommendations/train.yaml': { check: checkModel } };
