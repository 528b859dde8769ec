/** Asks all questions of the campaign, adds up their budget, and checks the two decisions. */
import { total } from '@scs/statistics/numbers';
import type { StatementResult } from '@scs/client/sql';
import { median } from '../figures.ts';
import type { Redrawer, Repeats } from '../sql/redraws.ts';
import type { Truth } from './floors.ts';
import { askOften, byCreative, halfWidthOf, statementOf, valuesIn, type Run } from './questions.ts';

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

/** The half width of the median number, as a share of that number. */
const relativeHalfWidth = ({ result }: Run): number => {
  const numbers = result.rows.flat().filter(({ interval }) => interval);
  return numbers.length > 0 ? median(numbers.map((one) => halfWidthOf(one) / Math.abs(Number(one.text)))) : Infinity;
};

const percent = (number: number): string => (Number.isFinite(number) ? `${number.toFixed(1)} %` : 'open');

export const YEAR_HEADINGS = ['question', 'budget', 'median half width', 'true decision'];

/** With `isPlanned` each question gets its budget of `PLAN`, and otherwise the default. */
export const yearRows = async (
  redrawer: Redrawer,
  truth: Truth,
  repeats: Repeats,
  isPlanned: boolean,
): Promise<string[][]> => {
  const rows: string[][] = [];
  const costs: number[] = [];
  for (const [name, budget] of Object.entries(PLAN)) {
    const decides = DECISIONS[name];
    const question = { name, text: statementOf(name) };
    const { runs } = await askOften(redrawer, question, isPlanned ? { budget } : {}, decides ? repeats : { runs: 1 });
    if (runs.length === 0) {
      rows.push([name, 'refused', '', '']);
      continue;
    }
    const cost = median(runs.map((run) => run.cost));
    const decided = decides ? `${runs.filter(({ result }) => decides(result, truth)).length} of ${repeats.runs}` : '';
    costs.push(cost);
    rows.push([name, percent(cost), percent(100 * median(runs.map(relativeHalfWidth))), decided]);
  }
  return [...rows, [`all ${costs.length} answers`, percent(total(costs)), '', '']];
};
