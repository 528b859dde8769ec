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
import type { Alias, Node, RangeVar, SelectStmt } from 'libpg-query';
import { vaultChoiceText } from '@scs/protocol/resources';
import type { ColumnType, Expression, Table, TableColumn } from '@scs/protocol/sql';
import { PostgresError, type Postgres, type Rows } from '../postgres/postgres.ts';
import { as, findAll, fromItems, namesOf, rewrite, tableName } from '../postgres/syntax-tree.ts';
import { findTable } from '../find-table.ts';
import { Refusal } from '../refusal.ts';
import { withoutPeople } from './links.ts';
import { identifiersText } from './several-tables.ts';
import { scan, SUBJECT, VAULT } from '../algebra/relation.ts';
import type { Binding, Context, Matching, NamedQuery, PrivateQuery, PublicQuery, Query } from './scope.ts';
import { column, INSTANT, TRUE, type SqlType, type Value } from '../algebra/value.ts';
import { choiceOf, onlyNames, type TableChoice } from '../parse/vault-choice.ts';

export const renamed = <T extends { readonly name: string }>(
  columns: readonly T[],
  names: readonly Node[] | undefined,
): T[] => columns.map((one, i) => ({ ...one, name: namesOf(names)[i] ?? one.name }));

const withNames = (query: Query, names: readonly Node[] | undefined): Query =>
  query.kind === 'private'
    ? { ...query, columns: renamed(query.columns, names) }
    : { ...query, columns: renamed(query.columns, names) };

/** The context inside a SELECT, which knows the queries of its WITH. */
export const enterWith = ({ withClause }: SelectStmt, outer: Context): Context =>
  (withClause?.ctes ?? []).reduce((context, node) => {
    const definition = as('CommonTableExpr', node)!;
    const body = as('SelectStmt', definition.ctequery)!;
    const naming = (query: NamedQuery): Context => ({
      ...context,
      named: new Map(context.named).set(definition.ctename!, query),
    });
    const planRecursive = (): Query => {
      // The query's own name stands for public rows that may hold any noise of the statement.
      const measures = () => context.blocks.flatMap((block) => block.measures.map((measure) => ({ block, measure })));
      const query = context.planQuery(
        body,
        naming({ definition, context, plan: () => ({ kind: 'public', select: body, columns: [] }) }),
      );
      if (query.kind === 'private')
        throw new Refusal('SqlUnsupported', 'Private rows allow no recursion. Leave out RECURSIVE.', definition);
      return {
        ...query,
        columns: query.columns.map((one) =>
          one.measures.length > 0 ? { ...one, direct: false, measures: measures() } : one,
        ),
      };
    };
    const isRecursive =
      withClause!.recursive &&
      findAll('RangeVar', body).some((one) => !one.schemaname && one.relname === definition.ctename);
    const query: NamedQuery = {
      definition,
      context,
      plan: () =>
        (query.planned ??= withNames(
          isRecursive ? planRecursive() : context.planQuery(body, context),
          definition.aliascolnames,
        )),
    };
    return naming(query);
  }, outer);

const definitionsOf = (queries: Iterable<NamedQuery>): Node[] =>
  [...queries].flatMap(({ definition, planned }) =>
    planned?.kind === 'public'
      ? [{ CommonTableExpr: { ...definition, ctequery: { SelectStmt: planned.select } } }]
      : [],
  );

/** Keeps the public queries of WITH that were used. The private ones have gone into the plan. */
export const leaveWith = (query: PublicQuery, { withClause }: SelectStmt, context: Context): PublicQuery => {
  const { withClause: _, ...select } = query.select;
  const ctes = definitionsOf(
    (withClause?.ctes ?? []).map((node) => context.named.get(as('CommonTableExpr', node)!.ctename!)!),
  );
  return { ...query, select: ctes.length > 0 ? { ...select, withClause: { ...withClause, ctes } } : select };
};

