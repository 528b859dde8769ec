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
 */
import type { Alias, ColumnRef, Node, RangeVar, SelectStmt } from 'libpg-query';
import { DECLARED_KEYS } from '@scs/protocol/catalogue';
import { distinctNotes, noteOf, type Note } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import { findTable } from '../../find-table.ts';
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
import { NUMBER_RULES } from './numbers.ts';
import { asSpelled, TEXT_RULES } from './texts.ts';
import { resultType, type Rule, type Typed, type Typing } from './typing.ts';

interface Column {
  readonly name: string;
  readonly table?: string | undefined;
  readonly type?: Typed | undefined;
}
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

/** `table new` writes "Order Items" as order_items, and "totalAmount" as totalamount. */
const folded = (name: string): string =>
  name
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .match(/[\p{L}\d]+/gu)
    ?.join('_') ?? name;

/**
 * Finds the catalogue's table for a name in FROM. Another schema may have a namesake, so only
 * `public` is left out.
 */
const tableFor = (range: RangeVar, tables: readonly Table[]): { name: string; table: Table } | undefined => {
  const { schemaname: schema, relname = '' } = range;
  const names = [
    tableName(range),
    ...(schema ? ['.', '_'].map((mark) => folded(schema) + mark + folded(relname)) : []),
    ...(!schema || schema === 'public' ? [folded(relname)] : []),
  ];
  return names.flatMap((name) => {
    const table = findTable(name, tables);
    return typeof table === 'string' ? [] : { name, table };
  })[0];
};

const columnsOf = ({ columns, subject = 'subject', identifiers = [] }: Table): Column[] => [
  { name: subject },
  ...columns.map(({ name, values, attribute }) => ({
    name,
    ...(DECLARED_KEYS.some((key) => attribute[key]) && { type: { ...attribute, values } }),
  })),
  ...identifiers.map(({ name }) => ({ name })),
];

const columnCalled = <C extends Column>(name: string, columns: readonly C[]): C | undefined =>
  columns.find((one) => one.name === name) ?? columns.find((one) => one.name === folded(name));
const visibleTo = ({ fields }: ColumnRef, columns: readonly Column[]): Column[] =>
  columns.filter(({ table }) => table === (namesOf(fields).at(-2) ?? table));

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
    return withRules(
      { ColumnRef: { ...node.ColumnRef, fields: [...fields.slice(-2, -1), ...nameNodes(column.name)] } },
      column.type,
      level,
    );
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

type FromItem = readonly [node: Node, columns: readonly Column[]];

const tableItem = (range: RangeVar, { named, tables, warnings }: Level): FromItem => {
  const { catalogname: _database, schemaname: _schema, relname, alias, ...rest } = range;
  const cteColumns = named.get(tableName(range));
  const found = cteColumns ? undefined : tableFor(range, tables);
  if (!found) return [{ RangeVar: range }, aliased(cteColumns ?? [], alias, relname)];
  const { name, table } = found;
  if (!range.inh)
    warnings.push(
      noteOf(
        'only-ignored',
        `ONLY has no effect: ${table.name} has all rows that its Vaults read, also those of child tables. Write ONLY into the query of their source.`,
      ),
    );
  const plain = name === tableName(range) ? range : { ...rest, relname: name, alias: alias ?? { aliasname: relname! } };
  return [{ RangeVar: plain }, aliased(columnsOf(table), alias, relname)];
};

