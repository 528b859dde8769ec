/**
 * Runs a report's Tasks on a cluster: signs and creates them, waits for their results, and opens
 * those.
 */
import { randomBytes } from 'node:crypto';
import type { Catalogue } from '@scs/protocol/catalogue';
import { formatEpsilon, formatSym, noteOf, once, parseEpsilon, RecentCache, textsOf } from '@scs/protocol/core';
import type { Genesis, Policy } from '@scs/protocol/governance';
import { reportOf } from '@scs/protocol/plan';
import { API_VERSION, vaultChoiceText, type Task } from '@scs/protocol/resources';
import {
  decodeReportPlan,
  encodeSqlPlan,
  tablesOf,
  type JoinMember,
  type ResolvedJoin,
  type ResolvedSql,
} from '@scs/protocol/sql';
import type { Report } from '@scs/planner';
import { sleep } from '@scs/runtime';
import type { WaitOptions } from '../../api/options.ts';
import { relayedError, ScsError } from '../../errors.ts';
import { readPublicFile } from '../../keys/key-folder.ts';
import { ServerFailure } from '../../kube-errors.ts';
import type { KubeAccess } from '../../kube/client.ts';
import { throughOutage } from '../../kube/outage.ts';
import { awaitedSites } from '../../task/awaited-sites.ts';
import { approvalError, waitsForOwners } from '../../task/awaited-approval.ts';
import { taskFactsOf } from '../../result/facts.ts';
import { openProof, type OpenedProof } from '../../result/open-proof.ts';
import { checkResultKey } from '../../result/open-result.ts';
import { readProof } from '../../result/proof.ts';
import { longestDeadline, signTask, type CompletedSpec } from '../../task/sign-task.ts';
import { costOf, type QuoteContext } from './quote-context.ts';
import type { ReleasedTask, StoredTask, TaskRequest, TaskRunner } from './runner.ts';
import { hasFailed, labelTasks, listTasks, reportPlanOf } from './stored/listed-tasks.ts';
import { lastDaysAnnotation, laterPeriodWarning, readsSameColumns } from './stored/validity.ts';
import { isSuppliedSince, storedWithGaps } from '../../result/unsupplied.ts';

interface Waiting extends Pick<WaitOptions, 'onProgress'> {
  readonly kube: KubeAccess;
  readonly signal: AbortSignal;
  readonly now: () => Date;
  /** With false, a Task that waits for owners throws ApprovalPending. */
  readonly waitForApproval?: boolean;
}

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
const SLOW_POLL_MS = 2_000;
/** The wait between two looks grows with the Task's age, so that a quick answer is seen at once. */
const pollMs = (ageMs: number): number => Math.min(250, 75 + ageMs / 100);
/** A site that is down holds a Task in one state for minutes. */
const MAX_SILENT_SECONDS = 60;
const API_SERVER_AWAY = 'the API server does not answer; trying again';
const SIGNATURE_SECONDS = 900;
const MAX_NAME_LENGTH = 200;

export const releaseOf = (task: Task, { record, result, histograms }: OpenedProof): ReleasedTask => {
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
    joined: plan.join?.vaults.map(({ vault }) => vault),
    noiseShares: result.noiseShares,
    numbers: result.numbers,
    recordCap: plan.recordCap,
    histograms,
    threshold: plan.minimumResultCardinality * plan.overlapBound,
  };
};

const waitsForReturn = ({ status }: Task): boolean => status?.reason === 'WaitingForReturn';

const whyWaiting = (task: Task): string | undefined => {
  const { state, message, conditions, training } = task.status ?? {};
  if (waitsForOwners(task) || waitsForReturn(task)) return message;
  if (task.status?.reason === 'MastersReadOnly' && message) return message;
  if (training) return `round ${training.round}`;
  return state ? undefined : conditions?.find(({ type }) => type === 'Accepted')?.message;
};

