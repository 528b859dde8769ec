/**
 * Combines measurements of the same clipped sums by their inverse variances (docs/design/intervals.md, "Asking again").
 * That comes before any estimate, so the doubt about the clipping counts once and only the noise shrinks.
 *
 * Each Task has suppressed cells by its own count of people. A cell that only some show is kept if the combined count
 * would probably have reached the minimum. Keeping all of them would let twice as many empty cells through.
 */
import { CLEAR_SUM_DEVIATIONS, type Estimate } from '@scs/protocol/sql';
import { normalTail } from '../numbers/gaussian.ts';
import { total } from '../numbers/total.ts';
import { scoreOf, withoutCells } from './estimate/suppression.ts';
import type { AggregateAnswer } from './sums.ts';

const weightOf = ({ deviation }: Estimate): number => deviation ** -2;
const deviationOf = (estimates: readonly Estimate[]): number => total(estimates.map(weightOf)) ** -0.5;

/** A value that some measurements suppress rests on the others alone, and has their deviation. */
export const combinedEstimate = (estimates: readonly Estimate[]): Estimate => {
  const showing = estimates[0]!.values.map((_, i) => estimates.filter(({ values }) => values[i] !== null));
  const values = showing.map((some, i) =>
    some.length > 0 ? total(some.map((one) => weightOf(one) * one.values[i]!)) / total(some.map(weightOf)) : null,
  );
  const deviations = showing.map((some) => deviationOf(some.length > 0 ? some : estimates));
  const deviation = deviationOf(estimates);
  return { values, deviation, ...(deviations.some((own) => own > deviation) && { deviations }) };
};

/** In a cell at the minimum, a suppressed count lies so many deviations below it on average. */
const SHORTFALL = Math.sqrt(2 / Math.PI);

/** The weighted amount by which these counts miss the minimum, if all are suppressed. */
const shortfallOf = (counts: readonly Estimate[]): number =>
  total(counts.map(({ deviation }) => SHORTFALL / deviation));

/** The counts that show a cell must reach this together, to make up for those that suppress it. */
const leastCountOf = (counts: readonly Estimate[], cell: number, threshold: number): number => {
  const suppressing = counts.filter(({ values }) => values[cell] === null);
  const showing = counts.filter(({ values }) => values[cell] !== null);
  return threshold + (showing.length > 0 ? shortfallOf(suppressing) / total(showing.map(weightOf)) : 0);
};

const STEPS = 200;

/** The chance that an empty cell reaches its least count. It convolves what each count makes up of the whole shortfall. */
const passChanceOf = (counts: readonly Estimate[], threshold: number): number => {
  const step = shortfallOf(counts) / STEPS;
  // Item i is the chance that the counts so far have made up i steps.
  let short = Array.from({ length: STEPS }, (_, i) => Number(i === 0));
  for (const { deviation } of counts) {
    const above = (steps: number): number =>
      steps < 0 ? 1 : normalTail(threshold / deviation + Math.max(0, steps * step * deviation - SHORTFALL));
    const own = short.map((_, steps) => above(steps - 1) - above(steps));
    short = short.map((_, steps, all) => total(all.slice(0, steps + 1).map((chance, i) => chance * own[steps - i]!)));
  }
  return Math.max(0, 1 - total(short));
};

const suppressedTogether = (sums: readonly Estimate[], counts: readonly Estimate[], threshold: number) => {
  const [people, ...others] = sums;
  const { values } = people!;
  const leastCounts = values.map((_, cell) => {
    const hasClearSum = others.some((sum) => scoreOf(sum, cell, values.length) >= CLEAR_SUM_DEVIATIONS);
    return hasClearSum ? threshold : leastCountOf(counts, cell, threshold);
  });
  const isShort = values.map((count, cell) => leastCounts[cell]! > Math.max(threshold, count ?? Infinity));
  const shown = withoutCells({ sums, scaledDown: undefined }, isShort);
  return { sums: shown.sums, leastCounts, passChance: passChanceOf(counts, threshold) };
};

/** All answers must have the same sums under the same bounds. The first gives the fields that have no noise. */
export const combinedAnswer = <Answer extends AggregateAnswer>(answers: readonly [Answer, ...Answer[]]): Answer => {
  const [first] = answers;
  if (answers.length === 1) return first;
  const inAll = (read: (answer: Answer) => Estimate | undefined): Estimate | undefined =>
    read(first) && combinedEstimate(answers.map((answer) => read(answer)!));
  const sums = first.sums.map((_, i) => inAll((answer) => answer.sums[i])!);
  const counts = answers.map((answer) => answer.sums[0]!);
  return {
    ...first,
    ...suppressedTogether(sums, counts, first.release?.threshold ?? 0),
    scaledDown: inAll(({ scaledDown }) => scaledDown),
    scaledDownUnderFound: inAll(({ scaledDownUnderFound }) => scaledDownUnderFound),
    clipped: inAll(({ clipped }) => clipped),
    centredLosses: first.centredLosses?.map((_, i) => inAll(({ centredLosses }) => centredLosses?.[i])),
    hasCappedPeople: answers.some(({ hasCappedPeople }) => hasCappedPeople),
  };
};
