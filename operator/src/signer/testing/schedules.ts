/** Daily schedules in a budget period of ten days. It is noon of day 0, so a new one has ten runs to pay. */
import { DAY_MS } from '@scs/protocol/core';
import type { Budget, QuestionRecord, Step } from '../records.ts';
import type { Claim, Holding } from '../schedule/claims.ts';
import type { Pool, Share } from '../schedule/pools.ts';
import type { Allocation } from '../schedule/shares.ts';
import { timetableOf } from '../schedule/timetable.ts';

export const day = (number: number): number => Date.UTC(2030, 0, 1) + number * DAY_MS;
export const NOON = day(0.5);
const DAILY = '0 0 * * *';
export const timesOf = (schedule: string): string => timetableOf({ schedule })!.key;

export const aBudget = (more: Partial<Budget> = {}): Budget => ({
  usage: 'analytics',
  whole: 1000,
  left: 1000,
  leastCharge: 0,
  renewsAtMs: day(10),
  ...more,
});

/** The rest of the budget arrives on day 5. */
export const inTwoParts = (left: number): Partial<Budget> => ({
  left,
  instalments: [{ atMs: day(5), microRho: 1000 - left }],
});

/** A scheduled step that has answered on day 0. */
export const aStep = (more: Partial<Step> = {}): Step => ({
  name: 'step',
  answers: true,
  signature: '',
  chargedBefore: '0',
  warnings: [],
  maxFee: '1',
  epsilon: '0.1',
  microRho: 10,
  signedAtMs: day(0),
  budget: aBudget(),
  isScheduled: true,
  ...more,
});

export const failed = (isFree: boolean): Partial<Step> => ({
  failure: { reason: 'Failed', message: '', isFree, isPassing: true, mayPass: true, atMs: 0 },
});

export const aRecord = (id: string, more: Partial<QuestionRecord> = {}): QuestionRecord => ({
  version: 1,
  id,
  namespace: 'roastery',
  name: id,
  taskUid: id,
  generation: 1,
  schedule: DAILY,
  steps: [],
  ...more,
});

export const upTo = (microRho: number): Share['demand'] => ({ microRho, isNamed: false, whole: 1000 });
export const named = (microRho: number): Share['demand'] => ({ microRho, isNamed: true, whole: 1000 });

export const aShare = (perRun: number, more: Partial<Share> = {}): Share => ({
  demand: upTo(100),
  times: timesOf(DAILY),
  perRun,
  ...more,
});

/** Its limit for a run is that of an epsilon of 1. */
export const aPool = (shares: Pool['shares'], more: Partial<Pool> = {}): Pool => ({
  untilMs: day(10),
  base: 1000,
  percent: 50,
  mostPerRun: 500_000,
  shares,
  ...more,
});

/** Its run of day 0 is due. */
export const aHolding = (id: string, share: Share, more: Partial<Claim> = {}): Holding => ({
  claim: {
    record: aRecord(id),
    timetable: timetableOf({ schedule: DAILY })!,
    owedSinceMs: day(0),
    paid: 0,
    afterMs: NOON,
    ...more,
  },
  share,
});

export const anAllocation = (
  holdings: readonly Holding[],
  budget: Partial<Budget> = {},
  { allowance = 500, percent = 50 } = {},
): Allocation => ({
  pool: aPool(Object.fromEntries(holdings.map(({ claim, share }) => [claim.record.id, share])), { percent }),
  holdings,
  holds: [],
  unspent: aBudget(budget).left,
  budget: aBudget(budget),
  allowance,
  isOverdrawn: false,
});
