/** Reads the group: its cluster, genesis, masters, rules in force and chain. */
export { describeAccountEvent, formatChainTime, type AccountEvent } from '../chain/account-events.ts';
export { toChainError } from '../chain/chain-errors.ts';
export * from '../chain/ledger.ts';
export * from '../genesis/find-genesis.ts';
export { rulesInForce, withCatalogueHint, type RulesInForce } from '../governance/in-force.ts';
export * from '../governance/policy.ts';
export { describeCause } from '../kube/api-errors.ts';
export * from '../kube/client.ts';
export * from '../kube/kubeconfig.ts';
export { leafOf, tasksFrom, type SettlementObject, type TaskEvent } from '../kube/objects.ts';
export * from '../kube/optional-cluster.ts';
export * from '../kube/pinned.ts';
export { generationOf, withCurrentMasters, withMastersOf } from '../masters/current-masters.ts';
export * from '../masters/recovery.ts';
