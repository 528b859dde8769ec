/**
 * Receipts in the Vault's database (rules C4, K4). A receipt consists of a document, its parsed
 * fields and, once it is kept, records. Those records hold the negated document ID in place of an
 * import ID.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { quoteIdentifier } from '@scs/protocol/core';
import { RECEIPT_DOMAIN, REWARDED_DAYS } from '@scs/protocol/task';
import type { RecordColumn } from '@scs/ingest/staging';
import { Fields, type Receipt, type ReceiptList } from '../rights-api/receipts-api.ts';
import { type Row, type Sql } from '../store/database/database.ts';
import { documentIds, dropReceiptRecords } from '../store/subjects/document-rows.ts';
import { IMPORT_ID_COLUMN } from '../store/database/schema.ts';
import { areAlike, purchasesOf, type Purchase, type StoredPurchase } from '../store/receipts/purchases.ts';
import { insertRecords } from '../store/records.ts';
import { recordsOf } from './fields.ts';

const MAX_LISTED_RECEIPTS = 100;
/**
 * Builds the query of receipts with their documents and tasks. Each table is filtered before the
 * join, which would otherwise read two of them whole.
 */
const receiptsWhere = (
  condition: string,
): string => `SELECT d.id, r.subject, d.gone, d.document, d.name, d.time, r.state, r.message, r.fields, t.task, t.account, t.verdict, t.height, t.score,
    t.earned, t.by_person, t.over_limit, t.repeats, t.claimed IS NOT NULL AS claims
  FROM (FROM receipts WHERE ${condition}) r JOIN (FROM documents WHERE ${condition}) d USING (id)
    JOIN (FROM parse_tasks WHERE ${condition}) t USING (id)`;

const NO_REWARD_MESSAGES: Readonly<Record<string, string>> = {
  Unclaimed: 'It was not claimed within a day, so it earns no reward.',
  Duplicate: 'This receipt was handed in before, so it earns no reward.',
  Lapsed: 'It could not be checked in time, so it earns no reward.',
  Rejected: 'The program that read it is no longer accepted, so it earns no reward.',
  Rewarded: 'A purchase earns once, and an earlier picture already has the reward.',
  Erased: 'It is from before your data was erased, so it earns no reward.',
};

/**
 * Tells a person how a receipt's reward stands. `claims` says that the reader found it eligible,
 * `account` that somebody has claimed it, and `verdict` that the masters have judged it.
 */
const rewardOf = ({
  claims,
  account,
  verdict,
  score,
  earned,
  by_person: byPerson,
  over_limit: isOverLimit,
  repeats,
}: Row): Receipt['reward'] => {
  if (byPerson === false && account !== null)
    return { state: 'none', message: 'The company handed it in, so its earnings are not yours.' };
  if (typeof repeats === 'string') return { state: 'none', message: NO_REWARD_MESSAGES[repeats]! };
  if (claims !== true) {
    const needs = `shop, date and total can be read in the picture, and it is at most ${REWARDED_DAYS} days old`;
    return {
      state: 'none',
      message: `It earns no reward. Where rewards are paid, a receipt earns one if ${needs}.`,
    };
  }
  if (isOverLimit === true)
    return { state: 'none', message: 'You had reached the weekly limit of rewarded receipts, so it earns no reward.' };
  if (typeof verdict !== 'string')
    return {
      state: 'waiting',
      message: account === null ? 'Keep it within a day to earn a reward.' : 'It is being scored.',
    };
  if (NO_REWARD_MESSAGES[verdict] !== undefined) return { state: 'none', message: NO_REWARD_MESSAGES[verdict] };
  if (typeof earned !== 'bigint')
    return { state: 'scored', score: Number(score), message: 'Its reward is fixed when this reward period ends.' };
  const message = earned > 0n ? 'It counts towards your earnings.' : 'There was nothing to share in its reward period.';
  return { state: 'earned', score: Number(score), amount: String(earned), message };
};
const receiptFromRow = (row: Row, message = row['message']): Receipt => ({
  document: String(row['document']),
  name: String(row['name']),
  addedAt: new Date(Number(row['time'])).toISOString(),
  state: row['state'] as Receipt['state'],
  ...(typeof message === 'string' && { message }),
  ...(row['gone'] !== null && { picture: row['gone'] as Receipt['picture'] }),
  fields: Fields.parse(JSON.parse(String(row['fields']))),
  reward: rewardOf(row),
  task: { id: String(row['task']), ...(typeof row['height'] === 'bigint' && { height: String(row['height']) }) },
});

/** Finds the other kept receipts that may show this purchase. */
export const twinsOf = (all: readonly StoredPurchase[], id: bigint, purchase: Purchase): StoredPurchase[] =>
  all.filter((other) => other.isKept && other.id !== id && areAlike(purchase, other.purchase));

