/**
 * Projections are cluster-scoped resources in which the masters publish the genesis and the log
 * (rule G7). Edits have no effect and are reverted. The proof in `status` is authoritative (N6).
 */
import * as z from 'zod';
import { DeclaredType } from '../catalogue/declared-type.ts';
import { actorStates } from '../governance/membership.ts';
import {
  attributeStates,
  attributeTypes,
  DerivationRule,
  identifierKinds,
  MAX_JOIN_APPROVALS,
  MAX_LISTED_VALUES,
  normalizations,
} from '../catalogue/catalogue.ts';
import { leafKinds } from '../core/leaf-kinds.ts';
import { taskClasses, usages } from '../governance/policy.ts';
import { Condition, Proof, type Resource } from './common.ts';
import { MAX_RULES, SealedRule } from './vault-rules.ts';
import { Matching } from './matching.ts';
import { OutsideColumns } from './outside-values.ts';
import { Address, CoveredPeriod, Decimal, DigestHex, Hex, PublicKey, Timestamp } from '../core/schemas.ts';
import { Home, MasterNumbers } from '../governance/homes.ts';

const ordinal = z.int().min(0);
const attributeName = z.string().min(1).max(100);
const description = z.string().max(500).describe('A readable description.');
const basisPoints = z.int().min(0).max(10_000);
const milliseconds = z.int().min(0);
/** Amounts of privacy can exceed what JSON numbers hold exactly. */
const microRho = z
  .string()
  .regex(/^[0-9]{1,30}$/)
  .max(30);

/** The status fields that all projections share. */
const projected = {
  observedGeneration: ordinal.optional().describe('Generation of the spec that this status is about.'),
  height: ordinal.optional().describe('Height of the decided block that it shows.'),
  conditions: z.array(Condition).max(16).optional().describe('Conditions by type.'),
  proof: Proof.optional().describe(
    'The votes of two masters, and the path from the entry to the certified state root (N6).',
  ),
};

export const PolicyVersionSpec = z.object({
  version: z.int().min(1).describe('Number of the policy version.'),
  digest: DigestHex.optional().describe('Digest of its canonical bytes.'),
  fees: z
    .object({
      base: Decimal.describe('SYM a query.'),
      perVault: Decimal.describe('SYM a Vault.'),
      perSizeBand: z
        .array(Decimal)
        .min(1)
        .max(32)
        .describe('SYM by public size band of the Vault; the index is the band.'),
      perEpsilon: Decimal.describe('SYM for one whole epsilon.'),
      perComputeUnit: Decimal.optional().describe('SYM for a billion of declared fuel; a tenth of perVault if absent.'),
      shares: z
        .object({
          operators: basisPoints.describe('Vault operators.'),
          executors: basisPoints.describe('Executors.'),
          verifiers: basisPoints.describe('Masters.'),
          dividends: basisPoints.describe('Dividends of producers.'),
          treasury: basisPoints.describe('Treasury.'),
        })
        .describe('How a charge is shared, in basis points that sum to 10,000 (K3).'),
    })
    .describe('Price of a query (K1).'),
  privacy: z
    .object({
      minimumResultCardinality: z.int().min(1).describe('Least minimum that a task may ask for (S5).'),
      maxEpsilonPerTask: Decimal.describe(
        "Largest spec.privacy.epsilon of a task. It holds for each Vault; a person's loss over all Vaults is larger.",
      ),
      yearlyEpsilon: Decimal.optional().describe(
        'The privacy budget per subject and calendar year (B1). Budgets then come back by the calendar.',
      ),
      demo: z.boolean().optional().describe('The policy is not meant to protect real people.'),
      subjectLimits: z
        .array(
          z.object({
            usage: z.enum(usages).describe('Usage category.'),
            microRho: Decimal.describe('Limit in micro-rho, over all Vaults together.'),
          }),
        )
        .max(4)
        .describe('The privacy budget per subject and usage until the next replenishment (B1).'),
      deltaExponent: z
        .int()
        .min(3)
        .max(18)
        .optional()
        .describe('Delta is 10 to the power of minus this, where limits are told as (epsilon, delta) (B7).'),
      replenishEpochs: z
        .int()
        .min(1)
        .max(100_000)
        .optional()
        .describe('Epochs between two replenishments (B2). Without it or a yearly limit, only a vote replenishes.'),
      actorShareBasisPoints: basisPoints.describe(
        "Part of a Vault's odometer that one actor may use until it is replenished (B4).",
      ),
      vaultsPerPerson: z
        .int()
        .min(1)
        .max(1000)
        .optional()
        .describe('The limits hold for a person in up to this many Vaults (B1); in all of them if absent.'),
      colludingEnterprises: z
        .int()
        .min(0)
        .max(1000)
        .optional()
        .describe('Shared noise withstands this many enterprises beside the submitter (B9); none is shared if absent.'),
    })
    .describe('Privacy thresholds.'),
  windows: z
    .object({
      answerMs: milliseconds.describe('How long Vaults have to answer.'),
      executionMs: milliseconds.describe('How long enclaves and slices have.'),
      verificationMs: milliseconds.describe('How long the masters have to verify.'),
      challengeMs: milliseconds.describe('How long a verified result can be challenged (H2).'),
      maxTaskMs: milliseconds.describe('Longest task.'),
    })
    .describe('Windows in log time (T5).'),
  epochLengthMs: milliseconds.describe('Length of an epoch.'),
  measurements: z.array(Hex(48)).max(32).describe('Enclave measurements allowed (A2).'),
});
export const PolicyVersionStatus = z.object({
  ...projected,
  state: z.enum(['Approved', 'Active', 'Superseded']).optional().describe('Whether tasks are admitted under it now.'),
  sinceEpoch: ordinal.optional().describe('First epoch of its force.'),
  protocolVersion: ordinal
    .optional()
    .describe("The protocol's version in force, if it is later than that of the genesis."),
});

