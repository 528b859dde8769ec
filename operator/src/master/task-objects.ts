/**
 * This master's own view of the Task objects, with one informer per listed namespace (rule N5). The
 * informers leave out forgotten Tasks, whose records have moved into the archive (T9).
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { encodeCanonical, NEWEST_PROTOCOL, OLDEST_SERVED_PROTOCOL } from '@scs/protocol/core';
import { Command, MAX_TASK_BYTES, type State } from '@scs/protocol/log';
import {
  isUnsigned,
  QUESTION_LABEL,
  SUBMITTED_BY,
  TaskSpec,
  type Task,
  type TaskStatus,
} from '@scs/protocol/resources';
import { isTerminal } from '@scs/protocol/rules';
import type { Clock, Logger } from '@scs/runtime';
import type { z } from 'zod';
import { objectUidOf } from '@scs/protocol/task';
import type { Cluster } from '../kube/client.ts';
import { ignoring } from '../kube/errors.ts';
import { startInformer, type Change, type Informer, type InformerObserver } from '../kube/informer.ts';
import { scpKind } from '../kube/kinds.ts';
import type { KubeObject } from '../kube/objects.ts';
import type { Sender } from './sender-limits.ts';

/** A cached Task. The spec is dropped once the task has ended. */
export type TaskObject = KubeObject & Partial<Pick<Task, 'spec' | 'status'>>;
/** The part of a Task that the masters must agree on. */
export interface ObservedTask {
  readonly uid: string;
  readonly namespace: string;
  readonly name: string;
  readonly spec: TaskSpec;
  /** The Kubernetes user who submitted the Task, as checked by the API server, or empty. */
  readonly user: string;
}

/**
 * Whether the Task still waits for the signer, the submitter's controller that signs Tasks. Only
 * the signer may write its status.
 */
export const isLeftToSigner = ({ spec }: TaskObject): boolean => spec !== undefined && isUnsigned(spec);

/** Whether a signer has signed the Task, as a run of one that was applied. */
export const isSignersRun = (object: TaskObject | undefined): boolean =>
  object?.metadata.labels?.[QUESTION_LABEL] !== undefined;

export const senderOf = ({ metadata: { namespace = '', annotations } }: TaskObject): Sender => ({
  namespace,
  user: annotations?.[SUBMITTED_BY] ?? '',
});

/** Only the masters can still run the rules of an earlier version, so no Task may start under them (X4). */
const versionProblem = (state: State): string | undefined => {
  const { protocolVersion } = state.must('meta');
  if (protocolVersion >= OLDEST_SERVED_PROTOCOL) return undefined;
  return `The group runs protocol version ${protocolVersion}, under which no Task starts. Its operators step up with: kubectl symphony group propose step-up --reason Upgrade --protocol ${NEWEST_PROTOCOL}, and a second master's vote`;
};

/**
 * Parses a Task object, or returns a message if it is too malformed for the rules to judge. This is
 * rare, because the API server checks the schema first.
 */
export const parseTaskObject = (object: TaskObject, state: State): ObservedTask | string => {
  const { uid, namespace, name } = object.metadata;
  if (uid === undefined || namespace === undefined) return 'the object has no uid';
  const spec = TaskSpec.safeParse(object.spec);
  if (!spec.success) return describeIssues(spec.error);
  const early = versionProblem(state);
  if (early) return early;
  const seen: ObservedTask = { uid, namespace, name, spec: spec.data, user: senderOf(object).user };
  // A command that no block can hold would also block the commands behind it.
  const command = Command.safeParse({ type: 'task.admit', ...seen });
  if (!command.success) return describeIssues(command.error);
  const { length } = encodeCanonical(command.data);
  return length <= MAX_TASK_BYTES ? seen : `the task has ${length} bytes, and may have ${MAX_TASK_BYTES}`;
};
/** Explains a message of `parseTaskObject`. A valid spec that comes too early waits for a vote. */
export const whyUnjudged = (object: TaskObject, state: State, problem: string): { reason: string; message: string } => {
  const { data: spec } = TaskSpec.safeParse(object.spec);
  return spec && versionProblem(state)
    ? { reason: 'WaitingForProtocol', message: `${problem}. The task runs once that applies, unless you delete it.` }
    : { reason: 'SpecInvalid', message: `The masters can not judge this spec: ${problem}` };
};
const describeIssues = ({ issues }: z.ZodError): string =>
  issues
    .map((i) => `${i.path.join('.')}: ${i.message}`)
    .join('; ')
    .slice(0, 500);

