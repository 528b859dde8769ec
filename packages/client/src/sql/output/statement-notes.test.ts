/** Each fact of a result has one note, with its own code, figures and subject. */
import { expect, test } from 'vitest';
import { noteOf, textsOf, type Note, type NoteCode } from '@scs/protocol/core';
import { containing, stub } from '../../testing/stubs.ts';
import { showsClipped } from '@scs/statistics/answer';
import { boundPhrase, limitNotes } from './bounds.ts';
import { briefNotes } from './brief-notes.ts';
import { biasNotes, estimateNotes, unevenNotes } from './clipping-notes.ts';
import { clippingOfFit, clippingSentences } from './closing-line.ts';
import { clippingNote, suppressedCellsText } from './notes.ts';
import { rankingNotes } from './ranking-notes.ts';
import { intervalsCover, samplingNotes, unsampledNote } from './sampling.ts';
import { headingOf } from './text.ts';
import { distinctNames, figuresOf } from './values.ts';

const people = (value: number, low: number, high: number) => ({ value, interval: { low, high } });
const note = (code: string, text: string, columns?: string[]) => ({
  code,
  text: containing(text),
  about: columns ? { columns } : {},
});
const RESULT = {
  columns: [{ name: 'ward' }, { name: 'cost', noised: true, noiseOnly: true }],
  rows: [
    [{ text: 'eye' }, {}],
    [{ text: null }, {}],
  ],
  cells: 2,
  suppressed: [],
};
const scaling = (fields: object) => ({ scaling: { withOutliers: [], addedBack: [], withBothSigns: [], ...fields } });
const ranking = (fields: object) => ({ ranking: { openRanks: [], ...fields } });
const BOUND = { sum: 'sum(x)', divisor: 1, bound: 3 };
const bounded = (fields: object) => ({
  columns: [{}, { bounds: [BOUND, { ...BOUND, sum: 'sum(y)', limit: { norm: 40.5, rows: 9 }, ...fields }] }],
});
const ADDED = { sum: 'a', share: 0.054, people: 94 };

test.each<[object, object[]]>([
  [{}, []],
  [
    scaling({ withoutEstimate: ['guessed', 'outgrown'] }),
    [note('clipping-uncorrected', 'guessed. The data', ['cost'])],
  ],
  [
    { ...scaling({ withoutEstimate: ['guessed'] }), scaledDown: people(9, 1, 17) },
    [note('clipping-uncorrected', 'about 9 people (1 to 17)')],
  ],
  [
    { ...scaling({ withoutEstimate: ['guessed'] }), scaledDown: people(0, 0, 1) },
    [note('clipping-uncorrected', 'up to 2 people')],
  ],
  [
    scaling({ withoutEstimate: ['noHistogram'], addedBack: [ADDED] }),
    [note('clipping-uncorrected', 'nothing is added back for them, except to a.'), note('clipping-corrected', '5 %')],
  ],
  [
    {
      rows: [
        [{}, {}],
        [{}, { mayBeBiased: true }],
      ],
    },
    [note('clipping-uneven', 'cost', ['cost'])],
  ],
  [
    scaling({ withOutliers: ['a'], withBothSigns: ['a', 'b'] }),
    [note('hidden-outliers', 'one-per-subject', ['a']), note('both-signs', 'a, b')],
  ],
  [
    scaling({ addedBack: [ADDED] }),
    [note('clipping-corrected', 'a includes an estimated 5 % for about 90 people who were clipped. No', ['a'])],
  ],
  [
    { ...bounded({}), ...scaling({ withOutliers: ['a'], addedBack: [ADDED, { sum: 'b', share: 0, people: 126 }] }) },
    [
      note('hidden-outliers', 'maxRows'),
      note('clipping-corrected', 'sums include an estimated 1 to 5 % for about 130 people who were clipped. All cells'),
    ],
  ],
  [
    { ...bounded({}), ...scaling({ addedBack: [ADDED] }), rows: [[{}, {}]] },
    [note('clipping-corrected', 'clipped. No')],
  ],
  [
    scaling({ addedBack: [ADDED, { ...ADDED, sum: 'b', allowsForHeaviest: true }] }),
    [{ text: 'The sums include an estimated 5 % for about 90 people who were clipped.' }],
  ],
  [bounded({ isFarBelowLimit: true }), [note('bound-far-below-limit', '"sum(y)=41"', ['sum(y)'])]],
  [{ ...bounded({ isFarBelowLimit: true }), suppressed: [[], []] }, []],
  [
    { ...bounded({ isExceeded: true }), scaledDown: people(9, 1, 17) },
    [note('max-rows-exceeded', 'About 9', ['sum(y)'])],
  ],
  [ranking({ hasHiddenRival: true }), [note('top-list-uncertain', 'suppressed cell')]],
  [
    ranking({ uncertainRows: [0, 1] }),
    [note('top-list-uncertain', '2 of its 2 rows may not belong in it (eye; NULL). Other')],
  ],
  [ranking({ uncertainRows: [0], hasHiddenRival: true }), [note('top-list-uncertain', '(eye). A suppressed')]],
  [
    { ...ranking({ uncertainRows: [0], hasClippedRival: true }), columns: [], rows: [[]] },
    [note('top-list-uncertain', 'its row may not belong in it. A group')],
  ],
  [ranking({ openRanks: [{ reason: 'noise' }] }), [note('rank-unbounded', 'mostly noise')]],
  [
    ranking({ openRanks: [{ reason: 'noise' }, { reason: 'rival' }] }),
    [note('rival-suppressed', 'suppressed or the cell')],
  ],
])('the notes on clipping and ranks (%#)', (change, notes) =>
  expect(
    [biasNotes, unevenNotes, estimateNotes, limitNotes, rankingNotes].flatMap((notesOn) =>
      notesOn(stub({ ...RESULT, ...change })),
    ),
  ).toMatchObject(notes),
);

