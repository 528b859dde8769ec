/**
 * Stores consents, and gathers the facts from which `standing.ts` decides who counts (rules C1, C4). A person's
 * wishes come from all her accounts (`wishes.ts`).
 *
 * SQL packs each person's facts into a number. For many people at once, `standingOf` judges every
 * possible number beforehand, and the query keeps those whose number it accepted. So the rule exists
 * once, and a million people need no row in JavaScript.
 */
import { quoteLiteral } from '@scs/protocol/core';
import { consentKinds, type ConsentKind } from '@scs/protocol/resources';
import { ConsentPacker, CONSENTS_PER_ENTRY, type PackedConsents } from '../../journal/packed-consents.ts';
import type { Sql } from '../database/database.ts';
import { accountReferences, NO_ACCOUNTS, type AccountRange, type NewAccounts } from './accounts.ts';
import { noteReturns, STILL_ERASED } from './erasures.ts';
import { standingOf, type ConsentFacts, type Standing } from './standing.ts';
import { uncoveredSql } from './uncovered.ts';
import { everErasedSql, mayHaveNoSql, MOMENT, wishesSql } from './wishes.ts';

/** An aggregate that gives `granted` of the latest entry. */
export const LATEST_CONSENT_SQL = `arg_max(granted, ${MOMENT})`;
/**
 * The time of a grant for which the enterprise stated a ground, in place of the person's decision.
 * It is the earliest time, so that every decision wins over it.
 */
export const GROUND_TIME = 0;

/** A code's two lowest bits give the latest of a person's consents. The others are flags. */
const LATEST = { mask: 3, none: 0, granted: 1, revoked: 2, recorded: 3 } as const;
const BIT = { ownRevocation: 4, erased: 8, basis: 16, objection: 32 } as const;
/** These flags are in no code. Together they cancel `basis`: one of her sources states a basis, and another does not. */
const SOURCE = { covered: 64, uncovered: 128 } as const;
const ALL_CODES = Array.from({ length: 2 * BIT.objection }, (_, code) => code);
const factsOf = (code: number): ConsentFacts => ({
  decision: (['revoked', 'granted'] as const).find((state) => (code & LATEST.mask) === LATEST[state]),
  hasRecordedGrant: (code & LATEST.mask) === LATEST.recorded,
  hasOwnRevocation: (code & BIT.ownRevocation) > 0,
  wasErased: (code & BIT.erased) > 0,
  hasBasis: (code & BIT.basis) > 0,
  objectsElsewhere: (code & BIT.objection) > 0,
});

const objectionsAmongSql = (wishes: string): string =>
  `(SELECT id, usage AS objected, max(time) AS time FROM ${wishes} WHERE usage <> 'matching'
     GROUP BY id, usage HAVING max(moment) % 2 = 1)`;
/**
 * Selects (id, objected, time): the usages on which a person's latest wish is a no. `matching` is no usage.
 * `which` is a condition on `id`.
 */
export const objectionsSql = (which: string): string => objectionsAmongSql(wishesSql(which));

