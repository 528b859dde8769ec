/**
 * Adopts the manifest's naming, which says whether subjects' names are e-mail addresses, phone numbers, digests or
 * codes (docs/design/imports.md, "Names of subjects"). Under a new naming, `Pat@example.org` and `pat@example.org` may
 * turn out to be one person. No subject is renamed or merged, so each keeps its records, consents and spent budget
 * (rules B5, C4).
 *
 * The table `spellings` leads from a normal form (`name`) to an account whose stored name
 * (`subject`) differs. An alias is a hash by which such an account is found after a restore.
 */
import type { SubjectNaming } from '@scs/protocol/resources';
import { CODES, meantPhoneNumber, NAMING_RULES, normalizeSubject } from '@scs/ingest';
import type { Database, Sql } from '../database/database.ts';
import { appendEntries } from '../journaling/table.ts';
import { lastAccount } from './accounts.ts';
import { updateAliases, WITHOUT_ALIAS, withRecordsSql } from './aliases.ts';
import { respell, savedNaming, saveNaming } from './spellings.ts';
import { isTwinSearchDue, journalTwins, searchAllTwins, searchFor } from './twin-search.ts';

/**
 * Marks empty duplicate accounts as idle, so that their name leads to the account with the records.
 * A consent in another spelling can leave such a duplicate. `namesakes` are the accounts that share
 * a normal form. One is `unused` if it has no records while a namesake has some (is `stocked`), and
 * has neither documents nor charges.
 */
const markIdleAccounts = async (sql: Sql): Promise<void> => {
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE namesakes AS FROM (
       SELECT id, subject, name FROM spellings UNION ALL SELECT id, subject, subject FROM subjects WHERE subject IN (SELECT name FROM spellings))
     QUALIFY count(*) OVER (PARTITION BY name) > 1`,
  );
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE unused AS SELECT id, subject, name FROM (
       SELECT *, id IN (${await withRecordsSql(sql, 'SELECT id FROM namesakes')}) AS stocked FROM namesakes)
     QUALIFY NOT stocked AND bool_or(stocked) OVER (PARTITION BY name)`,
  );
  if (await sql.hasRows('unused')) {
    await sql.run('DELETE FROM unused WHERE id IN (SELECT subject FROM documents) OR id IN (SELECT id FROM ledger)');
    await sql.run('DELETE FROM spellings WHERE id IN (SELECT id FROM unused)');
    await sql.run('INSERT INTO spellings SELECT id, subject, name, true FROM unused');
  }
  await sql.dropTables('namesakes', 'unused');
};

/**
 * Normalizes a stored name. Release 4 misread some phone numbers into numbers that can't exist, and such a name gets
 * the number that was meant (docs/design/imports.md, "Phone numbers").
 */
const readStored = (name: string, naming: SubjectNaming): string | undefined =>
  normalizeSubject(name, naming) ?? (naming.kind === 'phone' ? meantPhoneNumber(name, naming.countryCode) : undefined);

/**
 * Brings `spellings` up to date. If only the rules have changed, the names that the earlier ones
 * gave stay in use.
 */
const respellSubjects = async (sql: Sql, naming: SubjectNaming, isSameNaming: boolean): Promise<void> => {
  await respell(sql, '(SELECT subject AS written FROM subjects)', naming, readStored);
  const spelled = `(SELECT id, subject, coalesce(name, former, tidy) AS normal FROM subjects JOIN respelled ON written = subject
    WHERE normal <> subject)`;
  const outdated = isSameNaming ? `WHERE id IN (SELECT id FROM ${spelled})` : '';
  await sql.run(`DELETE FROM spellings ${outdated}`);
  await sql.run(`INSERT INTO spellings SELECT *, false FROM ${spelled}`);
  await sql.dropTables('respelled');
  await markIdleAccounts(sql);
};

/** Ends an import that has enrolled `people`, after the entries of its accounts. `lastKnown` was the last account before it. */
export const journalNamesOfImport = async (sql: Sql, subjectKey: string, lastKnown: bigint): Promise<void> => {
  await appendEntries(sql, 'aliases', updateAliases(sql, subjectKey, `FROM ${WITHOUT_ALIAS}`));
  const named = `FROM people WHERE id > ${lastKnown} OR spelling IS NOT NULL OR former <> name`;
  await journalTwins(sql, subjectKey, { named });
};

/** Ends a step that may have given one account its name, after the entry of that account. */
export const journalNameOf = async (sql: Sql, subjectKey: string, id: bigint): Promise<void> => {
  await appendEntries(sql, 'aliases', updateAliases(sql, subjectKey, `FROM ${WITHOUT_ALIAS} WHERE id = ${id}`));
  await journalTwins(sql, subjectKey, searchFor(id));
};

interface Store {
  readonly database: Database;
  readonly keys: { readonly subjectKey: string };
  write(step: string, work: (sql: Sql) => Promise<void>): Promise<void>;
}
/**
 * Adopts the naming. Runs at each start, and costs a pass over the subjects only if naming or rules
 * have changed.
 */
export const useNaming = async (store: Store, declared?: SubjectNaming): Promise<void> => {
  const naming = declared ?? CODES;
  const declaresCodes = declared?.kind === 'code' || undefined;
  const { subjectKey } = store.keys;
  const { saved, hasSubjects } = await store.database.read(async (sql) => ({
    saved: await savedNaming(sql),
    hasSubjects: await sql.hasRows('subjects'),
  }));
  const isSameNaming = saved?.kind === naming.kind && saved.countryCode === naming.countryCode;
  if (isSameNaming && saved.rules === NAMING_RULES && saved.declaresCodes === declaresCodes) return;
  const save = async (sql: Sql): Promise<void> => {
    const formerAccounts = saved?.formerAccounts ?? Number(await lastAccount(sql));
    return saveNaming(sql, { ...naming, formerAccounts, declaresCodes });
  };
  const keepsSpellings = !hasSubjects || (isSameNaming && naming.kind === 'code');
  if (keepsSpellings) return store.database.write(save);
  await store.write('naming', async (sql) => {
    await save(sql);
    await respellSubjects(sql, naming, isSameNaming);
    await searchAllTwins(sql, subjectKey);
    await appendEntries(sql, 'aliases', updateAliases(sql, subjectKey, 'FROM aliases'));
  });
};

const ALIASES_PER_STEP = 100_000;
/** Journals the twins and aliases that an upgrade, a restore or a new naming has left missing. Runs at each start. */
export const journalMissingNames = async (store: Store): Promise<void> => {
  const { database, keys } = store;
  if (await database.read(isTwinSearchDue)) await store.write('naming', (sql) => searchAllTwins(sql, keys.subjectKey));
  const missing = Number(await database.read((sql) => sql.countRows(WITHOUT_ALIAS)));
  const next = `FROM ${WITHOUT_ALIAS} ORDER BY id LIMIT ${ALIASES_PER_STEP}`;
  for (let done = 0; done < missing; done += ALIASES_PER_STEP)
    await store.write('naming', async (sql) => {
      await appendEntries(sql, 'aliases', updateAliases(sql, keys.subjectKey, next));
    });
};
