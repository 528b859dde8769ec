/** Makes a catalogue from the files themselves, in which every join is approved. */
import { tryChanges, type Catalogue } from '@scs/protocol/catalogue';
import { ScsError } from '@scs/client/errors';
import { inferDatabase, type DatabaseOptions } from '../links/index.ts';
import type { MappedFile } from './import-file.ts';
import type { DataFile } from './layout.ts';
import type { Scratch } from './scratch.ts';

export interface InferredFiles {
  readonly catalogue: Catalogue;
  readonly files: readonly MappedFile[];
  readonly notes: readonly string[];
}

const EMPTY: Catalogue = { domains: [], canonicalAttributes: [], queryAttributes: [] };

/** Throws ScsError. */
export const inferredFiles = async (
  scratch: Scratch,
  tables: ReadonlyMap<string, readonly DataFile[]>,
  options: DatabaseOptions,
): Promise<InferredFiles> => {
  const { tables: inferred, notes } = await inferDatabase(scratch, tables, options);
  const changes = inferred.map(({ definition }) => ({ kind: 'setTable', table: definition }) as const);
  const { catalogue, faults } = tryChanges(EMPTY, changes);
  if (faults[0])
    throw new ScsError(
      'CatalogueInvalid',
      `These files make no tables: ${faults[0].message}. Describe them with --table.`,
    );
  return {
    catalogue,
    files: inferred.flatMap(({ definition, mappings, isWhole, files }) =>
      mappings.map((mapping, f) => ({ file: files[f]!, domain: definition.name, mapping, isNoted: isWhole })),
    ),
    notes: [...inferred.flatMap((table) => table.notes), ...notes],
  };
};
