/** The masters' log: commands, blocks, the state, and the succession of masters. */
export {
  anchorMessage,
  isAnchored,
  signAnchor,
  verifyAnchorSignature,
  type AnchorKind,
  type AnchorSignature,
  type AnchorStatement,
} from './anchor.ts';
export { Block, blockDigest, decodeBlock, encodeBlock, headOf, MAX_BLOCK_BYTES } from './block.ts';
export {
  Command,
  decodeCommand,
  EconomyReading,
  encodeCommand,
  LocalAttribute,
  MAX_OFFERED_FIELDS,
  MAX_TASK_BYTES,
  VaultAnswer,
  OwnCharges,
  type OwnCharge,
  VaultOffer,
  MAX_COMMAND_BYTES,
} from './commands.ts';
export {
  claimWithdrawalMessage,
  encodeRecoveryClaim,
  keyRotationMessage,
  recoveryMessage,
  type RecoveryClaim,
} from './recovery.ts';
export {
  decodeRecord,
  State,
  type PotRecord,
  type RecordKind,
  type Records,
  type SettlementRecord,
  type VaultRecord,
} from './state.ts';
export {
  applySuccession,
  appointedBy,
  committeeLeaf,
  committeeOf,
  decodeGenesisFile,
  decodeSuccession,
  encodeGenesisFile,
  encodeSuccession,
  genesisAt,
  handoverKey,
  isReplacement,
  readGenesisFile,
  successionOf,
  type RecoveryLink,
  type ReplacementLink,
  type Succession,
} from './succession.ts';
export {
  isList,
  isWideLeaf,
  listDigest,
  piecesToSend,
  provenPieces,
  readsVault,
  taskOfLeaf,
  type TaskLeaf,
  type TaskReading,
} from './task-leaf.ts';
export { listsOf, partPiece, pieceKey, splitTask } from './wide-task.ts';
export { KeyRotation, recoveryKeysAfter, RecoverySignatures, validSignatures } from './recovery-keys.ts';
