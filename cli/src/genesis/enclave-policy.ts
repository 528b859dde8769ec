/**
 * Builds the parts of a genesis that say which enclaves the group trusts (rule G7): the roots of
 * their attestations in `enclave`, and the allowed builds and firmware in `policy.enclave`.
 *
 * An enclave attests a measurement, which is a digest of the software that it started with. On
 * hardware it also attests host data: the digest of an initdata file, which pins its images. Milan
 * and Turin are generations of AMD's processors, and TDX is Intel's kind of enclave.
 */
import type { Genesis, Policy } from '@scs/protocol/governance';
import { readText } from '@scs/client/core';
import { DEFAULT_AMD_PROCESSORS } from '../hardware/amd-processors.ts';
import { readAmdRevocations } from '../hardware/amd-revocations.ts';
import { hostDataOf } from '../hardware/initdata.ts';
import type { AllowedBuilds } from '../source/allowed.ts';
import { invalidGenesis, isIntelRoot, MILAN_IS_BROKEN, trustsMilan, vendorRoot } from './certificates.ts';
import type { GenesisConfig } from './config.ts';
import { readKeyOfKind, type ResolvePath } from './identities.ts';

type EnclaveConfig = GenesisConfig['policy']['enclave'];

const checkMilan = ({ enclave: configured }: GenesisConfig, enclave: Genesis['enclave']): void => {
  if (configured.kind === 'hardware' && !configured.allowMilan && trustsMilan(enclave))
    throw invalidGenesis(`${MILAN_IS_BROKEN} Leave it out, or accept that with enclave.allowMilan: true.`);
};

const readRoots = async ({ enclave }: GenesisConfig, resolvePath: ResolvePath): Promise<Genesis['enclave']> => {
  if (enclave.kind === 'simulated') {
    const { publicKey } = await readKeyOfKind(resolvePath(enclave.root), 'simulated-root', 'enclave.root');
    return { kind: 'simulated', root: publicKey };
  }
  const readRoot = async (path: string): Promise<string> =>
    vendorRoot(await readText(resolvePath(path), 'a vendor root certificate'), path);
  return { kind: 'hardware', roots: await Promise.all(enclave.roots.map(readRoot)) };
};

/** Returns the genesis' field `enclave`. Throws ScsError. */
export const readTrustedRoots = async (
  config: GenesisConfig,
  resolvePath: ResolvePath,
): Promise<Genesis['enclave']> => {
  const enclave = await readRoots(config, resolvePath);
  checkMilan(config, enclave);
  return enclave;
};

type AmdFirmware = Pick<Policy['enclave'], 'minimumTcb' | 'amdProcessors'>;

/**
 * Returns the policy's limits on AMD firmware. Firmware with a known vulnerability still attests
 * successfully, so the policy must exclude it.
 */
const amdFirmwareOf = ({ policy }: GenesisConfig, enclave: Genesis['enclave']): AmdFirmware => {
  const trustsAmd = enclave.kind === 'hardware' && !enclave.roots.every(isIntelRoot);
  const byDefault = trustsAmd ? DEFAULT_AMD_PROCESSORS : [];
  const { minimumTcb, amdProcessors = byDefault } = policy.enclave;
  if (amdProcessors.length > 0) return { minimumTcb, amdProcessors };
  if (trustsAmd && minimumTcb === 0n)
    throw invalidGenesis(
      'policy.enclave.minimumTcb is missing: with hardware enclaves, give the lowest version of the processors\' firmware (TCB) that you trust, as "0x...".',
    );
  return { minimumTcb };
};

/** The values of `policy.enclave` that come from the command line, other files or defaults. */
export interface EnclaveInputs {
  readonly measurements: readonly string[];
  readonly amdFirmware: AmdFirmware;
  readonly hostData: readonly string[];
  readonly amdRevoked: string[];
}

export const readEnclaveInputs = async (
  config: GenesisConfig,
  enclave: Genesis['enclave'],
  commandLine: AllowedBuilds & { readonly measurements: readonly string[] },
  resolvePath: ResolvePath,
): Promise<EnclaveInputs> => {
  const { measurements, allow = [], allowHostData = [] } = commandLine;
  const { initdata, amdRevocationLists } = config.policy.enclave;
  const initdataDigests = await Promise.all(initdata.map(resolvePath).map(hostDataOf));
  const vendorRoots = 'roots' in enclave ? enclave.roots : [];
  return {
    measurements: [...measurements, ...allow.map(({ measurement }) => measurement)],
    amdFirmware: amdFirmwareOf(config, enclave),
    hostData: [...initdataDigests, ...allowHostData.map(({ hostData }) => hostData)],
    amdRevoked: await readAmdRevocations(amdRevocationLists.map(resolvePath), vendorRoots),
  };
};

/** Merges the launch measurements of the file and of the command line. Throws ScsError. */
const measurementsOf = (config: EnclaveConfig, more: readonly string[]): string[] => {
  const merged = [...config.measurements, ...more].map((measurement) => measurement.toLowerCase());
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

/** Returns `policy.enclave`, without the settings that nobody gave. Throws ScsError. */
export const enclavePolicyOf = (config: EnclaveConfig, inputs: EnclaveInputs): Policy['enclave'] => {
  const { sources, minimumTurinTcb, tdx, azure } = config;
  const { amdFirmware, amdRevoked } = inputs;
  const hasHostData = config.hostData !== undefined || inputs.hostData.length > 0;
  const hostData = new Set([...(config.hostData ?? []), ...inputs.hostData]);
  return {
    measurements: measurementsOf(config, inputs.measurements),
    ...(sources && { sources }),
    ...amdFirmware,
    ...(minimumTurinTcb !== undefined && { minimumTurinTcb }),
    ...(tdx && { tdx }),
    ...(azure && { azure }),
    ...(amdRevoked.length > 0 && { amdRevoked }),
    ...(hasHostData && { hostData: [...hostData] }),
  };
};

/** Checks that source commits name allowed builds, and that --allow fits the kind of enclave. */
export const checkSources = (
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
