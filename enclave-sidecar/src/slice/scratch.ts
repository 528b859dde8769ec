/**
 * Plaintext records are stored only in memory-backed scratch, and only while the slice needs them
 * (rule A2).
 */
import { mkdir, mkdtemp, rm, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { EnclaveFault } from '../fault.ts';

/** The magic numbers of these file systems in statfs(2). */
const TMPFS = 0x0102_1994;
const RAMFS = 0x8584_58f6;

const isMemoryBacked = async (folder: string): Promise<boolean> => {
  const { type } = await statfs(folder);
  return type === TMPFS || type === RAMFS;
};
/** Throws ScratchNotMemory unless the folder is in memory. Records must never reach a disk. */
export const requireMemory = async (folder: string): Promise<void> => {
  if (!(await isMemoryBacked(folder)))
    throw new EnclaveFault(
      'ScratchNotMemory',
      'The scratch volume is not memory-backed. Mount an emptyDir with medium Memory.',
    );
};

/** Turns the error of a full volume into one that says what to change. */
export const orScratchFull = <T>(writing: Promise<T>): Promise<T> =>
  writing.catch((error: unknown) => {
    if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error;
    throw new EnclaveFault(
      'ScratchFull',
      "The slice's scratch volume does not hold two ranges of the Vault. Raise the chart's slices.scratch.",
    );
  });

export interface ScratchFolder extends AsyncDisposable {
  readonly path: string;
}
const removable = (path: string): ScratchFolder => ({
  path,
  [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }),
});

/** Creates the folder for all records of a slice, without what an earlier sidecar left there. */
export const recordsFolder = async (scratch: string): Promise<ScratchFolder> => {
  const folder = removable(join(scratch, 'records'));
  await folder[Symbol.asyncDispose]();
  await mkdir(folder.path, { mode: 0o700 });
  return folder;
};
export const subfolder = async (parent: ScratchFolder): Promise<ScratchFolder> =>
  removable(await mkdtemp(join(parent.path, 'range-')));
