/**
 * Turns the noised sums of a comparison between a cohort's groups into estimates and warnings. Each
 * group gets a risk, rate or mean. A contrast is the difference and the ratio of two groups. A
 * winsorised outcome is clamped to narrower limits, which lowers its noise.
 */
import { noteOf, type Note } from '@scs/protocol/core';
import type { RowColumn } from '@scs/planner';
import { NOT_NEGATIVE } from '@scs/statistics/answer';
import {
  contrastOf,
  countOf,
  deltaMethod,
  estimateOf,
  scoreInterval,
  standsOut,
  type ComparedGroup,
  type Comparison,
  type GroupContrast,
  type Noised,
  type Quotient,
  type ScoreInterval,
} from '@scs/statistics/cohort';
import { mapped } from '@scs/statistics/fit';
import { formatNumber, isHiddenByNoise, total, Z95 } from '@scs/statistics/numbers';
import type { AnsweredStatement } from '../sql/asking/stored/reuse.ts';
import { rangeText, type Group } from './columns.ts';
import { meanOf, type Measure } from './measures.ts';
import { groupWarnings, sumsIn } from './sums.ts';
import { fitsLimits, isPreciseWithout, limitedSums, type Winsorising } from './winsorising.ts';

export interface ComparisonDesign {
  readonly by: RowColumn;
  readonly outcome: RowColumn;
  readonly time: RowColumn | undefined;
  /** A rate counts the events in this many units of time. It is 1 for other measures. */
  readonly per: number;
  readonly groups: readonly Group[];
  readonly measure: Measure;
  readonly winsorising: Winsorising | undefined;
  /** Whether the statement counts the people who lack a value, as the group NULL. */
  readonly countsLeftOut: boolean;
  /** Whether the study's file says what to expect of the outcome. */
  readonly isExpected: boolean;
}

/** One of the compared groups, with the intervals from which its contrasts follow. */
interface Arm {
  readonly group: ComparedGroup;
  readonly interval: ScoreInterval | null;
  /** Around the same estimate, as if the sums had no noise. */
  readonly samplingInterval: ScoreInterval | null;
}

interface Pair {
  readonly reference: Arm;
  readonly other: Arm;
}

/** A group's count and then its aggregates. Null if the group is suppressed. */
const sumsOfGroup = (statement: AnsweredStatement, value: string | null): Noised[] | null =>
  sumsIn(statement, { value })?.flatMap(({ numbers }) => numbers) ?? null;

interface LimitChoice {
  /** The winsorised outcome, if the means are to use it. */
  readonly limited?: RowColumn;
  /** Set if the means need the limits, but the values don't fit them. */
  readonly isExpectationUnmet?: boolean;
}

/** All arms use the same limits, or else their means could not be compared. */
const chooseLimits = ({ winsorising }: ComparisonDesign, sumsByGroup: readonly (Noised[] | null)[]): LimitChoice => {
  const released = sumsByGroup.filter((sums) => sums !== null);
  if (!winsorising || released.every((sums) => isPreciseWithout(winsorising, sums))) return {};
  if (released.every((sums) => fitsLimits(winsorising, sums))) return { limited: winsorising.limited };
  return { isExpectationUnmet: true };
};

/** Returns a function from a normal quantile z to the quotient's interval, times `factor`. */
const scaledInterval = (quotient: Quotient, factor: number): ScoreInterval | null => {
  const unscaled = scoreInterval(quotient);
  if (!unscaled) return null;
  return (z) => mapped(unscaled(z), (value) => factor * value);
};

const suppressedArm = ({ measure: { measure } }: ComparisonDesign, group: Group): Arm => ({
  interval: null,
  samplingInterval: null,
  group: {
    ...group,
    people: null,
    estimate: null,
    ...(measure !== 'mean' && { events: null }),
    ...(measure === 'rate' && { time: null }),
  },
});

const estimatedArm = ({ measure: { measure }, per }: ComparisonDesign, group: Group, quotient: Quotient): Arm => {
  const { inputs, numerator, denominator } = quotient;
  const interval = scaledInterval(quotient, per);
  const noiselessInputs = inputs.map(({ value }) => ({ value, deviation: 0 }));
  return {
    interval,
    samplingInterval: scaledInterval({ ...quotient, inputs: noiselessInputs }, per),
    group: {
      ...group,
      people: countOf(inputs[0]!),
      estimate: interval ? interval(Z95) : null,
      ...(measure !== 'mean' && { events: countOf(deltaMethod(inputs, numerator)) }),
      ...(measure === 'rate' && { time: estimateOf(deltaMethod(inputs, denominator), NOT_NEGATIVE) }),
    },
  };
};

/** Each arm is compared with the first. Among three arms, the other two are compared as well. */
const comparedPairs = (arms: readonly Arm[]): Pair[] => {
  const pairs = arms.slice(1).map((other) => ({ reference: arms[0]!, other }));
  if (arms.length === 3) pairs.push({ reference: arms[1]!, other: arms[2]! });
  return pairs;
};

const contrastOfPair = ({ reference, other }: Pair): GroupContrast => ({
  group: other.group.value,
  reference: reference.group.value,
  ...contrastOf(reference.interval, other.interval),
});

/** The people who lack a value. Null unless their count stands out from the noise. */
const leftOutPeople = (statement: AnsweredStatement): Noised | null => {
  const count = sumsOfGroup(statement, null)?.[0];
  return count && standsOut(count) ? count : null;
};

