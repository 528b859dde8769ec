/**
 * A Vault describes an enterprise's data and what it permits (rules C1, C5, B1). The enterprise
 * writes it. Governance can narrow the permissions but never widen them.
 */
import * as z from 'zod';
import { taskClasses, usages } from '../governance/policy.ts';
import { Backup, Encryption, Journal, Quota, Resources, Segments, Source } from './vault-storage.ts';
import { OwnAttribute } from '../catalogue/own-attribute-spec.ts';
import { Condition, GROUP, Proof, type Resource } from './common.ts';
import {
  ActorReference,
  Address,
  CoveredPeriod,
  Decimal,
  DigestHex,
  Hex,
  KubeName,
  PublicKey,
} from '../core/schemas.ts';
import { SubjectNaming } from './deliveries.ts';
import { Matching } from './matching.ts';
import { ReceiptsSpec } from './receipts.ts';
import { RightsSpec } from './rights.ts';
import { SourceStatus } from './source-reading.ts';
import { ApprovalEntry, ApprovalStatus, MAX_APPROVALS } from './vault-approvals.ts';
import { VaultLabel } from './vault-choice.ts';
import { KeyChange } from './key-changes.ts';
import { MAX_RULES, SubmitterRule } from './vault-rules.ts';

const VaultName = z
  .string()
  .regex(/^[a-z]([-a-z0-9]*[a-z0-9])?$/)
  .max(40);

