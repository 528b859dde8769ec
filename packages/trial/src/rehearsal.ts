/**
 * Rehearses a study on local files. Each step gets the share of the privacy budget that it would
 * get in a real group. A step has one or more orders, each of which is one answer to pay for.
 * `drawn` holds an answer under each run's noise, and `truth` the same without noise.
 */
import { noteOf, type Note } from '@scs/protocol/core';
import { budgetPeriod, type Policy } from '@scs/protocol/governance';
import { tablesOf } from '@scs/protocol/sql';
import { ignoring } from '@scs/client/core';
import { vaultNamesOf, type FitNumbers } from '@scs/client/fit';
import { loadPostgres } from '@scs/client/postgres';
import {
  cappedOutcomeOf,
  checkRunnable,
  cohortContext,
  costOfOrders,
  failingAt,
  needsLimits,
  ordersOf,
  planCohort,
  planExpectations,
  planSize,
  planSteps,
  quoteStudy,
  sitesTable,
  stepResult,
  studyResult,
  type MeasuredLimits,
  type PlannedCohort,
  type PlannedStudy,
  type StepAnswer,
  type StepQuote,
  type StepResult,
  type StudyFile,
  type StudyQuote,
  type StudyResult,
} from '@scs/client/study';
import type { ReportAnswer } from '@scs/client/sql';
import { effectsOfComparison, effectsOfFit, noiseWarnings, repeatsOf, type Effect } from './conclusions.ts';
import type { FileRecords } from './local-data/file-records.ts';
import { trialFitter } from './fit.ts';
import { offersOf } from './offers.ts';
import { measuredLimits, withPeopleAt, type PlainCohort } from './plain/limits.ts';
import { namedAsIn } from './table-names.ts';
import { Trial, type TrialOptions } from './trial.ts';
import { unaskedWarnings, withUnknownNames } from './unasked.ts';

const NOT_PRIVATE = noteOf(
  'study-rehearsal',
  'NOT PRIVATE: this is a rehearsal on local files. It shows the truth, and protects nobody.',
);

export interface RehearsalOptions extends Pick<TrialOptions, 'runs' | 'seed' | 'signal'> {
  readonly onProgress?: (step: string, run: number) => void;
  /** The notes on reading the files. Their warnings go into the result. */
  readonly fileNotes?: readonly Note[];
}

interface Rehearsed {
  readonly answer: StepAnswer;
  readonly effects?: readonly Effect[];
  /** The warnings of its Tasks, unless the answer holds them. */
  readonly warnings?: readonly Note[];
}

/** Drops the trial's warning, which the study gives once for all steps. */
const withoutTrialWarning = <Answer extends { readonly warnings: readonly Note[] }>(answer: Answer): Answer => ({
  ...answer,
  warnings: answer.warnings.filter(({ code }) => code !== 'local-trial'),
});

type StepOf<Kind> = Extract<StepQuote['step'], { kind: Kind }>;
type Order = StepQuote['orders'][number];
type OrderOptions = Order['options'] & Pick<TrialOptions, 'seed'>;

/** The options of each order of a step. Each order gets its own seed, and so its own noise. */
const optionsOfOrders = ({ step, orders }: StepQuote, { seed, signal }: RehearsalOptions): OrderOptions[] =>
  orders.map((order, i) => {
    const options = { ...order.options, signal };
    return seed === undefined ? options : { ...options, seed: `${seed} ${step.name} ${i}` };
  });

/** Its methods throw ScsError. */
export class Rehearsal {
  readonly #records: FileRecords;
  readonly #policy: Policy;
  readonly #trial: Trial;
  readonly #fitter: ReturnType<typeof trialFitter>;

  /** The caller closes the records. */
  constructor(records: FileRecords, policy: Policy, now = () => new Date()) {
    this.#records = records;
    this.#policy = policy;
    this.#trial = new Trial(records, policy, now);
    this.#fitter = trialFitter(records, policy, now);
  }

