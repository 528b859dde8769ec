/**
 * Warns where `least` or `greatest` turns a missing value into its limit. As in PostgreSQL, they
 * skip NULLs, so least(age, 90) is 90 for an unknown age.
 */
import type { Node } from 'libpg-query';
import { noteOf } from '@scs/protocol/core';
import type { Expression } from '@scs/protocol/sql';
import { as, findAll, namesOf } from '../postgres/syntax-tree.ts';
import { assuming, unless, valuesOf, type Facts } from '../algebra/facts.ts';
import type { Scope } from '../bind/scope.ts';

/**
 * The conditions under which a value is used, as in a CASE branch or under FILTER: `holds` is true,
 * and none of `fail` is. A guard that rules NULL out prevents the warning.
 */
interface Guard {
  readonly holds: Expression;
  readonly fail: readonly Expression[];
}

/** Guards are kept apart from the relation's facts, because adding facts could change the plan. */
const guardsOf = new WeakMap<Scope, readonly Guard[]>();

/** Runs `translate` while the guard applies to the scope. */
export const underGuard = <T>(scope: Scope, guard: Guard, translate: () => T): T => {
  const outer = guardsOf.get(scope) ?? [];
  guardsOf.set(scope, [...outer, guard]);
  try {
    return translate();
  } finally {
    guardsOf.set(scope, outer);
  }
};

const guardedFacts = (scope: Scope): Facts =>
  (guardsOf.get(scope) ?? []).reduce(
    (facts, { holds, fail }) => assuming(fail.reduce(unless, facts), holds),
    scope.relation.facts,
  );

/** `expressions` are the translations of `args`. */
export const warnOfFilledNull = (
  op: 'least' | 'greatest',
  args: readonly Node[],
  expressions: readonly Expression[],
  scope: Scope,
): void => {
  // Among columns alone, skipping a NULL is the purpose, as in least(died_on, last_seen).
  if (!expressions.some((one) => one.op === 'constant' && one.value !== null)) return;
  const facts = guardedFacts(scope);
  const values = expressions.filter((one) => one.op !== 'constant');
  if (values.length === 0 || !values.every((one) => valuesOf(one, facts).nullable)) return;
  const argument = args[expressions.indexOf(values[0]!)]!;
  const name = namesOf(findAll('ColumnRef', argument)[0]?.fields).at(-1) ?? 'x';
  const value = as('ColumnRef', argument) ? name : '...';
  scope.context.warnings.push(
    noteOf(
      'null-becomes-limit',
      `${op} turns a missing ${name} into its limit. To keep it missing, write CASE WHEN ${value} IS NOT NULL THEN ${op}(...) END. To fill it in, use coalesce.`,
      { columns: as('ColumnRef', argument) ? [name] : [] },
    ),
  );
};
