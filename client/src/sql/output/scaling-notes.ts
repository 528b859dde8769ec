/** The sentences that say what scaling did to an answer, and how much (ADR 0096). */
import type { People, StatementResult } from '../answer/result.ts';
import type { AddedBack } from '../answer/scaling-report.ts';
import type { NoEstimate } from '../answer/true-sums.ts';
import { formatNumber } from './values.ts';

export const peopleText = ({ value, interval }: People): string =>
  interval.low > 0
    ? `About ${formatNumber(value)} people (${formatNumber(interval.low)} to ${formatNumber(interval.high)})`
    : `Up to ${formatNumber(Math.max(2, interval.high))} people`;

const REASONS: Readonly<Record<NoEstimate, string>> = {
  guessed: 'The bound was guessed.',
  noHistogram: 'The bound was given by hand, or the result is of an earlier release.',
  outgrown: 'The data have outgrown the stored bound, and --fresh finds a new one.',
};

/** The gravest note: these intervals are not about the true value. */
export const noiseOnlyNotes = ({ scaling, scaledDown }: StatementResult): string[] => {
  const reasons = (scaling?.withoutEstimate ?? []).map((reason) => REASONS[reason]);
  if (reasons.length === 0) return [];
  const who = scaledDown ? peopleText(scaledDown).toLowerCase() : 'some people';
  return [`Noise only: ${who} were scaled down, and the marked intervals leave out that bias. ${reasons.join(' ')}`];
};

/** Estimates of people have one significant digit, or two from a hundred on. */
const roughPeople = (people: number): string =>
  formatNumber(Number(Math.max(2, people).toPrecision(people < 100 ? 1 : 2)));

const addedBackNote = (sums: readonly AddedBack[]): string[] => {
  const [first] = sums;
  if (!first) return [];
  const percents = sums.map(({ share }) => Math.max(1, Math.round(100 * share)));
  const range = [...new Set([Math.min(...percents), Math.max(...percents)])].join(' to ');
  const subject = sums.length === 1 ? `${first.sum} includes` : 'The sums include';
  const people = roughPeople(Math.max(...sums.map((sum) => sum.people)));
  return [
    `${subject} an estimated ${range} % for about ${people} people who add far more than most. The intervals allow for that, but not for a few unseen people far above all others.`,
  ];
};

const noteAbout = (sums: readonly string[], sentence: (names: string) => string): string[] =>
  sums.length > 0 ? [sentence(sums.join(', '))] : [];

export const estimateNotes = ({ scaling }: StatementResult): string[] =>
  scaling
    ? [
        ...noteAbout(
          scaling.withOutliers,
          (sums) =>
            `Noise may hide outliers that hold part of ${sums}. The intervals are wider for that, and still hold less often than 95 % if some lie very far out. To rule them out, declare the column's range in its table (for a sum, also give its end as --bound), or limit each person's value, as with least(greatest(avg(x), 0), 100) in a subquery with GROUP BY subject.`,
        ),
        ...addedBackNote(scaling.addedBack),
        ...noteAbout(
          scaling.withBothSigns,
          (sums) =>
            `People add to ${sums} with both signs. The part of the heaviest can't be added back, and widens the intervals on both sides.`,
        ),
      ]
    : [];
