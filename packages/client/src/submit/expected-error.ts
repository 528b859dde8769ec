/** Predicts an answer's noise from the plan alone, for `resolve` and the console. */
import { noteOf, type Note } from '@scs/protocol/core';
import {
  cellLabels,
  cellsPerSubjectOf,
  computeOf,
  hasThreshold,
  measuresOf,
  reportOf,
  trainingOf,
  vectorOf,
  type NoisedSum,
  type Plan,
  type PlanMeasure,
  type PlanVector,
} from '@scs/protocol/plan';
import { clippingNote, featureBounds } from '../spec-query/vector.ts';
import {
  countHalfWidth,
  rankHalfWidth,
  sumHalfWidth,
  vectorHalfWidth,
  type NoiseParameters,
} from '../spec-query/interval.ts';
import { measureName } from '../spec-query/measures.ts';

export interface ExpectedError {
  /** The half width of the 95 % interval, such as "±10". */
  readonly figure: string;
  readonly meaning: string;
}
interface NumberError extends ExpectedError {
  readonly name: string;
  /** The noise equals the maximum contribution of this many subjects. */
  readonly subjects: number;
  readonly advice: string;
}

/** Noise that equals fewer subjects than this causes no warning. */
const MIN_DROWNED_SUBJECTS = 100;
/**
 * There is no warning either if a cell may hold this many times more subjects than the noise
 * equals.
 */
const AMPLE_FACTOR = 1000;
/** A threshold that works with this many subjects per Vault causes no warning. */
const MIN_VAULT_SUBJECTS = 500;
const MAX_NAMED = 4;
/** The texts illustrate an error by a cell of this many subjects. */
const EXAMPLE_SUBJECTS = 1000;
const MILLION = 1e6;
const RAISE_EPSILON = 'Raise epsilon';

const wholeNumberText = (n: number): string => Math.ceil(n).toLocaleString('en-US');

const measureError = (measure: PlanMeasure, of: NoiseParameters): NumberError => {
  const name = `the ${measureName(measure)}`;
  const advice = `${RAISE_EPSILON}, or ask for fewer measures`;
  if (measure.kind === 'quantile') {
    const subjects = rankHalfWidth(measure, of);
    const meaning = `subjects in the rank of ${name}: ±${(subjects / EXAMPLE_SUBJECTS).toFixed(3)} over 1,000 subjects`;
    return { name, subjects, advice, figure: `±${wholeNumberText(subjects)}`, meaning };
  }
  const width = sumHalfWidth(measure, of);
  const meaning = `on each total of ${measure.column}: about ±${wholeNumberText(width / EXAMPLE_SUBJECTS)} on an average over 1,000 subjects`;
  return {
    name,
    subjects: width / Math.max(1, -measure.low, measure.high),
    advice,
    figure: `±${wholeNumberText(width)}`,
    meaning,
  };
};

/** Every number of a vector gets the same noise, which depends on the vector's bound. */
const vectorErrors = (vector: PlanVector, plan: Plan, sum: NoisedSum): NumberError[] => {
  const width = vectorHalfWidth(vector, sum);
  const shared = { figure: `±${wholeNumberText(width)}`, meaning: 'on each sum of the vector, in 95 of 100 cases' };
  const bounds = featureBounds(plan) ?? [];
  if (bounds.length < 2)
    return [{ ...shared, name: 'each sum', subjects: width / vector.bound, advice: RAISE_EPSILON }];
  const largest = Math.max(...bounds);
  const nameOf = (i: number): string => vector.names?.[i] ?? `number ${i}`;
  const adviceOnLargest = `The noise follows ${nameOf(bounds.indexOf(largest))}, of up to ${wholeNumberText(largest)} a subject: lower its "most", or ask for it in a task of its own`;
  return bounds.map((most, i) => ({
    ...shared,
    name: nameOf(i),
    subjects: width / Math.min(most, vector.bound),
    advice: largest > 2 * most ? adviceOnLargest : `${RAISE_EPSILON}, or ask for fewer features`,
  }));
};

const errorsOf = (plan: Plan, sum: NoisedSum): NumberError[] => {
  const vector = vectorOf(plan);
  const noised = { ...plan, ...sum, cellsPerSubject: cellsPerSubjectOf(plan), vector, threshold: hasThreshold(plan) };
  const width = countHalfWidth(noised);
  const meaning = 'on each count, in 95 of 100 cases';
  return [
    { name: 'each count', subjects: width, advice: RAISE_EPSILON, figure: `±${wholeNumberText(width)}`, meaning },
    ...(measuresOf(plan) ?? []).map((measure) => measureError(measure, noised)),
    ...(vector ? vectorErrors(vector, plan, sum) : []),
  ];
};

