/** A Task names the earlier ones to which it buys only the difference (docs/design/intervals.md, "Asking again"). */
import { GROUP, type Task } from '@scs/protocol/resources';

const ADDS_TO = `${GROUP}/adds-to`;

export const addsToAnnotation = (tasks: readonly string[] = []): Record<string, string> =>
  tasks.length > 0 ? { [ADDS_TO]: tasks.join() } : {};

/** Anybody who may edit the Task can write the annotation, and its names are printed. */
const TASK_NAME = /^[a-z0-9.-]+$/;

export const addsToOf = ({ metadata }: Pick<Task, 'metadata'>): string[] | undefined =>
  metadata.annotations?.[ADDS_TO]?.split(',').filter((name) => TASK_NAME.test(name));
