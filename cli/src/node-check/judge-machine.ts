/**
 * Runs the masters' own checks on a report that serves no task (rules A2, A5). Without a group, it
 * goes by the policy that a new genesis gets.
 *
 * The guest is the confidential VM that the report describes. Intel TDX calls a report a quote. A
 * paravisor is Azure's software between the processor and the guest.
 */
import {
  guestOf,
  issuedBy,
  rehearse,
  type Attestation,
  type CheckName,
  type Guest,
  type Rehearsal,
  type RevocationList,
} from '@scs/protocol/attestation';
import type { Actor } from '@scs/protocol/governance';
import { ANY_TIME, certificatesIn, comingRefusal, isOfCollateral, remedyFor } from '@scs/proto';
import { trustsMilan } from '../genesis/certificates.ts';
import { DEFAULT_AMD_PROCESSORS } from '../hardware/amd-processors.ts';
import { amdListIn, serialsIn } from '../hardware/amd-revocations.ts';
import type { GroupRules } from './group-rules.ts';

/** A machine's attestation, and all that it is checked against. */
export interface Machine {
  readonly attestation: Attestation;
  /** The moment at which certificates and lists must be valid, in milliseconds. */
  readonly time: number;
  /** The folder of collateral: the maker's certificates, revocation lists and firmware ratings. */
  readonly folder: string;
  readonly files: readonly Uint8Array[];
  readonly group: GroupRules | undefined;
  /** The report data of the check's nonce, if it gave one. */
  readonly expected?: string | undefined;
  /** The digest of the initdata with which the guest was started, if known. */
  readonly hostData?: string | undefined;
  /** The namespace of the enterprise that must have registered the chip. Undefined for any. */
  readonly namespace?: string | undefined;
}

export interface Finding {
  readonly check: string;
  /** Undefined if the check passed, or was not made. */
  readonly problem?: string | undefined;
  readonly remedy?: string | undefined;
  /** Why the check was not made. */
  readonly unchecked?: string;
}

export interface Judgement {
  readonly guest: Guest;
  readonly findings: readonly Finding[];
  readonly revocationLists: readonly RevocationList[];
  /** Whether missing or expired collateral made a check fail. */
  readonly needsCollateral: boolean;
  /** Says that Intel's newest evaluation would get the machine refused. */
  readonly warning: string | undefined;
}

const selfSignedIn = (files: readonly Uint8Array[]): string[] =>
  files
    .flatMap(certificatesIn)
    .filter((one) => issuedBy(one, one))
    .map(String);

const ownerOf = ({ group, namespace }: Machine, { chip = '' }: Guest): Actor | undefined =>
  group?.enterprises.find(({ enterprise }) =>
    namespace === undefined ? enterprise?.chips?.includes(chip) : enterprise?.namespace === namespace,
  );

type Rules = Pick<Rehearsal, 'genesis' | 'policy'>;

const defaultRules = ({ files, hostData }: Machine): Rules => ({
  genesis: { enclave: { kind: 'hardware', roots: selfSignedIn(files) }, actors: [] },
  policy: {
    enclave: { measurements: [], hostData: [hostData ?? ''], minimumTcb: 0n, amdProcessors: DEFAULT_AMD_PROCESSORS },
  },
});

/** A founder copies measurement, paravisor and chip from this check, so only a group can refuse them. */
const checksFor = ({ group, expected, hostData }: Machine, guest: Guest): CheckName[] => {
  const applies: Record<CheckName, unknown> = {
    fresh: expected,
    genuine: true,
    'up to date': true,
    isolated: true,
    paravisor: group && guest.paravisor,
    measured: group,
    initdata: group ?? hostData,
    registered: group ?? guest.chip === undefined,
  };
  return (Object.keys(applies) as CheckName[]).filter((check) => applies[check]);
};

/** The masters know each enclave's enterprise. This check may find none. */
const ownerlessChip = ({ group, namespace }: Machine, guest: Guest): Finding => {
  const check = 'registered';
  if (group?.fallback !== undefined)
    return { check, unchecked: 'the genesis lists only the founders and their first chips' };
  if (namespace !== undefined)
    return {
      check,
      problem: `no enterprise with the namespace ${namespace} is a member`,
      remedy: 'Have two operators run kubectl symphony group admit.',
    };
  const problem = `no enterprise lists it in ${guest.cloud ? 'clouds' : 'chips'}`;
  return { check, problem, remedy: `${remedyFor(check, problem, guest)} A new member gives it to join.` };
};

const MILAN: Finding = {
  check: 'genuine',
  problem: "a published attack forges EPYC Milan's reports, so a genesis refuses its root",
  remedy: 'Use a later processor, or set enclave.allowMilan.',
};
const isMilan = (guest: Guest, roots: readonly string[]): boolean =>
  roots.some((root) => {
    const enclave = { kind: 'hardware' as const, roots: [root] };
    return trustsMilan(enclave) && guest.genuine(enclave) === undefined;
  });

const DEFAULT_REMEDIES: Partial<Record<CheckName, string>> = {
  'up to date': "Update the machine's firmware, or give the genesis other minimums in policy.enclave.",
  initdata: "Let Kata's enable_annotations list cc_init_data, and use the file with which the guest started.",
};

/** Whether only a group can object to this: AMD rates no firmware, and a genesis may allow Milan. */
export const needsGroup = (finding: Finding, { kind }: Attestation): boolean =>
  finding === MILAN || finding.check === 'registered' || (finding.check === 'up to date' && kind === 'sev-snp');

/** Returns a sentence if the masters can't read the report. */
export const judgeMachine = (machine: Machine): Judgement | string => {
  const { attestation, time, folder, files, group, expected = '' } = machine;
  const unjudged = guestOf(attestation, ANY_TIME);
  if (typeof unjudged === 'string') return unjudged;
  const member = ownerOf(machine, unjudged);
  const { genesis, policy } = group ?? defaultRules(machine);
  const result = rehearse({ attestation, expected, member, genesis, policy, time });
  if (typeof result === 'string') return result;

  const { guest, problems } = result;
  const roots = genesis.enclave.kind === 'hardware' ? genesis.enclave.roots : [];
  const findingOf = (check: CheckName): Finding => {
    if (check === 'genuine' && roots.length === 0)
      return { check, problem: `${folder} holds no root certificate of the maker` };
    if (check === 'genuine' && !group && isMilan(guest, roots)) return MILAN;
    const problem = problems.get(check);
    if (problem === undefined) return check === 'registered' && !member ? ownerlessChip(machine, guest) : { check };
    // The commands for missing collateral are printed once, below all findings.
    if (isOfCollateral(problem)) return { check, problem };
    return { check, problem, remedy: (!group && DEFAULT_REMEDIES[check]) || remedyFor(check, problem, guest) };
  };
  const findings = checksFor(machine, guest).map(findingOf);

  const revocationLists = attestation.kind === 'sev-snp' ? files.flatMap((file) => amdListIn(file, roots) ?? []) : [];
  if (revocationLists.length > 0) {
    const problem = guest.upToDate({ minimumTcb: 0n, amdRevoked: serialsIn(revocationLists) });
    findings.push({ check: 'not revoked', problem });
  }
  const needsCollateral = roots.length === 0 || [...problems.values()].some((one) => one && isOfCollateral(one));
  const warning = comingRefusal(attestation, files, policy.enclave, time);
  return { guest, findings, revocationLists, needsCollateral, warning };
};
