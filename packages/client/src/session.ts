/**
 * A submitter's session with one group: it quotes, asks, opens and verifies. The commands, the console, `serve` and the
 * library all ask through it (docs/design/clients.md, "One session for every tool"). Its methods throw ScsError.
 *
 * - A report is the planned statements of one SQL text.
 * - A quote is a question's price and budget. Its `obstacle` is the error that asking would throw.
 * - An answer is stored if earlier Tasks hold it, and is then free.
 * - The cap limits what this session may spend, and `Tally` counts against it.
 * - A fit estimates a model. It is a lookalike if it matches people across Vaults, and then runs as
 *   one join. Any other fit runs as a training, in rounds.
 */
import { semanticVersion, type Catalogue } from '@scs/protocol/catalogue';
import { tablesOf } from '@scs/protocol/sql';
import {
  distinctAggregates,
  planReport,
  planRows,
  todayOf,
  type planFit,
  type Report,
  type SqlSource,
} from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';
import type { TaskReference } from './api/client.ts';
import type { AskOptions, FitOptions, WaitOptions } from './api/options.ts';
import { ScsError } from './errors.ts';
import type { FitAnswer } from './fit/answer.ts';
import { clippedFit } from './fit/clip.ts';
import { fitInGroup, quoteInGroup } from './fit/in-group.ts';
import { askLookalike, quoteLookalike } from './fit/joined/ask.ts';
import { planLookalike } from './fit/joined/plan.ts';
import { withCatalogueHint } from './governance/in-force.ts';
import type { FitQuote, TrainingQuote } from './fit/quote.ts';
import { withPresentImports } from './sql/later-imports.ts';
import { fitOfProof } from './fit/task-fit.ts';
import { connect, taskName, type KubeAccess } from './kube/client.ts';
import { pinned } from './kube/pinned.ts';
import { askCluster } from './genesis/optional-cluster.ts';
import { withOwnColumns } from './permissions/ruled-table.ts';
import { queryAnswer } from './spec-query/answer.ts';
import { noTableError, sqlResultTable } from './result-table.ts';
import { findProof } from './result/find-proof.ts';
import type { OpenedProof } from './result/open-proof.ts';
import { openJudged } from './sql/wrong-answers.ts';
import { tryFindGenesis } from './genesis/optional-cluster.ts';
import { decodeSavedResult, type TaskProof } from './result/proof.ts';
import { readSavedResult } from './result/saved-result.ts';
import { RulesCache, type Rules, type RulesReader } from './session-rules.ts';
import { keysIfGiven, keysOf, requireKeys, withTexts, type Settings } from './settings.ts';
import { ask, findBounds } from './sql/asking/ask.ts';
import type { QuoteRequest } from './sql/asking/budget-request.ts';
import { hasGrownLimit } from './sql/asking/preparation.ts';
import type { PostProcessor } from './sql/asking/post-processor.ts';
import { spendingAt, spendingOn, Tally, type Cap, type Spent } from './sql/asking/budget/cap.ts';
import { clusterRunner, OpenedResults, type Connection } from './sql/asking/cluster-runner.ts';
import { waitForResult } from './sql/asking/waiting.ts';
import { withLifts } from './sql/asking/lift/forecast.ts';
import { placedReport, placementOf } from './sql/asking/placed-report.ts';
import { domainObject, withCellLosses } from './sql/asking/quote-context.ts';
import { notesOfTask, quoteOf, type ReportQuote } from './sql/asking/quote.ts';
import type { TaskRequest, TaskRunner } from './sql/asking/runner.ts';
import { withLasting, type ReportAnswer } from './sql/asking/report-answer.ts';
import { Turns } from './sql/asking/turns.ts';
import { modelsOfObjects } from './task/task-files.ts';
import { lookupsOfObjects } from './sql/lookup-rows.ts';
import type { PrintableAnswer } from './sql/output/printable-answer.ts';
import { shownTable, type ShownTable } from './sql/output/tables.ts';
import { holderOfName, nameTakenBy } from './submit/reuse-name.ts';
import { catalogueOf, findCatalogueOf } from './verify/bundle.ts';
import { verifyProof, type VerifiedProof } from './verify-proof.ts';
import { readReportContext, viewOf, type GroupView } from './offers/group-view.ts';
import { lastingNotes, type Quote } from './sql/quote/quote.ts';

