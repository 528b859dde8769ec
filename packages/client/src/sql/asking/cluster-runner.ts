/**
 * Runs a report's Tasks on a cluster: signs and creates them, waits for their results, and opens
 * those.
 */
import { randomBytes } from 'node:crypto';
import type { Catalogue } from '@scs/protocol/catalogue';
import { joinMessages, msg, noteOf, once, parseEpsilon, RecentCache, wordingOf } from '@scs/protocol/core';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { joinOf, reportOf } from '@scs/protocol/plan';
import { API_VERSION, vaultChoiceText, type Task } from '@scs/protocol/resources';
import {
  decodeReportPlan,
  tablesOf,
  type JoinMember,
  type ResolvedJoin,
  type ResolvedSql,
  type Table,
} from '@scs/protocol/sql';
import type { Report } from '@scs/planner';
import { ScsError } from '../../errors.ts';
import { readPublicFile, type PublicFile } from '../../keys/key-folder.ts';
import { ServerFailure } from '../../kube-errors.ts';
import type { KubeAccess } from '../../kube/client.ts';
import { taskFactsOf } from '../../result/facts.ts';
import { openProof, type OpenedProof } from '../../result/open-proof.ts';
import { checkResultKey } from '../../result/open-result.ts';
import { readProof } from '../../result/proof.ts';
import {
  checkManifest,
  draftTask,
  longestDeadline,
  type CompletedSpec,
  type SigningInput,
} from '../../task/sign-task.ts';
import { isWrong } from '../wrong-answers.ts';
import { specOf, withOnly, type QuoteContext } from './quote-context.ts';
import type { ReleasedTask, StoredTask, TaskRequest, TaskRunner } from './runner.ts';
import { hasFailed, labelAnswers, labelTasks, listTasks, lookUpTasks, reportPlanOf } from './stored/listed-tasks.ts';
import {
  importedWarning,
  lastDaysAnnotation,
  laterImports,
  laterPeriodWarning,
  readsSameColumns,
} from './stored/validity.ts';
import { isSuppliedSince, storedWithGaps } from '../../result/unsupplied.ts';
import { waitForResult, type Waiting } from './waiting.ts';
import { addsToOf } from '../../task/adds-to.ts';
import { olderPresentationOf } from '../../task/annotation.ts';
import { carriedNotes } from '../../task/carried-notes.ts';

export interface Connection extends Waiting {
  readonly genesis: Genesis;
  readonly catalogue: Catalogue;
  /** The submitter's key folder. */
  readonly keys: string;
  /** Creates the Tasks. The default is `kube`. */
  readonly creator?: KubeAccess;
  readonly opened?: OpenedResults;
  /** Is told of each Task that was created, or may have been. */
  readonly onCreate?: (request: TaskRequest) => void;
}

interface Opened {
  readonly release: ReleasedTask;
  /** The Vaults whose outputs are in the result. */
  readonly vaults: readonly string[];
  /** The plan with its columns as the catalogue defined them then. */
  readonly resolved: ResolvedSql | ResolvedJoin | undefined;
}

const KEPT_RESULTS = 64;

/** The results that were used last. A result is opened again when its Task's status has changed. */
export class OpenedResults {
  readonly #byVersion = new RecentCache<Opened>(KEPT_RESULTS);

  async of({ metadata, status }: Task, open: () => Promise<Opened>): Promise<Opened> {
    const version = JSON.stringify([metadata.uid, status?.state, status?.result, status?.fee]);
    return this.#byVersion.get(version) ?? this.#byVersion.keep(version, await open());
  }
}

/**
 * These codes mean that a stored result may be usable, but can't be read now. An API server that is
 * starting or overloaded answers with an error, which is `Refused`.
 */
const OUT_OF_REACH = new Set(['Interrupted', 'ClusterUnreachable', 'Forbidden', 'Refused']);
const SIGNATURE_SECONDS = 900;
const MAX_NAME_LENGTH = 200;

export const releaseOf = (task: Task, { record, result, histograms, faultNotes }: OpenedProof): ReleasedTask => {
  const { metadata, spec } = task;
  const plan = record?.plan;
  if (!plan || !result.numbers || spec.sqlPlan === undefined)
    throw new ScsError(
      'ResultMalformed',
      `The result of task/${metadata.name} holds no answer to SQL. See kubectl symphony verify.`,
    );
  return {
    ...taskFactsOf(task, record, result),
    plan: decodeReportPlan(spec.sqlPlan),
    joined: joinOf(plan)?.vaults.map(({ vault }) => vault),
    noiseShares: result.noiseShares,
    numbers: result.numbers,
    recordCap: plan.recordCap,
    histograms,
    faultNotes,
    notes: carriedNotes(task),
    addsTo: addsToOf(task),
    threshold: plan.minimumResultCardinality * plan.overlapBound,
  };
};

export const openedOf = (task: Task, proof: OpenedProof): Opened => {
  const { survivors = [], plan } = proof.record ?? {};
  return { release: releaseOf(task, proof), vaults: survivors, resolved: plan && reportOf(plan) };
};

