/** Features and models in canonical terms, as executors and aggregators need them (rule S6). */
import * as z from 'zod';
import { PlanWhere } from '../predicate.ts';
import { Feature, ModelSpec, MAX_ITEMS, MAX_ROUNDS, ModelParameters } from './spec.ts';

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
});
const model = { kind: ModelSpec.shape.kind, features: z.array(PlanFeature).min(1).max(MAX_ITEMS) };
export const PlanTraining = z.strictObject({
  ...model,
  /** The last four are the estimators in `plan/fits`, which also give standard errors. */
  kind: z.enum([...model.kind.options, 'ols', 'logit', 'survival', 'cox']),
  label: PlanFeature.exactOptional(),
  known: PlanFeature.exactOptional(),
  rounds: z.int().min(1).max(MAX_ROUNDS),
  /** In thousandths. */
  targetAuc: z.int().min(500).max(999).exactOptional(),
});
export const PlanModel = z.strictObject({ ...model, parameters: ModelParameters });
export type PlanFeature = z.infer<typeof PlanFeature>;
export type PlanTraining = z.infer<typeof PlanTraining>;
/** A training whose parameters score subjects. */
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
