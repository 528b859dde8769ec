/** Applies the masters' own checks, so that a plan which passes here is not refused there. */
import type { ZodType } from 'zod';
import { checkResultSize } from '@scs/protocol/rules';
import { msg } from '@scs/protocol/core';
import {
  checkCircuitSize,
  checkPlan,
  checkRowsPlan,
  decodeSignedPlan,
  encodeSqlPlan,
  isJoin,
  JoinPlan,
  MAX_STATEMENTS,
  MAX_SUMS,
  MAX_WEIGHT,
  PlanError,
  resolveJoin,
  RowsPlan,
  SqlPlan,
  withLinkedColumns,
  withSources,
  type PlanPath,
  type PlanProblemCode,
  type ReportPlan,
  type ResolvedJoin,
  type ResolvedSql,
  type SignedPlan,
  type Table,
} from '@scs/protocol/sql';
import { sumsStatement, withCentredParts } from './sums-statements.ts';
import { assemble, type DraftStatement, type Over } from './assemble.ts';
import { hasFewNumbers, lastOfEachFactor, measurableSums, withLossesOf } from './cell-losses.ts';
import type { PrivateAggregate } from '../model.ts';
import { Refusal, SUBJECT, type RefusalCode } from '../refusal.ts';
import { VAULT } from '../algebra/relation.ts';
import { origins } from '../algebra/value.ts';

const REFUSAL_CODES: Readonly<Record<PlanProblemCode, RefusalCode>> = {
  Malformed: 'SqlInvalid',
  TooLarge: 'SqlTooLarge',
  UnknownColumn: 'SqlUnknownName',
  UnknownValue: 'SqlUnknownName',
  TooFine: 'SqlTooFine',
  NotGroupable: 'SqlTooFine',
  KeyMisused: 'SqlNamesPerson',
  WorkDependsOnData: 'SqlUnsupported',
  NotInJoins: 'SqlUnsupported',
  BudgetTooSmall: 'SqlTooLarge',
};

/** The place in the text of the innermost part along the path that has one. */
const originAt = (plan: SignedPlan, path: PlanPath): number | undefined => {
  let part: unknown = plan;
  let origin: number | undefined;
  for (const step of path) {
    part = Reflect.get(part as object, step);
    if (typeof part !== 'object' || part === null) break;
    origin = origins.get(part) ?? origin;
  }
  return origin;
};

/** Bounds (`length`) and weights are chosen later, so sizes are checked with the longest values. */
const LONGEST_PARAMETERS = { length: '1000000000000000000', weight: MAX_WEIGHT };
/** Room for the terms of a Task beside its text and its plan. */
const MAX_OTHER_TERMS_BYTES = 2048;

const noKey = (): string => '0'.repeat(64);

/**
 * Checks and resolves the plan as the masters would, but with zeros as the keys of hashed columns.
 * Throws PlanError.
 */
export const resolvedPlan = (plan: ReportPlan, known: readonly Table[]): ResolvedSql | ResolvedJoin => {
  const tables = withLinkedColumns(known, isJoin(plan) ? plan.sides : [plan]);
  if (isJoin(plan)) return resolveJoin(plan, tables, noKey);
  checkPlan(plan, tables);
  return withSources(plan, tables, noKey);
};

/** A PlanError's clauses as sentences. */
export const sentencesOf = ({ message, detail }: PlanError, tables: readonly Table[]): string => {
  if (detail?.kind === 'missingColumn' && detail.column === VAULT)
    return 'A slice groups by a key before its Vault has a name. Group by vault in the outer query, or choose Vaults with vaults => in FROM.';
  const [problem, ...advice] = message.split('; ');
  const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);
  const beginsWithName = tables.some(({ columns }) => columns.some(({ name }) => problem!.startsWith(`${name} `)));
  return `${[beginsWithName ? problem! : capitalized(problem!), ...advice.map(capitalized)].join('. ')}.`;
};

/** The masters' messages are part of their log and can't change, so advice is added here. */
const hintFor = ({ detail }: PlanError, plan: SignedPlan, tables: readonly Table[]): string => {
  if (isJoin(plan)) {
    if (detail?.kind !== 'singleDays') return '';
    return " Such a day can be compared with another table's only if that has a granularity too.";
  }
  const key = tables.find(({ name }) => name === plan.domain)?.columns.find(({ type }) => type === 'key')?.name;
  if (key === undefined || detail?.kind !== 'groupedByCondition') return '';
  return ` To ask what else is in a ${key}, join nothing and write WHERE ${key} IN (SELECT ${key} FROM ${plan.domain} WHERE ...).`;
};

