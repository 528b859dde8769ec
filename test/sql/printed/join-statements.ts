/** The questions that companies ask together, each in several spellings. They mean the same in PostgreSQL and DuckDB. */
import type { Companies } from './companies.ts';
import type { Statement } from './statements.ts';

/** Undefined if the companies' files don't suit it. */
type Spelling = (companies: Companies) => Statement | undefined;

/** These columns are tame in every row. */
const tame =
  (sql: string, ...columns: string[]): Spelling =>
  () => ({ sql, tameColumns: () => columns });

/** These columns read people's orders, so they are tame only where nobody orders nearly every day. */
const ofOrders =
  (sql: string, ...columns: string[]): Spelling =>
  ({ hasRegulars }) => ({ sql, tameColumns: () => (hasRegulars ? [] : columns) });

/** The column `sales` adds up amounts by channel, so clipping falls on one of its cells. */
const byChannel =
  (sql: string): Spelling =>
  () => ({ sql, tameColumns: () => [], heavyColumns: ([channel]) => (channel === 'phone' ? ['sales'] : []) });

const onlyIf =
  (suits: (companies: Companies) => boolean, spelling: Spelling): Spelling =>
  (companies) =>
    suits(companies) ? spelling(companies) : undefined;

/** Two tables of one Vault match by an address only where that names one subject. */
const ifUnshared = (spelling: Spelling): Spelling => onlyIf(({ sharesAddresses }) => !sharesAddresses, spelling);
const ifNumbered = (spelling: Spelling): Spelling => onlyIf(({ hasIds }) => hasIds, spelling);

const PEOPLE = 'count(DISTINCT email) AS n';
const BUYERS = 'email IN (SELECT email FROM orders)';
const VIEWS = 'SELECT email, count(*) AS views FROM ads GROUP BY 1';
const ARMS = 'SELECT email, max(arm) AS arm, min(seen) AS reached FROM ads GROUP BY 1';
const OUTCOMES = `WITH m AS (${ARMS}), p AS (
  SELECT m.email, arm, least(count(o.email), 1) AS bought, coalesce(sum(amount), 0) AS spent
  FROM m LEFT JOIN orders o ON o.email = m.email AND sold - reached BETWEEN 0 AND 27 GROUP BY 1, 2)`;
const LAST_TOUCH = `orders o JOIN LATERAL (
  SELECT campaign FROM ads a WHERE a.email = o.email AND seen <= sold ORDER BY seen DESC, campaign LIMIT 1) t ON true`;

