/**
 * Fills in `spec.sqlPlan` of a manifest that has `spec.sql`, for `submit`, `sign` and `resolve`.
 * Each sum of a report needs a contribution bound. Where one is missing, planning may run and pay
 * for an earlier Task that finds it.
 */
import { distinctNotes, formatEpsilon, formatSym, parseEpsilon, parseSym, type Note } from '@scs/protocol/core';
import { affiliationInGenesis, type Genesis } from '@scs/protocol/governance';
import { DEFAULT_QUORUM, type TaskSpec } from '@scs/protocol/resources';
import { decodeReportPlan, encodeSqlPlan, tablesOf, type JoinMember } from '@scs/protocol/sql';
import {
  nextToAsk,
  planAudience,
  planMismatch,
  planReport,
  todayOf,
  withKeysOf,
  type Report,
  type SqlSource,
} from '@scs/planner';
import { loadPostgres, type Postgres } from '@scs/planner/postgres';
import { connect, type KubeAccess } from '../kube/client.ts';
import { isOffline, tryCluster } from '../genesis/optional-cluster.ts';
import { ScsError, UsageError } from '../errors.ts';
import { withTexts, keysIfGiven, keysOf, type Settings } from '../settings.ts';
import { agreedChoice, withTargetError } from '../sql/asking/budget-request.ts';
import { clusterRunner } from '../sql/asking/cluster-runner.ts';
import { costOf, obstacleTo, type QuoteContext, type Terms } from '../sql/asking/quote-context.ts';
import { findBounds, prepare } from '../sql/asking/ask.ts';
import { faintSums, plannedRequests, requestFor } from '../sql/asking/tasks.ts';
import { guessedWarning } from '../sql/output/notes.ts';
import { needsEarlierTasks, type BudgetRequest, type Preparation } from '../sql/asking/preparation.ts';
import { accuracyRefusal } from '../sql/asking/budget/accuracy-refusal.ts';
import { presentationOf } from '../sql/asking/present.ts';
import { reportQuoteContext } from '../sql/asking/join-quote-context.ts';
import { groupHas, withoutFeature } from '../governance/policy.ts';
import { settingUnderRules } from '../permissions/ruled-quote.ts';
import { rhoFor } from '../sql/asking/request.ts';
import type { TaskRunner } from '../sql/asking/runner.ts';
import { planLookalike } from '../fit/joined/plan.ts';
import type { CompletedSpec } from '../task/sign-task.ts';
import { submitterOf } from './cluster-state.ts';
import { delegatingRunner } from './earlier-tasks.ts';
import { refuse } from './resolve-task.ts';
import { planManifestFit } from './plan-fit.ts';
import { rulesFor, type PlanOptions } from './plan-options.ts';

export interface SqlManifest {
  readonly spec: TaskSpec;
  readonly file: string;
  readonly name: string;
  readonly namespace: string | undefined;
  /** Whether the manifest says `quorum: all`. */
  readonly asksAll: boolean;
  readonly models?: SqlSource['models'];
  readonly lookalike?: SqlSource['lookalike'];
}

export interface PlannedManifest extends CompletedSpec {
  /** Absent where the manifest has no SQL, or brings its own plan. */
  readonly sql?: { readonly preparation: Preparation; readonly quoteContext: QuoteContext };
}

/** Where bounds are missing: pay a Task to find them, refuse, or plan with stand-ins for them. */
export type MissingBounds = 'find' | 'refuse' | 'stand-in';

/** The inputs that all steps of planning one manifest share. */
interface Planning extends Pick<Genesis, 'catalogue' | 'policy'> {
  readonly manifest: SqlManifest;
  /** They name the manifest's namespace, unless they are offline. */
  readonly settings: Settings;
  /** The settings as the user gave them. */
  readonly userSettings: Settings;
  readonly genesis: Genesis;
  readonly missingBounds: MissingBounds;
  readonly options: PlanOptions;
  readonly postgres: Postgres;
  readonly today: string;
}

