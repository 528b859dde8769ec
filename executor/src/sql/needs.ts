/**
 * Finds the columns that each relation must give, so that no other is scanned, sorted or stored.
 */
import type { Aggregate, Expression, Relation } from '@scs/protocol/sql';

/**
 * Stands among the needed names for a row's `ties`, the values that break the ties of a window's
 * order. No column has an empty name.
 */
export const TIES = '';

const columnsIn = (expression: Expression | undefined): readonly string[] => {
  if (!expression || expression.op === 'constant') return [];
  if (expression.op === 'column') return [expression.name];
  return 'args' in expression ? expression.args.flatMap(columnsIn) : columnsIn(expression.value);
};

export type Reader = Pick<Aggregate, 'value' | 'filter'>;
const readBy = (readers: readonly Reader[]): readonly string[] =>
  readers.flatMap(({ value, filter }) => [...columnsIn(value), ...columnsIn(filter)]);

/**
 * Returns the aggregates to compute. A distinct count is always computed, because its column
 * decides which rows a product keeps.
 */
export const neededAggregates = (aggregates: readonly Aggregate[], needed: ReadonlySet<string>): Aggregate[] =>
  aggregates.filter(({ name, fn }) => needed.has(name) || fn === 'countDistinct');

/** The names that a relation needs of one input. They may include names that the input lacks. */
interface InputNeed {
  readonly input: number;
  readonly names: readonly string[];
}

const neededBy = (relation: Relation, needed: ReadonlySet<string>): readonly InputNeed[] => {
  switch (relation.op) {
    case 'scan':
    case 'anybody':
      return [];
    case 'filter':
      return [{ input: relation.input, names: [...needed, ...columnsIn(relation.where)] }];
    case 'project': {
      const read = readBy(relation.columns.filter(({ name }) => needed.has(name)));
      return [{ input: relation.input, names: needed.has(TIES) ? [TIES, ...read] : read }];
    }
    case 'aggregate':
      return [
        { input: relation.input, names: [...relation.keys, ...readBy(neededAggregates(relation.aggregates, needed))] },
      ];
    case 'window': {
      const { input, partition, order, functions } = relation;
      if (functions.length === 0) return [{ input, names: [...needed] }];
      const read = [TIES, ...partition.flatMap(columnsIn), ...readBy([...order, ...functions])];
      return [{ input, names: [...needed, ...read] }];
    }
    case 'join':
    case 'product': {
      // Only a product passes on the ties of its right side.
      const ofRight = [...needed].filter((name) => name !== TIES || relation.op === 'product');
      return [
        { input: relation.left, names: [...needed, ...relation.on.map(({ left }) => left)] },
        { input: relation.right, names: [...ofRight, ...relation.on.map(({ right }) => right)] },
      ];
    }
  }
};

/** The relations on which the readers of `output` depend, each with the names needed of it. */
export const needsOf = (
  relations: readonly Relation[],
  output: number,
  readers: readonly Reader[],
): ReadonlyMap<number, ReadonlySet<string>> => {
  const needs = new Map([[output, new Set(readBy(readers))]]);
  for (let index = output; index >= 0; index--) {
    const needed = needs.get(index);
    if (!needed) continue;
    for (const { input, names } of neededBy(relations[index]!, needed))
      needs.set(input, new Set([...(needs.get(input) ?? []), ...names]));
  }
  return needs;
};
