/**
 * Stores the staged rows of a file of records, with the corrections that its mapping asks for. Only
 * the rows of those in the temporary table `people` are stored.
 */
import { distinctNotes } from '@scs/protocol/core';
import type { StoredTable } from '@scs/protocol/catalogue';
import type { ImportNote } from '@scs/ingest';
import {
  damaged,
  deletedSql,
  namesPeople,
  heaviestNotes,
  rowLimitNotes,
  stagedRowsSql,
  type ImportFile,
  type UnmatchedCount,
} from '@scs/ingest/staging';
import { recordsTable } from '../../store/database/schema.ts';
import { saveNameExpressions, type NameExpressions } from '../../store/imports/name-expressions.ts';
import { beginLinking, followLinks, type Linking } from '../../store/links/follow-links.ts';
import { insertRecords } from '../../store/records.ts';
import { accountReferences, NO_ACCOUNTS, type AccountRange } from '../../store/subjects/accounts.ts';
import { erasedForSql, isAnyErased } from '../../store/subjects/erasures.ts';
import { enrol, IS_TWIN_OF_ERASED, subjectPartitions } from '../../store/subjects/people.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { sizeBandNotes, storedCrowdNotes } from './crowds.ts';
import { lackingNotes } from './lacking-columns.ts';
import { nameExpressionsOf } from './same-people.ts';
import { keepFormerDigests } from '../legacy/former-digests.ts';
import type { Loaded } from './import-request.ts';
import { incomingSql, isKeyed, storedColumns, type Changes, type RecordStep } from './incoming.ts';
import { applyKeys, dropRepeatsInFile, saveSmallestKeys } from './keys.ts';
import { checkKeysOfErased, findOwners, matchNotes, noteKeysOfErased } from './links.ts';
import { assertMostStay, type LossGuard } from './losses.ts';
import { assertOneRowEach, replaceHeldRows } from './one-row.ts';
import { replacePeriod, type Replacement } from './periods.ts';
import { checkNewNames, newNamesIn, secondFormNotes } from './renamed-people.ts';
import { dropStoredRows, repeatNotes } from './repeats.ts';
import { leaveOut } from './staged-people.ts';

export interface RecordFile extends Pick<ImportFile, 'format'> {
  readonly replacement: Replacement | undefined;
  readonly guard: LossGuard | undefined;
}

/** Leaves out the people who are erased, or who were when the Vault first saw the file (C4). */
const leaveOutErased = async ({ sql, seen, staged }: RecordStep): Promise<readonly UnmatchedCount[]> => {
  if (!(await isAnyErased(sql))) return [];
  // A grant under `ab1` may be another person's, so it does not end the erasure of `AB1`.
  return leaveOut(sql, staged, `(id IN ${await erasedForSql(sql, seen)} OR (${IS_TWIN_OF_ERASED}))`, 'Erased');
};
/**
 * Gives ID 0, which has no records, to the unknown or nameless people whose rows only delete. They
 * are then not enrolled, because a deletion is no reason to store a person's name.
 */
const passOverStrangers = ({ sql, staged, mapping }: RecordStep): Promise<void> =>
  sql.run(
    `UPDATE people SET id = 0 WHERE (id IS NULL OR id IN (SELECT id FROM nameless))
       AND written NOT IN (SELECT written FROM ${stagedRowsSql(staged)} WHERE NOT ${deletedSql(mapping)})`,
  );
/** Numbers the file's new producers. A column names them, unless all rows have the same one. */
const addProducers = ({ sql, staged: { producer } }: RecordStep): Promise<void> => {
  const addresses = producer === undefined ? 'producer AS address FROM staged' : '$producer AS address';
  return sql.run(
    `INSERT INTO producers SELECT (SELECT coalesce(max(id), 0) FROM producers) + row_number() OVER (ORDER BY address), address
       FROM (SELECT DISTINCT ${addresses}) s ANTI JOIN producers USING (address)`,
    { producer: producer ?? null },
  );
};

