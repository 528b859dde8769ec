/** Prints what `attest check` has found, and ends the command with its verdict. */
import { chipLabel } from '@scs/protocol/attestation';
import { ScsError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';
import { serialsIn } from '../hardware/amd-revocations.ts';
import { downloadsFor } from './downloads.ts';
import type { GroupRules } from './group-rules.ts';
import type { Finding, Judgement, Machine } from './judge-machine.ts';

type Printer = Pick<Invocation, 'out'>;
const LABEL_WIDTH = 13;

export const printField = ({ out }: Printer, name: string, value: string): void =>
  out(`${name.padEnd(LABEL_WIDTH)}${value}`);

export const policyLabel = (group: GroupRules | undefined): string => {
  if (!group) return 'the default of a new group';
  return group.fallback === undefined
    ? `version ${group.policy.version}, which is in force`
    : `that of the genesis, which a vote may have changed. ${group.fallback}`;
};

/** Prints the values that a genesis needs. */
export const printGuest = (printer: Printer, { folder, group }: Machine, { guest }: Judgement): void => {
  const fields = {
    machine: guest.technology,
    [guest.cloud ? 'cloud' : 'chip']: guest.cloud ?? chipLabel(guest),
    tcb: guest.tcb,
    processor: guest.processor,
    measurement: guest.measurement,
    paravisor: guest.paravisor?.measurement,
    [guest.paravisor ? 'PCR 8' : 'host data']: guest.hostData,
    'report data': guest.reportData,
    roots: group ? 'those of the genesis' : `those in ${folder}; give --genesis to check against a group`,
    policy: policyLabel(group),
  };
  for (const [name, value] of Object.entries(fields)) if (value !== undefined) printField(printer, name, value);
};

export const printFindings = (printer: Printer, findings: readonly Finding[]): void => {
  printer.out('');
  for (const { check, problem, remedy, unchecked } of findings) {
    if (unchecked !== undefined) printField(printer, check, `not checked: ${unchecked}`);
    else printField(printer, check, problem === undefined ? 'yes' : `NO: ${problem}`);
    if (remedy !== undefined) printField(printer, '', remedy);
  }
};

/** Names the vote that AMD's latest revocations need. */
const printRevocations = ({ out }: Printer, { group }: Machine, { revocationLists }: Judgement): void => {
  const known = group?.policy.enclave.amdRevoked ?? [];
  const revoked = [...new Set([...known, ...serialsIn(revocationLists)])];
  if (group && revoked.length > known.length)
    out(`\nAMD has revoked keys that this policy accepts. Propose:\n  enclave.amdRevoked=${revoked.join(',')}`);
};

const printDownloads = (
  { out }: Printer,
  { attestation, time, folder, group }: Machine,
  judgement: Judgement,
): void => {
  const lacksList =
    attestation.kind === 'sev-snp' && !judgement.revocationLists.some(({ valid }) => valid.until > time);
  if (lacksList) out(`\n${folder} holds no current revocation list of AMD.`);
  if (!judgement.needsCollateral && !lacksList) return;
  const downloads = downloadsFor(attestation, group?.policy.enclave.tdx?.minimumEvaluation);
  out(`\nTo fetch this machine's collateral, run in ${folder}:\n  ${downloads.join('\n  ')}`);
};

export const printAdvice = (printer: Printer, machine: Machine, judgement: Judgement): void => {
  if (judgement.warning !== undefined) printer.out(`\n${judgement.warning}`);
  printRevocations(printer, machine, judgement);
  printDownloads(printer, machine, judgement);
};

/** The checks that are not the masters', each with what its failure means. */
const CONSEQUENCES: Readonly<Record<string, string>> = {
  started: 'No slice would start on this node.',
  attested: 'The check got no report that the masters could read.',
  vault: 'A slice on this node would get no records from its Vault.',
  'not revoked': "AMD has revoked this machine's key, though the policy still accepts it.",
};

/** Throws ScsError if a check has failed. */
export const requirePassed = (findings: readonly Finding[]): void => {
  const consequences = findings.filter(({ problem }) => problem !== undefined).map(({ check }) => CONSEQUENCES[check]);
  if (consequences.length === 0) return;
  const message = consequences.includes(undefined) ? 'The masters would refuse this enclave.' : consequences[0]!;
  throw new ScsError('AttestationInvalid', message);
};
