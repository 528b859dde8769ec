/**
 * Makes tables of one sum agree on their common margins. For a table by brand and age and one by
 * age, the brands of each age then add up to that age's cell. A margin with a suppressed cell is
 * left alone, because that cell may hold any amount.
 */
import { total } from '../../numbers/total.ts';

export interface Table {
  /** Dimensions with equal names have the same cells. */
  readonly dimensions: readonly { readonly name: string; readonly size: number }[];
  /** In row-major order. Null where a cell is suppressed. */
  readonly values: readonly (number | null)[];
}

/** Some cells of one table. */
interface Part {
  readonly table: number;
  readonly cells: readonly number[];
}

/** The true values of both parts have the same total. */
export type Equation = readonly [Part, Part];

const namesOf = ({ dimensions }: Table): string[] => dimensions.map(({ name }) => name);

/** For each cell, its row-major place in the margin by these dimensions. */
const placesIn = ({ dimensions, values }: Table, names: readonly string[]): number[] => {
  const steps = names.map((name) => {
    const at = dimensions.findIndex((dimension) => dimension.name === name);
    return {
      size: dimensions[at]!.size,
      stride: dimensions.slice(at + 1).reduce((cells, { size }) => cells * size, 1),
    };
  });
  return values.map((_, cell) =>
    steps.reduce((place, { size, stride }) => place * size + (Math.floor(cell / stride) % size), 0),
  );
};

const marginOf = (table: Table, names: readonly string[]): Map<number, number[]> => {
  const places = placesIn(table, names);
  return Map.groupBy(places.keys(), (cell) => places[cell]!);
};

/** One equation for each cell of the margin that two tables share, unless a part is suppressed. */
export const equationsOf = (tables: readonly Table[]): Equation[] =>
  tables.flatMap((second, j) =>
    tables.slice(0, j).flatMap((first, i) => {
      const common = namesOf(first).filter((name) => namesOf(second).includes(name));
      const ofSecond = marginOf(second, common);
      return [...marginOf(first, common)]
        .map(([place, cells]): Equation => [
          { table: i, cells },
          { table: j, cells: ofSecond.get(place)! },
        ])
        .filter((parts) =>
          parts.every(({ table, cells }) => cells.every((cell) => tables[table]!.values[cell] !== null)),
        );
    }),
  );

const totalOf = ({ table, cells }: Part, numbers: readonly (readonly number[])[]): number => {
  const own = numbers[table]!;
  return cells.reduce((sum, cell) => sum + own[cell]!, 0);
};

const MAX_SWEEPS = 1000;

/**
 * The nearest values that meet all equations, by weighted least squares. It meets one equation
 * after the other until no gap is above `tolerance` deviations (Kaczmarz 1937).
 */
export const leastSquares = (
  equations: readonly Equation[],
  values: readonly (readonly number[])[],
  variances: readonly (readonly number[])[],
  tolerance: number,
): number[][] => {
  const fitted = values.map((own) => [...own]);
  const move = ({ table, cells }: Part, step: number): void => {
    for (const cell of cells) fitted[table]![cell]! += step * variances[table]![cell]!;
  };
  const gapVariances = equations.map(([left, right]) => totalOf(left, variances) + totalOf(right, variances));
  let widest = Infinity;
  for (let sweep = 0; sweep < MAX_SWEEPS && widest > tolerance; sweep++) {
    widest = 0;
    for (const [i, [left, right]] of equations.entries()) {
      const gap = totalOf(left, fitted) - totalOf(right, fitted);
      move(left, -gap / gapVariances[i]!);
      move(right, gap / gapVariances[i]!);
      widest = Math.max(widest, Math.abs(gap) / Math.sqrt(gapVariances[i]!));
    }
  }
  return fitted;
};

/**
 * Rounds fitted values so that they still add up. Finer tables go first, and a cell whose parts are
 * rounded becomes their total. Each other cell hands its remainder to the next one, so that runs of
 * cells keep their rounded total. Widely shared dimensions change slowest along that path.
 */
export const roundedTogether = (
  tables: readonly Table[],
  equations: readonly Equation[],
  fitted: readonly (readonly number[])[],
): number[][] => {
  const rounded = tables.map((): number[] => []);
  const sharers = (name: string): number => tables.filter((table) => namesOf(table).includes(name)).length;
  const finestFirst = [...tables.entries()].toSorted(([, a], [, b]) => b.values.length - a.values.length);
  for (const [index, table] of finestFirst) {
    const whole = new Map<number, number>();
    for (const [own, other] of equations.flatMap((equation) => [equation, equation.toReversed()]))
      if (own!.table === index && own!.cells.length === 1 && rounded[other!.table]!.length > 0)
        whole.set(own!.cells[0]!, totalOf(other!, rounded));
    const exact = fitted[index]!;
    const path = namesOf(table).toSorted((a, b) => sharers(b) - sharers(a) || (a < b ? -1 : 1));
    const places = placesIn(table, path);
    const free = [...places.keys()].filter((cell) => table.values[cell] !== null && !whole.has(cell));
    let remainder = total([...whole].map(([cell, value]) => exact[cell]! - value));
    for (const cell of free.toSorted((a, b) => places[a]! - places[b]!)) {
      const wanted = exact[cell]! + remainder;
      whole.set(cell, Math.round(wanted));
      remainder = wanted - Math.round(wanted);
    }
    rounded[index] = exact.map((_, cell) => whole.get(cell) ?? 0);
  }
  return rounded;
};
