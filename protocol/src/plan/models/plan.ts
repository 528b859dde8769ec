/** Features and models in canonical terms, as executors and aggregators need them (rule S6). */
import * as z from 'zod';
import { PlanWhere } from '../predicate.ts';
import { Feature, ModelSpec, MAX_FEATURES, MAX_ITEMS, MAX_ROUNDS, ModelParameters } from './spec.ts';

/**
 * A number from 0 to `most` for each subject, over its records that match `where`.
 *
 *   count     the records
 *   days      the distinct days in `column`
 *   sum       the total of `column`
 *   recency   the days from the last day in `column` to `until`; `most` without a record
 *   column    the column at the feature's place in the rows of the plan's SQL; 0 for NULL
 */
export const PlanFeature = z.strictObject({
  name: Feature.shape.name,
  kind: z.enum([...Feature.shape.kind.options, 'column']),
  column: z.string().max(100).exactOptional(),
  where: PlanWhere,
  most: Feature.shape.most,
  scale: Feature.shape.scale.unwrap(),
  until: z.string().max(10).exactOptional(),
  /** The column is 1 in this Vault, and 0 in the others (`planOfVault`). */
  vault: z.string().max(128).exactOptional(),
  /** Marks a number of a predictor, and is its row value nearest to zero. */
  zero: Feature.shape.most.exactOptional(),
});
const featureIndex = z
  .int()
  .min(0)
  .max(MAX_FEATURES - 1);
/** The options of a regression that gives unusual people less weight (`plan/fits/weighted`). */
const WeightedTerms = z.strictObject({
  /** Whether the last feature is a follow-up or exposure time, which gets no coefficient. */
  hasTime: z.boolean(),
  /** The pairs of features whose product is a term. */
  products: z.array(z.array(featureIndex).length(2)).max(MAX_FEATURES),
  /** The yes-or-no feature whose adjusted risk difference and risk ratio are wanted. */
  risksOf: featureIndex.exactOptional(),
  /** Revision 2 adds the sums `lostGradient` and `magnitudes`. */
  revision: z.literal(2).exactOptional(),
  /** The row's value for a label of 0, if the label can be negative. */
  labelZero: z.int().min(1).exactOptional(),
});
const model = { kind: ModelSpec.shape.kind, features: z.array(PlanFeature).min(1).max(MAX_ITEMS) };
export const PlanTraining = z.strictObject({
  ...model,
  /** The last six are the estimators in `plan/fits`. */
  kind: z.enum([...model.kind.options, 'ols', 'logit', 'survival', 'cox', 'poisson', 'predictor']),
  /** Only a stored regression lacks it. */
  weighted: WeightedTerms.exactOptional(),
  label: PlanFeature.exactOptional(),
  /** This column is 0 for a subject without a label, or in a fit, for a row with a NULL. */
  known: PlanFeature.exactOptional(),
  rounds: z.int().min(1).max(MAX_ROUNDS),
  /** In thousandths. Only stored plans have it. */
  targetAuc: z.int().min(500).max(999).exactOptional(),
});
export const PlanModel = z.strictObject({ ...model, parameters: ModelParameters });
export type PlanFeature = z.infer<typeof PlanFeature>;
export type PlanTraining = z.infer<typeof PlanTraining>;
/** A training whose model `compute.score` takes. */
export type LearnerTraining = PlanTraining & Pick<PlanModel, 'kind'>;
export const hasLearner = (training: PlanTraining): training is LearnerTraining =>
  model.kind.options.some((kind) => kind === training.kind);
export type PlanModel = z.infer<typeof PlanModel>;

/** One subject's values, in the order of `columnsOf` or of a model's features. */
export type FeatureRow = ArrayLike<number>;
export const columnsOf = ({ features, label, known }: PlanTraining): PlanFeature[] => [
  ...features,
  ...(label ? [label] : []),
  ...(known ? [known] : []),
];
