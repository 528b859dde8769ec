/**
 * Fixes each schedule's share once for a budget period. Amounts are in micro-rho.
 *
 * 1. A new share takes the room that running ones leave.
 * 2. If that is too little to run on, all are divided evenly, and the running ones are lowered.
 * 3. Room that comes free goes to shares that end early, or were lowered for a schedule that is gone.
 */
import { rhoOfEpsilon } from '@scs/protocol/core';
import type { Budget, QuestionRecord } from '../records.ts';
import type { Hold } from '../spending/holds.ts';
import { leftAfterUnshown, microRhoOf, spendingOfRun, takenBySchedules } from '../spending/ledger.ts';
import type { Limits } from '../spending/limits.ts';
import { claimsOf, firstExcessMs, heldBefore, runsBefore, stretchesOf, sumOf } from './claims.ts';
import type { Claim, Holding } from './claims.ts';
import type { Demand, Pool, Share } from './pools.ts';
import { nearestTo, timetableByKey, type Timetable } from './timetable.ts';

export interface Quoted {
  readonly record: QuestionRecord;
  readonly demand: Demand;
  readonly budget: Budget;
}

export interface Situation {
  readonly records: readonly QuestionRecord[];
  /** The stored pool of the budget's usage. It may be of an earlier period. */
  readonly stored: Pool | undefined;
  /** The question that has just been quoted. */
  readonly quoted: Quoted;
  /** The new schedules that wait for their turn. `records` may still lack them. */
  readonly newcomers: readonly Quoted[];
  readonly holds: readonly Hold[];
  readonly limits: Limits;
  readonly nowMs: number;
}

export interface Allocation {
  readonly pool: Pool;
  readonly holdings: readonly Holding[];
  readonly holds: readonly Hold[];
  /** The budget that is left after the charges that the masters may not yet show. */
  readonly unspent: number;
  /** Its `left` is what the holds leave of that. */
  readonly budget: Budget;
  /** The part that all schedules may still take. */
  readonly allowance: number;
  /** The holds exceed the schedules' part, as when others took a stalled run's room before it went on. */
  readonly isOverdrawn: boolean;
}

interface Bid {
  readonly claim: Claim;
  readonly demand: Demand;
  /** Its share in this period, unless that must be fixed again. */
  readonly fixed: Share | undefined;
  readonly runs: number;
  readonly held: number;
  readonly wanted: number;
}

/** Stands in for a demand that no pool has. A run whose default was lowered would have taken more. */
const demandOfRun = (record: QuestionRecord, usage: string): Demand | undefined => {
  const { budget, isScheduled, microRho = 0 } = spendingOfRun(record) ?? {};
  if (!isScheduled || budget?.usage !== usage) return undefined;
  return { microRho: record.maxMicroRho === undefined ? microRho : budget.whole, whole: budget.whole };
};

const stillFits = ({ demand: old, times }: Share, { timetable }: Claim, demand: Demand): boolean =>
  timetableByKey(times)?.pace === timetable.pace &&
  old.whole === demand.whole &&
  old.isNamed === demand.isNamed &&
  (!demand.isNamed || old.microRho === demand.microRho);

/** A share pays the same runs after their hour is moved. A run that thus comes before the renewal waits for it. */
const withHourMoved = (share: Share, { timetable }: Claim, { untilMs }: Pool, nowMs: number): Share => {
  if (share.times === timetable.key) return share;
  const unpaidMs = share.endsAtMs ?? timetableByKey(share.times)!.next(untilMs - 1);
  const movedMs = unpaidMs > nowMs ? nearestTo(timetable, unpaidMs) : unpaidMs;
  return { ...share, times: timetable.key, endsAtMs: movedMs < untilMs ? movedMs : undefined };
};

/** A hold pays for the rest of a begun run, so its share need not. */
const unheldClaims = ({ records, quoted, newcomers, holds, nowMs }: Situation): Claim[] => {
  const byId = new Map([...records, ...newcomers.map(({ record }) => record)].map((record) => [record.id, record]));
  const isHeld = ({ record, owedSinceMs }: Claim): boolean =>
    holds.some((hold) => hold.record.id === record.id) && owedSinceMs === record.steps[0]!.signedAtMs;
  return claimsOf([...byId.values()], quoted.record, nowMs).map((claim) =>
    isHeld(claim) ? { ...claim, owedSinceMs: undefined, paid: 0 } : claim,
  );
};

