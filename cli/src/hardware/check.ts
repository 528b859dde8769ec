/**
 * Runs the masters' checks on a machine's attestation report, without a task (rules A2, A5).
 *
 * The guest is the confidential VM that the report describes. Its methods `genuine`, `upToDate` and
 * `isolated` return a problem's text, or undefined if the check passes. Intel TDX calls a report a
 * quote. A paravisor is Azure's software between the processor and the guest.
 */
import { stat, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import {
  guestOf,
  issuedBy,
  listedHostData,
  paravisorProblem,
  type Attestation,
  type Guest,
  type RevocationList,
} from '@scs/protocol/attestation';
import { INTRODUCED_IN, versionHas } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import {
  assembleAttestation,
  certificatesIn,
  filesIn,
  MAX_FILE_BYTES,
  parseGuestEvidence,
  unreadableEvidence,
  type RawHardwareEvidence,
} from '@scs/proto';
import { fileReadError, ScsError, UsageError } from '@scs/client/core';
import { loadGenesis } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';
import { amdListIn, serialsIn } from './amd-revocations.ts';
import { downloadsFor } from './downloads.ts';

/** A machine's attestation, and all that it is checked against. */
interface Machine {
  readonly attestation: Attestation;
  readonly guest: Guest;
  /** The moment at which certificates and lists must be valid, in milliseconds. */
  readonly time: number;
  /** The folder of collateral: the maker's certificates, revocation lists and firmware ratings. */
  readonly folder: string;
  readonly genesis: Genesis | undefined;
  readonly roots: string[];
  readonly revocationLists: readonly RevocationList[];
}

interface Finding {
  readonly check: string;
  /** Undefined if the check passed. */
  readonly problem: string | undefined;
}

const problemUnless = (holds: boolean | undefined, problem: string): string | undefined =>
  holds ? undefined : problem;

/** Checks a guest against the genesis' policy and registered chips. */
const groupFindings = (guest: Guest, { policy: { enclave }, actors }: Genesis): readonly Finding[] => {
  const isMeasured = enclave.measurements.includes(guest.measurement);
  const hasInitdata = listedHostData(guest, enclave.hostData) !== undefined;
  const isRegistered = actors.some(({ enterprise }) => enterprise?.chips?.includes(guest.chip ?? ''));
  const list = guest.cloud ? 'clouds' : 'chips';
  const findings: Finding[] = [];
  if (guest.paravisor) findings.push({ check: 'paravisor', problem: paravisorProblem(guest, enclave) });
  findings.push(
    { check: 'measured', problem: problemUnless(isMeasured, 'policy.enclave.measurements lacks this measurement') },
    {
      check: 'initdata',
      problem: problemUnless(hasInitdata, 'no file of policy.enclave.initdata gives this host data'),
    },
    { check: 'registered', problem: problemUnless(isRegistered, `no enterprise lists it in ${list}`) },
  );
  return findings;
};

/** Reads a guest's evidence or a bare report. A file that is too large counts as empty. */
const readEvidence = async (path: string): Promise<RawHardwareEvidence> => {
  try {
    const raw = (await stat(path)).size > MAX_FILE_BYTES ? Buffer.alloc(0) : await readFile(path);
    return parseGuestEvidence(raw.toString()) ?? { raw, certificates: [] };
  } catch (cause) {
    throw fileReadError(cause, path, 'a report or a quote');
  }
};
const timeOf = ({ text, now }: Invocation<'at'>): number => {
  const at = text('at') ?? now().toISOString();
  if (!/^\d{4}-/.test(at) || Number.isNaN(Date.parse(at)))
    throw new UsageError('--at is written as 2026-01-01 or 2026-01-01T12:00:00Z.');
  return Date.parse(at);
};

const selfSignedIn = (files: readonly Uint8Array[]): string[] =>
  files
    .flatMap(certificatesIn)
    .filter((one) => issuedBy(one, one))
    .map(String);

const readMachine = async (path: string, invocation: Invocation<'collateral' | 'at'>): Promise<Machine> => {
  const { text } = invocation;
  const time = timeOf(invocation);
  const folder = text('collateral') ?? dirname(path);
  const genesisFile = text('genesis');
  const evidence = await readEvidence(path);
  const files = await filesIn(folder).catch((cause: unknown) =>
    Promise.reject(fileReadError(cause, folder, 'a folder of collateral')),
  );
  const genesis = genesisFile === undefined ? undefined : await loadGenesis(genesisFile);
  if (genesis?.enclave.kind === 'simulated')
    throw new ScsError('AttestationInvalid', `${genesisFile} names simulated enclaves only.`);

  const attestation = assembleAttestation(evidence, files);
  if (!attestation) throw new ScsError('AttestationInvalid', `${path} is ${unreadableEvidence(evidence.raw)}.`);
  const guest = guestOf(attestation, { from: time, until: time });
  if (typeof guest === 'string') throw new ScsError('AttestationInvalid', `${path}: ${guest}.`);
  const roots = genesis?.enclave.roots ?? selfSignedIn(files);
  const revocationLists = attestation.kind === 'sev-snp' ? files.flatMap((file) => amdListIn(file, roots) ?? []) : [];
  return { attestation, guest, time, folder, genesis, roots, revocationLists };
};

interface Verdict {
  readonly findings: readonly Finding[];
  /** Whether missing or expired collateral made a check fail. */
  readonly needsCollateral: boolean;
}

const judge = ({ attestation, guest, folder, genesis, roots, revocationLists }: Machine): Verdict => {
  const genuineProblem =
    roots.length === 0
      ? `${folder} holds no root certificate of the maker`
      : guest.genuine({ kind: 'hardware', roots });
  const policy = genesis?.policy.enclave ?? { minimumTcb: 0n };
  const firmwareProblem = guest.upToDate(policy);

  const findings: Finding[] = [{ check: 'genuine', problem: genuineProblem }];
  // AMD doesn't rate firmware versions, so this check needs a policy.
  if (genesis || attestation.kind === 'tdx') findings.push({ check: 'up to date', problem: firmwareProblem });
  if (revocationLists.length > 0) {
    const amdRevoked = serialsIn(revocationLists);
    findings.push({ check: 'not revoked', problem: guest.upToDate({ minimumTcb: 0n, amdRevoked }) });
  }
  findings.push({ check: 'isolated', problem: guest.isolated(policy) });
  if (genesis) findings.push(...groupFindings(guest, genesis));

  const needsCollateral = roots.length === 0 || /collateral|expired/.test(`${genuineProblem} ${firmwareProblem}`);
  return { findings, needsCollateral };
};

const LABEL_WIDTH = 13;
/** The zeros that fill a shorter chip's id up to 128 digits. */
const CHIP_PADDING = /(0{16})+$/;

const printReport = ({ text, out }: Invocation, { guest, folder }: Machine, findings: readonly Finding[]): void => {
  const printField = (name: string, value: string): void => out(`${name.padEnd(LABEL_WIDTH)}${value}`);
  const chip = guest.chip?.replace(CHIP_PADDING, '') ?? 'masked by the host';
  printField('machine', guest.technology);
  printField(guest.cloud ? 'cloud' : 'chip', guest.cloud ?? chip);
  printField('tcb', guest.tcb);
  if (guest.processor) printField('processor', guest.processor);
  printField('measurement', guest.measurement);
  if (guest.paravisor) printField('paravisor', guest.paravisor.measurement);
  printField(guest.paravisor ? 'PCR 8' : 'host data', guest.hostData);
  printField('report data', guest.reportData);
  printField('roots', text('genesis') ?? `those in ${folder}; give --genesis to check against a group`);
  out('');
  for (const { check, problem } of findings) printField(check, problem === undefined ? 'yes' : `NO: ${problem}`);
};

/** Names the votes that the group may need: a newer protocol, or AMD's latest revocations. */
const printGroupAdvice = ({ out }: Invocation, { attestation, time, genesis, revocationLists }: Machine): void => {
  if (!genesis) return;
  // A quote is extended if it is refused once support for extended quotes is turned off.
  const isExtended =
    attestation.kind === 'tdx' &&
    typeof guestOf(attestation, { from: time, until: time }, INTRODUCED_IN.extendedQuotes - 1) === 'string';
  if (isExtended && !versionHas(genesis.protocolVersion, 'extendedQuotes'))
    out(
      `\nThe masters accept this quote only once they have activated protocol version ${INTRODUCED_IN.extendedQuotes}.`,
    );

  const amdRevoked = serialsIn(revocationLists);
  const knownRevoked = genesis.policy.enclave.amdRevoked ?? [];
  if (amdRevoked.some((serial) => !knownRevoked.includes(serial))) {
    const allRevoked = [...new Set([...knownRevoked, ...amdRevoked])].join(',');
    out(
      `\nAMD has revoked keys that the genesis accepts. Unless a vote has set it, propose:\n  enclave.amdRevoked=${allRevoked}`,
    );
  }
};

const printCollateralAdvice = ({ out }: Invocation, machine: Machine, needsCollateral: boolean): void => {
  const { attestation, time, folder, revocationLists } = machine;
  const lacksList = attestation.kind === 'sev-snp' && !revocationLists.some(({ valid }) => valid.until > time);
  if (lacksList) out(`\n${folder} holds no current revocation list of AMD.`);
  if (needsCollateral || lacksList)
    out(`\nTo fetch this machine's collateral, run in ${folder}:\n  ${downloadsFor(attestation).join('\n  ')}`);
};

/** Prints all checks, and then throws ScsError if any failed. */
export const checkMachine = async (path: string, invocation: Invocation<'collateral' | 'at'>): Promise<void> => {
  const machine = await readMachine(path, invocation);
  const { findings, needsCollateral } = judge(machine);
  printReport(invocation, machine, findings);
  printGroupAdvice(invocation, machine);
  printCollateralAdvice(invocation, machine, needsCollateral);
  if (findings.some(({ problem }) => problem !== undefined))
    throw new ScsError('AttestationInvalid', 'The masters would refuse this enclave.');
};
