/**
 * A policy holds every configurable number (rule G1). One version is in force per epoch, and a task
 * keeps the version at its admission. Amounts are in base units of SYM, and times in milliseconds
 * of log time.
 */
import * as z from 'zod';
import { U64_MAX } from '../core/amounts.ts';
import { Hex32, Sym } from '../core/schemas.ts';
import { Economy } from '../economy/parameters.ts';

const basisPoints = z.int().min(0).max(10_000);
const tcbVersion = z.bigint().min(0n).max(U64_MAX);
const measurement = z.string().regex(/^[0-9a-f]{96}$/);
const windowMs = z
  .int()
  .min(100)
  .max(90 * 86_400_000);

const bitMask = z.bigint().min(0n).max(U64_MAX);

/** The least that a report of one AMD processor must show (A5). */
export const AmdProcessor = z.strictObject({
  /** EAX of CPUID leaf 1, as AMD's bulletins print it: 00a10f11 is Genoa. */
  cpuid: z.string().regex(/^[0-9a-f]{8}$/, 'a CPUID has 8 hex digits in lower case, such as "00a10f11"'),
  minimumTcb: tcbVersion,
  /** These bits must be set in LAUNCH_MIT_VECTOR and in CURRENT_MIT_VECTOR. */
  mitigations: bitMask,
  /** These bits must be set in PLATFORM_INFO. */
  platformInfo: bitMask,
});
export type AmdProcessor = z.infer<typeof AmdProcessor>;

/** Basis points of a charge (K3). */
export const FeeShares = z
  .strictObject({
    operators: basisPoints,
    executors: basisPoints,
    verifiers: basisPoints,
    dividends: basisPoints,
    treasury: basisPoints,
  })
  .refine(
    (s) => s.operators + s.executors + s.verifiers + s.dividends + s.treasury === 10_000,
    'shares must sum to 10000 basis points',
  );
export type FeeShares = z.infer<typeof FeeShares>;

/**
 * A master's clock may differ from the others' by `clockBoundMs`. Each window is at least this many
 * times as long, so that clock skew can't use it up (T5).
 */
export const MIN_CLOCK_BOUNDS_PER_WINDOW = 20;

const Windows = z
  .strictObject({
    /**
     * The times for Vaults to answer, and for enclaves to start and release their outputs. The
     * deadline rule applies after them (M4).
     */
    answerMs: windowMs,
    executionMs: windowMs,
    /** The time for the masters to verify the evidence. */
    verificationMs: windowMs,
    challengeMs: windowMs,
    /**
     * How far a first proposal's time may be ahead of a voter's clock. It may be four times as far
     * behind (T5). Every window is at least 20 times this bound.
     */
    clockBoundMs: z.int().min(1),
    maxTaskMs: windowMs,
    aggregatorReplaceMs: windowMs,
    /** The least time that a task with its quorum waits for another Vault. See `graceMsOf`. */
    graceMs: windowMs.exactOptional(),
  })
  .superRefine(({ clockBoundMs, ...windows }, context) => {
    for (const [name, length] of Object.entries(windows)) {
      if (length >= MIN_CLOCK_BOUNDS_PER_WINDOW * clockBoundMs) continue;
      const message = `must be at least ${MIN_CLOCK_BOUNDS_PER_WINDOW} times the clock bound (${MIN_CLOCK_BOUNDS_PER_WINDOW * clockBoundMs} ms), so that no clock within the bound can eat it up (T5)`;
      context.addIssue({ code: 'custom', path: [name], message });
    }
  });

const YearlyLimit = z.strictObject({
  /** In millionths, at the policy's delta. */
  epsilon: z.bigint().min(1n),
  /** Without one, each quarter has a fourth of the year's budget, and what is unused lapses. */
  schedule: z.enum(['carryOver', 'atOnce']).exactOptional(),
  /** Each usage's part of the limit, in basis points. A usage without one has no budget. */
  shares: z
    .strictObject({
      personal: basisPoints.exactOptional(),
      marketing: basisPoints.exactOptional(),
      analytics: basisPoints.exactOptional(),
      training: basisPoints.exactOptional(),
    })
    .refine(
      (shares) => Object.values(shares).reduce((sum, share) => sum + share, 0) === 10_000,
      'shares must sum to 10000 basis points',
    ),
});

