/** One answer with every optional figure, in each format. Its numbers are rounded by hand. */
import { describe, expect, test } from 'vitest';
import { noteOf, type Note, type NoteCode } from '@scs/protocol/core';
import type { ResultValue, StatementResult } from '@scs/statistics/answer';
import { TASK, withBars } from '../../testing/made-up-answers.ts';
import { asPrinted, printedOf } from '../printed.ts';
import { answerCsv } from './csv.ts';
import { answerJson, answerOf } from './json.ts';
import { taskNotes } from './notes.ts';
import type { PrintableAnswer, PrintableTask } from './printable-answer.ts';
import { faintNotes } from './ranking-notes.ts';
import { answerLines } from './text.ts';

const NOW = new Date(90_000);
const privacyLoss = { epsilon: '3.55', delta: 1e-6, vaults: 2 };
const task: PrintableTask = {
  ...TASK,
  privacyLoss,
  price: '4.5',
  join: { identifier: 'email', vaults: ['a/b', 'c/d'] },
  capped: { value: 5, interval: { low: 1, high: 9 } },
};
const bound = { sum: 'sum(cost * 100)', unit: 'EUR', divisor: 100, bound: 2500, limit: { norm: 9000, rows: 30 } };
const result: StatementResult = {
  columns: [
    { name: 'ward', type: 25, unit: undefined, noised: false, key: 0 },
    {
      name: 'cost',
      type: 1700,
      unit: 'EUR',
      noised: true,
      key: undefined,
      noiseOnly: true,
      bounds: [{ ...bound, isLimit: false, isExceeded: false, isFarBelowLimit: false }],
    },
  ],
  rows: [
    [
      { text: 'eye' },
      {
        text: '1000.4',
        interval: { low: 900.7, high: Infinity, unbiased: { low: 900.7, high: 1200.2 } },
        mostlyNoise: false,
        clipped: { text: '950.04', interval: { low: 945.09, high: 954.91 } },
        trial: { truth: 1020, typicalError: 61.5, coverage: 0.949, typicalWidth: 290 },
      },
    ],
  ],
  cells: 2,
  suppressed: [['lung']],
  scaledDown: { value: 17, interval: { low: 11, high: 23 } },
  clipped: { value: 8, interval: { low: 4, high: 12 } },
};
const answerWith = (changes: Partial<StatementResult>): PrintableAnswer => ({
  warnings: [],
  tasks: [task],
  tables: [
    {
      title: undefined,
      sql: '',
      result: { ...result, ...changes },
      groupBy: undefined,
      bounds: [],
      notes: [],
      tasks: [task],
    },
  ],
});
const answer = {
  ...answerWith({}),
  trial: {
    dummyData: true,
    runs: 40,
    budget: '10%',
    budgetPeriod: 'year' as const,
    usage: 'analytics' as const,
    vaults: 2,
    privacyLoss,
  },
};
const BOUND = 'clipped at 25 EUR in sum(cost) a person, counting at most 30 rows a person';

test('each format marks a faint row, also after it was saved', () => {
  const faint = { text: '26', interval: { low: 0, high: 46 }, mostlyNoise: true, isFaint: true };
  const columns = [result.columns[0]!, { name: 'n', type: 20, unit: undefined, noised: true, key: undefined }];
  const rows = [
    [{ text: 'eye' }, { text: '900', interval: { low: 880, high: 920 } }],
    [{ text: 'ear' }, faint],
  ];
  const shown = asPrinted(answerWith({ columns, rows: [] }), printedOf(answerWith({ columns, rows })));
  expect(answerLines(shown, NOW).slice(2, 6)).toEqual([
    'ward    n  95 %',
    'eye   900  ±20',
    'ear    26  0 to 46, faint',
    '',
  ]);
  expect(answerCsv(shown).match(/\w+$/gm)).toEqual(['faint', 'false', 'true']);
  expect(answerOf(shown, NOW).statements[0]!.rows[1]!['n']).toEqual({
    value: 26,
    low: 0,
    high: 46,
    mostlyNoise: true,
    faint: true,
  });
  expect(faintNotes(shown.tables[0]!.result)).toMatchObject([
    { severity: 'warning', text: '1 of 2 rows is faint (ear): noise hides whether anybody is in it.' },
  ]);
});

test("the CSV's mark does not hide a column of the user's that is named faint", () => {
  const columns = [
    { ...result.columns[0]!, name: 'faint' },
    { name: 'n', type: 20, unit: undefined, noised: true, key: undefined },
  ];
  const rows = [[{ text: 'yes' }, { text: '26', interval: { low: 0, high: 46 }, isFaint: true }]];
  expect(answerCsv(answerWith({ columns, rows })).match(/\bfaint\w*/g)).toEqual(['faint', 'faint_']);
});

