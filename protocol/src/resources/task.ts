/**
 * A Task is a submitter's request (rules T, N5, S2, S5, B). Once signed, its spec is immutable
 * (T7), and its status is a certified projection (N6).
 */
import { MAX_PLAN_BYTES, MAX_SQL_TEXT_LENGTH } from '../sql/plan.ts';
import * as z from 'zod';
import { taskClasses, usages } from '../governance/policy.ts';
import { Condition, GROUP, Proof, type Resource } from './common.ts';
import { Address, Decimal, DigestHex, Hex, PublicKey, Timestamp } from '../core/schemas.ts';
import { FitSpec } from '../plan/fits/spec.ts';
import { Audience, Compute, ModuleCode } from './compute.ts';
import { JoinedVault } from '../plan/join.ts';
import { MAX_JOINED_VAULTS } from '../sql/join/plan.ts';
import { attribute, Predicate } from '../catalogue/predicate-spec.ts';
import { TrainingRound, Train, TrainingStatus } from './train.ts';
import { VaultChoice } from './vault-choice.ts';

export { Predicate };

/**
 * This annotation names the Kubernetes user who created the Task. The API server rejects any other
 * name and any later change (N5).
 */
export const SUBMITTED_BY = `${GROUP}/submitted-by`;
/** The masters label each round with the name of its training. */
export const PARENT_LABEL = `${GROUP}/parent`;
/** The signer labels each Task that it signs with the name of the applied Task. */
export const RUN_OF_LABEL = `${GROUP}/run-of`;
/** The signer's Tasks, answers and records carry their question's id in this label. */
export const QUESTION_LABEL = `${GROUP}/question`;
/**
 * The ConfigMap that proves what a signer's cancelled Task has cost, and its file. Masters may
 * write only names with this ending.
 */
export const cancellationName = (task: string): string => `${task}-cancelled-result`;
export const CANCELLATION_FILE = 'proofs.json';