/** A report's Vaults, and the means to ask them. */
interface GroupAccess {
  readonly quoteContext: QuoteContext;
  /** The submitter's key folder. */
  readonly keys: string | undefined;
  /** Undefined without keys, or if no cluster shows the Vaults. */
  readonly runner: TaskRunner | undefined;
}

const invalid = (message: string): ScsError => new ScsError('ManifestInvalid', message);

const termsOf = ({ spec, asksAll }: SqlManifest, genesis: Genesis): Terms => ({
  usage: spec.usage,
  minimum: spec.privacy.minimumResultCardinality,
  vaults: spec.coordination.vaults,
  joined: spec.join?.vaults,
  quorum: asksAll ? undefined : spec.coordination.quorum,
  maxFee: parseSym(spec.maxFee),
  submitter: submitterOf(spec),
  affiliation: affiliationInGenesis(genesis, spec.submitter),
});

/** Says which earlier Tasks the report needs, and how to allow or to avoid them. */
const missingBoundsText = (
  preparation: Preparation,
  price: bigint,
  canRunTasks: boolean,
  missingBounds: MissingBounds,
): string => {
  const upTo = preparation.preliminary ? 'up to ' : '';
  const spend = price === 0n ? 'spend' : `pay ${upTo}${formatSym(price)} SYM and`;
  if (preparation.preliminary)
    return `Preliminary Tasks must find the cells or answer a subquery. Add --find-bounds to ${spend} a part of the budget for them, or write the limits and values into the statement.`;
  if (preparation.search)
    return `The common values of the free text are not known. Add --find-bounds to ${spend} a part of the budget for Tasks that find them, or name the values with WHERE ... IN (...).`;
  const labels = preparation.budgets.flatMap(({ sums }) =>
    sums.filter(({ source }) => source === 'unknown').map(({ sum }) => sum.label),
  );
  if (labels.length === 0)
    return 'An error in percent needs the size of the answer, which a first Task finds. Add --find-bounds, or leave out --within and --questions.';
  const andFlag = missingBounds === 'refuse' ? ' and add --find-bounds' : '';
  const advice = canRunTasks
    ? `Add --find-bounds to ${spend} up to a fifth of the budget for a Task that finds them`
    : `No cluster shows the Vaults, so no Task can find them. Name the cluster with --context${andFlag}`;
  return `The bounds of ${[...new Set(labels)].join(', ')} are not known. ${advice}, or give each bound, as in --bound "${labels[0]}=1000".`;
};

const earlierTasksNotice = ({ search, preliminary }: Preparation, price: bigint): string => {
  const andFee = price > 0n ? ` and ${formatSym(price)} SYM of its maxFee` : '';
  const payment = `out of the manifest's budget${andFee}`;
  if (search) return `Other Tasks find the keys first, ${payment}.`;
  if (preliminary) return `Other Tasks run first, ${payment}.`;
  return `A Task finds the bounds first, ${payment}.`;
};

/**
 * Runs the Tasks that must come first, and completes the spec. The manifest's epsilon and fee cover
 * all Tasks, so the answering one gets what the others leave. Throws ScsError.
 */
const withBoundsFound = async (
  { settings, missingBounds }: Planning,
  spec: TaskSpec,
  preparation: Preparation,
  { quoteContext, runner }: GroupAccess,
): Promise<CompletedSpec> => {
  const earlierRequests = plannedRequests(preparation).filter(({ purpose }) => purpose !== 'answer');
  const { price } = costOf(earlierRequests, quoteContext);
  if (!runner || missingBounds === 'refuse')
    throw new ScsError('BoundsUnknown', missingBoundsText(preparation, price, runner !== undefined, missingBounds));
  const obstacle = obstacleTo(plannedRequests(preparation), quoteContext);
  // A resumed report has paid a part already. The check would count that part a second time.
  if (obstacle && !runner.isResuming) throw obstacle;
  settings.err(earlierTasksNotice(preparation, price));
  const { bounded } = await findBounds(preparation, runner);
  for (const warning of guessedWarning(faintSums(bounded))) settings.err(warning.text);
  const { text, plan, presentation, epsilon, histograms } = requestFor(bounded)!;
  const maxFee = formatSym(parseSym(spec.maxFee) - price);
  const privacy = { ...spec.privacy, epsilon: formatEpsilon(epsilon) };
  return { spec: { ...spec, sql: text, sqlPlan: encodeSqlPlan(plan), privacy, maxFee }, presentation, histograms };
};

