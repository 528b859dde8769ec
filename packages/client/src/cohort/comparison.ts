/** Compares the risks, rates or means of two groups of a cohort, by one statement. */
import { noteOf } from '@scs/protocol/core';
import { formatRoughly, Z95 } from '@scs/statistics/numbers';
import { NOT_NEGATIVE } from '@scs/statistics/answer';
import { centringOf } from '@scs/planner/formats';
import { mapped } from '@scs/statistics/fit';
import type { RowColumn } from '@scs/planner';
import {
  deltaMethod,
  contrastOf,
  countOf,
  estimateOf,
  scoreInterval,
  SHARES,
  valuesOf,
  type ComparedGroup,
  type Comparison,
  type ComparisonSpec,
  type Formula,
  type Noised,
  type Quotient,
  type ScoreInterval,
} from '@scs/statistics/cohort';
import { unitNoise } from '../sql/asking/bounds/sum-bound.ts';
import {
  columnNamed,
  groupedSql,
  groupsOf,
  rangedColumn,
  rangeText,
  SpecError,
  type Cohort,
  type Group,
} from './columns.ts';
import type { CohortAnalysis, ExpectedSetting } from './analysis.ts';
import { centredSumSql, groupWarnings, uncentredSum, productsSql, sumOfSquaredDeviations, squaresSql, sumsIn } from './sums.ts';

const DEFAULT_PER = 1000;

/** Its inputs are a group's people, and then its aggregates. The outcome's comes first. */
interface Measure extends Pick<Comparison, 'measure' | 'unit'> {
  readonly aggregates: readonly string[];
  readonly output: string;
  readonly variance: string;
  readonly quotient: (inputs: readonly Noised[]) => Omit<Quotient, 'inputs' | 'numerator'>;
}

const PEOPLE: Formula = ([people]) => people!;
const totalAt =
  (column: RowColumn, index: number): Formula =>
  (values) =>
    uncentredSum(column, values[0]!, values[index]!);

const isBinary = ({ values: { type, low, high } }: RowColumn): boolean => type !== 'decimal' && low === 0 && high === 1;

const riskOf = (outcome: RowColumn): Measure => ({
  measure: 'risk',
  unit: undefined,
  aggregates: [centredSumSql(outcome)],
  output: `the number of people with ${outcome.name}`,
  variance: 'the binomial variance',
  quotient: ([people]) => ({ denominator: PEOPLE, sampling: [0, people!.value, -people!.value], range: SHARES }),
});

const meanOf = (outcome: RowColumn): Measure => ({
  measure: 'mean',
  unit: outcome.unit,
  aggregates: [centredSumSql(outcome), squaresSql(outcome)],
  output: `the sum of ${outcome.name} (${rangeText(outcome)}), and the sum of its squares`,
  variance: "the group's own sample variance",
  quotient: (inputs) => {
    const [people = 0, centredSum = 0, squares = 0] = valuesOf(inputs);
    // Dividing by n - 3 gives the variance of Student's t distribution.
    const variance = Math.max(0, sumOfSquaredDeviations(outcome, people, centredSum, squares)) / Math.max(people - 3, 0.01);
    return { denominator: PEOPLE, sampling: [people * variance, 0, 0], range: outcome.values };
  },
});

/** The events' variance over Poisson's. It is near 1 as long as noise or few events hide it. */
const dispersionOf = (outcome: RowColumn, time: RowColumn, inputs: readonly Noised[]): number => {
  const events = Math.max(0, totalAt(outcome, 1)(valuesOf(inputs)));
  const rate = events / totalAt(time, 2)(valuesOf(inputs));
  // Both values of a binary outcome lie at an end of its range, so its squares need no sum.
  const [n = 0, y = 0, t = 0, tt = 0, yt = 0, yy = n * centringOf(outcome.values).middleOfSquares] = valuesOf(inputs);
  const residuals =
    sumOfSquaredDeviations(outcome, n, y, yy) - 2 * rate * (yt - (y * t) / n) + rate ** 2 * sumOfSquaredDeviations(time, n, t, tt);
  const priorEvents = 1 + inputs[1]!.deviation;
  return (Math.max(0, residuals) + priorEvents) / (events + priorEvents);
};

const rateOf = (outcome: RowColumn, time: RowColumn, per: number): Measure => ({
  measure: 'rate',
  unit: `per ${per.toLocaleString('en-US', { maximumSignificantDigits: 15 })} ${time.unit ?? time.name}`,
  aggregates: [
    centredSumSql(outcome),
    centredSumSql(time),
    squaresSql(time),
    productsSql(outcome, time),
    ...(isBinary(outcome) ? [] : [squaresSql(outcome)]),
  ],
  output: `the sums of ${outcome.name} and ${time.name}, of their squares and of their product`,
  variance: 'a Poisson variance scaled by the dispersion between people',
  quotient: (inputs) => {
    const denominator = totalAt(time, 2);
    const slope = dispersionOf(outcome, time, inputs) * denominator(valuesOf(inputs));
    return { denominator, sampling: [0, slope, 0], range: NOT_NEGATIVE };
  },
});

/** Whether the range is so much wider than the values that noise hides their spread. */
const hidesSpread = (outcome: RowColumn, inputs: readonly Noised[]): boolean => {
  const { value, deviation } = deltaMethod(inputs, ([n, centredSum, squares]) =>
    sumOfSquaredDeviations(outcome, n!, centredSum!, squares!),
  );
  return deviation > 0 && value < Z95 * deviation;
};

