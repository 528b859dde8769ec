/** UNION and FULL JOIN of rows across Vaults. Both put the rows of two relations of one person together. */
import type { Expression } from '@scs/protocol/sql';
import { aggregate, pairedWith, type PersonRelation } from '../algebra/relation.ts';
import { unionOf } from '../algebra/union.ts';
import { column, expressionsOf, identifies, isTrue, misusedIdentity, TRUE, type Value } from '../algebra/value.ts';
import type { Context } from '../bind/scope.ts';
import { Refusal } from '../refusal.ts';
import { unify } from './operators.ts';
import { tieSubjects } from './same-person.ts';

export interface Rows {
  readonly relation: PersonRelation;
  readonly values: readonly Value[];
}

/** Gives a value of each input the type that both have together. */
const inCommonType = (pair: readonly [Value, Value], both: PersonRelation, context: Context, at: object): Value[] => {
  const [first, second] = pair;
  if (!pair.some(identifies)) return unify(pair, { context, relation: both, bindings: [] }, at);
  if (first.type !== second.type) throw misusedIdentity(identifies(first) ? first : second, at);
  tieSubjects(pair, context, at);
  return [...pair];
};

/** UNION ALL. A column keeps its table's settings only if both inputs have it from that table. */
export const allRowsOf = (left: Rows, right: Rows, context: Context, at: object): Rows => {
  if (left.values.length !== right.values.length)
    throw new Refusal('SqlInvalid', 'Both queries of UNION must select the same number of columns.', at);
  // A constant stays one, since its type may follow from the other input's.
  const { all, carried } = pairedWith(left.relation, right.relation, expressionsOf(right.values));
  const ofRight = right.values.map((value, i) =>
    value.expression.op === 'constant' ? value : { ...value, expression: carried[i]! },
  );
  const pairs = left.values.map((value, i) => inCommonType([value, ofRight[i]!], all, context, at));
  const inputOf = (side: 0 | 1) => ({
    relation: all.inputs[side]!,
    values: pairs.map((pair) => pair[side]!.expression),
  });
  const { relation, columns } = unionOf(inputOf(0), inputOf(1));
  const values = pairs.map(([first, second], i): Value => {
    const { type, subjectOf } = first!;
    if (type === 'subject' && isTrue(first!.expression) && isTrue(second!.expression)) return first!;
    const common = first!.source === second!.source ? first! : { type, subjectOf, hasZone: first!.hasZone };
    return { ...common, unit: first!.unit === second!.unit ? first!.unit : undefined, expression: columns[i]! };
  });
  return { relation, values };
};

/** Each different row of a person once. */
export const distinctRowsOf = ({ relation, values }: Rows, location: number | undefined): Rows => {
  const varying = values.filter(({ expression }) => expression !== TRUE);
  const grouped = aggregate(relation, expressionsOf(varying), [], location);
  const keyOf = (value: Value): Expression => column(grouped.keys[varying.indexOf(value)]!);
  return {
    relation: grouped.relation,
    values: values.map((value) => (varying.includes(value) ? { ...value, expression: keyOf(value) } : value)),
  };
};
