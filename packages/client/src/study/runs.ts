/**
 * A study's Tasks are its only state. Each has the study's name as a label, and a note on its step.
 * This file reads from them what was paid, and which steps are answered.
 */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { parseEpsilon, parseJsonAs, rhoOfEpsilon } from '@scs/protocol/core';
import { FitSpec, roundRho, total } from '@scs/protocol/plan';
import { GROUP, PARENT_LABEL, vaultChoiceText, type Task, type TaskSpec } from '@scs/protocol/resources';
import { fitTraining, partsOf } from '@scs/protocol/rules';
import { decodeReportPlan } from '@scs/protocol/sql';
import { distinctAggregates } from '@scs/planner';
import type { KubeAccess } from '../kube/client.ts';
import { vaultsOption } from '../sql/asking/budget-request.ts';
import { aggregateKeys } from '../sql/asking/stored/reuse.ts';
import { foundBoundsOnly } from '../sql/task-answer.ts';
import { tasksInAny, type TaskAccess } from '../task/rows-label.ts';
import { percentOf } from './file.ts';
import type { PlannedCohort, PlannedStep, PlannedStudy } from './plan.ts';

const STUDY_LABEL = `${GROUP}/study`;
const NOTE_ANNOTATION = `${GROUP}/study-step`;

export const NOTE_FORMAT = 9;

const RunNote = z.object({
  step: z.string(),
  /** Set if the step asks each Vault alone. */
  site: z.string().optional(),
  /**
   * Tasks with the same value work towards one answer: they find its bounds or keys, or give it.
   */
  attempt: z.string(),
  /** Every step's share at that time, in percent. */
  shares: z.array(z.tuple([z.string(), z.number().positive()])),
  /** A digest of the cohort's tables, its choice of Vaults and the usage (`cohortKeyOf`). */
  cohort: z.string(),
  /** The Vaults that the cohort's choice gave. */
  sites: z.array(z.string()),
  /** Absent in the stored notes of release 7. */
  format: z.int().optional(),
  /** The planner of the release that asked it. Absent in the stored notes of release 9 and earlier. */
  planner: z.int().optional(),
});
export type RunNote = z.infer<typeof RunNote>;

/** One Task of a study. This is a stored format: later releases may only add optional fields. */
export const Run = RunNote.extend({
  task: z.string().regex(/^[a-z\d][a-z\d.-]*$/),
  created: z.string(),
  state: z.enum(['running', 'done', 'failed']),
  /** Set if its Task was deleted, and no folder has its result. */
  isLost: z.boolean().optional(),
  /** Set if a known fault has touched it, so that its step was or is to be asked again. */
  isWrong: z.boolean().optional(),
  /** The most that it took from each Vault's budget, or may still take. */
  microRho: z.int().min(0),
  vaults: z.array(z.string()),
  /**
   * Identifies the question that the Task answers, by the digests of its text and plan, its usage
   * and its choice of Vaults. Absent if it only found bounds or keys.
   */
  answers: z.object({ text: z.string(), plan: z.string(), usage: z.string(), choice: z.string() }).optional(),
});
export type Run = z.infer<typeof Run>;

export const digestOf = (...parts: readonly unknown[]): string => hash('sha256', JSON.stringify(parts)).slice(0, 32);

/** Omits the revision of a fit's method, so that a step stays answered after a group's upgrade. */
const FitTerms = z.object({ fit: FitSpec.omit({ revision: true }) });

interface QuestionDigests {
  readonly text: string;
  readonly plan: string;
}

const digestsOfFit = (sql: string, sqlPlan: string, terms: unknown): QuestionDigests => {
  // Parsing puts the fields into one order, whichever the API server returns.
  const parsed = FitTerms.parse(terms);
  const parts = partsOf({ sqlPlan, terms: JSON.stringify(parsed), usage: 'analytics', partners: [], parameters: [] });
  const { columns: _fromCatalogue, ...asked } = parsed.fit;
  return { text: digestOf(sql, asked), plan: digestOf(parts, parsed) };
};

const digestsOfReport = (sql: string, keys: readonly (string | undefined)[]): QuestionDigests => ({
  text: digestOf(sql),
  plan: digestOf(keys.filter((key) => key !== undefined).toSorted()),
});

/**
 * Identifies a step's question in two ways. The text's digest still matches after an upgrade of the
 * planner. The plan's digest still matches after an edit that needs no other sums.
 */
