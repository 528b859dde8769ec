/**
 * Fits a model to local files as a group of companies would, beside the same fit without noise. A
 * quote is the planned and priced fit, and its `obstacle` is the reason why a group would refuse
 * it.
 */
import { randomUUID } from 'node:crypto';
import { mention, msg, noteOf, type Note } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { planOfVault, withRecordCap } from '@scs/protocol/plan';
import { roundPlans } from '@scs/protocol/rules';
import type { FitOptions } from '@scs/client';
import { UsageError } from '@scs/client/errors';
import {
  askLookalike,
  clippedFit,
  fitInProcess,
  fitOfRows,
  fitQuoteOf,
  fitTerms,
  notesOn,
  planLookalike,
  quoteLookalike,
  vaultNamesOf,
  withNewestMethod,
  withoutNoise,
  type FitAnswer,
  type FitQuote,
  type TrainingQuote,
  type FitNumbers,
} from '@scs/client/fit';
import { planRows, todayOf, type Report, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { quoteContextOf } from '@scs/client/sql';
import { plainFit } from '@scs/statistics/fit';
import { withCommonValues } from './common-values.ts';
import { exactNumbers, valueOf } from './exact.ts';
import type { FileRecords } from './local-data/file-records.ts';
import { comparedRuns } from './fit-runs.ts';
import { heldOutQuality } from './held-out/index.ts';
import { withNoise } from './local-group.ts';
import { offersOf } from './offers.ts';
import { chargeOf, lentBudgetNotes, productionPolicy, withBudgetFor } from './policy.ts';
import type { Snapshots } from './records.ts';
import type { LocalTask, LocalVault } from './resolve.ts';
import { namedAsIn } from './table-names.ts';
import { Trial, TRIAL_WARNING, type TrialOptions } from './trial.ts';
import { fitUnitNotes } from './fit-units.ts';
import { fileNameForSeveral, unaskedWarnings, withoutUnasked, withUnknownNames } from './unasked.ts';

/** A fit is either a training in rounds, or a lookalike model from one join across Vaults. */
type TrialFitQuote =
  | (TrainingQuote & { readonly unasked: readonly Note[]; readonly rareValues: readonly Note[] })
  | (FitQuote & { readonly joined: Report; readonly options: FitOptions; readonly records: FileRecords });

/**
 * Turns two of a group's refusals into warnings: no budget for the usage, and too few people. A
 * trial has no budget to save.
 */
const lenient = <Quote extends FitQuote>(quote: Quote, policy: Policy): Quote => {
  const { obstacle, quoteContext, warnings } = quote;
  const lent = lentBudgetNotes(quoteContext.terms.usage, policy);
  if (obstacle?.code !== 'TooFewPeople') return { ...quote, warnings: [...warnings, ...lent] };
  return {
    ...quote,
    obstacle: undefined,
    warnings: [...warnings, ...lent, noteOf('too-few-people', msg`A group would refuse this fit. ${obstacle.wording}`)],
  };
};

/** Plans and prices a fit over the trial's files. Throws ScsError. */
const quoteTrialFit = async (
  all: FileRecords,
  written: SqlSource,
  options: FitOptions,
  now: Date,
  givenPolicy: Policy,
): Promise<TrialFitQuote> => {
  const { records, notes: rareValues } = withCommonValues(all, written.text, options);
  const postgres = await loadPostgres();
  const policy = withBudgetFor('training', givenPolicy);
  const { source, catalogue, renamed } = namedAsIn(written, records, postgres);
  const today = todayOf(options.today, now);
  const joined = withUnknownNames(records, written.text, () =>
    planLookalike(source, options, catalogue, postgres, today),
  );
  if (joined)
    return {
      ...lenient(await quoteLookalike(new Trial(records, policy), joined, options), givenPolicy),
      joined,
      options,
      records,
    };
  const rows = withUnknownNames(records, written.text, () => planRows(source, catalogue, postgres, today));
  const vaults = records.vaults().map((vault) => ({ ...vault, tables: vault.tables.map(renamed) }));
  const [table, ...further] = rows.tables;
  const offers = offersOf(vaults, catalogue, policy);
  const context = await quoteContextOf(table!, policy, fitTerms(rows, options), offers, further);
  const unclear = fileNameForSeveral(records, vaults, rows.tables, context);
  if (unclear) throw unclear;
  const planned = fitOfRows(rows, withNewestMethod(options), vaultNamesOf(context));
  const asked = vaults.filter(({ vault }) => context.vaults.some((one) => one.vault === vault));
  const people = asked.reduce((sum, vault) => sum + vault.people, 0);
  const quote = await fitQuoteOf(planned, options, withoutUnasked(context), catalogue, {
    fewest: people,
    most: people,
  });
  return {
    ...lenient(quote, givenPolicy),
    unasked: unaskedWarnings(records, vaults, rows.tables, context),
    rareValues,
  };
};

const TRIAL_MODEL = 'A trial fitted this model to local files. It is not private.';
/** A model's file travels without the terminal's warning, so it carries its own. */
const marked = (statistics: FitAnswer['statistics']): FitAnswer['statistics'] =>
  statistics.model ? { ...statistics, model: { trial: TRIAL_MODEL, ...statistics.model } } : statistics;

const PLAIN_FIT = 'The fit without noise is the plain one, by maximum likelihood. It has no weights.';

const plainNotes = ({ weighting, cautions = [], problems }: FitAnswer['statistics']): Note[] =>
  weighting ? [noteOf('plain-fit', PLAIN_FIT), ...problems, ...cautions] : [];

interface TrialFitOptions extends Pick<TrialOptions, 'seed' | 'runs' | 'signal'> {
  readonly onQuote?: ((quote: FitQuote) => void) | undefined;
  readonly onRun?: (drawn: FitNumbers) => void;
}

const roundTasks = ({ plan, quoteContext }: TrainingQuote, vaults: readonly LocalVault[]): LocalTask[] =>
  roundPlans(withRecordCap(plan), quoteContext.policy).map((round) => ({ plan: round, vaults }));

/** A regression gets an ordinary solver, because the private one would share its own faults. */
const fitWithoutNoise = async (
  { planned, noise }: TrainingQuote,
  tasks: readonly LocalTask[],
  snapshots: Snapshots,
): Promise<FitAnswer['statistics']> => {
  if (!planned.training.weighted)
    return fitInProcess(planned, withoutNoise(noise), (round, parameters) => exactNumbers(tasks[round]!, parameters));
  const { plan, vaults } = tasks[0]!;
  const rows: Int32Array[][] = [];
  for (const { vault } of vaults) {
    const read = await snapshots.get(vault)?.featureRows(planOfVault(plan, vault));
    if (read) rows.push(valueOf(read, vault));
  }
  return plainFit(planned, rows.flat());
};

const fitWithNoise = (
  { planned, noise }: TrainingQuote,
  tasks: readonly LocalTask[],
  seed: string,
): Promise<FitAnswer['statistics']> =>
  fitInProcess(planned, noise, async (round, parameters) => {
    const exact = await exactNumbers(tasks[round]!, parameters);
    return withNoise(tasks[round]!, exact, `${seed} ${round}`);
  });

/**
 * Fits once without noise, and once for each run with noise. The answer shows the first run. Throws
 * ScsError, or the reason of `signal`.
 */
const trialFit = async (
  records: FileRecords,
  quote: TrialFitQuote,
  { seed = randomUUID(), runs, signal, onRun }: TrialFitOptions = {},
): Promise<FitAnswer> => {
  if ('joined' in quote) {
    if (runs)
      throw new UsageError(msg`A fit across Vaults has no intervals for ${mention('runs')} to test. Leave it out.`);
    const seeded = { ...quote.options, seed };
    return askLookalike(new Trial(quote.records, quote.quoteContext.policy), quote.joined, seeded);
  }
  const { planned, quoteContext, plan, cost, obstacle } = quote;
  if (obstacle) throw obstacle;
  const vaults = quoteContext.vaults.map(({ vault }) => ({
    vault,
    domain: plan.domain,
    snapshot: records.snapshots.get(vault),
  }));
  const tasks = roundTasks(quote, vaults);
  const truth = await fitWithoutNoise(quote, tasks, records.snapshots);
  const drawn = [];
  for (let run = 0; run < (runs ?? 1); run++) {
    signal?.throwIfAborted();
    drawn.push(await fitWithNoise(quote, tasks, `${seed} ${run}`));
    onRun?.(marked(drawn[run]!));
  }
  const statistics = drawn[0]!;
  const fitAgain = (some: readonly LocalVault[]) => fitWithNoise(quote, roundTasks(quote, some), `${seed} held out`);
  const { warnings = [], ...heldOut } =
    statistics.model?.kind === 'predictor'
      ? await heldOutQuality(records, planned.source, vaults, fitAgain, signal)
      : {};
  return {
    sql: planned.source.text,
    fit: planned.fit,
    statistics,
    withoutNoise: truth,
    ...heldOut,
    ...(runs !== undefined && { runs: comparedRuns(drawn, truth) }),
    notes: [
      ...notesOn(planned.fit, statistics),
      ...plainNotes(truth),
      ...quote.rareValues,
      ...(await fitUnitNotes(records, planned.source, vaults, signal)),
    ],
    warnings: [TRIAL_WARNING, ...quote.unasked, ...warnings],
    tasks: [],
    trial: {
      dummyData: false,
      runs,
      ...chargeOf(cost.rho, quoteContext),
      vaults: vaults.length,
      privacyLoss: cost.privacyLoss,
    },
  };
};

/** Quotes and fits as a `Session` does. */
export const trialFitter = (records: FileRecords, policy = productionPolicy(), now = () => new Date()) => {
  const trial = new Trial(records, withBudgetFor('training', policy), now);
  const quoteFit = (source: SqlSource, options: FitOptions) => quoteTrialFit(records, source, options, now(), policy);
  const fit = async (source: SqlSource, options: FitOptions & TrialFitOptions): Promise<FitAnswer> => {
    if (options.clip) {
      const fitter = { quoteFit, fit, quote: trial.quote.bind(trial), findBounds: trial.findBounds.bind(trial) };
      const catalogue = await trial.catalogueFor(source.text);
      return clippedFit(
        fitter,
        [source, options, catalogue, await loadPostgres(), todayOf(options.today, now())],
        options,
      );
    }
    const { onQuote, ...asked } = options;
    const quote = await quoteFit(source, asked);
    onQuote?.(quote);
    const answer = await trialFit(records, quote, asked);
    const { statistics, withoutNoise: truth } = answer;
    return { ...answer, statistics: marked(statistics), ...(truth && { withoutNoise: marked(truth) }) };
  };
  return { quoteFit, fit };
};
