/** Gets the contracts' code for one publisher out of a release's kit. */
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { PLACEHOLDER_ADDRESS, type PackageName } from '@scs/contracts/packages.ts';
import { chainOf, type Genesis } from '@scs/protocol/governance';
import type { Ledger } from '@scs/client/cluster';
import { DEVNET_GIT_HASH } from '@scs/proto/aptos';
import { parseYamlWithSchema, readText, ScsError } from '@scs/client/core';
import type { Invocation } from '../shell/command.ts';
import { runProgram } from '../shell/programs.ts';
import { CHAIN_IDS } from '../genesis/chain-ids.ts';
import { SEATS } from './group-file.ts';

/**
 * Each master's first gas money, in APT, the coin of the Aptos chain. It pays for the largest
 * settlement batch, and is well above the level of the alert GasLow.
 */
export const APT_PER_MASTER = 5;
/** The masters' gas, and 1 APT for publishing, which takes less than that. */
export const FUNDS_TO_PUBLISH = `${SEATS.length * APT_PER_MASTER + 1} APT`;

/** `aptos move build-publish-payload` writes this, and the kit has the same for the devnet. */
const Payload = z
  .object({ args: z.tuple([z.object({ value: z.string() }), z.object({ value: z.array(z.string()) })]) })
  .transform(({ args: [metadata, modules] }) => ({ metadataBytes: metadata.value, moduleBytecode: modules.value }));

/**
 * The pinned Aptos CLI and framework commit, which is `mainnet` of 2026-08-13. A branch would move
 * on and break older CLIs.
 */
export const APTOS = { cli: '9.6.0', framework: '05d9f57ad0db10bd67f3d43b8d035b6ef3324494' };

const codeIn = (payload: string, name: PackageName) =>
  parseYamlWithSchema(Payload, payload, `The package ${name}`, 'ContractInvalid');

/**
 * Builds a Move package in a temporary copy of `sources`. The callback `aptos` runs the Aptos CLI.
 * The kit's precompiled code would not do, because Aptos takes only its own compiler's metadata.
 */
export const buildForAptos = async (
  aptos: (args: readonly string[]) => Promise<string>,
  sources: string,
  name: PackageName,
  contract: string,
) => {
  const framework = `{ git = "https://github.com/aptos-labs/aptos-framework.git", subdir = "aptos-framework", rev = "${APTOS.framework}" }`;
  const copy = await mkdtemp(join(tmpdir(), 'scs-contracts-'));
  try {
    for (const folder of ['scs', 'order']) {
      const manifest = await readText(join(sources, folder, 'Move.toml'), 'a Move package');
      await cp(join(sources, folder), join(copy, folder), { recursive: true });
      await writeFile(join(copy, folder, 'Move.toml'), manifest.replace(/(?<=^AptosFramework = ).*/m, framework));
    }
    await aptos([
      'move',
      'build-publish-payload',
      `--package-dir=${join(copy, name)}`,
      `--named-addresses=scs=${contract},scs_order=${contract}`,
      '--included-artifacts=none',
      `--json-output-file=${join(copy, 'payload.json')}`,
    ]);
    return codeIn(await readText(join(copy, 'payload.json'), 'what the Aptos CLI built'), name);
  } finally {
    await rm(copy, { recursive: true });
  }
};

/** Aptos' own localnet has the same chain ID as the devnet. */
export const isOnDevnet = async ({ aptos }: Ledger, genesis: Genesis): Promise<boolean> =>
  chainOf(genesis).chainId === CHAIN_IDS.devnet && (await aptos.getLedgerInfo()).git_hash === DEVNET_GIT_HASH;

/**
 * Returns a package's code for the genesis' address: precompiled for the devnet, and otherwise
 * built here. Throws ScsError.
 */
export const packageCode = async (
  invocation: Invocation<'release'>,
  name: PackageName,
  genesis: Genesis,
  isDevnet: boolean,
) => {
  const sources = join(invocation.required('release'), 'kit', 'contracts');
  const compiled = await readText(join(sources, `${name}.devnet.json`), 'a package').catch(() => {
    throw new ScsError(
      'FileMissing',
      `${sources} lacks the contracts. Unpack the release's kit, or give --release FOLDER.`,
    );
  });
  const { contract } = chainOf(genesis);
  if (isDevnet) return codeIn(compiled.replaceAll(PLACEHOLDER_ADDRESS.slice(2), contract.slice(2)), name);
  const aptos = (args: readonly string[]): Promise<string> => runProgram(invocation, 'aptos', args);
  const version = (await aptos(['--version'])).trim();
  invocation.err(`Building the package ${name} with ${version} ...`);
  if (version !== `aptos ${APTOS.cli}`)
    invocation.err(
      `Warning: this release names the Aptos CLI ${APTOS.cli}. Another may fail, or build other bytecode.`,
    );
  return buildForAptos(aptos, sources, name, contract);
};