export interface SessionOptions {
  readonly cap?: Cap | undefined;
  /** Asks no cluster. Such a session can only quote, from a genesis file. */
  readonly offline?: boolean;
  /** Reads the rules in force. The plugin passes a reader that also honours --catalogue. */
  readonly rules?: RulesReader;
  /** Gives the access through which Tasks are created, and stored ones are found. */
  readonly connect?: typeof connect;
}

interface Scope extends WaitOptions {
  /** The namespace of the Tasks, if it is not the session's. */
  readonly namespace?: string | undefined;
}

export interface QuoteOptions extends AskOptions, Scope {
  /** `ask` calls it before it pays. It may throw, and nothing is paid then. */
  readonly onQuote?: ((quote: ReportQuote) => void) | undefined;
  /** Runs the statements' post-processing, in place of this thread's PostgreSQL. */
  readonly answer?: PostProcessor | undefined;
}

export interface FitQuoteOptions extends FitOptions, Scope {
  /** `fit` calls it before it pays. It may throw, and nothing is paid then. */
  readonly onQuote?: ((quote: FitQuote) => void) | undefined;
}

/** A text, or a report that was planned under the session's rules. */
export type ReportSource = SqlSource | Report;

interface PlannedReport {
  readonly report: Report;
  readonly rules: Rules;
}

interface QuotedReport {
  readonly quote: ReportQuote;
  /** Undefined without a cluster or without keys. */
  readonly runner: TaskRunner | undefined;
  /** The runner adds each Task that it creates. */
  readonly created: readonly TaskRequest[];
}

/** The rules in force are cached for this long. */
const RULES_MS = 60_000;
/**
 * The rules may be at most this old before a payment. A Task that is planned under outdated rules
 * would not be found later as a stored answer.
 */
const RULES_BEFORE_PAYING_MS = 5_000;
const versionOf = ({ catalogue, policy }: Rules): string => `${semanticVersion(catalogue)} ${policy.version}`;

const NOTHING_SPENT: Spent = { fee: 0n, budget: 0 };
const spendingOf = ({ isStored, cost, quoteContext }: Quote): Spent =>
  isStored ? NOTHING_SPENT : spendingAt(cost, quoteContext);

/** The answering Task carries the quote's lasting notes, and the answer shows them. */
const askQuoted = async (quote: ReportQuote, runner: TaskRunner, { answer }: QuoteOptions): Promise<ReportAnswer> => {
  const run: TaskRunner['run'] = (request) =>
    runner.run(request.purpose === 'answer' ? { ...request, notes: notesOfTask(quote) } : request);
  const engine = answer ?? (await loadPostgres());
  return withLasting(await ask(quote.preparation, { ...runner, run }, engine), lastingNotes(quote));
};

const openStored = (proof: TaskProof, settings: Settings): Promise<OpenedProof> =>
  openJudged(proof, keysOf(settings), () => findCatalogueOf(proof.bundle, () => tryFindGenesis(settings)));

export class Session {
  readonly #settings: Settings;
  readonly #options: SessionOptions;
  readonly #connect: typeof connect;
  readonly #tally: Tally;
  readonly #opened = new OpenedResults();
  readonly #turns = new Turns();
  readonly #rules: RulesCache;

  /** Sends no request. */
  constructor(settings: Settings, options: SessionOptions = {}) {
    this.#settings = options.offline
      ? settings
      : withTexts(pinned(settings), { namespace: connect(settings).namespace });
    this.#options = options;
    this.#connect = options.connect ?? connect;
    this.#tally = new Tally(options.cap ?? {});
    this.#rules = new RulesCache(this.#settings, options.rules);
  }

  /** The cost of the Tasks that were created, and of those that questions under way may create. */
  get spent(): Spent {
    return this.#tally.spent;
  }

