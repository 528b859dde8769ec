/**
 * `kubectl symphony vault recover-key` puts a running Vault's wrapping key back into its Secret.
 */
import { ScsError } from '@scs/client/core';
import { vaultObjects } from '../../vault/objects.ts';
import { vaultCommand } from '../../vault/verb.ts';

const KEY = /^[0-9a-f]{64}$/;
const ENTRIES = ['key', 'previous'];

export const vaultRecoverKey = vaultCommand({
  verb: 'recover-key',
  about: `Run it before the Vault restarts, if its Secret vault-NAME-data-key was deleted or overwritten.
It takes the key from the running Vault, so earlier backups still open. You need the rights to get, create and patch that Secret.`,
  run: async (invocation, vault) => {
    const [key = ''] = await vault.lines();
    if (!KEY.test(key))
      throw new ScsError('VaultUnreachable', `The answer of Vault ${vault.name} was cut short. Run the command again.`);
    const secret = vaultObjects(invocation, vault.name).keySecret;
    const stored = await secret.read();
    if (ENTRIES.some((entry) => stored?.[entry] === key))
      return invocation.out(`Secret ${secret.name} has the key of Vault ${vault.name}. Nothing was changed.`);
    // Another key may open backups or another volume, so none is overwritten.
    const freeEntry = ENTRIES.find((entry) => !KEY.test(stored?.[entry] ?? ''));
    if (freeEntry === undefined)
      throw new ScsError(
        'KeyRefused',
        `Secret ${secret.name} holds two other keys. Save a copy of it, delete it, and run this command again.`,
      );
    await (stored ? secret.patch({ [freeEntry]: key }) : secret.create({ key }));
    invocation.out(`The key of Vault ${vault.name} is back in Secret ${secret.name}, as "${freeEntry}".`);
    invocation.out('The Vault may restart now. Keep a copy of that Secret outside the cluster.');
  },
});
