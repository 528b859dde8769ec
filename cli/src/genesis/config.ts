/**
 * The schema of the config file of `genesis build`. Paths are relative to the file. Amounts are in
 * SYM, epsilon is a decimal, and durations look like 5s, 10m or 2h.
 */
import * as z from 'zod';
import { OLDEST_SERVED_PROTOCOL, NEWEST_PROTOCOL, parseEpsilon, parseSym } from '@scs/protocol/core';
import { AMD_PROCESSOR_FORM, Homes, parseAmdProcessor, Policy, usages } from '@scs/protocol/governance';
import { asChip, cloudAsChip } from '@scs/protocol/attestation';

const path = z.string().min(1).max(512);
/** Tools print hex in upper or lower case, so both are accepted. */
const hexBytes = (count: number, what: string) =>
  z
    .string()
    .toLowerCase()
    .regex(new RegExp(`^[0-9a-f]{${2 * count}}$`), `${what} is written as ${2 * count} hex digits`);
/** A chip's id: 16 hex digits for Turin, 32 for TDX, and otherwise 128. */
const Chip = z
  .string()
  .toLowerCase()
  .regex(
    /^([0-9a-f]{16}){1,2}$|^[0-9a-f]{128}$/,
    'a CHIP_ID is written as 128 hex digits, that of a Turin as 16, and the PPID of TDX as 32',
  )
  .transform(asChip);
/** A decimal number, with or without quotes. */
const decimal = <T>(parse: (text: string) => T) =>
  z.union([z.string(), z.number()]).transform((value, context): T => {
    try {
      return parse(String(value));
    } catch (cause) {
      if (!(cause instanceof RangeError)) throw cause;
      context.addIssue({ code: 'custom', message: cause.message });
      return z.NEVER;
    }
  });
/**
 * A version of AMD's firmware (trusted computing base). It is written as quoted hex, as tools print
 * it, or as a plain number that is small enough to be exact.
 */
const tcb = z
  .union([z.int().min(0), z.string().regex(/^0x[0-9a-f]{1,16}$/, 'minimumTcb is written in hex, as "0x..."')])
  .transform(BigInt);
const amdProcessor = z.string().transform((text, context) => {
  try {
    return parseAmdProcessor(text);
  } catch {
    context.addIssue({ code: 'custom', message: `is written as ${AMD_PROCESSOR_FORM}` });
    return z.NEVER;
  }
});
const amount = decimal((text): bigint => parseSym(text));
const epsilon = decimal((text): bigint => parseEpsilon(text));
const MILLISECONDS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const WINDOW_FORMAT_ERROR = 'a window is written as 300ms, 5s, 10m, 2h or 7d';
const windowMs = z
  .string(WINDOW_FORMAT_ERROR)
  .regex(/^\d{1,9}(ms|s|m|h|d)$/, WINDOW_FORMAT_ERROR)
  .transform(milliseconds);

/**
 * Rewards other than fees, and required stakes (docs/concepts/economics.md). Each part has a
 * default.
 */
const economy = z.strictObject({
  stakes: z
    .strictObject({ master: amount.default(0n), enterprise: amount.default(0n), producer: amount.default(0n) })
    .exactOptional(),
  nodeRewards: z.strictObject({ masters: z.int(), enterprises: z.int() }).exactOptional(),
  dividends: z
    .strictObject({
      /** A Vault of size band i holds at most 2^subjectBits[i] people (K6). */
      subjectBits: z.array(z.int()).min(1).exactOptional(),
      claim: windowMs.exactOptional(),
      payout: windowMs.exactOptional(),
    })
    .exactOptional(),
  /** The share of an unaffiliated submitter's fee that enterprises earn as credits (N3). */
  creditBasisPoints: z.int().exactOptional(),
  quality: z
    .strictObject({
      pot: amount,
      cap: amount,
      receiptsPerWeek: z.int().exactOptional(),
      weights: z
        .strictObject({
          parsability: z.int(),
          completeness: z.int(),
          freshness: z.int(),
          nonDuplication: z.int(),
          demand: z.int(),
        })
        .exactOptional(),
    })
    .exactOptional(),
});

/** Reads `none` as null. A union would hide which of the fields is wrong. */
export const noneOr = <Fields extends z.ZodType>(fields: Fields) =>
  z.preprocess((value, context) => {
    if (value === 'none') return null;
    if (typeof value !== 'object' || value === null)
      context.addIssue({ code: 'custom', message: "Give the chain's fields, or none for a pilot without a chain" });
    return value;
  }, fields.nullable());

