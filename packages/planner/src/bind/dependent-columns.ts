/**
 * Finds the columns that have one value in each group, because GROUP BY holds their table's key.
 * PostgreSQL wants that very column. The SQL standard also follows equalities, and so does this.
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
  return bindings.filter(({ table }) => range && table === (range.alias?.aliasname ?? range.relname));
};

/** A subquery may put columns of several rows side by side, so only a table itself has a key. */
const ofKey = (item: Node, scope: Scope): Dependency[] => {
  const [table] = selectOf(item, scope.context) ? [] : tablesNamedIn(item, scope.context.tables);
  if (!table) return [];
  const to = columnsOfItem(item, scope);
  const keys = [...(table.onePerSubject ? [['subject']] : []), ...(table.key && scan(table).key ? [table.key] : [])];
  return keys.flatMap((key) => {
    const from = to.filter(({ value }) => key.includes(value.source?.name ?? value.type));
    return from.length === key.length ? { from, to } : [];
  });
};

const equalColumns = (node: Node, { bindings }: Scope): Binding[] => {
  const { operator, left, right } = binaryOperation(node) ?? {};
  const sides = [left, right].map((side) =>
    side && 'ColumnRef' in side ? bindingsNamed(side.ColumnRef, bindings) : [],
  );
  return operator === '=' && sides.every((side) => side.length === 1) ? sides.flat() : [];
};

const eachWay = (equal: readonly Binding[]): Dependency[] => equal.map((one) => ({ from: [one], to: equal }));

const ofJoin = ({ jointype, quals, usingClause, rarg }: JoinExpr, scope: Scope): Dependency[] => {
  const right = columnsOfItem(rarg!, scope);
  const merged = scope.bindings.filter(({ table, qualifiedOnly }) => table === undefined && !qualifiedOnly);
  const pairs = [
    ...conjuncts(quals).map((node) => equalColumns(node, scope)),
    ...namesOf(usingClause).map((name) => [...merged, ...right].filter((one) => one.name === name)),
  ];
  if (jointype === 'JOIN_INNER') return pairs.filter((pair) => pair.length === 2).flatMap(eachWay);
  // Under a further condition, equal left rows could differ in whether they match.
  if (jointype !== 'JOIN_LEFT' || pairs.some((pair) => pair.length !== 2)) return [];
  if (pairs.some((pair) => pair.every((one) => right.includes(one)))) return [];
  const all = pairs.flat();
  return [{ from: all.filter((one) => !right.includes(one)), to: all }];
};

const fingerprintOf = ({ type, expression }: Value): string => `${type} ${keyOf(expression)}`;

/** Returns a test of whether a value is one of the grouped ones, or is determined by them. */
export const dependsOn = (grouped: readonly Value[], select: SelectStmt, scope: Scope): ((value: Value) => boolean) => {
  const known = new Set(grouped.map(fingerprintOf));
  const isKnown = (value: Value): boolean => known.has(fingerprintOf(value));
  // A key holds within one Vault.
  if (scope.context.report.matching) return isKnown;
  const dependencies = [
    ...fromItems(select.fromClause).flatMap((item) => ofKey(item, scope)),
    ...findOwn('JoinExpr', select.fromClause).flatMap((join) => ofJoin(join, scope)),
    ...conjuncts(select.whereClause).flatMap((node) => eachWay(equalColumns(node, scope))),
  ];
  // Apply the dependencies until they add nothing more.
  for (let size = -1; size < known.size;) {
    size = known.size;
    const met = dependencies.filter(({ from }) => from.every(({ value }) => isKnown(value)));
    for (const { value } of met.flatMap(({ to }) => to)) known.add(fingerprintOf(value));
  }
  return isKnown;
};