/** Whether the file's rows must be compared with the stored records. */
const needsMerge = ({ hasOneRow, staged, mapping }: RecordStep, { replacement }: RecordFile): boolean =>
  hasOneRow || isKeyed(staged) || mapping.cumulative === true || replacement !== undefined;

/** Gives everyone in `people` the ID under which their rows are stored. Returns new accounts. */
const assignAccounts = async (step: RecordStep, isLinked: boolean): Promise<AccountRange | undefined> => {
  const { sql, staged, mapping, subjectKey } = step;
  if (mapping.deleted) await passOverStrangers(step);
  // A row whose parent has not arrived is stored under the negative placeholder `waits_as`.
  if (isLinked) await sql.run('UPDATE people SET id = waits_as WHERE waits_as IS NOT NULL');
  return namesPeople(staged.fields) ? enrol(sql, subjectKey, staged.subjects) : undefined;
};

/** Returns the journal entries with the new accounts. There is at least one. */
const journalEntries = (range: AccountRange | undefined, computed: NameExpressions): readonly object[] => {
  const parts = !range || range.last < range.first ? [NO_ACCOUNTS] : accountReferences(range);
  return Array.from(parts, (accounts) => (computed.length > 0 ? { accounts, computed } : { accounts }));
};

interface Stored extends Pick<Loaded, 'rows' | 'source' | 'days'> {
  /** The number of rows that were read from the file. */
  readonly read: bigint;
  readonly changes: readonly Changes[];
}
const partsOf = (step: RecordStep): readonly string[] =>
  subjectPartitions(step.staged.subjects, 'written').map((part) => incomingSql(step, part));

/** Rows that are compared with nothing go from the file to the records, without a copy. */
const append = async (step: RecordStep): Promise<Stored> => {
  const { sql, domain, staged } = step;
  const columns = storedColumns(staged);
  let rows = 0n;
  for (const part of partsOf(step))
    rows += await insertRecords(sql, domain, columns, `SELECT ${columns.join(', ')} FROM (${part})`);
  return { read: rows, rows, changes: [{ notes: await repeatNotes(step) }] };
};

/** Creates `incoming`, one partition of the subjects at a time. */
const fillIncoming = async (step: RecordStep): Promise<void> => {
  const { sql, domain, subjectKey } = step;
  for (const [i, part] of partsOf(step).entries()) {
    const statement = i === 0 ? 'CREATE OR REPLACE TEMP TABLE incoming AS' : 'INSERT INTO incoming';
    await sql.run(`${statement} ${part}`, { domain, subjectKey });
  }
};

/** Copies the rows to `incoming`, compares them with the stored records, and stores what is new. */
const merge = async (step: RecordStep, { replacement }: RecordFile): Promise<Stored> => {
  const { sql, domain, staged, mapping } = step;
  await fillIncoming(step);
  const read = await sql.countRows('incoming');
  const changes: Changes[] = isKeyed(staged) ? [await dropRepeatsInFile(step)] : [];
  if (step.hasOneRow) await assertOneRowEach(step);
  // Stored records of release 4 have other digests for some identifiers. Rows take on those digests to match their
  // records, unless the file replaces records and so corrects the digests.
  if (!replacement && mapping.changed !== 'replace') await keepFormerDigests(step);
  const period = replacement && (await replacePeriod(step, replacement));
  if (period) changes.push(period);
  if (isKeyed(staged)) changes.push(...(await applyKeys(step)));
  if ((mapping.cumulative || step.hasOneRow) && !period) changes.push(await dropStoredRows(step));
  if (step.hasOneRow) changes.push(await replaceHeldRows(step));
  const columns = storedColumns(staged);
  const rows = await insertRecords(sql, domain, columns, `SELECT ${columns.join(', ')} FROM incoming`);
  if (isKeyed(staged)) await saveSmallestKeys(step);
  await sql.dropTables('incoming');
  // A source under a new name replaces nothing of what it delivered under the old one.
  const othersStay = period?.notes?.some(({ code }) => code === 'other-records-stay');
  if (othersStay && !isKeyed(staged) && !step.hasOneRow) changes.push({ notes: await repeatNotes(step) });
  return { read, rows, changes, source: period?.source, days: period?.days };
};

