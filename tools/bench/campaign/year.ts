/** Asks all questions of the campaign, adds up their budget, and checks the two decisions. */
import type { StatementResult } from '@scs/client/sql';
import { median } from '../figures.ts';
import type { Redrawer, Repeats } from '../sql/redraws.ts';
import type { Truth } from './floors.ts';
import { askOften, byCreative, byDefault, halfWidthOf, statementOf, valuesIn, type Run } from './questions.ts';

/** The budget in percent that the guide to joins gives to each statement of examples/campaign. */
export const PLAN = {
  'match-rate': 1,
  segments: 2,
  members: 1,
  delivery: 3,
  reach: 3,
  'last-touch': 10,
  lift: 15,
  'new-buyers': 1,
  frequency: 4,
  'weekly-revenue': 4,
  'return-on-spend': 5,
};

const leaderOf = (numbers: ReadonlyMap<string, number>): string | undefined =>
  [...numbers].toSorted(([, a], [, b]) => b - a)[0]?.[0];

/** By the name of a statement: whether its answer leads to the true decision. */
const DECISIONS: Readonly<Partial<Record<string, (result: StatementResult, truth: Truth) => boolean>>> = {
  lift: (result) => (valuesIn(result, 'lift_in_points')[0]?.interval?.low ?? 0) > 0,
  'last-touch': (result, { revenue }) => leaderOf(byCreative(result, 'revenue')) === leaderOf(revenue),
};

const percent = (number: number): string => `${number.toFixed(1)} %`;

/** The median half width of the finite intervals as a share of their numbers, and the share of open ones. */
const intervalCells = (runs: readonly Run[]): string[] => {
  const numbers = runs.flatMap(({ result }) => result.rows.flat()).filter(({ interval }) => interval);
  const finite = numbers.filter((one) => Number.isFinite(halfWidthOf(one)));
  const halfWidths = finite.map((one) => halfWidthOf(one) / Math.abs(Number(one.text)));
  const open = `${Math.ceil((100 * (numbers.length - finite.length)) / Math.max(1, numbers.length))} %`;
  return [finite.length > 0 ? percent(100 * median(halfWidths)) : '', open];
};

export const YEAR_HEADINGS = [
  'question',
  'budget',
  'median half width',
  'open intervals',
  'true decision',
  'budget by default',
];

export const yearRows = async (redrawer: Redrawer, truth: Truth, repeats: Repeats): Promise<string[][]> => {
  const rows: string[][] = [];
  const spent = { planned: 0, byDefault: 0 };
  for (const [name, budget] of Object.entries(PLAN)) {
    const decides = DECISIONS[name];
    const question = { name, text: statementOf(name) };
    const { runs } = await askOften(redrawer, question, budget, decides ? repeats : { runs: 1 });
    const planned = median(runs.map((run) => run.cost));
    const { cost, stops } = await byDefault(redrawer, question);
    const decided = decides ? `${runs.filter(({ result }) => decides(result, truth)).length} of ${repeats.runs}` : '';
    const ofDefault = stops ? `stops after ${percent(cost)}` : percent(cost);
    rows.push([name, percent(planned), ...intervalCells(runs), decided, ofDefault]);
    spent.planned += planned;
    spent.byDefault += cost;
  }
  return [...rows, ['all', percent(spent.planned), '', '', '', percent(spent.byDefault)]];
};
