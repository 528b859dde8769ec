/**
 * Checks that a signed plan follows from the SQL text beside it. Contribution bounds, the group
 * keys found by a search and shares of the budget are the submitter's choice, and are not compared.
 */
import {
  decodeReportPlan,
  PlanError,
  searchesKeys,
  type ReportPlan,
  type SumsStatement,
  type Table,
} from '@scs/protocol/sql';
import { statementKey, sumKey } from './assemble.ts';
import { resolvedPlan } from './check-plan.ts';
import { searchesOf, searchKeyOf, withKeysOf } from './key-searches.ts';
import { formsOf } from '../choose-plan.ts';
import { nextToAsk, type PrivateAggregate, type Report } from '../model.ts';
import { partBehind } from '../report-parts.ts';
import { partIn } from '../formats/centred-parts.ts';

/** Hashes ignore centring and ties, but with another whole or tie a sum would be another number. */
const isCentredAs = ({ sums }: SumsStatement, aggregate: PrivateAggregate): boolean =>
  sums.every(({ of, limitedBy, sharedBound }, i) => {
    const part = partIn(of, sums);
    const planned = aggregate.sums[i]!;
    const { centring } = planned;
    const count = part && aggregate.isJoined ? part.whole : planned.limitedBy;
    if (limitedBy !== count || sharedBound !== planned.sharedBound) return false;
    return !part || (part.whole === centring?.whole && part.middle === centring.middle);
  });

/**
 * Says how the plan departs from the report. A plan that finds bounds or keys asks only for those
 * that are missing. Any other must answer all of the text.
 */
const mismatchOf = (plan: ReportPlan, report: Report): string | undefined => {
  if (plan.statements.some(searchesKeys)) {
    const wanted = new Set<string | undefined>(searchesOf(report).map(({ key }) => key));
    const isWanted = plan.statements.every((statement) => wanted.has(searchKeyOf(plan, statement)));
    return isWanted ? undefined : 'the plan searches for keys that the SQL text does not need';
  }
  // A statement of the kind `sums` answers an aggregate. One of the kind `lengths` asks for
  // histograms, from which contribution bounds are chosen. Both are compared with the text by their
  // hashes.
  const aggregates = withKeysOf(partBehind(report, plan), plan).statements.flatMap((statement) => statement.aggregates);
  const keys = new Set(aggregates.map(({ key }) => key));
  const sumKeys = new Set(aggregates.flatMap((aggregate) => aggregate.sumKeys));
  const answering = plan.statements.filter((statement) => statement.kind === 'sums');
  const answered = answering.map((statement) => statementKey(plan, statement));
  const isAsked = (key: string, i: number): boolean =>
    aggregates.some((aggregate) => aggregate.key === key && isCentredAs(answering[i]!, aggregate));
  const bounded = plan.statements.flatMap((statement) =>
    statement.kind === 'lengths' ? statement.histograms.map(({ of }) => sumKey(plan, statement, of)) : [],
  );
  if (!answered.every(isAsked) || !bounded.every((key) => sumKeys.has(key)))
    return 'the plan asks for something that the SQL text does not';
  return answered.length > 0 && new Set(answered).size < keys.size
    ? 'the plan leaves out a part of the SQL text'
    : undefined;
};

/** Says why the plan does not follow from the text, if so. `encoded` is a Task's `spec.sqlPlan`. */
export const planMismatch = (encoded: string, report: Report, tables: readonly Table[]): string | undefined => {
  try {
    const plan = decodeReportPlan(encoded);
    if (report.table) resolvedPlan(plan, tables);
    return report.table ? mismatchOf(plan, report) : 'the SQL text reads no table';
  } catch (error) {
    if (error instanceof PlanError) return `the plan is not valid: ${error.message}`;
    throw error;
  }
};

/** The report under the newest planner that the signed plan follows from, or else as it is. */
export const reportBehind = (encoded: string, report: Report, tables: readonly Table[]): Report =>
  Iterator.from(formsOf(report)).find((one) => !planMismatch(encoded, nextToAsk(one), tables)) ?? report;
