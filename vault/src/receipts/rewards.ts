/**
 * Decides who earns a receipt's quality reward, and how much (rule K4). A person has one cap and
 * one weekly limit, whatever accounts they name. The enterprise has one cap for its folders.
 *
 * The rewards are tracked in `parse_tasks`, which has one row for each parsed picture:
 * - `claimed` holds the reader's evidence that the receipt can earn a reward, claimed or not.
 * - `account` is NULL until somebody claims the reward, and stays NULL over the weekly limit.
 * - `by_person` is false if the receipt counts for the enterprise.
 * - `repeats` says why a kept receipt lost `claimed`: its purchase has earned, or may have.
 * - `removed_purchase` stands for the receipt of a claim once that is removed.
 * - `verdict` and `score` come from the masters.
 */
import { qualityRewards } from '@scs/protocol/economy';
import type { PotRecord } from '@scs/protocol/log';
import type { Sql } from '../store/database/database.ts';
import type { Payee } from '../store/dividends/amounts.ts';
import { payoutAccountOf, SELF } from '../store/dividends/payout-accounts.ts';
import { IS_REWARDED, UPLOADS, WEEK_MS } from '../store/receipts/erased-uploads.ts';
import {
  areAlike,
  hashedPurchase,
  parsePurchase,
  type Purchase,
  type StoredPurchase,
} from '../store/receipts/purchases.ts';

export const UNSCORED_CLAIMS = 'parse_tasks WHERE verdict IS NULL AND account IS NOT NULL AND claimed IS NOT NULL';

export type Claimant =
  | { readonly byPerson: false; readonly account: string }
  | { readonly byPerson: true; readonly receiptsPerWeek: number | undefined };

const REWARDED_SINCE = `SELECT count(*) FROM ${UPLOADS} WHERE rewarded AND time > $since::BIGINT`;

const hasReachedWeeklyLimit = async (sql: Sql, claimant: Claimant, subject: bigint, time: number): Promise<boolean> => {
  if (!claimant.byPerson || claimant.receiptsPerWeek === undefined) return false;
  const rewarded = await sql.bigint(REWARDED_SINCE, { subject, since: time - WEEK_MS });
  return rewarded >= claimant.receiptsPerWeek;
};

const accountOf = async (sql: Sql, claimant: Claimant, subject: bigint): Promise<string> => {
  if (!claimant.byPerson) return claimant.account;
  const payoutAccount = await payoutAccountOf(sql, subject);
  return payoutAccount?.address ?? SELF;
};

/** No time zone is further ahead of UTC. */
const MAX_AHEAD_MS = 14 * 3_600_000;

type Repeat = 'Rewarded' | 'Erased';

/**
 * Finds the reason why a purchase must not earn again. An erasure leaves nothing of her receipts to
 * compare with, so every purchase up to its day counts as rewarded.
 */
export const repeatOf = async (
  sql: Sql,
  { id, subject, purchase }: { readonly id: bigint; readonly subject: bigint; readonly purchase: Purchase },
  all: readonly StoredPurchase[],
  subjectKey: string,
): Promise<Repeat | undefined> => {
  const earliestDay = Math.min(...purchase[0]!.values.map((date) => Date.parse(date)));
  if (await sql.hasRows(`erasures WHERE id = ${subject} AND time >= ${earliestDay - MAX_AHEAD_MS}`)) return 'Erased';

  const rewarded = await sql.rows(
    `SELECT id, removed_purchase FROM parse_tasks WHERE subject = ${subject} AND id <> ${id} AND ${IS_REWARDED}`,
  );
  const alike = new Set(all.filter((other) => areAlike(purchase, other.purchase)).map((other) => other.id));
  const hashed = hashedPurchase(purchase, subject, subjectKey);
  const isRewarded = rewarded.some(({ id: other, removed_purchase: removed }) =>
    typeof removed === 'string' ? areAlike(hashed, parsePurchase(removed)) : alike.has(other as bigint),
  );
  return isRewarded ? 'Rewarded' : undefined;
};

/** Takes back a person's claim, unless its reward is fixed. */
export const withdrawClaim = (sql: Sql, id: bigint): Promise<void> =>
  sql.run(`UPDATE parse_tasks SET account = NULL WHERE id = ${id} AND by_person AND earned IS NULL`);

