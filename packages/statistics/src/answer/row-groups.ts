/**
 * Names the group that each row of a result stands for. Its columns may not say so: a subtotal of
 * ROLLUP looks like the group whose key is NULL, and a statement need not show every key.
 */
import { as, columnNode, nameNodes, PostgresError, targetsOf, type Node, type SelectStmt } from '@scs/planner/postgres';
import { cellsJson } from './estimate/cells.ts';
import type { Evaluation } from './intervals/simulation.ts';

const GROUP = '_group';

const withTarget = (select: SelectStmt, val: Node): SelectStmt => ({
  ...select,
  targetList: [...(select.targetList ?? []), { ResTarget: { name: GROUP, val } }],
});

const passingGroupOn = (select: SelectStmt): SelectStmt => {
  const hasStar = targetsOf(select).some(({ val }) => as('ColumnRef', val)?.fields?.some((one) => 'A_Star' in one));
  return hasStar ? select : withTarget(select, columnNode(GROUP));
};

/**
 * Adds the column GROUP, through any subqueries and WITH queries on the way to the cells.
 * Undefined if a row is not made of one cell. `named` are the WITH queries around the SELECT.
 */
const selectingGroup = (select: SelectStmt | undefined, named: readonly Node[] = []): SelectStmt | undefined => {
  if (select?.fromClause?.length !== 1 || select.groupClause || select.distinctClause) return undefined;
  const from = select.fromClause[0]!;
  if ('RangeFunction' in from) {
    const names = (from.RangeFunction.coldeflist ?? []).map((one) => as('ColumnDef', one)!.colname!);
    const args = names.filter((name) => /^(key|grouped)\d+$/.test(name)).map((name) => columnNode(name));
    return withTarget(select, { FuncCall: { funcname: nameNodes('json_build_array'), args } });
  }
  const visible = [...named, ...(select.withClause?.ctes ?? [])];
  const table = as('RangeVar', from);
  const at = visible.findLastIndex((one) => as('CommonTableExpr', one)!.ctename === table?.relname);
  const { ctequery, aliascolnames } = as('CommonTableExpr', visible[at]) ?? {};
  const { subquery = ctequery, alias = table?.alias } = as('RangeSubselect', from) ?? {};
  const inner = selectingGroup(as('SelectStmt', subquery), table ? visible.slice(0, at) : visible);
  if (!inner) return undefined;
  // A WITH query is copied to its place, because other parts of the statement may read it too.
  const renamed = { aliasname: table?.relname ?? GROUP, ...(aliascolnames && { colnames: aliascolnames }), ...alias };
  const fromClause = [{ RangeSubselect: { subquery: { SelectStmt: inner }, alias: renamed } }];
  return passingGroupOn({ ...select, fromClause });
};

/** One name for each shown row. Undefined if the rows can't be traced to their cells. */
export const rowGroups = ({ statement, cells, postgres, shown }: Evaluation): string[] | undefined => {
  const select = selectingGroup(as('SelectStmt', postgres.parse(statement.postProcessing.sql)[0]?.stmt));
  if (!select) return undefined;
  try {
    const parameters = statement.blocks.map((block) => cellsJson(block, cells.get(block)!));
    const { fields, rows } = postgres.query(postgres.deparse({ SelectStmt: select }), parameters);
    const at = fields.findIndex(({ name }) => name === GROUP);
    const groups = rows.map((row) => row[at]!);
    const hasSameRows = JSON.stringify(rows.map((row) => row.toSpliced(at, 1))) === JSON.stringify(shown);
    return hasSameRows && new Set(groups).size === shown.length ? groups : undefined;
  } catch (error) {
    // An aggregate over the cells, such as max(n), allows no further column.
    if (error instanceof PostgresError) return undefined;
    throw error;
  }
};

/** A group's name lists each key, and after it 1 if the row's grouping set leaves that key out. */
export const isTotalOver = (group: string, key: number): boolean => (JSON.parse(group) as unknown[])[2 * key + 1] === 1;
