/**
 * A Task has one label for each aggregate that it answers, and for each search whose keys it finds or groups by. So a
 * question can select its own answers (docs/design/clients.md, "Finding stored answers").
 */
import { GROUP, type Task } from '@scs/protocol/resources';
import { decodeReportPlan, PlanError, type ReportPlan } from '@scs/protocol/sql';
import { distinctAggregates, foundKeysOf, searchesOf, searchKeyOf, statementKey, type Report } from '@scs/planner';

const PREFIX = `answers.${GROUP}/`;
const DIGEST_LENGTH = 16;

const labelsOfKeys = (keys: readonly string[]): string[] =>
  [...new Set(keys)].map((key) => PREFIX + key.slice(0, DIGEST_LENGTH));

export const isAnswerLabel = (label: string): boolean => label.startsWith(PREFIX);

/** Returns undefined unless the Task has a report's plan that this release can read. */
export const decodedReportPlan = ({ spec }: Pick<Task, 'spec'>): ReportPlan | undefined => {
  try {
    return spec.sqlPlan === undefined ? undefined : decodeReportPlan(spec.sqlPlan);
  } catch (error) {
    if (error instanceof PlanError) return undefined;
    throw error;
  }
};

/** The labels' keys. Their values are empty. */
export const answerLabelsOf = (plan: ReportPlan): string[] =>
  labelsOfKeys(
    plan.statements
      .filter(({ kind }) => kind === 'sums')
      .flatMap((statement) => [
        searchKeyOf(plan, statement) ?? statementKey(plan, statement),
        ...foundKeysOf(plan, statement).map(({ search }) => search),
      ]),
  );

/** An aggregate over free text has its final key only once the search is done, so its search stands for it. */
export const answerLabelsFor = (report: Report): string[] =>
  labelsOfKeys([...distinctAggregates(report.statements), ...searchesOf(report)].map(({ key }) => key));
