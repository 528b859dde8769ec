/**
 * The last check of `verify` names the commit that a task's enclaves were built from, and who vouches for that
 * (docs/design/attestation.md, "From a result to its commit").
 */
import type { Genesis } from '@scs/protocol/governance';
import { guestOf, listedHostData } from '@scs/protocol/attestation';
import { periodOf } from '@scs/protocol/task';
import { policyOf } from '@scs/protocol/rules';
import { skipCheck, type ProofCheck } from './check.ts';
import { verifyContextOf, type VerifyContext, type VerifyInput } from './context.ts';

/** The attested value that depends on the images, and the commit that the policy names for it. */
export interface AttestedBuild {
  readonly field: 'measurement' | 'host data';
  readonly value: string;
  readonly commit: string | undefined;
  readonly policyVersion: number;
}

/** Returns one build for each enclave of the task: its slices, and then its aggregator. */
const buildsOfTask = ({ bundle, record, context, genesis }: VerifyContext): AttestedBuild[] =>
  [...bundle.evidence.slices, bundle.evidence.aggregate].map(({ evidence }): AttestedBuild => {
    const guest = guestOf(evidence.attestation, periodOf(record()));
    if (typeof guest === 'string') throw new Error(guest);
    const { policyVersion } = record();
    const isSimulated = genesis.enclave.kind === 'simulated';
    const { hostData, sources } = policyOf(context, policyVersion).enclave;
    const value = isSimulated ? guest.measurement : (listedHostData(guest, hostData) ?? guest.hostData);
    const commit = sources?.[value];
    return { field: isSimulated ? 'measurement' : 'host data', value, commit, policyVersion };
  });

/** Returns the distinct builds of slices and aggregators. All other checks must have passed. */
export const buildsOf = (tasks: readonly VerifyInput[]): readonly AttestedBuild[] => {
  const builds = tasks.map(verifyContextOf).flatMap(buildsOfTask);
  const distinct = new Map(builds.map((build) => [`${build.value} ${build.commit}`, build]));
  return [...distinct.values()];
};

export const SOURCE = 'source';
const WOULD_PROVE = 'the enclaves that ran were built from a commit that the policy names';
const listDistinct = (words: readonly string[]): string => [...new Set(words)].join(' and ');
const builtFrom = (builds: readonly AttestedBuild[]): string => {
  const commits = builds.map(({ commit }) => `commit ${commit}`);
  return `the enclaves that ran were built from ${listDistinct(commits)}`;
};
const LIMITS = {
  simulated: "They are simulated, so this covers the sidecar's program alone, and their hosts could have run another",
  hardware: "This covers their images, and not Kata's firmware, kernel and agent policy",
} as const;

/** Returns a message if the policy names no commit for one of the builds. */
export const missingCommitProblem = (builds: readonly AttestedBuild[]): string | undefined => {
  const values = builds.filter(({ commit }) => !commit).map(({ field, value }) => `${field} ${value}`);
  if (values.length === 0) return undefined;
  return `the policy names no commit for ${listDistinct(values)}. The enclaves attested what the policy allows, but nothing links that to source code`;
};

export const sourceUnknown = skipCheck(SOURCE, 'certificate', WOULD_PROVE, 'unknown, because the proof does not hold');

/** The check without a rebuild, which takes the policy's word for the commit. */
export const sourceNamed = (builds: readonly AttestedBuild[], { policy, enclave }: Genesis): ProofCheck => {
  const missing = missingCommitProblem(builds);
  if (missing) return skipCheck(SOURCE, 'certificate', WOULD_PROVE, missing);
  const whose = builds.map(({ policyVersion: n }) =>
    n === policy.version ? 'the genesis' : `two masters (policy version ${n})`,
  );
  const proves = `${builtFrom(builds)}, on the word of ${listDistinct(whose)}; verify --rebuild checks it. ${LIMITS[enclave.kind]}`;
  return { name: SOURCE, basis: 'certificate', proves };
};

/** The check after `verify --rebuild`. Without a `problem`, the rebuild gave the same values. */
export const sourceRebuilt = (
  builds: readonly AttestedBuild[],
  { enclave }: Genesis,
  problem: string | undefined,
): ProofCheck => ({
  name: SOURCE,
  basis: 'recomputation',
  proves: problem
    ? WOULD_PROVE
    : `${builtFrom(builds)}: a build on this machine gives what they attested. ${LIMITS[enclave.kind]}`,
  problem,
});
