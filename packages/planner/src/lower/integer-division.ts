/** The joiner has no fractions, but bands such as floor(cents / 1000) need none. */
import type { Expression } from '@scs/protocol/sql';
import { valuesOf, type Facts } from '../algebra/facts.ts';
import { call, integer } from '../algebra/value.ts';

/** The same expression, in which a quotient of integers that is rounded down stays an integer. */
export const inWholeNumbers = (expression: Expression, facts: Facts): Expression => {
  if (!('args' in expression)) return expression;
  const { op, args } = expression;
  const [dividend, b] = args[0]!.op === 'divide' ? args[0]!.args : [];
  const a = dividend?.op === 'toDecimal' ? dividend.args[0] : undefined;
  const [x, y] = op === 'floor' && a && b ? [valuesOf(a, facts), valuesOf(b, facts)] : [];
  if (x?.type !== 'integer' || y?.type !== 'integer' || y.low <= 0)
    return { op, args: args.map((arg) => inWholeNumbers(arg, facts)) };
  // Integers divide toward zero, so a negative one is moved down first.
  const moved = call('case', call('lt', a!, integer(0)), call('subtract', b!, integer(1)), integer(0));
  return call('divide', x.low >= 0 ? a! : call('subtract', a!, moved), b!);
};
