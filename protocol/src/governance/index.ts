/** The constitution of a group: its genesis, policy, proposals and members. */
export { chainIdOf, chainOf, hasChain } from './chain.ts';
export { explainLimit, explainPolicy, oddsSentence } from './explain-policy.ts';
export { Actor, allocationsOf, decodeGenesis, encodeGenesis, Genesis, genesisDigest } from './genesis.ts';
export { encodeGovernanceLeaf, governanceKey, type GovernanceLeaf } from './governance-leaf.ts';
export { looserEnclaves, looserLimits } from './loosening.ts';
export { changedPolicy, policyDifference, withSources } from './policy-change.ts';
export { answerSecrecy, isPilot, needsCoins, PILOT_CAVEAT, pilotSentences } from './pilot.ts';
export { Amendment, ChipList, isListedUser, Registration, SignedChips } from './membership.ts';
export { AMD_PROCESSOR_FORM, parseAmdProcessor, parameters, printedValue } from './policy-parameters.ts';
export { challengePolicy, overlapOf, Policy, usages, type Usage, retentionMs } from './policy.ts';
export {
  Ballot,
  Change,
  firstPolicy,
  MAX_CATALOGUE_CHANGES,
  Proposal,
  readProposal,
  type ChangeOf,
  type PolicyRecord,
  type ProposalRecord,
} from './proposal.ts';
export { Seat, signSeat } from './seat.ts';
export { affiliationInGenesis, confirmedSideOf, sideOf } from './side.ts';
export {
  BESIDE_YEARLY_LIMIT_PROBLEM,
  BUDGET_PERIODS,
  budgetName,
  budgetPeriod,
  type BudgetPeriod,
  ceilingProblem,
  lossUnder,
  nextBudgetTime,
  noYearlyLimitWarning,
  periodLimits,
  periodOf,
  periodsAYear,
  yearlyMicroRho,
} from './yearly-limit.ts';
export { homeOfMaster, homeOfNamespace, Homes, MasterNumbers, mastersChosenBy } from './homes.ts';
