/**
 * Follows a column's declared type through the expressions that keep it. The declared type is the
 * one in the owner's database, such as an enum or a time in a zone. If `tier` is an enum, then
 * max(tier) is one too, but length(tier) is not.
 */
import type { Node } from 'libpg-query';
import { isNumberType, type DeclaredType } from '@scs/protocol/catalogue';
import type { Note } from '@scs/protocol/core';
import type { Postgres } from '../../postgres/postgres.ts';
import { as, functionName, lastName, locationOf, nameNodes, rewrite } from '../../postgres/syntax-tree.ts';

export interface Typed extends DeclaredType {
  /** The column from which the type comes. */
  readonly name: string;
  readonly values?: readonly string[] | undefined;
}

export interface Typing {
  readonly postgres: Postgres;
  readonly types: WeakMap<Node, Typed>;
  readonly warnings: Note[];
  /** The zone of the statement's tables, which takes the place of a session's. */
  readonly timeZone: string | undefined;
  /**
   * Whether a time may be moved between zones by a CASE over their clock changes. A join across
   * Vaults has no room for such a CASE, and a column's `finest` granularity forbids it.
   */
  readonly mayListOffsets: boolean;
  /** Whether the statement has a division. */
  readonly divides: boolean;
}

/** Rewrites a node whose operands are rewritten already, or returns undefined to leave it. */
export type Rule = (node: Node, typing: Typing) => Node | undefined;

/** These functions give a value of their first argument, from some row. */
const PICKS_A_ROW = /^(lag|lead|(first|last|nth|any)_value)$/;

// The operators, functions and casts whose result keeps something of an operand's type.
const KEEPS_COLLATION = /^(\|\||text|varchar|lower|upper|left|right|substr(ing)?|[blr]trim)$/;
const KEEPS_TIME_ZONE = /^([-+]|date_trunc|timestamptz)$/;
const ARITHMETIC = /^([-+*/%]|abs|mod|sum|avg)$/;

export const textIn = (node: Node | undefined): string | undefined => {
  const text = as('A_Const', node)?.sval;
  return text && (text.sval ?? '');
};
export const textNode = (sval: string, at?: Node): Node => ({
  A_Const: { sval: { sval }, location: locationOf(at) ?? -1 },
});
export const callNode = (name: string, ...args: Node[]): Node => ({ FuncCall: { funcname: nameNodes(name), args } });
export const castNode = (arg: Node, type: string): Node => ({
  TypeCast: { arg, typeName: { names: nameNodes('pg_catalog', type) } },
});
export const operationNode = (lexpr: Node, operator: string, rexpr: Node): Node => ({
  A_Expr: { kind: 'AEXPR_OP', name: nameNodes(operator), lexpr, rexpr },
});

// The name of a node's function, target type or operator. It is '' for a node of another kind.
export const calledIn = (node: Node): string => ('FuncCall' in node ? functionName(node.FuncCall) : '');
export const castIn = (node: Node): string => lastName(as('TypeCast', node)?.typeName?.names);
export const operatorIn = (node: Node): string => lastName(as('A_Expr', node)?.name);

const itemsOf = (node: Node | undefined): Node[] =>
  as('List', node)?.items ?? as('A_ArrayExpr', node)?.elements ?? (node ? [node] : []);

/** The operands of an operator, a function or a cast. Lists are taken apart. */
export const operandsOf = (node: Node): Node[] => {
  if ('A_Expr' in node) return [...itemsOf(node.A_Expr.lexpr), ...itemsOf(node.A_Expr.rexpr)];
  if ('TypeCast' in node) return [node.TypeCast.arg!];
  return (as('FuncCall', node) ?? as('CoalesceExpr', node) ?? as('MinMaxExpr', node))?.args ?? [];
};

export const isOrdering = (node: Node): boolean => /^[<>]=?$|BETWEEN/.test(operatorIn(node));
export const isExtreme = (node: Node): boolean => 'MinMaxExpr' in node || /^(min|max)$/.test(calledIn(node));

