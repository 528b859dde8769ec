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
import { has } from '../common/versions.ts';
import { AGGREGATORS } from '../common/members.ts';
import { isPilot, pilotPolicyProblem } from '../../governance/pilot.ts';

/** Lists the policy's problems in one area. A test that passes gives `false`. */
type Check = (policy: Policy, group: GroupState) => readonly (string | false)[];

const stakes: Check = (policy, { state, genesis }) => {
  const { enterprise, master } = economyOf(policy).stakes;
  return [
    enterprise > 0n &&
      !state.must('index', AGGREGATORS).some((address) => isActiveEnterprise(state, address, policy)) &&
      `no enterprise that aggregates has bonded ${formatSym(enterprise)} SYM, so no task could run; let them bond it first`,
    genesis.masters.every(({ publicKey }) => bondedBy(state, 'master', publicKey) < master) &&
      `no master has bonded ${formatSym(master)} SYM; let them bond it first`,
  ];
};

const amounts: Check = (policy, { state, genesis }) => {
  const supply = firstSupplyOf(genesis) + economyIn(state).minted;
  const isAbove = (value: unknown): boolean => typeof value === 'bigint' && value > supply;
  const above = `is above all the ${formatSym(supply)} SYM that exist, so nobody could pay it`;
  return [
    ...parameters().map(
      (parameter) => isAmount(parameter) && isAbove(valueOf(policy, parameter)) && `${parameter.name} ${above}`,
    ),
    policy.fees.query.perSizeBand.some(isAbove) && `a price of fees.query.perSizeBand ${above}`,
  ];
};

const times: Check = ({ windows, epoch, settlement }, { genesis }) => {
  const shortestMs = MIN_CLOCK_BOUNDS_PER_WINDOW * windows.clockBoundMs;
  const tooShort = `must be at least ${MIN_CLOCK_BOUNDS_PER_WINDOW} times the clock bound, which makes ${formatPolicyDuration(shortestMs)}`;
  const firstBound = genesis.policy.windows.clockBoundMs;
  const escrowDelay = genesis.chain ? Number(genesis.chain.escrowDelaySeconds) * 1000 : Infinity;
  return [
    windows.clockBoundMs < firstBound &&
      `windows.clockBound can't go below the ${formatPolicyDuration(firstBound)} of the genesis: masters that miss it could never vote it up again`,
    epoch.lengthMs < shortestMs && `epoch.length of ${formatPolicyDuration(epoch.lengthMs)} ${tooShort}`,
    (epoch.retentionMs ?? shortestMs) < shortestMs && `epoch.retention ${tooShort}`,
    settlement.maxEscrowAgeMs < shortestMs &&
      `settlement.maxEscrowAge of ${formatPolicyDuration(settlement.maxEscrowAgeMs)} ${tooShort}`,
    windows.maxTaskMs < 10_000 && 'windows.maxTask must be at least 10s, the shortest deadline that a task can name',
    windows.maxTaskMs + windows.challengeMs >= escrowDelay &&
      `windows.maxTask and windows.challenge together must stay below the contract's escrow delay of ${formatPolicyDuration(escrowDelay)}`,
    windows.maxTaskMs + windows.challengeMs + settlement.maxDelayMs >= escrowDelay &&
      `a submitter could empty its escrow before its batch: keep windows.maxTask, windows.challenge and settlement.maxDelay together below ${formatPolicyDuration(escrowDelay)}`,
    // A review requested at the end of the window waits for one period and runs for two.
    windows.maxTaskMs + windows.challengeMs + 3 * windows.executionMs + settlement.maxDelayMs >= escrowDelay &&
      `a submitter could empty its escrow during a review: keep windows.maxTask, windows.challenge, three times windows.execution and settlement.maxDelay together below ${formatPolicyDuration(escrowDelay)}`,
  ];
};

const privacy: Check = ({ privacy: { actorShareBasisPoints, subjectLimitMicroRho, leastMicroRhoPerTask = 1n } }) => [
  actorShareBasisPoints === 0 && 'with privacy.actorShareBasisPoints at 0 nobody could ask anything',
  Object.values(subjectLimitMicroRho).every((limit) => limit < leastMicroRhoPerTask) &&
    'every limit of privacy.subjectLimitMicroRho is below what one task costs at least, so nobody could ask anything',
];

/** Returns undefined if a submitter's share of some Vault's budget pays for the smallest task. */
export const shareProblem = (policy: Policy): string | undefined => {
  const { actorShareBasisPoints, leastMicroRhoPerTask = 1n } = policy.privacy;
  const shares = usages.map((usage) => (vaultLimit(policy, usage, 1) * BigInt(actorShareBasisPoints)) / 10_000n);
  return shares.some((share) => share >= leastMicroRhoPerTask)
    ? undefined
    : "a submitter's share of a Vault's budget is below privacy.leastMicroRhoPerTask, so nobody could ask anything";
};
const share: Check = (policy, { state }) => [has(state, 'lastingShares') && (shareProblem(policy) ?? false)];

const capacity: Check = (policy) => [canForceReplenishment(policy) && FORCED_REPLENISHMENT_PROBLEM];

const noise: Check = (policy) => [sharesWithoutOverlap(policy) && SHARES_WITHOUT_OVERLAP_PROBLEM];

const enclaves: Check = ({ enclave }, { genesis }) => [
  genesis.enclave.kind === 'hardware' &&
    !enclave.hostData &&
    'without enclave.hostData every hardware enclave is refused',
  genesis.enclave.kind === 'simulated' &&
    enclave.hostData?.includes('0'.repeat(64)) === false &&
    'simulated enclaves have no host data, so each would be refused; allow a measurement',
];

const pilot: Check = (policy, { genesis }) => [
  isPilot(genesis) && (pilotPolicyProblem(policy, genesis.policy) ?? false),
];

const bandsOf = (policy: Policy): string =>
  `${policy.fees.query.perSizeBand.length} prices, and subjectBits ${economyOf(policy).dividends.subjectBits.join(',')}`;
const bands: Check = (policy, { genesis }) => [
  bandsOf(policy) !== bandsOf(genesis.policy) &&
    `Vaults have declared their sizes by the bands, so these stay: ${bandsOf(genesis.policy)}`,
];

const problemsOf = (policy: Policy, group: GroupState): readonly string[] =>
  [pilot, stakes, amounts, times, privacy, share, capacity, noise, enclaves, bands]
    .flatMap((check) => check(policy, group))
    .filter((found) => found !== false);

/** Returns the first problem that `after` has and `before` does not. */
export const lockoutProblem = (before: Policy, after: Policy, group: GroupState): string | undefined => {
  const known = problemsOf(before, group);
  return problemsOf(after, group).find((problem) => !known.includes(problem));
};