  async quote(file: StudyFile): Promise<StudyQuote> {
    const postgres = await loadPostgres();
    const { catalogue, renamed } = namedAsIn({ text: file.spec.cohort.sql, name: file.name }, this.#records, postgres);
    const vaults = this.#records.vaults().map((vault) => ({ ...vault, tables: vault.tables.map(renamed) }));
    const cohort = withUnknownNames(this.#records, file.spec.cohort.sql, () =>
      planCohort({ file, catalogue, postgres }),
    );
    const context = await cohortContext(cohort, this.#policy, offersOf(vaults, catalogue, this.#policy));
    const quoter = { quote: this.#trial.quote.bind(this.#trial), quoteFit: this.#fitter.quoteFit };
    const sites = vaultNamesOf(context);
    const study = planSteps(await this.#withLimits(cohort, sites), sites);
    return quoteStudy({ study, context, runs: [], sizes: await this.#sizes(study) }, () => quoter);
  }

  #plainCohort({ file, catalogue, postgres, rows }: PlannedCohort, sites: readonly string[]): PlainCohort {
    const { renamed } = namedAsIn({ text: file.spec.cohort.sql, name: file.name }, this.#records, postgres);
    const stored = (this.#records.stored ?? [])
      .filter(({ vault }) => sites.includes(vault))
      .map((one) => ({ ...one, table: renamed(one.table) }));
    return { sql: rows.source.text, postgres, tables: tablesOf(catalogue), stored };
  }

  /** Measures the numbers without a range, so that the advice on them has limits that fit. */
  async #withLimits(cohort: PlannedCohort, sites: readonly string[]): Promise<PlannedCohort> {
    const limits = new Map<string, MeasuredLimits | undefined>();
    for (const { name } of cohort.rows.columns.filter(needsLimits))
      limits.set(name, await measuredLimits(this.#plainCohort(cohort, sites), name));
    return limits.size === 0 ? cohort : planCohort({ ...cohort, limits });
  }

  /**
   * Answers a query without noise. Undefined if a group would refuse it. The study's own steps then
   * report that refusal, with their lines in the study's file.
   */
  async #exactly<Result>(
    { file: { name, spec } }: PlannedStudy,
    { sql, read }: { readonly sql: string; readonly read: (answer: Pick<ReportAnswer, 'statements'>) => Result },
  ): Promise<Result | undefined> {
    const reading = this.#trial.read({ text: sql, name }, { usage: spec.usage, vaults: spec.vaults }, read);
    const answer = await reading.catch(ignoring('TooFewPeople', 'QuorumUnreachable', 'BudgetExhausted', 'SqlTooLarge'));
    return answer?.truth;
  }

  /** The true number of people in each step, by the step's name. */
  async #sizes(study: PlannedStudy): Promise<Map<string, number>> {
    const sizes = new Map<string, number>();
    const sized = study.steps.filter(({ kind }) => kind !== 'sql' && kind !== 'flow');
    for (const steps of Map.groupBy(sized, ({ where }) => where).values()) {
      const people = await this.#exactly(study, planSize(steps[0]!.rows));
      if (people) for (const { name } of steps) sizes.set(name, people);
    }
    return sizes;
  }

  /** With `runs`, only the steps that estimate an effect are repeated. */
  async run(quote: StudyQuote, options: RehearsalOptions = {}): Promise<StudyResult> {
    checkRunnable(quote);
    const { study } = quote;
    const steps: StepResult[] = [];
    const effects: [string, Effect][] = [];
    for (const quoted of quote.steps) {
      const { step, orders } = quoted;
      options.onProgress?.(step.name, 0);
      const rehearsed = await this.#answer(quoted, options).catch(failingAt(study.file, ['steps', step.name]));
      const { answer, warnings = [] } = rehearsed;
      const result = stepResult(step, answer, { spent: costOfOrders(quote, orders), tasks: [], warnings });
      const stated = cappedOutcomeOf(step);
      const cap = stated && (await withPeopleAt(this.#plainCohort({ ...study, rows: step.rows }, study.sites), stated));
      steps.push({ ...result, cap });
      for (const effect of rehearsed.effects ?? []) effects.push([step.name, effect]);
    }
    const repeats = options.runs && effects.length > 0 ? repeatsOf(effects, options.runs) : undefined;
    const spent = { ...costOfOrders(quote, ordersOf(quote)), runs: [] };
    const warnings = this.#studyWarnings(quote, options.fileNotes ?? []);
    // If the file states no expectations, the rehearsal measures them.
    const reading = study.file.spec.cohort.expect ? undefined : planExpectations(study);
    const expect = reading && (await this.#exactly(study, reading));
    const result = studyResult(study, { steps, spent, warnings, rehearsal: { repeats, expect } });
    return { ...result, budgetPeriod: budgetPeriod(quote.context.policy) };
  }

  #studyWarnings({ study, context }: StudyQuote, fileNotes: readonly Note[]): Note[] {
    const unasked = unaskedWarnings(this.#records, this.#records.vaults(), study.rows.tables, context);
    const ofFiles = fileNotes.filter(({ code, severity }) => severity !== 'info' && code !== 'person-guessed');
    return [NOT_PRIVATE, ...unasked, ...ofFiles];
  }

  async #answer(quoted: StepQuote, options: RehearsalOptions): Promise<Rehearsed> {
    const { step, orders } = quoted;
    const { source } = step;
    const { runs } = options;
    const optionsByOrder = optionsOfOrders(quoted, options);
    const firstOptions = optionsByOrder[0]!;
    if (step.kind === 'sql')
      return { answer: { kind: step.kind, answer: withoutTrialWarning(await this.#trial.ask(source, firstOptions)) } };
    if (step.kind === 'fit') return this.#fit(step, firstOptions, options);
    if (step.kind === 'flow') {
      const { drawn, truth, warnings } = await this.#trial.read(source, firstOptions, step.analysis.read);
      return { answer: { kind: step.kind, answer: drawn[0]!, truth }, warnings };
    }
    if (step.kind === 'comparison') {
      const { drawn, truth, warnings } = await this.#trial.read(source, { ...firstOptions, runs }, step.analysis.read);
      return {
        answer: { kind: step.kind, answer: drawn[0]!, truth },
        effects: effectsOfComparison(truth, drawn),
        warnings,
      };
    }
    return this.#characteristics(step, orders, optionsByOrder);
  }

  async #fit(step: StepOf<'fit'>, options: OrderOptions, { runs, onProgress }: RehearsalOptions): Promise<Rehearsed> {
    const drawn: FitNumbers[] = [];
    const onRun = (statistics: FitNumbers): void => {
      drawn.push(statistics);
      onProgress?.(step.name, drawn.length);
    };
    const answer = await this.#fitter.fit(step.source, { ...step.options, ...options, runs, onRun });
    const effects = effectsOfFit(answer, drawn);
    return {
      answer: { kind: step.kind, answer: withoutTrialWarning(answer) },
      effects,
      warnings: noiseWarnings(effects),
    };
  }

  /** A baseline table has one order. A table of sites has one for each site, and joins them. */
  async #characteristics(
    step: StepOf<'baseline' | 'sites'>,
    orders: readonly Order[],
    optionsByOrder: readonly OrderOptions[],
  ): Promise<Rehearsed> {
    const tables = [];
    for (const one of optionsByOrder) tables.push(await this.#trial.read(step.source, one, step.analysis.read));
    const noised = tables.flatMap(({ drawn }) => drawn);
    const exact = tables.map(({ truth }) => truth);
    const warnings = tables.flatMap((table) => table.warnings);
    if (step.kind === 'baseline')
      return { answer: { kind: step.kind, answer: noised[0]!, truth: exact[0]! }, warnings };
    const sites = orders.flatMap(({ site }) => site ?? []);
    return {
      answer: { kind: step.kind, answer: sitesTable(sites, noised), truth: sitesTable(sites, exact) },
      warnings,
    };
  }
}
