/**
 * A Task as its submitter writes it, which is the form that the API server checks. Signing turns it
 * into a `TaskSpec`. The rules in `definitions/task.ts` hold a signed Task to that stricter form.
 */
import * as z from 'zod';
import { Decimal } from '../core/schemas.ts';
import { Audience, Compute, Program } from './compute.ts';
import { Schedule } from './source-reading.ts';
import { TaskSpec } from './task.ts';
import { Train } from './train.ts';

/** The masters leave an unsigned Task to the signer. A round counts as signed. */
export const isUnsigned = (spec: { readonly authorization?: unknown; readonly round?: unknown }): boolean =>
  spec.authorization === undefined && spec.round === undefined;

/** Gives `schema` the place of an optional field, with that field's description. */
const inPlaceOf = <S extends z.ZodType>(field: z.ZodType, schema: S) =>
  schema.optional().describe(field.description ?? '');

const Path = z.string().min(1).max(1024);
const READ_LOCALLY = 'It is relative to the manifest. For the signer, run kubectl symphony inline.';
const moduleFields = {
  digest: Program.shape.digest.optional(),
  file: Path.optional().describe(`Path of the WebAssembly module, in place of spec.module. ${READ_LOCALLY}`),
};

const { score, program } = Compute.shape;
const WrittenCompute = Compute.extend({
  score: inPlaceOf(
    score,
    z.object({
      model: score.unwrap().shape.model.optional(),
      file: Path.optional().describe(`Path of the trained model, in place of model. ${READ_LOCALLY}`),
    }),
  ),
  program: inPlaceOf(program, Program.extend(moduleFields)),
});
const WrittenTrain = Train.extend({
  program: inPlaceOf(Train.shape.program, Train.shape.program.unwrap().extend(moduleFields)),
});
const WrittenAudience = Audience.extend({
  models: z
    .record(z.string(), Path)
    .optional()
    .describe(`Path of each fitted model that spec.sql names in score(NAME). ${READ_LOCALLY}`),
});

const { submitter, resultKey, deadlineSeconds, coordination, audience, compute, train } = TaskSpec.shape;
const WrittenCoordination = coordination.unwrap().extend({
  quorum: z
    .union([coordination.unwrap().shape.quorum.unwrap(), z.string().regex(/^all$/).max(3)])
    .optional()
    .describe('Fewest Vaults that must deliver: a number, or "all" for all that can. The default is all.'),
});

/** Matches 0% to 100%. */
export const BUDGET_PERCENT = /^(100([.]0+)?|[0-9]{0,2}([.][0-9]+)?) ?%$/;
const { epsilon, minimumResultCardinality } = TaskSpec.shape.privacy.shape;
/** It is above zero, and has at most six decimals. */
export const EpsilonText = z
  .string()
  .regex(/^([1-9][0-9]{0,11}([.][0-9]{1,6})?|0[.][0-9]{1,6})$/)
  .refine((text) => Number(text) > 0)
  .meta({ allOf: [{ pattern: '[1-9]' }] });
const WrittenPrivacy = z.object({
  // A rule checks the form, so that `budget: 5` gets a message with an example.
  budget: z
    .union([z.int(), z.string().max(16)])
    .optional()
    .describe(
      'The share of your privacy budget that spec.sql spends, such as 5%. By default it spends enough for an error of 5 to 8 %, and at most 10 % of your budget.',
    ),
  epsilon: z
    .union([z.number().positive(), EpsilonText])
    .optional()
    .describe(`A number such as 0.1, in place of budget. ${epsilon.description}`),
  minimumResultCardinality: minimumResultCardinality
    .optional()
    .describe(`${minimumResultCardinality.description} With spec.sql, the default is the policy's minimum.`),
});

export const WrittenTaskSpec = TaskSpec.extend({
  class: TaskSpec.shape.class
    .optional()
    .describe(`${TaskSpec.shape.class.description} With spec.sql, it follows from the other fields.`),
  usage: TaskSpec.shape.usage
    .optional()
    .describe(
      `${TaskSpec.shape.usage.description} With spec.sql, the default is analytics. It is marketing for an audience, and training for a predictor or a lookalike.`,
    ),
  privacy: inPlaceOf(TaskSpec.shape.privacy, WrittenPrivacy),
  submitter: submitter.optional(),
  audience: inPlaceOf(audience, WrittenAudience),
  compute: inPlaceOf(compute, WrittenCompute),
  train: inPlaceOf(train, WrittenTrain),
  coordination: inPlaceOf(coordination, WrittenCoordination),
  maxFee: z
    .union([z.number().min(0), Decimal])
    .optional()
    .describe('Most SYM that the task may cost, such as 12.5. With spec.sql, the default is its quoted price.'),
  resultKey: resultKey.optional(),
  deadlineSeconds: inPlaceOf(deadlineSeconds, deadlineSeconds.unwrap()),
  // A rule checks the form, so that a wrong schedule gets a message with an example.
  schedule: z
    .string()
    .max(100)
    .optional()
    .describe('The signer asks at once, and again at these times. As in a CronJob: "0 6 * * 1".'),
  timeZone: Schedule.shape.timeZone.describe(
    'The zone of spec.schedule and of its current_date, such as Europe/Berlin; UTC if absent.',
  ),
});
