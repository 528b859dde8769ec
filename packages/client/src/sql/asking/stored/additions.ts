/**
 * Links a Task to the earlier ones that it adds to (docs/design/intervals.md, "Asking again"). The link only names
 * candidates. Their results must show the same data, so a changed link can't make an answer wrong.
 */
import { once } from '@scs/protocol/core';
import type { ImportCount, TaskFacts } from '../../../result/facts.ts';
import type { ReleasedTask, StoredTask } from '../runner.ts';
import { contradicts } from './reuse.ts';
import { isDataUnchanged } from './validity.ts';

/** Whether a result is of exactly these Vaults, and none has imported records since. */
export const isOfSameData = (result: Pick<TaskFacts, 'importCounts'>, vaults: readonly ImportCount[] = []): boolean =>
  result.importCounts?.length === vaults.length && isDataUnchanged(result, vaults);

/** A result, and those that it is combined with. */
export const withItsEarlier = (release: ReleasedTask): ReleasedTask[] => [release, ...(release.earlier ?? [])];

/** Keeps the candidates that are of the result's own data, each once. */
const addedTo = (release: ReleasedTask, candidates: readonly ReleasedTask[]): ReleasedTask => {
  const fitting = candidates
    .filter((one) => one.task !== release.task && one.threshold === release.threshold)
    .filter((one) => isOfSameData(one, release.importCounts) && !contradicts(release, one));
  const distinct = new Map(fitting.map((one) => [one.task, one])).values();
  // The newest result speaks for all of them, also of later imports.
  return { ...release, earlier: [...distinct].map((one) => ({ ...one, earlier: [], outdated: undefined })) };
};

/** `planned` are all results that it was bought for. An offer shows an import late, so some may be of other data. */
export const addedAsPlanned = (release: ReleasedTask, planned: readonly ReleasedTask[]): ReleasedTask => {
  if (planned.length === 0) return release;
  const added = addedTo({ ...release, addsTo: planned.map(({ task }) => task) }, planned);
  return added.earlier!.length < planned.length ? { ...added, hasLostEarlier: true } : added;
};

/** Makes each Task open together with those among `tasks` that it adds to. */
export const linked = (tasks: readonly StoredTask[]): StoredTask[] =>
  tasks.map((task) => {
    const { addsTo } = task;
    if (!addsTo) return task;
    const open = once(async () => {
      const release = await task.open();
      if (!release) return undefined;
      const named = tasks.filter(({ name }) => name !== undefined && addsTo.includes(name));
      const opened = await Promise.all(named.map((one) => one.open()));
      return addedTo(
        release,
        opened.flatMap((one) => one ?? []),
      );
    });
    return { ...task, open };
  });
