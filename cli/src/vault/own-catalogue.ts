/** Asks a Vault for its tables. In a pilot they need not be those that the masters show. */
import * as z from 'zod';
import { Catalogue, OwnAttribute, ownOfManifest, type CatalogueWithOwn } from '@scs/protocol/catalogue';
import type { Genesis } from '@scs/protocol/governance';
import { besideVault, rulesInForce } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';
import { execInVault } from './exec.ts';
import { eachLine } from './verb.ts';

const Answer = z.object({
  served: Catalogue,
  own: z.object({ vault: z.string(), attributes: z.array(OwnAttribute) }).optional(),
});

/** Undefined if the Vault is too old for the verb. */
const served = async (invocation: Invocation, vault: string, verb: string): Promise<CatalogueWithOwn | undefined> => {
  let answer: unknown;
  try {
    await execInVault(invocation, { vault, args: [verb], read: eachLine((line) => (answer = JSON.parse(line))) });
  } catch (error) {
    if (error instanceof ScsError && error.code === 'VaultTooOld') return undefined;
    throw error;
  }
  const { served: catalogue, own } = Answer.parse(answer);
  return own ? { ...catalogue, own: { [own.vault]: ownOfManifest(own.attributes) } } : catalogue;
};

/** Returns the Vault's catalogue, or the masters' if the Vault is too old. Throws ScsError. */
export const catalogueOfVault = async (invocation: Invocation, vault: string, genesis: Genesis): Promise<Catalogue> => {
  // Release 7 has only the second verb, which fails while no master answers.
  const catalogue = (await served(invocation, vault, 'catalogue')) ?? (await served(invocation, vault, 'tables'));
  if (catalogue) return catalogue;
  invocation.err(
    `Warning: Vault ${vault} is too old to show its tables, so this goes by the masters'. Upgrade its chart.`,
  );
  return (await rulesInForce(besideVault(invocation), genesis)).catalogue;
};
