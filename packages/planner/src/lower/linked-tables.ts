/**
 * Joins of private rows with tables without people (docs/design/imports.md, "Linked tables"). A link is a declared
 * foreign key, such as the one from a purchase to its product. A join along a link finds one row at most, so it becomes
 * further columns of the person's own table, and the plan has no join. A bridge table has several matches for a row,
 * and `choose` picks the one that is being planned (bridges.ts).
 */
import type { Node, SelectStmt } from 'libpg-query';
import { waysFrom, type Expression, type Step, type Table, type TableColumn } from '@scs/protocol/sql';
import { as, findAll, findOwn, fromItems } from '../postgres/syntax-tree.ts';
import { assuming } from '../algebra/facts.ts';
import { withLinked } from '../algebra/linked-columns.ts';
import { mergesValues } from '../algebra/relation.ts';
import { anyOf, ofColumn, type ValueSet } from '../algebra/value-set.ts';
import {
  and,
  booleanValue,
  call,
  column,
  isNotNull,
  not,
  onlyIf,
  or,
  TRUE,
  withKnownType,
  type Value,
} from '../algebra/value.ts';
import { notAlongLink, selectOf, tableOfValue, withoutPeople } from '../bind/links.ts';
import { findBinding, selectList, translate, type Binding, type Context, type Scope } from '../bind/scope.ts';
import { columnsOf, renamed } from '../bind/sources.ts';
import { Refusal } from '../refusal.ts';
import { forEachMatch, withRowPerMatch, type ChooseMatch } from './bridges.ts';
import { conditionsOf, sidesOf, usedColumn } from './equalities.ts';
import { besideOuter, isPlainSelect } from './federated-joins.ts';
import type { LookedUp, LookupRequest } from './lookups.ts';
import { compare, condition } from './operators.ts';

/** A value of the private rows that a column must equal. */
interface Key {
  readonly binding: Binding | undefined;
  readonly value: Value;
}

interface Followed {
  readonly matched: Expression;
  /** One for each binding. They count only where `matched` is true. */
  readonly values: readonly Value[];
  /** The keys whose equality `matched` includes. */
  readonly used: readonly Key[];
}

/** An item of FROM that reads only tables without people. */
export interface LinkedTable {
  /** The table's columns. Until `follow` gives their values, they serve only to resolve names. */
  readonly bindings: readonly Binding[];
  /** The error to throw if no link leads to the table. */
  readonly refusal: Refusal;
  /** Adds the columns to the scope's relation. Undefined unless the keys hold a link. */
  readonly follow: (scope: Scope, keys: readonly Key[], choose: ChooseMatch) => Followed | undefined;
}

interface CandidateLink {
  /** One step for each match that a row can have. */
  readonly steps: readonly Step[];
  /** The keys whose values come from the table at which the link starts. */
  readonly keys: readonly Key[];
}

/** The links from the keys' tables to `table`. Those with fewer matches come first. */
const candidateLinks = (table: Table, keys: readonly Key[], context: Context): CandidateLink[] => {
  const candidates: CandidateLink[] = [];
  for (const [home, homeKeys] of Map.groupBy(keys, ({ value }) => tableOfValue(value, context))) {
    if (!home) continue;
    for (const steps of waysFrom(home, [table]))
      if (steps[0]!.table === table.name) candidates.push({ steps, keys: homeKeys });
  }
  return candidates.toSorted((a, b) => a.steps.length - b.steps.length);
};

/** The key for each of the link's columns. Undefined if one has none. */
const coveringKeys = ({ steps, keys }: CandidateLink): Key[] | undefined => {
  const { columns, key: targetKey } = steps[0]!;
  const found = columns.map((name, i) =>
    keys.find(({ binding, value }) => value.source?.name === name && binding?.value.source?.name === targetKey[i]),
  );
  return found.every((key) => key !== undefined) ? found : undefined;
};

/** Whether the column shows each stored value as it is. */
const isVerbatim = ({ attribute: { derivation }, range }: TableColumn): boolean =>
  derivation.kind === 'text' || (derivation.kind === 'number' && !range);

/** A key without a list has the values of the column that links to it, if that lists them all. */
const listedKeys = (used: readonly Key[]): [string, ValueSet][] =>
  used.flatMap(({ binding, value: { source } }) => {
    const key = binding?.value.source;
    const listsAll = source?.values && !source.nullable && !mergesValues(source);
    if (!listsAll || key?.type !== source.type || !isVerbatim(key)) return [];
    return [[key.name, { ...ofColumn(source), nullable: true }]];
  });