/** Returns the Task once it has a result. Throws ScsError. */
export const waitForResult = async (created: Task, waiting: Waiting): Promise<Task> => {
  const { kube, signal, now, onProgress, waitForApproval = true } = waiting;
  const { name } = created.metadata;
  const start = now().getTime();
  const interrupted = () =>
    new ScsError('Interrupted', `Stopped waiting. task/${name} goes on, and asking again fetches its result.`);
  let task = created;
  let lastReported = '';
  let reportedAtSeconds = 0;
  while (!task.status?.result || hasFailed(task)) {
    const { state = 'waiting for the masters', reason, message } = task.status ?? {};
    const awaitsApproval = waitsForOwners(task);
    if (hasFailed(task) || (awaitsApproval && !waitForApproval))
      throw approvalError(task) ?? relayedError(reason ?? state, `task/${name}: ${message ?? `It ended ${state}.`}`);
    const why = whyWaiting(task);
    const mayTakeDays = awaitsApproval || waitsForReturn(task);
    const seconds = (now().getTime() - start) / 1000;
    const isReminderDue = !mayTakeDays && seconds - reportedAtSeconds >= MAX_SILENT_SECONDS;
    if (`${state} ${why}` !== lastReported || isReminderDue) {
      const detail = [why, isReminderDue && (await awaitedSites(task, kube))].filter(Boolean).join(', ');
      onProgress?.({ task: name, state, ...(detail && { why: detail }), seconds });
      lastReported = `${state} ${why}`;
      reportedAtSeconds = seconds;
    }
    await sleep(mayTakeDays ? SLOW_POLL_MS : pollMs(now().getTime() - start), signal);
    if (signal.aborted) throw interrupted();
    const onOutage = (): void => {
      lastReported = '';
      onProgress?.({ task: name, state, why: API_SERVER_AWAY, seconds: (now().getTime() - start) / 1000 });
    };
    // A dashboard must hear of an outage at once. A study's `kube` repeats its requests itself.
    const poll = (): Promise<Task> => kube.task(name);
    const polled: Promise<Task> = mayTakeDays
      ? throughOutage(poll, { signal, now, onOutage, limitMs: Infinity })
      : poll();
    task = await polled.catch((cause: unknown) => {
      throw signal.aborted ? interrupted() : cause;
    });
  }
  return task;
};

const waitAndOpen = async (given: Task, connection: Connection): Promise<Opened> => {
  const task = await waitForResult(given, connection);
  const open = async (): Promise<Opened> => {
    const proof = await readProof(connection.kube, task.metadata.name, connection.signal);
    const openedProof = await openProof(proof, connection.keys);
    const { record } = openedProof;
    const release = releaseOf(proof.task, openedProof);
    return { release, vaults: record?.survivors ?? [], resolved: record?.plan && reportOf(record.plan) };
  };
  return connection.opened?.of(task, open) ?? open();
};

const joinText = (members: readonly JoinMember[] = []): string =>
  members
    .map(({ vault, domain }) => `${vault} ${domain}`)
    .toSorted()
    .join();

/** Lists the submitter's earlier Tasks that have this question's terms, newest first. */
const storedTasks = async (
  connection: Connection,
  { terms, vaults, quorum, policy }: QuoteContext,
  report: Report | undefined,
): Promise<StoredTask[]> => {
  const { kube, catalogue, keys } = connection;
  const { address, resultKey } = await readPublicFile(keys);
  const tasks = await listTasks(kube, address, report);
  const tables = tablesOf(catalogue);
  const askedVaults = vaults.map(({ vault }) => vault);
  const isUsable = (task: Task): boolean => {
    const { spec, status } = task;
    const minimum =
      status?.suppression?.minimumResultCardinality ??
      Math.max(spec.privacy.minimumResultCardinality, policy.privacy.minimumResultCardinality);
    const hasSameTerms =
      spec.submitter === address &&
      spec.resultKey === resultKey &&
      spec.usage === terms.usage &&
      vaultChoiceText(spec.coordination.vaults) === vaultChoiceText(terms.vaults) &&
      joinText(spec.join?.vaults) === joinText(terms.joined) &&
      minimum === terms.minimum;
    return hasSameTerms && !hasFailed(task) && !status?.result?.invalid;
  };
  const open = async (task: Task): Promise<ReleasedTask | undefined> => {
    try {
      const { release, vaults: answered, resolved } = await waitAndOpen(task, connection);
      const isEnough = answered.length >= quorum && answered.every((vault) => askedVaults.includes(vault));
      if (!isEnough || !resolved || !readsSameColumns(resolved, tables)) return undefined;
      if (isSuppliedSince(release.coverage, vaults)) return undefined;
      const later = laterPeriodWarning(task, release.createdAt, vaults) ?? [];
      const outdated = [textsOf(storedWithGaps(release.task, release.coverage)), later].flat().join(' ');
      return outdated === '' ? release : { ...release, outdated: noteOf('outdated-result', outdated) };
    } catch (error) {
      // Paying again is right only if the stored result is of no use, and not if it is out of
      // reach.
      if (!(error instanceof ScsError) || OUT_OF_REACH.has(error.code)) throw error;
      if (error.code !== 'NoResult') return undefined;
      const instead = `Ask again then, or delete task/${task.metadata.name} to ask it again.`;
      throw new ScsError(error.code, `${error.message} ${instead}`);
    }
  };
  await labelTasks(kube, tasks, isUsable);
  return tasks.filter(isUsable).flatMap((task) => {
    const plan = reportPlanOf(task);
    const epsilon = parseEpsilon(task.spec.privacy.epsilon);
    return plan ? { plan, epsilon, isRunning: !task.status?.result, open: once(() => open(task)) } : [];
  });
};