test('each column of the CSV has its own number', () => {
  const [heads = [], fields = []] = answerCsv(answer)
    .split('\n')
    .map((line) => line.split(/,(?! )/));
  expect(fields.map((field, i) => [heads[i], field])).toEqual([
    ['ward', 'eye'],
    ['cost', '1000'],
    ['cost_low', '900'],
    ['cost_high', ''],
    ['cost_unit', 'EUR'],
    ['suppressed', 'false'],
    ['cells_suppressed', '1'],
    ['people_scaled_down', '17'],
    ['vaults_answered', '2'],
    ['vaults_total', '3'],
    ['people_clipped', '8'],
    ['matched_by', 'email'],
    ['noise_only', 'cost'],
    ['unsupplied', 'a/b:t.x a/b:t.y'],
    ['cost_truth', '1020'],
    ['cost_typical_error', '61.5'],
    ['cost_coverage', '0.949'],
    ['dummy_data', 'true'],
    ['cost_clipped', '950.0'],
    ['cost_clipped_low', '945.0'],
    ['cost_clipped_high', '955.0'],
    ['cost_bound', `"${BOUND}"`],
    ['cost_typical_width', '290'],
  ]);
});

test('one number is marked as biased in each format, also after it was saved, and its neighbour is not', () => {
  const number = { text: '23', interval: { low: 13, high: 64 } };
  const columns = result.columns.map((column) => ({ ...column, noiseOnly: false }));
  const rows = [
    [{ text: 'eye' }, { ...number, mayBeBiased: true }],
    [{ text: 'ear' }, number],
  ];
  const marked = asPrinted(answerWith({ columns }), printedOf(answerWith({ columns, rows })));
  const [heads, ...lines] = answerCsv(marked)
    .split('\n')
    .map((line) => line.split(','));
  expect(lines.map((fields) => fields[heads!.indexOf('noise_only')])).toEqual(['cost', '']);
  expect(answerOf(marked, NOW).statements[0]!.rows.map((row) => row['cost'])).toEqual([
    { value: 23, low: 13, high: 64, noiseOnly: true },
    { value: 23, low: 13, high: 64 },
  ]);
  expect(answerLines(marked, NOW).join('\n')).toMatch(/eye +23 +13 to 64, may be biased\near +23 +13 to 64\n/);
});

test('the JSON has the same numbers', () => {
  const cost = {
    value: 1000,
    low: 900,
    high: Infinity,
    noiseOnly: true,
    unbiased: { low: 900, high: 1201 },
    clipped: { value: 950, low: 945, high: 955 },
    truth: 1020,
  };
  expect(answerOf(answer, NOW)).toMatchObject({
    statements: [
      {
        columns: [
          { name: 'ward', type: 'text' },
          { name: 'cost', type: 'number', unit: 'EUR', bound: BOUND },
        ],
        rows: [{ ward: 'eye', cost }],
        intervalsCover: 'noise',
        scaledDown: { value: 17, low: 11, high: 23 },
        clipped: { value: 8, low: 4, high: 12 },
        addedBack: [],
        tasks: ['deaths'],
      },
    ],
    tasks: [
      {
        ageSeconds: 90,
        epsilon: '0.5',
        privacyLoss,
        join: task.join,
        capped: { value: 5, low: 1, high: 9 },
        provisional: false,
      },
    ],
  });
});

test('the terminal has the same numbers', () => {
  expect(answerLines(answer, NOW).slice(0, 4)).toEqual([
    'ward  cost, up to 25 EUR a person  95 %  cost (EUR)  95 %                                             truth  typical error  coverage  typical width',
    'eye                         950.0  ±5.0       1,000  at least 900, may be biased (else 900 to 1,201)  1,020           61.5      94 %            290',
    '',
    `- cost: ${BOUND}.`,
  ]);
});

test.each([
  [0.1634, '0.163'],
  [-0.04, '-0.04'],
  [-1e-17, '0'],
  [-0, '0'],
  [1.4, '1'],
])('beside a number without decimals, the truth %d is %s', (truth, text) => {
  const rows = [[{ text: 'eye' }, { text: '3', interval: { low: -20, high: 26 }, trial: { truth } }]];
  expect(answerLines({ ...answerWith({ rows }), trial: answer.trial }, NOW)[1]?.split(/ +/)).toContain(text);
});

