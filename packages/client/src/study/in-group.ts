/**
 * Prices and runs a study in a group. The study's Tasks are its only state: a `Run` is a Task that
 * exists, and an `Order` is an answer that is still to be paid for. So a command that was
 * interrupted goes on where it stopped. All methods throw ScsError.
 */
import { randomBytes } from 'node:crypto';
import { formatSym, mention, msg, noteOf, parseSym, someOf, type Note } from '@scs/protocol/core';
import { budgetPeriod } from '@scs/protocol/governance';
import type { Task } from '@scs/protocol/resources';
import { MAX_PARENT_NAME } from '@scs/protocol/task';
import { loadPostgres } from '@scs/planner/postgres';
import type { WaitOptions } from '../api/options.ts';
import { Ledger } from '../chain/ledger.ts';
import { ignoring, ScsError } from '../errors.ts';
import { vaultNamesOf } from '../fit/quote.ts';
import { readPublicFile } from '../keys/key-folder.ts';
import { connect, type KubeAccess } from '../kube/client.ts';
import { withRetries } from '../kube/outage.ts';
import { pinned } from '../kube/pinned.ts';
import { ownRulesIn } from '../permissions/own-rules.ts';
import { importCountsOf, type ImportCount } from '../result/facts.ts';
import { IMPORTS_UNKNOWN } from '../result/notes.ts';
import { recordsOfRounds } from '../result/rounds.ts';
import { readProof, type TaskProof } from '../result/proof.ts';
import { Session } from '../session.ts';
import { chainUrlOf, keysIfGiven, keysOf, withTexts, type Settings } from '../settings.ts';
import { laterImports } from '../sql/asking/stored/validity.ts';
import { waitForResult } from '../sql/asking/waiting.ts';
import { isWrong } from '../sql/wrong-answers.ts';
import { lockedBy } from '../task/locked-fees.ts';
import { tasksInAny } from '../task/rows-label.ts';
import { openRun, openStep, resultOfRuns, runsAnswering, type Proofs, type StudyRecord } from './answers.ts';
import { approvalObstacles } from './approval.ts';
import { cohortContext, unitsOf } from './budget.ts';
import { checkEscrow, type EscrowCheck } from './escrow.ts';
import { errorAt, type StudyFile } from './file.ts';
import { lostAmong, lostSitesObstacle, sitesOf, type LostSites } from './lost-sites.ts';
import { formerAddresses, requireFolderFor, type KeyFolders } from './old-keys.ts';
import { planCohort, planSteps, sitesAsked, type PlannedStep, type PlannedStudy } from './plan.ts';
import { provenUnits } from './proven.ts';
import { hasDailyQuota, quotaObstacles } from './quotas.ts';
import {
  checkRunnable,
  ordersOf,
  priceOf,
  quoteStudy,
  totalObstacle,
  vaultsFor,
  type Order,
  type Standing,
  type StepQuote,
  type StudyQuote,
} from './quote.ts';
import { asAnswered } from './as-answered.ts';
import type { StudyResult } from './result.ts';
import { answeringRun, cohortKeyOf, forAttempt, noteOn, runsIn, tasksOfStudy, type Run, type RunNote } from './runs.ts';
import { messageIn } from '../sql/output/tools.ts';

/** An earlier result's runs and proofs. They stand in for Tasks that were deleted since. */
export interface SavedRuns {
  readonly runs: readonly Run[];
  readonly proofs: ReadonlyMap<string, TaskProof>;
}

interface StudyOptions extends Pick<WaitOptions, 'onProgress'>, Pick<KeyFolders, 'oldKeys'> {
  /** Asks no cluster, and can then only quote. */
  readonly offline?: boolean;
  /** In SYM, for all steps that are still to be paid. */
  readonly maxFee?: string | undefined;
  readonly saved?: SavedRuns | undefined;
  /** `run` calls it before it pays. */
  readonly onQuote?: (quote: StudyQuote) => Promise<void>;
}

export interface FinishedStudy extends Pick<SavedRuns, 'proofs'> {
  readonly result: StudyResult;
  readonly record: StudyRecord;
  /** On the steps that earlier runs paid for. The report lacks them, because it must follow from its folder. */
  readonly laterImports: readonly Note[];
}

