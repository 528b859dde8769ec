/**
 * The data stored about a subject, and who used it for what (rule C4). It is meant for the subject
 * and must never be logged.
 */
import { isDeepStrictEqual } from 'node:util';
import { quoteIdentifier } from '@scs/protocol/core';
import { usages, type Usage } from '@scs/protocol/governance';
import { consentKinds, type ConsentKind } from '@scs/protocol/resources';
import type { RecordColumn } from '@scs/ingest/staging';
import { keysOf, type SubjectKey } from './subject-keys.ts';
import { coverBegunSql } from './bases.ts';
import { passedEndsSql } from './consent-ends.ts';
import { factsAbout, GROUND_TIME } from './consents.ts';
import { type Row, type Sql } from '../database/database.ts';
import { featuresOf, type SubjectFeatures } from '../snapshots/features.ts';
import { recordsOfReadSet } from '../snapshots/read-set.ts';
import { originColumns, ORIGINS_JOIN } from '../quality.ts';
import { CHARGING_RESERVATIONS } from '../budget/cohorts.ts';
import { LEDGER_OF_RANGE } from '../budget/ledger.ts';
import { joinOfRow, type JoinTerms } from '../budget/reservations.ts';
import { recordsTable } from '../database/schema.ts';
import type { Decision } from './decision-rows.ts';
import { standingOf, type ConsentFacts, type Standing } from './standing.ts';
import { subjectId } from './subjects.ts';
import type { VaultStore } from '../vault-store.ts';

export type SubjectRecord = Readonly<Record<string, string | null>>;
export interface DomainRecords {
  readonly domain: string;
  /** The total count, which may exceed the length of `records`. */
  readonly total: bigint;
  readonly columns: readonly string[];
  readonly records: readonly SubjectRecord[];
}
export interface SubjectConsents {
  /** Every usage, and `matching` if the subject has decided on it or a basis covers it. */
  readonly consents: readonly {
    readonly usage: ConsentKind;
    readonly granted: boolean;
    /** It is absent where the subject's latest decision, or the lack of one, explains the state. */
    readonly reason?: Exclude<Standing['reason'], 'granted' | 'revoked' | 'undecided'>;
  }[];
  readonly history: readonly {
    readonly usage: string;
    readonly state: 'granted' | 'revoked';
    readonly time: string;
    /** The ground that the enterprise stated, where the subject did not decide. */
    readonly basis?: string;
    readonly notice?: string;
  }[];
}
/** A task that the subject was charged for (B4), whether or not their records matched it. */
export interface SubjectUse {
  readonly task: string;
  readonly domain: string;
  readonly usage: string;
  readonly submitter: string;
  readonly state: string;
  readonly microRho: string;
  /** Present for a join. Nobody here knows whether the subject was matched. */
  readonly join?: JoinTerms;
  /**
   * RFC 3339 timestamps. They are null after a journal replay, because the journal does not record
   * them.
   */
  readonly reservedAt: string | null;
  readonly openedAt: string | null;
  readonly releasedAt: string | null;
}
export interface SubjectUses {
  readonly uses: readonly SubjectUse[];
  /** The budget in micro-rho by usage, over all domains. */
  readonly spendings: readonly { readonly usage: Usage; readonly reserved: bigint; readonly spent: bigint }[];
  /** The accesses to this subject's data other than by tasks. */
  readonly accesses: readonly { readonly time: string; readonly what: string; readonly by: string }[];
}
export interface SubjectView extends SubjectConsents, Pick<SubjectUses, 'uses' | 'accesses'> {
  readonly records: Readonly<Record<string, readonly SubjectRecord[]>>;
  readonly features: readonly SubjectFeatures[];
  /** The domains and lists that may be truncated. The subject's export is complete. */
  readonly cut?: readonly string[];
}
/** The limit per domain in the operator's view. */
const MAX_RECORDS = 100_000;
/** Lists show only the latest entries. The export has the older ones. */
const MAX_LISTED = 10_000;

const textOf = (value: unknown): string | null => {
  if (value instanceof Date) return value.toISOString().slice(0, 10);
  return typeof value === 'string' || typeof value === 'bigint' ? String(value) : null;
};
const timeOf = (value: unknown): string | null =>
  value === null || value === undefined ? null : new Date(Number(value)).toISOString();

