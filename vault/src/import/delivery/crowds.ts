/** Compares the stored people with two limits: the record cap of one person (B4), and the Vault's size band (K1). */
import { crowdNotes, importNote, MIN_PLACEHOLDER_ROWS, normalizeName, type ImportNote } from '@scs/ingest';
import { columnOf, COMPARED_NAMES, mayHaveCrowd } from '@scs/ingest/staging';
import { RECORD_CAP } from '@scs/protocol/plan';
import { allRecordsSql, mostPeopleIn } from '../../store/band-room.ts';
import { recordsTable } from '../../store/database/schema.ts';
import type { SizeBand } from '../../store/store-options.ts';
import type { RecordStep } from './incoming.ts';

/** The owner is warned from this share of the band on, or if so many more files like this one would outgrow it. */
const WARNED_SHARE = 0.75;
const WARNED_FILES = 8;

/** Judges the names with the most rows in this import. The cap also counts their earlier records. */
export const storedCrowdNotes = async ({ sql, domain, id, staged }: RecordStep): Promise<ImportNote[]> => {
  if (!mayHaveCrowd(staged)) return [];
  const records = recordsTable(domain);
  const counted = await sql.rows(
    `SELECT subject AS id, count(*) AS rows FROM ${records} WHERE "import/id" = ${id} GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${COMPARED_NAMES}`,
  );
  if (Number(counted[0]?.['rows'] ?? 0) < MIN_PLACEHOLDER_ROWS) return [];
  const ids = counted.map((row) => String(row['id'])).join();
  const names = await sql.rows(`SELECT id, min(written) AS name FROM people WHERE id IN (${ids}) GROUP BY id`);
  const capped = await sql.texts(
    `SELECT subject FROM ${records} WHERE subject IN (${ids}) GROUP BY 1 HAVING count(*) > ${RECORD_CAP}`,
  );
  const heaviest = counted.map((row) => ({
    name: normalizeName(String(names.find((one) => one['id'] === row['id'])?.['name'])),
    rows: Number(row['rows']),
    isCapped: capped.includes(String(row['id'])),
  }));
  const overCap = heaviest.filter(({ isCapped }) => isCapped);
  return crowdNotes(columnOf(staged, 'subject'), heaviest, Number(staged.rows), overCap);
};

/** People who have only a consent are in no answer, so they don't count. */
const peopleWithRecords = async ({ sql, id }: RecordStep): Promise<{ all: number; before: number }> => {
  const [row] = await sql.rows(
    `SELECT count(*) AS people, count(*) FILTER (was_held) AS before FROM (
       SELECT bool_or("import/id" IS DISTINCT FROM ${id}) AS was_held FROM ${await allRecordsSql(sql)} WHERE subject > 0 GROUP BY subject)`,
  );
  return { all: Number(row!['people']), before: Number(row!['before']) };
};

/** Beyond its band, a Vault's joins fail after they are paid for, and its timing can show its size. */
export const sizeBandNotes = async (step: RecordStep, sizeBand: SizeBand | undefined): Promise<ImportNote[]> => {
  if (!sizeBand) return [];
  const { band, sizes } = sizeBand;
  const most = mostPeopleIn(sizeBand);
  // Counting the names is cheap, and spares a small Vault the pass over its records.
  if (2 * Number(await step.sql.countRows('subjects')) <= most) return [];
  const { all, before } = await peopleWithRecords(step);
  const holds = `size band ${band} holds ${most.toLocaleString('en')} people`;
  const next = sizes.findIndex((size) => size > Math.max(all - 1, most));
  const remedy =
    next < 0 ? 'the group has no band for more, so move some people to another Vault' : `set spec.sizeBand: ${next}`;
  if (all > most) {
    const note = importNote(next < 0 ? 'beyond-largest-band' : 'beyond-size-band');
    return [note`${holds}, and the Vault would have ${{ text: String(all), logged: 'more' }}; ${remedy}`];
  }
  const isGrowingFast = before > 0 && 2 * all > most && all + WARNED_FILES * (all - before) > most;
  if (all < WARNED_SHARE * most && !isGrowingFast) return [];
  const note = importNote('size-band-nearly-full');
  return [
    note`${holds}, and the Vault has ${{ text: String(all), logged: 'over half as many' }}; a file beyond that is refused, so before then ${remedy}`,
  ];
};
