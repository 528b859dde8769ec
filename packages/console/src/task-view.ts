/** Presents a task as a row of the list and as a timeline. */
import { vaultChoiceText, type Task, type TaskSpec } from '@scs/protocol/resources';
import { describeTask } from '@scs/protocol/rules';
import { coverageWarning, objectUidOf } from '@scs/protocol/task';
import { printYaml } from '@scs/client/core';
import { fitTitle } from '@scs/client/fit';
import { describePlan } from '@scs/client/sql';
import { PRESENTATION, unverifiedPresentation } from '@scs/client/tasks';
import { coverageNote, coverageOfStatus, STAGES, taskSummary } from '@scs/client/status';
import type { StatusTone, TaskRow, TaskView } from './api.ts';
import { rejectionText, titleOfProblem } from './plain-words.ts';
import { capitalizeFirst, firstComment, titleOfColumns } from './titles.ts';

const MAX_NAMED_BUCKETS = 3;

/** Returns a description such as "count for coffee, tea by age group". */
export const describeQuestion = (spec: TaskSpec): string => {
  const { kind, where, groupBy } = describeTask(spec);
  const buckets = where.flatMap((predicate) => predicate.in ?? []);
  const words: string[] = [kind];
  if (buckets.length > 0) words.push('for', buckets.slice(0, MAX_NAMED_BUCKETS).join(', '));
  if (buckets.length > MAX_NAMED_BUCKETS) words.push('and more');
  if (groupBy) words.push(`by ${groupBy}`);
  return words.join(' ').replaceAll('_', ' ');
};

const MAX_ABOUT = 90;
const shortened = (line: string): string => (line.length > MAX_ABOUT ? `${line.slice(0, MAX_ABOUT - 1)}…` : line);
/** Returns the comment that the text begins with, or else its beginning. */
const describeSql = (sql: string): string => shortened(firstComment(sql) ?? sql.trim().replaceAll(/\s+/g, ' '));

/**
 * Describes the plan of another submitter's SQL Task, and returns undefined for any other Task. The
 * masters never check that the SQL text matches the plan that runs, so the page shows the text only
 * to its own submitter.
 */
const foreignPlanOf = (
  { sql, sqlPlan = '', submitter }: TaskSpec,
  ownAddress: string | undefined,
): ReturnType<typeof describePlan> | undefined =>
  sql === undefined || submitter === ownAddress ? undefined : describePlan(sqlPlan);

const aboutOf = (spec: TaskSpec, ownAddress: string | undefined): string =>
  spec.sql === undefined ? describeQuestion(spec) : (foreignPlanOf(spec, ownAddress)?.summary ?? describeSql(spec.sql));

/**
 * Returns a title for each SQL statement, from the annotation that describes the answer's tables.
 */
const statementTitles = ({ metadata }: Task): string[] => {
  const statements = unverifiedPresentation(metadata.annotations?.[PRESENTATION] ?? '')?.statements ?? [];
  return statements.map(
    ({ title, columns }) =>
      title ?? titleOfColumns(columns.map(({ name, measures }) => ({ name, noised: measures.length > 0 }))),
  );
};

/**
 * Titles a Task by its fit or its statements. Returns undefined where the caller's default applies,
 * such as a comment above the whole report.
 */
const titleOfOwnSql = (task: Task): string | undefined => {
  const { sql = '', fit, round, join } = task.spec;
  const comment = firstComment(sql);
  if (fit && round) return undefined;
  if (fit) return shortened(comment ?? fitTitle(fit, join !== undefined));
  const titles = statementTitles(task);
  const hasReportTitle = comment !== undefined && comment !== titles[0];
  if (titles.length === 0 || hasReportTitle) return undefined;
  return shortened(titles.length > 2 ? `${titles[0]}, and ${titles.length - 1} more` : titles.join(' · '));
};

/** `sales-1a2b3c4d-bounds` prepares `sales`, and `sql-1a2b3c4d-keys` prepares `sql-1a2b3c4d`. */
const PREPARING_NAME = /^(.+)-([0-9a-f]{8})-(?:bounds|keys|sketch)$/;

/**
 * For a Task that finds bounds or keys, returns the name of the Task that it prepares. This
 * reverses the naming of packages/client/src/sql/asking/cluster-runner.ts.
 */
const preparedBy = ({ metadata, spec }: Task): string | undefined => {
  if (spec.sql === undefined) return undefined;
  const [, name, suffix] = PREPARING_NAME.exec(metadata.name) ?? [];
  return name === 'sql' ? `sql-${suffix}` : name;
};

