/** The console of a Vault's owners. */
export { runOwnerConsole } from '../src/owner/owner-console.ts';
export type { VaultAccess, VaultView } from '../src/owner/vault-access.ts';
