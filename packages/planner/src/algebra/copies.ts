/**
 * Repeats each row once for every possible match in a bridge table. The matches lie side by side in
 * the row's linked columns, and each copy picks its own. So no value decides the number of rows.
 */
import type { Expression } from '@scs/protocol/sql';
import { ANYBODY, factsOf, type PersonRelation } from './relation.ts';
import { anyOf } from './value-set.ts';
import { call, column } from './value.ts';

/** A product with `paired` has each row twice: beside the person's one empty row, and alone. */
const doubled = (rows: PersonRelation, paired: string): PersonRelation => ({
  operator: { op: 'product', on: [], limit: 1, paired },
  inputs: [rows, ANYBODY],
  columns: [...rows.columns, paired],
  facts: new Map([...rows.facts, ...factsOf([[paired, anyOf('boolean', false)]])]),
  depth: rows.depth + 1,
});

export const isDoubled = ({ operator, inputs }: PersonRelation): boolean =>
  operator.op === 'product' && inputs[1] === ANYBODY;

/** Makes `least` or more copies of each row. `bits` spell a copy's number, the lowest first. */
export const copiesOf = (rows: PersonRelation, least: number) => {
  const names = Array.from({ length: Math.ceil(Math.log2(least)) }, (_, i) => `_copy${rows.depth + i}`);
  return { relation: names.reduce(doubled, rows), bits: names.map(column) };
};

export interface Choice {
  readonly bits: readonly Expression[];
  /** One for each copy. A copy beyond them gets any. */
  readonly options: readonly Expression[];
}

const choices = new WeakMap<Expression, Choice>();

/** Returns nested CASEs that pick each copy's option by the bits of its number. */
export const picked = (choice: Choice): Expression => {
  const [bit, ...bits] = choice.bits;
  if (!bit || choice.options.length === 1) return choice.options[0]!;
  const half = (parity: number) => picked({ bits, options: choice.options.filter((_, i) => i % 2 === parity) });
  const expression = call('case', bit, half(1), half(0));
  choices.set(expression, choice);
  return expression;
};

/** The inverse of `picked`. Any other expression is its own only option. */
export const choiceIn = (expression: Expression): Choice =>
  choices.get(expression) ?? { bits: [], options: [expression] };
