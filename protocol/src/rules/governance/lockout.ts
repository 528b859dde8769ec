/**
 * Detects well-formed policies under which the group could not work (rule G1). Only problems that a
 * proposal introduces count, so that a group in trouble can still fix something else.
 */
import { formatSym } from '../../core/amounts.ts';
import { economyOf } from '../../economy/parameters.ts';
import { firstSupplyOf } from '../../governance/genesis.ts';
import { isAmount, parameters, formatPolicyDuration, valueOf } from '../../governance/policy-parameters.ts';
import {
  MIN_CLOCK_BOUNDS_PER_WINDOW,
  FORCED_REPLENISHMENT_PROBLEM,
  canForceReplenishment,
  SHARES_WITHOUT_OVERLAP_PROBLEM,
  sharesWithoutOverlap,
  usages,
  type Policy,
} from '../../governance/policy.ts';
import { isActiveEnterprise } from '../members/active-enterprise.ts';
import type { GroupState } from '../common/context.ts';
import { bondedBy, economyIn } from '../settlement/chain-leaves.ts';
import { vaultLimit } from '../budget/odometer.ts';
import { AGGREGATORS } from '../common/members.ts';
import { isPilot, pilotPolicyProblem } from '../../governance/pilot.ts';

/** Lists the policy's problems in one area. */
type Check = (policy: Policy, group: GroupState) => readonly string[];

const SHORTEST_DEADLINE_MS = 10_000;
const SIMULATED_HOST_DATA = '0'.repeat(64);

const stakeProblems: Check = (policy, { state, genesis }) => {
  const { enterprise, master } = economyOf(policy).stakes;
  const isActive = (address: string): boolean => isActiveEnterprise(state, address, policy);
  const problems: string[] = [];
  if (enterprise > 0n && !state.must('index', AGGREGATORS).some(isActive))
    problems.push(
      `no enterprise that aggregates has bonded ${formatSym(enterprise)} SYM, so no task could run; let them bond it first`,
    );
  if (genesis.masters.every(({ publicKey }) => bondedBy(state, 'master', publicKey) < master))
    problems.push(`no master has bonded ${formatSym(master)} SYM; let them bond it first`);
  return problems;
};

const amountProblems: Check = (policy, { state, genesis }) => {
  const supply = firstSupplyOf(genesis) + economyIn(state).minted;
  const exceedsSupply = (value: unknown): boolean => typeof value === 'bigint' && value > supply;
  const unpayable: string[] = parameters()
    .filter((parameter) => isAmount(parameter) && exceedsSupply(valueOf(policy, parameter)))
    .map(({ name }) => name);
  if (policy.fees.query.perSizeBand.some(exceedsSupply)) unpayable.push('a price of fees.query.perSizeBand');
  return unpayable.map(
    (name) => `${name} is above all the ${formatSym(supply)} SYM that exist, so nobody could pay it`,
  );
};

const shortTimeProblems: Check = ({ windows, epoch, settlement }, { genesis }) => {
  const shortestMs = MIN_CLOCK_BOUNDS_PER_WINDOW * windows.clockBoundMs;
  const tooShort = `must be at least ${MIN_CLOCK_BOUNDS_PER_WINDOW} times the clock bound, which makes ${formatPolicyDuration(shortestMs)}`;
  const firstBound = genesis.policy.windows.clockBoundMs;
  const problems: string[] = [];
  if (windows.clockBoundMs < firstBound)
    problems.push(
      `windows.clockBound can't go below the ${formatPolicyDuration(firstBound)} of the genesis: masters that miss it could never vote it up again`,
    );
  if (epoch.lengthMs < shortestMs) problems.push(`epoch.length of ${formatPolicyDuration(epoch.lengthMs)} ${tooShort}`);
  if ((epoch.retentionMs ?? Infinity) < shortestMs) problems.push(`epoch.retention ${tooShort}`);
  if (settlement.maxEscrowAgeMs < shortestMs)
    problems.push(`settlement.maxEscrowAge of ${formatPolicyDuration(settlement.maxEscrowAgeMs)} ${tooShort}`);
  if (windows.maxTaskMs < SHORTEST_DEADLINE_MS)
    problems.push('windows.maxTask must be at least 10s, the shortest deadline that a task can name');
  return problems;
};

