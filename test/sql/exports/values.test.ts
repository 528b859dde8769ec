/**
 * Exports that plain SQL would misread. A trial and a Vault must give the same note or refusal, and its
 * mapping must lead to the value that the export was built to have.
 */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { ownersMessage } from '@scs/ingest';
import { Mapping } from '@scs/protocol/resources';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { csv, tried } from '../../../packages/trial/src/testing/exports.ts';
import { storeForFiles } from '../../../vault/src/testing/files-for-test.ts';

const { load } = await storeForFiles();
const PEOPLE = 300;
const NOTED = /seem to repeat|current version|two forms|differ only in|Unix times|durations or times/;

const inVault = async (text: string): Promise<string> => {
  const attributes = [{ attribute: 'purchase.commodity', column: 'x' }];
  const loading = load(text, { subject: 'customer_id', attributes });
  return loading.then(({ notes }) => notes.join('\n'), ownersMessage);
};

/** Person i has one to three rows, numbered by k. */
type Cells = (i: number, k: number, isLast: boolean) => readonly unknown[];
const exported = (headings: string, cells: Cells): string => {
  const rows = [0, 1, 2].flatMap((k) =>
    Array.from({ length: PEOPLE }, (_, i) => (k <= i % 3 ? [[i + 1, ...cells(i, k, k === i % 3)]] : [])).flat(),
  );
  return csv(`customer_id,${headings}`, rows.length, (row) => rows[row - 1]!);
};
const day = (k: number): string => `2025-0${k + 1}-13`;
const night = (k: number): string => `${day(k)} 01:17:00`;

/** The records are worth 20 each, and their old versions 10. */
const repeats = (headings: string, cells: Cells, isChanged = true): Case => [
  headings,
  exported(`x,${headings}`, (i, k, isLast) => [isLast || !isChanged ? 20 : 10, ...cells(i, k, isLast)]),
  'sum(x) FROM t',
  20 * PEOPLE,
];
const durations = (written: (minutes: number) => string): Case => [
  written(65),
  csv('customer_id,x', PEOPLE, (i) => [i, written(i % 100)]),
  'sum(x) FROM t',
  3 * (4950 * 60 + 100 * 30),
];
const unix = (zeros: string): Case => [
  `1735689600${zeros}`,
  csv('customer_id,x', PEOPLE, (i) => [i, `${1_735_689_600 + 86_400 * i}${zeros}`]),
  "count(*) FROM t WHERE x < '2025-07-01'",
  180,
];

type Case = [name: string, text: string, select: string, value: number];
const CASES = [
  repeats('_airbyte_raw_id,_airbyte_extracted_at,id', (i, k) => [`r${i}-${k}`, night(k), `in_${i}`], false),
  repeats('_fivetran_start,_fivetran_active', (_, k, isLast) => [night(k), isLast]),
  durations((minutes) => `${minutes}:30`),
  unix('000000'),
];
const FURTHER_CASES = [
  repeats('order_id,_sdc_sequence', (i, k) => [9000 + i, 8 + k]),
  repeats('id,plan_id,updated_at', (i, k) => [9000 + i, k, night(k)]),
  repeats('invoice_no,version', (i, k) => [9000 + i, k]),
  repeats('beleg,stand', (i, k) => [`RE-${i}`, `13.0${k + 1}.2025 01:17`], false),
  repeats('invoice_id', (i) => [9000 + i], false),
  repeats('_loaded_at', (_, k) => [night(k)]),
  repeats('dbt_scd_id,dbt_valid_from,dbt_valid_to', (i, k, isLast) => [`h${i}-${k}`, day(k), isLast ? '' : day(k + 1)]),
  repeats('von,bis', (_, k, isLast) => [day(k), isLast ? '9999-12-31' : day(k + 1)]),
  repeats('row_key,since,live', (i, k, isLast) => [3 * i + k, day(k), isLast ? 'Y' : 'N']),
  durations((minutes) => (minutes < 60 ? `${minutes}:30` : `1:${String(minutes - 60).padStart(2, '0')}:30`)),
  durations((minutes) => `PT${minutes}M30S`),
  durations((minutes) => `${minutes < 60 ? '' : '1h '}${minutes % 60} min 30 s`),
  ...['', '000', '000000000'].map(unix),
];

