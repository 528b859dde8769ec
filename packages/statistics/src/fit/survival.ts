/**
 * Survival curves by group, and their comparison.
 *
 * Each group has a life table, which counts its events and its censored people at each time.
 * `noise` is the standard deviation of one count, so a total of n counts has sqrt(n) times as much.
 * `threshold` is the fewest people about whom a number is shown.
 */
import { advisingNote, mention, MORE_BUDGET, msg, noteOf, type Note } from '@scs/protocol/core';
import {
  range,
  stepsOf,
  lifeTablesOf,
  survivalSums,
  type FitColumn,
  type LifeTable,
  type LifeTables,
  type Measured,
} from '@scs/protocol/plan';
import type { Estimate, SurvivalCurve } from '../estimates.ts';
import { formatNumber } from '../numbers/number-text.ts';
import { noisedCount, sum } from './estimates.ts';
import type { FitFindings, FitOutcome } from './findings.ts';
import { comparedTimes, hazardRatios, logRankTest } from './hazards.ts';
import { kaplanMeier, medianOf, visibleTimes } from './kaplan-meier.ts';

/** If one step takes more than this part of a curve, the order within it matters. */
const COARSE_DROP = 0.3;

/** Noise alone exceeds so many standard deviations once in 700 and once in 30,000 times. */
const DEVIATIONS = { events: 3, negativeTimes: 4 };
/** Without noise, a count must still round to one person. */
const HALF_A_PERSON = 0.5;

/** Zero and the end of each step. Rounding to nine decimals removes floating-point error. */
const timesOf = (time: FitColumn): number[] =>
  range(stepsOf(time) + 1).map((i) => Math.min(Number((i * Number(time.step)).toFixed(9)), Number(time.high)));

/** Whether each possible time has a step of its own. */
const isExact = ({ whole, step }: FitColumn): boolean => whole === true && Number(step) === 1;

const timeProblems = (
  time: FitColumn,
  { negative, noise }: LifeTables,
  curves: readonly Pick<SurvivalCurve, 'points'>[],
): Note[] => {
  const isCoarse = curves.some(({ points }) =>
    points.some(({ high }, i) => i > 0 && points[i - 1]!.low - high > COARSE_DROP),
  );
  const coarse = noteOf(
    'coarse-steps',
    msg`Many events fall into one step of ${time.step!}. End the follow-up earlier with ${mention('until')}, for shorter steps.`,
    { columns: [time.name] },
  );
  const early = advisingNote(
    'negative-times',
    {
      fault: `About ${formatNumber(negative)} people have a negative ${time.name}, and are left out.`,
      remedies: 'Check how it is computed, or leave them out with WHERE.',
      remedy: 'Check how it is computed.',
    },
    { columns: [time.name] },
  );
  const problems: Note[] = [];
  if (negative > HALF_A_PERSON + DEVIATIONS.negativeTimes * noise) problems.push(early);
  if (isCoarse && !isExact(time)) problems.push(coarse);
  return problems;
};

const standOut = (events: LifeTable['events'], noise: number): boolean =>
  sum(events) > HALF_A_PERSON + DEVIATIONS.events * noise * Math.sqrt(events.length);

/**
 * Computes two groups' hazard ratio in each half of the time in which they are compared. Undefined
 * if a half has too few events.
 */
const ratioByPeriod = (
  pair: readonly LifeTable[],
  times: readonly number[],
  noise: number,
): SurvivalCurve['hazardRatioByPeriod'] => {
  const end = Math.min(...pair.map((group) => comparedTimes(group, noise)));
  const half = Math.ceil(end / 2);
  const halves = pair.flatMap(({ events }) => [events.slice(0, half), events.slice(half, end)]);
  if (!halves.every((events) => standOut(events, noise))) return undefined;
  const later = pair.map(({ events, censored }) => ({ events: events.slice(half), censored: censored.slice(half) }));
  return { split: times[half - 1]!, early: hazardRatios(pair, noise, half)[0]!, late: hazardRatios(later, noise)[0]! };
};

