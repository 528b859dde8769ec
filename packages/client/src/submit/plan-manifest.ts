/**
 * Fills in `spec.sqlPlan` of a manifest that has `spec.sql`, for `submit`, `sign` and `resolve`.
 * The manifest becomes a request, and gets the same quote as flags and calls do.
 *
 * Each sum of a report needs a contribution bound. Where one is missing, planning may run and pay
 * for an earlier Task that finds it.
 */
import {
  distinctNotes,
  epsilonFor,
  explain,
  formatEpsilon,
  formatSym,
  ifSettable,
  isStatementNote,
  mention,
  msg,
  parseEpsilon,
  rhoFor,
  type Message,
  type Note,
} from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import type { FitSpec } from '@scs/protocol/plan';
import { DEFAULT_QUORUM, EpsilonText, type TaskSpec } from '@scs/protocol/resources';
import { removedTrainingProblem } from '@scs/protocol/rules';
import { decodeReportPlan, encodeSqlPlan, tablesOf, type JoinMember } from '@scs/protocol/sql';
import {
  asksEachSite,
  fitOfRows,
  nextToAsk,
  parseFormula,
  planAudience,
  planFit,
  planMismatch,
  planReport,
  planRows,
  reportBehind,
  todayOf,
  withKeysOf,
  withNewestMethod,
  type PlannedFit,
  type Placement,
  type Report,
  type SqlSource,
} from '@scs/planner';
import { loadPostgres, type Postgres } from '@scs/planner/postgres';
import { connect } from '../kube/client.ts';
import { isOffline } from '../genesis/optional-cluster.ts';
import { ScsError, UsageError } from '../errors.ts';
import { withTexts, keysIfGiven, type Settings } from '../settings.ts';
import { agreedChoice, budgetRequestOf, type QuoteRequest } from '../sql/asking/budget-request.ts';
import { clusterRunner, type Connection } from '../sql/asking/cluster-runner.ts';
import { costOf, specOf, specTermsOf, type QuoteContext } from '../sql/asking/quote-context.ts';
import { findBounds } from '../sql/asking/ask.ts';
import { faintSums, plannedRequests, requestFor } from '../sql/asking/tasks.ts';
import { guessedWarning } from '../sql/output/notes.ts';
import { mayBeJoin, placedReport, placementAmong, placementOf } from '../sql/asking/placed-report.ts';
import { needsEarlierTasks, type Preparation } from '../sql/asking/preparation.ts';
import { accuracyRefusal } from '../sql/asking/budget/accuracy-refusal.ts';
import { presentationOf } from '../sql/asking/present.ts';
import { planLookalike } from '../fit/joined/plan.ts';
import type { ShortForm, Term } from '../task/short-form.ts';
import type { CompletedSpec } from '../task/sign-task.ts';
import { submitterOf } from './cluster-state.ts';
import { refuse } from './resolve-task.ts';
import { rulesFor, type PlanOptions } from './plan-options.ts';
import { quotePlannedFit } from '../fit/in-group.ts';
import { asFitQuote } from '../fit/joined/ask.ts';
import { fitTerms, vaultNamesOf } from '../fit/quote.ts';
import { quoteAudience } from './audience.ts';
import { readOffers, readOrAssume, readReportContext, viewOf, type GroupView } from '../offers/group-view.ts';
import { deprecationsIn, lastingNotes, quoteAt, withObstacleNoted, type Quote } from '../sql/quote/quote.ts';
import type { Rules } from '../session-rules.ts';
import { statementWarnings } from '../sql/asking/statement-warnings.ts';
import { quoteOf, type ReportQuote } from '../sql/asking/quote.ts';
import { lastDaysAnnotation } from '../sql/asking/stored/validity.ts';

