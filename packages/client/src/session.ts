/**
 * A submitter's session with one group: it quotes, asks, opens and verifies. The commands, the
 * console, `serve` and the library all ask through it (ADR 0066). Its methods throw ScsError.
 */
import { semanticVersion } from '@scs/protocol/catalogue';
import { affiliationInGenesis, genesisDigest, type Genesis } from '@scs/protocol/governance';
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
import { groupHas, withoutFeature } from './governance/policy.ts';
import type { FitQuote, TrainingQuote } from './fit/quote.ts';
import { fitOfProof } from './fit/task-fit.ts';
import { findGenesis } from './genesis/find-genesis.ts';
import { rulesInForce, type RulesInForce } from './governance/in-force.ts';
import { readPublicFile } from './keys/key-folder.ts';
import { connect, taskName, type KubeAccess } from './kube/client.ts';
import { pinned } from './kube/pinned.ts';
import { tryCluster } from './genesis/optional-cluster.ts';
import { withOwnRules } from './permissions/ruled-quote.ts';
import { withOwnColumns } from './permissions/ruled-table.ts';
import { queryAnswer } from './spec-query/answer.ts';
import { openProof } from './result/open-proof.ts';
import { decodeSavedResult, readProof, type TaskProof } from './result/proof.ts';
import { readSavedResult } from './result/saved-result.ts';
import { keysIfGiven, keysOf, withTexts, type Settings } from './settings.ts';
import { ask, findBounds, type PostProcessor } from './sql/asking/ask.ts';
import { spendingAt, spendingOn, Tally, type Cap, type Spent } from './sql/asking/budget/cap.ts';
import {
  clusterRunner,
  OpenedResults,
  releaseOf,
  waitForResult,
  type Connection,
} from './sql/asking/cluster-runner.ts';
import { withAbsentSites } from './sql/asking/absent-sites.ts';
import { reportQuoteContext } from './sql/asking/join-quote-context.ts';
import { domainObject, withCellLosses } from './sql/asking/quote-context.ts';
import { quoteOf, type Quote } from './sql/asking/quote.ts';
import type { TaskRequest } from './sql/asking/runner.ts';
import type { ReportAnswer } from './sql/asking/report-answer.ts';
import { plannedRequests } from './sql/asking/tasks.ts';
import { Turns } from './sql/asking/turns.ts';
import { termsOf } from './sql/asking/budget-request.ts';
import { lookupsOfObjects } from './sql/lookup-rows.ts';
import type { PrintableAnswer } from './sql/output/printable-answer.ts';
import { shownTable, type ShownTable } from './sql/output/tables.ts';
import { uncheckedWarning, withPlanForText } from './sql/foreign-answer.ts';
import { answerOfProof, foundBoundsOnly, presentationOfTask } from './sql/task-answer.ts';
import { catalogueOf } from './verify/bundle.ts';
import { verifyProof, type VerifiedProof } from './verify-proof.ts';

export interface SessionOptions {
  readonly cap?: Cap | undefined;
  /** Asks no cluster. Such a session can only quote, from a genesis file. */
  readonly offline?: boolean;
  /** Reads the rules in force. The plugin's own also heeds --catalogue. */
  readonly rules?: (settings: Settings, genesis: Genesis) => Promise<RulesInForce>;
  /** Gives the access through which Tasks are created, and stored ones are found. */
  readonly connect?: typeof connect;
}

export interface Rules extends RulesInForce {
  readonly genesis: Genesis;
}

interface Scope extends WaitOptions {
  /** The namespace of the Tasks, if it is not the session's. */
  readonly namespace?: string | undefined;
}

export interface QuoteOptions extends AskOptions, Scope {
  /** `ask` calls it before it pays. It may throw, and nothing is paid then. */
  readonly onQuote?: ((quote: Quote) => void) | undefined;
  /** Runs the statements' post-processing, in place of this thread's PostgreSQL. */
  readonly answer?: PostProcessor | undefined;
}

export interface FitQuoteOptions extends FitOptions, Scope {
  /** `fit` calls it before it pays. It may throw, and nothing is paid then. */
  readonly onQuote?: ((quote: FitQuote) => void) | undefined;
}

/** A text, or a report that was planned under the session's rules. */
export type Question = SqlSource | Report;

/** The rules in force are cached for this long. */
const RULES_MS = 60_000;
/** A Task that is paid for under outdated rules would not be found again. */
const RULES_BEFORE_PAYING_MS = 5_000;
const versionOf = ({ catalogue, policy }: Rules): string => `${semanticVersion(catalogue)} ${policy.version}`;

