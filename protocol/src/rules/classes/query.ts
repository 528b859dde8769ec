/**
 * The class `query`: noised counts, sums, means and quantiles, an audience, or a SQL report (rules
 * T1, S2).
 */
import type { Measure, Query, TaskSpec } from '../../resources/task.ts';
import { termsOf } from '../../task/authorization.ts';
import { epsilonPrice, vaultsPrice } from '../admission/fees.ts';
import { codeProblem } from '../admission/modules.ts';
import { resolveQuery } from '../spec-query/query-plan.ts';
import { resolveSql } from '../resolution/sql-plan.ts';
import { predicatesProblem, submittedRoundProblem, type TaskClassRules } from './task-class.ts';

const measureProblem = ({ kind, attribute, rank, clipAt }: Measure): string | undefined => {
  if (kind === 'quantile' && clipAt !== undefined)
    return `the quantile of ${attribute} takes no clipAt: its grid bounds it`;
  if (kind !== 'quantile') return rank === undefined ? undefined : `the ${kind} of ${attribute} takes no rank`;
  return rank !== undefined && /[1-9]/.test(rank)
    ? undefined
    : `the quantile of ${attribute} needs a rank between 0 and 1, such as "0.5"`;
};

const queryProblem = ({ where, anyOf = [], measures = [], audience }: Query, { usage }: TaskSpec): string | undefined =>
  predicatesProblem([...where, ...anyOf.flat()]) ??
  measures.map(measureProblem).find((problem) => problem !== undefined) ??
  (audience && usage !== 'marketing' ? `an audience is for usage marketing, not ${usage}` : undefined);

const sqlProblem = ({ query, sql, sqlPlan }: TaskSpec): string | undefined => {
  if ((sql === undefined) !== (sqlPlan === undefined))
    return 'spec.sql and spec.sqlPlan go together; kubectl symphony submit and sign fill in the plan';
  return query && sql !== undefined ? 'a task has spec.query or spec.sql, not both' : undefined;
};

export const queryClass: TaskClassRules = {
  sections: ['query', 'sql', 'sqlPlan'],
  validate: (spec) =>
    submittedRoundProblem(spec) ??
    codeProblem(spec) ??
    sqlProblem(spec) ??
    (spec.query && queryProblem(spec.query, spec)),
  resolve: (spec, semantics, policy) =>
    spec.sqlPlan === undefined
      ? resolveQuery(termsOf(spec), semantics.catalogue, policy, semantics.epoch, semantics.own)
      : resolveSql(termsOf(spec), spec.sqlPlan, semantics, policy),
  price: (policy, vaults, plan) => ({
    result: policy.fees.query.base,
    work: vaultsPrice(policy, vaults, plan) + epsilonPrice(policy, plan.epsilon),
  }),
  describe: ({ query, sql, join }) => {
    if (join) return { kind: 'join', where: [] };
    if (!query) return { kind: sql === undefined ? 'query' : 'report', where: [] };
    const kind = query.audience ? 'audience' : (query.measures?.[0]?.kind ?? 'count');
    return { kind, where: query.where, groupBy: query.groupBy };
  },
};
