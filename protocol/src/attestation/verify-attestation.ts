/**
 * Verifies that an attestation proves a command's claims about an enclave (rules A1, A2, A4, A5).
 * It is a pure function of the command, genesis and policy, so all masters, Vaults and verifiers
 * agree.
 */
import { reportData, type Attestation, type EnclaveIdentity } from './attestation.ts';
import type { Actor, Genesis } from '../governance/genesis.ts';
import { areChipsSignedBy } from '../governance/membership.ts';
import { azureGuest } from './azure-guest.ts';
import { listedHostData, type Guest, type ValidityPeriod } from './guest.ts';
import { snpGuest } from './snp-guest.ts';
import { tdxGuest } from './tdx-guest.ts';
import type { Policy } from '../governance/policy.ts';
import { RecentCache } from '../core/recent-cache.ts';

export interface AttestationFault {
  readonly code: 'AttestationInvalid';
  /** The attested party: a Vault's `namespace/name`, or an enterprise's address. */
  readonly subject: string;
  readonly problem: string;
}
/**
 * A new enclave gets the strict checks, which refuse AMD's Venice and doubtful TDX quotes. A second check of what the
 * masters accepted is not strict, because a saved proof may be of a version that lacked them.
 */
export const STRICT = true;

/** The input of a check. A check that fails returns a sentence. */
interface Claim {
  readonly attestation: Attestation;
  /** The expected report_data in hex. */
  readonly expected: string;
  /** If present, the chip must be registered to the enterprise of its subject. */
  readonly identity?: Pick<EnclaveIdentity, 'genesis' | 'subject' | 'signedChips'>;
  readonly member?: Actor | undefined;
  readonly genesis: Pick<Genesis, 'enclave' | 'actors'>;
  readonly policy: Pick<Policy, 'enclave'>;
  /** When the vendor's certificates must be valid. Undefined before protocol version 3. */
  readonly period: ValidityPeriod | undefined;
  readonly isStrict: boolean;
  readonly guest: Guest;
}
type Check = (claim: Claim) => string | undefined;

/** The genesis fixes the kind of enclave, and no policy or command can change it (A4). */
const enclaveKindProblem = ({ kind }: Attestation, genesis: Claim['genesis']): string | undefined => {
  const simulated = genesis.enclave.kind === 'simulated';
  if (kind === 'simulated' && !simulated) return 'a simulated enclave, but genesis asks for hardware';
  return kind !== 'simulated' && simulated ? `${kind} hardware, but genesis names simulated enclaves only` : undefined;
};

/** Reads the processor's own report. `guestOf` adds the evidence of Azure's virtual TPM to it. */
const machineOf = (attestation: Attestation, period: ValidityPeriod | undefined, isStrict: boolean): Guest | string => {
  if (attestation.kind !== 'tdx') return snpGuest(attestation, period, isStrict);
  return period
    ? tdxGuest(attestation, period, isStrict)
    : 'TDX quotes are not verified by this protocol version; use SEV-SNP';
};

/** Returns the guest, or a sentence if the report can't be read. */
export const guestOf = (
  attestation: Attestation,
  period: ValidityPeriod | undefined,
  isStrict = false,
): Guest | string => {
  const machine = machineOf(attestation, period, isStrict);
  return attestation.tpm && typeof machine !== 'string'
    ? azureGuest(machine, attestation.kind, attestation.tpm)
    : machine;
};

const paravisorProblem = ({ paravisor }: Guest, { azure }: Policy['enclave']): string | undefined => {
  if (!paravisor) return undefined;
  if (!azure?.paravisors?.includes(paravisor.measurement))
    return `Azure's paravisor ${paravisor.measurement} is not in the policy's azure.paravisors`;
  return azure.statelessTpm && !paravisor.isStateless
    ? 'the virtual TPM keeps its state outside the guest, which azure.statelessTpm forbids'
    : undefined;
};

const measurementAllowed: Check = ({ guest, policy }) =>
  policy.enclave.measurements.includes(guest.measurement)
    ? undefined
    : `measurement ${guest.measurement} is not in the policy`;
const reportDataMatches: Check = ({ guest, expected }) =>
  guest.reportData === expected ? undefined : 'report_data does not bind these keys, task, role and group';

/** The vendor's name for the field that holds the host data. */
const hostDataField = (guest: Guest, { kind }: Attestation): string => {
  if (guest.paravisor) return 'PCR 8';
  return kind === 'tdx' ? 'MRCONFIGID' : 'HOST_DATA';
};
const ZERO_HOST_DATA = '0'.repeat(64);
const hostDataPinned: Check = ({ guest, policy, attestation }) => {
  const listed = policy.enclave.hostData;
  if (!listed && attestation.kind !== 'simulated') return 'the policy lists no HOST_DATA, which hardware needs';
  if (listedHostData(guest, listed ?? [ZERO_HOST_DATA])) return undefined;
  return `${hostDataField(guest, attestation)} ${guest.hostData} is not in the policy`;
};

/** `subject` is the enterprise's address, or the `namespace/name` of one of its Vaults. */
const enterpriseInGenesis = ({ actors }: Claim['genesis'], subject: string): Actor | undefined => {
  const [namespace] = subject.split('/');
  return actors.find(
    ({ address, enterprise }) => enterprise && (address === subject || enterprise.namespace === namespace),
  );
};