/**
 * Claims the reward of a receipt that is being kept, and returns the producer of its records. A
 * claim by the enterprise cannot be taken over.
 */
export const claimReward = async (
  sql: Sql,
  { id, subject }: { readonly id: bigint; readonly subject: bigint },
  claimant: Claimant,
  repeats: Repeat | undefined,
): Promise<string> => {
  const isThisTask = 'subject = $subject::BIGINT AND id = $id::BIGINT';
  const [task] = await sql.rows(`SELECT account, by_person, time FROM parse_tasks WHERE ${isThisTask}`, {
    id,
    subject,
  });
  const { account: claimedBy, by_person: wasByPerson, time } = task!;
  if (typeof claimedBy === 'string' && wasByPerson === false) return claimedBy;

  const { byPerson } = claimant;
  const account = await accountOf(sql, claimant, subject);
  const isNewClaim = claimedBy === null;
  if (isNewClaim && repeats)
    await sql.run(
      `UPDATE parse_tasks SET claimed = NULL, repeats = $repeats WHERE ${isThisTask} AND claimed IS NOT NULL`,
      { id, subject, repeats },
    );
  const isOver = isNewClaim && (await hasReachedWeeklyLimit(sql, claimant, subject, Number(time)));
  // With `due = 0` the task stops waiting for a claim, and can go to the masters.
  await sql.run(
    `UPDATE parse_tasks SET account = $account, by_person = $byPerson, over_limit = $isOver, due = 0 WHERE ${isThisTask} AND verdict IS NULL`,
    { id, subject, account: isOver ? null : account, byPerson, isOver },
  );
  return account;
};

/** A payee as text: a person's subject ID, or the address that the enterprise has named. */
const PAYEE = 'if(by_person, subject::VARCHAR, account)';
const parsePayee = (text: string): Payee => (text.startsWith('0x') ? text : BigInt(text));

const IS_SCORED = 'epoch = $epoch::BIGINT AND score > 0 AND account IS NOT NULL';
const SCORES = `SELECT ${PAYEE} AS payee, sum(score)::BIGINT AS points FROM parse_tasks WHERE ${IS_SCORED} GROUP BY 1`;

/**
 * Returns the points by which a reward is divided: the pot's, or the sum of scores if larger.
 * People who share a receipt each keep its score, so a Vault's scores can add up to more than its
 * points.
 */
const pointsToShare = (sql: Sql, epoch: number, points: bigint): Promise<bigint> =>
  sql.bigint(`SELECT greatest(sum(points), ${points})::BIGINT FROM (${SCORES})`, { epoch });

/**
 * Computes each payee's quality reward from a pot, which is this Vault's earnings in an epoch. The
 * amount `quality.earned` is divided by score, and no payee gets more than `quality.cap`.
 */
export const rewardsOf = async (sql: Sql, { epoch, quality }: PotRecord): Promise<Map<Payee, bigint>> => {
  if (!quality) return new Map();
  const byNumber = `SELECT coalesce(p.payee::VARCHAR, s.payee) AS payee, points
    FROM (${SCORES}) s LEFT JOIN payout_accounts p ON p.subject::VARCHAR = s.payee`;
  const scores = (await sql.rows(byNumber, { epoch })).map((row) => ({
    account: String(row['payee']),
    amount: row['points'] as bigint,
  }));
  const rewards = qualityRewards(scores, { ...quality, points: await pointsToShare(sql, epoch, quality.points) });
  return new Map(rewards.map(({ account, amount }) => [parsePayee(account), amount]));
};

/** Stores each receipt's part of the quality reward, for display. */
export const saveReceiptRewards = async (sql: Sql, { epoch, quality }: PotRecord): Promise<void> => {
  if (!quality) return;
  const points = await pointsToShare(sql, epoch, quality.points);
  // `s.points` is the sum of one payee's scores. The payee's capped reward is divided among their
  // receipts by score. `//` rounds down.
  const payeeReward = `least(${quality.earned}::HUGEINT * s.points // ${points}, ${quality.cap})`;
  await sql.run(
    `UPDATE parse_tasks SET earned = ${payeeReward} * score // s.points
       FROM (${SCORES}) s WHERE ${PAYEE} = s.payee AND ${IS_SCORED} AND earned IS NULL`,
    { epoch },
  );
};
