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

/** A prime stride shuffles the owners of receipts, so a search for one person can skip nothing. */
const OWNER_STRIDE = 104_729;
/** A row's id holds its time in milliseconds, shifted by so many bits. */
const ID_TIME_SHIFT = 20;
const HEX_DIGEST = /[0-9a-f]{64}/;

// These are SQL expressions of the copy's number `i`.
const ACCOUNT = `i + ${FIRST_ACCOUNT}`;
const NAME = "'person-' || i";
const DIGEST = 'repeat(md5(i::VARCHAR), 2)';

/** Returns SQL for `text` with the copy's own digest in place of the first digest in it. */
const withOwnDigest = (text: string): string => quoteLiteral(text).replace(HEX_DIGEST, `' || ${DIGEST} || '`);

/** Copies the table's first row for each `i` of `range`, with the columns in `changes` replaced. */
const copyFirstRow = (table: string, range: string, changes: string): string =>
  `INSERT INTO ${table} SELECT one.* REPLACE (${changes}) FROM ${range}, (FROM ${table} LIMIT 1) one`;

const personStatements = (range: string): string[] => [
  `INSERT INTO accounts SELECT ${ACCOUNT}, ${DIGEST} FROM ${range}`,
  `INSERT INTO subjects SELECT ${ACCOUNT}, ${NAME}, ${nameCodeSql(NAME)} FROM ${range}`,
  copyFirstRow('consents', range, `${ACCOUNT} AS id, 'personal' AS usage`),
  copyFirstRow('consents', range, `${ACCOUNT} AS id, 'marketing' AS usage`),
];

/**
 * Copies the receipt's rows, and spreads the copies over the past year. `task` is the original's
 * row in `parse_tasks`, whose column `bare` is the signed evidence of reading the receipt. A
 * receipt's records hold its negated ID as their import ID.
 */
const receiptStatements = (range: string, people: number, task: Record<string, unknown>): string[] => {
  const owner = `i * ${OWNER_STRIDE} % ${people} + ${FIRST_ACCOUNT}`;
  const ageMs = `((${people} - i) * ${Math.floor(YEAR_MS / people)})`;
  const id = `(${String(task['id'])} - (${ageMs} << ${ID_TIME_SHIFT}))`;
  const subjectAndId = `${owner} AS subject, ${id} AS id`;
  const time = `time - ${ageMs} AS time`;
  const bare = withOwnDigest(String(task['bare']));
  return [
    copyFirstRow('documents', range, `${subjectAndId}, ${DIGEST} AS document, ${time}, unhex(${DIGEST}) AS key`),
    copyFirstRow('receipts', range, `${subjectAndId}, ${DIGEST} AS nonce`),
    copyFirstRow(
      'parse_tasks',
      range,
      `${subjectAndId}, md5(i::VARCHAR) AS task, ${time}, 0 AS height, ${bare} AS bare`,
    ),
    copyFirstRow(recordsTable(RECEIPT_DOMAIN), range, `${owner} AS subject, -${id} AS "import/id"`),
    `INSERT INTO attachments SELECT ${id}, ${owner}, ${id} FROM ${range}`,
    copyFirstRow('journal', range, `i - ${people} AS sequence`),
  ];
};

export const seedPeople = async ({ database }: VaultStore, people: number): Promise<void> => {
  const [task] = await database.read((sql) => sql.rows('FROM parse_tasks'));
  for (let first = 0; first < people; first += PEOPLE_PER_STEP) {
    const range = `range(${first}, ${Math.min(people, first + PEOPLE_PER_STEP)}) t(i)`;
    const statements = [...personStatements(range), ...receiptStatements(range, people, task!)];
    await database.write((sql) => sql.run(statements.join(';')));
  }
  await database.readOne((sql) => sql.run('CHECKPOINT'));
};
