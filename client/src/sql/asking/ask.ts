/**
 * Asks a planned report, and prints nothing. It takes two Tasks at most, and two more to find keys.
 * Each preliminary question is asked before them, as a report of its own.
 *
 *   prepare        splits the budget and looks for stored answers, keys and bounds; it is free
 *   findBounds     runs the Tasks that find the missing keys and bounds
 *   requestFor     builds the Task that answers
 *   ask            does both, runs that Task, and computes each statement's result
 */
import { ScsError, UsageError } from '../../errors.ts';
import { mayHaveWeights } from '../answer/breakdowns/dominant-cell.ts';
import { histogramEdges, type NormHistogram } from '../answer/scaling/histogram.ts';
import { populationOf } from '../answer/scaling/tail.ts';
import type { PrintableStatement } from '../answer/printable.ts';
import { statementResult, type StatementResult } from '../answer/result.ts';
import { distinctAggregates, hasKnownBound, isMeasured, overOf } from '../planner/assemble/sums-statements.ts';
import { searchesOf, withKeys } from '../planner/assemble/key-searches.ts';
import { preliminariesOf, type Report } from '../planner/model.ts';
import { loadPostgres, type Postgres } from '../postgres.ts';
import { aimedBudgets, aimingAt, checkAim, pricedAmong, storedForAim } from './aim.ts';
import type { AnsweredStatement } from './answered-statement.ts';
import {
  BOUNDS_SHARE,
  budgetForAccuracy,
  evenBudget,
  isShownDirectly,
  leastPart,
  normsPlan,
  rhoOf,
  sharesOf,
  sumsPlan,
  unitNoise,
  wantsPeopleNorms,
  type AggregateBudget,
  type Setting,
} from './budget.ts';
import { guessedHistograms, weightsFrom } from './earlier-breakdowns.ts';
import { findKeys, searchRequests, storedKeys } from './keys/search.ts';
import { notWorthAsking } from './not-worth-asking.ts';
import { precedentsIn } from './precedents.ts';
import type { BudgetRequest, Preparation } from './preparation.ts';
import { printableWith } from './present.ts';
import { epsilonFor, requestOf, rhoFor } from './request.ts';
import { reportAnswer, type ReportAnswer } from './report-answer.ts';
import { derivedAnswers, type Accuracy } from './derive/derived-answers.ts';
import { answersIn, histogramsIn, storedAnswers, storedHistograms, type ReleasedAnswer } from './reuse.ts';
import type { ReleasedTask, StoredTask, TaskRequest, TaskRunner } from './runner.ts';
import { findingOf, withFinding } from './preliminary.ts';

export { epsilonFor, rhoFor };

const MILLION = 1_000_000;
/** A stored histogram is used unless a new one would have less than half its noise. */
const STALE_NOISE = 2;

const givenBounds = ({ statements }: Report, bounds: ReadonlyMap<string, number> = new Map()): Map<string, number> => {
  const plain = (name: string): string => name.toLowerCase().replaceAll(/\s/g, '');
  const candidates = statements.flatMap(({ aggregates, columns }) =>
    aggregates.flatMap((aggregate) =>
      aggregate.sums.flatMap((sum, i) => {
        if (hasKnownBound(sum) || sum.perRow || !isMeasured(aggregate, i)) return [];
        const showing = columns.filter(
          ({ direct, measures }) =>
            direct &&
            measures.some(({ block, measure }) => block === aggregate.block && measure.sums.join() === String(i)),
        );
        const names = [sum.label, ...showing.map(({ name }) => name)].map(plain);
        return [{ key: aggregate.sumKeys[i]!, label: sum.label, names }];
      }),
    ),
  );
  return new Map(
    [...bounds].flatMap(([name, bound]) => {
      const named = candidates.filter(({ names }) => names.includes(plain(name)));
      if (named.length > 0) return named.map(({ key }) => [key, bound] as const);
      const labels = [...new Set(candidates.map(({ label }) => label))];
      throw new UsageError(
        `No sum is named ${name}. ${labels.length > 0 ? `These take a bound: ${labels.join(', ')}.` : 'This report needs no bound.'}`,
      );
    }),
  );
};

