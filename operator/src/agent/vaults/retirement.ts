/** The status of a Vault with `spec.retired` (rule K6). The charts' policies hold up a deletion. */
import type { Diagnosis } from '../pod-diagnosis.ts';
import type { VaultInput } from './vault-input.ts';

const STEPS = {
  unknown: 'The Vault has yet to report what it owes.',
  scoring: 'The masters have yet to score its last receipts.',
  leaving: 'The masters have yet to take it out of its tables.',
  paying: 'Its last payout waits for its Tasks to settle, and for the end of the epoch.',
  holding: 'A payout waits for a change of wallet, which takes up to a week.',
} as const;

export const diagnoseRetirement = ({
  vault: { metadata },
  health,
}: VaultInput): Diagnosis & { readonly state: 'Retiring' | 'Retired' } => {
  const step = health?.payouts?.retirement ?? 'unknown';
  if (step !== 'done') return { state: 'Retiring', reason: 'Retiring', message: `${STEPS[step]} Don't delete it yet.` };
  const message = health?.payouts?.hasProofs
    ? `Its last payout is published. People need its proofs to collect, so keep it, or save them before you delete it: kubectl symphony vault payouts ${metadata.name} -n ${metadata.namespace} --proofs > proofs.jsonl`
    : 'It owes nothing, and can be deleted.';
  return { state: 'Retired', reason: 'Retired', message };
};
