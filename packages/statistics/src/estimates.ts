/**
 * The types in which the library returns single numbers and fitted models. Each number has random
 * noise for privacy, so it comes with a confidence interval. A model predicts one column, its
 * label, from other columns, its features.
 */

/**
 * Compares a noised number with the truth. Only `kubectl symphony try` knows these facts, because
 * it reads local records. Each of its runs asks the same question with new noise.
 */
export interface TrialFacts {
  /** The number that plain SQL gives. Null if plain SQL gives NULL, or has no such row. */
  readonly truth: number | null;
  /** The root of the mean squared error over the runs. */
  readonly typicalError?: number;
  /** The median over the runs of the interval's whole width. Infinite if most are open. */
  readonly typicalWidth?: number;
  /** The share of the runs whose interval held the truth, from 0 to 1. */
  readonly coverage?: number;
}

/** A number with the 95 % interval of its true value. An open end is infinite. */
export interface Estimate extends Partial<TrialFacts> {
  readonly value: number;
  readonly low: number;
  readonly high: number;
  /**
   * Present if `value` is shrunk toward the other cells of its series or two-way table: the number without that. The
   * interval is the same for both. Take this one for your own statistics.
   */
  readonly raw?: number;
  /** Present if the interval can't tell the number from zero. */
  readonly mostlyNoise?: true;
  /** Present if its group may be empty: noise alone may have lifted it over the minimum of people. */
  readonly faint?: true;
  /**
   * Present if the number may be biased. Despite its name, which the released JSON fixes, it is
   * unrelated to `mostlyNoise`. The notes give the cause. In an answer to SQL, the interval is
   * wider or open on the side of the bias.
   */
  readonly noiseOnly?: true;
  /** The interval that holds without any bias. Present if a possible bias has opened an end. */
  readonly unbiased?: { readonly low: number; readonly high: number };
  /**
   * The number with each person counted only up to the column's contribution bound. Unlike `value`,
   * it adds no estimate of the part beyond that bound, so its interval rests on no model.
   */
  readonly clipped?: { readonly value: number; readonly low: number; readonly high: number; readonly raw?: number };
}

/** A regression's coefficient. Its interval, standard error and p cover sampling and noise. */
export interface Coefficient extends Estimate {
  /** Such as '(intercept)', 'age' or 'sex[M]'. */
  readonly term: string;
  readonly standardError: number;
  /** It is NaN if the term has no interval, and null in JSON. */
  readonly p: number;
  readonly oddsRatio?: Estimate;
  /** In a Cox model. It is adjusted for the other terms. */
  readonly hazardRatio?: Estimate;
  /** In a Poisson model. */
  readonly rateRatio?: Estimate;
}

/** Wald's test that all terms of a categorical column, or of an interaction, are zero. */
export interface JointTest {
  /** Such as 'ward' or 'treated:sex'. */
  readonly of: string;
  readonly chiSquare: number;
  readonly degreesOfFreedom: number;
  readonly p: number;
  /** Present if one of its terms may be biased. */
  readonly noiseOnly?: true;
}

/** The mean risk that a logistic model predicts if nobody, and if everybody, has the term `of`. */
export interface AdjustedRisks {
  readonly of: string;
  readonly unexposed: Estimate;
  readonly exposed: Estimate;
  readonly difference: Estimate;
  /** Absent if the noise has taken a risk to zero or below. */
  readonly ratio?: Estimate;
  /** It tests the difference, and is NaN if the exposure has no interval. */
  readonly p: number;
}

/**
 * The ways in which a private regression departs from a plain one. To limit one person's influence,
 * it gives unusual people less weight and clips large residuals. Shares lie between 0 and 1.
 */
export interface Weighting {
  /** The share of all weight that people with unusual features lost. */
  readonly removed: Estimate;
  /** The features with a long tail on one side. */
  readonly skewed: readonly string[];
  /**
   * `limit` is the size at which a typical person's residual is clipped, in the label's unit.
   * Limits can differ between people. `clipped` is the share of people beyond their own limit.
   */
  readonly residuals?: { readonly limit: number; readonly clipped: Estimate };
  /** A Poisson model cuts a longer time at risk to this length, and its events in proportion. */
  readonly longestExposure?: number;
}

