/**
 * Finds cycles among the folders of a package's `src`. dependency-cruiser's rule for folders can't
 * leave out the tests, which may import any folder.
 */
import { dirname, join } from 'node:path';

const RELATIVE_IMPORT = /(?:from |import\()'(\.\.\/[^']+)'/g;

/** A file directly in `src` belongs to no folder. */
const folderOf = (file: string): string | undefined => /^(.*?\/src\/[^/]+)\//.exec(file)?.[1];

/** Takes each source's path and text. Returns the imports that lie on a cycle. */
export const importsOnFolderCycles = (sources: ReadonlyMap<string, string>): string[] => {
  const crossings = [...sources].flatMap(([file, text]) =>
    [...text.matchAll(RELATIVE_IMPORT)].flatMap(([, specifier = '']) => {
      const target = join(dirname(file), specifier);
      const from = folderOf(file);
      const to = folderOf(target);
      return from && to && from !== to ? [{ file, target, from, to }] : [];
    }),
  );
  const leaving = Map.groupBy(crossings, ({ from }) => from);
  const reachableFrom = (start: string): ReadonlySet<string> => {
    const reached = new Set([start]);
    for (const folder of reached) for (const { to } of leaving.get(folder) ?? []) reached.add(to);
    return reached;
  };
  return crossings
    .filter(({ from, to }) => reachableFrom(to).has(from))
    .map(({ file, target }) => `${file} imports ${target}`);
};
