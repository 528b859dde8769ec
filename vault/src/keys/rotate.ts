/** Rotates a Vault's data key on the operator's request, while the Vault serves. */
import type { VaultStore } from '../store/vault-store.ts';
import { newDataKey, type KeyManager } from './key-file.ts';

/**
 * Re-encrypts the database under a new data key. Writers wait meanwhile, but readers do not. After
 * a crash at any point, the key file names one complete file and its key. Throws KeyError and
 * StoreError, and then the Vault continues unchanged.
 */
export const rotateDataKey = (store: VaultStore, keeper: KeyManager): Promise<void> => {
  const dataKey = newDataKey();
  return store.rekey(dataKey, async (file) => {
    const before = await keeper.open();
    await keeper.save({ dataKey, file }).catch(async (error: unknown) => {
      // The key file may have been replaced already, and must not name an abandoned file.
      await keeper.save(before);
      throw error;
    });
  });
};