export const subjectViewColumns = (store: VaultStore, domain: string): readonly string[] => {
  const columns = store.storedColumns.get(domain)!;
  return [...columns.map(({ name }) => name), 'producer', ...Object.keys(originColumns(columns))];
};
const displayValueSql = ({ name, type, places = 0 }: RecordColumn): string => {
  const stored = `r.${quoteIdentifier(name)}`;
  if (type === 'identifier') return `replace(${stored}::VARCHAR, '-', '')`;
  if (type === 'decimal') {
    // A decimal is stored as a whole number of units, such as 0.01.
    const unit = (10 ** -places).toFixed(places);
    return `(${stored}::DECIMAL(19, 0) * ${unit})::VARCHAR`;
  }
  if (type === 'boolean') return `(${stored} <> 0)::VARCHAR`;
  return type === 'timestamp' ? `make_timestamp(${stored})::VARCHAR` : stored;
};
/** Builds the query for the records of account `$id`. */
export const subjectRecordsSql = (store: VaultStore, domain: string): string => {
  const columns = store.storedColumns.get(domain)!;
  const read = [
    ...columns.map((column) => `${displayValueSql(column)} AS ${quoteIdentifier(column.name)}`),
    'address AS producer',
    ...Object.values(originColumns(columns)),
  ];
  return `SELECT ${read.join(', ')} FROM ${recordsTable(domain)} r JOIN producers p ON p.id = r.producer ${ORIGINS_JOIN} WHERE subject = $id::BIGINT`;
};
export const recordOf = (row: Row): SubjectRecord =>
  Object.fromEntries(Object.entries(row).map(([name, value]) => [name, textOf(value)]));
/** Returns the latest `limit` records of each domain. */
const recordsOf = async (sql: Sql, store: VaultStore, id: bigint, limit: number): Promise<DomainRecords[]> => {
  const held: DomainRecords[] = [];
  for (const [domain, columns] of store.storedColumns) {
    const total = await sql.countRows(`${recordsTable(domain)} WHERE subject = $id::BIGINT`, { id });
    const times = columns.filter(({ type }) => type === 'date' || type === 'timestamp');
    const order = [...times.map(({ name }) => `${quoteIdentifier(name)} DESC`), 'COLUMNS(*)'].join(', ');
    const rows = await sql.rows(`FROM (${subjectRecordsSql(store, domain)}) ORDER BY ${order} LIMIT ${limit}`, { id });
    held.push({ domain, total, columns: subjectViewColumns(store, domain), records: rows.map(recordOf) });
  }
  return held;
};

/** Builds a query for the latest rows of `select`, in ascending order. */
const latestRowsSql = (select: string, order: string): string =>
  `FROM (${select} ORDER BY ${order} DESC LIMIT ${MAX_LISTED}) ORDER BY ${order}`;
/**
 * Selects the consents `c` of account `$id`. A grant comes with the notice `n` that the person saw,
 * or with the ground `g` that the enterprise stated, and then has the time of that statement.
 * A source's legal basis is listed in the same way, while the manifest states it.
 */
export const HISTORY = `FROM (SELECT c.usage, granted, coalesce(stated, time) AS time, basis, notice FROM (FROM consents WHERE id = $id::BIGINT) c
  LEFT JOIN (FROM grounds WHERE id = $id::BIGINT) g ON g.usage = c.usage AND granted AND time = ${GROUND_TIME}
  LEFT JOIN (FROM notices WHERE id = $id::BIGINT) n ON n.usage = c.usage AND granted AND time = granted_at
  UNION ALL SELECT usage, granted, time, NULL, NULL FROM ${passedEndsSql('id = $id::BIGINT')} ANTI JOIN consents USING (id, usage, granted, time)
  UNION ALL SELECT usage, true, stated, basis, NULL FROM ${coverBegunSql('id = $id::BIGINT')})`;
