/** A receipt's picture can expire. Its fields, records and reward stay. */
import { discardFiles } from '../personal-files.ts';
import type { VaultStore } from '../vault-store.ts';

/** The batch is small because other writers wait for its transaction. */
const PICTURES_PER_STEP = 500;

/** Deletes the pictures that were stored up to this Unix time in milliseconds, with their keys. */
export const expirePictures = async (store: VaultStore, until: number): Promise<void> => {
  const due = `SELECT id FROM documents SEMI JOIN receipts USING (id)
    WHERE time <= $until::BIGINT AND gone IS DISTINCT FROM 'expired' LIMIT ${PICTURES_PER_STEP}`;
  for (;;) {
    const ids = await store.database.readOne((sql) => sql.texts(due, { until }), 'pictures');
    if (ids.length === 0) return;
    const listed = `id IN (${ids.join()})`;
    await store.write('document', async (sql) => {
      await discardFiles(sql, 'document', `documents WHERE ${listed}`);
      await sql.run(`UPDATE documents SET gone = 'expired', key = '' WHERE ${listed}`);
    });
    await store.deleteDiscardedFiles();
  }
};
