/** The noised cells of a block, as the table that the post-processing reads. */
import type { Constant } from '@scs/protocol/sql';
import { clamp, type Interval } from '../gaussian.ts';
import { BOTH_SIDES, openSides } from '../intervals/bias.ts';
import { widened } from '../intervals/possible.ts';
import type { PrintableAggregate, PrintableBlock, PrintableMeasure, PrintableStatement } from '../printable.ts';
import { once } from '../remembered.ts';
import type { EstimatedAggregate } from '../scaling-report.ts';
import { total } from '../scaling/histogram.ts';
import { noisedValue, rangeOf, type NoisedValue } from '../statistics.ts';

export interface Cell {
  /** One for each key of the block. Undefined where the cell's grouping set leaves the key out. */
  readonly keys: readonly (Constant | undefined)[];
  /** One for each measure of the block. Undefined if the cell is suppressed. */
  readonly values: readonly NoisedValue[] | undefined;
  /** For each measure, the range in which a suppressed cell of its table is likely to lie. */
  readonly ifSuppressed: readonly Interval[];
}

const isAdditive = ({ statistic: { kind } }: PrintableMeasure): boolean => kind === 'count' || kind === 'sum';

/** The index of the count that the measure is a part of, as count(*) is for a count with FILTER. */
const wholeOf = (part: PrintableMeasure, { block, sums }: PrintableAggregate): number => {
  const { of, maxNorm, rowLimit = Infinity } = sums[part.sums[0]!]!;
  return block.measures.findIndex((whole) => {
    const { fn, ...conditions } = sums[whole.sums[0]!]!.of;
    const countsAll = whole.statistic.kind === 'count' && Object.keys(conditions).length === 0;
    return countsAll && isAdditive(part) && (of.fn === fn || (fn === 'people' ? maxNorm : rowLimit) <= 1);
  });
};

/** The draws follow a value that is moved, as its interval does. */
const keptWithin = (noised: NoisedValue, range: Interval, whole?: NoisedValue): NoisedValue => {
  const value = clamp(Math.min(noised.value, whole?.value ?? Infinity), range);
  const shift = value - noised.value || 0;
  const draws = once(() =>
    noised.draws().map((draw, run) => clamp(Math.min(draw + shift, whole?.draws()[run] ?? Infinity), range)),
  );
  return { value, draws, interval: () => widened(noised.interval(), [shift]) };
};

/** Suppressed people are taken to be like those of the cells that are shown. */
const suppressedRanges = ({ aggregate, sums, hiddenPeople }: EstimatedAggregate, cells: readonly Cell['values'][]) =>
  aggregate.block.measures.map((measure, i): Interval => {
    const shown = cells.flatMap((values) => values?.[i]!.value ?? []).filter(Number.isFinite);
    if (!isAdditive(measure)) return { low: Math.min(...shown), high: Math.max(...shown) };
    const share = hiddenPeople / total(sums[0]!.noised.values.map(Number));
    const partOf = (sign: number): number => share * total(shown.filter((value) => sign * value > 0));
    return { low: partOf(-1), high: partOf(1) };
  });

const keysAt = ({ block, dimensions, keys: places }: PrintableAggregate, cell: number): Cell['keys'] => {
  const keys: (Constant | undefined)[] = Array.from({ length: block.keyCount });
  let remaining = cell;
  for (const [i, { cells }] of [...dimensions.entries()].toReversed()) {
    keys[places[i]!] = cells[remaining % cells.length];
    remaining = Math.floor(remaining / cells.length);
  }
  return keys;
};

/** Where the statement `addsCells`, a negative count stays, because the total would be too high. */
export const cellsOf = (statement: PrintableStatement, estimated: EstimatedAggregate, addsCells: boolean): Cell[] => {
  const { aggregate, sums } = estimated;
  const { measures } = aggregate.block;
  const seed = 1000 * statement.aggregates.indexOf(aggregate) + 500;
  const valuesAt = (cell: number): NoisedValue[] => {
    const noised = measures.map((measure, i) => noisedValue(measure, sums, cell, seed + i));
    return measures.map((measure, i) => {
      const stays = isAdditive(measure) && (addsCells || !statement.allowsForSelection);
      const kept = stays ? noised[i]! : keptWithin(noised[i]!, rangeOf(measure), noised[wholeOf(measure, aggregate)]);
      if (!statement.allowsForSelection) return kept;
      return { ...kept, openSides: statement.mayBeBiased ? BOTH_SIDES : openSides(estimated, measure, cell) };
    });
  };
  const cells = sums[0]!.noised.values.map((people, cell) => (people === null ? undefined : valuesAt(cell)));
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
  return whole ? Math.round(value) + 0 : Number(value.toPrecision(SIGNIFICANT_DIGITS));
};

/**
 * The table as JSON. A suppressed cell is absent, like an empty group, but an aggregate without
 * keys always has its row. With `run`, the values are those of that draw, and with
 * `choosesAnew` also those that HAVING and ORDER BY read.
 */
export const cellsJson = (
  { measures }: PrintableBlock,
  cells: readonly Cell[],
  run?: number,
  choosesAnew = false,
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
          row[`shown${i}`] = choosesAnew ? drawn : cellNumber(measures[i]!, value);
          row[`value${i}`] = drawn;
        }
        return row;
      }),
  );