export const EpochSpec = z.object({
  number: ordinal.describe('Number of the epoch.'),
  policyVersion: ordinal.describe('Policy version in force (G1).'),
  start: Timestamp.describe('First moment, in log time.'),
});
export const EpochStatus = z.object({
  ...projected,
  state: z.enum(['Open', 'Closed']).optional().describe('Open for settlement, or closed (G2).'),
  closedBy: z.enum(['capacity', 'governance']).optional().describe('The reason why it closed early (G2).'),
  end: Timestamp.optional().describe('When it was closed, in log time.'),
  until: Timestamp.optional().describe(
    'When it ended; of an open one, when it will: with the first block from then on.',
  ),
  tasks: ordinal.optional().describe('Tasks verified in it.'),
  homes: z
    .array(z.object(Home.shape))
    .max(3)
    .optional()
    .describe("Of the open epoch, the masters' clusters. Absent if the group lists no homes (N11)."),
});

export const SettlementSpec = z.object({
  kind: z
    .enum(['batch', ...leafKinds])
    .default('batch')
    .describe(
      'A batch of tasks, or another leaf that the contracts take: node rewards (K7), a root of dividends (K6), a penalty (G3).',
    ),
  number: ordinal.describe('Number in the line of its kind; each is accepted once (P4).'),
  epoch: ordinal.describe('Epoch of all its tasks (P1), or that it is for.'),
  taskCount: ordinal.describe('Number of tasks.'),
  tasksRoot: DigestHex.optional().describe('Merkle root of the tasks (P3).'),
});
export const SettlementStatus = z.object({
  ...projected,
  state: z
    .enum(['collecting', 'verifying_inputs', 'candidate_ready', 'finalizing', 'finalized'])
    .optional()
    .describe('Where the batch stands (P1).'),
  taken: Decimal.optional().describe('SYM taken from escrows.'),
  distributed: Decimal.optional().describe(
    'SYM given to actors, dividends and treasury; of a leaf, what it gives out at most.',
  ),
  transaction: z.string().max(66).optional().describe('Hash of the transaction on chain.'),
  ledgerVersion: z.string().max(20).optional().describe('Ledger version of that transaction.'),
});

