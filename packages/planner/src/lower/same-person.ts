/**
 * Checks that a join or a subquery ties its two sides to the same person. An equality does so if it
 * compares one of these:
 * - subjects, or values of the type `key`, each of which belongs to one person (`identifies`);
 * - texts or numbers that the catalogue declares as such a key (`isDeclaredKey`);
 * - the columns of a link, which is a declared foreign key, to a table of people.
 */
import { msg } from '@scs/protocol/core';
import { identifies, misusedIdentity, type Value } from '../algebra/value.ts';
import { linksOfValue, tableOfValue } from '../bind/links.ts';
import { isDeclaredKey, type Context, type Scope } from '../bind/scope.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { unify } from './operators.ts';

/** Two values that a join holds equal. */
export interface Pair {
  readonly left: Value;
  readonly right: Value;
}

/**
 * Whether the pair holds keys of two different tables. Two tables may name one thing differently,
 * as in visit.id = result.visit.
 */
const areKeysOfTwoTables = ({ left, right }: Pair, { context }: Scope): boolean => {
  if (left.type !== 'key' || right.type !== 'key') return false;
  const leftTable = tableOfValue(left, context);
  const rightTable = tableOfValue(right, context);
  return leftTable !== undefined && rightTable !== undefined && leftTable !== rightTable;
};

/**
 * Whether both sides refer to the same row of a table of people, and this pair is part of that
 * reference. `pairs` must equate all columns of both links. A table's own key counts as a link to
 * itself.
 */
const isAlongLink = (pair: Pair, pairs: readonly Pair[], { context }: Scope): boolean => {
  const isColumn = (other: Pair, side: keyof Pair, name: string | undefined): boolean =>
    other[side].source?.name === name && tableOfValue(other[side], context) === tableOfValue(pair[side], context);
  const rightLinks = linksOfValue(pair.right, context);
  for (const leftLink of linksOfValue(pair.left, context)) {
    const leadsToPeople = context.tables.some(({ name, withoutPeople }) => name === leftLink.table && !withoutPeople);
    if (!leadsToPeople) continue;
    for (const rightLink of rightLinks.filter(({ table }) => table === leftLink.table)) {
      const pairPerColumn = leftLink.columns.map((name, i) =>
        pairs.find((other) => isColumn(other, 'left', name) && isColumn(other, 'right', rightLink.columns[i])),
      );
      const isWholeKey = !pairPerColumn.includes(undefined);
      if (isWholeKey && pairPerColumn.includes(pair)) return true;
    }
  }
  return false;
};

const areOneDeclaredKey = ({ left, right }: Pair, scope: Scope): boolean =>
  isDeclaredKey(left, scope) && isDeclaredKey(right, scope) && left.source?.name === right.source?.name;

/**
 * Whether some pair makes both sides the same person. A link does not count in a join across Vaults
 * (`matching`), because another Vault may use the same number for somebody else.
 */
export const tiesPerson = (pairs: readonly Pair[], scope: Scope): boolean =>
  pairs.some(
    (pair) =>
      identifies(pair.left) ||
      areOneDeclaredKey(pair, scope) ||
      (!scope.context.report.matching && isAlongLink(pair, pairs, scope)),
  );

/**
 * Notes that the tables whose subjects these values are must be one side of a join across Vaults. Throws Refusal if
 * one is a subject and another the identifier, whose values are never equal.
 */
export const tieSubjects = (values: readonly Value[], { report }: Context, at: object): void => {
  const tables = values.flatMap(({ subjectOf }) => subjectOf ?? []);
  if (tables.length === 0) return;
  if (tables.length < values.length)
    throw new Refusal('SqlInvalid', msg`This compares a subject with ${SUBJECT}. Use the same one on both sides.`, at);
  report.matching?.tied.push(tables);
};

/** Throws unless the pairs are comparable, and one of them ties both sides to the same person. */
export const checkSamePerson = (pairs: readonly Pair[], scope: Scope, at: object): void => {
  for (const pair of pairs) {
    const { left, right } = pair;
    const isOneThing =
      left.source === right.source || isAlongLink(pair, pairs, scope) || areKeysOfTwoTables(pair, scope);
    if (!identifies(left) && !identifies(right)) unify([left, right], scope, at);
    else if (left.type !== right.type || !isOneThing) throw misusedIdentity(identifies(left) ? left : right, at);
    tieSubjects([left, right], scope.context, at);
  }
  if (tiesPerson(pairs, scope)) return;
  const message = msg`This would combine the rows of different people. Match both sides on ${SUBJECT}, as in USING (${SUBJECT}) or b.${SUBJECT} = a.${SUBJECT}, or on a key.`;
  throw new Refusal('SqlMixesPeople', message, at);
};