export interface SqlManifest {
  readonly spec: TaskSpec;
  readonly file: string;
  readonly name: string;
  readonly namespace: string | undefined;
  /** Whether the manifest's quorum is `all`. */
  readonly asksAll: boolean;
  /** `spec` has placeholders for the terms that this omits. */
  readonly shortForm?: ShortForm | undefined;
  readonly models?: SqlSource['models'];
  readonly lookalike?: SqlSource['lookalike'];
}

export interface PlannedManifest extends CompletedSpec {
  /** Absent without SQL, and where the masters are left to say what is wrong. */
  readonly quote?: Quote | undefined;
  /** The same for a report that was planned here. */
  readonly sql?: ReportQuote;
}

/** A report whose last Task can be planned only after others have run. */
export interface OpenReport {
  readonly quote: ReportQuote;
  readonly connection: Connection;
  /** The price of the Tasks that find keys and bounds, in base units of SYM. */
  readonly earlierPrice: bigint;
  /** Takes the report, or its last part, with all that those Tasks have found. Throws ScsError. */
  readonly planLast: (bounded: Preparation) => PlannedManifest;
}

/** Where bounds are missing: pay a Task to find them, refuse, or plan with stand-ins for them. */
export type MissingBounds = 'find' | 'refuse' | 'stand-in';

/** The inputs that all steps of planning one manifest share. */
interface Planning {
  readonly rules: Rules;
  readonly manifest: SqlManifest;
  /** They name the manifest's namespace, unless they are offline. */
  readonly settings: Settings;
  readonly missingBounds: MissingBounds;
  readonly options: PlanOptions;
  readonly postgres: Postgres;
  readonly today: string;
}

const invalid = (message: Message): ScsError => new ScsError('ManifestInvalid', message);

const omits = ({ shortForm }: SqlManifest, term: Term): boolean => shortForm?.omitted.has(term) ?? false;

const requestOf = (
  { manifest, options }: Pick<Planning, 'manifest' | 'options'>,
  spec: TaskSpec,
  asksAll = manifest.asksAll,
): QuoteRequest => ({
  usage: spec.usage,
  budget: manifest.shortForm?.budget,
  maxDefaultRho: options.maxDefaultRho,
  epsilon: omits(manifest, 'epsilon') ? undefined : spec.privacy.epsilon,
  minimum: spec.privacy.minimumResultCardinality,
  quorum: asksAll ? undefined : spec.coordination.quorum,
  maxFee: omits(manifest, 'maxFee') ? undefined : spec.maxFee,
  fresh: true,
  addsAt: options.stepwise?.addsAt,
  manifest: { vaults: spec.coordination.vaults, joined: spec.join?.vaults, submitter: submitterOf(spec) },
});

type PricedTerms = Pick<TaskSpec, 'privacy' | 'maxFee'>;

/** Takes each term that the manifest omits from the Task that a command would sign. */
const withOmittedTerms = (manifest: SqlManifest, spec: TaskSpec, quoted: PricedTerms): TaskSpec => {
  const sourceOf = (term: Term): PricedTerms => (omits(manifest, term) ? quoted : spec);
  const { epsilon } = sourceOf('epsilon').privacy;
  const { minimumResultCardinality } = sourceOf('minimum').privacy;
  return { ...spec, privacy: { epsilon, minimumResultCardinality }, maxFee: sourceOf('maxFee').maxFee };
};

/**
 * For a stepwise caller, planning again must give the same plan. So a slow cluster is waited for, and
 * is not replaced by assumed Vaults.
 */
const inGroup = <T>({ settings, rules, options }: Planning, read: (view: GroupView) => Promise<T>): Promise<T> =>
  options.stepwise ? read(viewOf(settings, rules, connect(settings))) : readOrAssume(settings, rules, read);

/** Hands the quote's notes to the caller, and returns what the Task keeps of them. */
const announce = ({ options }: Planning, quote: Quote): Omit<PlannedManifest, 'spec'> => {
  const announced = withObstacleNoted(quote);
  options.onNotes?.(announced.warnings);
  return { quote: announced, notes: lastingNotes(quote), annotations: lastDaysAnnotation(quote.quoteContext.vaults) };
};

