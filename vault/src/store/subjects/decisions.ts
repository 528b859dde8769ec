/**
 * A subject's own grant or revocation (rule C4). The subject waits for it, so it is a step of the
 * writer's group commit, and takes few statements.
 *
 * While the writer pauses, a revocation may take the bypass, straight to the journal's copy
 * (`bypass.ts`). The writer sets `lastAccount` only while an import runs. It is then the last
 * account that the journal knows.
 */
import type { ConsentEntry } from '@scs/protocol/rules';
import type { Row, Sql } from '../database/database.ts';
import type { Writer, WriterTransaction, WriterView } from '../writer.ts';
import type { NewAccounts } from './accounts.ts';
import { updateAliases, WITHOUT_ALIAS } from './aliases.ts';
import { GROUND_TIME } from './consents.ts';
import { addDecision, forgetOwnRevocation, journaledDecision, type Decision } from './decision-rows.ts';
import { noteReturns } from './erasures.ts';
import { namesakesOf, type NamedAccount } from './spellings.ts';
import { enrolOne, erasedAccountOf, recallName, subjectId } from './subjects.ts';
import { accountsReachedAmong, withUnnamed } from './twins.ts';

const latestTime = (rows: readonly Row[], kind: 'consent' | 'erasure'): bigint | undefined => {
  let latest: bigint | undefined;
  for (const row of rows) {
    const time = row['time'] as bigint;
    if (row['kind'] === kind && (latest === undefined || time > latest)) latest = time;
  }
  return latest;
};

/**
 * Builds one account's decision. The stored time is always after the latest consent or erasure, so
 * that a wrong clock cannot undo the decision.
 */
const decisionOf = async (sql: Sql, id: bigint, { usage, state, time, notice }: ConsentEntry): Promise<Decision> => {
  const rows = await sql.rows(
    `SELECT 'consent' AS kind, time FROM consents WHERE id = ${id} AND usage = $usage
     UNION ALL SELECT 'erasure', time FROM erasures WHERE id = ${id}
     UNION ALL SELECT 'revocation', 0 FROM own_revocations WHERE id = ${id} AND usage = $usage`,
    { usage },
  );
  const erasedAt = latestTime(rows, 'erasure');
  const latest = latestTime(rows, 'consent') ?? erasedAt ?? BigInt(GROUND_TIME);
  return {
    id,
    usage,
    granted: state === 'granted',
    time: BigInt(time) > latest ? BigInt(time) : latest + 1n,
    notice,
    wasErased: erasedAt !== undefined,
    hasRevoked: rows.some((row) => row['kind'] === 'revocation'),
  };
};
const writeDecision = async (
  transaction: WriterTransaction,
  decision: Decision,
  accounts?: NewAccounts,
): Promise<void> => {
  const { sql, buffer, journal, cache } = transaction;
  if (decision.granted && decision.hasRevoked) await forgetOwnRevocation(sql, decision.id, decision.usage);
  addDecision(buffer, decision);
  journal('consent', journaledDecision(decision, accounts));
  cache.noteConsent();
  await buffer.flush();
  if (decision.wasErased) await noteReturns(sql, `id = ${decision.id}`);
};

/**
 * Returns the decision for each account that the entry reaches. A revocation applies to every
 * spelling of the name. Returns undefined if a running import may change the same rows: a newcomer
 * needs an account, and a decision of somebody who was erased changes whose rows the import leaves out.
 */
