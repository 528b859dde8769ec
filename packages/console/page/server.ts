/**
 * The page's client for the plugin's API. The token is kept in this origin's storage, because a
 * cookie would be sent to every port of 127.0.0.1.
 */
import { useEffect, useState } from 'preact/hooks';
import type { ConsoleApi, ApiProblem, ApiReply, TaskChanges, TaskRow } from '../src/api.ts';
import type { OwnerApi } from '../src/owner/api.ts';

type Api = ConsoleApi & OwnerApi;
export type ApiOutput<Name extends keyof Api> = ReturnType<Api[Name]>;
type Input<Name extends keyof Api> = Parameters<Api[Name]>[0];

/** Moves the token from the link into storage, and out of the address bar. */
const takeToken = (): void => {
  const token = /^#token=([0-9a-f]+)$/.exec(location.hash)?.[1];
  if (!token) return;
  localStorage.setItem('token', token);
  history.replaceState(null, '', '/');
};
takeToken();
/**
 * The token is read only once, so that this page never talks to a later run of the plugin. The
 * revision numbers of the task list are valid for one run only.
 */
const authorization = `Bearer ${localStorage.getItem('token') ?? ''}`;

export const callApi = async <Name extends keyof Api>(
  name: Name,
  input?: Input<Name>,
  signal: AbortSignal | null = null,
): Promise<ApiReply<ApiOutput<Name>>> => {
  try {
    const response = await fetch(`/api/${name}`, {
      method: 'POST',
      headers: { authorization },
      body: JSON.stringify(input ?? {}),
      signal,
    });
    return (await response.json()) as ApiReply<ApiOutput<Name>>;
  } catch {
    return {
      problem: { code: 'ConsoleAway', message: 'See whether kubectl symphony console still runs in its terminal.' },
    };
  }
};

const HIDDEN_TAB_PAUSE_MS = 500;
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
/**
 * Runs `step` after `firstMs`, and again after each delay that it returns. A hidden tab pauses.
 * Returns a function that stops it.
 */
const startPolling = (step: (signal: AbortSignal) => Promise<number | undefined>, firstMs = 0): (() => void) => {
  const stop = new AbortController();
  const poll = async (): Promise<void> => {
    let pauseMs: number | undefined = firstMs;
    while (pauseMs !== undefined && !stop.signal.aborted) {
      await pause(pauseMs);
      if (stop.signal.aborted) return;
      pauseMs = document.hidden ? HIDDEN_TAB_PAUSE_MS : await step(stop.signal);
    }
  };
  void poll();
  return () => stop.abort();
};

export interface Loaded<T> {
  readonly value?: T | undefined;
  readonly problem?: ApiProblem | undefined;
  /** The value is missing, or belongs to an earlier input. */
  readonly pending?: boolean;
}
const RETRY_MS = 5000;
interface Polling<T> {
  readonly everyMs?: number;
  /** Ends the polling by `everyMs`. */
  readonly until?: (value: T) => boolean;
  /** The wait before the first call, so that typing does not send a call for each key. */
  readonly delayMs?: number;
  readonly version?: unknown;
}
/**
 * Fetches again when the input or `version` changes, every `everyMs`, and after a failure. The last
 * value is kept meanwhile.
 */
export const useApi = <Name extends keyof Api>(
  name: Name,
  input?: Input<Name>,
  { everyMs, until, delayMs, version }: Polling<ApiOutput<Name>> = {},
): Loaded<ApiOutput<Name>> => {
  const key = JSON.stringify([name, input, version]);
  const [state, setState] = useState<Loaded<ApiOutput<Name>> & { readonly key?: string }>({});
  useEffect(
    () =>
      startPolling(async (signal) => {
        const reply = await callApi(name, input, signal);
        if (!signal.aborted) setState(({ value }) => ({ value, ...reply, key }));
        if ('problem' in reply) return RETRY_MS;
        return until?.(reply.value) ? undefined : everyMs;
      }, delayMs),
    [key],
  );
  return { ...state, pending: state.key !== key };
};

export interface TaskListState {
  /** Newest first. */
  readonly rows: readonly TaskRow[];
  /** Whether the server has read the whole list once. */
  readonly listed: boolean;
  readonly problem?: ApiProblem | undefined;
}
/** The state that every screen shares. */
export interface Around {
  readonly session: ApiOutput<'session'>;
  readonly tasks: TaskListState;
}
/**
 * Returns the namespace for a new question. If the session's namespace is just `default`, the
 * namespace of the user's latest task is used. `isSettled` is false while that choice still waits
 * for the list of tasks.
 */
export const defaultNamespace = ({ session, tasks }: Around): { namespace: string; isSettled: boolean } => {
  const { namespace } = session;
  if (namespace !== 'default') return { namespace, isSettled: true };
  return {
    namespace: tasks.rows.find(({ mine }) => mine)?.namespace ?? namespace,
    isSettled: tasks.listed || tasks.problem !== undefined,
  };
};

const newestFirst = (a: TaskRow, b: TaskRow): number => {
  if (a.created === b.created) return 0;
  return a.created < b.created ? 1 : -1;
};

/** The page's copy of the server's list. `rows` stays the same array until the revision changes. */
class TaskCache {
  revision = 0;
  rows: readonly TaskRow[];
  readonly #byUid = new Map<string, TaskRow>();

  constructor(rows: readonly TaskRow[]) {
    this.rows = rows;
  }

  update({ revision, changed, deleted }: TaskChanges): void {
    for (const row of changed) this.#byUid.set(row.uid, row);
    for (const uid of deleted) this.#byUid.delete(uid);
    if (revision !== this.revision) this.rows = [...this.#byUid.values()].toSorted(newestFirst);
    this.revision = revision;
  }
}

const TASK_POLL_MS = { whileListing: 150, usual: 700, afterFailure: 2000 };

/** Keeps the list of tasks current by polling for changes. */
export const useTasks = (): TaskListState => {
  const [tasks, setTasks] = useState<TaskListState>({ rows: [], listed: false });
  useEffect(() => {
    const cache = new TaskCache(tasks.rows);
    return startPolling(async (signal) => {
      const reply = await callApi('tasks', { since: cache.revision }, signal);
      if ('problem' in reply) {
        setTasks((last) => ({ ...last, ...reply }));
        return TASK_POLL_MS.afterFailure;
      }
      cache.update(reply.value);
      const { rows } = cache;
      const { listed, problem } = reply.value;
      // Keeping the same state object saves a render.
      setTasks((last) =>
        last.rows === rows && last.listed === listed && last.problem === problem ? last : { rows, listed, problem },
      );
      return listed || problem ? TASK_POLL_MS.usual : TASK_POLL_MS.whileListing;
    });
  }, []);
  return tasks;
};