const waitAndOpen = async (given: Task, connection: Connection): Promise<Opened> => {
  const task = await waitForResult(given, connection);
  const open = async (): Promise<Opened> => {
    const proof = await readProof(connection.kube, task.metadata.name, connection.signal);
    return openedOf(proof.task, await openProof(proof, connection.keys));
  };
  return connection.opened?.of(task, open) ?? open();
};

const joinText = (members: readonly JoinMember[] = []): string =>
  members
    .map(({ vault, domain }) => `${vault} ${domain}`)
    .toSorted()
    .join();

export const hasSameTerms = (
  { spec, status }: Task,
  submitter: PublicFile,
  { terms, policy }: QuoteContext,
): boolean => {
  const minimum =
    status?.suppression?.minimumResultCardinality ??
    Math.max(spec.privacy.minimumResultCardinality, policy.privacy.minimumResultCardinality);
  return (
    spec.submitter === submitter.address &&
    spec.resultKey === submitter.resultKey &&
    spec.usage === terms.usage &&
    vaultChoiceText(spec.coordination.vaults) === vaultChoiceText(terms.vaults) &&
    joinText(spec.join?.vaults) === joinText(terms.joined) &&
    minimum === terms.minimum
  );
};

/** Whether a quorum of today's Vaults gave the result, from the columns as they are today. */
export const isStillValid = (opened: Opened, { vaults, quorum }: QuoteContext, tables: readonly Table[]): boolean => {
  const { release, vaults: answered, resolved } = opened;
  const askedVaults = vaults.map(({ vault }) => vault);
  const hasQuorum = answered.length >= quorum && answered.every((vault) => askedVaults.includes(vault));
  if (!hasQuorum || !resolved || !readsSameColumns(resolved, tables)) return false;
  return !isSuppliedSince(release.coverage, vaults);
};

/** Adds a note if asking again might cover more Vaults, columns, records or days. */
const withOutdatedNote = (release: ReleasedTask, task: Task, { vaults }: QuoteContext): ReleasedTask => {
  const { imported, unknown } = laterImports(release, vaults);
  const uncounted = vaults.filter(({ vault }) => unknown.includes(vault));
  const laterPeriod = laterPeriodWarning(task, release.createdAt, uncounted);
  const sentences = storedWithGaps(release.task, release.coverage).map(wordingOf);
  if (imported.length > 0) sentences.push(importedWarning(release.task, imported, true));
  if (laterPeriod !== undefined) sentences.push(laterPeriod);
  const judged = imported.length === 0 && unknown.length > 0 ? { ...release, mayBeOutdated: true } : release;
  if (sentences.length === 0) return judged;
  return { ...judged, outdated: noteOf('outdated-result', joinMessages(sentences, ' ')) };
};

/** Returns undefined if the stored result is of no use. Throws ScsError if it is out of reach. */
const openStored = async (
  task: Task,
  connection: Connection,
  quoteContext: QuoteContext,
  tables: readonly Table[],
): Promise<ReleasedTask | undefined> => {
  try {
    if (await isWrong(task, connection.catalogue)) return undefined;
    const opened = await waitAndOpen(task, connection);
    if (!isStillValid(opened, quoteContext, tables)) return undefined;
    return withOutdatedNote(opened.release, task, quoteContext);
  } catch (error) {
    // Paying again is right only if the stored result is of no use.
    if (!(error instanceof ScsError) || OUT_OF_REACH.has(error.code)) throw error;
    if (error.code !== 'NoResult') return undefined;
    const instead = `Ask again then, or delete task/${task.metadata.name} to ask it again.`;
    throw new ScsError(error.code, msg`${error.wording} ${instead}`);
  }
};

const usableBy =
  (submitter: PublicFile, quoteContext: QuoteContext) =>
  (task: Task): boolean =>
    hasSameTerms(task, submitter, quoteContext) && !hasFailed(task) && !task.status?.result?.invalid;

const asStored = (tasks: readonly Task[], connection: Connection, quoteContext: QuoteContext): StoredTask[] => {
  const tables = tablesOf(connection.catalogue);
  return tasks.flatMap((task) => {
    const plan = reportPlanOf(task);
    const epsilon = parseEpsilon(task.spec.privacy.epsilon);
    if (!plan) return [];
    const open = once(() => openStored(task, connection, quoteContext, tables));
    const facts = { name: task.metadata.name, addsTo: addsToOf(task), isRunning: !task.status?.result };
    return [{ ...facts, plan, epsilon, olderPresentation: () => olderPresentationOf(task), open }];
  });
};

/** Lists the submitter's earlier Tasks that have this question's terms, newest first. */
const storedTasks = async (connection: Connection, context: QuoteContext, report?: Report): Promise<StoredTask[]> => {
  const { kube, keys } = connection;
  const submitter = await readPublicFile(keys);
  const tasks = await listTasks(kube, submitter.address, report);
  const isUsable = usableBy(submitter, context);
  const usable = tasks.filter(isUsable);
  await labelTasks(kube, tasks, isUsable);
  if (report) await labelAnswers(kube, usable, report);
  return asStored(usable, connection, context);
};

