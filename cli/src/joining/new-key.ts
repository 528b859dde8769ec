/** A submitter asks the masters for a new key, and a Vault's owners accept it (rules N4, C5). */
import { addressOf, publicKeyOf, signStatement } from '@scs/protocol/core';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import {
  currentAddress,
  permittedActors,
  type KeyChange,
  type VaultSpec,
  type VaultStatus,
} from '@scs/protocol/resources';
import { ScsError, UsageError } from '@scs/client/core';
import { formerAddressesOf, type Member } from '../governance/members.ts';
import { ensureProposal } from '../governance/objects.ts';
import type { Invocation } from '../shell/command.ts';
import { actorCalled } from './objects.ts';

export const acceptKeyCommand = (name: string, address: string): string =>
  `kubectl symphony vault accept-key VAULT -n NAMESPACE ${name}=${address}`;

/**
 * Proposes the signer's key as the submitter's new one. A second run finds the same proposal.
 * Throws ScsError.
 */
export const proposeNewKey = async (
  invocation: Invocation,
  { name, seed, genesis }: { readonly name: string; readonly seed: string; readonly genesis: Genesis },
  kubernetesUsers: readonly string[],
): Promise<void> => {
  const holder = (await actorCalled(invocation, name))?.spec;
  if (holder?.role !== 'submitter')
    throw new ScsError('ActorUnknown', `No submitter is called ${name}. A new member leaves out --new-key.`);
  const publicKey = publicKeyOf(seed);
  const address = addressOf(publicKey);
  if (holder.address === address)
    throw new UsageError(`${name} has this key already. Make the new one in another folder, with --out.`);
  const terms = {
    kind: 'submitterKey' as const,
    submitter: holder.address,
    publicKey,
    kubernetesUsers: [...kubernetesUsers],
  };
  const signature = signStatement(seed, 'submitter.key', genesisDigest(genesis), terms);
  const change = { ...terms, signature };
  const { metadata } = await ensureProposal(invocation, {
    name: `key-${signature.slice(0, 8)}`,
    reason: `${name} asks for a new key.`,
    change,
  });
  invocation.out(`Proposal ${metadata.name} asks for the new key. First the operator, and then each owner of a Vault, runs:
  kubectl symphony group admit ${name}=${address}
  ${acceptKeyCommand(name, address)}`);
};

export interface PermittingVault {
  readonly spec: Pick<VaultSpec, 'actors' | 'rules' | 'keyChanges'>;
  readonly status?: Pick<VaultStatus, 'actors'> | undefined;
}

interface ServedKey {
  /** The name or the address that the Vault's manifest lists. */
  readonly listedAs: string;
  /** The address that it stands for, after the key changes that the owners have accepted. */
  readonly address: string;
}

const isAddress = (nameOrAddress: string): boolean => nameOrAddress.startsWith('0x');

/** Lists the keys that a Vault serves. It leaves out a name that its status has no address for. */
export const servedKeys = ({ spec, status }: PermittingVault): ServedKey[] =>
  permittedActors(spec).flatMap((listedAs) => {
    const listedAddress = isAddress(listedAs)
      ? listedAs
      : status?.actors?.find(({ name }) => name === listedAs)?.address;
    if (listedAddress === undefined) return [];
    return [{ listedAs, address: currentAddress(listedAddress, spec.keyChanges) }];
  });

/**
 * Checks that the new key of `name` takes over no access that the manifest gives to anybody else.
 * The list of former keys comes from the masters, and a pilot's masters may show false members.
 */
const checkReplacesOnlyOwnKey = (replaced: readonly ServedKey[], name: string): void => {
  const hasSeveralKeys = new Set(replaced.map(({ address }) => address)).size > 1;
  const hasOtherName = replaced.some(({ listedAs }) => !isAddress(listedAs) && listedAs !== name);
  if (!hasSeveralKeys && !hasOtherName) return;
  const holders = replaced.map(({ listedAs }) => listedAs).join(' and ');
  throw new ScsError(
    'WrongKey',
    `The new key of ${name} would take over the access of ${holders}, so nothing was changed. If these are all ${name}'s, keep one in the manifest. Otherwise tell the other owners.`,
  );
};

/** Checks that the owner has named the submitter exactly as the manifest lists it. */
const checkNamedAsListed = (replaced: readonly ServedKey[], given: string, newAddress: string): void => {
  const [first] = replaced;
  if (!first || replaced.some(({ listedAs }) => listedAs === given)) return;
  throw new ScsError(
    'WrongKey',
    `Only the masters say that ${first.listedAs} in your manifest is ${given}, so nothing was changed. If your own records agree, give ${first.listedAs}=${newAddress}.`,
  );
};

/**
 * Returns the entries that `spec.keyChanges` lacks to lead from the member's former keys to its new
 * one. `given` is the name or address that the owner typed for the submitter. Only a caller that
 * changes nothing leaves it out. Throws ScsError.
 */
export const missingKeyChanges = (
  vault: PermittingVault,
  member: Member,
  members: readonly Member[],
  given?: string,
): KeyChange[] => {
  const { name, address: to } = member;
  const { keyChanges } = vault.spec;
  if (currentAddress(to, keyChanges) !== to)
    throw new ScsError(
      'WrongKey',
      `This Vault has replaced ${to} already, so nothing was changed. Ask ${name} for a new key.`,
    );
  // `currentAddress` follows the changes that the Vault has accepted. For example, if the keys were
  // A, B and then C, and the Vault has accepted A -> B, only B -> C is missing.
  const former = new Set(formerAddressesOf(member, members).map((address) => currentAddress(address, keyChanges)));
  former.delete(to);
  const replaced = servedKeys(vault).filter(({ address }) => former.has(address));
  checkReplacesOnlyOwnKey(replaced, name);
  if (given !== undefined) checkNamedAsListed(replaced, given, to);
  return [...former].map((from) => ({ from, to }));
};