const isGroupedAt = (plan: SignedPlan, origin: number | undefined): boolean =>
  origin !== undefined &&
  'statements' in plan &&
  plan.statements.some(({ dimensions }) =>
    dimensions.some((one) => origins.get(one) === origin || origins.get(one.value) === origin),
  );

/** No wider range helps a key of single days, and a key without bounds has placeholder days. */
const dailyKeyMessage = ({ detail, path }: PlanError, plan: SignedPlan): string | undefined => {
  if (detail?.kind !== 'oneDay' || !isGroupedAt(plan, originAt(plan, path))) return undefined;
  const { column, minimumDays, period } = detail;
  return `${column} is asked in ranges of at least ${minimumDays} days, and this sets apart single days. Group by date_trunc('${period}', ${column}) instead.`;
};

/** The masters' advice on fractions does not help where the joiner would have to compute with single decimals. */
const singleDecimalsRefusal = (error: PlanError, plan: SignedPlan, tables: readonly Table[]): Refusal | undefined => {
  if (!isJoin(plan) || error.code !== 'NotInJoins') return undefined;
  const keys = plan.sides
    .flatMap(({ relations, carries }) => carries.map(({ input }) => relations[input]!))
    .flatMap((relation) => (relation.op === 'aggregate' ? relation.keys : []));
  const decimal = tables
    .flatMap(({ columns }) => columns)
    .find(({ name, type }) => type === 'decimal' && keys.includes(name));
  if (!decimal) return undefined;
  const message = msg`Across Vaults, a decimal such as ${decimal.name} keeps six places, and is only added, multiplied, divided and compared. Count bands with FILTER, as in count(DISTINCT ${SUBJECT}) FILTER (WHERE ${decimal.name} < 20), or import the column as whole numbers, such as cents.`;
  return new Refusal('SqlUnsupported', message, originAt(plan, error.path), { kind: 'singleDecimals' });
};

/** The masters point at the groups that the planner has added, and their advice fits no attribution. */
const carriedKeyRefusal = (key: string, tables: readonly Table[]): Refusal => {
  const owners = tables.filter(({ columns }) => columns.some(({ name, type }) => name === key && type === 'key'));
  const declare = owners.some((table) => table.key?.includes(key))
    ? ''
    : ` If ${key} names one row, declare key: [${key}] in its table's file.`;
  const message = msg`${key} is a key, which stays in its Vault. After a join across Vaults, it can be counted, and GROUP BY or PARTITION BY can take one key that names a single row of its table, but not from the right of a LEFT JOIN.${declare} Or use it in a subquery of its own table, with GROUP BY ${SUBJECT}, ${key}.`;
  return new Refusal('SqlUnsupported', message, undefined, { kind: 'carriedKey', column: key });
};

const asRefusal = (error: unknown, plan: SignedPlan, tables: readonly Table[]): unknown => {
  if (!(error instanceof PlanError)) return error;
  if (error.detail?.kind === 'carriedKey') return carriedKeyRefusal(error.detail.column, tables);
  const ofDecimals = singleDecimalsRefusal(error, plan, tables);
  if (ofDecimals) return ofDecimals;
  const message = dailyKeyMessage(error, plan) ?? sentencesOf(error, tables) + hintFor(error, plan, tables);
  if (isJoin(plan) && error.detail?.kind === 'tooManyEvents') {
    const events = Math.max(...plan.sides.flatMap(({ carries }) => carries.map(({ limit }) => limit)));
    return new Refusal('SqlTooLarge', message, originAt(plan, error.path), { kind: 'tooMuchWork', events });
  }
  // `joinedKey` makes plan-statement.ts try another way to join tables of one row per person.
  const mayBeJoinedKey = error.code === 'KeyMisused' || error.detail?.kind === 'groupedByCondition';
  const detail = mayBeJoinedKey ? ({ kind: 'joinedKey' } as const) : undefined;
  return new Refusal(REFUSAL_CODES[error.code], message, originAt(plan, error.path), detail);
};

