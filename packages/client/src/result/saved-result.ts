/**
 * Saves a result to a file, because the cluster drops it when the Task is deleted. The file is a
 * List of the Task and its result's ConfigMap, as `kubectl get -o json` prints them. The result
 * stays sealed, so the file reveals nothing without the submitter's key.
 */
import { existsSync } from 'node:fs';
import { rename, writeFile } from 'node:fs/promises';
import * as z from 'zod';
import type { Task } from '@scs/protocol/resources';
import { fileWriteError, readText } from '../files/text-file.ts';
import type { ProofFiles } from '../verify/bundle.ts';
import { ignoring, ScsError } from '../errors.ts';
import { configMapFiles, taskFrom } from '../kube/objects.ts';
import { parseWithSchema, parseYaml } from '../files/yaml-file.ts';

const CODE = 'SavedResultInvalid';
const text = z.record(z.string(), z.string()).optional();
const SavedList = z.looseObject({
  kind: z.literal('List'),
  items: z.array(z.looseObject({ kind: z.string(), data: text, binaryData: text })).max(100),
  printed: z.string().optional(),
});
export interface SavedResult {
  readonly task: Task;
  readonly files: ProofFiles;
  /** The encrypted numbers of an answer to SQL (printed.ts). Null if a file has none. */
  readonly printed?: string | null | undefined;
  /**
   * Present if `task` is the last round of a training. In the file, the earlier rounds follow it,
   * and then the parent.
   */
  readonly training?: { readonly parent: Task; readonly earlier: readonly SavedResult[] };
}

/** Throws ScsError when the file is not what `saveResult` writes. */
export const readSavedResult = async (path: string): Promise<SavedResult> => {
  // A training's file holds the proofs of all its rounds, and stays readable at any size.
  const { value, places } = parseYaml(await readText(path, 'a saved result'), path, CODE, Infinity);
  const { items, printed = null } = parseWithSchema(SavedList, value, path, CODE, places);
  const [task, ...tasks] = items.filter(({ kind }) => kind === 'Task');
  const [map, ...maps] = items.filter(({ kind }) => kind === 'ConfigMap');
  if (!task || !map)
    throw new ScsError(CODE, `${path} is no saved result: it lacks the ${task ? "result's ConfigMap" : 'Task'}.`);
  const saved = { task: taskFrom(task, path), files: configMapFiles(map), printed };
  // Each earlier round has a Task and a ConfigMap. The one Task beyond those is the parent.
  const parent = saved.task.spec.round && tasks[maps.length];
  if (!parent) return saved;
  const earlier = maps.map((files, i) => ({ task: taskFrom(tasks[i], path), files: configMapFiles(files) }));
  return { ...saved, training: { parent: taskFrom(parent, path), earlier } };
};

/** Writing is safe if the file doesn't exist or is an earlier save of the same task. */
const canOverwrite = async (path: string, uid: string | undefined): Promise<boolean> => {
  if (!existsSync(path)) return true;
  const earlier = await readSavedResult(path).catch(ignoring());
  return earlier !== undefined && earlier.task.metadata.uid === uid;
};

const taskItem = (task: Task): Task => {
  const { managedFields: _, ...metadata } = task.metadata as Task['metadata'] & { readonly managedFields?: unknown };
  return { ...task, metadata };
};
const itemsOf = ({ task, files }: SavedResult): object[] => {
  const binaryData = Object.fromEntries(
    Object.entries(files).map(([name, bytes]) => [name, Buffer.from(bytes).toString('base64')]),
  );
  const metadata = { name: task.status?.result?.configMap, namespace: task.metadata.namespace };
  return [taskItem(task), { apiVersion: 'v1', kind: 'ConfigMap', metadata, binaryData }];
};

export const savedResultText = ({ task, files, training, printed }: SavedResult): string => {
  const others = training ? [...training.earlier.flatMap(itemsOf), taskItem(training.parent)] : [];
  const list = {
    apiVersion: 'v1',
    kind: 'List',
    items: [...itemsOf({ task, files }), ...others],
    ...(printed && { printed }),
  };
  return `${JSON.stringify(list, null, 2)}\n`;
};

/**
 * Throws ScsError when the file can't be written, or holds anything but an earlier save of the same
 * task.
 */
export const saveResult = async (path: string, saved: SavedResult): Promise<void> => {
  if (!(await canOverwrite(path, saved.task.metadata.uid)))
    throw new ScsError(
      'FileExists',
      `${path} exists and is no earlier save of this task. Nothing was overwritten: choose another file.`,
    );
  try {
    // The rename keeps an earlier save intact until the new one is complete.
    await writeFile(`${path}.part`, savedResultText(saved));
    await rename(`${path}.part`, path);
  } catch (cause) {
    throw fileWriteError(cause, path);
  }
};
