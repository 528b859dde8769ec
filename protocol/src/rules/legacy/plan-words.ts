/**
 * The words that release 4's schema of a plan knows (rule X4). Before `widerPlans`, a plan with any
 * other word is rejected as that release rejects it. These lists never change.
 */
import type { Rejection } from '../../core/rejection.ts';
import { decodeReportPlan, NO_PLAN } from '../../sql/encoding.ts';
import { isJoin } from '../../sql/join/plan.ts';
import { PlanError } from '../../sql/problem.ts';

const FUNCTIONS = `and or not isNull eq ne lt le gt ge same add subtract multiply divide modulo negate abs toDecimal
  round floor ceil trunc addMonths least greatest coalesce case`;
const wordsOf = (text: string): readonly string[] => text.split(/\s+/);

const FIELDS_OF_OPERATOR = new Map([
  ...wordsOf(FUNCTIONS).map((name) => [name, 'args'] as const),
  ...Object.entries({
    column: 'name',
    constant: 'type value',
    in: 'value list',
    lookup: 'value from to type',
    dateTrunc: 'period value',
    datePart: 'part value',
    scan: 'columns',
    filter: 'input where',
    project: 'input columns',
    aggregate: 'input keys aggregates',
    join: 'left right on matched',
    carried: 'side carry vault clipped',
    anybody: '',
    pair: 'kind left right on order matched',
  }),
]);
const OTHER_FIELDS = `domain relations statements identifier sides carries input limit name value fn filter left right
  column descending nullsFirst kind dimensions cells sums of edges length weight sharedFactor scaledDown clipped
  histograms`;
const VALUES_OF_FIELD = new Map(
  Object.entries({
    type: 'boolean integer decimal date text',
    period: 'week month quarter year',
    part: 'year isoyear quarter month week day dow isodow doy',
    fn: 'count countDistinct sum min max people histogram',
    kind: 'sums lengths inner left first',
  }),
);

const isKnown = (part: unknown): boolean => {
  if (typeof part !== 'object' || part === null) return true;
  if (Array.isArray(part)) return part.every(isKnown);
  const fields = 'op' in part ? FIELDS_OF_OPERATOR.get(String(part.op)) : OTHER_FIELDS;
  if (fields === undefined) return false;
  const known = ['op', ...wordsOf(fields)];
  return Object.entries(part).every(([field, value]) => {
    const values = VALUES_OF_FIELD.get(field);
    return known.includes(field) && (values ? wordsOf(values).includes(String(value)) : isKnown(value));
  });
};

/** Undefined also for a text that is no plan at all, which the resolution rejects by itself. */
export const laterWordsRejection = (sqlPlan: string | undefined): Rejection | undefined => {
  if (sqlPlan === undefined) return undefined;
  try {
    const plan = decodeReportPlan(sqlPlan);
    const inSlices = (isJoin(plan) ? plan.sides : [plan]).flatMap(({ relations }) => relations);
    const isOfRelease4 = isKnown(plan) && inSlices.every(({ op }) => op !== 'anybody');
    return isOfRelease4 ? undefined : { code: 'SpecInvalid', problem: `spec.sqlPlan is refused: ${NO_PLAN}` };
  } catch (error) {
    if (error instanceof PlanError) return undefined;
    throw error;
  }
};
