/**
 * Turns a question from the form into a Task. The name is derived from the question and the
 * submitter. The API server accepts each name once, so no retry from any console submits it twice.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { API_VERSION, TaskTerms, type TaskSpec } from '@scs/protocol/resources';
import { printYaml, ScsError, keysOf } from '@scs/client/core';
import {
  asksAllVaults,
  longestDeadline,
  signTask,
  vaultsByGenesis,
  withChoiceParsed,
  withQuorum,
} from '@scs/client/tasks';
import { planAudience, todayOf } from '@scs/client/planner';
import { loadPostgres, nameQuoter } from '@scs/client/postgres';
import { PLACEHOLDER_SUBMITTER } from '@scs/client/submit';
import type { TaskName, Preview, ConsoleQuestion } from '../api.ts';
import { inFormWords, typedInput, typedName } from '../field-problems.ts';
import { audienceInSql, sqlOfQuestion } from './form-sql.ts';
import type { ConsoleGroupView } from '../in-force.ts';
import { estimateQuestion } from './question-estimate.ts';
import { valueOf, type ConsoleSources } from '../sources.ts';
import { describeQuestion } from '../task-view.ts';

const SOURCE_NAME = 'The question';
const VALID_SECONDS = 900;
/** A placeholder for `maxFee` until the price is known. */
const ANY_FEE = '999999999';
/** The schema drops `file`, so a page can't make the plugin read one. */
const Terms = TaskTerms.omit({ submitter: true, resultKey: true, maxFee: true });
type Terms = z.infer<typeof Terms>;
const QuestionInput = z.object({
  namespace: typedName,
  name: z.literal('').or(typedName),
  maxFee: z.string().max(21),
  spec: Terms,
});
const Draft = z.looseObject({ spec: z.looseObject({}) });

/**
 * Identifies a question of one submitter. The deadline depends only on the policy, so it is left
 * out.
 */
const fingerprint = (spec: TaskSpec): string =>
  createHash('sha256')
    .update(JSON.stringify([spec.submitter, Terms.parse({ ...spec, deadlineSeconds: undefined })]))
    .digest('hex');
const nameOf = (title: string, spec: TaskSpec): string =>
  `${title.replace(' for ', ' ').slice(0, 30)} ${fingerprint(spec).slice(0, 6)}`
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-');
const yamlOf = ({ namespace, name, maxFee, spec }: ConsoleQuestion): string =>
  printYaml({ apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace }, spec: { ...spec, maxFee } });

/** Turns the form's audience into a Task of SQL, whose plan is still missing. Any other question stays. */
const withAudienceInSql = async (spec: TaskSpec, title: string): Promise<TaskSpec> => {
  const inSql = audienceInSql(spec, title, await nameQuoter());
  const { query: _query, compute: _compute, ...terms } = spec;
  return inSql ? { ...terms, class: 'compute', ...inSql } : spec;
};

/** Throws ScsError if the planner refuses the audience. */
const planOfAudience = async (
  { sql, audience }: Terms,
  { settings }: ConsoleSources,
  { genesis }: ConsoleGroupView,
): Promise<Pick<Terms, 'sqlPlan'>> => {
  if (sql === undefined || !audience) return {};
  const postgres = await loadPostgres();
  const today = todayOf(undefined, settings.now());
  return {
    sqlPlan: planAudience({ text: sql, name: SOURCE_NAME }, audience, genesis.catalogue, postgres, today).sqlPlan,
  };
};

/**
 * Validates and estimates the form's question, and fills in its name, highest fee and quorum, which
 * is the number of Vaults that must answer. It submits nothing.
 */
export const previewOf = async (sources: ConsoleSources, group: ConsoleGroupView, input: unknown): Promise<Preview> => {
  const draft = typedInput(Draft, input);
  // The form may say `quorum: all`, but a Task needs a number. The number is 1 until the estimate
  // has counted the Vaults.
  const asksAll = asksAllVaults(draft.spec);
  const terms = {
    ...(!group.problem && { deadlineSeconds: longestDeadline(group.genesis.policy) }),
    ...withChoiceParsed(asksAll ? withQuorum(draft.spec, 1) : draft.spec, '"Vaults"'),
  };
  const asked = typedInput(QuestionInput, { ...draft, spec: terms });
  const submitter = valueOf(await sources.toReply(() => sources.actor()))?.address ?? PLACEHOLDER_SUBMITTER.submitter;
  const filled = typedInput(TaskTerms, {
    ...PLACEHOLDER_SUBMITTER,
    ...asked.spec,
    submitter,
    maxFee: asked.maxFee || ANY_FEE,
  });
  const title = describeQuestion(filled);
  const unplanned = await withAudienceInSql(filled, title);
  const plan = await sources.toReply(() => planOfAudience(unplanned, sources, group));
  const spec = { ...unplanned, ...valueOf(plan) };
  const estimate = 'problem' in plan ? plan : await sources.toReply(() => estimateQuestion(spec, asksAll, group));
  const quorum = asksAll
    ? (valueOf(estimate)?.quorum ?? vaultsByGenesis(group.genesis, filled))
    : spec.coordination.quorum;
  const question = {
    ...asked,
    spec: withQuorum(Terms.parse(spec), quorum),
    name: asked.name || nameOf(title, withQuorum(spec, quorum)),
    maxFee: asked.maxFee || (valueOf(estimate)?.quotes.at(-1)?.amount ?? '0'),
  };
  // A copy of the manifest may be edited, or used with other Vaults. So it has no plan, and keeps `quorum: all`.
  const forManifest = { ...question, spec: withQuorum(Terms.parse(unplanned), asksAll ? 'all' : quorum) };
  return {
    question,
    yaml: yamlOf(forManifest),
    outlook: 'problem' in estimate ? { problem: inFormWords(estimate.problem) } : estimate,
    sql: sqlOfQuestion(filled, await nameQuoter()),
  };
};

/** Signs and creates the Task. If the same question already has that name, this succeeds too. */
export const submitOnce = async (sources: ConsoleSources, input: unknown): Promise<TaskName> => {
  const question = typedInput(QuestionInput, input);
  const { namespace, name } = question;
  const { settings, kube } = sources;
  const signing = {
    keys: keysOf(settings),
    genesis: await sources.genesis(),
    now: settings.now(),
    validSeconds: VALID_SECONDS,
  };
  const task = await signTask({ ...signing, yaml: yamlOf(question), file: SOURCE_NAME, namespace });
  try {
    await kube.createTask(task, false);
  } catch (cause) {
    if (!(cause instanceof ScsError) || cause.code !== 'AlreadyExists') throw cause;
    if (fingerprint((await kube.task(name, namespace)).spec) !== fingerprint(task.spec))
      throw new ScsError(cause.code, `Another question has the name ${name} in ${namespace}. Choose another name.`);
  }
  return { namespace, name };
};