export const ActorSpec = z.object({
  address: Address.describe('Account address on chain.'),
  publicKey: PublicKey.describe('Ed25519 key that signs for the actor (N5).'),
  role: z.enum(['enterprise', 'submitter', 'producer']).describe('The actor’s role (N3, N4).'),
  displayName: z.string().min(1).max(63).describe('Name for people.'),
  kubernetesUsers: z
    .array(z.string().min(1).max(256))
    .max(16)
    .default([])
    .describe('Kubernetes users who may present its tasks (N5).'),
  enterprise: z
    .object({
      namespace: z.string().min(1).max(63).describe('Namespace of its agent.'),
      contributesCompute: z.boolean().default(false).describe('Whether it runs aggregators.'),
    })
    .optional()
    .describe('For enterprises.'),
});
export const ActorStatus = z.object({
  ...projected,
  state: z
    .enum(actorStates)
    .optional()
    .describe('Only an active actor has tasks admitted, and gets new ones to serve (N3).'),
  statements: ordinal
    .optional()
    .describe('How often it has registered, amended its users or left; its next statement has one more as its number.'),
  homes: MasterNumbers.optional().describe('Masters in whose clusters its key works, in a group with homes (N11).'),
  successor: Address.optional().describe("Address of the key that has replaced this submitter's."),
  bonded: Decimal.optional().describe('SYM bonded as an enterprise, as last read from the chain (N3, G3).'),
  credits: Decimal.optional().describe('Data contribution credits in SYM, which offset its own fees (N3).'),
  offences: ordinal.optional().describe('Penalties decided against it; repeats climb (G3).'),
});

export const DomainSpec = z.object({
  name: attributeName.describe('Name in the semantic catalogue.'),
  parent: attributeName.optional().describe('Domain above; the global one has none (S4).'),
  overlapBound: z
    .int()
    .min(1)
    .max(1000)
    .describe(
      'At most so many Vaults serve the domain. Without privacy.vaultsPerPerson in the policy, each may hold every person (B1).',
    ),
  rows: z
    .enum(['one-per-subject', 'without-people'])
    .optional()
    .describe('Present if Vaults are to hold one record of each subject, or records of nobody.'),
  maxRows: z.int().min(2).max(100_000).optional().describe('Most records of one subject that answers count.'),
  heaviest: z.int().min(4).max(100).optional().describe('Most of the records that 1 % of subjects hold, in percent.'),
  subject: attributeName.optional().describe("Own name of the person's column."),
  unshared: z.array(attributeName).max(8).optional().describe('Identifiers that no two subjects of a Vault share.'),
  key: z.array(attributeName).max(8).optional().describe('Columns in which no two records of a Vault agree.'),
  links: z
    .array(
      z.object({
        columns: z.array(attributeName).max(8).describe('Columns that hold the key of the other table.'),
        table: attributeName.describe('The other table.'),
        owner: z.boolean().optional().describe('Whether a record finds its person through this link.'),
        maxMatches: z.int().min(1).max(16).optional().describe('Most records that lead to one row of that table.'),
      }),
    )
    .max(32)
    .optional()
    .describe('Foreign keys.'),
  joins: z
    .array(attributeName)
    .max(32)
    .optional()
    .describe('Domains of a Vault that a task may read together with it (S4).'),
  description,
});
export const DomainStatus = z.object({
  ...projected,
  vaults: ordinal.optional().describe('Places that are held, of as many as spec.overlapBound says.'),
  away: ordinal.optional().describe('Vaults that do not answer: tasks go on without them.'),
  heldBy: z.string().max(4096).optional().describe('The holders of the places, in words.'),
  places: z
    .array(
      z.object({
        vault: z.string().max(128).describe('Namespace and name of the Vault.'),
        state: z
          .enum(['Serving', 'Away', 'Gone'])
          .describe('Away = does not answer; Gone = removed, or serves the domain no more.'),
        sizeBand: ordinal.optional().describe('Public size band of the Vault, which the price goes by (K1).'),
        classes: z
          .array(z.enum(taskClasses))
          .max(8)
          .optional()
          .describe('Classes of tasks that it offers in this domain.'),
        usages: z.array(z.enum(usages)).max(8).optional().describe('Usages that it offers in this domain.'),
        active: z.boolean().optional().describe('Whether its enterprise is active. No task asks it otherwise.'),
        actors: z
          .array(Address)
          .max(1000)
          .optional()
          .describe('Submitters that it permits; absent where the lists are too long.'),
        programs: z
          .array(z.string().max(64))
          .max(256)
          .optional()
          .describe(
            'Digests of the submitters\' own programs that it allows, or "all"; absent where that is not known.',
          ),
        fields: z.array(z.string().max(100)).max(1000).optional().describe('Fields that it says it has; absent = all.'),
        unsupplied: z.array(z.string().max(201)).max(1000).optional().describe('Columns that it does not supply.'),
        imports: z.int().min(0).optional().describe('Rises with its first import of records after each Task.'),
        rules: z.array(SealedRule).max(MAX_RULES).optional().describe('Submitters that have a rule here.'),
        outside: OutsideColumns.optional().describe(
          'Columns in which it says it has values outside the range or list.',
        ),
        period: CoveredPeriod.optional().describe('The days that it says its records cover.'),
        matching: Matching.optional().describe('The joins that it takes part in.'),
        labels: z.array(z.string().max(63)).max(8).optional().describe('Labels by which a Task can choose it.'),
        enterprise: Address.optional().describe('Account address of its enterprise, where noise can be shared.'),
        sharesNoise: z.boolean().optional().describe('True if it adds a share of the noise where that helps.'),
        freeAfter: z
          .array(z.enum(usages))
          .max(4)
          .optional()
          .describe('Usages to be replenished before the place of one that is gone is free.'),
      }),
    )
    .max(1000)
    .optional()
    .describe('Each place that is held (B1).'),
  odometers: z
    .array(
      z.object({
        vault: z.string().max(128).describe('Namespace and name of the Vault.'),
        usage: z.enum(usages).describe('Usage category.'),
        limit: microRho.describe('Most micro-rho until replenishment.'),
        reserved: microRho.describe('Held by running tasks.'),
        spent: microRho.describe('Used since the last replenishment.'),
        actorShare: microRho.describe('Most that one actor may take of it until it is replenished (B4).'),
        replenishEvery: z
          .int()
          .min(2)
          .max(100_000)
          .optional()
          .describe('The Vault follows only every so many replenishments (C5); absent = each.'),
        actors: z
          .array(
            z.object({ actor: Address.describe('Account address.'), taken: microRho.describe('Taken of its share.') }),
          )
          .max(100)
          .describe('Actors whose side took some of it.'),
      }),
    )
    .max(4000)
    .optional()
    .describe('The public odometer of each Vault and usage (B4): what refusals and estimates go by.'),
});

