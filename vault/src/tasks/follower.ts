/**
 * Follows the masters' certified tasks (rules B2, B3, M4). It compares each task's latest record
 * with the Vault's state and performs the resulting duty. Every step is idempotent, so crashes and
 * duplicate or missed messages do no harm: a new stream resends every unfinished task, and a
 * periodic sweep looks up the tasks that the Vault still holds.
 */
import { setMaxListeners } from 'node:events';
import { percentText } from '@scs/protocol/core';
import { taskOfLeaf } from '@scs/protocol/log';
import { ruleFor } from '@scs/protocol/resources';
import type { TaskRecord } from '@scs/protocol/task';
import { isTerminal, replenishmentText, questionOf } from '@scs/protocol/rules';
import type { MastersPort } from '@scs/proto';
import { CodedError, errorCode, sleep, type Logger } from '@scs/runtime';
import { isPilot } from '@scs/protocol/governance';
import { withdrawAudience } from '../activation/activate.ts';
import { NOT_APPROVED } from '../permissions/approvals.ts';
import { HeldTasks } from '../permissions/held-tasks.ts';
import { incidentRefusal } from '../permissions/incident-reports.ts';
import { newRequest } from '../permissions/new-request.ts';
import { certifiedTask } from '../masters/certified.ts';
import { dutyOf, endedForApproval, partOf } from '../masters/duty.ts';
import {
  localReplenishments,
  nonceOf,
  readingOf,
  taskPolicy,
  taskRefusal,
  vaultBudgetLimit,
  versionRefusal,
} from '../permissions/task-checks.ts';
import { decideRelease, type ReleaseContext } from './release.ts';
import { encodeReadSet } from '../store/snapshots/read-set.ts';
import { rowsRefusal } from './ranges/join-rows.ts';
import { MANIFEST_PENDING, refusal, type Refusal } from '../refusal.ts';
import { reportBackIfAbsent } from './report-back.ts';
import { missingRecordsRefusal } from './checks/records-check.ts';
import { cachedRollbackRefusal } from '../masters/rollback-check.ts';
import { joinTermsOf } from '../store/budget/reservations.ts';
import { StoreError } from '../store/database/database.ts';
import type { ReserveRequest } from '../store/tasks/task-steps.ts';
import { sendAnswer, type ReservationAnswer } from '../masters/statements.ts';
import { timeProblem } from './checks/time-check.ts';
import { linkFormOf } from './link-form.ts';
import { pilotTerms } from '../permissions/pilot.ts';
import { computationDigest, ownLine } from '../uses/lines.ts';
import { refuseChanged } from './checks/reservation-check.ts';
import { endExpiredTasks } from './expiry.ts';
import { signatureAgeRefusal } from './checks/signature-age.ts';
import { unsuppliedFor } from './supply.ts';

export interface TaskFollowerOptions extends ReleaseContext {
  readonly masters: Pick<MastersPort, 'getLeaf' | 'submit' | 'watchTasks'>;
  readonly log: Logger;
  /** The owners' log learns here of the tasks that have no reservation. */
  readonly uses?: { readonly note: (record: TaskRecord) => Promise<void> };
  readonly sources?: { readonly refusal: () => Promise<Refusal | undefined> };
  /** The clock by which a pilot's signatures expire. Without it, none does. */
  readonly signatureClock?: () => number;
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

/** A full volume becomes a refusal, so the task goes on without this Vault and does not wait. */
const refuseIfFull = (error: unknown): Refusal & { readonly ok: false } => {
  if (!(error instanceof StoreError) || error.code !== 'StorageFull') throw error;
  const message = 'this Vault takes no new work now, its volume is full: try later, or ask without it';
  return { ok: false, code: error.code, message };
};

/** Thrown to put off an answer. The task is queued again, as after any error. */
class AnswerPostponed extends CodedError<string> {}

export class TaskFollower {
  readonly #options: TaskFollowerOptions;
  /** The latest unprocessed record of each task. Only one worker handles a task at a time. */
  readonly #pending = new Map<string, TaskRecord>();
  readonly #inProgress = new Set<string>();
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
    if (endedForApproval(record, store.vault)) await this.#refusalOrRequest(record);
    if (duty.kind === 'commit') await store.commit(record.uid, duty.used, duty.height);
    if (duty.kind === 'give back') await store.release(record.uid);
    if (duty.kind === 'send receipt') await decideRelease(record, stored!, reservation!, this.#options);
    if (duty.kind !== 'nothing' && duty.kind !== 'answer') onDone?.(duty.kind);
    if (record.rejection?.code === 'ChallengeConfirmed' && record.plan?.audience)
      await withdrawAudience(store, record.uid);
    if (isTerminal(record.state) && reservation && !reservation.ended) await store.end(record.uid);
  }