/** Selects the columns `by` and `code`, for the accounts of which anything is known. */
const codesSql = (usages: readonly string[], which: string, by: 'id' | 'id, usage'): string => {
  const asked = `usage IN (${usages.join()})`;
  const eachUsage = `(VALUES (${usages.join('), (')})) asked(usage)`;
  const stated = `(FROM bases WHERE ${asked} AND since IS NOT NULL)`;
  // Objections matter only to a basis. Most people have revoked nothing, and need no grouping.
  const mayObject = `(FROM wishes WHERE time > ${GROUND_TIME} AND (EXISTS ${stated} OR EXISTS (FROM grounds WHERE ${asked}))
    AND id IN (SELECT id FROM wishes WHERE NOT granted))`;
  // Release 9 stored a source's basis as grounds too. Those count as that basis, and not as a command's grant.
  const copies = `grounds WHERE ${asked} AND ${which} AND stated IN (SELECT stated FROM copied_bases)`;
  const latest = `CASE WHEN max(moment) > 0 THEN if(max(moment) % 2 = 0, ${LATEST.granted}, ${LATEST.revoked})
    WHEN sum(grounds) > 0 THEN ${LATEST.recorded} ELSE ${LATEST.none} END`;
  const flags = `(bit_or(bits) & ${ALL_CODES.length - 1} & if(bit_or(bits) < ${SOURCE.covered | SOURCE.uncovered}, -1, ${~BIT.basis}))`;
  return `(WITH wishes AS MATERIALIZED ${wishesSql(which)} SELECT ${by}, ${flags} | ${latest} AS code FROM (
      SELECT id, usage, if(is_erasure, 0, moment) AS moment, if(is_firm, ${BIT.ownRevocation}, 0) AS bits, (wishes.moment = 0)::INTEGER AS grounds
        FROM wishes WHERE ${asked}
      UNION ALL SELECT id, usage, 0, ${BIT.basis}, -1 FROM ${copies}
      UNION ALL SELECT id, usage, 0, ${BIT.basis | SOURCE.covered}, 0 FROM covered JOIN ${stated} USING (source) WHERE ${which}
      UNION ALL SELECT id, usage, 0, ${SOURCE.uncovered}, 0 FROM ${uncoveredSql(which)} WHERE ${asked}
      UNION ALL SELECT id, usage, 0, ${BIT.ownRevocation}, 0 FROM own_revocations WHERE ${asked} AND ${which}
      UNION ALL SELECT id, usage, 0, ${BIT.erased}, 0 FROM ${everErasedSql(which)}, ${eachUsage}
      UNION ALL SELECT id, usage, 0, ${BIT.objection}, 0 FROM ${objectionsAmongSql(mayObject)}, ${eachUsage} WHERE objected <> usage
    ) GROUP BY ${by})`;
};

/**
 * Builds a table expression of the accounts whose standing for `$usage` passes `test`. `which` is a
 * condition on `id`. Accounts of which nothing is known are never selected.
 */
export const standingSql = (test: (standing: Standing) => boolean, which = 'true'): string => {
  const passing = ALL_CODES.reduce(
    (mask, code) => (test(standingOf(factsOf(code))) ? mask | (1n << BigInt(code)) : mask),
    0n,
  );
  return `(SELECT id FROM ${codesSql(['$usage'], which, 'id')} WHERE (${passing}::UBIGINT >> code::UBIGINT) & 1 = 1)`;
};
export const consentingSql = (which: string): string => standingSql(({ counts }) => counts, which);
/** A table expression of the accounts that count for `$usage`. */
export const CONSENTING = consentingSql('true');

/**
 * Gives the same accounts as `consentingSql`, as the `permitted` ones without the `excepted` ones. Grouping a
 * million people by ID is slow. A grant or a basis counts unless something speaks against it
 * (`standing.test.ts`), so only the people who may have said no are judged. The caller must also take out those of
 * `missedSql`.
 */
export const consentingInPartsSql = (which: string): Record<'permitted' | 'excepted', string> => {
  const permitted = `(SELECT id FROM consents WHERE usage = $usage AND granted AND ${which}
    UNION ALL SELECT id FROM covered WHERE ${which} AND source IN (SELECT source FROM bases WHERE usage = $usage AND since IS NOT NULL))`;
  const excepted = `(WITH doubtful AS MATERIALIZED (FROM ${permitted} SEMI JOIN ${mayHaveNoSql(which)} USING (id))
    FROM ${standingSql(({ counts }) => !counts, 'id IN (SELECT id FROM doubtful)')})`;
  return { permitted, excepted };
};

/** Selects the people who have records without a basis, and don't count for `$usage`. It is slow even if there are none. */
export const missedSql = (which: string): string =>
  standingSql(({ counts }) => !counts, `id IN (SELECT id FROM ${uncoveredSql(which)})`);

/** Counts the people in the table expression `people` whom a basis misses, because they object to another usage. */
export const countObjectors = async (sql: Sql, people: string, usages: readonly string[]): Promise<number> => {
  const codes = ALL_CODES.filter((code) => standingOf(factsOf(code)).reason === 'objected');
  const which = `id IN (SELECT id FROM ${mayHaveNoSql('true')} SEMI JOIN ${people} USING (id))`;
  const all = codesSql(usages.map(quoteLiteral), which, 'id, usage');
  return Number(await sql.countRows(`(SELECT DISTINCT id FROM ${all} WHERE code IN (${codes.join()}))`));
};

