/**
 * The one round behind survival curves (ADR 0122). It counts each group's events and censored
 * people at equally spaced times.
 *
 * An event counts at the next of these times. A person who is censored a third into a step was at
 * risk for a third of it, and so counts two thirds at its start and one third at its end.
 */
import { range } from '../models/fixed-point.ts';
import type { PlanTraining } from '../models/plan.ts';
import type { ModelState } from '../models/state.ts';
import {
  clamp,
  completeness,
  fromMemory,
  realSegment,
  toMemory,
  type Estimator,
  type Measured,
  type RealSegment,
} from './estimator.ts';
import { STEP_PARTS } from './spec.ts';
import type { Vector } from './symmetric.ts';

/** Noised counts at each time, from 0 on. They can be negative. */
export interface LifeTable {
  readonly events: Vector;
  readonly censored: Vector;
}
export interface LifeTables {
  readonly groups: readonly LifeTable[];
  /** The people who were left out for a negative time, and for a NULL. */
  readonly negative: number;
  readonly incomplete: number;
  /** The standard deviation of the noise in each of these counts. */
  readonly noise: number;
}

/** For each time, the people whose event or censoring comes then or later. */
export const atRiskOf = ({ events, censored }: LifeTable): number[] => {
  const atRisk = events.map((count, i) => count + censored[i]!);
  for (let i = atRisk.length - 2; i >= 0; i--) atRisk[i]! += atRisk[i + 1]!;
  return atRisk;
};

/** The number of curves. A feature that follows the time is the index of a group. */
const groupsOf = ({ features }: PlanTraining, timeAt: number): number => 1 + (features[timeAt + 1]?.most ?? 0);

/**
 * Counts, group after group, the events at each time and then the censored people at each time. The
 * last two entries count negative times and rows with a NULL. `timeAt` is the time's index.
 */
export const lifeTableSegment = (training: PlanTraining, timeAt: number, share: number): RealSegment => {
  const times = (training.features[timeAt]!.most - 1) / STEP_PARTS + 1;
  const cells = 2 * times * groupsOf(training, timeAt);
  const labelAt = training.features.length;
  return realSegment(cells + 2, share, () => ({
    norm: 1,
    write: (row, into) => {
      const groupStart = labelAt > timeAt + 1 ? 2 * times * row[timeAt + 1]! : 0;
      const steps = (row[timeAt]! - 1) / STEP_PARTS;
      if (!completeness(training, row)) into[cells + 1] = 1;
      else if (steps < 0) into[cells] = 1;
      else if (row[labelAt]) into[groupStart + Math.ceil(steps)] = 1;
      else {
        into[groupStart + times + Math.ceil(steps)] = steps % 1;
        into[groupStart + times + Math.floor(steps)] = 1 - (steps % 1);
      }
    },
  }));
};

/**
 * The budget share of a separate count of people. The sum of all cells would be too noisy to decide
 * on suppression (rule S5).
 */
const PEOPLE_SHARE = 0.03;

const segments = (training: PlanTraining): RealSegment[] => {
  const people = realSegment(1, PEOPLE_SHARE, () => ({
    norm: 1,
    write: (row, into) => void into.fill(completeness(training, row) * Math.sign(row[0]!)),
  }));
  return [lifeTableSegment(training, 0, 1 - PEOPLE_SHARE), people];
};

/** Reads the sums of `lifeTableSegment`. */
export const lifeTablesOf = ({ values, noise }: Measured, groups: number): LifeTables => {
  const times = (values.length - 2) / (2 * groups);
  const run = (index: number): Vector => values.slice(index * times, (index + 1) * times);
  return {
    groups: range(groups).map((group) => ({ events: run(2 * group), censored: run(2 * group + 1) })),
    negative: values.at(-2)!,
    incomplete: values.at(-1)!,
    noise,
  };
};

export const survivalSums = (training: PlanTraining, { memory }: ModelState): LifeTables & { people: Measured } => {
  const [table, people] = fromMemory(memory);
  return { ...lifeTablesOf(table!, groupsOf(training, 0)), people: people! };
};

export const survival: Estimator = {
  shares: () => [1],
  segments,
  accepts: () => false,
  step: (training, _, totals) => {
    const measured = segments(training).map(({ read }, i) => read(totals[i]!, []));
    const all = Math.round(clamp(measured[1]!.values[0]!, 0, 1e15));
    return { rounds: 1, parameters: [], memory: toMemory(measured), subjects: { all }, findings: [] };
  },
};
