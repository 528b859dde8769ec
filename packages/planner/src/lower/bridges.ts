/**
 * Joins with a bridge table, in which a row has several matches. The join is planned once for each
 * possible match, as if that were the only one, and the outcomes are then combined.
 */
import { MAX_MATCHES } from '@scs/protocol/catalogue';
import type { Expression } from '@scs/protocol/sql';
import { copiesOf, picked } from '../algebra/copies.ts';
import { filter, withColumns } from '../algebra/relation.ts';
import { call, column, FALSE, not, or, TRUE } from '../algebra/value.ts';
import type { Binding, Scope } from '../bind/scope.ts';
import { Refusal } from '../refusal.ts';

/** Says which of so many possible matches to take, from 0 on. */
export type ChooseMatch = (count: number) => number;

/** Calls `follow` once for each combination of its choices. Empty if it finds no link. */
export const forEachMatch = <Outcome>(follow: (choose: ChooseMatch) => Outcome | undefined, at: object): Outcome[] => {
  const outcomes: Outcome[] = [];
  let combinations = 1;
  while (outcomes.length < combinations) {
    combinations = 1;
    // The outcome's index, read as a mixed-radix number, has one digit for each choice.
    const outcome = follow((count) => {
      const choice = Math.floor(outcomes.length / combinations) % count;
      combinations *= count;
      return choice;
    });
    if (outcome === undefined) return [];
    if (combinations > MAX_MATCHES) {
      const message = `These bridge tables give a row up to ${combinations} matches, and ${MAX_MATCHES} are possible. Test each in an EXISTS of its own.`;
      throw new Refusal('SqlTooLarge', message, at);
    }
    outcomes.push(outcome);
  }
  return outcomes;
};

export interface Match {
  readonly matched: Expression;
  readonly bindings: readonly Binding[];
}

/** Gives the scope a row for each match. A left join keeps the first copy if nothing matches. */
export const withRowPerMatch = (scope: Scope, matches: readonly Match[], isLeft: boolean, at: object): Binding[] => {
  if (scope.context.report.matching)
    throw new Refusal('SqlUnsupported', 'A join across Vaults reads a bridge table only by EXISTS or IN.', at);
  const { relation: copies, bits } = copiesOf(scope.relation, matches.length);
  const flags = matches.map(({ matched }) => matched);
  const kept = isLeft ? flags.with(0, or(flags[0]!, not(call('same', or(...flags), TRUE)))) : flags;
  const isKept = picked({ bits, options: Array.from({ length: 2 ** bits.length }, (_, i) => kept[i] ?? FALSE) });
  const { bindings } = matches[0]!;
  const values = bindings.map((_, i) =>
    picked({ bits, options: matches.map((match) => match.bindings[i]!.value.expression) }),
  );
  const { relation, names } = withColumns(filter(copies, isKept), values);
  scope.relation = relation;
  return bindings.map((one, i) =>
    one.value.expression.op === 'constant' ? one : { ...one, value: { ...one.value, expression: column(names[i]!) } },
  );
};
