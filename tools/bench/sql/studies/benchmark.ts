/** Measures default answers on a few thousand people, under two policies. */
import { total } from '@scs/statistics/internal/numbers/total.ts';
import { productionPolicy, studyPolicy } from '@scs/trial';
import { step } from '../../../scripts/host/progress.ts';
import { digits, median } from '../../figures.ts';
import type { BenchReport, BenchTable } from '../../report.ts';
import { HELD_OUT, MADE_UP, TUNING, type DataSet, type PublicDataSet } from './data-sets.ts';
import { measure, type Score, type Setup } from './measure.ts';

const POLICIES = ['production', 'study'];
/** An answer is useful up to this relative error. */
const USEFUL_ERROR = 0.1;

const measureAll = async (sets: readonly DataSet[], setup: Setup): Promise<Score[]> => {
  const scores: Score[] = [];
  for (const set of sets) {
    const overrides = MADE_UP.includes(set) ? { runs: 2 * setup.runs } : { totals: ['a', 'b'] };
    scores.push(...(await step(set.name, () => measure(set, { ...setup, ...overrides }))));
  }
  return scores;
};

/** Sums up scores as the text of one cell of the report. */
type Figure = (scores: readonly Score[]) => string;
type Counted = 'cells' | 'shown' | 'covered' | 'bounded';

const percent = (share: number): string => (Number.isFinite(share) ? `${digits(100 * share, 2)} %` : 'none');
const shareOf =
  (part: Counted, whole: Counted): Figure =>
  (scores) =>
    percent(total(scores.map((score) => score[part])) / total(scores.map((score) => score[whole])));
const medianOf =
  (field: 'error' | 'width' | 'unpaid'): Figure =>
  (scores) =>
    percent(median(scores.map((score) => score[field])));
const useful: Figure = (scores) => String(scores.filter(({ error }) => error <= USEFUL_ERROR).length);

const FIGURES: Readonly<Record<string, Figure>> = {
  'questions within 10 %, of 36': useful,
  'median error': medianOf('error'),
  'cells shown': shareOf('shown', 'cells'),
  'bounded intervals': shareOf('bounded', 'shown'),
  'median width': medianOf('width'),
  coverage: shareOf('covered', 'shown'),
  'coverage of the worst table': (scores) => {
    const [worst] = scores
      .filter(({ shown }) => shown > 0)
      .toSorted((a, b) => a.covered / a.shown - b.covered / b.shown);
    return `${worst!.covered} of ${worst!.shown}`;
  },
};

const errorOverBestBound: Figure = (scores) =>
  digits(median(scores.map(({ error, bestError }) => error / bestError!)), 2);
const credits = (sets: readonly PublicDataSet[]): string =>
  sets.map(({ name, credit }) => `${name} (${credit})`).join(', ');

const details: Figure = (scores) =>
  [medianOf('error'), shareOf('covered', 'shown'), shareOf('shown', 'cells'), medianOf('unpaid')]
    .map((figure) => figure(scores))
    .join('; ');

interface ScoresByPolicy {
  readonly production: readonly Score[];
  readonly study: readonly Score[];
}

const filtered = ({ production, study }: ScoresByPolicy, keeps: (score: Score) => boolean): ScoresByPolicy => ({
  production: production.filter(keeps),
  study: study.filter(keeps),
});

const row = (label: string, figure: Figure, { production, study }: ScoresByPolicy): string[] => [
  label,
  figure(production),
  figure(study),
];

/** A plain total is asked beside a set's questions, to compare it with the best fixed bound. */
const isPlainTotal = ({ bestError }: Score): boolean => Boolean(bestError);

const summaryTable = (title: string, sets: readonly DataSet[], allScores: ScoresByPolicy): BenchTable => {
  const names = sets.map(({ name }) => name);
  const scores = filtered(allScores, ({ set }) => names.includes(set));
  const questionScores = filtered(scores, (score) => !isPlainTotal(score));
  const rows = Object.entries(FIGURES).map(([label, figure]) => row(label, figure, questionScores));
  rows.push(row("a total's error over the best fixed bound's", errorOverBestBound, filtered(scores, isPlainTotal)));
  for (const name of names) {
    const setScores = filtered(questionScores, ({ set }) => set === name);
    rows.push(row(`${name}: within 10 %, of 9`, useful, setScores));
  }
  return { head: [title, ...POLICIES], rows };
};

const questionTable = (title: string, sets: readonly DataSet[], allScores: ScoresByPolicy): BenchTable => {
  const rows: string[][] = [];
  for (const { name, questions } of sets)
    for (const question of Object.keys(questions)) {
      const scores = filtered(allScores, (score) => score.set === name && score.question === question);
      rows.push(row(`${name}: ${question}`, details, scores));
    }
  return { head: [`${title}: error; coverage; shown; stopped as noise`, ...POLICIES], rows };
};

/** `cases` is the most data sets of each kind. */
export const sqlStudies = async (runs: number, cases: number): Promise<BenchReport> => {
  const heldOut = HELD_OUT.slice(0, cases);
  const tuning = TUNING.slice(0, cases);
  const madeUp = MADE_UP.slice(0, cases);
  const measured = [...heldOut, ...tuning, ...madeUp];
  const scores: ScoresByPolicy = {
    production: await measureAll(measured, { policy: productionPolicy(), runs }),
    study: await measureAll(measured, { policy: studyPolicy(), runs }),
  };
  return {
    name: 'sql-studies',
    work: [
      `Each table lies in two Vaults, with the ranges that \`try\` infers. Each question is asked ${runs} times with the defaults, and a made-up one twice as often. None takes more than a tenth, so nine share one budget. DuckDB gives the truth, and a number that is not shown counts as a miss. An empty cell that noise lifts into view counts as shown, so that share can pass 100 %.`,
      'The best fixed bound knows the data, and pays for no search.',
      `The data come from Rdatasets. Held out: ${credits(heldOut)}. For tuning: ${credits(tuning)}.`,
    ],
    tables: [
      summaryTable('held out', heldOut, scores),
      summaryTable('for tuning', tuning, scores),
      questionTable('held out', heldOut, scores),
      questionTable('made up', madeUp, scores),
    ],
  };
};
