/** Turns a comparison's noised sums into its estimates and warnings. */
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
  /** It is 1 unless the measure is a rate. */
  readonly per: number;
  readonly groups: readonly Group[];
  readonly measure: Measure;
  readonly winsorising: Winsorising | undefined;
  readonly countsLeftOut: boolean;
  /** Whether the file says what to expect of the outcome. */
  readonly isExpected: boolean;
}

interface Arm {
  readonly shown: ComparedGroup;
  readonly interval: ScoreInterval | null;
  /** Around the same estimate, as if the sums had no noise. */
  readonly samplingInterval: ScoreInterval | null;
}
type Pair = readonly [reference: Arm, other: Arm];

const armOf = ({ measure: { measure }, per }: ComparisonDesign, group: Group, quotient: Quotient | null): Arm => {
  const intervalOf = (of: Quotient): ScoreInterval | null => {
    const unscaled = scoreInterval(of);
    return unscaled && ((z) => mapped(unscaled(z), (value) => per * value));
  };
  const interval = quotient && intervalOf(quotient);
  const inputs = quotient?.inputs ?? [];
  return {
    interval,
    samplingInterval:
      quotient && intervalOf({ ...quotient, inputs: inputs.map(({ value }) => ({ value, deviation: 0 })) }),
    shown: {
      ...group,
      people: quotient && countOf(inputs[0]!),
      estimate: interval && interval(Z95),
      ...(measure !== 'mean' && { events: quotient && countOf(deltaMethod(inputs, quotient.numerator)) }),
      ...(measure === 'rate' && {
        time: quotient && estimateOf(deltaMethod(inputs, quotient.denominator), NOT_NEGATIVE),
      }),
    },
  };
};

export const inconclusiveNote = (terms: readonly string[], remedy = 'Give this step a larger budget.'): Note =>
  noteOf(
    'noise-inconclusive',
    `The result for ${terms.join(' and ')} is inconclusive, and privacy noise may hide a real effect. ${remedy}`,
    { terms },
  );

/** A mean within this part of its range's end suggests many zeros, as a campaign's revenue has. */
const NEAR_END = 0.01;

/** Expectations set no limits on such an outcome, so they would not lower its noise. */
const seemsLongTailed = ({ values: { low, high } }: RowColumn, { estimate }: ComparedGroup): boolean =>
  estimate !== null && Math.min(estimate.value - low, high - estimate.value) < NEAR_END * (high - low);

const noiseWarnings = ({ measure, outcome, isExpected }: ComparisonDesign, pairs: readonly Pair[]): Note[] => {
  const hidden = pairs.filter(([reference, other]) => {
    const noised = contrastOf(reference.interval, other.interval).difference;
    const plain = contrastOf(reference.samplingInterval, other.samplingInterval).difference;
    return noised && plain && isHiddenByNoise(noised, plain);
  });
  if (hidden.length === 0) return [];
  const names = hidden.map(([reference, other]) => `"${other.shown.label}" against "${reference.shown.label}"`);
  if (isExpected || measure.measure !== 'mean' || seemsLongTailed(outcome, hidden[0]![0].shown))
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

const gapWarnings = ({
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

export const readComparison = (design: ComparisonDesign, statement: AnsweredStatement): Comparison => {
  const { by, outcome, time, measure, winsorising, countsLeftOut } = design;
  const sumsOf = (value: string | null) => sumsIn(statement, { value })?.flatMap(({ numbers }) => numbers) ?? null;
  const sums = design.groups.map(({ value }) => sumsOf(value));
  const released = sums.filter((own) => own !== null);
  // All arms use the same limits, or else their means could not be compared.
  const needsLimits = winsorising !== undefined && !released.every((own) => isPreciseWithout(winsorising, own));
  const limited =
    needsLimits && released.every((own) => fitsLimits(winsorising, own)) ? winsorising.limited : undefined;
  const quotientOf = (own: Noised[]): Quotient =>
    limited ? meanOf(limited).quotient(limitedSums(own)) : measure.quotient(own);
  const arms = sums.map((own, i) => armOf(design, design.groups[i]!, own && quotientOf(own)));

  const pairs = arms.slice(1).map((arm): Pair => [arms[0]!, arm]);
  if (arms.length === 3) pairs.push([arms[1]!, arms[2]!]);
  const contrasts = pairs.map(([reference, other]) => ({
    group: other.shown.value,
    reference: reference.shown.value,
    ...contrastOf(reference.interval, other.interval),
  }));
  const { difference, ratio, pValue } = contrasts[0]!;
  const groups = arms.map(({ shown }) => shown);
  const [incomplete] = (countsLeftOut && sumsOf(null)) || [];
  const leftOut = incomplete && standsOut(incomplete) ? incomplete : null;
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
  return {
    ...numbers,
    warnings: [
      ...groupWarnings([statement], groups),
      ...(leftOut ? [leftOutWarning(design, leftOut, groups)] : []),
      ...(needsLimits && !limited ? [unmetWarning(outcome)] : []),
      ...noiseWarnings(design, pairs),
      ...gapWarnings(numbers),
    ],
    methods: [
      ...(limited ? [`Its values were winsorised to the range ${rangeText(limited)}, which was set in advance.`] : []),
      `Each ${measure.measure} has a score interval, which adds the variance of the noise to ${measure.variance}.`,
      'The intervals of differences and ratios, and their two-sided p-values, follow by the method of variance estimates recovery (MOVER).',
    ],
  };
};
