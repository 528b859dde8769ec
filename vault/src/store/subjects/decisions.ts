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
import { namesakesOf } from './spellings.ts';
import { enrolOne, erasedAccountOf, recallName, subjectId } from './subjects.ts';
import { searchFor, updateTwins } from './twin-search.ts';
import { keysOfName, twinsOfAccount, type TwinsEntry } from './twins.ts';

const latestTime = (rows: readonly Row[], kind: 'consent' | 'erasure'): bigint | undefined => {
  let latest: bigint | undefined;
  for (const row of rows) {
    const time = row['time'] as bigint;
    if (row['kind'] === kind && (latest === undefined || time > latest)) latest = time;
  }
  return latest;
};

interface Decider {
  readonly id: bigint;
  /** An erased account has no name. */
  readonly subject?: string;
}
interface DecisionOfTwin extends Decision {
  readonly twins: readonly bigint[];
}

/** Returns the account's twins, and the time of their latest consent or erasure. */
const twinsOf = async (sql: Sql, id: bigint, usage: string): Promise<{ twins: bigint[]; latest: bigint }> => {
  const twins = await twinsOfAccount(sql, id);
  const theirs = `id IN (${[id, ...twins].join()})`;
  const latest = await sql.bigint(
    `SELECT coalesce(max(time), 0) FROM (SELECT time FROM consents WHERE ${theirs} AND usage = $usage UNION ALL SELECT time FROM erasures WHERE ${theirs})`,
    { usage },
  );
  return { twins, latest };
};

/**
 * Builds one account's decision. The stored time is always after the latest consent or erasure, also of a twin, so
 * that a wrong clock cannot undo the decision.
 */
const decisionOf = async (
  sql: Sql,
  { id, subject }: Decider,
  { usage, state, time, notice }: ConsentEntry,
  subjectKey: string,
): Promise<DecisionOfTwin> => {
  const rows = await sql.rows(
    `SELECT 'consent' AS kind, time FROM consents WHERE id = ${id} AND usage = $usage
     UNION ALL SELECT 'erasure', time FROM erasures WHERE id = ${id}
     UNION ALL SELECT 'revocation', 0 FROM own_revocations WHERE id = ${id} AND usage = $usage
     UNION ALL SELECT 'key', 0 FROM name_keys WHERE id = ${id}
     UNION ALL SELECT 'twin', 0 FROM twins WHERE id = ${id}`,
    { usage },
  );
  const has = (kind: string): boolean => rows.some((row) => row['kind'] === kind);
  const { twins, latest } = has('twin')
    ? await twinsOf(sql, id, usage)
    : { twins: [], latest: latestTime(rows, 'consent') ?? latestTime(rows, 'erasure') ?? BigInt(GROUND_TIME) };
  const needsKeys = state === 'revoked' && subject !== undefined && !has('key');
  return {
    id,
    usage,
    granted: state === 'granted',
    time: BigInt(time) > latest ? BigInt(time) : latest + 1n,
    notice,
    wasErased: has('erasure'),
    hasRevoked: has('revocation'),
    keys: needsKeys ? await keysOfName(sql, subject, subjectKey) : [],
    twins,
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
 * Returns the decision for each account that has the entry's name. A grant is for the first alone.
 * Returns undefined if a running import may change the same rows: a newcomer needs an account, and
 * a decision of somebody who was erased changes whose rows the import leaves out.
 */
const decisionsOf = async (
  { sql, lastAccount }: WriterView,
  entry: ConsentEntry,
  subjectKey: string,
): Promise<readonly DecisionOfTwin[] | undefined> => {
  const { own } = await namesakesOf(sql, entry.subject);
  const decisions: DecisionOfTwin[] = [];
  for (const account of entry.state === 'revoked' ? own : own.slice(0, 1))
    decisions.push(await decisionOf(sql, account, entry, subjectKey));
  if (lastAccount === undefined) return decisions;
  const mustWait = own.length === 0 || decisions.some(({ id, wasErased }) => id > lastAccount || wasErased);
  return mustWait ? undefined : decisions;
};

const searchTwins = (sql: Sql, id: bigint, subjectKey: string): Promise<TwinsEntry[]> =>
  Array.fromAsync(updateTwins(sql, subjectKey, searchFor(id)));
const journalFound = ({ journal, cache }: WriterTransaction, found: readonly TwinsEntry[]): void => {
  for (const entry of found) journal('twins', entry);
  if (found.length > 0) cache.noteConsent();
};

/** Records the decision of a name that has no account. */
const recordForStranger = async (
  transaction: WriterTransaction,
  entry: ConsentEntry,
  subjectKey: string,
): Promise<void> => {
  const { sql, cache, journal } = transaction;
  // A revocation must not store an erased name again.
  const erased = entry.state === 'revoked' ? await erasedAccountOf(sql, entry.subject, subjectKey) : undefined;
  if (erased !== undefined) return writeDecision(transaction, await decisionOf(sql, { id: erased }, entry, subjectKey));

  const { id, accounts } = await enrolOne(sql, entry.subject, subjectKey, (erasure) => {
    journal('erase', erasure);
    return Promise.resolve(cache.head.sequence);
  });
  const found = await searchTwins(sql, id, subjectKey);
  await writeDecision(transaction, await decisionOf(sql, { id, subject: entry.subject }, entry, subjectKey), accounts);
  journalFound(transaction, found);
  for await (const alias of updateAliases(sql, subjectKey, `FROM ${WITHOUT_ALIAS} WHERE id = ${id}`))
    journal('aliases', alias);
};

/** Returns false, and writes nothing, if the decision must wait for the running import. */
const tryToRecord = async (
  transaction: WriterTransaction,
  entry: ConsentEntry,
  subjectKey: string,
): Promise<boolean> => {
  const { sql, cache, lastAccount } = transaction;
  const isImporting = lastAccount !== undefined;
  const mayRecall = !isImporting && !(await cache.isEveryoneNamed(sql));
  const recalled = mayRecall ? await recallName(sql, entry.subject, subjectKey) : undefined;
  if (recalled !== undefined) journalFound(transaction, await searchTwins(sql, recalled, subjectKey));
  const decisions = await decisionsOf(transaction, entry, subjectKey);
  if (!decisions) return false;
  if (decisions.length === 0) await recordForStranger(transaction, entry, subjectKey);
  for (const decision of decisions) {
    await writeDecision(transaction, decision);
    // A receipt gives a twin records, or takes her last ones, without any import.
    if (decision.twins.length > 0 && !isImporting)
      journalFound(transaction, await searchTwins(sql, decision.id, subjectKey));
  }
  return true;
};

/** With more waiting grants, a revocation takes no bypass, because each grant costs a lookup. */
const MAX_PASSED_GRANTS = 4;
/**
 * Returns the revocations that may take the bypass: all of the entry's, or none. A revocation must
 * not pass an earlier grant of its account or a twin, which would then undo it.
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
  const decisions = (await decisionsOf(view, entry, subjectKey)) ?? [];
  const mustWait = decisions.some(
    ({ id, twins, wasErased }) => wasErased || [id, ...twins].some((account) => granting.has(account)),
  );
  return mustWait ? [] : decisions;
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