/**
 * A Task answers all of its text, so that `result` can show it. So a statement is reused whole or
 * not at all.
 */
const keepWholeStatements = (reused: Map<string, ReleasedAnswer>, report: Report): void => {
  const partial = report.statements.find(
    ({ aggregates }) => new Set(aggregates.map(({ key }) => reused.has(key))).size > 1,
  );
  if (!partial) return;
  for (const { key } of partial.aggregates) reused.delete(key);
  keepWholeStatements(reused, report);
};

const unknownSums = ({ aggregate, sums }: AggregateBudget): string[] =>
  aggregate.sumKeys.filter((_, i) => sums[i]!.source === 'unknown');

/** The keys of the sums of unknown bound that may have weights wherever the report has them. */
const weighableSums = (budgets: readonly AggregateBudget[]): Set<string> => {
  const plain = budgets.flatMap(({ aggregate }) => aggregate.sumKeys.filter((_, i) => !mayHaveWeights(aggregate, i)));
  return new Set(budgets.flatMap(unknownSums).filter((key) => !plain.includes(key)));
};

const usableHistograms = (
  tasks: readonly StoredTask[],
  budgets: readonly AggregateBudget[],
  { draws, needsApproval }: Setting,
): Promise<Map<string, NormHistogram>> => {
  const noises = new Map<string, number>();
  for (const budget of budgets) {
    const keys = unknownSums(budget);
    const noise = unitNoise((BOUNDS_SHARE * rhoOf([budget])) / keys.length, draws);
    for (const key of keys) noises.set(key, budget.aggregate.isJoined ? Math.SQRT2 * noise : noise);
  }
  const sums = new Map(budgets.flatMap(({ aggregate }) => aggregate.sums.map((sum, i) => [aggregate.sumKeys[i], sum])));
  const weighable = weighableSums(needsApproval ? [] : budgets);
  const accepts = (key: string, histogram: NormHistogram): boolean => {
    if (!noises.has(key)) return true;
    const sum = sums.get(key)!;
    return (
      (!histogram.weights || weighable.has(key)) &&
      histogram.deviation <= STALE_NOISE * noises.get(key)! + 1 &&
      histogram.edges.length === histogramEdges(sum.scale, sum.maxNorm).length &&
      !populationOf(histogram, sum).isFaint
    );
  };
  // Any histogram will do for a count that only suppresses.
  const ofPeople = budgets.filter(wantsPeopleNorms).map(({ aggregate }) => aggregate.sumKeys[0]!);
  return storedHistograms(tasks, new Set([...noises.keys(), ...ofPeople]), accepts);
};

/** Undefined if the user wants this very question asked, with a budget or bounds of their own. */
const accuracyOfDerived = ({ fresh, bounds, within, aim }: BudgetRequest): Accuracy | undefined => {
  if (fresh || (bounds?.size ?? 0) > 0) return undefined;
  if (aim) return { error: aim.error };
  return within === undefined ? undefined : { within };
};

