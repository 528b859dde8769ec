/** Measures four numbers of the campaign, each asked alone, against their floors. */
import { total } from '@scs/statistics/numbers';
import { digits, median } from '../figures.ts';
import type { Redrawer, Repeats } from '../sql/redraws.ts';
import { JOIN_NOISE, lastTouchFloor, liftFloor, matchRateFloor, type Truth } from './floors.ts';
import { askOften, byCreative, halfWidthOf, statementWithout, valuesIn, type Asked } from './questions.ts';

/** In percent. */
export const BUDGET = 10;
const MATCH_RATE_BUDGET = 1;

const ALONE = {
  lift: statementWithout('lift', ', sample_avg(spent) AS spent', ', test.spent - holdout.spent AS lift_in_spend'),
  'last touch': statementWithout('last-touch', ', sum(amount) AS revenue'),
  'a mean in a join': 'SELECT avg(satisfaction) FROM customers JOIN users USING (email)',
  'a mean in one Vault': 'SELECT avg(satisfaction) FROM customers WHERE has_app',
  'the match rate': statementWithout('match-rate', 'count(DISTINCT u.email) AS matched, '),
};

interface Measuring {
  readonly truth: Truth;
  readonly ask: (name: keyof typeof ALONE, budget?: number) => Promise<Asked>;
}

const textOf = (figure: number): string => (Number.isFinite(figure) ? digits(figure, 2) : 'open');

/** The cells of a row behind its title. The last is the share of the intervals that are finite. */
const cellsOf = ({ runs }: Asked, figure: number, floor: number): string[] => {
  const values = runs.flatMap(({ result }) => result.rows.map((row) => row.at(-1)));
  const finite = values.filter((value) => Number.isFinite(halfWidthOf(value)));
  const share = `${Math.floor((100 * finite.length) / Math.max(1, values.length))} %`;
  return [textOf(figure), textOf(floor), textOf(figure / floor), share];
};

const medianHalfWidth = ({ runs }: Asked): number => median(runs.map(({ result }) => halfWidthOf(result.rows[0]?.[0])));
const rhoOf = ({ epochRho }: Asked): number => (BUDGET / 100) * epochRho;

const ROWS: Readonly<Record<string, (measuring: Measuring) => Promise<string[]>>> = {
  'half width of the lift in buyers, in points': async ({ truth, ask }) => {
    const asked = await ask('lift');
    return cellsOf(asked, medianHalfWidth(asked), liftFloor(truth, rhoOf(asked)));
  },
  "last touch: error of five creatives' conversions": async ({ truth, ask }) => {
    const asked = await ask('last touch');
    // A suppressed creative counts as zero.
    const errors = asked.runs.flatMap(({ result }) => {
      const shown = byCreative(result, 'conversions');
      return [...truth.conversions].map(([creative, conversions]) => (shown.get(creative) ?? 0) - conversions);
    });
    const error = Math.sqrt(total(errors.map((one) => one ** 2)) / errors.length);
    return cellsOf(asked, error, lastTouchFloor(truth, rhoOf(asked)));
  },
  "a mean's width in a join, over that in one Vault": async ({ ask }) => {
    const joined = await ask('a mean in a join');
    const alone = await ask('a mean in one Vault');
    return cellsOf(joined, medianHalfWidth(joined) / medianHalfWidth(alone), JOIN_NOISE);
  },
  'budget of a match rate within one point, in %': async ({ truth, ask }) => {
    const asked = await ask('the match rate', MATCH_RATE_BUDGET);
    // A half width falls with the root of the budget.
    const halfWidths = asked.runs.map(({ result }) => halfWidthOf(valuesIn(result, 'percent')[0]));
    const budget = MATCH_RATE_BUDGET * median(halfWidths) ** 2;
    return cellsOf(asked, budget, (100 * matchRateFloor(truth)) / asked.epochRho);
  },
};

export const ERROR_HEADINGS = ['asked alone', 'SCS', 'floor', 'over the floor', 'finite intervals'];

export const errorRows = async (redrawer: Redrawer, truth: Truth, repeats: Repeats): Promise<string[][]> => {
  const ask: Measuring['ask'] = (name, budget = BUDGET) =>
    askOften(redrawer, { name, text: ALONE[name] }, budget, repeats);
  const rows: string[][] = [];
  for (const [title, measure] of Object.entries(ROWS)) rows.push([title, ...(await measure({ truth, ask }))]);
  return rows;
};
