/**
 * Builds a genesis from its config file and the public key files that the config names (rule G7).
 */
import { dirname, resolve } from 'node:path';
import { INTRODUCED_IN, versionHas } from '@scs/protocol/core';
import {
  BESIDE_YEARLY_LIMIT_PROBLEM,
  ceilingProblem,
  periodLimits,
  Genesis,
  withSources,
  type Policy,
} from '@scs/protocol/governance';
import {
  kindWithArticle,
  parseWithSchema,
  parseYamlWithSchema,
  readPublicFile,
  readText,
  type PublicFile,
} from '@scs/client/core';
import { readCatalogue } from './catalogue-file.ts';
import { adapterForVersion } from './older-tables.ts';
import { DEFAULT_ECONOMY } from '@scs/protocol/economy';
import { DEFAULT_AMD_PROCESSORS } from '../hardware/amd-processors.ts';
import { readAmdRevocations } from '../hardware/amd-revocations.ts';
import { hostDataOf } from '../hardware/initdata.ts';
import type { AllowedBuilds } from '../source/allowed.ts';
import {
  checkAuthority,
  invalidGenesis,
  isIntelRoot,
  MILAN_IS_BROKEN,
  trustsMilan,
  vendorRoot,
} from './certificates.ts';
import { GenesisConfig } from './config.ts';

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

/** Merges the launch measurements of the file and of the command line. Throws ScsError. */
const measurementsOf = (config: GenesisConfig['policy'], more: readonly string[]): string[] => {
  const merged = [...config.enclave.measurements, ...more].map((measurement) => measurement.toLowerCase());
  if (merged.length === 0)
    throw invalidGenesis(
      'policy.enclave.measurements is empty: give --measurement HEX, once for each sidecar image that is allowed.',
    );
  const invalidIndex = merged.findIndex((measurement) => !/^[0-9a-f]{96}$/.test(measurement));
  if (invalidIndex >= 0)
    throw invalidGenesis(
      `policy.enclave.measurements[${invalidIndex}] is no launch measurement, which has 96 hex digits: ${merged[invalidIndex]}.`,
    );
  return [...new Set(merged)];
};

type AmdFirmware = Pick<Policy['enclave'], 'minimumTcb' | 'amdProcessors'>;

/**
 * Returns the policy's limits on AMD firmware. Firmware with a known vulnerability still attests
 * successfully, so the policy must exclude it.
 */
const amdFirmwareOf = ({ protocolVersion, policy }: GenesisConfig, enclave: Genesis['enclave']): AmdFirmware => {
  const trustsAmd = enclave.kind === 'hardware' && !enclave.roots.every(isIntelRoot);
  const byDefault = trustsAmd && versionHas(protocolVersion, 'amdProcessors') ? DEFAULT_AMD_PROCESSORS : [];
  const { minimumTcb, amdProcessors = byDefault } = policy.enclave;
  if (amdProcessors.length > 0) return { minimumTcb, amdProcessors };
  if (trustsAmd && minimumTcb === 0n)
    throw invalidGenesis(
      'policy.enclave.minimumTcb is missing: with hardware enclaves, give the lowest version of the processors\' firmware (TCB) that you trust, as "0x...".',
    );
  return { minimumTcb };
};

/** Refuses enclave settings that the protocol version lacks: it would reject such enclaves. */
const checkVersion = ({ protocolVersion, policy, enterprises }: GenesisConfig): void => {
  const { tdx, minimumTurinTcb, azure, amdRevocationLists } = policy.enclave;
  if (!versionHas(protocolVersion, 'azureAndRevocations') && (azure || amdRevocationLists.length > 0))
    throw invalidGenesis(`azure and amdRevocationLists need protocolVersion: ${INTRODUCED_IN.azureAndRevocations}.`);
  if (
    !versionHas(protocolVersion, 'moreHardware') &&
    (tdx || minimumTurinTcb !== undefined || enterprises.some(({ clouds }) => clouds))
  )
    throw invalidGenesis(`tdx, minimumTurinTcb and clouds need protocolVersion: ${INTRODUCED_IN.moreHardware}.`);
};

/**
 * The protocol version from which Milan needs `allowMilan`. The file of a group that began with an
 * earlier version must still give its genesis.
 */
