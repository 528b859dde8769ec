/**
 * Builds the table that the post-processing reads, which is the SQL that runs on the noised
 * results. A block is a SELECT that aggregates across people. Its table has a row for each group,
 * or cell, and a value for each measure, such as avg(spend). Sum 0 counts a cell's people, and is
 * null where the cell is suppressed for having too few.
 */
import { placesOfCell } from '@scs/planner/formats';
import type { Constant } from '@scs/protocol/sql';
import { BOTH_SIDES, openSides } from '../intervals/bias.ts';
import { knownRange } from '../intervals/known-range.ts';
import { shiftsByLostEvents } from '../intervals/lost-events.ts';
import { biasOf } from '../intervals/marks.ts';
import { keptWithin, notNegativeInTotal } from '../intervals/possible.ts';
import type { PrintableAggregate, PrintableBlock, PrintableMeasure, PrintableStatement } from '../printable.ts';
import type { EstimatedAggregate } from '../sums.ts';
import type { Cell } from './cell.ts';
import { limitOfOnePerson, rangeOfOnePerson } from './one-person.ts';
import { pooledCells } from './pooled-cells.ts';
import { ruledOutCells } from './ruled-out.ts';
import { isAdditive, noisedValue, rangeOf, type NoisedValue } from './statistics.ts';

export type { Cell };

/**
 * Finds a count that the measure `part` can't exceed, as count(*) is for a count with FILTER.
 * Returns its index among the block's measures, or -1.
 */
const wholeOf = (part: PrintableMeasure, { block, sums }: PrintableAggregate): number => {
  const { of, maxNorm, rowLimit = Infinity } = sums[part.sums[0]!]!;
  return block.measures.findIndex((whole) => {
    const { fn, ...conditions } = sums[whole.sums[0]!]!.of;
    const countsAll = whole.statistic.kind === 'count' && Object.keys(conditions).length === 0;
    const mostPerCounted = fn === 'people' ? maxNorm : rowLimit;
    const staysBelowCount = of.fn === fn || mostPerCounted <= 1;
    return countsAll && isAdditive(part) && staysBelowCount;
  });
};

const valuesIfSuppressed = (estimated: EstimatedAggregate, cells: readonly Cell['values'][]): Cell['ifSuppressed'] => {
  const { aggregate, hiddenPeople } = estimated;
  const { measures } = aggregate.block;
  const ranges = measures.map((measure, i) =>
    rangeOfOnePerson(estimated, measure, cells.flatMap((values) => values?.[i]!.value ?? []).filter(Number.isFinite)),
  );
  const wholes = measures.map((measure) => wholeOf(measure, aggregate));
  return (size, endOf) => {
    const values = measures.map((measure, i) => {
      const ofOne = ranges[i]![endOf(measure)];
      if (!isAdditive(measure)) return ofOne;
      const ofMost = ofOne * Math.max(1, hiddenPeople);
      if (size === 'most') return ofMost;
      if (endOf(measure) === 'low' && ofOne > 0) return ofOne;
      // One person may lie far beyond the bound, and give their cell an extreme ratio.
      return Math.sign(ofMost) * Math.min(Math.abs(ofMost), limitOfOnePerson(estimated, measure));
    });
    return values.map((value, i) => Math.min(value, values[wholes[i]!] ?? Infinity));
  };
};

/** Decodes a cell's row-major index into its keys. */
export const keysAt = ({ block, dimensions, keys: places }: PrintableAggregate, cell: number): Cell['keys'] => {
  const keys: (Constant | undefined)[] = Array.from({ length: block.keyCount });
  for (const [i, at] of placesOfCell(dimensions, cell).entries()) keys[places[i]!] = dimensions[i]!.cells[at];
  return keys;
};

/**
 * Keeps the measures of one cell among their possible values, and adds what is known of their bias.
 * `noised` has one value for each measure. The statement's flags say which of these steps it takes.
 */
