import { expect, test } from 'vitest';
import { each, evidenceOf } from '../testing/tables.ts';
import type { Evidence } from './inferred-column.ts';
import { hasTellingPrefixes, withKeyHint } from './serial-numbers.ts';

const unshared = (cells: string, more: Partial<Evidence> = {}) =>
  evidenceOf('x', each(cells.split(';'), 1), { distinct: 200, ...more });

// Among 200 numbers in a span of 2,000, chance makes 200² / 4,000 = 10 pairs equal.
test.each<['number' | 'text' | 'timestamp', string, Partial<Evidence>, boolean]>([
  ['number', '1000;3000;n/a', {}, true],
  ['number', '1000;3001', {}, false],
  ['number', '1000000;9000000', {}, true],
  ['number', '100000;900000', {}, false],
  ['number', '1000000;90000000', {}, false],
  ['number', '-1;2', {}, false],
  ['number', '1;2.5', {}, false],
  ['number', '1;2', { distinct: 199 }, false],
  ['number', '1;2', { isShared: true }, false],
  ['number', '1;2', { isDisclosed: true }, false],
  ['number', '1;2', { heading: 'patient_id' }, false],
  ['number', '1;2', { heading: 'invoice number' }, true],
  ['number', '1;2', { heading: 'number of steps' }, false],
  ['number', '1;2', { heading: 'net weight' }, false],
  ['number', '1;2', { name: 'revenue' }, false],
  ['text', 'AB1CD;Order 17;xyz', {}, true],
  ['text', 'A1;xyz', {}, false],
  ['text', 'A1;A2;10.25', {}, false],
  ['text', 'a b 1', {}, false],
  ['text', '1 a', {}, false],
  ['text', 'A1.5;1.5A', {}, true],
  ['text', 'A1', { heading: 'passport' }, false],
  ['text', 'a1@example.com', {}, false],
  ['timestamp', '1;2', {}, false],
])('a %s of %s with %j is a key: %s', (kind, cells, more, isKey) => {
  const rule = { kind, from: 'x' };
  const { notes, ...rest } = withKeyHint(unshared(cells, more), { rule, notes: [] });
  expect(rest).toEqual(isKey ? { rule, hints: { key: true } } : { rule });
  expect(notes.map(({ code }) => code)).toEqual(isKey ? ['column-is-key'] : []);
});

test.each([true, false])('a key loses its range only in a proposal: %s', (isProposal) => {
  const open = { kind: 'number', from: 'x' } as const;
  const rule = { ...open, range: { low: '0', high: '5' } };
  expect(withKeyHint(unshared('1;2', { isProposal }), { rule, notes: [] }).rule).toEqual(isProposal ? open : rule);
});

test.each([
  ['10;C11', true],
  ['C10;C11', false],
  ['10;C11x', false],
  ['10;1C1', false],
])('the prefixes of %s have a meaning: %s', (cells, has) => expect(hasTellingPrefixes(unshared(cells))).toBe(has));
