/** For tests: finds the files from which a thief of the disk could read rows. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** These formats compress their rows, so a search for values alone would miss them. */
const PACKED = ['PAR1', 'PK\x03\x04', '\x1f\x8b\x08\x00'];

const bytesOf = (path: string): Buffer => {
  try {
    return readFileSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return Buffer.alloc(0);
  }
};

/** Searches a folder at each call of `look`, and collects the files that have held the marker or packed rows. */
export const watchForPlainFiles = (folder: string, marker: string) => {
  const plain = new Set<string>();
  const incoming = new Set<string>();
  const look = (): void => {
    for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue;
      const path = join(entry.parentPath, entry.name);
      const bytes = bytesOf(path);
      if (bytes.includes(marker) || PACKED.includes(bytes.toString('latin1', 0, 4))) plain.add(path);
      if (entry.parentPath.endsWith('incoming')) incoming.add(path);
    }
  };
  /** `incoming` shows that a look fell into an import. */
  return { look, plain, incoming };
};
