/** An unsigned Task, as a user applied it. */
import * as z from 'zod';
import { parseWithSchema, ScsError } from '@scs/client/core';
import { canonicalSpec, questionId } from '@scs/client/submit';
import type { Task } from '@scs/protocol/resources';
import { isRecord } from '../kube/errors.ts';
import { formerlyHashed, namesFormerQuorum } from './legacy/former-ids.ts';

/** The client checks the spec when it plans it. */
export type AppliedTask = Omit<Task, 'spec'> & { readonly spec: Readonly<Record<string, unknown>> };

interface Identity extends WrittenCost {
  readonly id: string;
  readonly meaning?: string | undefined;
  readonly name: string;
  readonly namesFormerQuorum?: boolean | undefined;
}

const hashOf = ({ metadata }: AppliedTask, spec: object): string =>
  questionId(metadata.namespace!, metadata.name, spec);

const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

const withoutTiming = ({ spec }: AppliedTask): AppliedTask['spec'] => ({
  ...spec,
  schedule: undefined,
  timeZone: undefined,
  ttlSecondsAfterFinished: undefined,
});

/** The id leaves out all that changes no answer. */
export const idOf = (task: AppliedTask): string =>
  hashOf(task, { ...canonicalSpec(withoutTiming(task)), sql: textOf(task.spec['sql'])?.trim(), maxFee: undefined });

/** Returns a test for the records of the Task's question. */
export const recognizerOf = (task: AppliedTask): ((record: Identity) => boolean) => {
  const id = idOf(task);
  const untimed = withoutTiming(task);
  // Releases 8 to 10 hashed the lifetime too.
  const specs = [untimed, { ...untimed, ttlSecondsAfterFinished: task.spec['ttlSecondsAfterFinished'] }];
  return (record) => {
    const isOwn = (one: string): boolean => one === record.id || one === record.meaning;
    const hasFormerId = (spec: AppliedTask['spec']): boolean =>
      formerlyHashed(spec, record).some((hashed) => isOwn(hashOf(task, hashed)));
    return record.name === task.metadata.name && (isOwn(id) || specs.some(hasFormerId));
  };
};

/** Gives the fields by which a record is recognized as that of the Task's question, also after an edit. */
export const recognitionOf = (
  task: AppliedTask,
  record: Identity | undefined,
): Pick<Identity, 'meaning' | 'namesFormerQuorum'> => {
  const id = idOf(task);
  return { meaning: record && record.id !== id ? id : undefined, namesFormerQuorum: namesFormerQuorum(task.spec) };
};

export const timingOf = ({ spec }: AppliedTask): { schedule: string | undefined; timeZone: string | undefined } => ({
  schedule: textOf(spec['schedule']),
  timeZone: textOf(spec['timeZone']),
});

/** The lifetime of the Task, or with a schedule that of its past runs. */
export const ttlMsOf = ({ spec: { ttlSecondsAfterFinished: seconds } }: AppliedTask): number =>
  typeof seconds === 'number' ? seconds * 1000 : Infinity;

/** An obstacle that passes by itself. Any other ScsError stalls the Task. */
export class Delay extends ScsError {}

export const ASK_AGAIN = 'To ask again, edit the question, as by a comment in its SQL, or use a new name.';

/** Such an edit keeps the question, and so its answer and its paid steps. */
export const HARMLESS_EDIT = 'edit the Task, as by a change of spec.maxFee';

/** The most that a Task may spend, in decimals. */
export const Cost = z.object({ maxFee: z.string(), epsilon: z.string() });
export type Cost = z.infer<typeof Cost>;
/** A manifest may leave either to its quote. */
export const WrittenCost = Cost.partial();
export type WrittenCost = z.infer<typeof WrittenCost>;

const fee = z.string().regex(/^\d{1,11}([.]\d{1,8})?$/, 'an amount of SYM with at most eight decimals');
const epsilon = z.string().regex(/^\d{1,6}([.]\d{1,6})?$/, 'a number with at most six decimals');
const Priced = z.object({ maxFee: fee, privacy: z.object({ epsilon }).partial() }).partial();

/** Throws ScsError. */
export const costOf = ({ spec }: AppliedTask): WrittenCost => {
  const { maxFee, privacy } = parseWithSchema(Priced, canonicalSpec(spec), 'The spec', 'ManifestInvalid');
  return { maxFee, epsilon: privacy?.epsilon };
};

export const namesBudget = ({ spec: { privacy } }: AppliedTask): boolean =>
  isRecord(privacy) && ('epsilon' in privacy || 'budget' in privacy);

const isShown = ({ status }: AppliedTask, condition: string): boolean =>
  status?.conditions?.some((one) => one.type === condition && one.status === 'True') ?? false;

export const isShownReady = (task: AppliedTask): boolean => isShown(task, 'Ready');
export const isShownStalled = (task: AppliedTask): boolean => isShown(task, 'Stalled');
