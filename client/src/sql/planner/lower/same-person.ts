/** Checks that a join or a subquery ties its two sides to the same person. */
import { identifies, misusedIdentity, type Value } from '../algebra/value.ts';
import type { Scope } from '../bind/scope.ts';
import { Refusal } from '../refusal.ts';
import { unify } from './operators.ts';

/** Two values that a join holds equal. */
export interface Pair {
  readonly left: Value;
  readonly right: Value;
}

/** Two tables may name one thing differently, as in visit.id = result.visit. */
const areKeysOfTwoTables = ({ left, right }: Pair, { context }: Scope): boolean => {
  const [first, second] = [left, right].map(
    ({ type, source }) => type === 'key' && context.tables.find(({ columns }) => source && columns.includes(source)),
  );
  return Boolean(first && second) && first !== second;
};

/** Throws unless the pairs are comparable, and one of them ties both sides to the same person. */
export const checkSamePerson = (pairs: readonly Pair[], scope: Scope, at: object): void => {
  for (const pair of pairs) {
    const { left, right } = pair;
    if (!identifies(left) && !identifies(right)) unify([left, right], scope, at);
    else if ((left.type !== right.type || left.source !== right.source) && !areKeysOfTwoTables(pair, scope))
      throw misusedIdentity(identifies(left) ? left : right, at);
  }
  if (pairs.some(({ left }) => identifies(left))) return;
  const message =
    'This would combine the rows of different people. Match both sides on subject, as in USING (subject) or b.subject = a.subject, or on a key.';
  throw new Refusal('SqlMixesPeople', message, at);
};
