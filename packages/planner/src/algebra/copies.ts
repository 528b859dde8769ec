/**
 * Repeats each row once for every possible match in a bridge table, which stores a many-to-many
 * link such as that of films to actors. The scan reads the matches as side-by-side columns, and the
 * nth copy of a row picks the nth match. So the number of rows never depends on the data.
 */
import type { Expression } from '@scs/protocol/sql';
import { ANYBODY, factsOf, type PersonRelation } from './relation.ts';
import { anyOf } from './value-set.ts';
import { call, column } from './value.ts';

/**
 * Doubles each row. ANYBODY has one row without columns for each person. A product with it gives
 * each row once with the column `paired` true, and once more with `paired` false.
 */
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
  /** The value for each copy, by its number. A surplus copy gets an arbitrary option. */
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
