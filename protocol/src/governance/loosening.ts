/** Says in which ways a voted policy allows more than the one that a Vault's owner has accepted (rule C5). */
import { overlapOf, usages, type AmdProcessor, type Policy } from './policy.ts';
import { lossUnder, yearlyMicroRho } from './yearly-limit.ts';

type Enclaves = Policy['enclave'];

const TCB_SHIFTS = [0n, 8n, 16n, 24n, 32n, 40n, 48n, 56n];
const lowersTcb = (accepted: bigint, voted: bigint): boolean =>
  TCB_SHIFTS.some((shift) => ((voted >> shift) & 0xffn) < ((accepted >> shift) & 0xffn));

const demandsAsMuch = (accepted: AmdProcessor, voted: AmdProcessor): boolean =>
  accepted.cpuid === voted.cpuid &&
  !lowersTcb(accepted.minimumTcb, voted.minimumTcb) &&
  (accepted.mitigations & ~voted.mitigations) === 0n &&
  (accepted.platformInfo & ~voted.platformInfo) === 0n;

const gains = (before: readonly string[] = [], after: readonly string[] = []): string[] =>
  after.filter((one) => !before.includes(one));

/** A policy's other fields of `enclave` are `measurements`, `hostData` and `sources`. */
const IS_RELAXED: Readonly<Record<string, (accepted: Enclaves, voted: Enclaves) => boolean>> = {
  minimumTcb: (accepted, voted) => lowersTcb(accepted.minimumTcb, voted.minimumTcb),
  minimumTurinTcb: (accepted, voted) =>
    lowersTcb(accepted.minimumTurinTcb ?? accepted.minimumTcb, voted.minimumTurinTcb ?? voted.minimumTcb),
  amdProcessors: ({ amdProcessors: accepted }, { amdProcessors: voted }) =>
    accepted !== undefined && !voted?.every((one) => accepted.some((known) => demandsAsMuch(known, one))),
  amdRevoked: (accepted, voted) => gains(voted.amdRevoked, accepted.amdRevoked).length > 0,
  'azure.paravisors': (accepted, voted) => gains(accepted.azure?.paravisors, voted.azure?.paravisors).length > 0,
  'azure.statelessTpm': (accepted, voted) => Boolean(accepted.azure?.statelessTpm) && !voted.azure?.statelessTpm,
  'tdx.minimumEvaluation': (accepted, voted) =>
    (voted.tdx?.minimumEvaluation ?? 0) < (accepted.tdx?.minimumEvaluation ?? 0),
  'tdx.serviceTds': (accepted, voted) => gains(accepted.tdx?.serviceTds, voted.tdx?.serviceTds).length > 0,
  'tdx.tolerate': (accepted, voted) => gains(accepted.tdx?.tolerate, voted.tdx?.tolerate).length > 0,
};

/** Returns one line for each image that only `voted` allows, and for each demand on machines that it relaxes. */
export const looserEnclaves = (accepted: Enclaves, voted: Enclaves): string[] => {
  const withSource = (image: string): string =>
    `${image}, ${voted.sources?.[image] ? `built from commit ${voted.sources[image]}` : 'whose source is not named'}`;
  return [
    ...gains(accepted.measurements, voted.measurements).map((one) => `allows measurement ${withSource(one)}`),
    ...gains(accepted.hostData, voted.hostData).map((one) => `allows host data ${withSource(one)}`),
    ...Object.entries(IS_RELAXED)
      .filter(([, isRelaxed]) => isRelaxed(accepted, voted))
      .map(([name]) => `accepts more machines by enclave.${name}`),
  ];
};

/** A year has up to 16 budgets, each rounded down. So their sum can grow by this much when a vote only moves them. */
const ROUNDING_MICRO_RHO = 16n;

/**
 * Returns one line for each limit in one Vault that `voted` raises. `places` is the number of Vaults
 * that its tables admit. A yearly limit covers all usages, so a vote may move budget between them.
 */
export const looserLimits = (accepted: Policy, voted: Policy, places: number): string[] => {
  const shareOf = (policy: Policy, microRho: bigint): bigint => microRho / BigInt(overlapOf(policy, places));
  const raise = (what: string, limitOf: (policy: Policy) => bigint, slack = 0n): string[] => {
    const before = shareOf(accepted, limitOf(accepted));
    const after = shareOf(voted, limitOf(voted));
    return after > before + slack
      ? [`raises ${what} in this Vault from ${lossUnder(accepted, before)} to ${lossUnder(accepted, after)}`]
      : [];
  };
  if (!accepted.privacy.yearlyLimit)
    return usages.flatMap((usage) =>
      raise(`a person's budget for ${usage}`, ({ privacy }) => privacy.subjectLimitMicroRho[usage]),
    );
  if (!voted.privacy.yearlyLimit) return ['ends the yearly limit'];
  return raise("a person's yearly limit", yearlyMicroRho, ROUNDING_MICRO_RHO);
};
