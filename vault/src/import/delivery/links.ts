/** The steps that an import adds for a table with a key or with links (ADR 0133). */
import type { StoredLink, StoredTable } from '@scs/protocol/catalogue';
import { recordsTable } from '../../store/database/schema.ts';
import { isNewSql, isParent, sharedWithErased, type Linking } from '../../store/links/follow-links.ts';
import { keyNumberSql, keyTextSql, saveKeyOwners } from '../../store/links/key-owners.ts';
import { fieldsSql, linksToSql } from '../../store/links/link-sql.ts';
import { deleteRecords } from '../../store/records.ts';
import { isAnyErased, STILL_ERASED } from '../../store/subjects/erasures.ts';
import { deletedSql } from '../cells/inputs.ts';
import type { RecordStep } from './incoming.ts';
import { stagedRowsSql } from './staged-people.ts';

/**
 * Finds the person of each value of the link, in `people`. If the parent has no such row, `id` is
 * the last person who had it, so that the erased stay out, and `waits_as` is the subject to store.
 */
export const findOwners = async ({ sql, subjectKey }: RecordStep, owner: StoredLink): Promise<void> => {
  await sql.run(
    `UPDATE people SET id = p.subject FROM ${recordsTable(owner.table)} p WHERE p.subject > 0 AND nullif(people.written, '') = ${keyTextSql(owner.key)}`,
  );
  await sql.run(`UPDATE people SET waits_as = ${keyNumberSql(owner.table, 'written')} WHERE id < 0`, { subjectKey });
  await sql.run('UPDATE people SET id = o.subject FROM key_owners o WHERE o.key = waits_as');
};

/**
 * The orders of erased people are left out, and their lines must be too. Returns true if it made
 * the table `of_erased`, with the keys that the file gives them and does not delete again.
 */
export const noteKeysOfErased = async (step: RecordStep, linking: Linking, table: StoredTable): Promise<boolean> => {
  const { sql, subjectKey, staged, mapping, again } = step;
  if (!table.key || !isParent(linking, table) || again || !(await isAnyErased(sql))) return false;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE of_erased AS SELECT p.id AS subject, ${fieldsSql(table.key.fields, 's').join(', ')}
       FROM ${stagedRowsSql(staged)} s JOIN people p USING (written) WHERE p.id IN (SELECT id FROM ${STILL_ERASED})
       GROUP BY ALL HAVING NOT arg_max(${deletedSql(mapping)}, number)`,
  );
  await saveKeyOwners(sql, table, 'of_erased', subjectKey);
  return true;
};

/** Throws ImportError if another person still has a key of `of_erased` after the import. */
export const checkKeysOfErased = async ({ sql }: RecordStep, table: StoredTable): Promise<void> => {
  const key = fieldsSql(table.key?.fields ?? []).join(', ');
  const shared = `${recordsTable(table.name)} r JOIN of_erased e USING (${key}) WHERE r.subject > 0 AND r.subject <> e.subject`;
  if (await sql.hasRows(shared)) throw sharedWithErased(table);
  await sql.dropTables('of_erased');
};

/** A file that is read again for a returned person gives way where a later one has its key. */
export const dropOvertaken = ({ sql, id }: RecordStep, { name, key }: StoredTable): Promise<bigint> => {
  if (!key) return Promise.resolve(0n);
  const isSame = linksToSql({ fields: key.fields, key: key.fields }, 'r', 'o');
  return deleteRecords(
    sql,
    name,
    `r."import/id" = ${id} AND EXISTS (FROM ${recordsTable(name)} o WHERE o."import/id" <> ${id} AND ${isSame})`,
  );
};

/** Counts the new rows for which a join along a link would find nothing. */
export const danglingNotes = async (linking: Linking, { name, links }: StoredTable): Promise<string[]> => {
  const notes: string[] = [];
  for (const link of links) {
    const target = linking.tables.find((table) => table.name === link.table);
    if (!target) continue;
    const [hasPerson, isSamePerson] = target.withoutPeople
      ? ['', '']
      : ['AND subject > 0', 'AND r.subject = t.subject'];
    const dangling = `(FROM ${recordsTable(name)} WHERE ${isNewSql(linking, name)} AND ${keyTextSql(link.fields)} <> '' ${hasPerson}) r
         ANTI JOIN ${recordsTable(target.name)} t ON ${linksToSql(link, 'r', 't')} ${isSamePerson}`;
    const rows = await linking.sql.countRows(dangling);
    const whose = target.withoutPeople ? '' : ' of their person';
    if (rows > 0n)
      notes.push(`column ${link.columns.join(', ')}: ${rows} rows find no row${whose} in ${target.name} so far`);
  }
  return notes;
};
