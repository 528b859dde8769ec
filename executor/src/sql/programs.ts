/**
 * The inputs of the programs of `spec.compute` and of a training (rules B4, X3). A built-in program
 * takes a row of each subject, and a module its records. Both are 32-bit integers, none missing.
 */
import { MISSING, type Plan, type PlanFeature, type PlanInput, type PlanPredicate } from '@scs/protocol/plan';
import { fetchCost, givesRows, type Aggregate, type Expression, type PublicSizes } from '@scs/protocol/sql';
import type { Columns, SqlStatement } from '../statement.ts';
import { call, column, date, integer, Lowering } from './lowering.ts';
import type { Input } from './records.ts';
import type { RowsPart } from './rows.ts';

type Where = Pick<Plan, 'where'>;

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
  const grouped = (some: Aggregate[]): number =>
    lowering.add({ op: 'aggregate', input: matching, keys: [], aggregates: some });
  // Distinct days need a group for each day, which the other features should not be carried
  // through.
  const { days = [], others = [] } = Object.groupBy(aggregates, ({ fn }) =>
    fn === 'countDistinct' ? 'days' : 'others',
  );
  const subjects = [...Map.groupBy(days, ({ value }) => JSON.stringify(value)).values()].reduce(
    (left, some, i) => lowering.add({ op: 'join', left, right: grouped(some), on: [], matched: `matched${i}` }),
    grouped(others),
  );
  const columns = features.map(({ kind, until, most }, i) =>
    kind === 'recency'
      ? call('coalesce', call('subtract', date(until!), column(`f${i}`)), integer(most))
      : column(`f${i}`),
  );
  return { ...lowering.part, rows: { input: subjects, columns } };
};

/** The noise rests on each feature's bound, so no plan's SQL is trusted to keep it (rule B7). */
export const featureRows = (plan: Pick<Plan, 'where' | 'sql'>, features: readonly PlanFeature[]): RowsPart => {
  const part = plan.sql && givesRows(plan.sql) ? plan.sql : loweredFeatures(plan, features);
  const columns = features.map(({ most }, i) => clamped(call('coalesce', part.rows.columns[i]!, integer(0)), 0, most));
  return { ...part, rows: { ...part.rows, columns } };
};

type Listing = Extract<PlanPredicate, { op: 'in' | 'notIn' }>;
const listsOneColumn = (groups: Plan['where']): groups is Listing[][] =>
  groups
    .flat()
    .every(
      (predicate) => (predicate.op === 'in' || predicate.op === 'notIn') && predicate.column === groups[0]![0]!.column,
    );

/** The place of the first group that holds. A hundred lists of one column become one lookup. */
const groupPlace = (groups: Plan['where'], lowering: Lowering): Expression => {
  if (!listsOneColumn(groups))
    return call('case', ...groups.flatMap((anyOf, i) => [lowering.condition([anyOf]), integer(i)]), integer(MISSING));
  const sets = groups.map((anyOf) =>
    anyOf.map(({ op, values }) => ({ within: op === 'in', set: new Set<string | undefined>(values) })),
  );
  const placeOf = (value?: string): number => {
    const place = sets.findIndex((anyOf) => anyOf.some(({ within, set }) => set.has(value) === within));
    return place < 0 ? MISSING : place;
  };
  const from = [...new Set(groups.flat().flatMap(({ values }) => values))];
  const value = lowering.text(groups[0]![0]!.column, from);
  return call(
    'coalesce',
    { op: 'lookup', value, from, to: from.map((listed) => String(placeOf(listed))), type: 'integer' },
    integer(placeOf()),
  );
};

const inputOf = (input: PlanInput, lowering: Lowering): Expression => {
  if (input.kind === 'group') return groupPlace(input.groups, lowering);
  if (input.kind === 'number') {
    const value = lowering.number(input.column);
    return call('case', call('isNull', value), integer(MISSING), clamped(value, input.low, input.high));
  }
  const [day, step] = [call('subtract', lowering.day(input.column), date('1970-01-01')), integer(input.step)];
  const intoStep = call(
    'modulo',
    call('add', call('modulo', call('subtract', day, integer(input.origin)), step), step),
    step,
  );
  return call('greatest', input.step === 1 ? day : call('subtract', day, intoStep), integer(MISSING));
};

const recordOperators = ({ where }: Where, inputs: readonly PlanInput[]) => {
  const lowering = new Lowering();
  return { lowering, matching: lowering.matching(where), expressions: inputs.map((of) => inputOf(of, lowering)) };
};

export const recordsCost = (plan: Where, inputs: readonly PlanInput[], sizes: PublicSizes): number => {
  const { lowering, matching, expressions } = recordOperators(plan, inputs);
  return fetchCost(lowering.part, [{ input: matching, counts: expressions }], sizes);
};

/**
 * A row for each record: its subject's number in the range, 1 if it matches, and the inputs, by
 * which a subject's records are sorted. A subject without records has one row that does not match.
 * With `most`, the range is one subject, and only so many of its records take memory.
 */
export const recordsStatement = (
  plan: Where,
  inputs: readonly PlanInput[],
  columns: Columns,
  input: Input,
  most?: number,
): SqlStatement => {
  const { lowering, matching, expressions } = recordOperators(plan, inputs);
  const compiler = lowering.compiler();
  const frame = compiler.relation(matching);
  const values = expressions.map((expression, i) => `${compiler.value(frame, expression).sql} AS v${i}`);
  const rows = compiler.terms.select(frame, ['subject', `${frame.live} AS holds`, ...values]);
  const filled = inputs.map((_, i) => `CAST(coalesce(v${i}, ${MISSING}) AS INTEGER) AS i${i}`).join(', ');
  const names = inputs.map((_, i) => `i${i}`).join(', ');
  const query = `SELECT place + 1 AS number, coalesce(holds, 0) AS matches, ${filled} FROM (${rows}) RIGHT JOIN people USING (subject)
ORDER BY ${most === undefined ? `number, ${names}` : `matches DESC, ${names} LIMIT ${most}`}`;
  return compiler.statement(query, columns, input);
};
