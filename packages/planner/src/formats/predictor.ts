/**
 * The file of a predictor. It reads raw columns: each value falls into one bin of its column, and
 * each bin adds its effects to the scores.
 */
import * as z from 'zod';

const name = z.string().min(1).max(64);
const text = z.string().max(128);
/** One number for each score. A model of three or more classes has a score for each, others one. */
const Effects = z.array(z.number()).min(1).max(32);
const common = { column: name, effects: z.array(Effects).max(1000), missing: Effects };

export const PredictorColumn = z.discriminatedUnion('type', [
  /**
   * A value's bin is the number of ascending `cuts` that it reaches, so `effects` has one entry
   * more. A date counts in days since 1970-01-01. NULL and NaN get `missing`.
   */
  z.strictObject({ type: z.enum(['number', 'date']), ...common, cuts: z.array(z.number()).max(64) }),
  /** `effects` has an entry for each of `values`. NULL and any other value get `missing`. */
  z.strictObject({ type: z.enum(['text', 'boolean']), ...common, values: z.array(text).min(1).max(1000) }),
]);
export type PredictorColumn = z.infer<typeof PredictorColumn>;

/** The effects of each bin, and last those of a missing value. */
export const allEffects = ({ effects, missing }: PredictorColumn): number[][] => [...effects, missing];

const hasSoundBins = (column: PredictorColumn): boolean => {
  const bins = column.effects.length;
  if ('cuts' in column) {
    const { cuts, type } = column;
    const isAscending = cuts.every((cut, i) => cut > (cuts[i - 1] ?? -Infinity));
    return bins === cuts.length + 1 && isAscending && (type === 'number' || cuts.every(Number.isInteger));
  }
  const { values, type } = column;
  const fitsType = type === 'text' || values.every((value) => value === 'false' || value === 'true');
  return bins === values.length && bins === new Set(values).size && fitsType;
};

/** Only a trial's model has this sentence, which says that it is not private. */
export const trialMark = z.string().max(200).exactOptional();

export const Predictor = z
  .strictObject({
    trial: trialMark,
    kind: z.literal('predictor'),
    label: name,
    /** Absent for a numeric label. With two classes, the score is the second one's log-odds. */
    classes: z.array(text).min(2).max(32).exactOptional(),
    intercept: Effects,
    columns: z
      .array(PredictorColumn.refine(hasSoundBins, 'Its effects must match its ascending cuts or distinct values'))
      .min(1)
      .max(64),
  })
  .refine(({ classes = [], intercept, columns }) => {
    const scores = classes.length > 2 ? classes.length : 1;
    return [intercept, ...columns.flatMap(allEffects)].every(({ length }) => length === scores);
  }, 'Each effect must have one number, or one for each of three or more classes');
export type Predictor = z.infer<typeof Predictor>;

/** A date is a text such as 2026-03-01. */
export type RawValue = string | number | boolean | null | undefined;

const DAY_MS = 86_400_000;

const effectsOf = (column: PredictorColumn, value: RawValue): readonly number[] => {
  if (value === null || value === undefined) return column.missing;
  if ('values' in column) return column.effects[column.values.indexOf(String(value))] ?? column.missing;
  const number = column.type === 'date' ? Date.parse(String(value)) / DAY_MS : Number(value);
  if (Number.isNaN(number)) return column.missing;
  return column.effects[column.cuts.filter((cut) => number >= cut).length]!;
};

/** Returns the probability of each class, or a list of one predicted number. */
export const predict = (model: Predictor, row: Readonly<Record<string, RawValue>>): number[] => {
  const effects = model.columns.map((column) => effectsOf(column, row[column.column]));
  const scores = model.intercept.map((start, i) => effects.reduce((sum, effect) => sum + effect[i]!, start));
  if (!model.classes) return scores;
  const logits = model.classes.length === 2 ? [0, ...scores] : scores;
  const odds = logits.map((logit) => Math.exp(logit - Math.max(...logits)));
  const total = odds.reduce((a, b) => a + b);
  return odds.map((one) => one / total);
};
