/**
 * The empirical constants of a weighted fit's rounds. They affect precision, and never privacy.
 * Stored rounds replay with them, so a change needs a new version of the protocol.
 *
 * Evidence, unless a constant names its own: they were chosen together on RHC, GUSTO-I and the
 * models `TUNED` of tools/bench/fits/adjusted.ts. That benchmark's `HELD_OUT` models check them.
 */

/** The standard deviation over the mean absolute one. It is 1.25 for a normal distribution. */
export const DEVIATION_RATIO = 1.3;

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
  /** A logistic residual is at most 1 - risk. The bound fits risks from this part of the mean. */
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
  /** However few the terms, an eigenvalue needs so many times its noise to survive a poor basis. */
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
  /** A category may always move this far, and further only beyond so many deviations of noise. */
  categoryRadius: 1,
  noiseDeviations: 2,
  /** The least factor of James and Stein. */
  leastShrinkage: 0.5,
  maxInterceptCorrection: 1,
  /** Fisher's discriminant takes at least this share of the label's variance as unexplained. */
  leastUnexplained: 0.4,
};

export const WHITENING = {
  /** Stretching a rare group beyond so many times the usual |z|^2 only takes its weight away. */
  maxLeverage: 3,
  /** This keeps a constant or collinear column from being stretched until its rounding shows. */
  leastRidge: 0.000_1,
  /** Over a step's floor. A basis that is stretched too far does less harm than a long step. */
  eigenvalueFloor: 0.6,
};

/** Evidence: tools/bench/bias, on seeds below 1000. */
export const LOST_GRADIENT = {
  /** Its part of the last round's budget. */
  share: 0.08,
  /** Its bound over the gradient's. A lower one has less noise, but understates more. */
  norm: 0.5,
};

/** A label that is mostly zero. Evidence: the same, and Hillstrom's e-mail campaign. */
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
  /** In place of `WHITENING`'s, whose ridge makes Hillstrom's intervals a third wider. */
  maxLeverage: 30,
  /** Under a wider bound of the gradient, the rounding of the zeros' tiny residuals would show. */
  maxMultiplier: 20,
  /** A usual residual is at least this part of the nonzero labels, so the meat clips none. */
  leastResidualSize: 1 / 6,
  /** Counts with a lower root mean square are rare events, which `SPARE_EVENTS` allows for. */
  leastCount: 4,
};