const bidsOf = (situation: Situation, pool: Pool, mostPerRun: number): Bid[] => {
  const { stored, quoted, newcomers, limits, nowMs } = situation;
  const claims = unheldClaims(situation);
  const areLimitsLower = limits.scheduledPercent < pool.percent || mostPerRun < pool.mostPerRun;
  const areLimitsHigher = limits.scheduledPercent > pool.percent || mostPerRun > pool.mostPerRun;
  return claims.flatMap((claim): Bid[] => {
    const { id } = claim.record;
    const demand =
      [quoted, ...newcomers].find(({ record }) => record.id === id)?.demand ??
      stored?.shares[id]?.demand ??
      demandOfRun(claim.record, quoted.budget.usage);
    if (!demand) return [];
    const share = pool.shares[id];
    const fixed =
      share && !areLimitsLower && stillFits(share, claim, demand)
        ? withHourMoved(share, claim, pool, nowMs)
        : undefined;
    const runs = runsBefore(claim, pool.untilMs);
    const most = demand.isNamed ? demand.microRho : Math.min(demand.microRho, mostPerRun);
    if (!fixed) return [{ claim, demand, fixed, runs, held: 0, wanted: runs * most }];
    const { lowered, perRun } = fixed;
    const isRoomBack = lowered && !claims.some(({ record }) => record.name === lowered.forTask);
    const wantedPerRun = Math.max(perRun, areLimitsHigher ? most : isRoomBack ? lowered.from : 0);
    const held = heldBefore([{ claim, share: fixed }], pool.untilMs);
    const kept = isRoomBack || areLimitsHigher ? { ...fixed, lowered: undefined } : fixed;
    const wanted = Math.max(held, runs * wantedPerRun - Math.min(perRun, claim.paid));
    return [{ claim, demand, fixed: kept, runs, held, wanted }];
  });
};

/**
 * Gives equal parts, and passes on what one doesn't want. A named budget can't be spread thinner, so it gets all that it
 * wants if it runs already, or if that leaves the others half of an equal part.
 */
const divide = (room: number, bids: readonly Bid[], wantedBy: (bid: Bid) => number): Map<Bid, number> => {
  const amounts = new Map<Bid, number>();
  const modestFirst = bids.toSorted((a, b) => wantedBy(a) - wantedBy(b));
  const rest = (): number => Math.max(0, room - sumOf([...amounts.values()]));
  const named = modestFirst.filter(({ demand }) => demand.isNamed);
  for (const bid of named) if (bid.fixed && bid.fixed.endsAtMs === undefined) amounts.set(bid, wantedBy(bid));
  for (const bid of named.filter((one) => !amounts.has(one))) {
    const open = bids.length - amounts.size;
    if (wantedBy(bid) <= (rest() * (open + 1)) / (2 * open)) amounts.set(bid, wantedBy(bid));
  }
  for (const bid of modestFirst.filter((one) => !amounts.has(one))) {
    const equalPart = Math.floor(rest() / (bids.length - amounts.size));
    if (wantedBy(bid) <= equalPart) amounts.set(bid, wantedBy(bid));
  }
  // The remainder goes to nobody. In a small budget, it would make equal schedules' shares differ by percents.
  const unsatisfied = bids.filter((bid) => !amounts.has(bid));
  const equalPart = Math.floor(rest() / unsatisfied.length);
  for (const bid of unsatisfied) amounts.set(bid, equalPart);
  return amounts;
};

interface Division {
  /** For the rest of the period. */
  readonly amounts: ReadonlyMap<Bid, number>;
  /** The bid for which running ones are lowered. */
  readonly newcomer?: Bid;
}

const amountsOf = (room: number, bids: readonly Bid[]): Division => {
  const [running, added] = [bids.filter(({ fixed }) => fixed), bids.filter(({ fixed }) => !fixed)];
  const free = room - sumOf(running.map(({ held }) => held));
  const ofFree = divide(free, added, ({ wanted }) => wanted);
  const even = divide(room, bids, ({ fixed, held, wanted }) => (fixed ? held : wanted));
  const newcomer = added.find((bid) => {
    const wouldLast = bid.demand.isNamed && even.get(bid) === bid.wanted;
    return ofFree.get(bid)! < (wouldLast ? bid.wanted : even.get(bid)! / 2);
  });
  if (newcomer) return { amounts: even, newcomer };
  const growing = running.filter(({ held, wanted }) => wanted > held);
  const more = divide(free - sumOf([...ofFree.values()]), growing, ({ held, wanted }) => wanted - held);
  return { amounts: new Map(bids.map((bid) => [bid, ofFree.get(bid) ?? bid.held + (more.get(bid) ?? 0)])) };
};