const withBoundsKnown = (spec: TaskSpec, preparation: Preparation): CompletedSpec => {
  const refusal = accuracyRefusal(preparation);
  if (refusal) throw refusal;
  const { text, plan, presentation, epsilon, histograms } = requestFor(preparation)!;
  const privacy = preparation.pricing ? { ...spec.privacy, epsilon: formatEpsilon(epsilon) } : spec.privacy;
  return { spec: { ...spec, sql: text, sqlPlan: encodeSqlPlan(plan), privacy }, presentation, histograms };
};

/** A manifest spends its epsilon, unless an option makes that a limit. Throws UsageError. */
const budgetOf = (
  rho: number,
  { within, questions }: PlanOptions,
  quoteContext: QuoteContext,
): Pick<BudgetRequest, 'rho' | 'maxRho' | 'target'> => {
  if (typeof within === 'number') throw new UsageError('With a manifest, --within takes a share, such as 5%.');
  if (within === undefined && questions === undefined) return { rho, maxRho: rho };
  return withTargetError(rho, { within, questions }, quoteContext);
};

/**
 * Writes a join's Vaults and quorum into the spec. The masters take a join's Vaults by name, and
 * all of them must answer.
 */
const withJoined = (spec: TaskSpec, joined: readonly JoinMember[] | undefined, file: string): TaskSpec => {
  if (!joined)
    throw invalid(
      `spec.sql of ${file} is a join, and no cluster shows its Vaults. Name the cluster with --context, or name the Vaults of each table, as in FROM retail.purchase(vaults => 'alder/main, birch/main').`,
    );
  const { vaults: _, ...coordination } = spec.coordination;
  return { ...spec, join: { vaults: [...joined] }, coordination: { ...coordination, quorum: joined.length } };
};

const withSignedText = ({ spec, file }: SqlManifest, planned: Pick<Report, 'source' | 'vaults'>): TaskSpec => {
  const vaults = agreedChoice(planned, spec.coordination.vaults, `spec.coordination.vaults of ${file}`);
  return { ...spec, sql: planned.source.text, coordination: { ...spec.coordination, ...(vaults && { vaults }) } };
};

/** A fit across Vaults is signed as the join that adds up its moments (ADR 0126). */
const asJoin = (manifest: SqlManifest, { source }: Report): SqlManifest => {
  const { fit: _, ...spec } = manifest.spec;
  if (spec.usage !== 'training') throw invalid(`${manifest.file}: a fit across Vaults needs usage: training.`);
  return { ...manifest, lookalike: source.lookalike, spec: { ...spec, class: 'query', sql: source.text } };
};

const warn = ({ options, userSettings }: Planning, notes: readonly Note[]): void => {
  options.onNotes?.(notes);
  for (const { text } of notes) userSettings.err(`Warning: ${text}`);
};

/**
 * Keeps a plan that the manifest brings, if it follows from the text. A join must bring its Vaults
 * too. Throws UsageError.
 */
