/**
 * Makes up the rows of one table, of which many meet the statement's conditions.
 *
 * A candidate is a value that a column may take. A row holds the raw values that a Vault stores,
 * its canonical attributes. `derivation.from` names the attribute from which a column is computed.
 */
import type { TableColumn } from '@scs/protocol/sql';
import type { Candidate } from './candidates.ts';
import type { Condition, TableWishes } from './conditions.ts';
import { pick, type Random } from './random.ts';

/** The candidates that are left of each column that a condition has narrowed. */
type Choices = ReadonlyMap<TableColumn, readonly Candidate[]>;

/** A row tries to meet each condition with this chance, so that its opposite has rows too. */
const CHANCE = 0.6;
const NULL_SHARE = 0.02;
/** Rows draw from so many ways of meeting the conditions, which are worked out once. */
const WAYS = 200;

/**
 * Narrows the choices so that they meet the condition. Skips parts that contradict earlier ones.
 */
const narrowedBy = (choices: Choices, condition: Condition, random: Random): Choices => {
  if (condition.kind !== 'among') {
    const parts = condition.kind === 'any' ? [pick(condition.parts, random)] : condition.parts;
    return parts.reduce((met, part) => narrowedBy(met, part, random), choices);
  }
  const { column, fitting } = condition;
  const remaining = [...new Set(fitting).intersection(new Set(choices.get(column) ?? fitting))];
  return remaining.length > 0 ? new Map([...choices, [column, remaining]]) : choices;
};

/** Narrows the choices by a random subset of the conditions, in random order. */
const wayOf = (conditions: readonly Condition[], random: Random): Choices =>
  conditions
    .map((condition) => ({ condition, turn: random() }))
    .filter(({ turn }) => turn < CHANCE)
    .toSorted((a, b) => a.turn - b.turn)
    .reduce<Choices>((met, { condition }) => narrowedBy(met, condition, random), new Map());

/** Returns a function that makes one row, as the value of each canonical attribute. */
export const rowMaker = (
  { candidates, conditions }: TableWishes,
  random: Random,
): (() => Map<string, string | null>) => {
  const ways = Array.from({ length: WAYS }, () => wayOf(conditions, random));
  return () => {
    const way = pick(ways, random);
    const row = new Map<string, string | null>();
    for (const [column, { all, usual }] of candidates) {
      const { from } = column.attribute.derivation;
      const narrowed = way.get(column);
      // Where several columns read one attribute, one with a condition decides.
      if (narrowed) row.set(from, pick(narrowed, random).stored);
      else if (!row.has(from))
        row.set(from, random() < NULL_SHARE ? null : (all[Math.floor(random() * usual)]?.stored ?? null));
    }
    return row;
  };
};