export const digestsOf = (step: PlannedStep): QuestionDigests => {
  const { source, question } = step;
  if (step.kind === 'fit') return digestsOfFit(source.text, question.sqlPlan, JSON.parse(question.terms!));
  return digestsOfReport(
    source.text,
    distinctAggregates(step.report.statements).map(({ key }) => key),
  );
};

/** Identifies the question that a Task answers. Undefined if it only finds bounds or keys. */
export const answeredBy = ({ sql = '', sqlPlan = '', fit, usage, coordination }: TaskSpec): Run['answers'] => {
  const terms = { usage, choice: vaultChoiceText(coordination.vaults) };
  if (fit) return { ...digestsOfFit(sql, sqlPlan, { fit }), ...terms };
  const plan = decodeReportPlan(sqlPlan);
  return foundBoundsOnly({ plan }) ? undefined : { ...digestsOfReport(sql, aggregateKeys(plan)), ...terms };
};

export const stateOf = ({ status = {} }: Task): Run['state'] => {
  const { state = '', result, training } = status;
  const wasCutShort = ['Budget', 'Deadline'].includes(training?.stoppedBy ?? '');
  if (['rejected', 'timed_out'].includes(state) || result?.invalid || wasCutShort) return 'failed';
  return result ? 'done' : 'running';
};

/**
 * Whether the Task failed before it was dispatched. A Vault may have opened its records to any Task
 * that was dispatched.
 */
const wasFree = (task: Task | undefined): boolean =>
  task !== undefined && stateOf(task) === 'failed' && task.status?.envelopeDigest === undefined;

/**
 * The index of each round that a fit pays for. A running fit may still take all planned rounds. A
 * round that an outage interrupted after it spent its budget counts once more.
 */
const chargedRounds = (fit: Task, plannedRounds: number, roundTasks: readonly Task[]): number[] => {
  const { rounds = [], interrupted = [] } = fit.status?.training ?? {};
  const paid = rounds.filter((round) => !wasFree(roundTasks.find(({ metadata }) => metadata.name === round.task)));
  const count = stateOf(fit) === 'running' ? plannedRounds : paid.length;
  const repeated = interrupted.filter(({ spentBudget }) => spentBudget).map(({ round }) => round - 1);
  return [...Array.from({ length: count }, (_, index) => index), ...repeated];
};

/**
 * The most micro-rho that a Task took from each Vault, or may still take. `others` hold a fit's
 * rounds. `least` is the policy's least charge for a Task.
 */
export const chargeOf = (task: Task, others: readonly Task[], least: bigint): number => {
  const { spec } = task;
  const totalMicroRho = rhoOfEpsilon(parseEpsilon(spec.privacy.epsilon));
  const atLeast = (microRho: bigint): bigint => (microRho > least ? microRho : least);
  const training = spec.fit && fitTraining(spec.fit);
  if (!training?.ok) return wasFree(task) ? 0 : Number(atLeast(totalMicroRho));
  const rounds = chargedRounds(task, training.value.rounds, others);
  return Number(total(rounds.map((index) => atLeast(roundRho(training.value, index, totalMicroRho)))));
};

/**
 * Like `chargeOf`, but also takes a single round of a fit, and returns only that round's charge.
 * The charge of a round of `spec.train` is unknown here, and counts as zero.
 */
export const ownChargeOf = (task: Task, least: bigint): number => {
  const { round, fit, privacy } = task.spec;
  if (!round) return chargeOf(task, [], least);
  const training = fit && fitTraining(fit);
  if (!training?.ok || wasFree(task)) return 0;
  const totalMicroRho = rhoOfEpsilon(parseEpsilon(privacy.epsilon));
  return Math.max(Number(least), Number(roundRho(training.value, round.number - 1, totalMicroRho)));
};

/** The note on a Task of this study. Undefined for any other Task, and for a fit's round. */
export const noteOn = ({ metadata, spec }: Task, study: string): RunNote | undefined => {
  if (metadata.labels?.[STUDY_LABEL] !== study || spec.round) return undefined;
  return parseJsonAs(RunNote, metadata.annotations?.[NOTE_ANNOTATION] ?? '');
};

/** The names travel in a URL, and proxies commonly allow 8 KiB. */
const PARENTS_PER_LIST = 100;