const withOwnPlan = (
  { manifest, catalogue, options }: Planning,
  spec: TaskSpec,
  report: Report,
): CompletedSpec | undefined => {
  const { sqlPlan, join } = spec;
  if (sqlPlan === undefined || planMismatch(sqlPlan, nextToAsk(report), tablesOf(catalogue))) return undefined;
  if (report.join && !join) return undefined;
  if (options.within !== undefined || options.questions !== undefined)
    throw new UsageError(
      `${manifest.file} has spec.sqlPlan, so its budget is split already. Remove that field to use --within or --questions.`,
    );
  const plan = decodeReportPlan(sqlPlan);
  return {
    spec: report.join && manifest.asksAll ? withJoined(spec, join?.vaults, manifest.file) : spec,
    presentation: presentationOf(withKeysOf(nextToAsk(report), plan).statements, plan),
  };
};

/** Reads the report's Vaults from the cluster, or assumes them if none answers. */
const fetchQuoteContext = async (planning: Planning, report: Report, terms: Terms): Promise<QuoteContext> => {
  const { settings, userSettings, policy, options } = planning;
  const quoteWith = (kube?: KubeAccess): Promise<QuoteContext> => reportQuoteContext(report, policy, terms, kube);
  if (isOffline(userSettings)) return quoteWith();
  // With `earlierTasks`, planning again must give the same plan. So a slow cluster is waited for,
  // and is not replaced by assumed Vaults.
  if (options.earlierTasks) return quoteWith(connect(settings));
  return (await tryCluster(settings, quoteWith)) ?? quoteWith();
};

const runnerFor = (planning: Planning, quoteContext: QuoteContext, keys: string): TaskRunner => {
  const { settings, genesis, catalogue, manifest } = planning;
  const { signal, now } = settings;
  const { onProgress, earlierTasks } = planning.options;
  const connection = { kube: connect(settings), genesis, catalogue, keys, signal, now, onProgress };
  return earlierTasks
    ? delegatingRunner(connection, quoteContext, earlierTasks)
    : clusterRunner(connection, quoteContext, manifest.name);
};

const budgetRequestOf = ({ policy, options }: Planning, spec: TaskSpec, quoteContext: QuoteContext): BudgetRequest => {
  const askedEpsilon = parseEpsilon(spec.privacy.epsilon);
  const rho = rhoFor(askedEpsilon);
  if (rho > quoteContext.taskRho)
    refuse({ code: 'EpsilonAboveMaximum', asked: askedEpsilon, maximum: policy.privacy.maxEpsilonPerTask });
  return {
    ...budgetOf(rho, options, quoteContext),
    fresh: true,
    keepsBounds: true,
    bounds: options.bounds ?? new Map<string, number>(),
  };
};

/** Splits the manifest's budget among the sums, and looks for their bounds in stored Tasks. */
const prepareReport = async (
  planning: Planning,
  spec: TaskSpec,
  report: Report,
  { quoteContext, keys, runner }: GroupAccess,
): Promise<Preparation> => {
  const { settings, genesis, missingBounds, options } = planning;
  const budgetRequest = budgetRequestOf(planning, spec, quoteContext);
  // Measuring what clipping takes from each cell needs a newer protocol. It stays off without a
  // runner, because nothing then shows whether a Vault takes only approved statements.
  const cellLossesInGroup = runner ? groupHas(settings, genesis, 'cellLosses') : Promise.resolve(false);
  const hasCellLosses = await (options.earlierTasks ? cellLossesInGroup : cellLossesInGroup.catch(withoutFeature));
  const setting = {
    ...(await settingUnderRules(quoteContext, keys)),
    keepsRanges: !runner || missingBounds !== 'find',
    hasCellLosses,
  };
  return prepare(report, budgetRequest, setting, runner ?? { stored: () => Promise.resolve([]) });
};

/** Whether the Task will be signed. Only a preview plans with stand-ins for missing bounds. */
const willSign = ({ missingBounds }: Planning): boolean => missingBounds !== 'stand-in';

