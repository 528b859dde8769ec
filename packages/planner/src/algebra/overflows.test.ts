import { expect, test } from 'vitest';
import { withTableFile } from '@scs/client/internal/tables/table-file.ts';
import { collectingFaults, type KnownFault } from '../known-faults.ts';
import { planReport } from '../plan-report.ts';
import { planRows } from '../plan-rows.ts';
import { postgres, refusal } from '../testing/few-rows.ts';
import { relationsIn } from './tables-read.ts';

const limitLine = (rows: number | undefined): string => (rows ? `maxRows: ${rows}` : '');
const catalogueOf = (visits?: number, doses?: number) =>
  withTableFile(
    `table: visit
${limitLine(visits)}
columns: { day: integer, ward: [eye, ear] }
---
table: dose
joins: [visit]
${limitLine(doses)}
columns: { day: integer, ward: [eye, ear] }`,
    'tables.yaml',
    'CatalogueInvalid',
  );

const IN_A_WEEK = 'd.subject = v.subject AND d.day BETWEEN v.day AND v.day + 7';
const JOINED = `visit v JOIN dose d ON ${IN_A_WEEK}`;
const SUBQUERY = `visit v WHERE EXISTS (SELECT FROM dose d WHERE ${IN_A_WEEK})`;
const PAIRS = 131_072;

const reportOf = (from: string, visits?: number, doses?: number) => {
  const faults = new Set<KnownFault>();
  const source = { text: `SELECT count(*) FROM ${from}`, name: 'it' };
  const report = collectingFaults(faults, () => planReport(source, catalogueOf(visits, doses), postgres));
  const { relation, clipped, key } = report.statements[0]!.aggregates[0]!;
  const limits = relationsIn([relation]).flatMap(({ operator }) => (operator.op === 'product' && operator.limit) || []);
  const counted = clipped?.partials.map(({ limit }) => limit);
  return { limits, counted, effect: clipped?.effect, faults: [...faults], key };
};
const rowsOf = (from: string, visits?: number, doses?: number) => {
  const source = { text: `SELECT v.subject, count(*) FROM ${from} GROUP BY 1`, name: 'it' };
  return planRows(source, catalogueOf(visits, doses), postgres);
};

test.each([
  [2, 20, { limits: [64], counted: [64], effect: 'none', faults: [] }],
  [2, 100, { limits: [100], counted: [100], effect: 'none', faults: ['declaredMatches'] }],
  [1024, 128, { limits: [128], counted: [128], effect: 'none', faults: ['declaredMatches'] }],
  [2048, undefined, { limits: [64], counted: [64], effect: 'fewerRows', faults: [] }],
  [2049, undefined, { limits: [64], counted: [64, PAIRS], effect: 'fewerRows', faults: ['uncountedPairs'] }],
  [undefined, undefined, { limits: [64], counted: [64, PAIRS], effect: 'fewerRows', faults: ['uncountedPairs'] }],
  [undefined, 20, { limits: [64], counted: [PAIRS, 64], effect: 'fewerRows', faults: ['uncountedPairs'] }],
])('%s visits and %s doses give %j', (visits, doses, expected) => {
  expect(reportOf(JOINED, visits, doses)).toMatchObject(expected);
  expect(reportOf(SUBQUERY, visits, doses).limits).toEqual(expected.limits);
});

test('a person can lose pairs although each row has room for its few possible matches', () => {
  const wards = 'visit JOIN (SELECT subject, ward FROM dose GROUP BY 1, 2) d USING (subject)';
  expect(reportOf(wards)).toMatchObject({ limits: [3], counted: [PAIRS] });
  expect(reportOf(wards, 1000)).toMatchObject({ limits: [3], counted: undefined });
});

test('the few groups of a listed column leave room for all pairs', () =>
  expect(reportOf('(SELECT subject, ward FROM visit GROUP BY 1, 2) v JOIN dose USING (subject)').counted).toEqual([
    64,
  ]));

test.each([
  [2, 129, 'dose(events => 128)'],
  [2000, 100, 'dose(events => 65)'],
  [5000, 30, 'dose(events => 26)'],
])('%d visits and %d doses are refused, and %s works', (visits, doses, chosen) => {
  for (const from of [JOINED, SUBQUERY, JOINED.replace('JOIN', 'LEFT JOIN')]) {
    expect(() => reportOf(from, visits, doses)).toThrow(refusal('SqlTooLarge', chosen));
    expect(() => rowsOf(from, visits, doses)).toThrow(refusal('SqlTooLarge', chosen));
    expect(reportOf(from.replace('dose', chosen), visits, doses).faults).toEqual([]);
    expect(rowsOf(from.replace('dose', chosen), visits, doses).warnings).toEqual([]);
  }
  expect(reportOf(`${JOINED} AND d.ward = v.ward`, visits, doses).effect).toBe('fewerRows');
  const grouped = JOINED.replace('dose', '(SELECT subject, min(day) AS day FROM dose GROUP BY 1)');
  expect(reportOf(grouped, visits, doses).limits).toEqual([]);
});

test('an inner join fits with its smaller table last', () => {
  expect(() => reportOf(JOINED, 2, 500)).toThrow(refusal('SqlTooLarge', 'In an inner join, name dose first'));
  expect(reportOf(`dose d JOIN visit v ON ${IN_A_WEEK}`, 2, 500).effect).toBe('none');
  expect(() => rowsOf(JOINED, 2, 500)).toThrow(refusal('SqlTooLarge', 'In an inner join, name dose first'));
  expect(rowsOf(`dose d JOIN visit v ON ${IN_A_WEEK}`, 2, 500).warnings).toEqual([]);
});

test.each([
  [JOINED, undefined, undefined],
  [JOINED, 2, undefined],
  [JOINED, undefined, 20],
  [`${JOINED} AND d.ward = v.ward`, 2, 500],
])('nothing counts lost matches in the rows of %s, with %s visits and %s doses', (from, visits, doses) => {
  expect(() => rowsOf(from, visits, doses)).toThrow(refusal('SqlTooLarge', 'dose(events => 128)'));
  const { warnings } = rowsOf(from.replace('dose', 'dose(events => 128)'), visits, doses);
  expect(warnings.map(({ code }) => code)).toEqual(visits ? [] : ['join-limit']);
});

test('rows need no warning where the tables declare that all matches fit', () =>
  expect(rowsOf(JOINED, 2, 100).warnings).toEqual([]));

test('rows are refused if the chosen matches may not fit into the pairs of a person', () =>
  expect(() => rowsOf(JOINED.replace('dose', 'dose(events => 100)'), 2000, 100)).toThrow(
    refusal('SqlTooLarge', 'dose(events => 65)'),
  ));
