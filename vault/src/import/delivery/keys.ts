/**
 * Handles the rows whose key (`mapping.key`) came before, in the same file or in another. A repeat
 * is dropped. A row with other values is refused, ignored, added or replaces the record, as
 * `mapping.changed` says.
 *
 * The table `incoming` (alias `i`) has the file's rows that are still to be stored, and `r` is a
 * stored record. Both hold a key as three numbers:
 * - "import/key" is the key's hash, and identifies, for example, a receipt;
 * - "import/line" also covers the columns of `mapping.keyWith`, and identifies a line of the
 *   receipt. Without such columns it is NULL;
 * - "import/range" is the key's digits, coarsened, so that a scan can skip unrelated records.
 */
import {
  changedKeyFault,
  ImportError,
  importNote,
  lastRowFault,
  ownerOnly,
  RowError,
  sharedKeyFault,
  type ImportNote,
} from '@scs/ingest';
import { attributesOf, columnOf, findRepeats, type ChangeRule } from '@scs/ingest/staging';
import type { Sql } from '../../store/database/database.ts';
import { keysTable, recordsTable } from '../../store/database/schema.ts';
import { amongSql } from '../../store/database/tables.ts';
import { removeRecords } from '../../store/imports/removed-records.ts';
import { dropFormerRepeats } from '../legacy/former-keys.ts';
import { equalSql, fittedSql, type Changes, type RecordStep } from './incoming.ts';

const changeRuleOf = ({ mapping }: RecordStep): ChangeRule => mapping.changed ?? 'refuse';

/**
 * Throws ImportError if the result depends on the order of the rows. It can, because the last row
 * of a key counts, and a deletion voids those before it.
 */
const assertOrderIrrelevant = async ({ sql, staged, mapping }: RecordStep, rule: ChangeRule): Promise<void> => {
  if (rule !== 'replace' && !mapping.deleted) return;
  // Different values are compared only if they replace each other.
  const values = rule === 'replace' ? `hash(${attributesOf(staged).join(', ')})` : '1';
  const content = `if(deleted, 0, ${values})`;
  if (await sql.hasRows(`(SELECT 1 FROM incoming GROUP BY subject, hash HAVING min(${content}) <> max(${content}))`))
    throw new ImportError(
      'KeyNotUnique',
      `column ${columnOf(staged, 'key')}: a subject has different rows with one key, and a table's rows have no order that says which counts; merge the changes into the table, select only each key's latest row, or name what tells the rows apart in mapping.keyWith`,
    );
};

/** Warns that repeats may be a change log's deletes, which repeat the key and values of a row. */
export const changeLogNote = (key: string): ImportNote =>
  importNote('keys-repeated', {
    column: key,
  })`column ${key}: rows repeat a key; if this is a log of changes, name its deletes in mapping.deleted, or they count as repeats`;
const changeLogNotes = ({ staged, mapping }: RecordStep, duplicates = 0n): ImportNote[] =>
  duplicates > 0n && !mapping.deleted ? [changeLogNote(columnOf(staged, 'key'))] : [];

/** The first 64 bits of a whole key's hash, which are quicker to compare than its text. */
const SHORT_HASH = 'coalesce("import/line", "import/key")';
const mayRepeatKeys = (sql: Sql): Promise<boolean> =>
  sql.hasRows(`(SELECT 1 FROM incoming HAVING count(DISTINCT ${SHORT_HASH}) < count(*))`);