const possibleValues = (
  statement: PrintableStatement,
  estimated: EstimatedAggregate,
  cell: number,
  noised: readonly NoisedValue[],
): NoisedValue[] => {
  const { aggregate, sums } = estimated;
  // Older stored results lack `statesBounds` or `allowsForSelection`, and must print unchanged.
  const { statesBounds, mayBeBiased, allowsForSelection } = statement;
  return aggregate.block.measures.map((measure, i) => {
    const unclamped = noised[i]!;
    const range = statesBounds && !mayBeBiased ? knownRange(estimated, measure, cell) : rangeOf(measure);
    const clamped = keptWithin(unclamped, range, noised[wholeOf(measure, aggregate)]);
    if (!allowsForSelection) return isAdditive(measure) ? unclamped : clamped;
    const bias = statesBounds ? biasOf(measure, sums, cell) : undefined;
    if (mayBeBiased) return { ...clamped, range, bias, biasShifts: BOTH_SIDES };
    const biasShifts = [...openSides(estimated, measure), ...shiftsByLostEvents(estimated, measure, cell)];
    return { ...clamped, range, bias, biasShifts };
  });
};

const UNKNOWN_LABEL = '(unknown)';

/**
 * Computes the measures of each cell that can exist. `addsCells` says that the post-processing sums
 * or averages cells.
 */
export const cellsOf = (statement: PrintableStatement, estimated: EstimatedAggregate, addsCells: boolean): Cell[] => {
  const { aggregate, sums } = estimated;
  const { measures } = aggregate.block;
  // The offset keeps these seeds apart from those of the aggregate's sums.
  const seed = 1000 * statement.aggregates.indexOf(aggregate) + 500;
  const peopleByCell = sums[0]!.noised.values;
  const shown = peopleByCell.flatMap((people, cell) => (people === null ? [] : [cell]));
  const byMeasure = measures.map((measure, i) => {
    const values = shown.map((cell) => noisedValue(measure, sums, cell, seed + i));
    const keepsTotal = addsCells && statement.allowsForSelection && isAdditive(measure) && rangeOf(measure).low === 0;
    return keepsTotal ? notNegativeInTotal(values) : values;
  });
  const cells = peopleByCell.map((): Cell['values'] => undefined);
  for (const [at, cell] of shown.entries()) {
    const noised = byMeasure.map((values) => values[at]!);
    cells[cell] = possibleValues(statement, estimated, cell, noised);
  }
  const ifSuppressed = valuesIfSuppressed(estimated, cells);
  const { isRuledOut, unknownLabels } = ruledOutCells(aggregate, peopleByCell);
  const shared = new Map<string, Cell['keys']>();
  return cells.flatMap((values, cell): Cell[] => {
    if (isRuledOut(cell)) return [];
    const keys = keysAt(aggregate, cell);
    const pooled = aggregate.pooled?.find(
      ({ dimension, place }) => placesOfCell(aggregate.dimensions, cell)[dimension] === place,
    );
    const own = { keys, values, ifSuppressed, ...(estimated.isFaint?.[cell] && { isFaint: true }) };
    if (pooled) return pooledCells(own, pooled, aggregate);
    const unknown = unknownLabels(cell).map((dimension) => aggregate.keys[dimension]);
    if (unknown.length === 0) return [own];
    const known = keys.map((key, i) => (unknown.includes(i) ? UNKNOWN_LABEL : key));
    const name = JSON.stringify(known);
    if (!shared.has(name)) shared.set(name, known);
    return [{ keys, values, ifSuppressed, oneOf: shared.get(name) }];
  });
};

const SIGNIFICANT_DIGITS = 12;

/**
 * The number as the post-processing sees it. Null if there is none, or if it doesn't fit its type.
 */
export const cellNumber = ({ whole, type }: PrintableMeasure, value: number): number | null => {
  let limit = Infinity;
  if (type === 'integer') limit = 2 ** 31 - 1;
  if (type === 'bigint') limit = 2 ** 62;
  if (!(Math.abs(value) < limit)) return null;
  // Adding 0 turns -0 into 0.
  return whole ? Math.round(value) + 0 : Number(value.toPrecision(SIGNIFICANT_DIGITS));
};

/**
 * Writes the table as JSON. A suppressed cell is absent, like an empty group, but an aggregate
 * without keys always has its row.
 *
 * Measure i has two columns: the select list reads `value<i>`, and HAVING and ORDER BY read
 * `shown<i>`. With `run`, the first holds that simulated draw in place of the estimate. With
 * `choosesAgain` the second does too, so that the draw also chooses the rows.
 */
export const cellsJson = (
  { measures }: PrintableBlock,
  cells: readonly Pick<Cell, 'keys' | 'values'>[],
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
