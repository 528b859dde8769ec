import { expect, test } from 'vitest';
import * as z from 'zod';
import {
  columnNameOf,
  entriesOf,
  integerOf,
  itemsOf,
  LineFault,
  nameOf,
  readDocuments,
  textOf,
  unknownKeys,
  within,
  type Item,
} from './items.ts';

const scalar = (text: string, line = 1, isPlain = true): Item => ({ kind: 'text', text, line, isPlain });
const itemOf = (text: string) => readDocuments(text).documents[0]!;

test('scalars keep their text and their line, and empty documents go', () => {
  const entries = new Map([
    ['a', { kind: 'list', line: 1, items: [scalar('01', 2), scalar('no', 3, false)] }],
    ['b', scalar('01', 4)],
  ]);
  expect(readDocuments('a:\r- &x 01\r\n- !!str no\nb: *x\n---\n---\n""')).toEqual({
    documents: [{ kind: 'map', line: 1, entries }, scalar('', 7, false)],
    faults: [],
  });
});

test.each([
  ['a: 2', 'twice'],
  ['b: *x', '&x'],
  ['b: "', 'YAML'],
])('a second line %s is a fault', (text, word) =>
  expect(readDocuments(`a: 1\n${text}`).faults).toMatchObject([{ line: 2, message: expect.stringContaining(word) }]),
);

test('each reader takes only its own kind', () => {
  for (const read of [textOf, itemsOf, entriesOf, integerOf]) expect(() => read(scalar(''), 'x')).toThrow(LineFault);
  expect(() => textOf(itemOf('[a]'), 'x')).toThrow(LineFault);
  for (const text of ['01', '1.5', '-0', '1'.repeat(16)]) expect(() => integerOf(scalar(text), 'x')).toThrow(LineFault);
});

test.each([
  ['Shop.Order Items', 'shop.order_items'],
  ['2nd', 'n2nd'],
  ['a-b', 'a_b'],
  ['?', 'name'],
])('%s is refused in favour of %s', (name, advice) => {
  for (const read of [nameOf, columnNameOf]) {
    expect(() => read(name, scalar(''))).toThrow(`write ${advice}`);
    expect(read(advice, scalar(''))).toBe(advice);
  }
});

test("a column's accents are composed", () => expect(columnNameOf('e\u0301', scalar(''))).toBe('é'));

test('an unknown key gets the nearest known one, or all', () =>
  expect(
    unknownKeys(entriesOf(itemOf('{ type: a, rnge: b, colour: c, alone }'), ''), ['type', 'range']).map(
      ({ message }) => message,
    ),
  ).toEqual(['range?', 'type, range', 'quotes'].map((advice) => expect.stringContaining(advice))));

test("a schema's first three problems are named as in the file", () => {
  const schema = z.object({ derivation: z.object({ values: z.array(z.string('bad')) }) }, 'bad');
  expect(() => within(schema, { derivation: { values: [1, 2, 3, 4] } }, scalar(''))).toThrow(
    /^values, item 1: bad; .*item 3: bad$/,
  );
  expect(() => within(schema, 1, scalar(''))).toThrow(/^bad$/);
});