/** Drops the rows that repeat a key within the file. Throws ImportError KeyNotUnique. */
export const dropRepeatsInFile = async (step: RecordStep): Promise<Changes> => {
  const { sql, staged, mapping } = step;
  if (!(await mayRepeatKeys(sql))) return {};
  const rule = changeRuleOf(step);
  if (step.isUnordered) await assertOrderIrrelevant(step, rule);
  const shared = await findRepeats(sql, 'incoming', {
    key: 'subject, hash',
    values: attributesOf(staged).join(', '),
    rule,
  });
  const duplicates = await sql.deleteRows('incoming WHERE number IN (SELECT number FROM repeats)');
  await sql.dropTables('repeats');
  if (shared === undefined) return { duplicates, notes: step.isUnordered ? changeLogNotes(step, duplicates) : [] };
  const faultOf = rule === 'replace' ? lastRowFault : sharedKeyFault;
  const fault = faultOf(columnOf(staged, 'key'), shared);
  if (rule === 'refuse' && mapping.unmatched !== 'skip') throw new RowError('KeyNotUnique', fault);
  const { column, row, problem } = fault;
  const position = ownerOnly(`, row ${row}`);
  const note = importNote('key-shared', { column })`column ${column}${position}: ${problem}`;
  return { duplicates, notes: [note] };
};

/** Builds a coarse filter that keeps at least the records `r` with the key of a row in `from`. */
const nearSql = (sql: Sql, from: string): Promise<string> => amongSql(sql, 'r."import/range"', '"import/range"', from);

/**
 * Creates `matches`, which pairs rows with the records of their key, and returns whether there are
 * any. The scan reads only the key's numbers, and the values of the few records that it finds.
 * Where the mapping has gained or lost `keyWith`, a row matches all lines of its receipt.
 *
 * A match has the row's `number` and the record's rowid as `place`. It is `exact` if both are the
 * same line, and `equal` if they have the same values.
 */
const findMatches = async (step: RecordStep): Promise<boolean> => {
  const { sql, domain, staged } = step;
  const records = recordsTable(domain);
  const nearIncoming = await nearSql(sql, 'incoming');
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE found AS SELECT r.rowid AS place, r."import/range" FROM ${records} r
       SEMI JOIN incoming i ON i."import/key" = r."import/key" AND i.subject = r.subject WHERE ${nearIncoming}`,
  );
  const isSameLine = equalSql('i', 'r', ['"import/line"']);
  const hasSameValues = equalSql('i', 'r', attributesOf(staged));
  const nearFound = await nearSql(sql, 'found');
  const found = `(SELECT rowid AS place, * FROM ${records} r WHERE ${nearFound} AND rowid IN (SELECT place FROM found))`;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE matches AS
       SELECT number, place, deleted, r."import/range", ${isSameLine} AS exact, ${hasSameValues} AS equal
       FROM incoming i JOIN ${changeRuleOf(step) === 'replace' ? found : fittedSql(staged, found)} r
         ON i.subject = r.subject AND i."import/key" = r."import/key"
       WHERE coalesce(i."import/line" = r."import/line", true)`,
  );
  await sql.dropTables('found');
  return sql.hasRows('matches');
};

/**
 * Warns of rows whose key belongs to another subject's record. A sale that moves to another
 * customer stays with the first one too, unless a row deletes it.
 */
const movedNotes = async ({ sql, domain, staged }: RecordStep): Promise<readonly ImportNote[]> => {
  const fresh = '(FROM incoming WHERE NOT deleted AND number NOT IN (SELECT number FROM matches))';
  const rivals = `${fresh} i SEMI JOIN (FROM ${recordsTable(domain)} r WHERE ${await nearSql(sql, fresh)}) r
       ON i."import/key" = r."import/key" AND ${equalSql('i', 'r', ['"import/line"'])}`;
  const moved = await sql.countRows(rivals);
  const column = columnOf(staged, 'key');
  const note = importNote('key-moved', {
    column,
  })`column ${column}: ${moved} rows have the key of another subject's record, which stays; to move a record, delete it by mapping.deleted`;
  // Keys that each subject counts for themselves, such as visit 1, 2 and 3, say nothing here.
  return moved === 0n || (await mayRepeatKeys(sql)) ? [] : [note];
};

