/** Checks how a plan's relations read each other. Each names its inputs by their indices. */
import type { JoinerRelation } from '../join/plan.ts';
import { inputsOf, MAX_RELATION_DEPTH, type Relation } from '../plan.ts';
import { malformed, tooLarge, type PlanPath } from '../problem.ts';

type Relations = readonly (Relation | JoinerRelation)[];

/** A statement, or a partial aggregate that a side of a join carries. */
export interface RelationReader {
  readonly input: number;
}

const GROUPING_OPERATORS = new Set(['aggregate', 'join', 'window', 'product']);

const checkOrderAndDepth = (relations: Relations, path: PlanPath): void => {
  const depths: number[] = [];
  for (const [index, relation] of relations.entries()) {
    const inputs = inputsOf(relation);
    const at = [...path, 'relations', index];
    if (inputs.some((input) => input >= index)) throw malformed('a relation reads only earlier ones', at);
    const depth = Math.max(0, ...inputs.map((input) => depths[input]! + 1));
    if (depth > MAX_RELATION_DEPTH)
      throw tooLarge(`the statement has more than ${MAX_RELATION_DEPTH} steps in a row`, at);
    depths.push(depth);
  }
};

const checkReaders = (relations: Relations, readers: readonly RelationReader[], path: PlanPath): void => {
  const danglingReader = readers.findIndex(({ input }) => input >= relations.length);
  if (danglingReader >= 0)
    throw malformed('there is no such relation', [...path, 'statements', danglingReader, 'input']);
  const used = new Set(readers.map(({ input }) => input));
  // A loop over a Set also visits the relations that are added meanwhile.
  for (const index of used) for (const input of inputsOf(relations[index]!)) used.add(input);
  const unused = relations.findIndex((_, index) => !used.has(index));
  if (unused >= 0) throw malformed('no statement reads this relation', [...path, 'relations', unused]);
};

/** A relation that is read twice may be computed twice, and so counts twice. */
const countGroupings = (relations: Relations, readers: readonly RelationReader[]): number => {
  const groupingsUpTo: number[] = [];
  for (const relation of relations) {
    let groupings = GROUPING_OPERATORS.has(relation.op) ? 1 : 0;
    for (const input of inputsOf(relation)) groupings += groupingsUpTo[input]!;
    groupingsUpTo.push(groupings);
  }
  return readers.reduce((sum, { input }) => sum + 1 + groupingsUpTo[input]!, 0);
};

/**
 * A slice groups its records once for each aggregate and each statement, so this bounds its work.
 */
const MAX_GROUPINGS = 192;

/**
 * Checks that each relation reads only earlier ones and is used, and that depth and work keep their
 * limits. `path` leads to the plan or side that has the relations.
 */
export const checkGraph = (relations: Relations, readers: readonly RelationReader[], path: PlanPath): void => {
  checkOrderAndDepth(relations, path);
  checkReaders(relations, readers, path);
  const groupings = countGroupings(relations, readers);
  if (groupings > MAX_GROUPINGS)
    throw tooLarge(`the report has ${groupings} groupings and joins, above ${MAX_GROUPINGS}; split it`);
};
