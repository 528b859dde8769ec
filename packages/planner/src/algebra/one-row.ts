/**
 * Finds out whether a relation has one row at most for each person, or for each key. A person has
 * one row if any of these holds:
 * - the rows are unique by columns that are fixed, which means that a person has one value in them;
 * - the inputs have one row, and the operator adds none;
 * - a condition keeps one row number, as in row_number() OVER (PARTITION BY subject) = 1.
 *
 * A `join` looks up at most one right row for each left row. A `product` or a `pairing` can match
 * several. A product with `paired` also keeps each left row once more, beside NULLs.
 */
import type { Expression } from '@scs/protocol/sql';
import { isDoubled } from './copies.ts';
import { valuesOf } from './facts.ts';
import type { PersonRelation } from './relation.ts';
import { mostRows } from './row-limits.ts';
import { pointsOf } from './value-set.ts';
import { column, columnsIn, isTrue } from './value.ts';
import { relationsIn } from './tables-read.ts';

interface PerPerson {
  readonly hasOneRow: boolean;
  /** The columns that have the same value in all rows of a person. */
  readonly fixed: readonly string[];
}

const cache = new WeakMap<PersonRelation, PerPerson>();

const fixedColumns = ({ operator, inputs: [input, right], columns }: PersonRelation): readonly string[] => {
  if (!input || operator.op === 'union') return [];
  const isFixed = (name: string): boolean => perPerson(input).fixed.includes(name);
  if (operator.op === 'aggregate') return operator.keys.filter(isFixed);
  if (operator.op === 'project')
    return operator.columns.filter(({ value }) => columnsIn(value).every(isFixed)).map(({ name }) => name);
  const joinsOneRow = operator.op === 'join' && operator.on.every(({ left }) => isFixed(left));
  const isInnerProduct = operator.op === 'product' && operator.paired === undefined;
  const fixedOnRight = isInnerProduct ? perPerson(right!).fixed : [];
  return columns.filter((name) => {
    if (input.columns.includes(name)) return isFixed(name);
    return joinsOneRow || fixedOnRight.includes(name);
  });
};

const addsNoRows = ({ operator }: PersonRelation): boolean =>
  ['filter', 'project', 'join', 'window'].includes(operator.op);

/** Whether the column is a row number over all of a person's rows, as for DISTINCT ON (subject). */
const isRowNumber = (relation: PersonRelation, name: string): boolean => {
  const { operator } = relation;
  const input = relation.inputs[0];
  if (!input || !addsNoRows(relation)) return false;
  if (operator.op === 'window' && operator.functions.some((one) => one.name === name && one.fn === 'rowNumber'))
    return operator.partition.flatMap(columnsIn).every((key) => perPerson(input).fixed.includes(key));
  const value = operator.op === 'project' ? operator.columns.find((one) => one.name === name)?.value : column(name);
  return value?.op === 'column' && input.columns.includes(value.name) && isRowNumber(input, value.name);
};

const keepsOneRow = (relation: PersonRelation): boolean => {
  const { operator, inputs, columns, facts } = relation;
  if (operator.op === 'product') return operator.paired === undefined && inputs.every(hasOneRowEach);
  if (!addsNoRows(relation)) return false;
  if (hasOneRowEach(inputs[0]!)) return true;
  const hasOneValue = (name: string): boolean => pointsOf(valuesOf(column(name), facts), 1) !== undefined;
  return columns.some((name) => isRowNumber(relation, name) && hasOneValue(name));
};

const perPerson = (relation: PersonRelation): PerPerson => {
  const earlier = cache.get(relation);
  if (earlier) return earlier;
  const fixed = fixedColumns(relation);
  const isKeyFixed = relation.uniqueBy?.every((name) => fixed.includes(name)) ?? false;
  const hasOneRow = isKeyFixed || keepsOneRow(relation);
  const found = { hasOneRow, fixed: hasOneRow ? relation.columns : fixed };
  cache.set(relation, found);
  return found;
};

