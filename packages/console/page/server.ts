/**
 * The page's client for the plugin's API. The token is kept in this origin's storage, because a
 * cookie would be sent to every port of 127.0.0.1.
 */
import { useEffect, useState } from 'preact/hooks';
import type { ConsoleApi, ApiProblem, ApiReply, TaskRow } from '../src/api.ts';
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
 * The token is read once, because this page's revisions are valid for only one run of the plugin.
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

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
/**
 * Runs `step` after `firstMs`, and again after each delay that it returns. A hidden tab pauses.
 * Returns a function that stops it.
 */
const startPolling = (step: (signal: AbortSignal) => Promise<number | undefined>, firstMs = 0): (() => void) => {
  const stop = new AbortController();
  void (async () => {
    for (let ms: number | undefined = firstMs; ms !== undefined && !stop.signal.aborted;) {
      await pause(ms);
      if (stop.signal.aborted) return;
      ms = document.hidden ? 500 : await step(stop.signal);
    }
  })();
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
        return 'problem' in reply ? RETRY_MS : until?.(reply.value) ? undefined : everyMs;
      }, delayMs),
    [key],
  );
  return { ...state, pending: state.key !== key };
};

export interface TaskListState {
  /** Newest first. */
  readonly rows: readonly TaskRow[];
  readonly listed: boolean;
  readonly problem?: ApiProblem | undefined;
}
/** The state that every screen shares. */
export interface Around {
  readonly session: ApiOutput<'session'>;
  readonly tasks: TaskListState;
}
/** Where a context names no namespace, the one of the submitter's last task is taken. */
export const defaultNamespace = ({ session: { namespace }, tasks }: Around) =>
  namespace === 'default'
    ? {
        namespace: tasks.rows.find(({ mine }) => mine)?.namespace ?? namespace,
        isSettled: tasks.listed || tasks.problem !== undefined,
      }
    : { namespace, isSettled: true };

/** Keeps the list of tasks current by polling for changes. Each step returns its pause in ms. */
export const useTasks = (): TaskListState => {
  const [tasks, setTasks] = useState<TaskListState>({ rows: [], listed: false });
  useEffect(() => {
    const known = new Map<string, TaskRow>();
    let since = 0;
    let rows = tasks.rows;
    return startPolling(async (signal) => {
      const reply = await callApi('tasks', { since }, signal);
      if ('problem' in reply) {
        setTasks((last) => ({ ...last, ...reply }));
        return 2000;
      }
      const { revision, changed, deleted, listed, problem } = reply.value;
      for (const row of changed) known.set(row.uid, row);
      for (const uid of deleted) known.delete(uid);
      if (revision !== since)
        rows = [...known.values()].toSorted((a, b) => Number(a.created < b.created) - Number(a.created > b.created));
      since = revision;
      setTasks((last) =>
        last.rows === rows && last.listed === listed && last.problem === problem ? last : { rows, listed, problem },
      );
      return listed || problem ? 700 : 150;
    });
  }, []);
  return tasks;
};
