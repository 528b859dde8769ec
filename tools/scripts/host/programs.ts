import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Programs that the machine has. */

export const canRun = (file: string): boolean => {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false; // missing or not executable
  }
};

/** A tool's path in `folders`, the first that can be executed. */
export const findIn = (folders: readonly string[], name: string): string | undefined =>
  folders.map((folder) => join(folder, name)).find((file) => canRun(file));

/** Folders of the PATH, and those where Debian puts system tools. */
export const pathFolders = (): string[] => [
  ...(process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder.startsWith('/')),
  '/usr/sbin',
  '/sbin',
];