/**
 * A step's rank in the order of payment. The flow chart comes first, because it shows an empty
 * cohort cheaply. Fits come next, so that a round that an outage repeats still fits into the
 * approved total.
 */
const paymentRank = ({ step: { kind } }: StepQuote): number => {
  if (kind === 'flow') return 0;
  return kind === 'fit' ? 1 : 2;
};

/** The runs that answer a step, or will. */
const answeringRuns = ({ study, runs }: Standing): Run[] =>
  study.steps.flatMap((step) => sitesAsked(study, step).flatMap((site) => answeringRun(study, step, site, runs) ?? []));

/** A study's Tasks are many, so one note covers them all. */
const laterImportNotes = (proofs: readonly TaskProof[], later: readonly ImportCount[]): Note[] => {
  const importCounts = proofs.flatMap((proof) => recordsOfRounds(proof).flatMap(importCountsOf));
  const { imported, unknown } = laterImports({ importCounts }, later);
  if (imported.length === 0) return unknown.length > 0 ? [IMPORTS_UNKNOWN] : [];
  const sites = [...new Set(imported)];
  const text = `Vaults have imported records since steps of this study were answered: ${someOf(sites, 3)}. A study with another name asks again.`;
  return [noteOf('outdated-result', text, { sites })];
};

const HOW_TO_RESUME = 'Finished steps are kept, and the same command goes on from here.';

export class GroupStudy {
  readonly #file: StudyFile;
  readonly #settings: Settings;
  readonly #options: StudyOptions;
  readonly #session: Session;
  readonly #kube: KubeAccess | undefined;
  readonly #proofs = new Map<string, TaskProof>();
  /** By a Task's name. The runs are read after each payment, and judging one plans its text. */
  readonly #isWrong = new Map<string, boolean>();

  constructor(file: StudyFile, settings: Settings, options: StudyOptions = {}) {
    const { offline = false } = options;
    this.#file = file;
    this.#settings = offline
      ? settings
      : withRetries(withTexts(pinned(settings), { namespace: connect(settings).namespace }));
    this.#options = options;
    this.#session = new Session(this.#settings, { offline });
    this.#kube = offline ? undefined : connect(this.#settings);
  }

  /** Pays nothing. */
  async quote(): Promise<StudyQuote> {
    return this.#quoted(await this.#standing());
  }

