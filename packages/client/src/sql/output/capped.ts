/** The people whom a Task left out, because they had more records than the cap (rule B4). */
import { noteOf, type Note } from '@scs/protocol/core';
import { noiseDraws } from '@scs/protocol/plan';
import { readCapped, type Estimate } from '@scs/protocol/sql';
import { mostPeople, type People } from '@scs/statistics/answer';
import { formatNumber } from '@scs/statistics/numbers';
import type { ReleasedTask } from '../asking/runner.ts';
import { peopleText } from './clipping-notes.ts';

/** Noise alone passes so many standard deviations in one Task of a billion. */
const CLEAR_DEVIATIONS = 6;

const countIn = (release: ReleasedTask): Estimate | undefined =>
  readCapped({ ...release.plan, recordCap: release.recordCap }, { ...release, vaults: noiseDraws(release) });

export const cappedPeople = (release: ReleasedTask): People | undefined => mostPeople([countIn(release)]);

export const hasCappedPeople = (release: ReleasedTask): boolean => {
  const count = countIn(release);
  return count !== undefined && count.values[0]! > CLEAR_DEVIATIONS * count.deviation;
};

export const cappedWarning = (release: ReleasedTask): Note[] => {
  if (!hasCappedPeople(release)) return [];
  return [
    noteOf(
      'people-capped',
      `${peopleText(cappedPeople(release)!)} are left out, because each has more than ${formatNumber(release.recordCap!)} records in the tables read. So the numbers may be biased. Ask the Vaults' owners whether one ID stands for many people.`,
    ),
  ];
};
