/** Opens files, describes their table, and closes them. */
import { withFormatErrors } from '@scs/vault/staging';
import { fileError, Scratch } from '../files/scratch.ts';
import { openFiles, type ReadOptions } from '../files/settings.ts';
import { inferTables, type InferenceOptions, type InferredTable } from './index.ts';

/** Returns one table, or none without files. Throws ScsError. */
export const inferFromFiles = async (
  name: string,
  paths: readonly string[],
  options: InferenceOptions & ReadOptions & { readonly signal?: AbortSignal } = {},
): Promise<readonly InferredTable[]> => {
  using scratch = await Scratch.open(options.signal);
  const files = await openFiles(scratch, paths, options);
  const [first] = files;
  if (!first) return [];
  const sql = {
    rows: (select: string) =>
      withFormatErrors(first.table, () => scratch.sql.rows(select)).catch((cause: unknown) => {
        throw fileError(cause, paths.join(' or '));
      }),
  };
  return await inferTables(sql, [{ name, files }], options);
};
