/**
 * The gRPC services, their mutual TLS, sealing to a key, and the client that believes two of three
 * masters.
 */
export { createAuthority, issueCertificate, type TlsIdentity } from './tls/authority.ts';
export {
  certificateFromWire,
  certificateToWire,
  headFromWire,
  headToWire,
  leafToWire,
  voteFromWire,
  voteToWire,
} from './certified-leaf.ts';
export { checkDisclosed, checkResult, discloseTo, type ProofFinding } from './disclosure.ts';
export { fetchSuccession, SuccessionForked } from './fetch-succession.ts';
export { firstVersion } from './first-version.ts';
export {
  AttributeProto_AttributeType,
  AttributeProtoSchema,
  ModelProtoSchema,
  NodeProtoSchema,
  TensorProto_DataType,
  TensorProtoSchema,
  ValueInfoProtoSchema,
  type AttributeProto,
  type NodeProto,
  type TensorProto,
  type ValueInfoProto,
} from './gen/onnx/onnx_pb.ts';
export {
  Enclave,
  FinishReplySchema,
  WithdrawnReplySchema,
  WorkSchema,
  type FailRequest,
  type FinishReply,
  type FinishRequest,
  type GetWorkRequest,
  type WithdrawnReply,
  type WithdrawnRequest,
  type Work,
} from './gen/scs/v1/enclave_pb.ts';
export {
  CertificateSchema,
  CertifiedLeafSchema,
  GetBlobReplySchema,
  GetBlobRequestSchema,
  Masters,
  PutBlobReplySchema,
  PutBlobRequestSchema,
  SubmitReplySchema,
  SuccessionReplySchema,
  type CertifiedLeaf,
  type GetBlobRequest,
  type GetLeafRequest,
  type PutBlobRequest,
  type SubmitRequest,
  type WatchTasksRequest,
} from './gen/scs/v1/masters_pb.ts';
export {
  HistoryBlockSchema,
  PartReplySchema,
  Peers,
  SignRequestSchema,
  type HistoryBlock,
  type HistoryRequest,
  type PartReply,
  type SignRequest,
} from './gen/scs/v1/peers_pb.ts';
export { ReadingDesk, SealedPictureSchema, type SealedPicture } from './gen/scs/v1/reading_pb.ts';
export {
  BindJoinReplySchema,
  HealthReplySchema,
  RangeChunkSchema,
  ReleaseReplySchema,
  SealedChunkSchema,
  SignRowUrlsReplySchema,
  VaultNode,
  type BindJoinReply,
  type BindJoinRequest,
  type HealthReply,
  type HealthRequest,
  type OpenSliceRequest,
  type RangeChunk,
  type ReadRangeRequest,
  type ReadSubjectsRequest,
  type ReleaseRequest,
  type SealedChunk,
  type SignRowUrlsReply,
  type SignRowUrlsRequest,
} from './gen/scs/v1/vault_pb.ts';
export { Worker } from './gen/scs/v1/worker_pb.ts';
export { channelOptions, grpcClient, serviceDefinition, type GrpcClient } from './grpc.ts';
export { bindServer, unaryHandlers, type UnaryAnswers } from './grpc-server.ts';
export {
  ANY_TIME,
  assembleAttestation,
  certificatesIn,
  comingRefusal,
  filesIn,
  MAX_FILE_BYTES,
  revocationListIn,
  unreadableEvidence,
  type RawHardwareEvidence,
} from './hardware/assemble.ts';
export { documentIn, expiriesIn, isBelowMinimum, type Expiry } from './hardware/collateral-expiry.ts';
export { CollateralFetcher, type FetchedCollateral } from './hardware/collateral-fetcher.ts';
export {
  machinesLacking,
  machinesNamedIn,
  renewalsOf,
  sourcesFor,
  sourcesOfMachine,
  urlOf,
  type CollateralSource,
} from './hardware/collateral-sources.ts';
export { signedByIntel, supersedes } from './hardware/collateral-trust.ts';
export { isOfCollateral, remedyFor, unlistedByVault } from './hardware/remedies.ts';
export { parseGuestEvidence } from './hardware/guest-evidence.ts';
export { partialShapes, rowPooling, type CarriedColumn, type PartialShape, type PoolRows } from './join-rows.ts';
export {
  createMasters,
  MastersUnavailable,
  readRecord,
  type MastersCallOptions,
  type MastersPort,
  type SubmitResult,
} from './masters-client.ts';
export { authoritiesFor, isAuthorityOf, ownEnterprise } from './tls/member-authority.ts';
export { policyAt, PolicyCache } from './policies.ts';
export {
  generateSealKey,
  messageSecret,
  open,
  openContext,
  packSealed,
  seal,
  sealContext,
  SealError,
  unpackSealed,
  type OpenContext,
  type SealKeyPair,
} from './sealing.ts';
export { MAX_RANGE_SEGMENTS, openSegment, rangeRowsSql, segmentFormat, type OpenedSegment } from './segment-files.ts';
export { subjectsParquet } from './subjects-parquet.ts';
export { longerSuccession } from './succession.ts';
export {
  authoritiesOf,
  callerIdentity,
  clientCredentials,
  enterpriseIdentity,
  masterIdentity,
  ownCallerCheck,
  pinnedHttps,
  ownIdentity,
  serverCredentials,
  tlsKeyDigest,
  type Authorities,
  type TlsFiles,
} from './tls/tls.ts';
export {
  cutIntoPages,
  joinPages,
  PAGE_INDEX,
  pagedFiles,
  pageKey,
  pageName,
  pagesIn,
  type Page,
} from './result-pages.ts';
export {
  decisionOfEntry,
  EntryError,
  packEntry,
  planOfEntry,
  type EntryPlan,
  type EntryText,
} from './approval-entries.ts';
export { openRuleNote, sealRuleNote } from './rule-notes.ts';
export {
  CODE_NOT_COMPARED,
  contractFaults,
  openRecoveryText,
  uncheckedMastersText,
  unsafeContractsText,
  type ContractReport,
  type ContractsEdition,
} from './contract-report.ts';
