/**
 * Rewrites a statement that was written for a database into one over the catalogue's names and
 * stored values. With an enum `tier`, for example,
 *
 *   SELECT count(*) FROM public."Customer" WHERE "Tier" >= 'silver'
 *
 * becomes
 *
 *   SELECT count(*) FROM customer "Customer"
 *   WHERE array_position(ARRAY['bronze', 'silver', 'gold'], tier) >= 2
 *
 * A statement with the catalogue's own names and no declared type stays as it is.
 *
 * This file walks the clauses and tracks which columns are visible. It rewrites each expression
 * from its leaves upward, by the rules of numbers.ts, texts.ts and instants.ts.
 */
import type { Alias, ColumnRef, JoinExpr, Node, RangeVar, ResTarget, SelectStmt } from 'libpg-query';
import { distinctNotes, noteOf, type Note } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import type { Postgres } from '../../postgres/postgres.ts';
import {
  as,
  columnNode,
  findAll,
  lastName,
  nameNodes,
  namesOf,
  outputName,
  rewrite,
  tableName,
  targetsOf,
} from '../../postgres/syntax-tree.ts';
import { renamed } from '../sources.ts';
import { INSTANT_RULES } from './instants.ts';
import { columnCalled, columnsOf, folded, hasDeclaredType, tableFor, visibleTo, type Column } from './names.ts';
import { NUMBER_RULES } from './numbers.ts';
import { asSpelled, TEXT_RULES } from './texts.ts';
import { resultType, type Rule, type Typed, type Typing } from './typing.ts';

/** A column of a SELECT's result, with its rewritten expression. */
interface Output extends Column {
  readonly node: Node;
}
/** The names that are visible in one SELECT. */
interface Level extends Typing {
  readonly rules: readonly Rule[];
  readonly tables: readonly Table[];
  /** The columns of each query of WITH. */
  readonly named: ReadonlyMap<string, readonly Column[]>;
  /** The visible columns. Those of the nearest FROM come first. */
  readonly columns: readonly Column[];
}
interface Rewritten {
  readonly select: SelectStmt;
  readonly outputs: readonly Output[];
}

const RULES = [...NUMBER_RULES, ...TEXT_RULES, ...INSTANT_RULES];

const recordType = (node: Node, type: Typed | undefined, { types }: Typing): Node => {
  if (type && !types.has(node)) types.set(node, type);
  return node;
};

/** Applies the first rule that rewrites the node. */
const withRules = (node: Node, type: Typed | undefined, level: Level): Node => {
  recordType(node, type, level);
  for (const rule of level.rules) {
    const result = rule(node, level);
    if (result) return recordType(result, type, level);
  }
  return node;
};

const rewriteExpression = (node: Node, level: Level): Node => {
  if ('SelectStmt' in node) {
    const { select, outputs } = rewriteQuery(node.SelectStmt, level);
    return recordType({ SelectStmt: select }, outputs[0]?.type, level);
  }
  if ('ColumnRef' in node) {
    const { fields = [] } = node.ColumnRef;
    const column = columnCalled(lastName(fields), visibleTo(node.ColumnRef, level.columns));
    if (!column) return node;
    const qualifier = fields.slice(-2, -1);
    const reference = { ...node.ColumnRef, fields: [...qualifier, ...nameNodes(column.name)] };
    return withRules({ ColumnRef: reference }, column.type, level);
  }
  const inner = rewrite(node, (part) => (part === node ? undefined : rewriteExpression(part, level)));
  return withRules(inner, resultType(inner, level), level);
};

const aliased = (columns: readonly Column[], alias: Alias | undefined, table?: string): Column[] =>
  renamed(columns, alias?.colnames).map(({ name, type }) => ({ name, type, table: alias?.aliasname ?? table }));

const withVisible = (columns: readonly Column[], level: Level): Level => ({
  ...level,
  columns: [...columns, ...level.columns],
});

/** A rewritten item of FROM, and the columns that it makes visible. */
interface FromItem {
  readonly node: Node;
  readonly columns: readonly Column[];
}

const tableItem = (range: RangeVar, { named, tables, warnings }: Level): FromItem => {
  const { catalogname: _database, schemaname: _schema, relname, alias, ...rest } = range;
  const cteColumns = named.get(tableName(range));
  const found = cteColumns ? undefined : tableFor(range, tables);
  if (!found) return { node: { RangeVar: range }, columns: aliased(cteColumns ?? [], alias, relname) };
  const { name, table } = found;
  if (!range.inh)
    warnings.push(
      noteOf(
        'only-ignored',
        `ONLY has no effect: ${table.name} has all rows that its Vaults read, also those of child tables. Write ONLY into the query of their source.`,
      ),
    );
  const plain = name === tableName(range) ? range : { ...rest, relname: name, alias: alias ?? { aliasname: relname! } };
  return { node: { RangeVar: plain }, columns: aliased(columnsOf(table), alias, relname) };
};

