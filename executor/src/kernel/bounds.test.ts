/** The exact totals at each contribution bound, and on both sides of it (rule B7). */
import { describe, expect, test } from 'vitest';
import type { PlanMeasure } from '@scs/protocol/plan';
import type { Statement, SumsStatement } from '@scs/protocol/sql';
import { aQueryPlan } from '@scs/protocol/testing/plans.ts';
import { column, sum } from '@scs/protocol/testing/sql/sql.ts';
import { numberAt, run, type Records } from '../testing/run-program.ts';
import { fixedSize, word } from './for-operators.ts';
import { Program } from './program.ts';
import { addQuery } from './query-cells.ts';
import { addRows } from './rows.ts';
import { addStatement } from './statements.ts';

const value = column('x');
const SUM = { fn: 'sum', value } as const;
const CELLS = { input: 0, dimensions: [{ value, cells: ['1', '2', '3'] }] };
const PERSON = 2 ** 24;

interface Rows {
  readonly places: readonly number[];
  readonly values: readonly number[];
  readonly isDecimal?: boolean;
  readonly bytes?: readonly bigint[];
}

/** Two people have these rows, so that the first could leave something behind. */
const twiceAdded = (statement: Statement, { places, values, ...form }: Rows, options = {}) => {
  const program = new Program(['table']);
  const { output, unclipped } = addStatement(
    program,
    statement,
    () => ({
      rows: fixedSize(places.length),
      entriesAt: (row) =>
        Array.from({ length: 5 }, () => ({
          place: word.lookup(places.map(BigInt), row),
          value: [word.lookup(values.map(BigInt), row)],
          ...form,
        })),
    }),
    options,
  );
  const { memory } = run(program, [[], []]);
  return { each: output(memory).map((total) => Number(total) / 2), unclipped: unclipped(memory) };
};
const sumsOf = (sums: SumsStatement['sums'], ...counted: number[][]): Statement => ({
  kind: 'sums',
  ...CELLS,
  sums,
  scaledDown: counted.map((some) => ({ sums: some, weight: 1 })),
});