const attributeStatus = {
  ...projected,
  state: z.enum(attributeStates).optional().describe('Where it is in its life (S1, S7).'),
  semanticVersion: DigestHex.optional().describe('Semantic version that it belongs to.'),
};
export const CanonicalAttributeSpec = z.object({
  name: attributeName.describe('Name in the semantic catalogue.'),
  domain: attributeName.describe('The one domain that it belongs to (S1).'),
  type: z.enum(attributeTypes).describe('Type of its values.'),
  places: z.int().min(1).max(9).optional().describe('For type decimal: digits after the point.'),
  field: attributeName.optional().describe("Its short name in the table's file and in imported files."),
  tables: z.array(attributeName).max(200).optional().describe('For type identifier: the only domains that have it.'),
  formerTables: z.array(attributeName).max(200).optional().describe('For type identifier: domains that had it.'),
  identifier: z
    .object({
      kind: z
        .enum(identifierKinds)
        .describe('E-mail address, phone number, a hash or UUID in any spelling, or a code as it is written.'),
      normalization: z.enum(normalizations).optional().describe('Rules of its spelling; uid2 if absent.'),
    })
    .optional()
    .describe('For type identifier: what joins match people by. No question reads its values.'),
  joins: z
    .array(
      z.object({
        domains: z.array(attributeName).max(2).describe('The two domains.'),
        why: z.string().max(500).describe('Reason of the approval.'),
      }),
    )
    .max(MAX_JOIN_APPROVALS)
    .optional()
    .describe('For type identifier: the domains across which governance lets it match people (S4).'),
  directlyQueryable: z.boolean().describe('Whether tasks may name it without a derivation.'),
  successor: attributeName.optional().describe('Its successor, once it is superseded.'),
  description,
});
export const CanonicalAttributeStatus = z.object(attributeStatus);

