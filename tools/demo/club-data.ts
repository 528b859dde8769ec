/**
 * The made-up part of examples/campaign-lift: e-mail addresses, and the loyalty club's records.
 * The campaigns, their days and their recipients are those of The Complete Journey.
 */
import type { DuckDBConnection } from '@duckdb/node-api';

/**
 * Builds the SQL of a pseudo-random number from 0 to 99. It is a hash of the SQL expressions
 * `parts`, so it is the same on every machine and version.
 */
export const drawSql = (...parts: readonly string[]): string => {
  const seed = parts.join(" || '/' || ");
  const firstHexDigits = `substr(md5('symphony-demo-1/' || ${seed}), 1, 8)`;
  return `('0x' || ${firstHexDigits})::BIGINT % 100`;
};

/** The three largest campaigns of the data, and one whose two weeks overlap with the last. */
const CAMPAIGNS =
  "(VALUES (8, 'spring'), (13, 'summer'), (17, 'harvest'), (18, 'autumn')) named(campaign_id, campaign)";
/** The club also has members whom no retailer knows. Their numbers lie above all households'. */
const STRANGERS = 400;
const FIRST_STRANGER = 10_000;

const MEMBER_PERCENT = 80;
const NO_ADDRESS_PERCENT = 5;
const NO_CONSENT_PERCENT = 5;

/**
 * Creates the table `address` (household_id, person, email) from `home` (household_id, vault).
 *
 * The data have one retailer, so nobody shops at several. Some pairs of households in two Vaults
 * are therefore made one person:
 * 1. `ranked` numbers the households of each Vault and age band, as `place`.
 * 2. Up to three households share an age band and a place, one in each Vault. The window `pair`
 *    sets apart the one in Vault `place % 3`.
 * 3. At even places, the other two become one person.
 *
 * With the club, nobody is then in more than three Vaults.
 */
export const addAddresses = (db: DuckDBConnection, raw: string): Promise<unknown> => {
  const hasAddress = `${drawSql('household_id', "'address'")} >= ${NO_ADDRESS_PERCENT}`;
  return db.run(`CREATE TABLE address AS
    WITH ranked AS (
      SELECT household_id, vault, coalesce(age, '') AS age,
        row_number() OVER (PARTITION BY vault, age ORDER BY household_id) AS place
      FROM home LEFT JOIN '${raw}/demographics.parquet' USING (household_id)
    ), linked AS (
      SELECT household_id, if(place % 2 = 0, min(household_id) OVER pair, household_id) AS person
      FROM ranked WINDOW pair AS (PARTITION BY age, place, vault = place % 3)
    )
    SELECT *, if(${hasAddress}, 'household.' || person || '@example.org', NULL) AS email FROM linked`);
};

export interface ClubFiles {
  /** A CSV file as a mailing tool writes it, which has only hashes of the addresses. */
  readonly contacts: string;
  readonly consents: string;
}

const createMembers = (db: DuckDBConnection): Promise<unknown> =>
  db.run(`CREATE TABLE member AS
    SELECT DISTINCT person FROM address WHERE ${drawSql('person', "'member'")} < ${MEMBER_PERCENT}
    UNION ALL SELECT ${FIRST_STRANGER} + range FROM range(${STRANGERS})`);

/**
 * Writes a row for each campaign that a member was sent. The data have no hold-out group, so the
 * members who did not get the autumn campaign count as one.
 */
const writeContacts = (db: DuckDBConnection, raw: string, file: string): Promise<unknown> =>
  db.run(`COPY (
    SELECT 'member-' || person AS "Member", '0x' || sha256('symphony-demo-1/producer/' || person) AS "Account",
      sha256('household.' || person || '@example.org') AS "Email SHA256", campaign AS "Campaign",
      if(sent.household_id IS NULL, 'held_out', 'sent') AS "Group", start_date::DATE AS "Sent on"
    FROM member CROSS JOIN ${CAMPAIGNS} JOIN '${raw}/campaign_descriptions.parquet' USING (campaign_id)
    LEFT JOIN '${raw}/campaigns.parquet' sent ON sent.campaign_id = named.campaign_id AND sent.household_id = person
    WHERE campaign = 'autumn' OR sent.household_id IS NOT NULL
    ORDER BY ALL
  ) TO '${file}' (FORMAT csv)`);

const writeConsents = (db: DuckDBConnection, file: string): Promise<unknown> => {
  const hasConsented = `${drawSql('person', "'club'", 'usage')} >= ${NO_CONSENT_PERCENT}`;
  return db.run(`COPY (
    SELECT 'member-' || person AS subject, usage, 'granted' AS state, '2017-01-01T00:00:00Z' AS time
    FROM member, unnest(['analytics', 'training', 'matching']) t(usage) WHERE ${hasConsented}
    ORDER BY ALL
  ) TO '${file}' (FORMAT csv)`);
};

/** Call `addAddresses` first. `raw` is the folder of The Complete Journey's Parquet files. */
export const writeClub = async (db: DuckDBConnection, raw: string, to: ClubFiles): Promise<void> => {
  await createMembers(db);
  await writeContacts(db, raw, to.contacts);
  await writeConsents(db, to.consents);
};
