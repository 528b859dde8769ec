/**
 * Reorders the FROM of a join across Vaults, so that tables which a subject or a key ties are joined first. Such a
 * value means nothing outside of its Vault, so only a slice can join on it. For example,
 *
 *   FROM ad JOIN customer c USING (email) JOIN sale s ON s.customer_id = c.customer_id AND s.day > ad.day
 *
 * becomes
 *
 *   FROM ad JOIN (customer c JOIN sale s ON s.customer_id = c.customer_id) USING (email) WHERE s.day > ad.day
 */
import type { JoinExpr, Node, SelectStmt } from 'libpg-query';
import { allOf, as, conjuncts, findOwn, fromItems, nameNodes, namesOf } from '../postgres/syntax-tree.ts';
import { bindsAll, findBinding, type Binding, type Context } from '../bind/scope.ts';
import { isLateral, planSource } from '../bind/sources.ts';
import { sidesOf } from './equalities.ts';

/** An item of FROM, and the join that adds it to those before it. */
interface Step {
  readonly item: Node;
  readonly join?: JoinExpr;
  /** Whether it begins a chain of joins. The chain's conditions may need it, so it stays in its place. */
  readonly leads?: boolean;
}

/** Items that a slice joins. They take the place of the first. */
interface Group {
  readonly first: Step;
  node: Node;
  bindings: readonly Binding[];
}

const isPlain = ({ jointype, isNatural, alias }: JoinExpr): boolean =>
  (jointype === 'JOIN_INNER' || jointype === 'JOIN_LEFT') && !isNatural && !alias;

const stepsOf = (node: Node, leads = false): Step[] => {
  const join = as('JoinExpr', node);
  return join && isPlain(join) ? [...stepsOf(join.larg!, true), { item: join.rarg!, join }] : [{ item: node, leads }];
};

const bindingsOf = (item: Node, context: Context): Binding[] =>
  fromItems([item]).flatMap((node) => {
    const source = isLateral(node) ? undefined : planSource(node, context);
    return source?.query.kind === 'private' ? source.query.columns.map((one) => ({ ...one, table: source.table })) : [];
  });

const isKey = (node: Node, bindings: readonly Binding[]): boolean =>
  'ColumnRef' in node && findBinding(node.ColumnRef, bindings)?.value.type === 'key';

const tiesByKey = (node: Node, { bindings }: Group, own: readonly Binding[]): boolean => {
  const sides = sidesOf(node, bindings, own);
  return sides !== undefined && isKey(sides[0], bindings) && isKey(sides[1], own);
};

const usesKey = (join: JoinExpr | undefined, { bindings }: Group): boolean =>
  namesOf(join?.usingClause).some((name) =>
    bindings.some((one) => one.name === name && isKey({ ColumnRef: { fields: nameNodes(name) } }, [one])),
  );

const isOuter = ({ join }: Step): boolean => join?.jointype === 'JOIN_LEFT';

/** Puts each group in the place of its first item, and drops the joins of the items that have moved. */
const rebuilt = (node: Node, groups: readonly Group[], moved: ReadonlySet<Node>): Node => {
  const inPlace = (item: Node): Node => groups.find(({ first }) => first.item === item)?.node ?? item;
  const join = as('JoinExpr', node);
  if (!join || !isPlain(join)) return inPlace(node);
  const larg = rebuilt(join.larg!, groups, moved);
  return moved.has(join.rarg!) ? larg : { JoinExpr: { ...join, larg, rarg: inPlace(join.rarg!) } };
};

/** The SELECT stays as it is if its order is right already, or if an outer join forbids another. */
export const withOwnJoinsFirst = (select: SelectStmt, context: Context): SelectStmt => {
  const groups: Group[] = [];
  const moved = new Set<Node>();
  let where = conjuncts(select.whereClause);
  let isOutOfOrder = false;
  for (const step of select.fromClause!.flatMap((node) => stepsOf(node))) {
    const { item, join } = step;
    const own = bindingsOf(item, context);
    if (own.length === 0) continue;
    const on = conjuncts(join?.quals);
    const conditions = isOuter(step) ? on : [...on, ...where];
    const group = groups.find((one) => usesKey(join, one) || conditions.some((node) => tiesByKey(node, one, own)));
    if (!group || step.leads) {
      groups.push({ first: step, node: item, bindings: own });
      continue;
    }
    const bindings = [...group.bindings, ...own];
    const isWithin = (node: Node): boolean => findOwn('SubLink', node).length === 0 && bindsAll(node, bindings);
    const others = on.filter((node) => !isWithin(node));
    if (isOuter(step) ? others.length > 0 : isOuter(group.first)) return select;
    const fromWhere = isOuter(step) ? [] : where.filter((node) => tiesByKey(node, group, own));
    const quals = [...on.filter(isWithin), ...fromWhere];
    const { quals: _, ...kind } = join ?? { jointype: 'JOIN_INNER' };
    group.node = { JoinExpr: { ...kind, larg: group.node, rarg: item, ...(quals[0] && { quals: allOf(quals) }) } };
    group.bindings = bindings;
    where = [...where.filter((node) => !fromWhere.includes(node)), ...others];
    moved.add(item);
    isOutOfOrder ||= groups.length > 1;
  }
  if (!isOutOfOrder) return select;
  const fromClause = select.fromClause!.filter((node) => !moved.has(node)).map((node) => rebuilt(node, groups, moved));
  return { ...select, fromClause, whereClause: allOf(where) };
};

/** Sorts the columns as the given FROM has their tables, which is the order of a star. */
export const inOrderOf = ({ fromClause }: SelectStmt, bindings: readonly Binding[]): Binding[] => {
  const tables = fromItems(fromClause).map((node) => {
    const range = as('RangeVar', node);
    return (range ?? as('RangeSubselect', node))?.alias?.aliasname ?? range?.relname;
  });
  return bindings.toSorted((a, b) => tables.indexOf(a.table) - tables.indexOf(b.table));
};
