import { describe, expect, test } from 'vitest';
import { ONE, type Feature, type LearnerTraining } from '@scs/protocol/plan';
import { aQueryPlan } from '@scs/protocol/testing/plans.ts';
import { LOSS_AT_DELTA_6 } from '@scs/protocol/testing/privacy/opendp-losses.ts';
import { aTraining, itemRows, labelledRows, trainOn } from '@scs/protocol/testing/training.ts';
import { cardLines } from './card-lines.ts';
import { modelCardOf, type TrainingOutcome } from './card.ts';
import { toScoringModel } from './for-scoring.ts';

const where = [{ attribute: 'day', from: '2017-01-01', until: '2017-07-01' }];
const trained = (kind: LearnerTraining['kind'], rows = labelledRows(1000)): TrainingOutcome => {
  const training = aTraining(kind);
  const features = training.features.map(({ name, most }): Feature => ({ name, kind: 'count', most, where }));
  return {
    task: 'buyers',
    spec: kind === 'items' ? { kind, items: 'product' } : { kind, features },
    plan: aQueryPlan({ usage: 'training', epsilon: 1_000_000n, overlapBound: 3 }),
    training,
    state: trainOn(training, [rows], 500_000n),
    stoppedBy: 'Metric',
    proof: [
      {
        task: 'buyers-round-03',
        vaults: ['a/b'],
        envelope: 'e'.repeat(64),
        sealedResult: 'f'.repeat(64),
        transaction: undefined,
      },
    ],
  };
};
const text = (of: TrainingOutcome): string => cardLines(modelCardOf(of)).join('\n');

test('X3: the card of a logistic regression, the same on every machine', () => {
  expect(text(trained('logistic'))).toMatchInlineSnapshot(`
    "model     logistic regression, from task buyers
    data      retail.purchase, for training
    subjects  about 1001, 339 with the label yes
    privacy   a loss of at most epsilon 9.85 at delta 10^-6 for a person in all 3 Vaults
              epsilon 5.23 at delta 10^-6 in each Vault
    rounds    3 of 3
    quality   AUC 0.847 (95 % interval of the noise: 0.831 to 0.883); guessing gives 0.5
              of the model after round 2, on the subjects that trained it

    feature      log-odds from 0 to its bound
    a            +4.64
    b            -3.14
    c            -0.82
    d            -0.57
    (intercept)  -0.57

    chance at least  subjects  with the label yes
    0.944            0         0
    0.829            60        50
    0.641            185       146
    0.458            320       215
    0.339            441       264
    0.285            505       283
    0.195            609       313
    0.128            713       320
    0.0648           824       328

    round            Vaults  envelope      result        transaction
    buyers-round-03  1       eeeeeeeeeeee  ffffffffffff  none yet

    All counts are noisy. kubectl symphony verify task/buyers checks the proof."
  `);
});

test('trees show what they split on, and items what they recommend', () => {
  expect(text(trained('trees'))).toMatch(/^feature +splits in 32 trees\na +\d\d$/m);
  expect(text(trained('items', itemRows(1000)))).toMatch(/recall at 2 0\.[^]*^item_1 +item_[59] \S+ item_[59] /m);
});

test('a training that stopped early says why, and counts only the budget that it spent', () => {
  const rows = labelledRows(300).map((row) => row.with(4, 0));
  expect(text(trained('logistic', rows))).toMatch(
    /epsilon 3\.\d+ at delta 10\^-6 in each Vault[^]*1 of 3, stopped[^]*not measured[^]*\(LabelConstant\)/,
  );
});

test.each([
  [(row: number[]) => row.with(0, 7), 'Feature a varies no more than the noise does.'],
  [(row: number[]) => row.with(1, 100 * row[4]!), 'Feature b all but equals the label.'],
])('a warning names its feature, through the noise (%#)', (change, said) => {
  expect(text(trained('logistic', labelledRows(1000).map(change)))).toContain(said);
});

test('a model for scoring has its days shifted, or its one item', () => {
  const logistic = trained('logistic');
  const items = trained('items', itemRows(300));
  expect(toScoringModel(logistic, undefined, '184').features[0]!.where).toEqual([
    { attribute: 'day', from: '2017-07-04', until: '2018-01-01' },
  ]);
  const { features, parameters } = toScoringModel(items, 'item_2');
  expect([features[3]!.where, parameters.length, parameters[2]]).toEqual([
    [{ attribute: 'product', in: ['item_3'] }],
    12,
    0,
  ]);
  expect(() => toScoringModel(items, undefined)).toThrow('Give --item with one of item_0, item_1');
  expect(() => toScoringModel(logistic, 'a')).toThrow('--item is for a model of kind items');
  expect(() => toScoringModel(logistic, undefined, '1.5')).toThrow('--shift-days takes a whole number');
});

describe('by hand', () => {
  const outcome = trained('logistic');
  const cardWith = (state: Partial<TrainingOutcome['state']>, more: Partial<TrainingOutcome> = {}) =>
    modelCardOf({ ...outcome, ...more, state: { ...outcome.state, ...state } });

  test('B7: the first round costs 11/20 of rho 0.5, in one Vault, in the two that were asked, and in three', () => {
    const coverage = { complete: false, answered: 1, total: 2, missing: [] };
    expect(cardWith({ rounds: 1 }, { coverage }).privacy).toMatchObject({
      microRho: 275_000,
      epsilonAtDelta: LOSS_AT_DELTA_6[0.275].epsilon,
      loss: { ...LOSS_AT_DELTA_6[0.55], vaults: 2 },
      epsilonAtOverlap: LOSS_AT_DELTA_6[0.825].epsilon,
    });
  });

  test('B7: a round that an outage spent counts twice', () => {
    expect(cardWith({}, { spentInVain: [1] }).privacy.epsilonAtDelta).toBe(LOSS_AT_DELTA_6[0.775].epsilon);
  });

  test('the reach adds up the bands from each edge, and no count is negative', () => {
    const bands = { edges: [0, ONE], no: [500, 40, -3], yes: [50, 60, 70] };
    const card = cardWith({ quality: { metric: 'auc', value: 800, noise: 50, baseline: 500, after: 2, bands } });
    // Log-odds of 1 are a chance of e / (1 + e).
    expect(card.quality?.reach).toEqual([
      { chance: 0.731, subjects: 70, yes: 70 },
      { chance: 0.5, subjects: 167, yes: 130 },
    ]);
    expect(cardLines(card).join()).toMatch(/AUC 0\.80 .* 0\.70 to 0\.92/);
  });
});