/** Quotes a planned spec. A long form that has no quote is left for the masters to judge. */
const withQuote = async (
  planning: Planning,
  spec: TaskSpec,
  warnings: readonly Note[],
  quoteIn: (request: QuoteRequest, view: GroupView) => Promise<Quote & { readonly spec: PricedTerms }>,
): Promise<PlannedManifest> => {
  const { manifest, options, settings } = planning;
  try {
    const quote = await inGroup(planning, (view) => quoteIn(requestOf(planning, spec), view));
    options.onQuote?.(quote);
    // The masters would run a hopeless fit, and charge for it.
    if (quote.obstacle?.code === 'TooFewPeople') throw quote.obstacle;
    return { spec: withOmittedTerms(manifest, spec, quote.spec), ...announce(planning, quote) };
  } catch (error) {
    const needsQuote = options.stepwise ?? manifest.shortForm;
    if (!(error instanceof ScsError) || needsQuote || settings.signal.aborted) throw error;
    options.onNotes?.(warnings);
    return { spec, notes: warnings.filter(({ code }) => isStatementNote(code)) };
  }
};

/** Says which earlier Tasks the report needs, and how to allow or to avoid them. */
const missingBoundsText = (
  preparation: Preparation,
  price: bigint,
  canRunTasks: boolean,
  missingBounds: MissingBounds,
): Message => {
  const upTo = preparation.preliminary ? 'up to ' : '';
  const spend = price === 0n ? 'spend' : `pay ${upTo}${formatSym(price)} SYM and`;
  if (preparation.preliminary)
    return msg`Preliminary Tasks must find the cells or answer a subquery. Add ${mention('find-bounds')} to ${spend} a part of the budget for them, or write the limits and values into the statement.`;
  if (preparation.search)
    return msg`The common values of the free text are not known. Add ${mention('find-bounds')} to ${spend} a part of the budget for Tasks that find them, or name the values with WHERE ... IN (...).`;
  const labels = preparation.budgets.flatMap(({ sums }) =>
    sums.filter(({ source }) => source === 'unknown').map(({ sum }) => sum.label),
  );
  if (labels.length === 0)
    return msg`An error in percent needs the size of the answer, which a first Task finds. Add ${mention('find-bounds')}, or leave out ${mention('within')} and ${mention('questions')}.`;
  const andFlag = missingBounds === 'refuse' ? msg` and add ${mention('find-bounds')}` : '';
  const advice = canRunTasks
    ? msg`Add ${mention('find-bounds')} to ${spend} up to a fifth of the budget for a Task that finds them`
    : msg`No cluster shows the Vaults, so no Task can find them${ifSettable(msg`. Name the cluster with ${mention('context')}${andFlag}`)}`;
  return msg`The bounds of ${[...new Set(labels)].join(', ')} are not known. ${advice}${ifSettable(msg`, or give each bound, as in ${mention('bound', { [labels[0]!]: 'LIMIT' })}`)}.`;
};

const earlierTasksNotice = ({ search, preliminary }: Preparation, price: bigint): string => {
  const andFee = price > 0n ? ` and ${formatSym(price)} SYM of its maxFee` : '';
  const payment = `out of the manifest's budget${andFee}`;
  if (search) return `Other Tasks find the keys first, ${payment}.`;
  if (preliminary) return `Other Tasks run first, ${payment}.`;
  return `A Task finds the bounds first, ${payment}.`;
};

/** The price of the Tasks that come before the answering ones. */
const priceOfEarlierTasks = ({ preparation, quoteContext }: ReportQuote): bigint => {
  const requests = plannedRequests(preparation).filter(({ purpose }) => purpose !== 'answer');
  return costOf(requests, quoteContext).price;
};

