/** A Vault moves to a lower size band only if that holds its people (rule K1; docs/design/imports.md, "The size band"). */
import type { Diagnosis } from '../pod-diagnosis.ts';
import type { JudgedInput } from './vault-input.ts';

/** A Vault that has not restarted for its manifest still reports on its earlier band. */
const hasRoom = ({ health, unenforced }: JudgedInput): boolean | undefined =>
  unenforced ? undefined : health?.hasRoomInBand;

export const offeredBand = (input: JudgedInput): number => {
  const { sizeBand } = input.vault.spec;
  return hasRoom(input) ? sizeBand : Math.max(sizeBand, input.certified?.sizeBand ?? 0);
};

export const bandNotLowered = (input: JudgedInput): Diagnosis | undefined => {
  const { sizeBand } = input.vault.spec;
  const kept = offeredBand(input);
  if (kept === sizeBand || hasRoom(input) === undefined) return undefined;
  return {
    reason: 'ManifestNotApplied',
    message: `The Vault's people fill size band ${sizeBand}, or nearly so. It takes no further people, and the masters keep band ${kept}. Set spec.sizeBand to ${kept}.`,
  };
};