export const twinMessage = ({ confirmed: { date, time, total } }: StoredPurchase): string =>
  `It looks like the receipt of ${(total!.value / 100).toFixed(2)} from ${date!.value}${time ? ` at ${time.value}` : ''}, which is stored already.`;

/** Converts one person's rows. A receipt that waits names its twin, as long as that is kept. */
const receiptsFromRows = async (sql: Sql, rows: readonly Row[]): Promise<Receipt[]> => {
  const waiting = rows.find(({ state }) => state === 'read');
  const all = waiting ? await purchasesOf(sql, waiting['subject'] as bigint) : [];
  return rows.map((row) => {
    if (row['state'] !== 'read') return receiptFromRow(row);
    const { id, purchase } = all.find((own) => own.id === row['id'])!;
    const [twin] = twinsOf(all, id, purchase);
    return receiptFromRow(row, twin ? twinMessage(twin) : null);
  });
};

export const receiptById = async (sql: Sql, id: bigint): Promise<Receipt> =>
  (await receiptsFromRows(sql, await sql.rows(receiptsWhere(`id = ${id}`))))[0]!;

export const receiptOf = async (
  sql: Sql,
  subject: bigint,
  document: string,
): Promise<{ readonly id: bigint; readonly receipt: Receipt } | undefined> => {
  const ids = await documentIds(sql, subject, document);
  if (ids.length === 0) return undefined;
  const [row] = await sql.rows(receiptsWhere(`id IN (${ids.join()})`));
  return row && { id: row['id'] as bigint, receipt: (await receiptsFromRows(sql, [row]))[0]! };
};

export const receiptsOf = async (sql: Sql, subject: bigint): Promise<ReceiptList> => {
  const rows = await sql.rows(
    `${receiptsWhere('subject = $subject::BIGINT')} ORDER BY r.state = 'read' DESC, d.time DESC LIMIT ${MAX_LISTED_RECEIPTS}`,
    { subject },
  );
  const [sums] = await sql.rows(
    `SELECT (SELECT count(*) FROM receipts WHERE subject = $subject::BIGINT) AS total,
       coalesce(sum(earned), 0)::VARCHAR AS earned, (SELECT account FROM payout_accounts WHERE subject = $subject::BIGINT AND subject >= 0) AS account
     FROM parse_tasks WHERE subject = $subject::BIGINT AND by_person`,
    { subject },
  );
  const { total, earned, account } = sums!;
  return {
    receipts: await receiptsFromRows(sql, rows),
    total: Number(total),
    earned: String(earned),
    ...(typeof account === 'string' && { account }),
  };
};

export interface ReceiptToKeep {
  readonly id: bigint;
  readonly subject: bigint;
  readonly fields: Fields;
  readonly producer: string;
}

const addProducerIfNew = (sql: Sql, producer: string): Promise<void> =>
  sql.run(
    'INSERT INTO producers SELECT coalesce(max(id), 0) + 1, $producer FROM producers HAVING count(*) FILTER (address = $producer) = 0',
    { producer },
  );

/** Inserts one record per line. The lines travel as one JSON array, each in column order. */
const insertReceiptRecords = async (
  sql: Sql,
  { id, subject, fields, producer }: ReceiptToKeep,
  catalogue: Catalogue,
  columns: readonly RecordColumn[],
): Promise<void> => {
  const lines = recordsOf(fields, catalogue).map((record) =>
    columns.map(({ name }) => record[name]?.toString().toWellFormed() ?? null),
  );
  const targets = [
    { name: 'subject', value: '$subject::BIGINT' },
    { name: 'producer', value: 'p.id' },
    { name: IMPORT_ID_COLUMN, value: '-$id::BIGINT' },
    ...columns.map(({ name }, i) => ({ name, value: `line ->> ${i}` })),
  ];
  const selectList = targets.map(({ value }) => value).join(', ');
  await insertRecords(
    sql,
    RECEIPT_DOMAIN,
    targets.map(({ name }) => quoteIdentifier(name)),
    `SELECT ${selectList} FROM (SELECT unnest($lines::JSON::JSON[]) AS line), producers p WHERE p.address = $producer`,
    { id, subject, producer, lines: JSON.stringify(lines) },
  );
};

/** Replaces the receipt's records, omitting attributes that the catalogue lacks. */
export const keepReceipt = async (
  sql: Sql,
  receipt: ReceiptToKeep,
  catalogue: Catalogue,
  columns: readonly RecordColumn[],
): Promise<void> => {
  const { id, fields, producer } = receipt;
  await sql.run("UPDATE receipts SET state = 'kept', message = NULL, fields = $fields WHERE id = $id::BIGINT", {
    id,
    fields: JSON.stringify(fields),
  });
  await addProducerIfNew(sql, producer);
  await dropReceiptRecords(sql, id);
  await insertReceiptRecords(sql, receipt, catalogue, columns);
};