/** The facts that all curves of a fit share. */
interface CurveContext extends Pick<FitOutcome, 'threshold' | 'hasLegacyCurves'> {
  readonly time: FitColumn;
  readonly noise: number;
  /** The groups whose events stand out from the noise. The first is the reference. */
  readonly compared: readonly LifeTable[];
  /** The hazard ratio of each compared group. Empty unless there are several. */
  readonly ratios: readonly Estimate[];
}

const curveOf = (group: LifeTable, name: string | null, context: CurveContext): SurvivalCurve => {
  const { time, noise, threshold, hasLegacyCurves, compared, ratios } = context;
  const times = timesOf(time);
  const points = kaplanMeier(group, times, noise, threshold, hasLegacyCurves);
  const reference = compared[0] ?? group;
  const ratio = ratios[compared.indexOf(group)];
  const until = times[Math.min(comparedTimes(group, noise), comparedTimes(reference, noise)) - 1]!;
  const summary = {
    group: name,
    people: noisedCount(sum(group.events) + sum(group.censored), noise * Math.sqrt(2 * times.length)),
    events: noisedCount(sum(group.events), noise * Math.sqrt(times.length)),
    median: medianOf(points, isExact(time)),
    ...(ratio && { hazardRatio: { ...ratio, until } }),
  };
  if (hasLegacyCurves) return { ...summary, points };
  const censoredEarly = noisedCount(sum(group.censored.slice(0, -1)), noise * Math.sqrt(times.length - 1));
  const byPeriod = compared.indexOf(group) > 0 ? ratioByPeriod([reference, group], times, noise) : undefined;
  return { ...summary, censoredEarly, ...(byPeriod && { hazardRatioByPeriod: byPeriod }), points };
};

const faintCurveNote = (lacking: 'events' | 'people', by: FitColumn | undefined, group: string | null): Note => {
  const whose = by ? ` with ${by.name} = ${group}` : '';
  return advisingNote(
    'faint-curve',
    {
      fault: `Too few ${lacking}${whose} stand out from the noise.`,
      remedies: 'Widen the statement, or raise the budget.',
      remedy: MORE_BUDGET,
    },
    { columns: by ? [by.name] : [] },
  );
};

/** The columns are the time, then the one that forms the groups if there is any, then the event. */
export const survivalFindings = (outcome: FitOutcome): FitFindings => {
  const { columns, training, state, threshold } = outcome;
  const tables = survivalSums(training, state);
  const { groups, incomplete, noise, people } = tables;
  const time = columns[0]!;
  const by = columns.length > 2 ? columns[1] : undefined;
  const nameOf = (group: LifeTable): string | null => by?.values?.[groups.indexOf(group)] ?? null;

  const shown = groups.filter((group) => visibleTimes(group, noise, threshold) > 1);
  const compared = shown.filter((group) =>
    standOut(group.events.slice(0, visibleTimes(group, noise, threshold)), noise),
  );
  const ratios = compared.length > 1 ? [{ value: 1, low: 1, high: 1 }, ...hazardRatios(compared, noise)] : [];
  const curves = shown.map((group) => curveOf(group, nameOf(group), { ...outcome, time, noise, compared, ratios }));
  const faint = groups
    .filter((group) => !compared.includes(group))
    .map((group) => faintCurveNote(shown.includes(group) ? 'events' : 'people', by, nameOf(group)));
  return {
    people: noisedCount(people.values[0]!, people.noise),
    incomplete: noisedCount(incomplete, noise),
    curves,
    ...(shown.length > 1 && { logRank: logRankTest(shown, noise) }),
    problems: [...timeProblems(time, tables, curves), ...faint],
  };
};

/**
 * The reasons not to trust the times of a Cox model. It uses the legacy form of the curve, so that
 * a saved result keeps its verdict.
 */
export const lifeTableProblems = (time: FitColumn, table: Measured, threshold: number): Note[] => {
  const tables = lifeTablesOf(table, 1);
  return timeProblems(time, tables, [
    { points: kaplanMeier(tables.groups[0]!, timesOf(time), table.noise, threshold, true) },
  ]);
};