/** The answering Task gets the epsilon that earlier Tasks leave, or that a target error takes. */
const answeringSpec = (
  manifest: SqlManifest,
  spec: TaskSpec,
  { preparation, quoteContext }: Pick<ReportQuote, 'preparation' | 'quoteContext'>,
  hasPaid: boolean,
): CompletedSpec => {
  const refusal = accuracyRefusal(preparation);
  if (refusal) throw refusal;
  const request = requestFor(preparation)!;
  const quoted = specOf(request, quoteContext);
  const { epsilon } = hasPaid || preparation.pricing || preparation.payments.size > 0 ? quoted.privacy : spec.privacy;
  const planned = { ...spec, sql: quoted.sql, sqlPlan: quoted.sqlPlan, privacy: { ...spec.privacy, epsilon } };
  const { presentation, planner, histograms, addsTo } = request;
  return { spec: withOmittedTerms(manifest, planned, quoted), presentation, planner, histograms, addsTo };
};

/**
 * Writes a join's Vaults and quorum into the spec. The masters take a join's Vaults by name, and
 * all of them must answer.
 */
const withJoined = (spec: TaskSpec, joined: readonly JoinMember[] | undefined, file: string): TaskSpec => {
  if (!joined)
    throw invalid(
      msg`spec.sql of ${file} is a join, and no cluster shows its Vaults. Name${ifSettable(msg` the cluster with ${mention('context')}, or name`)} the Vaults of each table, as in FROM retail.purchase(vaults => 'alder/main, birch/main').`,
    );
  const { vaults: _, ...coordination } = spec.coordination;
  return { ...spec, join: { vaults: [...joined] }, coordination: { ...coordination, quorum: joined.length } };
};

const withSignedText = ({ spec, file }: SqlManifest, planned: Pick<Report, 'source' | 'vaults'>): TaskSpec => {
  const vaults = agreedChoice(planned, spec.coordination.vaults, `spec.coordination.vaults of ${file}`);
  return { ...spec, sql: planned.source.text, coordination: { ...spec.coordination, ...(vaults && { vaults }) } };
};

/** A fit across Vaults is signed as the join that adds up its moments (docs/design/models.md, "Lookalikes"). */
const asJoin = (manifest: SqlManifest, { source }: Report): SqlManifest => {
  const { fit: _, ...spec } = manifest.spec;
  const usage = omits(manifest, 'usage') ? 'training' : spec.usage;
  if (usage !== 'training') throw invalid(`${manifest.file}: a fit across Vaults needs usage: training.`);
  return { ...manifest, lookalike: source.lookalike, spec: { ...spec, class: 'query', usage, sql: source.text } };
};

/**
 * Keeps a plan that the manifest brings, if it follows from the text. A join must bring its Vaults
 * too. Throws UsageError.
 */
const withOwnPlan = async (
  planning: Planning,
  spec: TaskSpec,
  report: Report,
): Promise<PlannedManifest | undefined> => {
  const { manifest, rules, options } = planning;
  const { sqlPlan, join } = spec;
  if (sqlPlan === undefined || planMismatch(sqlPlan, nextToAsk(report), tablesOf(rules.catalogue))) return undefined;
  if ((report.join && !join) || asksEachSite(report)) return undefined;
  if (options.within !== undefined || options.questions !== undefined)
    throw new UsageError(
      msg`${manifest.file} has spec.sqlPlan, so its budget is split already. Remove that field to use ${mention('within')} or ${mention('questions')}.`,
    );
  const plan = decodeReportPlan(sqlPlan);
  const { statements, tables } = report;
  const complete = report.join && manifest.asksAll ? withJoined(spec, join?.vaults, manifest.file) : spec;
  const warnings = distinctNotes(statements.flatMap((statement) => statement.warnings));
  const quoted = await withQuote(planning, complete, warnings, async (request, view) => {
    const context = await readReportContext(report, request, view);
    const notes = statements.flatMap((statement) => statementWarnings({ ...statement, tables }, context));
    const cost = costOf([{ plan, epsilon: parseEpsilon(spec.privacy.epsilon) }], context);
    const terms = { ...specTermsOf(context, spec.privacy.epsilon), maxFee: formatSym(cost.price) };
    return { ...quoteAt(cost, context, [...notes, ...deprecationsIn(complete, context)]), spec: terms };
  });
  const presentation = presentationOf(withKeysOf(nextToAsk(report), plan).statements, plan);
  return { ...quoted, presentation, planner: report.planner };
};

