/** Fake masters that keep a policy's odometer, and have outages. A Task ends at once, unless `firstStatus` is changed. */
import { ScsError } from '@scs/client/core';
import { DAY_MS } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import type { Clock } from '@scs/runtime';
import { Delay, type AppliedTask } from '../applied-task.ts';
import { budgetUnder, withAwaited } from '../masters/budget.ts';
import type { VerifiedAnswer } from '../masters/masters.ts';
import type { RunQuote } from '../masters/next-step.ts';
import type { Budget, QuestionRecord, Step } from '../records.ts';
import { aSignedTask, COMPLETED, FakeMasters, OUTAGE, RUNNING } from './fake-masters.ts';

/** Budgets come back with the end of an epoch, which is this long after midnight. */
const RENEWAL_LAG_MS = (14 * DAY_MS) / 24;

const FAILURES = {
  vault: OUTAGE,
  escrow: { ...OUTAGE, reason: 'EscrowInsufficient', message: 'The escrow is empty.', isPassing: false },
  budget: { ...OUTAGE, reason: 'BudgetExhausted', message: 'Nothing is left.', isPassing: false },
};

export class CalendarMasters extends FakeMasters {
  /** A Vault's absence shows once it has missed a Task. An empty escrow never shows. */
  outage: 'vault' | 'escrow' | undefined;
  /** The next result for each of these questions' names can never be printed. */
  readonly unprintable = new Set<string>();
  /** The statements of these questions never end, in their planning or in their printing. */
  readonly endless = new Map<string, 'planning' | 'printing'>();
  readonly whole: number;
  readonly #computed = new Set<string>();
  readonly #spoilt = new Set<string>();
  readonly #spent = new Map<number, number>();
  readonly #policy: Policy;
  readonly #clock: Clock;

  constructor(clock: Clock, policy: Policy) {
    super(clock);
    this.#clock = clock;
    this.#policy = policy;
    this.firstStatus = COMPLETED;
    const { subjectLimitMicroRho, actorShareBasisPoints } = policy.privacy;
    this.whole = Math.floor((Number(subjectLimitMicroRho.analytics) * actorShareBasisPoints) / 10_000);
  }

  periodAt(timeMs: number): number {
    const date = new Date(timeMs);
    const quarter = this.#policy.privacy.yearlyLimit!.schedule ? 0 : Math.floor(date.getUTCMonth() / 3);
    return 4 * date.getUTCFullYear() + quarter;
  }

  spend(microRho: number): void {
    const period = this.periodAt(this.#clock.now() - RENEWAL_LAG_MS);
    this.#spent.set(period, (this.#spent.get(period) ?? 0) + microRho);
  }

  endOutage(): void {
    this.outage = undefined;
    this.obstacle = undefined;
  }

  /** Ends the Tasks that run, and says whether there were any. */
  completeRunning(): boolean {
    const running = [...this.tasks].filter(([, { status }]) => status?.state === RUNNING.state);
    for (const [name] of running) this.tasks.set(name, aSignedTask(name, COMPLETED));
    return running.length > 0;
  }

  /** As in `Threads`, the first call only learns that the statement is slow. */
  #compute(name: string, stage: 'planning' | 'printing'): void {
    if (this.endless.get(name) !== stage) return;
    if (this.#computed.has(name)) throw new ScsError('ComputeLimitExceeded', 'The statement does not end.');
    this.#computed.add(name);
    throw new Delay('Computing', 'The statement takes long.');
  }

  override budget(): Budget {
    const epochMs = this.#clock.now() - RENEWAL_LAG_MS;
    const isByQuarters = this.#policy.privacy.yearlyLimit!.schedule === 'carryOver';
    const quarters = isByQuarters ? Math.floor(new Date(epochMs).getUTCMonth() / 3) + 1 : 4;
    const left = Math.floor((this.whole * quarters) / 4) - (this.#spent.get(this.periodAt(epochMs)) ?? 0);
    return budgetUnder(this.#policy, { usage: 'analytics', whole: this.whole, left }, this.#clock.now());
  }

  override async quote(task: AppliedTask, record: Partial<QuestionRecord>): Promise<RunQuote> {
    this.#compute(task.metadata.name, 'planning');
    const quote = await super.quote(task, record);
    const nowMs = this.#clock.now();
    const epochStartMs = nowMs - ((nowMs - RENEWAL_LAG_MS) % DAY_MS);
    return {
      ...quote,
      budget: await withAwaited(quote.budget, this.#policy, nowMs, async () => ({ number: 0, start: epochStartMs })),
    };
  }

  override async send(step: Step): Promise<string | undefined> {
    const cause = this.outage ?? (step.microRho > this.budget().left ? 'budget' : undefined);
    const uid = await super.send(step);
    if (cause) this.fail(FAILURES[cause], step.name);
    else this.spend(step.microRho);
    if (cause === 'vault') this.obstacle = new Delay('Retrying', 'birch is away.');
    if (!cause && step.answers && this.unprintable.delete(this.admitted.at(-1)!.task.metadata.name))
      this.#spoilt.add(step.name);
    return uid;
  }

  override async answer(step: Step): Promise<VerifiedAnswer> {
    if (this.#spoilt.has(step.name)) throw new ScsError('AnswerUnprintable', 'Only this run.');
    this.#compute(this.admitted.findLast((one) => one.step.name === step.name)!.task.metadata.name, 'printing');
    return super.answer(step);
  }
}
