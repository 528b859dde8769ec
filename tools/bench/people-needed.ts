/**
 * `node tools/bench/people-needed.ts` draws docs/guides/sample-size.svg, and prints its numbers.
 * Trials on made-up patients give the intervals of the count and the mean. Those of the regression
 * come from a fit's real rounds.
 */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as Plot from '@observablehq/plot';
import { markup, plotted, svgFile, WIDTH } from '@scs/study-report';
import { designOf, fitRows, listed, numeric, type PlainRow } from '@scs/statistics/internal/fit/testing/studies.ts';
import { seededNormal, seededUniform, Z95 } from '@scs/statistics/internal/numbers/gaussian.ts';
import { fileRecords, studyPolicy, Trial } from '@scs/trial';
import { COLOURS, legend } from '@scs/console/figures';
import { repository } from '../demo/folders.ts';

const SIZES = [500, 1000, 2000, 5000, 10_000, 20_000, 50_000];
/** The privacy budgets of one question, in percent of a year's budget. */
const BUDGETS = [1, 10, 50];
const SITES = ['alder', 'birch', 'cedar'];
const FITS = 9;
const TREATED = 0.3;
const AGE_DEVIATION = 15;
/** The coefficient of `treated` follows the intercept. */
const TREATMENT_COEFFICIENT = 1;
const COUNT_QUERY = { name: 'count', text: 'SELECT count(*) FROM patient WHERE treated' };
const MEAN_QUERY = { name: 'mean', text: 'SELECT avg(age) FROM patient WHERE age BETWEEN 18 AND 100' };
const DESIGN = designOf(
  'logistic',
  listed('treated'),
  numeric('age', 18, 100),
  listed('male'),
  listed('smoker'),
  numeric('pressure', 70, 200),
  listed('died'),
);

/** Makes rows in the order of `DESIGN`. The risk of death is logistic in treatment and age. */
const patients = (people: number): PlainRow[] => {
  const uniform = seededUniform(1);
  const normal = seededNormal(2);
  const draw = (share: number): number => Number(uniform() < share);
  return Array.from({ length: people }, () => {
    const treated = draw(TREATED);
    const age = Math.min(100, Math.max(18, Math.round(60 + AGE_DEVIATION * normal())));
    const pressure = Math.min(200, Math.max(70, 130 + 18 * normal()));
    const risk = 1 / (1 + Math.exp(1.6 - 0.4 * treated - 0.04 * (age - 60)));
    const male = draw(0.5);
    const smoker = draw(0.25);
    const died = draw(risk);
    return [treated, age, male, smoker, pressure, died];
  });
};

/** The half-widths of three confidence intervals. A budget of null means sampling error alone. */
interface Widths {
  readonly people: number;
  readonly budget: number | null;
  readonly count: number;
  readonly mean: number;
  readonly regression: number;
}

const halfWidth = (interval: { readonly low: number; readonly high: number } | undefined): number =>
  interval ? (interval.high - interval.low) / 2 : Infinity;

const medianFitWidth = async (rows: readonly PlainRow[], rho: number): Promise<number> => {
  const fits = await Promise.all(Array.from({ length: FITS }, (_, seed) => fitRows(DESIGN, rows, rho, seed)));
  const widths = fits.map(({ trusted, coefficients }) =>
    trusted ? halfWidth(coefficients[TREATMENT_COEFFICIENT]) : Infinity,
  );
  return widths.toSorted((a, b) => a - b)[(FITS - 1) / 2]!;
};

/** Deals the patients to one CSV file for each site, and returns the paths. */
const writeSites = (folder: string, rows: readonly PlainRow[]): string[] => {
  const lines = rows.map(([treated, age], id) => `p${id},${treated === 1},${age}`);
  const files = SITES.map((site) => join(folder, `${site}.csv`));
  for (const [site, file] of files.entries())
    writeFileSync(file, ['subject,treated,age', ...lines.filter((_, id) => id % SITES.length === site)].join('\n'));
  return files;
};

const samplingWidths = async (rows: readonly PlainRow[]): Promise<Widths> => {
  const people = rows.length;
  const { coefficients } = await fitRows(DESIGN, rows);
  return {
    people,
    budget: null,
    // The relative error of a binomial count, in percent.
    count: 100 * Z95 * Math.sqrt((1 - TREATED) / (TREATED * people)),
    mean: (Z95 * AGE_DEVIATION) / Math.sqrt(people),
    regression: halfWidth(coefficients[TREATMENT_COEFFICIENT]),
  };
};

const noiseWidth = async (trial: Trial, query: { name: string; text: string }, budget: number): Promise<number> => {
  const { tables } = await trial.ask(query, { budget, seed: 1 });
  const onlyCell = tables[0]!.result.rows[0]?.[0];
  return halfWidth(onlyCell?.interval);
};

