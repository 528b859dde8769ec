/** The library's estimates, of single numbers and of fits. */

/** The facts about a noised number that only `kubectl symphony try` knows. */
export interface TrialFacts {
  /** The number that plain SQL gives. Null if that is NULL, or has no such row. */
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
  /** Present if the interval can't tell the number from zero. */
  readonly mostlyNoise?: true;
  /** Present if the number may be biased. The notes say why, and SQL widens or opens that side. */
  readonly noiseOnly?: true;
  /** Where a side is open for that reason, the interval that holds if there is no bias. */
  readonly unbiased?: { readonly low: number; readonly high: number };
  /** The number with each person cut to the column's `bound`. Its interval rests on no model. */
  readonly clipped?: { readonly value: number; readonly low: number; readonly high: number };
}

/** Its interval, standard error and p-value hold both sampling and noise. */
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

/** Wald's test that all terms of a listed column, or of an interaction, are zero. */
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

/** The ways in which a regression departs from a plain one. Shares lie between 0 and 1. */
export interface Weighting {
  /** The share of all weight that people with unusual features lost. */
  readonly removed: Estimate;
  /** The features with a long tail on one side. */
  readonly skewed: readonly string[];
  /** The limit of a usual person's residual, in the label's unit, and the share beyond theirs. */
  readonly residuals?: { readonly limit: number; readonly clipped: Estimate };
  /** A longer exposure counts as this long, and its events in proportion. */
  readonly longestExposure?: number;
}

export interface SurvivalCurve {
  /** The value of the column `by`, or null without one. */
  readonly group: string | null;
  readonly people: Estimate;
  readonly events: Estimate;
  /** Its value is infinite if the curve stays above one half. */
  readonly median: Estimate;
  /** Over the first curve that has one, until noise hides those at risk in one of the two. */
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

/** A linear discriminant across Vaults. Its intervals cover noise alone. */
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

export interface FitStatistics {
  readonly trusted: boolean;
  /** The reasons not to trust the fit, each with what to change. */
  readonly problems: readonly string[];
  /** Null if they were too few. */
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
  /** It is measured on the people to whom the model was fitted. */
  readonly auc?: Estimate;
  /** The content of the model's file. */
  readonly model?: object;
}
