/**
 * The Vault's requests for approval and its owners' decisions (rule C5;
 * docs/design/governance.md, "Rules and approved statements"). A change is journaled before it counts, so a restart or
 * a restore loses none.
 *
 *   waiting ──> approved <──> declined
 *      └──> expired, at its deadline. An approval expires when its rule or its entry is removed.
 *
 * - A rule is an item of the manifest's `spec.rules`. It can limit a submitter to approved
 *   statements.
 * - An entry is an item of `spec.approvals`. It approves a statement or a study without a command.
 * - A study is a list of statements that are approved together, and share one total of budget.
 * - A pattern is the normal form of a request's statement. A task's question is compared with it.
 */
import { DAY_MS } from '@scs/protocol/core';
import {
  currentAddress,
  DEFAULT_WAIT_DAYS,
  ruleFor,
  type ApprovalEntry,
  type SubmitterRule,
  type VaultSpec,
} from '@scs/protocol/resources';
import {
  isCovered,
  patternsOf,
  standingOf,
  stateAt,
  type Decision,
  type Pattern,
  type Question,
  type Standing,
  type StatementRequest,
} from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { decisionOfEntry } from '@scs/proto';
import { ConcurrencyLimiter } from '@scs/runtime';
import { takenByStudy, type StudyTotal } from '../store/budget/study-totals.ts';
import { readRequests } from '../store/statement-requests.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { refusal, type Refusal } from '../refusal.ts';
import { assertSeen, requestAfter, type DecisionContext } from './decisions.ts';
import { declinedWith, isSameStudy, isUnchanged, versionOf } from './entries.ts';

export type NewRequest = Omit<StatementRequest, 'number' | 'state' | 'time' | 'deadline' | 'parameters'>;
type KnownRequest = StatementRequest & { readonly patterns: readonly Pattern[] };

/** The refusal of a statement that the owners have not been asked for. */
export const NOT_APPROVED = refusal(
  'StatementNotApproved',
  'this submitter may ask only approved statements here, and this is none: ask the owners of this Vault',
);
const MAX_WAITING = 16;

const waitingUntil = (deadline: number): Refusal =>
  refusal(
    'ApprovalPending',
    `the statement waits for the owners of this Vault until ${new Date(deadline).toISOString().slice(0, 16)}Z`,
  );

const withoutPatterns = ({ patterns: _patterns, ...request }: KnownRequest): StatementRequest => request;

/** `expired` is no stored state. It is a waiting request whose deadline has come. */
const expiredAt = (request: StatementRequest, now: number): StatementRequest => ({
  ...request,
  state: 'waiting',
  deadline: now,
});

const lastChangedFirst = (a: StatementRequest, b: StatementRequest): number =>
  (b.decidedAt ?? b.time) - (a.decidedAt ?? a.time) || b.number - a.number;

/** Sorts the studies whose name is a prefix of the task's name to the front, the longest first. */
const sortedByNameMatch = (requests: readonly KnownRequest[], task: string): KnownRequest[] => {
  const matchedLength = ({ study }: KnownRequest): number =>
    study && task.startsWith(`${study.name}-`) ? study.name.length : 0;
  return requests.toSorted((a, b) => matchedLength(b) - matchedLength(a));
};

export class Approvals {
  readonly #store: VaultStore;
  readonly #manifest: VaultSpec;
  readonly #now: () => number;
  readonly #requests = new Map<number, KnownRequest>();
  readonly #changes = new ConcurrencyLimiter(1);
  /** Called after each decision of the owners. */
  onDecision: (() => void) | undefined;

  private constructor(store: VaultStore, manifest: VaultSpec, now: () => number) {
    this.#store = store;
    this.#manifest = manifest;
    this.#now = now;
  }

  static async open(store: VaultStore, manifest: VaultSpec, now: () => number): Promise<Approvals> {
    const approvals = new Approvals(store, manifest, now);
    for (const request of await store.database.read(readRequests)) approvals.#remember(request);
    return approvals;
  }