export interface SurvivalCurve {
  /** The curve's value of the grouping column `by`. Null if the fit has no groups. */
  readonly group: string | null;
  readonly people: Estimate;
  readonly events: Estimate;
  /** Its value is infinite if the curve stays above one half. */
  readonly median: Estimate;
  /**
   * This group's hazard divided by that of the reference group, which is the first curve with this
   * field. It covers the time up to `until`, after which noise hides the people at risk in one of
   * the two groups. Only groups whose events stand out from the noise are compared.
   */
  readonly hazardRatio?: Estimate & { readonly until: number };
  /** The same ratio until the time `split`, and after it. Proportional hazards make them equal. */
  readonly hazardRatioByPeriod?: { readonly split: number; readonly early: Estimate; readonly late: Estimate };
  /** The people whose follow-up ended before the last time, without the event. */
  readonly censoredEarly?: Estimate;
  /** The share of people without the event. The curve ends where too few are at risk. */
  readonly points: readonly (Estimate & {
    readonly time: number;
    /** The people at risk in the step that ends at this time. Its interval covers noise alone. */
    readonly atRisk: Estimate;
  })[];
}

/**
 * A linear discriminant across Vaults, which scores how much a person resembles the labelled
 * people. Its intervals cover noise, but no sampling error.
 */
export interface Lookalike {
  /** The people whose label is true. */
  readonly labelled: Estimate;
  /** Each term's coefficient, which has no interval, and its mean in both groups. */
  readonly terms: readonly {
    readonly term: string;
    readonly coefficient: number;
    readonly labelled: Estimate;
    readonly others: Estimate;
  }[];
}

/** Says how well a model predicts, and from which columns. */
export interface PredictorCard {
  /** The AUC for two classes, the accuracy for more, and R squared for a number. */
  readonly metric: 'auc' | 'accuracy' | 'r2';
  /** The quality to expect on new people. Its interval covers noise and sampling. */
  readonly quality: Estimate;
  /** The quality of a constant guess: 0.5, the share of the most common class, or 0. */
  readonly baseline: Estimate;
  /** In the order of the model's columns. Boosted trees have none. */
  readonly columns: readonly {
    readonly column: string;
    /** The standard deviation of its effect over the people, in the unit of the scores. */
    readonly importance: number;
    /** The noised share of the people in each of the model's bins, and last in `missing`. */
    readonly shares: readonly number[];
  }[];
  /** The columns that alone nearly give the label away. */
  readonly leaking: readonly string[];
}

export interface FitStatistics {
  readonly trusted: boolean;
  /** The reasons not to trust the fit, each with what to change. */
  readonly problems: readonly string[];
  /** The number of people in the fit. Null if they were too few to show. */
  readonly people: Estimate | null;
  /** The people who were left out for a NULL. */
  readonly incomplete: Estimate | null;
  /** In a Cox model, the people with the event. */
  readonly events?: Estimate;
  readonly coefficients: readonly Coefficient[];
  /** In the order of `coefficients`. It holds sampling and noise, and can be infinite. */
  readonly covariance?: readonly (readonly number[])[];
  readonly jointTests?: readonly JointTest[];
  readonly risks?: AdjustedRisks;
  readonly weighting?: Weighting;
  /** Warnings about single terms, which leave the fit trusted. */
  readonly cautions?: readonly string[];
  /** A fit across Vaults has this, and no `coefficients`. */
  readonly lookalike?: Lookalike;
  readonly curves: readonly SurvivalCurve[];
  readonly logRank?: { readonly chiSquare: number; readonly degreesOfFreedom: number; readonly p: number };
  /** The area under the ROC curve, measured on the people to whom the model was fitted. */
  readonly auc?: Estimate;
  /** For a predictor and for boosted trees, once their last round has measured them. */
  readonly card?: PredictorCard;
  /** The content of the model's file. */
  readonly model?: object;
}