/**
 * A run of two Tasks can't take less than two least charges, and a share that grows takes no less than before. It ends
 * early instead.
 */
const spread = (bid: Bid, amount: number, { budget, pool }: Allocation, nowMs: number): Share => {
  const { claim, demand, fixed, runs, held } = bid;
  const most = demand.isNamed ? demand.microRho : Math.min(demand.microRho, pool.mostPerRun);
  const kept = fixed && amount > held + Math.min(fixed.perRun, claim.paid) ? fixed.perRun : 0;
  const least = demand.isNamed ? most : Math.min(most, Math.max(1, 2 * budget.leastCharge, kept));
  const perRun = runs === 0 ? most : Math.max(least, Math.min(most, Math.floor(amount / runs)));
  const share = { demand, times: claim.timetable.key, perRun };
  const isTooMuch = (timeMs: number): boolean => perRun * runsBefore(claim, timeMs) > amount;
  if (!isTooMuch(pool.untilMs)) return share;
  const isOwedUnpaid = claim.owedSinceMs !== undefined && perRun > amount;
  return { ...share, endsAtMs: isOwedUnpaid ? claim.owedSinceMs : firstExcessMs(isTooMuch, nowMs, pool.untilMs) };
};

/**
 * The most that each run can take beside the others, so that none waits for an instalment. The `peers` are still to be
 * fitted, and give up the same part.
 */
const mostBetweenInstalments = (
  claim: Claim,
  share: Share,
  others: readonly Holding[],
  { budget, pool }: Allocation,
  peers: readonly Holding[] = [],
): number => {
  const limits = stretchesOf(budget, pool.untilMs)
    .slice(0, -1)
    .map(({ endMs, arrived }) => {
      const runs = runsBefore(claim, Math.min(endMs, share.endsAtMs ?? Infinity));
      const room = budget.left + (budget.awaited ?? 0) + arrived - heldBefore(others, endMs) + claim.paid;
      return runs === 0 ? Infinity : Math.floor(room / (runs + heldBefore(peers, endMs) / share.perRun));
    });
  return Math.min(...limits);
};

const mayShrink = ({ fixed, demand }: Bid): boolean => !fixed && !demand.isNamed;

/** A default share gives up half at most, to fit between the instalments. A running one keeps what it had. */
const fitted = (bid: Bid, share: Share, most: number): Share => {
  const { fixed } = bid;
  if (share.perRun <= most) return share;
  if (fixed && fixed.perRun < share.perRun)
    return { ...share, perRun: Math.max(fixed.perRun, most), isAhead: fixed.isAhead };
  if (mayShrink(bid) && most >= share.perRun / 2) return { ...share, perRun: most };
  const isNoMore = fixed && (share.endsAtMs ?? Infinity) <= (fixed.endsAtMs ?? Infinity);
  return { ...share, isAhead: isNoMore ? fixed.isAhead : true };
};

/** A moved hour may bring a run before an instalment, or behind it again. No other question is to blame for that. */
const afterMove = ({ claim, share }: Holding, others: readonly Holding[], allocation: Allocation): Share => {
  const { times } = allocation.pool.shares[claim.record.id]!;
  if (times === share.times) return share;
  const fits = (timetable: Timetable): boolean =>
    share.perRun <= mostBetweenInstalments({ ...claim, timetable }, share, others, allocation);
  const isAhead = !fits(claim.timetable) && (share.isAhead ?? fits(timetableByKey(times)!));
  return { ...share, isAhead: isAhead || undefined };
};