const fromItem = (node: Node, level: Level): FromItem => {
  if ('RangeVar' in node) return tableItem(node.RangeVar, level);
  if ('RangeSubselect' in node) {
    const { select, outputs } = rewriteQuery(as('SelectStmt', node.RangeSubselect.subquery)!, level);
    return [
      { RangeSubselect: { ...node.RangeSubselect, subquery: { SelectStmt: select } } },
      aliased(outputs, node.RangeSubselect.alias),
    ];
  }
  if (!('JoinExpr' in node)) {
    const { aliasname: table = '', colnames } = as('RangeFunction', node)?.alias ?? {};
    return [rewriteExpression(node, level), (colnames ? namesOf(colnames) : [table]).map((name) => ({ name, table }))];
  }
  const { quals, usingClause, alias } = node.JoinExpr;
  const [larg, left] = fromItem(node.JoinExpr.larg!, level);
  const [rarg, right] = fromItem(node.JoinExpr.rarg!, withVisible(left, level));
  const columns = [...left, ...right];
  const conditions = {
    ...(quals && { quals: rewriteExpression(quals, withVisible(columns, level)) }),
    ...(usingClause && {
      usingClause: nameNodes(...namesOf(usingClause).map((name) => columnCalled(name, columns)?.name ?? name)),
    }),
  };
  return [{ JoinExpr: { ...node.JoinExpr, larg, rarg, ...conditions } }, alias ? aliased(columns, alias) : columns];
};

const namedQueries = ({ withClause }: SelectStmt, outer: Level): readonly [SelectStmt, Level] => {
  if (!withClause) return [{}, outer];
  const named = new Map(outer.named);
  const level = { ...outer, named };
  const ctes = withClause.ctes!.map((node) => {
    const definition = as('CommonTableExpr', node)!;
    const { select, outputs } = rewriteQuery(as('SelectStmt', definition.ctequery)!, level);
    named.set(definition.ctename!, renamed(outputs, definition.aliascolnames));
    return { CommonTableExpr: { ...definition, ctequery: { SelectStmt: select } } };
  });
  return [{ withClause: { ...withClause, ctes } }, level];
};

/** An inner SELECT passes a column on under the catalogue's name, so that USING finds it. */
const selectList = (select: SelectStmt, fromColumns: readonly Column[], level: Level, isOutermost: boolean) =>
  targetsOf(select).map((target) => {
    const reference = as('ColumnRef', target.val);
    if (reference && as('A_Star', reference.fields!.at(-1))) {
      const outputs = visibleTo(reference, fromColumns).map((one) => {
        const node = recordType(columnNode(...[one.table ?? [], one.name].flat()), one.type, level);
        return { ...one, node: one.type?.sqlType === 'citext' ? withRules(node, one.type, level) : node };
      });
      return { node: { ResTarget: target }, outputs };
    }
    const node = rewriteExpression(target.val!, level);
    const val = (select.groupClause ?? select.distinctClause) ? node : asSpelled(node);
    const name = outputName(
      reference && !isOutermost ? { ...target, val: { ColumnRef: findAll('ColumnRef', val)[0]! } } : target,
    );
    return {
      node: { ResTarget: { ...target, val, ...(outputName({ ...target, val }) !== name && { name }) } },
      outputs: [{ name, node, type: level.types.get(node) }],
    };
  });

/** The item of the select list that a node names by its position or its name. */
const outputFor = (node: Node, outputs: readonly Output[]): Output | undefined => {
  const position = as('A_Const', node)?.ival?.ival;
  return position
    ? outputs[position - 1]
    : outputs.find(({ name }) => name === namesOf(as('ColumnRef', node)?.fields).join('.'));
};

/** The select list may keep a citext's spelling, so a key that names it needs its own lower(). */
const caselessKey = (node: Node, { select, outputs }: Rewritten): Node | undefined => {
  const isPlainDistinct = select.distinctClause?.some((key) => Object.keys(key).length === 0);
  if (select.larg || select.groupClause || isPlainDistinct) return undefined;
  const named = outputFor(node, outputs)?.node;
  return named && asSpelled(named) !== named ? named : undefined;
};