const MILAN_ON_REQUEST_FROM = 6;
const checkMilan = ({ protocolVersion, enclave: configured }: GenesisConfig, enclave: Genesis['enclave']): void => {
  if (
    configured.kind === 'hardware' &&
    !configured.allowMilan &&
    protocolVersion >= MILAN_ON_REQUEST_FROM &&
    trustsMilan(enclave)
  )
    throw invalidGenesis(`${MILAN_IS_BROKEN} Leave it out, or accept that with enclave.allowMilan: true.`);
};

/** Checks that source commits name allowed builds, and that --allow fits the kind of enclave. */
const checkSources = (
  { enclave: { measurements, hostData, sources = {} } }: Policy,
  more: AllowedBuilds,
  { kind }: Genesis['enclave'],
): void => {
  const stray = Object.keys(sources).find((value) => !measurements.includes(value) && !hostData?.includes(value));
  if (stray)
    throw invalidGenesis(`policy.enclave.sources names a commit for ${stray}, which the policy does not allow.`);
  if (kind === 'simulated' && more.allowHostData)
    throw invalidGenesis(
      '--allow names host data, which simulated enclaves lack. Run kubectl symphony group measure without --policy.',
    );
  if (kind === 'hardware' && more.allow?.some(({ source }) => source))
    throw invalidGenesis(
      'On hardware no measurement comes from the images. Run kubectl symphony group measure with --policy or --initdata.',
    );
};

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

const policyOf = (
  config: GenesisConfig['policy'],
  measurements: readonly string[],
  amdFirmware: AmdFirmware,
  initdataDigests: readonly string[],
  amdRevoked: string[],
): Policy => ({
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
  enclave: {
    measurements: measurementsOf(config, measurements),
    ...(config.enclave.sources && { sources: config.enclave.sources }),
    ...amdFirmware,
    ...(config.enclave.minimumTurinTcb !== undefined && { minimumTurinTcb: config.enclave.minimumTurinTcb }),
    ...(config.enclave.tdx && { tdx: config.enclave.tdx }),
    ...(config.enclave.azure && { azure: config.enclave.azure }),
    ...(amdRevoked.length > 0 && { amdRevoked }),
    ...((config.enclave.hostData || initdataDigests.length > 0) && {
      hostData: [...new Set([...(config.enclave.hostData ?? []), ...initdataDigests])],
    }),
  },
});

/**
 * Reads a public key file. A key of the wrong kind fails here, rather than when the group starts.
 */
const readKeyOfKind = async (path: string, kind: PublicFile['kind'], what: string): Promise<PublicFile> => {
  const publicFile = await readPublicFile(path);
  if (publicFile.kind !== kind)
    throw invalidGenesis(
      `${what} names ${path}, the key of ${kindWithArticle(publicFile.kind)}; it must be that of ${kindWithArticle(kind)}.`,
    );
  if (kind === 'master' || kind === 'enterprise') checkAuthority(publicFile, path);
  return publicFile;
};
const readKeysOfKind = (paths: readonly string[], kind: PublicFile['kind'], what: string): Promise<PublicFile[]> =>
  Promise.all(paths.map((path) => readKeyOfKind(path, kind, what)));

/** A repeated key would count one vote twice, or give one account two allocations. */
const checkNoDuplicates = (values: readonly string[], what: string): void => {
  const duplicate = values.find((value, i) => values.indexOf(value) !== i);
  if (duplicate !== undefined)
    throw invalidGenesis(`${what} is given twice: ${duplicate}. Each identity needs its own.`);
};

const enclaveOf = async (
  { enclave }: GenesisConfig,
  resolvePath: (path: string) => string,
): Promise<Genesis['enclave']> =>
  enclave.kind === 'simulated'
    ? {
        kind: 'simulated',
        root: (await readKeyOfKind(resolvePath(enclave.root), 'simulated-root', 'enclave.root')).publicKey,
      }
    : {
        kind: 'hardware',
        roots: await Promise.all(
          enclave.roots.map(async (path) =>
            vendorRoot(await readText(resolvePath(path), 'a vendor root certificate'), path),
          ),
        ),
      };

