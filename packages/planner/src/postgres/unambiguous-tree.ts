/**
 * Prepares a syntax tree for pgsql-deparser. That package drops the parentheses of
 * `(a AND b) IN (c)` and leaves some names unquoted, so its text would mean something else.
 */
import type { A_Expr, Node } from 'libpg-query';
import { as, findAll, lastName, rewrite } from './syntax-tree.ts';

/** A higher level binds more tightly (PostgreSQL's manual, "Operator Precedence"). */
const LEVEL = { logic: 1, is: 2, comparison: 3, in: 4, other: 5, sum: 6, product: 7, power: 8, sign: 9, atom: 10 };

const operatorLevel = (operator: string): number => {
  if (['=', '<>', '<', '<=', '>', '>='].includes(operator)) return LEVEL.comparison;
  if (['+', '-'].includes(operator)) return LEVEL.sum;
  if (['*', '/', '%'].includes(operator)) return LEVEL.product;
  return operator === '^' ? LEVEL.power : LEVEL.other;
};

const expressionLevel = ({ kind = 'AEXPR_OP', name, lexpr }: A_Expr): number => {
  if (kind === 'AEXPR_NULLIF') return LEVEL.atom;
  if (kind.endsWith('DISTINCT')) return LEVEL.is;
  if (!kind.startsWith('AEXPR_OP')) return LEVEL.in;
  const level = operatorLevel(lastName(name));
  return !lexpr && level === LEVEL.sum ? LEVEL.sign : level;
};

const levelOf = (node: Node): number => {
  if ('A_Expr' in node) return expressionLevel(node.A_Expr);
  if ('BoolExpr' in node) return LEVEL.logic;
  if ('NullTest' in node || 'BooleanTest' in node) return LEVEL.is;
  return as('SubLink', node)?.testexpr ? LEVEL.comparison : LEVEL.atom;
};

/** Encloses a node that binds no more tightly than `level`. A row of one value prints as `(x)`. */
const above = (level: number, node: Node): Node =>
  levelOf(node) > level ? node : { RowExpr: { args: [node], row_format: 'COERCE_IMPLICIT_CAST' } };

const encloseOperands = (expression: A_Expr): void => {
  const { kind, lexpr, rexpr } = expression;
  const level = expressionLevel(expression);
  if (level === LEVEL.atom) return;
  const isLeftAssociative = level >= LEVEL.other;
  if (lexpr) expression.lexpr = above(isLeftAssociative ? level - 1 : level, lexpr);
  if (rexpr) expression.rexpr = above(level, rexpr);
  const ends = kind?.includes('BETWEEN') ? as('List', rexpr) : undefined;
  if (ends?.items) ends.items = ends.items.map((end) => above(level, end));
};

const quoteNames = (tree: Node, quote: (name: string) => string): void => {
  for (const table of findAll('CommonTableExpr', tree)) if (table.ctename) table.ctename = quote(table.ctename);
  const windows = [...findAll('WindowDef', tree), ...findAll('FuncCall', tree).flatMap(({ over }) => over ?? [])];
  for (const window of windows) {
    if (window.name) window.name = quote(window.name);
    if (window.refname) window.refname = quote(window.refname);
  }
  for (const alias of findAll('JoinExpr', tree).flatMap((join) => [join.alias, join.join_using_alias]))
    if (alias?.aliasname) alias.aliasname = quote(alias.aliasname);
};

/** Returns a copy. `quote` leaves a name alone that needs no quotes. */
export const unambiguous = (node: Node, quote: (name: string) => string): Node => {
  const tree = rewrite(node, () => undefined);
  for (const expression of findAll('A_Expr', tree)) encloseOperands(expression);
  for (const test of [...findAll('NullTest', tree), ...findAll('BooleanTest', tree)])
    if (test.arg) test.arg = above(LEVEL.is, test.arg);
  for (const link of findAll('SubLink', tree)) if (link.testexpr) link.testexpr = above(LEVEL.in, link.testexpr);
  quoteNames(tree, quote);
  return tree;
};
