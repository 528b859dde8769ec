/** The masters keep a slice's program and model so that it can be replayed (rules H3, H5). */
import type { TaskRecord } from '../../task/task-record.ts';
import type { Draft } from '../common/draft.ts';
import { keepModule, programOf } from '../admission/modules.ts';
import { isRemovedTraining } from '../resolution/removed-trainings.ts';

/**
 * Whether a review can replay the task. Parsing an image uses floating point, so its output may
 * differ between processors (rule X3).
 */
export const isReplayable = ({ masked, spec }: TaskRecord): boolean => masked === true && spec.class !== 'parse';

/** Keeps the task's module until at least `until`, which must be rounded with `slotTime`. */
export const keepProgram = (draft: Draft, { spec }: TaskRecord, until: number): void => {
  const program = programOf(spec);
  const kept = program && draft.get('module', program.digest);
  if (kept) keepModule(draft, { ...spec, module: kept.code }, until);
};

/** Copies the model that this round started from, because the next round overwrites it. */
export const keepModel = (draft: Draft, { uid, spec: { round } }: TaskRecord): void => {
  const model = round && draft.get('model', round.of);
  if (model) draft.put('model', uid, model);
};
export const dropModel = (draft: Draft, { uid, spec }: TaskRecord): void => {
  if (spec.round?.from !== undefined) draft.drop('model', uid);
};

/**
 * False if a replay is impossible: the masters were halted for so long that the code expired, or the task is a removed
 * kind of training.
 */
export const hasProgram = (draft: Draft, { spec }: TaskRecord): boolean => {
  if (isRemovedTraining(spec)) return false;
  const program = programOf(spec);
  return !program || draft.get('module', program.digest) !== undefined;
};
