/**
 * Rewrites expressions so that numbers behave as their types do in the owner's PostgreSQL. A plan
 * itself has only 64-bit integers and decimals. Each rule returns a new node, or undefined.
 */
import type { Node } from 'libpg-query';
import { meetsFault } from '../../known-faults.ts';
import { as, walk } from '../../postgres/syntax-tree.ts';
import { calledIn, castIn, castNode, comparedIn, operandsOf, operatorIn, withOperands } from './expression-nodes.ts';
import { isFloat, typeAmong, type Rule } from './typing.ts';

/** The last place of a plan's decimals. No stored float has a digit there. */
const LEAST_STEP = 1e-9;

/** A decimal divides with a fraction, even if its values are stored as integers. */
const fractions: Rule = (node, { types }) => {
  const operands = operatorIn(node) === '/' ? operandsOf(node) : [];
  const decimals = operands.filter((one) => isFloat(types.get(one)) || types.get(one)?.sqlType === 'numeric');
  return decimals.length > 0 ? withOperands(node, decimals, (operand) => castNode(operand, 'numeric')) : undefined;
};

const INTEGER_CAST = /^int[24]$/;

/** Rewrites nothing. It records the sums that mix a declared integer with a computed one, in a statement that divides. */
const mixedSums: Rule = (node, typing) => {
  const operands = calledIn(node) === 'sum' && typing.divides ? operandsOf(node) : [];
  const parts = walk(operands) as Node[];
  const hasDeclared = parts.some((part) => typing.types.get(part)?.sqlType === 'integer');
  const hasComputed = parts.some((part) => INTEGER_CAST.test(castIn(part)) || calledIn(part).endsWith('length'));
  if (hasDeclared && hasComputed && !typeAmong(operands, typing)) meetsFault('mixedSums');
  return undefined;
};

/** A float rounds its halves to even. */
const roundedFloats: Rule = (node, typing) => {
  const operands = calledIn(node) === 'round' || /^int[248]$/.test(castIn(node)) ? operandsOf(node) : [];
  if (operands.length !== 1 || !isFloat(typeAmong(operands, typing))) return undefined;
  return withOperands(node, operands, (operand) => castNode(operand, 'float8'));
};

/**
 * Adjusts a constant that is compared with a column of the type real. In PostgreSQL, the real 0.1
 * is a little above the constant 0.1. A Vault stores exactly 0.1, so the constant moves down by
 * LEAST_STEP to give the same outcome. It moves up where the real is below it.
 */
const besideReal = (operand: Node): Node => {
  const written = Number(as('A_Const', operand)?.fval?.fval);
  const side = Math.sign(Math.fround(written) - written);
  return side ? { A_Const: { fval: { fval: (written - side * LEAST_STEP).toFixed(9) } } } : operand;
};

const comparedReals: Rule = (node, typing) => {
  const operands = comparedIn(node);
  // PostgreSQL converts a list of several constants to real.
  const isList = as('A_Expr', node)?.kind === 'AEXPR_IN' && operands.length > 2;
  return !isList && typeAmong(operands, typing)?.sqlType === 'real'
    ? withOperands(node, operands, besideReal)
    : undefined;
};

export const NUMBER_RULES = [fractions, mixedSums, roundedFloats, comparedReals];
