/** Finds the links of a statement's tables, and the tables without people (ADR 0133). */
import type { Node } from 'libpg-query';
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
  const { name = '', key, links = [] } = tableOfValue(value, context) ?? {};
  return [...links, ...(key ? [{ columns: key, table: name, key }] : [])];
};

/** The SELECT that an item of FROM stands for, and the context of its names. */
export const selectOf = (item: Node, context: Context) => {
  const { schemaname, relname = '' } = as('RangeVar', item) ?? {};
  const named = schemaname ? undefined : context.named.get(relname);
  const select = as('SelectStmt', named?.definition.ctequery ?? as('RangeSubselect', item)?.subquery);
  return select && { select, context: named?.context ?? context, names: named?.definition.aliascolnames };
};

const MAX_NESTED_TABLES = 64;
/** A cache. Queries of WITH can name each other so often that each must be visited only once. */
const tablesOfItems = new WeakMap<Node, readonly Table[]>();

/** Each mention of a table in these items. It is empty unless all are without people. */
const tablesWithoutPeople = (from: readonly Node[] | undefined, context: Context): readonly Table[] => {
  const tablesOf = (item: Node): readonly Table[] => {
    const inner = selectOf(item, context);
    if (inner) return inner.select.withClause ? [] : tablesWithoutPeople(inner.select.fromClause, inner.context);
    return 'RangeVar' in item ? tablesNamedIn(item, context.tables).filter((table) => table.withoutPeople) : [];
  };
  const items = fromItems(from);
  for (const item of items) if (!tablesOfItems.has(item)) tablesOfItems.set(item, tablesOf(item));
  const lists = items.map((item) => tablesOfItems.get(item)!);
  const tables = lists.every((list) => list.length > 0) ? lists.flat() : [];
  if (tables.length <= MAX_NESTED_TABLES) return tables;
  throw new Refusal('SqlTooLarge', `This joins more than ${MAX_NESTED_TABLES} tables. Leave some out.`, from);
};

/** The first table of these items of FROM, if they read only tables without people. */
export const withoutPeople = (from: readonly Node[] | undefined, context: Context): Table | undefined =>
  tablesWithoutPeople(from, context)[0];

const SHOWN_LINKS = 4;

const joinClause = (columns: readonly string[], key: readonly string[]): string =>
  columns.join() === key.join()
    ? `USING (${key.join(', ')})`
    : `ON ${columns.map((own, i) => `${own} = ${key[i]}`).join(' AND ')}`;

/** The refusal of a table without people that is not joined along a link. It lists valid joins. */
export const notAlongLink = (target: Table, { tables }: Context, at: object): Refusal => {
  const { name, links } = target;
  const ways = tables.flatMap((from) =>
    waysFrom(from, from === target ? [] : [target])
      .map((steps) => steps[0]!)
      .filter(({ table }) => table === name)
      .map(({ columns, key }) => `${from.name} ${joinClause(columns, key)}`),
  );
  const unlinked = links
    ? `No table links to it. A bridge table needs maxMatches on its link, which is at most ${MAX_MATCHES}. With more matches, name the wanted keys in a lookup.`
    : 'No table links to it. Governance can add a link to the table file.';
  const advice =
    ways.length > 0
      ? `Join it to ${ways.slice(0, SHOWN_LINKS).join(', or to ')}. Do so before you aggregate, and put it on the right of a LEFT JOIN.`
      : unlinked;
  const message = `${name} has no people, so it is read only along a declared link from people's rows. ${advice}`;
  return new Refusal('SqlUnsupported', message, at);
};
