/**
 * The chance that a lift's interval lies above zero, and the least effect for which that is likely
 * (docs/design/joins.md, "The forecast of a lift"). Each arm's mean is a noised sum over a noised count.
 */
import { normalTail, Z_OF_DRAWS, type Interval } from '../numbers/gaussian.ts';
import { total } from '../numbers/total.ts';

/** The usual power of an experiment, and its normal quantile. */
export const POWER = 0.8;
const Z_OF_POWER = 0.8416;
/** A count that may fall below the minimum, or near zero, gives no interval. */
const SAFE_DEVIATIONS = 3;

/** A sum of independent Gaussian draws: the signed deviation of each, by its name. Centred sums share draws. */
export type Noise = readonly (readonly [draw: string, deviation: number])[];

export const scaledNoise = (noise: Noise, factor: number): Noise =>
  noise.map(([draw, deviation]) => [draw, factor * deviation]);

const varianceOf = (noise: Noise): number =>
  total([...Map.groupBy(noise, ([draw]) => draw).values()].map((terms) => total(terms.map(([, one]) => one)) ** 2));

export interface NoisedArm {
  /** The noise on the count of its people, and on the sum of their values. */
  readonly count: Noise;
  readonly sum: Noise;
  /** Its share of all treated people, or of all who are held out. */
  readonly share: number;
}

/** One row of a lift, as its plan measures it. */
export interface Design {
  readonly treated: NoisedArm;
  readonly holdout: NoisedArm;
  /** The values that one person can have. */
  readonly range: Interval;
  /** A cell of fewer people is suppressed. */
  readonly threshold: number;
  /** Set if the arms are two measures. Their interval is then wider, as `correlationFactors` says. */
  readonly maySharePeople: boolean;
}

export interface Campaign {
  readonly people: number;
  /** The share of them who are held out. */
  readonly holdout: number;
  /** The mean without the campaign. If it is unknown, the worst in the lower half of the range counts. */
  readonly mean: number | undefined;
  /** The deviation of one person's value. If it is unknown, all values lie at the ends of the range, as those of a rate do. */
  readonly deviation: number | undefined;
  /** The budget, as a multiple of the design's. */
  readonly budget: number;
}

/** The standard error of the lift. Infinite if an arm has too few people. */
const standardError = (design: Design, campaign: Campaign, mean: number, effect: number): number => {
  const { low, high } = design.range;
  const arms = [
    { ...design.treated, sign: 1, part: 1 - campaign.holdout, own: mean + effect },
    { ...design.holdout, sign: -1, part: campaign.holdout, own: mean },
  ].map((arm) => ({ ...arm, people: campaign.people * arm.part * arm.share }));
  const isShown = ({ people, count }: (typeof arms)[number]): boolean =>
    people >= design.threshold + SAFE_DEVIATIONS * Math.sqrt(varianceOf(count) / campaign.budget);
  if (!arms.every(isShown)) return Infinity;

  const spreadAt = (own: number): number =>
    campaign.deviation === undefined ? (own - low) * (high - own) : campaign.deviation ** 2;
  const sampling = total(arms.map(({ own, people }) => spreadAt(own) / people));
  // The interval ends where both means are equal. The smaller arm moves farther to get there, so each count's noise
  // weighs as it does near the larger arm's mean (Fieller 1954).
  const meeting =
    total(arms.map(({ own, people }) => own * people ** 2)) / total(arms.map(({ people }) => people ** 2));
  const noise = arms.flatMap(({ sum, count, sign, people }) =>
    scaledNoise([...sum, ...scaledNoise(count, -meeting)], sign / people),
  );
  return Math.sqrt(sampling + varianceOf(noise) / campaign.budget);
};

/** Where an unknown mean is tried, as shares of the range. */
const POSSIBLE_MEANS = [0, 0.1, 0.2, 0.3, 0.4, 0.5];

const meansOf = ({ range: { low, high } }: Design, { mean }: Campaign): number[] =>
  mean === undefined ? POSSIBLE_MEANS.map((share) => low + share * (high - low)) : [mean];

/** By how many standard errors the effect exceeds the half width of its interval, in the worst row. */
const marginOf = (designs: readonly Design[], campaign: Campaign, effect: number): number => {
  const margins = designs.flatMap((design) =>
    meansOf(design, campaign).map((mean) => {
      const error = standardError(design, campaign, mean, Math.min(effect, design.range.high - mean));
      return effect / error - Z_OF_DRAWS * (design.maySharePeople ? Math.SQRT2 : 1);
    }),
  );
  return Math.min(...margins);
};

export const chanceToDetect = (designs: readonly Design[], campaign: Campaign, effect: number): number =>
  normalTail(-marginOf(designs, campaign, effect));

const PRECISION = 1.001;

/** Finds the least positive number up to `most` that is enough, by bisection. */
const leastEnough = (most: number, isEnough: (number: number) => boolean): number | undefined => {
  if (!isEnough(most)) return undefined;
  let [low, high] = [most * Number.EPSILON, most];
  while (high > low * PRECISION) {
    const middle = Math.sqrt(low * high);
    if (isEnough(middle)) high = middle;
    else low = middle;
  }
  return high;
};

/** The least effect that is detected with the chance `POWER`. Undefined if none fits into the range. */
export const detectableEffect = (designs: readonly Design[], campaign: Campaign): number | undefined => {
  const room = Math.min(
    ...designs.flatMap((design) => meansOf(design, campaign).map((mean) => design.range.high - mean)),
  );
  return leastEnough(room, (effect) => marginOf(designs, campaign, effect) >= Z_OF_POWER);
};

export type Lever = 'budget' | 'holdout' | 'people';

/** The least value of the lever, up to `most`, that detects the effect with the chance `POWER`. */
export const neededFor = (
  designs: readonly Design[],
  campaign: Campaign,
  effect: number,
  { lever, most }: { readonly lever: Lever; readonly most: number },
): number | undefined =>
  leastEnough(most, (value) => marginOf(designs, { ...campaign, [lever]: value }, effect) >= Z_OF_POWER);
