/**
 * Collects the commands that a master derives itself: admissions of new Tasks, cancellations of
 * deleted ones and chain readings (rules N5, T4, K2). Every master keeps these lists for the
 * Tasks of its own cluster.
 *
 * A chain reading brings the submitters' escrow balances from the chain into the log. An admission
 * waits until its sender and its namespace have room, and until those balances are fresh.
 */
import { parseSym } from '@scs/protocol/core';
import type { Command, State } from '@scs/protocol/log';
import { freeBalanceOf, isTerminal, taskUnitsLeft, taskUnitsOf } from '@scs/protocol/rules';
import { awaitsReadmission, isTaskIdOf, type TaskRecord } from '@scs/protocol/task';
import { errorFields, type Clock, type Logger } from '@scs/runtime';
import type { Change } from '../kube/informer.ts';
import type { Candidates } from './log/log.ts';
import type { ConditionReason } from './projection/conditions.ts';
import { isChainReadingFresh } from './settlement/stale-reading.ts';
import type { ChainReader } from './settlement/chain-reader.ts';
import { parseTaskObject, senderOf, type TaskObject, type TaskObjects } from './task-objects.ts';
import { SENDER_RATE, SenderLimits, type Sender } from './sender-limits.ts';
import type { OwnHome } from './homes/own-home.ts';

export interface CandidateCollectorOptions {
  /** No task is admitted on a chain reading older than this (K2). */
  readonly maxEscrowAgeMs: () => number;
  readonly state: () => State;
  readonly tasks: () => Pick<TaskObjects, 'read' | 'byUid'>;
  /** Returns undefined in a group without a chain. */
  readonly reader: () =>
    | Pick<ChainReader, 'candidate' | 'useSpare' | 'drop' | 'request' | 'hurry' | 'standIn' | 'confirms'>
    | undefined;
  /**
   * False until the API server has rejected a forged submitter, so that submitters can be trusted.
   */
  readonly mayAdmit: (namespace: string) => boolean;
  /** Returns how many more tasks of the namespace may run. It is negative beyond the limit. */
  readonly roomIn: (namespace: string) => number;
  /** Whether the Task may have run already, although the state holds no record of it. */
  readonly mayBeForgotten: (object: TaskObject) => boolean;
  readonly home?: Pick<OwnHome, 'idOf' | 'serves'>;
  readonly wake: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The most candidates per block. */
const MAX_CANDIDATES = 200;
/**
 * Vaults serve tasks in the order of their dispatch, so a namespace's Task waits behind at most
 * this many of each other namespace. It fills two warm pods of the default size.
 */
export const MAX_RUNNING_TASKS = 32;
/**
 * A Task may exceed `MAX_RUNNING_TASKS` this long before its signature expires, because the rules
 * would reject it afterwards.
 */
const EXPIRING_MS = 60_000;
/** The submitter chooses the expiry, so such Tasks have a limit too. */
const MAX_RUNNING_WITH_EXPIRING = 256;
/** Limits the waiting tasks of a sender. The informer's resync delivers the rest. */
const MAX_WAITING = 20_000;
/** A namespace counts as full for this long, since it has room briefly whenever a task ends. */
const REFILL_MS = 10_000;
const RETRY_AFTER_MS = 2_000;
/** After this wait for an escrow, followers read too, since the primary's node may be stuck. */
const STAND_IN_AFTER_MS = 5_000;
/** A reading is newer than a Task only by this margin, because a master's clock may be slow. */
const CLOCK_MARGIN_MS = 1_000;
const ESCROW_RECHECK_MS = 200;
/** A reading must still be fresh at the time of its block. */
const USABLE_AGE_FRACTION = 0.75;

interface WaitingCandidate<C extends Command = Command> {
  readonly command: C;
  readonly since: number;
  notBefore: number;
}

interface Admission extends WaitingCandidate<Extract<Command, { type: 'task.admit' }>> {
  /**
   * Whether the namespace's limit applies. It does not apply to a round of a training, because the
   * training itself counts. Nor does it apply to a task that is admitted a second time after the
   * Vaults' owners have approved it.
   */
  readonly needsRoom: boolean;
  readonly expiresAt: number;
  /** Its share of the namespace's rate limit (N12). */
  readonly units: number;
}
interface NamespaceQueue {
  /** By user, and then by uid, oldest first. */
  readonly byUser: Map<string, Map<string, Admission>>;
  /** When the namespace last had no room. */
  fullAt: number;
  /** When its rate limit last held a Task back. */
  limitedAt?: number;
}

/**
 * Whether the task is new or awaits its second admission. A record that was evicted from memory
 * belongs to an ended task, so it need not be read from disk.
 */
const isToBeAdmitted = (state: State, uid: string): boolean => {
  if (!state.map.has(`task/${uid}`)) return true;
  return !state.map.isEvicted(`task/${uid}`) && awaitsReadmission(state.head(uid));
};

/** Returns the task's record, unless it has ended or its cancellation is decided already. */
const cancellableTask = (state: State, uid: string): TaskRecord | undefined => {
  const record = state.get('task', uid);
  return record && !isTerminal(record.state) && !record.cancelRequested ? record : undefined;
};

/** Expired Tasks would use up each place of a limited sender, while the Tasks behind them expired too. */
const expiredLast = (admissions: ReadonlyMap<string, Admission>, nowMs: number): [string, Admission][] =>
  [...admissions].toSorted(([, a], [, b]) => Number(a.expiresAt <= nowMs) - Number(b.expiresAt <= nowMs));

/** The circumstances of the block for which candidates are taken. */
interface NextBlock {
  readonly state: State;
  readonly nowMs: number;
  readonly hasFreshEscrows: boolean;
  /** The fees that the block's admissions so far will lock, by submitter. */
  readonly locking: Map<string, bigint>;
}

export class CandidateCollector implements Candidates {
  readonly #options: CandidateCollectorOptions;
  readonly #queues = new Map<string, NamespaceQueue>();
  readonly #senders = new SenderLimits();
  readonly #cancels = new Map<string, WaitingCandidate>();