export const VaultSpec = z.object({
  enterprise: ActorReference.describe('Name or account address of the enterprise.'),
  domains: z
    .array(
      z.object({
        name: z.string().min(1).max(100).describe('Domain of the semantic catalogue.'),
        usages: z.array(z.enum(usages)).min(1).max(4).describe('Usage categories offered for it.'),
        classes: z.array(z.enum(taskClasses)).min(1).max(4).describe('Task classes offered for it.'),
        disclosed: z
          .boolean()
          .exactOptional()
          .describe(
            'Declares that the table has no people, and that submitters may learn its rows. Such a table needs it.',
          ),
        fields: z
          .array(z.string().min(1).max(100))
          .min(1)
          .max(500)
          .exactOptional()
          .describe(
            'All fields that it has. They count as supplied, whatever its imports had. Absent = `describe` shows those that its sources map, or else all.',
          ),
      }),
    )
    .min(1)
    .max(32)
    .describe('The tables that the Vault offers.'),
  actors: z
    .array(ActorReference)
    .max(1000)
    .default([])
    .describe('Names or addresses of the actors that may use it; "deny by default".'),
  rules: z
    .array(SubmitterRule)
    .max(MAX_RULES)
    .optional()
    .describe('Further submitters, each with limits of what it may ask.'),
  approvals: z
    .array(ApprovalEntry)
    .max(MAX_APPROVALS)
    .optional()
    .describe('Approved statements and studies, as `vault approve --print` writes them. Removing one withdraws it.'),
  keyChanges: z
    .array(KeyChange)
    .max(256)
    .optional()
    .describe(
      "Submitters' new keys, as `vault accept-key` adds them. Each takes over the old key's permission, rule, quotas, approvals, spent share and incidents.",
    ),
  programs: z
    .object({
      allow: z.enum(['all', 'listed', 'none']).describe('Every module, those in `digests`, or none.'),
      digests: z
        .array(DigestHex)
        .max(256)
        .optional()
        .describe('SHA-256 of each module that may run; for allow: listed.'),
    })
    .optional()
    .describe(
      "Which of the submitters' own programs may run here; none if absent. Built-in programs need only their class.",
    ),
  matching: Matching.optional().describe(
    "Joins that may match its people with other Vaults' people, if they consent to matching; none if absent.",
  ),
  sizeBand: z.int().min(0).max(31).describe('Public size band (price, K1); never depends on who matched.'),
  period: CoveredPeriod.optional().describe(
    'The days that its records cover. Submitters see it, and nothing checks it.',
  ),
  labels: z
    .array(VaultLabel)
    .min(1)
    .max(8)
    .optional()
    .describe('Public labels by which submitters choose Vaults, such as region=north. Nothing checks them.'),
  sharedNoise: z
    .object({
      minimumColluding: z
        .int()
        .min(0)
        .max(1000)
        .describe('It adds a share only under a policy that allows for at least this many colluding enterprises.'),
    })
    .optional()
    .describe(
      "Lets it add only a share of the noise, and rely on other enterprises' Vaults for the rest; absent = it adds the whole.",
    ),
  measurements: z
    .array(Hex(48))
    .max(32)
    .default([])
    .describe(
      'The only enclave measurements that it accepts, of slices and joiners; empty = those of the accepted policy.',
    ),
  semanticVersion: DigestHex.optional().describe(
    "Accepts this version of the group's tables, as `vault accept` sets it; absent = the last accepted one stays.",
  ),
  acceptedPolicy: z
    .string()
    .regex(/^[1-9][0-9]{0,8}-[0-9a-f]{64}$/)
    .optional()
    .describe(
      "Accepts this policy's privacy limit and enclaves, as `vault accept` sets it; absent = the last accepted one stays.",
    ),
  limits: z
    .array(
      z.object({
        usage: z
          .enum([...usages, 'all'])
          .default('all')
          .describe('Usage category. The entry for all of them has only `until`.'),
        until: CoveredPeriod.shape.last
          .optional()
          .describe("The last day on which the Vault takes a Task, as YYYY-MM-DD in UTC, by the Vault's own clock."),
        microRho: Decimal.optional().describe('Lower limit a subject than the policy, in micro-rho.'),
        replenishEvery: z
          .int()
          .min(1)
          .max(100_000)
          .optional()
          .describe(
            'Follow only every so many replenishments of the masters (B2): 2 halves how often budgets come back here.',
          ),
      }),
    )
    .max(5)
    .default([])
    .describe('Limits of privacy loss, narrower than the policy, and a last day.'),
  storage: z
    .object({
      size: z
        .string()
        .max(16)
        .default('1Gi')
        .describe('Size as a Kubernetes quantity. A larger one enlarges the claim; none shrinks it.'),
      storageClassName: z.string().max(253).optional().describe("The cluster's default class if absent."),
    })
    .default({ size: '1Gi' })
    .describe('Volume of the records, consents and ledgers.'),
  resources: Resources.default({ memoryMiB: 2048, scratchMiB: 256 }).describe("The resources of the Vault's pod."),
  cloudSecret: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe(
      'Secret with access-key-id and secret-access-key (and session-token) for S3 and KMS, or azure-account-key.',
    ),
  serviceAccountName: KubeName.optional().describe(
    "Service account of the Vault's pod. Without `cloudSecret`, the cloud's role of that account opens buckets and KMS.",
  ),
  encryption: Encryption.optional().describe(
    "The key that encrypts the data key of the Vault's file; absent = the Secret vault-NAME-data-key.",
  ),
  journal: Journal.optional().describe(
    'Encrypted copy of the journal outside the volume, written before each step takes effect; without a claim or bucket the agent makes a claim for it.',
  ),
  backup: Backup.optional().describe(
    'Encrypted backups of the whole Vault; without a claim or bucket the agent makes a claim for them. Absent: the same as {}.',
  ),
  predecessor: VaultName.optional().describe(
    'Deleted Vault of this namespace whose consents, erasures and spent budgets a new Vault takes over.',
  ),
  notReplacing: z
    .array(VaultName)
    .max(64)
    .optional()
    .describe(
      'Vaults of this namespace that share a table with this one, and that it does not replace. A new Vault waits until each is here or in predecessor.',
    ),
  segments: Segments.optional().describe(
    "Copies of the snapshots' sealed segments, which slices then read in place of the Vault's volume.",
  ),
  subjects: SubjectNaming.optional().describe(
    'Kind of name that the subjects have, so that all its spellings are one person. Only codes may go without.',
  ),
  sources: z
    .array(Source)
    .max(32)
    .default([])
    .describe('Files, tables and databases that it reads. They may change while it runs.'),
  quotas: z.array(Quota).max(256).default([]).describe('Limits of what actors may ask for, beside the privacy budget.'),
  attributes: z
    .array(OwnAttribute)
    .max(32)
    .default([])
    .describe(
      "Local attributes promoted to query attributes of this Vault's own (S3): queries that name one ask this Vault alone.",
    ),
  importVolumeClaim: z
    .string()
    .max(253)
    .optional()
    .describe('PersistentVolumeClaim with the files of those `sources` that name no bucket.'),
  activation: z
    .object({
      url: z
        .string()
        .regex(/^https:[/][/][^ ]+$/)
        .max(500)
        .describe('HTTPS address that takes batches of subjects with a message.'),
      keySecret: z
        .string()
        .min(1)
        .max(253)
        .describe(
          'Secret with the entry `key`, at least 32 bytes, that signs each request; and `ca.crt`, if the certificate is of an own authority.',
        ),
    })
    .optional()
    .describe('Webhook that kept audiences are activated through, by the operator (rule T1); absent = none are.'),
  receipts: ReceiptsSpec.optional().describe('Reads pictures of receipts (class parse); absent = none are read.'),
  rights: RightsSpec.optional().describe('Serves data subjects over HTTPS (rule C4); absent = not served.'),
  retired: z
    .boolean()
    .optional()
    .describe('Leaves its tables, takes no receipts, and pays out what it owes. People keep their page and rights.'),
});
/** With the value `true` on a Vault or its namespace, the charts' policies let it go although it owes people. */
export const ALLOW_DELETION = `${GROUP}/allow-deletion`;