const decisionsOf = async (
  { sql, lastAccount }: WriterView,
  entry: ConsentEntry,
  subjectKey: string,
  { isEveryoneNamed = false } = {},
): Promise<readonly Decision[] | undefined> => {
  const namesakes = await namesakesOf(sql, entry.subject);
  let reached: readonly NamedAccount[] = namesakes.own.slice(0, 1);
  if (entry.state === 'revoked') {
    const candidates = isEveryoneNamed ? namesakes : await withUnnamed(sql, namesakes, entry.subject, subjectKey);
    reached = await accountsReachedAmong(sql, candidates, entry.subject, 'revocation');
  }
  const decisions: Decision[] = [];
  for (const { id } of reached) decisions.push(await decisionOf(sql, id, entry));
  if (lastAccount === undefined) return decisions;
  const mustWait = namesakes.own.length === 0 || decisions.some(({ id, wasErased }) => id > lastAccount || wasErased);
  return mustWait ? undefined : decisions;
};
/** Returns false, and writes nothing, if the decision must wait for the running import. */
const tryToRecord = async (
  transaction: WriterTransaction,
  entry: ConsentEntry,
  subjectKey: string,
): Promise<boolean> => {
  const { sql, cache, journal, lastAccount } = transaction;
  const isEveryoneNamed = await cache.isEveryoneNamed(sql);
  if (!isEveryoneNamed && lastAccount === undefined) await recallName(sql, entry.subject, subjectKey);
  const decisions = await decisionsOf(transaction, entry, subjectKey, { isEveryoneNamed });
  if (!decisions) return false;
  for (const decision of decisions) await writeDecision(transaction, decision);
  if (decisions.length > 0) return true;

  // A revocation must not store an erased name again.
  const erased = entry.state === 'revoked' ? await erasedAccountOf(sql, entry.subject, subjectKey) : undefined;
  if (erased !== undefined) {
    await writeDecision(transaction, await decisionOf(sql, erased, entry));
    return true;
  }

  // The name reached no account, so the subject is enrolled first.
  const { id, accounts } = await enrolOne(sql, entry.subject, subjectKey, (erasure) => {
    journal('erase', erasure);
    return Promise.resolve(cache.head.sequence);
  });
  await writeDecision(transaction, await decisionOf(sql, id, entry), accounts);
  for await (const alias of updateAliases(sql, subjectKey, `FROM ${WITHOUT_ALIAS} WHERE id = ${id}`))
    journal('aliases', alias);
  return true;
};

/** With more waiting grants, a revocation takes no bypass, because each grant costs a lookup. */
const MAX_PASSED_GRANTS = 4;
/**
 * Returns the revocations that may take the bypass: all of the entry's, or none. A revocation must
 * not pass an earlier grant of its account, which would then undo it.
 */
const decisionsForBypass = async (
  view: WriterView,
  entry: ConsentEntry,
  grants: readonly ConsentEntry[],
  subjectKey: string,
): Promise<readonly Decision[]> => {
  if (entry.state === 'granted' || grants.length > MAX_PASSED_GRANTS) return [];
  const granting = new Set<bigint | undefined>();
  for (const { subject } of grants) granting.add(await subjectId(view.sql, subject));
  // A newcomer's grant has yet to create the account that this revocation must reach.
  if (granting.has(undefined) && (await subjectId(view.sql, entry.subject)) === undefined) return [];
  const decisions = (await decisionsOf(view, entry, subjectKey)) ?? [];
  return decisions.some(({ id, wasErased }) => wasErased || granting.has(id)) ? [] : decisions;
};

/** Leads each decision through the writer or past it. */
export class Decisions {
  readonly #writer: Writer;
  readonly #subjectKey: string;
  readonly #now: () => number;
  /** The grants that are not stored yet. */
  readonly #grants = new Set<ConsentEntry>();

  constructor(writer: Writer, subjectKey: string, now: () => number) {
    this.#writer = writer;
    this.#subjectKey = subjectKey;
    this.#now = now;
  }

  async record(given: ConsentEntry): Promise<void> {
    const entry = { ...given };
    const attempt = (): Promise<boolean> =>
      this.#writer.runBatched('consent', (transaction) => {
        this.#postdateDuringImport(entry, transaction);
        return tryToRecord(transaction, entry, this.#subjectKey);
      });
    if (entry.state === 'granted') this.#grants.add(entry);
    try {
      const grants = [...this.#grants].filter(({ usage }) => usage === entry.usage);
      // A grant never takes the bypass, but queues there too. Otherwise it could overtake an
      // earlier revocation that the bypass refuses and that then goes through the writer.
      const bypassing = this.#writer.bypass((view) => {
        this.#postdateDuringImport(entry, view);
        return decisionsForBypass(view, entry, grants, this.#subjectKey);
      });
      if (bypassing && (await bypassing)) return;
      let isRecorded = await attempt();
      while (!isRecorded) isRecorded = await this.#writer.betweenImports(attempt);
    } finally {
      this.#grants.delete(entry);
    }
  }

  /** An import cannot see this decision, so the time must beat every consent in its file. */
  #postdateDuringImport(entry: { time: number }, { lastAccount }: WriterView): void {
    if (lastAccount !== undefined) entry.time = Math.max(entry.time, this.#now());
  }
}
