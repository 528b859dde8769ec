/**
 * The steps that an import adds for a table with a key or with links. For example, an order's line names no person. It
 * finds one through its `owner` link to the order, its parent. Until the order arrives, the line is stored under a
 * negative subject.
 */
import type { StoredLink, StoredTable } from '@scs/protocol/catalogue';
import { importNote, matchRateText, saySentence, sentence, type ImportNote } from '@scs/ingest';
import { deletedSql, fieldsSql, keyTextSql, linksToSql, stagedRowsSql } from '@scs/ingest/staging';
import { recordsTable } from '../../store/database/schema.ts';
import { isNewSql, isParent, sharedWithErased, type Linking } from '../../store/links/follow-links.ts';
import { keyNumberSql, saveKeyOwners } from '../../store/links/key-owners.ts';
import { erasedForSql, isAnyErased } from '../../store/subjects/erasures.ts';
import type { RecordStep } from './incoming.ts';

/**
 * Finds the person of each row. Here `people.written` holds a parent's key, such as an order's
 * number, and `id` starts out negative.
 * 1. If the parent row exists and has a person, `id` becomes that person.
 * 2. Otherwise `waits_as` becomes the negative subject under which the row is stored for now.
 * 3. If that key once belonged to somebody, `id` becomes its last owner, so that the rows of erased
 *    people can be left out.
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
  const { sql, subjectKey, staged, mapping, seen } = step;
  if (!table.key || !isParent(linking, table) || !(await isAnyErased(sql))) return false;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE of_erased AS SELECT p.id AS subject, ${fieldsSql(table.key.fields, 's').join(', ')}
       FROM ${stagedRowsSql(staged)} s JOIN people p USING (written) WHERE p.id IN (SELECT id FROM ${await erasedForSql(sql, seen)})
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

interface TableLink {
  readonly from: StoredTable;
  readonly link: StoredLink;
  readonly to: StoredTable;
}
interface LinkCounts {
  /** The rows that have a value in the link's columns. */
  readonly filled: number;
  /** Those of them that find no row in the other table. */
  readonly dangling: number;
}

/** Lists the links, including owner links, that lead from one of the tables to another. */
const linksAmong = (tables: readonly StoredTable[]): TableLink[] => {
  const found: TableLink[] = [];
  for (const from of tables) {
    const links = from.owner ? [from.owner, ...from.links] : from.links;
    for (const link of links) {
      const to = tables.find(({ name }) => name === link.table);
      if (to) found.push({ from, link, to });
    }
  }
  return found;
};

/** Counts among the rows of `from` that meet `condition`. */
const countLinks = async ({ sql }: Linking, { from, link, to }: TableLink, condition: string): Promise<LinkCounts> => {
  const isOwnerLink = link === from.owner;
  // An ordinary link matches only rows of the same person, unless its table has no people.
  const isWithinPerson = !isOwnerLink && !to.withoutPeople;
  const andHasPerson = isWithinPerson ? 'AND subject > 0' : '';
  const andSamePerson = isWithinPerson ? 'AND r.subject = t.subject' : '';
  const rows = `(FROM ${recordsTable(from.name)} WHERE ${condition} AND ${keyTextSql(link.fields)} <> '' ${andHasPerson}) r`;
  const withoutMatch = isOwnerLink
    ? 'WHERE subject < 0'
    : `ANTI JOIN ${recordsTable(to.name)} t ON ${linksToSql(link, 'r', 't')} ${andSamePerson}`;
  const filled = Number(await sql.countRows(rows));
  const dangling = Number(await sql.countRows(`${rows} ${withoutMatch}`));
  return { filled, dangling };
};

/**
 * Tells the match rate of each link of the new rows, and returns notes on those that fail. A table
 * that arrives whole may follow the rows that link to it, so their rates are told again.
 */
export const matchNotes = async (
  { progress }: RecordStep,
  linking: Linking,
  table: StoredTable,
): Promise<ImportNote[]> => {
  const { sql, tables } = linking;
  const isNew = isNewSql(linking, table.name);
  const isWhole = !(await sql.hasRows(`${recordsTable(table.name)} WHERE NOT ${isNew}`));
  const notes: ImportNote[] = [];
  for (const tableLink of linksAmong(tables)) {
    const { from, link, to } = tableLink;
    const isOutgoing = from === table;
    const isAffected = isOutgoing || (to === table && isWhole);
    if (!isAffected) continue;
    const { filled, dangling } = await countLinks(linking, tableLink, isOutgoing ? isNew : 'true');
    const names = link.columns.join(', ');
    const columns = isOutgoing ? names : `${names} of ${from.name}`;
    const rate = sentence`${matchRateText(filled - dangling, filled)} of ${filled} rows match`;
    // `followLinks` notes the rows that lack a person.
    if (dangling > 0 && link !== from.owner) {
      const whose = to.withoutPeople ? '' : ' of their person';
      const note = importNote('link-unmatched', { column: columns });
      notes.push(note`column ${columns}: ${dangling} rows find no row${whose} in ${to.name} so far; ${rate}`);
    } else if (filled > 0) {
      saySentence(progress, sentence`link from ${columns} to ${to.name}: ${rate}`);
    }
  }
  return notes;
};