const totalOf = (changes: readonly Changes[], count: 'duplicates' | 'replaced' | 'deleted'): bigint =>
  changes.reduce((total, change) => total + (change[count] ?? 0n), 0n);

/** Follows the links from and to the table's new records, and reports how many match. */
const linkRecords = async (step: RecordStep, linking: Linking, table: StoredTable): Promise<readonly ImportNote[]> => [
  ...(await followLinks(linking, table.name)),
  ...(await matchNotes(step, linking, table)),
];

/** Judges the rows that were just stored, beside the earlier records. */
const newRowNotes = async (
  step: RecordStep,
  { format, replacement }: RecordFile,
  changes: readonly Changes[],
  sizeBand: VaultStore['sizeBand'],
): Promise<ImportNote[]> => {
  const stored = { hasReplaced: totalOf(changes, 'replaced') > 0n, isJson: format === 'jsonl' };
  return [
    // Answers name the columns that a whole table lacks.
    ...(replacement?.period === 'all' ? [] : await lackingNotes(step, stored)),
    ...(await storedCrowdNotes(step)),
    ...(namesPeople(step.staged.fields) ? await sizeBandNotes(step, sizeBand) : []),
  ];
};

/** Stores a staged file's rows as records, and follows their links. Throws ImportError. */
export const loadRecords = async (
  step: RecordStep,
  file: RecordFile,
  { catalogue, sizeBand }: Pick<VaultStore, 'catalogue' | 'sizeBand'>,
): Promise<Loaded> => {
  const { sql, domain, staged, subjectKey } = step;
  const linking = await beginLinking(sql, catalogue, subjectKey);
  const table = linking.tables.find(({ name }) => name === domain);
  // A linked table's rows find their person through a parent, as an order's lines do.
  const isLinked = table?.owner !== undefined;
  if (table?.owner) await findOwners(step, table.owner);
  const hasKeysOfErased = table && (await noteKeysOfErased(step, linking, table));

  const newNames = await newNamesIn(step);
  const unmatched = await leaveOutErased(step);
  const accounts = await assignAccounts(step, isLinked);
  await addProducers(step);
  const { read, changes, ...stored } = needsMerge(step, file) ? await merge(step, file) : await append(step);
  // A join skips rows if a Parquet file's statistics are wrong.
  if (read !== staged.rows - BigInt(unmatched[0]?.rows ?? 0)) throw damaged(file.format);

  // Check the result. A refusal rolls the whole import back.
  const removed = totalOf(changes, 'replaced') + totalOf(changes, 'deleted');
  if (file.guard) await assertMostStay(step, removed - stored.rows, file.guard);
  const renamedNotes = checkNewNames(step, newNames, removed, file.guard);
  const formNotes = renamedNotes.length > 0 ? renamedNotes : await secondFormNotes(step, accounts);
  const ofNewRows = stored.rows > 0n ? await newRowNotes(step, file, changes, sizeBand) : [];
  if (table && hasKeysOfErased) await checkKeysOfErased(step, table);

  const linkNotes = table ? await linkRecords(step, linking, table) : [];
  const owned = `(FROM ${recordsTable(domain)} WHERE subject > 0)`;
  const limitNotes = await rowLimitNotes(sql, catalogue, domain, owned);
  const heavyNotes = await heaviestNotes(sql, catalogue, domain, owned);
  const computed = nameExpressionsOf(catalogue, domain, staged);
  await saveNameExpressions(sql, domain, computed);
  return {
    ...stored,
    duplicates: totalOf(changes, 'duplicates'),
    replaced: totalOf(changes, 'replaced'),
    deleted: totalOf(changes, 'deleted'),
    unmatched,
    notes: [
      ...distinctNotes(changes.flatMap(({ notes = [] }) => notes)),
      ...ofNewRows,
      ...formNotes,
      ...linkNotes,
      ...limitNotes,
      ...heavyNotes,
    ],
    journaled: journalEntries(accounts, computed),
  };
};