const prepareSums = async (
  report: Report,
  budgetRequest: BudgetRequest,
  setting: Setting,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const aggregates = distinctAggregates(report.statements);
  if (budgetRequest.within !== undefined && !aggregates.some((one) => one.sums.some((_, i) => isShownDirectly(one, i))))
    throw new UsageError('--within is the accuracy of counts and sums, and this report has none. Use --budget.');
  const byHand = { histograms: new Map(), given: givenBounds(report, budgetRequest.bounds) };
  const all = sharesOf(report.statements).map(({ aggregate, share }) =>
    evenBudget(aggregate, share * budgetRequest.rho, byHand, setting),
  );
  const tasks = all.length > 0 ? await runner.stored() : [];
  const { aim } = budgetRequest;
  if (aim) checkAim(aim, report);
  const answered = budgetRequest.fresh ? [] : tasks;
  const reused = aim
    ? await storedForAim(aim, report, answered, all, { known: byHand, setting })
    : await storedAnswers(answered, all, setting.draws, budgetRequest.within);
  const accuracy = accuracyOfDerived(budgetRequest);
  for (const [key, answer] of accuracy ? await derivedAnswers(tasks, report, reused, accuracy) : [])
    if (!aim || pricedAmong(report, aim).has(key)) reused.set(key, answer);
  keepWholeStatements(reused, report);
  const open = all.filter(({ aggregate }) => !reused.has(aggregate.key));
  const earlier = budgetRequest.fresh && !budgetRequest.keepsBounds ? [] : tasks;
  const precedents = await precedentsIn(
    tasks,
    report,
    open.map(({ aggregate }) => aggregate),
  );
  const { aiming, likely = open } = aim ? aimingAt(aim, report, open, { known: byHand, precedents, setting }) : {};
  const known = { ...byHand, histograms: await usableHistograms(earlier, likely, setting) };
  const budgets = open.map((budget, i) => {
    const isComplete =
      unknownSums(budget).every((key) => known.histograms.has(key)) &&
      !budget.aggregate.sumKeys.some((key) => aiming?.toSize.has(key));
    const forHistograms = isComplete ? 0 : BOUNDS_SHARE * rhoOf([likely[i]!]);
    return evenBudget(budget.aggregate, rhoOf([budget]) - forHistograms, known, setting);
  });
  // Weights raise the bound, and so the noise of the largest cell, which `within` is about.
  const mayWeigh = budgetRequest.within === undefined && !setting.needsApproval;
  const weights = await weightsFrom(tasks, report, weighableSums(mayWeigh ? budgets : []));
  const plan = report.table && normsPlan(overOf(report), budgets, aiming?.toSize, weights, setting.needsApproval);
  const bounds = plan && requestOf('bounds', { report, reused }, plan, rhoOf(open) - rhoOf(budgets));
  const unseen =
    aim?.ration && !aim.isRequired ? budgets.flatMap(unknownSums).filter((key) => !precedents.has(key)) : [];
  const guesses = await guessedHistograms(tasks, report, new Set(unseen));
  return { report, budgetRequest, setting, reused, known, precedents, guesses, aiming, budgets, bounds };
};

const prepareKeys = async (
  report: Report,
  budgetRequest: BudgetRequest,
  setting: Setting,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  if (searchesOf(report).length === 0) return prepareSums(report, budgetRequest, setting, runner);
  const { rho, maxRho, fresh, keepsBounds } = budgetRequest;
  const tasks = await runner.stored();
  const search = await storedKeys(report, rho, fresh && !keepsBounds ? [] : tasks);
  const within = (request: BudgetRequest): Promise<Preparation> =>
    prepareSums(withKeys(report, search.keys), request, setting, { stored: () => Promise.resolve(tasks) });
  const afterSearch = await within({ ...budgetRequest, rho: rho - search.rho.all, maxRho: maxRho - search.rho.all });
  if (search.open.length > 0) return { ...afterSearch, search };
  // The first answer had only what its search left, and must be good enough for the same question.
  return afterSearch.budgets.length === 0 ? afterSearch : within(budgetRequest);
};

/** Asks the first preliminary question, and prepares the report with its answer. */
const afterFirstQuestion = async (
  report: Report,
  { questions, left }: NonNullable<Preparation['preliminary']>,
  runner: TaskRunner,
): Promise<{ next: Preparation; paid: ReleasedTask[] }> => {
  const question = questions[0]!;
  const { id, purpose, preparation } = question;
  const run = async (request: TaskRequest) => ({ ...(await runner.run({ ...request, purpose })), purpose });
  const { statements, paid } = await ask(preparation, { stored: () => runner.stored(), run }, await loadPostgres());
  const answered = await withFinding(report, id, findingOf(question, statements[0]!.result));
  return { next: await prepare(answered, left, preparation.setting, runner), paid: [...paid] };
};

