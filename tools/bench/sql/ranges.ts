/**
 * Prints coverage and half width of means and deviations of lab values (docs/design/intervals.md, "Declared ranges").
 */
import { askedOften, labCatalogue, labSnapshot } from '../../../test/sql/types/lab-values.ts';

const DRAWS = Number(process.argv[2] ?? 100);
const BOTH = 'SELECT avg(creatinine), stddev(creatinine) FROM result';
const PER_PERSON = '(SELECT avg(creatinine) AS creatinine FROM result GROUP BY subject) people';
const CASES = [
  { name: 'one row, 0 to 12', sql: BOTH },
  { name: 'one row, 0 to 100', sql: BOTH, range: '[0, 100]' },
  { name: 'one row, no range', sql: BOTH, range: '' },
  { name: 'one row, limited to 3', sql: BOTH.replaceAll('creatinine', 'least(creatinine, 3)') },
  { name: 'one row, age', sql: BOTH.replaceAll('creatinine', 'age') },
  { name: 'up to 5 rows, 0 to 12', sql: BOTH, rows: 'many' },
  { name: "each person's mean of them", sql: BOTH.replace('result', PER_PERSON), rows: 'many' },
];

for (const people of [2000, 10_000, 100_000]) {
  using single = await labSnapshot(people);
  using several = await labSnapshot(people, 5);
  for (const { name, sql, ...table } of CASES) {
    const { columns } = await askedOften(sql, table.rows ? several : single, DRAWS, labCatalogue(table));
    const figures = columns.map(
      ({ truth, halfWidth, coverage }) =>
        `${truth.toFixed(3)} ±${halfWidth.toPrecision(2)}, ${Math.round(100 * coverage)} %`,
    );
    process.stdout.write(`| ${people} | ${name} | ${figures.join(' | ')} |\n`);
  }
}
