/** The statements by which a rehearsal finds a study's sizes and expectations in its files. */
import { decimalText, isNumber, type PlannedRows } from '@scs/planner';
import type { BaselineVariable } from '@scs/statistics/cohort';
import { termName } from '@scs/statistics/fit';
import type { CohortAnalysis } from '../cohort/analysis.ts';
import { planBaseline } from '../cohort/baseline.ts';
import { rangeProblem } from '../cohort/columns.ts';
import type { Expectations } from '../cohort/expected.ts';
import { planFlow } from './flow.ts';
import type { PlannedStudy } from './plan.ts';

type Reading<Result> = Pick<CohortAnalysis<Result>, 'sql' | 'read'>;

export const planSize = ({ source, subject }: PlannedRows): Reading<number> => {
  const { sql, read } = planFlow(source.text, subject, []);
  return { sql, read: (answer) => read(answer).included?.value ?? 0 };
};

const inTwoDigits = (number: number): number => Number(number.toPrecision(2));
/** The place value of the second significant digit, such as 10 for 345. */
const secondDigitOf = (number: number): number => 10 ** (Math.floor(Math.log10(number)) - 1);

/** Rounds a variable's estimates into entries of `expect`, such as ['age', '61+-12']. */
export const figuresOf = (variable: BaselineVariable, { columns }: PlannedRows): [name: string, figure: string][] => {
  const { name } = variable;
  if (variable.kind === 'shares') {
    const shares = variable.levels.map(({ value, groups }) => ({ value, share: groups[0]?.share.value ?? 0 }));
    // The commonest value gets the rest, so that rounding can't push the sum above 100 %.
    const stated = shares.length > 1 ? shares.toSorted((a, b) => b.share - a.share).slice(1) : shares;
    return stated
      .filter(({ share }) => share > 0 && share < 1)
      .map(({ value, share }) => {
        const rounded = share > 0.5 ? 1 - inTwoDigits(1 - share) : inTwoDigits(share);
        return [termName({ column: name, value }), `${decimalText(100 * rounded)}%`];
      });
  }
  const moments = variable.kind === 'mean' && variable.groups[0];
  if (!moments) return [];
  const { low, high } = columns.find((column) => column.name === name)!.values;
  const scale = Math.min(moments.deviation.value, moments.mean.value - low, high - moments.mean.value);
  if (!(scale > 0)) return [];
  const mean = secondDigitOf(scale) * Math.round(moments.mean.value / secondDigitOf(scale));
  // No variance exceeds this product (Bhatia and Davis 2000), and a forecast checks that.
  const deviation = Math.min(moments.deviation.value, Math.sqrt((mean - low) * (high - mean)));
  const roundedDown = secondDigitOf(deviation) * Math.floor(deviation / secondDigitOf(deviation));
  return [[name, `${decimalText(mean)}+-${decimalText(roundedDown)}`]];
};

/** Describes the outcomes and exposures. Undefined if the study has none that a table can show. */
export const planExpectations = ({ rows, steps }: PlannedStudy): Reading<Expectations> | undefined => {
  const names = steps.flatMap(({ mainColumns = [] }) => mainColumns);
  const columns = rows.columns.filter(({ name }) => names.includes(name));
  const ranged = columns.filter((column) => rangeProblem(column) === undefined);
  if (ranged.length === 0) return undefined;
  const means = ranged.filter(({ type }) => isNumber(type)).map(({ name }) => name);
  const { sql, read } = planBaseline({ means }, { ...rows, columns });
  return {
    sql,
    read: (answer) => {
      const { groups, variables } = read(answer);
      const people = groups[0]?.people?.value;
      const figures = Object.fromEntries(variables.flatMap((variable) => figuresOf(variable, rows)));
      return people ? { people: inTwoDigits(people), ...figures } : figures;
    },
  };
};