  async #answer(record: TaskRecord): Promise<void> {
    const { store, log, onDone, pace } = this.#options;
    pace?.begin(`answer/${record.uid}`);
    const answer = await this.#decide(record);
    if (!answer) return;
    if (answer.kind === 'refused') await this.#options.uses?.note(record);
    await pace?.waitUntilDue(`answer/${record.uid}`);
    const reply = await sendAnswer(this.#options, record.uid, answer);
    const outcome = answer.kind === 'reserved' ? 'reserved' : answer.code;
    const fields = { task: record.uid, vault: store.vault, answer: outcome };
    if (!reply.ok && reply.code !== 'AlreadyDecided')
      return log.warn({ ...fields, code: reply.code }, 'the masters did not take the answer');
    onDone?.(outcome);
    log.info(fields, 'answered');
  }

  /** Reserves budget for a task, or refuses it. Returns undefined if no answer is to be sent. */
  async #decide(record: TaskRecord): Promise<ReservationAnswer | undefined> {
    const { store, genesis, manifest, log } = this.#options;
    if (partOf(record, store.vault)!.key !== store.keys.publicKey) {
      log.error(
        { task: record.uid, vault: store.vault },
        'the task asks this Vault by another key: was its volume replaced?',
      );
      return undefined;
    }
    // 1. Check the task against the Vault's rules and state.
    const refused =
      incidentRefusal(store, { task: record.uid, submitter: record.spec.submitter, nonce: nonceOf(record) }) ??
      (await this.#refusalOrRequest(record)) ??
      (await this.#options.sources?.refusal()) ??
      (await versionRefusal(record.plan!, this.#options.masters)) ??
      rowsRefusal(record, store.vault, taskPolicy(record, this.#options)!, manifest.segments !== undefined) ??
      (await cachedRollbackRefusal(this.#options));
    if (refused) return { kind: 'refused', ...refused };
    const missing = await missingRecordsRefusal(record.plan!, this.#options);
    // A refusal would end a training that has begun. Without an answer, it waits for this Vault.
    if (missing && (record.spec.round?.number ?? 1) > 1) throw new AnswerPostponed(missing.code, missing.message);
    if (missing) return { kind: 'refused', ...missing };
    const use = ownLine(record, this.#options);
    if (!use) return { kind: 'refused', ...refusal('SpecInvalid', 'the record of the task is malformed') };
    const plan = record.plan!;
    const kept = await store.keptColumns(plan);
    if (typeof kept === 'string') return { kind: 'refused', ...refusal('FeaturesUnknown', kept) };
    // 2. Work out its limits, and what it reads.
    const replenished = localReplenishments(plan.usage, record.replenished ?? 0, this.#options.manifest);
    if (replenished > 0) await store.replenish(plan.usage, replenished);
    const policy = taskPolicy(record, this.#options)!;
    const limit = vaultBudgetLimit(plan, { ...this.#options, policy }, record.vaultPart);
    const percent = ruleFor(manifest, record.spec.submitter)?.budgetPercent;
    const study = this.#options.approvals?.totalFor(
      record.spec.submitter,
      questionOf(record.spec, store.vault),
      record.name,
    );
    if (study && 'code' in study) return { kind: 'refused', ...study };
    const reading = readingOf(plan, this.#options);
    const links = await linkFormOf(record, reading, this.#options);
    const request: ReserveRequest = {
      task: record.uid,
      submitter: record.spec.submitter,
      keyChanges: store.acceptedKeys.changes(manifest.keyChanges),
      nonce: nonceOf(record),
      domain: encodeReadSet(reading, kept, links?.steps),
      usage: plan.usage,
      ask: plan.microRho,
      limit,
      study,
      use,
      time: record.resumedAt ?? record.history[0]?.time ?? 0,
      ...(isPilot(genesis) && pilotTerms(genesis, manifest, policy, record.spec)),
      quotas: this.#options.manifest.quotas,
      ...(percent !== undefined && { share: (limit * BigInt(percent)) / 100n }),
      timeProblem: (records) => timeProblem(record, this.#options, policy, records, links?.sizes),
      ...(plan.join && { join: joinTermsOf(plan.join, store.vault) }),
    };
    // 3. Reserve, and turn the store's outcome into an answer.
    const lacking = await unsuppliedFor(record, use.reads ?? [], this.#options);
    const reserved = await store.reserve(request).catch(refuseIfFull);
    if (reserved.ok) {
      const { reservation } = reserved;
      if (reservation.state !== 'reserved') return undefined;
      return {
        kind: 'reserved',
        microRho: reservation.ask,
        snapshotCommitment: reservation.firstSnapshot,
        consentCommitment: reservation.firstConsent,
        ...lacking,
      };
    }
    if ('message' in reserved) return { kind: 'refused', ...refusal(reserved.code, reserved.message) };
    if (reserved.code === 'TaskChanged') {
      const shown = { computation: computationDigest(record) };
      return { kind: 'refused', ...(await refuseChanged(record.uid, shown, this.#options)) };
    }
    const message =
      reserved.code === 'NonceReused'
        ? 'the authorization’s nonce was used for another task: sign this task with a new one'
        : `the task takes ${percentText(plan.microRho, limit)} of this Vault's budget for ${plan.usage}, and ${percentText(reserved.left > 0n ? reserved.left : 0n, limit)} is left: ask for a smaller epsilon, or wait: budgets ${replenishmentText(record.epoch, policy)}`;
    return { kind: 'refused', code: reserved.code, message };
  }

  /** A task that lacks nothing but approval leaves a request for the owners (ADR 0119). */
  async #refusalOrRequest(record: TaskRecord): Promise<Refusal | undefined> {
    const { genesis, manifest, approvals, signatureClock } = this.#options;
    const expired = signatureClock && signatureAgeRefusal(record, genesis, signatureClock());
    const refused = expired ?? taskRefusal(record, this.#options);
    if (refused === MANIFEST_PENDING) throw new AnswerPostponed(refused.code, refused.message);
    const rule = ruleFor(manifest, record.spec.submitter);
    const policy = taskPolicy(record, this.#options);
    if (refused !== NOT_APPROVED || !approvals || !rule || !policy || !record.plan) return refused;
    return approvals.ask(newRequest(record, record.plan, policy, this.#options), rule);
  }

  async #watch(signal: AbortSignal): Promise<void> {
    for await (const leaf of this.#options.masters.watchTasks({ signal })) {
      try {
        const record = taskOfLeaf(leaf);
        if (leaf.key === `task/${record.uid}`) this.#enqueue(record);
      } catch (error) {
        // Masters who could end the process could undo every import of revocations.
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
      await sleep(this.#options.sweepMs ?? 15_000, signal);
    }
  }
  /** Masters can stall the sweep, so expiry has a loop of its own. */
  async #expiryLoop(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#tryLogged('expiry', () => endExpiredTasks(this.#options));
      await sleep(this.#options.sweepMs ?? 15_000, signal);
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
        await sleep(500 + Math.random() * 500, signal);
        if (!this.#pending.has(uid)) this.#enqueue(record);
      }
    }
  }
  async #waitForWork(signal: AbortSignal): Promise<void> {
    const waiting = this.#wake.promise;
    await Promise.race([waiting, sleep(1000, signal)]);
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
      this.#options.log.warn(
        { vault: this.#options.store.vault, what, code: errorCode(error) },
        'not done; trying again',
      );
      return false;
    }
  }
}