const connectionOf = ({ settings, rules, options }: Planning, keys: string): Connection => {
  const { signal, now } = settings;
  return { ...rules, kube: connect(settings), keys, signal, now, onProgress: options.onProgress };
};

/** Throws ScsError. */
const reportRequestOf = ({ manifest, options, rules }: Planning, spec: TaskSpec, { join }: Report): QuoteRequest => {
  const { within, questions, bounds = [] } = options;
  const asked = parseEpsilon(spec.privacy.epsilon);
  const maximum = rules.policy.privacy.maxEpsilonPerTask;
  if (rhoFor(asked) > rhoFor(maximum)) refuse({ code: 'EpsilonAboveMaximum', asked, maximum });
  if (typeof within === 'number')
    throw new UsageError(msg`With a manifest, ${mention('within')} takes a share, such as 5%.`);
  // Release 8 stored its default in each Task without a quorum, and in a join that stands for all.
  const asksAll = manifest.asksAll || (join !== undefined && spec.coordination.quorum === DEFAULT_QUORUM);
  return { ...requestOf({ manifest, options }, spec, asksAll), within, questions, bounds: Object.fromEntries(bounds) };
};

/** A target error would ruin a lookalike's covariances, so it takes its whole default budget. */
const withWholeBudget = (request: QuoteRequest, context: QuoteContext): QuoteRequest => {
  if ((request.epsilon ?? request.budget) !== undefined) return request;
  return { ...request, epsilon: formatEpsilon(epsilonFor(budgetRequestOf(request, context).maxRho)) };
};

/** There is no connection without keys, or if no cluster shows the Vaults. */
const quoteReport = async (
  planning: Planning,
  request: QuoteRequest,
  report: Report,
): Promise<{ quote: ReportQuote; connection: Connection | undefined }> => {
  const { settings, missingBounds, options } = planning;
  const context = await inGroup(planning, (view) => readReportContext(report, request, view));
  const keys = keysIfGiven(settings);
  const connection = context.availability && keys ? connectionOf(planning, keys) : undefined;
  // Without a connection, nothing shows whether a Vault takes only approved statements, which may lack the losses.
  const hasCellLosses = connection !== undefined;
  const keepsRanges = !connection || missingBounds !== 'find';
  const setting = { ...context.setting, keepsRanges, hasCellLosses, postProcess: options.threads?.postProcess };
  const asked = planning.manifest.lookalike ? withWholeBudget(request, context) : request;
  const planner = options.keepsPlanner ? options.planner : context.planner;
  const quote = await quoteOf(
    report,
    asked,
    { ...context, setting, ...(planner !== undefined && { planner }), lost: options.lost },
    settings.now(),
    connection && (options.stepwise ?? clusterRunner(connection, context)),
  );
  // A report that has begun has paid a part already, which the quote counts a second time.
  return { quote: connection && options.stepwise?.hasBegun ? { ...quote, obstacle: undefined } : quote, connection };
};

