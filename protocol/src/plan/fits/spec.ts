/**
 * A model that is fitted to the rows of `spec.sql`, as a Task specifies it (rule T1;
 * docs/design/models.md, "Fits for inference").
 */
import * as z from 'zod';
import { MAX_FEATURES, MAX_ROUNDS } from '../models/spec.ts';

export const fitKinds = ['linear', 'logistic', 'trees', 'survival', 'cox', 'poisson', 'predictor'] as const;
export const MAX_CURVES = 6;
export const MAX_TIME_STEPS = 60;
/** A row holds a number as an integer from 0, its column's `low`, to this value, its `high`. */
export const RANGE_PARTS = 1_000_000;
/** A row holds a time of t steps as 1 + STEP_PARTS * t, and a negative time as 0. */
export const STEP_PARTS = 1000;
/** A row has 40 numbers, and one is the label. */
export const MAX_PREDICTOR_COLUMNS = 39;
export const MAX_COLUMN_VALUES = 1000;
export const MAX_SCALE_STEPS = 1_000_000_000;
/** A predictor counts a date in days from 2025-01-01, so its grid is finest in recent years. */
export const DATE_ORIGIN = 20_089;

const name = z.string().min(1).max(64);
const number = z
  .string()
  .regex(/^-?[0-9]{1,19}([.][0-9]{1,9})?$/)
  .max(30);

export const FitColumn = z.object({
  name: name.describe('Its name in the statement.'),
  type: z
    .enum(['number', 'date', 'text', 'boolean'])
    .optional()
    .describe('For a predictor: how it reads the column. A date counts in days from 2025-01-01.'),
  values: z
    .array(z.string().max(128))
    .min(1)
    .max(MAX_COLUMN_VALUES)
    .optional()
    .describe('The values of a listed column. A regression compares the others with the first.'),
  low: number.optional().describe('The least value of a number.'),
  high: number.optional().describe('The greatest value of a number.'),
  step: number
    .optional()
    .describe('The distance between the times of a survival curve, or the values that a predictor tells apart.'),
  whole: z.boolean().optional().describe('Whether every time or count is a whole number.'),
  interacts: z.array(name).min(1).max(MAX_FEATURES).optional().describe('The earlier columns with which it interacts.'),
  vaults: z.boolean().optional().describe("Whether its value is the name of the person's Vault."),
});
export type FitColumn = z.infer<typeof FitColumn>;

export const FitSpec = z.object({
  kind: z
    .enum(fitKinds)
    .describe(
      'A predictor of any label; or linear, logistic, Poisson or Cox regression, or Kaplan-Meier curves. Only stored Tasks have trees.',
    ),
  method: z
    .enum(['weighted'])
    .optional()
    .describe(
      'Unusual people get less weight. Every new regression needs it. kubectl symphony submit and sign fill it in.',
    ),
  revision: z
    .int()
    .min(2)
    .max(2)
    .optional()
    .describe(
      "With 2, the weighted method also measures each term's bias, and spares a label that is mostly zero. kubectl symphony submit and sign fill it in.",
    ),
  formula: z
    .string()
    .min(1)
    .max(2000)
    .optional()
    .describe('The terms of a regression, such as died ~ treated * sex + age.'),
  risks: name
    .optional()
    .describe('For logistic: a feature with two values, whose adjusted risk difference and ratio are wanted.'),
  label: name.optional().describe('The column that the model predicts. All others are its features.'),
  time: name
    .optional()
    .describe(
      'For survival and cox: the column with the time until the event or the last contact. For poisson: the exposure time.',
    ),
  event: name.optional().describe('For survival and cox: the column that says whether the event happened.'),
  by: name.optional().describe('For survival: the listed column whose values each get a curve.'),
  until: z
    .int()
    .min(1)
    .max(1_000_000_000)
    .optional()
    .describe(
      "For survival and cox: the time at which the follow-up ends. The default is the end of the column's range.",
    ),
  rounds: z
    .int()
    .min(1)
    .max(MAX_ROUNDS)
    .optional()
    .describe('The number of rounds. If absent, 8 for a predictor, 6 for a linear model, and 7 for other regressions.'),
  columns: z
    .array(FitColumn)
    .min(2)
    .max(MAX_PREDICTOR_COLUMNS + 1)
    .optional()
    .describe(
      'Features and label; time, group and event; or features, time and event. kubectl symphony submit and sign fill it in.',
    ),
});
export type FitSpec = z.infer<typeof FitSpec>;

/**
 * The number of time steps, of which the last may be shorter. NaN if the column is no time. The
 * 1e-9 keeps a rounding error from adding a step.
 */
export const stepsOf = ({ high, step }: FitColumn): number => Math.ceil(Number(high) / Number(step) - 1e-9);

/** Whether the fit has a field, a value or a size that came with predictors. */
export const needsPredictors = ({ kind, columns = [] }: FitSpec): boolean =>
  kind === 'predictor' ||
  columns.length > MAX_FEATURES + 1 ||
  columns.some(
    ({ type, values = [] }) => type !== undefined || values.length === 1 || values.length > MAX_FEATURES + 1,
  );

/** Whether a fit of this kind is no statistic, and so needs the consent to training. */
export const onlyPredicts = (kind: unknown): boolean => kind === 'predictor' || kind === 'trees';

/** Whether the fit has a field or a value that came with the weighted method. */
export const needsWeightedFits = ({ kind, method, revision, formula, risks, columns = [] }: FitSpec): boolean =>
  kind === 'poisson' ||
  (method ?? revision ?? formula ?? risks) !== undefined ||
  columns.some(({ interacts, vaults }) => (interacts ?? vaults) !== undefined);
