/** The file of a model that was fitted to a query. Its numbers are in the columns' own units. */
import * as z from 'zod';
import { Predictor, trialMark } from './predictor.ts';

const column = z.string().min(1).max(64);

/** One input of a model. It is NULL where its column is, and so is the score. */
export const ModelTerm = z.union([
  /** The column's number. A number outside of the range counts as the range's nearer end. */
  z.strictObject({ column, range: z.tuple([z.number(), z.number()]) }),
  /** 1 if the column, cast to text, is this value, and otherwise 0. */
  z.strictObject({ column, value: z.string().max(128) }),
]);
export type ModelTerm = z.infer<typeof ModelTerm>;

/**
 * The most terms of a lookalike model. It sums the product of each pair of terms, and all those
 * sums share one budget.
 */
export const MAX_JOINED_TERMS = 16;

/** The label and the terms of a lookalike model. Its Task stores them (docs/design/models.md, "Lookalikes"). */
export const LookalikeDesign = z.strictObject({
  label: z.string(),
  terms: z.array(ModelTerm).min(1).max(MAX_JOINED_TERMS),
});
export type LookalikeDesign = z.infer<typeof LookalikeDesign>;

/** A leaf's score, or a split that goes to `yes` if the term with this index is above a number. */
export type ModelTree =
  | number
  | { readonly term: number; readonly above: number; readonly no: ModelTree; readonly yes: ModelTree };

const MAX_DEPTH = 3;
const treeOfDepth = (depth: number): z.ZodType<ModelTree> => {
  if (depth === 0) return z.number();
  const branch = treeOfDepth(depth - 1);
  return z.union([z.number(), z.strictObject({ term: z.int().min(0), above: z.number(), no: branch, yes: branch })]);
};

const common = { trial: trialMark, label: column, terms: z.array(ModelTerm).min(1).max(32), intercept: z.number() };

/**
 * A model of terms scores the intercept, plus each term times its coefficient or a leaf of each
 * tree. This predicts the label of a linear model, and is the label's log-odds otherwise.
 */
export const FittedModel = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.enum(['linear', 'logistic']), ...common, coefficients: z.array(z.number()).max(32) }),
  z.strictObject({ kind: z.literal('trees'), ...common, trees: z.array(treeOfDepth(MAX_DEPTH)).max(128) }),
  Predictor,
]);
export type FittedModel = z.infer<typeof FittedModel>;
export type TermModel = Exclude<FittedModel, Predictor>;
