/**
 * Phase 2, bind: finds what each item of FROM stands for. It may be a table of the catalogue, a
 * subquery, or a query that WITH names. For example,
 *
 *   FROM purchase
 *
 * gives a scan of retail.purchase and these names, each with its type and its expression:
 *
 *   subject   subject  true
 *   day       date     day
 *   category  text     category
 *   is_drink  boolean  is_drink
 *   age       text     age
 *   spend     bigint   spend
 *   quantity  bigint   quantity
 *   size      text     size
 *   basket    key      basket
 *   store     text     store
 *
 * A plan can't name a person, so the expression of `subject` only says that it is not NULL.
 * scope.ts looks a statement's columns up among such names.
 */
import type { Alias, CommonTableExpr, Node, RangeVar, SelectStmt } from 'libpg-query';
import { vaultChoiceText } from '@scs/protocol/resources';
import type { ColumnType, Expression, Table, TableColumn } from '@scs/protocol/sql';
import { PostgresError, type Postgres, type Rows } from '../postgres/postgres.ts';
import { as, findAll, fromItems, namesOf, rewrite, tableName } from '../postgres/syntax-tree.ts';
import { findTable } from '../find-table.ts';
import { Refusal } from '../refusal.ts';
import type { NamedColumn } from './further-columns.ts';
import { withoutPeople } from './links.ts';
import { identifiersText } from './several-tables.ts';
import { scan, SUBJECT, VAULT, type TableUse } from '../algebra/relation.ts';
import { isUnshared, namesIn } from './join-identifier.ts';
import type { Binding, Context, Matching, NamedQuery, PrivateQuery, PublicQuery, Query } from './scope.ts';
import { column, INSTANT, TRUE, type SqlType, type Value } from '../algebra/value.ts';
import { siteColumns } from './site-column.ts';
import { choiceOf, onlyNames } from '../parse/vault-choice.ts';

export const renamed = <T extends { readonly name: string }>(
  columns: readonly T[],
  names: readonly Node[] | undefined,
): T[] => columns.map((one, i) => ({ ...one, name: namesOf(names)[i] ?? one.name }));

/** Renames a query's columns. The two branches differ only in their types. */
const withNames = (query: Query, names: readonly Node[] | undefined): Query =>
  query.kind === 'private'
    ? { ...query, columns: renamed(query.columns, names) }
    : { ...query, columns: renamed(query.columns, names) };

const withNamedQuery = (context: Context, query: NamedQuery): Context => ({
  ...context,
  named: new Map(context.named).set(query.definition.ctename!, query),
});

/**
 * Plans a recursive query of WITH, which must be public. Noise can't be traced through the
 * recursion, so each noised column counts as depending on all of the statement's measures.
 */
const planRecursive = (definition: CommonTableExpr, body: SelectStmt, context: Context): Query => {
  const itself: NamedQuery = { definition, context, plan: () => ({ kind: 'public', select: body, columns: [] }) };
  const query = context.planQuery(body, withNamedQuery(context, itself));
  if (query.kind === 'private')
    throw new Refusal('SqlUnsupported', 'Private rows allow no recursion. Leave out RECURSIVE.', definition);
  const columns = query.columns.map((one) => {
    if (one.measures.length === 0) return one;
    const measures = context.blocks.flatMap((block) => block.measures.map((measure) => ({ block, measure })));
    return { ...one, direct: false, measures };
  });
  return { ...query, columns };
};

const namedQueryOf = (definition: CommonTableExpr, mayRecurse: boolean, context: Context): NamedQuery => {
  const body = as('SelectStmt', definition.ctequery)!;
  const isRecursive =
    mayRecurse && findAll('RangeVar', body).some((one) => !one.schemaname && one.relname === definition.ctename);
  const query: NamedQuery = {
    definition,
    context,
    plan: () => {
      if (query.planned) return query.planned;
      const planned = isRecursive ? planRecursive(definition, body, context) : context.planQuery(body, context);
      query.planned = withNames(planned, definition.aliascolnames);
      return query.planned;
    },
  };
  return query;
};

/** The context inside a SELECT, which knows the queries of its WITH. */
export const enterWith = ({ withClause }: SelectStmt, outer: Context): Context => {
  const mayRecurse = withClause?.recursive ?? false;
  let context = outer;
  for (const node of withClause?.ctes ?? [])
    context = withNamedQuery(context, namedQueryOf(as('CommonTableExpr', node)!, mayRecurse, context));
  return context;
};