const drowningWarnings = (drowned: readonly NumberError[]): Note[] =>
  [...Map.groupBy(drowned, ({ advice }) => advice)].map(([advice, errors]) => {
    const names = errors.slice(0, MAX_NAMED).map(({ name }) => name);
    const more = errors.length > names.length ? ` and ${errors.length - names.length} more` : '';
    const subjects = wholeNumberText(Math.min(...errors.map((error) => error.subjects)));
    return noteOf(
      'noise-expected',
      `Noise will drown ${names.join(', ')}${more}, unless far more than ${subjects} subjects stand behind the number. ${advice}.`,
      { columns: errors.map(({ name }) => name) },
    );
  });

/**
 * A noised threshold is off by about `misses` / epsilon subjects. It takes `needs` / epsilon subjects to select any
 * (docs/design/models.md, "Selecting the top scores").
 */
const THRESHOLD = { misses: 5, needs: 15, instead: 'chance or a rule' };
/**
 * The scores of SQL lie far apart, so a threshold leans toward the edge of a tie
 * (docs/design/models.md, "One row for each person").
 */
const THRESHOLD_IN_SQL = { misses: 15, needs: 20, instead: 'WHERE' };
/** A threshold causes no warning if a Vault may hold this many times the subjects it needs. */
const AMPLE_FOR_THRESHOLD = 10;

interface NoiseForecast {
  readonly errors: readonly ExpectedError[];
  readonly warnings: readonly Note[];
}

/** The forecast for an audience of the best subjects, whom a noised threshold selects. */
const thresholdForecast = (plan: Plan, subjectsInVault: number): NoiseForecast => {
  const compute = computeOf(plan);
  const bestPerMillion = compute?.output.kind === 'audience' ? compute.output.bestPerMillion : undefined;
  if (bestPerMillion === undefined) return { errors: [], warnings: [] };
  const { misses, needs, instead } = plan.kind === 'rows' ? THRESHOLD_IN_SQL : THRESHOLD;
  // A plan's epsilon is in millionths.
  const overEpsilon = (subjects: number): number => (subjects * MILLION) / Number(plan.epsilon);
  const error = {
    figure: `±${wholeNumberText(overEpsilon(misses))}`,
    meaning: "subjects in the size of each Vault's audience, as a rule",
  };
  const neededSubjects = (overEpsilon(needs) * MILLION) / bestPerMillion;
  const maySelectNobody = neededSubjects > Math.max(MIN_VAULT_SUBJECTS, subjectsInVault / AMPLE_FOR_THRESHOLD);
  if (!maySelectNobody) return { errors: [error], warnings: [] };
  const text = `A Vault in which fewer than ${wholeNumberText(neededSubjects)} subjects take part will often select nobody. Raise best or epsilon, or select by ${instead}.`;
  return { errors: [error], warnings: [noteOf('empty-audience-expected', text)] };
};

const clippingWarnings = (plan: Plan): Note[] => {
  const vector = vectorOf(plan);
  if (!vector || !featureBounds(plan)) return [];
  const clipping = clippingNote(vector.bound, plan);
  if (!clipping) return [];
  return [noteOf('vector-clipped', `The sums may be too low: ${clipping}. Leave bound out to avoid that.`)];
};

const distinctErrors = (errors: readonly ExpectedError[]): ExpectedError[] => {
  const byText = new Map(errors.map(({ figure, meaning }) => [figure + meaning, { figure, meaning }]));
  return [...byText.values()];
};

/**
 * Returns nothing for a SQL report or a training, which have their own forecasts. `subjectsAtMost`
 * comes from the Vaults' size bands, if they are known.
 */
export const expectedError = (plan: Plan, sum: NoisedSum, subjectsAtMost = 0): NoiseForecast => {
  if (reportOf(plan) || trainingOf(computeOf(plan))) return { errors: [], warnings: [] };
  const errors = errorsOf(plan, sum);
  const inCell = subjectsAtMost / cellLabels(plan).length;
  const drowned = errors.filter(({ subjects }) => subjects >= MIN_DROWNED_SUBJECTS && AMPLE_FACTOR * subjects > inCell);
  const threshold = thresholdForecast(plan, subjectsAtMost / sum.vaults);
  return {
    errors: distinctErrors([...errors, ...threshold.errors]),
    warnings: [...drowningWarnings(drowned), ...threshold.warnings, ...clippingWarnings(plan)],
  };
};
