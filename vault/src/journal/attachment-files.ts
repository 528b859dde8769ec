/**
 * An attachment is a sealed file beside the journal's copy (rules B8, C4). It holds personal data
 * that must survive the Vault's volume. Unlike an entry of the chain, it can be deleted.
 */
import { mkdir, readdir, readFile, rm, statfs } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorCode } from '@scs/runtime';
import { CloudError, type Bucket } from '@scs/runtime/cloud';
import { flushFolder, writeDurably } from '../durable-file.ts';
import { JournalError, type AttachmentFiles } from './copy.ts';

const FOLDER = 'attachments';
/** A bucket's policy may let the Vault write only under `journal/`. */
const PREFIX = `journal/${FOLDER}/`;
const MAX_BYTES = 16 * 1024 ** 2;
/** A full volume would stop revocations, so attachments leave this much of it to the journal. */
const RESERVE = { share: 1 / 8, bytes: 256 * 1024 ** 2, files: 1000 };

const isId = (name: string): boolean => /^\d{1,19}$/.test(name);
const unlessMissing = (error: unknown): undefined => {
  if (!['ENOENT', 'CloudMissing'].includes(errorCode(error))) throw error;
};
const withJournalErrors = <T>(work: () => Promise<T>): Promise<T> =>
  work().catch((error: unknown) => {
    const why = error instanceof CloudError ? error.message : errorCode(error);
    throw new JournalError(
      'JournalUnavailable',
      `the journal's attachments can't be read, written or deleted: ${why}`,
      error,
    );
  });

export const folderAttachments = (copyFolder: string): AttachmentFiles => {
  const folder = join(copyFolder, FOLDER);
  return {
    put: (id, sealed) =>
      withJournalErrors(async () => {
        const isNew = await mkdir(folder, { recursive: true, mode: 0o700 });
        if (isNew) await flushFolder(dirname(folder));
        await writeDurably(join(folder, id), sealed);
      }),
    get: (id) => withJournalErrors(() => readFile(join(folder, id)).catch(unlessMissing)),
    remove: (id) => withJournalErrors(() => rm(join(folder, id), { force: true })),
    list: () => withJournalErrors(async () => ((await readdir(folder).catch(unlessMissing)) ?? []).filter(isId)),
    hasRoom: () =>
      withJournalErrors(async () => {
        const { bavail, blocks, bsize, ffree, files } = await statfs(copyFolder);
        // Some file systems have no fixed number of inodes, and report zero.
        const hasInodes = files === 0 || ffree > RESERVE.files;
        return hasInodes && bavail > Math.min(blocks * RESERVE.share, RESERVE.bytes / bsize);
      }),
  };
};

export const bucketAttachments = (bucket: Bucket): AttachmentFiles => ({
  put: (id, sealed) => withJournalErrors(() => bucket.put(PREFIX + id, [sealed])),
  get: (id) => withJournalErrors(() => bucket.get(PREFIX + id, MAX_BYTES).catch(unlessMissing)),
  remove: (id) => withJournalErrors(() => bucket.remove(PREFIX + id).catch(unlessMissing)),
  list: () =>
    withJournalErrors(async () => {
      const names = await Array.fromAsync(bucket.list(PREFIX), ({ name }) => name.slice(PREFIX.length));
      return names.filter(isId);
    }),
  hasRoom: () => Promise.resolve(true),
});
