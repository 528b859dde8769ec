/** Names leave only while the Vault's manifest and consents are current (rules B8, C4, C5). */
import { cachedRollbackRefusal, type RollbackCheckContext } from '../masters/rollback-check.ts';
import type { LiveManifest } from '../permissions/live-manifest.ts';
import { refusal, type Refusal } from '../refusal.ts';

interface CheckContext extends RollbackCheckContext {
  readonly enforcement: Pick<LiveManifest, 'enforces'>;
  readonly sources: { readonly refusal: () => Promise<Refusal | undefined> };
}

const NOT_APPLIED = refusal(
  'ManifestNotApplied',
  'no audience is sent until the Vault runs its present manifest: activate again once it is Ready',
);
const OVERDUE = refusal(
  'ConsentsOverdue',
  'no audience is sent while consents are overdue: fix the source that "vault sources" names, and activate again',
);

/** Says why no audience may be activated now, if so. Throws MastersUnavailable and StoreError. */
export const activationRefusal = async (context: CheckContext): Promise<Refusal | undefined> => {
  if (!context.enforcement.enforces('activation')) return NOT_APPLIED;
  if (await context.sources.refusal()) return OVERDUE;
  // An older copy of the volume has forgotten revocations and erasures.
  return cachedRollbackRefusal(context);
};
