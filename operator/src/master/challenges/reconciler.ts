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
import type { OwnHome } from '../homes/own-home.ts';

interface ChallengeReconcilerOptions
  extends
    SumChecker,
    Pick<MasterOptions, 'cluster' | 'namespaces' | 'genesis' | 'genesisDigest' | 'clock' | 'logger' | 'followMs'> {
  readonly log: AnchoredLog;
  readonly home: OwnHome;
  readonly rules: Rules;
  readonly tasks: Pick<TaskIndex, 'counts'>;
}
type ChallengeObject = KubeObject & { readonly spec?: object; readonly status?: ChallengeStatus };
/**
 * The queue has four kinds of work:
 * - `present/NAMESPACE/NAME` proposes a Challenge object to the log.
 * - `show/NAMESPACE/NAME` writes the object's status.
 * - `create/ID` makes the object for a challenge that the masters opened.
 * - `sum/UID` checks the sum of a challenged task.
 */
type ChallengeKey = `${'present' | 'show' | 'create' | 'sum'}/${string}`;

/** An object's status, or the command that still has to be decided. */
type NextStep =
  | { readonly kind: 'status'; readonly status: ChallengeStatus }
  | { readonly kind: 'command'; readonly command: Command };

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
    for (const uid of tasks.counts().get('challenged') ?? []) this.#recordChanged(`task/${uid}`);
    this.#unsubscribe = log.onDecided(({ touched }) => touched.forEach((key) => this.#recordChanged(key)));
  }

  async stop(): Promise<void> {
    this.#unsubscribe();
    await Promise.all([...this.#informers.values()].map((informer) => informer.stop()));
    await this.#queue.stop(2_000);
  }

  /** The primary acts at once. Followers check later and usually find the work done. */
  #enqueue(key: ChallengeKey): void {
    this.#queue.addAfter(key, this.#options.home.writesFirst() ? 0 : (this.#options.followMs ?? FOLLOW_MS));
  }
  #recordChanged(key: string): void {
    const [kind, name = ''] = key.split('/');
    if (kind === 'task' && this.#options.tasks.counts().get('challenged')?.has(name)) this.#enqueue(`sum/${name}`);
    if (kind !== 'challenge') return;
    const record = this.#options.log.state().must('challenge', name);
    if (record.spec.challenger === undefined) this.#enqueue(`create/${name}`);
    this.#enqueue(`show/${record.namespace}/${record.name}`);
  }

  async #reconcile(key: ChallengeKey): Promise<Requeue | void> {
    if (!this.#options.log.isCurrent()) return RETRY;
    const [verb, ...path] = key.split('/');
    if (verb === 'sum') return this.#checkSum(path[0]!);
    if (verb === 'create') return this.#create(path[0]!);
    const [namespace = '', name = ''] = path;
    const object = this.#informers.get(namespace)?.get(namespace, name);
    if (!object) return undefined;
    return verb === 'present' ? this.#present(object) : this.#show(object);
  }

  async #present(object: ChallengeObject): Promise<Requeue | void> {
    const next = this.#nextStep(object);
    if (next.kind === 'command') {
      const outcome = await this.#options.log.propose(next.command);
      return outcome.ok ? undefined : RETRY;
    }
    // The challenge may have become invalid while it waited, and no block would announce that.
    if (!object.status?.state) this.#enqueue(`show/${object.metadata.namespace}/${object.metadata.name}`);
    return undefined;
  }

  async #show(object: ChallengeObject): Promise<void> {
    const { cluster, genesis, genesisDigest } = this.#options;
    const next = this.#nextStep(object);
    if (next.kind !== 'status') return;
    if (!sameStatus(object.status, next.status, genesisDigest, committeeOf(genesis)))
      await writeStatus(cluster, 'Challenge', object, next.status);
  }

  #nextStep({ metadata: { namespace, name, creationTimestamp }, spec }: ChallengeObject): NextStep {
    const { log, rules } = this.#options;
    const refused = (reason: string, why: string): NextStep => {
      const step = { state: 'refused', reason, message: `The masters do not take it: ${why}.` } as const;
      const time = Date.parse(creationTimestamp ?? '') || 0;
      return { kind: 'status', status: challengeStatus({ history: [{ ...step, time }] }) };
    };
    const { data: command, error } = Command.safeParse({ type: 'challenge.open', namespace, name, spec });
    if (command?.type !== 'challenge.open')
      return refused('SpecInvalid', `${error?.issues[0]?.path.join('.')} is not one line of printable text`);
    const id = challengeId(command);
    const record = log.state().get('challenge', id);
    if (record) return { kind: 'status', status: challengeStatus(record, log.leaf(`challenge/${id}`)) };
    const vouched = this.#options.home.vouch(command);
    const dryRun = rules.apply(log.state(), vouched, { time: log.time(), height: log.height() + 1n });
    if (dryRun.ok || dryRun.fault.code === 'NotDue') return { kind: 'command', command: vouched };
    return refused(dryRun.fault.code, dryRun.fault.message);
  }

  async #checkSum(uid: string): Promise<Requeue | void> {
    const { log } = this.#options;
    if (!runningReview(log.state().must('task', uid), AGGREGATION)) return undefined;
    const finding = await checkSum(this.#options, log.state(), uid);
    if (!finding) return { requeueAfterMs: FOLLOW_MS };
    const outcome = await log.propose({ type: 'review.checked', task: uid, finding });
    return outcome.ok ? undefined : { requeueAfterMs: FOLLOW_MS };
  }

  /** Creates the object for a challenge that the masters opened, in the Task's namespace. */
  async #create(id: string): Promise<void> {
    const { namespace, name, spec } = this.#options.log.state().must('challenge', id);
    if (!this.#options.home.serves(namespace)) return;
    const object = { apiVersion: API_VERSION, kind: 'Challenge', metadata: { namespace, name }, spec };
    await this.#options.cluster.create(object).catch(ignoring('AlreadyExists', 'NotFound', 'Forbidden'));
  }
}
