/**
 * Finds the columns that have one value in each group, because GROUP BY holds their table's key.
 * PostgreSQL requires the key itself in GROUP BY. Like the SQL standard, this file also accepts a
 * column that is equal to the key.
 *
 * For example, after orders o JOIN items i ON i.order_id = o.id, GROUP BY i.order_id determines
 * o.id, and so every column of orders. Such a rule is called a functional dependency.
 */
import type { JoinExpr, Node, SelectStmt } from 'libpg-query';
import { as, binaryOperation, conjuncts, findOwn, fromItems, namesOf } from '../postgres/syntax-tree.ts';
import { scan } from '../algebra/relation.ts';
import { keyOf, type Value } from '../algebra/value.ts';
import { selectOf, tablesNamedIn } from './links.ts';
import { bindingsNamed, type Binding, type Scope } from './scope.ts';

/** Rows that agree in all of `from` agree in all of `to`. */
interface Dependency {
  readonly from: readonly Binding[];
  readonly to: readonly Binding[];
}

const columnsOfItem = (item: Node, { bindings }: Scope): Binding[] => {
  const range = as('RangeVar', item);
  if (!range) return [];
  const tableName = range.alias?.aliasname ?? range.relname;
  return bindings.filter(({ table }) => table === tableName);
};

/** A subquery may put columns of several rows side by side, so only a table itself has a key. */
const keyDependencies = (item: Node, scope: Scope): Dependency[] => {
  if (selectOf(item, scope.context)) return [];
  const [table] = tablesNamedIn(item, scope.context.tables);
  if (!table) return [];
  const to = columnsOfItem(item, scope);
  const keys: (readonly string[])[] = [];
  if (table.onePerSubject) keys.push(['subject']);
  // A scan drops a declared key if one of its columns merges stored values.
  if (table.key && scan(table).key) keys.push(table.key);
  return keys.flatMap((key) => {
    // The person's column has no source, and goes by its type `subject`.
    const from = to.filter(({ value }) => key.includes(value.source?.name ?? value.type));
    return from.length === key.length ? { from, to } : [];
  });
};

/** The two columns of `a = b`. Empty for any other condition. */
const equalColumns = (node: Node, { bindings }: Scope): Binding[] => {
  const { operator, left, right } = binaryOperation(node) ?? {};
  const sides = [left, right].map((side) =>
    side && 'ColumnRef' in side ? bindingsNamed(side.ColumnRef, bindings) : [],
  );
  return operator === '=' && sides.every((side) => side.length === 1) ? sides.flat() : [];
};

const eachWay = (equal: readonly Binding[]): Dependency[] => equal.map((one) => ({ from: [one], to: equal }));

const joinDependencies = ({ jointype, quals, usingClause, rarg }: JoinExpr, scope: Scope): Dependency[] => {
  const right = columnsOfItem(rarg!, scope);
  const merged = scope.bindings.filter(({ table, qualifiedOnly }) => table === undefined && !qualifiedOnly);
  const conditions = [
    ...conjuncts(quals).map((node) => equalColumns(node, scope)),
    ...namesOf(usingClause).map((name) => [...merged, ...right].filter((one) => one.name === name)),
  ];
  const equalities = conditions.filter((columns) => columns.length === 2);
  if (jointype === 'JOIN_INNER') return equalities.flatMap(eachWay);
  if (jointype !== 'JOIN_LEFT') return [];
  // Under a further condition, equal left rows could differ in whether they match.
  if (equalities.length < conditions.length) return [];
  const isRight = (binding: Binding): boolean => right.includes(binding);
  if (equalities.some((columns) => columns.every(isRight))) return [];
  const compared = equalities.flat();
  return [{ from: compared.filter((binding) => !isRight(binding)), to: compared }];
};

const fingerprintOf = ({ type, expression }: Value): string => `${type} ${keyOf(expression)}`;

/** Returns a test of whether a value is one of the grouped ones, or is determined by them. */
export const dependsOn = (grouped: readonly Value[], select: SelectStmt, scope: Scope): ((value: Value) => boolean) => {
  const known = new Set(grouped.map(fingerprintOf));
  const isKnown = (value: Value): boolean => known.has(fingerprintOf(value));
  // A key is unique only within one Vault, so it determines nothing in a join across Vaults.
  if (scope.context.report.matching) return isKnown;
  const dependencies = [
    ...fromItems(select.fromClause).flatMap((item) => keyDependencies(item, scope)),
    ...findOwn('JoinExpr', select.fromClause).flatMap((join) => joinDependencies(join, scope)),
    ...conjuncts(select.whereClause).flatMap((node) => eachWay(equalColumns(node, scope))),
  ];
  // Apply the dependencies until they add nothing more.
  let sizeBefore: number;
  do {
    sizeBefore = known.size;
    const met = dependencies.filter(({ from }) => from.every(({ value }) => isKnown(value)));
    for (const { value } of met.flatMap(({ to }) => to)) known.add(fingerprintOf(value));
  } while (known.size > sizeBefore);
  return isKnown;
};
