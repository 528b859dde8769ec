/**
 * Follows the masters' certified tasks (rules B2, B3, M4). It compares each task's latest record
 * with the Vault's state and performs the resulting duty. Every step is idempotent, so crashes and
 * duplicate or missed messages do no harm: a new stream resends every unfinished task, and a
 * periodic sweep looks up the tasks that the Vault still holds.
 */
import { setMaxListeners } from 'node:events';
import { taskOfLeaf } from '@scs/protocol/log';
import type { TaskRecord } from '@scs/protocol/task';
import { isTerminal } from '@scs/protocol/rules';
import type { MastersPort } from '@scs/proto';
import { audienceOf } from '@scs/protocol/plan';
import { errorCode, sleep } from '@scs/runtime';
import { withdrawAudience } from '../activation/activate.ts';
import { HeldTasks } from '../permissions/held-tasks.ts';
import { certifiedTask } from '../masters/certified.ts';
import { dutyOf, endedForApproval, partOf } from '../masters/duty.ts';
import { sendAnswer } from '../masters/statements.ts';
import { decideAnswer, refusalOrRequest, type AnswerContext } from './answer.ts';
import { endExpiredTasks } from './expiry.ts';
import { decideRelease } from './release.ts';
import { reportBackIfAbsent } from './report-back.ts';

export interface TaskFollowerOptions extends AnswerContext {
  readonly masters: Pick<MastersPort, 'getLeaf' | 'submit' | 'watchTasks'>;
  /** The owners' log learns here of the tasks that have no reservation. */
  readonly uses?: { readonly note: (record: TaskRecord) => Promise<void> };
  /** The interval between sweeps of the Vault's unfinished tasks. The default is 15 s. */
  readonly sweepMs?: number;
  /**
   * Called for metrics with each answer (`reserved` or the refusal's code) and each completed duty.
   */
  readonly onDone?: (what: string) => void;
}
/**
 * Limits on concurrent and queued tasks. Updates beyond the limit are dropped, and the next stream
 * resends them.
 */
const WORKERS = 8;
const MAX_WAITING = 10_000;

const DEFAULT_SWEEP_MS = 15_000;
/** A failed task is queued again after this time, plus up to as much at random. */
const RETRY_MS = 500;
/** An idle worker looks for work this often, even if nothing wakes it. */
const IDLE_POLL_MS = 1000;

export class TaskFollower {
  readonly #options: TaskFollowerOptions;
  /** The latest unprocessed record of each task. Only one worker handles a task at a time. */
  readonly #pending = new Map<string, TaskRecord>();
  readonly #inProgress = new Set<string>();
  /**
   * The tasks that first ask the Vaults with a rule for their submitter, and may await approval.
   */
  readonly #held: HeldTasks;
  #wake = Promise.withResolvers<void>();
  #progressAt = Date.now();

  constructor(options: TaskFollowerOptions) {
    this.#options = options;
    this.#held = new HeldTasks(options);
  }

