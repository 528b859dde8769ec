/**
 * Commands are the only inputs of the rules. Everything external, such as an answer, evidence, a
 * ledger version or the time, is in the command itself, so that every master judges the same bytes
 * (rule X4). Decoding is strict and bounded.
 */
import * as z from 'zod';
import { CoveredPeriod, KubeName } from '../core/schemas.ts';
import { decodeCanonicalAs, encodeCanonical } from '../core/encoding/canonical.ts';
import { CatalogueChange } from '../catalogue/catalogue-change.ts';
import { EnclaveReady, ReleaseStatement, SignedAggregateEvidence, SignedSliceEvidence } from '../task/evidence.ts';
import { Amendment, Departure, Registration } from '../governance/membership.ts';
import { ParseBatch } from '../task/parse.ts';
import { taskClasses, usages } from '../governance/policy.ts';
import { Ballot } from '../governance/proposal.ts';
import { OwnAttribute } from '../catalogue/own-attribute-spec.ts';
import { Seat } from '../governance/seat.ts';
import { SetReport } from '../task/masked-sums/statements.ts';
import { Matching } from '../resources/matching.ts';
import { TaskSpec } from '../resources/task.ts';
import { MAX_RULES, SealedRule } from '../resources/vault-rules.ts';
import { VaultLabel } from '../resources/vault-choice.ts';
import { proofFindings, ReplayReport } from '../task/challenge.ts';
import { ChallengeSpec } from '../resources/challenge.ts';
import { CounterStatement } from './legacy/counter.ts';
import { OutsideColumns } from '../resources/outside-values.ts';
import { UnsuppliedColumn, UnsuppliedColumns } from '../task/unsupplied.ts';

const uid = z.string().regex(/^[0-9a-f-]{1,64}$/);
/** `namespace/name` of a Vault. */
const vault = z.string().regex(/^[a-z0-9-]{1,63}\/[a-z0-9.-]{1,63}$/);
const address = z.string().regex(/^0x[0-9a-f]{64}$/);
const key = z.string().regex(/^[0-9a-f]{64}$/);
const signature = z.string().regex(/^[0-9a-f]{128}$/);
/** The signatures of two or three masters. */
const majority = z
  .array(z.strictObject({ master: z.int().min(0).max(2), signature }))
  .min(2)
  .max(3);

/** A master's signature on a command that stands for an object in its own cluster (N11). */
const voucher = z.strictObject({ master: z.int().min(0).max(2), expiry: z.int().min(0), signature }).exactOptional();

/** Another party's text that may be shown on a terminal. It must be printable and one line. */
const sentence = z
  .string()
  .max(500)
  .regex(/^[^\p{Cc}\p{Cf}\p{Cs}\u2028\u2029]*$/u);

/** The share of a domain's records that have a value for a local attribute (S3). */
export const coverageBands = ['few', 'some', 'most'] as const;
export const LocalAttribute = z.strictObject({
  domain: z.string().max(100),
  name: z.string().regex(/^[A-Za-z_][A-Za-z0-9_. -]{0,63}$/),
  type: z.enum(['string', 'integer', 'date']),
  coverage: z.enum(coverageBands),
});
export type LocalAttribute = z.infer<typeof LocalAttribute>;

/** A Vault's own total of what tasks have spent on a usage since its last replenishment, in micro-rho (C5). */
export const OwnCharge = z.strictObject({
  usage: z.enum(usages),
  spent: z
    .bigint()
    .min(1n)
    .max(2n ** 63n),
  /** The masters' highest count of replenishments that the Vault has seen. Absent if it came from another group. */
  seen: z.int().min(0).exactOptional(),
});
export type OwnCharge = z.infer<typeof OwnCharge>;
export const OwnCharges = z.array(OwnCharge).max(usages.length);

/** The limit holds for all domains of an offer together. */
export const MAX_OFFERED_FIELDS = 1000;
/**
 * The offer that an enterprise's agent registers for a Vault. The agent or the enterprise signs it.
 */