/** Follows the first link to `table` whose columns the keys cover. */
const followLink = (table: Table, scope: Scope, keys: readonly Key[], choose: ChooseMatch): Followed | undefined => {
  const wanted = new Map(table.columns.map((one) => [one.name, { ...ofColumn(one), nullable: true }]));
  // The column without a name says whether the link has found a row.
  wanted.set('', anyOf('boolean', true));
  for (const candidate of candidateLinks(table, keys, scope.context)) {
    const used = coveringKeys(candidate);
    if (!used) continue;
    const { steps } = candidate;
    const expressions = used.map(({ value }) => value.expression);
    // Test the link before calling `choose`. Each call multiplies the combinations that are
    // planned, so a call for an unusable link would repeat the next link's matches.
    if (!withLinked(scope.relation, expressions, steps[0]!, wanted)) continue;
    const linked = withLinked(
      scope.relation,
      expressions,
      steps[choose(steps.length)]!,
      new Map([...wanted, ...listedKeys(used)]),
    );
    if (!linked) continue;
    scope.relation = linked.relation;
    const keysArePresent = linked.isMasked ? expressions.map(isNotNull) : [];
    return {
      matched: and(column(linked.prefix), ...keysArePresent),
      values: columnsOf(table).map(({ name, value }) => ({ ...value, expression: column(linked.prefix + name) })),
      used,
    };
  }
  return undefined;
};

const bindingOf = (node: Node, bindings: readonly Binding[]): Binding | undefined =>
  'ColumnRef' in node ? findBinding(node.ColumnRef, bindings) : undefined;

/**
 * Joins the table along a link whose columns are equated by `given` or by the conditions. `matched`
 * includes every equality of `given`. Undefined if they cover no link.
 */
const tryJoin = (
  scope: Scope,
  table: LinkedTable,
  given: readonly Key[],
  { conditions, at }: Pick<LookupRequest, 'conditions' | 'at'>,
  choose: ChooseMatch,
): LookedUp | undefined => {
  const stated = conditions.flatMap((node) => {
    const [tested, tableSide] = sidesOf(node, scope.bindings, table.bindings) ?? [];
    return tested && tableSide
      ? { node, binding: bindingOf(tableSide, table.bindings), value: translate(tested, scope) }
      : [];
  });
  const followed = table.follow(scope, [...given, ...stated], choose);
  if (!followed) return undefined;
  const { matched, values, used } = followed;
  const further = given
    .filter((key) => !used.includes(key))
    .map(({ binding, value }) => compare('=', value, values[table.bindings.indexOf(binding!)]!, scope, at));
  return {
    matched: and(matched, ...further),
    bindings: table.bindings.map((binding, i) => ({ ...binding, value: values[i]! })),
    others: conditions.filter((node) => !stated.some((key) => key.node === node && used.includes(key))),
  };
};

const ONLY_PLAIN =
  "A query of tables without people may filter them, and join them by JOIN ... ON. For anything else, join each table to people's rows first.";

/** Tables without people, and the conditions of the inner joins between them. */
interface InnerJoin extends Pick<LookupRequest, 'conditions' | 'at'> {
  readonly tables: readonly LinkedTable[];
}

/** Follows links until all tables are joined. Undefined if no link leads to one of them. */
const followAll = (join: InnerJoin, start: Scope, keys: readonly Key[], choose: ChooseMatch): Followed | undefined => {
  const { tables, at } = join;
  let { conditions } = join;
  let scope: Scope = { ...start };
  const joinedByTable = new Map<LinkedTable, LookedUp>();
  // Each round joins at least one more table, if any can be.
  for (let round = 0; round < tables.length; round++) {
    for (const table of tables) {
      if (joinedByTable.has(table)) continue;
      const given = keys.filter(({ binding }) => binding && table.bindings.includes(binding));
      const joined = tryJoin(scope, table, given, { conditions, at }, choose);
      if (!joined) continue;
      joinedByTable.set(table, joined);
      conditions = joined.others;
      scope = { ...scope, bindings: [...scope.bindings, ...joined.bindings] };
    }
  }
  if (joinedByTable.size < tables.length) return undefined;
  const results = tables.map((table) => joinedByTable.get(table)!);
  const matched = and(...results.map((one) => one.matched), ...conditions.map((node) => condition(node, scope)));
  start.relation = scope.relation;
  const values = results.flatMap((one) => one.bindings.map(({ value }) => value));
  return { matched, values, used: keys.filter(({ binding }) => binding) };
};

