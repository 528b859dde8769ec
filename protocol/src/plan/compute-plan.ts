/**
 * The program of a plan, and its output (rules T1, S6). A subject takes part if it
 * is eligible and has a record that matches the plan's conditions. The program gives each such
 * subject a row of integers, and the output says how the rows are used.
 */
import * as z from 'zod';
import { Hex32 } from '../core/schemas.ts';
import { columnsOf, PlanFeature, PlanModel, PlanTraining } from './models/plan.ts';
import { PlanPredicate } from './predicate.ts';
import { ProgramLimits } from './programs/limits.ts';

const column = z.string().max(100);
const name = z.string().max(64);

/** One integer that a module sees of each record, no finer than the catalogue allows (S2). */
export const PlanInput = z.discriminatedUnion('kind', [
  /** The index of the first group in which any predicate holds. */
  z.strictObject({ kind: z.literal('group'), groups: z.array(z.array(PlanPredicate).min(1).max(2)).min(1).max(101) }),
  /** Days since 1970, rounded down to `origin` plus a multiple of `step`. */
  z.strictObject({ kind: z.literal('day'), column, origin: z.int32(), step: z.int32().min(1) }),
  /** Clipped to low..high. */
  z.strictObject({ kind: z.literal('number'), column, low: z.int32(), high: z.int32() }),
]);

const features = z.array(PlanFeature).max(64);
export const PlanProgram = z.discriminatedUnion('kind', [
  /** The submitter's WebAssembly module, by `moduleDigest`. */
  z.strictObject({
    kind: z.literal('module'),
    digest: Hex32,
    inputs: z.array(PlanInput).min(1).max(16),
    parameters: z.array(z.int32()).max(1024),
    ...ProgramLimits.shape,
  }),
  /** The row is the features' values. */
  z.strictObject({ kind: z.literal('features'), features }),
  /** The row is 1 if every feature, given by its index, lies in its range, and otherwise 0. */
  z.strictObject({
    kind: z.literal('rule'),
    features,
    ranges: z
      .array(
        z.strictObject({
          feature: z.int().min(0),
          atLeast: z.int32().exactOptional(),
          below: z.int32().exactOptional(),
        }),
      )
      .max(16),
  }),
  /** The row is the model's score. */
  z.strictObject({ kind: z.literal('score'), model: PlanModel }),
  /** The row is what a round of this training adds up. */
  z.strictObject({ kind: z.literal('training'), training: PlanTraining }),
]);

export const PlanVector = z.strictObject({
  kind: z.literal('vector'),
  length: z.int().min(1),
  /** Each row is clipped to this Euclidean length before it is added (B7). */
  bound: z.int().min(1),
  /** The part of the plan's budget that the vector's noise costs. */
  microRho: z.bigint().min(1n),
  names: z.array(name).max(64).exactOptional(),
});
export const PlanOutput = z.discriminatedUnion('kind', [
  PlanVector,
  /** Selects by the row's one number. The best part lies above a noised threshold. */
  z.strictObject({
    kind: z.literal('audience'),
    atLeast: z.int32().exactOptional(),
    /** The fraction of each Vault's participants to select, rounded up. */
    bestPerMillion: z.int().min(1).max(1_000_000).exactOptional(),
  }),
  /** The Vault keeps the rows under `name`, for later tasks of the same submitter. */
  z.strictObject({
    kind: z.literal('features'),
    name,
    names: z.array(name).min(1).max(64),
    expiresSeconds: z.int().min(1),
  }),
]);

export const PlanCompute = z.strictObject({
  program: PlanProgram,
  output: PlanOutput,
  /** Features that an earlier task left in the Vault. The snapshot has each as `keptColumn`. */
  kept: z.strictObject({ submitter: z.string().max(66), name, names: z.array(name).min(1).max(64) }).exactOptional(),
  /** The training whose sums a module computed. Only stored plans have it. */
  training: PlanTraining.exactOptional(),
  /** Present in a round of training, whose output is only the vector, without a count. */
  round: z.strictObject({ index: z.int().min(0), parameters: Hex32.exactOptional() }).exactOptional(),
});
export type PlanInput = z.infer<typeof PlanInput>;
export type PlanProgram = z.infer<typeof PlanProgram>;
export type PlanVector = z.infer<typeof PlanVector>;
export type PlanOutput = z.infer<typeof PlanOutput>;
export type PlanCompute = z.infer<typeof PlanCompute>;

export type BuiltInProgram = Exclude<PlanProgram, { kind: 'module' }>;

/** Returns the numbers that a built-in program takes of each subject, in order. */
export const featuresOf = (program: BuiltInProgram): readonly PlanFeature[] => {
  if (program.kind === 'training') return columnsOf(program.training);
  return program.kind === 'score' ? program.model.features : program.features;
};

/** Returns the column of a kept feature. It cannot collide with an attribute's name. */
export const keptColumn = (feature: string): string => `kept/${feature}`;

/** How many numbers the program gives a subject. */
export const rowLength = ({ output }: Pick<PlanCompute, 'output'>): number => {
  if (output.kind === 'audience') return 1;
  return output.kind === 'vector' ? output.length : output.names.length;
};

/**
 * The limit on subjects times features that a task leaves in a Vault. They must fit in one message.
 */
export const MAX_KEPT_VALUES = 2 ** 21;

export const trainingOf = (compute: PlanCompute | undefined): PlanTraining | undefined =>
  compute?.program.kind === 'training' ? compute.program.training : compute?.training;
