/**
 * Measures answers with and without the row limit that inference proposes, on made-up people.
 *
 *   node tools/bench/sql/row-limits.ts [RUNS] [PATTERN] [none,own,other]
 *
 * PATTERN selects cases by name. The limit on a person's rows is none, the one proposed for the
 * table itself, or the one proposed for another sample of half as many people.
 */
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { quantilesOf } from '@scs/statistics/internal/answer/clipping/restored-sum.ts';
import { seededNormal, seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { fileRecords, productionPolicy, studyPolicy, type FileRecords } from '@scs/trial';
import { compared, coverageOf, holds, type Compared } from '../../../test/sql/coverage.ts';
import { redraws, type Redraw } from './redraws.ts';

interface Case {
  readonly people: number;
  /** A person's rows, from their number, a uniform draw and a normal one. */
  readonly rows: (person: number, u: number, z: number) => number;
  readonly sql?: string;
  readonly vaults?: number;
  readonly isStudy?: boolean;
}

const COUNT = 'SELECT count(*) FROM visit';
const BY_WARD = 'SELECT ward, count(*) FROM visit GROUP BY 1';
const frequent: Case['rows'] = (person) => (person % 100 === 0 ? 15 : 1 + Number(person % 8 === 0));
const lognormal =
  (median: number, spread: number): Case['rows'] =>
  (_person, _u, z) =>
    Math.ceil(median * Math.exp(spread * z));
const geometric: Case['rows'] = (_, u) => Math.ceil(-2.5 * Math.log(u));

const CASES: Readonly<Record<string, Case>> = {
  'heavy: 1 % have 15 rows': { people: 5000, rows: frequent },
  'heavy: the same, by ward': { people: 5000, rows: frequent, sql: BY_WARD },
  'heavy: 40 have 150 rows, by ward': {
    people: 5040,
    rows: (person) => (person % 126 === 0 ? 150 : 1 + (person % 5)),
    sql: BY_WARD,
  },
  'heavy: Pareto index 1.3': { people: 5000, rows: (_, u) => Math.floor(u ** (-1 / 1.3)) },
  'ordinary: 500 people, study': { people: 500, rows: lognormal(20, 0.6), vaults: 3, isStudy: true },
  'ordinary: geometric': { people: 5000, rows: geometric, vaults: 2 },
  'ordinary: geometric, by ward': { people: 5000, rows: geometric, vaults: 2, sql: BY_WARD },
  'ordinary: lognormal, by ward': { people: 5000, rows: lognormal(3, 0.8), vaults: 2, sql: BY_WARD },
  'mean: 800 people, 1 to 3 rows': {
    people: 800,
    rows: (person) => 1 + (person % 3),
    vaults: 2,
    sql: 'SELECT avg(cost) FROM visit',
  },
  'difference of two means': {
    people: 5000,
    rows: geometric,
    isStudy: true,
    sql: 'SELECT avg(cost) FILTER (WHERE cost > 100) - avg(cost) FILTER (WHERE cost <= 100) FROM visit',
  },
  'difference of two counts': {
    people: 5000,
    rows: lognormal(3, 0.8),
    sql: 'SELECT count(*) FILTER (WHERE cost > 80) - count(*) FILTER (WHERE cost <= 80) FROM visit',
  },
};
const WARDS = ['heart', 'eye', 'lung', 'skin'];

/** Writes the visits of each Vault into a folder, and returns these folders. */
const writeSample = (folder: string, { people, rows, vaults = 1 }: Case, seed: number): string[] => {
  const uniform = seededUniform(seed);
  const normal = seededNormal(-seed);
  return Array.from({ length: vaults }, (_, vault) => {
    const lines = ['subject,ward,cost'];
    for (let person = vault + 1; person <= people; person += vaults)
      for (let row = rows(person, uniform(), normal()); row > 0; row--)
        lines.push(`${person},${WARDS[person % 4]},${Math.round(100 * Math.exp(0.4 * normal()))}`);
    const site = join(folder, `site-${seed}-${vault}`);
    mkdirSync(site);
    writeFileSync(join(site, 'visit.csv'), lines.join('\n'));
    return site;
  });
};

const percent = (share: number): string => (100 * share).toFixed(1);
const isWarned = ({ answer }: Redraw): boolean =>
  answer.tables[0]!.notes.some(({ code }) => code === 'bound-far-below-limit');

const median = (numbers: readonly number[]): number => quantilesOf(numbers, Number)(0.5);

/** Compares the estimates of the clipped values with the truth under the same bounds. */
const comparedWhenClipped = ({ result, clipped }: Redraw): Compared[] => {
  const rows = result.rows.map((row) => row.map((value) => value.clipped ?? value));
  return compared({ ...result, rows }, clipped);
};

const figuresOf = (draws: readonly Redraw[]): string[] => {
  const numbers = draws.flatMap((draw) =>
    compared(draw.result, draw.truth).map((one) => ({ ...one, isWarned: isWarned(draw) })),
  );
  const errors = numbers.map(({ value, truth }) => Math.abs(value / truth - 1));
  const shares = {
    coverage: coverageOf(numbers),
    warned: draws.filter(isWarned).length / draws.length,
    coveredOrWarned: numbers.filter((one) => one.isWarned || holds(one)).length / numbers.length,
    medianError: median(errors),
    rootMeanSquareError: Math.hypot(...errors) / Math.sqrt(errors.length),
    halfWidth: median(numbers.map(({ low, high, truth }) => (high - low) / 2 / Math.abs(truth))),
    clippedCoverage: coverageOf(draws.flatMap(comparedWhenClipped)),
  };
  return Object.values(shares).map(percent);
};

const proposedLimit = ({ catalogue }: FileRecords): number | undefined =>
  catalogue.domains.find((domain) => domain.maxRows)?.maxRows;

/** Replaces the proposed limit by `maxRows`, or removes it. */
const withRowLimit = (records: FileRecords, maxRows: number | undefined): FileRecords => {
  const domains = records.catalogue.domains.map(({ maxRows: proposed, ...domain }) =>
    proposed && maxRows ? { ...domain, maxRows } : domain,
  );
  return { ...records, catalogue: { ...records.catalogue, domains } };
};

const [runs = '200', pattern = '', kinds = 'none,own,other'] = process.argv.slice(2);
console.log(
  'case | maxRows | answers | coverage | warned | either | median error | typical error | half width | clipped coverage',
);
for (const [name, scenario] of Object.entries(CASES)) {
  if (!new RegExp(pattern).test(name)) continue;
  using folder = mkdtempDisposableSync(join(tmpdir(), 'row-limits-'));
  const halved = { ...scenario, people: scenario.people / 2 };
  using ownSample = await fileRecords({ data: writeSample(folder.path, scenario, 1) });
  using otherSample = await fileRecords({ data: writeSample(folder.path, halved, 2) });
  const limitByKind = new Map([
    ['own', proposedLimit(ownSample)],
    ['other', proposedLimit(otherSample)],
  ]);
  const limits = kinds.split(',').map((kind) => limitByKind.get(kind));
  for (const maxRows of new Set(limits)) {
    const records = withRowLimit(ownSample, maxRows);
    const policy = scenario.isStudy ? studyPolicy() : productionPolicy();
    const draws = await redraws(records, policy, scenario.sql ?? COUNT, {}, Number(runs));
    console.log([name, maxRows ?? 'none', draws.length, ...figuresOf(draws)].join(' | '));
  }
}
