/** Every program's way to Aptos. This entry point loads the SDK, which most programs don't need. */
export { connectAptos, senderOf } from './connect.ts';
export { buildDigest, KNOWN_BUILDS } from './contract-builds.ts';
export { checkPublishedContracts, DEVNET_GIT_HASH, readPackageCode } from './contract-check.ts';
export {
  ContractsMissing,
  readRecoveryActivity,
  readRecovery,
  type ContractsAt,
  type RecoveryActivity,
} from './contract-state.ts';
export { sequenceNumberOf, ticketOf, type Fate, type Signed, type Ticket } from './delivery.ts';
export { TransportError } from './http.ts';
export { RateLimited } from './retry-after.ts';
export { SendError } from './send-error.ts';
export { isOutOfGas, MaxGasPrice, type Sender } from './sender.ts';
