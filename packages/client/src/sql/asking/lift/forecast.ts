/**
 * Says before payment which effect a lift can detect, and what would detect a smaller one (docs/design/joins.md, "The
 * forecast of a lift").
 */
import { mention, msg } from '@scs/protocol/core';
import { loadPostgres } from '@scs/planner/postgres';
import {
  chanceToDetect,
  detectableEffect,
  neededFor,
  type Campaign,
  type Design,
  type Lever,
} from '@scs/statistics/answer';
import type { Detection, LiftForecast } from '../../../api/explanation.ts';
import { UsageError } from '../../../errors.ts';
import type { Expectations } from '../../../expected-figures.ts';
import { rhoOf } from '../budget/split.ts';
import type { StatementForecast } from '../forecast.ts';
import type { ReportQuote } from '../quote.ts';
import type { TaskRunner } from '../runner.ts';
import { linked } from '../stored/additions.ts';
import { boughtBudgets, finalBudgets } from '../tasks.ts';
import { liftsIn, mayHaveLift, type Lift } from './comparisons.ts';
import { designsOf, plannedAnswers } from './designs.ts';
import { expectedCampaign, type ExpectedCampaign } from './expectations.ts';
import { countedPeople, peopleByBands, type CountedPeople } from './known-people.ts';

const GUESSED = { people: 100_000, holdout: 0.1 };
const MOST = { people: 1e9, holdout: 0.5 };

type Assumed = Detection['assumes'];

const assumedPeople = (given?: number, counted?: CountedPeople, byBands?: number): Assumed['people'] => {
  if (given !== undefined) return { value: given, source: 'expected' };
  if (counted) return { value: Math.round(counted.people), source: 'counted', task: counted.task };
  return byBands === undefined
    ? { value: GUESSED.people, source: 'guessed' }
    : { value: byBands, source: 'size bands' };
};

const assumedHoldout = (given?: number, counted?: CountedPeople): Assumed['holdout'] => {
  if (given !== undefined) return { value: given, source: 'expected' };
  if (counted?.holdout) return { value: counted.holdout, source: 'counted', task: counted.task };
  return { value: GUESSED.holdout, source: 'guessed' };
};

/** A rate's values are 0 and 1. Their squares are the same, so the plan has no sum for them. */
const isRate = ({ comparisons }: Lift): boolean =>
  comparisons.every(({ holdout }) => holdout.measure.sums.length === 2);

/** Throws UsageError. */
const assumedValues = (lift: Lift, { range }: Design, { rate, amount }: ExpectedCampaign) => {
  if (isRate(lift)) return { range, mean: rate ?? null, deviation: null };
  const { low, high } = range;
  if (amount && !(amount.mean > low && amount.mean < high))
    throw new UsageError(
      msg`${mention('expect')} amount must lie between ${low} and ${high}, as ${lift.column}'s values do.`,
    );
  return { range, mean: amount?.mean ?? null, deviation: amount?.deviation ?? null };
};

/** `rho` is the budget behind the designs, and `mostRho` the most that the question could get. */
const detectionOf = (
  designs: readonly Design[],
  assumes: Assumed,
  wanted: number | undefined,
  { rho, mostRho }: { readonly rho: number; readonly mostRho: number },
): Detection => {
  const campaign: Campaign = {
    people: assumes.people.value,
    holdout: assumes.holdout.value,
    mean: assumes.mean ?? undefined,
    deviation: assumes.deviation ?? undefined,
    budget: 1,
  };
  const effect = detectableEffect(designs, campaign) ?? null;
  const smaller = wanted ?? (effect ?? (assumes.range.high - assumes.range.low) / 5) / 2;
  const remedy = (lever: Lever, most: number, unit = 1): Detection['smaller'][Lever] => {
    const needed = neededFor(designs, campaign, smaller, { lever, most });
    const effectAtMost = detectableEffect(designs, { ...campaign, [lever]: most }) ?? null;
    return { needed: needed === undefined ? null : needed * unit, most: most * unit, effectAtMost };
  };
  return {
    effect,
    assumes,
    smaller: {
      effect: smaller,
      isExpected: wanted !== undefined,
      chance: chanceToDetect(designs, campaign, smaller),
      budget: remedy('budget', Math.max(1, mostRho / rho), rho),
      holdout: remedy('holdout', Math.max(campaign.holdout, MOST.holdout)),
      people: remedy('people', MOST.people),
    },
  };
};

/** Adds the forecast of each lift that is not stored. Throws ScsError. */
export const withLifts = async (
  quote: ReportQuote,
  expectations: Expectations | undefined,
  runner?: Pick<TaskRunner, 'stored'>,
): Promise<ReportQuote> => {
  const { preparation, quoteContext, forecasts, cost } = quote;
  const { report, setting } = preparation;
  const budgets = forecasts.some(({ statement }) => mayHaveLift(statement)) ? finalBudgets(preparation) : [];
  if (budgets.length === 0) return quote;

  const expected = expectedCampaign(expectations);
  const answers = plannedAnswers(budgets, preparation);
  const history = { report, tasks: linked((await runner?.stored(report)) ?? []) };
  // Earlier answers may have paid a part of the budget, and would do so for a larger one too.
  const paidRho = rhoOf(budgets) - rhoOf(boughtBudgets(preparation));
  const spending = { rho: cost.rho + paidRho, mostRho: Math.min(quoteContext.taskRho, quoteContext.leftRho + paidRho) };

  const forecastOf = async (lift: Lift): Promise<LiftForecast> => {
    const { column, comparisons } = lift;
    const designs = designsOf(lift, answers, setting.threshold);
    const facts = { column, rows: comparisons.length, isRate: isRate(lift) };
    if (!designs) return { ...facts, detection: null };
    const counted = await countedPeople(lift, history);
    const assumes = {
      people: assumedPeople(expected.people, counted, peopleByBands(lift, report, quoteContext)),
      holdout: assumedHoldout(expected.holdout, counted),
      ...assumedValues(lift, designs[0]!, expected),
    };
    return { ...facts, detection: detectionOf(designs, assumes, facts.isRate ? expected.lift : undefined, spending) };
  };

  const withOwnLifts = async (forecast: StatementForecast): Promise<StatementForecast> => {
    const { statement } = forecast;
    if (!mayHaveLift(statement) || !statement.aggregates.every(({ key }) => answers.has(key))) return forecast;
    const postgres = await loadPostgres();
    const lifts = await postgres.whenReady(() => postgres.limited(() => liftsIn(statement, postgres)));
    return lifts.length > 0 ? { ...forecast, lifts: await Promise.all(lifts.map(forecastOf)) } : forecast;
  };
  return { ...quote, forecasts: await Promise.all(forecasts.map(withOwnLifts)) };
};
