import type { VaultStore } from '../store/vault-store.ts';

/** Runs `meanwhile` while the writer pauses for the next import, and lets it commit that import. */
export const duringNextCommit = (
  { database }: VaultStore,
  meanwhile: (commit: () => Promise<void>) => Promise<void>,
): void => {
  const writeAside = database.writeAside.bind(database);
  database.writeAside = (work, committing) => {
    database.writeAside = writeAside;
    return writeAside(work, (commit) => committing(() => meanwhile(commit)));
  };
};
