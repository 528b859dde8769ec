/** The specs and the results of a cohort's two analyses: a baseline table and a comparison. */
import type { Note } from '@scs/protocol/core';

/** All names are columns of the cohort. */
export interface BaselineSpec {
  /** Without it, the table has one group. */
  readonly by?: string | undefined;
  /** The group that the others are compared with. The default is false, or the first value. */
  readonly reference?: string | undefined;
  /** The default is every other column. A number is shown by its median and its quartiles. */
  readonly variables?: readonly string[] | undefined;
  /** These numbers are shown by their mean and standard deviation instead. */
  readonly means?: readonly string[] | undefined;
  /** A median's histogram has up to about so many bins. The default is 20. */
  readonly bins?: number | undefined;
}

export interface ComparisonSpec {
  /** A column whose values are the groups. */
  readonly by: string;
  readonly reference?: string | undefined;
  /** A boolean gives risks, and a number gives means. */
  readonly outcome: string;
  /** Each person's time at risk. With it, the outcome counts events and gives rates. */
  readonly time?: string | undefined;
  /** A rate counts the events in so many units of time. The default is 1,000. */
  readonly per?: number | undefined;
}

/** A number with its 95 % confidence interval. An end is infinite where nothing limits it. */
export interface Estimate {
  readonly value: number;
  readonly low: number;
  readonly high: number;
}

export interface CohortGroup {
  /** The value of `by`, such as "true" or "Male". It is "all" for a table without groups. */
  readonly value: string;
  /** A heading, such as "treated", "not treated" or "Male". */
  readonly label: string;
  /** Null if the group is too small to be shown. All its figures are then null too. */
  readonly people: Estimate | null;
}

/** One item for each group, in their order. It is null where too few people have a value. */
export type ByGroup<Item> = readonly (Item | null)[];

export interface Proportion {
  readonly people: Estimate;
  /** From 0 to 1. */
  readonly share: Estimate;
}

export type VariableSummary =
  | {
      readonly kind: 'shares';
      /** Shares are of the people with a value. A boolean has only the level "true". */
      readonly levels: readonly { readonly value: string; readonly groups: ByGroup<Proportion> }[];
    }
  | {
      readonly kind: 'median';
      readonly groups: ByGroup<Record<'median' | 'lowerQuartile' | 'upperQuartile', Estimate>>;
    }
  | { readonly kind: 'mean'; readonly groups: ByGroup<Record<'mean' | 'deviation', Estimate>> };

export type BaselineVariable = VariableSummary & {
  readonly name: string;
  readonly unit: string | undefined;
  /** The people without a value. Absent if the column can't be NULL. */
  readonly missing?: ByGroup<Proportion> | undefined;
  /** Whether the missing values stand out from the noise, so that a table should show them. */
  readonly hasMissing: boolean;
  /** Each group's standardised difference from the first, whose own item is null. */
  readonly differences: ByGroup<Estimate>;
};

interface CohortResult {
  readonly warnings: readonly Note[];
  /** Sentences for a paper's section on methods. They name the estimators, and no column. */
  readonly methods: readonly string[];
}

/** It describes the cohort itself, so its intervals cover the noise and no sampling error. */
export interface BaselineTable extends CohortResult {
  readonly kind: 'baseline';
  readonly by: string | undefined;
  /** The reference comes first. */
  readonly groups: readonly CohortGroup[];
  readonly variables: readonly BaselineVariable[];
}

export interface ComparedGroup extends CohortGroup {
  /** The risk from 0 to 1, the rate or the mean. */
  readonly estimate: Estimate | null;
  /** Absent for means. */
  readonly events?: Estimate | null;
  /** Present for rates. */
  readonly time?: Estimate | null;
}

/** Its intervals and its p-value cover both the noise and sampling error. */
export interface Contrast {
  /** The second group minus the first. */
  readonly difference: Estimate | null;
  /** The second group over the first. */
  readonly ratio: Estimate | null;
  /** Two-sided, for the hypothesis that the groups are equal. It agrees with both intervals. */
  readonly pValue: number | null;
}

/** Both names are values of `by`. */
export interface GroupContrast extends Contrast {
  readonly group: string;
  readonly reference: string;
}

/** Its own difference, ratio and p-value repeat those of its first contrast. */
export interface Comparison extends CohortResult, Contrast {
  readonly kind: 'comparison';
  readonly measure: 'risk' | 'rate' | 'mean';
  readonly by: string;
  readonly outcome: string;
  /** Only rates have it. */
  readonly time?: string | undefined;
  /** Such as "mg/dL" for a mean, or "per 1,000 days" for a rate. */
  readonly unit: string | undefined;
  /** The reference comes first. They count the people whose outcome is known. */
  readonly groups: readonly ComparedGroup[];
  /** Each group against the first. Among three groups, the third against the second follows. */
  readonly contrasts: readonly GroupContrast[];
  /** The people who lack a value. Null if they are too few to show, and absent if not counted. */
  readonly leftOut?: Estimate | null;
  /** Present if the means count a value beyond these limits as the nearer limit. */
  readonly winsorised?: { readonly low: number; readonly high: number };
}
