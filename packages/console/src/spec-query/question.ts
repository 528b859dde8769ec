/**
 * Turns a question from the form into a Task. The name is derived from the question and the
 * submitter. The API server accepts each name once, so no retry from any console submits it twice.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { API_VERSION, TaskTerms, type TaskSpec } from '@scs/protocol/resources';
import { parseWithSchema, printYaml, ScsError, keysOf } from '@scs/client/core';
import {
  asksAllVaults,
  longestDeadline,
  signTask,
  vaultsByGenesis,
  withChoiceParsed,
  withQuorum,
} from '@scs/client/tasks';
import { nameQuoter } from '@scs/client/postgres';
import { PLACEHOLDER_SUBMITTER } from '@scs/client/submit';
import type { TaskName, Preview, ConsoleQuestion } from '../api.ts';
import { sqlOfQuestion } from './form-sql.ts';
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
const QuestionInput = z.object({
  namespace: z.string().max(63),
  name: z.string().max(253),
  maxFee: z.string().max(21),
  spec: Terms,
});
const Draft = z.looseObject({ spec: z.looseObject({}) });
const parse = <T>(schema: z.ZodType<T>, input: unknown): T =>
  parseWithSchema(schema, input, SOURCE_NAME, 'ManifestInvalid');

/**
 * Identifies a question of one submitter. The deadline depends only on the policy, so it is left
 * out.
 */
const fingerprint = (spec: TaskSpec): string =>
  createHash('sha256')
    .update(JSON.stringify([spec.submitter, Terms.parse({ ...spec, deadlineSeconds: undefined })]))
    .digest('hex');
/**
 * Derives a Task's name from its spec. The name is short enough to be extended for a training's
 * rounds.
 */
const nameOf = (spec: TaskSpec): string =>
  `${describeQuestion(spec).replace(' for ', ' ').slice(0, 30)} ${fingerprint(spec).slice(0, 6)}`
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-');
const yamlOf = ({ namespace, name, maxFee, spec }: ConsoleQuestion): string =>
  printYaml({ apiVersion: API_VERSION, kind: 'Task', metadata: { name, namespace }, spec: { ...spec, maxFee } });

/**
 * Validates and estimates the form's question, and fills in its name, highest fee and quorum, which
 * is the number of Vaults that must answer. It submits nothing.
 */
export const previewOf = async (sources: ConsoleSources, group: ConsoleGroupView, input: unknown): Promise<Preview> => {
  const draft = parse(Draft, input);
  // The form may say `quorum: all`, but a Task needs a number. The number is 1 until the estimate
  // has counted the Vaults.
  const asksAll = asksAllVaults(draft.spec);
  const terms = {
    ...(!group.problem && { deadlineSeconds: longestDeadline(group.genesis.policy) }),
    ...withChoiceParsed(asksAll ? withQuorum(draft.spec, 1) : draft.spec, '"Vaults"'),
  };
  const asked = parse(QuestionInput, { ...draft, spec: terms });
  const submitter = valueOf(await sources.toReply(() => sources.actor()))?.address ?? PLACEHOLDER_SUBMITTER.submitter;
  const spec = parse(TaskTerms, {
    ...PLACEHOLDER_SUBMITTER,
    ...asked.spec,
    submitter,
    maxFee: asked.maxFee || ANY_FEE,
  });
  const estimate = await sources.toReply(() => estimateQuestion(spec, asksAll, group));
  const quorum = asksAll
    ? (valueOf(estimate)?.quorum ?? vaultsByGenesis(group.genesis, spec))
    : spec.coordination.quorum;
  const question = {
    ...asked,
    spec: withQuorum(asked.spec, quorum),
    name: asked.name || nameOf(withQuorum(spec, quorum)),
    maxFee: asked.maxFee || (valueOf(estimate)?.quotes.at(-1)?.amount ?? '0'),
  };
  // A copy of the manifest may be used later with other Vaults, so it keeps `quorum: all`.
  const forManifest = asksAll ? { ...question, spec: withQuorum(question.spec, 'all') } : question;
  return {
    question,
    yaml: yamlOf(forManifest),
    outlook: estimate,
    sql: sqlOfQuestion(spec, await nameQuoter()),
  };
};

/** Signs and creates the Task. If the same question already has that name, this succeeds too. */
export const submitOnce = async (sources: ConsoleSources, input: unknown): Promise<TaskName> => {
  const question = parse(QuestionInput, input);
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
