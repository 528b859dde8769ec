/** Survival curves by group, and their comparison. */
import { advisingNote, MORE_BUDGET, noteOf, type Note } from '@scs/protocol/core';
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
import type { SurvivalCurve } from '../estimates.ts';
import { formatNumber } from '../numbers/number-text.ts';
import { noisedCount, sum } from './estimates.ts';
import type { FitFindings, FitOutcome } from './findings.ts';
import { comparedTimes, hazardRatios, logRankTest } from './hazards.ts';
import { kaplanMeier, medianOf, visibleTimes } from './kaplan-meier.ts';

/** If one step takes more than this part of a curve, the order within it matters. */
const COARSE_DROP = 0.3;

/** Noise alone exceeds so many standard deviations once in 700 and once in 30,000 times. */
const DEVIATIONS = { events: 3, negativeTimes: 4 };

const timesOf = (time: FitColumn): number[] =>
  range(stepsOf(time) + 1).map((i) => Math.min(Number((i * Number(time.step)).toFixed(9)), Number(time.high)));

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
    `Many events fall into one step of ${time.step}. End the follow-up earlier with --until, for shorter steps.`,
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
  return [
    ...(negative > 0.5 + DEVIATIONS.negativeTimes * noise ? [early] : []),
    ...(isCoarse && !isExact(time) ? [coarse] : []),
  ];
};

const standOut = (events: LifeTable['events'], noise: number): boolean =>
  sum(events) > 0.5 + DEVIATIONS.events * noise * Math.sqrt(events.length);

/** Halves the time in which two groups are compared. Undefined if a half has too few events. */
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

export const survivalFindings = ({ columns, training, state, threshold, hasLegacyCurves }: FitOutcome): FitFindings => {
  const tables = survivalSums(training, state);
  const { groups, incomplete, noise, people } = tables;
  const time = columns[0]!;
  const by = columns.length > 2 ? columns[1] : undefined;
  const times = timesOf(time);
  const shown = groups.filter((group) => visibleTimes(group, noise, threshold) > 1);
  const compared = shown.filter((group) =>
    standOut(group.events.slice(0, visibleTimes(group, noise, threshold)), noise),
  );
  const ratios = compared.length > 1 ? [{ value: 1, low: 1, high: 1 }, ...hazardRatios(compared, noise)] : [];
  const nameOf = (group: LifeTable): string | null => by?.values?.[groups.indexOf(group)] ?? null;
  const curves = shown.map((group): SurvivalCurve => {
    const points = kaplanMeier(group, times, noise, threshold, hasLegacyCurves);
    const byPeriod = compared.indexOf(group) > 0 && ratioByPeriod([compared[0]!, group], times, noise);
    const censoredEarly = noisedCount(sum(group.censored.slice(0, -1)), noise * Math.sqrt(times.length - 1));
    const ratio = ratios[compared.indexOf(group)];
    const until = times[Math.min(comparedTimes(group, noise), comparedTimes(compared[0] ?? group, noise)) - 1]!;
    return {
      group: nameOf(group),
      people: noisedCount(sum(group.events) + sum(group.censored), noise * Math.sqrt(2 * times.length)),
      events: noisedCount(sum(group.events), noise * Math.sqrt(times.length)),
      median: medianOf(points, isExact(time)),
      ...(ratio && { hazardRatio: { ...ratio, until } }),
      ...(!hasLegacyCurves && { censoredEarly, ...(byPeriod && { hazardRatioByPeriod: byPeriod }) }),
      points,
    };
  });
  const faint = groups
    .filter((group) => !compared.includes(group))
    .map((group) => {
      const whose = by ? ` with ${by.name} = ${nameOf(group)}` : '';
      return advisingNote(
        'faint-curve',
        {
          fault: `Too few ${shown.includes(group) ? 'events' : 'people'}${whose} stand out from the noise.`,
          remedies: 'Widen the statement, or raise the budget.',
          remedy: MORE_BUDGET,
        },
        { columns: by ? [by.name] : [] },
      );
    });
  return {
    people: noisedCount(people.values[0]!, people.noise),
    incomplete: noisedCount(incomplete, noise),
    curves,
    ...(shown.length > 1 && { logRank: logRankTest(shown, noise) }),
    problems: [...timeProblems(time, tables, curves), ...faint],
  };
};

/** The reasons not to trust the times of a Cox model. Its saved results keep their verdict. */
export const lifeTableProblems = (time: FitColumn, table: Measured, threshold: number): Note[] => {
  const tables = lifeTablesOf(table, 1);
  return timeProblems(time, tables, [
    { points: kaplanMeier(tables.groups[0]!, timesOf(time), table.noise, threshold, true) },
  ]);
};
