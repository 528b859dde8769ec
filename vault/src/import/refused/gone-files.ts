/**
 * Stores of format 10 and earlier have no ends of consents, so their sources are read again (rule C4). A file that is gone
 * by then is named. If it had ends, its people would count for ever, so it stays due like a refused delivery.
 */
import { kindOfSource } from '@scs/protocol/resources';
import { LOGGED } from '@scs/ingest';
import { isDue, refusedDeliveries, saveRefusedDelivery } from '../../store/imports/refused-deliveries.ts';
import { sourceNameOf, type Progress } from '../delivery/delivery.ts';
import type { Reading } from '../readers/reader.ts';
import { idOf, type ConsentRead } from './debts.ts';

/** Runs after a read of the source has succeeded. A file that comes back ends its debt. */
export const noteGoneFiles = async (
  { store, source, scope }: Reading,
  read: ConsentRead,
  say: Progress,
): Promise<void> => {
  const name = sourceNameOf(source);
  const ofSource = 'files_to_reread WHERE source = $name';
  if (!(await store.database.read((sql) => sql.hasRows(ofSource, { name })))) return;
  const isComplete = source.whole === true || kindOfSource(source)?.isTable === true;
  const notes = await store.write('import refused', async (sql) => {
    const files = await sql.rows(
      `SELECT file, has_ends, EXISTS (FROM source_objects WHERE starts_with(place, $scope) AND ends_with(place, file)) AS is_read
         FROM ${ofSource} ORDER BY file`,
      { name, scope },
    );
    const debts = await refusedDeliveries(sql);
    const owed: string[] = [];
    const lines: string[] = [];
    for (const row of files) {
      const file = String(row['file']);
      const id = idOf(store, name, file, 'gone');
      const debt = debts.find((known) => known.id === id);
      if (isComplete || row['is_read'] === true) {
        if (debt && isDue(debt)) await saveRefusedDelivery(sql, { ...debt, state: 'corrected' });
      } else if (debt) {
        if (isDue(debt)) owed.push(file);
      } else if (row['has_ends'] === true) {
        const gone = { id, source: read.source, file: `${file}, which is gone`, time: BigInt(read.dueAt), digests: '' };
        await saveRefusedDelivery(sql, { ...gone, state: 'due' });
        owed.push(file);
        lines.push(`${file}: note: it is gone, and had ends of consents that were not stored; put it back`);
      } else lines.push(`${file}: note: it is gone, and was not read again; its decisions stay as they are`);
    }
    const values = { name, owed: JSON.stringify(owed) };
    await sql.deleteRows(`${ofSource} AND NOT list_contains(from_json($owed, '["VARCHAR"]'), file)`, values);
    return lines;
  });
  for (const note of notes) say(note, LOGGED);
};