/** Rewrites ORDER BY, so that an enum sorts by its rank and a citext without case. */
const withOrder = ({ select, outputs }: Rewritten, level: Level): SelectStmt => {
  const { sortClause, distinctClause, limitCount, limitOffset, limitOption: _option, ...unordered } = select;
  if (!sortClause) return select;
  const distinctOn = distinctClause?.filter((node) => Object.keys(node).length > 0).length;
  const items = sortClause.map((item, i) => {
    const given = as('SortBy', item)!;
    const output = outputFor(given.node!, outputs);
    const node = output?.node ?? rewriteExpression(given.node!, level);
    const isRanked = i >= (distinctOn ?? 0) && level.types.get(node)?.sqlType === 'enum';
    const choosesRows = distinctOn ? i === distinctOn : i === 0 && (limitCount ?? limitOffset) !== undefined;
    const sorted =
      isRanked || choosesRows
        ? withRules({ SortBy: { ...given, node } }, undefined, level)
        : { SortBy: { ...given, node } };
    const keepsName = output && !isRanked && !caselessKey(given.node!, { select, outputs });
    return { isRanked, node: keepsName ? item : sorted };
  });
  if (!items.some(({ isRanked }) => isRanked) || !(select.larg || distinctOn === 0))
    return { ...select, sortClause: items.map(({ node }) => node) };
  // After UNION or DISTINCT, ORDER BY takes no expression, so the ranks go into an outer SELECT.
  const subquery = { SelectStmt: { ...unordered, ...(distinctClause && { distinctClause }) } };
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
  return withOrder({ select: outer, outputs: columns }, withVisible(columns, level));
};

const rewriteQuery = (given: SelectStmt, outer: Level, isOutermost = false): Rewritten => {
  const [definitions, around] = namedQueries(given, outer);
  if (given.larg && given.rarg) {
    const { select: larg, outputs } = rewriteQuery(given.larg, around, isOutermost);
    const select = { ...given, ...definitions, larg, rarg: rewriteQuery(given.rarg, around).select };
    return { select: withOrder({ select, outputs }, withVisible(outputs, around)), outputs };
  }
  const fromColumns: Column[] = [];
  const fromClause = given.fromClause?.map((item) => {
    const [node, columns] = fromItem(item, withVisible(fromColumns, around));
    fromColumns.push(...columns);
    return node;
  });
  const level = withVisible(fromColumns, around);
  const targets = selectList(given, fromColumns, level, isOutermost);
  const ofValues = as('List', given.valuesLists?.[0])?.items?.map((node, i) => ({ name: `column${i + 1}`, node }));
  const outputs = ofValues ?? targets.flatMap((target) => target.outputs);
  const {
    withClause: _with,
    fromClause: _from,
    targetList,
    sortClause: _sort,
    groupClause,
    distinctClause,
    ...clauses
  } = given;
  // GROUP BY prefers a column of FROM to a name of the select list, and DISTINCT ON does not.
  const aliases = outputs.filter(({ name }) => !fromColumns.some((one) => one.name === name));
  const keys = (nodes: Node[], names: readonly Output[]): Node[] =>
    rewrite(nodes, (node) =>
      'GroupingSet' in node || outputFor(node, names) ? undefined : rewriteExpression(node, level),
    );
  const distinctKeys =
    distinctClause && keys(distinctClause, outputs).map((key) => caselessKey(key, { select: given, outputs }) ?? key);
  const select = {
    ...given,
    ...definitions,
    ...rewrite(clauses, (node) => rewriteExpression(node, level)),
    ...(fromClause && { fromClause }),
    ...(targetList && { targetList: targets.map(({ node }) => node) }),
    ...(groupClause && { groupClause: keys(groupClause, aliases) }),
    ...(distinctKeys && { distinctClause: distinctKeys }),
  };
  return { select: withOrder({ select, outputs }, level), outputs };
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
  const ranges = findAll('RangeVar', select);
  const found = ranges.map((range) => tableFor(range, tables));
  const read = found.flatMap((one) => one?.table ?? []);
  const attributes = read.flatMap(({ columns }) => columns.map(({ attribute }) => attribute));
  const hasTypes = attributes.some((attribute) => DECLARED_KEYS.some((key) => attribute[key]));
  const isPlain =
    !hasTypes &&
    ranges.every((range, i) => !found[i] || (range.inh && found[i].name === tableName(range))) &&
    findAll('String', select).every(({ sval = '' }) => sval === folded(sval));
  if (isPlain) return { select, warnings: [] };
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
