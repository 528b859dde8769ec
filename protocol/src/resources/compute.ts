/**
 * The spec of a compute task, in catalogue terms (rule T1). docs/guides/compute.md explains each
 * field.
 */
import * as z from 'zod';
import { Feature, MAX_FEATURES, TrainedModel } from '../plan/models/spec.ts';
import { DEFAULT_PROGRAM_LIMITS, MAX_MODULE_BYTES, ProgramLimits } from '../plan/programs/limits.ts';
import { DigestHex } from '../core/schemas.ts';
import { attribute, Predicate } from '../catalogue/predicate-spec.ts';

/** The name of data that a Vault keeps. Vaults rely on it having only these characters. */
export const KeptName = z
  .string()
  .regex(/^[a-z][a-z0-9_-]*$/)
  .max(64);
const names = z.array(KeptName).min(1).max(MAX_FEATURES);
const expiresSeconds = z.int().min(60).max(7_776_000).describe('How long Vaults keep it.');
const share = z
  .string()
  .regex(/^0[.][0-9]{1,6}$/)
  .max(8);
const { fuel, pages, mostRecords } = ProgramLimits.shape;

export const ModuleCode = z
  .string()
  .regex(/^([A-Za-z0-9+/]+={0,2})$/)
  .max(4 * Math.ceil(MAX_MODULE_BYTES / 3));
export const Program = z.object({
  digest: DigestHex.describe(
    'SHA-256 of the WebAssembly module. kubectl symphony submit fills it in where the manifest has `file`.',
  ),
  inputs: z
    .array(attribute)
    .min(1)
    .max(16)
    .describe('The program’s inputs per record: query attributes, or kept/FEATURE.'),
  parameters: z.array(z.int32()).max(1024).optional().describe('Numbers that the program gets beside the records.'),
  fuel: fuel
    .default(DEFAULT_PROGRAM_LIMITS.fuel)
    .describe('Instructions for one subject at most. Price and time follow from it.'),
  pages: pages.default(DEFAULT_PROGRAM_LIMITS.pages).describe('Memory, in pages of 64 KiB.'),
  mostRecords: mostRecords
    .default(DEFAULT_PROGRAM_LIMITS.mostRecords)
    .describe('Records of one subject that the program sees at most.'),
});

const Range = z.object({
  feature: z.string().min(1).max(100).describe('Name of one of the features, or kept/FEATURE.'),
  atLeast: z.int32().optional().describe('Least value that holds.'),
  below: z.int32().optional().describe('Least value that no longer holds.'),
});
const Output = z.object({
  vector: z
    .object({
      names: names.optional().describe("Names of a program's numbers."),
      length: z
        .int()
        .min(1)
        .max(4096)
        .optional()
        .describe('How many numbers a program returns, if they have no names.'),
      bound: z
        .int()
        .min(1)
        .max(1_000_000_000)
        .optional()
        .describe("Euclidean length that a subject's numbers are clipped to; noise grows with it. A program needs it."),
    })
    .optional()
    .describe("The subjects' numbers are added up, noised, and sealed to the submitter."),
  audience: z
    .object({
      expiresSeconds,
      best: share
        .optional()
        .describe('About this part with the highest numbers in each Vault, by a noised threshold; "0.1" is a tenth.'),
      chance: share.optional().describe('Those whom the model gives at least this chance, such as "0.5"; for score.'),
    })
    .optional()
    .describe(
      'Each Vault keeps who is selected, for usage marketing. Without best and chance, a number above 0 selects.',
    ),
  features: z
    .object({
      name: KeptName.describe('The name that later tasks use for them. They replace earlier ones of that name.'),
      names: names.optional().describe("Names of a program's numbers."),
      expiresSeconds,
    })
    .optional()
    .describe("Each Vault keeps the subjects' numbers for later tasks of the same submitter, domain and usage."),
});
export const Compute = z.object({
  domain: z.string().min(1).max(100).describe('Concrete domain, for example retail.purchase.'),
  where: z.array(Predicate).max(16).default([]).describe('Records that are read; all must hold.'),
  kept: z
    .object({
      name: KeptName.describe('The name under which they were kept.'),
      names: names.describe('Those of them that are read.'),
    })
    .optional()
    .describe(
      "Features that an earlier task left in the Vaults. A rule or a program's inputs name one as kept/FEATURE.",
    ),
  features: z
    .array(Feature)
    .min(1)
    .max(MAX_FEATURES)
    .optional()
    .describe('Built in: numbers of each subject, alone or for a rule.'),
  rule: z
    .array(Range)
    .min(1)
    .max(16)
    .optional()
    .describe('Built in: 1 for a subject of whom all of these hold, else 0.'),
  score: z
    .object({ model: TrainedModel.describe('kubectl symphony submit fills it in where the manifest has `file`.') })
    .optional()
    .describe("Built in: a trained model's score of each subject."),
  program: Program.optional().describe("The submitter's own program, which sees one subject at a time."),
  output: Output.describe('The output: one of vector, audience and features.'),
});

/** The scores of an audience in SQL are whole numbers from 0 to this. */
export const MAX_AUDIENCE_SCORE = 1_000_000_000;
export const Audience = z.object({
  expiresSeconds,
  best: share
    .optional()
    .describe('About this part of the people in each Vault, the first by the ORDER BY of spec.sql; "0.1" is a tenth.'),
});
export type Audience = z.infer<typeof Audience>;
export type Program = z.infer<typeof Program>;
export type Compute = z.infer<typeof Compute>;
