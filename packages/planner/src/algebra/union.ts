/** Builds UNION ALL of one person's rows, which only the joiner of a join across Vaults has. */
import type { Expression } from '@scs/protocol/sql';
import { valuesOf } from './facts.ts';
import { factsOf, project, type PersonRelation } from './relation.ts';
import { union } from './value-set.ts';
import { column } from './value.ts';

/** The rows of a relation, and the values that it gives to the union's columns. */
export interface UnionInput {
  readonly relation: PersonRelation;
  readonly values: readonly Expression[];
}

/** Both inputs' values must agree in number and type. */
export const unionOf = (left: UnionInput, right: UnionInput): { relation: PersonRelation; columns: Expression[] } => {
  const depth = Math.max(left.relation.depth, right.relation.depth) + 2;
  const names = left.values.map((_, i) => `_union${depth}_${i}`);
  const renamed = ({ relation, values }: UnionInput): PersonRelation =>
    project(
      relation,
      values.map((value, i) => ({ name: names[i]!, value })),
    );
  const inputs = [renamed(left), renamed(right)] as const;
  const setOf = (name: string) =>
    union(valuesOf(column(name), inputs[0].facts), valuesOf(column(name), inputs[1].facts));
  const relation: PersonRelation = {
    operator: { op: 'union', columns: names },
    inputs,
    columns: names,
    facts: factsOf(names.map((name) => [name, setOf(name)])),
    fixed: new Set(),
    depth,
  };
  return { relation, columns: names.map(column) };
};
