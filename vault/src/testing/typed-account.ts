/** For tests: gives a person an account that nothing proves, as a store of format 10 or earlier can hold one. */
import { requestWallet } from '../store/subjects/wallet-changes.ts';
import type { VaultStore } from '../store/vault-store.ts';

export const storeTypedAccount = (store: VaultStore, subject: string, address: string): Promise<boolean> =>
  store.write('key', (sql) => requestWallet(sql, store, subject, { address, proved: false }));