/** Counts the people in the table expression `people` whom a basis misses, because they also have records without one. */
export const countUncovered = async (sql: Sql, people: string, usages: readonly string[]): Promise<number> => {
  const uncovered = `(FROM ${uncoveredSql('true')} SEMI JOIN ${people} USING (id))`;
  if (!(await sql.hasRows(uncovered))) return 0;
  const codes = ALL_CODES.filter((code) => standingOf(factsOf(code)).reason === 'undecided');
  const all = codesSql(usages.map(quoteLiteral), `id IN (SELECT id FROM ${uncovered})`, 'id, usage');
  const missed = `${all} SEMI JOIN ${uncovered} USING (id, usage) WHERE code IN (${codes.join()})`;
  return Number(await sql.countRows(`(SELECT DISTINCT id FROM ${missed})`));
};

/** Returns a function that gives one person's facts for each usage. */
export const factsAbout = async (sql: Sql, id: bigint): Promise<(usage: ConsentKind) => ConsentFacts> => {
  const rows = await sql.rows(`FROM ${codesSql(consentKinds.map(quoteLiteral), `id = ${id}`, 'id, usage')}`);
  return (usage) => factsOf(Number(rows.find((row) => row['usage'] === usage)?.['code'] ?? 0));
};
export const hasConsented = async (sql: Sql, id: bigint, usage: ConsentKind): Promise<boolean> =>
  sql.hasRows(consentingSql(`id = ${id}`), { usage });

/** One journal entry's part of the added consents. */
interface AddedConsents {
  readonly accounts: NewAccounts;
  readonly packed: readonly PackedConsents[];
}
/**
 * Adds the consents in `source` (columns id, usage, granted, time). `addedConsents` yields their
 * journal entries.
 */
export const addConsents = async (sql: Sql, source: string): Promise<void> => {
  await sql.run(`INSERT INTO consents SELECT id, usage, granted, time FROM ${source} ORDER BY id`);
  if (await sql.hasRows(`${source} SEMI JOIN ${STILL_ERASED} USING (id)`)) await noteReturns(sql, 'true');
};

/** This many accounts are read at a time, which bounds the memory. */
const ACCOUNTS_PER_READ = 1_048_576;
/**
 * Yields the consents in parts of one journal entry each. The order within an entry means nothing,
 * because the time of a consent decides.
 */
const packConsents = async function* (sql: Sql, source: string): AsyncGenerator<readonly PackedConsents[], void> {
  const packer = new ConsentPacker();
  const fullEntries: PackedConsents[][] = [];
  let openEntry: PackedConsents[] = [];
  let count = 0;
  // The packer takes one usage and state at a time. An entry may hold several such groups.
  const groups = await sql.rows(
    `SELECT DISTINCT usage, granted, id - id % ${ACCOUNTS_PER_READ} AS first FROM ${source} ORDER BY granted, usage, first`,
  );
  for (const group of groups) {
    const { usage, granted, first } = group as { usage: string; granted: boolean; first: bigint };
    await sql.sums(
      `SELECT id::UINTEGER AS account, time::BIGINT FROM ${source}
         WHERE usage = $usage AND granted = $granted AND id >= ${first} AND id < ${first} + ${ACCOUNTS_PER_READ} ORDER BY account`,
      { usage, granted },
      (id, time) => {
        packer.add(id, time);
        count++;
        if (count % CONSENTS_PER_ENTRY > 0) return;
        openEntry.push(...packer.take(usage, granted));
        fullEntries.push(openEntry);
        openEntry = [];
      },
    );
    openEntry.push(...packer.take(usage, granted));
    yield* fullEntries.splice(0);
  }
  if (openEntry.length > 0) yield openEntry;
};
/** Yields at least one journal entry for the added consents, with the new accounts first. */
export const addedConsents = async function* (
  sql: Sql,
  source: string,
  range: AccountRange,
): AsyncGenerator<AddedConsents, void> {
  // The last piece of accounts is held back, and shares an entry with the first consents.
  let accounts: NewAccounts = NO_ACCOUNTS;
  for (const piece of accountReferences(range)) {
    if (accounts !== NO_ACCOUNTS) yield { accounts, packed: [] };
    accounts = piece;
  }
  let yielded = false;
  for await (const packed of packConsents(sql, source)) {
    yield { accounts, packed };
    accounts = NO_ACCOUNTS;
    yielded = true;
  }
  if (!yielded) yield { accounts, packed: [] };
};
