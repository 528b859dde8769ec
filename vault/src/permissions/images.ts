/** Holds tasks and enclaves to the images that the Vault's owner has accepted (rules A2, C5). */
import { listedHostData, type Guest } from '@scs/protocol/attestation';
import { isPilot, looserEnclaves, type Genesis, type Policy } from '@scs/protocol/governance';
import type { Plan } from '@scs/protocol/plan';
import type { VaultSpec } from '@scs/protocol/resources';
import { refusal, type Refusal } from '../refusal.ts';

type Enclaves = Policy['enclave'];

export interface ImagesContext {
  readonly genesis: Genesis;
  readonly manifest: Pick<VaultSpec, 'measurements'>;
  readonly terms?: { readonly enclaves: Enclaves; readonly knowsOwnMeasurement: boolean } | undefined;
}

const HOW_TO_ACCEPT = 'the owner reads and accepts the change with "kubectl symphony vault accept"';

/** Anybody can forge a pilot's attestations. Its cluster runs only the release that was installed last (A4). */
const acceptedEnclaves = ({ genesis, terms }: ImagesContext): Enclaves | undefined =>
  isPilot(genesis) ? undefined : terms?.enclaves;

/** Says why an enclave of the Vault's own cluster may not have records, although the policy allows it. */
export const imageProblem = (guest: Guest, context: ImagesContext): string | undefined => {
  const listed = context.manifest.measurements;
  if (listed.length > 0 && !listed.includes(guest.measurement))
    return `measurement ${guest.measurement} is not in this Vault's spec.measurements: its operator may add it, once it is known to be the right program`;
  const accepted = acceptedEnclaves(context);
  if (!accepted) return undefined;
  const hasAcceptedHostData = !accepted.hostData || listedHostData(guest, accepted.hostData) !== undefined;
  return accepted.measurements.includes(guest.measurement) && hasAcceptedHostData
    ? undefined
    : `this Vault's owner has not accepted the enclave's image: ${HOW_TO_ACCEPT}`;
};

const sharesAny = (accepted: readonly string[] | undefined, allowed: readonly string[] | undefined): boolean =>
  !accepted || !allowed || allowed.some((image) => accepted.includes(image));

/**
 * Refuses a task before it is charged, if the Vault might have to refuse its own enclave afterwards. A join's rows and
 * a share of the noise also rely on other members' enclaves, so there every allowed one must be accepted.
 */
export const enclavesRefusal = (
  { kind, sharedNoise }: Pick<Plan, 'kind' | 'sharedNoise'>,
  { enclave: allowed }: Policy,
  context: ImagesContext & { readonly store: { readonly vault: string } },
): Refusal | undefined => {
  const accepted = acceptedEnclaves(context);
  if (!accepted) return undefined;
  const reliesOnOthers = kind === 'join' || (sharedNoise && !sharedNoise.whole?.includes(context.store.vault));
  const hasOwnMeasurement = context.terms?.knowsOwnMeasurement
    ? sharesAny(accepted.measurements, allowed.measurements)
    : allowed.measurements.every((one) => accepted.measurements.includes(one));
  const isAccepted = reliesOnOthers
    ? looserEnclaves(accepted, allowed).length === 0
    : hasOwnMeasurement && sharesAny(accepted.hostData, allowed.hostData);
  if (isAccepted) return undefined;
  return refusal(
    'PolicyNotAccepted',
    `the task could run in enclaves that this Vault's owner has not accepted: ${HOW_TO_ACCEPT}`,
  );
};