/** Throws ScsError. */
export const prepare = async (
  report: Report,
  budgetRequest: BudgetRequest,
  setting: Setting,
  runner: Pick<TaskRunner, 'stored'>,
): Promise<Preparation> => {
  const fresh = budgetRequest.fresh && !budgetRequest.keepsBounds;
  const questions = [];
  let left = budgetRequest;
  let afterFirst: BudgetRequest | undefined;
  for (const question of preliminariesOf(report)) {
    // A stored answer takes its share too, so that the same question finds its stored result again.
    const rho = (left.rho * question.share) / report.statements.length;
    const preparation = await prepareKeys(question.report, { rho, maxRho: rho, fresh }, setting, runner);
    questions.push({ ...question, preparation });
    left = { ...left, rho: left.rho - rho, maxRho: left.maxRho - rho };
    afterFirst ??= left;
    if (questions.length > 1 || plannedRequests(preparation).length > 0) continue;
    const free = { stored: () => runner.stored(), run: () => Promise.reject(new Error('A quote runs no Task.')) };
    return (await afterFirstQuestion(report, { questions, left }, free)).next;
  }
  if (!afterFirst) return prepareKeys(report, left, setting, runner);
  return { ...(await prepareKeys(report, left, setting, runner)), preliminary: { questions, left: afterFirst } };
};

/**
 * The budgets under the bounds that are known. With `within`, sums of unknown bound are not
 * priced yet.
 */
export const finalBudgets = (preparation: Preparation): AggregateBudget[] => {
  const { budgetRequest, setting, budgets, known, aiming } = preparation;
  if (aiming) return aimedBudgets(aiming, budgets, preparation);
  return budgets.map((provisional) => {
    const even = evenBudget(provisional.aggregate, rhoOf([provisional]), known, setting);
    return budgetRequest.within === undefined || unknownSums(even).length > 0
      ? even
      : budgetForAccuracy(even, budgetRequest.within, known, setting);
  });
};

/**
 * The Task that answers, under the bounds that are known. Undefined if all answers are stored.
 * Throws ScsError.
 */
export const requestFor = (preparation: Preparation): TaskRequest | undefined => {
  const { report, budgetRequest, bounds } = preparation;
  const budgets = finalBudgets(preparation);
  if (budgets.length === 0) return undefined;
  const [rho, available] = [rhoOf(budgets), budgetRequest.maxRho - (bounds ? rhoFor(bounds.epsilon) : 0)];
  if (budgetRequest.within !== undefined && rho > available) {
    const reachable = Number((budgetRequest.within * Math.sqrt(rho / available) * 1.06).toPrecision(2));
    const advice =
      available > 0
        ? `About --within ${reachable} is in reach. Coarser cells or fewer sums need less.`
        : 'Wait until budget comes back.';
    throw new ScsError(
      'AccuracyUnreachable',
      `An accuracy of ${budgetRequest.within} takes more budget than can be spent. ${advice}`,
    );
  }
  // The sampler needs a millionth of rho for each sum, however coarse the accuracy that is wanted.
  const parts = budgets.map(leastPart);
  const factor =
    budgetRequest.within === undefined ? 1 : Math.max(1 + 2 / MILLION / rho, 2 / MILLION / Math.min(...parts));
  const request = requestOf(
    'answer',
    preparation,
    sumsPlan(overOf(report), budgets),
    Math.min(rho * factor, Math.max(rho, available)),
  );
  const histograms = budgets.map(({ aggregate: { sumKeys }, sums }) =>
    sums.map(({ source }, i) => (source === 'found' ? preparation.known.histograms.get(sumKeys[i]!)! : null)),
  );
  return histograms.flat().some(Boolean) ? { ...request, histograms } : request;
};

const requestsForSums = (preparation: Preparation): TaskRequest[] => {
  const { bounds, budgetRequest } = preparation;
  const answer = requestFor(
    bounds
      ? { ...preparation, aiming: undefined, budgetRequest: { ...budgetRequest, within: undefined } }
      : preparation,
  );
  if (!answer || !bounds) return answer ? [answer] : [];
  return [
    bounds,
    budgetRequest.within === undefined
      ? answer
      : { ...answer, epsilon: epsilonFor(budgetRequest.maxRho - rhoFor(bounds.epsilon)) },
  ];
};

