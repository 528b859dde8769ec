/** Cells as files have them, and what an import makes of them. */
import { DuckDBInstance } from '@duckdb/node-api';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { quoteLiteral } from '@scs/protocol/core';
import { cellReader } from '../cells.ts';
import { INSTANT_TYPE, type ImportField } from '../fields.ts';
import { normalizeName, SPACES } from '../spelling.ts';
import { normalizeNameSql } from './name-sql.ts';
import { sqlOn } from './database/sql.ts';
import { cellOf, readField } from './columns.ts';
import { plainValueSql } from './cells/plain-cells.ts';

const instance = await DuckDBInstance.create();
const sql = sqlOn(await instance.connect(), 'memory');
afterAll(() => instance.closeSync());

type How = Pick<ImportField, 'kind'> & Partial<ImportField>;
const fieldOf = (how: How): ImportField => ({ name: 'x', from: 'x', markers: [], ...how });
const select = async (value: string, type: string, cells: readonly string[]) => {
  const from = `(SELECT unnest([${cells.map(quoteLiteral).join(', ')}])::${type} AS ${cellOf('x')})`;
  return (await sql.rows(`SELECT ${value} AS found FROM ${from}`)).map((row) => row['found']);
};
const bySql = (how: How, type: string, cells: readonly string[]) => {
  const { value, checks } = readField(fieldOf(how), type);
  return select(
    `CASE ${checks.map(({ wrong, reason }) => `WHEN ${wrong} THEN '${reason}'`).join(' ')} ELSE (${value})::VARCHAR END`,
    type,
    cells,
  );
};
/** A guess knows no time zone, and no reason for a refusal. */
const expectGuessAgrees = async (how: How, type: string, cells: readonly string[]) => {
  const stored = await bySql({ ...how, timeZone: undefined }, type, cells);
  expect(cells.map(cellReader(how, type))).toEqual(
    stored.map((value) => (/\d/.test(String(value)) ? value : undefined)),
  );
};

