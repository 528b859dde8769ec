/** Finds how heavy the people of a sum can be, by the `heaviest` of its tables and columns. */
import type { Expression } from '@scs/protocol/sql';
import type { PrivateSum } from '../model.ts';
import type { PersonRelation } from '../algebra/relation.ts';
import { relationsIn } from '../algebra/tables-read.ts';
import { column, columnsIn } from '../algebra/value.ts';

/** The expression over the relation's inputs that gives this column. A count has none. */
const sourceOf = ({ operator }: PersonRelation, name: string): Expression | undefined => {
  if (operator.op === 'project') return operator.columns.find((one) => one.name === name)?.value;
  const aggregate = operator.op === 'aggregate' ? operator.aggregates.find((one) => one.name === name) : undefined;
  if (!aggregate) return column(name);
  return aggregate.fn === 'count' || aggregate.fn === 'countDistinct' ? undefined : aggregate.value;
};

/** The declaration of each stored number that the value reads. Infinite for one that has none. */
const declaredForColumns = (value: Expression, relation: PersonRelation): number[] => {
  const read = new Map([[relation, new Set(columnsIn(value))]]);
  const declared: number[] = [];
  // Each relation comes before its inputs, so a column is followed once, however many ways lead to it.
  for (const one of relationsIn([relation]).toSorted((a, b) => b.depth - a.depth)) {
    const names = [...(read.get(one) ?? [])].filter((name) => one.columns.includes(name));
    declared.push(...names.flatMap((name) => one.heaviest?.columns.get(name) ?? []));
    const sources = names.flatMap((name) => sourceOf(one, name) ?? []).flatMap(columnsIn);
    for (const input of one.inputs) read.set(input, new Set([...(read.get(input) ?? []), ...sources]));
  }
  return declared;
};

/**
 * Gives a sum the highest declaration among the columns that it reads, or else among its tables' rows. A join can repeat
 * a value, so there both count. The sum gets none if one of them is missing.
 */
export const withHeaviest = (sum: PrivateSum, relation: PersonRelation): PrivateSum => {
  const { of } = sum;
  const ofRows = relationsIn([relation]).flatMap(({ heaviest }) => heaviest?.rows ?? []);
  const ofColumns = of.fn === 'sum' ? declaredForColumns(of.value, relation) : [];
  const isOfOneTable = ofColumns.length > 0 && ofRows.length === 1;
  const heaviest = Math.max(1, ...ofColumns, ...(isOfOneTable ? [] : ofRows));
  // With one row each and no column, only the statement makes people differ, and nothing is declared of that.
  return heaviest > 1 && heaviest < Infinity ? { ...sum, heaviest } : sum;
};
