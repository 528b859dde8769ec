/** The remedy for each failed check of an attestation. The Vault's status and the plugin both give it. */
import { chipLabel, KEY_REVOKED, type CheckName, type Guest } from '@scs/protocol/attestation';

const PROPOSE = 'kubectl symphony group propose NAME --reason TEXT';

/** Whether other collateral may solve the problem. */
export const isOfCollateral = (problem: string): boolean =>
  problem.startsWith(KEY_REVOKED) || /collateral|expired|TCB evaluation/.test(problem);

const REMEDIES: Readonly<Record<CheckName, (guest: Guest) => string>> = {
  paravisor: () => 'Have it voted in, as docs/operate/hardware.md says under "Azure".',
  isolated: () => "Correct Kata's configuration on the node, or the policy's tdx.serviceTds.",
  fresh: () => 'The guest did not attest the nonce. Upgrade its guest components.',
  measured: () => `If you trust this guest, have it voted in: ${PROPOSE} --allow MEASUREMENT.`,
  initdata: () => `Use the group's initdata.toml, or have yours voted in: ${PROPOSE} --allow HOST_DATA.`,
  'up to date': () => "Update the machine's firmware, or have the policy's minimums changed.",
  registered: (guest) => {
    if (guest.chip === undefined) return "Turn off the masking of the chip's ID on the host.";
    const chip = guest.cloud ? `cloud:${guest.cloud}` : chipLabel(guest);
    return `Have it voted in: kubectl symphony group amend --add-chip ${chip}.`;
  },
  genuine: () => "Use a machine of a generation whose root is in the genesis' enclave.roots.",
};

const BY_EVALUATION =
  "ConfigMap scs-collateral needs Intel's files of that evaluation, and none of an older one. With the chart's hardware.collateral.renew, the agent sees to that within minutes, if Intel has published it. Otherwise kubectl symphony group attest check prints the downloads.";

export const remedyFor = (check: CheckName, problem: string, guest: Guest): string => {
  if (problem.startsWith('TCB evaluation')) return BY_EVALUATION;
  return isOfCollateral(problem)
    ? `ConfigMap scs-collateral needs this machine's current files. With the chart's hardware.collateral.renew, the agent fetches missing ones within minutes and renews Intel's daily. Remove those of a revoked key.`
    : REMEDIES[check](guest);
};

/** Says why a Vault with this `spec.measurements` refuses a guest that the policy allows. */
export const unlistedByVault = (measurements: readonly string[], { measurement }: Guest): string | undefined =>
  measurements.length === 0 || measurements.includes(measurement)
    ? undefined
    : "The Vault's spec.measurements lacks this guest's measurement. Add it there if you trust the guest.";
