/**
 * Answers held tasks (rule C5; docs/design/governance.md, "Waiting for approval"). The masters hold a task back while
 * its Vaults say whether they would run it. The answer is `willing`, `refused`, or `waiting` while the owners decide on
 * the task's statement.
 *
 * Only the request for approval is stored. The tasks stay in memory, because the masters' stream of
 * tasks repeats all held tasks whenever the Vault connects.
 */
import { ruleFor } from '@scs/protocol/resources';
import { APPROVAL_EXPIRED, questionOf } from '@scs/protocol/rules';
import { awaitsOwners, isHeld, type TaskRecord } from '@scs/protocol/task';
import { errorCode, type Logger } from '@scs/runtime';
import { partOf } from '../masters/duty.ts';
import type { Refusal } from '../refusal.ts';
import { cachedRollbackRefusal } from '../masters/rollback-check.ts';
import { sendAnswer, type UnsignedAnswer, type StatementSender } from '../masters/statements.ts';
import { heldTaskRefusal, ownResolution, taskPolicy, type TaskCheckContext } from './task-checks.ts';
import { NOT_APPROVED } from './approvals.ts';
import { newRequest } from './new-request.ts';

type HeldTasksContext = TaskCheckContext & StatementSender & { readonly log: Logger };

/**
 * The limit for one submitter, since waiting is free. Further tasks are refused, but their requests
 * stay.
 */
export const MAX_WAITING_TASKS = 32;

export class HeldTasks {
  readonly #context: HeldTasksContext;
  readonly #waiting = new Map<string, TaskRecord>();

  constructor(context: HeldTasksContext) {
    this.#context = context;
  }

  /** Takes a task's latest record. Throws MastersUnavailable and StoreError. */
  async follow(record: TaskRecord): Promise<void> {
    const { store } = this.#context;
    const part = partOf(record, store.vault);
    if (!isHeld(record) || part?.state !== 'asked') {
      this.#waiting.delete(record.uid);
      return;
    }
    this.#waiting.set(record.uid, record);
    // The owner's latest manifest may not be in force yet, so leave the answer to a later `review`.
    if (this.#context.enforcement?.refusal) return;

    const hasWaited = awaitsOwners(part);
    const answer = await this.#answerTo(record, hasWaited);
    // The masters know already that the task waits.
    if (answer.kind === 'waiting' && hasWaited) return;
    if (answer.kind !== 'waiting') this.#waiting.delete(record.uid);
    await this.#send(record.uid, answer);
  }

  /**
   * Sends an answer, and only logs a failure. The task may have moved on without this Vault's
   * knowledge, so a final answer is sent again only if the stream brings the task again.
   */
  async #send(task: string, answer: UnsignedAnswer): Promise<void> {
    const reply = await sendAnswer(this.#context, task, answer).catch((error: unknown) => ({
      ok: false as const,
      code: errorCode(error),
    }));
    const failure = reply.ok ? {} : { code: reply.code };
    this.#context.log.info({ task, answer: answer.kind, ...failure }, 'answered a held task');
  }

  /** Acts on decisions, on requests that have expired, and on removed rules. Throws as `follow`. */
  async review(): Promise<void> {
    for (const record of this.#waiting.values()) await this.follow(record);
  }

  async #answerTo(record: TaskRecord, hasWaited: boolean): Promise<UnsignedAnswer> {
    const { approvals, store } = this.#context;
    const { submitter } = record.spec;
    const refused = (await cachedRollbackRefusal(this.#context)) ?? (await this.#checkAndAskOwners(record, hasWaited));
    if (!refused) return { kind: 'willing' };
    const mayWait = refused.code === 'ApprovalPending' && (hasWaited || this.#hasRoomToWait(record));
    const until = mayWait ? approvals?.deadlineOf(submitter, questionOf(record.spec, store.vault)) : undefined;
    return until === undefined ? { kind: 'refused', ...refused } : { kind: 'waiting', until };
  }

  #hasRoomToWait(record: TaskRecord): boolean {
    const submitterQueue = [...this.#waiting.values()].filter(({ spec }) => spec.submitter === record.spec.submitter);
    return submitterQueue.indexOf(record) < MAX_WAITING_TASKS;
  }

  /** Checks the task. If it lacks only an approval and has not waited yet, the owners are asked. */
  async #checkAndAskOwners(record: TaskRecord, hasWaited: boolean): Promise<Refusal | undefined> {
    const { approvals, manifest } = this.#context;
    const resolution = ownResolution(record, this.#context);
    const policy = taskPolicy(record, this.#context);
    // If the Vault can't derive the plan or the policy, it answers `willing`. The full checks after
    // the hold will name the problem.
    if (!resolution?.ok || !policy) return undefined;
    const { plan } = resolution.value;
    const refused = heldTaskRefusal(record, plan, this.#context);
    const rule = ruleFor(manifest, record.spec.submitter);
    if (refused !== NOT_APPROVED || !approvals || !rule) return refused;
    return hasWaited ? APPROVAL_EXPIRED : approvals.ask(newRequest(record, plan, policy, this.#context), rule);
  }
}
