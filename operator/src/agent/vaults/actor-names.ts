/**
 * Turns the names of actors in a Vault's manifest into addresses (rule C5). A name always means its
 * actor's first key. But anybody may register a free name, so a name that meant nobody when
 * the agent first saw it permits nobody for as long as the manifest has it.
 */
import { Address } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { currentAddress, type Vault, type VaultStatus } from '@scs/protocol/resources';
import { nameIndex } from '@scs/protocol/rules';
import { readRecord, type MastersPort } from '@scs/proto';
import type { Diagnosis } from '../pod-diagnosis.ts';

/** The names that have been looked up. An entry without an address means nobody. */
export type NamedActors = NonNullable<VaultStatus['actors']>;
export interface ActorDirectory {
  readonly founders: readonly Pick<Genesis['actors'][number], 'name' | 'address'>[];
  readonly masters: Pick<MastersPort, 'getLeaf'>;
}

export const isActorName = (actor: string): boolean => !actor.startsWith('0x');

const lookUp = async (
  { founders, masters }: ActorDirectory,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> => {
  const [founder, namesake] = founders.filter((actor) => actor.name === name);
  if (founder) return namesake ? undefined : founder.address;
  const listed = await readRecord(masters, 'index', nameIndex(name), { signal, timeoutMs: 5_000 });
  return Address.optional().parse(listed?.[0]);
};

const namesIn = ({ enterprise, actors, quotas, rules = [], approvals = [] }: Vault['spec']): string[] => {
  const limited = [...quotas, ...rules, ...approvals].flatMap(({ actor }) => actor ?? []);
  return [...new Set([enterprise, ...actors, ...limited].filter(isActorName))];
};

/** The names for which no master has given a valid answer yet. */
export const pendingNames = ({ spec }: Vault, named: NamedActors): string[] =>
  namesIn(spec).filter((name) => !named.some((entry) => entry.name === name));

/**
 * Resolves the manifest's names, and keeps those that the status has resolved already. A new name
 * is left out while no master gives a valid answer.
 */
export const namedActors = async (
  directory: ActorDirectory,
  { spec, status }: Vault,
  signal: AbortSignal,
): Promise<NamedActors> => {
  const entryOf = async (name: string): Promise<NamedActors> => {
    const known = status?.actors?.find((entry) => entry.name === name);
    if (known) return [known];
    try {
      const address = await lookUp(directory, name, signal);
      return [{ name, ...(address !== undefined && { address }) }];
    } catch {
      signal.throwIfAborted();
      return [];
    }
  };
  return (await Promise.all(namesIn(spec).map(entryOf))).flat();
};

/**
 * Returns the Vault with addresses in place of names. It leaves out the entries whose names mean
 * nobody. A submitter whose key was replaced in `spec.keyChanges` gets the new address.
 */
export const withAddresses = (vault: Vault, named: NamedActors): Vault => {
  const addressOf = (actor: string): string | undefined =>
    isActorName(actor) ? named.find(({ name }) => name === actor)?.address : actor;
  const submitterOf = (actor: string): string | undefined => {
    const address = addressOf(actor);
    return address && currentAddress(address, vault.spec.keyChanges);
  };
  const addressed = <T extends { readonly actor?: string | undefined }>(entry: T): T[] => {
    if (entry.actor === undefined) return [entry];
    const actor = submitterOf(entry.actor);
    return actor === undefined ? [] : [{ ...entry, actor }];
  };
  const { enterprise, actors, quotas, rules, approvals } = vault.spec;
  const spec = {
    ...vault.spec,
    enterprise: addressOf(enterprise) ?? enterprise,
    actors: [...new Set(actors.flatMap((actor) => submitterOf(actor) ?? []))],
    quotas: quotas.flatMap(addressed),
    ...(rules && { rules: rules.flatMap(addressed) }),
    ...(approvals && { approvals: approvals.flatMap(addressed) }),
  };
  return { ...vault, spec };
};

export const unknownActors = (named: NamedActors): Diagnosis | undefined => {
  const names = named.flatMap(({ name, address }) => (address === undefined ? [name] : []));
  if (names.length === 0) return undefined;
  return {
    reason: 'ActorUnknown',
    message: `These names meant no single actor when they entered the manifest, and so have no effect: ${names.join(', ')}. Correct them, or write addresses, as "kubectl get actors -o yaml" shows them.`,
  };
};
