import { describe, expect, test } from 'vitest';
import { range } from '@scs/protocol/plan';
import type { FitDesign } from '@scs/planner/formats';
import type { Estimate } from '../../estimates.ts';
import { designOf, designWith, duration, fitRows, listed, numeric, type PlainRow } from '../testing/studies.ts';

type Cell = readonly [people: number, row: PlainRow];
const rowsOf = (...cells: Cell[]): PlainRow[] => cells.flatMap(([people, row]) => range(people).map(() => row));
const draws = (design: FitDesign, rows: readonly PlainRow[], rho: number) =>
  Promise.all(range(6).map((seed) => fitRows(design, rows, rho, seed)));
const holds = ({ low, high }: Estimate, truth: number): boolean => low <= truth && truth <= high;

describe('two thirds of a small group die early, and the others survive', () => {
  const end = 36;
  const ofLifelines = 6.47;
  const cells: Cell[] = [
    ...range(end).map((day): Cell => [100, [0, day + 1, 1]]),
    [15_000 - 100 * end, [0, end, 0]],
    ...[44, 35, 28, 23, 20].map((people, day): Cell => [people, [1, day + 1, 1]]),
    [75, [1, end, 0]],
  ];

  test.each([2, undefined])(
    'revision %s marks the hazard ratio, and widens it to that of lifelines',
    async (revision) => {
      const design = designWith(
        { kind: 'cox', method: 'weighted', revision },
        listed('shock'),
        duration(end, 1),
        listed('died'),
      );
      for (const { coefficients, cautions } of await draws(design, rowsOf(...cells), 0.03)) {
        const ratio = coefficients[0]!.hazardRatio!;
        expect([ratio.noiseOnly, holds(ratio, ofLifelines), ratio.low > 1]).toEqual([true, true, true]);
        expect(cautions).toMatchObject([
          { code: 'term-biased', about: { terms: ['shock'] }, text: expect.stringContaining('survival curves') },
        ]);
      }
    },
  );

  test('the survival curves that the warning advises show the survivors', async () => {
    const design = designOf('survival', duration(end, 1), listed('shock'), listed('died'));
    const fits = await draws(
      design,
      rowsOf(...cells.map(([people, [shock, days, died]]): Cell => [people, [days!, shock!, died!]])),
      0.15,
    );
    expect(fits.filter(({ curves }) => holds(curves[1]!.points.at(-1)!, 1 / 3)).length).toBeGreaterThan(3);
  });
});

test('the lost gradient marks the slope that far values flatten, and no other', async () => {
  // The far values lie on both sides, so no tail gives them away. Least squares gives 0.25.
  const cells = [0, 1].flatMap((arm) =>
    [-1, 1].flatMap((side) =>
      [-1, 1].flatMap((error): Cell[] => [
        [2000, [arm, side, side + error]],
        [60, [arm, 10 * side, error]],
      ]),
    ),
  );
  const design = designOf('linear', listed('arm'), numeric('dose', -10, 10), numeric('gain', -20, 20));
  for (const { coefficients } of await draws(design, rowsOf(...cells), 0.077)) {
    const { value, low, high } = coefficients[2]!;
    expect(coefficients.slice(1).map(({ noiseOnly }) => noiseOnly)).toEqual([undefined, true]);
    expect(value - low).toBeGreaterThan(2 * (high - value));
  }
});

test("a small group's large amounts leave its effect open above, and their logarithm does not", async () => {
  const cells: Cell[] = [
    [6000, [0, 10]],
    [4000, [0, 20]],
    [2000, [0, 40]],
    [120, [1, 60]],
    [80, [1, 120]],
    [40, [1, 480]],
  ];
  const fit = await fitRows(designOf('linear', listed('loyal'), numeric('spend', 0, 2000)), rowsOf(...cells), 0.077);
  expect(fit.coefficients[1]).toMatchObject({ high: Infinity, noiseOnly: true });
  const logs = rowsOf(...cells.map(([people, row]): Cell => [people, row.with(1, Math.log(row[1]!))]));
  expect((await fitRows(designOf('linear', listed('loyal'), numeric('log', 0, 8)), logs, 0.077)).cautions).toEqual([]);
});

test('a rare category with nearly one outcome spoils no other term, and does not lean low unmarked', async () => {
  const rows = rowsOf([4000, [0, 0]], [5000, [0, 1]], [300, [1, 0]], [2400, [1, 1]], [4, [2, 0]], [150, [2, 1]]);
  const design = designOf('logistic', listed('grade', ['mild', 'moderate', 'severe']), listed('bad'));
  for (const { coefficients, trusted } of await draws(design, rows, 0.038)) {
    const [, moderate, severe] = coefficients;
    expect([trusted, holds(moderate!.oddsRatio!, 6.4), holds(severe!.oddsRatio!, 30)]).toEqual([true, true, true]);
    expect(moderate!.standardError).toBeLessThan(0.3);
    expect(Number.isNaN(severe!.p)).toBe(severe!.standardError === Infinity);
  }
});

describe('a label that is mostly zero', () => {
  // The means are 0.5 and 2, and the mean squares 50 and 400.
  const rows = rowsOf([39_800, [0, 0]], [200, [0, 100]], [39_600, [1, 0]], [400, [1, 200]]);

  test.each([
    [0, 400],
    [-300, 400],
    [0, 100_000],
  ])('keeps its effect in a range from %d to %d', async (low, high) => {
    const fits = await draws(designOf('linear', listed('mail'), numeric('spend', low, high)), rows, 0.15);
    const found = fits.filter(
      ({ trusted, coefficients: [, mail] }) => trusted && holds(mail!, 1.5) && mail!.low > 0 && !mail!.noiseOnly,
    );
    expect(found.length).toBeGreaterThan(3);
  });

  test('is clipped away without revision 2, which the mark says', async () => {
    const design = designWith({ kind: 'linear', method: 'weighted' }, listed('mail'), numeric('spend', 0, 400));
    expect((await fitRows(design, rows, 0.03)).coefficients[1]).toMatchObject({ high: Infinity, noiseOnly: true });
  });

  test('has the standard error HC0 without noise, despite one large basket', async () => {
    const design = designOf('poisson', listed('mail'), numeric('spend', 0, 5000));
    const { coefficients } = await fitRows(design, rows.with(0, [0, 5000]));
    const variance = 27e6 / 25_000 ** 2 + 16e6 / 80_000 ** 2 - 2 / 40_000;
    expect(coefficients[1]!.standardError).toBeCloseTo(Math.sqrt(variance), 3);
  });
});
