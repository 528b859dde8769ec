import { expect, test } from 'vitest';
import { MAX_TEXT_CHARACTERS } from '@scs/protocol/sql';
import { MAX_TEXT_LENGTH } from '@scs/ingest';
import { each, evidenceOf, outcomeOf, series, type Counts } from '../testing/tables.ts';
import type { Evidence } from './inferred-column.ts';
import { NAMES } from './personal.ts';
import { asFreeText, asPersonal, asText, withCutNote } from './texts.ts';

test.each<[Counts, Partial<Evidence>, string]>([
  [{ a: 10 }, { longest: MAX_TEXT_LENGTH }, 'values'],
  [{ a: 10 }, { longest: MAX_TEXT_LENGTH + 1 }, 'none column-left-out'],
  [{ a: 90, b: 1, c: 1, d: 1 }, {}, 'values listed-in-trial'],
  [{ a: 90, b: 1, c: 1, d: 1, e: 1 }, {}, 'text'],
  [{ a: 16, b: 4 }, {}, 'values listed-in-trial'],
  [{ a: 15, b: 4 }, {}, 'text'],
  [{ a: 90, b: 1 }, { isProposal: true }, 'text rare-values-unlisted'],
  [{ a: 90, b: 1 }, { heading: 'shop_id' }, 'text'],
  [each(series(500, (i) => `s${i}x`)), { heading: 'shop_id' }, 'values'],
  [each(series(501, (i) => `s${i}x`)), { heading: 'shop_id' }, 'text'],
  [each(series(400, (i) => `s${i}`.padEnd(60, 'x'))), {}, 'text'],
  [each(['a', 'x'.repeat(65)]), {}, 'text'],
  [{ 'Mary Smith': 10 }, {}, 'text free-text'],
  [{ 5: 10, high: 10 }, {}, 'values stray-cells'],
  [{ 5: 10, high: 11 }, {}, 'values'],
  [{ 5: 10, '<0.5': 20, '>= 10': 20, '65+': 20 }, {}, 'values stray-cells'],
  [{ '<5': 10, '65+': 10 }, {}, 'values'],
  [{ '2024-01-17': 20, soon: 10 }, {}, 'values stray-cells'],
  [{ 5: 20, '007': 10 }, {}, 'values'],
  [{ '١٢': 10 }, {}, 'values read-as-text'],
  [{ 5: 10 }, {}, 'values read-as-text'],
  [{ Tea: 10, tea: 10 }, {}, 'values values-differ'],
])('text column %#', (counts, more, outcome) => expect(outcomeOf(asText(evidenceOf('x', counts, more)))).toBe(outcome));

test('a list is sorted, so its order tells nothing of the counts', () =>
  expect(asText(evidenceOf('x', { b: 20, a: 10 })).rule).toEqual({ kind: 'values', from: 'x', values: ['a', 'b'] }));

test.each<[Counts, Partial<Evidence>, string[] | undefined]>([
  [{ b: 10, a: 10, c: 10, d: 11, e: 9, '': 10, 'a@example.com': 10 }, {}, ['d', 'a', 'b', 'c']],
  [{ a: 10 }, { rows: 50 }, ['a']],
  [{ a: 10 }, { rows: 51 }, undefined],
  [{ a: 10 }, { isDisclosed: true }, undefined],
])('the common values of %j with %j', (counts, more, common) =>
  expect(asFreeText(evidenceOf('x', counts, more), '').hints?.common).toEqual(common),
);

test.each<[Partial<Evidence>, object, string]>([
  [{}, {}, 'values listed-in-trial'],
  [{ isDisclosed: false }, {}, 'text free-text'],
  [{ isProposal: true }, {}, 'text free-text'],
  [{ minimumPeople: 2 }, {}, 'text free-text'],
  [{ rows: 2 }, {}, 'text free-text'],
  [{}, { holds: 'ids' }, 'text free-text'],
  [{}, { isLeftOut: true }, 'none column-left-out'],
  [{ isWanted: true }, { isLeftOut: true }, 'values listed-in-trial'],
  [{ longest: MAX_TEXT_LENGTH + 1 }, {}, 'none column-left-out'],
])('disclosed names with %j and %j give %s', (more, personal, outcome) => {
  const column = evidenceOf('x', { Mary: 1 }, { isDisclosed: true, minimumPeople: 1, ...more });
  expect(outcomeOf(asPersonal(column, { holds: NAMES, isLeftOut: false, ...personal }))).toBe(outcome);
});

test.each([
  ['text', 0, 'text'],
  ['text', 1, 'text text-cut'],
  ['key', 1, 'key'],
] as const)('a %s with %d characters too many gives %s', (kind, excess, outcome) =>
  expect(
    outcomeOf(
      withCutNote(evidenceOf('x', {}, { longest: MAX_TEXT_CHARACTERS + excess }), {
        rule: { kind, from: 'x' },
        notes: [],
      }),
    ),
  ).toBe(outcome),
);

test.each<[Counts, RegExp]>([
  [{ 5: 90, '<0.5': 10, '65+': 10 }, /"<0.5" is no number; .* limit.*to: "0.5".*to: "65".*keepOthers: true/],
  [
    { 5: 90, aa: 10, bb: 10, cc: 10, dd: 10 },
    /"aa" is no number; correct .* 30 values NULL .*missing: \[ ?aa, bb, cc ?\]/,
  ],
  [{ 5: 90, aa: 10, '20.50 CR': 10 }, /^(?!.*missing).*from: "20.50 CR", to: NUMBER/],
  [{ 'Mon Mar 2 13:15:00 2026': 90 }, /no usual format of times.*dateFormat: FORMAT/],
  [{ 5: 90, '<5': 10, 'a<5': 10 }, /correct such cells/],
  [{ 5: 90, '<5a': 10 }, /correct such cells/],
  [{ '2024-01-17': 90, ['x'.repeat(41)]: 10 }, /"x{40}" is no date; .*\[ ?x{40} ?\]/],
])('the advice on the stray cells of %j', (counts, advice) =>
  expect(asText(evidenceOf('x', counts)).notes[0]?.text).toMatch(advice),
);