/**
 * A compact form of a finished Task, since thousands of them stay in the cluster. It keeps the
 * identity and the compressed status, so that the master notices tampering (N6).
 */
class EndedTask implements TaskObject {
  readonly metadata: TaskObject['metadata'];
  readonly #status: string;
  constructor({ metadata, status }: TaskObject) {
    const { name, namespace = '', uid = '', resourceVersion = '', deletionTimestamp } = metadata;
    this.metadata = {
      name,
      namespace,
      uid,
      resourceVersion,
      ...(deletionTimestamp !== undefined && { deletionTimestamp }),
    };
    this.#status = deflateRawSync(JSON.stringify(status)).toString('latin1');
  }
  get status(): TaskStatus {
    return JSON.parse(inflateRawSync(Buffer.from(this.#status, 'latin1')).toString()) as TaskStatus;
  }
}
/**
 * Compacts a finished Task. A status can be forged, so the spec stays until the log has the task.
 */
export const compactIfFinished = (object: TaskObject, isAdmitted: boolean): TaskObject => {
  if (!isAdmitted || object instanceof EndedTask) return object;
  const state = object.status?.state;
  return state && isTerminal(state) ? new EndedTask(object) : object;
};

export interface TaskObjectsOptions {
  /** Returns a Task's ID. The default is its UID, as in a group without homes. */
  readonly idOf?: (metadata: TaskObject['metadata']) => string;
  readonly isAdmitted: (uid: string) => boolean;
  readonly cluster: Cluster;
  readonly namespaces: readonly string[];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly observer?: InformerObserver;
  readonly onChange: (change: Change<TaskObject>) => void;
}

export class TaskObjects {
  readonly #informers: ReadonlyMap<string, Informer<TaskObject>>;
  readonly #cluster: Cluster;
  readonly #synced = new Set<string>();
  readonly #byUid = new Map<string, TaskObject>();
  readonly #idOf: NonNullable<TaskObjectsOptions['idOf']>;

  constructor({ cluster, namespaces, clock, logger, observer, onChange, isAdmitted, idOf }: TaskObjectsOptions) {
    this.#idOf = idOf ?? (({ uid = '' }) => uid);
    this.#cluster = cluster;
    const handleChange = (change: Change<TaskObject>): void => {
      const { uid } = change.object.metadata;
      if (isLeftToSigner(change.object)) return;
      if (uid !== undefined && change.type === 'deleted') this.#byUid.delete(uid);
      else if (uid !== undefined) this.#byUid.set(uid, change.object);
      onChange(change);
    };
    const keep = (object: TaskObject): TaskObject =>
      isLeftToSigner(object) ? object : compactIfFinished(object, isAdmitted(this.#idOf(object.metadata)));
    const shared = {
      cluster,
      kind: scpKind('Task'),
      fieldSelector: 'status.forgotten!=true',
      clock,
      logger,
      keep,
      onChange: handleChange,
      ...(observer && { observer }),
    };
    this.#informers = new Map(
      namespaces.map((namespace) => [namespace, startInformer<TaskObject>({ ...shared, namespace })]),
    );
    for (const [namespace, informer] of this.#informers)
      void informer.hasSynced().then(() => this.#synced.add(namespace), ignoring('Aborted'));
  }

  /** Returns whether the namespace's Tasks have been read. Those of a deleted one never are. */
  isSynced(namespace: string): boolean {
    return this.#synced.has(namespace);
  }
  listed(namespace: string): boolean {
    return this.#informers.has(namespace);
  }
  /** Takes a task's ID. Another home's task may have the UID of an object here. */
  byUid(id: string): TaskObject | undefined {
    const object = this.#byUid.get(objectUidOf(id));
    return object && this.#idOf(object.metadata) === id ? object : undefined;
  }
  uids(): IterableIterator<string> {
    return this.#byUid.values().map(({ metadata }) => this.#idOf(metadata));
  }
  /** Reads a Task from the API server, bypassing the cache. Throws ApiError. */
  read(namespace: string, name: string): Promise<TaskObject | undefined> {
    return this.#cluster.get<TaskObject>({ kind: scpKind('Task'), namespace, name }, { timeoutMs: 2_000, attempts: 2 });
  }
  async stop(): Promise<void> {
    await Promise.all([...this.#informers.values()].map((i) => i.stop()));
  }
}