const joinItem = (given: JoinExpr, level: Level): FromItem => {
  const { quals, usingClause, alias } = given;
  const left = fromItem(given.larg!, level);
  const right = fromItem(given.rarg!, withVisible(left.columns, level));
  const columns = [...left.columns, ...right.columns];
  const join: JoinExpr = { ...given, larg: left.node, rarg: right.node };
  if (quals) join.quals = rewriteExpression(quals, withVisible(columns, level));
  if (usingClause)
    join.usingClause = nameNodes(...namesOf(usingClause).map((name) => columnCalled(name, columns)?.name ?? name));
  return { node: { JoinExpr: join }, columns: alias ? aliased(columns, alias) : columns };
};

const fromItem = (node: Node, level: Level): FromItem => {
  if ('RangeVar' in node) return tableItem(node.RangeVar, level);
  if ('JoinExpr' in node) return joinItem(node.JoinExpr, level);
  if ('RangeSubselect' in node) {
    const { select, outputs } = rewriteQuery(as('SelectStmt', node.RangeSubselect.subquery)!, level);
    return {
      node: { RangeSubselect: { ...node.RangeSubselect, subquery: { SelectStmt: select } } },
      columns: aliased(outputs, node.RangeSubselect.alias),
    };
  }
  const { aliasname: table = '', colnames } = as('RangeFunction', node)?.alias ?? {};
  const names = colnames ? namesOf(colnames) : [table];
  return { node: rewriteExpression(node, level), columns: names.map((name) => ({ name, table })) };
};

/** Each item sees the columns of those before it. */
const rewriteFrom = ({ fromClause = [] }: SelectStmt, level: Level): { nodes: Node[]; columns: Column[] } => {
  const nodes: Node[] = [];
  const columns: Column[] = [];
  for (const given of fromClause) {
    const item = fromItem(given, withVisible(columns, level));
    nodes.push(item.node);
    columns.push(...item.columns);
  }
  return { nodes, columns };
};

/** Rewrites only the queries of WITH. The returned level knows their columns. */
const rewriteWith = (given: SelectStmt, outer: Level): { select: SelectStmt; level: Level } => {
  const { withClause } = given;
  if (!withClause) return { select: given, level: outer };
  const named = new Map(outer.named);
  const level = { ...outer, named };
  const ctes = withClause.ctes!.map((node) => {
    const definition = as('CommonTableExpr', node)!;
    const { select, outputs } = rewriteQuery(as('SelectStmt', definition.ctequery)!, level);
    named.set(definition.ctename!, renamed(outputs, definition.aliascolnames));
    return { CommonTableExpr: { ...definition, ctequery: { SelectStmt: select } } };
  });
  return { select: { ...given, withClause: { ...withClause, ctes } }, level };
};

/** A rewritten item of the select list. A star has several outputs. */
interface SelectItem {
  readonly target: ResTarget;
  readonly outputs: readonly Output[];
}

const starOutputs = (star: ColumnRef, fromColumns: readonly Column[], level: Level): Output[] =>
  visibleTo(star, fromColumns).map((column) => {
    const { table, name, type } = column;
    const node = recordType(table === undefined ? columnNode(name) : columnNode(table, name), type, level);
    return { ...column, node: type?.sqlType === 'citext' ? withRules(node, type, level) : node };
  });

const selectList = (
  select: SelectStmt,
  fromColumns: readonly Column[],
  level: Level,
  isOutermost: boolean,
): SelectItem[] =>
  targetsOf(select).map((target) => {
    const reference = as('ColumnRef', target.val);
    if (reference && as('A_Star', reference.fields!.at(-1)))
      return { target, outputs: starOutputs(reference, fromColumns, level) };
    const node = rewriteExpression(target.val!, level);
    const mergesRows = Boolean(select.groupClause ?? select.distinctClause);
    const val = mergesRows ? node : asSpelled(node);
    // An inner SELECT passes a column on under the catalogue's name, so that USING finds it.
    const namedAfter = reference && !isOutermost ? { ColumnRef: findAll('ColumnRef', val)[0]! } : target.val!;
    const name = outputName({ ...target, val: namedAfter });
    const rewritten: ResTarget = { ...target, val };
    if (outputName(rewritten) !== name) rewritten.name = name;
    return { target: rewritten, outputs: [{ name, node, type: level.types.get(node) }] };
  });

