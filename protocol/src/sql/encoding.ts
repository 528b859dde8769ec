/**
 * How a plan lies in a Task. A CRD's schema takes neither unions nor recursion, so `spec.sqlPlan`
 * is the plan's canonical JSON as a string. `spec.sql` holds the SQL text, for people to read.
 */
import * as z from 'zod';
import { fromUtf8, utf8 } from '../core/encoding/bytes.ts';
import { decodeCanonicalAs, encodeCanonical } from '../core/encoding/canonical.ts';
import { JoinPlan } from './join/plan.ts';
import { MAX_EXPRESSION_DEPTH, MAX_PLAN_BYTES, SqlPlan } from './plan.ts';
import { malformed, tooLarge } from './problem.ts';
import { RowsPlan } from './rows-plan.ts';

/** An expression's level is an object and a list, and the plan around it has a few more. */
const MAX_JSON_DEPTH = 2 * MAX_EXPRESSION_DEPTH + 8;

const nestingDepth = (json: string): number => {
  let depth = 0;
  let deepest = 0;
  let inString = false;
  for (let i = 0; i < json.length; i++) {
    const character = json[i];
    if (character === '"') inString = !inString;
    else if (inString) i += character === '\\' ? 1 : 0;
    else if (character === '{' || character === '[') deepest = Math.max(deepest, ++depth);
    else if (character === '}' || character === ']') depth--;
  }
  return deepest;
};

/** The plan of a report, which reads each Vault alone or matches people across Vaults. */
export type ReportPlan = SqlPlan | JoinPlan;
/** Any plan that `spec.sqlPlan` can hold. */
export type SignedPlan = ReportPlan | RowsPlan;

export const encodeSqlPlan = (plan: SignedPlan): string => fromUtf8(encodeCanonical(plan));

export const NO_PLAN = 'it is not a plan in canonical JSON; let kubectl symphony submit or sign write it';

/**
 * Checks the text's size and depth, and then parses it. A message enters the masters' state, so it
 * never quotes a library, whose words could change.
 */
const decodeAs = <Plan>(parse: (value: unknown) => Plan, text: string): Plan => {
  const bytes = utf8(text);
  if (bytes.length > MAX_PLAN_BYTES)
    throw tooLarge(`the plan has ${bytes.length} bytes, above ${MAX_PLAN_BYTES}; split the report`);
  if (nestingDepth(text) > MAX_JSON_DEPTH)
    throw tooLarge(`an expression is nested more than ${MAX_EXPRESSION_DEPTH} levels deep`);
  try {
    return decodeCanonicalAs(parse, bytes);
  } catch (error) {
    if (error instanceof z.ZodError || error instanceof SyntaxError || error instanceof RangeError)
      throw malformed(NO_PLAN);
    throw error;
  }
};

const parseReport = (value: unknown): ReportPlan =>
  (Object.hasOwn(Object(value), 'sides') ? JoinPlan : SqlPlan).parse(value);

/** Throws a PlanError on anything but what `encodeSqlPlan` writes. */
export const decodeSignedPlan = (text: string): SignedPlan =>
  decodeAs((value) => (Object.hasOwn(Object(value), 'rows') ? RowsPlan.parse(value) : parseReport(value)), text);

/** As `decodeSignedPlan`, but refuses a plan of rows. */
export const decodeReportPlan = (text: string): ReportPlan => decodeAs(parseReport, text);

/** As `decodeSignedPlan`, but refuses a plan of rows and a join. */
export const decodeSqlPlan = (text: string): SqlPlan => decodeAs((value) => SqlPlan.parse(value), text);
