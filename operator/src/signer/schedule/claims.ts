/** The runs that the applied schedules still have to pay, and the budget that is held back for them. */
import type { Budget, QuestionRecord, Step } from '../records.ts';
import { microRhoOf, paidSteps } from '../spending/ledger.ts';
import { isStale } from '../steps.ts';
import type { Share } from './pools.ts';
import { nextRunOf, timetableOf, type Timetable } from './timetable.ts';

export interface Claim {
  readonly record: QuestionRecord;
  readonly timetable: Timetable;
  /** Is set if a run is due or unfinished. */
  readonly owedSinceMs: number | undefined;
  /** The micro-rho that an unfinished run has paid already. */
  readonly paid: number;
  /** All further runs are at the timetable's times after this. */
  readonly afterMs: number;
}

export interface Holding {
  readonly claim: Claim;
  readonly share: Share;
}

export const sumOf = (amounts: readonly number[]): number => amounts.reduce((sum, amount) => sum + amount, 0);

/** Whether a run may sign a further step before the one that is due. Both then need their share. */
const goesOn = ({ id }: QuestionRecord, last: Step, quoted: QuestionRecord, nowMs: number): boolean => {
  const isSuperseded = quoted.id === id && quoted.steps.length === 0;
  return !isSuperseded && !last.answers && !last.failure && !isStale(last, nowMs);
};

const claimOf = (record: QuestionRecord, timetable: Timetable, quoted: QuestionRecord, nowMs: number): Claim => {
  const nextRunMs = nextRunOf(record, nowMs)!;
  const last = record.steps.at(-1);
  if (!last || (nextRunMs <= nowMs && !goesOn(record, last, quoted, nowMs)))
    return { record, timetable, owedSinceMs: last ? nextRunMs : 0, paid: 0, afterMs: nowMs };
  const isUnfinished = last.failure?.isFree ?? !last.answers;
  const ofThisPeriod = paidSteps(record).filter(({ budget }) => budget && budget.renewsAtMs > nowMs);
  return {
    record,
    timetable,
    owedSinceMs: isUnfinished ? record.steps[0]!.signedAtMs : undefined,
    paid: isUnfinished ? microRhoOf(ofThisPeriod) : 0,
    afterMs: nextRunMs - 1,
  };
};

/**
 * Only a Task's present spec runs on a schedule. Until that is quoted, the last spec that ran keeps its claim, so that
 * a slip in an edit leaves the share to no waiting question. `specs` begin with the newest.
 */
const claimantAmong = (specs: readonly QuestionRecord[], quoted: QuestionRecord): QuestionRecord => {
  const present = specs[0]!;
  if (present.schedule === undefined || present.id === quoted.id) return present;
  const lastRun = specs.find(({ steps }) => steps.length > 0);
  return lastRun?.schedule === undefined ? present : lastRun;
};

/** The Tasks of a namespace that the signer has left never run, and claim nothing. */
export const claimsOf = (records: readonly QuestionRecord[], quoted: QuestionRecord, nowMs: number): Claim[] => {
  const applied = records.filter(({ taskUid, namespace }) => taskUid !== undefined && namespace === quoted.namespace);
  const byTask = Map.groupBy(
    applied.toSorted((a, b) => a.generation - b.generation),
    ({ taskUid }) => taskUid,
  );
  return [...byTask.values()].flatMap((oldestFirst) => {
    const record = claimantAmong(oldestFirst.toReversed(), quoted);
    const timetable = record.isAuthorUnknown ? undefined : timetableOf(record);
    return timetable ? [claimOf(record, timetable, quoted, nowMs)] : [];
  });
};

export const runsBefore = ({ timetable, owedSinceMs = Infinity, afterMs }: Claim, timeMs: number): number =>
  (owedSinceMs < timeMs ? 1 : 0) + (afterMs < timeMs ? timetable.count(afterMs, timeMs) : 0);

/** The micro-rho that the shares' runs before this time will still take. */
export const heldBefore = (holdings: readonly Holding[], timeMs: number): number =>
  sumOf(
    holdings.map(({ claim, share: { perRun, endsAtMs = Infinity } }) =>
      Math.max(0, perRun * runsBefore(claim, Math.min(timeMs, endsAtMs)) - Math.min(perRun, claim.paid)),
    ),
  );

/** The shares that are paid before this one, or beside it. */
export const rivalsOf = (holdings: readonly Holding[], { isAhead }: Share): readonly Holding[] =>
  isAhead ? holdings : holdings.filter(({ share }) => !share.isAhead);

/** The times until which the budget must last, each with the instalments that arrive before it. */
export const stretchesOf = ({ instalments = [] }: Budget, untilMs: number): { endMs: number; arrived: number }[] =>
  [...instalments.map(({ atMs }) => atMs), untilMs].map((endMs) => ({
    endMs,
    arrived: sumOf(instalments.filter(({ atMs }) => atMs < endMs).map(({ microRho }) => microRho)),
  }));

/** The part of the present budget that the shares need, beside the instalments to come. */
export const heldNow = (holdings: readonly Holding[], budget: Budget, untilMs: number): number =>
  Math.max(...stretchesOf(budget, untilMs).map(({ endMs, arrived }) => heldBefore(holdings, endMs) - arrived));

const MINUTE_MS = 60_000;

/** The time of the first run that is too many. `isTooMuch` judges all runs before a time, and holds at `untilMs`. */
export const firstExcessMs = (isTooMuch: (timeMs: number) => boolean, nowMs: number, untilMs: number): number => {
  let [low, high] = [Math.floor(nowMs / MINUTE_MS), Math.ceil(untilMs / MINUTE_MS)];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (isTooMuch(middle * MINUTE_MS)) high = middle;
    else low = middle;
  }
  return low * MINUTE_MS;
};

/** Foretells when the budget will not cover a run that has a share. */
export const shortfallMs = (
  holdings: readonly Holding[],
  budget: Budget,
  untilMs: number,
  nowMs: number,
): number | undefined => {
  const left = budget.left + (budget.awaited ?? 0);
  const short = stretchesOf(budget, untilMs).find(({ endMs, arrived }) => heldBefore(holdings, endMs) > left + arrived);
  return short && firstExcessMs((timeMs) => heldBefore(holdings, timeMs) > left + short.arrived, nowMs, short.endMs);
};
