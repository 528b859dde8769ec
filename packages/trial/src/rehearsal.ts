/** Prices and runs a study on a trial's files, with the shares that a group would use. */
import { noteOf, type Note } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import type { Estimate } from '@scs/client';
import { mainTerms, vaultNamesOf, type FitAnswer, type FitNumbers } from '@scs/client/fit';
import { loadPostgres } from '@scs/client/postgres';
import {
  checkRunnable,
  cohortContext,
  costOfOrders,
  failingAt,
  ordersOf,
  planCohort,
  planSteps,
  quoteStudy,
  sitesTable,
  stepResult,
  studyResult,
  type Conclusion,
  type Repeats,
  type StepAnswer,
  type StepQuote,
  type StepResult,
  type StudyFile,
  type StudyQuote,
  type StudyResult,
} from '@scs/client/study';
import type { FileRecords } from './local-data/file-records.ts';
import { trialFitter } from './fit.ts';
import { offersOf } from './offers.ts';
import { namedAsIn } from './table-names.ts';
import { Trial, type TrialOptions } from './trial.ts';
import { unaskedWarnings, withUnknownNames } from './unasked.ts';

const NOT_PRIVATE = noteOf(
  'study-rehearsal',
  'NOT PRIVATE: this is a rehearsal on local files. It shows the truth, and protects nobody.',
);

export interface RehearsalOptions extends Pick<TrialOptions, 'runs' | 'seed' | 'signal'> {
  readonly onProgress?: (step: string, run: number) => void;
}

/** A step's main effect, without noise and in each run. */
interface Effect {
  readonly of: string;
  readonly conclusion: Conclusion;
  readonly drawn: readonly Conclusion[];
}

interface Rehearsed {
  readonly answer: StepAnswer;
  readonly effects?: readonly Effect[];
  /** Those of its Tasks, unless the answer holds them. */
  readonly warnings?: readonly Note[];
}

const conclusionOf = (estimate: Estimate | null | undefined, neutral = 0): Conclusion => {
  if (estimate && estimate.low > neutral) return 'higher';
  return estimate && estimate.high < neutral ? 'lower' : 'inconclusive';
};

/** A fit that is not trusted concludes nothing. */
const effectsOfFit = ({ fit, withoutNoise }: FitAnswer, drawn: readonly FitNumbers[]): Effect[] => {
  const truth = withoutNoise!;
  const effectOf = (of: string, concluded: (statistics: FitNumbers) => Conclusion): Effect => ({
    of,
    conclusion: concluded(truth),
    drawn: drawn.map((one) => (one.trusted ? concluded(one) : 'inconclusive')),
  });
  if (truth.curves.length > 1)
    return [effectOf('hazard ratio', ({ curves }) => conclusionOf(curves[1]?.hazardRatio, 1))];
  const terms = truth.coefficients.map(({ term }) => term);
  return mainTerms(fit.columns ?? [], terms).map((term) =>
    effectOf(term, ({ coefficients }) => conclusionOf(coefficients.find((one) => one.term === term))),
  );
};

const repeatsOf = (effects: readonly [step: string, Effect][], runs: number): Repeats => {
  const keptBy = (some: readonly Effect[]): number =>
    Array.from({ length: runs }).filter((_, run) => some.every(({ drawn, conclusion }) => drawn[run] === conclusion))
      .length;
  return {
    runs,
    effects: effects.map(([step, effect]) => ({
      step,
      of: effect.of,
      conclusion: effect.conclusion,
      kept: keptBy([effect]),
    })),
    allKept: keptBy(effects.map(([, effect]) => effect)),
  };
};

/** The study says it once for all steps. */
const withoutTrialWarning = <Answer extends { readonly warnings: readonly Note[] }>(answer: Answer): Answer => ({
  ...answer,
  warnings: answer.warnings.filter(({ code }) => code !== 'local-trial'),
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
    const cohort = withUnknownNames(this.#records, () => planCohort({ file, catalogue, postgres }));
    const context = await cohortContext(cohort, this.#policy, offersOf(vaults, catalogue, this.#policy));
    const quoter = { quote: this.#trial.quote.bind(this.#trial), quoteFit: this.#fitter.quoteFit };
    return quoteStudy({ study: planSteps(cohort, vaultNamesOf(context)), context, runs: [] }, () => quoter);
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
      steps.push(stepResult(step, answer, { spent: costOfOrders(quote, orders), tasks: [], warnings }));
      for (const effect of rehearsed.effects ?? []) effects.push([step.name, effect]);
    }
    const repeats = options.runs && effects.length > 0 ? repeatsOf(effects, options.runs) : undefined;
    const spent = { ...costOfOrders(quote, ordersOf(quote)), runs: [] };
    const unasked = unaskedWarnings(this.#records, this.#records.vaults(), study.rows.tables, quote.context);
    return studyResult(study, { steps, spent, warnings: [NOT_PRIVATE, ...unasked], rehearsal: { repeats } });
  }

  async #answer({ step, orders }: StepQuote, options: RehearsalOptions): Promise<Rehearsed> {
    const { runs, seed, signal, onProgress } = options;
    const { source, name } = step;
    const askings = orders.map((order, i) => ({
      ...order.options,
      signal,
      ...(seed !== undefined && { seed: `${seed} ${name} ${i}` }),
    }));
    const asking = askings[0]!;
    if (step.kind === 'sql')
      return { answer: { kind: step.kind, answer: withoutTrialWarning(await this.#trial.ask(source, asking)) } };
    if (step.kind === 'fit') {
      const drawn: FitNumbers[] = [];
      const onRun = (statistics: FitNumbers): void => {
        drawn.push(statistics);
        onProgress?.(name, drawn.length);
      };
      const answer = await this.#fitter.fit(source, { ...step.options, ...asking, runs, onRun });
      return { answer: { kind: step.kind, answer: withoutTrialWarning(answer) }, effects: effectsOfFit(answer, drawn) };
    }
    if (step.kind === 'flow') {
      const { drawn, truth, warnings } = await this.#trial.read(source, asking, step.analysis.read);
      return { answer: { kind: step.kind, answer: drawn[0]!, truth }, warnings };
    }
    if (step.kind === 'comparison') {
      const { drawn, truth, warnings } = await this.#trial.read(source, { ...asking, runs }, step.analysis.read);
      const conclusions = drawn.map(({ difference }) => conclusionOf(difference));
      const effect = {
        of: `${truth.measure} difference`,
        conclusion: conclusionOf(truth.difference),
        drawn: conclusions,
      };
      return { answer: { kind: step.kind, answer: drawn[0]!, truth }, effects: [effect], warnings };
    }
    const tables = [];
    for (const one of askings) tables.push(await this.#trial.read(source, one, step.analysis.read));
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
