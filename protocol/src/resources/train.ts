/** The spec of a training task, and the status of its rounds (rules T1, I1). */
import * as z from 'zod';
import { ModelSpec, MAX_ROUNDS } from '../plan/models/spec.ts';
import { Decimal, DigestHex, Uid } from '../core/schemas.ts';
import { Compute, Program } from './compute.ts';

export const Train = Compute.pick({ domain: true, where: true }).extend({
  model: ModelSpec.describe('The model that is trained.'),
  program: Program.omit({ parameters: true })
    .optional()
    .describe('Only stored Tasks have it. Use spec.fit over columns in SQL.'),
});

/** One signature covers this many repeats, over all rounds of its training. */
export const MAX_REPEATS = 6;

export const TrainingRound = z.object({
  of: Uid.describe('Uid of the parent.'),
  number: z.int().min(1).max(MAX_ROUNDS).describe('The first round is 1.'),
  from: DigestHex.optional().describe('Digest of the sealed model that the round before left.'),
  repeat: z
    .int()
    .min(1)
    .max(MAX_REPEATS)
    .optional()
    .describe('Set if the round is repeated after an outage. It counts the repeats of the whole training.'),
});

export const stopRules = ['Rounds', 'Metric', 'Budget', 'Deadline'] as const;
export const TrainingStatus = z.object({
  round: z
    .string()
    .max(5)
    .describe('A round’s number and the maximum, as in 2/3. A parent Task shows its latest round.'),
  rounds: z
    .array(
      z.object({
        task: z.string().max(63).describe("Name of the round's Task."),
        outcome: z.enum(['running', 'verified', 'failed']).describe('The outcome so far.'),
        charged: Decimal.optional().describe('The cost, in SYM.'),
      }),
    )
    .max(MAX_ROUNDS)
    .optional()
    .describe('The rounds of a parent that have begun.'),
  interrupted: z
    .array(
      z.object({
        task: z.string().max(63).describe('Name of the Task that the outage ended.'),
        round: TrainingRound.shape.number,
        spentBudget: z.boolean().describe('Whether a slice had begun, so that a Vault spent privacy budget on it.'),
      }),
    )
    .max(MAX_REPEATS)
    .optional()
    .describe('The tries of rounds that an outage ended. They are not listed in rounds.'),
  stoppedBy: z.enum(stopRules).optional().describe('The rule that ended the training (I2).'),
});
export type Train = z.infer<typeof Train>;
export type TrainingRound = z.infer<typeof TrainingRound>;
export type StopRule = (typeof stopRules)[number];
export type TrainingStatus = z.infer<typeof TrainingStatus>;