const definitionsOf = (queries: Iterable<NamedQuery>): Node[] =>
  [...queries].flatMap(({ definition, planned }) =>
    planned?.kind === 'public'
      ? [{ CommonTableExpr: { ...definition, ctequery: { SelectStmt: planned.select } } }]
      : [],
  );

/** Keeps the public queries of WITH that were used. The private ones have gone into the plan. */
export const leaveWith = (query: PublicQuery, { withClause }: SelectStmt, context: Context): PublicQuery => {
  const { withClause: _, ...select } = query.select;
  const names = (withClause?.ctes ?? []).map((node) => as('CommonTableExpr', node)!.ctename!);
  const ctes = definitionsOf(names.map((name) => context.named.get(name)!));
  return { ...query, select: ctes.length > 0 ? { ...select, withClause: { ...withClause, ctes } } : select };
};

/** The public queries of WITH that the SELECT reads, directly or through others. */
const publicQueriesReadBy = (select: SelectStmt, context: Context): NamedQuery[] => {
  const needed = new Set<NamedQuery>();
  const visit = (tree: SelectStmt): void => {
    for (const { relname } of findAll('RangeVar', tree)) {
      const query = context.named.get(relname!);
      if (query?.planned?.kind !== 'public' || needed.has(query)) continue;
      needed.add(query);
      visit(query.planned.select);
    }
  };
  visit(select);
  return [...context.named.values()].filter((query) => needed.has(query));
};

/** The rows of a public query, such as a list of VALUES or a result across people. */
export const constantRows = ({ select }: PublicQuery, context: Context, at: object): Rows => {
  const ctes = definitionsOf(publicQueriesReadBy(select, context));
  const { postgres, preliminary, blocks } = context;
  // The parameter $n stands for the noised cells of the nth aggregation across people.
  const withCells = (node: Node): Node | undefined => {
    if (!('ParamRef' in node)) return undefined;
    if (preliminary) return { A_Const: { sval: { sval: preliminary.cellsOf(blocks[node.ParamRef.number! - 1]!) } } };
    const message =
      "This is a result across people, on which the rows of a fit or an audience can't depend. Ask for it first, and write its value here.";
    throw new Refusal('SqlMixesPeople', message, at, { kind: 'needsAnswer' });
  };
  const sqlOf = (node: Node): string => postgres.deparse(rewrite(node, withCells));
  const prefix = ctes.length > 0 ? `WITH RECURSIVE ${ctes.map(sqlOf).join(', ')} ` : '';
  return queryAt(postgres, `${prefix}SELECT * FROM (${sqlOf({ SelectStmt: select })}) constants`, at);
};

const PERSON: Value = { expression: TRUE, type: 'subject' };

const SQL_TYPES: Readonly<Record<ColumnType, SqlType>> = {
  boolean: 'boolean',
  integer: 'bigint',
  decimal: 'numeric',
  date: 'date',
  timestamp: INSTANT,
  text: 'text',
  key: 'key',
};

/** The width of a whole number shows in its sum, which divides with a fraction only for a bigint. */
const sqlTypeOf = ({ type, attribute }: TableColumn): SqlType =>
  type === 'integer' && attribute.sqlType === 'integer' ? 'integer' : SQL_TYPES[type];

const expressionOf = ({ name, type, attribute: { period } }: TableColumn): Expression =>
  period && type === 'date' ? { op: 'dateTrunc', period, value: column(name) } : column(name);

export const columnsOf = ({ columns }: Table): Binding[] =>
  columns.flatMap((source: NamedColumn) => {
    const value = { expression: expressionOf(source), type: sqlTypeOf(source), unit: source.unit, source };
    return (source.calledAs ?? [source.name]).map((name) => ({ name, value }));
  });

/** The subject in a join across Vaults. It has no `source`, so it can be joined only to itself. */
const SUBJECT_KEY: Value = { expression: column(SUBJECT), type: 'key' };

const personColumn = ({ subject }: Pick<Table, 'subject'>, value: Value): Binding =>
  subject === undefined ? { name: 'subject', value } : { name: subject, value: { ...value, personName: subject } };

const lacksIdentifier = (table: Table, { column: wanted }: Matching['identifier'], range: RangeVar): Refusal => {
  const itsOwn = table.identifiers ? ` (${table.identifiers.map((one) => one.column).join(', ')})` : '';
  const message = `People are matched by ${wanted} here, and ${identifiersText(table)}${itsOwn}. Governance can give both tables one identifier. Or join it on its subject to a table of its Vault that has one.`;
  return new Refusal('SqlUnsupported', message, range);
};

