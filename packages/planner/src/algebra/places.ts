/**
 * Finds how many digits after the point a number can have. A join across Vaults adds only whole
 * numbers, so it scales a decimal by that many digits: 1.25 becomes 125.
 */
import type { Expression } from '@scs/protocol/sql';
import { valuesOf } from './facts.ts';
import type { PersonRelation } from './relation.ts';
import { column } from './value.ts';

/** The joiner's numbers have 15 exact digits, so six places leave nine before the point. */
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

/** The places of each relation's columns. Many expressions may lead to the same column. */
type Cache = Map<PersonRelation, Map<string, number>>;

/** The expression over the relation's input that it projects or aggregates into this column. */
const definitionOf = (name: string, { operator }: PersonRelation): Expression | undefined => {
  if (operator.op === 'project') return operator.columns.find((one) => one.name === name)?.value;
  if (operator.op === 'aggregate') return operator.aggregates.find((one) => one.name === name)?.value;
  return undefined;
};

const columnPlaces = (name: string, relation: PersonRelation, cache: Cache): number => {
  const { operator, inputs, places } = relation;
  if (operator.op === 'scan') return places?.get(name) ?? Infinity;
  if (operator.op === 'union') return Math.max(...inputs.map((input) => expressionPlaces(column(name), input, cache)));
  const definition = definitionOf(name, relation);
  if (definition) return expressionPlaces(definition, inputs[0]!, cache);
  const input = inputs.find(({ columns }) => columns.includes(name));
  return input ? expressionPlaces(column(name), input, cache) : Infinity;
};

const cachedColumnPlaces = (name: string, relation: PersonRelation, cache: Cache): number => {
  const byName = cache.get(relation) ?? new Map<string, number>();
  cache.set(relation, byName);
  if (!byName.has(name)) byName.set(name, columnPlaces(name, relation, cache));
  return byName.get(name)!;
};

const expressionPlaces = (expression: Expression, relation: PersonRelation, cache: Cache): number => {
  if (valuesOf(expression, relation.facts).type !== 'decimal') return 0;
  if (expression.op === 'column') return cachedColumnPlaces(expression.name, relation, cache);
  if (expression.op === 'constant') return placesOfConstant(expression.value);
  if (!('args' in expression)) return Infinity;
  const places = expression.args.map((operand) => expressionPlaces(operand, relation, cache));
  if (expression.op === 'multiply') return places[0]! + places[1]!;
  return expression.op === 'case' || KEEP_PLACES.has(expression.op) ? Math.max(...places) : Infinity;
};

/** The most decimal places that the expression can have. Infinite for a quotient or a root. */
export const placesIn = (expression: Expression, relation: PersonRelation): number =>
  expressionPlaces(expression, relation, new Map());
