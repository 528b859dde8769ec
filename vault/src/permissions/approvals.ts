/**
 * The Vault's requests for approval and its owners' decisions (rule C5, ADR 0119). A change is
 * journaled before it counts, so a restart or a restore loses none.
 *
 *   waiting ──> approved <──> declined
 *      └──> expired, at its deadline. An approval expires too, when its rule is removed.
 */
import { identifierName } from '@scs/protocol/catalogue';
import {
  currentAddress,
  DEFAULT_WAIT_DAYS,
  ruleFor,
  type SubmitterRule,
  type VaultSpec,
} from '@scs/protocol/resources';
import {
  comparedColumns,
  hasSumsOf,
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
import { decodeSignedPlan, isJoin, PlanError, scannedColumns, tablesIn, tablesOf } from '@scs/protocol/sql';
import { CodedError, ConcurrencyLimiter } from '@scs/runtime';
import { takenByStudy, type StudyTotal } from '../store/budget/study-totals.ts';
import { readRequests } from '../store/statement-requests.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { refusal, type Refusal } from '../tasks/refusal.ts';
import { catalogueProblem } from './catalogue-check.ts';

/** Its message quotes nothing but the owner's own decision. */
export class DecisionError extends CodedError<'RequestUnknown' | 'DecisionInvalid' | 'CatalogueMismatch'> {}

export type NewRequest = Omit<StatementRequest, 'number' | 'state' | 'time' | 'deadline' | 'parameters'>;
type KnownRequest = StatementRequest & { readonly patterns: readonly Pattern[] };

/** The refusal of a statement that the owners have not been asked for. */
export const NOT_APPROVED = refusal(
  'StatementNotApproved',
  'this submitter may ask only approved statements here, and this is none: ask the owners of this Vault',
);
const MAX_WAITING = 16;
const DAY_MS = 86_400_000;

const waitingUntil = (deadline: number): Refusal =>
  refusal(
    'ApprovalPending',
    `the statement waits for the owners of this Vault until ${new Date(deadline).toISOString().slice(0, 16)}Z`,
  );

type Scanned = Pick<StatementRequest, 'tables' | 'reads'>;

const scannedHere = (sqlPlan: string, { domains }: VaultSpec): Scanned => {
  const plan = decodeSignedPlan(sqlPlan);
  const scanned = (isJoin(plan) ? plan.sides : [plan])
    .filter((part) => domains.some(({ name }) => name === part.domain))
    .flatMap((part) => tablesIn(part).map((table) => ({ table, columns: scannedColumns(part, table) })));
  const identifier = isJoin(plan) ? [identifierName(plan.identifier)] : [];
  return {
    tables: scanned.map(({ table }) => table),
    reads: scanned.flatMap(({ table, columns }) => [...columns, ...identifier].map((column) => ({ table, column }))),
  };
};

const scannedBy = (sqlPlan: string, manifest: VaultSpec): Scanned => {
  const scanned = scannedHere(sqlPlan, manifest);
  if (scanned.tables.length > 0) return scanned;
  throw new DecisionError('DecisionInvalid', 'the statement reads no table of this Vault');
};

const checkParameters = (request: StatementRequest): void => {
  const compared = comparedColumns(request);
  const idle = request.parameters.find(({ column }) => !compared.includes(column));
  if (!idle) return;
  const instead = compared.length > 0 ? `These can be parameters: ${compared.join(', ')}` : 'It takes no parameter';
  throw new DecisionError('DecisionInvalid', `the statement compares ${idle.column} with no constant. ${instead}`);
};

export class Approvals {
  readonly #store: VaultStore;
  readonly #manifest: VaultSpec;
  readonly #now: () => number;
  readonly #requests = new Map<number, KnownRequest>();
  readonly #changes = new ConcurrencyLimiter(1);
  /** It is called after each decision of the owners. */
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
    return [...this.#requests.values()].map(({ patterns: _patterns, ...request }) => request);
  }

  /** The same, with the budget that each study has taken. Throws StoreError. */
  listed(): Promise<StatementRequest[]> {
    return this.#store.database.read(async (sql) => {
      const listed: StatementRequest[] = [];
      for (const request of this.requests) {
        const study = request.study && { ...request.study, taken: String(await takenByStudy(sql, request.number)) };
        listed.push(study ? { ...request, study } : request);
      }
      return listed;
    });
  }

  get waiting(): number {
    return [...this.#requests.values()].filter((request) => stateAt(request, this.#now()) === 'waiting').length;
  }

  /** The submitter's requests that have not expired, the last changed first. */
  of(submitter: string): KnownRequest[] {
    return [...this.#requests.values()]
      .filter((request) => request.submitter === submitter && stateAt(request, this.#now()) !== 'expired')
      .toSorted((a, b) => (b.decidedAt ?? b.time) - (a.decidedAt ?? a.time) || b.number - a.number);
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
    if (ruleFor(this.#manifest, submitter)?.statements !== 'approved' || !known.some(({ study }) => study))
      return undefined;
    const approved = known.filter(({ state }) => state === 'approved');
    const plain = approved.flatMap(({ study, patterns }) => (study ? [] : patterns));
    const tables = tablesOf(this.#store.catalogue);
    if (isCovered(question, plain, tables)) return undefined;
    const likeness = ({ study }: KnownRequest): number =>
      study && task.startsWith(`${study.name}-`) ? study.name.length : 0;
    const covering = approved
      .toSorted((a, b) => likeness(b) - likeness(a))
      .find(({ study, patterns }) => study && isCovered(question, [...plain, ...patterns], tables));
    return covering?.study ? { request: covering.number, microRho: BigInt(covering.study.microRho) } : NOT_APPROVED;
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
    return this.requests.filter(
      (request) =>
        !ruleFor(this.#manifest, request.submitter) && ['approved', 'waiting'].includes(stateAt(request, this.#now())),
    );
  }

  /** Lets those expire, so that a later rule does not bring them back. Throws StoreError. */
  endUnruled(): Promise<void> {
    return this.#changes.run(async () => {
      for (const request of this.unruled) await this.#save({ ...request, state: 'waiting', deadline: this.#now() });
    });
  }

  /** Puts a new statement before the owners. Returns as `refusalOf` does. Throws StoreError. */
  ask(asked: NewRequest, { waitDays = DEFAULT_WAIT_DAYS }: SubmitterRule): Promise<Refusal | undefined> {
    return this.#changes.run(async () => {
      const known = this.refusalOf(asked.submitter, asked);
      if (known !== NOT_APPROVED || waitDays === 0) return known;
      if (this.of(asked.submitter).filter(({ state }) => state === 'waiting').length >= MAX_WAITING)
        return refusal(NOT_APPROVED.code, `${MAX_WAITING} statements of this submitter wait here already: ask later`);
      const deadline = this.#now() + waitDays * DAY_MS;
      await this.#save({ ...asked, ...this.#next(), state: 'waiting', deadline, parameters: [] });
      return waitingUntil(deadline);
    });
  }

  /** Without `needsPin`, a decision may omit its catalogue. Throws DecisionError and StoreError. */
  decide(decision: Decision, { needsPin = true } = {}): Promise<StatementRequest> {
    return this.#changes.run(async () => {
      try {
        const request = { ...this.#decided(decision), decidedAt: this.#now() };
        checkParameters(request);
        const problem = catalogueProblem(decision, this.#store.catalogue, needsPin);
        if (problem !== undefined) throw new DecisionError('CatalogueMismatch', problem);
        await this.#save(request);
        await this.#endNeedless(request.submitter);
        this.onDecision?.();
        return request;
      } catch (error) {
        throw error instanceof PlanError ? new DecisionError('DecisionInvalid', error.message) : error;
      }
    });
  }

  /** A request that other approvals cover expires, so that it lapses with them. */
  async #endNeedless(submitter: string): Promise<void> {
    for (const { patterns: _patterns, ...request } of this.of(submitter))
      if (request.state === 'waiting' && !this.refusalOf(submitter, request))
        await this.#save({ ...request, deadline: this.#now() });
  }

  #decided(decision: Decision): StatementRequest {
    if (decision.kind === 'add') return this.#added(decision);
    if (decision.kind === 'study') return this.#approvedStudy(decision);
    const known = this.#requests.get(decision.number);
    if (!known) throw new DecisionError('RequestUnknown', `there is no request ${decision.number}`);
    const { patterns: _patterns, reason: _reason, ...request } = known;
    if (decision.kind === 'decline') return { ...request, state: 'declined', reason: decision.reason };
    if (decision.kind === 'renew') {
      if (request.state !== 'approved' || !request.isTextChecked)
        throw new DecisionError('DecisionInvalid', `request ${request.number} has no approved text`);
      return { ...request, sqlPlan: decision.sqlPlan, ...scannedBy(decision.sqlPlan, this.#manifest) };
    }
    this.#checkRule(request.submitter);
    const { planned, parameters } = decision;
    const approved: StatementRequest = { ...request, state: 'approved', parameters };
    if (!planned) return approved;
    // The task that asked may only have sought bounds. The owner's plan has the whole statement.
    if (!hasSumsOf({ ...request, ...planned }, request))
      throw new DecisionError('DecisionInvalid', `request ${request.number} asks for more than that text does`);
    const { sql, sqlPlan } = planned;
    return { ...approved, sql, sqlPlan, isTextChecked: true, ...scannedBy(sqlPlan, this.#manifest) };
  }

  #added({ submitter, usage, parameters, planned }: Extract<Decision, { kind: 'add' }>): StatementRequest {
    this.#checkRule(submitter);
    return {
      ...this.#next(),
      sql: planned.sql,
      sqlPlan: planned.sqlPlan,
      ...scannedBy(planned.sqlPlan, this.#manifest),
      submitter,
      state: 'approved',
      class: 'query',
      usage,
      isTextChecked: true,
      parameters,
      partners: [],
    };
  }

  /** An edited study keeps its request, so all that it has spent counts towards its new total. */
  #approvedStudy({ submitter, usage, study: pinned }: Extract<Decision, { kind: 'study' }>): StatementRequest {
    const { catalogue: _pin, ...study } = pinned;
    this.#checkRule(submitter);
    const scanned = study.steps.map(({ sqlPlan }) => scannedHere(sqlPlan, this.#manifest));
    const tables = [...new Set(scanned.flatMap((one) => one.tables))];
    if (tables.length === 0) throw new DecisionError('DecisionInvalid', 'the study reads no table of this Vault');
    const reads = new Map(scanned.flatMap((one) => one.reads).map((read) => [JSON.stringify(read), read]));
    const earlier = this.requests.find((one) => one.submitter === submitter && one.study?.name === study.name);
    const { number, time } = earlier ?? this.#next();
    return {
      number,
      time,
      submitter,
      state: 'approved',
      class: 'query',
      usage,
      study,
      tables,
      reads: [...reads.values()],
      parameters: [],
      partners: [],
    };
  }

  #checkRule(submitter: string): void {
    if (ruleFor(this.#manifest, submitter)?.statements !== 'approved')
      throw new DecisionError(
        'DecisionInvalid',
        `an approval would have no effect. First add to spec.rules: { actor: '${submitter}', statements: approved }`,
      );
  }

  #next(): Pick<StatementRequest, 'number' | 'time'> {
    return { number: this.#requests.size + 1, time: this.#now() };
  }

  async #save(request: StatementRequest): Promise<void> {
    const patterns = patternsOf(request);
    await this.#store.saveRequest({ number: request.number, json: JSON.stringify(request) });
    this.#remember(request, patterns);
  }

  /** Patterns are never stored, so a later release compares old plans in its own normal form. */
  #remember(request: StatementRequest, patterns = patternsOf(request)): void {
    const submitter = currentAddress(request.submitter, this.#manifest.keyChanges);
    this.#requests.set(request.number, { ...request, submitter, patterns });
  }
}