/** Lowered shares give up their room first, and new ones come last. */
const holdingsOf = (
  bids: readonly Bid[],
  { amounts, newcomer }: Division,
  allocation: Allocation,
  nowMs: number,
): Holding[] => {
  const holdings = new Map<Bid, Holding>();
  for (const bid of bids)
    if (bid.fixed) holdings.set(bid, { claim: bid.claim, share: { ...bid.fixed, demand: bid.demand } });
  for (const [bid, holding] of holdings) {
    const others = [...holdings.values()].filter((one) => one !== holding);
    holdings.set(bid, { ...holding, share: afterMove(holding, others, allocation) });
  }
  const changed = bids.filter((bid) => !bid.fixed || amounts.get(bid) !== bid.held);
  const unfitted = changed
    .toSorted((a, b) => Number(!a.fixed) - Number(!b.fixed))
    .map((bid) => {
      const amount = amounts.get(bid)! + Math.min(bid.fixed?.perRun ?? 0, bid.claim.paid);
      return { bid, claim: bid.claim, share: spread(bid, amount, allocation, nowMs) };
    });
  for (const [index, { bid, claim, share: even }] of unfitted.entries()) {
    const { fixed } = bid;
    holdings.delete(bid);
    const peers = mayShrink(bid) ? unfitted.slice(index + 1).filter((later) => mayShrink(later.bid)) : [];
    const share = fitted(bid, even, mostBetweenInstalments(claim, even, [...holdings.values()], allocation, peers));
    const isLowered = fixed && newcomer && share.perRun < fixed.perRun;
    const lowered = isLowered && { from: fixed.lowered?.from ?? fixed.perRun, forTask: newcomer.claim.record.name };
    holdings.set(bid, { claim, share: { ...share, lowered: lowered || fixed?.lowered } });
  }
  return [...holdings.values()];
};

/** The stored pool, if its period lasts. A vote that lowers the budget has all its shares fixed again. */
const livePool = ({ stored, quoted: { record, budget }, nowMs }: Situation): Pool | undefined => {
  if (!stored || nowMs >= stored.untilMs || stored.untilMs > budget.renewsAtMs || stored.name !== budget.name)
    return undefined;
  const isLowered = budget.whole < (stored.shares[record.id]?.demand.whole ?? 0);
  return isLowered ? { ...stored, base: Math.min(stored.base, budget.whole), shares: {} } : stored;
};

/** Other questions may have taken their part since, so a lost pool can't start from what is left. */
const recordedBase = ({ records, quoted: { budget: now }, nowMs }: Situation): number => {
  const bases = records
    .flatMap(({ steps }) => steps.flatMap(({ budget }) => budget ?? []))
    .filter(({ usage, name, renewsAtMs }) => usage === now.usage && name === now.name && renewsAtMs > nowMs)
    .map(({ poolBase = 0 }) => poolBase);
  return Math.min(now.whole, Math.max(0, ...bases));
};

/** The same situation gives the same pool again, so only a changed one needs to be stored. */
export const allocate = (situation: Situation): Allocation => {
  const { records, quoted, holds, limits, nowMs } = situation;
  const unspent = leftAfterUnshown(quoted.budget, records, nowMs);
  const budget = { ...quoted.budget, left: Math.max(0, unspent - microRhoOf(holds)) };
  const { whole, left, awaited = 0, instalments = [], renewsAtMs, name } = budget;
  const terms = { percent: limits.scheduledPercent, mostPerRun: Number(rhoOfEpsilon(limits.epsilonPerTask)) };
  const before = livePool(situation) ?? {
    ...terms,
    untilMs: renewsAtMs,
    name,
    base: recordedBase(situation),
    shares: {},
  };
  const bids = bidsOf(situation, before, terms.mostPerRun);
  const hasNew = bids.some(({ fixed }) => !fixed);

  const heldForSchedules = microRhoOf(holds.filter(({ record }) => record.schedule !== undefined));
  const taken = takenBySchedules(records, budget, nowMs) + heldForSchedules;
  const toSpend = left + awaited + sumOf(instalments.map(({ microRho }) => microRho));
  const base = hasNew ? Math.max(before.base, Math.min(whole, toSpend + taken)) : before.base;
  const ofSchedules = Math.floor((base * terms.percent) / 100);
  const allowance = Math.max(0, ofSchedules - taken);
  const isOverdrawn = taken > ofSchedules;
  const division = amountsOf(Math.min(allowance, toSpend), bids);

  const allocation = {
    pool: { ...before, ...terms, base },
    holdings: [],
    holds,
    unspent,
    budget,
    allowance,
    isOverdrawn,
  };
  const holdings = holdingsOf(bids, division, allocation, nowMs);
  const shares = Object.fromEntries(holdings.map(({ claim, share }) => [claim.record.id, share]));
  return { ...allocation, holdings, pool: { ...allocation.pool, shares } };
};