export const Measure = z.object({
  kind: z
    .enum(['sum', 'mean', 'quantile'])
    .describe("The statistic, taken over the subjects' totals of the attribute."),
  attribute: attribute.describe('A measurable query attribute of the semantic catalogue.'),
  rank: z
    .string()
    .regex(/^0[.][0-9]{1,3}$/)
    .max(5)
    .optional()
    .describe('Between 0 and 1, "0.5" being the median; for kind quantile.'),
  clipAt: z
    .int()
    .min(1)
    .max(1_000_000_000_000)
    .optional()
    .describe(
      'A larger total of a subject counts as this much; less noise than with the larger bound of the attribute. Not for quantiles.',
    ),
});
export const Query = z.object({
  domain: z.string().min(1).max(100).describe('Concrete domain, for example retail.purchase.'),
  where: z.array(Predicate).max(16).default([]).describe('All must hold.'),
  anyOf: z
    .array(z.array(Predicate).min(2).max(4))
    .max(4)
    .optional()
    .describe('Lists of alternatives. At least one in each list must hold, and so must all of `where`.'),
  count: z.enum(['subjects']).default('subjects').describe('The unit that is counted.'),
  measures: z
    .array(Measure)
    .min(1)
    .max(4)
    .optional()
    .describe('Measured beside the count; epsilon is shared equally among the count and these.'),
  cellsPerSubject: z
    .int()
    .min(1)
    .max(100)
    .optional()
    .describe('Most cells that a subject enters; noise grows with it. One if absent.'),
  audience: z
    .object({
      expiresSeconds: z.int().min(60).max(7_776_000).describe('How long Vaults keep it.'),
    })
    .optional()
    .describe(
      'Each Vault keeps who is in a cell; its operator may activate them. For usage marketing; nobody else learns who they are.',
    ),
  groupBy: attribute.optional().describe('A groupable query attribute; one cell a bucket.'),
});
/** Stored signed Tasks and logs may rely on it. A manifest's default is `all`, which signing turns into a number. */
export const DEFAULT_QUORUM = 2;
/** The fields that the actor signs, with defaults filled in. */
export const TaskTerms = z.object({
  class: z.enum(taskClasses).describe('The kind of work. Parse takes no Task: see spec.receipts of a Vault.'),
  submitter: Address.describe('Account address of the actor who pays. Signing fills it in.'),
  usage: z.enum(usages).describe('The usage category that data subjects must have consented to.'),
  query: Query.optional().describe('The question; for class query.'),
  sql: z
    .string()
    .min(1)
    .max(MAX_SQL_TEXT_LENGTH)
    .optional()
    .describe(
      'One or more SELECT statements, in place of spec.query. For an audience or a model, one SELECT of people. The masters do not check it against spec.sqlPlan. kubectl symphony status shows what runs.',
    ),
  sqlPlan: z
    .string()
    .min(1)
    .max(MAX_PLAN_BYTES)
    .optional()
    .describe('The typed plan of spec.sql as JSON, which is what runs. Signing fills it in.'),
  join: z
    .object({
      vaults: z
        .array(JoinedVault)
        .min(2)
        .max(MAX_JOINED_VAULTS)
        .describe('Each must name all others as its partners, and all must deliver.'),
    })
    .optional()
    .describe('The Vaults whose people spec.sql matches. Signing fills it in.'),
  audience: Audience.optional().describe(
    'Each Vault keeps the people whom spec.sql selects; for class compute and usage marketing, in place of spec.compute.',
  ),
  compute: Compute.optional().describe('The computation; for class compute.'),
  train: Train.optional().describe('The model to train; for class train. To predict a label, prefer spec.fit.'),
  fit: FitSpec.optional().describe(
    'The model that is fitted to the rows of spec.sql; for class train, in place of spec.train.',
  ),
  privacy: z
    .object({
      epsilon: Decimal.describe(
        "Sets each Vault's noise, and costs a subject at most epsilon^2 / 2 of rho there. A person's privacy loss over all Vaults is larger: kubectl symphony resolve shows it as (epsilon, delta).",
      ),
      minimumResultCardinality: z
        .int()
        .min(1)
        .max(1_000_000)
        .describe('Cells whose noisy count is below are suppressed, unless a noisy sum shows that many people.'),
    })
    .describe('The limits on what the answer may reveal about a person.'),
  coordination: z
    .object({
      quorum: z.int().min(1).max(1000).default(DEFAULT_QUORUM),
      vaults: VaultChoice.optional().describe(
        'Which Vaults of the domain are asked; all if absent. The others spend and earn nothing.',
      ),
    })
    .default({ quorum: DEFAULT_QUORUM })
    .describe('How the Vaults work together.'),
  maxFee: Decimal.describe('Most SYM that the task may cost.'),
  resultKey: PublicKey.describe('X25519 public key that the result is sealed to. Signing fills it in.'),
  deadlineSeconds: z
    .int()
    .min(10)
    .max(86_400)
    .default(600)
    .describe(
      "Longest time from admission to verification. Signing fills in the policy's longest. A signed Task without it has 600.",
    ),
});
export const Authorization = z.object({
  publicKey: PublicKey.describe("The actor's Ed25519 key."),
  nonce: z
    .string()
    .regex(/^[0-9a-f]{32}$/)
    .max(32)
    .describe('Random, never used twice until expiry.'),
  expiry: Timestamp.describe('Until when the task can be admitted.'),
  signature: Hex(64).describe('Ed25519 signature over genesis, namespace, name, spec, nonce and expiry (N5).'),
});
export const TaskSpec = TaskTerms.extend({
  ttlSecondsAfterFinished: z
    .int()
    .min(0)
    .max(31_536_000)
    .optional()
    .describe(
      'How long the object stays after its end; for ever if absent (T7). With a schedule, how long past runs stay.',
    ),
  module: ModuleCode.optional().describe("The program's WebAssembly code in base64. The actor signs its digest."),
  round: TrainingRound.optional().describe(
    'Which round of a training this Task is. The masters create such Tasks (I1).',
  ),
  authorization: Authorization.optional().describe(
    "The actor's signature over the rest of the spec, from kubectl symphony submit or sign. Leave it out for the signer (chart scs-signer).",
  ),
});