export const VaultOffer = z.strictObject({
  vault,
  uid,
  enterprise: address,
  publicKey: key,
  noiseKeyCommitment: key,
  domains: z
    .array(
      z.strictObject({
        name: z.string().max(100),
        usages: z.array(z.enum(usages)).min(1).max(usages.length),
        classes: z.array(z.enum(taskClasses)).min(1).max(taskClasses.length),
        /** The fields that the Vault says it has. Absent means all. No rule depends on it. */
        fields: z.array(z.string().min(1).max(100)).min(1).max(MAX_OFFERED_FIELDS).exactOptional(),
        /** The columns that its imports have not filled. No rule depends on it. */
        unsupplied: z.array(UnsuppliedColumn).min(1).max(MAX_OFFERED_FIELDS).exactOptional(),
        /** The columns that its imports' mappings clamp or drop. No rule depends on it. */
        outside: z.strictObject(OutsideColumns.shape).exactOptional(),
      }),
    )
    .min(1)
    .max(32),
  actors: z.array(address).max(1000),
  sizeBand: z.int().min(0).max(31),
  /** Increases with each registration of the Vault, so that an old offer can't be replayed. */
  revision: z.int().min(0),
  journal: z.strictObject({ sequence: z.bigint().min(0n), head: key }),
  /** The Vault's attributes that are not canonical, without their values (S3). */
  localAttributes: z.array(LocalAttribute).max(64).exactOptional(),
  /** The Vault's own limits, where they are narrower than the policy's (C5). */
  limits: z
    .array(
      z.strictObject({
        usage: z.enum(usages),
        microRho: z.bigint().min(0n).exactOptional(),
        replenishEvery: z.int().min(1).max(100_000).exactOptional(),
      }),
    )
    .min(1)
    .max(usages.length)
    .exactOptional(),
  /** A usage without an entry has spent nothing. Comparisons of offers ignore this field. */
  charges: OwnCharges.exactOptional(),
  /** The Vault's import count (docs/design/side-channels.md, "The import count"). No rule depends on it. */
  imports: z.int().min(0).exactOptional(),
  /** The Vault's own query attributes (S3). */
  attributes: z.array(OwnAttribute).min(1).max(32).exactOptional(),
  /**
   * The submitters' programs that the Vault allows, so that they can know beforehand (C5). Absent
   * means none.
   */
  programs: z.union([z.literal('all'), z.array(key).max(256)]).exactOptional(),
  /** The days that the Vault says its records cover. No rule depends on it. */
  period: z.strictObject(CoveredPeriod.shape).exactOptional(),
  /** The joins that the Vault takes part in (C5). Absent means none. */
  matching: z.strictObject(Matching.shape).exactOptional(),
  /** Only its submitter can read a rule. The Vault enforces it, and the masters only show it. */
  rules: z.array(z.strictObject(SealedRule.shape)).min(1).max(MAX_RULES).exactOptional(),
  /** A task can choose Vaults by these. */
  labels: z.array(VaultLabel).min(1).max(8).exactOptional(),
  /** Absent means that the Vault always adds its whole noise (C5). */
  sharedNoise: z.strictObject({ minimumColluding: z.int().min(0).max(1000) }).exactOptional(),
});
/**
 * States that the Vault's object was deleted. It is signed like an offer. It names the registration
 * that ends, so that an old statement can't remove a new Vault of the same name.
 */
export const VaultRemoval = z.strictObject({ vault, revision: z.int().min(0) });
/**
 * `journal`, here and in ReleaseStatement, is the position of the Vault's journal at signing. Only
 * the Vault can interpret it. The masters reject a position behind the last decided one
 * (JournalBehind), and the Vault then signs the same statement with a greater number. Comparisons
 * of statements ignore this field.
 */
export const VaultAnswer = z.strictObject({
  task: uid,
  vault,
  answer: z.discriminatedUnion('kind', [
    z.strictObject({
      kind: z.literal('reserved'),
      microRho: z.bigint().min(1n),
      snapshotCommitment: key,
      consentCommitment: key,
      unsupplied: UnsuppliedColumns.exactOptional(),
      /** The import count that the snapshot has at least. */
      imports: z.int().min(0).exactOptional(),
      journal: z.strictObject({ sequence: z.bigint().min(0n), head: key }),
    }),
    z.strictObject({ kind: z.literal('refused'), code: z.string().regex(/^[A-Z][A-Za-z]{2,40}$/), message: sentence }),
    // These two come before a task is resolved (docs/design/governance.md, "Waiting for approval"). `until` is in
    // milliseconds since 1970.
    z.strictObject({ kind: z.literal('willing') }),
    z.strictObject({ kind: z.literal('waiting'), until: z.int().min(0) }),
  ]),
});
const counter = z.bigint().min(0n);
/** `since` is the height at which the Vault was marked absent, so a report ends only one outage. */
const VaultReturn = z.strictObject({ vault, since: counter });
const JournalReport = z.strictObject({ vault, journal: z.strictObject({ sequence: counter, head: key }) });
/**
 * The chain's side of the economy at the time of the reading. Bonds that are not listed are
 * unchanged.
 */
