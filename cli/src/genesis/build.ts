/**
 * Builds a genesis from its config file and the public key files that the config names (rule G7).
 * identities.ts reads those keys, and enclave-policy.ts decides which enclaves the group trusts.
 */
import { dirname, resolve } from 'node:path';
import {
  BESIDE_YEARLY_LIMIT_PROBLEM,
  ceilingProblem,
  noYearlyLimitWarning,
  periodLimits,
  Genesis,
  withSources,
  type Policy,
} from '@scs/protocol/governance';
import { parseWithSchema, parseYamlWithSchema, readText, type PublicFile } from '@scs/client/core';
import { readCatalogue } from './catalogue-file.ts';
import { DEFAULT_ECONOMY } from '@scs/protocol/economy';
import type { AllowedBuilds } from '../source/allowed.ts';
import { invalidGenesis } from './certificates.ts';
import { GenesisConfig } from './config.ts';
import {
  checkSources,
  enclavePolicyOf,
  readEnclaveInputs,
  readTrustedRoots,
  type EnclaveInputs,
} from './enclave-policy.ts';
import { readIdentities } from './identities.ts';

const CODE = 'GenesisInvalid';
const wholeSeconds = (ms: number): bigint => BigInt(Math.ceil(ms / 1000));

const economyOf = (config: NonNullable<GenesisConfig['policy']['economy']>): NonNullable<Policy['economy']> => ({
  stakes: config.stakes ?? DEFAULT_ECONOMY.stakes,
  nodeRewards: config.nodeRewards ?? DEFAULT_ECONOMY.nodeRewards,
  dividends: {
    subjectBits: config.dividends?.subjectBits ?? DEFAULT_ECONOMY.dividends.subjectBits,
    claimSeconds:
      config.dividends?.claim === undefined
        ? DEFAULT_ECONOMY.dividends.claimSeconds
        : wholeSeconds(config.dividends.claim),
    ...(config.dividends?.payout !== undefined && { payoutMs: config.dividends.payout }),
  },
  creditBasisPoints: config.creditBasisPoints ?? DEFAULT_ECONOMY.creditBasisPoints,
  quality: { ...DEFAULT_ECONOMY.quality, ...config.quality },
});

/** Completes the privacy policy with the limits that follow from a yearly one. Throws ScsError. */
export const privacyOf = (privacy: GenesisConfig['policy']['privacy']): Policy['privacy'] => {
  const { yearlyLimit, subjectLimitMicroRho, replenishEpochs, deltaExponent } = privacy;
  if (yearlyLimit) {
    if (subjectLimitMicroRho || replenishEpochs) throw invalidGenesis(`policy.${BESIDE_YEARLY_LIMIT_PROBLEM}.`);
    return { ...privacy, subjectLimitMicroRho: periodLimits(yearlyLimit, deltaExponent) };
  }
  if (subjectLimitMicroRho) return { ...privacy, subjectLimitMicroRho };
  throw invalidGenesis(
    'policy.privacy.yearlyLimit is missing. Write what a person may lose in a year, as in { epsilon: 5, shares: { analytics: 6000, marketing: 4000 } }.',
  );
};

const policyOf = (config: GenesisConfig['policy'], enclaveInputs: EnclaveInputs): Policy => ({
  version: 1,
  fees: config.fees,
  privacy: privacyOf(config.privacy),
  windows: {
    answerMs: config.windows.answer,
    executionMs: config.windows.execution,
    verificationMs: config.windows.verification,
    challengeMs: config.windows.challenge,
    clockBoundMs: config.windows.clockBound,
    maxTaskMs: config.windows.maxTask,
    aggregatorReplaceMs: config.windows.aggregatorReplace,
    ...(config.windows.grace !== undefined && { graceMs: config.windows.grace }),
  },
  settlement: {
    maxTasks: config.settlement.maxTasks,
    maxDelayMs: config.settlement.maxDelay,
    maxEscrowAgeMs: config.settlement.maxEscrowAge,
  },
  epoch: { lengthMs: config.epoch.length, ...(config.epoch.maxTasks && { maxTasks: config.epoch.maxTasks }) },
  ...(config.parse && { parse: config.parse }),
  ...(config.economy && { economy: economyOf(config.economy) }),
  enclave: enclavePolicyOf(config.enclave, enclaveInputs),
});

const chainTermsOf = (chain: NonNullable<GenesisConfig['chain']>, publisher: PublicFile): Genesis['chain'] => ({
  chainId: chain.chainId,
  contract: publisher.address,
  treasuryReserve: chain.treasuryReserve,
  ...(chain.holders.length > 0 && { holders: chain.holders }),
  escrowDelaySeconds: wholeSeconds(chain.escrowDelay),
  escrowWindowSeconds: wholeSeconds(chain.escrowWindow),
});

/** Refuses to found a group whose people's loss has no yearly limit. An existing group keeps its genesis. */
export const requireYearlyLimit = ({ policy }: Genesis): void => {
  const problem = noYearlyLimitWarning(policy);
  if (problem) throw invalidGenesis(problem);
};

export const readGenesisConfig = async (file: string): Promise<GenesisConfig> =>
  parseYamlWithSchema(GenesisConfig, await readText(file, 'YAML'), file, CODE);

/**
 * Builds the genesis. `measurements` and `more` are allowed in addition to the config's own values.
 * Throws a ScsError that names the problem and its location.
 */
export const buildGenesis = async (
  config: GenesisConfig,
  file: string,
  measurements: readonly string[],
  more: AllowedBuilds,
  now: Date,
): Promise<Genesis> => {
  const resolvePath = (path: string): string => resolve(dirname(file), path);
  const { masters, recovery, publisher, actors } = await readIdentities(config, resolvePath);
  const enclave = await readTrustedRoots(config, resolvePath);

  const enclaveInputs = await readEnclaveInputs(config, enclave, { ...more, measurements }, resolvePath);
  const policy = policyOf(config.policy, enclaveInputs);
  checkSources(policy, more, enclave);
  const aboveCeiling = ceilingProblem(policy);
  if (aboveCeiling) throw invalidGenesis(`policy.${aboveCeiling}.`);

  const tables = await readText(resolvePath(config.catalogue), 'YAML');
  const genesis = {
    protocolVersion: config.protocolVersion,
    name: config.name,
    ...(config.profile && { profile: config.profile }),
    time: config.time ? Date.parse(config.time) : Math.floor(now.getTime() / 1000) * 1000,
    masters: masters.map((m) => ({
      publicKey: m.publicKey,
      tlsAuthority: m.tlsAuthority,
      rewardAddress: m.gasAddress,
    })),
    ...(config.homes && { homes: config.homes }),
    recoveryKeys: recovery.map((r) => r.publicKey),
    policy: withSources(policy, more),
    actors,
    catalogue: readCatalogue(tables, config.catalogue, CODE),
    ...(config.chain && publisher && { chain: chainTermsOf(config.chain, publisher) }),
    enclave,
  };
  return parseWithSchema(Genesis, genesis, 'the genesis', CODE);
};
