/** Finds the keys that a statement can leave out of GROUP BY, so that its target error takes less budget. */
import type { PrivateAggregate, Report } from '@scs/planner';
import { cellsIn, possibleCellsIn } from '../bounds/sum-bound.ts';

export interface CoarserGrouping {
  /** The names of the keys' columns, as a list in words. */
  readonly keys: string;
  /** The factor by which the needed budget falls at least. */
  readonly saving: number;
}

/**
 * Returns the fewest keys, and among single keys the one of fewest values, that save the `wanted`
 * factor. Merging n cells makes a typical cell at least sqrt(n) times as large against its noise,
 * which saves the factor n. Only cells with people count, so `shownShare` discounts the others.
 */
export const coarserGrouping = (
  { statements }: Report,
  aggregate: PrivateAggregate,
  wanted: number,
  shownShare = possibleCellsIn(aggregate) / cellsIn(aggregate),
): CoarserGrouping | undefined => {
  const { block, dimensions, keys } = aggregate;
  const columns = statements.flatMap((statement) => statement.columns);
  const named = dimensions.flatMap(({ cells }, i) => {
    const column = columns.find(({ key }) => key?.block === block && key.index === keys[i]);
    return column ? [{ name: column.name, values: cells.length * shownShare ** (1 / dimensions.length) }] : [];
  });
  const left = named.toSorted((a, b) => a.values - b.values);
  const dropped: string[] = [];
  let saving = 1;
  while (saving < wanted && left.length > 0) {
    // If no key is enough, the index -1 takes the one with the most values.
    const index = left.findIndex(({ values }) => saving * values >= wanted);
    const [next] = left.splice(index, 1);
    dropped.push(next!.name);
    saving *= next!.values;
  }
  // Without any key, a total would answer another question.
  const isTable = dropped.length > 0 && dropped.length < dimensions.length;
  return saving >= wanted && isTable ? { keys: dropped.join(' and '), saving } : undefined;
};