const removeMatches = async ({ sql, domain, id }: RecordStep, condition: string): Promise<bigint> => {
  const places = `(FROM matches WHERE ${condition})`;
  return removeRecords(sql, domain, { places, near: await nearSql(sql, places) }, id);
};
const applyDeletions = async (step: RecordStep): Promise<Changes> => {
  const { sql } = step;
  const unmatchedDeletions = await sql.countRows(
    'incoming WHERE deleted AND number NOT IN (SELECT number FROM matches)',
  );
  const deleted = await removeMatches(step, 'deleted');
  await sql.run('DELETE FROM matches WHERE place IN (SELECT place FROM matches WHERE deleted)');
  await sql.run('DELETE FROM incoming WHERE deleted');
  if (unmatchedDeletions === 0n) return { deleted, notes: [] };
  const note = importNote('deletes-nothing');
  return {
    deleted,
    notes: [note`${unmatchedDeletions} rows delete nothing, because their subject has no record with that key`],
  };
};

/** Drops the rows that have a match which meets `condition`, and counts them. */
const dropMatchedRows = (sql: Sql, condition: string): Promise<bigint> =>
  sql.deleteRows(`incoming WHERE number IN (SELECT number FROM matches WHERE ${condition})`);

/** Drops the rows that repeat their record, and removes all other matched records. */
const replaceChanged = async (step: RecordStep): Promise<Changes> => {
  const isRepeat = 'exact AND equal';
  const duplicates = await dropMatchedRows(step.sql, isRepeat);
  const replaced = await removeMatches(step, `place NOT IN (SELECT place FROM matches WHERE ${isRepeat})`);
  return { duplicates, replaced };
};

/** Drops the rows that repeat their record, and applies `mapping.changed` to those that differ. */
const applyChanges = async (step: RecordStep): Promise<Changes> => {
  const { sql, staged } = step;
  const rule = changeRuleOf(step);
  if (rule === 'replace') return replaceChanged(step);
  const duplicates = await dropMatchedRows(sql, 'equal OR NOT exact');
  const changed = 'incoming WHERE number IN (SELECT number FROM matches)';
  const [row] = await sql.rows(`SELECT count(*) AS rows, min(number) AS first FROM ${changed}`);
  const { rows, first } = row as { rows: bigint; first: bigint | null };
  if (first === null) return { duplicates };
  const key = columnOf(staged, 'key');
  if (rule === 'refuse') throw new RowError('KeyChanged', changedKeyFault(key, first));
  if (rule === 'ignore') await sql.run(`DELETE FROM ${changed}`);
  const outcome = rule === 'add' ? 'added' : 'left out';
  const note = importNote('known-keys-changed', { column: key });
  const notes = [note`column ${key}: ${rows} rows have a known key and other values, and are ${outcome}`];
  return { duplicates: rule === 'add' ? duplicates : duplicates + rows, notes };
};

/** Applies the rows to the records that have their keys. Throws ImportError KeyChanged. */
export const applyKeys = async (step: RecordStep): Promise<readonly Changes[]> => {
  const { sql, mapping } = step;
  const rule = changeRuleOf(step);
  const isAnyKnown = await findMatches(step);
  const changes: Changes[] = [await dropFormerRepeats(step, rule)];
  if (mapping.deleted) changes.push(await applyDeletions(step));
  if (rule === 'replace') changes.push({ notes: await movedNotes(step) });
  const known = isAnyKnown ? await applyChanges(step) : {};
  changes.push(known, { notes: step.isAppended ? changeLogNotes(step, known.duplicates) : [] });
  await sql.dropTables('matches');
  return changes;
};

/** Dividends find copied records by each subject's smallest key (K4), so only that is kept. */
export const saveSmallestKeys = ({ sql, domain, id }: RecordStep): Promise<void> =>
  sql.run(
    `INSERT INTO ${keysTable(domain)} (subject, key, import) SELECT subject, hash, ${id} FROM incoming
       WHERE number IN (SELECT arg_min(number, ${SHORT_HASH}) FROM incoming GROUP BY subject) ORDER BY number`,
  );