/** A table in a join across Vaults. There the identifier is the person, and the subject a key. */
const joinedTable = (
  table: Table,
  range: RangeVar,
  { identifier, reads, hasSubject, subjectIsPerson, room, widerRoom }: Matching,
  context: Context,
): PrivateQuery => {
  const hasIdentifier = table.identifiers?.some((one) => one.column === identifier.column);
  const isJoinedByKey = (): boolean =>
    table.columns.some(({ name, type }) => type === 'key' && namesIn(context.outermost).has(name));
  if (!hasIdentifier && !hasSubject && !subjectIsPerson && !isJoinedByKey())
    throw lacksIdentifier(table, identifier, range);
  const { events, ...vaults } = choiceOf(range, context.choices) ?? {};
  const choice = vaultChoiceText(vaults) === '' ? undefined : vaults;
  reads.push({ table, choice, location: range.location });

  const columns: Binding[] = [];
  // The identifier may be the person's column too, and then takes that name.
  const named = table.subject === identifier.name ? {} : table;
  if (hasSubject) columns.push(personColumn(named, SUBJECT_KEY));
  if (subjectIsPerson?.includes(table.name)) columns.push(personColumn(named, { ...PERSON, subjectOf: table.name }));
  if (hasIdentifier) columns.push({ name: identifier.name, value: PERSON });
  columns.push(...columnsOf(table));
  if (!table.columns.some(({ name }) => name === 'vault'))
    columns.push({ name: 'vault', value: { expression: column(VAULT), type: 'text', isVault: true } });
  const use: TableUse = {
    domain: table.name,
    vaults: onlyNames(choice),
    events,
    room,
    widerRoom,
    ...(!hasIdentifier && { lacksIdentifier: true }),
    ...(subjectIsPerson?.includes(table.name) && { isPerson: true }),
    ...(hasSubject && { hasSubject }),
    isUnshared: isUnshared(table, identifier),
  };
  return { kind: 'private', relation: scan(table, use), columns };
};

const tableQuery = (range: RangeVar, context: Context): PrivateQuery => {
  const { tables, report, choices } = context;
  const table = findTable(tableName(range), tables);
  if (typeof table === 'string') throw new Refusal('SqlUnknownName', table, range);
  report.table ??= table;
  if (report.matching) return joinedTable(table, range, report.matching, context);
  report.reads = [...(report.reads ?? []), { table, location: range.location }];
  const relation = { ...scan(table), events: choiceOf(range, choices)?.events };
  return {
    kind: 'private',
    relation,
    columns: [personColumn(table, PERSON), ...columnsOf(table), ...siteColumns(table, { report })],
  };
};

export interface Source {
  /** The name that qualifies its columns. */
  readonly table: string | undefined;
  readonly query: Query;
}

const plannedSources = new WeakMap<Node, Source>();

const aliased = (query: Query, alias: Alias | undefined, name?: string): Source => ({
  table: alias?.aliasname ?? name,
  query: withNames(query, alias?.colnames),
});

const planNewSource = (node: Node, context: Context): Source | undefined => {
  const range = as('RangeVar', node);
  if (range) {
    const named = range.schemaname ? undefined : context.named.get(range.relname!);
    return aliased(named?.plan() ?? tableQuery(range, context), range.alias, range.relname);
  }
  const subquery = as('RangeSubselect', node);
  if (!subquery) return undefined;
  return aliased(context.planQuery(as('SelectStmt', subquery.subquery)!, context), subquery.alias);
};

/**
 * Undefined for a function in FROM, and for tables without people. Each item is planned once,
 * however often it is looked at.
 */
export const planSource = (node: Node, context: Context): Source | undefined => {
  if (withoutPeople([node], context)) return undefined;
  const source = plannedSources.get(node) ?? planNewSource(node, context);
  if (source) plannedSources.set(node, source);
  return source;
};

export const isLateral = (node: Node): boolean => as('RangeSubselect', node)?.lateral === true;

export const readsPrivateRows = (select: SelectStmt, context: Context): boolean =>
  fromItems(select.fromClause).some((node) => !isLateral(node) && planSource(node, context)?.query.kind === 'private');

export const queryAt = (postgres: Postgres, sql: string, at: object, parameters: readonly string[] = []): Rows => {
  try {
    return postgres.query(sql, parameters);
  } catch (error) {
    if (!(error instanceof PostgresError)) throw error;
    throw new Refusal('SqlInvalid', `PostgreSQL refuses this: ${error.message}.`, at);
  }
};