export const JOIN_FORMS: Readonly<Record<string, readonly Spelling[]>> = {
  overlap: [
    tame(`SELECT tier AS k, segment AS k2, ${PEOPLE} FROM viewers JOIN accounts USING (email) GROUP BY 1, 2`, 'n'),
    tame(`SELECT segment AS k, ${PEOPLE} FROM accounts WHERE ${BUYERS} GROUP BY 1`, 'n'),
    tame('SELECT count(*) AS n FROM (SELECT email FROM viewers INTERSECT SELECT email FROM orders) shared', 'n'),
    tame('SELECT tier AS k, count(*) AS n FROM viewers v JOIN accounts a ON a.email = v.email GROUP BY 1', 'n'),
    tame(
      `SELECT channel AS k, ${PEOPLE} FROM orders JOIN viewers USING (email) JOIN accounts USING (email) GROUP BY 1`,
      'n',
    ),
    tame(
      `SELECT tier AS k, 100.0 * count(DISTINCT a.email) / count(DISTINCT v.email) AS rate
       FROM viewers v LEFT JOIN accounts a ON a.email = v.email GROUP BY 1`,
      'rate',
    ),
    ifNumbered(
      tame(
        'SELECT segment AS k, count(DISTINCT v.customer_id) AS n FROM viewers v JOIN accounts a ON a.email = v.email GROUP BY 1',
        'n',
      ),
    ),
    tame(
      `SELECT v.email IS NOT NULL AS k, a.email IS NOT NULL AS k2, count(DISTINCT coalesce(v.email, a.email)) AS n
       FROM viewers v FULL JOIN accounts a ON a.email = v.email GROUP BY 1, 2`,
      'n',
    ),
    tame(
      `SELECT postcode AS k, ${PEOPLE} FROM viewers JOIN accounts USING (email) WHERE postcode LIKE 'N%' GROUP BY 1`,
      'n',
    ),
    // Most of these 108 cells are near the minimum.
    tame(
      `SELECT tier AS k, region AS k2, segment AS k3, verified AS k4, ${PEOPLE}
       FROM viewers JOIN accounts USING (email) GROUP BY 1, 2, 3, 4`,
    ),
  ],

  reach: [
    tame(`SELECT campaign AS k, ${PEOPLE}, count(*) AS views FROM ads WHERE ${BUYERS} GROUP BY 1`, 'n', 'views'),
    tame('SELECT count(*) AS n FROM (SELECT email FROM ads UNION SELECT email FROM accounts) anybody', 'n'),
    tame(`SELECT campaign AS k, segment AS k2, ${PEOPLE} FROM ads JOIN accounts USING (email) GROUP BY 1, 2`, 'n'),
    tame(
      `SELECT campaign AS k, ${PEOPLE} FROM ads a
       WHERE NOT EXISTS (SELECT 1 FROM accounts b WHERE b.email = a.email) GROUP BY 1`,
      'n',
    ),
    tame(
      `SELECT source AS k, ${PEOPLE} FROM (
         SELECT email, campaign AS source FROM ads UNION ALL SELECT email, 'bank' FROM accounts) touches GROUP BY 1`,
      'n',
    ),
    // A reach curve: the buyers who saw at least k ads.
    tame(
      `SELECT k, sum(count(*)) OVER (ORDER BY k DESC) AS n
       FROM (SELECT least(views, 3) AS k FROM (${VIEWS}) v WHERE ${BUYERS}) buyers GROUP BY 1`,
      'n',
    ),
    ifUnshared(
      tame(
        `SELECT tier AS k, count(DISTINCT v.email) AS n
         FROM viewers v JOIN orders o ON o.email = v.email JOIN ads a ON a.email = o.email GROUP BY 1`,
        'n',
      ),
    ),
  ],

  frequency: [
    tame(`SELECT least(views, 4) AS k, count(*) AS n FROM (${VIEWS}) v WHERE ${BUYERS} GROUP BY 1`, 'n'),
    tame(`SELECT segment AS k, avg(views) AS mean FROM (${VIEWS}) v JOIN accounts USING (email) GROUP BY 1`, 'mean'),
    tame(
      `SELECT campaign AS k, 1.0 * count(*) / count(DISTINCT email) AS mean FROM ads WHERE ${BUYERS} GROUP BY 1`,
      'mean',
    ),
    ofOrders(
      `SELECT CASE WHEN views > 2 THEN 'often' ELSE 'seldom' END AS k, ${PEOPLE}, sum(items) AS items
       FROM (${VIEWS}) v JOIN orders USING (email) GROUP BY 1`,
      'n',
      'items',
    ),
    ifUnshared(
      tame(
        `SELECT tier AS k, count(*) AS views
         FROM accounts b JOIN ads a ON a.email = b.email JOIN viewers v ON v.email = b.email GROUP BY 1`,
        'views',
      ),
    ),
  ],

  attribution: [
    byChannel('SELECT channel AS k, sum(amount) AS sales FROM orders JOIN viewers USING (email) GROUP BY 1'),
    ofOrders(`SELECT campaign AS k, count(*) AS n, sum(amount) AS sales FROM ${LAST_TOUCH} GROUP BY 1`, 'n'),
    byChannel(
      'SELECT channel AS k, sum(amount) AS sales FROM orders WHERE email IN (SELECT email FROM ads) GROUP BY 1',
    ),
    byChannel(
      `SELECT channel AS k, sum(amount) AS sales FROM orders o
       WHERE EXISTS (SELECT 1 FROM ads a WHERE a.email = o.email AND seen <= sold) GROUP BY 1`,
    ),
    ofOrders(
      `SELECT campaign AS k, count(*) AS n FROM ads a JOIN orders o ON o.email = a.email
       WHERE sold - seen BETWEEN 0 AND 13 GROUP BY 1`,
      'n',
    ),
    byChannel(
      `SELECT channel AS k, 100.0 * sum(amount) / sum(sum(amount)) OVER () AS sales
       FROM orders JOIN viewers USING (email) GROUP BY 1`,
    ),
    byChannel('SELECT channel AS k, avg(amount) AS sales FROM orders JOIN viewers USING (email) GROUP BY 1'),
    ofOrders(
      `SELECT campaign AS k, count(*) AS n FROM (
         SELECT campaign, row_number() OVER (PARTITION BY a.email ORDER BY seen, campaign) AS place
         FROM ads a JOIN orders o ON o.email = a.email AND sold >= seen) touches WHERE place = 1 GROUP BY 1`,
      'n',
    ),
    // Each buyer is shared evenly among the ads that they saw.
    tame(
      `SELECT campaign AS k, sum(1.0 / touches) AS n FROM (
         SELECT campaign, count(*) OVER (PARTITION BY a.email) AS touches
         FROM ads a JOIN (SELECT DISTINCT email FROM orders) o ON o.email = a.email) shares GROUP BY 1`,
      'n',
    ),
    byChannel(
      `SELECT channel AS k, sum(amount) AS sales FROM orders o JOIN accounts b ON b.email = o.email
       WHERE o.email IN (SELECT email FROM viewers) GROUP BY 1`,
    ),
  ],

  lift: [
    ofOrders(`${OUTCOMES} SELECT arm AS k, 100 * avg(bought) AS rate, avg(spent) AS mean FROM p GROUP BY 1`, 'rate'),
    tame(
      `SELECT arm AS k, 100 * avg(CASE WHEN ${BUYERS} THEN 1 ELSE 0 END) AS rate FROM (${ARMS}) m GROUP BY 1`,
      'rate',
    ),
    ofOrders(
      `${OUTCOMES}, arms AS (SELECT arm, 100 * avg(bought) AS rate FROM p GROUP BY 1)
       SELECT s.rate - h.rate AS lift FROM arms s, arms h WHERE s.arm = 'sent' AND h.arm = 'held'`,
      'lift',
    ),
    tame(
      `SELECT arm AS k, 100.0 * count(DISTINCT o.email) / count(DISTINCT a.email) AS rate
       FROM ads a LEFT JOIN orders o ON o.email = a.email GROUP BY 1`,
      'rate',
    ),
    tame(
      `SELECT segment AS k,
         100.0 * count(o.email) FILTER (WHERE arm = 'sent') / count(*) FILTER (WHERE arm = 'sent')
         - 100.0 * count(o.email) FILTER (WHERE arm = 'held') / count(*) FILTER (WHERE arm = 'held') AS lift
       FROM (${ARMS}) m JOIN accounts b ON b.email = m.email
       LEFT JOIN (SELECT DISTINCT email FROM orders) o ON o.email = m.email GROUP BY 1`,
      'lift',
    ),
  ],
};
