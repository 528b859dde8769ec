/** The noised cells of a block, as the table that the post-processing reads. */
import type { Constant } from '@scs/protocol/sql';
import type { Interval } from '../../numbers/gaussian.ts';
import { BOTH_SIDES, openSides } from '../intervals/bias.ts';
import { knownRange } from '../intervals/known-range.ts';
import { biasOf } from '../intervals/marks.ts';
import { keptWithin, notNegativeInTotal } from '../intervals/possible.ts';
import type { PrintableAggregate, PrintableBlock, PrintableMeasure, PrintableStatement } from '../printable.ts';
import type { EstimatedAggregate } from '../sums.ts';
import { total } from '../../numbers/total.ts';
import { isAdditive, noisedValue, rangeOf, type NoisedValue } from './statistics.ts';

export interface Cell {
  /** One for each key of the block. Undefined where the cell's grouping set leaves the key out. */
  readonly keys: readonly (Constant | undefined)[];
  /** One for each measure of the block. Undefined if the cell is suppressed. */
  readonly values: readonly NoisedValue[] | undefined;
  /** For each measure, the range in which a suppressed cell of its table is likely to lie. */
  readonly ifSuppressed: readonly Interval[];
}

/** The index of the count that the measure is a part of, as count(*) is for a count with FILTER. */
const wholeOf = (part: PrintableMeasure, { block, sums }: PrintableAggregate): number => {
  const { of, maxNorm, rowLimit = Infinity } = sums[part.sums[0]!]!;
  return block.measures.findIndex((whole) => {
    const { fn, ...conditions } = sums[whole.sums[0]!]!.of;
    const countsAll = whole.statistic.kind === 'count' && Object.keys(conditions).length === 0;
    return countsAll && isAdditive(part) && (of.fn === fn || (fn === 'people' ? maxNorm : rowLimit) <= 1);
  });
};

/**
 * For each measure, the likely range of a suppressed cell. Suppressed people are taken to be like
 * those of the cells that are shown.
 */
const suppressedRanges = ({ aggregate, sums, hiddenPeople }: EstimatedAggregate, cells: readonly Cell['values'][]) =>
  aggregate.block.measures.map((measure, i): Interval => {
    const shown = cells.flatMap((values) => values?.[i]!.value ?? []).filter(Number.isFinite);
    if (!isAdditive(measure)) return { low: Math.min(...shown), high: Math.max(...shown) };
    const share = hiddenPeople / total(sums[0]!.noised.values.map(Number));
    const partOf = (sign: number): number => share * total(shown.filter((value) => sign * value > 0));
    return { low: partOf(-1), high: partOf(1) };
  });

/** Decodes a cell's row-major index into its keys. */
const keysAt = ({ block, dimensions, keys: places }: PrintableAggregate, cell: number): Cell['keys'] => {
  const keys: (Constant | undefined)[] = Array.from({ length: block.keyCount });
  let remaining = cell;
  for (const [i, { cells }] of [...dimensions.entries()].toReversed()) {
    keys[places[i]!] = cells[remaining % cells.length];
    remaining = Math.floor(remaining / cells.length);
  }
  return keys;
};

/**
 * Computes each cell's measures. `addsCells` says that the post-processing sums or averages cells.
 */
export const cellsOf = (statement: PrintableStatement, estimated: EstimatedAggregate, addsCells: boolean): Cell[] => {
  const { aggregate, sums } = estimated;
  const { measures } = aggregate.block;
  // The offset keeps these seeds apart from those of the aggregate's sums.
  const seed = 1000 * statement.aggregates.indexOf(aggregate) + 500;
  const shown = sums[0]!.noised.values.flatMap((people, cell) => (people === null ? [] : [cell]));
  const noised = measures.map((measure, i) => {
    const values = shown.map((cell) => noisedValue(measure, sums, cell, seed + i));
    const keepsTotal = addsCells && statement.allowsForSelection && isAdditive(measure) && rangeOf(measure).low === 0;
    return keepsTotal ? notNegativeInTotal(values) : values;
  });
  const valuesAt = (at: number): NoisedValue[] =>
    measures.map((measure, i) => {
      const unclamped = noised[i]![at]!;
      const range =
        statement.statesBounds && !statement.mayBeBiased
          ? knownRange(estimated, measure, shown[at]!)
          : rangeOf(measure);
      const kept = keptWithin(unclamped, range, noised[wholeOf(measure, aggregate)]?.[at]);
      if (!statement.allowsForSelection) return isAdditive(measure) ? unclamped : kept;
      const bias = statement.statesBounds ? biasOf(measure, sums, shown[at]!) : undefined;
      return { ...kept, range, bias, openSides: statement.mayBeBiased ? BOTH_SIDES : openSides(estimated, measure) };
    });
  const byCell = new Map(shown.map((cell, at) => [cell, valuesAt(at)]));
  const cells = sums[0]!.noised.values.map((_, cell) => byCell.get(cell));
  const ifSuppressed = suppressedRanges(estimated, cells);
  return cells.map((values, cell) => ({ keys: keysAt(aggregate, cell), values, ifSuppressed }));
};

const SIGNIFICANT_DIGITS = 12;

/**
 * The number as the post-processing sees it. Null if there is none, or if it doesn't fit its type.
 */
export const cellNumber = ({ whole, type }: PrintableMeasure, value: number): number | null => {
  const limit = type === 'integer' ? 2 ** 31 - 1 : type === 'bigint' ? 2 ** 62 : Infinity;
  if (!(Math.abs(value) < limit)) return null;
  // Adding 0 turns -0 into 0.
  return whole ? Math.round(value) + 0 : Number(value.toPrecision(SIGNIFICANT_DIGITS));
};

/**
 * The table as JSON. A suppressed cell is absent, like an empty group, but an aggregate without
 * keys always has its row. With `run`, the values are those of that draw, and with
 * `choosesAgain` also those that HAVING and ORDER BY read.
 */
export const cellsJson = (
  { measures }: PrintableBlock,
  cells: readonly Cell[],
  run?: number,
  choosesAgain = false,
): string =>
  JSON.stringify(
    cells
      .filter(({ keys, values }) => values ?? keys.every((key) => key === undefined))
      .map(({ keys, values = [] }) => {
        const row: Record<string, Constant | number> = {};
        for (const [i, key] of keys.entries()) {
          row[`key${i}`] = key ?? null;
          row[`grouped${i}`] = Number(key === undefined);
        }
        for (const [i, { value, draws }] of values.entries()) {
          const drawn = cellNumber(measures[i]!, run === undefined ? value : draws()[run]!);
          row[`shown${i}`] = choosesAgain ? drawn : cellNumber(measures[i]!, value);
          row[`value${i}`] = drawn;
        }
        return row;
      }),
  );
