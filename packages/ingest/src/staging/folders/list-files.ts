/** Lists the files below a folder. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** Links to folders are not followed. Hidden folders are listed but not entered. */
export const listFilesRecursively = async (folder: string, prefix = ''): Promise<readonly string[]> => {
  const found: (readonly string[])[] = [];
  for (const entry of await readdir(join(folder, prefix), { withFileTypes: true })) {
    const name = prefix + entry.name;
    if (!entry.isDirectory()) found.push([name]);
    else
      found.push(/^(\.|lost\+found$)/.test(entry.name) ? [`${name}/`] : await listFilesRecursively(folder, `${name}/`));
  }
  return found.flat();
};