test.each([
  [[{}, {}, { unit: 'people' }, { unit: 'rows', bound: 1 }], 'clipped at 3 in sum(x) and 9 cells and 1 row a person'],
  [
    [
      { unit: 'rows', isLimit: true, limit: { norm: 12, rows: 4 } },
      { isLimit: true, limit: { norm: 99, rows: 5 } },
    ],
    'counting at most 12 rows a person',
  ],
])('%j reads: %s', (bounds, phrase) =>
  expect(boundPhrase(stub({ bounds: bounds.map((one) => ({ ...BOUND, ...one })) }))).toBe(phrase),
);

test.each([
  [[], false],
  [[20], false],
  [[21, 20], true],
  [[21, 20, 20], false],
])('beside widths of %j, clipped values of width 10 are shown: %s', (widths, shown) =>
  expect(
    showsClipped(
      stub({ rows: [[{}], ...widths.map((width) => [{ ...people(0, 5, 5 + width), clipped: people(0, 5, 15) }])] }),
      0,
    ),
  ).toBe(shown),
);

test.each<[number, number, string, number?]>([
  [1, 1, 'latest 1 event of t in each Vault. Narrow WHERE, or write t(events => 2).'],
  [100, 1, 'events => 128'],
  [128, 1, '128 events of t in each Vault. Narrow WHERE.'],
  [16, 0, 'noise hides whether'],
  [16, 0, 'or write t(events => 60).', 60],
  [16, 0, 'events of t in each Vault. Narrow WHERE.', 200],
])('a join of %i events that clips at least %i people', (limit, low, text, most) =>
  expect(
    clippingNote(
      stub({
        statement: { aggregates: [{}, { clipped: { partials: [{ domain: 't', limit, most }] } }] },
        answers: [],
        result: { clipped: people(5, low, 9), scaling: { isClipped: true } },
      }),
    ),
  ).toMatchObject([{ ...note('join-clipped', text), about: { table: 't' } }]),
);

test.each([
  [{ cells: 1 }, /^The answer .* below 30\.$/],
  [
    { suppressed: [['a', null], []], hasFaintCells: true },
    /^2 of 9 cells are suppressed \(a \/ NULL; the total\).* stands out/,
  ],
  [{ suppressed: [[1], [2], [3], [4], [5], [6]] }, /5; 6\)/],
  [{ suppressed: [[1], [2], [3], [4], [5], [6], [7]] }, /suppressed, because/],
])('suppressed cells are named up to six (%#)', (result, text) =>
  expect(suppressedCellsText(stub({ cells: 9, ...result }), 30)).toMatch(text),
);