export const QueryAttributeSpec = z.object({
  name: attributeName.describe('Name in the semantic catalogue.'),
  domain: attributeName.describe('Domain that it belongs to.'),
  qualified: z
    .boolean()
    .optional()
    .describe('True if another attribute had the name first. Changes call it DOMAIN.NAME.'),
  vault: z
    .string()
    .max(128)
    .optional()
    .describe("The Vault whose own it is, on a local attribute (S3); absent = the catalogue's."),
  derivation: z
    .object({
      kind: z
        .enum(DerivationRule.options.map(({ shape }) => shape.kind.value))
        .describe('How values are derived (S2).'),
      from: attributeName.describe('Canonical attribute that it derives from.'),
      buckets: z
        .array(z.string().min(1).max(64))
        .max(100)
        .optional()
        .describe('Names of the groups; for kinds bucket, boolean and threshold.'),
      values: z
        .array(z.string().max(64))
        .max(MAX_LISTED_VALUES)
        .optional()
        .describe('The values; for kinds values and listedNumbers.'),
      places: z.int().min(1).max(9).optional().describe('Digits after the point; for kinds number and listedNumbers.'),
      range: z
        .object({
          low: z.string().max(30).describe('Least value.'),
          high: z.string().max(30).describe('Greatest value.'),
        })
        .optional()
        .describe('Values outside are clamped; for kind number.'),
      otherwise: z.string().min(1).max(64).optional().describe('Group of the values that no other lists.'),
      groups: z.int().min(2).max(100).optional().describe('Number of groups "0" to "n-1"; for kind hash.'),
      unit: z
        .enum(['day', 'number'])
        .optional()
        .describe('Unit of ranges, or a number to measure; for kind aggregate.'),
    })
    .describe('How it derives from a canonical attribute (S2).'),
  granularity: z
    .object({
      minimumDays: z.int().min(1).max(3660).optional().describe('Shortest range, in days.'),
      minimumBuckets: z.int().min(1).max(100).optional().describe('Fewest groups that a predicate may name.'),
    })
    .describe('A finer predicate is refused (S2).'),
  groupable: z.boolean().describe('Whether results may be grouped by it (S8).'),
  nullable: z.boolean().optional().describe('False if Vaults refuse a row in which it would be NULL.'),
  ...DeclaredType.shape,
  common: z.array(z.string().max(64)).max(250).optional().describe('The values of a free text that need no search.'),
  period: z.string().max(16).optional().describe('The period that each date stands for, such as month.'),
  key: z.boolean().optional().describe('Whether each value belongs to one person.'),
  long: z.boolean().optional().describe('Whether some values are longer than the part that SQL sees.'),
  heaviest: z.int().min(4).max(100).optional().describe('Most of the total that 1 % of subjects hold, in percent.'),
  measure: z
    .object({
      low: z.int().describe("Least that a subject's total counts."),
      high: z.int().describe("Most that a subject's total counts."),
      grid: z.array(z.int()).max(64).optional().describe('Values that quantiles come from, ascending.'),
    })
    .optional()
    .describe('Public bounds of sums, means and quantiles (B7); for numbers.'),
  unit: z.string().min(1).max(32).optional().describe('Unit of a number, such as cents.'),
  crossDomain: z
    .object({
      from: attributeName.describe('Domain of the values.'),
      approved: z.boolean().describe('Whether queries may use it there.'),
      why: z.string().min(1).max(500).describe('Governance’s reason.'),
    })
    .optional()
    .describe('Governance’s decision on deriving from another domain (S4); absent = not approved, or not needed.'),
  successor: attributeName.optional().describe('Its successor, once it is superseded.'),
  description,
});
export const QueryAttributeStatus = z.object(attributeStatus);

export type ActorObject = Resource<z.infer<typeof ActorSpec>, z.infer<typeof ActorStatus>>;
export type DomainStatus = z.infer<typeof DomainStatus>;
export type DomainObject = Resource<z.infer<typeof DomainSpec>, DomainStatus>;
