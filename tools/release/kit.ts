/**
 * The installation kit: the contracts with their set-up program, the CRDs, examples and documents.
 */
import { join } from 'node:path';
import { PLACEHOLDER_ADDRESS } from '../../contracts/packages.ts';
import { compileForRelease, payloadOf } from '../../contracts/publish.ts';
import type { CompiledPackage } from '../../contracts/toolchain/move.ts';
import { legalFiles, npmComponent } from '../images/components.ts';
import { bundleWithPackages } from '../images/oci/build-image.ts';
import { textEntry } from '../images/oci/tar.ts';
import { folderEntries, repository, version, writeArtefact, type Artefact } from './artefact.ts';
import type { Template } from './compiled-contracts.ts';

/** Splits each module's bytecode where the publisher's address must be filled in. */
const template = (compiled: CompiledPackage): Template => {
  const modules = compiled.modules.map(({ name, bytecode }) => ({
    name,
    parts: Buffer.from(bytecode).toString('hex').split(PLACEHOLDER_ADDRESS.slice(2)),
  }));
  return { ...compiled, modules };
};

export const releaseKit = async (out: string): Promise<Artefact> => {
  const scs = await compileForRelease('scs');
  const order = await compileForRelease('order');
  const templates = { scs: template(scs), order: template(order) };
  const { program, packages } = await bundleWithPackages({
    name: 'set-up',
    entry: 'contracts/set-up.ts',
    // The bundle uses the precompiled templates in place of the Move compiler.
    instead: { 'contracts/toolchain/move.ts': 'tools/release/compiled-contracts.ts' },
    // Node before 22.18 has no import.meta.main, and would do nothing.
    define: { SCS_CONTRACTS: JSON.stringify(templates), 'import.meta.main': 'true' },
  });
  const entries = [
    { path: 'kit/contracts/set-up.mjs', mode: 0o644, bytes: program },
    textEntry('kit/contracts/scs.devnet.json', payloadOf(scs)),
    textEntry('kit/contracts/order.devnet.json', payloadOf(order)),
    ...['contracts/scs', 'contracts/order', 'crds', 'docs', 'examples'].flatMap((folder) =>
      folderEntries(folder, `kit/${folder}`),
    ),
    { path: 'kit/CHANGELOG.md', mode: 0o644, file: join(repository, 'CHANGELOG.md') },
    ...legalFiles('kit/', packages),
  ];
  return writeArtefact(out, `scs-kit-${version}.tar.gz`, entries, packages.map(npmComponent));
};
