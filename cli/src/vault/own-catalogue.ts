/** Asks a Vault for its tables. In a pilot they need not be those that the masters show. */
import * as z from 'zod';
import { Catalogue, OwnAttribute, ownOfManifest, type CatalogueWithOwn } from '@scs/protocol/catalogue';
import type { Invocation } from '../shell/command.ts';
import { execInVault } from './exec.ts';
import { eachLine } from './verb.ts';

const Answer = z.object({
  served: Catalogue,
  own: z.object({ vault: z.string(), attributes: z.array(OwnAttribute) }).optional(),
});

/** Returns the catalogue that the Vault serves, with its own attributes. Throws ScsError. */
export const catalogueOfVault = async (invocation: Invocation, vault: string): Promise<CatalogueWithOwn> => {
  let answer: unknown;
  await execInVault(invocation, { vault, args: ['catalogue'], read: eachLine((line) => (answer = JSON.parse(line))) });
  const { served: catalogue, own } = Answer.parse(answer);
  return own ? { ...catalogue, own: { [own.vault]: ownOfManifest(own.attributes) } } : catalogue;
};