export const Policy = z.strictObject({
  version: z.int().min(1),
  /** The number of enterprises that must report a local attribute to make it canonical (S3). */
  semantics: z.strictObject({ promotionEnterprises: z.int().min(2).max(1000) }).exactOptional(),
  fees: z.strictObject({
    /** A query costs the base, plus amounts per Vault, per size band and per epsilon (K1). */
    query: z.strictObject({
      base: Sym,
      perVault: Sym,
      /** The price of each public size band, indexed by band. */
      perSizeBand: z.array(Sym).min(1).max(32),
      /** The price of an epsilon of 1. */
      perEpsilon: Sym,
    }),
    /**
     * The added price per billion units of declared fuel (K1). The default is a tenth of
     * `perVault`.
     */
    compute: z.strictObject({ perUnit: Sym }).exactOptional(),
    shares: FeeShares,
  }),
  privacy: z.strictObject({
    /** The lowest `minimumResultCardinality` that a task may use (S5). */
    minimumResultCardinality: z.int().min(1),
    maxEpsilonPerTask: z.bigint().min(1n),
    /**
     * A person's largest loss in a calendar year, over all usages (B1). `subjectLimitMicroRho`
     * follows from it, and budgets come back with each quarter, or under a schedule with each year.
     */
    yearlyLimit: YearlyLimit.exactOptional(),
    /** The policy is not meant to protect anybody. It says so to subjects, and has no ceiling. */
    demo: z.boolean().exactOptional(),
    /**
     * The privacy budget of a subject per usage until replenishment, over all Vaults together (B1).
     * Micro-rho is millionths of rho, the loss in zero-concentrated differential privacy.
     */
    subjectLimitMicroRho: z.record(z.enum(['personal', 'marketing', 'analytics', 'training']), z.bigint().min(0n)),
    /**
     * The minimum micro-rho that a task costs a subject, however small its epsilon. No task reveals
     * anything for free (B4).
     */
    leastMicroRhoPerTask: z.bigint().min(1n).exactOptional(),
    /** Limits are stated and shown as (epsilon, delta) with delta = 10^-deltaExponent (B7). */
    deltaExponent: z.int().min(3).max(18).exactOptional(),
    /** Without a yearly limit, budgets come back after this many epochs, or else by vote (B2). */
    replenishEpochs: z.int().min(1).max(100_000).optional(),
    /** The share of a Vault's privacy budget that one actor may spend (B4). */
    actorShareBasisPoints: basisPoints,
    /**
     * The limit holds for a person in up to this many Vaults, however many serve (B1). If absent,
     * every Vault is taken to hold every person.
     */
    vaultsPerPerson: z.int().min(1).max(1000).exactOptional(),
    /**
     * Shared noise protects against this many enterprises together with the submitter (B9). If
     * absent, every Vault adds its whole noise.
     */
    colludingEnterprises: z.int().min(0).max(1000).exactOptional(),
  }),
  windows: Windows,
  /** The bond as a share of the task's charge, and the challenger's share of a penalty (H4). */
  challenges: z
    .strictObject({ bondBasisPoints: z.int().min(100).max(1_000_000), shareBasisPoints: basisPoints.max(5_000) })
    .exactOptional(),
  settlement: z.strictObject({
    /** A batch is closed at this many tasks, or `maxDelayMs` after its first task. */
    maxTasks: z.int().min(1).max(10_000),
    maxDelayMs: windowMs,
    /** Admission of paid tasks stops while the escrow reading is older (K2). */
    maxEscrowAgeMs: windowMs,
  }),
  epoch: z.strictObject({
    lengthMs: windowMs,
    /** An epoch closes early once this many tasks were verified in it (G2). */
    maxTasks: z.int().min(1).max(1_000_000_000).exactOptional(),
    /** The time for which the state keeps an epoch's finished tasks (T9). The default is 7 days. */
    retentionMs: z
      .int()
      .min(100)
      .max(36_500 * 86_400_000)
      .exactOptional(),
  }),
  /** The default is `DEFAULT_ECONOMY`. */
  economy: Economy.optional(),
  parse: z
    .strictObject({
      /** The number of free parse tasks per Vault (K1). */
      tasksPerEpoch: z.int().min(0).exactOptional(),
      /**
       * The SHA-256 of the key with which the Vaults fingerprint receipts (K4). Without it,
       * receipts earn no rewards.
       */
      digestKey: Hex32.exactOptional(),
    })
    .exactOptional(),
  enclave: z.strictObject({
    /** Allowed launch measurements, hex of 48 bytes. */
    measurements: z.array(measurement).min(1).max(32),
    /**
     * The source commit of each image, keyed by host data on hardware and by measurement in simulation
     * (docs/design/attestation.md, "From a result to its commit").
     */
    sources: z
      .record(z.string().regex(/^(?:[0-9a-f]{64}|[0-9a-f]{96})$/), z.string().regex(/^(?:[0-9a-f]{40}|[0-9a-f]{64})$/))
      .exactOptional(),
    /**
     * The minimum TCB_VERSION, little-endian as in the report. Each of its eight components is
     * compared separately.
     */
    minimumTcb: tcbVersion,
    /**
     * The minimum for EPYC Turin, which has another layout and numbering. The default is
     * `minimumTcb`.
     */
    minimumTurinTcb: tcbVersion.exactOptional(),
    /** With this list, other AMD processors are refused. The two minimums above apply as well. */
    amdProcessors: z
      .array(AmdProcessor)
      .min(1)
      .max(32)
      .refine((all) => new Set(all.map(({ cpuid }) => cpuid)).size === all.length, 'a CPUID is listed twice')
      .exactOptional(),
    /** The serial numbers in AMD's revocation lists, in hex without leading zeros. */
    amdRevoked: z
      .array(z.string().regex(/^[1-9a-f][0-9a-f]{0,39}$/))
      .max(64)
      .exactOptional(),
    azure: z
      .strictObject({
        /** The accepted launch measurements of Microsoft's paravisor. */
        paravisors: z.array(measurement).max(32).exactOptional(),
        /** Whether a virtual TPM must keep no state outside its guest. */
        statelessTpm: z.boolean().exactOptional(),
      })
      .exactOptional(),
    tdx: z
      .strictObject({
        /** The minimum `tcbEvaluationDataNumber` of Intel's collateral. */
        minimumEvaluation: z.int().min(0).exactOptional(),
        /** The accepted hashes of service TDs, such as MRSERVICETD, besides zero. */
        serviceTds: z.array(measurement).max(8).exactOptional(),
        /** Intel's TCB statuses that are accepted besides UpToDate. */
        tolerate: z
          .array(
            z.enum([
              'SWHardeningNeeded',
              'ConfigurationNeeded',
              'ConfigurationAndSWHardeningNeeded',
              'OutOfDate',
              'OutOfDateConfigurationNeeded',
            ]),
          )
          .max(5)
          .exactOptional(),
      })
      .exactOptional(),
    /**
     * The allowed HOST_DATA values, 32 bytes each in hex, which cover the agent policy and image
     * digests (A2). Hardware needs a listed value. Without a list, a simulated enclave's is zero.
     */
    hostData: z.array(Hex32).min(1).max(32).optional(),
  }),
});
export type Policy = z.infer<typeof Policy>;

