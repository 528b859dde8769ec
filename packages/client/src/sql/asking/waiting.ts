/** Polls a Task until it has a result, and tells the user meanwhile what it waits for. */
import type { Task } from '@scs/protocol/resources';
import { sleep } from '@scs/runtime';
import type { WaitOptions } from '../../api/options.ts';
import { relayedError, ScsError } from '../../errors.ts';
import type { KubeAccess } from '../../kube/client.ts';
import { throughOutage } from '../../kube/outage.ts';
import { awaitedSites } from '../../task/awaited-sites.ts';
import { approvalError, waitsForOwners } from '../../task/awaited-approval.ts';
import { hasFailed } from './stored/listed-tasks.ts';

export interface Waiting extends Pick<WaitOptions, 'onProgress'> {
  readonly kube: KubeAccess;
  readonly signal: AbortSignal;
  readonly now: () => Date;
  /** With false, a Task that waits for owners throws ApprovalPending. */
  readonly waitForApproval?: boolean;
}

const SLOW_POLL_MS = 2_000;
/** The wait between two looks grows with the Task's age, so that a quick answer is seen at once. */
const pollMs = (ageMs: number): number => Math.min(250, 75 + ageMs / 100);
/** A site that is down holds a Task in one state for minutes. */
const MAX_SILENT_SECONDS = 60;
const API_SERVER_AWAY = 'the API server does not answer; trying again';

const stateOf = ({ status }: Task): string => status?.state ?? 'waiting for the masters';

/** Whether the Task waits for its owners' approval, or for a Vault to come back. */
const mayTakeDays = (task: Task): boolean => waitsForOwners(task) || task.status?.reason === 'WaitingForReturn';

const whyWaiting = (task: Task): string | undefined => {
  const { state, message, conditions, training } = task.status ?? {};
  if (mayTakeDays(task)) return message;
  if (task.status?.reason === 'MastersReadOnly' && message) return message;
  if (training) return `round ${training.round}`;
  return state ? undefined : conditions?.find(({ type }) => type === 'Accepted')?.message;
};

interface DueReport {
  readonly state: string;
  readonly why: string | undefined;
  readonly seconds: number;
  /** A reminder also names the sites that the Task waits for. */
  readonly isReminder: boolean;
}

/** Reports each change of a Task's state, and repeats a state that lasts unusually long. */
class ProgressReporter {
  readonly #name: string;
  readonly #waiting: Waiting;
  readonly #startMs: number;
  #lastReported = '';
  #reportedAtSeconds = 0;

  constructor(name: string, waiting: Waiting) {
    this.#name = name;
    this.#waiting = waiting;
    this.#startMs = waiting.now().getTime();
  }

  elapsedMs(): number {
    return this.#waiting.now().getTime() - this.#startMs;
  }

  /** Returns the report that is due for this Task, if any is. */
  dueReport(task: Task): DueReport | undefined {
    const state = stateOf(task);
    const why = whyWaiting(task);
    const seconds = this.elapsedMs() / 1000;
    const isReminder = !mayTakeDays(task) && seconds - this.#reportedAtSeconds >= MAX_SILENT_SECONDS;
    const hasChanged = `${state} ${why}` !== this.#lastReported;
    return hasChanged || isReminder ? { state, why, seconds, isReminder } : undefined;
  }

  report({ state, why, seconds }: DueReport, sites: string | undefined): void {
    const { onProgress } = this.#waiting;
    const detail = [why, sites].filter(Boolean).join(', ');
    onProgress?.({ task: this.#name, state, ...(detail && { why: detail }), seconds });
    this.#lastReported = `${state} ${why}`;
    this.#reportedAtSeconds = seconds;
  }

  /** After an outage, the state is reported again even if it is the same. */
  reportOutage(task: Task): void {
    const { onProgress } = this.#waiting;
    this.#lastReported = '';
    onProgress?.({ task: this.#name, state: stateOf(task), why: API_SERVER_AWAY, seconds: this.elapsedMs() / 1000 });
  }
}

const failureOf = (name: string, task: Task): ScsError => {
  const state = stateOf(task);
  const message = task.status?.message ?? `It ended ${state}.`;
  return approvalError(task) ?? relayedError(task.status?.reason ?? state, `task/${name}: ${message}`);
};

const interruption = (name: string): ScsError =>
  new ScsError('Interrupted', `Stopped waiting. task/${name} goes on, and asking again fetches its result.`);

/** Reads the Task again. Only a wait that may take days outlasts an outage of the API server. */
const poll = (
  name: string,
  lastSeen: Task,
  { kube, signal, now }: Waiting,
  progress: ProgressReporter,
): Promise<Task> => {
  // A dashboard must hear of an outage at once. A study's `kube` repeats its requests itself.
  if (!mayTakeDays(lastSeen)) return kube.task(name);
  const onOutage = (): void => progress.reportOutage(lastSeen);
  return throughOutage(() => kube.task(name), { signal, now, onOutage, limitMs: Infinity });
};

/** Returns the Task once it has a result. Throws ScsError. */
export const waitForResult = async (created: Task, waiting: Waiting): Promise<Task> => {
  const { kube, signal, waitForApproval = true } = waiting;
  const { name } = created.metadata;
  const progress = new ProgressReporter(name, waiting);
  let task = created;
  while (!task.status?.result || hasFailed(task)) {
    if (hasFailed(task) || (waitsForOwners(task) && !waitForApproval)) throw failureOf(name, task);
    const due = progress.dueReport(task);
    if (due) progress.report(due, due.isReminder ? await awaitedSites(task, kube) : undefined);
    await sleep(mayTakeDays(task) ? SLOW_POLL_MS : pollMs(progress.elapsedMs()), signal);
    if (signal.aborted) throw interruption(name);
    task = await poll(name, task, waiting, progress).catch((cause: unknown) => {
      throw signal.aborted ? interruption(name) : cause;
    });
  }
  return task;
};
