/**
 * Suggests statements in place of a join across Vaults that can't be private. Each rewrite gives up a little more of
 * the question, and the refusal prints the first that the planner takes.
 */
import type { ColumnRef, JoinExpr, Node, SelectStmt } from 'libpg-query';
import type { Identifier } from '@scs/protocol/catalogue';
import { msg, quoteIdentifier } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import { namesIn, sharedIdentifier } from './bind/join-identifier.ts';
import { tablesNamedIn } from './bind/links.ts';
import type { Context } from './bind/scope.ts';
import { findTable } from './find-table.ts';
import { withOtherColumns } from './nearest-columns.ts';
import type { ParsedStatement } from './parse/parse.ts';
import { placementIn, textWithPlacement, type Placement } from './parse/placement.ts';
import { withChoices } from './parse/vault-choice.ts';
import {
  allOf,
  as,
  binaryOperation,
  columnNode,
  conjuncts,
  findAll,
  fromItems,
  functionName,
  lastName,
  nameNodes,
  namesOf,
  rewrite,
  tableName,
  walk,
} from './postgres/syntax-tree.ts';
import { Refusal } from './refusal.ts';

interface Setting {
  /** The statement's tables. */
  readonly tables: readonly Table[];
  /** The identifier's name. */
  readonly name: string;
  readonly placement: Placement | undefined;
  readonly parse: (sql: string) => SelectStmt;
}
type Rewrite = (select: SelectStmt, setting: Setting) => SelectStmt;

const hasIdentifier = (table: Table | undefined, name: string): boolean =>
  table?.identifiers?.some((one) => one.name === name) ?? false;
const nameOf = (node: Node | undefined): string => lastName(as('ColumnRef', node)?.fields);
const renamed = ({ fields }: ColumnRef, name: string): Node => columnNode(...namesOf(fields).slice(0, -1), name);
const sqlName = ({ name }: Table): string => name.split('.').map(quoteIdentifier).join('.');
const isSelect = (node: object): node is SelectStmt => 'fromClause' in node;

/** Changes each SELECT with a FROM in a copy of the tree. */
const inEachSelect = (tree: SelectStmt, change: (select: SelectStmt) => void): SelectStmt => {
  const copy = structuredClone(tree);
  for (const select of walk(copy).filter(isSelect)) change(select);
  return copy;
};

/** The tables of FROM, by the names that qualify their columns. */
const tablesByAlias = ({ fromClause }: SelectStmt, tables: readonly Table[]): Map<string, Table> =>
  new Map(
    fromItems(fromClause).flatMap((item) => {
      const range = as('RangeVar', item);
      const table = range && findTable(tableName(range), tables);
      return typeof table === 'object' ? [[range!.alias?.aliasname ?? range!.relname!, table] as const] : [];
    }),
  );

/** `a.email = b.email OR a.phone = b.phone` keeps its first half. Any other identifier becomes the first. */
const withOneIdentifier: Rewrite = (select, { tables, name }) => {
  const others = tables
    .flatMap(({ identifiers = [] }) => identifiers.map((one) => one.name))
    .filter((one) => one !== name);
  const matches = (node: Node): boolean => {
    const { operator, left, right } = binaryOperation(node) ?? {};
    return operator === '=' && nameOf(left) === name && nameOf(right) === name;
  };
  const change = (node: Node): Node | undefined => {
    const junction = as('BoolExpr', node);
    if (junction?.boolop === 'OR_EXPR') return junction.args!.find((arm) => conjuncts(arm).some(matches));
    return 'ColumnRef' in node && others.includes(nameOf(node)) ? renamed(node.ColumnRef, name) : undefined;
  };
  return rewrite(select, change);
};

/** Whether two tables may lie in different Vaults. */
const mayBeApart = (a: Table, b: Table, placement: Placement | undefined): boolean =>
  a !== b && !placement?.sides.some((side) => side.includes(a.name) && side.includes(b.name));

const identifies = (table: Table, name: string): boolean =>
  name === (table.subject ?? 'subject') || table.columns.some((one) => one.name === name && one.type === 'key');