/** Encodes the plan. Throws PlanError unless the masters can decode the result. */
const encodedAs = (schema: ZodType, plan: SignedPlan): string => {
  const [issue] = schema.safeParse(plan).error?.issues ?? [];
  if (issue)
    throw new PlanError('TooLarge', 'this has more parts than a plan takes; simplify it', issue.path.map(String));
  const sqlPlan = encodeSqlPlan(plan);
  decodeSignedPlan(sqlPlan);
  return sqlPlan;
};

/** Throws Refusal. */
export const checkRows = (plan: RowsPlan, tables: readonly Table[]): void => {
  try {
    checkRowsPlan(plan, withLinkedColumns(tables, [plan]));
    encodedAs(RowsPlan, plan);
  } catch (error) {
    throw asRefusal(error, plan, tables);
  }
};

/** Whether the plan keeps to the limits of one plan, such as its number of statements. */
export const fitsOnePlan = (plan: ReportPlan, tables: readonly Table[]): boolean => {
  try {
    resolvedPlan(plan, tables);
    encodedAs(isJoin(plan) ? JoinPlan : SqlPlan, plan);
    return true;
  } catch (error) {
    if (error instanceof PlanError) return false;
    throw error;
  }
};

const checkCounts = (aggregates: readonly PrivateAggregate[]): void => {
  const crowded = aggregates.find(({ sums }) => sums.length > MAX_SUMS);
  if (crowded)
    throw new Refusal(
      'SqlTooLarge',
      `This needs more than ${MAX_SUMS} sums. Use GROUP BY in place of many filters.`,
      crowded.location,
    );
  if (aggregates.length > MAX_STATEMENTS)
    throw new Refusal(
      'SqlTooLarge',
      `A Task takes ${MAX_STATEMENTS} aggregations. Split the report here.`,
      aggregates[MAX_STATEMENTS]!.location,
    );
};

const longestDraft = (aggregate: PrivateAggregate): DraftStatement => {
  const parameters = aggregate.sums.map(() => LONGEST_PARAMETERS);
  const scaledDown = [{ sums: [...aggregate.sums.keys()], weight: MAX_WEIGHT }];
  return sumsStatement(withCentredParts(aggregate), parameters, scaledDown, MAX_WEIGHT);
};

/** Builds the joiner's circuit only to see whether that throws PlanError. */
const checkCircuit = (join: ResolvedJoin): void => {
  // The Vaults are chosen later, and each table has one at least.
  const members = join.sides.map(({ domain }) => ({ vault: '', domain }));
  checkCircuitSize(join, members);
};

/** Throws PlanError. */
const checkTaskSize = (plan: ReportPlan, tables: readonly Table[], text: string): ResolvedSql | ResolvedJoin => {
  const resolved = resolvedPlan(plan, tables);
  const sqlPlan = encodedAs(isJoin(plan) ? JoinPlan : SqlPlan, plan);
  const terms = { sql: text, sqlPlan, others: ' '.repeat(MAX_OTHER_TERMS_BYTES) };
  checkResultSize(terms, resolved);
  return resolved;
};

/** Whether the aggregates still fit into one Task with the losses of their cells. */
export const hasRoomForLosses = (
  aggregates: readonly PrivateAggregate[],
  over: Over,
  tables: readonly Table[],
  text: string,
): boolean => {
  if (hasFewNumbers(aggregates)) return true;
  const drafts = aggregates.map((one) => withLossesOf(longestDraft(one), lastOfEachFactor(one, measurableSums(one))));
  try {
    checkTaskSize(assemble(over, drafts), tables, text);
    return true;
  } catch (error) {
    if (error instanceof PlanError) return false;
    throw error;
  }
};

/** Throws Refusal unless the aggregates fit into one Task that the masters would accept. */
export const checkAggregates = (
  aggregates: readonly PrivateAggregate[],
  over: Over,
  tables: readonly Table[],
  text: string,
): void => {
  checkCounts(aggregates);
  const plan = assemble(over, aggregates.map(longestDraft));
  try {
    const resolved = checkTaskSize(plan, tables, text);
    if (isJoin(resolved)) checkCircuit(resolved);
  } catch (error) {
    throw asRefusal(error, plan, tables);
  }
};
