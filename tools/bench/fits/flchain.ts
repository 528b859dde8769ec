/**
 * Repeats flchain, a published study of survival, in three Vaults. Its cohort table, survival
 * curves and Cox model share one year's privacy budget under the policy `study`. The fits are
 * compared with those of the Python library lifelines, which adds no noise.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import type { Estimate, FitOptions } from '@scs/client';
import type { FitNumbers } from '@scs/client/fit';
import { fileRecords, privateFolder, studyPolicy, Trial, trialFitter, type FileRecords } from '@scs/trial';
import { step } from '../../scripts/host/progress.ts';
import { publicDataSet } from '../public-data.ts';
import type { BenchReport } from '../report.ts';
import { peerFits, type PeerFit } from './peers.ts';

/** In percent of the year's privacy budget. */
const BUDGETS = { cohort: 15, curves: 15, hazards: 70 };
const COHORT = `SELECT flc_grp = 10 AS high, count(*) AS people, avg(age) AS age,
  avg((sex = 'M')::int) AS men, avg(death) AS died FROM person GROUP BY 1`;
/** In each model's columns, t is the time and e the event. */
const CURVE_COLUMNS = 'futime AS t, flc_grp = 10 AS high, death AS e';
const DAYS = [1000, 2500, 4000];
const COX_COLUMNS = "age, sex = 'M' AS male, flc_grp = 10 AS high, futime AS t, death AS e";

/** No constant of the estimator was chosen on these. */
const OTHER_STUDIES = [
  ['survival/nafld1', 'age, male = 1 AS man, futime AS t, status AS e'],
  ['survival/rotterdam', 'age, nodes > 0 AS spread, grade = 3 AS grade_3, dtime AS t, death AS e'],
  ['Ecdat/UnempDur', "age, ui = 'yes' AS insured, spell AS t, censor1 AS e"],
] as const;

/** Deals the lines to three Vaults. The caller closes the records. */
const inThreeVaults = async (file: string): Promise<FileRecords> => {
  using folder = privateFolder();
  const [header, ...lines] = (await readFile(file, 'utf8')).trim().split('\n');
  const data = ['alder', 'birch', 'cedar'].map((name) => join(folder.path, `${name}.csv`));
  for (const [i, path] of data.entries())
    await writeFile(path, [header, ...lines.filter((_, n) => n % 3 === i)].join('\n'));
  return await fileRecords({ data, subject: 'id' });
};

/** DuckDB reads the undivided file for lifelines. */
const lifelinesFit = async (file: string, kind: string, columns: string): Promise<PeerFit['numbers']> => {
  const duckdb = await DuckDBInstance.create();
  const source = `read_csv($1, auto_type_candidates = ['DOUBLE', 'VARCHAR'])`;
  const sql = `SELECT ${columns.replace('flc_grp', '"flc.grp"')} FROM ${source}`;
  const connection = await duckdb.connect();
  const result = await connection.runAndReadAll(sql, [file]);
  const rows = result.getRows().map((row) => row.map(Number));
  duckdb.closeSync();
  return (await peerFits([{ kind, rows, times: DAYS }]))[0]!.numbers;
};

interface PrivateFits {
  /** One fit for each draw of noise. */
  readonly drawn: readonly FitNumbers[];
  readonly exact: FitNumbers;
  /** The share of the year's budget, such as "15%". */
  readonly budget: string;
}

/** The report's rows for one part of the study, and the share of the budget that it takes. */
interface StudyPart {
  readonly rows: string[][];
  readonly budget: string;
}

interface ComparedNumber {
  readonly name: string;
  /** The estimate of lifelines. */
  readonly truth: Estimate;
  readonly pick: (fit: FitNumbers) => Estimate | undefined;
  /** A ratio shows an effect if its interval excludes 1. */
  readonly isRatio: boolean;
}

const privateFits = async (
  records: FileRecords,
  columns: string,
  options: FitOptions,
  runs: number,
): Promise<PrivateFits> => {
  const source = { name: 'The statement', text: `SELECT subject, ${columns} FROM person` };
  const drawn: FitNumbers[] = [];
  const { fit } = trialFitter(records, studyPolicy());
  const { withoutNoise, trial } = await fit(source, {
    ...options,
    time: 't',
    event: 'e',
    seed: 1,
    runs,
    onRun: (one) => drawn.push(one),
  });
  return { drawn, exact: withoutNoise!, budget: trial!.budget };
};

const holds = ({ low, high }: Estimate, value: number): boolean => low <= value && value <= high;
const textOf = ({ value, low, high }: Estimate): string =>
  low > 0 && high < Infinity ? `${value.toFixed(3)} (${low.toFixed(3)} to ${high.toFixed(3)})` : 'unbounded';