/** The item of the select list that a node names by its position or its name. */
const outputFor = (node: Node, outputs: readonly Output[]): Output | undefined => {
  const position = as('A_Const', node)?.ival?.ival;
  return position
    ? outputs[position - 1]
    : outputs.find(({ name }) => name === namesOf(as('ColumnRef', node)?.fields).join('.'));
};

/** The parser writes DISTINCT without ON as one empty node. */
const isEmptyNode = (node: Node): boolean => Object.keys(node).length === 0;
const hasPlainDistinct = ({ distinctClause = [] }: SelectStmt): boolean => distinctClause.some(isEmptyNode);

/**
 * Returns the lower-case expression for a sort or DISTINCT ON key that names a citext output. The
 * select list keeps such a column as it is spelled (`asSpelled`), so the key needs its own lower().
 */
const caselessKey = (node: Node, { select, outputs }: Rewritten): Node | undefined => {
  if (select.larg || select.groupClause || hasPlainDistinct(select)) return undefined;
  const named = outputFor(node, outputs)?.node;
  return named && asSpelled(named) !== named ? named : undefined;
};

/** Rewrites the item of ORDER BY at this index. `isRanked` says that it sorts an enum by rank. */
const sortItem = (item: Node, index: number, query: Rewritten, level: Level): { node: Node; isRanked: boolean } => {
  const { distinctClause = [], limitCount, limitOffset } = query.select;
  const given = as('SortBy', item)!;
  const output = outputFor(given.node!, query.outputs);
  const key = output?.node ?? rewriteExpression(given.node!, level);

  // ORDER BY begins with the keys of DISTINCT ON. The next item decides which rows are kept.
  const distinctKeyCount = distinctClause.filter((node) => !isEmptyNode(node)).length;
  const dropsRows = distinctKeyCount > 0 || (limitCount ?? limitOffset) !== undefined;
  const choosesRows = dropsRows && index === distinctKeyCount;
  const isRanked = index >= distinctKeyCount && level.types.get(key)?.sqlType === 'enum';

  let sorted: Node = { SortBy: { ...given, node: key } };
  if (isRanked || choosesRows) sorted = withRules(sorted, undefined, level);
  const keepsName = output && !isRanked && !caselessKey(given.node!, query);
  return { isRanked, node: keepsName ? item : sorted };
};

/** Wraps the query in an outer SELECT, which takes over its ORDER BY and LIMIT. */
const withOuterSelect = ({ select, outputs }: Rewritten, level: Level): Rewritten => {
  const {
    sortClause = [],
    distinctClause,
    limitCount: _count,
    limitOffset: _offset,
    limitOption: _option,
    ...unordered
  } = select;
  const subquery = { SelectStmt: distinctClause ? { ...unordered, distinctClause } : unordered };
  const columns = outputs.map(({ name, type }) => ({ name, type, node: recordType(columnNode(name), type, level) }));
  const outer: SelectStmt = {
    op: 'SETOP_NONE',
    targetList: columns.map(({ node }) => ({ ResTarget: { val: node } })),
    fromClause: [{ RangeSubselect: { subquery, alias: { aliasname: 'unordered' } } }],
    sortClause: rewrite(sortClause, (node) =>
      'ColumnRef' in node ? columnNode(lastName(node.ColumnRef.fields)) : undefined,
    ),
    ...Object.fromEntries(Object.entries(select).filter(([clause]) => clause.startsWith('limit'))),
  };
  return { select: outer, outputs: columns };
};

/** Rewrites ORDER BY, so that an enum sorts by its rank and a citext without case. */
const withOrder = (query: Rewritten, level: Level): SelectStmt => {
  const { select } = query;
  if (!select.sortClause) return select;
  const items = select.sortClause.map((item, i) => sortItem(item, i, query, level));
  // After UNION or DISTINCT, ORDER BY takes no expression, so the ranks go into an outer SELECT.
  if (items.some(({ isRanked }) => isRanked) && (select.larg || hasPlainDistinct(select))) {
    const outer = withOuterSelect(query, level);
    return withOrder(outer, withVisible(outer.outputs, level));
  }
  return { ...select, sortClause: items.map(({ node }) => node) };
};

/** Rewrites the keys of GROUP BY or DISTINCT ON, except those that name one of the outputs. */
const rewriteKeys = (keys: Node[], outputs: readonly Output[], level: Level): Node[] =>
  rewrite(keys, (node) =>
    'GroupingSet' in node || outputFor(node, outputs) ? undefined : rewriteExpression(node, level),
  );

const SPECIAL_CLAUSES = new Set([
  'withClause',
  'fromClause',
  'targetList',
  'sortClause',
  'groupClause',
  'distinctClause',
]);

