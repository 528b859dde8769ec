/** Finds how many digits after the point a number can have, so that a join can count those. */
import type { Expression } from '@scs/protocol/sql';
import { remembered } from '@scs/protocol/core';
import { valuesOf } from './facts.ts';
import type { PersonRelation } from './relation.ts';
import { column } from './value.ts';

/** A Vault carries 12 digits, so this leaves a person amounts up to a million. */
export const MAX_JOINED_PLACES = 6;

export const placesOfConstant = (value: unknown): number => String(value).split('.')[1]?.length ?? 0;

/** These give a number with the most places of their operands. */
export const KEEP_PLACES: ReadonlySet<string> = new Set([
  'add',
  'subtract',
  'negate',
  'abs',
  'least',
  'greatest',
  'coalesce',
  'toDecimal',
]);

/** The most decimal places that the expression can have. Infinite for a quotient or a root. */
export const placesIn = (expression: Expression, relation: PersonRelation): number => {
  const ofColumn = remembered(({ operator, inputs, places }: PersonRelation) =>
    remembered((name: string): number => {
      if (operator.op === 'scan') return places?.get(name) ?? Infinity;
      const computed =
        operator.op === 'project' ? operator.columns : operator.op === 'aggregate' ? operator.aggregates : [];
      const value = computed.find((one) => one.name === name)?.value;
      const input = value ? inputs[0] : inputs.find(({ columns }) => columns.includes(name));
      return input ? placesOf(value ?? column(name), input) : Infinity;
    }),
  );
  const placesOf = (one: Expression, rows: PersonRelation): number => {
    if (valuesOf(one, rows.facts).type !== 'decimal') return 0;
    if (one.op === 'column') return ofColumn(rows)(one.name);
    if (one.op === 'constant') return placesOfConstant(one.value);
    if (!('args' in one)) return Infinity;
    const places = one.args.map((operand) => placesOf(operand, rows));
    if (one.op === 'multiply') return places[0]! + places[1]!;
    return one.op === 'case' || KEEP_PLACES.has(one.op) ? Math.max(...places) : Infinity;
  };
  return placesOf(expression, relation);
};
