/** The Vault's exports for the tests and tools of other workspaces. */
export { readConfig, readEnvironment } from './config.ts';
export { dutyOf, type Duty } from './tasks/duty.ts';
export { TaskFollower, type TaskFollowerOptions } from './tasks/follower.ts';
export { taskRefusal, vaultBudgetLimit, type TaskCheckContext } from './tasks/task-checks.ts';
export { startServer, type ServerOptions } from './grpc-server.ts';
export { serve } from './serving-process.ts';
export { VaultStore } from './store/vault-store.ts';
export type { StoreOptions } from './store/store-options.ts';