test('the heading of a computed column names the sum that has the bound', () => {
  const [ward, cost] = result.columns;
  const bounds = [{ ...cost!.bounds![0]!, sum: 'sum(micros)', unit: undefined, divisor: 1 }];
  const inDollars = answerWith({ columns: [ward!, { ...cost!, unit: undefined, bounds, isComputed: true }] });
  expect(answerLines(inDollars, NOW)[0]).toContain('cost, up to 2,500 in sum(micros) a person');
});

test.each<[ResultValue, string]>([
  [{ text: '100', interval: { low: 80, high: 121 } }, '100|±21'],
  [{ text: '100', interval: { low: 80, high: 122 } }, '100|80 to 122'],
  [{ text: '10', interval: { low: 0, high: 30 } }, '10|0 to 30 *'],
  [{ text: '100', interval: { low: -Infinity, high: 120 } }, '100|at most 120 *'],
  [{ text: '100', interval: { low: -Infinity, high: Infinity } }, '100|unbounded *'],
  [{ text: null }, 'NULL'],
  [{ text: null, isWithheld: true }, 'withheld'],
])('%o reads %s', (value, text) => {
  const columns = [{ name: 'n', type: 20, unit: undefined, noised: true, key: undefined }];
  expect(withBars(answerLines(answerWith({ columns, rows: [[value]] }), NOW))[1]).toBe(text);
});

test.each([
  [1, '1 second'],
  [119, '119 seconds'],
  [120, '2 minutes'],
  [10_799, '2 hours'],
  [172_800, '2 days'],
])('after %i seconds, a stored result is %s old', (seconds, age) => {
  const [note] = taskNotes({ warnings: [], tables: [], tasks: [{ ...task, stored: true }] }, new Date(1000 * seconds));
  expect(note?.text).toContain(` ${age} old`);
});

describe('a brief answer', () => {
  const [table] = answerWith({ rows: [[{ text: 'eye' }, { text: '23', interval: { low: 13, high: 33 } }]] }).tables;
  const withNotes = (notes: Note[]): PrintableAnswer => ({
    warnings: [],
    tasks: [task],
    tables: [{ ...table!, sql: 'SELECT', notes }],
  });
  const briefLines = (given: PrintableAnswer): string[] => answerLines(given, NOW, { isBrief: true });

  test.each<[NoteCode[], string[]]>([
    [['both-signs', 'hidden-outliers'], []],
    [
      ['join-clipped', 'shared-key', 'preliminary-task'],
      ['join-clipped', 'shared-key', 'preliminary-task'],
    ],
    [['more-budget', 'target-missed'], ['target-missed']],
    [['more-budget'], ['For less noise, try --budget 50%.']],
    [['cells-suppressed'], ['1 of 2 cells is suppressed (lung): too few people. Group more coarsely.']],
    [['clipping-uneven'], ['clipping-uneven']],
  ])('of %j shows %j, and JSON has all', (codes, shown) => {
    const given = withNotes(codes.map((code) => noteOf(code, code)));
    expect(briefLines(given).filter((line) => line.startsWith('- '))).toEqual(shown.map((text) => `- ${text}`));
    expect(answerJson(given, NOW)).toMatchObject({
      statements: [{ notes: codes }],
      allNotes: [...codes.map((code) => ({ code, statement: 0 })), { code: 'interval-meaning' }, { code: 'task-cost' }],
    });
  });

  test.each([
    ['clipping-uneven', 'May be biased: cost, in groups'],
    ['cells-suppressed', 'Totals and ranks omit them.'],
    ['bound-far-below-limit', 'Clipping may leave out outliers.'],
  ] as const)('keeps the point of %s', (code, words) =>
    expect(briefLines(withNotes([noteOf(code, 'Long.', { columns: ['cost'] })])).join()).toContain(words),
  );

  test('ends with the cost of the Tasks that it paid for', () => {
    const tasks: PrintableTask[] = [
      { ...task, stored: false, purpose: 'bounds', price: '0.75', privacyLoss: { ...privacyLoss, epsilon: '0.4' } },
      { ...task, stored: false, task: 'costs', vaults: 2, coverage: undefined, provisional: true },
      { ...task, stored: true, purpose: 'keys' },
    ];
    expect(briefLines({ ...withNotes([]), tasks }).at(-1)).toBe(
      'task/costs was answered by 2 of 2 Vaults, 5.25 SYM in all, epsilon 0.4 + 3.55. Provisional. Clipping applies to cost. See --notes.',
    );
  });
});
