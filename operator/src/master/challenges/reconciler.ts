/**
 * Submits Challenge objects to the log, checks challenged sums and writes the statuses (rules H1,
 * H3). It has its own queue, so challenges never delay a Task's status.
 */
import { Command, committeeOf } from '@scs/protocol/log';
import { API_VERSION, type ChallengeStatus } from '@scs/protocol/resources';
import { AGGREGATION, challengeId, runningReview } from '@scs/protocol/task';
import { ignoring } from '../../kube/errors.ts';
import { startInformer, type Informer } from '../../kube/informer.ts';
import { scpKind } from '../../kube/kinds.ts';
import type { KubeObject } from '../../kube/objects.ts';
import { createWorkQueue, type Requeue, type WorkQueue } from '../../kube/work-queue.ts';
import type { AnchoredLog } from '../log/anchored-log.ts';
import type { Rules } from '../log/rules-port.ts';
import type { MasterOptions } from '../startup/master-options.ts';
import { sameStatus } from '../projection/compare-status.ts';
import { writeStatus } from '../projection/write-object.ts';
import type { TaskIndex } from '../task-index.ts';
import { checkSum, type SumChecker } from './check-sum.ts';
import { challengeStatus } from './status.ts';

interface ChallengeReconcilerOptions
  extends
    SumChecker,
    Pick<MasterOptions, 'cluster' | 'namespaces' | 'genesis' | 'genesisDigest' | 'clock' | 'logger' | 'followMs'> {
  readonly log: AnchoredLog;
  readonly rules: Rules;
  readonly tasks: Pick<TaskIndex, 'counts'>;
}
type ChallengeObject = KubeObject & { readonly spec?: object; readonly status?: ChallengeStatus };
/** `present` and `show` take namespace/name, `create` a record's id, and `sum` a task's uid. */
type ChallengeKey = `${'present' | 'show' | 'create' | 'sum'}/${string}`;

const RETRY = { requeueAfterMs: 500 };
const FOLLOW_MS = 4_000;

export class ChallengeReconciler {
  readonly #options: ChallengeReconcilerOptions;
  readonly #queue: WorkQueue<ChallengeKey>;
  readonly #informers: ReadonlyMap<string, Informer<ChallengeObject>>;
  readonly #unsubscribe: () => void;

  constructor(ports: ChallengeReconcilerOptions) {
    const { cluster, clock, logger, log, namespaces, tasks } = ports;
    this.#options = ports;
    this.#queue = createWorkQueue<ChallengeKey>({
      reconcile: (key) => this.#reconcile(key),
      concurrency: 16,
      clock,
      logger,
    });
    const onChange = ({ object: { metadata } }: { object: ChallengeObject }): void => {
      this.#queue.add(`present/${metadata.namespace}/${metadata.name}`);
      this.#enqueue(`show/${metadata.namespace}/${metadata.name}`);
    };
    const shared = { cluster, kind: scpKind('Challenge'), clock, logger, onChange };
    this.#informers = new Map(
      namespaces.map((namespace) => [namespace, startInformer<ChallengeObject>({ ...shared, namespace })]),
    );
    for (const uid of tasks.counts().get('challenged') ?? []) this.#decided(`task/${uid}`);
    this.#unsubscribe = log.onDecided(({ touched }) => touched.forEach((key) => this.#decided(key)));
  }

  async stop(): Promise<void> {
    this.#unsubscribe();
    await Promise.all([...this.#informers.values()].map((informer) => informer.stop()));
    await this.#queue.stop(2_000);
  }

  /** The primary acts at once. Followers check later and usually find the work done. */
  #enqueue(key: ChallengeKey): void {
    this.#queue.addAfter(key, this.#options.log.isPrimary() ? 0 : (this.#options.followMs ?? FOLLOW_MS));
  }
  #decided(key: string): void {
    const [kind, name = ''] = key.split('/');
    if (kind === 'task' && this.#options.tasks.counts().get('challenged')?.has(name)) this.#enqueue(`sum/${name}`);
    if (kind !== 'challenge') return;
    const record = this.#options.log.state().must('challenge', name);
    if (record.spec.challenger === undefined) this.#enqueue(`create/${name}`);
    this.#enqueue(`show/${record.namespace}/${record.name}`);
  }

  async #reconcile(key: ChallengeKey): Promise<Requeue | void> {
    if (!this.#options.log.isCurrent()) return RETRY;
    const [verb, first = '', second = ''] = key.split('/');
    if (verb === 'sum') return this.#checkSum(first);
    if (verb === 'create') return this.#create(first);
    const object = this.#informers.get(first)?.get(first, second);
    if (!object) return undefined;
    const statusOrCommand = this.#nextStep(object);
    if ('type' in statusOrCommand)
      return verb === 'present' && !(await this.#options.log.propose(statusOrCommand)).ok ? RETRY : undefined;
    // The challenge may have become invalid while it waited, and no block would announce that.
    if (verb === 'present' && !object.status?.state) this.#enqueue(`show/${first}/${second}`);
    const { cluster, genesis, genesisDigest } = this.#options;
    if (verb === 'show' && !sameStatus(object.status, statusOrCommand, genesisDigest, committeeOf(genesis)))
      await writeStatus(cluster, 'Challenge', object, statusOrCommand);
    return undefined;
  }

  /** Returns the object's status, or the command that still has to be decided. */
  #nextStep({ metadata: { namespace, name, creationTimestamp }, spec }: ChallengeObject): ChallengeStatus | Command {
    const { log, rules } = this.#options;
    const refused = (reason: string, why: string): ChallengeStatus => {
      const step = { state: 'refused', reason, message: `The masters do not take it: ${why}.` } as const;
      return challengeStatus({ history: [{ ...step, time: Date.parse(creationTimestamp ?? '') || 0 }] });
    };
    const { data: command, error } = Command.safeParse({ type: 'challenge.open', namespace, name, spec });
    if (command?.type !== 'challenge.open')
      return refused('SpecInvalid', `${error?.issues[0]?.path.join('.')} is not one line of printable text`);
    const id = challengeId(command);
    const record = log.state().get('challenge', id);
    if (record) return challengeStatus(record, log.leaf(`challenge/${id}`));
    const tried = rules.apply(log.state(), command, { time: log.time(), height: log.height() + 1n });
    return tried.ok || tried.fault.code === 'NotDue' ? command : refused(tried.fault.code, tried.fault.message);
  }

  async #checkSum(uid: string): Promise<Requeue | void> {
    const { log } = this.#options;
    if (!runningReview(log.state().must('task', uid), AGGREGATION)) return undefined;
    const finding = await checkSum(this.#options, log.state(), uid);
    return finding && (await log.propose({ type: 'review.checked', task: uid, finding })).ok
      ? undefined
      : { requeueAfterMs: FOLLOW_MS };
  }

  /** Creates the object for a challenge that the masters opened, in the Task's namespace. */
  async #create(id: string): Promise<void> {
    const { namespace, name, spec } = this.#options.log.state().must('challenge', id);
    const object = { apiVersion: API_VERSION, kind: 'Challenge', metadata: { namespace, name }, spec };
    await this.#options.cluster.create(object).catch(ignoring('AlreadyExists', 'NotFound', 'Forbidden'));
  }
}