/** The manifest's epsilon and fee cover the earlier Tasks too. Throws ScsError. */
const withNewPlan = async (
  planning: Planning,
  unplanned: TaskSpec,
  report: Report,
): Promise<PlannedManifest | OpenReport> => {
  const { manifest, missingBounds, options } = planning;
  const { quote, connection } = await quoteReport(planning, reportRequestOf(planning, unplanned, report), report);
  const { preparation, quoteContext, obstacle } = quote;
  const spec = report.join ? withJoined(unplanned, quoteContext.terms.joined, manifest.file) : unplanned;
  const shown = manifest.lookalike ? asFitQuote(report, quote) : quote;
  options.onQuote?.(shown);
  if (preparation.parts && !options.stepwise)
    throw invalid(
      `GROUP BY vault takes a Task for each Vault, and ${manifest.file} is one Task. Ask it with kubectl symphony sql, or apply the manifest where a signer runs. For one Vault, write WHERE vault = 'NAME' instead.`,
    );
  if (!preparation.parts && (missingBounds === 'stand-in' || !needsEarlierTasks(preparation)))
    return { ...answeringSpec(manifest, spec, quote, false), ...announce(planning, shown), sql: quote };

  const earlierPrice = priceOfEarlierTasks(quote);
  if (!connection || missingBounds === 'refuse')
    throw new ScsError(
      'BoundsUnknown',
      missingBoundsText(preparation, earlierPrice, Boolean(connection), missingBounds),
    );
  if (obstacle) throw obstacle;
  const announced = announce(planning, shown);
  const termsOfLast = (bounded: Preparation): Pick<TaskSpec, 'coordination' | 'maxFee'> => {
    const maxFee = formatSym((quoteContext.terms.maxFee ?? quote.cost.price) - earlierPrice);
    return preparation.parts ? specOf(requestFor(bounded)!, quoteContext) : { ...spec, maxFee };
  };
  const planLast = (bounded: Preparation): PlannedManifest => {
    if (!preparation.parts) options.onNotes?.(guessedWarning(faintSums(bounded)));
    const { coordination, maxFee } = termsOfLast(bounded);
    const last = answeringSpec(
      manifest,
      { ...spec, coordination, maxFee },
      { preparation: bounded, quoteContext },
      true,
    );
    return { ...last, ...announced, sql: quote };
  };
  return { quote, connection, earlierPrice, planLast };
};

const planManifestReport = async (planning: Planning, source: SqlSource): Promise<PlannedManifest | OpenReport> => {
  const { manifest, rules, postgres, today } = planning;
  const { file } = manifest;
  if (manifest.spec.class === 'train')
    throw invalid(`${file}: SQL of class train needs a model. Add spec.fit: { kind: logistic, label: COLUMN }.`);
  if (manifest.spec.class === 'compute')
    throw invalid(`${file}: SQL of class compute selects an audience. Add spec.audience: { expiresSeconds: 604800 }.`);
  const planned = planReport({ ...source, lookalike: manifest.lookalike }, rules.catalogue, postgres, today);
  const mayMove = mayBeJoin(planned) && manifest.spec.sqlPlan === undefined;
  const placementIn = async ({ kube }: GroupView): Promise<Placement | undefined> =>
    kube ? placementOf(planned, kube, rules.policy) : placementAmong(planned, manifest.spec.join?.vaults);
  const placement = mayMove ? await inGroup(planning, placementIn) : undefined;
  const report = await placedReport(planned, placement, rules.catalogue);
  const spec = withSignedText(manifest, report);
  if (!report.table) throw invalid(`spec.sql of ${file} reads no table. See kubectl symphony tables.`);
  const ofOwnPlan = spec.sqlPlan === undefined ? report : reportBehind(spec.sqlPlan, report, tablesOf(rules.catalogue));
  return (await withOwnPlan(planning, spec, ofOwnPlan)) ?? withNewPlan(planning, spec, report);
};