export const consentHistoryEntryOf = (row: Row): SubjectConsents['history'][number] => ({
  usage: String(row['usage']),
  state: row['granted'] === true ? 'granted' : 'revoked',
  time: timeOf(row['time'])!,
  ...(typeof row['basis'] === 'string' && { basis: row['basis'] }),
  ...(typeof row['notice'] === 'string' && { notice: row['notice'] }),
});
/** Adds the revocations that the database may not show yet. */
const withRevocations = (facts: ConsentFacts, usage: ConsentKind, revoked: readonly Decision[]): ConsentFacts => {
  if (revoked.some((one) => one.usage === usage)) return { ...facts, decision: 'revoked' };
  return revoked.some((one) => one.usage !== 'matching') ? { ...facts, objectsElsewhere: true } : facts;
};
export const grantedOf = async (
  sql: Sql,
  id: bigint,
  revoked: readonly Decision[] = [],
): Promise<SubjectConsents['consents']> => {
  const factsFor = await factsAbout(sql, id);
  return consentKinds.flatMap((usage) => {
    const facts = withRevocations(factsFor(usage), usage, revoked);
    if (usage === 'matching' && !facts.decision && !facts.hasRecordedGrant && !facts.hasBasis) return [];
    const { counts, reason } = standingOf(facts);
    const isPlain = reason === 'granted' || reason === 'revoked' || reason === 'undecided';
    return [{ usage, granted: counts, ...(!isPlain && { reason }) }];
  });
};
const consentsOf = async (sql: Sql, id: bigint, revoked: readonly Decision[] = []): Promise<SubjectConsents> => {
  const stored = (await sql.rows(latestRowsSql(HISTORY, 'time'), { id })).map(consentHistoryEntryOf);
  const unstored = revoked
    .map((revocation) => consentHistoryEntryOf({ ...revocation }))
    .filter((entry) => !stored.some((other) => isDeepStrictEqual(other, entry)));
  return { consents: await grantedOf(sql, id, revoked), history: [...stored, ...unstored].slice(-MAX_LISTED) };
};

export const useOf = (row: Row): SubjectUse => ({
  task: String(row['task']),
  domain: recordsOfReadSet(String(row['domain'])),
  usage: String(row['usage']),
  submitter: String(row['submitter']),
  state: String(row['state']),
  microRho: String(row['amount']),
  ...joinOfRow(row),
  reservedAt: timeOf(row['reserved_at']),
  openedAt: timeOf(row['opened_at']),
  releasedAt: timeOf(row['released_at']),
});
const accessTimeSql = (what: string): string =>
  `(SELECT max(time) FROM access a WHERE a.task = r.task AND a.what = '${what}')`;
/** The columns that `useOf` reads, for the reservation `r`. */
export const USE_COLUMNS = `r.id AS number, r.task, r.domain, r.usage, r.submitter, r.state, r.join_terms,
  CASE r.state WHEN 'committed' THEN r.used ELSE r.ask END AS amount, ${accessTimeSql('reserved')} AS reserved_at,
  ${accessTimeSql('opened')} AS opened_at, ${accessTimeSql('released')} AS released_at`;

/** Selects the tasks that charge account `$id`. A `released` reservation gave its budget back. */
const USES = `SELECT ${USE_COLUMNS} FROM reservations r JOIN ${CHARGING_RESERVATIONS} s ON s.reservation = r.id
  WHERE r.state <> 'released'`;
const accessesAfter = (time: string): string =>
  `SELECT time, what, "by" FROM access WHERE (account = $id::BIGINT AND time > ${time}) OR (account IS NULL AND task IS NULL)`;
const atLastErasure = (column: 'reservation' | 'time'): string =>
  `(SELECT coalesce(max(e.${column}), -1) FROM erasures e WHERE e.id = $id::BIGINT)`;
/** The owner accounts for every charge of a budget, which an erasure does not reset. */
const WHOLE_LOG = { uses: USES, accesses: accessesAfter('-1') };
/** A person who returns after her erasure sees only what has followed it. */
export const OWN_LOG = {
  uses: `${USES} AND r.id > ${atLastErasure('reservation')}`,
  accesses: accessesAfter(atLastErasure('time')),
};
export const accessOf = (row: Row): SubjectUses['accesses'][number] => ({
  time: timeOf(row['time'])!,
  what: String(row['what']),
  by: String(row['by']),
});
export const spendingsOf = async (sql: Sql, id: bigint): Promise<SubjectUses['spendings']> => {
  const ledger = await sql.rows(`FROM ${LEDGER_OF_RANGE}`, { from: id, below: id + 1n });
  return usages.map((usage) => {
    const row = ledger.find((entry) => entry['usage'] === usage);
    return {
      usage,
      reserved: (row?.['reserved'] as bigint | undefined) ?? 0n,
      spent: (row?.['spent'] as bigint | undefined) ?? 0n,
    };
  });
};
const usesOf = async (sql: Sql, id: bigint, log = OWN_LOG): Promise<SubjectUses> => ({
  uses: (await sql.rows(latestRowsSql(log.uses, 'number'), { id })).map(useOf),
  spendings: await spendingsOf(sql, id),
  accesses: (await sql.rows(latestRowsSql(log.accesses, 'time'), { id })).map(accessOf),
});