/** A task must settle before its submitter could have withdrawn the escrow. */
const escrowDelayProblems: Check = ({ windows, settlement }, { genesis }) => {
  if (!genesis.chain) return [];
  const escrowDelay = Number(genesis.chain.escrowDelaySeconds) * 1000;
  const untilFinalMs = windows.maxTaskMs + windows.challengeMs;
  // A review requested at the end of the window waits for one period and runs for two.
  const reviewMs = 3 * windows.executionMs;
  const problems: string[] = [];
  if (untilFinalMs >= escrowDelay)
    problems.push(
      `windows.maxTask and windows.challenge together must stay below the contract's escrow delay of ${formatPolicyDuration(escrowDelay)}`,
    );
  if (untilFinalMs + settlement.maxDelayMs >= escrowDelay)
    problems.push(
      `a submitter could empty its escrow before its batch: keep windows.maxTask, windows.challenge and settlement.maxDelay together below ${formatPolicyDuration(escrowDelay)}`,
    );
  if (untilFinalMs + reviewMs + settlement.maxDelayMs >= escrowDelay)
    problems.push(
      `a submitter could empty its escrow during a review: keep windows.maxTask, windows.challenge, three times windows.execution and settlement.maxDelay together below ${formatPolicyDuration(escrowDelay)}`,
    );
  return problems;
};

/** Returns undefined if a submitter's share of some Vault's budget pays for the smallest task. */
export const shareProblem = (policy: Policy): string | undefined => {
  const { actorShareBasisPoints, leastMicroRhoPerTask = 1n } = policy.privacy;
  const shares = usages.map((usage) => (vaultLimit(policy, usage, 1) * BigInt(actorShareBasisPoints)) / 10_000n);
  return shares.some((share) => share >= leastMicroRhoPerTask)
    ? undefined
    : "a submitter's share of a Vault's budget is below privacy.leastMicroRhoPerTask, so nobody could ask anything";
};

const privacyProblems: Check = (policy) => {
  const { actorShareBasisPoints, subjectLimitMicroRho, leastMicroRhoPerTask = 1n } = policy.privacy;
  const problems: string[] = [];
  if (actorShareBasisPoints === 0) problems.push('with privacy.actorShareBasisPoints at 0 nobody could ask anything');
  if (Object.values(subjectLimitMicroRho).every((limit) => limit < leastMicroRhoPerTask))
    problems.push(
      'every limit of privacy.subjectLimitMicroRho is below what one task costs at least, so nobody could ask anything',
    );
  const tooSmallShare = shareProblem(policy);
  if (tooSmallShare !== undefined) problems.push(tooSmallShare);
  if (canForceReplenishment(policy)) problems.push(FORCED_REPLENISHMENT_PROBLEM);
  if (sharesWithoutOverlap(policy)) problems.push(SHARES_WITHOUT_OVERLAP_PROBLEM);
  return problems;
};

const enclaveProblems: Check = ({ enclave: { hostData } }, { genesis }) => {
  const { kind } = genesis.enclave;
  if (kind === 'hardware' && !hostData) return ['without enclave.hostData every hardware enclave is refused'];
  if (kind === 'simulated' && hostData && !hostData.includes(SIMULATED_HOST_DATA))
    return ['simulated enclaves have no host data, so each would be refused; allow a measurement'];
  return [];
};

const pilotProblems: Check = (policy, { genesis }) => {
  const problem = isPilot(genesis) ? pilotPolicyProblem(policy, genesis.policy) : undefined;
  return problem === undefined ? [] : [problem];
};

const bandsOf = (policy: Policy): string =>
  `${policy.fees.query.perSizeBand.length} prices, and subjectBits ${economyOf(policy).dividends.subjectBits.join(',')}`;

const sizeBandProblems: Check = (policy, { genesis }) => {
  if (bandsOf(policy) === bandsOf(genesis.policy)) return [];
  return [`Vaults have declared their sizes by the bands, so these stay: ${bandsOf(genesis.policy)}`];
};

const checks = [
  pilotProblems,
  stakeProblems,
  amountProblems,
  shortTimeProblems,
  escrowDelayProblems,
  privacyProblems,
  enclaveProblems,
  sizeBandProblems,
];

const problemsOf = (policy: Policy, group: GroupState): readonly string[] =>
  checks.flatMap((check) => check(policy, group));

/** Returns the first problem that `after` has and `before` does not. */
export const lockoutProblem = (before: Policy, after: Policy, group: GroupState): string | undefined => {
  const known = problemsOf(before, group);
  return problemsOf(after, group).find((problem) => !known.includes(problem));
};