  /**
   * The Unix time of the sweep's last step, for the liveness probe. Unreachable masters
   * are no reason to restart.
   */
  get progressAt(): number {
    return this.#progressAt;
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    setMaxListeners(0, signal);
    const { approvals } = this.#options;
    if (approvals) approvals.onDecision = () => void this.#reviewHeld();
    await Promise.all([
      this.#watch(signal),
      this.#sweepLoop(signal),
      this.#expiryLoop(signal),
      ...Array.from({ length: WORKERS }, () => this.#work(signal)),
    ]);
  }

  /** Performs the duty that follows from this record. Throws MastersUnavailable and StoreError. */
  async reconcile(record: TaskRecord): Promise<void> {
    const { store, onDone } = this.#options;
    if (!partOf(record, store.vault)) return;
    await endExpiredTasks(this.#options, record.uid);
    await this.#options.catalogues?.learn(record.semanticVersion);
    await this.#options.policies?.learn(record.policyVersion);
    await this.#held.follow(record);
    const reservation = await store.reservation(record.uid);
    const stored = reservation?.state === 'reserved' ? await store.output(record.uid) : undefined;
    const duty = dutyOf(record, store.vault, reservation, stored !== undefined);
    if (duty.kind === 'answer') await this.#answer(record);
    else if (!reservation) await this.#options.uses?.note(record);
    // If another Vault's request for approval ended the task, this Vault's owners are asked too.
    if (endedForApproval(record, store.vault)) await refusalOrRequest(record, this.#options);
    if (duty.kind === 'commit') await store.commit(record.uid, duty.used, duty.height);
    if (duty.kind === 'give back') await store.release(record.uid);
    if (duty.kind === 'send receipt') await decideRelease(record, stored!, reservation!, this.#options);
    if (duty.kind !== 'nothing' && duty.kind !== 'answer') onDone?.(duty.kind);
    if (record.rejection?.code === 'ChallengeConfirmed' && audienceOf(record.plan))
      await withdrawAudience(store, record.uid);
    if (isTerminal(record.state) && reservation && !reservation.ended) await store.end(record.uid);
  }

  async #answer(record: TaskRecord): Promise<void> {
    const { log, onDone, pace } = this.#options;
    pace?.begin(`answer/${record.uid}`);
    const answer = await decideAnswer(record, this.#options);
    if (!answer) return;
    if (answer.kind === 'refused') await this.#options.uses?.note(record);
    await pace?.waitUntilDue(`answer/${record.uid}`);
    const reply = await sendAnswer(this.#options, record.uid, answer);
    const outcome = answer.kind === 'reserved' ? 'reserved' : answer.code;
    const fields = { task: record.uid, answer: outcome };
    if (!reply.ok && reply.code !== 'AlreadyDecided')
      return log.warn({ ...fields, code: reply.code }, 'the masters did not take the answer');
    onDone?.(outcome);
    log.info(fields, 'answered');
  }

  async #watch(signal: AbortSignal): Promise<void> {
    for await (const leaf of this.#options.masters.watchTasks({ signal })) {
      try {
        const record = taskOfLeaf(leaf);
        if (leaf.key === `task/${record.uid}`) this.#enqueue(record);
      } catch (error) {
        // A malformed task must not crash the Vault, or masters could abort every import of
        // revocations.
        this.#options.log.warn({ code: errorCode(error) }, 'the masters certified a malformed task');
      }
    }
  }
  #enqueue(record: TaskRecord): void {
    if (this.#pending.size >= MAX_WAITING && !this.#pending.has(record.uid)) return;
    this.#pending.set(record.uid, record);
    this.#wake.resolve();
  }

  /**
   * Looks up the Vault's unfinished tasks, because no stream carries a task that ended while the
   * masters were unreachable.
   */
  async #sweepLoop(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#tryLogged('sweep', () => this.#sweep());
      await this.#tryLogged('report back', () => reportBackIfAbsent(this.#options));
      await this.#reviewHeld();
      await sleep(this.#options.sweepMs ?? DEFAULT_SWEEP_MS, signal);
    }
  }
  /** Masters can stall the sweep, so expiry has a loop of its own. */
  async #expiryLoop(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#tryLogged('expiry', () => endExpiredTasks(this.#options));
      await sleep(this.#options.sweepMs ?? DEFAULT_SWEEP_MS, signal);
    }
  }
  #reviewHeld(): Promise<boolean> {
    return this.#tryLogged('held tasks', () => this.#held.review());
  }
  async #sweep(): Promise<void> {
    const { store, masters } = this.#options;
    await store.cleanUp();
    this.#progressAt = Date.now();
    for (const { task } of await store.unfinished()) {
      const record = await certifiedTask(masters, task, { timeoutMs: 10_000 });
      this.#progressAt = Date.now();
      if (record) this.#enqueue(record);
    }
  }

  async #work(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const uid = [...this.#pending.keys()].find((task) => !this.#inProgress.has(task));
      if (uid === undefined) {
        await this.#waitForWork(signal);
        continue;
      }
      const record = this.#pending.get(uid)!;
      this.#pending.delete(uid);
      this.#inProgress.add(uid);
      const done = await this.#tryLogged(uid, () => this.reconcile(record));
      this.#inProgress.delete(uid);
      this.#wake.resolve();
      if (!done && !this.#pending.has(uid)) {
        await sleep(RETRY_MS + Math.random() * RETRY_MS, signal);
        if (!this.#pending.has(uid)) this.#enqueue(record);
      }
    }
  }
  async #waitForWork(signal: AbortSignal): Promise<void> {
    const waiting = this.#wake.promise;
    await Promise.race([waiting, sleep(IDLE_POLL_MS, signal)]);
    if (this.#wake.promise === waiting) this.#wake = Promise.withResolvers<void>();
  }

  /**
   * Returns false if `work` fails, so that the caller retries later. Only the error's code is
   * logged.
   */
  async #tryLogged(what: string, work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      this.#options.log.warn({ what, code: errorCode(error) }, 'not done; trying again');
      return false;
    }
  }
}