export const GenesisConfig = z.strictObject({
  name: z.string().min(1).max(63),
  profile: z.literal('pilot').exactOptional(),
  time: z.iso.datetime({ offset: true, error: 'a time is written as 2026-01-01T12:00:00Z' }).optional(),
  /** The default is version 1, so that the same file always gives the same genesis. */
  protocolVersion: z
    .int()
    .min(
      OLDEST_SERVED_PROTOCOL,
      `a new group begins with version ${OLDEST_SERVED_PROTOCOL} or later, so write ${NEWEST_PROTOCOL}. A running group keeps its genesis.bin`,
    )
    .max(NEWEST_PROTOCOL)
    .default(NEWEST_PROTOCOL),
  masters: z.array(path).length(3),
  /** The masters' clusters, unless all share one. The actors below belong to the first. */
  homes: Homes.optional(),
  recoveryKeys: z.array(path).length(3),
  enterprises: z
    .array(
      z.strictObject({
        keys: path,
        namespace: z
          .string()
          .regex(
            /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/,
            'a namespace has lowercase letters, digits and dashes, at most 63',
          ),
        /**
         * The agent's public key file. Without it, the agent signs with the enterprise's own key.
         */
        agent: path.exactOptional(),
        contributesCompute: z.boolean().default(false),
        /** The Kubernetes users who may submit tasks for the enterprise. */
        kubernetesUsers: z.array(z.string()).default([]),
        /** The CHIP_IDs of its processors, which hardware enclaves require (A2). */
        chips: z.array(Chip).optional(),
        /** Cloud providers whose VLEK may sign its attestation reports. */
        clouds: z.array(z.string().min(1).max(128).transform(cloudAsChip)).optional(),
        allocation: amount.default(0n),
      }),
    )
    .default([]),
  submitters: z
    .array(
      z.strictObject({
        keys: path,
        kubernetesUsers: z.array(z.string()).default([]),
        allocation: amount.default(0n),
        /**
         * The public key file of the enterprise that the submitter belongs to. This enterprise
         * earns no credits on the submitter's fees (N3).
         */
        affiliation: path.exactOptional(),
      }),
    )
    .default([]),
  chain: noneOr(
    z.strictObject({
      chainId: z.int().min(1).max(255),
      publisher: path,
      treasuryReserve: amount.default(0n),
      /** Accounts that get SYM without being actors. */
      holders: z
        .array(
          z.strictObject({
            address: z.string().regex(/^0x[0-9a-f]{64}$/, 'an address is "0x" and 64 hex digits, in quotes'),
            allocation: amount,
          }),
        )
        .default([]),
      escrowDelay: windowMs,
      escrowWindow: windowMs,
    }),
  ),
  enclave: z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('simulated'), root: path }),
    z.strictObject({
      kind: z.literal('hardware'),
      roots: z.array(path).min(1).max(8),
      /** Accepts the root of AMD's EPYC Milan, although a published attack forges its reports. */
      allowMilan: z.boolean().optional(),
    }),
  ]),
  catalogue: path,
  policy: z.strictObject({
    fees: z.strictObject({
      query: z.strictObject({
        base: amount,
        perVault: amount,
        perSizeBand: z.array(amount).min(1),
        perEpsilon: amount,
      }),
      compute: z.strictObject({ perUnit: amount }).exactOptional(),
      shares: Policy.shape.fees.shape.shares,
    }),
    privacy: z.strictObject({
      minimumResultCardinality: z.int().min(1),
      maxEpsilonPerTask: epsilon,
      yearlyLimit: Policy.shape.privacy.shape.yearlyLimit.unwrap().extend({ epsilon }).exactOptional(),
      demo: Policy.shape.privacy.shape.demo,
      /** A person's budget for each usage. Only a policy without `yearlyLimit` gives it. */
      subjectLimitMicroRho: z.record(z.enum(usages), z.int().min(0).transform(BigInt)).exactOptional(),
      actorShareBasisPoints: z.int().min(0).max(10_000),
      /** The minimum cost of a task, in micro-rho (B4). */
      leastMicroRhoPerTask: z.int().min(1).transform(BigInt).exactOptional(),
      /** Limits are stated and shown as (epsilon, delta) with delta = 10^-deltaExponent (B7). */
      deltaExponent: z.int().min(3).max(18).exactOptional(),
      /** Epochs between replenishments (B2). If absent, two masters must approve each one. */
      replenishEpochs: z.int().min(1).max(100_000).exactOptional(),
      vaultsPerPerson: Policy.shape.privacy.shape.vaultsPerPerson,
      colludingEnterprises: Policy.shape.privacy.shape.colludingEnterprises,
    }),
    windows: z.strictObject({
      answer: windowMs,
      execution: windowMs,
      verification: windowMs,
      challenge: windowMs,
      clockBound: windowMs,
      maxTask: windowMs,
      aggregatorReplace: windowMs,
      grace: windowMs.exactOptional(),
    }),
    settlement: z.strictObject({ maxTasks: z.int().min(1), maxDelay: windowMs, maxEscrowAge: windowMs }),
    epoch: z.strictObject({ length: windowMs, maxTasks: z.int().min(1).exactOptional() }),
    economy: economy.exactOptional(),
    parse: Policy.shape.parse,
    enclave: z.strictObject({
      measurements: z.array(z.string()).default([]),
      sources: Policy.shape.enclave.shape.sources,
      minimumTcb: tcb.default(0n),
      minimumTurinTcb: tcb.exactOptional(),
      /** An empty list turns the default off. */
      amdProcessors: z.array(amdProcessor).exactOptional(),
      tdx: Policy.shape.enclave.shape.tdx,
      azure: Policy.shape.enclave.shape.azure,
      /** Files whose serial numbers become `amdRevoked`. */
      amdRevocationLists: z.array(path).default([]),
      /** Files whose digests are added to `hostData`. */
      initdata: z.array(path).default([]),
      hostData: z.array(hexBytes(32, 'a HOST_DATA value')).optional(),
    }),
  }),
});
export type GenesisConfig = z.infer<typeof GenesisConfig>;

function milliseconds(text: string): number {
  const [, count, unit] = /^(\d+)(ms|s|m|h|d)$/.exec(text)!;
  return Number(count) * MILLISECONDS[unit as keyof typeof MILLISECONDS];
}
