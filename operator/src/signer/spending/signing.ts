/** Signs a question's next step within the limits, and records it. Nothing else spends. */
import { ScsError } from '@scs/client/core';
import { remembered, rhoOfEpsilon } from '@scs/protocol/core';
import { costOf, namesBudget, type AppliedTask } from '../applied-task.ts';
import type { SignerContext } from '../context.ts';
import { formerTasksOf } from '../masters/former.ts';
import type { RunQuote } from '../masters/next-step.ts';
import { checkClock, probePolicy } from '../policy.ts';
import type { QuestionRecord } from '../records.ts';
import { claimsOf } from '../schedule/claims.ts';
import { availableTo, heldBackRefusal, noiseRefusal, scheduleRefusal } from '../schedule/refusals.ts';
import { allocationFor, outlookOf, storeAllocation } from '../schedule/review.ts';
import type { Allocation } from '../schedule/shares.ts';
import { holdRefusal, holdsOf } from './holds.ts';
import { isOfLastDay, microRhoOf, spendingOfRun, spendingsOf } from './ledger.ts';
import { limitRefusal, quarterRefusal, shareOfBudget, shareText, type Charge } from './limits.ts';

/** A default budget is lowered this far below its share at most. With less, the run waits. */
const LEAST_OF_SHARE = 0.95;
const LOWERINGS = 4;

/** The terms of a run's next step. */
interface Terms {
  readonly maxMicroRho: number | undefined;
  /** Is set if schedules or begun runs have a claim on the budget. */
  readonly allocation?: Allocation | undefined;
}

/** Returns a default budget whose quote is within `most`. Each step may be rounded up to the least charge. */
const loweredTo = async (
  most: number,
  quote: RunQuote,
  quoteAt: (maxMicroRho: number) => Promise<RunQuote>,
): Promise<number | undefined> => {
  if (quote.microRho <= most) return undefined;
  const least = Math.max(1, quote.budget.leastCharge);
  let limit = Math.max(least, Math.floor(most));
  for (let round = 0; round < LOWERINGS && limit > least; round++) {
    const excess = (await quoteAt(limit)).microRho - most;
    if (excess <= 0) break;
    // The steps that are rounded up give nothing back.
    limit = Math.max(least, limit - Math.ceil(excess * (1.25 + round)));
  }
  return limit;
};

/** A retry is not signed while the masters show that it would fail again. */
const lastingCause = ({ obstacle, budget }: RunQuote, microRho: number): ScsError | undefined => {
  if (obstacle || microRho <= budget.left) return obstacle;
  return new ScsError(
    'BudgetExhausted',
    `This takes ${shareOfBudget(microRho, budget)}, and ${shareText(budget.left, budget.whole)} is left. The signer asks once budget comes back.`,
  );
};

/** The least that the rest of a run takes. `most` limits a default budget. */
const leastOfRest = (
  task: AppliedTask,
  record: QuestionRecord,
  { microRho, budget }: RunQuote,
  most: number,
): number => {
  const begun = spendingOfRun(record);
  if (begun) return Math.max(budget.leastCharge, begun.microRho - microRhoOf(record.steps));
  if (namesBudget(task)) return microRho;
  const lowered = Math.max(budget.leastCharge, Math.min(microRho, most));
  if (record.schedule === undefined) return lowered;
  return Math.max(LEAST_OF_SHARE * lowered, Math.min(lowered, 2 * budget.leastCharge));
};

/** Says why the run must wait, if its rest takes `microRho`. */
const waitOf = (task: AppliedTask, id: string, microRho: number, allocation: Allocation): ScsError | undefined => {
  const { holds, budget, pool } = allocation;
  const own = holds.filter(({ record }) => record.id === id);
  const isCovered = microRho <= allocation.unspent && !(pool.shares[id] && allocation.isOverdrawn);
  if (own.length > 0 && isCovered) return undefined;
  if (pool.shares[id]) return scheduleRefusal(task, id, microRho, allocation);
  const others = holds.filter((hold) => !own.includes(hold));
  return heldBackRefusal(task, microRho, allocation) ?? holdRefusal(microRho, others, budget);
};