export const EconomyReading = z.strictObject({
  minted: counter,
  /** The amount in the dividend pot that no root promises (K6). */
  unpromised: counter,
  /** For each kind of leaf, the last number up to which all have reached the chain. */
  landed: z.strictObject({ 'node-rewards': counter, dividends: counter, slash: counter, governance: counter }),
  /** The new end of the roots of dividends that have rolled over, if it has moved (K6). */
  rolledOverTo: counter.exactOptional(),
  bonds: z
    .array(
      z.discriminatedUnion('role', [
        z.strictObject({ role: z.literal('master'), holder: key, bonded: counter }),
        z.strictObject({ role: z.literal('enterprise'), holder: address, bonded: counter }),
      ]),
    )
    .max(10_003),
});
export type EconomyReading = z.infer<typeof EconomyReading>;
/**
 * The changes of the catalogue that masters approve (G5). Each applies to the result of the one
 * before.
 */
export const CatalogueStatement = z.strictObject({
  number: z.int().min(1),
  /**
   * The semantic version that the approvers saw, either in force or staged by an earlier change.
   */
  base: key,
  changes: z.array(CatalogueChange).min(1).max(200),
});
export type CatalogueStatement = z.infer<typeof CatalogueStatement>;
/**
 * The masters' approval of a replenishment. It holds only for this group, this usage and the end of
 * this epoch.
 */
export const ReplenishStatement = z.strictObject({ usage: z.enum(usages), epoch: z.int().min(0) });
/** The newest protocol version that a master's build supports, signed by its durable key (X4). */
export const VersionAnnouncement = z.strictObject({
  master: z.int().min(0).max(2),
  newest: z.int().min(1),
  /** Increases with each announcement, so that an old one can't be replayed. */
  sequence: z.int().min(1),
});
export type VersionAnnouncement = z.infer<typeof VersionAnnouncement>;
/** The masters' approval of the version after the active one (G5). */
export const VersionActivation = z.strictObject({ version: z.int().min(2) });
/**
 * Names the key of an enterprise's agent. The enterprise's actor key signs it
 * (docs/design/governance.md, "The agent's key").
 */
export const AgentAppointment = z.strictObject({
  enterprise: address,
  key,
  /** Increases by one with each appointment, so that an old one can't be replayed. */
  number: z.int().min(1),
  /** SHA-256 of each TLS public key that the masters refuse from now on. */
  revoked: z.array(key).min(1).max(16).exactOptional(),
});
export type AgentAppointment = z.infer<typeof AgentAppointment>;
/**
 * The Merkle root of the dividends that a Vault promises for a closed epoch, signed by the Vault
 * (K6).
 */
export const VaultDividends = z.strictObject({ vault, epoch: z.int().min(0), root: key });
export type VaultDividends = z.infer<typeof VaultDividends>;
/**
 * Evidence that proves an offence without anybody's judgement (G3). See
 * rules/challenges/offences.ts.
 */
export const OffenceProof = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('release'), receipt: ReleaseStatement, signature }),
  z.strictObject({ kind: z.literal('aggregate'), task: uid, aggregate: SignedAggregateEvidence }),
]);
export type OffenceProof = z.infer<typeof OffenceProof>;
export const EscrowReading = z.strictObject({
  account: address,
  balance: z.bigint().min(0n),
  withdrawing: z.bigint().min(0n),
});

/** The most items that one command forgets (T9). */
export const MAX_ARCHIVE_BATCH_ITEMS = 256;

