import { expect, test } from 'vitest';
import { DATE_ORIGIN, range } from '@scs/protocol/plan';
import { priceFactorOf } from '@scs/protocol/sql';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import type { Predictor } from '../formats/predictor.ts';
import { planRows } from '../plan-rows.ts';
import { loadPostgres } from '../postgres/postgres.ts';
import { expressionSql } from '../testing/as-sql.ts';
import { planFit } from './plan-fit.ts';
import { predictorColumns } from './predictor-columns.ts';

const TABLE = `table: bank.loan
rows: one-per-subject
columns:
  amount: { type: decimal, places: 2, range: [500, 40000] }
  term: [36, 60]
  repaid: ['Yes', 'No']
  region: [${range(40)
    .map((i) => `r${i}`)
    .join(', ')}]
  job: text
  contract: key
  income: integer
  opened: { type: date, finest: week }
  seen: { type: timestamp, finest: month }
  branch: { values: [a, b, c, d], finest: 2 }
  late: boolean`;
const catalogue = withTableFile(TABLE, 'bank.yaml', 'CatalogueInvalid');
const postgres = await loadPostgres();

const planned = (list: string, label: string) =>
  planFit({ text: `SELECT ${list} FROM loan`, name: 'It' }, { kind: 'predictor', label }, catalogue, postgres);
const amounts = (count: number): string =>
  `subject, late, ${range(count)
    .map((i) => `amount + ${i} AS a${i}`)
    .join()}`;

test('SELECT * takes each column as it is, and says what it assumes or leaves out', () => {
  const { columns, warnings, plan } = planned('*', 'late');
  expect(Object.fromEntries(columns.map((column) => [column.name, column]))).toMatchObject({
    amount: { type: 'number', low: '500', high: '40000', step: '0.01' },
    repaid: { type: 'text' },
    income: { type: 'number', step: '1' },
    opened: { type: 'date', step: '7' },
  });
  expect(warnings).toMatchObject([
    { code: 'column-unused', about: { columns: ['contract'] } },
    { code: 'range-assumed', about: { columns: ['income'] } },
    { code: 'column-unused', about: { columns: ['job'] } },
    { code: 'column-unused', about: { columns: ['branch'] } },
  ]);
  expect(JSON.stringify(plan)).not.toContain('job');
});

test.each([
  ['late', ['false', 'true']],
  ['repaid', ['No', 'Yes']],
  ['term', ['36', '60']],
  ['amount', undefined],
])('the label %s has the classes %j', (label, classes) =>
  expect(planned('*', label).columns.at(-1)!.values).toEqual(classes),
);

test('the days since a date are cut no finer than that date', () =>
  expect(planned("subject, late, DATE '2025-02-01' - opened AS days", 'late').columns[0]!.step).toBe('7'));

test.each([
  ['seen::date', 'true'],
  ['opened + 30', 'true'],
  ['opened', "opened >= '2024-12-05'"],
  ['opened', "opened < '2025-01-16'"],
  ['opened', "opened BETWEEN '2024-12-01' AND '2024-12-31'"],
  ['opened', "opened BETWEEN '2025-01-03' AND '2099-12-31'"],
])('a model may be scored with any cuts of %s, where %s', (value, condition) => {
  const text = `SELECT subject, late, ${value} AS d FROM loan WHERE ${condition}`;
  const { columns } = planFit({ text, name: 'It' }, { kind: 'predictor', label: 'late' }, catalogue, postgres);
  const { low, high, step } = columns[0]!;
  const isCut = (day: number): boolean => day <= Number(high) && (day - Number(low)) % Number(step) === 0;
  const cuts = range(64).flatMap((i) => (isCut(i - 32) ? DATE_ORIGIN + i - 32 : []));
  expect(cuts.length).toBeGreaterThan(1);
  const effects = range(cuts.length + 1).map((bin) => [bin]);
  const model: Predictor = {
    kind: 'predictor',
    label: 'late',
    intercept: [0],
    columns: [{ column: 'd', type: 'date', cuts, effects, missing: [0] }],
  };
  const scoring = `SELECT subject, (score(m) > 1)::int AS chosen FROM (${text}) people`;
  const rows = planRows({ text: scoring, name: 'It', models: new Map([['m', model]]) }, catalogue, postgres);
  expect(() => rows.plan([rows.columns[0]!.expression])).not.toThrow();
});

