/** Turns trees of relations into the lists of a plan, without duplicates or unused columns. */
import type { Expression, JoinerRelation, Relation, Statement } from '@scs/protocol/sql';
import type { RelationTree } from '../algebra/relation.ts';
import { columnsIn, origins, withOrigin } from '../algebra/value.ts';

type Listed = Relation | JoinerRelation;

const inputsOf = (relation: Listed): readonly number[] => {
  if ('left' in relation) return [relation.left, relation.right];
  return 'input' in relation ? [relation.input] : [];
};

/** The inverse of `inputsOf`. */
const inputFields = ([first, second]: readonly number[]): object => {
  if (first === undefined) return {};
  return second === undefined ? { input: first } : { left: first, right: second };
};

const withInputs = <R extends Listed>(operator: object, inputs: readonly number[]): R =>
  withOrigin({ ...operator, ...inputFields(inputs) }, origins.get(operator)) as R;

/** Lists the relations of trees, each after its inputs. Equal relations are listed once. */
export class RelationList<R extends Listed> {
  readonly relations: R[] = [];
  readonly #byContent = new Map<string, number>();
  readonly #visited = new Map<RelationTree, number>();
  readonly #operatorOf: (tree: RelationTree) => object;

  constructor(operatorOf = ({ operator }: RelationTree): object => operator) {
    this.#operatorOf = operatorOf;
  }

  /** Lists the tree if it is new, and returns the index of its root. */
  indexOf(tree: RelationTree): number {
    const known = this.#visited.get(tree);
    if (known !== undefined) return known;
    const operator = this.#operatorOf(tree);
    const inputs = tree.inputs.map((input) => this.indexOf(input));
    const index = this.#addOnce(withInputs<R>(operator, inputs));
    this.#visited.set(tree, index);
    return index;
  }

  #addOnce(relation: R): number {
    const content = JSON.stringify(relation);
    if (!this.#byContent.has(content)) {
      this.#byContent.set(content, this.relations.length);
      this.relations.push(relation);
    }
    return this.#byContent.get(content)!;
  }
}

const expressionsOf = (part: { readonly filter?: Expression; readonly value?: Expression }): Expression[] =>
  [part.filter, part.value].filter((expression) => expression !== undefined);

/** The relation with only the columns that are `wanted`, and the columns that it then reads. */
const narrowed = (relation: Listed, wanted: ReadonlySet<string>): { relation: Listed; reads: string[] } => {
  switch (relation.op) {
    case 'scan':
      return {
        relation: { ...relation, columns: relation.columns.filter((name) => wanted.has(name)).toSorted() },
        reads: [],
      };
    case 'carried':
    case 'anybody':
      return { relation, reads: [] };
    case 'union': {
      const columns = relation.columns.filter((name) => wanted.has(name));
      return { relation: { ...relation, columns }, reads: columns };
    }
    case 'filter':
      return { relation, reads: [...wanted, ...columnsIn(relation.where)] };
    case 'project': {
      const columns = relation.columns.filter(({ name }) => wanted.has(name));
      return { relation: { ...relation, columns }, reads: columns.flatMap(({ value }) => columnsIn(value)) };
    }
    case 'aggregate': {
      const aggregates = relation.aggregates.filter(({ name }) => wanted.has(name));
      return {
        relation: { ...relation, aggregates },
        reads: [...relation.keys, ...aggregates.flatMap(expressionsOf).flatMap(columnsIn)],
      };
    }
    case 'window': {
      const functions = relation.functions.filter(({ name }) => wanted.has(name));
      const expressions = [...relation.partition, ...[...relation.order, ...functions].flatMap(expressionsOf)];
      return { relation: { ...relation, functions }, reads: [...wanted, ...expressions.flatMap(columnsIn)] };
    }
    case 'join':
    case 'product':
      return { relation, reads: [...wanted, ...relation.on.flatMap(({ left, right }) => [left, right])] };
    case 'pair':
      return { relation, reads: [...wanted, ...columnsIn(relation.on), ...relation.order.map(({ column }) => column)] };
  }
};

/** Something that reads these columns of a relation. */
export interface Reader {
  readonly input: number;
  readonly reads: Iterable<string>;
}

export const readerOf = (statement: Statement): Reader => {
  const contributions = (statement.kind === 'sums' ? statement.sums : statement.histograms).map(({ of }) => of);
  return {
    input: statement.input,
    reads: [...statement.dimensions, ...contributions].flatMap(expressionsOf).flatMap(columnsIn),
  };
};

export interface Narrowed<R> {
  readonly relations: R[];
  /** For each of these relations, the names that are asked of it. */
  readonly wanted: readonly ReadonlySet<string>[];
  readonly indexOf: (former: number) => number;
}

/** The indices of the relations that the readers need, each after those of its inputs. */
const neededInOrder = (relations: readonly Listed[], readers: readonly Reader[]): number[] => {
  const order: number[] = [];
  const visit = (index: number): void => {
    if (order.includes(index)) return;
    for (const input of inputsOf(relations[index]!)) visit(input);
    order.push(index);
  };
  for (const { input } of readers) visit(input);
  return order;
};

/**
 * Keeps only the relations and columns that the readers need. The result's order depends only on
 * the readers, and not on the order of the given list.
 */
export const narrowedTo = <R extends Listed>(relations: readonly R[], readers: readonly Reader[]): Narrowed<R> => {
  const order = neededInOrder(relations, readers);
  const indexOf = (former: number): number => order.indexOf(former);
  const wanted = relations.map(() => new Set<string>());
  const addWanted = ({ input, reads }: Reader): void => {
    for (const name of reads) wanted[input]!.add(name);
  };
  for (const reader of readers) addWanted(reader);

  // Going backwards, all readers of a relation have named their columns before it is narrowed.
  const kept: R[] = [];
  for (const index of order.toReversed()) {
    const original = relations[index]!;
    const { relation, reads } = narrowed(original, wanted[index]!);
    for (const input of inputsOf(original)) addWanted({ input, reads });
    kept.push(withInputs<R>(withOrigin(relation, origins.get(original)), inputsOf(original).map(indexOf)));
  }
  return { relations: kept.toReversed(), wanted: order.map((index) => wanted[index]!), indexOf };
};