/** Lists the Tasks of all studies of this name, with the rounds of their fits. */
export const tasksOfStudy = async (kube: TaskAccess, study: string): Promise<Task[]> => {
  const steps = await tasksInAny(kube, [{ labelSelector: `${STUDY_LABEL}=${study}` }]);
  const parents = steps.filter(({ spec }) => spec.fit).map(({ metadata }) => metadata.name);
  const selections = [];
  while (parents.length > 0)
    selections.push({ labelSelector: `${PARENT_LABEL} in (${parents.splice(0, PARENTS_PER_LIST).join()})` });
  return [...steps, ...(await tasksInAny(kube, selections)).filter(({ spec }) => spec.round)];
};

/** Returns the study's runs among `tasks`, which are those of one submitter. */
export const runsIn = (tasks: readonly Task[], study: string, least: bigint): Run[] =>
  tasks.flatMap((task) => {
    const note = noteOn(task, study);
    if (!note) return [];
    const { metadata, spec, status } = task;
    return {
      ...note,
      task: metadata.name,
      created: status?.history?.[0]?.time ?? metadata.creationTimestamp ?? '',
      state: stateOf(task),
      microRho: chargeOf(task, tasks, least),
      vaults: status?.vaults?.map(({ vault }) => vault) ?? [],
      answers: answeredBy(spec),
    };
  });

/** Marks the Tasks that it creates, and lists only those of the same attempt. */
export const forAttempt = (kube: KubeAccess, study: string, note: RunNote): KubeAccess => ({
  ...kube,
  tasks: async (namespace, most, selection) => {
    const labelSelector = [`${STUDY_LABEL}=${study}`, selection?.labelSelector].filter(Boolean).join();
    const tasks = await kube.tasks(namespace, most, { ...selection, labelSelector });
    return tasks.filter((task) => noteOn(task, study)?.attempt === note.attempt);
  },
  createTask: ({ metadata, ...task }, dryRun) => {
    const labels = { ...metadata.labels, [STUDY_LABEL]: study };
    const annotations = { ...metadata.annotations, [NOTE_ANNOTATION]: JSON.stringify(note) };
    return kube.createTask({ ...task, metadata: { ...metadata, labels, annotations } }, dryRun);
  },
});

export const cohortKeyOf = ({ rows, choice, file }: PlannedCohort): string =>
  digestOf(rows.tables.map(({ name }) => name).toSorted(), vaultChoiceText(choice), file.spec.usage);

export const shareOf = ({ shares, step }: RunNote): number => new Map(shares).get(step) ?? 0;

/**
 * A run still answers a step if it had this part of the share that the file states, because the
 * user may have copied the rounded figure of --explain.
 */
const SAME_SHARE = 0.99;

/** The choices of Vaults that a Task of this step may have, as texts. */
const acceptedChoices = (study: PlannedStudy, step: PlannedStep, site: string | undefined): string[] => {
  const ofAllSites = [step.vaults ?? vaultsOption(study.file.spec.vaults)];
  // Once another Vault has joined, a step on the cohort lists the study's sites by name.
  if (step.isOnCohort) ofAllSites.push(vaultsOption(study.sites.join()));
  const choices = site === undefined ? ofAllSites : [vaultsOption(site)];
  return choices.map(vaultChoiceText);
};

/** Returns the newest run that answers the step, or will. `runs` begin with the oldest. */
export const answeringRun = (
  study: PlannedStudy,
  step: PlannedStep,
  site: string | undefined,
  runs: readonly Run[],
): Run | undefined => {
  const { usage } = study.file.spec;
  const digests = digestsOf(step);
  const choices = acceptedChoices(study, step, site);
  const needsAllSites = step.isOnCohort && site === undefined;
  const leastShare = SAME_SHARE * percentOf(step.spec.budget ?? '0%');
  // A join's text chooses its Vaults, and its plan does not show them.
  const isJoin = step.kind === 'sql' && step.report.join !== undefined;
  return runs.findLast((run) => {
    const { state, answers, sites } = run;
    if (state === 'failed' || run.isLost || run.isWrong || !answers) return false;
    if (answers.usage !== usage || shareOf(run) < leastShare) return false;
    if (isJoin) return answers.text === digests.text;
    if (needsAllSites && sites.join() !== study.sites.join()) return false;
    const isSameQuestion = answers.text === digests.text || answers.plan === digests.plan;
    return isSameQuestion && choices.includes(answers.choice);
  });
};
