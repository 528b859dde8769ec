/**
 * Measures intervals where noise hides a few heavy people, in a table without a row limit.
 *
 *   node tools/bench/sql/hidden-people.ts [RUNS]
 */
import { seededUniform } from '@scs/statistics/internal/numbers/gaussian.ts';
import { snapshotOfRows } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { askedOften, labCatalogue } from '../../../test/sql/types/lab-values.ts';

interface Case {
  readonly name: string;
  readonly people: number;
  /** The values of a person's rows, from their number and a uniform draw. Most are about 1. */
  readonly values: (person: number, u: number) => number[];
  readonly statements: readonly string[];
  readonly range?: string;
}

const COUNT = 'SELECT count(*) FROM result';
const SUM = 'SELECT sum(creatinine) FROM result';
const MEAN = 'SELECT avg(creatinine) FROM result';
/** A person's first row has the age 18. The first cell of this statement has only later rows. */
const SMALL_CELL = 'SELECT count(*) FROM result WHERE age < 24 GROUP BY age ORDER BY age DESC';
const ageIn = (row: number): number => (row === 0 ? 18 : 19 + ((row - 1) % 5));

const repeated = (rows: number, value: number): number[] => Array.from({ length: rows }, () => value);

const minority = (percent: number, rows: number, times: number): Pick<Case, 'name' | 'values'> => ({
  name: `${percent} % have ${rows} rows of ${times} times the value`,
  values: (person, u) => {
    const usual = 0.7 + 0.6 * u;
    return person % 100 < percent ? repeated(rows, times * usual) : [usual];
  },
});

const paretoSamples = (index: number): Case[] =>
  [1, 2, 3, 4, 5].map((sample) => ({
    name: `Pareto index ${index}, sample ${sample}`,
    people: 3000,
    values: (_, u) => [u ** (-1 / index)],
    statements: [SUM],
  }));

const CASES: readonly Case[] = [
  { ...minority(5, 1, 30), people: 1000, statements: [SUM] },
  { ...minority(5, 30, 1), people: 500, statements: [COUNT] },
  { ...minority(5, 30, 2.3), people: 500, statements: [SUM, MEAN], range: '[0, 5]' },
  { ...minority(4, 25, 4), people: 500, statements: [SUM, MEAN], range: '[0, 6]' },
  { ...minority(1, 30, 2.3), people: 3000, statements: [SUM, MEAN], range: '[0, 5]' },
  ...paretoSamples(1.5),
  ...paretoSamples(1.2),
  {
    name: 'rows by Pareto index 1.4',
    people: 20_000,
    values: (_, u) => repeated(Math.floor(u ** (-1 / 1.4)), 1),
    statements: [SMALL_CELL],
  },
  { name: '1 to 5 rows', people: 400, values: (person, u) => repeated(1 + (person % 5), 0.5 + u), statements: [SUM] },
  {
    name: 'Pareto index 1.2, and one person holds a quarter',
    people: 3000,
    // The others are the law's quantiles, which add up to about 13,200.
    values: (person) => [person === 0 ? 4400 : (3000 / (person + 0.5)) ** (1 / 1.2)],
    statements: [SUM],
  },
];

const runs = Number(process.argv[2] ?? 100);
const percent = (share: number): string => `${Math.round(100 * share)} %`;

console.log('data | people | statement | coverage | half width');
for (const [seed, { name, people, values, statements, range = '' }] of CASES.entries()) {
  const uniform = seededUniform(seed + 1);
  const records = Array.from({ length: people }, (_, subject) =>
    values(subject, uniform()).map((value, row) => ({
      subject,
      'lab.result.creatinine': Math.round(100 * value),
      'lab.result.age': ageIn(row),
    })),
  );
  using snapshot = await snapshotOfRows(labCatalogue(), records.flat());
  for (const statement of statements) {
    const { columns } = await askedOften(statement, snapshot, runs, labCatalogue({ rows: 'many', range }));
    const { coverage, halfWidth, truth } = columns[0]!;
    console.log([name, people, statement, percent(coverage), percent(halfWidth / truth)].join(' | '));
  }
}
