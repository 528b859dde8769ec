/**
 * Finds whole shifts of a table's cells that lie near the wanted ones and change no total. It starts from no shift, and
 * only ever makes exchanges that cancel: between two periods of a series, or among the corners of a rectangle of a
 * two-way table. So the totals and the limits hold exactly, wherever it stops.
 */
import { total } from '../../numbers/total.ts';

export interface WantedShift {
  readonly row: number;
  readonly column: number;
  readonly wanted: number;
  /** Whole numbers, with least <= 0 <= most. */
  readonly least: number;
  readonly most: number;
}

/** Cells that move together, each by its sign times one step. */
type Lever = readonly (readonly [cell: number, sign: 1 | -1])[];

const SWEEPS = 8;

/** Two levers of one list cancel if one goes up and the other down. */
const leverLists = (cells: readonly WantedShift[]): Lever[][] => {
  const groupedBy = (side: 'row' | 'column') => [...Map.groupBy(cells.keys(), (i) => cells[i]![side]).values()];
  const [rows, columns] = [groupedBy('row'), groupedBy('column')];
  if (rows.length === 1) return [cells.map((_, i) => [[i, 1]])];
  // Pairs of the shorter side are fewer.
  const [lines, across] = rows.length <= columns.length ? [rows, 'column' as const] : [columns, 'row' as const];
  const byPlace = lines.map((line) => new Map(line.map((i) => [cells[i]![across], i])));
  const between = (first: Map<number, number>, second: Map<number, number>): Lever[] =>
    [...first]
      .filter(([place]) => second.has(place))
      .map(([place, i]) => [
        [i, 1],
        [second.get(place)!, -1],
      ]);
  return byPlace.flatMap((first, at) => byPlace.slice(at + 1).map((second) => between(first, second)));
};

/** The shifts add up to zero in a series, and in every row and column of a two-way table. */
export const balancedShifts = (cells: readonly WantedShift[]): number[] => {
  const shifts = cells.map(() => 0);
  const pullOn = (lever: Lever): number =>
    total(lever.map(([i, sign]) => sign * (cells[i]!.wanted - shifts[i]!))) / lever.length;
  const roomOf = (lever: Lever, direction: 1 | -1): number =>
    Math.min(
      ...lever.map(([i, sign]) => (sign === direction ? cells[i]!.most - shifts[i]! : shifts[i]! - cells[i]!.least)),
    );
  const move = (lever: Lever, step: number): void => {
    for (const [i, sign] of lever) shifts[i]! += sign * step;
  };

  /** Pairs the levers that are pulled up most with those that are pulled down most. */
  const exchange = (levers: readonly Lever[]): void => {
    const byPull = levers.map((lever) => ({ lever, pull: pullOn(lever) })).toSorted((a, b) => b.pull - a.pull);
    const rising = byPull.filter(({ lever }) => roomOf(lever, 1) > 0);
    const falling = byPull.filter(({ lever }) => roomOf(lever, -1) > 0).toReversed();
    for (const [i, up] of rising.entries()) {
      const down = falling[i];
      if (!down || up.pull <= down.pull) return;
      const step = Math.min(Math.round((up.pull - down.pull) / 2), roomOf(up.lever, 1), roomOf(down.lever, -1));
      move(up.lever, step);
      move(down.lever, -step);
    }
  };

  const lists = leverLists(cells);
  for (let sweep = 0; sweep < SWEEPS; sweep++) for (const levers of lists) exchange(levers);
  return shifts;
};
