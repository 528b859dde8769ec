/**
 * Compiles the inputs of the programs of `spec.compute` and of a training (rules B4, X3). A
 * built-in program takes one row of features for each subject. A module takes the subject's
 * records. All values are 32-bit integers. NULL becomes 0 in a feature, and `MISSING`, the least
 * such integer, in a record. A `Lowering` collects the SQL operators that compute them.
 */
import {
  MISSING,
  type PlanFeature,
  type PlanInput,
  type PlanOf,
  type PlanPredicate,
  type PlanWhere,
  type ProgramPlan,
} from '@scs/protocol/plan';
import type { Aggregate, Expression, RowsPlan } from '@scs/protocol/sql';
import type { Person, RowOperators, Word } from '../kernel/for-operators.ts';
import { compileExpression } from './expressions.ts';
import { onlyRow } from './frames.ts';
import { call, column, date, integer, Lowering } from './lowering.ts';
import { compileRelation, type PersonPart } from './relations.ts';
import { flagKey, sortRows } from './sorting.ts';
import { clamp, masked, not, wordOf, type Whole } from './whole.ts';

type RowsPart = PersonPart & Pick<RowsPlan, 'rows'>;
type Where = Pick<PlanOf<'compute'>, 'where'>;

const INT32 = { low: -(2n ** 31n), high: 2n ** 31n - 1n };

const clamped = (value: Expression, low: number, high: number): Expression =>
  call('greatest', integer(low), call('least', integer(high), value));

const aggregateOf = ({ kind, column: from = '', where }: PlanFeature, name: string, lowering: Lowering): Aggregate => {
  const filter = lowering.condition(where);
  if (kind === 'count') return { name, fn: 'count', filter };
  if (kind === 'sum') return { name, fn: 'sum', value: lowering.number(from), filter };
  return { name, fn: kind === 'days' ? 'countDistinct' : 'max', value: lowering.day(from), filter };
};

/** Lowers the features of a spec to the rows that SQL would give. */
const loweredFeatures = ({ where }: Where, features: readonly PlanFeature[]): RowsPart => {
  const lowering = new Lowering();
  const matching = lowering.matching(where);
  const aggregates = features.map((feature, i) => aggregateOf(feature, `f${i}`, lowering));
  const subjects = lowering.add({ op: 'aggregate', input: matching, keys: [], aggregates });
  const columns = features.map(({ kind, until, most }, i) =>
    kind === 'recency'
      ? call('coalesce', call('subtract', date(until!), column(`f${i}`)), integer(most))
      : column(`f${i}`),
  );
  return { ...lowering.part, rows: { input: subjects, columns } };
};

/** 1 if the person takes part, and then each feature, with 0 for NULL. */
export const featureRow = (person: Person, plan: ProgramPlan, features: readonly PlanFeature[]): Word[] => {
  const part = plan.kind === 'rows' ? plan.sql : loweredFeatures(plan, features);
  const readers = part.rows.columns.map((value) => ({ value }));
  const { live, columns } = onlyRow(person, compileRelation(person, part, part.rows.input, readers));
  const values = part.rows.columns.map((expression) => compileExpression(columns, expression));
  return [live, ...values.map((value) => wordOf(masked(value, value.known)))];
};

type Listing = Extract<PlanPredicate, { op: 'in' | 'notIn' }>;
const listsOneColumn = (groups: PlanWhere): groups is Listing[][] => {
  const isListing = ({ op }: PlanPredicate): boolean => op === 'in' || op === 'notIn';
  return groups.flat().every((predicate) => isListing(predicate) && predicate.column === groups[0]![0]!.column);
};

/** Finds the group of each listed value in advance. All other values share one result. */
const groupLookup = (groups: readonly Listing[][], lowering: Lowering): Expression => {
  const sets = groups.map((anyOf) =>
    anyOf.map(({ op, values }) => ({ within: op === 'in', set: new Set<string | undefined>(values) })),
  );
  const placeOf = (value?: string): number => {
    const place = sets.findIndex((anyOf) => anyOf.some(({ within, set }) => set.has(value) === within));
    return place < 0 ? MISSING : place;
  };
  const from = [...new Set(groups.flat().flatMap(({ values }) => values))];
  const value = lowering.text(groups[0]![0]!.column, from);
  const to = from.map((listed) => String(placeOf(listed)));
  const placeOfUnlisted = integer(placeOf());
  return call('coalesce', { op: 'lookup', value, from, to, type: 'integer' }, placeOfUnlisted);
};

/**
 * Returns the index of the first group whose condition a record meets, or `MISSING`. If all groups
 * only list values of the same column, one lookup replaces their conditions.
 */
const groupPlace = (groups: PlanWhere, lowering: Lowering): Expression => {
  if (listsOneColumn(groups)) return groupLookup(groups, lowering);
  const branches = groups.flatMap((anyOf, i) => [lowering.condition([anyOf]), integer(i)]);
  return call('case', ...branches, integer(MISSING));
};

/** Rounds a day down to `origin` plus a multiple of `stepDays`. */
const startOfStep = (day: Expression, origin: number, stepDays: number): Expression => {
  if (stepDays === 1) return day;
  const step = integer(stepDays);
  const remainder = call('modulo', call('subtract', day, integer(origin)), step);
  // The second modulo keeps the days positive before the origin.
  const daysIntoStep = call('modulo', call('add', remainder, step), step);
  return call('subtract', day, daysIntoStep);
};

const inputOf = (input: PlanInput, lowering: Lowering): Expression => {
  if (input.kind === 'group') return groupPlace(input.groups, lowering);
  if (input.kind === 'number') {
    const value = lowering.number(input.column);
    return call('case', call('isNull', value), integer(MISSING), clamped(value, input.low, input.high));
  }
  const day = call('subtract', lowering.day(input.column), date('1970-01-01'));
  // `greatest` skips NULLs, so a NULL day gives MISSING.
  return call('greatest', startOfStep(day, input.origin, input.step), integer(MISSING));
};

/** A row for each record: 1 if it matches, and its inputs. The matching ones come first, sorted. */
export const recordOperators =
  ({ where }: Where, inputs: readonly PlanInput[]): RowOperators =>
  (person) => {
    const lowering = new Lowering();
    const matching = lowering.matching(where);
    const readers = inputs.map((input) => ({ value: inputOf(input, lowering) }));
    const { rows, at } = compileRelation(person, lowering.part, matching, readers);
    const inputsAt = (index: Word): Whole[] =>
      readers.map(({ value }) => clamp(compileExpression(at(index).columns, value), INT32));
    const sorted = sortRows(person, rows, (index) => [flagKey(not(at(index).live)), ...inputsAt(index)]);
    const valuesAt = (position: Word): Word[] => {
      const index = sorted.rowAt(position);
      return [at(index).live, ...inputsAt(index).map(wordOf)];
    };
    return { rows, valuesAt };
  };
