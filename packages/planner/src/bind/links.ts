/**
 * Finds the links of a statement's tables, and the tables without people (docs/design/imports.md, "Linked tables"). A
 * link is a declared foreign key. A table without people, such as a list of products, is read only by a join along a
 * link from people's rows.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { MAX_MATCHES } from '@scs/protocol/catalogue';
import { waysFrom, type Table, type TableLink } from '@scs/protocol/sql';
import { findTable } from '../find-table.ts';
import { as, findAll, fromItems, tableName } from '../postgres/syntax-tree.ts';
import type { Value } from '../algebra/value.ts';
import { Refusal } from '../refusal.ts';
import type { Context } from './scope.ts';

export const tablesNamedIn = (tree: unknown, tables: readonly Table[]): Table[] =>
  findAll('RangeVar', tree)
    .map((range) => findTable(tableName(range), tables))
    .filter((table) => typeof table !== 'string');

export const tableOfValue = ({ source }: Value, { tables }: Context): Table | undefined =>
  source && tables.find(({ columns }) => columns.includes(source));

/** The links of the value's table. Its own key counts as a link to itself. */
export const linksOfValue = (value: Value, context: Context): TableLink[] => {
  const table = tableOfValue(value, context);
  if (!table) return [];
  const { name, key, links = [] } = table;
  return key ? [...links, { columns: key, table: name, key }] : [...links];
};

interface InnerSelect {
  readonly select: SelectStmt;
  /** The context in which its names are looked up. */
  readonly context: Context;
  /** The names that WITH gives to its columns. */
  readonly names: Node[] | undefined;
}

/** The subquery, or the query of WITH, that an item of FROM stands for. */
export const selectOf = (item: Node, context: Context): InnerSelect | undefined => {
  const { schemaname, relname = '' } = as('RangeVar', item) ?? {};
  const named = schemaname ? undefined : context.named.get(relname);
  const select = as('SelectStmt', named?.definition.ctequery ?? as('RangeSubselect', item)?.subquery);
  return select && { select, context: named?.context ?? context, names: named?.definition.aliascolnames };
};

const MAX_NESTED_TABLES = 64;
/** A cache. Queries of WITH can name each other so often that each must be visited only once. */
const tablesOfItems = new WeakMap<Node, readonly Table[]>();

const tablesWithoutPeopleIn = (item: Node, context: Context): readonly Table[] => {
  const inner = selectOf(item, context);
  if (inner) return inner.select.withClause ? [] : tablesWithoutPeople(inner.select.fromClause, inner.context);
  return 'RangeVar' in item ? tablesNamedIn(item, context.tables).filter((table) => table.withoutPeople) : [];
};

/** Each mention of a table in these items. It is empty unless all are without people. */
const tablesWithoutPeople = (from: readonly Node[] | undefined, context: Context): readonly Table[] => {
  const lists = fromItems(from).map((item) => {
    if (!tablesOfItems.has(item)) tablesOfItems.set(item, tablesWithoutPeopleIn(item, context));
    return tablesOfItems.get(item)!;
  });
  const tables = lists.every((list) => list.length > 0) ? lists.flat() : [];
  if (tables.length <= MAX_NESTED_TABLES) return tables;
  throw new Refusal('SqlTooLarge', `This joins more than ${MAX_NESTED_TABLES} tables. Leave some out.`, from);
};

/** The first table of these items of FROM, if they read only tables without people. */
export const withoutPeople = (from: readonly Node[] | undefined, context: Context): Table | undefined =>
  tablesWithoutPeople(from, context)[0];

const SHOWN_LINKS = 4;

const joinClause = (columns: readonly string[], key: readonly string[]): string => {
  if (columns.join() === key.join()) return `USING (${key.join(', ')})`;
  const equalities = columns.map((own, i) => `${own} = ${key[i]}`);
  return `ON ${equalities.join(' AND ')}`;
};

/** The joins that lead to the target in one step, such as "purchase USING (product_id)". */
const directJoins = (from: Table, target: Table): string[] =>
  waysFrom(from, from === target ? [] : [target])
    .map((steps) => steps[0]!)
    .filter(({ table }) => table === target.name)
    .map(({ columns, key }) => `${from.name} ${joinClause(columns, key)}`);

const joinAdvice = (target: Table, tables: readonly Table[]): string => {
  const joins = tables.flatMap((from) => directJoins(from, target));
  if (joins.length > 0)
    return `Join it to ${joins.slice(0, SHOWN_LINKS).join(', or to ')}. Do so before you aggregate, and put it on the right of a LEFT JOIN.`;
  return target.links
    ? `No table links to it. A bridge table needs maxMatches on its link, which is at most ${MAX_MATCHES}. With more matches, name the wanted keys in a lookup.`
    : 'No table links to it. Governance can add a link to the table file.';
};

/** The refusal of a table without people that is not joined along a link. It lists valid joins. */
export const notAlongLink = (target: Table, { tables }: Context, at: object): Refusal => {
  const message = `${target.name} has no people, so it is read only along a declared link from people's rows. ${joinAdvice(target, tables)}`;
  return new Refusal('SqlUnsupported', message, at);
};
