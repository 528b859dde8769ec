/**
 * A signed statement means the same to everybody and on every day. So parameters, the clock and
 * times with a zone become constants before it is planned.
 *
 * Tables hold days, and the planner works in UTC. A time therefore stands for what the clock shows
 * in the connection's zone, on the way in and on the way out.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { as, functionName, lastName, rewrite } from '@scs/client/syntax-tree';
import { quoteLiteral } from '@scs/protocol/core';
import type { Parameters } from '../wire/messages.ts';
import type { Database } from './database.ts';
import { parsedExpression } from './trees.ts';

export const TIMESTAMPTZ = 1184;
/** The end of a time with a zone, such as +02 or -03:30. */
const OFFSET = /[+-]\d\d(:\d\d){0,2}$/;
const CLOCK_FUNCTIONS = new Set(['now', 'transaction_timestamp', 'statement_timestamp']);

const dependsOnConnection = (node: Node): boolean => {
  if ('ParamRef' in node || 'SQLValueFunction' in node) return true;
  if ('FuncCall' in node) return CLOCK_FUNCTIONS.has(functionName(node.FuncCall));
  const cast = as('TypeCast', node);
  return as('A_Const', cast?.arg) !== undefined && lastName(cast!.typeName?.names) === 'timestamptz';
};

/** Lists the nodes in the order in which `rewrite` meets them. */
const dependentNodesIn = (select: SelectStmt): Node[] => {
  const found: Node[] = [];
  rewrite(select, (node) => {
    if (!dependsOnConnection(node)) return undefined;
    found.push(node);
    return node;
  });
  return found;
};

const literalOf = (text: string | null, type: number): string => {
  if (text === null) return 'NULL';
  return quoteLiteral(type === TIMESTAMPTZ ? text.replace(OFFSET, '') : text);
};

/**
 * Replaces parameters, the clock and times with a zone by their values. The database must have the
 * connection's settings. It is left with ISO dates.
 */
export const withConstants = (select: SelectStmt, parameters: Parameters, database: Database): SelectStmt => {
  const { postgres } = database;
  const found = dependentNodesIn(select);
  if (found.length === 0) return select;
  database.script('SET DateStyle = ISO; SET IntervalStyle = postgres');
  const { fields, rows } = database.query(`SELECT ${found.map((node) => postgres.deparse(node)).join()}`, parameters);
  const constants = fields.map(({ type }, i) => {
    const literal = literalOf(rows[0]![i] ?? null, type);
    return parsedExpression(`CAST(${literal} AS ${database.typeName(type)})`, postgres);
  });
  return rewrite(select, (node) => (dependsOnConnection(node) ? constants.shift() : undefined));
};