/** Names a request to restore. Each new value starts the Vault again. */
export const RESTORE_REQUEST = `${GROUP}/restore-request`;
/**
 * The backup that the request asks for, `latest` or an id. It is there while the request is open.
 */
export const RESTORE_BACKUP = `${GROUP}/restore-backup`;
/** A Vault's records lie on one of these claim templates. A restore onto a new volume takes the other. */
export const DATA_VOLUMES = ['data', 'data2'] as const;
export type DataVolume = (typeof DATA_VOLUMES)[number];
/** Names the one of `DATA_VOLUMES` that the Vault is to use. */
export const DATA_VOLUME = `${GROUP}/data-volume`;
/** In place of a backup's id, this asks for a restore from the journal's copy alone. */
export const NO_BACKUP = 'none';
export const RestoreOutcome = z.object({
  request: z.string().max(64).describe('Name of the request.'),
  backup: z.string().max(64).describe('Backup that was restored, or asked for.'),
  error: z
    .string()
    .max(1024)
    .optional()
    .describe('Why the Vault was left as it was, as a code and a sentence; absent if it was restored.'),
});
export type RestoreOutcome = z.infer<typeof RestoreOutcome>;

/** A Vault sends this with its health. */
export const PayoutsReport = z.object({
  owed: z.string().max(32).optional(),
  hasProofs: z.boolean(),
  /** The step that a Vault with `spec.retired` is at. */
  retirement: z.enum(['scoring', 'leaving', 'paying', 'holding', 'done']).optional(),
});
export type PayoutsReport = z.infer<typeof PayoutsReport>;

export const VaultStatus = z.object({
  observedGeneration: z.int().min(0).optional().describe('Generation of the spec that this status is about.'),
  state: z
    .enum(['Provisioning', 'Importing', 'Registering', 'Ready', 'Degraded', 'Retiring', 'Retired', 'Unknown'])
    .optional()
    .describe('Where it stands; Unknown once its agent has stopped, or keeps failing at it.'),
  lastHeartbeatTime: z
    .string()
    .max(32)
    .optional()
    .describe('When the agent last looked at the Vault, RFC 3339. It is renewed every minute or two.'),
  owed: z
    .string()
    .max(32)
    .optional()
    .describe('SYM in its pots that wait for a payout. People get at most this of them; see `vault payouts`.'),
  hasProofs: z
    .boolean()
    .optional()
    .describe('True while a payout can still be collected, with proofs that only it has.'),
  lastBackupTime: z.string().max(32).optional().describe('When the newest backup was made, RFC 3339.'),
  lastRestore: RestoreOutcome.optional().describe('How the last request to restore ended.'),
  sources: z.array(SourceStatus).max(32).optional().describe('When each source was last read, and what came.'),
  waitingRequests: z.int().min(0).optional().describe('Statements that wait for approval; see `vault requests`.'),
  approvals: z
    .array(ApprovalStatus)
    .max(MAX_APPROVALS)
    .optional()
    .describe('The effect of each entry of `spec.approvals`.'),
  publicKey: PublicKey.optional().describe("The Vault's Ed25519 key, made by itself."),
  records: z.string().max(32).optional().describe('Public size band as text, never a count.'),
  certified: Proof.optional().describe("The masters' certified entry of this Vault."),
  registeredAtHeight: z.int().min(0).optional().describe('Height at which the masters registered its offer.'),
  offer: DigestHex.optional().describe('Digest of the registered offer.'),
  localAttributes: z
    .array(
      z.object({
        domain: z.string().max(100).describe('Domain of the records.'),
        name: z.string().max(64).describe('Column of the files.'),
        type: z.enum(['string', 'integer', 'date']).describe('Type of its values.'),
        coverage: z
          .enum(['few', 'some', 'most'])
          .describe('Records that have a value: below a tenth, below nine tenths, more.'),
      }),
    )
    .max(64)
    .optional()
    .describe('Columns that are not canonical, never their values (S3).'),
  actors: z
    .array(
      z.object({
        name: z.string().max(63).describe('A name in the manifest.'),
        address: Address.optional().describe('Absent if it meant nobody when it entered the manifest.'),
      }),
    )
    .max(1300 + MAX_APPROVALS)
    .optional()
    .describe('The actor that each name means, for as long as the manifest has it.'),
  conditions: z
    .array(Condition)
    .max(24)
    .optional()
    .describe('Ready, and while that is false either Reconciling or Stalled. Others report details.'),
});
export type VaultSpec = z.infer<typeof VaultSpec>;
export type VaultStatus = z.infer<typeof VaultStatus>;
export type Vault = Resource<VaultSpec, VaultStatus>;
