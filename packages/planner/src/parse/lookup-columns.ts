/**
 * Chooses the columns of a lookup that go into the signed text. A lookup is a table that the
 * submitter supplies, called `kinds` in the examples. All companies of the group can read the
 * signed text, so a column leaves the submitter's machine only if the statement names it.
 */
import type { JoinExpr, Node, SelectStmt, WithClause } from 'libpg-query';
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

/** The columns that a select list gives, with its stars expanded. `sources` are its FROM items. */
const outputOf = (select: SelectStmt, sources: readonly Source[], scope: Scope): Source => {
  const parts = targetsOf(select).flatMap((target): readonly Source[] => {
    const [column, qualifier] = namesOf(as('ColumnRef', target.val)?.fields).toReversed();
    if (column !== '*') return [{ hasLookup: false, otherColumns: [outputName(target)] }];
    if (qualifier === undefined) return sources;
    const table = scope.levels.flat().find(({ name }) => name === qualifier);
    return table ? [table] : [];
  });
  return merged(parts);
};

/** Walks a statement, and collects its uses of one lookup. */
class LookupUses {
  /** The names that may mean a column of the lookup. */
  readonly named = new Set<string>();
  /**
   * Whether the statement would mean something else without the other columns.
   * `EXISTS (SELECT * FROM kinds ...)` would not, but `SELECT DISTINCT * FROM kinds` would.
   */
  needsAll = false;
  readonly #columnsOf: ColumnsOf;

  constructor(lookup: string, statement: SelectStmt, columnsOf: ColumnsOf) {
    this.#columnsOf = columnsOf;
    const scope: Scope = { levels: [], tables: new Map([[lookup, { hasLookup: true, otherColumns: [] }]]) };
    if (this.#visitSelect(statement, scope).hasLookup) this.needsAll = true;
  }

  /** Returns the SELECT's result. A set operation such as UNION has that of its first arm. */
  #visitSelect(select: SelectStmt | undefined, outer: Scope): Source {
    const { withClause, larg, rarg, ...clauses } = select ?? {};
    const around = this.#visitWith(withClause, outer);
    const arms = larg ? [this.#visitSelect(larg, around), this.#visitSelect(rarg, around)] : [];
    const sources: Source[] = [];
    for (const item of clauses.fromClause ?? []) sources.push(...this.#visitItem(item, sources, around));

    const scope = { tables: around.tables, levels: [sources, ...outer.levels] };
    this.#visitExpressions(clauses, scope);
    const output = outputOf(clauses, sources, scope);
    if (merged(arms).hasLookup || (output.hasLookup && readsWholeRows(clauses))) this.needsAll = true;
    return arms[0] ?? output;
  }

  /** Returns the scope that also knows the queries of WITH. */
  #visitWith(withClause: WithClause | undefined, outer: Scope): Scope {
    const tables = new Map(outer.tables);
    const scope = { ...outer, tables };
    for (const { ctename, ctequery, aliascolnames } of findOwn('CommonTableExpr', withClause)) {
      const query = as('SelectStmt', ctequery);
      // A recursive query reads itself, with the columns of its first arm.
      const parts = withClause?.recursive ? [query?.larg, query] : [query];
      for (const part of parts)
        tables.set(ctename, this.#renamed(this.#visitSelect(part, scope), ctename, aliascolnames));
    }
    return scope;
  }

  #visitExpressions(clauses: SelectStmt, scope: Scope): void {
    for (const { fields } of findOwn('ColumnRef', clauses)) {
      const [column, qualifier] = namesOf(fields).toReversed();
      if (mayMeanLookup(scope, column!, qualifier)) this.named.add(column!);
    }
    for (const { subLinkType, subselect } of findOwn('SubLink', clauses)) {
      const result = this.#visitSelect(as('SelectStmt', subselect), scope);
      if (result.hasLookup && subLinkType !== 'EXISTS_SUBLINK') this.needsAll = true;
    }
  }

  /** `before` has the items to its left, which a LATERAL subquery sees. */
  #visitItem(item: Node, before: readonly Source[], scope: Scope): Source[] {
    if ('JoinExpr' in item) return this.#visitJoin(item.JoinExpr, before, scope);
    if ('RangeVar' in item) {
      const { schemaname, relname, alias } = item.RangeVar;
      const derived = schemaname ? undefined : scope.tables.get(relname);
      const table = derived ?? { hasLookup: false, otherColumns: this.#columnsOf(tableName(item.RangeVar)) };
      return [this.#renamed(table, alias?.aliasname ?? relname, alias?.colnames)];
    }
    if ('RangeSubselect' in item) {
      const { subquery, lateral, alias } = item.RangeSubselect;
      const levels = lateral ? [before, ...scope.levels] : scope.levels;
      const result = this.#visitSelect(as('SelectStmt', subquery), { ...scope, levels });
      return [this.#renamed(result, alias?.aliasname, alias?.colnames)];
    }
    const { alias, functions } = as('RangeFunction', item) ?? {};
    const called = namesOf(findOwn('FuncCall', functions)[0]?.funcname);
    const name = alias?.aliasname ?? called.at(-1) ?? '';
    // A table with a choice of Vaults is written as a call.
    const otherColumns = [name, ...this.#columnsOf(called.join('.'))];
    return [this.#renamed({ hasLookup: false, otherColumns }, name, alias?.colnames)];
  }

  #visitJoin(
    { larg, rarg, alias, isNatural, usingClause }: JoinExpr,
    before: readonly Source[],
    scope: Scope,
  ): Source[] {
    const left = this.#visitItem(larg!, before, scope);
    const right = this.#visitItem(rarg!, [...before, ...left], scope);
    const sources = [...left, ...right];
    const both = merged(sources);
    if (both.hasLookup) {
      const joinColumns = isNatural ? both.otherColumns : namesOf(usingClause);
      for (const column of joinColumns) this.named.add(column);
    }
    if (isNatural && merged(left).hasLookup && merged(right).hasLookup) this.needsAll = true;
    if (alias) sources.push(this.#renamed(both, alias.aliasname, alias.colnames));
    return sources;
  }

  /** `AS k (a, b)` and `WITH k (a, b)` rename columns by their position. */
  #renamed({ hasLookup, otherColumns }: Source, name: string | undefined, columnNames: Node[] = []): Source {
    if (hasLookup && columnNames.length > 0) this.needsAll = true;
    return { name, hasLookup, otherColumns: [...namesOf(columnNames), ...otherColumns] };
  }
}

/** Returns the places of the columns that the statement names. Throws Refusal. */
export const columnsToSign = (
  name: string,
  { columns }: LookupRows,
  select: SelectStmt,
  columnsOf: ColumnsOf,
  at: object,
): readonly number[] => {
  const { named, needsAll } = new LookupUses(name, select, columnsOf);
  const unnamed = columns.map((column) => column.name).filter((column) => !named.has(column));
  if (unnamed.length > 0 && needsAll) {
    const message = `This statement takes all columns of ${name} without naming ${unnamed.join(', ')}, and the whole group could read them. Select the columns that you need by their names.`;
    throw new Refusal('SqlUnsupported', message, at);
  }
  return [...columns.keys()].filter((i) => named.has(columns[i]!.name));
};