test.each([...CASES, ...(LONG_RUN ? FURTHER_CASES : [])])('%s', async (_, text, select, value) => {
  const files = { 't.csv': text };
  const note = await inVault(text);
  expect(note).toMatch(NOTED);
  const advice = /the mapping (\{.*\})/.exec(note)![1]!;
  expect((await tried(files, `SELECT ${select}`)).said).toContain(advice);
  const settings = Mapping.parse({ subject: 'customer_id', ...parse(advice) });
  const followed = await tried(files, `SELECT ${select}`, { mappings: [{ file: 't.csv', settings }] });
  expect(followed).toEqual({ value, said: expect.not.stringMatching(NOTED) });
});

test('copies that are out of order must be sorted first', async () => {
  expect(await inVault(exported('x,id,synced', (i, k) => [k, i, night(3 - k)]))).toContain('sort it by synced');
});

test.each<[string, string, Cells]>([
  ['monthly payments', 'x,subscription_id,paid_on', (i, k) => [20, i, day(k)]],
  ['synced payments', 'x,subscription_id,paid_on,_fivetran_synced', (i, k) => [20, i, day(k), night(k)]],
  ['orders with ids', 'x,id,updated_at', (i, k) => [20, 3 * i + k, night(k)]],
  ["an order's lines", 'x,order_id,product_id,updated_at', (i, k) => [20, i, k, night(k)]],
  ['measurements', 'x,visit_id,taken', (i, k) => [i + k, i, night(k)]],
  ['a second id of the person', 'x,id,day', (i, k) => [i + k, i, day(k)]],
  ['observations', 'x,effective_date', (i, k) => [i + k, day(k)]],
  ['equal purchases', 'x,day', () => ['tea', day(0)]],
  ['successive contracts', 'x,contract_id,began,active', (i, k, isLast) => [20, 3 * i + k, day(k), isLast]],
  ['times of day', 'x', (i) => [`0${i % 10}:30`]],
  ['serial numbers', 'x', (i) => [1_500_000_000 + i]],
])('%s get no note', async (_, headings, cells) => {
  expect(await inVault(exported(headings, cells))).not.toMatch(NOTED);
});

const ID_FORMS: [string, (i: number) => string, (i: number) => string][] = [
  ['18 characters', (i) => `003Ab00000${1000 + i}x`, (i) => `003Ab00000${1000 + i}xIAC`],
  ['a prefix', (i) => `gid://shopify/Customer/${7000 + i}`, (i) => `${7000 + i}`],
  ['punctuation', (i) => `ab12-cd34-${1000 + i}`, (i) => `AB12CD34${1000 + i}`.toLowerCase()],
  ['leading zeros', (i) => `${8000 + i}`, (i) => `00${8000 + i}`],
];
test.each(ID_FORMS.slice(0, LONG_RUN ? undefined : 1))('ids with %s', async (difference, one, other) => {
  const [first, second] = [one, other].map((form) => csv('customer_id,x', PEOPLE, (i) => [form(i), 1]));
  expect(await inVault(first!)).not.toMatch(NOTED);
  expect(await inVault(second!)).toContain(difference);
  const join = 'SELECT count(*) FROM a JOIN b USING (customer_id)';
  expect((await tried({ 's/a.csv': first!, 's/b.csv': second! }, join)).said).toMatch(NOTED);
  const both = first + second!.replace(/.*\n/, '');
  expect((await tried({ 't.csv': both }, 'SELECT count(*) FROM t')).said).toContain(difference);
});

test("a Vault refuses the guests' rows, however their name is padded", async () => {
  const text = csv('customer_id,x', 100, (i) => [i > 30 ? i : ' guest', 1]);
  expect(await inVault(text)).toContain('"guest" in 30 rows');
});
