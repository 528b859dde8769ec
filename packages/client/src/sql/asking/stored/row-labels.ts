/**
 * Labels a plan by a digest of its table and conditions. A stored result can only help a question
 * that has them all, so the question looks for every subset of its own.
 */
import { hash } from 'node:crypto';
import { encodeCanonical, fromUtf8 } from '@scs/protocol/core';
import { isJoin, isKeyBits, tablesIn, type Expression, type ReportPlan, type SqlPlan } from '@scs/protocol/sql';
import { assemble, columnsIn, distinctAggregates, overOf, sumsStatement, type Report } from '@scs/planner';
import { conditionsOf } from './derived-answers.ts';

/**
 * A term is a table's name or one condition. A label covers at most this many terms, which keeps a
 * question's subsets few.
 */
const MAX_TERMS = 4;
/** The most label values in a selector. It travels in a URL, and proxies commonly allow 8 KiB. */
const MAX_VALUES = 600;
/** Twelve terms would have more subsets than `MAX_VALUES`. */
const MAX_QUESTION_TERMS = 11;

const termOf = (condition: Expression): string => fromUtf8(encodeCanonical(condition));
const hasDay = (term: string): boolean => /\d{4}-\d\d-\d\d/.test(term);
const labelOfTerms = (terms: readonly string[]): string => hash('sha256', JSON.stringify(terms.toSorted())).slice(0, 8);

/**
 * The conditions that a question must have to use this statement. A condition on grouped columns is
 * not required, because a question may pick other cells.
 */
const requiredConditions = (plan: SqlPlan, statement: SqlPlan['statements'][number]): string[] => {
  // A search for keys has a relation of its own, which need not be that of its question.
  if (statement.kind === 'sums' && statement.sums.some(({ of }) => isKeyBits(of))) return [];
  const grouped = statement.dimensions.flatMap(({ value }) => columnsIn(value));
  return conditionsOf(plan.relations[statement.input]!)
    .filter((condition) => columnsIn(condition).some((name) => !grouped.includes(name)))
    .map(termOf);
};

/** With `anyPeriod`, the same question about other days finds the plan too. */
export const labelOf = (plan: ReportPlan, reach: 'anyPeriod' | 'ownPeriod'): string => {
  if (isJoin(plan)) return labelOfTerms([]);
  const [first = [], ...others] = plan.statements.map((statement) => requiredConditions(plan, statement));
  const shared = [...new Set(first)].filter((term) => others.every((terms) => terms.includes(term)));
  const terms = [
    ...(reach === 'ownPeriod' ? shared.filter(hasDay) : []),
    ...shared.filter((term) => !hasDay(term)),
    ...(tablesIn(plan).length === 1 ? [plan.domain] : []),
  ];
  return labelOfTerms(terms.slice(0, MAX_TERMS));
};

const subsetsOf = ([first, ...others]: readonly string[], most: number): string[][] =>
  first === undefined || most === 0
    ? [[]]
    : [...subsetsOf(others, most), ...subsetsOf(others, most - 1).map((subset) => [first, ...subset])];

/** Returns the labels of all plans that may help with the report, or undefined for too many. */
export const labelsFor = (report: Report): readonly string[] | undefined => {
  const tables = report.tables.map(({ name }) => name);
  const values = new Set<string>();
  for (const aggregate of distinctAggregates(report.statements)) {
    const plan = assemble(overOf(report), [sumsStatement(aggregate)]);
    const conditions = isJoin(plan) ? [] : conditionsOf(plan.relations[plan.statements[0]!.input]!);
    const terms = [...new Set([...tables, ...conditions.map(termOf)])];
    if (terms.length > MAX_QUESTION_TERMS) return undefined;
    for (const subset of subsetsOf(terms, MAX_TERMS)) values.add(labelOfTerms(subset));
  }
  return values.size <= MAX_VALUES ? [...values] : undefined;
};