test('the most columns make a plan that the masters accept', () =>
  expect(priceFactorOf(planned(amounts(39), 'late').plan)).toBeLessThan(5));

test.each([
  ['at most 39 columns beside its label, and this has 40', amounts(40), 'late'],
  ['at most 32 listed classes', '*', 'region'],
  ['at most 32 listed classes', '*', 'job'],
  ['A label is a boolean, a text or a number', '*', 'opened'],
  ['cut each other', 'subject, late, opened, extract(month FROM opened) AS m', 'late'],
  ['tell single days apart', 'subject, late, extract(dow FROM opened) AS d', 'late'],
  ['Select at least one', 'subject, job, late', 'late'],
])('it refuses: %s', (message, list, label) => expect(() => planned(list, label)).toThrow(message));

/** Encodes the column `x` of a table that has it beside the label `y`. `z` keeps the statement valid without `x`. */
const encodedAs = (x: string, { where = 'true', y = 'boolean', value = 'x' } = {}) => {
  const text = `table: bank.one\nrows: one-per-subject\ncolumns:\n  x: ${x}\n  y: ${y}\n  z: boolean`;
  const source = { text: `SELECT subject, ${value} AS x, z, y FROM one WHERE ${where}`, name: 'It' };
  const rows = planRows(source, withTableFile(text, 'one.yaml', 'CatalogueInvalid'), postgres);
  return { rows, ...predictorColumns(rows, 'y') };
};
const names = (count: number): string =>
  `[${range(count)
    .map((i) => `v${i}`)
    .join(', ')}]`;
const DECIMAL = '{ type: decimal, places: 2 }';

// Dates count in days from 2025-01-01, which is a Wednesday.
test.each([
  ['integer', 'true', 'number -450000000 450000000 1', 'from -450,000,000 to 450,000,000'],
  ['integer', 'x >= 5', 'number 5 900000005 1', 'from 5 to 900,000,005'],
  ['integer', 'x <= 5', 'number -899999995 5 1', 'from -899,999,995 to 5'],
  [DECIMAL, 'true', 'number -450000 450000 0.01', 'from -450,000 to 450,000'],
  [DECIMAL, 'x BETWEEN 0.29 AND 7', 'number 0.29 7 0.01', undefined],
  ['integer', 'x BETWEEN 15 AND 1000000012', 'number 15 1000000012 1', undefined],
  ['integer', 'x BETWEEN 15 AND 1000000013', 'number 10 1000000013 10', undefined],
  ['date', 'true', 'date -45656 27393 1', undefined],
  ['date', "x BETWEEN '2024-12-30' AND '2025-01-10'", 'date -2 9 1', undefined],
  ['timestamp', "x BETWEEN '2024-12-30 12:00' AND '2025-01-10 12:00'", 'date -2 9 1', undefined],
  ['{ type: date, finest: week }', 'true', 'date -45661 27393 7', undefined],
  ['{ type: date, finest: week }', "x < '2025-01-03'", 'date -45659 27393 7', undefined],
  ['{ type: date, finest: week }', "x BETWEEN '2025-01-02' AND '2025-01-29'", 'date 1 22 7', undefined],
  ['{ type: date, finest: week }', "x BETWEEN '2025-01-02' AND '2025-01-28'", 'date 1 15 7', undefined],
])('%s where %s has the scale %s', (x, where, scale, assumed) => {
  const { encoded, notes } = encodedAs(x, { where });
  const { type, low, high, step } = encoded[0]!.description;
  expect([type, low, high, step].join(' ')).toBe(scale);
  expect(notes.map(({ text }) => text)).toEqual(assumed ? [expect.stringContaining(`: x ${assumed}.`)] : []);
});