export class Session {
  readonly #settings: Settings;
  readonly #options: SessionOptions;
  readonly #connect: typeof connect;
  readonly #tally: Tally;
  readonly #opened = new OpenedResults();
  readonly #turns = new Turns();
  #lastCurrent: Rules | undefined;
  #rules: { readonly at: number; readonly rules: Promise<Rules> } | undefined;

  /** Sends no request. */
  constructor(settings: Settings, options: SessionOptions = {}) {
    this.#settings = options.offline
      ? settings
      : withTexts(pinned(settings), { namespace: connect(settings).namespace });
    this.#options = options;
    this.#connect = options.connect ?? connect;
    this.#tally = new Tally(options.cap ?? {});
  }

  /** The cost of the Tasks that were created, and of those that questions under way may create. */
  get spent(): Spent {
    return this.#tally.spent;
  }

  /** The catalogue and the policy in force. */
  rules(maxAgeMs = RULES_MS): Promise<Rules> {
    const at = this.#settings.now().getTime();
    if (!this.#rules || at - this.#rules.at > maxAgeMs) this.#rules = { at, rules: this.#readRules() };
    return this.#rules.rules;
  }

  /**
   * Reads the rules. While the cluster is unreachable, its last ones apply, or else the genesis'.
   */
  async #readRules(): Promise<Rules> {
    const last = this.#lastCurrent;
    const settings = last ? { ...this.#settings, err: () => undefined } : this.#settings;
    let rules: Rules | undefined;
    try {
      const { genesis } = await findGenesis(settings, () => connect(settings));
      rules = { genesis, ...(await (this.#options.rules ?? rulesInForce)(settings, genesis)) };
      // The policy of the genesis also stands in where only the request for the policy has failed.
      if (last && rules.policy.version < last.policy.version && genesisDigest(genesis) === genesisDigest(last.genesis))
        rules = { ...rules, policy: last.policy };
      return rules.isCurrent ? (this.#lastCurrent = rules) : (last ?? rules);
    } catch (error) {
      if (last && error instanceof ScsError) return last;
      throw error;
    } finally {
      if (!rules?.isCurrent && !last) this.#rules = undefined;
    }
  }

  async tables(): Promise<ShownTable[]> {
    const { catalogue, policy } = await this.rules();
    return Promise.all(
      tablesOf(catalogue).map(async (table) => {
        const places = await tryCluster(this.#settings, (kube) => kube.vaultSlots(domainObject(table)));
        const shown = shownTable(table, places, { catalogue, policy });
        return withOwnColumns(shown, places, keysIfGiven(this.#settings), this.#settings.now(), policy);
      }),
    );
  }

  async plan(source: SqlSource, options: Pick<AskOptions, 'today'> = {}): Promise<Report> {
    return (await this.#planned(source, options)).report;
  }

  async #planned(source: Question, options: AskOptions): Promise<{ report: Report; rules: Rules }> {
    if ('statements' in source) return { report: source, rules: await this.rules() };
    const today = todayOf(options.today, this.#settings.now());
    const [rules, postgres] = await Promise.all([this.rules(), loadPostgres()]);
    const lookups = options.lookups ? lookupsOfObjects(options.lookups) : source.lookups;
    return { report: planReport({ ...source, lookups }, rules.catalogue, postgres, today), rules };
  }

  #settingsIn({ namespace, signal }: Scope): Settings {
    const settings = withTexts(this.#settings, { namespace });
    return signal ? { ...settings, signal: AbortSignal.any([settings.signal, signal]) } : settings;
  }

  #connection(rules: Rules, kube: KubeAccess, options: AskOptions & Scope): Connection {
    const settings = this.#settingsIn(options);
    return {
      ...rules,
      ...settings,
      kube,
      // A request that is cut off may still create the Task, and the next question would not see
      // it in time.
      creator: this.#connect(this.#settingsIn({ namespace: options.namespace })),
      keys: keysOf(settings),
      opened: this.#opened,
      onProgress: options.onProgress,
      waitForApproval: options.waitForApproval === true,
    };
  }

  /** Prices a question, and pays nothing. Waits for an equal question that is under way. */
  async quote(source: Question, options: QuoteOptions = {}): Promise<Quote> {
    return (await this.#quoted(await this.#planned(source, options), { ...options, waitForApproval: false })).quote;
  }

  /**
   * Returns the quote, a runner, the planned spending, and a list to which the runner adds each
   * Task that it creates.
   */
  async #quoted({ report, rules }: { report: Report; rules: Rules }, options: QuoteOptions) {
    if (!report.table)
      throw new ScsError('SqlUnknownName', 'The statement reads no table. kubectl symphony tables lists them.');
    const settings = this.#settingsIn(options);
    const keys = keysIfGiven(settings);
    const kube = this.#options.offline ? undefined : this.#connect(settings);
    const submitter = keys === undefined ? undefined : (await readPublicFile(keys)).address;
    const terms = {
      ...termsOf(options, submitter, report),
      affiliation: affiliationInGenesis(rules.genesis, submitter),
    };
    const reached = await reportQuoteContext(report, rules.policy, terms, kube);
    const offered = await withAbsentSites(reached, report.tables, rules.catalogue, kube);
    const hasCellLosses = await groupHas(
      kube && rules.isCurrent ? settings : undefined,
      rules.genesis,
      'cellLosses',
    ).catch(withoutFeature);
    const quoteContext = await withOwnRules(withCellLosses(offered, hasCellLosses), report, {
      kube,
      keys,
      now: settings.now(),
    });
    const created: TaskRequest[] = [];
    const onCreate = (request: TaskRequest) => created.push(request);
    const runner =
      kube && keys !== undefined
        ? clusterRunner({ ...this.#connection(rules, kube, options), onCreate }, quoteContext, options.name)
        : undefined;
    const quoted = await quoteOf(report, options, quoteContext, settings.now(), runner);
    const planned = spendingOn(plannedRequests(quoted.preparation), quoteContext);
    const quote = { ...quoted, obstacle: quoted.obstacle ?? this.#tally.obstacleTo(planned) };
    return { quote, runner, planned, created };
  }

  /** Pays nothing. Undefined unless the answer to every statement is stored. */
  async stored(source: Question, options: QuoteOptions = {}): Promise<ReportAnswer | undefined> {
    keysOf(this.#settings);
    const { quote, runner } = await this.#quoted(await this.#planned(source, options), options);
    return quote.isStored && runner
      ? ask(quote.preparation, runner, options.answer ?? (await loadPostgres()))
      : undefined;
  }

  /**
   * Returns the stored answer, or pays for one. Questions that share an aggregate take turns, so
   * that the later one finds it stored.
   */
  async ask(source: Question, options: QuoteOptions = {}): Promise<ReportAnswer> {
    const engine = options.answer ?? (await loadPostgres());
    return this.#paying(source, options, (preparation, runner) => ask(preparation, runner, engine));
  }

  /** Pays only for the Tasks that come before the answer. */
  findBounds(source: Question, options: QuoteOptions): ReturnType<typeof findBounds> {
    return this.#paying(source, options, findBounds);
  }

  /**
   * Quotes the question, reserves its cost under the cap, and runs `work`. Starts over if the rules
   * have changed since the question was planned.
   */
  async #paying<T>(
    source: Question,
    options: QuoteOptions,
    work: (...given: Parameters<typeof findBounds>) => Promise<T>,
  ): Promise<T> {
    keysOf(this.#settings);
    const { report, rules } = await this.#planned(source, options);
    const aggregateKeys = distinctAggregates(report.statements).map(({ key }) => key);
    const answer = await this.#turns.take(aggregateKeys, this.#settingsIn(options).signal, async () => {
      const { quote, runner, planned, created } = await this.#quoted({ report, rules }, options);
      const { preparation, quoteContext, isStored } = quote;
      if (!quoteContext.availability || !runner)
        throw new ScsError('QuorumUnreachable', `No Vault serves ${report.table!.name}. See kubectl symphony tables.`);
      const latest = isStored ? rules : await this.rules(RULES_BEFORE_PAYING_MS);
      if (latest !== rules && versionOf(latest) !== versionOf(rules)) return undefined;
      // Other questions may have taken from the cap since the quote.
      const obstacle = quote.obstacle ?? this.#tally.obstacleTo(planned);
      if (obstacle) throw obstacle;
      options.onQuote?.(quote);
      const settle = this.#tally.reserve(planned);
      return work(preparation, runner).finally(() => settle(spendingOn(created, quoteContext)));
    });
    return answer ?? this.#paying(source, options, work);
  }

  async #fitInputs(source: SqlSource, options: FitOptions): Promise<Parameters<typeof planFit>> {
    const [{ catalogue }, postgres] = await Promise.all([this.rules(RULES_BEFORE_PAYING_MS), loadPostgres()]);
    const lookups = options.lookups ? lookupsOfObjects(options.lookups) : source.lookups;
    return [{ ...source, lookups }, options, catalogue, postgres, todayOf(options.today, this.#settings.now())];
  }

  /** Prices a fit, and pays nothing. */
  async quoteFit(source: SqlSource, options: FitQuoteOptions): Promise<FitQuote> {
    const joined = planLookalike(...(await this.#fitInputs(source, options)));
    return joined ? quoteLookalike(this, joined, options) : this.#quoteTraining(source, options);
  }

  async #quoteTraining(source: SqlSource, options: FitQuoteOptions): Promise<TrainingQuote> {
    const settings = this.#settingsIn(options);
    const now = settings.now();
    const [statement, , catalogue, postgres, today] = await this.#fitInputs(source, options);
    const rows = planRows(statement, catalogue, postgres, today);
    const rules = await this.rules();
    const kube = this.#options.offline ? undefined : this.#connect(settings);
    const hasWeightedFits = await groupHas(kube && settings, rules.genesis, 'weightedFits');
    const hasRevisedFits = await groupHas(kube && settings, rules.genesis, 'revisedFits');
    const quote = await quoteInGroup(
      rows,
      options,
      { ...rules, hasWeightedFits, hasRevisedFits },
      { kube, keys: keysIfGiven(settings), now },
    );
    if (quote.obstacle ?? quote.storedIn) return quote;
    return { ...quote, obstacle: this.#tally.obstacleTo(spendingAt(quote.cost, quote.quoteContext)) };
  }

  /**
   * Returns the stored fit, or pays for one. Fits of one text take turns, so that the later one
   * finds the earlier stored.
   */
  async fit(source: SqlSource, options: FitQuoteOptions): Promise<FitAnswer> {
    const settings = this.#settingsIn(options);
    keysOf(settings);
    if (options.clip) return clippedFit(this, await this.#fitInputs(source, options), options);
    const joined = planLookalike(...(await this.#fitInputs(source, options)));
    if (joined) return askLookalike(this, joined, options);
    return this.#turns.take([source.text], settings.signal, async () => {
      const quote = await this.#quoteTraining(source, options);
      const { planned, quoteContext, cost, storedIn } = quote;
      const rules = await this.rules();
      if (!quoteContext.availability)
        throw new ScsError('QuorumUnreachable', `No Vault serves ${planned.plan.domain}. See kubectl symphony tables.`);
      let spent: Spent = { fee: 0n, budget: 0 };
      const price = storedIn === undefined ? spendingAt(cost, quoteContext) : spent;
      // Other questions may have taken from the cap since the quote.
      const obstacle = quote.obstacle ?? this.#tally.obstacleTo(price);
      if (obstacle) throw obstacle;
      options.onQuote?.(quote);
      const connection = this.#connection(rules, connect(settings), options);
      const settle = this.#tally.reserve(price);
      return fitInGroup(quote, connection, () => (spent = price), options.name).finally(() => settle(spent));
    });
  }

  /** Opens the Task of a fit that has its result. */
  async openFit(task: TaskReference, scope: Scope = {}): Promise<FitAnswer> {
    const settings = this.#settingsIn(scope);
    const proof = await this.#proof(task, settings);
    return fitOfProof(proof, await openProof(proof, keysOf(settings)));
  }

  async #proof(task: TaskReference, settings: Settings): Promise<TaskProof> {
    return typeof task === 'string'
      ? readProof(connect(settings), taskName(task), settings.signal)
      : decodeSavedResult(await readSavedResult(task.file));
  }

  /** Waits for a Task whose result is a table, and opens that. */
  async open(task: TaskReference, scope: Scope = {}): Promise<PrintableAnswer> {
    const settings = this.#settingsIn(scope);
    const keys = keysOf(settings);
    const kube = connect(settings);
    if (typeof task === 'string')
      await waitForResult(await kube.task(taskName(task)), { ...settings, kube, onProgress: scope.onProgress });
    const proof = await this.#proof(task, settings);
    const opened = await openProof(proof, keys);
    const { record, result } = opened;
    const { metadata, spec } = proof.task;
    const noTable = (holds: string): ScsError =>
      new ScsError('NoResult', `task/${metadata.name} holds ${holds}. kubectl symphony result shows it.`);
    const findCatalogue = async () => catalogueOf(proof.bundle, (await this.rules()).genesis);
    if (spec.class === 'train') throw noTable('a model');
    if (spec.sql === undefined || spec.audience)
      return queryAnswer(proof.task, record, result, result.measures && (await findCatalogue()));
    const release = releaseOf(proof.task, opened);
    if (foundBoundsOnly(release)) throw noTable('only the bounds or keys for another Task');
    const presentation = await presentationOfTask(proof.task, async () => {
      const catalogue = await findCatalogue();
      if (catalogue) return catalogue;
      throw new ScsError(
        'ResultMalformed',
        `The catalogue of task/${metadata.name} is not in this genesis or its proof.`,
      );
    });
    const answer = await answerOfProof(proof, presentation, release, keys);
    const warning = await uncheckedWarning(proof.task, keys, findCatalogue);
    return warning === undefined ? answer : withPlanForText(answer, proof.task, warning);
  }

  async verify(task: TaskReference, scope: Scope = {}): Promise<VerifiedProof> {
    const settings = this.#settingsIn(scope);
    return verifyProof(settings, () => this.#proof(task, settings));
  }
}
