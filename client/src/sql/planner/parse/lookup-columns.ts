/**
 * Chooses the columns of a lookup that go into the signed text. The whole group can read that text,
 * so a column leaves the submitter's machine only if the statement names it.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { as, findAll, namesOf, outputName, targetsOf, walk } from '../../syntax-tree.ts';
import { Refusal, type LookupRows } from '../refusal.ts';

const aliasesIn = (select: SelectStmt): string[] =>
  walk(select).flatMap((node) => ('aliasname' in node ? [String(node.aliasname)] : []));

/**
 * The names that mean a table of the Vaults wherever they qualify a column, as `v` in `v.amount`.
 */
const tableQualifiers = (lookup: string, select: SelectStmt): ReadonlySet<string> => {
  const derived = [lookup, ...findAll('CommonTableExpr', select).map(({ ctename }) => ctename)];
  const tables = findAll('RangeVar', select).filter(
    ({ schemaname, relname }) => schemaname || !derived.includes(relname),
  );
  const others = [...aliasesIn(select), ...derived];
  for (const { alias } of tables) if (alias) others.splice(others.indexOf(alias.aliasname), 1);
  return new Set(
    tables.map(({ alias, relname }) => alias?.aliasname ?? relname!).filter((name) => !others.includes(name)),
  );
};

const namedColumns = (lookup: string, select: SelectStmt, elsewhere: () => readonly string[]): ReadonlySet<string> => {
  const qualifiers = tableQualifiers(lookup, select);
  const references = findAll('ColumnRef', select)
    .map(({ fields }) => namesOf(fields))
    .filter((names) => !qualifiers.has(names.at(-2) ?? ''));
  const joins = findAll('JoinExpr', select);
  // NATURAL JOIN names the columns that its other side has.
  const shared = joins.some(({ isNatural }) => isNatural)
    ? [
        ...elsewhere(),
        ...findAll('ResTarget', { ...select, targetList: [] }).map(outputName),
        ...walk(select).flatMap((node) => namesOf(renamed(node))),
      ]
    : [];
  return new Set([
    ...references.map((names) => names.at(-1)!),
    ...joins.flatMap(({ usingClause }) => namesOf(usingClause)),
    ...shared,
  ]);
};

/** The list of `AS k (a, b)` or `WITH k (a, b)`, which renames columns by their position. */
const renamed = (node: object | undefined): Node[] | undefined => {
  const { colnames, aliascolnames } = (node ?? {}) as { colnames?: Node[]; aliascolnames?: Node[] };
  return colnames ?? aliascolnames;
};

/**
 * Says whether the statement would mean something else without the columns that it does not name.
 * `JOIN (SELECT * FROM kinds) k` and `EXISTS (SELECT * FROM kinds ...)` would not, but
 * `SELECT DISTINCT * FROM kinds` would.
 */
const dependsOnAll = (lookup: string, root: SelectStmt): boolean => {
  let depends = false;
  const tables = new Set<string | undefined>([lookup]);

  /** Gives the names under which an item of FROM has the lookup's columns, or none. */
  const namesIn = (item: Node): (string | undefined)[] => {
    const { larg, rarg, alias: ofJoin, isNatural } = as('JoinExpr', item) ?? {};
    const { relname, schemaname, alias: ofTable } = as('RangeVar', item) ?? {};
    const { subquery, alias: ofSubquery } = as('RangeSubselect', item) ?? {};
    const alias = ofJoin ?? ofTable ?? ofSubquery;
    const sides = larg && rarg ? [namesIn(larg), namesIn(rarg)] : [];
    const hasColumns = subquery ? passesAllOn(as('SelectStmt', subquery)!) : !schemaname && tables.has(relname);
    const names = hasColumns ? [relname] : sides.flat();
    if (names.length === 0) return [];
    if (renamed(alias)) depends = true;
    if (isNatural && sides.every(({ length }) => length > 0)) depends = true;
    return [...names, alias?.aliasname];
  };

  /** Says whether the select list has a `*` over the lookup. */
  const passesAllOn = (select: SelectStmt): boolean => {
    for (const table of findAll('CommonTableExpr', select.withClause))
      if (passesAllOn(as('SelectStmt', table.ctequery) ?? {})) {
        tables.add(table.ctename);
        if (renamed(table)) depends = true;
      }
    for (const arm of [select.larg, select.rarg]) if (arm && passesAllOn(arm)) depends = true;
    const names = (select.fromClause ?? []).flatMap(namesIn);
    const passes = targetsOf(select).some(({ val }) => {
      const [last, qualifier] = namesOf(as('ColumnRef', val)?.fields).toReversed();
      return last === '*' && names.some((name) => qualifier === undefined || name === qualifier);
    });
    const isPlainDistinct = select.distinctClause?.some((node) => Object.keys(node).length === 0);
    const countsPlaces = [select.groupClause, select.sortClause, select.distinctClause].some(
      (clause) => findAll('A_Const', clause).length > 0,
    );
    if (passes && (isPlainDistinct || countsPlaces)) depends = true;
    return passes;
  };

  if (passesAllOn(root)) return true;
  for (const { subLinkType, subselect } of findAll('SubLink', root))
    if (passesAllOn(as('SelectStmt', subselect)!) && subLinkType !== 'EXISTS_SUBLINK') return true;
  return depends;
};

/**
 * Returns the places of the columns that the statement names. `elsewhere` gives the columns of all
 * other tables. Throws Refusal.
 */
export const columnsToSign = (
  name: string,
  { columns }: LookupRows,
  select: SelectStmt,
  elsewhere: () => readonly string[],
  at: object,
): readonly number[] => {
  const named = namedColumns(name, select, elsewhere);
  const unnamed = columns.map((column) => column.name).filter((column) => !named.has(column));
  if (unnamed.length > 0 && dependsOnAll(name, select)) {
    const message = `This statement takes all columns of ${name} without naming ${unnamed.join(', ')}, and the whole group could read them. Select the columns that you need by their names.`;
    throw new Refusal('SqlUnsupported', message, at);
  }
  return [...columns.keys()].filter((i) => named.has(columns[i]!.name));
};