test.each([
  ['{ type: decimal, places: 1, range: [-1, 2] }', ['NULL::numeric', '-5', '-1', '0', '2', '9'], [0, 1, 1, 11, 31, 31]],
  ['{ type: integer, range: [15, 2000000000] }', ['NULL::bigint', '15', '19', '20', '95'], [0, 1, 1, 2, 9]],
  ['boolean', ['NULL', 'false', 'true'], [0, 1, 2]],
  ['[tea, ice]', ['NULL', "'tea'", "'ice'", "'milk'"], [0, 1, 2, 0]],
])('a row has the place of its value in %s', (x, values, places) => {
  const { rows, encoded } = encodedAs(x);
  const place = expressionSql(encoded[0]!.integers[0]!, rows.relation.facts);
  const name = expressionSql(rows.columns[0]!.expression, rows.relation.facts);
  const found = postgres.query(`SELECT coalesce(${place}, 0) FROM (VALUES (${values.join('), (')})) t(${name})`);
  expect(found.rows.flat().map(Number)).toEqual(places);
});

test.each([
  ['text', {}, 'is free text'],
  [names(1_000), {}, undefined],
  ['{ values: [a, b, c, d], finest: 2 }', {}, 'sets of at least 2 values'],
  ['[a, b]', { where: "x = 'a'" }, 'has one value for everybody'],
  ['[a, b]', { where: "x = 'a' OR x IS NULL" }, undefined],
  ['timestamp', { value: "x - timestamp '2025-01-01'" }, 'is an interval'],
])('a column is left out with its reason (%#)', (x, options, reason) => {
  const { encoded, notes } = encodedAs(x, options);
  expect(encoded.map(({ description }) => description.name)).toEqual(reason ? ['z', 'y'] : ['x', 'z', 'y']);
  expect(notes.map(({ text }) => text)).toEqual(reason ? [expect.stringContaining(reason)] : []);
});

test.each([
  ['boolean', { type: 'boolean', values: ['false', 'true'] }],
  ['[2, 10]', { type: 'text', values: ['2', '10'] }],
  ['[1, 2, 3]', { type: 'number', low: '1', high: '3', step: '1' }],
  [names(32), { type: 'text', values: expect.arrayContaining(['v31']) }],
])('a label is described by its classes or its scale (%#)', (y, description) =>
  expect(encodedAs('boolean', { y }).encoded.at(-1)!.description).toEqual({ name: 'y', ...description }),
);

test.each([
  [names(33), 'true', 'SqlTooManyCells'],
  ['text', 'true', 'SqlCellsUnknown'],
  ['date', 'true', 'SqlUnsupported'],
  ['boolean', 'y', 'SqlInvalid'],
])('a label is refused with its code (%#)', (y, where, code) =>
  expect(() => encodedAs('boolean', { y, where })).toThrow(expect.objectContaining({ code })),
);

test.each([
  [18, '[a, b]', names(32), undefined],
  [19, '[a, b]', names(32), 'A predictor of 32 classes reads at most 19 columns'],
  [39, '[a, b]', 'boolean', 'A predictor reads at most 39 columns'],
  [4, names(999), names(2), undefined],
  [4, names(999), names(3), 'at most 4000 values together, and these list 4001'],
])('the limits of columns and listed values (%#)', (count, x, y, reason) => {
  // `z` is one more column, and lists two values.
  const value = [...range(count - 1).map((i) => `x AS x${i}`), 'x'].join(', ');
  const encode = () => encodedAs(x, { y, value });
  if (reason)
    expect(encode).toThrow(expect.objectContaining({ code: 'SqlTooLarge', reason: expect.stringContaining(reason) }));
  else expect(encode().encoded).toHaveLength(count + 2);
});

test.each([
  ['subject, late, opened, extract(month FROM opened) AS m', 'SqlTooFine'],
  ['subject, late, extract(dow FROM opened) AS d', 'SqlTooFine'],
  ['subject, job, late', 'SqlInvalid'],
])('the columns %s are refused as %s', (list, code) =>
  expect(() => planned(list, 'late')).toThrow(expect.objectContaining({ code })),
);

test('a count needs no note about its range, and a sum does', () => {
  const sales = withTableFile('table: sale\ncolumns: { n: integer, paid: boolean }', 'sale.yaml', 'CatalogueInvalid');
  const text = 'SELECT subject, count(*) AS visits, sum(n) AS total, bool_or(paid) AS y FROM sale GROUP BY subject';
  const { notes } = predictorColumns(planRows({ text, name: 'It' }, sales, postgres), 'y');
  expect(notes).toMatchObject([{ code: 'range-assumed', about: { columns: ['total'] } }]);
});