/**
 * Whether a person has at most one row. GROUP BY subject, age counts too, if the catalogue says
 * that a person has one age.
 */
export const hasOneRowEach = (relation: PersonRelation): boolean => perPerson(relation).hasOneRow;

/** Whether the operators prove one row per person, so the masters need not trust the catalogue. */
export const isGroupedBySubject = (relation: PersonRelation): boolean => {
  const { operator, inputs } = relation;
  if (operator.op === 'aggregate') return operator.keys.length === 0;
  return operator.op === 'anybody' || (addsNoRows(relation) && isGroupedBySubject(inputs[0]!));
};

/** The name under which the relation passes a column of its input on, if it does. */
const outputNameOf = ({ operator, columns }: PersonRelation, inputName: string): string | undefined => {
  if (operator.op !== 'project') return columns.find((name) => name === inputName);
  return operator.columns.find(({ value }) => value.op === 'column' && value.name === inputName)?.name;
};

/** In a join, whether the catalogue claims that a person has one row at most in all Vaults together. */
const isOneRowOfPerson = (relation: PersonRelation): boolean =>
  mostRows(relation) === 1 &&
  relationsIn([relation]).every(({ operator, use }) => operator.op !== 'scan' || use?.isPerson === true);

/**
 * The columns in which no two rows of a person agree, unless one is NULL. That is a claim of the
 * catalogue, so a plan that relies on it must also enforce it.
 */
const declaredKey = (relation: PersonRelation): readonly string[] | undefined => {
  const { operator } = relation;
  const [input, right] = relation.inputs;
  if (!input) return relation.key;
  if (isDoubled(relation)) return undefined;
  if (operator.op === 'product' && operator.limit === undefined) {
    // A product without a limit pairs no right row twice, so the right key still holds.
    const key = declaredKey(right!);
    return key?.length ? key : undefined;
  }
  if (operator.op === 'pairing' && isOneRowOfPerson(right!)) return declaredKey(input);
  if (operator.op === 'pairing' && isOneRowOfPerson(input)) return declaredKey(right!);
  const repeatsRows = ['pairing', 'union'].includes(operator.op) || (operator.op === 'product' && operator.limit !== 1);
  if (repeatsRows) return undefined;
  const names = declaredKey(input)?.map((name) => outputNameOf(relation, name));
  return names?.every((name) => name !== undefined) ? names : undefined;
};

/** Whether each name occurs among the values as a plain column. False without names. */
export const areAmong = (names: readonly string[] | undefined, values: readonly Expression[]): boolean =>
  names?.every((name) => values.some((value) => value.op === 'column' && value.name === name)) ?? false;

/** The relation's declared key, if these values include it. A join on them meets one row. */
export const keyAmong = (relation: PersonRelation, values: readonly Expression[]): readonly string[] | undefined => {
  const key = declaredKey(relation);
  return areAmong(key, values) ? key : undefined;
};

/** The left keys on which alone it depends whether the outer join with this flag finds a match. */
const keysBehind = (flag: string, { operator, inputs: [input] }: PersonRelation): readonly string[] | undefined => {
  if (operator.op === 'pairing') return operator.matched === flag && isTrue(operator.on) ? [] : undefined;
  if (operator.op === 'join') return operator.matched === flag ? operator.on.map(({ left }) => left) : undefined;
  // Without a further condition, `leftProduct` keeps every pair by its flag alone.
  const kept = operator.op === 'filter' && operator.where.op === 'or' ? operator.where.args[0] : undefined;
  const pairs = input?.operator;
  if (pairs?.op !== 'product' || pairs.paired !== flag || kept?.op !== 'column') return undefined;
  return pairs.on.map(({ left }) => left);
};

/** Whether a person's rows that agree in the values are known to agree in the column. */
export const isDecidedBy = (values: readonly Expression[], name: string, relation: PersonRelation): boolean => {
  const isKnown = (one: string): boolean => areAmong([one], values) || perPerson(relation).fixed.includes(one);
  return isKnown(name) || relationsIn([relation]).some((below) => keysBehind(name, below)?.every(isKnown));
};
