/** Reads and builds the syntax nodes of expressions, for the rules about declared types. */
import type { Node } from 'libpg-query';
import { as, functionName, lastName, locationOf, nameNodes, rewrite } from '../../postgres/syntax-tree.ts';

/** These functions give a value of their first argument, from some row. */
const PICKS_A_ROW = /^(lag|lead|(first|last|nth|any)_value)$/;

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

/** A copy of the node in which `change` has replaced these operands. */
export const withOperands = (node: Node, operands: readonly Node[], change: (operand: Node) => Node): Node =>
  rewrite(node, (part) => (operands.includes(part) ? change(part) : undefined));
