import { expect, test } from 'vitest';
import { estimate, LOGISTIC, SURVIVAL, TASK } from '../../testing/made-up-answers.ts';
import { fitCsv } from './csv.ts';

test('each coefficient has its numbers, and says which Vaults and columns it lacks', () => {
  expect(fitCsv({ ...LOGISTIC, tasks: [TASK] }).split('\n')).toEqual([
    'term,coef,std_err,p,low,high,trusted,vaults_answered,vaults_total,unsupplied',
    '(intercept),-2,0.251,0.0001,-2.5,-1.5,true,2,3,a/b:t.x a/b:t.y',
    'sex[M],0.4,0.148,0.0061,0.11,0.69,true,2,3,a/b:t.x a/b:t.y',
  ]);
});

test('each point of a curve has its band, and says whether to trust it', () => {
  expect(fitCsv({ ...SURVIVAL, statistics: { ...SURVIVAL.statistics, trusted: false } }).split('\n')).toEqual([
    'group,time,survival,low,high,trusted,vaults_answered,vaults_total',
    'F,30,0.7,0.67,0.73,false,,',
    'M,30,0.4,0.36,0.44,false,,',
  ]);
});

test("a lookalike's coefficient has no interval, and an infinite one is empty", () => {
  const mean = estimate(5, 4, 6);
  const terms = [-0.3, Infinity].map((coefficient) => ({ term: '=a', coefficient, labelled: mean, others: mean }));
  const statistics = { ...LOGISTIC.statistics, coefficients: [], lookalike: { labelled: mean, terms } };
  expect(
    fitCsv({ ...LOGISTIC, statistics })
      .split('\n')
      .slice(1),
  ).toEqual(["'=a,-0.3,,,,,true,,", "'=a,,,,,,true,,"]);
});

test('a term that may be biased says so in its own row, and one without a p-value leaves it empty', () => {
  const [intercept, sex] = LOGISTIC.statistics.coefficients;
  const coefficients = [
    { ...intercept!, p: NaN },
    { ...sex!, noiseOnly: true as const },
  ];
  expect(fitCsv({ ...LOGISTIC, statistics: { ...LOGISTIC.statistics, coefficients } }).split('\n')).toEqual([
    'term,coef,std_err,p,low,high,trusted,vaults_answered,vaults_total,noise_only',
    '(intercept),-2,0.251,,-2.5,-1.5,true,,,',
    'sex[M],0.4,0.148,0.0061,0.11,0.69,true,,,coef',
  ]);
});
