/**
 * Fisher's linear discriminant, from noised moments of terms that lie between 0 and 1
 * (docs/design/models.md, "Lookalikes"). Its score is the label's log-odds if both groups are normal, with one
 * covariance.
 */
import { eigenpairs, inner, times, withEigenvalues } from '@scs/protocol/plan';
import { total } from '../../numbers/total.ts';

export interface Noised {
  readonly value: number;
  /** The standard deviation of its noise. */
  readonly deviation: number;
}

export interface GroupMoments {
  readonly people: Noised;
  /** One for each term. */
  readonly sums: readonly Noised[];
}

export interface Moments {
  readonly yes: GroupMoments;
  readonly no: GroupMoments;
  /** For each two terms, the sum of their products over both groups. */
  readonly products: readonly (readonly Noised[])[];
}

export interface Discriminant {
  readonly intercept: number;
  readonly coefficients: readonly number[];
  /** Whether the groups lie further apart than noise and sampling alone would put them. */
  readonly isClear: boolean;
  /** The indices of the terms in a combination whose variance noise hides. */
  readonly hiddenTerms: readonly number[];
}

/** The groups' squared distance must be so many times the one that is expected by chance. */
const CLEAR_RATIO = 5;
/** Without noise, this keeps collinear terms from dividing by zero. */
const LEAST_VARIANCE = 1e-9;
/** A term counts as hidden if this share of it lies in hidden directions. */
const HIDDEN_SHARE = 0.2;

export const meansOf = ({ people, sums }: GroupMoments): Noised[] =>
  sums.map((sum) => {
    const value = Math.min(1, Math.max(0, sum.value / people.value));
    return { value, deviation: Math.hypot(sum.deviation, value * people.deviation) / people.value };
  });

/** The covariance within the groups. */
const covarianceOf = ({ yes, no, products }: Moments): Noised[][] => {
  const people = yes.people.value + no.people.value;
  const groups = [yes, no].map((group) => ({ size: group.people.value, means: meansOf(group) }));
  return products.map((row, i) =>
    row.map((product, j) => {
      const explained = groups.map(({ size, means }) => size * means[i]!.value * means[j]!.value);
      const errors = groups.flatMap(({ size, means }) => [
        size * means[i]!.value * means[j]!.deviation,
        size * means[j]!.value * means[i]!.deviation,
      ]);
      return {
        value: (product.value - total(explained)) / people,
        deviation: Math.hypot(product.deviation, ...errors) / people,
      };
    }),
  );
};

export const discriminantOf = (moments: Moments): Discriminant => {
  const { yes, no } = moments;
  const ofYes = meansOf(yes);
  const ofNo = meansOf(no);
  const covariance = covarianceOf(moments);
  const pairs = eigenpairs(covariance.map((row) => row.map(({ value }) => value)));
  // Noise moves an eigenvalue by about the norm of one row of the noise matrix, and could make it
  // negative. So the eigenvalues get a floor before they are inverted.
  const noise = Math.hypot(...covariance.flat().map(({ deviation }) => deviation)) / Math.sqrt(pairs.length);
  const floor = Math.max(noise, LEAST_VARIANCE);
  const inverse = withEigenvalues(pairs, (value) => 1 / Math.max(value, floor));
  // This matrix projects onto the directions whose variance noise hides. Its diagonal has each
  // term's share in them.
  const hidden = withEigenvalues(pairs, (value) => Number(value < 2 * floor));

  const difference = ofYes.map(({ value }, i) => value - ofNo[i]!.value);
  const middle = ofYes.map(({ value }, i) => (value + ofNo[i]!.value) / 2);
  const coefficients = times(inverse, difference);
  const priorLogOdds = Math.log(yes.people.value / no.people.value);

  // Even equal groups would show a squared Mahalanobis distance of about bySampling + byNoise.
  const bySampling = pairs.length * (1 / yes.people.value + 1 / no.people.value);
  const byNoise = total(inverse.map((row, i) => row[i]! * (ofYes[i]!.deviation ** 2 + ofNo[i]!.deviation ** 2)));
  return {
    intercept: priorLogOdds - inner(coefficients, middle),
    coefficients,
    isClear: inner(coefficients, difference) > CLEAR_RATIO * (bySampling + byNoise),
    hiddenTerms: [...hidden.keys()].filter((i) => hidden[i]![i]! > HIDDEN_SHARE),
  };
};