export const inconclusiveNote = (terms: readonly string[], remedy = 'Give this step a larger budget.'): Note =>
  noteOf(
    'noise-inconclusive',
    `The result for ${terms.join(' and ')} is inconclusive, and privacy noise may hide a real effect. ${remedy}`,
    { terms },
  );

/** A mean within this part of its range's end suggests many zeros, as a campaign's revenue has. */
const NEAR_END = 0.01;

/**
 * Whether the group's mean lies very near an end of the range. A long-tailed outcome is never
 * winsorised, so advising the user to state expectations would not lower its noise.
 */
const seemsLongTailed = ({ values: { low, high } }: RowColumn, { estimate }: ComparedGroup): boolean =>
  estimate !== null && Math.min(estimate.value - low, high - estimate.value) < NEAR_END * (high - low);

const noiseWarnings = ({ measure, outcome, isExpected }: ComparisonDesign, pairs: readonly Pair[]): Note[] => {
  const hidden = pairs.filter(({ reference, other }) => {
    const noised = contrastOf(reference.interval, other.interval).difference;
    const plain = contrastOf(reference.samplingInterval, other.samplingInterval).difference;
    return noised && plain && isHiddenByNoise(noised, plain);
  });
  if (hidden.length === 0) return [];
  const names = hidden.map(({ reference, other }) => `"${other.group.label}" against "${reference.group.label}"`);
  if (isExpected || measure.measure !== 'mean' || seemsLongTailed(outcome, hidden[0]!.reference.group))
    return [inconclusiveNote(names)];
  return [inconclusiveNote(names, `Describe ${outcome.name} under cohort.expect, as a rehearsal prints it.`)];
};

const leftOutWarning = (
  { by, outcome, time }: ComparisonDesign,
  leftOut: Noised,
  groups: readonly ComparedGroup[],
): Note => {
  const columns = [outcome, by, time].flatMap((column) => (column?.values.nullable ? column.name : []));
  const all = leftOut.value + total(groups.map(({ people }) => people?.value ?? 0));
  return noteOf(
    'people-left-out',
    `About ${formatNumber(leftOut.value)} of ${formatNumber(all)} people are left out, because they have no value for ${columns.join(' or ')}. A step of the kind sites shows where values are missing.`,
    { columns },
  );
};

const unmetWarning = ({ name }: RowColumn): Note =>
  noteOf(
    'expectation-unmet',
    `The values of ${name} are not as the file expects, so its means have more noise. Remove ${name} from expect.`,
    { columns: [name] },
  );

const missingEstimateWarnings = ({
  measure,
  outcome,
  time = '',
  groups,
  contrasts,
}: Omit<Comparison, 'warnings' | 'methods'>): Note[] => {
  const warnings = groups
    .filter(({ people, estimate }) => people && !estimate)
    .map(({ label }) =>
      noteOf('noisy-time-at-risk', `Noise hides the time at risk of "${label}". Narrow the limits of ${time}.`, {
        columns: [time],
      }),
    );
  if (contrasts.some(({ difference, ratio }) => difference && !ratio))
    warnings.push(
      noteOf('no-ratio', `There is no ratio, because a ${measure} may be zero or less.`, { columns: [outcome] }),
    );
  return warnings;
};

const methodsOf = (measure: Measure, limited: RowColumn | undefined): string[] => [
  ...(limited ? [`Its values were winsorised to the range ${rangeText(limited)}, which was set in advance.`] : []),
  `Each ${measure.measure} has a score interval, which adds the variance of the noise to ${measure.variance}.`,
  'The intervals of differences and ratios, and their two-sided p-values, follow by the method of variance estimates recovery (MOVER).',
];

export const readComparison = (design: ComparisonDesign, statement: AnsweredStatement): Comparison => {
  const { by, outcome, time, measure, countsLeftOut } = design;
  const sumsByGroup = design.groups.map(({ value }) => sumsOfGroup(statement, value));
  const { limited, isExpectationUnmet } = chooseLimits(design, sumsByGroup);
  const arms = design.groups.map((group, i) => {
    const sums = sumsByGroup[i];
    if (!sums) return suppressedArm(design, group);
    const quotient = limited ? meanOf(limited).quotient(limitedSums(sums)) : measure.quotient(sums);
    return estimatedArm(design, group, quotient);
  });

  const pairs = comparedPairs(arms);
  const contrasts = pairs.map(contrastOfPair);
  const { difference, ratio, pValue } = contrasts[0]!;
  const groups = arms.map(({ group }) => group);
  const leftOut = countsLeftOut ? leftOutPeople(statement) : null;
  const numbers = {
    kind: 'comparison' as const,
    measure: measure.measure,
    by: by.name,
    outcome: outcome.name,
    time: time?.name,
    unit: measure.unit,
    groups,
    difference,
    ratio,
    pValue,
    contrasts,
    ...(countsLeftOut && { leftOut: leftOut && countOf(leftOut) }),
    ...(limited && { winsorised: { low: limited.values.low, high: limited.values.high } }),
  };

  const warnings = groupWarnings([statement], groups);
  if (leftOut) warnings.push(leftOutWarning(design, leftOut, groups));
  if (isExpectationUnmet) warnings.push(unmetWarning(outcome));
  warnings.push(...noiseWarnings(design, pairs), ...missingEstimateWarnings(numbers));
  return { ...numbers, warnings, methods: methodsOf(measure, limited) };
};