export const Command = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('vault.register'), offer: VaultOffer, signature }),
  z.strictObject({ type: z.literal('vault.remove'), statement: VaultRemoval, signature }),
  z.strictObject({ type: z.literal('agent.appoint'), statement: AgentAppointment, signature }),
  z.strictObject({ type: z.literal('actor.register'), statement: Registration, signature, voucher }),
  z.strictObject({ type: z.literal('actor.amend'), statement: Amendment, signature, voucher }),
  z.strictObject({ type: z.literal('enterprise.leave'), statement: Departure, signature }),
  /** `user` is the Kubernetes user that the admission policy stamped; empty if none. */
  z.strictObject({
    type: z.literal('task.admit'),
    uid,
    namespace: KubeName,
    name: KubeName,
    spec: TaskSpec,
    user: z.string().max(256),
    voucher,
  }),
  z.strictObject({ type: z.literal('task.resolve'), uid }),
  z.strictObject({ type: z.literal('task.cancel'), uid, voucher }),
  z.strictObject({ type: z.literal('vault.answer'), statement: VaultAnswer, signature }),
  z.strictObject({ type: z.literal('vault.return'), statement: VaultReturn, signature }),
  z.strictObject({ type: z.literal('vault.journal'), statement: JournalReport, signature }),
  z.strictObject({ type: z.literal('task.dispatch'), uid }),
  z.strictObject({ type: z.literal('enclave.ready'), statement: EnclaveReady, signature }),
  /** In a wide task, a slice's evidence comes here, and `aggregate.evidence` has no slices. */
  z.strictObject({
    type: z.literal('slice.release'),
    receipt: ReleaseStatement,
    signature,
    evidence: SignedSliceEvidence.exactOptional(),
  }),
  z.strictObject({ type: z.literal('set.report'), statement: SetReport, signature }),
  z.strictObject({ type: z.literal('aggregator.replace'), uid, failed: address }),
  z.strictObject({
    type: z.literal('aggregate.evidence'),
    task: uid,
    aggregate: SignedAggregateEvidence,
    slices: z.array(SignedSliceEvidence).max(1000),
  }),
  z.strictObject({ type: z.literal('vault.dividends'), statement: VaultDividends, signature }),
  z.strictObject({ type: z.literal('parse.batch'), statement: ParseBatch, signature }),
  z.strictObject({ type: z.literal('offence.report'), proof: OffenceProof }),
  z.strictObject({
    type: z.literal('challenge.open'),
    namespace: KubeName,
    name: KubeName,
    spec: ChallengeSpec.extend({ reason: sentence }),
    voucher,
  }),
  z.strictObject({ type: z.literal('review.replayed'), statement: ReplayReport, signature }),
  z.strictObject({ type: z.literal('review.checked'), task: uid, finding: z.enum(proofFindings) }),
  z.strictObject({ type: z.literal('counter.admit'), statement: CounterStatement, signature }),
  /** Two masters' approval, by their durable keys (B2, G5). */
  z.strictObject({
    type: z.literal('budget.replenish'),
    statement: ReplenishStatement,
    approvals: majority,
  }),
  z.strictObject({
    type: z.literal('catalogue.change'),
    statement: CatalogueStatement,
    approvals: majority,
  }),
  /** Accepted once all three masters support version 3 of the protocol. */
  z.strictObject({ type: z.literal('proposal.vote'), statement: Ballot, signature }),
  z.strictObject({ type: z.literal('version.announce'), statement: VersionAnnouncement, signature }),
  z.strictObject({
    type: z.literal('version.activate'),
    statement: VersionActivation,
    approvals: majority,
  }),
  /** Replaces one master's key at the end of the epoch (G5, P5). */
  z.strictObject({
    type: z.literal('master.replace'),
    statement: Seat,
    approvals: majority,
  }),
  /** Withdraws the replacement that was approved last, before its epoch ends (G5). */
  z.strictObject({
    type: z.literal('replacement.withdraw'),
    statement: Seat,
    approvals: majority,
  }),
  /** Handles the deadlines, windows and epochs that the block's time has passed. */
  z.strictObject({ type: z.literal('tick') }),
  z.strictObject({
    type: z.literal('records.forget'),
    items: z.array(z.string().max(256)).min(1).max(MAX_ARCHIVE_BATCH_ITEMS),
  }),
  z.strictObject({ type: z.literal('settlement.batch'), number: z.bigint().min(0n) }),
  z.strictObject({
    type: z.literal('chain.observed'),
    ledgerVersion: z.bigint().min(0n),
    /** The chain time of that version, in milliseconds. */
    time: z.int().min(0),
    escrows: z.array(EscrowReading).max(10_000),
    settled: z
      .array(
        z.strictObject({
          batch: z.bigint().min(0n),
          tasksRoot: key,
          transaction: z.string().regex(/^0x[0-9a-f]{64}$/),
          version: z.bigint().min(0n),
        }),
      )
      .max(100),
    economy: EconomyReading.optional(),
    /**
     * More has changed than one command can hold. Omitted accounts are unknown, and the reading as
     * a whole does not count as newer.
     */
    partial: z.literal(true).optional(),
  }),
]);
export type Command = z.infer<typeof Command>;
export type ReplenishStatement = z.infer<typeof ReplenishStatement>;
export type CommandType = Command['type'];
export type CommandOf<T extends CommandType> = Extract<Command, { type: T }>;
export type VaultOffer = z.infer<typeof VaultOffer>;
export type VaultRemoval = z.infer<typeof VaultRemoval>;
export type VaultAnswer = z.infer<typeof VaultAnswer>;

/**
 * A larger command is rejected before it is parsed. The largest is the aggregate of a round of
 * training over a thousand Vaults.
 */
export const MAX_COMMAND_BYTES = 1024 * 1024;
export const MAX_TASK_BYTES = 512 * 1024;
const bounded = (bytes: Uint8Array): Uint8Array => {
  if (bytes.length > MAX_COMMAND_BYTES)
    throw new RangeError(`command of ${bytes.length} bytes exceeds ${MAX_COMMAND_BYTES}`);
  return bytes;
};

/** Throws RangeError if the command has no canonical form or is too large. */
export const encodeCommand = (command: Command): Uint8Array => bounded(encodeCanonical(command));
/** Throws RangeError, SyntaxError or ZodError. */
export const decodeCommand = (bytes: Uint8Array): Command =>
  decodeCanonicalAs((value) => Command.parse(value), bounded(bytes));
