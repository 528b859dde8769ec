/** Runs the masters' checks on a machine's attestation report, without a task (rules A2, A5). */
import { stat, readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { guestOf, issuedBy, listedHostData, paravisorProblem, type Guest } from '@scs/protocol/attestation';
import { INTRODUCED_IN, versionHas } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { assembleAttestation, certificatesIn, filesIn, MAX_FILE_BYTES, parseGuestEvidence } from '@scs/proto';
import { fileReadError, ScsError, UsageError } from '@scs/client/core';
import { loadGenesis } from '@scs/client/cluster';
import type { Invocation } from '../shell/command.ts';
import { amdListIn, serialsIn } from './amd-revocations.ts';
import { downloadsFor } from './downloads.ts';

type Finding = readonly [check: string, problem: string | undefined];
const problemUnless = (holds: boolean | undefined, problem: string): string | undefined =>
  holds ? undefined : problem;

/** Checks a guest against the genesis' policy and registered chips. */
const groupFindings = (guest: Guest, { policy: { enclave }, actors }: Genesis): readonly Finding[] => {
  const isMeasured = enclave.measurements.includes(guest.measurement);
  const hasInitdata = listedHostData(guest, enclave.hostData) !== undefined;
  const isRegistered = actors.some(({ enterprise }) => enterprise?.chips?.includes(guest.chip ?? ''));
  return [
    ...(guest.paravisor ? [['paravisor', paravisorProblem(guest, enclave)] as const] : []),
    ['measured', problemUnless(isMeasured, 'policy.enclave.measurements lacks this measurement')],
    ['initdata', problemUnless(hasInitdata, 'no file of policy.enclave.initdata gives this host data')],
    ['registered', problemUnless(isRegistered, `no enterprise lists it in ${guest.cloud ? 'clouds' : 'chips'}`)],
  ];
};

const readEvidence = async (path: string) => {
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

/** Prints all checks, and then throws ScsError if any failed. */
export const checkMachine = async (path: string, invocation: Invocation<'collateral' | 'at'>): Promise<void> => {
  const { text, out } = invocation;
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
  if (!attestation)
    throw new ScsError(
      'AttestationInvalid',
      `${path} is neither an SEV-SNP report (versions 2 to 5) nor a TDX quote (4 or 5).`,
    );
  const guest = guestOf(attestation, { from: time, until: time });
  if (typeof guest === 'string') throw new ScsError('AttestationInvalid', `${path}: ${guest}.`);
  // Run the checks. Without a genesis, the folder's self-signed certificates are the roots.
  const roots =
    genesis?.enclave.roots ??
    files
      .flatMap(certificatesIn)
      .filter((one) => issuedBy(one, one))
      .map(String);
  const genuineProblem =
    roots.length === 0
      ? `${folder} holds no root certificate of the maker`
      : guest.genuine({ kind: 'hardware', roots });
  const policy = genesis?.policy.enclave ?? { minimumTcb: 0n };
  const firmwareProblem = guest.upToDate(policy);
  const revocationLists = attestation.kind === 'sev-snp' ? files.flatMap((file) => amdListIn(file, roots) ?? []) : [];
  const amdRevoked = serialsIn(revocationLists);
  const findings: readonly Finding[] = [
    ['genuine', genuineProblem],
    // AMD doesn't rate firmware versions, so this check needs a policy.
    ...(genesis || attestation.kind === 'tdx' ? [['up to date', firmwareProblem] as const] : []),
    ...(revocationLists.length > 0 ? [['not revoked', guest.upToDate({ minimumTcb: 0n, amdRevoked })] as const] : []),
    ['isolated', guest.isolated(policy)],
    ...(genesis ? groupFindings(guest, genesis) : []),
  ];

  // Print the machine's values and the findings.
  const printField = (name: string, value: string): void => out(`${name.padEnd(13)}${value}`);
  printField('machine', guest.technology);
  printField(
    guest.cloud ? 'cloud' : 'chip',
    guest.cloud ?? guest.chip?.replace(/(0{16})+$/, '') ?? 'masked by the host',
  );
  printField('tcb', guest.tcb);
  if (guest.processor) printField('processor', guest.processor);
  printField('measurement', guest.measurement);
  if (guest.paravisor) printField('paravisor', guest.paravisor.measurement);
  printField(guest.paravisor ? 'PCR 8' : 'host data', guest.hostData);
  printField('report data', guest.reportData);
  printField('roots', genesisFile ?? `those in ${folder}; give --genesis to check against a group`);
  out('');
  for (const [check, problem] of findings) printField(check, problem === undefined ? 'yes' : `NO: ${problem}`);
  // Add advice on the protocol version, revocations and missing collateral.
  const isExtended = typeof guestOf(attestation, { from: time, until: time }, false) === 'string';
  if (isExtended && genesis && !versionHas(genesis.protocolVersion, 'extendedQuotes'))
    out(
      `\nThe masters accept this quote only once they have activated protocol version ${INTRODUCED_IN.extendedQuotes}.`,
    );
  const knownRevoked = genesis?.policy.enclave.amdRevoked ?? [];
  if (genesis && amdRevoked.some((serial) => !knownRevoked.includes(serial))) {
    const allRevoked = [...new Set([...knownRevoked, ...amdRevoked])].join(',');
    out(
      `\nAMD has revoked keys that the genesis accepts. Unless a vote has set it, propose:\n  enclave.amdRevoked=${allRevoked}`,
    );
  }
  const lacksList = attestation.kind === 'sev-snp' && !revocationLists.some(({ valid }) => valid.until > time);
  if (lacksList) out(`\n${folder} holds no current revocation list of AMD.`);
  if (roots.length === 0 || lacksList || /collateral|expired/.test(`${genuineProblem} ${firmwareProblem}`))
    out(`\nTo fetch this machine's collateral, run in ${folder}:\n  ${downloadsFor(attestation).join('\n  ')}`);
  if (findings.some(([, problem]) => problem !== undefined))
    throw new ScsError('AttestationInvalid', 'The masters would refuse this enclave.');
};
