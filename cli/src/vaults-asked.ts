/** Which Vaults a task would ask now, as far as the Domain objects show it (rules C1, K1). Pure. */
import type { TaskSpec } from '@scs/protocol';
import type { Estimate } from './estimate.ts';
import type { Place } from './kube-objects.ts';

export interface AskedVault {
  readonly vault: string;
  readonly sizeBand: number;
}

/** `domains`: the places of each domain that the task reads. undefined where they show fewer than the quorum with a size band. */
export const vaultsAsked = (spec: TaskSpec, domains: readonly (readonly Place[])[], budget: Estimate): AskedVault[] | undefined => {
  const asked = budget.vaults.flatMap(({ vault, tasks }) => {
    const places = domains.map((of) => of.find((place) => place.vault === vault));
    const sizeBand = places[0]?.sizeBand;
    const offers = places.every((place) => place?.classes?.includes(spec.class));
    return tasks > 0n && offers && sizeBand !== undefined ? [{ vault, sizeBand }] : [];
  });
  return asked.length < spec.coordination.quorum ? undefined : asked;
};