/** Lowers a default budget to the limit for a Task, and to a schedule's share. Throws ScsError if the run must wait. */
const termsOf = async (context: SignerContext, task: AppliedTask, record: QuestionRecord): Promise<Terms> => {
  const { masters, records, outlooks, config, clock } = context;
  const { id, steps, failingSinceMs } = record;
  const all = await records.all();
  const hasRivals =
    claimsOf(all, record, clock.now()).length > 0 ||
    (steps.length === 0 && holdsOf(all, context.tasks(), clock.now()).length > 0);
  const mayLower = steps.length === 0 && !namesBudget(task);
  const begunWith = steps.length > 0 ? record.maxMicroRho : undefined;
  if (!hasRivals && !mayLower && failingSinceMs === undefined) return { maxMicroRho: begunWith };

  const quoteAt = remembered((maxMicroRho: number | undefined) =>
    masters.quote(task, { ...record, steps: [], maxMicroRho }),
  );
  const quote = await quoteAt(undefined);
  const allocation = hasRivals ? await allocationFor(context, task, record, quote) : undefined;
  const share = allocation?.pool.shares[id];
  const limit = share?.perRun ?? Number(rhoOfEpsilon(config.limits.epsilonPerTask));
  const least = leastOfRest(task, record, quote, limit);
  if (share) outlooks.set(id, outlookOf(allocation, record, clock.now()));
  const refusal = allocation && waitOf(task, id, least, allocation);
  // A refused schedule that has never run takes no room from others.
  if (refusal && share && record.attempt !== undefined) await storeAllocation(context, allocation);
  if (refusal) throw refusal;

  const most = share ? Math.min(limit, availableTo(share, allocation)) : limit;
  const maxMicroRho = mayLower ? await loweredTo(most, quote, quoteAt) : begunWith;
  const isLoweredToShare = share && mayLower && maxMicroRho !== undefined;
  if (isLoweredToShare && (await quoteAt(maxMicroRho)).isAllNoise) throw noiseRefusal(maxMicroRho, allocation);
  // A lowered budget has a lower price, which `maxFee` may cover.
  const cause =
    failingSinceMs !== undefined && lastingCause(maxMicroRho === undefined ? quote : await quoteAt(maxMicroRho), least);
  if (cause) throw cause;
  return { maxMicroRho, allocation };
};

/** `asked` has the steps that the new one follows. Throws ScsError, and then nothing is signed. */
const signInTurn = async (
  context: SignerContext,
  task: AppliedTask,
  asked: QuestionRecord,
  before: QuestionRecord,
): Promise<QuestionRecord> => {
  const { masters, records, waiting, clock, config, logger } = context;
  // An edit of `maxFee` counts from here on. It frees no part of the day's limit that a signature has taken.
  const record = { ...asked, ...costOf(task) };
  const { id, steps, ledger = [], maxFee = '0', epsilon = '0' } = record;
  const isScheduled = record.schedule !== undefined;
  const others = [...(await records.all()).filter((other) => other.id !== id).flatMap(spendingsOf), ...ledger];
  // A run that has begun counts with its whole quote already.
  const hasBegun = steps.some((step) => isOfLastDay(step, clock.now()));
  const dailyRefusal = (run: Charge): ScsError | undefined =>
    limitRefusal(run, others, config.limits, clock.now()) ??
    (hasBegun || isScheduled ? undefined : quarterRefusal(run, others, config.limits, clock.now()));

  const version = `${id} ${record.taskUid} ${record.generation}`;
  const knownRefusal = dailyRefusal(waiting.get(version) ?? { maxFee, epsilon, microRho: 0 });
  if (knownRefusal) throw knownRefusal;
  waiting.delete(version);
  await probePolicy(context);
  await checkClock(context);

  const { maxMicroRho, allocation } = await termsOf(context, task, record);
  const signed = await masters.sign(task, { ...record, maxMicroRho }, formerTasksOf(record, await records.all()));
  // Without a calendar the renewal has no date, so a run counts until its share ends.
  const ofPool = allocation && {
    renewsAtMs: allocation.pool.untilMs,
    awaited: allocation.budget.awaited,
    poolBase: allocation.pool.base,
  };
  const budget = signed.budget && { ...signed.budget, ...ofPool };
  const step = { ...signed, budget, isScheduled };
  const next = { ...record, maxMicroRho, steps: [...steps.filter(({ name }) => name !== step.name), step] };
  const run = spendingOfRun(next)!;
  const refusal = dailyRefusal(run);
  if (refusal?.code === 'DailyLimitReached') waiting.set(version, run);
  if (refusal) throw refusal;
  if (allocation) await storeAllocation(context, allocation);
  const saved = await records.save(next, before);
  logger.info({ task: record.name, signed: step.name, maxFee: step.maxFee, epsilon: step.epsilon }, 'signed a Task');
  return saved;
};

/** Throws NotItsTurn while another Task signs. */
export const signStep: typeof signInTurn = (context, task, ...rest) =>
  context.turns.run(task.metadata.name, () => signInTurn(context, task, ...rest));
