/**
 * Chooses the columns of a lookup that go into the signed text. The whole group can read that text,
 * so a column leaves the submitter's machine only if the statement names it.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { as, findAll, findOwn, namesOf, outputName, tableName, targetsOf } from '../postgres/syntax-tree.ts';
import { Refusal, type LookupRows } from '../refusal.ts';

/** Gives the columns of a table of the Vaults, or of another lookup. */
export type ColumnsOf = (table: string) => readonly string[];

/** A table or subquery, as the query that reads it sees it. */
interface Source {
  readonly name?: string | undefined;
  /** Whether it has all columns of the lookup, as `SELECT * FROM kinds` does. */
  readonly hasLookup: boolean;
  readonly otherColumns: readonly string[];
}

interface Scope {
  /** The FROM items of a query, then those of each query around it. */
  readonly levels: readonly (readonly Source[])[];
  /** The lookup and the queries of WITH. */
  readonly tables: ReadonlyMap<string | undefined, Source>;
}

const merged = (sources: readonly Source[]): Source => ({
  hasLookup: sources.some(({ hasLookup }) => hasLookup),
  otherColumns: sources.flatMap(({ otherColumns }) => otherColumns),
});

/** As in PostgreSQL, the innermost query that has the name decides. */
const mayMeanLookup = ({ levels }: Scope, column: string, qualifier: string | undefined): boolean => {
  const fits = ({ name, hasLookup, otherColumns }: Source): boolean =>
    qualifier === undefined ? hasLookup || otherColumns.includes(column) : name === qualifier;
  const innermost = levels.find((sources) => sources.some(fits)) ?? [];
  return merged(innermost.filter(fits)).hasLookup;
};

/** DISTINCT compares whole rows, and `GROUP BY 2` counts the columns. */
const readsWholeRows = ({ distinctClause = [], groupClause, sortClause }: SelectStmt): boolean =>
  distinctClause.some((node) => Object.keys(node).length === 0) ||
  findAll('A_Const', [groupClause, sortClause, distinctClause]).length > 0;

/**
 * Finds the names that may mean a column of the lookup. `needsAll` says whether the statement would
 * mean something else without the other columns. `EXISTS (SELECT * FROM kinds ...)` would not, but
 * `SELECT DISTINCT * FROM kinds` would.
 */
const usesOf = (lookup: string, root: SelectStmt, columnsOf: ColumnsOf) => {
  const named: string[] = [];
  let needsAll = false;

  /** `AS k (a, b)` and `WITH k (a, b)` rename columns by their position. */
  const renamed = ({ hasLookup, otherColumns }: Source, name: string | undefined, list: Node[] = []): Source => {
    if (hasLookup && list.length > 0) needsAll = true;
    return { name, hasLookup, otherColumns: [...namesOf(list), ...otherColumns] };
  };

  /** `before` has the items to its left, which a LATERAL subquery sees. */
  const visitItem = (item: Node, before: readonly Source[], scope: Scope): Source[] => {
    if ('RangeVar' in item) {
      const { schemaname, relname, alias } = item.RangeVar;
      const derived = schemaname ? undefined : scope.tables.get(relname);
      const table = derived ?? { hasLookup: false, otherColumns: columnsOf(tableName(item.RangeVar)) };
      return [renamed(table, alias?.aliasname ?? relname, alias?.colnames)];
    }
    if ('RangeSubselect' in item) {
      const { subquery, lateral, alias } = item.RangeSubselect;
      const levels = lateral ? [before, ...scope.levels] : scope.levels;
      return [renamed(visit(as('SelectStmt', subquery), { ...scope, levels }), alias?.aliasname, alias?.colnames)];
    }
    if (!('JoinExpr' in item)) {
      const { alias, functions } = as('RangeFunction', item) ?? {};
      const called = namesOf(findOwn('FuncCall', functions)[0]?.funcname);
      const name = alias?.aliasname ?? called.at(-1) ?? '';
      // A table with a choice of Vaults is written as a call.
      return [
        renamed({ hasLookup: false, otherColumns: [name, ...columnsOf(called.join('.'))] }, name, alias?.colnames),
      ];
    }
    const { larg, rarg, alias, isNatural, usingClause } = item.JoinExpr;
    const left = visitItem(larg!, before, scope);
    const right = visitItem(rarg!, [...before, ...left], scope);
    const both = merged([...left, ...right]);
    if (both.hasLookup) named.push(...(isNatural ? both.otherColumns : namesOf(usingClause)));
    if (isNatural && merged(left).hasLookup && merged(right).hasLookup) needsAll = true;
    return [...left, ...right, ...(alias ? [renamed(both, alias.aliasname, alias.colnames)] : [])];
  };

  const visit = (select: SelectStmt | undefined, outer: Scope): Source => {
    const { withClause, larg, rarg, ...clauses } = select ?? {};
    const tables = new Map(outer.tables);
    const around = { ...outer, tables };
    for (const { ctename, ctequery, aliascolnames } of findOwn('CommonTableExpr', withClause)) {
      const query = as('SelectStmt', ctequery);
      // A recursive query reads itself, with the columns of its first arm.
      for (const part of withClause?.recursive ? [query?.larg, query] : [query])
        tables.set(ctename, renamed(visit(part, around), ctename, aliascolnames));
    }
    const arms = larg ? [visit(larg, around), visit(rarg, around)] : [];
    const sources: Source[] = [];
    for (const item of clauses.fromClause ?? []) sources.push(...visitItem(item, sources, around));

    const scope = { tables, levels: [sources, ...outer.levels] };
    for (const { fields } of findOwn('ColumnRef', clauses)) {
      const [column, qualifier] = namesOf(fields).toReversed();
      if (mayMeanLookup(scope, column!, qualifier)) named.push(column!);
    }
    for (const { subLinkType, subselect } of findOwn('SubLink', clauses))
      if (visit(as('SelectStmt', subselect), scope).hasLookup && subLinkType !== 'EXISTS_SUBLINK') needsAll = true;

    const output = merged(
      targetsOf(clauses).flatMap((target) => {
        const [column, qualifier] = namesOf(as('ColumnRef', target.val)?.fields).toReversed();
        if (column !== '*') return { hasLookup: false, otherColumns: [outputName(target)] };
        return qualifier === undefined ? sources : (scope.levels.flat().find(({ name }) => name === qualifier) ?? []);
      }),
    );
    if (merged(arms).hasLookup || (output.hasLookup && readsWholeRows(clauses))) needsAll = true;
    return arms[0] ?? output;
  };

  const result = visit(root, { levels: [], tables: new Map([[lookup, { hasLookup: true, otherColumns: [] }]]) });
  return { named: new Set(named), needsAll: result.hasLookup || needsAll };
};

/** Returns the places of the columns that the statement names. Throws Refusal. */
export const columnsToSign = (
  name: string,
  { columns }: LookupRows,
  select: SelectStmt,
  columnsOf: ColumnsOf,
  at: object,
): readonly number[] => {
  const { named, needsAll } = usesOf(name, select, columnsOf);
  const unnamed = columns.map((column) => column.name).filter((column) => !named.has(column));
  if (unnamed.length > 0 && needsAll) {
    const message = `This statement takes all columns of ${name} without naming ${unnamed.join(', ')}, and the whole group could read them. Select the columns that you need by their names.`;
    throw new Refusal('SqlUnsupported', message, at);
  }
  return [...columns.keys()].filter((i) => named.has(columns[i]!.name));
};