/**
 * The Tasks that asking would run. Where the accuracy's cost depends on a missing bound or on
 * missing keys, it is the most.
 */
export const plannedRequests = (preparation: Preparation): TaskRequest[] => {
  const { report, search, preliminary, budgetRequest } = preparation;
  if (!search && !preliminary) return requestsForSums(preparation);
  const rho = budgetRequest.within === undefined ? budgetRequest.rho : budgetRequest.maxRho;
  const first = preparation.bounds ? [preparation.bounds] : [];
  const left = epsilonFor(rho - first.reduce((sum, { epsilon }) => sum + rhoFor(epsilon), 0));
  const answers = requestsForSums(preparation).slice(first.length);
  const earlier = (preliminary?.questions ?? []).flatMap(({ purpose, preparation: own }) =>
    plannedRequests(own).map((request) => ({ ...request, purpose })),
  );
  return [
    ...earlier,
    ...(search ? searchRequests(report, search) : []),
    ...first,
    ...answers.map((answer) => ({ ...answer, epsilon: left })),
  ];
};

/** Runs the Tasks that find the missing keys and bounds, if any is needed. Throws ScsError. */
export const findBounds = async (
  preparation: Preparation,
  runner: TaskRunner,
): Promise<{ bounded: Preparation; paid: ReleasedTask[] }> => {
  const { report, budgetRequest, setting, bounds, known, search, preliminary } = preparation;
  const refusal = notWorthAsking(preparation);
  if (refusal) throw refusal;
  if (preliminary) {
    const { next, paid } = await afterFirstQuestion(report, preliminary, runner);
    const later = await findBounds(next, runner);
    return { ...later, paid: [...paid, ...later.paid] };
  }
  if (search) {
    const { keys, paid } = await findKeys(report, search, runner);
    const next = await findBounds(await prepareSums(withKeys(report, keys), budgetRequest, setting, runner), runner);
    return { ...next, paid: [...paid, ...next.paid] };
  }
  if (!bounds) return { bounded: preparation, paid: [] };
  const release = await runner.run(bounds);
  const histograms = new Map([...known.histograms, ...histogramsIn(release)]);
  const bounded = { ...preparation, known: { ...known, histograms } };
  const late = notWorthAsking(bounded);
  if (late) throw new ScsError(late.code, `${late.message} Only task/${release.task} was paid, which found that out.`);
  return { bounded, paid: [release] };
};

export const guessedSums = (preparation: Preparation): string[] => [
  ...new Set(
    finalBudgets(preparation).flatMap(({ sums }) =>
      sums.filter(({ choice }) => choice?.isFaint).map(({ sum }) => sum.label),
    ),
  ),
];

/** Runs a statement's post-processing elsewhere than in this thread's PostgreSQL. */
export type PostProcessor = (
  statement: PrintableStatement,
  answers: readonly ReleasedAnswer[],
) => Promise<StatementResult>;

/** `engine` runs the post-processing of each statement. Throws ScsError. */
export const ask = async (
  preparation: Preparation,
  runner: TaskRunner,
  engine: Postgres | PostProcessor,
): Promise<ReportAnswer> => {
  const { bounded, paid } = await findBounds(preparation, runner);
  const { report, reused } = bounded;
  const request = requestFor(bounded);
  const release = request && (await runner.run(request));
  const released = new Map([...reused, ...(release ? answersIn(release) : [])]);
  const answered = report.statements.map((planned) => {
    const answers = planned.aggregates.flatMap(({ key }) => released.get(key) ?? []);
    return { statement: printableWith(planned, answers), answers };
  });
  const statements: AnsweredStatement[] = [];
  for (const { statement, answers } of answered) {
    const result =
      typeof engine === 'function'
        ? await engine(statement, answers)
        : statementResult(statement, answers, engine, answered);
    statements.push({ statement, answers, result });
  }
  return reportAnswer(statements, release ? [...paid, release] : paid);
};