/** Compares one number's runs with lifelines. A missing or unbounded interval is a miss. */
const comparedRow = ({ drawn, exact }: PrivateFits, { name, truth, pick, isRatio }: ComparedNumber): string[] => {
  const estimates = drawn.map((fit) => pick(fit) ?? { value: truth.value, low: 0, high: Infinity });
  const median = (key: 'value' | 'low' | 'high'): number =>
    Float64Array.from(estimates, (one) => one[key]).toSorted()[estimates.length >> 1]!;
  const held = estimates.filter((one) => one.low > 0 && one.high < Infinity && holds(one, truth.value));
  return [
    name,
    textOf(truth),
    textOf(pick(exact)!),
    textOf({ value: median('value'), low: median('low'), high: median('high') }),
    `${drawn.filter(({ trusted }) => trusted).length} of ${estimates.length}`,
    String(held.length),
    isRatio ? String(held.filter((one) => !holds(one, 1)).length) : '',
  ];
};

const hazardRows = async (
  name: string,
  file: string,
  records: FileRecords,
  columns: string,
  runs: number,
): Promise<StudyPart> => {
  const truths = (await lifelinesFit(file, 'cox', columns))['hazard ratios']!;
  const fits = await step(`${name}: ${runs} Cox models`, () =>
    privateFits(records, columns, { kind: 'cox', budget: BUDGETS.hazards }, runs),
  );
  const rows = fits.exact.coefficients.map(({ term }, i) =>
    comparedRow(fits, {
      name: `${name}: hazard ratio of ${term}`,
      truth: truths[i]!,
      pick: (fit) => fit.coefficients[i]?.hazardRatio,
      isRatio: true,
    }),
  );
  return { rows, budget: fits.budget };
};

const curveRows = async (file: string, records: FileRecords, runs: number): Promise<StudyPart> => {
  const truths = (await lifelinesFit(file, 'survival', CURVE_COLUMNS))['curves']!;
  const fits = await privateFits(
    records,
    CURVE_COLUMNS,
    { kind: 'survival', by: 'high', budget: BUDGETS.curves },
    runs,
  );
  // lifelines lists all days of the first curve, and then those of the second.
  const points = ['false', 'true'].flatMap((high) => DAYS.map((day) => ({ high, day })));
  const rows = points.map(({ high, day }, i) =>
    comparedRow(fits, {
      name: `flchain: survival at day ${day}, high ${high}`,
      truth: truths[i]!,
      pick: ({ curves }) => curves.find(({ group }) => group === high)?.points.find(({ time }) => time === day),
      isRatio: false,
    }),
  );
  return { rows, budget: fits.budget };
};

/** Rounds down. The 1e-9 keeps a rounding error from turning 29 % into 28 %. */
const percent = (share: number): string => `${Math.floor(100 * share + 1e-9)} %`;

const cohortRows = async (records: FileRecords, runs: number): Promise<StudyPart> => {
  const source = { name: 'The cohort', text: COHORT };
  const { tables, trial } = await new Trial(records, studyPolicy()).ask(source, {
    budget: BUDGETS.cohort,
    runs,
    seed: 1,
  });
  const { result } = tables[0]!;
  const rows: string[][] = [];
  for (const [high, ...numbers] of result.rows)
    for (const [i, number] of numbers.entries())
      rows.push([
        `${result.columns[i + 1]!.name}, high ${high!.text === 't'}`,
        number.trial?.truth?.toPrecision(4) ?? '',
        number.trial?.typicalError?.toPrecision(2) ?? '',
        percent(number.trial?.coverage ?? 0),
      ]);
  return { rows, budget: trial!.budget };
};

export const flchain = async (runs: number, otherStudies: number): Promise<BenchReport> => {
  const file = await publicDataSet('survival/flchain');
  using records = await inThreeVaults(file);
  const cohort = await step("flchain: the cohort's table", () => cohortRows(records, runs));
  const curves = await step('flchain: survival curves', () => curveRows(file, records, runs));
  const hazards = await hazardRows('flchain', file, records, COX_COLUMNS, runs);
  const others: string[][] = [];
  for (const [name, columns] of OTHER_STUDIES.slice(0, otherStudies)) {
    const path = await publicDataSet(name);
    using otherRecords = await inThreeVaults(path);
    const { rows } = await hazardRows(name.split('/')[1]!, path, otherRecords, columns, Math.ceil(runs / 5));
    others.push(...rows);
  }
  return {
    name: 'flchain',
    work: [
      `flchain has 7,874 people of Olmsted County (Dispenzieri and others 2012). "High" is the top tenth of free light chains. A trial deals the people to three Vaults, infers all ranges, and answers ${runs} times under the policy study. The cohort's table takes ${cohort.budget} of the year, the curves ${curves.budget}, and the Cox model ${hazards.budget}.`,
      'The rule for the bounds of a Cox model was chosen after runs on flchain and on made-up data. Nothing was tuned on the other three data sets, which get the same budget. All runs have the same people, so they test the noise and not sampling. A missing or unbounded interval is a miss.',
    ],
    tables: [
      {
        head: [
          'number',
          'lifelines',
          'without noise',
          'medians of the runs',
          'trusted',
          "hold lifelines' value",
          'and exclude 1',
        ],
        rows: [...hazards.rows, ...curves.rows, ...others],
      },
      { head: ["flchain's cohort", 'plain SQL', 'typical error', 'coverage'], rows: cohort.rows },
    ],
  };
};
