/** The Secret NAME-result. Others can write it, so only a record's digest says that it is true. */
import { hash } from 'node:crypto';
import { GROUP, QUESTION_LABEL } from '@scs/protocol/resources';
import { rfc3339 } from '../kube/conditions.ts';
import { scpKind } from '../kube/kinds.ts';
import type { Secret } from '../kube/objects.ts';
import { ownerReference } from '../kube/owner.ts';
import type { AppliedTask } from './applied-task.ts';
import type { QuestionRecord, Step } from './records.ts';

const SUFFIX = '-result';
const SIGNED_TASK = `${GROUP}/signed-task`;

export const answerName = (task: string): string => `${task}${SUFFIX}`;
export const taskNameOf = ({ metadata: { name } }: Secret): string | undefined =>
  name.endsWith(SUFFIX) ? name.slice(0, -SUFFIX.length) : undefined;

/** An answering step, and its question. */
export interface Source {
  readonly record: QuestionRecord;
  readonly step: Step;
}

export const dataOf = (files: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(files).map(([name, text]) => [name, Buffer.from(text).toString('base64')]));

export const digestOf = (data: Secret['data'] = {}): string =>
  hash('sha256', JSON.stringify(Object.entries(data).toSorted(([a], [b]) => (a < b ? -1 : 1))));

export const holdsAnswerOf = ({ answer }: Step, secret: Secret | undefined): boolean =>
  secret !== undefined && digestOf(secret.data) === answer?.digest;

export const isLabelledFor = ({ id }: QuestionRecord, { metadata }: Secret): boolean =>
  metadata.labels?.[QUESTION_LABEL] === id;

/** Whether the Secret says that it is this step's answer. A stored Secret of release 8 names only the question. */
export const claimsAnswerOf = ({ record, step }: Source, secret: Secret): boolean =>
  isLabelledFor(record, secret) && (secret.metadata.annotations?.[SIGNED_TASK] ?? step.name) === step.name;

/** Keeps the labels and annotations that others have given the `old` Secret. */
export const answerSecret = (
  task: AppliedTask,
  { record, step }: Source,
  data: NonNullable<Secret['data']>,
  old: Secret | undefined,
): Secret => ({
  ...old,
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: {
    ...old?.metadata,
    name: answerName(task.metadata.name),
    namespace: task.metadata.namespace!,
    labels: { ...old?.metadata.labels, [QUESTION_LABEL]: record.id },
    annotations: {
      ...old?.metadata.annotations,
      [`${GROUP}/asked-at`]: rfc3339(step.signedAtMs),
      [`${GROUP}/generation`]: String(record.generation),
      [SIGNED_TASK]: step.name,
    },
    // Some clusters allow blocking only to those who may change the Task's finalizers.
    ownerReferences: [{ ...ownerReference(task, scpKind('Task')), blockOwnerDeletion: false }],
  },
  data,
});