interface Submission extends Omit<CompletedSpec, 'spec'> {
  readonly manifest: object;
  /** Is called if the Task was created, or may have been. */
  readonly onCreate: () => void;
}

/** Signs a manifest that has its plan already. Throws ScsError. */
export const signPlanned = (
  { manifest, presentation, histograms }: Omit<Submission, 'onCreate'>,
  { kube, genesis, keys, now }: Connection,
  policy: Policy,
  validSeconds = SIGNATURE_SECONDS,
): Promise<Task> =>
  signTask({
    keys,
    genesis,
    namespace: kube.namespace,
    now: now(),
    validSeconds,
    yaml: JSON.stringify(manifest),
    file: 'the Task',
    complete: (spec) => Promise.resolve({ spec, presentation, histograms }),
    deadlineSeconds: longestDeadline(policy),
  });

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
    // The request stays with the owners. The Task would be paid for when nobody waits for it.
    if (error instanceof ScsError && error.code === 'ApprovalPending') await creator.deleteTask(created);
    throw error;
  }
};

export const manifestOf = (request: TaskRequest, quoteContext: QuoteContext, name: string): object => {
  const { terms, quorum } = quoteContext;
  return {
    apiVersion: API_VERSION,
    kind: 'Task',
    metadata: { name, annotations: lastDaysAnnotation(quoteContext.vaults) },
    spec: {
      class: 'query',
      usage: terms.usage,
      sql: request.text,
      sqlPlan: encodeSqlPlan(request.plan),
      ...(terms.joined && { join: { vaults: terms.joined } }),
      privacy: { epsilon: formatEpsilon(request.epsilon), minimumResultCardinality: terms.minimum },
      coordination: { quorum, ...(terms.vaults && { vaults: terms.vaults }) },
      maxFee: formatSym(costOf([request], quoteContext).price),
    },
  };
};

/**
 * The answering Task gets `name`. Without one, and for keys and bounds, names end in random
 * letters.
 */
export const clusterRunner = (connection: Connection, quoteContext: QuoteContext, name?: string): TaskRunner => {
  const suffix = randomBytes(4).toString('hex');
  const steps: string[] = [];
  const nameOf = ({ purpose, plan }: TaskRequest): string => {
    if (purpose === 'answer') return name ?? `sql-${suffix}`;
    const isSketch = plan.statements.some(
      (one) => one.kind === 'sums' && one.sums.some(({ of }) => of.fn === 'sketch'),
    );
    const step = isSketch ? 'sketch' : purpose.replace('subquery', 'first');
    const letters = steps.includes(step) ? randomBytes(4).toString('hex') : suffix;
    steps.push(step);
    return `${(name ?? 'sql').slice(0, MAX_NAME_LENGTH)}-${letters}-${step}`;
  };
  return {
    stored: (report) => storedTasks(connection, quoteContext, report),
    run: async (request) => {
      const manifest = manifestOf(request, quoteContext, nameOf(request));
      const submission = { ...request, manifest, onCreate: () => connection.onCreate?.(request) };
      return (await waitAndOpen(await runTask(submission, connection, quoteContext.policy), connection)).release;
    },
  };
};
