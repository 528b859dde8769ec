/**
 * Keeps the Vault's log of uses, with one line for each task (rule C5;
 * docs/design/governance.md, "A Vault's audit log"). The Vault journals a task's line before it answers. It then keeps
 * merging the masters' record into the line until the line is final, so a crash, a restore and an upgrade need no step
 * of their own.
 *
 * A missed task is one that the Vault never answered. The masters keep these in a linked list, from which the log
 * fetches them (docs/design/governance.md, "Waiting for approval").
 */
import {
  encodeTaskProof,
  isTerminal,
  lastMissedIndex,
  stateAt,
  type ListedUse,
  type StatementRequest,
  type UseQuery,
  type VaultSummary,
  type VaultUse,
} from '@scs/protocol/rules';
import { decodeRecord, taskOfLeaf } from '@scs/protocol/log';
import { currentAddress, withFormerAddresses, type SourceStatus } from '@scs/protocol/resources';
import type { TaskRecord } from '@scs/protocol/task';
import { MastersUnavailable, PolicyCache } from '@scs/proto';
import { CodedError, errorCode, sleep, type Logger } from '@scs/runtime';
import { isOpening } from '../store/tasks/task-events.ts';
import { proofsOf, wholeLogProblem } from '../store/uses/use-journal.ts';
import { openUses, readUses, type UseKey } from '../store/uses/use-queries.ts';
import { countDifferences, hasUse, lastLoggedMiss, setLastLoggedMiss } from '../store/uses/use-table.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { Catalogues } from '../masters/catalogues.ts';
import type { CertifiedLeafReader } from '../masters/certified.ts';
import { partOf } from '../masters/duty.ts';
import { cachedRollbackRefusal, rollbackRefusal } from '../masters/rollback-check.ts';
import type { TaskCheckContext } from '../permissions/task-checks.ts';
import { resolveNames } from './filter-names.ts';
import { certifiedLine, computationDigest, ownLine } from './lines.ts';
import { vaultSummary } from './summary.ts';

export interface UseLogOptions extends TaskCheckContext {
  readonly store: VaultStore;
  readonly masters: CertifiedLeafReader;
  readonly log: Logger;
}
/** Its message quotes nothing of a subject. */
export class LogError extends CodedError<'VerificationFailed'> {}

const LINES_PER_PAGE = 1000;
const FETCHED_AT_ONCE = 8;
/** With the pause, this limits the load on the masters while a Vault fetches its past. */
const TASKS_PER_ROUND = 200;
const BUSY_PAUSE_MS = 2_000;
const IDLE_PAUSE_MS = 30_000;
/** A reader waits for the newest lines, but not for masters that are away. */
const TASKS_BEFORE_READING = 32;
const TIMEOUT_MS = 3_000;
/** A difference stays in the log for good, and raises its alert for so long. */
const ALERT_MS = 7 * 86_400_000;

/**
 * Finds the request for approval that a task led to. A name can be used again, so the request is
 * the one that was made nearest to the task.
 */
const requestOf = (use: VaultUse, requests: readonly StatementRequest[]): ListedUse['request'] => {
  if (use.outcome !== 'needs-approval') return undefined;
  const [request] = requests
    .filter(({ task, submitter }) => task === use.task && submitter === use.submitter)
    .toSorted((a, b) => Math.abs(a.time - use.time) - Math.abs(b.time - use.time));
  return request && { number: request.number, state: stateAt(request, Date.now()), reason: request.reason };
};

export class UseLog {
  readonly #context: UseLogOptions & { readonly catalogues: Catalogues; readonly policies: PolicyCache };
  /** A walk back through the missed tasks that has not reached its end. */
  #walk: { readonly newest: string; readonly next: string } | undefined;
  #differences = 0;

  constructor(options: UseLogOptions) {
    const { genesis, masters } = options;
    // The caches are bounded, so the versions of old tasks must not fill those that new tasks need.
    const catalogues = new Catalogues(genesis, masters, () => Promise.resolve(), options.terms);
    this.#context = { ...options, catalogues, policies: new PolicyCache(genesis, masters) };
  }

  /** The number of tasks whose lines the masters have contradicted in the last seven days. */
  get differences(): number {
    return this.#differences;
  }

