/** `group check-code` compares the published contracts with the user's own build (rule G7). */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { PACKAGES, type PackageName } from '@scs/contracts/packages.ts';
import { examineContracts, toChainError } from '@scs/client/cluster';
import { ScsError } from '@scs/client/core';
import { unsafeContractsText } from '@scs/proto';
import { readPackageCode } from '@scs/proto/aptos';
import { APTOS, isOnDevnet, packageCode } from '../../founding/contracts.ts';
import { comparisonNow, comparisonText, IF_CODE_DIFFERS, keepComparison } from '../../money/code-comparison.ts';
import { CHAIN_OPTIONS, openChain } from '../../money/money.ts';
import { defineCommand } from '../../shell/command.ts';

/** The names in Move.toml, which the Aptos CLI gives to the folders of a build. */
const MOVE_NAMES: Readonly<Record<PackageName, string>> = { scs: 'Scs', order: 'ScsOrder' };

/** Returns a package's modules in hex. The folder `dependencies` beside them holds other packages'. */
const readBuild = async (root: string, name: PackageName): Promise<string[]> => {
  const folder = join(root, name, 'build', MOVE_NAMES[name], 'bytecode_modules');
  const files = (await readdir(folder).catch(() => [])).filter((file) => file.endsWith('.mv'));
  if (files.length === 0)
    throw new ScsError(
      'FileMissing',
      `${folder} has no modules. Run "aptos move compile" in ${join(root, name)}, or leave out --build.`,
    );
  return Promise.all(files.map(async (file) => `0x${await readFile(join(folder, file), 'hex')}`));
};

/** A module's bytes hold its name and address, so equal bytes are the same module. */
const differenceOf = (name: PackageName, published: ReadonlyMap<string, string>, built: readonly string[]) => {
  const own = new Set(built.map((code) => code.toLowerCase()));
  const differing = [...published].filter(([, code]) => !own.has(code.toLowerCase())).map(([module]) => module);
  if (differing.length === published.size) return `In the package ${name}, every module differs.`;
  if (differing.length > 0) return `In the package ${name}, these modules differ: ${differing.toSorted().join(', ')}.`;
  if (own.size > published.size) return `The package ${name} has ${published.size} modules, and yours has ${own.size}.`;
  return undefined;
};

const { output: _output, ...OPTIONS } = CHAIN_OPTIONS;

export const groupCheckCode = defineCommand({
  usage: 'kubectl symphony group check-code [--release FOLDER | --build FOLDER]',
  about: `Builds the contracts from your own copy of the release, and compares each module with the chain's, byte for byte. It
needs git and the Aptos CLI ${APTOS.cli}, but no key. It ends with 1 if a module differs. On Aptos, a deposit or a
stake needs this comparison once, by the same user on the same machine.`,
  options: {
    release: {
      value: 'FOLDER',
      default: '.',
      help: 'the release that the group published, with its kit unpacked (default: .)',
    },
    build: {
      value: 'FOLDER',
      help: 'build nothing, and take what "aptos move compile" wrote in FOLDER/scs and FOLDER/order',
    },
    ...OPTIONS,
  },
  run: async (invocation) => {
    const { ledger, found } = await openChain(invocation);
    const { genesis } = found;
    await ledger.check();
    // Equal code proves nothing if its publisher can still change it.
    const faults = (await examineContracts(ledger, genesis)).faults.filter((fault) => fault !== 'code');
    if (faults.length > 0) throw new ScsError('ContractsUnsafe', unsafeContractsText(faults));
    const isDevnet = await isOnDevnet(ledger, genesis).catch((cause: unknown) => {
      throw toChainError('the ledger', cause);
    });

    const build = invocation.text('build');
    const differences: string[] = [];
    for (const { name, module } of PACKAGES) {
      const published = await ledger.read("the contracts' code", (at) => readPackageCode(at, module));
      if (!published) {
        invocation.err(
          `Warning: the package ${name} is not beside the contracts, so it was not compared. It holds no money.`,
        );
        continue;
      }
      const built = build
        ? await readBuild(build, name)
        : (await packageCode(invocation, name, genesis, isDevnet)).moduleBytecode;
      const difference = differenceOf(name, published, built);
      if (difference) differences.push(difference);
      else invocation.out(`${name}: ${published.size} of ${published.size} modules are equal.`);
    }

    const comparison = comparisonNow(invocation, differences);
    if (!(await keepComparison(invocation, genesis, comparison)))
      invocation.err(
        'Warning: $HOME is not set, so this comparison is not kept. Set it, and compare again before you pay in.',
      );
    if (differences.length > 0)
      throw new ScsError('OwnBuildDiffers', `${comparisonText(comparison)} ${IF_CODE_DIFFERS}`);
    invocation.out(comparisonText(comparison));
  },
});