const widthsFor = async (people: number): Promise<Widths[]> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-people-'));
  const rows = patients(people);
  using records = await fileRecords({ data: writeSites(folder.path, rows) });
  const trial = new Trial(records, studyPolicy());
  const { epochRho } = (await trial.quote(COUNT_QUERY)).quoteContext;
  const sampling = await samplingWidths(rows);
  const widths = [sampling];
  for (const budget of BUDGETS) {
    const countNoise = await noiseWidth(trial, COUNT_QUERY, budget);
    const meanNoise = await noiseWidth(trial, MEAN_QUERY, budget);
    // Sampling error and noise are independent, so their squares add up.
    widths.push({
      people,
      budget,
      count: Math.hypot(sampling.count, (100 * countNoise) / (TREATED * people)),
      mean: Math.hypot(sampling.mean, meanNoise),
      regression: await medianFitWidth(rows, (epochRho * budget) / 100),
    });
  }
  return widths;
};

const PANELS = [
  { field: 'count', title: 'A count', unit: 'in % of the count', ticks: [1, 2, 5, 10, 20, 50] },
  { field: 'mean', title: 'A mean', unit: 'in years of age', ticks: [0.1, 0.2, 0.5, 1, 2, 5, 10] },
  {
    field: 'regression',
    title: 'A regression',
    unit: 'in the log of an odds ratio',
    ticks: [0.05, 0.1, 0.2, 0.5, 1, 2],
  },
] as const;
const LINES = [
  ...BUDGETS.map((budget, i) => ({ budget, label: `${budget} %`, fill: COLOURS[i]!, dashes: 'none' })),
  { budget: null, label: 'no noise', fill: 'currentColor', dashes: '3 4' },
];
const PANEL = {
  width: WIDTH / PANELS.length,
  height: 330,
  marginTop: 50,
  marginLeft: 46,
  marginRight: 28,
  marginBottom: 44,
};

const panelOf = (widths: readonly Widths[], { field, title, unit, ticks }: (typeof PANELS)[number]) => {
  const bounded = widths.filter((one) => one[field] < Infinity);
  const values = [...ticks, ...bounded.map((one) => one[field])];
  return plotted({
    ...PANEL,
    grid: true,
    x: {
      type: 'log',
      ticks: [500, 5000, 50_000],
      tickFormat: ',',
      label: 'people',
      labelAnchor: 'center',
      labelArrow: 'none',
    },
    y: {
      type: 'log',
      domain: [Math.min(...values), Math.max(...values)],
      ticks,
      tickFormat: (tick) => `±${tick}`,
      tickSize: 0,
      label: null,
    },
    marks: [
      Plot.text([title], { frameAnchor: 'top-left', dy: -44, fontWeight: 600 }),
      Plot.text([unit], { frameAnchor: 'top-left', dy: -27 }),
      ...LINES.flatMap(({ budget, fill, dashes }) => {
        const points = bounded.filter((one) => one.budget === budget);
        const line = Plot.line(points, {
          x: 'people',
          y: field,
          stroke: fill,
          strokeDasharray: dashes,
          strokeWidth: budget ? 2 : 1,
        });
        return budget ? [line, Plot.dot(points, { x: 'people', y: field, fill, r: 2.5 })] : [line];
      }),
    ],
  });
};

/** Returns the SVG file: a legend, and the panels side by side below it. */
const chartOf = (widths: readonly Widths[]): string => {
  const swatches = LINES.map(({ label, fill, dashes }) => ({ label, fill, dashes }));
  const { height: legendHeight, marks } = legend("Share of a year's budget", swatches, WIDTH, 0);
  const legendPlot = plotted({ width: WIDTH, height: 2 * legendHeight, marginTop: legendHeight, marginLeft: 0, marks });
  const panels = PANELS.map(
    (panel, i) =>
      markup`<g transform="translate(${i * PANEL.width},${legendHeight})">${panelOf(widths, panel).content}</g>`,
  );
  const frame = {
    title: 'The 95 % confidence interval, with sampling error and noise',
    warnings: [],
    notes: ["Three sites under the policy study. A regression's line begins where most fits can be trusted."],
  };
  return svgFile({ height: legendHeight + PANEL.height, content: [legendPlot.content, panels] }, frame);
};

const measured: Widths[] = [];
for (const people of SIZES) {
  console.error(`Measuring ${people} people.`);
  measured.push(...(await widthsFor(people)));
}
console.table(measured);
writeFileSync(join(repository, 'docs/guides/sample-size.svg'), chartOf(measured));
