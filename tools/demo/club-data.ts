/**
 * The made-up part of examples/campaign-lift: e-mail addresses, and the loyalty club's records.
 * The campaigns, their days and their recipients are those of The Complete Journey.
 */
import type { DuckDBConnection } from '@duckdb/node-api';

/** Builds the SQL of a number from 0 to 99, which is the same on every machine and version. */
export const drawSql = (...parts: readonly string[]): string =>
  `('0x' || substr(md5('symphony-demo-1/' || ${parts.join(" || '/' || ")}), 1, 8))::BIGINT % 100`;

/** The three largest campaigns of the data, and one whose two weeks overlap with the last. */
const CAMPAIGNS =
  "(VALUES (8, 'spring'), (13, 'summer'), (17, 'harvest'), (18, 'autumn')) named(campaign_id, campaign)";
const STRANGERS = 400;

/**
 * Creates `address` (household_id, person, email) from `home`. The data have one retailer, so
 * nobody shops at several. Some pairs of accounts of one age at two retailers therefore get one
 * address. With the club, nobody is in more than three Vaults. One in twenty addresses is unknown.
 */
export const addAddresses = (db: DuckDBConnection, raw: string): Promise<unknown> =>
  db.run(`CREATE TABLE address AS
    WITH ranked AS (
      SELECT household_id, vault, coalesce(age, '') AS age,
        row_number() OVER (PARTITION BY vault, age ORDER BY household_id) AS place
      FROM home LEFT JOIN '${raw}/demographics.parquet' USING (household_id)
    ), linked AS (
      SELECT household_id, if(place % 2 = 0, min(household_id) OVER pair, household_id) AS person
      FROM ranked WINDOW pair AS (PARTITION BY age, place, vault = place % 3)
    )
    SELECT *, if(${drawSql('household_id', "'address'")} >= 5, 'household.' || person || '@example.org', NULL) AS email FROM linked`);

export interface ClubFiles {
  /** A CSV file as a mailing tool writes it, which has only hashes of the addresses. */
  readonly contacts: string;
  readonly consents: string;
}

/**
 * Four in five people are members, beside some whom no retailer knows. The data have no hold-out,
 * so the members who did not get the autumn campaign count as one.
 */
export const writeClub = async (db: DuckDBConnection, raw: string, to: ClubFiles): Promise<void> => {
  await db.run(`CREATE TABLE member AS
    SELECT DISTINCT person FROM address WHERE ${drawSql('person', "'member'")} < 80
    UNION ALL SELECT 10000 + range FROM range(${STRANGERS})`);
  await db.run(`COPY (
    SELECT 'member-' || person AS "Member", '0x' || sha256('symphony-demo-1/producer/' || person) AS "Account",
      sha256('household.' || person || '@example.org') AS "Email SHA256", campaign AS "Campaign",
      if(sent.household_id IS NULL, 'held_out', 'sent') AS "Group", start_date::DATE AS "Sent on"
    FROM member CROSS JOIN ${CAMPAIGNS} JOIN '${raw}/campaign_descriptions.parquet' USING (campaign_id)
    LEFT JOIN '${raw}/campaigns.parquet' sent ON sent.campaign_id = named.campaign_id AND sent.household_id = person
    WHERE campaign = 'autumn' OR sent.household_id IS NOT NULL
    ORDER BY ALL
  ) TO '${to.contacts}' (FORMAT csv)`);
  await db.run(`COPY (
    SELECT 'member-' || person AS subject, usage, 'granted' AS state, '2017-01-01T00:00:00Z' AS time
    FROM member, unnest(['analytics', 'training', 'matching']) t(usage) WHERE ${drawSql('person', "'club'", 'usage')} >= 5
    ORDER BY ALL
  ) TO '${to.consents}' (FORMAT csv)`);
};