const DAY = '2024-03-01';
const SHAPE = 'TypeInvalid';
const RANGE = 'OutOfRange';
const TEXT = 'VARCHAR';
const CENTS: How = { kind: 'integer', scale: 2 };
const ROUNDED: How = { ...CENTS, round: true };
const date = (dateFormat?: string): How => ({ kind: 'date', dateFormat, timeZone: 'America/New_York' });
const decimal = (places: number, more: Partial<How> = {}): How => ({
  kind: 'integer',
  places,
  scale: places,
  round: true,
  ...more,
});
const time = (dateFormat?: string, timeZone?: string): How => ({ kind: 'timestamp', dateFormat, timeZone });
const at = (clock: string, micros = 0): string => String(Date.parse(`${DAY}T${clock}Z`) * 1000 + micros);
const BERLIN = 'Europe/Berlin';
const offsets = ['21:30:00-05:00', '01:30:00+0800', '21:30:00Z', '12:00:00+00'].map(
  (clock) => [`${DAY}T${clock}`, DAY] as const,
);
test.each<[How, string, Record<string, string>]>([
  [{ kind: 'integer' }, TEXT, { '1250.0': '1250', '+07': '7', '12.00': SHAPE, '1.000': SHAPE, $4: SHAPE }],
  [{ kind: 'integer' }, TEXT, { '1e3': '1000', '1e+05': '100000', '1.25e1': SHAPE, '4.51E+12': SHAPE, '1e+30': RANGE }],
  [CENTS, TEXT, { '1.25E+01': '1250', '-5e-02': '-5', '0E-8': '0', '1e-05': SHAPE, '1e+16': '1000000000000000000' }],
  [
    CENTS,
    TEXT,
    { '14.969999999999999': '1497', '4.990000000000000213e+00': '499', '3.3333333333333335': SHAPE, 'RM4.50': '450' },
  ],
  [
    { ...CENTS, decimal: 'comma' },
    TEXT,
    { '1,25e+03': '125000', '1.25e+03': SHAPE, 'Rp 12.500': '1250000', '4,99 zł': '499' },
  ],
  [CENTS, 'DOUBLE', { '150000000.02': '15000000002', '150000000.025': SHAPE }],
  [
    CENTS,
    TEXT,
    { '12.5': '1250', '$1,234.50': '123450', '(4.50)': '-450', '4.50-': '-450', '-$4': '-400', '.5': '50' },
  ],
  [
    CENTS,
    TEXT,
    { '12,50': SHAPE, '1.250': SHAPE, '1,250': SHAPE, '0.125': SHAPE, '4.50 CR': SHAPE, '12.5000': '1250' },
  ],
  [
    { ...CENTS, decimal: 'comma' },
    TEXT,
    { '1.234,50 €': '123450', '1 250': '125000', 'EUR -4,99': '-499', '12.50': SHAPE },
  ],
  [CENTS, 'DOUBLE', { '4.99': '499', '14.969999999999999': '1497', '0.125': SHAPE, '1e30': RANGE }],
  [CENTS, 'FLOAT', { '4.99': '499' }],
  [CENTS, 'DECIMAL(38,3)', { '12.500': '1250', '12.505': SHAPE }],
  [
    CENTS,
    TEXT,
    { '₹1,23,456.00': '12345600', 'Rs. 12,34,56,789': '12345678900', '1,23,45': SHAPE, '123,45,678': SHAPE },
  ],
  [ROUNDED, TEXT, { '3.7815': '378', '-0.125': '-13', '0.00499998': '0', '9.9950': '1000', '1.250': SHAPE }],
  [ROUNDED, 'DOUBLE', { '1.005': '101', '-1.005': '-101', '3.7849': '378', '4.99': '499' }],
  [ROUNDED, 'DECIMAL(12,9)', { '0.004999999': '0', '-12.505': '-1251' }],
  [{ kind: 'integer', round: true }, 'DOUBLE', { '2.5': '3', '-2.5': '-3', '2.4': '2' }],
  [{ ...CENTS, currency: '$' }, TEXT, { '$4.50': '450', '4.50': '450', '€4.50': 'ValueUnknown', S$4: 'ValueUnknown' }],
  [
    decimal(2),
    TEXT,
    { '1.5': '150', '1.250': '125', '-1.005': '-101', '1e-02': '1', '.5': '50', '1,250': SHAPE, '1,5': SHAPE },
  ],
  [decimal(2, { decimal: 'comma' }), TEXT, { '1,5': '150', '1.250,255': '125026', '1.5': SHAPE }],
  [decimal(2, { round: false }), TEXT, { '1.50': '150', '1.505': SHAPE }],
  [decimal(9), TEXT, { '0.1234567895': '123456790', '1234567.123456789': '1234567123456789', '10000000000': RANGE }],
  [decimal(9), 'DECIMAL(20,12)', { '0.123456789400': '123456789' }],
  [decimal(1), 'DOUBLE', { '0.30000000000000004': '3', '1.25': '13' }],
  [decimal(2), 'BIGINT', { 3: '300' }],
  [
    { kind: 'boolean' },
    TEXT,
    { True: '1', YES: '1', t: '1', '1.0': '1', f: '0', No: '0', 0: '0', 2: SHAPE, maybe: SHAPE },
  ],
  [{ kind: 'boolean' }, 'BOOLEAN', { true: '1', false: '0' }],
  [{ kind: 'boolean' }, 'DOUBLE', { '1.0': '1', '0.5': SHAPE }],
  [
    time(),
    TEXT,
    {
      [DAY]: at('00:00'),
      [`${DAY} 9:30`]: at('09:30'),
      [`${DAY}T21:30:05`]: at('21:30:05'),
      [`${DAY} 21:30:05.1234567`]: at('21:30:05', 123_456),
      [`${DAY}T21:30-05`]: at('21:30'),
    },
  ],
  [
    time(),
    TEXT,
    { [`${DAY} 24:00:00`]: SHAPE, [`${DAY} 09:30 PM`]: SHAPE, '2024-02-30 10:00:00': RANGE, '1.3.2024': SHAPE },
  ],
  [
    time(undefined, BERLIN),
    TEXT,
    Object.fromEntries(
      ['21:30:00', '20:30:00Z', '20:30 UTC', '15:30:00-05:00', '21:30:00+01', '16:00:00 -0430', '21:30:00 CET'].map(
        (clock) => [`${DAY} ${clock}`, at('21:30')],
      ),
    ),
  ],
  [
    time('%m/%d/%Y %I:%M %p'),
    TEXT,
    { '3/1/2024 9:30 PM': at('21:30'), '3/1/2024 12:30 PM': at('12:30'), '3/1/2024 12:30 AM': at('00:30') },
  ],
  [time('%d.%m.%Y %H:%M:%S.%f %z', BERLIN), TEXT, { '1.3.2024 15:30:05.25 -0500': at('21:30:05.25') }],
  // Berlin's summer time begins between this clock's reading and the instant that it means.
  [time(undefined, BERLIN), TEXT, { '2024-03-30T21:30:00-05:00': String(Date.parse('2024-03-31T04:30Z') * 1000) }],
  [time('excel'), TEXT, { '45352.8958333333': at('21:30') }],
  [time('unix-seconds', BERLIN), 'BIGINT', { 1709325000: at('21:30'), 1709325000000: RANGE }],
  [time(undefined, BERLIN), INSTANT_TYPE, { [`${DAY}T20:30:00Z`]: at('21:30') }],
  [time(undefined, BERLIN), 'TIMESTAMP_NS', { [`${DAY} 21:30:00`]: at('21:30') }],
  [{ kind: 'integer' }, 'BOOLEAN', { true: '1', false: '0' }],
  [
    date(),
    TEXT,
    { [`${DAY} 23:59:59.5 -0500`]: DAY, '0024-03-01': RANGE, '2024-02-30': RANGE, '1/3/2024': SHAPE, infinity: SHAPE },
  ],
  [date('%Y-%m-%dT%H:%M:%S%z'), TEXT, Object.fromEntries(offsets)],
  [date('%Y-%m-%d %H:%M -0500'), TEXT, { [`${DAY} 23:30 -0400`]: DAY }],
  [
    date(),
    TEXT,
    Object.fromEntries([' UTC', 'Z', '.123456+00', '+00:00'].map((end) => [`2024-03-02 02:30:00${end}`, DAY])),
  ],
  [date(), TEXT, { '2024-03-02 02:30:00': '2024-03-02', '2024-03-02T02:30+00:30': '2024-03-02' }],
  [{ kind: 'date' }, TEXT, { '2024-03-02T02:30:00Z': '2024-03-02' }],
  [date('%m/%d/%Y %I:%M %p %Z'), TEXT, { '03/02/2024 12:30 AM UTC': DAY, '03/02/2024 12:30 PM GMT': '2024-03-02' }],
  [date('%Y%m%dT%H%M%SZ'), TEXT, { '20240302T023000Z': DAY }],
  [date('%d.%m.%Y'), TEXT, { '1.3.2024': DAY, '1.3.24': RANGE, '31.02.2024': RANGE }],
  [{ ...date('%d%b%y'), latestYear: 2026 }, TEXT, { '01MAR24': DAY, '01MAR26': '2026-03-01', '01MAR27': '1927-03-01' }],
  [{ ...date('%d%b%y'), latestYear: 2080 }, TEXT, { '01MAR80': '2080-03-01', '01MAR81': '1981-03-01' }],
  [decimal(1, { currency: '%' }), TEXT, { '12%': '120', '-0.5 %': '-5', $4: SHAPE }],
  [date('%B %d, %Y'), TEXT, { 'March 1, 2024': DAY }],
  [date('%d-%b-%y %I:%M %p'), TEXT, { '01-MAR-24 11:30 PM': DAY }],
  [date(), 'INTEGER', { 20240301: DAY, 2024111: SHAPE, 17000: SHAPE }],
  [date('excel'), TEXT, { '45352.99': DAY }],
  [date('unix-days'), 'INTEGER', { 19783: DAY }],
  [date('unix-seconds'), 'BIGINT', { 1709346600: DAY, 1709346600000: RANGE }],
  [date(), INSTANT_TYPE, { '2024-03-02T02:30:00Z': DAY }],
  [date('%d.%m.%Y'), 'TIMESTAMP_NS', { [`${DAY} 23:59:59`]: DAY }],
  [{ kind: 'name' }, 'DECIMAL(38,2)', { '450.00': '450', '4.50': SHAPE }],
  [{ kind: 'name' }, 'DOUBLE', { '45.0': '45', '1.5': SHAPE, '9007199254740993': SHAPE }],
  [{ kind: 'name' }, TEXT, { '0045': '0045', '4.51E+12': SHAPE, '1.2345678901234568e+17': SHAPE, 'a+b@c': 'a+b@c' }],
  [{ kind: 'string', values: [{ from: '17', to: 'tea' }] }, 'DOUBLE', { '17.0': 'tea', 18: 'ValueUnknown' }],
  [{ kind: 'string', values: [{ from: 'true', to: 'tea' }] }, 'BOOLEAN', { true: 'tea' }],
])('%j from %s', async (how, type, cells) => {
  expect(await bySql(how, type, Object.keys(cells))).toEqual(Object.values(cells));
  if (how.kind === 'integer' || how.kind === 'date') await expectGuessAgrees(how, type, Object.keys(cells));
});

