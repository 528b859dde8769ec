/** The noised cells of a block, as the table that the post-processing reads. */
import { cellCount, type Constant } from '@scs/protocol/sql';
import type { PrintableBlock, PrintableMeasure, PrintableAggregate } from './printable.ts';
import { noisedValue, type NoisedValue } from './statistics.ts';
import type { EstimatedSum } from './true-sums.ts';

export interface Cell {
  /** One for each key of the block. Undefined where the cell's grouping set leaves the key out. */
  readonly keys: readonly (Constant | undefined)[];
  /** One for each measure of the block. Undefined if the cell is suppressed. */
  readonly values: readonly NoisedValue[] | undefined;
}

/** `seed` differs between the aggregates of a statement. */
export const cellsOf = (aggregate: PrintableAggregate, sums: readonly EstimatedSum[], seed: number): Cell[] =>
  Array.from({ length: cellCount({ dimensions: [...aggregate.dimensions] }) }, (_, cell) => {
    const keys: (Constant | undefined)[] = Array.from({ length: aggregate.block.keyCount });
    let remaining = cell;
    for (const [i, { cells }] of [...aggregate.dimensions.entries()].toReversed()) {
      keys[aggregate.keys[i]!] = cells[remaining % cells.length];
      remaining = Math.floor(remaining / cells.length);
    }
    const isSuppressed = sums[0]!.noised.values[cell] === null;
    return {
      keys,
      values: isSuppressed
        ? undefined
        : aggregate.block.measures.map((measure, i) => noisedValue(measure, sums, cell, 1000 * seed + 500 + i)),
    };
  });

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
