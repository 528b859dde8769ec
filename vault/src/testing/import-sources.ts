import type { Source } from '@scs/protocol/resources';
import type { Progress } from '../import/import.ts';
import type { SourceLocations } from '../import/readers/reader.ts';
import { readSource } from '../import/sources.ts';
import { removeFetched } from '../store/database/files.ts';
import type { VaultStore } from '../store/vault-store.ts';

/** Reads each source once, and then throws the error of the first that failed. */
export const importSources = async (
  store: VaultStore,
  sources: readonly Source[],
  places: SourceLocations,
  progress: Progress,
): Promise<void> => {
  const errors: unknown[] = [];
  for (const source of sources)
    await readSource(source, { store, places, progress }).catch((error: unknown) => errors.push(error));
  if (errors.length > 0) throw errors[0];
  await removeFetched(store.folders.incoming);
};