/** The operands that the node compares with each other. */
export const comparedIn = (node: Node): Node[] => {
  const { arg, args = [] } = as('CaseExpr', node) ?? {};
  if (arg) return [arg, ...args.map((branch) => as('CaseWhen', branch)!.expr!)];
  return isOrdering(node) || /^(=|<>)$/.test(operatorIn(node)) ? operandsOf(node) : [];
};

/** The operands from which the node picks its result, as CASE, coalesce and max do. */
export const alternativesIn = (node: Node): Node[] => {
  if ('CaseExpr' in node)
    return [
      ...node.CaseExpr.args!.map((branch) => as('CaseWhen', branch)!.result!),
      ...itemsOf(node.CaseExpr.defresult),
    ];
  if ('SubLink' in node) return node.SubLink.subLinkType === 'EXPR_SUBLINK' ? [node.SubLink.subselect!] : [];
  if ('CoalesceExpr' in node || isExtreme(node)) return operandsOf(node);
  const givesFirst = PICKS_A_ROW.test(calledIn(node)) || as('A_Expr', node)?.kind === 'AEXPR_NULLIF';
  return givesFirst ? operandsOf(node).slice(0, 1) : [];
};

export const typeAmong = (nodes: readonly Node[], { types }: Typing): Typed | undefined =>
  nodes.map((node) => types.get(node)).find(Boolean);

export const isFloat = (type: Typed | undefined): boolean => type?.sqlType === 'real' || type?.sqlType === 'float8';

/** The widest declared number type among the nodes. Integer constants and NULL don't count. */
const numberAmong = (nodes: readonly Node[], { types }: Typing): Typed | undefined => {
  const all = nodes
    .filter((node) => !as('A_Const', node)?.ival && !as('A_Const', node)?.isnull)
    .map((node) => types.get(node));
  const fractional = all.find(isFloat) ?? all.find((type) => type?.sqlType === 'numeric');
  if (fractional) return fractional;
  return all.every((type) => type?.sqlType === 'integer') ? all[0] : undefined;
};

/**
 * Whether the node subtracts a time, rather than an interval. A column on the right counts as a
 * time, because tables have no intervals.
 */
export const isDifference = (node: Node, { types }: Typing): boolean => {
  const [, right] = operatorIn(node) === '-' ? operandsOf(node) : [];
  if (!right) return false;
  return (
    types.get(right)?.timeZone !== undefined ||
    'ColumnRef' in right ||
    textIn(right) !== undefined ||
    /^(date|timestamp)$/.test(castIn(right))
  );
};

/** The declared type that an operator, a function or a cast hands on from its operands. */
const operationType = (node: Node, typing: Typing): Typed | undefined => {
  const operands = operandsOf(node);
  const operation = operatorIn(node) || calledIn(node) || castIn(node);
  const { name = '', collation } = typeAmong(operands, typing) ?? {};
  if (collation && KEEPS_COLLATION.test(operation)) return { name, collation };

  const instant = operands.find((one) => typing.types.get(one)?.timeZone);
  if (instant) {
    const givesInstant = !isDifference(node, typing) && KEEPS_TIME_ZONE.test(operation);
    return givesInstant ? typing.types.get(instant) : undefined;
  }

  if (!ARITHMETIC.test(operation)) return undefined;
  const number = numberAmong(operands, typing);
  if (isFloat(number)) return { name, sqlType: 'float8' };
  return operation === 'sum' || operation === 'avg' ? undefined : number;
};

/** The declared type of a node's result, if it has one. */
export const resultType = (node: Node, typing: Typing): Typed | undefined => {
  const alternatives = alternativesIn(node);
  const chosen = typeAmong(alternatives, typing);
  if (!chosen) return operationType(node, typing);
  return isNumberType(chosen) ? numberAmong(alternatives, typing) : chosen;
};

/** A copy of the node in which `change` has replaced these operands. */
export const withOperands = (node: Node, operands: readonly Node[], change: (operand: Node) => Node): Node =>
  rewrite(node, (part) => (operands.includes(part) ? change(part) : undefined));
