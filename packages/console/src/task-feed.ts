/**
 * Lists and then watches the tasks that the user may see. A page asks for the changes since its
 * last poll.
 */
import { Watch } from '@kubernetes/client-node';
import * as z from 'zod';
import { sleep } from '@scs/runtime';
import { GROUP, VERSION, type Task } from '@scs/protocol/resources';
import { relayedError } from '@scs/client/core';
import { tasksFrom } from '@scs/client/cluster';
import type { ApiProblem, TaskChanges, TaskRow } from './api.ts';
import { billOf, type Bill } from './bills.ts';
import { problemOf, valueOf, type ConsoleSources } from './sources.ts';
import { rowOf } from './task-view.ts';

const RETRY_MS = 2000;
/** This is below the 30 s of silence after which client-node abandons a watch. */
const WATCH_SECONDS = 20;
const Versioned = z.object({ metadata: z.object({ resourceVersion: z.string() }) });

export class TaskFeed {
  readonly #sources: ConsoleSources;
  readonly #tasks = new Map<string, { readonly revision: number; readonly row: TaskRow; readonly bill: Bill }>();
  /** The revision at which each task was deleted, by uid. */
  readonly #deleted = new Map<string, number>();
  readonly #firstList = Promise.withResolvers<void>();
  /** Counts this feed's changes. A `version`, in contrast, is a Kubernetes resourceVersion. */
  #revision = 0;
  #listed = false;
  #problem: ApiProblem | undefined;
  /** The user's address, which tells their own tasks from those of others. */
  #me: string | undefined;

  constructor(sources: ConsoleSources) {
    this.#sources = sources;
  }

  since(revision: number): TaskChanges {
    return {
      revision: this.#revision,
      changed: [...this.#tasks.values()].filter((task) => task.revision > revision).map(({ row }) => row),
      deleted: [...this.#deleted].filter(([, at]) => at > revision).map(([uid]) => uid),
      listed: this.#listed,
      problem: this.#problem,
    };
  }
  /** Throws ScsError while the tasks can't be read, because a partial sum would mislead. */
  async bills(): Promise<Bill[]> {
    await this.#firstList.promise;
    if (this.#problem) throw relayedError(this.#problem.code, this.#problem.message);
    return [...this.#tasks.values()].map(({ bill }) => bill);
  }

  /** Runs until the user interrupts. */
  async run(): Promise<void> {
    const sources = this.#sources;
    const { signal } = sources.settings;
    this.#me = valueOf(await sources.toReply(() => sources.actor()))?.address;
    while (!signal.aborted) {
      this.#problem = problemOf(
        await sources.toReply(() => sources.readWidestScope((namespace) => this.#follow(namespace))),
      );
      this.#firstList.resolve();
      await sleep(RETRY_MS, signal);
      await sources.toReply(() => sources.reconnect());
    }
  }

  async #follow(namespace: string | undefined): Promise<void> {
    const unseen = new Set(this.#tasks.keys());
    let version: string | undefined;
    for await (const page of this.#sources.pages('tasks', namespace)) {
      for (const task of tasksFrom(page).tasks) unseen.delete(this.#put(task));
      version = page.metadata.resourceVersion;
    }
    for (const uid of unseen) this.#delete(uid);
    this.#listed = true;
    this.#problem = undefined;
    this.#firstList.resolve();
    const { signal } = this.#sources.settings;
    // The sleep keeps a watch that ends at once from being restarted in a tight loop.
    while (version !== undefined && !signal.aborted)
      [version] = await Promise.all([this.#watch(namespace, version), sleep(RETRY_MS, signal)]);
  }

  /**
   * Returns the version to resume from, or undefined if a new list is needed. The list reports any
   * error.
   */
  async #watch(namespace: string | undefined, from: string): Promise<string | undefined> {
    const { config, settings } = this.#sources;
    const ended = Promise.withResolvers<unknown>();
    let version: string | undefined = from;
    const onEvent = (type: string, object: unknown): void => {
      version = Versioned.safeParse(object).data?.metadata.resourceVersion;
      for (const task of tasksFrom({ items: [object] }).tasks)
        if (type === 'DELETED') this.#delete(task.metadata.uid ?? '');
        else this.#put(task);
    };
    const path = `/apis/${GROUP}/${VERSION}${namespace ? `/namespaces/${namespace}` : ''}/tasks`;
    const query = { resourceVersion: from, timeoutSeconds: WATCH_SECONDS, allowWatchBookmarks: true };
    settings.signal.addEventListener('abort', ended.resolve);
    const watch = new Watch(config).watch(path, query, onEvent, ended.resolve).catch(ended.resolve);
    const fault = await ended.promise;
    settings.signal.removeEventListener('abort', ended.resolve);
    void watch.then((open) => open?.abort());
    return fault ? undefined : version;
  }

  #put(task: Task): string {
    const { uid = '', resourceVersion } = task.metadata;
    if (this.#tasks.get(uid)?.row.version !== resourceVersion)
      this.#tasks.set(uid, { revision: ++this.#revision, row: rowOf(task, this.#me), bill: billOf(task) });
    return uid;
  }
  #delete(uid: string): void {
    if (this.#tasks.delete(uid)) this.#deleted.set(uid, ++this.#revision);
  }
}
