/**
 * The one round behind survival curves (docs/design/models.md, "Fits for inference"). It counts each group's events and
 * censored people at equally spaced times.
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
const groupCount = ({ features }: PlanTraining, timeAt: number): number => 1 + (features[timeAt + 1]?.most ?? 0);

/** The counts that follow the groups' tables: negative times, and rows with a NULL. */
const LEFT_OUT_COUNTS = 2;

/**
 * Counts, group after group, the events at each time and then the censored people at each time. The
 * last two entries count negative times and rows with a NULL. `timeAt` is the time's index in a
 * row. The row holds 1 + STEP_PARTS * steps there, or 0 for a negative time.
 */
export const lifeTableSegment = (training: PlanTraining, timeAt: number, share: number): RealSegment => {
  const timePoints = (training.features[timeAt]!.most - 1) / STEP_PARTS + 1;
  const cellsPerGroup = 2 * timePoints;
  const tableCells = cellsPerGroup * groupCount(training, timeAt);
  const negativeCell = tableCells;
  const incompleteCell = tableCells + 1;
  const groupAt = timeAt + 1;
  const eventAt = training.features.length;
  const hasGroups = groupAt < eventAt;
  return realSegment(tableCells + LEFT_OUT_COUNTS, share, () => ({
    norm: 1,
    write: (row, into) => {
      const eventsStart = hasGroups ? cellsPerGroup * row[groupAt]! : 0;
      const censoredStart = eventsStart + timePoints;
      const steps = (row[timeAt]! - 1) / STEP_PARTS;
      if (!completeness(training, row)) into[incompleteCell] = 1;
      else if (steps < 0) into[negativeCell] = 1;
      else if (row[eventAt]) into[eventsStart + Math.ceil(steps)] = 1;
      else {
        // At a whole step both cells are the same, and the second write wins.
        into[censoredStart + Math.ceil(steps)] = steps % 1;
        into[censoredStart + Math.floor(steps)] = 1 - (steps % 1);
      }
    },
  }));
};

/**
 * The budget share of a separate count of people. The sum of all cells would be too noisy to decide
 * on suppression (rule S5).
 */
const PEOPLE_SHARE = 0.03;
/** Keeps a noised count a safe integer. */
const MAX_PEOPLE = 1e15;
/** In a survival fit, the time is the first feature. */
const TIME_AT = 0;

const segments = (training: PlanTraining): RealSegment[] => {
  const people = realSegment(1, PEOPLE_SHARE, () => ({
    norm: 1,
    write: (row, into) => {
      const hasValidTime = Math.sign(row[TIME_AT]!);
      into.fill(completeness(training, row) * hasValidTime);
    },
  }));
  return [lifeTableSegment(training, TIME_AT, 1 - PEOPLE_SHARE), people];
};

/** Reads the sums of `lifeTableSegment`. */
export const lifeTablesOf = ({ values, noise }: Measured, groups: number): LifeTables => {
  const timePoints = (values.length - LEFT_OUT_COUNTS) / (2 * groups);
  const series = (index: number): Vector => values.slice(index * timePoints, (index + 1) * timePoints);
  return {
    groups: range(groups).map((group) => ({ events: series(2 * group), censored: series(2 * group + 1) })),
    negative: values.at(-2)!,
    incomplete: values.at(-1)!,
    noise,
  };
};

export const survivalSums = (training: PlanTraining, { memory }: ModelState): LifeTables & { people: Measured } => {
  const [table, people] = fromMemory(memory);
  return { ...lifeTablesOf(table!, groupCount(training, TIME_AT)), people: people! };
};

export const survival: Estimator = {
  shares: () => [1],
  segments,
  // No later round exists that could start from a model.
  accepts: () => false,
  step: (training, _, totals) => {
    const measured = segments(training).map(({ read }, i) => read(totals[i]!, []));
    const [, people] = measured;
    const all = Math.round(clamp(people!.values[0]!, 0, MAX_PEOPLE));
    return { rounds: 1, parameters: [], memory: toMemory(measured), subjects: { all }, findings: [] };
  },
};