/**
 * Runs `read` on a subject's account, or returns `fallback`. `what` names a slow read in the log.
 */
const readForSubject = <T>(
  what: string,
  { store, subject }: { readonly store: VaultStore; readonly subject: string },
  fallback: T,
  read: (sql: Sql, id: bigint) => Promise<T>,
): Promise<T> =>
  store.database.read(async (sql) => {
    const id = await subjectId(sql, subject);
    return id === undefined ? fallback : read(sql, id);
  }, what);

/** All lists are empty for an unknown subject. */
export const readSubjectRecords = (
  store: VaultStore,
  subject: string,
  limit: number,
): Promise<readonly DomainRecords[]> => {
  const none = [...store.storedColumns.keys()].map((domain) => ({ domain, total: 0n, columns: [], records: [] }));
  return readForSubject('held', { store, subject }, none, (sql, id) => recordsOf(sql, store, id, limit));
};
export const readSubjectFeatures = (store: VaultStore, subject: string): Promise<readonly SubjectFeatures[]> =>
  readForSubject<readonly SubjectFeatures[]>('features', { store, subject }, [], featuresOf);

/**
 * Reads a subject's consents, including the `bypassed` revocations, which may so far be only in the
 * journal's copy. The reply to a revocation lists the consents, and must not wait for the database.
 */
export const readSubjectConsents = (store: VaultStore, subject: string): Promise<SubjectConsents> => {
  const { bypassed, database } = store;
  const read = async (sql: Sql): Promise<SubjectConsents> => {
    const id = await subjectId(sql, subject);
    if (id === undefined) return { consents: usages.map((usage) => ({ usage, granted: false })), history: [] };
    const revocations = bypassed.filter((revocation) => revocation.id === id);
    return consentsOf(sql, id, revocations);
  };
  return bypassed.length === 0 ? database.read(read, 'consents') : database.readAtOnce(read);
};
export const readSubjectUses = (store: VaultStore, subject: string): Promise<SubjectUses> =>
  readForSubject(
    'uses',
    { store, subject },
    { uses: [], spendings: usages.map((usage) => ({ usage, reserved: 0n, spent: 0n })), accesses: [] },
    usesOf,
  );
export const readSubjectKeys = (store: VaultStore, subject: string): Promise<readonly SubjectKey[]> =>
  readForSubject('keys', { store, subject }, [], keysOf);

/** Names the domains that have more records than were read, and the lists at their limit. */
const truncatedNames = (
  domains: readonly DomainRecords[],
  lists: Readonly<Record<string, readonly unknown[]>>,
): string[] => {
  const names = domains.filter(({ total, records }) => total > records.length).map(({ domain }) => domain);
  for (const [name, list] of Object.entries(lists)) if (list.length === MAX_LISTED) names.push(name);
  return names;
};

/** Returns the whole view from one consistent read, or undefined for an unknown subject. */
export const readSubjectView = (store: VaultStore, subject: string): Promise<SubjectView | undefined> =>
  readForSubject<SubjectView | undefined>('subject', { store, subject }, undefined, async (sql, id) => {
    const held = await recordsOf(sql, store, id, MAX_RECORDS);
    const { uses, accesses } = await usesOf(sql, id, WHOLE_LOG);
    const { consents, history } = await consentsOf(sql, id);
    const records = Object.fromEntries(held.map((holding) => [holding.domain, holding.records]));
    const cut = truncatedNames(held, { history, uses, accesses });
    const features = await featuresOf(sql, id);
    return { consents, history, uses, accesses, records, features, ...(cut.length > 0 && { cut }) };
  });
