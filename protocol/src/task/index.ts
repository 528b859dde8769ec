/** The record of a task, and the signed messages between its Vaults, enclaves and masters. */
export { authorizationMessage, SINGLE_TRY_PREFIX, termsOf } from './authorization.ts';
export {
  AGGREGATION,
  challengeId,
  challengeTerms,
  isRunning,
  JOIN,
  proofFindings,
  ReplayReport,
  Review,
  reviewAt,
  runningReview,
  unansweredWarning,
  type ChallengeRecord,
} from './challenge.ts';
export {
  coverageFrom,
  coverageOf,
  coverageWarning,
  missingText,
  shownCoverage,
  MissingVault,
  reasonOfPart,
  type Coverage,
} from './coverage.ts';
export { decodeEnvelope, encodeEnvelope, envelopeDigest, envelopeKey, type TaskEnvelope } from './envelope.ts';
export {
  AggregateEvidence,
  blobDigest,
  commit,
  EnclaveReady,
  openingOf,
  outputCommitment,
  ReleaseStatement,
  SignedAggregateEvidence,
  SignedSliceEvidence,
  SliceEvidence,
  sliceEvidenceDigest,
  SliceOutput,
  TaskResult,
} from './evidence.ts';
export {
  joinBlobName,
  joinedCommitment,
  joinedResult,
  joinSetOf,
  MAX_JOIN_BLOB_BYTES,
  MAX_JOIN_CHUNKS,
  type JoinEnclave,
  type JoinPart,
  type JoinSet,
} from './join.ts';
export {
  BUCKET_PART_BYTES,
  JOIN_KEY_BYTES,
  JOIN_TAG_BYTES,
  joinRowBytes,
  joinSideBytes,
  joinSizeClass,
  MASTERS_PART_BYTES,
  MAX_BUCKET_PARTS,
  MAX_JOIN_SIDE_BYTES,
  passesThroughMasters,
  pseudonymRanges,
  rangeCapacity,
  type JoinSideSize,
} from './join-sizes.ts';
export {
  addMasked,
  packedKeys,
  unlockedShare,
  unmask,
  withPackedShares,
  type Addend,
  type MaskedSumResult,
} from './masked-sums/add-masked.ts';
export { addBlinded, addPoints, commitTo, IDENTITY_POINT, zeros, type BlindedVector } from './masked-sums/curve.ts';
export { maskOutput, shareKeys } from './masked-sums/masking.ts';
export { mailboxOf, MaskedOutputMessage, masksOf, ShareKeysMessage } from './masked-sums/messages.ts';
export { proveOpening, verifyOpening } from './masked-sums/opening.ts';
export { masksProblem, releasedSum, setDigest, sumProblem, verifyMasksSignature } from './masked-sums/public-check.ts';
export { showsNumbers, verifyResultOpening, withOpening } from './masked-sums/result-opening.ts';
export { MaskSet, SetReport, SumProof, type SignedMasks } from './masked-sums/statements.ts';
export { parseAnswer, ParseAnswer, parseCommitment, ParseOrder } from './parse-messages.ts';
export {
  dayOf,
  isListOfMarks,
  PARSE_BATCH_LIMITS,
  tasksOfBatch,
  type ParseBatchLimits,
  type ReaderTasks,
  ParseEvidence,
  parseQuota,
  ReaderEnclave,
  readerIdentity,
  RECEIPT_DOMAIN,
  REWARDED_DAYS,
  type ParseRecord,
} from './parse.ts';
export { withQuantileRanges } from './quantile-range.ts';
export { READING_LIMITS, ReceiptReading, RELIABLE_CONFIDENCE, type ReadReceipt } from './receipt-reading.ts';
export {
  MAX_PARENT_NAME,
  chargeOfRounds,
  SealedModel,
  roundName,
  sealedModelDigest,
  signedName,
  Training,
  widestModel,
  withoutNameSuffix,
  MAX_OUTAGE_MS,
} from './rounds.ts';
export {
  audienceCommitment,
  audienceNonce,
  consentCommitment,
  decodeRangeSum,
  decodeSliceInput,
  decodeSliceOutput,
  decodeSlicePayload,
  decodeSliceRelease,
  decodeTaskResult,
  encodeRangeSum,
  encodeSliceInput,
  encodeSliceOutput,
  encodeSlicePayload,
  encodeSliceRelease,
  encodeTaskResult,
  envelopeAad,
  HelperEnclave,
  KeptAudience,
  MAX_SUBJECTS_READ,
  outputNonce,
  programDigest,
  RangeSumStatement,
  resultBlobName,
  SLICE_CHUNK_BYTES,
  sliceBlobName,
  SliceInput,
  sliceOutputAad,
  SlicePayload,
  SliceRelease,
  type CountableInput,
  type SnapshotInput,
} from './slice-messages.ts';
export {
  coversEverybodyOnce,
  isWholeFile,
  listOfReceipt,
  Segment,
  SEGMENT_TAG_BYTES,
  segmentsDigest,
  snapshotCommitment,
  type LinkedSegment,
  SnapshotRange,
  wholeFileCommitment,
} from './snapshot.ts';
export { SUBJECT_ID_LIMIT, SubjectSet } from './subject-set.ts';
export { partStates, type EnclaveRecord, type HistoryEntry, type TaskRecord, type VaultPart } from './task-record.ts';
export {
  aggregatorOf,
  awaitsOwners,
  awaitsReadmission,
  isHeld,
  isParent,
  isUnreleased,
  mayAggregate,
  periodOf,
  survivingParts,
  wasDispatched,
  type DispatchedTask,
  type ParentTask,
  type ReleasedPart,
} from './task-stages.ts';
export { MAX_UNSUPPLIED, mergedUnsupplied, UnsuppliedColumns, unsuppliedText, wholeTable } from './unsupplied.ts';
export { isTaskIdOf, objectUidOf, taggedTaskId, taskIdIn } from './task-id.ts';
