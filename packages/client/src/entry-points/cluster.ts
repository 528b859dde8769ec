/** Reads the group: its cluster, genesis, masters, rules in force and chain. */
export { describeAccountEvent, formatChainTime, type AccountEvent } from '../chain/account-events.ts';
export { readBond, type Bond } from '../chain/bond.ts';
export { noChainError, toChainError } from '../chain/chain-errors.ts';
export { assessClaims, dividendCalls, type AssessedClaim, type ClaimState } from '../chain/dividend-claims.ts';
export { readEscrowHistory, type EscrowHistory } from '../chain/escrow-history.ts';
export type { Holdings, Movement } from '../chain/escrow-movements.ts';
export {
  accountOf,
  Ledger,
  parseChainInteger,
  type CallOutcome,
  type ContractCall,
  type LedgerPoint,
  type SettledBatch,
} from '../chain/ledger.ts';
export { findGenesis, loadGenesis, type FoundGenesis } from '../genesis/find-genesis.ts';
export { policyInForce, rulesInForce, withCatalogueHint, type RulesInForce } from '../governance/in-force.ts';
export { certifiedPolicy, checkCertified, openEpoch, versionsInForce } from '../governance/policy.ts';
export { describeCause, ServerFailure } from '../kube-errors.ts';
export { apiCaller, connect, MAX_TASKS, requestClusterObject, taskName, type KubeAccess } from '../kube/client.ts';
export { isOutage } from '../kube/outage.ts';
export { kubeConfig, Kubeconfig, ownKubeConfig } from '../kubeconfig/kubeconfig.ts';
export { leafOf, taskFrom, tasksFrom, type SettlementObject, type TaskEvent } from '../kube/objects.ts';
export {
  hasClusterOption,
  hasGenesisOption,
  isOffline,
  askCluster,
  tryCluster,
  tryFindGenesis,
  withShortTimeout,
} from '../genesis/optional-cluster.ts';
export { besideVault, pinned } from '../kube/pinned.ts';
export { generationOf, withCurrentMasters, withMastersOf } from '../masters/current-masters.ts';
export {
  appendCompletedRecovery,
  appendRecovery,
  cancelCall,
  certificateOfLine,
  claimLines,
  newClaim,
  openCall,
  readLink,
  recoveryStatus,
  requireFreshLog,
  requireSameStatus,
  signLink,
  statusWithoutChain,
  writeLink,
  type NewMaster,
  type RecoveryStatus,
} from '../masters/recovery.ts';
export {
  newRotation,
  newWithdrawal,
  readRotations,
  RecoveryRequest,
  requestCall,
  requestLines,
  signRequest,
} from '../masters/recovery-requests.ts';
export { lostBlocksWarning, trustedStatus } from '../masters/trusted-status.ts';
export {
  examineContracts,
  requireFitToPayInto,
  requireSafeContracts,
  type ContractsStanding,
} from '../chain/safe-contracts.ts';