const checkedColumns = (spec: ComparisonSpec, cohort: Cohort) => {
  const by = columnNamed(cohort, spec.by, ['by']);
  const outcome = rangedColumn(cohort, spec.outcome, ['outcome']);
  const time = spec.time === undefined ? undefined : rangedColumn(cohort, spec.time, ['time']);
  if (outcome.definition === by.definition || outcome.definition === time?.definition)
    throw new SpecError(['outcome'], `${outcome.name} is also the group or the time. Choose another column.`);
  if (spec.per !== undefined && !(time && spec.per > 0 && spec.per < Infinity))
    throw new SpecError(['per'], 'per is a positive number, and goes with time.');
  for (const [field, { name, values }] of time ? Object.entries({ outcome, time }) : [])
    if (values.low < 0)
      throw new SpecError(
        [field],
        `${name} may be negative, which a rate does not allow. Add ${name} >= 0 to the cohort.`,
      );
  return { by, outcome, time };
};

/** It is the most noise, which a mean has at either end of its range. */
const precisionOf = ({ measure, aggregates }: Measure, outcome: RowColumn, setting: ExpectedSetting): string => {
  const { rho, draws, people = 2000 } = setting;
  const ofTotal = Z95 * Math.SQRT2 * centringOf(outcome.values).reach * unitNoise(rho / (aggregates.length + 1), draws);
  if (measure === 'rate') return `noise of ±${Math.ceil(ofTotal)} events in each group, beside sampling error`;
  const noise = (Math.SQRT2 * ofTotal) / (people / 2);
  const amount = measure === 'risk' ? `${formatRoughly(100 * noise)} points` : formatRoughly(noise);
  return `noise of up to ±${amount} in the difference of two groups of ${formatRoughly(people / 2)}, beside sampling error`;
};

/** Throws SpecError. */
export const planComparison = (spec: ComparisonSpec, cohort: Cohort): CohortAnalysis<Comparison> => {
  const { by, outcome, time } = checkedColumns(spec, cohort);
  const named = groupsOf(by, spec.reference, 2);
  const per = time ? (spec.per ?? DEFAULT_PER) : 1;
  const chosen = time ? rateOf(outcome, time, per) : (isBinary(outcome) ? riskOf : meanOf)(outcome);
  const { measure, unit, aggregates } = chosen;
  const required = time ? [outcome, time] : [outcome];
  const numerator = totalAt(outcome, 1);

  const estimated = (group: Group, inputs: readonly Noised[] | null) => {
    const plain = inputs && scoreInterval({ inputs, numerator, ...chosen.quotient(inputs) });
    const score: ScoreInterval | null = plain && ((z) => mapped(plain(z), (quotient) => per * quotient));
    const shown: ComparedGroup = {
      ...group,
      people: inputs && countOf(inputs[0]!),
      estimate: score && score(Z95),
      ...(measure !== 'mean' && { events: inputs && countOf(deltaMethod(inputs, numerator)) }),
      ...(time && { time: inputs && estimateOf(deltaMethod(inputs, totalAt(time, 2)), NOT_NEGATIVE) }),
    };
    return { score, shown, isNoisy: inputs !== null && measure === 'mean' && hidesSpread(outcome, inputs) };
  };
  return {
    sql: groupedSql(cohort, { by, required, aggregates }),
    weight: (aggregates.length + 1) / 2,
    outputs: [`for each value of ${by.name}: the number of people, and ${chosen.output}`],
    precision: (setting) => precisionOf(chosen, outcome, setting),
    read: ({ statements }) => {
      const [first, second] = named.map((group) =>
        estimated(group, sumsIn(statements[0]!, group)?.flatMap(({ numbers }) => numbers) ?? null),
      );
      const groups = [first!.shown, second!.shown] as const;
      const contrast = contrastOf(first!.score, second!.score);
      const timeless = groups.filter(({ people, estimate }) => people && !estimate);
      return {
        kind: 'comparison',
        measure,
        by: by.name,
        outcome: outcome.name,
        time: time?.name,
        unit,
        groups,
        ...contrast,
        warnings: [
          ...groupWarnings(statements, groups),
          ...(first!.isNoisy || second!.isNoisy
            ? [
                noteOf(
                  'noisy-outcome',
                  `Noise far outweighs sampling error, because ${outcome.name} may reach ${rangeText(outcome)}. Narrower limits in the cohort would lower it.`,
                  { columns: [outcome.name] },
                ),
              ]
            : []),
          ...timeless.map(({ label }) =>
            noteOf(
              'noisy-time-at-risk',
              `Noise hides the time at risk of "${label}". Narrow the limits of ${spec.time}.`,
              { columns: spec.time ? [spec.time] : [] },
            ),
          ),
          ...(contrast.difference && !contrast.ratio
            ? [
                noteOf('no-ratio', `There is no ratio, because a ${measure} may be zero or less.`, {
                  columns: [outcome.name],
                }),
              ]
            : []),
        ],
        methods: [
          `Each ${measure} has a score interval, which adds the variance of the noise to ${chosen.variance}.`,
          'The intervals of differences and ratios, and their two-sided p-values, follow by the method of variance estimates recovery (MOVER).',
        ],
      };
    },
  };
};
