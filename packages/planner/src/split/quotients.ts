/** Says how a column combines noised numbers, which decides whether a target error in percent can price it. */
import type { ColumnRef, Node } from 'libpg-query';
import type { OutputColumn } from '../model.ts';
import { binaryOperation, findOwn, functionName } from '../postgres/syntax-tree.ts';

interface Noise {
  readonly isIn: (node: Node) => boolean;
  readonly columnOf: (reference: ColumnRef) => Omit<OutputColumn, 'name'>;
}

/** Undefined unless the node only multiplies, divides, casts or rounds. */
const factorsOf = (node: Node): readonly Node[] | undefined => {
  if ('TypeCast' in node) return [node.TypeCast.arg!];
  if ('FuncCall' in node) return functionName(node.FuncCall) === 'round' ? node.FuncCall.args : undefined;
  if ('A_Expr' in node && node.A_Expr.kind === 'AEXPR_NULLIF') return [node.A_Expr.lexpr!];
  const { operator, left, right } = binaryOperation(node) ?? {};
  return operator === '*' || operator === '/' ? [left!, right!] : undefined;
};

export const isQuotient = (node: Node, noise: Noise): boolean => {
  if (!('ColumnRef' in node))
    return factorsOf(node)?.every((factor) => !noise.isIn(factor) || isQuotient(factor, noise)) ?? false;
  const column = noise.columnOf(node.ColumnRef);
  return column.direct || column.isQuotient === true;
};

export const isDifference = (node: Node, { isIn, columnOf }: Noise): boolean => {
  const subtracts = findOwn('A_Expr', node).some((one) => {
    const { operator, left, right } = binaryOperation({ A_Expr: one }) ?? {};
    return operator === '-' && isIn(left!) && isIn(right!);
  });
  return subtracts || findOwn('ColumnRef', node).some((one) => columnOf(one).isDifference);
};
