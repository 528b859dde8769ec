/**
 * Fills in `spec.sqlPlan` of a manifest that has `spec.sql`, for `submit`, `sign` and `resolve`.
 */
import {
  distinctNotes,
  formatEpsilon,
  formatSym,
  parseEpsilon,
  parseSym,
  type ErrorCode,
  type Note,
} from '@scs/protocol/core';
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
import { loadPostgres } from '@scs/planner/postgres';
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
import { needsEarlierTasks, type Preparation } from '../sql/asking/preparation.ts';
import { accuracyRefusal } from '../sql/asking/budget/missed-target.ts';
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

const boundsUnknown = (message: string): ScsError => new ScsError('BoundsUnknown', message);
const invalid = (message: string): ScsError => new ScsError('ManifestInvalid', message);

/** A quote's advice names the flags of `sql`, so these sentences add the manifest's fields. */
const MANIFEST_ADVICE: Partial<Record<ErrorCode, string>> = {
  BudgetExhausted: 'In a manifest, lower spec.privacy.epsilon: half of it takes a quarter of the budget.',
  FeeAboveMaximum: 'In a manifest, the limit is spec.maxFee.',
  QuorumUnreachable: 'In a manifest, the quorum is spec.coordination.quorum.',
};
const forManifest = (obstacle: ScsError): ScsError => {
  const advice = MANIFEST_ADVICE[obstacle.code];
  return advice ? new ScsError(obstacle.code, `${obstacle.message} ${advice}`) : obstacle;
};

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

/**
 * Runs the Tasks that must come first, and completes the spec. The manifest's epsilon and fee cover
 * all Tasks, so the answering one gets what the others leave. Throws ScsError.
 */
