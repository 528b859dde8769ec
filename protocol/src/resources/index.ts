/** The schemas of the custom resources. */
export { ChallengeSpec, ChallengeStatus, challengeTargets, type Challenge } from './challenge.ts';
export { API_VERSION, Condition, GROUP, Proof, VERSION, type ObjectMeta, type OwnerReference } from './common.ts';
export { Audience, MAX_AUDIENCE_SCORE, Compute, Program } from './compute.ts';
export { customResourceDefinition, rootSchema, type Schema } from './crd.ts';
export type { Definition } from './definition.ts';
export { definitions } from './definitions.ts';
export {
  ActorSpec,
  ActorStatus,
  CanonicalAttributeSpec,
  DomainSpec,
  DomainStatus,
  EpochSpec,
  EpochStatus,
  PolicyVersionSpec,
  PolicyVersionStatus,
  QueryAttributeSpec,
  QueryAttributeStatus,
  SettlementSpec,
  SettlementStatus,
  type ActorObject,
  type DomainObject,
} from './projections.ts';
export { consentKinds, Matching, matchingRefusal, permittedHosts, type ConsentKind } from './matching.ts';
export { ProposalSpec, ProposalStatus } from './proposal.ts';
export { ReceiptsSpec } from './receipts.ts';
export { registrationName, RegistrationSpec, RegistrationStatus } from './registration.ts';
export { RightsSpec } from './rights.ts';
export { SliceSpec, SliceStatus, type Slice } from './slice.ts';
export {
  DEFAULT_QUORUM,
  Measure,
  Predicate,
  Query,
  PARENT_LABEL,
  CANCELLATION_FILE,
  cancellationName,
  QUESTION_LABEL,
  RUN_OF_LABEL,
  SUBMITTED_BY,
  TaskSpec,
  taskStates,
  TaskStatus,
  TaskTerms,
  type Task,
  type TaskState,
} from './task.ts';
export { BUDGET_PERCENT, EpsilonText, isUnsigned, WrittenTaskSpec } from './task-manifest.ts';
export { TrainingRound, TrainingStatus, type StopRule } from './train.ts';
export { changeRules, Replaces, subjectKinds, SubjectNaming } from './deliveries.ts';
export {
  MAX_SOURCES,
  fileFormats,
  IcebergCatalog,
  PostgresSource,
  Schedule,
  SourcesReport,
  SourceStatus,
} from './source-reading.ts';
export { CRON_ADVICE, ZONE_ADVICE } from './cron-syntax.ts';
export { parseCron, type CronTimes } from './cron.ts';
export { kindOfSource, type SourceKind } from './source-kinds.ts';
export {
  AzureLocation,
  backupsOf,
  bucketPlaceOf,
  ConsentMapping,
  Mapping,
  Quota,
  S3Location,
  Source,
  type BucketPlace,
} from './vault-storage.ts';
export {
  largestVaults,
  matchingVaults,
  parseVaultChoice,
  VAULT_CHOICE_FORM,
  VaultChoice,
  vaultChoiceText,
} from './vault-choice.ts';
export {
  DATA_VOLUME,
  DATA_VOLUMES,
  NO_BACKUP,
  RESTORE_BACKUP,
  ALLOW_DELETION,
  RESTORE_REQUEST,
  PayoutsReport,
  RestoreOutcome,
  VaultSpec,
  VaultStatus,
  type DataVolume,
  type Vault,
} from './vault.ts';
export {
  accessNeedingRestart,
  AGENT_KEY_FILE,
  RELOADED_FIELDS,
  restartDigest,
  SpecDeclaration,
  specDigest,
  wrappingKeyIdOf,
} from './vault-changes.ts';
export { ActorReference } from '../core/schemas.ts';
export {
  DEFAULT_WAIT_DAYS,
  MAX_WAIT_DAYS,
  MAX_SEALED_RULE_LENGTH,
  permittedActors,
  ruleFor,
  RulesReport,
  SealedRule,
  SubmitterRule,
} from './vault-rules.ts';
export { defaultShares, leftOutText, type DefaultShares } from './default-shares.ts';
export { ApprovalEntry, MAX_STUDY_LENGTH, type ApprovalStatus } from './vault-approvals.ts';
export { currentAddress, KeyChange, withFormerAddresses } from './key-changes.ts';
export {
  HOW_TO_SUPPLY,
  missingImportsNotice,
  tableNotices,
  TablesReport,
  type MissingImports,
} from './tables-report.ts';
export { EVERY_COLUMN, MAX_OUTSIDE_COLUMNS, OutsideColumns } from './outside-values.ts';