describe('B7: a statement', () => {
  // The bound 5 counts in units of 2^-22.
  test.each<[string, Rows, number[], number]>([
    ['no rows', { places: [], values: [] }, [0, 0, 0], 0],
    ['a short vector', { places: [2], values: [-2] }, [0, 0, -2], 0],
    ['a vector at the bound', { places: [2, 0], values: [-4, 3] }, [3, 0, -4], 0],
    ['a vector of twice the bound', { places: [2, 0], values: [-8, 6] }, [3, 0, -4], 1],
    ['rows of one cell', { places: [1, 1], values: [5, 5] }, [0, 5, 0], 1],
    ['rows that cancel', { places: [1, 1, 1, 2], values: [90, -80, -7, 1] }, [0, 3, 1], 0],
    ['few rows, one in no cell', { places: [3, 1], values: [90, 2] }, [0, 2, 0], 0],
    ['many rows, some in no cell', { places: [-1, 3, 4, 0], values: [90, 90, 90, 2] }, [2, 0, 0], 0],
    ['decimals', { places: [0, 1], values: [1.5e9, -0.25e9], isDecimal: true }, [1.5, -0.25, 0], 0],
    ['decimals below a unit', { places: [0, 1], values: [238, -238], isDecimal: true }, [0, 0, 0], 0],
  ])('with the bound 5 adds %s', (_, rows, cells, clipped) =>
    expect(twiceAdded(sumsOf([sum(SUM, '5')], [0]), rows).each).toEqual([
      ...cells.map((cell) => cell * 2 ** 22),
      clipped * PERSON,
    ]),
  );

  test('rounds a clipped vector toward zero', () =>
    // 2^24 / sqrt(2) is 11,863,283.2, and the norm is rounded up.
    expect(twiceAdded(sumsOf([sum(SUM)]), { places: [0, 1], values: [1, -1] }).each).toEqual([
      11_863_282, -11_863_282, 0,
    ]));

  test('counts in units of 4 under the bound 2^26', () =>
    expect(twiceAdded(sumsOf([sum(SUM, '67108864')]), { places: [0, 1], values: [43, -43] }).each).toEqual([
      10, -10, 0,
    ]));

  test('counts a person once in a cell', () =>
    expect(twiceAdded(sumsOf([sum({ fn: 'people' }, '1.5')]), { places: [0, 0, 2], values: [1, 1, 1] }).each).toEqual([
      PERSON,
      0,
      PERSON,
    ]));

  test('clips only those sums together that share a factor', () => {
    const sums = [
      sum(SUM, '8', { sharedFactor: 0 }),
      sum(SUM, '4', { sharedFactor: 0 }),
      sum(SUM, '8', { sharedFactor: 1 }),
      sum(SUM, '1'),
      sum(SUM, '8'),
    ];
    const { each } = twiceAdded({ ...sumsOf(sums, [0], [2, 4], [2, 3]), dimensions: [] }, { places: [0], values: [8] });
    const sharesOfBounds = [0.5, 1, 1, 1, 1];
    expect(each.map((total) => total / PERSON)).toEqual([...sharesOfBounds, 1, 0, 1]);
  });

  test('keeps unclipped sums only if it is asked to', () => {
    const rows = { places: [0, 2], values: [7.25e9, -3e9], isDecimal: true };
    expect(twiceAdded(sumsOf([sum(SUM)]), rows, { keepsUnclipped: true }).unclipped).toEqual([[14.5, 0, -6]]);
    expect(twiceAdded(sumsOf([sum(SUM)]), rows).unclipped).toEqual([]);
  });

  test.each([
    [[0, 0], false, [0, 0, 0]],
    [[1, 0], false, [1, 0, 0]],
    [[1, 1], false, [0, 1, 0]],
    [[3, -4], false, [0, 1, 0]],
    [[1, 5], false, [0, 0, 1]],
    [[0.9e9, 0], true, [1, 0, 0]],
    [[4.9e9, 0], true, [0, 1, 0]],
  ])('counts the norm of %j (in billionths: %s) up to 1, up to 5, or above', (values, isDecimal, bins) => {
    const histogram = { of: SUM, edges: ['1', '5'], weight: 1 };
    const { each } = twiceAdded(
      { kind: 'lengths', ...CELLS, histograms: [histogram, histogram] },
      { places: [0, 1], values, isDecimal },
    );
    expect(each.map((count) => count / PERSON)).toEqual([...bins, ...bins]);
  });

  // The runs have 16 and 64 bits, so a bit adds a little less than 2^24 / 4 or 2^24 / 8.
  const FIRST = '+--------------+';
  const SECOND = `${FIRST}${'-'.repeat(38)}++++++----`;
  test.each([
    ['a short text', [0], [1], FIRST + '0'.repeat(64), 4_194_302],
    ['a long text', [1], [1], '0'.repeat(16) + SECOND, 2_097_151],
    ['a text twice, clipped', [1, 1], [1, 1], '0'.repeat(16) + SECOND, 2_097_150],
    ['no text that is filtered or unlisted', [0, 2, -1], [0, 1, 1], '0'.repeat(80), 0],
  ])('spells %s', (_, places, values, signs, amount) => {
    const statement = { ...sumsOf([sum({ fn: 'spelling', value, fingerprints: [2, 8] })]), dimensions: [] };
    const { each } = twiceAdded(statement, { places, values, bytes: [0x80_01_00_00_00_00_03n, 0xf0n << 48n] });
    expect(each).toEqual(Array.from(signs, (sign) => (sign === '0' ? 0 : Number(`${sign}${amount}`))));
  });
});

describe('S8, B7: a query', () => {
  /** A person with a record is in the second of two cells, and its number is their total. */
  const asked = (measure: PlanMeasure, people: readonly Records[]) => {
    const plan = aQueryPlan({ group: { cells: [{ label: 'a' }, { label: 'b' }] }, measures: [measure] });
    const program = new Program(['table']);
    const { output, entered } = addQuery(program, plan, (person) => (cell) => ({
      isPresent: word.and(cell, person.records(0).word),
      totals: [numberAt(person, 0)],
    }));
    const { memory } = run(program, people);
    return { numbers: output(memory).map(Number), lastEntered: entered(memory)[0] };
  };

  test('clamps each total at both ends', () =>
    expect(asked({ kind: 'sum', column: 'x', low: -100, high: 10 }, [[-101], [11], [3], []])).toEqual({
      numbers: [0, 3, 0, -87],
      lastEntered: 0,
    }));

  test('rounds a total down to the grid, or up to its first value', () => {
    const rank = { numerator: 1, denominator: 2 };
    expect(asked({ kind: 'quantile', column: 'x', rank, grid: [0, 5, 9] }, [[-1], [4], [5], [99]])).toEqual({
      numbers: [0, 4, 0, 0, 0, 2, 1, 1],
      lastEntered: 1,
    });
  });
});

test('B7: a person gives no more rows than allowed, each within its ranges', () => {
  const program = new Program(['table']);
  const ranges = [1, 6].map((low) => ({ low, high: 8 }));
  const rowsIn = addRows(program, ranges, 3, (person) => ({
    rows: person.records(0),
    valuesAt: (row) => [row, numberAt(person, row)],
  }));
  expect([...rowsIn(run(program, [[5, 7, 9, 11]]).memory)]).toEqual([3, 1, 6, 1, 7, 2, 8]);
});