const withBoundsFound = async (
  settings: Settings,
  spec: TaskSpec,
  preparation: Preparation,
  quoteContext: QuoteContext,
  runner: TaskRunner | undefined,
  missingBounds: MissingBounds,
): Promise<CompletedSpec> => {
  const { price } = costOf(
    plannedRequests(preparation).filter(({ purpose }) => purpose !== 'answer'),
    quoteContext,
  );
  const amount = `${formatSym(price)} SYM`;
  const spend = price === 0n ? 'spend' : `pay ${preparation.preliminary ? 'up to ' : ''}${amount} and`;
  if (!runner || missingBounds === 'refuse') {
    if (preparation.preliminary)
      throw boundsUnknown(
        `Preliminary Tasks must find the cells or answer a subquery. Add --find-bounds to ${spend} a part of the budget for them, or write the limits and values into the statement.`,
      );
    if (preparation.search)
      throw boundsUnknown(
        `The common values of the free text are not known. Add --find-bounds to ${spend} a part of the budget for Tasks that find them, or name the values with WHERE ... IN (...).`,
      );
    const labels = preparation.budgets.flatMap(({ sums }) =>
      sums.filter(({ source }) => source === 'unknown').map(({ sum }) => sum.label),
    );
    if (labels.length === 0)
      throw boundsUnknown(
        `An error in percent needs the size of the answer, which a first Task finds. Add --find-bounds, or leave out --within and --questions.`,
      );
    const advice = runner
      ? `Add --find-bounds to ${spend} up to a fifth of the budget for a Task that finds them`
      : `No cluster shows the Vaults, so no Task can find them. Name the cluster with --context${missingBounds === 'refuse' ? ' and add --find-bounds' : ''}`;
    throw boundsUnknown(
      `The bounds of ${[...new Set(labels)].join(', ')} are not known. ${advice}, or give each bound, as in --bound "${labels[0]}=1000".`,
    );
  }
  const obstacle = obstacleTo(plannedRequests(preparation), quoteContext);
  // The budget that the Vaults show lacks what a resumed report has spent already.
  if (obstacle && !runner.isResuming) throw forManifest(obstacle);
  const firstTasks =
    (preparation.search ?? preparation.preliminary)
      ? `Other Tasks ${preparation.search ? 'find the keys' : 'run'}`
      : 'A Task finds the bounds';
  settings.err(`${firstTasks} first, out of the manifest's budget${price > 0n ? ` and ${amount} of its maxFee` : ''}.`);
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
const budgetOf = (rho: number, { within, questions }: PlanOptions, quoteContext: QuoteContext) => {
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

/** Plans an audience, a fit or a report. Returns a spec without SQL unchanged. Throws ScsError. */
export const planManifest = async (
  userSettings: Settings,
  manifest: SqlManifest,
  genesis: Genesis,
  missingBounds: MissingBounds,
  options: PlanOptions,
): Promise<PlannedManifest> => {
  const { spec: written, file } = manifest;
  const signs = missingBounds !== 'stand-in';
  if (written.sql === undefined) return { spec: written };
  const settings = isOffline(userSettings) ? userSettings : withTexts(userSettings, { namespace: manifest.namespace });
  const [{ catalogue, policy }, postgres] = await Promise.all([
    rulesFor(userSettings, genesis, options),
    loadPostgres(),
  ]);
  const today = todayOf(options.today, userSettings.now());
  const source = { text: written.sql, name: `spec.sql of ${file}`, models: manifest.models };
  const warn = (notes: readonly Note[]): void => {
    options.onNotes?.(notes);
    for (const { text } of notes) userSettings.err(`Warning: ${text}`);
  };
  // Audiences and fits plan rows, and need no bounds.
  if (written.audience) {
    const audience = planAudience(source, written.audience, catalogue, postgres, today);
    warn(audience.warnings);
    return { spec: { ...withSignedText(manifest, audience), sqlPlan: audience.sqlPlan } };
  }
  const lookalike = written.fit && planLookalike(source, written.fit, catalogue, postgres, today);
  if (lookalike) return planManifest(userSettings, asJoin(manifest, lookalike), genesis, missingBounds, options);
  if (written.fit) {
    const { fit, plan, warnings, ...text } = await planManifestFit(
      settings,
      source,
      { ...written, fit: written.fit },
      { catalogue, policy, genesis },
      today,
    );
    warn(warnings);
    return { spec: { ...withSignedText(manifest, text), fit, sqlPlan: encodeSqlPlan(plan) } };
  }
  if (written.class === 'train')
    throw invalid(`${file}: SQL of class train needs a model. Add spec.fit: { kind: logistic, label: COLUMN }.`);
  if (written.class === 'compute')
    throw invalid(`${file}: SQL of class compute selects an audience. Add spec.audience: { expiresSeconds: 604800 }.`);
  const report = planReport({ ...source, lookalike: manifest.lookalike }, catalogue, postgres, today);
  // `resolve` shows these in its forecast.
  if (signs) warn(distinctNotes(report.statements.flatMap(({ warnings }) => warnings)));
  const withText = withSignedText(manifest, report);
  if (!report.table) throw invalid(`spec.sql of ${file} reads no table. See kubectl symphony tables.`);
  // Keep a plan that the manifest brings, if it follows from the text.
  const isPlanned =
    withText.sqlPlan !== undefined && !planMismatch(withText.sqlPlan, nextToAsk(report), tablesOf(catalogue));
  const presented = (spec: TaskSpec): CompletedSpec => {
    const plan = decodeReportPlan(spec.sqlPlan ?? '');
    return { spec, presentation: presentationOf(withKeysOf(nextToAsk(report), plan).statements, plan) };
  };
  const { within, questions } = options;
  if (isPlanned && (!report.join || withText.join) && (within ?? questions) !== undefined)
    throw new UsageError(
      `${file} has spec.sqlPlan, so its budget is split already. Remove that field to use --within or --questions.`,
    );
  if (isPlanned && !report.join) return presented(withText);
  if (isPlanned && withText.join)
    return presented(manifest.asksAll ? withJoined(withText, withText.join.vaults, file) : withText);
  // A manifest without a quorum has the default, and in a join that stands for all.
  const asksAll = manifest.asksAll || (report.join !== undefined && withText.coordination.quorum === DEFAULT_QUORUM);
  const terms = termsOf({ ...manifest, spec: withText, asksAll }, genesis);
  const keys = signs ? keysOf(userSettings) : keysIfGiven(userSettings);
  const quoteWith = (kube?: KubeAccess) => reportQuoteContext(report, policy, terms, kube);
  // A plan that must come out the same again can't do without a cluster that is slow.
  const askCluster = () => (options.earlierTasks ? quoteWith(connect(settings)) : tryCluster(settings, quoteWith));
  const clusterContext = isOffline(userSettings) ? undefined : await askCluster();
  const quoteContext = clusterContext ?? (await quoteWith());
  const spec = report.join ? withJoined(withText, quoteContext.terms.joined, file) : withText;
  const runnerWith = (folder: string): TaskRunner => {
    const { signal, now } = settings;
    const { onProgress, earlierTasks } = options;
    const connection = { kube: connect(settings), genesis, catalogue, keys: folder, signal, now, onProgress };
    return earlierTasks
      ? delegatingRunner(connection, quoteContext, earlierTasks)
      : clusterRunner(connection, quoteContext, manifest.name);
  };
  const runner = quoteContext.availability && keys ? runnerWith(keys) : undefined;
  // Split the manifest's budget among the sums, and find the bounds that are missing.
  const askedEpsilon = parseEpsilon(spec.privacy.epsilon);
  const rho = rhoFor(askedEpsilon);
  if (rho > quoteContext.taskRho)
    refuse({ code: 'EpsilonAboveMaximum', asked: askedEpsilon, maximum: policy.privacy.maxEpsilonPerTask });
  const budgetRequest = {
    ...budgetOf(rho, options, quoteContext),
    fresh: true,
    keepsBounds: true,
    bounds: options.bounds ?? new Map<string, number>(),
  };
  // Without a runner, nothing shows whether a Vault takes only approved statements.
  const cellLossesInGroup = runner ? groupHas(settings, genesis, 'cellLosses') : Promise.resolve(false);
  const hasCellLosses = await (options.earlierTasks ? cellLossesInGroup : cellLossesInGroup.catch(withoutFeature));
  const preparation = await prepare(
    report,
    budgetRequest,
    {
      ...(await settingUnderRules(quoteContext, keys)),
      keepsRanges: !runner || missingBounds !== 'find',
      hasCellLosses,
    },
    runner ?? { stored: () => Promise.resolve([]) },
  );
  const planned =
    signs && needsEarlierTasks(preparation)
      ? await withBoundsFound(settings, spec, preparation, quoteContext, runner, missingBounds)
      : withBoundsKnown(spec, preparation);
  return { ...planned, sql: { preparation, quoteContext } };
};