/** A formula's term `vault` stands for the Vaults that would be asked, unless the manifest was planned before. */
const planManifestFit = async (planning: Planning, source: SqlSource, fit: FitSpec): Promise<PlannedFit> => {
  const { manifest, rules, postgres, today } = planning;
  const hasVaultTerm = fit.formula !== undefined && parseFormula(fit.formula).features.includes('vault');
  if (fit.columns || !hasVaultTerm) return planFit(source, fit, rules.catalogue, postgres, today);
  const rows = planRows(source, rules.catalogue, postgres, today);
  const terms = fitTerms(rows, { ...fit, ...requestOf(planning, withSignedText(manifest, rows)) });
  return fitOfRows(rows, fit, vaultNamesOf(await inGroup(planning, (view) => readOffers(rows, terms, view))));
};

/** Plans an audience, a fit or a report, and pays nothing. Returns a spec without SQL unchanged. Throws ScsError. */
export const planOrOpen = async (
  userSettings: Settings,
  manifest: SqlManifest,
  genesis: Genesis,
  missingBounds: MissingBounds,
  options: PlanOptions,
): Promise<PlannedManifest | OpenReport> => {
  const { spec, file } = manifest;
  // A manifest with columns was planned before, and keeps its method.
  const fit = spec.fit && (spec.fit.columns ? spec.fit : withNewestMethod(spec.fit));
  const removed = removedTrainingProblem({ train: spec.train, fit });
  if (removed !== undefined) throw new ScsError('SpecInvalid', explain({ code: 'SpecInvalid', problem: removed }));
  if (spec.sql === undefined) return { spec };
  if (!EpsilonText.safeParse(spec.privacy.epsilon).success)
    throw invalid(`${file}: spec.privacy.epsilon must be above zero, and have six decimals at most.`);
  const settings = isOffline(userSettings) ? userSettings : withTexts(userSettings, { namespace: manifest.namespace });
  const [inForce, postgres] = await Promise.all([rulesFor(userSettings, genesis, options), loadPostgres()]);
  const today = todayOf(options.today, userSettings.now());
  const planning = { manifest, settings, rules: { ...inForce, genesis }, missingBounds, options, postgres, today };
  const source = { text: spec.sql, name: `spec.sql of ${file}`, models: manifest.models, planner: options.planner };

  const { audience, fit: written } = spec;
  const whole = { ...source, lookalike: manifest.lookalike };
  await options.threads?.dryRun({ source: whole, audience, fit: written, catalogue: inForce.catalogue, today });
  if (audience) {
    const planned = planAudience(source, audience, inForce.catalogue, postgres, today);
    const complete = { ...withSignedText(manifest, planned), sqlPlan: planned.sqlPlan };
    return withQuote(planning, complete, planned.warnings, (request, view) =>
      quoteAudience(planned, audience, request, view),
    );
  }
  if (!written || !fit) return planManifestReport(planning, source);
  const lookalike = planLookalike(source, written, inForce.catalogue, postgres, today);
  if (lookalike) return planOrOpen(userSettings, asJoin(manifest, lookalike), genesis, missingBounds, options);
  const planned = await planManifestFit(planning, source, fit);
  const complete = { ...withSignedText(manifest, planned), fit: planned.fit, sqlPlan: encodeSqlPlan(planned.plan) };
  return withQuote(planning, complete, planned.warnings, async (request, view) => {
    const asked = { ...written, ...request };
    return quotePlannedFit(planned, asked, await readOffers(planned, fitTerms(planned, asked), view), view);
  });
};

/** Like `planOrOpen`, but with `missingBounds: 'find'` it runs and pays for the Tasks that must come first. */
export const planManifest = async (...given: Parameters<typeof planOrOpen>): Promise<PlannedManifest> => {
  const [settings, { name }] = given;
  const planned = await planOrOpen(...given);
  if (!('planLast' in planned)) return planned;
  const { quote, connection, earlierPrice } = planned;
  settings.err(earlierTasksNotice(quote.preparation, earlierPrice));
  const { bounded } = await findBounds(quote.preparation, clusterRunner(connection, quote.quoteContext, name));
  return planned.planLast(bounded);
};