  /** The catalogue and the policy in force. */
  rules(maxAgeMs = RULES_MS): Promise<Rules> {
    return this.#rules.get(maxAgeMs);
  }

  async tables(): Promise<ShownTable[]> {
    const rules = await this.rules();
    const { catalogue, policy } = rules;
    return Promise.all(
      tablesOf(catalogue).map(async (table) => {
        const places = await askCluster(this.#settings, rules, (kube) => kube.vaultSlots(domainObject(table)));
        const shown = shownTable(table, places, { catalogue, policy });
        return withOwnColumns(shown, places, keysIfGiven(this.#settings), this.#settings.now(), policy);
      }),
    );
  }

  async plan(source: SqlSource, options: Pick<AskOptions, 'today'> = {}): Promise<Report> {
    return (await this.#planReport(source, options)).report;
  }

  async #planReport(source: ReportSource, options: AskOptions): Promise<PlannedReport> {
    if ('statements' in source) return { report: source, rules: await this.rules() };
    const today = todayOf(options.today, this.#settings.now());
    const [rules, postgres] = await Promise.all([this.rules(), loadPostgres()]);
    const lookups = options.lookups ? lookupsOfObjects(options.lookups) : source.lookups;
    const models = options.models ? modelsOfObjects(options.models) : source.models;
    const report = withCatalogueHint(rules, () =>
      planReport({ ...source, lookups, models }, rules.catalogue, postgres, today),
    );
    return { report, rules };
  }

  #settingsIn({ namespace, signal }: Scope): Settings {
    const settings = withTexts(this.#settings, { namespace });
    return signal ? { ...settings, signal: AbortSignal.any([settings.signal, signal]) } : settings;
  }

  #view(rules: Rules, scope: Scope): GroupView {
    const settings = this.#settingsIn(scope);
    return viewOf(settings, rules, this.#options.offline ? undefined : this.#connect(settings));
  }

  #connection(rules: Rules, kube: KubeAccess, options: AskOptions & Scope): Connection {
    const settings = this.#settingsIn(options);
    return {
      ...rules,
      ...settings,
      kube,
      // Tasks are created without the caller's abort signal. An aborted request may still create
      // the Task, and the next question would not see that Task in time.
      creator: this.#connect(this.#settingsIn({ namespace: options.namespace })),
      keys: keysOf(settings),
      opened: this.#opened,
      onProgress: options.onProgress,
      waitForApproval: options.waitForApproval === true,
    };
  }

  #underCap<Q extends Quote>(quote: Q): Q {
    return {
      ...quote,
      obstacle: quote.obstacle ?? this.#tally.obstacleTo(spendingOf(quote), quote.quoteContext.policy),
    };
  }

  /** Throws the quote's obstacle, or else counts its cost until the real one is known. */
  #reserve<Q extends Quote>(quote: Q, table: string, onQuote?: (quote: Q) => void): (real: Spent) => void {
    if (!quote.quoteContext.availability)
      throw new ScsError('QuorumUnreachable', `No Vault serves ${table}. See kubectl symphony tables.`);
    // Other questions may have taken from the cap since the quote.
    const { obstacle } = this.#underCap(quote);
    if (obstacle) throw obstacle;
    onQuote?.(quote);
    return this.#tally.reserve(spendingOf(quote));
  }

  /** Prices a question, and pays nothing. Waits for an equal question that is under way. */
  async quote(source: ReportSource, options: QuoteOptions = {}): Promise<ReportQuote> {
    const question = await this.#planReport(source, options);
    const { quote, runner } = await this.#quoteReport(question, { ...options, waitForApproval: false });
    return withLifts(quote, options.expect, runner);
  }

  async #quoteReport({ report: planned, rules }: PlannedReport, options: QuoteOptions): Promise<QuotedReport> {
    if (!planned.table)
      throw new ScsError('SqlUnknownName', 'The statement reads no table. kubectl symphony tables lists them.');
    const view = this.#view(rules, options);
    const { kube, keys, now } = view;
    const report = await placedReport(planned, await placementOf(planned, kube, rules.policy), rules.catalogue);
    const context = await readReportContext(report, options, view);
    const quoteContext = withCellLosses({ ...context, setting: { ...context.setting, postProcess: options.answer } });
    const created: TaskRequest[] = [];
    const onCreate = (request: TaskRequest): number => created.push(request);
    const runner =
      kube && keys !== undefined
        ? clusterRunner({ ...this.#connection(rules, kube, options), onCreate }, quoteContext, options.name)
        : undefined;
    const quoteWith = async (request: QuoteRequest): Promise<ReportQuote> =>
      this.#underCap(await quoteOf(report, request, quoteContext, now, runner));
    const quote = await quoteWith(options);
    // A limit that has grown must not refuse a question that fits under the cap without it.
    const isOverCap = quote.obstacle?.code === 'CapReached' && hasGrownLimit(quote.preparation);
    return { quote: isOverCap ? await quoteWith({ ...options, keepsLimit: true }) : quote, runner, created };
  }

  /** Pays nothing. Undefined unless the answer to every statement is stored. */
  async stored(source: ReportSource, options: QuoteOptions = {}): Promise<ReportAnswer | undefined> {
    requireKeys(this.#settings);
    const question = await this.#planReport(source, options);
    const { quote, runner } = await this.#quoteReport(question, options);
    return quote.isStored && runner ? askQuoted(quote, runner, options) : undefined;
  }

  /**
   * Returns the stored answer, or pays for one. Questions that share an aggregate take turns, so
   * that the later one finds it stored.
   */
  async ask(source: ReportSource, options: QuoteOptions = {}): Promise<ReportAnswer> {
    return this.#payAndRun(source, options, async (quote, runner) => {
      if (!quote.isStored) await this.#refuseTakenName(options);
      return askQuoted(quote, runner, options);
    });
  }

  /** Only the last Task gets the name, and the ones before it cost something too. */
  async #refuseTakenName({ name, ...scope }: QuoteOptions): Promise<void> {
    if (name === undefined) return;
    const existing = await holderOfName(this.#connect(this.#settingsIn(scope)), name);
    if (existing) throw nameTakenBy(existing);
  }

  /** Pays only for the Tasks that come before the answer. */
  findBounds(source: ReportSource, options: QuoteOptions): ReturnType<typeof findBounds> {
    return this.#payAndRun(source, options, ({ preparation }, runner) => findBounds(preparation, runner));
  }

  /**
   * Quotes the question, reserves its cost under the cap, and runs `work`. Starts over if the rules
   * have changed since the question was planned.
   */
  async #payAndRun<T>(
    source: ReportSource,
    options: QuoteOptions,
    work: (quote: ReportQuote, runner: TaskRunner) => Promise<T>,
  ): Promise<T> {
    requireKeys(this.#settings);
    const { report, rules } = await this.#planReport(source, options);
    const aggregateKeys = distinctAggregates(report.statements).map(({ key }) => key);
    const answer = await this.#turns.take(aggregateKeys, this.#settingsIn(options).signal, async () => {
      const { quote, runner, created } = await this.#quoteReport({ report, rules }, options);
      const latest = quote.isStored ? rules : await this.rules(RULES_BEFORE_PAYING_MS);
      const haveRulesChanged = latest !== rules && versionOf(latest) !== versionOf(rules);
      if (haveRulesChanged) return undefined;
      const settle = this.#reserve(quote, report.table!.name, options.onQuote);
      return work(quote, runner!).finally(() => settle(spendingOn(created, quote.quoteContext)));
    });
    return answer ?? this.#payAndRun(source, options, work);
  }

  /** Returns the arguments that the planners of fits share. */
  async #fitInputs(source: SqlSource, options: FitOptions): Promise<Parameters<typeof planFit>> {
    const [{ catalogue, outage }, postgres] = await Promise.all([this.rules(RULES_BEFORE_PAYING_MS), loadPostgres()]);
    if (outage && !this.#options.offline) throw outage;
    const lookups = options.lookups ? lookupsOfObjects(options.lookups) : source.lookups;
    return [{ ...source, lookups }, options, catalogue, postgres, todayOf(options.today, this.#settings.now())];
  }

  /** Prices a fit, and pays nothing. */
  async quoteFit(source: SqlSource, options: FitQuoteOptions): Promise<FitQuote> {
    const joined = planLookalike(...(await this.#fitInputs(source, options)));
    return joined ? quoteLookalike(this, joined, options) : this.#quoteTraining(source, options);
  }

  async #quoteTraining(source: SqlSource, options: FitQuoteOptions): Promise<TrainingQuote> {
    const [statement, , catalogue, postgres, today] = await this.#fitInputs(source, options);
    const rows = planRows(statement, catalogue, postgres, today);
    return this.#underCap(await quoteInGroup(rows, options, this.#view(await this.rules(), options)));
  }

  /**
   * Returns the stored fit, or pays for one. Fits of one text take turns, so that the later one
   * finds the earlier stored.
   */
  async fit(source: SqlSource, options: FitQuoteOptions): Promise<FitAnswer> {
    const settings = this.#settingsIn(options);
    requireKeys(settings);
    if (options.clip) return clippedFit(this, await this.#fitInputs(source, options), options);
    const joined = planLookalike(...(await this.#fitInputs(source, options)));
    if (joined) return askLookalike(this, joined, options);
    return this.#turns.take([source.text], settings.signal, () => this.#payForTraining(source, options, settings));
  }

  async #payForTraining(source: SqlSource, options: FitQuoteOptions, settings: Settings): Promise<FitAnswer> {
    const quote = await this.#quoteTraining(source, options);
    const connection = this.#connection(await this.rules(), connect(settings), options);
    const settle = this.#reserve(quote, quote.planned.plan.domain, options.onQuote);
    let spent = NOTHING_SPENT;
    const onCreate = (): void => {
      spent = spendingOf(quote);
    };
    return fitInGroup(quote, connection, onCreate, options.name).finally(() => settle(spent));
  }

  /** Opens the Task of a fit that has its result. */
  async openFit(task: TaskReference, scope: Scope = {}): Promise<FitAnswer> {
    const settings = this.#settingsIn(scope);
    const proof = await this.#readProof(task, settings);
    const answer = fitOfProof(proof, await openStored(proof, settings));
    return typeof task === 'string' ? withPresentImports(answer, settings) : answer;
  }

  async #readProof(task: TaskReference, settings: Settings): Promise<TaskProof> {
    return typeof task === 'string'
      ? findProof(settings, taskName(task))
      : decodeSavedResult(await readSavedResult(task.file));
  }

  /** Waits for a Task whose result is a table, and opens that. */
  async open(task: TaskReference, scope: Scope = {}): Promise<PrintableAnswer> {
    const answer = await this.#openTable(task, scope);
    return typeof task === 'string' ? withPresentImports(answer, this.#settingsIn(scope)) : answer;
  }

  async #openTable(task: TaskReference, scope: Scope): Promise<PrintableAnswer> {
    const settings = this.#settingsIn(scope);
    const keys = keysOf(settings);
    const kube = connect(settings);
    if (typeof task === 'string')
      await waitForResult(await kube.task(taskName(task)), { ...settings, kube, onProgress: scope.onProgress });
    const proof = await this.#readProof(task, settings);
    const opened = await openStored(proof, settings);
    const { metadata, spec } = proof.task;
    const findCatalogue = async (): Promise<Catalogue | undefined> => {
      const { genesis } = await this.rules();
      return catalogueOf(proof.bundle, genesis);
    };
    if (spec.class === 'train') throw noTableError(metadata.name, 'a model');
    if (spec.sql !== undefined && !spec.audience) return sqlResultTable(proof, opened, keys, findCatalogue);
    const catalogue = opened.result.measures ? await findCatalogue() : undefined;
    return queryAnswer(proof.task, opened.record, opened.result, catalogue, opened.faultNotes);
  }

  async verify(task: TaskReference, scope: Scope = {}): Promise<VerifiedProof> {
    const settings = this.#settingsIn(scope);
    return verifyProof(settings, () => this.#readProof(task, settings));
  }
}
