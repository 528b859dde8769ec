/**
 * Two files are the same import if their decompressed content and the options that affect their
 * meaning are equal.
 */
import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { foldColumnName, ImportError, MAX_FILE_BYTES, partitionsOf, readFileChunks, type FilePlace } from '@scs/ingest';
import { inputsOfComputed, type StagingRules } from '@scs/ingest/staging';
import { errorCode } from '@scs/runtime';
import type { Sql } from '../store/database/database.ts';
import { firstSeen, isAnyErased, type SeenFile } from '../store/subjects/erasures.ts';

interface Content {
  /** The SHA-256 in hex. */
  readonly digest: string;
  /** Throws ImportError FileChanged if the file has changed since hashing began. */
  readonly ensureSame: () => Promise<void>;
}
/** The properties that show an unchanged file. Unlike mtime, ctime cannot be backdated. */
const SAME_FILE = ['dev', 'ino', 'size', 'ctimeNs'] as const;

const hashOf = async (path: FilePlace): Promise<string> => {
  const hash = createHash('sha256');
  for await (const piece of readFileChunks(path, 1024 ** 2)) hash.update(piece);
  return hash.digest('hex');
};

/** Hashes a file's decompressed content. Throws ImportError on a missing or oversized file. */
export const contentOf = async (path: FilePlace): Promise<Content> => {
  // Nobody else writes the Vault's own copies.
  if (typeof path !== 'string') return { digest: await hashOf(path), ensureSame: () => Promise.resolve() };
  const statFile = () =>
    stat(path, { bigint: true }).catch((error: unknown) => {
      if (errorCode(error) !== 'ENOENT') throw error;
      return undefined;
    });
  const before = await statFile();
  if (!before?.isFile()) throw new ImportError('FileMissing', 'there is no such file');
  if (before.size > MAX_FILE_BYTES)
    throw new ImportError('FileTooLarge', `the file has more than ${MAX_FILE_BYTES} bytes; split it`);
  return {
    digest: await hashOf(path),
    ensureSame: async () => {
      const now = await statFile();
      if (SAME_FILE.some((fact) => now?.[fact] !== before[fact]))
        throw new ImportError('FileChanged', 'the file was changed while it was read; import it again');
    },
  };
};

export const digestAs = (content: string, readAs = ''): string =>
  readAs === '' ? content : createHash('sha256').update(`${content} ${readAs}`).digest('hex');
export const wasImported = (sql: Sql, kind: string, seen: SeenFile): Promise<boolean> =>
  sql.hasRows('imports WHERE kind = $kind AND domain = $domain AND digest = $digest', { kind, ...seen });

const MAX_PARTITIONS = 6;
/**
 * Returns the file's identity, with the partitions that count for it. Identical files under
 * `day=1/` and `day=2/` are different records if the day is read. A file that was imported with
 * other partition columns, or none, keeps its earlier digest.
 */
export const digestWithPartitions = async (
  sql: Sql,
  { domain, digest }: SeenFile,
  name: string,
  { expected, computed }: StagingRules,
): Promise<SeenFile> => {
  const partitions = partitionsOf(name).slice(-MAX_PARTITIONS);
  const under = (subset: typeof partitions): SeenFile => ({
    domain,
    digest: digestAs(digest, subset.map((pair) => pair.join('=')).join('/')),
  });
  if (partitions.length === 0) return under([]);
  const erased = await isAnyErased(sql);
  // Try each subset of the partitions. Bit i of `choice` selects partition i.
  for (let choice = 0; choice < 2 ** partitions.length; choice++) {
    const seen = under(partitions.filter((_, i) => (choice >> i) & 1));
    // After a restore, only the journal knows the file, which must not bring back erased records
    // (C4).
    if ((await wasImported(sql, 'records', seen)) || (erased && (await firstSeen(sql, seen)) !== undefined))
      return seen;
  }
  const read = [...expected.map(({ from }) => from), ...(await inputsOfComputed(sql, computed))].map(foldColumnName);
  return under(partitions.filter(([column]) => read.includes(foldColumnName(column))));
};
