/**
 * The genesis is one canonically encoded file, whose digest is in every certificate (rule G7). It
 * names the masters, the first actors, the policy, the catalogue and the chain, and says whether
 * enclaves are simulated (A4).
 */
import * as z from 'zod';
import { U64_MAX } from '../core/amounts.ts';
import { Catalogue } from '../catalogue/catalogue.ts';
import { laterSettingIn } from '../catalogue/later-settings.ts';
import { LAST_FROZEN_PROTOCOL } from '../core/protocol-version.ts';
import { decodeCanonical, encodeCanonical } from '../core/encoding/canonical.ts';
import { digest, type Digest } from '../core/encoding/hash.ts';
import { INFLATION, mintedBy, YEAR_SECONDS } from '../economy/inflation.ts';
import { actorStates } from './membership.ts';
import {
  FORCED_REPLENISHMENT_PROBLEM,
  canForceReplenishment,
  Policy,
  SHARES_WITHOUT_OVERLAP_PROBLEM,
  sharesWithoutOverlap,
} from './policy.ts';
import { Sym } from '../core/schemas.ts';
import { isPilot, pilotPolicyProblem } from './pilot.ts';
import { hasChain } from './chain.ts';
import { Homes, MasterNumbers } from './homes.ts';

const publicKey = z.string().regex(/^[0-9a-f]{64}$/);
const address = z.string().regex(/^0x[0-9a-f]{64}$/);
/** The X.509 authority, in PEM, with which a registered key signs its TLS certificates. */
const authority = z.string().max(4096);

/** The longest delay or window that the contract accepts (escrow.move). */
const MAX_SECONDS = YEAR_SECONDS;

/** The number is limited because the masters read every actor's escrow from the chain. */
export const MAX_ACTORS = 10_000;

export const Actor = z.strictObject({
  address,
  publicKey,
  role: z.enum(['enterprise', 'submitter', 'producer']),
  name: z.string().min(1).max(63),
  state: z.enum(actorStates),
  /** Kubernetes user names that may present this actor's tasks (N5). */
  kubernetesUsers: z.array(z.string().min(1).max(256)).max(16),
  /** The masters in whose clusters its key works. Absent means the group's first home (N11). */
  homes: MasterNumbers.exactOptional(),
  /** The actor's enterprise, which earns no credits on the actor's fees (N3). */
  affiliation: address.optional(),
  /** Base units minted to the actor at genesis. */
  allocation: Sym,
  /**
   * The first key of an enterprise's agent. If absent, the agent signs with the enterprise's key.
   */
  agentKey: publicKey.exactOptional(),
  /** For an enterprise: its agent's namespace, its TLS authority, and whether it aggregates. */
  enterprise: z
    .strictObject({
      namespace: z.string().min(1).max(63),
      tlsAuthority: authority,
      contributesCompute: z.boolean(),
      /** The actor's CHIP_IDs, 64 bytes each in hex (A2). A hardware enclave needs one. */
      chips: z
        .array(z.string().regex(/^[0-9a-f]{128}$/))
        .max(1000)
        .optional(),
    })
    .optional(),
});
export type Actor = z.infer<typeof Actor>;

const Holder = Actor.pick({ address: true, allocation: true });
interface GenesisAllocations {
  readonly actors: readonly z.infer<typeof Holder>[];
  readonly chain?: { readonly treasuryReserve: bigint; readonly holders?: readonly z.infer<typeof Holder>[] };
}
/** Lists the base units that the chain mints at its start, apart from the treasury's reserve. */
export const allocationsOf = ({ actors, chain }: GenesisAllocations): { address: string; amount: bigint }[] =>
  [...actors, ...(chain?.holders ?? [])]
    .filter((one) => one.allocation > 0n)
    .map((one) => ({ address: one.address, amount: one.allocation }));
/** Returns all base units that exist at the start. */
export const firstSupplyOf = (genesis: GenesisAllocations): bigint =>
  allocationsOf(genesis).reduce((sum, { amount }) => sum + amount, genesis.chain?.treasuryReserve ?? 0n);
const supplyAfterSchedule = (genesis: GenesisAllocations): bigint => {
  const supply = firstSupplyOf(genesis);
  return supply + mintedBy(supply, BigInt(INFLATION.length) * YEAR_SECONDS);
};