  /** Leaves the trace of a task without a reservation. A failure must not hold up a refusal. */
  async note(record: TaskRecord): Promise<void> {
    const { store, log } = this.#context;
    try {
      if ((await store.database.readOne((sql) => hasUse(sql, record.uid))) || !(await store.hasFreeSpace())) return;
      await this.#learnVersions(record);
      const isOwn = record.plan !== undefined && this.#asksOurKey(record);
      const use = (isOwn ? ownLine : certifiedLine)(record, this.#context);
      // An older copy of the volume must not add to its journal.
      const isJournaled = !(await cachedRollbackRefusal(this.#context, TIMEOUT_MS));
      if (use) await store.noteUse({ ...use, isFinal: false }, isJournaled);
    } catch (error) {
      log.warn({ task: record.uid, code: errorCode(error) }, 'the task is not in the log');
    }
  }

  async run(signal: AbortSignal): Promise<void> {
    let after: UseKey | undefined;
    while (!signal.aborted) {
      after = await this.catchUp(after).catch((error: unknown) => {
        this.#context.log.warn({ code: errorCode(error) }, 'the log is behind; trying again');
        return undefined;
      });
      await sleep(after || this.#walk ? BUSY_PAUSE_MS : IDLE_PAUSE_MS, signal);
    }
  }

  /**
   * Brings the newest open lines up to date. Returns where to go on if there are more. Throws
   * MastersUnavailable and StoreError.
   */
  async catchUp(after?: UseKey, limit = TASKS_PER_ROUND): Promise<UseKey | undefined> {
    const { store } = this.#context;
    this.#differences = await store.database.readOne((sql) => countDifferences(sql, Date.now() - ALERT_MS), 'log');
    if (!(await store.hasFreeSpace())) return undefined;
    if (await cachedRollbackRefusal(this.#context, TIMEOUT_MS)) return undefined;
    const open = await store.database.readOne((sql) => openUses(sql, after, limit), 'log');
    for (let i = 0; i < open.length; i += FETCHED_AT_ONCE)
      await Promise.all(open.slice(i, i + FETCHED_AT_ONCE).map(({ uid }) => this.#fetch(uid)));
    await this.#fetchMissed(limit);
    return open.length === limit ? open.at(-1) : undefined;
  }

  /** Follows the masters' chain of missed tasks from the newest back, `limit` tasks at a time. */
  async #fetchMissed(limit: number): Promise<void> {
    const { store, masters } = this.#context;
    const logged = await store.database.readOne(lastLoggedMiss);
    const leaf = await masters.getLeaf(`index/${lastMissedIndex(store.vault)}`, { timeoutMs: TIMEOUT_MS });
    const newest = this.#walk?.newest ?? (leaf && decodeRecord('index', leaf.value)[0]);
    if (newest === undefined) return;
    let next: string | undefined = this.#walk?.next ?? newest;
    for (let fetched = 0; next !== undefined && next !== logged; fetched++) {
      this.#walk = { newest, next };
      if (fetched === limit) return;
      const record = await this.#fetch(next);
      next = record && partOf(record, store.vault)?.missedBefore;
    }
    this.#walk = undefined;
    if (newest !== logged) await store.database.write((sql) => setLastLoggedMiss(sql, newest));
  }

  async #fetch(uid: string): Promise<TaskRecord | undefined> {
    const { store, masters } = this.#context;
    const leaf = await masters.getLeaf(`task/${uid}`, { reading: { vaults: [store.vault] }, timeoutMs: TIMEOUT_MS });
    if (!leaf) return undefined;
    const record = taskOfLeaf(leaf);
    await this.#learnVersions(record);
    const line = certifiedLine(record, this.#context);
    if (line?.uid !== uid) {
      if (isTerminal(record.state)) await store.noteDifference(uid, { outcome: null });
      return undefined;
    }
    const use = { ...line, computation: record.plan && computationDigest(record) };
    await store.saveUse({ use, proof: encodeTaskProof(leaf), asksOtherKey: !this.#asksOurKey(record) });
    return record;
  }

  async #learnVersions({ semanticVersion, policyVersion }: TaskRecord): Promise<void> {
    await this.#context.catalogues.learn(semanticVersion);
    await this.#context.policies.learn(policyVersion);
  }

  #asksOurKey(record: TaskRecord): boolean {
    const { store } = this.#context;
    return partOf(record, store.vault)?.key === store.keys.publicKey;
  }

  /** Returns one page, and whether more may follow. Throws LogError, FilterError and StoreError. */
  async read(query: UseQuery): Promise<{ readonly lines: ListedUse[]; readonly hasMore: boolean }> {
    const { store, approvals, manifest } = this.#context;
    const keyChanges = store.acceptedKeys.changes(manifest.keyChanges);
    const submitter = query.submitter && withFormerAddresses(query.submitter, keyChanges).join();
    if (!query.after) await this.#prepareReading(query);
    const names = await resolveNames(store, query);
    const limit = Math.min(query.limit ?? Infinity, LINES_PER_PAGE);
    const requests = approvals?.requests ?? [];
    const declined = requests.flatMap(({ state, task }) => (state === 'declined' && task ? [task] : []));
    const lines = await store.database.read(async (sql) => {
      const uses = await readUses(sql, { ...query, ...names, submitter, limit }, declined);
      const proofs = query.verify ? await proofsOf(sql, uses) : [];
      return uses.map(({ use, events }, i) => ({
        ...use,
        openings: events.filter(isOpening).map(({ time, what }) => ({ time, by: what })),
        outputTime: events.find(({ what }) => what === 'output')?.time,
        request: requestOf({ ...use, submitter: currentAddress(use.submitter, keyChanges) }, requests),
        incident: store.suspensions.incidentOf(use.uid),
        ...proofs[i],
      }));
    }, 'log');
    return { lines, hasMore: lines.length === limit };
  }

  /** Throws StoreError. */
  async summary(sources: readonly SourceStatus[]): Promise<VaultSummary> {
    const { store, manifest } = this.#context;
    return vaultSummary(store, manifest, sources, Date.now());
  }

  async #prepareReading({ verify }: UseQuery): Promise<void> {
    const unlessAway = (error: unknown): undefined => {
      if (error instanceof MastersUnavailable) return undefined;
      throw error;
    };
    // Nothing that the masters send may keep the owners from their log.
    await this.catchUp(undefined, TASKS_BEFORE_READING).catch((error: unknown) =>
      this.#context.log.warn({ code: errorCode(error) }, 'the log is behind'),
    );
    if (verify !== 'journal') return;
    const problem =
      (await this.#context.store.database.read(wholeLogProblem, 'log')) ??
      (await rollbackRefusal(this.#context, TIMEOUT_MS).catch(unlessAway))?.message;
    if (problem !== undefined) throw new LogError('VerificationFailed', problem);
  }
}
