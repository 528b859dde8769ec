/**
 * Joins with a bridge table, which stores a many-to-many link such as that of films to actors. A
 * row has several matches there, up to a declared number. The join is planned once for each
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

/**
 * Reads the index of a combination as a mixed-radix number, with one digit for each choice. With
 * choices among 2 and then 3 matches, the index 5 chooses 1 and then 2.
 */
class Combination {
  /** The number of combinations that the choices so far allow. */
  total = 1;
  readonly #index: number;

  constructor(index: number) {
    this.#index = index;
  }

  choose(count: number): number {
    const choice = Math.floor(this.#index / this.total) % count;
    this.total *= count;
    return choice;
  }
}

/**
 * Calls `follow` once for each combination of matches. `follow` plans the join, and calls `choose`
 * at each link that it follows. The result is empty if `follow` finds no link.
 */
export const forEachMatch = <Outcome>(follow: (choose: ChooseMatch) => Outcome | undefined, at: object): Outcome[] => {
  const outcomes: Outcome[] = [];
  // Only a call of `follow` shows how many combinations there are.
  let combinations = 1;
  for (let index = 0; index < combinations; index++) {
    const combination = new Combination(index);
    const outcome = follow((count) => combination.choose(count));
    combinations = combination.total;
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

/**
 * The condition under which a copy of a row stays: its own match exists. A left join also keeps the
 * first copy if nothing matches. `bits` spell the copy's number.
 */
const keepsCopy = (bits: readonly Expression[], matches: readonly Match[], isLeft: boolean): Expression => {
  const conditions = matches.map(({ matched }) => matched);
  if (isLeft) {
    const nothingMatches = not(call('same', or(...conditions), TRUE));
    conditions[0] = or(conditions[0]!, nothingMatches);
  }
  const copyCount = 2 ** bits.length;
  return picked({ bits, options: Array.from({ length: copyCount }, (_, i) => conditions[i] ?? FALSE) });
};

/** Gives the scope a copy of each row for each match, and returns the columns of that match. */
export const withRowPerMatch = (scope: Scope, matches: readonly Match[], isLeft: boolean, at: object): Binding[] => {
  if (scope.context.report.matching)
    throw new Refusal('SqlUnsupported', 'A join across Vaults reads a bridge table only by EXISTS or IN.', at);
  const { relation: copies, bits } = copiesOf(scope.relation, matches.length);
  const isKept = keepsCopy(bits, matches, isLeft);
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