  constructor(options: CandidateCollectorOptions) {
    this.#options = options;
  }

  #admissionsOf({ namespace, user }: Sender): Map<string, Admission> | undefined {
    return this.#queues.get(namespace)?.byUser.get(user);
  }

  #enqueue({ namespace, user }: Sender, uid: string, admission: Admission): void {
    const queue: NamespaceQueue = this.#queues.get(namespace) ?? { byUser: new Map(), fullAt: -Infinity };
    this.#queues.set(namespace, queue);
    queue.byUser.set(user, (queue.byUser.get(user) ?? new Map<string, Admission>()).set(uid, admission));
  }

  #drop(namespace: string, uid: string): void {
    const byUser = this.#queues.get(namespace)?.byUser;
    for (const [user, admissions] of byUser ?? []) {
      admissions.delete(uid);
      if (admissions.size === 0) byUser?.delete(user);
    }
  }

  /** Lists a namespace's senders that are within their limit. Those with the fewest Tasks without a result lead. */
  #sendersIn(namespace: string, nowMs: number): { admissions: Map<string, Admission>; left: number }[] {
    return [...(this.#queues.get(namespace)?.byUser ?? [])]
      .map(([user, admissions]) => ({ admissions, left: this.#senders.left({ namespace, user }, nowMs) }))
      .filter(({ left }) => left > 0)
      .toSorted((a, b) => b.left - a.left);
  }

  #allAdmissions(): Map<string, Admission>[] {
    return [...this.#queues.values()].flatMap(({ byUser }) => [...byUser.values()]);
  }

  /** Handles a change of a Task object. */
  changed({ type, object }: Change<TaskObject>): void {
    const uid = this.#options.home?.idOf(object.metadata) ?? object.metadata.uid;
    if (uid === undefined) return;
    if (type === 'deleted') {
      this.#drop(object.metadata.namespace ?? '', uid);
      void this.checkGone(uid);
    } else this.#queueAdmission(uid, object);
  }

  /** Drops decided admissions, and queues a second one for each task whose owners have agreed. */
  decided(commands: readonly Command[]): void {
    this.#senders.decided(commands, this.#options.state());
    for (const command of commands) {
      if (command.type === 'task.admit') this.#drop(command.namespace, command.uid);
      // The Task may have been deleted while its voucher was under way.
      if (command.type === 'task.admit' && command.voucher && !this.#options.tasks().byUid(command.uid))
        void this.checkGone(command.uid);
      if (command.type !== 'vault.answer' || command.statement.answer.kind !== 'willing') continue;
      const { task } = command.statement;
      const object = this.#options.tasks().byUid(task);
      if (object) this.#queueAdmission(task, object);
    }
  }

  #queueAdmission(uid: string, object: TaskObject): void {
    const sender = senderOf(object);
    const queued = this.#admissionsOf(sender);
    if (queued && (queued.has(uid) || queued.size >= MAX_WAITING)) return;
    const state = this.#options.state();
    if (!isToBeAdmitted(state, uid) || this.#options.mayBeForgotten(object)) return;
    const task = parseTaskObject(object, state);
    if (typeof task === 'string') return this.#options.logger.warn({ uid }, `a Task can not be judged: ${task}`);
    const now = this.#options.clock.now();
    this.#enqueue(sender, uid, {
      command: { type: 'task.admit', ...task, uid },
      units: state.get('homes') ? taskUnitsOf(task) : 0,
      since: now,
      notBefore: now,
      needsRoom: !task.spec.round && !state.map.has(`task/${uid}`),
      expiresAt: task.spec.authorization ? Date.parse(task.spec.authorization.expiry) : Infinity,
    });
    this.#options.wake();
  }

  #cancellableHere(state: State, uid: string): TaskRecord | undefined {
    const record = cancellableTask(state, uid);
    return record && this.#options.home?.serves(record.namespace) !== false ? record : undefined;
  }

  /**
   * No witness checks a voucher against the cluster. So a home checks that the Task still has this
   * ID, and was not forgotten while this master caught up.
   */
  #mayVouchFor(state: State, uid: string): boolean {
    if (!state.get('homes')) return true;
    const object = this.#options.tasks().byUid(uid);
    return object !== undefined && !this.#options.mayBeForgotten(object);
  }

  /** Queues the cancellation of an unfinished task if the API server confirms its deletion. */
  async checkGone(uid: string): Promise<void> {
    const record = this.#cancellableHere(this.#options.state(), uid);
    if (!record || this.#cancels.size >= MAX_WAITING) return;
    try {
      const object = await this.#options.tasks().read(record.namespace, record.name);
      if (object && isTaskIdOf(uid, object.metadata)) return;
      const now = this.#options.clock.now();
      this.#cancels.set(uid, { command: { type: 'task.cancel', uid }, since: now, notBefore: now });
      this.#options.wake();
    } catch (thrown) {
      this.#options.logger.warn(
        { uid, ...errorFields(thrown) },
        'it could not be seen whether a Task is gone; looked at again later',
      );
    }
  }

  /** Returns a chain reading if there is one, then cancellations, then admissions. */
  take(state: State, nowMs: number): readonly Command[] {
    const { reading, hasFreshEscrows } = this.#nextReading(state, nowMs);
    const block: NextBlock = { state, nowMs, hasFreshEscrows, locking: new Map() };
    const commands: Command[] = reading ? [reading] : [];
    for (const [uid, waiting] of this.#cancels) {
      if (!this.#cancellableHere(state, uid)) this.#cancels.delete(uid);
      else if (waiting.notBefore <= nowMs && commands.length < MAX_CANDIDATES) commands.push(waiting.command);
    }
    const queues = [...this.#queues].filter(([, { byUser }]) => byUser.size > 0);
    const perNamespace = Math.ceil(MAX_CANDIDATES / queues.length);
    for (const [namespace, queue] of queues)
      commands.push(...this.#dueAdmissions(namespace, queue, block).take(perNamespace));
    return commands;
  }

  #nextReading(state: State, nowMs: number): { reading: Command | undefined; hasFreshEscrows: boolean } {
    const reader = this.#options.reader();
    const maxAgeMs = this.#options.maxEscrowAgeMs();
    const isFresh = isChainReadingFresh(state, nowMs, maxAgeMs);
    const notBeforeMs = nowMs - maxAgeMs * USABLE_AGE_FRACTION;
    // The spare is the last reading, which had no news. It may predate a deposit, so it is used
    // only if no waiting task would be rejected for lack of funds.
    if (!isFresh && this.#areAllCovered(state)) reader?.useSpare(notBeforeMs);
    const reading = reader?.candidate();
    // A reading that changes no escrow makes those of the state fresh for the commands after it.
    const refreshesEscrows = reading?.escrows.length === 0 && !reading.partial && reading.time >= notBeforeMs;
    return { reading, hasFreshEscrows: isFresh || refreshesEscrows };
  }

  *#dueAdmissions(namespace: string, queue: NamespaceQueue, block: NextBlock): Generator<Command> {
    const { state, nowMs } = block;
    if (!this.#options.mayAdmit(namespace)) return;
    let room = this.#options.roomIn(namespace);
    if (room <= 0) queue.fullAt = nowMs;
    let unitsLeft = taskUnitsLeft(state, namespace, nowMs);
    for (const sender of this.#sendersIn(namespace, nowMs)) {
      for (const [uid, waiting] of expiredLast(sender.admissions, nowMs)) {
        if (sender.left === 0) break;
        const { needsRoom, expiresAt } = waiting;
        const extraRoom = expiresAt - nowMs <= EXPIRING_MS ? MAX_RUNNING_WITH_EXPIRING - MAX_RUNNING_TASKS : 0;
        if (needsRoom && room + extraRoom <= 0) continue;
        if (waiting.units > unitsLeft) {
          queue.limitedAt = nowMs;
          return;
        }
        if (!isToBeAdmitted(state, uid) || !this.#mayVouchFor(state, uid)) this.#drop(namespace, uid);
        else if (waiting.notBefore <= nowMs && !this.#waitsForEscrow(waiting, block)) {
          if (needsRoom) room -= 1;
          unitsLeft -= waiting.units;
          sender.left -= 1;
          yield waiting.command;
        }
      }
    }
  }

  /** Returns whether tasks wait, and the decided escrows cover all of them together. */
  #areAllCovered(state: State): boolean {
    const needed = new Map<string, bigint>();
    for (const { command } of this.#allAdmissions()
      .values()
      .flatMap((admissions) => admissions.values())) {
      if (command.spec.round) continue;
      const { submitter, maxFee } = command.spec;
      const escrow = state.get('escrow', submitter);
      needed.set(submitter, (needed.get(submitter) ?? 0n) + parseSym(maxFee));
      if (escrow && freeBalanceOf(escrow) < needed.get(submitter)!) return false;
    }
    return this.waiting() > 0;
  }

  /**
   * Returns whether the admission must wait for the chain. A recent deposit may not be in the log
   * yet, so a task is rejected only on a reading that is newer than the task. Without such a
   * reading, admission waits indefinitely (K2).
   */
  #waitsForEscrow(waiting: Admission, { state, nowMs, hasFreshEscrows, locking }: NextBlock): boolean {
    const reader = this.#options.reader();
    if (!reader) return false;
    const { spec } = waiting.command;
    if (spec.round) return false; // The parent holds the lock.
    const escrow = state.get('escrow', spec.submitter);
    if (!escrow) return false;
    if (!hasFreshEscrows) {
      reader.request();
      return true;
    }
    const needed = (locking.get(spec.submitter) ?? 0n) + parseSym(spec.maxFee);
    // The block may or may not hold the candidate reading.
    const change = reader.candidate()?.escrows.find(({ account }) => account === spec.submitter);
    const isCovered = freeBalanceOf(escrow) >= needed && freeBalanceOf({ ...escrow, ...change }) >= needed;
    if (isCovered || reader.confirms(state, spec.submitter, waiting.since + CLOCK_MARGIN_MS)) {
      locking.set(spec.submitter, needed);
      return false;
    }
    waiting.notBefore = nowMs + ESCROW_RECHECK_MS;
    if (nowMs - waiting.since < STAND_IN_AFTER_MS) reader.hurry();
    else reader.standIn();
    return true;
  }

  refused(command: Command, code: string, message: string): void {
    if (command.type === 'chain.observed') this.#options.reader()?.drop();
    if (command.type !== 'task.admit' && command.type !== 'task.cancel') return;
    const { uid } = command;
    const list =
      command.type === 'task.admit' ? this.#allAdmissions().find((queued) => queued.has(uid)) : this.#cancels;
    if (!list) return;
    // The code may come from a lying peer, and no other master would bring a vouched command again.
    if (code === 'AlreadyDecided' && !command.voucher) list.delete(uid);
    const waiting = list.get(uid);
    if (!waiting) return;
    waiting.notBefore = this.#options.clock.now() + RETRY_AFTER_MS;
    this.#options.logger.warn({ uid, type: command.type, code }, `a candidate was refused: ${message}`);
  }

  /** Returns the number of Tasks that are not admitted yet. */
  waiting(): number {
    return this.#allAdmissions().reduce((sum, { size }) => sum + size, 0);
  }

  /** Returns the longest wait for admission. A wait behind a namespace's or a sender's own Tasks is no fault. */
  longestWaitMs(): number {
    const now = this.#options.clock.now();
    const waits = [...this.#queues].flatMap(([namespace, { fullAt, limitedAt = -Infinity }]) =>
      this.#sendersIn(namespace, now).map(({ admissions }) => {
        const [oldest] = admissions.values();
        return oldest ? now - Math.max(oldest.since, fullAt, limitedAt, this.#senders.hasRoomSince(oldest.command)) : 0;
      }),
    );
    return Math.max(0, ...waits);
  }

  whyQueued(sender: Sender): ConditionReason | undefined {
    const { namespace, user } = sender;
    if (this.#senders.hasRoomSince(sender) > this.#options.clock.now() - REFILL_MS)
      return {
        reason: 'SenderRateLimited',
        message: `User ${user} has ${SENDER_RATE.atOnce} recent Tasks without a result in namespace ${namespace}. The next one starts when one of them gets a result, or within ten minutes. If your Tasks fail, fix the cause and delete the waiting ones.`,
      };
    const { fullAt = -Infinity, limitedAt = -Infinity } = this.#queues.get(namespace) ?? {};
    if (this.#options.clock.now() - limitedAt <= REFILL_MS)
      return {
        reason: 'HomeRateLimited',
        message: `Namespace ${namespace} has had too many Tasks without a result. This one waits for its turn.`,
      };
    if (this.#options.clock.now() - fullAt > REFILL_MS) return undefined;
    return {
      reason: 'WaitingForTurn',
      message: `Namespace ${namespace} has reached its limit of ${MAX_RUNNING_TASKS} running Tasks. This one waits for its turn.`,
    };
  }
}