const GenesisFields = z.strictObject({
  protocolVersion: z.int().min(1),
  name: z.string().min(1).max(63),
  /** In a pilot, each Vault protects its records without enclaves (`pilot.ts`). */
  profile: z.literal('pilot').exactOptional(),
  /** The log time of height 0, in milliseconds. */
  time: z.int().min(0),
  masters: z.array(z.strictObject({ publicKey, tlsAuthority: authority, rewardAddress: address })).length(3),
  /** Absent if all masters share one cluster (N11). */
  homes: Homes.exactOptional(),
  recoveryKeys: z.array(publicKey).length(3),
  policy: Policy,
  actors: z.array(Actor).max(MAX_ACTORS),
  catalogue: Catalogue,
  /** Only a pilot may have none (`chain.ts`). */
  chain: z
    .strictObject({
      chainId: z.int().min(1).max(255),
      contract: address,
      /** The base units of SYM from which the treasury advances shortfalls (P3). */
      treasuryReserve: Sym,
      /**
       * Accounts that get SYM without being actors: a group that begins without members needs some.
       */
      holders: z.array(Holder).min(1).max(1000).exactOptional(),
      /**
       * A withdrawal from escrow becomes possible after this delay (K2). It expires if it is not
       * completed within the window that follows.
       */
      escrowDelaySeconds: z.bigint().min(1n).max(MAX_SECONDS),
      escrowWindowSeconds: z.bigint().min(1n).max(MAX_SECONDS),
    })
    .exactOptional(),
  enclave: z.discriminatedUnion('kind', [
    /**
     * For machines without the hardware (A4). The Ed25519 key `root` signs the simulated chips'
     * certificates.
     */
    z.strictObject({ kind: z.literal('simulated'), root: publicKey }),
    /**
     * `roots` has the vendors' root certificates in PEM, such as AMD's ARK. They are self-signed
     * with RSA-4096 or P-384.
     */
    z.strictObject({ kind: z.literal('hardware'), roots: z.array(z.string().max(8192)).min(1).max(8) }),
  ]),
});

export type Genesis = z.infer<typeof GenesisFields>;

const escrowOutlastsTasks = z.refine<Genesis>(
  ({ chain, policy }) =>
    !chain || chain.escrowDelaySeconds * 1000n > BigInt(policy.windows.maxTaskMs + policy.windows.challengeMs),
  {
    path: ['chain', 'escrowDelaySeconds'],
    message: 'must be longer than the longest task plus its challenge window (K2)',
  },
);

const policyChecks = [
  z.refine<Genesis>(({ policy }) => !canForceReplenishment(policy), {
    path: ['policy'],
    message: FORCED_REPLENISHMENT_PROBLEM,
  }),
  z.refine<Genesis>(({ policy }) => !sharesWithoutOverlap(policy), {
    path: ['policy'],
    message: SHARES_WITHOUT_OVERLAP_PROBLEM,
  }),
];

const pilotProblem = (genesis: Genesis): string | undefined => {
  if (!isPilot(genesis)) return undefined;
  if (genesis.enclave.kind !== 'simulated') return 'a pilot needs enclave.kind simulated';
  return pilotPolicyProblem(genesis.policy);
};
const pilotIsValid = z.superRefine<Genesis>((genesis, context) => {
  const message = pilotProblem(genesis);
  if (message) context.addIssue({ code: 'custom', path: ['profile'], message });
});

const chainlessChecks = [
  z.refine<Genesis>((genesis) => hasChain(genesis) || isPilot(genesis), {
    path: ['chain'],
    message: 'only a pilot can do without a chain',
  }),
  z.refine<Genesis>((genesis) => hasChain(genesis) || firstSupplyOf(genesis) === 0n, {
    path: ['actors'],
    message: 'a group without a chain has no coin, so leave out every allocation',
  }),
];

const homeChecks = [
  z.refine<Genesis>((genesis) => hasChain(genesis) || !genesis.homes, {
    path: ['homes'],
    message: 'only a group with a chain can run its masters in separate clusters',
  }),
  z.refine<Genesis>(({ homes, actors }) => homes !== undefined || actors.every((actor) => !actor.homes), {
    path: ['actors'],
    message: 'an actor can choose homes only in a group that lists its homes',
  }),
];

const supplyFits64Bits = z.refine<Genesis>((genesis) => supplyAfterSchedule(genesis) <= U64_MAX, {
  path: ['actors'],
  message:
    'allocations, reserve and all that the schedule mints must stay below 2^64 base units: the chain counts in 64 bits (K7)',
});

const catalogueFitsVersion = z.refine<Genesis>(
  ({ protocolVersion, catalogue }) => protocolVersion > LAST_FROZEN_PROTOCOL || !laterSettingIn(catalogue),
  {
    path: ['protocolVersion'],
    message: `must be at least ${LAST_FROZEN_PROTOCOL + 1} where a table has heaviest or identifier: hash, or an identifier over 32 joins`,
  },
);

export const Genesis = GenesisFields.check(
  catalogueFitsVersion,
  escrowOutlastsTasks,
  ...policyChecks,
  pilotIsValid,
  ...chainlessChecks,
  ...homeChecks,
  supplyFits64Bits,
);

export const encodeGenesis = (genesis: Genesis): Uint8Array => encodeCanonical(genesis);
/** Throws ZodError, RangeError or SyntaxError on anything but a canonical genesis. */
export const decodeGenesis = (bytes: Uint8Array): Genesis => Genesis.parse(decodeCanonical(bytes));
/** Maps a genesis with replaced masters to the digest of the original file. */
const origins = new WeakMap<Genesis, Digest<'genesis'>>();
export const genesisDigest = (genesis: Genesis): Digest<'genesis'> =>
  origins.get(genesis) ?? digest('genesis', encodeGenesis(genesis));
/** Returns the same group with other masters (succession.ts). Its digest is unchanged. */
export const derivedGenesis = (genesis: Genesis, masters: Genesis['masters']): Genesis => {
  const derived = { ...genesis, masters };
  origins.set(derived, genesisDigest(genesis));
  return derived;
};