const DEFAULT_GRACE_MS = 10_000;
export const graceMsOf = ({ windows }: Policy): number =>
  windows.graceMs ?? Math.max(DEFAULT_GRACE_MS, MIN_CLOCK_BOUNDS_PER_WINDOW * windows.clockBoundMs);

export const canForceReplenishment = ({ epoch, privacy }: Policy): boolean =>
  epoch.maxTasks !== undefined && privacy.replenishEpochs !== undefined;
export const FORCED_REPLENISHMENT_PROBLEM =
  "epoch.maxTasks and privacy.replenishEpochs don't go together: whoever sends many tasks could bring privacy budgets back early";

export const retentionMs = ({ epoch }: Policy): number => epoch.retentionMs ?? 7 * 86_400_000;

/**
 * Returns how many Vaults are assumed to hold the same person (B1). `places` is the number of
 * Vaults that the domain admits.
 */
export const overlapOf = (
  { privacy }: { readonly privacy: Pick<Policy['privacy'], 'vaultsPerPerson'> },
  places: number,
): number => privacy.vaultsPerPerson ?? places;

export const sharesWithoutOverlap = ({ privacy }: Policy): boolean =>
  privacy.colludingEnterprises !== undefined && privacy.vaultsPerPerson === undefined;
export const SHARES_WITHOUT_OVERLAP_PROBLEM =
  'privacy.colludingEnterprises needs privacy.vaultsPerPerson: shared noise gains nothing while every Vault may hold every person';

export const usages = ['personal', 'marketing', 'analytics', 'training'] as const;
export type Usage = (typeof usages)[number];
export const taskClasses = ['parse', 'query', 'compute', 'train'] as const;
export type TaskClass = (typeof taskClasses)[number];

/** By default the bond is the task's charge, and the challenger gets a fifth of a penalty. */
export const challengePolicy = ({ challenges }: Policy) =>
  challenges ?? { bondBasisPoints: 10_000, shareBasisPoints: 2_000 };