/** Matches two tables by the identifier, where they are matched by a key or by other columns alone. */
const withMatchedPeople: Rewrite = (tree, { tables, name, placement }) =>
  inEachSelect(tree, (select) => {
    const aliases = tablesByAlias(select, tables);
    const ownerOf = (node: Node): [alias: string, table: Table] | undefined => {
      const [column, alias] = namesOf(as('ColumnRef', node)?.fields).toReversed();
      const has = (table: Table): boolean =>
        table.subject === column || table.columns.some((one) => one.name === column);
      return column === undefined
        ? undefined
        : [...aliases].find(([own, table]) => (alias ? own === alias : has(table)));
    };
    const changed = (condition: Node, isMatched: boolean): Node => {
      let hasMatch = isMatched || conjuncts(condition).some((node) => nameOf(binaryOperation(node)?.left) === name);
      const parts = conjuncts(condition).flatMap((node): Node[] => {
        const { operator, left = node, right = node } = binaryOperation(node) ?? {};
        const [a, b] = [ownerOf(left), ownerOf(right)];
        const canMatch = a && b && hasIdentifier(a[1], name) && hasIdentifier(b[1], name);
        if (operator !== '=' || !canMatch || nameOf(left) === name || !mayBeApart(a[1], b[1], placement)) return [node];
        if (hasMatch) return identifies(a[1], nameOf(left)) ? [] : [node];
        hasMatch = true;
        return [{ A_Expr: { ...as('A_Expr', node), lexpr: columnNode(a[0], name), rexpr: columnNode(b[0], name) } }];
      });
      return parts.length > 1 ? allOf(parts) : (parts[0] ?? { A_Const: { boolval: { boolval: true } } });
    };
    const joins = walk(select.fromClause, (node) => !isSelect(node)).flatMap((node): JoinExpr[] =>
      [as('JoinExpr', node) ?? []].flat(),
    );
    for (const join of joins) {
      const [left, right] = [join.larg!, join.rarg!].map((item) => [
        ...tablesByAlias({ fromClause: [item] }, tables).values(),
      ]);
      const isAcross = right!.some(
        (b) => hasIdentifier(b, name) && left!.some((a) => hasIdentifier(a, name) && mayBeApart(a, b, placement)),
      );
      if (join.usingClause && isAcross) join.usingClause = nameNodes(name);
      if (join.quals) join.quals = changed(join.quals, false);
    }
    if (select.whereClause) select.whereClause = changed(select.whereClause, select.fromClause!.length === 1);
  });

/** Writes the identifier for each subject. A table without it takes it from another one with the same subject. */
const withoutSubjects: Rewrite = (select, { tables, name, parse }) => {
  const subjects = new Set(tables.flatMap(({ subject }) => subject ?? []));
  if (subjects.isDisjointFrom(namesIn(select))) return select;
  const withNames = rewrite(select, (node) =>
    'ColumnRef' in node && subjects.has(nameOf(node)) ? renamed(node.ColumnRef, name) : undefined,
  );
  for (const join of findAll('JoinExpr', withNames))
    if (join.usingClause)
      join.usingClause = nameNodes(
        ...new Set(namesOf(join.usingClause).map((one) => (subjects.has(one) ? name : one))),
      );
  return rewrite(withNames, (node) => {
    const range = as('RangeVar', node);
    const table = range && findTable(tableName(range), tables);
    if (typeof table !== 'object' || table.subject === undefined || hasIdentifier(table, name)) return undefined;
    const bridge = tables.find((other) => other.subject === table.subject && hasIdentifier(other, name));
    if (!bridge) return undefined;
    const [id, subject] = [name, table.subject].map(quoteIdentifier);
    const people = bridge.onePerSubject
      ? sqlName(bridge)
      : `(SELECT DISTINCT ${subject}, ${id} FROM ${sqlName(bridge)})`;
    const rows = parse(`SELECT t.*, p.${id} FROM ${sqlName(table)} t JOIN ${people} p USING (${subject})`);
    return {
      RangeSubselect: { subquery: { SelectStmt: rows }, alias: range!.alias ?? { aliasname: range!.relname! } },
    };
  });
};

/** Counts people in place of the values of a key. */
const withPeopleCounted: Rewrite = (tree, { tables, name }) =>
  inEachSelect(tree, (select) => {
    const aliases = [...tablesByAlias(select, tables)];
    for (const call of findAll('FuncCall', [select.targetList, select.havingClause, select.sortClause])) {
      const column = nameOf(call.args?.[0]);
      if (functionName(call) !== 'count' || !call.agg_distinct) continue;
      if (!aliases.some(([, table]) => identifies(table, column))) continue;
      const own = aliases.find(([, table]) => identifies(table, column) && hasIdentifier(table, name));
      const [alias] = own ?? aliases.find(([, table]) => hasIdentifier(table, name)) ?? [];
      if (alias) call.args = [columnNode(alias, name)];
    }
  });

