/** Makes a catalogue from the files themselves, in which every join is approved. */
import { tryChanges, type Catalogue } from '@scs/protocol/catalogue';
import { ScsError } from '@scs/client/errors';
import { inferTables } from '../infer/index.ts';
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
  options: Parameters<typeof inferTables>[2],
): Promise<InferredFiles> => {
  const given = [...tables].map(([name, files]) => ({ name, files }));
  const inferred = await inferTables(scratch.sql, given, options);
  const changes = inferred.map(({ definition }) => ({ kind: 'setTable', table: definition }) as const);
  const { catalogue, faults } = tryChanges(EMPTY, changes);
  if (faults[0])
    throw new ScsError(
      'CatalogueInvalid',
      `These files make no tables: ${faults[0].message}. Describe them with --table.`,
    );
  return {
    catalogue,
    files: inferred.flatMap(({ definition, mappings, isWhole }, t) =>
      mappings.map((mapping, f) => ({ file: given[t]!.files[f]!, domain: definition.name, mapping, isNoted: isWhole })),
    ),
    notes: inferred.flatMap(({ notes }) => notes),
  };
};
