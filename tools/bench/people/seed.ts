/** Fills a Vault with people in bulk. Each gets a varied copy of the Vault's one receipt. */
import { quoteLiteral } from '@scs/protocol/core';
import { RECEIPT_DOMAIN } from '@scs/protocol/task';
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import { nameCodeSql } from '@scs/vault/internal/store/subjects/spellings.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';

/** DuckDB writes whole row groups straight to the file, and a group has this many rows. */
const PEOPLE_PER_STEP = 122_880;
const FIRST_ACCOUNT = 100;
const YEAR_MS = 365 * 86_400_000;

export const nameOf = (person: number): string => `person-${person}`;

const statementsFor = (people: number, range: string, task: Record<string, unknown>): readonly string[] => {
  const account = `i + ${FIRST_ACCOUNT}`;
  const name = "'person-' || i";
  // Receipts come in no order of people, so a search for one person can skip nothing.
  const owner = `i * 104729 % ${people} + ${FIRST_ACCOUNT}`;
  const ageMs = `((${people} - i) * ${Math.floor(YEAR_MS / people)})`;
  const id = `(${String(task['id'])} - (${ageMs} << 20))`;
  const subjectAndId = `${owner} AS subject, ${id} AS id`;
  const digest = 'repeat(md5(i::VARCHAR), 2)';
  // Each copy gets its own digest in place of the first one in the column's text.
  const varied = (column: string): string =>
    `${quoteLiteral(String(task[column])).replace(/[0-9a-f]{64}/, `' || ${digest} || '`)} AS ${column}`;
  const copies = (table: string, changes: string): string =>
    `INSERT INTO ${table} SELECT one.* REPLACE (${changes}) FROM ${range}, (FROM ${table} LIMIT 1) one`;
  return [
    `INSERT INTO accounts SELECT ${account}, ${digest} FROM ${range}`,
    `INSERT INTO subjects SELECT ${account}, ${name}, ${nameCodeSql(name)} FROM ${range}`,
    ...['personal', 'marketing'].map((usage) => copies('consents', `${account} AS id, '${usage}' AS usage`)),
    copies('documents', `${subjectAndId}, ${digest} AS document, time - ${ageMs} AS time, unhex(${digest}) AS key`),
    copies('receipts', `${subjectAndId}, ${digest} AS nonce, concat(purchase, i) AS purchase`),
    copies(
      'parse_tasks',
      `${subjectAndId}, md5(i::VARCHAR) AS task, time - ${ageMs} AS time, 0 AS height, ${varied('bare')}`,
    ),
    copies(recordsTable(RECEIPT_DOMAIN), `${owner} AS subject, -${id} AS "import/id"`),
    `INSERT INTO attachments SELECT ${id}, ${owner}, ${id} FROM ${range}`,
    copies('journal', `i - ${people} AS sequence`),
  ];
};

export const seedPeople = async ({ database }: VaultStore, people: number): Promise<void> => {
  const [task] = await database.read((sql) => sql.rows('FROM parse_tasks'));
  for (let first = 0; first < people; first += PEOPLE_PER_STEP) {
    const range = `range(${first}, ${Math.min(people, first + PEOPLE_PER_STEP)}) t(i)`;
    await database.write((sql) => sql.run(statementsFor(people, range, task!).join(';')));
  }
  await database.readOne((sql) => sql.run('CHECKPOINT'));
};
