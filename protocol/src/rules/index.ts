/** The state machine of SCP, as pure functions. Start reading at `apply.ts`. */
export { freeBalanceOf } from './admission/escrow.ts';
export { codeProblem, moduleBytes, moduleDigest, withoutModule } from './admission/modules.ts';
export { priceOf } from './admission/pricing.ts';
export { specProblem } from './admission/task-spec.ts';
export { apply, applyBlock, nextCommands, simulateProposal } from './apply.ts';
export { consentStates, useRefusal, type ConsentEntry } from './budget/consent.ts';
export { odometerOf, subjectLimit, vaultLimit, wholeMicroRho, type OdometerKey } from './budget/odometer.ts';
export {
  ownReplenishments,
  replenishEveryIn,
  replenishments,
  replenishmentText,
  replenishmentTime,
} from './budget/replenishment.ts';
export { slotsIn, type DomainSlot } from './budget/slots.ts';
export { budgetShareOfVault } from './budget/vault-share.ts';
export { hasClosed } from './challenges/lifecycle.ts';
export { offenceReportFor } from './challenges/offences.ts';
export { computeProblem } from './classes/compute-spec.ts';
export { describeTask, isServed, resolveTerms, rowsSectionOf } from './classes/task-classes.ts';
export { policyInForce, policyOf, type RuleContext } from './common/context.ts';
export { offeringIndex } from './common/domain-index.ts';
export { Draft } from './common/draft.ts';
export { addDue, SLOT_MS } from './common/due-index.ts';
export { canTransition, isTerminal } from './common/lifecycle.ts';
export { actorsIn, ADMITTED, enterprisesIn, payersIn } from './common/members.ts';
export { plannedEnd } from './epoch-end.ts';
export { isVaultAbsent } from './execution/absent-vaults.ts';
export { aggregateFault, sliceFault, taskEvidenceDigest } from './execution/aggregation.ts';
export { envelopeOf, rankingOf } from './execution/dispatch.ts';
export { identityOf } from './execution/enclave-ready.ts';
export { journalReportPeriodMs } from './execution/journal.ts';
export { canSpare, isClosed, maskingMs, maskTerms } from './execution/mask-set.ts';
export { releaseStatementOf } from './execution/release.ts';
export { awaitedVaults, isSliceDue } from './execution/interrupted-rounds.ts';
export { hasStarted } from './execution/slice-window.ts';
export { nextRound, type RoundTask } from './execution/training.ts';
export { initialState } from './genesis-state.ts';
export { catalogueInForce } from './governance/catalogue-versions.ts';
export { shareProblem } from './governance/lockout.ts';
export { countedVotes, isPending, nameTaken, proposalNames, voterProblem } from './governance/proposals.ts';
export { frozenPlans, frozenTrainingStep } from './legacy/frozen-rules.ts';
export { isActiveEnterprise } from './members/active-enterprise.ts';
export { revokedTlsKeys } from './members/agents.ts';
export { nameIndex, REGISTRATION_RATE } from './members/joining.ts';
export { sameOffer } from './members/register-vault.ts';
export {
  ApprovedStudy,
  comparedColumns,
  Decision,
  hasSumsOf,
  withoutLosses,
  isCovered,
  MAX_STUDY_STEPS,
  parameterProblem,
  partsOf,
  Pattern,
  patternsOf,
  questionOf,
  RuleNote,
  SeenRequest,
  standingOf,
  stateAt,
  StatementRequest,
  templateOf,
  type Question,
  type Standing,
} from './permissions/requests.ts';
export {
  changedSince,
  isAmong,
  lastChangeText,
  overturnedBy,
  replacedBy,
  seenOf,
} from './permissions/stale-decisions.ts';
export { boundOnGrid, isRoundEdge, STEPS_PER_DOUBLING } from './permissions/bound-grid.ts';
export { CataloguePin, cataloguePin, tablesDiffering } from './permissions/catalogue-pin.ts';
export type { Parameter } from '../resources/vault-approvals.ts';
export { oddBounds, Template } from './permissions/template.ts';
export { ListedAudience, NewOffer, Offer } from './uses/offers.ts';
export { lastMissedIndex } from './uses/missed-tasks.ts';
export { APPROVAL_EXPIRED } from './permissions/hold.ts';
export { allowsColumn, allowsTable, hasEnded, ruleRefusal } from './permissions/submitter-rule.ts';
export { encodeTaskProof, useChecker } from './uses/use-proof.ts';
export { shownMonths, VaultSummary } from './uses/vault-summary.ts';
export {
  certifiedUse,
  ListedUse,
  openingKinds,
  useOutcomes,
  UseQuery,
  VaultUse,
  type CertifiedValues,
  type OpeningKind,
  type UseFilter,
} from './uses/vault-use.ts';
export {
  afterHandover,
  encodeLogged,
  loggedHeight,
  replayNext,
  replayStart,
  type LoggedBlock,
  type Replayed,
} from './replay.ts';
export { stateLines, stateProblem, withStateLine, type CertifiedState } from './replay-state.ts';
export { asCertified, bandSubjects, costRejection, loadRejection, withPriceFactor } from './resolution/compute-load.ts';
export { itemFeature } from './resolution/model-plan.ts';
export type { ColumnRead } from './resolution/outcome.ts';
export { resolveQuery } from './spec-query/query-plan.ts';
export { sharedNoiseProblem } from './resolution/shared-noise.ts';
export { checkResultSize } from './resolution/sql-plan.ts';
export { singleVaultMessage } from './resolution/vault-selection.ts';
export {
  entriesOfItem,
  epochOfFinished,
  isEpochPastRetention,
  isFinished,
  isForgettable,
  itemOf,
} from './retention/finished.ts';
export { archiveBatchRoot, forgottenIn, nextArchiveBatch } from './retention/forget.ts';
export { bondedBy, economyIn, leafName } from './settlement/chain-leaves.ts';
export { creditOf } from './settlement/credits.ts';
export { leavesUnderRoot, potName, subjectsOfBand } from './settlement/dividend-pots.ts';
export {
  contributorsOf,
  feeSplitOf,
  forfeitedShares,
  fullPriceOf,
  sharesOfEnterprises,
} from './settlement/fee-split.ts';
export { settlementLeafOf } from './settlement/settle.ts';
export { nextPendingBatch, waitingCount } from './settlement/settlement-queue.ts';
export { isRemovedTraining, removedTrainingProblem } from './resolution/removed-trainings.ts';
export { fitOptionsProblem, fitTraining } from './resolution/fit-plan.ts';
export { roundPlans } from './resolution/train-plan.ts';
export { CPU_OVERRUN, Incident, incidentState } from './uses/incidents.ts';
export { taskUnitsLeft, taskUnitsOf } from './homes/limits.ts';
export { isHomeCommand, withVoucher } from './homes/vouchers.ts';
export { policyPin } from './governance/governance-record.ts';
