/**
 * Replaces the compiler in a release's set-up program. The packages are precompiled for a
 * placeholder address, which this module fills in.
 */
import { basename } from 'node:path';
import type { CompiledPackage } from '../../contracts/toolchain/move.ts';

/** The bytecode is in hex, split wherever the address belongs. */
export type Template = Omit<CompiledPackage, 'modules'> & {
  readonly modules: readonly { name: string; parts: string[] }[];
};
/** The templates by package folder. The bundler defines this constant. */
declare const SCS_CONTRACTS: Readonly<Record<string, Template>>;

export const buildPackage = (
  folder: string,
  options: { namedAddresses: { scs: string } },
): Promise<CompiledPackage> => {
  const template = SCS_CONTRACTS[basename(folder)]!;
  const address = options.namedAddresses.scs.slice('0x'.length);
  const modules = template.modules.map(({ name, parts }) => ({
    name,
    bytecode: Buffer.from(parts.join(address), 'hex'),
  }));
  return Promise.resolve({ ...template, modules });
};