const lookedUpTasks = async (connection: Connection, context: QuoteContext, report: Report): Promise<StoredTask[]> => {
  const submitter = await readPublicFile(connection.keys);
  const tasks = await lookUpTasks(connection.kube, submitter.address, report);
  const usable = tasks.filter(usableBy(submitter, context));
  return asStored(usable, connection, context).map((task) => ({ ...task, isLookedUp: true }));
};

interface Submission extends Omit<CompletedSpec, 'spec'> {
  readonly manifest: object;
  /** Is called if the Task was created, or may have been. */
  readonly onCreate: () => void;
}

/** Signs a manifest that has its plan already. Throws ScsError. */
export const signPlanned = async (
  { manifest, presentation, planner, histograms, notes, addsTo }: Omit<Submission, 'onCreate'>,
  { kube, genesis, keys, now }: Pick<Connection, 'kube' | 'genesis' | 'keys' | 'now'>,
  policy: Policy,
  validity: Pick<SigningInput, 'validSeconds' | 'isSingleTry'> = { validSeconds: SIGNATURE_SECONDS },
): Promise<Task> => {
  const file = 'the Task';
  const deadlineSeconds = longestDeadline(policy);
  const input = { keys, genesis, namespace: kube.namespace, now: now(), ...validity, file, deadlineSeconds };
  const { spec, sign } = await draftTask(checkManifest(manifest, file), input);
  return sign({ spec, presentation, planner, histograms, notes, addsTo });
};

/** Signs and creates a Task, and returns it once it has a result. Throws ScsError. */
export const runTask = async (submission: Submission, connection: Connection, policy: Policy): Promise<Task> => {
  const { onCreate } = submission;
  const { kube, creator = kube, keys, signal } = connection;
  const task = await signPlanned(submission, connection, policy);
  // A result that can't be opened is not found again, so every retry would pay.
  await checkResultKey(keys, task.spec.resultKey);
  if (signal.aborted) throw new ScsError('Interrupted', 'Interrupted.');
  const created = await creator.createTask(task, false).catch((cause: unknown) => {
    const isUnanswered = cause instanceof ScsError && cause.code === 'ClusterUnreachable';
    if (isUnanswered || cause instanceof ServerFailure) onCreate();
    throw cause;
  });
  onCreate();
  try {
    return await waitForResult(created, connection);
  } catch (error) {
    // The owners keep the request for approval. The Task is deleted, because it would otherwise run
    // and be paid for when nobody waits for its answer.
    if (error instanceof ScsError && error.code === 'ApprovalPending') await creator.deleteTask(created);
    throw error;
  }
};

export const manifestOf = (request: TaskRequest, quoteContext: QuoteContext, name: string): object => ({
  apiVersion: API_VERSION,
  kind: 'Task',
  metadata: { name, annotations: lastDaysAnnotation(withOnly(quoteContext, request.only).vaults) },
  spec: specOf(request, quoteContext),
});

/** The last word in the name of a Task that runs before the answering one, or answers for one Vault. */
const stepOf = ({ purpose, plan }: TaskRequest): string => {
  const isSketch = plan.statements.some(
    (statement) => statement.kind === 'sums' && statement.sums.some(({ of }) => of.fn === 'sketch'),
  );
  if (isSketch) return 'sketch';
  if (purpose === 'answer') return 'site';
  return purpose === 'subquery' ? 'first' : purpose;
};

/**
 * The answering Task gets `name`. Without one, and for keys and bounds, names end in random
 * letters.
 */
export const clusterRunner = (connection: Connection, quoteContext: QuoteContext, name?: string): TaskRunner => {
  const suffix = randomBytes(4).toString('hex');
  const usedSteps = new Set<string>();
  const nameOf = (request: TaskRequest): string => {
    if (request.purpose === 'answer' && !request.only) return name ?? `sql-${suffix}`;
    const step = stepOf(request);
    const letters = usedSteps.has(step) ? randomBytes(4).toString('hex') : suffix;
    usedSteps.add(step);
    return `${(name ?? 'sql').slice(0, MAX_NAME_LENGTH)}-${letters}-${step}`;
  };
  return {
    isConcurrent: true,
    stored: (report) => storedTasks(connection, withOnly(quoteContext, report?.only), report),
    lookUp: (report) => lookedUpTasks(connection, withOnly(quoteContext, report.only), report),
    run: async (request) => {
      const manifest = manifestOf(request, quoteContext, nameOf(request));
      const submission = { ...request, manifest, onCreate: () => connection.onCreate?.(request) };
      const task = await runTask(submission, connection, quoteContext.policy);
      const { release } = await waitAndOpen(task, connection);
      return release;
    },
  };
};