  /** Pays for the steps that have no answer yet, and only if all of them can run. */
  async run(): Promise<FinishedStudy> {
    const folders = { keys: keysOf(this.#settings), oldKeys: this.#options.oldKeys };
    const standing = await this.#standing();
    await this.#awaitRunning(standing);
    const quote = await this.#quoted({ ...standing, runs: await this.#runs() });
    checkRunnable(quote);
    await this.#options.onQuote?.(quote);
    const runs = await this.#payOrders(standing, quote, folders);
    const finished = await this.#finished(standing.study, runs, folders);
    const reused = answeringRuns({ ...standing, runs: quote.runs }).map(({ task }) => finished.proofs.get(task));
    return {
      ...finished,
      result: { ...finished.result, budgetPeriod: budgetPeriod(quote.context.policy) },
      laterImports: laterImportNotes(
        reused.filter((proof) => proof !== undefined),
        quote.context.vaults,
      ),
    };
  }

  /** Pays one order after another, as long as the rest fits into the total. Returns all runs. */
  async #payOrders(standing: Standing, quote: StudyQuote, folders: KeyFolders): Promise<Run[]> {
    const { study, context } = standing;
    const units = unitsOf(context);
    const proofs = { ...folders, proofOf: (task: string) => this.#proofOf(task) };
    let runs = [...quote.runs];
    const unpaid = new Set(ordersOf(quote));
    for (const { step, orders } of quote.steps.toSorted((a, b) => paymentRank(a) - paymentRank(b))) {
      for (const order of orders) {
        const obstacle = totalObstacle(this.#file, runs, [...unpaid], units);
        if (obstacle) throw new ScsError(obstacle.code, `${messageIn('study', obstacle.wording)} ${HOW_TO_RESUME}`);
        // An earlier step may have asked the same.
        if (!answeringRun(study, step, order.site, runs)) await this.#pay(standing, step, order);
        unpaid.delete(order);
        runs = await this.#runs();
      }
      if (step.kind === 'flow' && unpaid.size > 0) await this.#checkCohort(study, step, runs, proofs);
    }
    return runs;
  }

  async #finished(study: PlannedStudy, runs: Run[], folders: KeyFolders): Promise<Omit<FinishedStudy, 'laterImports'>> {
    const used: TaskProof[] = [];
    for (const { task } of study.steps.flatMap((step) => runsAnswering(study, step, runs)))
      used.push(await this.#proofOf(task));
    const units = provenUnits(study, (await this.#session.rules()).genesis, used);
    const proofs = { ...folders, proofOf: (task: string) => Promise.resolve(this.#proofs.get(task)!) };
    const time = this.#settings.now().toISOString();
    const record = { name: this.#file.spec.name, time, sites: [...study.sites], units, runs };
    return { result: await resultOfRuns(study, record, proofs), record, proofs: this.#proofs };
  }

  async #submitter(): Promise<string | undefined> {
    const keys = keysIfGiven(this.#settings);
    return keys === undefined ? undefined : (await readPublicFile(keys)).address;
  }

  /** Lists the study's Tasks by default. Includes those of earlier keys, if the study has any. */
  async #ownTasks(scope: 'study' | 'namespace' = 'study'): Promise<Task[]> {
    const submitter = await this.#submitter();
    if (submitter === undefined || !this.#kube) return [];
    const tasks = await (scope === 'study'
      ? tasksOfStudy(this.#kube, this.#file.spec.name)
      : this.#kube.tasks(this.#kube.namespace, Infinity));
    const oldIdentities = await Promise.all((this.#options.oldKeys ?? []).map(readPublicFile));
    const addresses = [submitter, ...oldIdentities.map(({ address }) => address)];
    const hasOtherSubmitter = tasks.some(
      (task) => !addresses.includes(task.spec.submitter) && noteOn(task, this.#file.spec.name),
    );
    if (hasOtherSubmitter) addresses.push(...(await formerAddresses(this.#settings, submitter)));
    return tasks.filter(({ spec }) => addresses.includes(spec.submitter));
  }

  /** The study's runs, oldest first: those in the cluster, and saved ones whose Task is deleted. */
  async #runs(): Promise<Run[]> {
    const { saved } = this.#options;
    const [{ policy, catalogue }, tasks] = await Promise.all([this.#session.rules(), this.#ownTasks()]);
    const listed = runsIn(tasks, this.#file.spec.name, policy.privacy.leastMicroRhoPerTask ?? 0n);
    const deleted = (saved?.runs ?? [])
      .filter(({ task }) => listed.every((run) => run.task !== task))
      .map((run): Run => (run.answers && !saved?.proofs.has(run.task) ? { ...run, isLost: true } : run));
    const runs: Run[] = [];
    for (const run of [...deleted, ...listed]) {
      const proof = saved?.proofs.get(run.task);
      const task = tasks.find(({ metadata }) => metadata.name === run.task) ?? proof?.training?.parent ?? proof?.task;
      if (task && !this.#isWrong.has(run.task)) this.#isWrong.set(run.task, await isWrong(task, catalogue));
      runs.push(this.#isWrong.get(run.task) ? { ...run, isWrong: true } : run);
    }
    return runs.toSorted((a, b) => Date.parse(a.created) - Date.parse(b.created));
  }

  /** Plans the study, and reads its Vaults and earlier runs. */
  async #standing(): Promise<Standing> {
    const [{ catalogue, policy }, postgres] = await Promise.all([this.#session.rules(), loadPostgres()]);
    const cohort = planCohort({ file: this.#file, catalogue, postgres });
    const context = await cohortContext(cohort, policy, this.#kube, await this.#submitter());
    const runs = await this.#runs();
    const key = cohortKeyOf(cohort);
    const ofCohort = runs.filter((run) => run.cohort === key);
    const study = asAnswered(planSteps(cohort, sitesOf(ofCohort, vaultNamesOf(context))), runs);
    return { study, context, runs };
  }

  /**
   * Returns the sites that no longer take the study's Tasks. Looks at all Vaults, since a site that
   * is no longer among the largest can still answer.
   */
  async #lostSites({ study, context: { policy, terms } }: Standing): Promise<LostSites> {
    if (!this.#kube) return [];
    const { availability } = await cohortContext({ ...study, choice: undefined }, policy, this.#kube, terms.submitter);
    return lostAmong(study.sites, availability);
  }

  /** A session that marks its Tasks with the note, and reuses only those of the same attempt. */
  #sessionFor(note: RunNote): Session {
    return new Session(this.#settings, {
      offline: !this.#kube,
      connect: (settings) => forAttempt(connect(settings), this.#file.spec.name, note),
    });
  }

  /** The obstacles that follow from the owners' approvals and quotas. */
  async #ownersObstacles(quote: StudyQuote): Promise<ScsError[]> {
    const orders = ordersOf(quote);
    const vaults = new Map(orders.flatMap(({ context }) => context.vaults.map((one) => [one.vault, one])));
    const rules = await ownRulesIn([...vaults.values()], keysIfGiven(this.#settings));
    const now = this.#settings.now();
    const least = quote.context.policy.privacy.leastMicroRhoPerTask ?? 0n;
    // No selector finds the Tasks of the last 24 hours.
    const earlier = rules.some(hasDailyQuota) ? await this.#ownTasks('namespace') : [];
    const ofQuotas = rules.flatMap((rule) => {
      const asking = orders.filter(({ context }) => context.vaults.some(({ vault }) => vault === rule.vault));
      return quotaObstacles(rule, { usage: this.#file.spec.usage, orders: asking, earlier, least, now });
    });
    return [...approvalObstacles(quote, rules, now), ...ofQuotas];
  }

  async #checkEscrow(price: bigint): Promise<EscrowCheck> {
    const [{ genesis }, submitter] = await Promise.all([this.#session.rules(), this.#submitter()]);
    if (price === 0n || !genesis.chain || submitter === undefined || !this.#kube) return {};
    const url = chainUrlOf(this.#settings);
    const fieldSelector = `spec.submitter=${submitter},status.state!=completed`;
    const unsettled = await tasksInAny(this.#kube, [{ fieldSelector }]);
    const locked = parseSym(lockedBy(unsettled, submitter, this.#kube.namespace).amount);
    return checkEscrow(url ? new Ledger(url, genesis, this.#settings) : undefined, { submitter, price, locked });
  }

  /**
   * Checks that the keys can open the results of earlier runs. The report needs every step, so a
   * result that does not open must stop further payments.
   */
  async #reportObstacles(standing: Standing, earlier: readonly Task[]): Promise<ScsError[]> {
    const keys = keysIfGiven(this.#settings);
    if (keys === undefined || !this.#kube) return [];
    const folders = { keys, oldKeys: this.#options.oldKeys };
    try {
      for (const { task, state } of answeringRuns(standing)) {
        const listed = earlier.find(({ metadata }) => metadata.name === task);
        if (state === 'done') await openRun(await this.#proofOf(task), folders);
        else if (listed) await requireFolderFor(listed, folders);
      }
      return [];
    } catch (error) {
      if (error instanceof ScsError && !this.#settings.signal.aborted) return [error];
      throw error;
    }
  }

  #unservedObstacles(quote: StudyQuote): ScsError[] {
    if (!this.#kube) return [];
    const unserved = ordersOf(quote).find(({ context }) => !context.availability);
    if (!unserved) return [];
    const refusal = new ScsError('QuorumUnreachable', 'No Vault serves its tables. See kubectl symphony tables.');
    return [errorAt(this.#file, ['steps', unserved.note.step], refusal)];
  }

  #feeObstacles(price: bigint): ScsError[] {
    const { maxFee } = this.#options;
    if (maxFee === undefined || price <= parseSym(maxFee)) return [];
    return [new ScsError('FeeAboveMaximum', msg`The steps cost ${formatSym(price)} SYM. Raise ${mention('max-fee')}.`)];
  }

  /** Prices the open steps, and gathers all that would stop them. */
  async #quoted(standing: Standing): Promise<StudyQuote> {
    const lost = await this.#lostSites(standing);
    const quote = await quoteStudy({ ...standing, lost }, (note) => this.#sessionFor(note));
    const price = priceOf(quote);
    const { obstacles: escrowObstacles = [], warnings = [] } = await this.#checkEscrow(price);
    const ownersObstacles = await this.#ownersObstacles(quote);
    const reportObstacles = await this.#reportObstacles(standing, await this.#ownTasks());
    const obstacles = [
      ...quote.obstacles,
      ...ownersObstacles,
      ...escrowObstacles,
      ...reportObstacles,
      ...this.#unservedObstacles(quote),
      ...this.#feeObstacles(price),
    ];
    return { ...quote, obstacles, warnings: [...quote.warnings, ...warnings] };
  }

  /**
   * Waits for the Tasks that an earlier command left running. If a Task fails, its step counts as
   * unanswered again.
   */
  async #awaitRunning(standing: Standing): Promise<void> {
    const kube = connect(this.#settings);
    const waiting = { ...this.#settings, kube, onProgress: this.#options.onProgress };
    for (const { task } of answeringRuns(standing).filter(({ state }) => state === 'running'))
      await waitForResult(await kube.task(task), waiting).catch(async (error: unknown) => {
        if (waiting.signal.aborted) throw error;
        const runs = await this.#runs();
        const hasFailed = runs.some((run) => run.task === task && run.state === 'failed');
        if (!hasFailed) throw error;
      });
  }

  async #pay(standing: Standing, step: PlannedStep, { note, options }: Order): Promise<void> {
    const { study } = standing;
    // Members may have left or joined since the quote.
    const sitesObstacle = async (): Promise<ScsError | undefined> =>
      lostSitesObstacle(study, step, note.site, await this.#lostSites(standing));
    const obstacle = await sitesObstacle();
    if (obstacle) throw obstacle;
    const context = await cohortContext(study, standing.context.policy, this.#kube, await this.#submitter());
    const vaults = vaultsFor({ ...standing, context }, step, note.site);
    const session = this.#sessionFor(note);
    const name = `${this.#file.spec.name}-${step.name}-${randomBytes(4).toString('hex')}`.slice(0, MAX_PARENT_NAME);
    const asking = { ...options, ...vaults, name, waitForApproval: true, onProgress: this.#options.onProgress };
    try {
      if (step.kind === 'fit') await session.fit(step.source, { ...step.options, ...asking });
      else await session.ask(step.source, asking);
    } catch (error) {
      if (!(error instanceof ScsError)) throw error;
      // A site that has left meanwhile may be the cause.
      const lostSite = error.code === 'ClusterUnreachable' ? undefined : await sitesObstacle().catch(ignoring());
      const message = `${messageIn('study', error.wording)}\n${lostSite?.message ?? HOW_TO_RESUME}`;
      throw errorAt(this.#file, ['steps', step.name], new ScsError(error.code, message));
    }
  }

  /** Throws ScsError if the flow chart shows that too few people meet the criteria. */
  async #checkCohort(study: PlannedStudy, step: PlannedStep, runs: readonly Run[], proofs: Proofs): Promise<void> {
    const { stepAnswer } = await openStep(study, step, runs, proofs);
    const { kind, answer } = stepAnswer;
    if (kind !== 'flow' || answer.included) return;
    const last = answer.stages.findLast(({ excluded }) => excluded);
    const message = `Fewer than about ${answer.threshold} people remain here, so no further step was paid for.`;
    throw errorAt(
      this.#file,
      last ? ['cohort', 'criteria', last.label] : ['cohort', 'sql'],
      new ScsError('TooFewPeople', message),
    );
  }

  async #proofOf(task: string): Promise<TaskProof> {
    const proof = await readProof(connect(this.#settings), task, this.#settings.signal).catch((error: unknown) => {
      const saved = this.#options.saved?.proofs.get(task);
      if (saved && error instanceof ScsError && error.code === 'NotFound') return saved;
      throw error;
    });
    this.#proofs.set(task, proof);
    return proof;
  }
}
