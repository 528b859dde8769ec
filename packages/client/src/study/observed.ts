/**
 * A rehearsal runs a study on local files. This file plans the statements by which it counts the
 * people there, and finds rounded figures for the study's field `expect`.
 */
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

type ExpectEntry = [name: string, figure: string];

const shareEntries = ({ name, levels }: Extract<BaselineVariable, { kind: 'shares' }>): ExpectEntry[] => {
  const shares = levels.map(({ value, groups }) => ({ value, share: groups[0]?.share.value ?? 0 }));
  // The commonest value gets the rest, so that rounding can't push the sum above 100 %.
  const stated = shares.length > 1 ? shares.toSorted((a, b) => b.share - a.share).slice(1) : shares;
  return stated
    .filter(({ share }) => share > 0 && share < 1)
    .map(({ value, share }) => {
      // The rarer side keeps two digits, so 99.87 % does not become 100 %.
      const rounded = share > 0.5 ? 1 - inTwoDigits(1 - share) : inTwoDigits(share);
      return [termName({ column: name, value }), `${decimalText(100 * rounded)}%`];
    });
};

/** Such as "61+-12". Undefined if the values don't vary, or their mean is not inside the range. */
const meanFigure = (
  mean: number,
  deviation: number,
  { low, high }: { low: number; high: number },
): string | undefined => {
  // The mean's rounding step must be small against the deviation and the distance to either end.
  const scale = Math.min(deviation, mean - low, high - mean);
  if (!(scale > 0)) return undefined;
  const meanStep = secondDigitOf(scale);
  const roundedMean = meanStep * Math.round(mean / meanStep);
  // No variance exceeds this product (Bhatia and Davis 2000), and a forecast checks that.
  const largestVariance = (roundedMean - low) * (high - roundedMean);
  const possibleDeviation = Math.min(deviation, Math.sqrt(largestVariance));
  const deviationStep = secondDigitOf(possibleDeviation);
  const roundedDeviation = deviationStep * Math.floor(possibleDeviation / deviationStep);
  return `${decimalText(roundedMean)}+-${decimalText(roundedDeviation)}`;
};

/** Rounds a variable's estimates into entries of `expect`, such as ['age', '61+-12']. */
export const figuresOf = (variable: BaselineVariable, { columns }: PlannedRows): ExpectEntry[] => {
  if (variable.kind === 'shares') return shareEntries(variable);
  if (variable.kind !== 'mean') return [];
  const [moments] = variable.groups;
  if (!moments) return [];
  const range = columns.find(({ name }) => name === variable.name)!.values;
  const figure = meanFigure(moments.mean.value, moments.deviation.value, range);
  return figure === undefined ? [] : [[variable.name, figure]];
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
