/**
 * The empirical constants of a weighted fit's rounds. They affect precision, and never privacy.
 * Stored rounds replay with them, so a change needs a new version of the protocol.
 *
 * Unless a comment names other data, the constants were tuned together on the clinical data sets
 * RHC and GUSTO-I, and on the models `TUNED` of tools/bench/fits/adjusted.ts. That benchmark's
 * `HELD_OUT` models check them.
 */

/**
 * The standard deviation divided by the mean absolute deviation. A normal distribution has 1.25.
 */
export const DEVIATION_RATIO = 1.3;

/** The bounds on the norms of one person's gradient and Hessian (bounds.ts). */
export const BOUNDS = {
  /** The bounds widen until the noise has this part of the sampling variance. */
  noiseShare: 0.4,
  /** Under wider bounds, rounding a person's vector to integers would show in the answer. */
  maxMultiplier: 400,
};

/** The person whose vector just fits the narrowest bounds. */
export const USUAL_PERSON = {
  /** People who matter to the Hessian have about so many times the mean risk. */
  riskRatio: 2,
  /** The same for the rate of a Poisson model. */
  rateRatio: 1.2,
  /** A logistic residual reaches 1 - risk. The bound fits risks down to this times the mean. */
  lowRiskRatio: 0.7,
  /** A logistic model's curvature is at most 0.25, and few people have that. */
  maxCurvature: 0.22,
};

/** The Hessian's share of the budget that it has in common with the gradient. */
export const HESSIAN_SHARE = {
  least: 0.05,
  most: 0.5,
  /** Noise moves the eigenvalues of p terms by up to 2 sqrt(p) deviations (Wigner's law). */
  spectralNorm: 2,
  /**
   * Even with few terms, an eigenvalue must be this many times its noise, as whitening may be poor.
   */
  leastSignalToNoise: 16,
  /** Earlier rounds have less budget, and their Hessians get so many times the share. */
  earlyFactor: 2,
};

/** The limit at which a numeric label's residuals are clipped. */
export const RESIDUAL_LIMIT = {
  /** In standard deviations. This clips 1.2 % of normal residuals. */
  leastDeviations: 2.5,
  /** The limit grows while more than this share of the people is clipped on one side alone. */
  oneSidedShare: 0.01,
  /** One round changes the limit by a factor between these two. */
  leastFactor: 0.4,
  mostFactor: 3,
};

/** An exposure time counts in full up to at least so many standard deviations above the mean. */
export const EXPOSURE_DEVIATIONS = 3;

/** The damping of Newton's steps. Lengths are changes of the linear predictor. */
export const DAMPING = {
  /** The radius of the trust region, as a root mean square over people. */
  trustRadius: 2.5,
  /** A step may always move a category's linear predictor this far. */
  categoryRadius: 1,
  /** Only the part of a change beyond this many deviations of noise can widen that radius. */
  noiseDeviations: 2,
  /** James-Stein shrinkage keeps at least this fraction of a step. */
  leastShrinkage: 0.5,
  maxInterceptCorrection: 1,
  /** Fisher's discriminant takes at least this share of the label's variance as unexplained. */
  leastUnexplained: 0.4,
};

/** Whitening stretches a person's row into z, whose entries are about uncorrelated (basis.ts). */
export const WHITENING = {
  /**
   * Limits a rare category's |z|^2 to this many times the usual. More would only cost it weight.
   */
  maxLeverage: 3,
  /** This keeps a constant or collinear column from being stretched until its rounding shows. */
  leastRidge: 0.000_1,
  /**
   * Whitening raises the Hessian's eigenvalues to this fraction of the floor that a Newton step
   * uses. A basis that is stretched too far does less harm than a step that is too long.
   */
  eigenvalueFloor: 0.6,
};

/**
 * The sum of the unweighted gradients minus the weighted ones, which measures the fit's bias. These
 * constants were tuned with tools/bench/bias, on seeds below 1000.
 */
export const LOST_GRADIENT = {
  /** Its part of the last round's budget. */
  share: 0.08,
  /**
   * Its bound as a fraction of the gradient's. Less means less noise, but hides more of the bias.
   */
  norm: 0.5,
};

/**
 * A label that is mostly zero. These constants were tuned like `LOST_GRADIENT`, and on Hillstrom's
 * data set of an e-mail campaign.
 */
export const SPARSE_LABEL = {
  /** The histogram's part of the second round's budget. */
  share: 0.4,
  /** The least share of the people whose label is zero. */
  leastZeros: 0.6,
  /** Noise alone gives a count of so many standard deviations once in 700 times. */
  clearDeviations: 3,
  /** The limit of the residuals, over the root mean square of the labels that are not zero. */
  limitRatio: 4,
  /** A limit beyond this part of the range would save too little noise to risk a bias. */
  wholeRangeFrom: 0.5,
  /** Replaces `WHITENING.maxLeverage`, which makes intervals a third wider on Hillstrom's data. */
  maxLeverage: 30,
  /** Under a wider bound of the gradient, the rounding of the zeros' tiny residuals would show. */
  maxMultiplier: 20,
  /**
   * A typical residual counts as at least this fraction of the nonzero labels' root mean square, so
   * that the sum of squared gradients (`meatSegment`) clips none of those labels.
   */
  leastResidualSize: 1 / 6,
  /** Counts with a lower root mean square are rare events, which `SPARE_EVENTS` allows for. */
  leastCount: 4,
};