/** Tables that are joined to each other first. Any of them may be the one that rows link to. */
const joinedTables = (from: readonly Node[], where: Node | undefined, context: Context): LinkedTable => {
  const joins = findOwn('JoinExpr', from);
  const unsupported = joins.find(
    (join) => join.jointype !== 'JOIN_INNER' || join.usingClause || join.isNatural || join.alias,
  );
  if (unsupported) throw new Refusal('SqlUnsupported', ONLY_PLAIN, unsupported);
  const tables = fromItems(from).map((item) => linkedTable(item, context));
  const bindings = tables.flatMap((table) => table.bindings);
  const follow: LinkedTable['follow'] = (outer, keys, choose) => {
    const outerBindings = besideOuter(bindings, outer).slice(bindings.length);
    const scope: Scope = { context, relation: outer.relation, bindings: outerBindings };
    const conditions = [where, ...joins.map(({ quals }) => quals)].flatMap((node) => conditionsOf(node, context));
    const followed = followAll({ tables, conditions, at: from }, scope, keys, choose);
    if (followed) outer.relation = scope.relation;
    return followed;
  };
  return { bindings, refusal: tables[0]!.refusal, follow };
};

type Naming = (columns: readonly Binding[]) => readonly Binding[];

/** A plain SELECT over tables without people, as one table that rows can link to. */
export const selectedRows = (
  select: SelectStmt,
  context: Context,
  naming: Naming = (columns) => columns,
): LinkedTable => {
  // Duplicates matter only in FROM, where `distinctRows` drops them.
  const { distinctClause, ...rest } = select;
  const hasDistinctOn = distinctClause?.some((on) => Object.keys(on).length > 0);
  const picksRows = select.limitCount || select.limitOffset || hasDistinctOn;
  const hasWindow = findOwn('FuncCall', select.targetList).some(({ over }) => over);
  if (picksRows || !isPlainSelect(rest, context) || hasWindow) throw new Refusal('SqlUnsupported', ONLY_PLAIN, select);
  const from = joinedTables(select.fromClause!, select.whereClause, context);
  const targets = selectList(select, from.bindings);
  const bindings = naming(targets.map(({ name }) => ({ name, value: booleanValue(TRUE) })));
  const follow: LinkedTable['follow'] = (outer, keys, choose) => {
    // A key on a column of the select list becomes a key on the column of FROM that it shows.
    const inner = keys.map(({ binding, value }) => ({
      binding: binding && bindingOf(targets[bindings.indexOf(binding)]!.node, from.bindings),
      value,
    }));
    const followed = from.follow(outer, inner, choose);
    if (!followed) return undefined;
    const own = from.bindings.map((binding, i) => ({ ...binding, value: followed.values[i]! }));
    const scope: Scope = { context, relation: outer.relation, bindings: besideOuter(own, outer) };
    const values = targets.map(({ node }) => withKnownType(translate(node, scope)));
    outer.relation = scope.relation;
    return { matched: followed.matched, values, used: keys.filter((_, i) => inner[i]!.binding) };
  };
  return { bindings, refusal: from.refusal, follow };
};

/** Whether the SELECT reads one table and shows its whole key, so that its rows are distinct. */
const showsKey = ({ fromClause, targetList }: SelectStmt, values: readonly Value[], context: Context): boolean => {
  // NULLIF keeps its column as the source, but can give NULL for several of its values.
  if (findAll('A_Expr', targetList).some(({ kind }) => kind === 'AEXPR_NULLIF')) return false;
  const [item, second] = fromItems(fromClause);
  const key = second || selectOf(item!, context) ? undefined : withoutPeople(fromClause, context)?.key;
  return key?.every((name) => values.some(({ source }) => source?.name === name)) ?? false;
};

