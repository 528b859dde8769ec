/** Keeps a schedule's share current between its runs, and words it for the status. */
import type { TaskStatus } from '@scs/protocol/resources';
import { errorCode } from '@scs/runtime';
import { rfc3339 } from '../../kube/conditions.ts';
import { sameJson } from '../../kube/same-json.ts';
import type { AppliedTask } from '../applied-task.ts';
import type { Outlook, SignerContext } from '../context.ts';
import type { RunQuote } from '../masters/next-step.ts';
import { checkClock } from '../policy.ts';
import type { QuestionRecord } from '../records.ts';
import { holdsOf } from '../spending/holds.ts';
import { shareText } from '../spending/limits.ts';
import { NotItsTurn } from '../spending/turns.ts';
import { rivalsOf, shortfallMs } from './claims.ts';
import { quotedFrom, quoteNewcomers } from './newcomers.ts';
import { shareWarning } from './refusals.ts';
import { allocate, type Allocation } from './shares.ts';

/** A review plans the question, to learn what the plugin has spent. */
const REVIEW_MS = 1_800_000;

export const allocationFor = async (
  context: SignerContext,
  task: AppliedTask,
  record: QuestionRecord,
  quote: RunQuote,
): Promise<Allocation> => {
  const { usage } = quote.budget;
  const newcomers = await quoteNewcomers(context, task);
  const records = await context.records.all();
  // A new run replaces an unfinished one, and must not pass for it.
  const current = records.map((other) => (other.id === record.id ? record : other));
  return allocate({
    records,
    stored: (await context.pools.all())[usage],
    quoted: quotedFrom(task, record, quote),
    newcomers: newcomers.filter(({ budget }) => budget.usage === usage),
    holds: holdsOf(current, context.tasks(), context.clock.now()).filter((hold) => hold.usage === usage),
    limits: context.config.limits,
    nowMs: context.clock.now(),
  });
};

/** Stores changed shares. The caller has the turn to sign. */
export const storeAllocation = async (context: SignerContext, { pool, budget }: Allocation): Promise<void> => {
  const stored = (await context.pools.all())[budget.usage];
  if (sameJson(stored, pool) || (!stored && Object.keys(pool.shares).length === 0)) return;
  await checkClock(context);
  await context.pools.save(budget.usage, pool);
};

export const outlookOf = ({ pool, holdings, budget }: Allocation, record: QuestionRecord, nowMs: number): Outlook => {
  const share = pool.shares[record.id]!;
  const atMs = shortfallMs(rivalsOf(holdings, share), budget, pool.untilMs, nowMs) ?? Infinity;
  return {
    atMs: nowMs,
    generation: record.generation,
    untilMs: Math.min(nowMs + REVIEW_MS, pool.untilMs),
    shortfall: atMs < (share.endsAtMs ?? Infinity) ? { atMs, isAhead: share.isAhead } : undefined,
  };
};

const review = async (context: SignerContext, task: AppliedTask, record: QuestionRecord): Promise<void> => {
  const { masters, outlooks, clock } = context;
  // A failed review is not repeated at each poll.
  outlooks.set(record.id, { atMs: clock.now(), generation: record.generation, untilMs: clock.now() + REVIEW_MS });
  const allocation = await allocationFor(
    context,
    task,
    record,
    await masters.quote(task, { ...record, steps: [], maxMicroRho: undefined }),
  );
  await storeAllocation(context, allocation);
  outlooks.set(record.id, outlookOf(allocation, record, clock.now()));
};

/** A schedule gets its share with its first signature, so that one which can't run lowers no other. */
export const shareStatus = async (
  context: SignerContext,
  task: AppliedTask,
  record: QuestionRecord,
  isRefused: boolean,
): Promise<TaskStatus['share']> => {
  const { outlooks, pools, turns, clock, logger } = context;
  if (record.steps.length === 0) return undefined;
  const last = outlooks.get(record.id);
  const isRecent =
    last && last.generation === record.generation && last.atMs <= clock.now() && clock.now() < last.untilMs;
  if (!isRecent)
    await turns
      .run(record.name, () => review(context, task, record))
      .catch((error: unknown) => {
        if (error instanceof NotItsTurn) return;
        logger.info({ task: record.name, code: errorCode(error) }, 'a share was not reviewed');
      });
  const pool = Object.values(await pools.all()).find(
    ({ shares, untilMs }) => record.id in shares && clock.now() < untilMs,
  );
  if (!pool) return undefined;
  const share = pool.shares[record.id]!;
  // The reason of a run that waits for its share says more than a forecast.
  const shown = isRefused ? { ...share, endsAtMs: undefined } : share;
  return {
    perRun: shareText(share.perRun, share.demand.whole),
    renewsAt: rfc3339(pool.untilMs),
    endsAt: share.endsAtMs === undefined ? undefined : rfc3339(share.endsAtMs),
    warning: shareWarning(task, pool, shown, isRefused ? undefined : outlooks.get(record.id)?.shortfall),
  };
};
