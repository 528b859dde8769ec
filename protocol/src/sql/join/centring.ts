/**
 * The only fractions that a joiner computes: the constants that centre a sum's whole numbers, as in `tenths * 0.1 - 7.5`.
 * A long product of fractions could become subnormal, and the time for such a double depends on its value.
 */
import type { Expression } from '../plan-expressions.ts';
import type { Statement } from '../plan.ts';

/** A square has two factors with fractions. Each is a multiple of 2^-82, so even a norm's squares stay normal. */
const MAX_FACTORS = 2;

const isDecimal = (value: Expression): boolean => value.op === 'constant' && value.type === 'decimal';

const operandsOf = (value: Expression): readonly Expression[] =>
  value.op === 'subtract' || value.op === 'multiply' || value.op === 'coalesce' ? value.args : [];

const constantsIn = (value: Expression): Expression[] =>
  isDecimal(value) ? [value] : operandsOf(value).flatMap(constantsIn);

/** The most decimal constants that are multiplied with each other. */
const factorsIn = (value: Expression): number => {
  const ofOperands = operandsOf(value).map(factorsIn);
  if (value.op === 'multiply') return ofOperands.reduce((a, b) => a + b, 0);
  return Math.max(Number(isDecimal(value)), ...ofOperands);
};

/** The decimal constants that these statements may have. */
export const centringConstants = (statements: readonly Statement[]): ReadonlySet<Expression> =>
  new Set(
    statements
      .flatMap((statement) => (statement.kind === 'sums' ? statement.sums : statement.histograms).map(({ of }) => of))
      .flatMap((of) => (of.fn === 'sum' && factorsIn(of.value) <= MAX_FACTORS ? constantsIn(of.value) : [])),
  );