/** Among a bridge table's matches with equal values, only the first counts. */
const distinctRows = (table: LinkedTable, select: SelectStmt, context: Context): LinkedTable => {
  const follow: LinkedTable['follow'] = (scope, keys, choose) => {
    const matches = forEachMatch((chooseOwn) => table.follow(scope, keys, chooseOwn), select);
    if (matches.length === 0) return undefined;
    const place = choose(matches.length);
    const chosen = matches[place]!;
    if (place === 0 || showsKey(select, chosen.values, context)) return chosen;
    // All matches agree in the columns that they are joined on.
    const unjoinedColumns = [...table.bindings.keys()].filter(
      (i) => !chosen.used.some(({ binding }) => binding === table.bindings[i]),
    );
    const repeats = matches
      .slice(0, place)
      .map(({ matched, values }) =>
        and(matched, ...unjoinedColumns.map((i) => call('same', values[i]!.expression, chosen.values[i]!.expression))),
      );
    return { ...chosen, matched: and(chosen.matched, not(call('same', or(...repeats), TRUE))) };
  };
  return { ...table, follow };
};

/** The item must read only tables without people. */
export const linkedTable = (item: Node, context: Context): LinkedTable => {
  if ('JoinExpr' in item) return joinedTables([item], undefined, context);
  const { alias } = as('RangeVar', item) ?? as('RangeSubselect', item) ?? {};
  const name = alias?.aliasname ?? as('RangeVar', item)?.relname;
  const inner = selectOf(item, context);
  const naming: Naming = (columns) =>
    renamed(renamed(columns, inner?.names), alias?.colnames).map((one) => ({ ...one, table: name }));
  if (inner) {
    const rows = selectedRows(inner.select, inner.context, naming);
    return inner.select.distinctClause ? distinctRows(rows, inner.select, inner.context) : rows;
  }
  const table = withoutPeople([item], context)!;
  return {
    bindings: naming(columnsOf(table)),
    refusal: notAlongLink(table, context, item),
    follow: (scope, keys, choose) => followLink(table, scope, keys, choose),
  };
};

/**
 * Makes a value NULL where nothing matches. A stored column is NULL by itself where its link finds
 * no row, and stays fit for GROUP BY.
 */
const orNull = (matched: Expression, value: Value): Value => {
  const { expression, source } = value;
  const isColumnOfLink =
    matched.op === 'column' && expression.op === 'column' && expression.name.startsWith(matched.name);
  return isColumnOfLink && source?.nullable ? value : onlyIf(matched, value);
};

const withNulls = (joined: LookedUp): LookedUp => ({
  ...joined,
  bindings: joined.bindings.map((one) => ({ ...one, value: orNull(joined.matched, one.value) })),
});

const withOthersApplied = ({ matched, bindings, others }: LookedUp, scope: Scope): LookedUp => {
  const both: Scope = { ...scope, bindings: [...scope.bindings, ...bindings] };
  const conditions = others.map((node) => condition(node, both));
  scope.relation = both.relation;
  return { matched: and(matched, ...conditions), bindings, others: [] };
};

/** An inner join keeps only matched rows, in which a column is NULL only if its table allows it. */
const withDeclaredNulls = ({ relation, context }: Scope, { bindings }: LookedUp): Scope['relation'] => {
  const present = bindings.flatMap(({ value }) => {
    const { expression, source } = value;
    if (expression.op !== 'column' || !source) return [];
    const isKey = isVerbatim(source) && tableOfValue(value, context)?.key?.includes(source.name);
    return isKey || !source.nullable ? [isNotNull(expression)] : [];
  });
  if (present.length === 0) return relation;
  return { ...relation, facts: present.reduce(assuming, relation.facts) };
};

/** In a left join, the columns are NULL where nothing matches. Throws Refusal. */
export const joinLinked = (scope: Scope, table: LinkedTable, request: LookupRequest, isLeft: boolean): LookedUp => {
  const given = request.using.map((name) => ({
    binding: usedColumn(name, table.bindings, request.at),
    value: usedColumn(name, scope.bindings, request.at).value,
  }));
  const outcomes = forEachMatch((choose) => tryJoin(scope, table, given, request, choose), request.at);
  const [first, second] = outcomes;
  if (!first) throw table.refusal;
  if (!second && !isLeft) scope.relation = withDeclaredNulls(scope, first);
  if (!second) return isLeft ? withNulls(first) : first;
  const matches = isLeft ? outcomes.map((joined) => withNulls(withOthersApplied(joined, scope))) : outcomes;
  const bindings = withRowPerMatch(scope, matches, isLeft, request.at);
  return { matched: TRUE, bindings, others: matches[0]!.others };
};
