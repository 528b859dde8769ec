/**
 * Commit f44df17a wrote the files in testing/format-8*, and gave the scores below. Its masters,
 * Vaults and enclaves answered about generated households. The models of `fit` come from its trial
 * on examples/try. All keys are for tests only. Tests whose title begins with "correctable" may be
 * updated by a release. All others must pass as they are.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { onnxOf } from '@scs/client/internal/spec-train/onnx.ts';
import { fittedOnnx } from '@scs/client/internal/model/onnx.ts';
import { readFittedModel } from '@scs/client/tasks';
import { PLANNER_VERSION } from '@scs/planner/internal/version.ts';
import { decodeGenesis } from '@scs/protocol/governance';
import { fittedScores, plannedModel, trainedScores } from './testing/model-scores.ts';
import {
  savedResults,
  testChecks,
  testCurrentText,
  testFits,
  testGenesis,
  testSqlAnswers,
} from './testing/saved-results.ts';
import { symphony } from './testing/cli.ts';
import { parse, stringify } from 'yaml';

const results = savedResults('format-8', new Date('2027-01-03T12:00:00Z'));
const { at, printed } = results;

testGenesis(results, 'e51b25f0a19292ce3d1386923a336213c5b759cf78249403987194c25176df48', 8);
// Only the planner that made a plan can say that it follows from its text
// (docs/design/planner.md, "Results outlive the planner").
testChecks(results, PLANNER_VERSION === 6 ? [] : ['sql']);
testSqlAnswers(results, ['sql-cells']);
testFits(results, ['fit-linear'], []);
testCurrentText(results);

test('a training keeps its model file, byte for byte', async () => {
  expect(await printed('train-logistic', 'model')).toBe(readFileSync(at('models/train-logistic.json'), 'utf8'));
});

/** Two ages lie outside of the models' range, one sex is unseen, and the last age is missing. */
const PATIENTS = `(VALUES (34, 'F', false), (71, 'M', true), (140, 'M', false), (5, 'X', true), (NULL, 'F', false))
  patient(age, sex, smoker)`;

test.each([
  ['fit-linear', [0.869798799, 1.176268456, 1.194204172, 0.858679019]],
  ['fit-logistic', [0.194604312, 0.776457168, 0.798179581, 0.184029217]],
  ['fit-trees', [0.211254054, 0.769296958, 0.768342322, 0.210928797]],
  ['lookalike', [0.31415764, 0.352581517, 0.363941684, 0.314404142]],
])('the model file %s gives the released scores', async (name, scores) => {
  const expected = [...scores.map((score) => expect.closeTo(score, 8)), null];
  expect(await fittedScores(at(`models/${name}.json`), PATIENTS)).toEqual(expected);
});

test.each(['fit-linear', 'fit-logistic', 'fit-trees', 'lookalike'])(
  'the model file %s gives the released ONNX graph',
  (name) => {
    const written = fittedOnnx(readFittedModel(at(`models/${name}.json`)), {});
    expect(Buffer.from(written)).toEqual(readFileSync(at(`models/${name}.onnx`)));
  },
);

const COFFEES_AND_CENTS = [
  [0, 0],
  [4, 9000],
  [0, 13_000],
  [8, 22_000],
];
/** A basket says whether it has coffee, tea, cheese, soft drinks and beer. */
const BASKETS = [
  [1, 0, 0, 0, 0],
  [0, 1, 0, 0, 0],
  [0, 0, 1, 0, 1],
  [0, 1, 1, 1, 0],
];

test.each([
  ['train-logistic', COFFEES_AND_CENTS, [45_360, 14_402, 330, -30_543]],
  ['train-trees', COFFEES_AND_CENTS, [5906, 5906, 3191, -7475]],
  ['train-items', BASKETS, [0, -38, 3055, 2910]],
])('the model file %s gives the released scores, in 4096ths', (name, rows, scores) => {
  const { catalogue } = decodeGenesis(readFileSync(at('genesis.bin')));
  expect(trainedScores(at(`models/${name}.json`), catalogue, rows)).toEqual(scores);
});

test.each(['train-logistic', 'train-trees'])('the model file %s gives the released ONNX graph', (name) => {
  const { catalogue } = decodeGenesis(readFileSync(at('genesis.bin')));
  const written = onnxOf(plannedModel(at(`models/${name}.json`), catalogue), {});
  expect(Buffer.from(written)).toEqual(readFileSync(at(`models/${name}.onnx`)));
});

// A recommender's model file scores one item, so its graph needs the whole training's parameters.
test("a recommender's training gives the released ONNX graph", () => {
  const written = onnxOf(JSON.parse(readFileSync(at('models/train-all-items.json'), 'utf8')), {});
  expect(Buffer.from(written)).toEqual(readFileSync(at('models/train-all-items.onnx')));
});

/** The study has a rate and medians of signed amounts, whose plans have changed since. */
const ofStudy = (file: string): string => at(`../format-8-study/${file}`);
const environment = { SCS_GENESIS: ofStudy('genesis.bin'), SCS_KEYS: ofStudy('keys') };

test("a study's saved runs answer its steps, with the released estimates", async () => {
  const { code, out } = await symphony(['verify', '-f', ofStudy('study')], { environment });
  expect(out).toMatch(/^ok +step baseline[^]*^ok +step rates[^]*^ok +estimates/m);
  expect(code).toBe(0);
});

test("a manifest's entries have plans that no planner gives, and pass their check once they are printed again", async () => {
  const example = parse(readFileSync('examples/hospitals/vault.yaml', 'utf8'));
  const spec = {
    ...example.spec,
    domains: [{ ...example.spec.domains[0], name: 'retail.purchase' }],
    rules: [{ actor: 'roastery', statements: 'approved' }],
    approvals: parse(readFileSync(ofStudy('approvals.yaml'), 'utf8')),
  };
  const check = (approvals: unknown) =>
    symphony(['vault', 'check', '-f', '-'], {
      environment,
      input: stringify({ ...example, spec: { ...spec, approvals } }),
    });
  expect((await check(spec.approvals)).out.match(/earlier release's plans. Replace it/g)).toHaveLength(2);

  const { sql } = (spec.approvals as { sql?: string }[]).find((entry) => entry.sql)!;
  const print = ['vault', 'approve', 'hospital', '-f', '-', '--for', 'roastery', '--print'];
  const { out, err } = await check(parse((await symphony(print, { environment, input: sql! })).out));
  expect(out, err).toMatch(/^ok /);
});