test.each<[string[], string, object[]]>([
  [['sum'], 'noise', []],
  [
    ['sampleMean'],
    'sampling and noise',
    [{ code: 'interval-meaning', text: expect.stringMatching(/sample_avg .* noise\.$/) }],
  ],
  [['sum', 'sampleMean'], 'mixed', [note('interval-meaning', 'The others')]],
  ...['correlation', 'covariance', 'slope', 'intercept'].map((kind): [string[], string, object[]] => [
    ['sum', kind],
    'noise',
    [{ code: 'no-test-of-association' }],
  ]),
])('the intervals of %j cover %s', (kinds, cover, notes) => {
  const statement = stub({ blocks: [{ measures: kinds.map((kind) => ({ statistic: { kind } })) }] });
  expect([intervalsCover(statement), samplingNotes(statement)]).toMatchObject([cover, notes]);
});

test.each([
  [['noise'], 'Confidence'],
  [['noise', 'mixed'], 'Unless'],
  [['mixed'], undefined],
])('under tables of %j, the last note begins with %s', (covers, word) =>
  expect(
    unsampledNote(
      stub({ tables: covers.map((cover) => ({ intervalsCover: cover, result: { rows: [[{}, people(1, 0, 2)]] } })) }),
    )[0]?.text.split(' ')[0],
  ).toBe(word),
);
const coded = (...codes: NoteCode[]): Note[] => codes.map((code) => noteOf(code, code, { columns: ['x', 'y'] }));

test.each([
  [{}, []],
  [{ columns: ['a', 'b', 'a'] }, ['Clipping applies to a, b.']],
  [{ columns: ['a', 'b', 'c'] }, ['Clipping applies to 3 columns.']],
  [
    { addedBack: [ADDED], notes: coded('both-signs', 'hidden-outliers') },
    ['Clipping: 5 % added back, may miss outliers.'],
  ],
])('the closing line on clipping (%#)', (facts, sentences) =>
  expect(clippingSentences({ columns: [], addedBack: [], notes: [], ...facts })).toEqual(sentences),
);

test.each([
  ['residuals-clipped', 'x, y.'],
  ['exposure-clipped', 'x, y.'],
  ['people-weighted', 'count less'],
] as const)("a fit's closing line tells of %s", (code, text) =>
  expect(clippingOfFit(coded(code, 'both-signs'))).toEqual([containing(text)]),
);

test.each<[NoteCode[], string[]]>([
  [
    ['bound-guessed', 'effect-hidden', 'skewed-feature'],
    ['x, y may', 'effect of x, y', 'values of x, y'],
  ],
  [['cells-suppressed', 'all-suppressed'], ['All is']],
  [
    ['long-tailed-label', 'term-biased', 'noise-expected', 'cells-searched'],
    ['term-biased', 'cells-searched'],
  ],
  [
    ['common-values-only', 'keys-searched', 'no-keys-found', 'distinct-lower-limit'],
    ['(other)', '(other)', '(other)', 'lower limit'],
  ],
])('in brief, %j says %j', (codes, words) =>
  expect(textsOf(briefNotes(coded(...codes)))).toEqual(words.map((text) => containing(text))),
);

test.each([
  ['1.2345', 1.1111, 1.3511, [1.23, 1.11, 1.36, 2]],
  ['5', 3, 7, [5, 3, 7, 0]],
  ['5', 3, 7.01, [5, 3, 7.1, 1]],
  ['5', 1, Infinity, [5, 1, Infinity, 0]],
  ['5.12345', 1, Infinity, [5.123, 1, Infinity, 3]],
  ['5e-1', 0, 1, [0.5, 0, 1, 2]],
  ['-0.001', -50.5, 50.5, [0, -51, 51, 0]],
  ['0.0', 0, 0, [0, 0, 0, 0]],
])('%s between %d and %d is rounded to %j', (text, low, high, figures) =>
  expect(Object.values(figuresOf(text, { low, high }))).toEqual(figures),
);

test.each([
  ['a b a a', 'a b a_2 a_3'],
  ['a a a_2', 'a a_3 a_2'],
  ['a_2 a a a a_2', 'a_2 a a_3 a_4 a_2_2'],
])('equal names are numbered: %s', (given, distinct) =>
  expect(distinctNames(given.split(' ').map((name) => stub({ name })))).toEqual(distinct.split(' ')),
);

test.each([
  ['a'.repeat(100), 'a'.repeat(100)],
  ['a'.repeat(101), `${'a'.repeat(97)}...`],
  [`(VALUES ${'(1), '.repeat(9)})\n  SELECT`, '(VALUES ...) SELECT'],
])('a heading is one short line (%#)', (text, heading) =>
  expect(headingOf({ title: undefined, text })).toBe(`-- ${heading}`),
);
