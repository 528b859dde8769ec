/** The quality of `fit predictor` on held-out people, beside LightGBM and DP-EBM. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import type { FitNumbers } from '@scs/client/fit';
import { Predictor } from '@scs/planner/formats';
import {
  drawRows,
  mean,
  qualityOn,
  skewedAmount,
  type RawRow,
} from '@scs/statistics/internal/fit/testing/predictors.ts';
import { fileRecords, privateFolder, studyPolicy, trialFitter } from '@scs/trial';
import { python3 } from '../../scripts/host/interpreter.ts';
import { step } from '../../scripts/host/progress.ts';
import { run } from '../../scripts/host/run.ts';
import { publicDataSet } from '../public-data.ts';
import { installPythonPackages } from '../python.ts';
import { RHOS } from '../budgets.ts';
import type { BenchReport } from '../report.ts';

const PEERS = ['lightgbm==4.7.0', 'interpret-core==0.7.8', 'scikit-learn==1.10.0', 'pandas==3.1.2'];
const EPSILON = Math.sqrt(2 * RHOS.predictor[0]);
const VAULTS = [0, 1, 2];
const PEER_RUNS = 3;

interface Case {
  readonly title: string;
  readonly file: (folder: string) => Promise<string>;
  readonly label: string;
  /** Columns that give the label away, or that nobody knows in time. */
  readonly drop?: readonly string[];
  /** A column's code for a missing value. A trial refuses a file that has one. */
  readonly missing?: Readonly<Record<string, string>>;
}

const skewedFile = async (folder: string): Promise<string> => {
  const path = join(folder, 'skewed.csv');
  const lines = drawRows(skewedAmount, 21_429, 1).map((row) => Object.values(row).join());
  await writeFile(path, ['spend,age,y', ...lines].join('\n'));
  return path;
};

const gss = (): Promise<string> => publicDataSet('stevedata/gss_wages');
const bank = process.env['BANK'];
const CASES: readonly Case[] = [
  { title: 'Telco churn, AUC', file: () => publicDataSet('modeldata/wa_churn'), label: 'churn' },
  ...(bank
    ? [
        {
          title: 'Bank Marketing, AUC',
          file: async () => bank,
          label: 'y',
          drop: ['duration'],
          missing: { pdays: '-1' },
        },
      ]
    : []),
  { title: 'GSS income, R²', file: gss, label: 'realrinc', drop: ['occ10'] },
  { title: 'GSS, 11 occupations, accuracy', file: gss, label: 'occrecode', drop: ['occ10', 'prestg10'] },
  { title: 'one skewed amount, AUC', file: skewedFile, label: 'y' },
  // No constant of the learner was chosen on these two.
  { title: 'credit scoring, AUC', file: () => publicDataSet('modeldata/credit_data'), label: 'Status' },
  { title: 'CPS 1988 wages, R²', file: () => publicDataSet('AER/CPS1988'), label: 'wage' },
];

const Split = z.object({
  people: z.number(),
  heldOut: z.array(z.record(z.string(), z.union([z.string(), z.number(), z.null()]))),
  lightgbm: z.number(),
  ebm: z.array(z.number()),
});

const fitsIn = async (folder: string, runs: number): Promise<FitNumbers[]> => {
  using records = await fileRecords({ data: VAULTS.map((vault) => join(folder, `vault-${vault}.csv`)), subject: 'id' });
  const fits: FitNumbers[] = [];
  await trialFitter(records, studyPolicy()).fit(
    { text: 'SELECT * FROM t', name: 'the statement' },
    { kind: 'predictor', label: 'y', epsilon: String(EPSILON), seed: '1', runs, onRun: (fit) => fits.push(fit) },
  );
  return fits;
};

const meanText = (values: readonly number[]): string => (values.length > 0 ? mean(values).toFixed(3) : '');

const cellsOf = (fits: readonly FitNumbers[], heldOut: readonly RawRow[]): string[] => {
  const qualities = fits.map(({ model }) => qualityOn(Predictor.parse(model), heldOut));
  const shown = fits.map(({ card }) => card!.quality);
  return [
    `${meanText(qualities)} (${Math.min(...qualities).toFixed(3)})`,
    `${meanText(shown.map(({ low }) => low))} to ${meanText(shown.map(({ high }) => high))}`,
    String(shown.filter(({ low, high }, i) => low <= qualities[i]! && qualities[i]! <= high).length),
    String(fits.filter(({ trusted }) => trusted).length),
  ];
};

const rowOf = async ({ title, file, label, drop = [], missing = {} }: Case, runs: number): Promise<string[]> => {
  using folder = privateFolder();
  const env = { ...process.env, PYTHONPATH: await installPythonPackages(...PEERS) };
  // In Gaussian differential privacy, this is the noise of all Vaults together.
  const mu = EPSILON / Math.sqrt(VAULTS.length);
  const input = JSON.stringify({
    file: await file(folder.path),
    label,
    drop,
    missing,
    folder: folder.path,
    mu,
    runs: PEER_RUNS,
  });
  const printed = await run(python3(), [join(import.meta.dirname, 'predictor.py')], { env, input, timeoutMs: 900_000 });
  const { people, heldOut, lightgbm, ebm } = Split.parse(JSON.parse(printed));
  const cells = cellsOf(await fitsIn(folder.path, runs), heldOut);
  return [title, people.toLocaleString('en-US'), lightgbm.toFixed(3), meanText(ebm), ...cells];
};

export const predictor = async (runs: number, cases: number): Promise<BenchReport> => {
  const rows: string[][] = [];
  for (const one of CASES.slice(0, cases)) rows.push(await step(one.title, () => rowOf(one, runs)));
  return {
    name: 'predictor',
    work: [
      `A trial fits SELECT * to 70 % of each table in three Vaults, at epsilon ${EPSILON} (rho 0.005) in each. Quality is that on the other 30 %: the mean of ${runs} runs, and in brackets the worst. The last two columns count the runs whose card's interval held it, and those that were trusted.`,
      `The peers (${PEERS.slice(0, 2).join(', ')}) see the pooled rows. LightGBM has no privacy, and 60 trees of 12 leaves. DP-EBM has its defaults, the noise of all three Vaults, and the mean of ${PEER_RUNS} runs.`,
    ],
    tables: [
      { head: ['held-out quality', 'people', 'LightGBM', 'DP-EBM', 'SCS', 'mean interval', 'held', 'trusted'], rows },
    ],
  };
};