const actorOf = ({ address, publicKey, name }: PublicFile, allocation: bigint) => ({
  address,
  publicKey,
  name,
  allocation,
  state: 'active' as const,
});
const actorsOf = async ({ enterprises, submitters }: GenesisConfig, resolvePath: (path: string) => string) => [
  ...(await Promise.all(
    enterprises.map(
      async ({
        keys,
        agent,
        namespace,
        contributesCompute,
        kubernetesUsers,
        allocation,
        chips: listedChips,
        clouds,
      }) => {
        const chips = clouds ? [...(listedChips ?? []), ...clouds] : listedChips;
        const key = await readKeyOfKind(resolvePath(keys), 'enterprise', 'enterprises');
        const enterprise = { namespace, tlsAuthority: key.tlsAuthority, contributesCompute, ...(chips && { chips }) };
        const agentKey =
          agent === undefined
            ? {}
            : { agentKey: (await readKeyOfKind(resolvePath(agent), 'agent', 'enterprises')).publicKey };
        return { ...actorOf(key, allocation), role: 'enterprise' as const, ...agentKey, kubernetesUsers, enterprise };
      },
    ),
  )),
  ...(await Promise.all(
    submitters.map(async ({ keys, kubernetesUsers, allocation, affiliation }) => ({
      ...actorOf(await readKeyOfKind(resolvePath(keys), 'submitter', 'submitters'), allocation),
      role: 'submitter' as const,
      kubernetesUsers,
      ...(affiliation !== undefined && {
        affiliation: (await readKeyOfKind(resolvePath(affiliation), 'enterprise', 'submitters')).address,
      }),
    })),
  )),
];

const chainTermsOf = (chain: NonNullable<GenesisConfig['chain']>, publisher: PublicFile): Genesis['chain'] => ({
  chainId: chain.chainId,
  contract: publisher.address,
  treasuryReserve: chain.treasuryReserve,
  ...(chain.holders.length > 0 && { holders: chain.holders }),
  escrowDelaySeconds: wholeSeconds(chain.escrowDelay),
  escrowWindowSeconds: wholeSeconds(chain.escrowWindow),
});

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
  warn: (line: string) => void,
): Promise<Genesis> => {
  const resolvePath = (path: string) => resolve(dirname(file), path);
  const [masters, recovery, publisher, actors] = await Promise.all([
    readKeysOfKind(config.masters.map(resolvePath), 'master', 'masters'),
    readKeysOfKind(config.recoveryKeys.map(resolvePath), 'recovery', 'recoveryKeys'),
    config.chain && readKeyOfKind(resolvePath(config.chain.publisher), 'publisher', 'chain.publisher'),
    actorsOf(config, resolvePath),
  ]);
  checkNoDuplicates(
    [
      ...[...masters, ...recovery, publisher, ...actors].flatMap((k) => k?.publicKey ?? []),
      ...actors.flatMap((actor) => ('agentKey' in actor ? [actor.agentKey] : [])),
    ],
    'A key',
  );
  checkNoDuplicates(
    config.enterprises.map((e) => e.namespace),
    "An enterprise's namespace",
  );
  masters.forEach((master, index) => {
    if (master.name !== `master-${index}`)
      throw invalidGenesis(`masters[${index}] is ${master.name}: list them in the order of their index.`);
  });
  checkVersion(config);
  const enclave = await enclaveOf(config, resolvePath);
  checkMilan(config, enclave);
  const initdataDigests = await Promise.all(config.policy.enclave.initdata.map(resolvePath).map(hostDataOf));
  const policy = policyOf(
    config.policy,
    [...measurements, ...(more.allow ?? []).map(({ measurement }) => measurement)],
    amdFirmwareOf(config, enclave),
    [...initdataDigests, ...(more.allowHostData ?? []).map(({ hostData }) => hostData)],
    await readAmdRevocations(
      config.policy.enclave.amdRevocationLists.map(resolvePath),
      'roots' in enclave ? enclave.roots : [],
    ),
  );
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
    recoveryKeys: recovery.map((r) => r.publicKey),
    policy: withSources(policy, more),
    actors,
    catalogue: readCatalogue(
      tables,
      config.catalogue,
      CODE,
      await adapterForVersion(tables, config.protocolVersion, warn),
    ),
    ...(config.chain && publisher && { chain: chainTermsOf(config.chain, publisher) }),
    enclave,
  };
  return parseWithSchema(Genesis, genesis, 'the genesis', CODE);
};