const withNewPlan = async (planning: Planning, unplanned: TaskSpec, report: Report): Promise<PlannedManifest> => {
  const { manifest, userSettings, genesis } = planning;
  // A manifest without a quorum has the default, and in a join that stands for all.
  const asksAll = manifest.asksAll || (report.join !== undefined && unplanned.coordination.quorum === DEFAULT_QUORUM);
  const terms = termsOf({ ...manifest, spec: unplanned, asksAll }, genesis);
  const keys = willSign(planning) ? keysOf(userSettings) : keysIfGiven(userSettings);
  const quoteContext = await fetchQuoteContext(planning, report, terms);
  const spec = report.join ? withJoined(unplanned, quoteContext.terms.joined, manifest.file) : unplanned;
  const runner = quoteContext.availability && keys ? runnerFor(planning, quoteContext, keys) : undefined;
  const access = { quoteContext, keys, runner };

  const preparation = await prepareReport(planning, spec, report, access);
  const planned =
    willSign(planning) && needsEarlierTasks(preparation)
      ? await withBoundsFound(planning, spec, preparation, access)
      : withBoundsKnown(spec, preparation);
  return { ...planned, sql: { preparation, quoteContext } };
};

const planManifestReport = async (planning: Planning, source: SqlSource): Promise<PlannedManifest> => {
  const { manifest, catalogue, postgres, today } = planning;
  const { file } = manifest;
  if (manifest.spec.class === 'train')
    throw invalid(`${file}: SQL of class train needs a model. Add spec.fit: { kind: logistic, label: COLUMN }.`);
  if (manifest.spec.class === 'compute')
    throw invalid(`${file}: SQL of class compute selects an audience. Add spec.audience: { expiresSeconds: 604800 }.`);
  const report = planReport({ ...source, lookalike: manifest.lookalike }, catalogue, postgres, today);
  // `resolve` shows these in its forecast.
  if (willSign(planning)) warn(planning, distinctNotes(report.statements.flatMap(({ warnings }) => warnings)));
  const spec = withSignedText(manifest, report);
  if (!report.table) throw invalid(`spec.sql of ${file} reads no table. See kubectl symphony tables.`);
  return withOwnPlan(planning, spec, report) ?? withNewPlan(planning, spec, report);
};

/** Plans an audience, a fit or a report. Returns a spec without SQL unchanged. Throws ScsError. */
export const planManifest = async (
  userSettings: Settings,
  manifest: SqlManifest,
  genesis: Genesis,
  missingBounds: MissingBounds,
  options: PlanOptions,
): Promise<PlannedManifest> => {
  const { spec, file } = manifest;
  if (spec.sql === undefined) return { spec };
  const settings = isOffline(userSettings) ? userSettings : withTexts(userSettings, { namespace: manifest.namespace });
  const [{ catalogue, policy }, postgres] = await Promise.all([
    rulesFor(userSettings, genesis, options),
    loadPostgres(),
  ]);
  const today = todayOf(options.today, userSettings.now());
  const planning = {
    manifest,
    settings,
    userSettings,
    genesis,
    missingBounds,
    options,
    catalogue,
    policy,
    postgres,
    today,
  };
  const source = { text: spec.sql, name: `spec.sql of ${file}`, models: manifest.models };

  // Audiences and fits plan rows, and need no bounds.
  if (spec.audience) {
    const audience = planAudience(source, spec.audience, catalogue, postgres, today);
    warn(planning, audience.warnings);
    return { spec: { ...withSignedText(manifest, audience), sqlPlan: audience.sqlPlan } };
  }
  if (spec.fit) {
    const lookalike = planLookalike(source, spec.fit, catalogue, postgres, today);
    if (lookalike) return planManifest(userSettings, asJoin(manifest, lookalike), genesis, missingBounds, options);
    const rules = { catalogue, policy, genesis };
    const planned = await planManifestFit(settings, source, { ...spec, fit: spec.fit }, rules, today);
    warn(planning, planned.warnings);
    return { spec: { ...withSignedText(manifest, planned), fit: planned.fit, sqlPlan: encodeSqlPlan(planned.plan) } };
  }
  return planManifestReport(planning, source);
};