/** The rows of a public query, such as a list of VALUES or a result across people. */
export const constantRows = ({ select }: PublicQuery, context: Context, at: object): Rows => {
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
  const ctes = definitionsOf([...context.named.values()].filter((query) => needed.has(query)));
  const { postgres, preliminary, blocks } = context;
  const withCells = (node: Node): Node | undefined => {
    if (!('ParamRef' in node)) return undefined;
    if (preliminary) return { A_Const: { sval: { sval: preliminary.cellsOf(blocks[node.ParamRef.number! - 1]!) } } };
    const message =
      "This is a result across people, on which the rows of a fit, an audience or a join across Vaults can't depend. Ask for it first, and write its value here.";
    throw new Refusal('SqlMixesPeople', message, at);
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

const expressionOf = ({ name, type, attribute: { period } }: TableColumn): Expression =>
  period && type === 'date' ? { op: 'dateTrunc', period, value: column(name) } : column(name);

export const columnsOf = ({ columns }: Table): Binding[] =>
  columns.map((source) => {
    const type = SQL_TYPES[source.type];
    return { name: source.name, value: { expression: expressionOf(source), type, unit: source.unit, source } };
  });

/** It is no column of any table, so it can be joined with itself alone. */
const SUBJECT_KEY: Value = { expression: column(SUBJECT), type: 'key' };

const personColumn = ({ subject }: Table, value: Value): Binding =>
  subject === undefined ? { name: 'subject', value } : { name: subject, value: { ...value, personName: subject } };

const joinedTable = (
  table: Table,
  range: RangeVar,
  { identifier, reads, hasSubject }: Matching,
  given: TableChoice = {},
): PrivateQuery => {
  const hasIdentifier = table.identifiers?.some((one) => one.column === identifier.column);
  if (!hasIdentifier && !hasSubject) {
    const message = `People are matched by ${identifier.column} here, and ${identifiersText(table)}${table.identifiers ? ` (${table.identifiers.map((one) => one.column).join(', ')})` : ''}. Governance can give both tables one identifier. Or join it on its subject to a table of its Vault that has one.`;
    throw new Refusal('SqlUnsupported', message, range, { kind: 'lacksIdentifier' });
  }
  const { events, ...vaults } = given;
  const choice = vaultChoiceText(vaults) === '' ? undefined : vaults;
  reads.push({ table, choice, location: range.location });
  const own = columnsOf(table);
  const vault: Binding = { name: 'vault', value: { expression: column(VAULT), type: 'text', isVault: true } };
  return {
    kind: 'private',
    relation: scan(table, { domain: table.name, vaults: onlyNames(choice), events, ...(hasSubject && { hasSubject }) }),
    columns: [
      ...(hasSubject ? [personColumn(table, SUBJECT_KEY)] : []),
      ...(hasIdentifier ? [{ name: identifier.name, value: PERSON }] : []),
      ...own,
      ...(own.some(({ name }) => name === 'vault') ? [] : [vault]),
    ],
  };
};

const tableQuery = (range: RangeVar, { tables, report, choices }: Context): PrivateQuery => {
  const table = findTable(tableName(range), tables);
  if (typeof table === 'string') throw new Refusal('SqlUnknownName', table, range);
  report.table ??= table;
  const choice = choiceOf(range, choices);
  if (report.matching) return joinedTable(table, range, report.matching, choice);
  report.reads = [...(report.reads ?? []), { table, location: range.location }];
  const relation = { ...scan(table), events: choice?.events };
  return { kind: 'private', relation, columns: [personColumn(table, PERSON), ...columnsOf(table)] };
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

/**
 * Undefined for a function in FROM, and for tables without people. Each item is planned once,
 * however often it is looked at.
 */
export const planSource = (node: Node, context: Context): Source | undefined => {
  if (withoutPeople([node], context)) return undefined;
  const range = as('RangeVar', node);
  const subquery = as('RangeSubselect', node);
  if (!plannedSources.has(node) && range) {
    const named = range.schemaname ? undefined : context.named.get(range.relname!);
    plannedSources.set(node, aliased(named?.plan() ?? tableQuery(range, context), range.alias, range.relname));
  }
  if (!plannedSources.has(node) && subquery)
    plannedSources.set(node, aliased(context.planQuery(as('SelectStmt', subquery.subquery)!, context), subquery.alias));
  return plannedSources.get(node);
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