/** Rewrites and returns the clauses that are mere expressions, such as WHERE and HAVING. */
const rewriteOtherClauses = (select: SelectStmt, level: Level): SelectStmt => {
  const clauses = Object.fromEntries(Object.entries(select).filter(([clause]) => !SPECIAL_CLAUSES.has(clause)));
  return rewrite(clauses, (node) => rewriteExpression(node, level));
};

/** PostgreSQL calls the columns of VALUES column1, column2 and so on. */
const valuesOutputs = ({ valuesLists }: SelectStmt): Output[] | undefined =>
  as('List', valuesLists?.[0])?.items?.map((node, i) => ({ name: `column${i + 1}`, node }));

const rewriteSelect = (given: SelectStmt, outer: Level, isOutermost: boolean): Rewritten => {
  const from = rewriteFrom(given, outer);
  const level = withVisible(from.columns, outer);
  const items = selectList(given, from.columns, level, isOutermost);
  const outputs = valuesOutputs(given) ?? items.flatMap((item) => item.outputs);

  const select = { ...given };
  if (given.fromClause) select.fromClause = from.nodes;
  if (given.targetList) select.targetList = items.map(({ target }) => ({ ResTarget: target }));
  if (given.distinctClause) {
    const keys = rewriteKeys(given.distinctClause, outputs, level);
    select.distinctClause = keys.map((key) => caselessKey(key, { select: given, outputs }) ?? key);
  }
  Object.assign(select, rewriteOtherClauses(given, level));
  if (given.groupClause) {
    // GROUP BY prefers a column of FROM to a name of the select list, and DISTINCT ON does not.
    const aliases = outputs.filter(({ name }) => !from.columns.some((one) => one.name === name));
    select.groupClause = rewriteKeys(given.groupClause, aliases, level);
  }
  return { select: withOrder({ select, outputs }, level), outputs };
};

/** Rewrites a UNION, an INTERSECT or an EXCEPT. Its left side names the columns. */
const rewriteSetOperation = (given: SelectStmt, level: Level, isOutermost: boolean): Rewritten => {
  const { select: larg, outputs } = rewriteQuery(given.larg!, level, isOutermost);
  const { select: rarg } = rewriteQuery(given.rarg!, level);
  const select = { ...given, larg, rarg };
  return { select: withOrder({ select, outputs }, withVisible(outputs, level)), outputs };
};

const rewriteQuery = (given: SelectStmt, outer: Level, isOutermost = false): Rewritten => {
  const { select, level } = rewriteWith(given, outer);
  if (select.larg && select.rarg) return rewriteSetOperation(select, level, isOutermost);
  return rewriteSelect(select, level, isOutermost);
};

/** Whether the statement spells all names as the catalogue does, and has ONLY before no table. */
const hasPlainNames = (select: SelectStmt, tables: readonly Table[]): boolean => {
  const hasPlainTables = findAll('RangeVar', select).every((range) => {
    const found = tableFor(range, tables);
    return !found || (range.inh && found.name === tableName(range));
  });
  return hasPlainTables && findAll('String', select).every(({ sval = '' }) => sval === folded(sval));
};

/**
 * Rewrites a SELECT as the top of this file says. Throws Refusal where the statement depends on
 * what a plan can't represent.
 */
export const withDeclaredMeaning = (
  select: SelectStmt,
  tables: readonly Table[],
  postgres: Postgres,
): { readonly select: SelectStmt; readonly warnings: readonly Note[] } => {
  const read = findAll('RangeVar', select).flatMap((range) => tableFor(range, tables)?.table ?? []);
  const attributes = read.flatMap(({ columns }) => columns.map(({ attribute }) => attribute));
  const hasTypes = attributes.some(hasDeclaredType);
  if (!hasTypes && hasPlainNames(select, tables)) return { select, warnings: [] };
  const zoned = attributes.filter(({ timeZone }) => timeZone);
  const level: Level = {
    postgres,
    tables,
    rules: hasTypes ? RULES : [],
    named: new Map(),
    columns: [],
    types: new WeakMap(),
    warnings: [],
    timeZone: zoned[0]?.timeZone,
    mayListOffsets:
      read.every(({ identifiers }) => !identifiers) && zoned.every(({ granularity }) => !granularity.minimumDays),
    divides: findAll('A_Expr', select).some(({ name }) => lastName(name) === '/'),
  };
  // The rules repeat operands, and later phases tell nodes apart by their identity.
  const copy = rewrite(rewriteQuery(select, level, true).select, () => undefined);
  return { select: copy, warnings: distinctNotes(level.warnings) };
};