const chipRegistered: Check = ({ guest: { chip, cloud }, identity, member, genesis, attestation }) => {
  if (chip === undefined) return 'the chip is masked';
  // A claim without an identity is for a master's trusted counter. That enclave may run on any
  // genuine chip, because its master's signature identifies it. The chip's own key (VCEK) must
  // sign, and not a cloud provider's.
  if (!identity) return cloud ? 'the report is not signed by a VCEK' : undefined;
  const { subject, signedChips } = identity;
  const actor = member ?? enterpriseInGenesis(genesis, subject);
  // The chips of an enterprise that joined later are in the state, and the masters check them
  // (docs/design/governance.md, "Membership").
  if (!actor) return undefined;
  if (signedChips && !areChipsSignedBy(actor.publicKey, identity.genesis, signedChips))
    return 'the enterprise did not sign its amended chips';
  const chips = signedChips?.chips ?? actor.enterprise?.chips;
  if (!chips) return attestation.kind === 'simulated' ? undefined : 'no chips are registered to the enterprise';
  if (chips.includes(chip)) return undefined;
  const machine = cloud ? `cloud provider ${cloud}` : 'chip';
  return `the ${machine} is not registered to the enterprise`;
};

/** The most helpful message comes first. The signature is checked last, because it costs most. */
const checks = {
  paravisor: ({ guest, policy }) => paravisorProblem(guest, policy.enclave),
  isolated: ({ guest, policy }) => guest.isolated(policy.enclave),
  fresh: reportDataMatches,
  measured: measurementAllowed,
  initdata: hostDataPinned,
  'up to date': ({ guest, policy }) => guest.upToDate(policy.enclave),
  registered: chipRegistered,
  genuine: ({ guest, genesis }) => guest.genuine(genesis.enclave),
} satisfies Record<string, Check>;
export type CheckName = keyof typeof checks;

/**
 * Returns undefined if the attestation proves `identity`. `policy` is the version at the task's
 * admission, `period` comes from `periodOf`, and `member` is the state's record of the enclave's
 * enterprise. Never throws.
 */
export const attestationFault = (
  attestation: Attestation,
  identity: EnclaveIdentity,
  genesis: Genesis,
  policy: Policy,
  period?: ValidityPeriod,
  member?: Actor,
  isStrict = false,
): AttestationFault | undefined => {
  const expected = reportData(identity);
  const claim = { attestation, expected, identity, member, period, genesis, policy, isStrict };
  return claimFault(claim, identity.subject);
};

/**
 * Caches valid attestations by their report_data, with all inputs of the checks. A master sees each
 * up to six times: in two commands, on arrival, when proposing a block and when validating it.
 */
const verifiedAttestations = new RecentCache<readonly unknown[]>(1024);

/** A claim whose report has not been parsed yet. */
type RawClaim = Omit<Claim, 'guest'>;

/** Lists the inputs of the checks as values that `===` can compare. */
const checkInputsOf = (claim: RawClaim): readonly unknown[] => {
  const { attestation, identity, member, period, genesis, policy, isStrict } = claim;
  return [
    genesis,
    policy,
    JSON.stringify(identity?.signedChips),
    member,
    isStrict,
    period?.from,
    period?.until,
    attestation.kind,
    attestation.report,
    JSON.stringify(attestation.tpm),
    ...attestation.collateral,
  ];
};

/** Parses the report. Returns a sentence if it is of the wrong kind or can't be read. */
const parseClaim = (raw: RawClaim): Claim | string => {
  const { attestation, period, genesis, isStrict } = raw;
  const wrongKind = enclaveKindProblem(attestation, genesis);
  if (wrongKind) return wrongKind;
  const guest = guestOf(attestation, period, isStrict);
  return typeof guest === 'string' ? guest : { ...raw, guest };
};

const firstProblem = (raw: RawClaim): string | undefined => {
  const claim = parseClaim(raw);
  if (typeof claim === 'string') return claim;
  for (const check of Object.values<Check>(checks)) {
    const problem = check(claim);
    if (problem) return problem;
  }
  return undefined;
};

/** A report that serves no task, with the rules by which the masters would judge a task's. */
export interface Rehearsal extends Pick<Claim, 'attestation' | 'expected' | 'member' | 'genesis' | 'policy'> {
  /** In milliseconds. */
  readonly time: number;
}
export interface RehearsalResult {
  readonly guest: Guest;
  /** Each check's problem, in the masters' order. It is undefined if the check passed. */
  readonly problems: ReadonlyMap<CheckName, string | undefined>;
}

/**
 * Runs all of the masters' checks, and goes on after a failure. Without `member`, any chip passes
 * that is not masked. Returns a sentence if the report can't be read. Never throws.
 */
export const rehearse = ({ time, ...given }: Rehearsal): RehearsalResult | string => {
  const claim = parseClaim({
    ...given,
    isStrict: STRICT,
    // The identity only selects the check for an enterprise's chips, which `member` lists.
    identity: { genesis: '', subject: '' },
    period: { from: time, until: time },
  });
  if (typeof claim === 'string') return claim;
  const names = Object.keys(checks) as CheckName[];
  return { guest: claim.guest, problems: new Map(names.map((name) => [name, checks[name](claim)])) };
};

/** Runs every check against the expected report_data, unless the same inputs passed recently. */
const claimFault = (claim: RawClaim, subject: string): AttestationFault | undefined => {
  const inputs = checkInputsOf(claim);
  const verified = verifiedAttestations.get(claim.expected);
  if (verified?.length === inputs.length && verified.every((value, i) => value === inputs[i])) return undefined;
  const problem = firstProblem(claim);
  if (problem !== undefined) return { code: 'AttestationInvalid', subject, problem };
  verifiedAttestations.keep(claim.expected, inputs);
  return undefined;
};