  /** All requests, the oldest first. */
  get requests(): StatementRequest[] {
    return [...this.#requests.values()].map(withoutPatterns);
  }

  /** Like `requests`, with the budget that each study has taken. Throws StoreError. */
  listed(): Promise<StatementRequest[]> {
    return this.#store.database.read(async (sql) => {
      const listed: StatementRequest[] = [];
      for (const request of this.requests) {
        const taken = String(await takenByStudy(sql, ...this.#numbersOfStudy(request)));
        listed.push(request.study ? { ...request, study: { ...request.study, taken } } : request);
      }
      return listed;
    });
  }

  /**
   * Returns the request numbers of a study's versions. All versions of a study spend from one
   * total, whoever approved them.
   */
  #numbersOfStudy(request: StatementRequest): number[] {
    return [...this.#requests.values()].filter((other) => isSameStudy(request, other)).map(({ number }) => number);
  }

  get waiting(): number {
    return [...this.#requests.values()].filter((request) => stateAt(request, this.#now()) === 'waiting').length;
  }

  /** The submitter's requests that have not expired, the last changed first. */
  of(submitter: string): KnownRequest[] {
    return [...this.#requests.values()]
      .filter((request) => request.submitter === submitter && stateAt(request, this.#now()) !== 'expired')
      .filter((request) => !this.#hasLapsed(request))
      .toSorted(lastChangedFirst);
  }

  #needsApproval(submitter: string): boolean {
    return ruleFor(this.#manifest, submitter)?.statements === 'approved';
  }

  #standingOf(submitter: string, question: Question): Standing {
    const patterns = this.of(submitter).flatMap((request) => request.patterns);
    return standingOf(question, patterns, this.#now(), tablesOf(this.#store.catalogue));
  }

  /**
   * Returns the total that a task counts towards, or undefined if it needs no study's approval.
   * Where two studies have the same step, the task's name says which of them it belongs to.
   */
  totalFor(submitter: string, question: Question, task: string): StudyTotal | Refusal | undefined {
    const known = this.of(submitter);
    if (!this.#needsApproval(submitter) || !known.some(({ study }) => study)) return undefined;

    const approved = known.filter(({ state }) => state === 'approved');
    const nonStudyPatterns = approved.flatMap(({ study, patterns }) => (study ? [] : patterns));
    const tables = tablesOf(this.#store.catalogue);
    if (isCovered(question, nonStudyPatterns, tables)) return undefined;

    const covering = sortedByNameMatch(approved, task).find(
      ({ study, patterns }) => study && isCovered(question, [...nonStudyPatterns, ...patterns], tables),
    );
    if (!covering?.study) return NOT_APPROVED;
    const others = this.#numbersOfStudy(covering).filter((number) => number !== covering.number);
    const total = { request: covering.number, microRho: BigInt(covering.study.microRho) };
    return others.length > 0 ? { ...total, others } : total;
  }

  /** Returns undefined if the question is approved. */
  refusalOf(submitter: string, question: Question): Refusal | undefined {
    const standing = this.#standingOf(submitter, question);
    if (standing.state === 'waiting') return waitingUntil(standing.deadline);
    if (standing.state === 'declined')
      return refusal('ApprovalDeclined', `the owners of this Vault declined the statement: ${standing.reason}`);
    return standing.state === 'approved' ? undefined : NOT_APPROVED;
  }

  /** Returns undefined unless a request for the question waits. */
  deadlineOf(submitter: string, question: Question): number | undefined {
    const standing = this.#standingOf(submitter, question);
    return standing.state === 'waiting' ? standing.deadline : undefined;
  }

  /** The approved and waiting requests of submitters whose rule was removed. */
  get unruled(): StatementRequest[] {
    const ruled = new Set(this.#manifest.rules?.map(({ actor }) => this.#currentAddress(actor)));
    return this.requests.filter(
      (request) => !ruled.has(request.submitter) && ['approved', 'waiting'].includes(stateAt(request, this.#now())),
    );
  }

  /** Expires the `unruled` requests, so that no later rule brings them back. Throws StoreError. */
  endUnruled(): Promise<void> {
    return this.#changes.run(async () => {
      for (const request of this.unruled) await this.#save(expiredAt(request, this.#now()));
    });
  }

  /** Puts a new statement before the owners. Returns as `refusalOf` does. Throws StoreError. */
  ask(asked: NewRequest, { waitDays = DEFAULT_WAIT_DAYS }: SubmitterRule): Promise<Refusal | undefined> {
    return this.#changes.run(async () => {
      const refused = this.refusalOf(asked.submitter, asked);
      if (refused !== NOT_APPROVED || waitDays === 0) return refused;
      const waiting = this.of(asked.submitter).filter(({ state }) => state === 'waiting');
      if (waiting.length >= MAX_WAITING)
        return refusal(NOT_APPROVED.code, `${MAX_WAITING} statements of this submitter wait here already: ask later`);
      const deadline = this.#now() + waitDays * DAY_MS;
      await this.#save({ ...asked, ...this.#nextNumberAndTime(), state: 'waiting', deadline, parameters: [] });
      return waitingUntil(deadline);
    });
  }

  /** Applies an owner's decision. Throws DecisionError and StoreError. */
  decide(decision: Decision): Promise<StatementRequest> {
    return this.#changes.run(async () => {
      const context = this.#decisionContext;
      const request = requestAfter(decision, context);
      assertSeen(decision, context);
      const { state, reason, decidedAt } = request;
      // The request itself comes last, so that no crash leaves it declined but allowed.
      if (state === 'declined')
        for (const other of declinedWith(request, this.requests, tablesOf(this.#store.catalogue)))
          await this.#save({ ...other, state, reason, decidedAt });
      await this.#save(request);
      await this.#expireCovered(request.submitter);
      this.onDecision?.();
      return request;
    });
  }

  #isFrom(entry: ApprovalEntry, request: StatementRequest): boolean {
    return request.entry?.version === versionOf(entry) && request.submitter === this.#currentAddress(entry.actor);
  }

  #hasLapsed(request: StatementRequest): boolean {
    if (!request.entry || request.state !== 'approved') return false;
    const entry = this.#manifest.approvals?.find((one) => this.#isFrom(one, request));
    return !entry || !this.#needsApproval(entry.actor);
  }

  /** The approvals whose entries have left the manifest. They allow nothing from that moment. */
  get lapsed(): StatementRequest[] {
    return this.requests.filter((request) => this.#hasLapsed(request));
  }

  /** Journals the expiry of the `lapsed` approvals. Throws StoreError. */
  endLapsed(): Promise<void> {
    return this.#changes.run(async () => {
      const now = this.#now();
      for (const request of this.lapsed)
        await this.#save({ ...expiredAt(request, now), reason: 'The manifest withdrew it.' });
    });
  }

  /** Returns undefined unless this version of the entry is approved or declined. */
  requestOf(entry: ApprovalEntry): StatementRequest | undefined {
    return this.#requests.values().find((request) => request.state !== 'waiting' && this.#isFrom(entry, request));
  }

  /** Approves an entry, unless it was declined. Throws EntryError, DecisionError and StoreError. */
  grant(entry: ApprovalEntry): Promise<void> {
    return this.#changes.run(async () => {
      if (this.requestOf(entry)) return;
      const request = this.#requestForEntry(entry);
      await this.#save(request);
      await this.#expireCovered(request.submitter);
      this.onDecision?.();
    });
  }

  /**
   * Builds an entry's request. An entry that returns to the manifest keeps its number. The request
   * is declined if the owners have declined a version of the entry that allows the same.
   */
  #requestForEntry(entry: ApprovalEntry): StatementRequest {
    const { requests } = this;
    const { number, time } = requests.find((request) => this.#isFrom(entry, request)) ?? this.#nextNumberAndTime();
    const granted = {
      ...requestAfter(decisionOfEntry(entry), this.#decisionContext),
      number,
      time,
      submitter: this.#currentAddress(entry.actor),
      entry: { name: entry.name, version: versionOf(entry) },
    };
    const declined = requests.find((request) => request.state === 'declined' && isUnchanged(request, granted));
    const { state, reason, decidedAt } = declined ?? granted;
    return { ...granted, state, reason, decidedAt };
  }

  /**
   * Expires the waiting requests that other approvals now cover. They are not marked as approved,
   * because they would then stay in force after those approvals are withdrawn.
   */
  async #expireCovered(submitter: string): Promise<void> {
    for (const request of this.of(submitter).map(withoutPatterns))
      if (request.state === 'waiting' && !this.refusalOf(submitter, request))
        await this.#save(expiredAt(request, this.#now()));
  }

  /** Whether the owners have ever accepted another key in place of this one. */
  isReplaced(submitter: string): boolean {
    return this.#store.acceptedKeys.replacementOf(submitter, this.#manifest.keyChanges) !== undefined;
  }

  #currentAddress(submitter: string): string {
    return currentAddress(submitter, this.#store.acceptedKeys.changes(this.#manifest.keyChanges));
  }

  get #decisionContext(): DecisionContext {
    return {
      manifest: this.#manifest,
      catalogue: this.#store.catalogue,
      requests: this.requests,
      next: this.#nextNumberAndTime(),
    };
  }

  #nextNumberAndTime(): Pick<StatementRequest, 'number' | 'time'> {
    return { number: this.#requests.size + 1, time: this.#now() };
  }

  async #save(request: StatementRequest): Promise<void> {
    const patterns = patternsOf(request);
    await this.#store.saveRequest({ number: request.number, json: JSON.stringify(request) });
    this.#remember(request, patterns);
  }

  /**
   * Caches a request with its patterns. Patterns are never stored, so a later release compares old
   * plans in its own normal form.
   */
  #remember(request: StatementRequest, patterns = patternsOf(request)): void {
    const submitter = this.#currentAddress(request.submitter);
    this.#requests.set(request.number, { ...request, submitter, patterns });
  }
}
