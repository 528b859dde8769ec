/**
 * Finds the cells of a free text in a join across Vaults. The joiner can tell apart only values that the plan names,
 * and can't search for them. So an ordinary statement over the text's own table searches first, in that side's Vaults
 * alone. Its finding goes into the join's text, which is then planned again.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { noteOf, quoteIdentifier } from '@scs/protocol/core';
import { givesFreeText, type Dimension, type Expression, type Table } from '@scs/protocol/sql';
import { call, constant, constantIn, withOrigin } from '../algebra/value.ts';
import { tableOfValue } from '../bind/links.ts';
import { aboutColumn, findBinding, type GroupKey, type Scope } from '../bind/scope.ts';
import { commonDimension, OTHER_KEY, standInKeys } from '../formats/found-keys.ts';
import { as, columnNode, conjuncts, findAll, locationOf, rewrite } from '../postgres/syntax-tree.ts';
import { Refusal } from '../refusal.ts';
import { commonValuesOf } from './searched-dimensions.ts';

const unsearchable = (node: Node): Refusal =>
  new Refusal(
    'SqlCellsUnknown',
    "Free text stays in its Vault, so a join finds only the values of one table's column, or of a part such as left(x, 3). Group by that, or name the values with WHERE ... IN (...).",
    node,
  );

/** The conditions of WHERE that read only this table, as SQL over it. */
const conditionsOn = (table: Table, { whereClause }: SelectStmt, { bindings, context }: Scope): string[] =>
  conjuncts(whereClause).flatMap((condition) => {
    if (findAll('SubLink', condition).length > 0) return [];
    const sourceOf = (node: Node) => findBinding(as('ColumnRef', node)!, bindings)?.value.source;
    const sources = findAll('ColumnRef', condition).map((ColumnRef) => sourceOf({ ColumnRef }));
    if (sources.length === 0 || !sources.every((source) => source && table.columns.includes(source))) return [];
    const overTable = rewrite([condition], (node) =>
      'ColumnRef' in node ? columnNode(sourceOf(node)!.name) : undefined,
    );
    return `(${context.postgres.deparse(overTable[0]!)})`;
  });

/** The statements that can search for the key's values, the most precise first. */
const searchesFor = ({ node, value }: GroupKey, select: SelectStmt, scope: Scope): string[] => {
  const { source, sql } = value.textPart ?? {
    source: value.source,
    sql: value.source && quoteIdentifier(value.source.name),
  };
  const table = tableOfValue({ ...value, source }, scope.context);
  if (!table || table.withoutPeople || source?.linked) throw unsearchable(node);
  const all = `SELECT ${sql}, count(DISTINCT subject) FROM ${table.name.split('.').map(quoteIdentifier).join('.')}`;
  const conditions = conditionsOn(table, select, scope);
  const narrowed = conditions.length > 0 ? [`${all} WHERE ${conditions.join(' AND ')}`] : [];
  return [...narrowed, all].map((text) => `${text} GROUP BY 1`);
};

/** Moves the NULLs of a join outside of `cell`, so that its operand is a text that one slice has. */
const inItsSlice = (text: Expression, cell: (text: Expression) => Expression): Expression => {
  if (!('args' in text)) return cell(text);
  const [first, second, third, ...more] = text.args;
  if (text.op === 'case' && third && more.length === 0 && constantIn(third) === null)
    return call('case', first!, inItsSlice(second!, cell), constant('text', null));
  if (!givesFreeText(text.op)) return cell(text);
  return inItsSlice(first!, (operand) => cell({ ...text, args: text.args.with(0, operand) }));
};

/** Lists at most `room` values of a join's free text. Throws Refusal. */
export const sideDimension = (key: GroupKey, room: number, select: SelectStmt, scope: Scope): Dimension => {
  const { node, value } = key;
  const { sideSearches, postgres } = scope.context;
  if (!sideSearches) throw unsearchable(node);
  const common = commonValuesOf(key);
  const found = common ?? sideSearches.keysOf(searchesFor(key, select, scope));
  const keys = (found ?? standInKeys(room)).slice(0, room);
  if (found) {
    const name = postgres.deparse(node);
    const chosen = common
      ? `${name} is grouped by ${keys.length} common values that its table lists.`
      : `A private search in its own table found ${keys.length} common values of ${name}, also among people who don't match.`;
    const text = `${chosen} All others are in the row ${OTHER_KEY}. To see one of those, name it with WHERE ${name} IN (...).`;
    const searchCode = keys.length > 0 ? 'keys-searched' : 'no-keys-found';
    sideSearches.notes.push(noteOf(common ? 'common-values-only' : searchCode, text, aboutColumn(value.source)));
  }
  const dimensionOver = (text: Expression): Dimension => commonDimension({ text, keys });
  const dimension = {
    ...dimensionOver(value.expression),
    value: inItsSlice(value.expression, (text) => dimensionOver(text).value),
  };
  return withOrigin(dimension, locationOf(node));
};
