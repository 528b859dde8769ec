/** Turns the start reports of a Vault's pods into its condition EnclavesAccepted (rule A2). */
import { chipLabel, rehearse, startReportData, type Rehearsal, type StartReport } from '@scs/protocol/attestation';
import { comingRefusal, remedyFor, unlistedByVault } from '@scs/proto';
import type { Diagnosis } from '../pod-diagnosis.ts';

export interface Verdict extends Diagnosis {
  readonly status: 'True' | 'False' | 'Unknown';
}
/** The rules by which the masters would judge a task of this enterprise. */
export interface MastersRules extends Pick<Rehearsal, 'genesis' | 'policy' | 'member'> {
  /** The files of ConfigMap scs-collateral, which may hold a newer evaluation than a report shows. */
  readonly collateral?: readonly Uint8Array[];
}

export const checking = (message: string): Verdict => ({ status: 'Unknown', reason: 'Checking', message });

export const onNode = (node: string | undefined, verdict: Verdict): Verdict =>
  node === undefined ? verdict : { ...verdict, message: `Node ${node}: ${verdict.message}` };

const refused = (message: string, reason = 'AttestationInvalid'): Verdict => ({ status: 'False', reason, message });

/** A report without an attestation is refused under any policy. */
export const withoutAttestation = ({ fault }: { readonly fault?: StartReport['fault'] }): Verdict =>
  refused(fault?.message ?? 'The guest gave no report.', fault?.code);

export const judgeStartReport = (
  { attestation, fault }: StartReport,
  nonce: string,
  { measurements, collateral = [], ...rules }: MastersRules & { readonly measurements: readonly string[] },
  time: number,
): Verdict => {
  if (!attestation) return withoutAttestation({ fault });
  const result = rehearse({ ...rules, attestation, expected: startReportData(nonce), time });
  if (typeof result === 'string') return refused(`The masters would refuse its enclave: ${result}.`);

  const { guest, problems } = result;
  const machine = guest.cloud ? `Cloud ${guest.cloud}` : `Chip ${chipLabel(guest)}`;
  const facts = `${machine}, measurement ${guest.measurement}.`;
  for (const [check, problem] of problems)
    if (problem !== undefined)
      return refused(`The masters would refuse its enclave: ${problem}. ${remedyFor(check, problem, guest)} ${facts}`);
  const unlisted = unlistedByVault(measurements, guest);
  if (unlisted) return refused(`${unlisted} ${facts}`);
  if (fault) return refused(`${fault.message} ${facts}`, fault.code);
  const warning = comingRefusal(attestation, collateral, rules.policy.enclave, time);
  if (warning) return { status: 'True', reason: 'FirmwareUpdateDue', message: `${warning} ${facts}` };
  return { status: 'True', reason: 'Accepted', message: `The policy in force accepts its enclave. ${facts}` };
};

/** One refused node makes Tasks fail at random, so it outweighs all accepted ones. */
export const overallVerdict = (verdicts: readonly Verdict[]): Verdict => {
  const accepted = verdicts.find(({ status }) => status === 'True');
  // A pool that can't grow during a burst still serves.
  const refusal = verdicts.find(
    ({ status, reason }) => status === 'False' && !(accepted && reason === 'Unschedulable'),
  );
  const warned = verdicts.find(({ reason }) => reason === 'FirmwareUpdateDue');
  return refusal ?? warned ?? accepted ?? verdicts[0] ?? checking('No pod of this Vault has attested yet.');
};