export const rowOf = (task: Task, ownAddress: string | undefined): TaskRow => {
  const { metadata, spec, status } = task;
  const { namespace = '', name, uid = '', resourceVersion: version = '', creationTimestamp: created = '' } = metadata;
  const about = spec.round ? `round ${spec.round.number}` : aboutOf(spec, ownAddress);
  const isOwnSql = spec.sql !== undefined && spec.submitter === ownAddress;
  return {
    namespace,
    name,
    uid,
    version,
    created,
    about: spec.round ? about : `${about} · ${spec.usage}`,
    title: (isOwnSql ? titleOfOwnSql(task) : undefined) ?? capitalizeFirst(about),
    usage: spec.usage,
    state: status?.state ?? 'submitted',
    mine: spec.submitter === ownAddress,
    note: status?.state === 'completed' ? undefined : (taskSummary(task).waitingFor ?? titleOfProblem(status?.reason)),
    incomplete: coverageNote(coverageOfStatus(status)),
    charged: status?.fee?.charged,
    provisional: status?.result?.provisional,
    parent: spec.round && objectUidOf(spec.round.of),
    prepares: preparedBy(task),
  };
};

/** A stage without `done` shows the masters' message, which has figures. */
const STAGE_WORDS: Readonly<Record<string, { readonly name: string; readonly done?: string }>> = {
  Accepted: { name: 'Accepted', done: 'A registered submitter has signed the question.' },
  Resolved: { name: 'Planned' },
  Dispatched: { name: 'Started', done: 'The Vaults may compute their parts.' },
  Verified: { name: 'Checked', done: 'The result is there, and its proof was checked.' },
};

/** The first stage that is not reached either waits or has failed. Later such stages are idle. */
const stepsOf = (task: Task): TaskView['steps'] => {
  const { conditions, waitingFor, deadline, message, reason } = taskSummary(task);
  const stageConditions = STAGES.map((type) => conditions.find((condition) => condition.type === type));
  const firstUnmet = stageConditions.findIndex((condition) => condition?.status !== 'True');
  return STAGES.map((stage, i) => {
    const { name = stage, done } = STAGE_WORDS[stage] ?? {};
    const condition = stageConditions[i];
    if (condition?.status === 'True') {
      // The later messages of a training say how its rounds ran, and why they stopped.
      const plain = task.status?.training && i > 0 ? undefined : done;
      return { name, mood: 'good', message: plain ?? condition.message, at: condition.lastTransitionTime };
    }
    if (i !== firstUnmet) return { name, mood: 'idle', message: '' };
    return waitingFor === undefined
      ? { name: `Not ${name.toLowerCase()}`, mood: 'bad', message: rejectionText(message ?? ''), reason }
      : { name, mood: 'waiting', message: waitingFor, reason: condition?.reason, until: deadline };
  });
};

const MOODS: Readonly<Record<string, StatusTone>> = {
  released: 'good',
  verified: 'good',
  running: 'waiting',
  refused: 'bad',
  failed: 'bad',
};
const VAULT_STATES: Readonly<Record<string, string>> = {
  asked: 'Was asked, and has not answered.',
  reserved: 'Has agreed to take part.',
  ready: 'Has begun to compute its part.',
  released: 'Has delivered its part.',
  late: 'Delivered nothing in time.',
  absent: 'Did not answer in time.',
};
export const viewOf = (task: Task, ownAddress: string | undefined): TaskView => {
  const { apiVersion, kind, metadata, spec, status = {} } = task;
  const { authorization: _authorization, module: _module, ...terms } = spec;
  const plan = foreignPlanOf(spec, ownAddress);
  return {
    row: rowOf(task, ownAddress),
    incomplete: coverageWarning(coverageOfStatus(status)),
    steps: stepsOf(task),
    vaults: (status.vaults ?? []).map(({ vault, state, reason, message }) => ({
      name: vault,
      mood: MOODS[state] ?? 'idle',
      message: message ?? VAULT_STATES[state] ?? state,
      reason,
    })),
    rounds: (status.training?.rounds ?? []).map(({ task: name, outcome, charged }) => ({
      name,
      mood: MOODS[outcome] ?? 'idle',
      message: charged ? `${outcome}, ${charged} SYM` : outcome,
    })),
    fee: Object.entries(status.fee ?? { maximum: spec.maxFee }).map(([name, amount]) => [name, `${amount} SYM`]),
    result: status.result?.invalid ? undefined : status.result,
    spec: terms,
    keptSeconds: (spec.audience ?? spec.query?.audience ?? spec.compute?.output?.audience)?.expiresSeconds,
    plan: plan && [plan.summary, ...plan.lines].join('\n'),
    chosen: vaultChoiceText(spec.coordination.vaults),
    yaml: printYaml({
      apiVersion,
      kind,
      metadata: { name: metadata.name, namespace: metadata.namespace },
      spec: plan ? { ...terms, sql: undefined } : terms,
    }),
  };
};