export const taskStates = [
  'accepted',
  'resolving',
  'dispatched',
  'verifying',
  'awaiting_settlement',
  'completed',
  'challenged',
  'rejected',
  'timed_out',
] as const;
export const TaskStatus = z.object({
  state: z.enum(taskStates).optional().describe('Where the task stands (T2, T3).'),
  reason: z
    .string()
    .max(64)
    .optional()
    .describe('Why it was rejected or timed out, or why a training stopped, as a stable PascalCase code (T6).'),
  message: z.string().max(2048).optional().describe('The problem and its remedy, or the Vaults that the result lacks.'),
  observedGeneration: z.int().min(0).optional().describe('Generation of the spec that this status is about.'),
  signer: z
    .object({
      task: z.string().max(63).optional().describe('Name of the signed Task that answers, or that runs now.'),
      namespace: z.string().max(63).optional().describe("Its namespace in the masters' cluster."),
      secret: z.string().max(253).optional().describe('Secret beside this Task that holds the answer.'),
      question: z.string().max(63).optional().describe('Digest of the present spec. Its runs have it as a label.'),
      askedAt: Timestamp.optional().describe('When the answer in the Secret was asked for.'),
      laterImports: z
        .enum(['None', 'Some', 'Unknown'])
        .optional()
        .describe('Whether the Vaults have imported records since that answer, as of the last check.'),
      nextRunAt: Timestamp.optional().describe(
        'When the schedule asks next, or a failed step is tried again. A past time is that of a due run that waits.',
      ),
    })
    .optional()
    .describe('The progress of the signer with an unsigned Task.'),
  budget: z
    .object({
      used: z.string().max(16).describe('The share that the answer took, or the present run so far, such as 2.5%.'),
      left: z.string().max(16).optional().describe('The share that was left when it arrived.'),
    })
    .optional()
    .describe("The submitter's privacy budget for this usage. Only the signer writes it."),
  share: z
    .object({
      perRun: z.string().max(16).describe('The most that each run takes, such as 3.8%.'),
      renewsAt: Timestamp.describe('When the budget is renewed, and the share is fixed again.'),
      endsAt: Timestamp.optional().describe('The time of the first run that it cannot pay, if it does not last.'),
      warning: z
        .string()
        .max(1024)
        .optional()
        .describe('Says that it was lowered, ends early, or was spent elsewhere.'),
    })
    .optional()
    .describe("A schedule's part of that budget, which the signer holds back from its other Tasks."),
  envelopeDigest: DigestHex.optional().describe('Digest of the certified envelope (E2).'),
  epoch: z.int().min(0).optional().describe('Epoch of admission.'),
  policyVersion: z.int().min(0).optional().describe('Policy version that it is judged under (G1).'),
  semanticVersion: DigestHex.optional().describe('Semantic version that it is resolved under (S6).'),
  fee: z
    .object({
      maximum: Decimal.describe('spec.maxFee.'),
      locked: Decimal.describe('Locked now.'),
      quoted: Decimal.optional().describe('Most that it will cost, known at dispatch.'),
      charged: Decimal.optional().describe('The amount charged.'),
      freed: Decimal.optional().describe('The amount that was locked and not charged.'),
    })
    .optional()
    .describe('SYM of the escrow (K2).'),
  vaults: z
    .array(
      z.object({
        vault: z.string().max(128).describe('Namespace and name of the Vault.'),
        state: z.string().max(32).describe('Where its part stands.'),
        releasedAt: Timestamp.optional().describe(
          'When it released its output, in log time. The proof does not cover this.',
        ),
        reason: z.string().max(64).optional().describe('Why it refused, as a stable PascalCase code.'),
        message: z.string().max(1024).optional().describe('The change that is needed.'),
      }),
    )
    .max(1000)
    .optional()
    .describe('The Vaults asked.'),
  coverage: z
    .object({
      summary: z.string().max(16).describe('Vaults that answered and Vaults of the domain, such as 2/3.'),
      complete: z.boolean().describe('False if the result lacks a Vault, or a column of one.'),
      answered: z.int().min(0).describe('Vaults whose data are in the result.'),
      total: z.int().min(0).describe('Vaults that answered, and those that are missing.'),
      missing: z
        .array(
          z.object({
            vault: z.string().max(128).describe('Namespace and name of the Vault.'),
            reason: z.string().max(64).describe('Why it is missing, as a stable PascalCase code.'),
          }),
        )
        .max(2000)
        .describe('Vaults whose data are not in the result.'),
      unsupplied: z
        .array(
          z.object({
            vault: z.string().max(128).describe('Namespace and name of the Vault.'),
            columns: z
              .array(z.string().max(201))
              .max(32)
              .describe('Each as TABLE.COLUMN, or TABLE.* for a whole table.'),
          }),
        )
        .max(100)
        .optional()
        .describe('The first 100 Vaults that answered without a column that the task reads.'),
    })
    .optional()
    .describe('Which Vaults the result covers; absent without a result.'),
  suppression: z
    .object({
      minimumResultCardinality: z.int().min(1).describe("The larger of the task's minimum and the policy's."),
      overlapBound: z.int().min(1).describe('At most so many Vaults count the same person.'),
    })
    .optional()
    .describe('Cells whose noisy count is below the product of both are suppressed, unless a sum is clear (S5, B1).'),
  training: TrainingStatus.optional().describe('The rounds; for class train.'),
  aggregator: z.string().max(128).optional().describe('Enterprise that runs the aggregator.'),
  result: z
    .object({
      configMap: z.string().max(253).describe('ConfigMap beside the task that holds the sealed result.'),
      digest: DigestHex.describe('Digest of the sealed result.'),
      provisional: z.boolean().describe('True until its challenge window has ended (T8).'),
      invalid: z.boolean().optional().describe('True once a challenge of it was confirmed (T8).'),
    })
    .optional()
    .describe('The result, sealed to spec.resultKey (M5).'),
  settlement: z
    .object({
      batch: z.int().min(0).describe('Number of the settlement batch.'),
      transaction: z.string().max(66).optional().describe('Hash of the transaction on chain.'),
      version: z.string().max(20).optional().describe('Ledger version of that transaction.'),
    })
    .optional()
    .describe('How it was settled (P).'),
  deadline: Timestamp.optional().describe(
    'When the present window ends, in log time. Waiting for pods extends it. Absent once the task has ended.',
  ),
  finalDeadline: Timestamp.optional().describe(
    'When the whole task ends at the latest, in log time; absent once it has.',
  ),
  history: z
    .array(
      z.object({
        state: z.enum(taskStates).describe('State entered.'),
        height: z.int().min(0).describe('Height of the block that decided it.'),
        time: Timestamp.describe('Log time of that block.'),
        reason: z.string().max(64).optional().describe('Why, as a stable PascalCase code.'),
      }),
    )
    .max(2048)
    .optional()
    .describe('Each transition.'),
  forgotten: z
    .boolean()
    .optional()
    .describe("True once the record has moved into the masters' archive (T9). The result stays."),
  conditions: z
    .array(Condition)
    .max(16)
    .optional()
    .describe(
      'Ready: the result is there. Reconciling: it waits. Stalled: it has failed. A signed Task also has one for each step.',
    ),
  proof: Proof.optional().describe(
    'Two votes of the masters and the path from the entry to the certified state root (N6).',
  ),
});
export type Measure = z.infer<typeof Measure>;
export type Query = z.infer<typeof Query>;
export type TaskTerms = z.infer<typeof TaskTerms>;
export type Authorization = z.infer<typeof Authorization>;
export type TaskSpec = z.infer<typeof TaskSpec>;
export type TaskState = (typeof taskStates)[number];
export type TaskStatus = z.infer<typeof TaskStatus>;
export type Task = Resource<TaskSpec, TaskStatus>;