const texts = (parts: readonly string[]): Promise<string[]> =>
  fc.sample(fc.string({ unit: fc.constantFrom(...parts), minLength: 1, maxLength: 6 }), { seed: 1, numRuns: 2000 });
test.each<How>([
  { kind: 'integer' },
  CENTS,
  { ...CENTS, decimal: 'comma' },
  { ...ROUNDED, currency: '$' },
  decimal(2),
  decimal(9),
])('both read made-up amounts alike: %j', async (how) => {
  const cells = await texts(['1', '0', '250', '.', ',', '-', '$', ' ', '(', ')', 'e', 'E+', '9999999']);
  await expectGuessAgrees(how, TEXT, cells);
});
const NUMBERS = await texts(['1', '0', '250', '.', '.', ',', '-', '+', ' ', 'e', '_', '9999999']);
const DAYS = ['2024', '2023', '0024', '9999'].flatMap((year) =>
  ['02-29', '02-30', '2-1', '13-01', '00-00', '12-31', '12-31 10:00'].map((day) => `${year}-${day}`),
);
test.each<[How, readonly string[]]>([
  [{ kind: 'integer' }, NUMBERS],
  [{ ...CENTS, currency: '$' }, NUMBERS],
  [{ kind: 'integer', scale: 1, round: true }, NUMBERS],
  [decimal(3), NUMBERS],
  [{ kind: 'boolean' }, ['true', 'false', 'True', 'False', '1', '0', '2']],
  [date(), DAYS],
])('a plain cell has the value that all checks would give it: %j', async (how, cells) => {
  const plain = await select(`(${plainValueSql(fieldOf(how), TEXT)})::VARCHAR`, TEXT, cells);
  const plainCells = cells.filter((_, i) => plain[i] !== null);
  expect(plainCells.length).toBeGreaterThan(3);
  expect(plain.filter((value) => value !== null)).toEqual(await bySql(how, TEXT, plainCells));
});
test('both tidy texts alike, and once is enough', async () => {
  const cells = await texts([...SPACES.split(''), '="', '="', '"', '"', 'e', 'e', '\u0301', 'é']);
  expect(await select(normalizeNameSql(cellOf('x')), TEXT, cells)).toEqual(cells.map(normalizeName));
  expect(cells.map(normalizeName).map(normalizeName)).toEqual(cells.map(normalizeName));
});

test.each([undefined, '%Y-%m-%dT%H:%M:%S%z'])(
  "a table file's date in %s has the day of its timestamp",
  async (format) => {
    const cells = offsets.map(([cell]) => cell);
    const how: How = { ...date(format), timeZone: BERLIN, of: { name: 't.x', type: 'date', field: 'x' } };
    const days = ['2024-03-02', '2024-02-29', DAY, DAY];
    expect(await bySql(how, TEXT, cells)).toEqual(days);
    const stamps = await bySql(time(format, BERLIN), TEXT, cells);
    expect(stamps.map((micros) => new Date(Number(micros) / 1000).toISOString().slice(0, 10))).toEqual(days);
  },
);