/** Counts the rows that the statement would list. */
const withRowsCounted: Rewrite = (select, { parse }) => {
  const { limitCount: _count, limitOffset: _offset, limitOption: _option, sortClause: _order, ...rows } = select;
  const outer = parse('SELECT count(*) FROM (SELECT) listed');
  as('RangeSubselect', outer.fromClause![0])!.subquery = {
    SelectStmt: { ...rows, limitOption: 'LIMIT_OPTION_DEFAULT' },
  };
  return outer;
};

/** The people whom two of the tables have in common. */
const overlapOf = ({ tables, name, placement, parse }: Setting): SelectStmt[] => {
  const [first, ...others] = tables.filter((table) => hasIdentifier(table, name));
  const second = others.find((table) => mayBeApart(first!, table, placement));
  const id = quoteIdentifier(name);
  return second
    ? [parse(`SELECT count(DISTINCT ${id}) FROM ${sqlName(first!)} JOIN ${sqlName(second)} USING (${id})`)]
    : [];
};

/** The identifier that the statement names first, or else one that two of its tables share. */
const identifierFor = (select: SelectStmt, tables: readonly Table[]): Identifier | undefined => {
  const all = tables.flatMap(({ identifiers = [] }) => identifiers);
  const named = [...namesIn(select)].flatMap((name) => all.filter((one) => one.name === name));
  return named[0] ?? sharedIdentifier(tables);
};

/** A statement, and the reason why the user's own can't run, if the refusal may not say it. */
interface Suggestion {
  readonly select: SelectStmt;
  readonly why?: string;
}

/** The suggestions, the nearest first. Some may equal the given statement. */
function* suggestions(given: SelectStmt, refusal: Refusal, setting: Setting): Generator<Suggestion> {
  const { code, detail } = refusal;
  for (const select of withOtherColumns(given, refusal, setting)) yield { select };
  const single = withOneIdentifier(given, setting);
  const either = 'With two ways to match, one person could change who else matches, and no noise would hide that.';
  yield { select: single, ...(detail?.kind !== 'notMatchable' && { why: either }) };
  const matched = withMatchedPeople(single, setting);
  const unknown = `Across Vaults, only ${setting.name} is known to belong to one person.`;
  yield { select: matched, ...(!setting.placement && { why: unknown }) };
  if (code === 'SqlShowsRows') yield { select: withRowsCounted(matched, setting) };
  yield { select: withoutSubjects(matched, setting) };
  yield { select: withoutSubjects(withPeopleCounted(matched, setting), setting) };
  for (const select of overlapOf(setting)) yield { select };
}

/** Whether the refusal says that a join can't be private, as opposed to a mistake or a missing form. */
const forbidsJoin = ({ code, detail }: Refusal): boolean =>
  ['SqlMixesPeople', 'SqlNamesPerson', 'SqlShowsRows'].includes(code) ||
  ['subjectLeavesVault', 'repeatedKey', 'notMatchable', 'singleDecimals'].includes(detail?.kind ?? '');

/** Adds the nearest statement that `runs` as a join, if two of the tables have an identifier in common. */
export const withNearestJoin = (
  refusal: Refusal,
  { select: given, text, choices }: ParsedStatement,
  { tables: known, postgres }: Pick<Context, 'tables' | 'postgres'>,
  runs: (text: string) => boolean,
): Refusal => {
  const tables = [...new Set(tablesNamedIn(given, known))];
  const identifier = forbidsJoin(refusal) && sharedIdentifier(tables) && identifierFor(given, tables);
  if (!identifier) return refusal;
  const placement = placementIn(text);
  const parse = (sql: string): SelectStmt => as('SelectStmt', postgres.parse(sql)[0]!.stmt)!;
  const sqlOf = (select: SelectStmt): string => postgres.deparse({ SelectStmt: withChoices(select, choices) });
  const tried = new Set([sqlOf(given)]);
  for (const { select, why } of suggestions(given, refusal, { tables, name: identifier.name, placement, parse })) {
    const sql = sqlOf(select);
    if (tried.has(sql)) continue;
    tried.add(sql);
    if (!runs(placement ? textWithPlacement(sql, placement) : sql)) continue;
    // Unless the statement names the identifier, its tables may lie in one Vault.
    const isJoin = placement !== undefined || namesIn(given).has(identifier.name);
    const lead = isJoin ? 'The nearest statement that runs is' : 'If the tables lie in different Vaults, this runs';
    const message = msg`${refusal.wording} ${why === undefined ? '' : `${why} `}${lead}:\n  ${sql}`;
    return new Refusal(refusal.code, message, refusal.location);
  }
  return refusal;
};
