/** Finds the equalities on which two sides can be joined. */
import type { Node } from 'libpg-query';
import { allOf, as, binaryOperation, conjuncts, findOwn, locationOf, nameNodes } from '../postgres/syntax-tree.ts';
import {
  bindsAll,
  bindsAny,
  findBinding,
  fingerprint,
  resolveColumn,
  type Binding,
  type Context,
} from '../bind/scope.ts';

/** Whether the node names some column, and only columns of these bindings. */
export const isOver = (node: Node, bindings: readonly Binding[]): boolean =>
  bindsAll(node, bindings) && bindsAny(node, bindings);

/** A stricter `isOver`: no column may also be found in `other`, and the node has no subquery. */
export const isOnlyOver = (node: Node, own: readonly Binding[], other: readonly Binding[]): boolean => {
  const references = findOwn('ColumnRef', node);
  const isPlain = references.length > 0 && findOwn('SubLink', node).length === 0;
  return isPlain && references.every((reference) => findBinding(reference, own) && !findBinding(reference, other));
};

/** The operands of an equality between two sides, in the order of the sides. */
export const sidesOf = (
  node: Node,
  first: readonly Binding[],
  second: readonly Binding[],
): readonly [Node, Node] | undefined => {
  const operation = binaryOperation(node);
  if (operation?.operator !== '=') return undefined;
  const { left, right } = operation;
  const isOfFirst = (operand: Node): boolean => isOver(operand, first) && !isOver(operand, second);
  const isOfSecond = (operand: Node): boolean => isOver(operand, second) && !isOver(operand, first);
  if (isOfFirst(left) && isOfSecond(right)) return [left, right];
  if (isOfFirst(right) && isOfSecond(left)) return [right, left];
  return undefined;
};

/** One side's column that USING names. */
export const usedColumn = (name: string, bindings: readonly Binding[], at: object): Binding =>
  resolveColumn({ fields: nameNodes(name), location: locationOf(at) ?? -1 }, bindings);

/**
 * A text that is the same for `a = b` and `b = a`. Undefined unless the node is an equality of two
 * columns.
 */
const equalityKey = (node: Node): string | undefined => {
  const operation = binaryOperation(node);
  if (operation?.operator !== '=') return undefined;
  const { left, right } = operation;
  if (!('ColumnRef' in left && 'ColumnRef' in right)) return undefined;
  return [fingerprint(left, []), fingerprint(right, [])].toSorted().join();
};

/** `(a = b AND x) OR (a = b AND y)` becomes `a = b` and `x OR y`. */
const factored = (node: Node): Node[] => {
  const junction = as('BoolExpr', node);
  if (junction?.boolop !== 'OR_EXPR') return [node];
  const arms = junction.args!.map((arm) => conjuncts(arm).flatMap(factored));
  const keysByArm = arms.map((arm) => new Set(arm.map(equalityKey)));
  const isCommon = (part: Node): boolean => {
    const key = equalityKey(part);
    return key !== undefined && keysByArm.every((keys) => keys.has(key));
  };
  const common = arms[0]!.filter(isCommon);
  if (common.length === 0) return [node];
  const args = arms.map((arm) => allOf(arm.filter((part) => !isCommon(part))));
  return [...common, { BoolExpr: { ...junction, args } }];
};

/**
 * Splits WHERE or ON into conditions that must all hold. Common equalities are taken out of an OR only if a table
 * declares keys, because stored approvals hold the plans of statements over other tables without that rewrite.
 */
export const conditionsOf = (node: Node | undefined, context: Context): Node[] =>
  context.hasDeclaredKeys ? conjuncts(node).flatMap(factored) : conjuncts(node);
