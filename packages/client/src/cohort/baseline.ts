/** A cohort's baseline table, as one report. docs/design/studies.md explains the estimators. */
import { noteOf, textsOf, type Note } from '@scs/protocol/core';
import { MAX_SUMS } from '@scs/protocol/sql';
import { formatRoughly, total, Z95 } from '@scs/statistics/numbers';
import { COARSE_BINS, isNumber, type RowColumn } from '@scs/planner';
import {
  deltaMethod,
  countOf,
  inverseVarianceMean,
  type BaselineSpec,
  type BaselineTable,
  type ReleasedSum,
} from '@scs/statistics/cohort';
import { unitNoise } from '../sql/asking/bounds/sum-bound.ts';
import type { AnsweredStatement } from '../sql/asking/stored/reuse.ts';
import {
  columnNamed,
  groupedSql,
  groupsOf,
  levelsOf,
  rangedColumn,
  rangeProblem,
  SpecError,
  type Cohort,
  type Group,
} from './columns.ts';
import type { CohortAnalysis } from './analysis.ts';
import { groupWarnings, sumsIn } from './sums.ts';
import { inEach, meanVariable, medianVariable, sharesVariable, type Variable } from './variables.ts';

/** More rows for one variable would fill a printed page. */
const MAX_LEVELS = 30;
/** A number with more possible values is shown by its median. */
const MAX_NUMBERED_LEVELS = 6;
/** So many sums need as much budget as a comparison of risks. */
const SUMS_PER_WEIGHT = 5;

/** Chooses shares or a median for a column, or returns the reason why it can't be shown. */
const variableOf = (column: RowColumn, bins: number): Variable | string => {
  if (column.type === 'boolean') return sharesVariable(column, ['false', 'true']);
  const levels = levelsOf(column, isNumber(column.type) ? MAX_NUMBERED_LEVELS : MAX_LEVELS);
  if (levels?.length) return sharesVariable(column, levels);
  if (isNumber(column.type)) return rangeProblem(column) ?? medianVariable(column, bins);
  return `${column.name} is no number, and has no list of up to ${MAX_LEVELS} values. Group its values with CASE in the cohort.`;
};

const variablesOf = ({ by, variables: chosen, means = [], bins = COARSE_BINS }: BaselineSpec, cohort: Cohort) => {
  const averaged = means.map((name, i) => rangedColumn(cohort, name, ['means', i]));
  const columns =
    chosen?.map((name, i) => columnNamed(cohort, name, ['variables', i])) ??
    cohort.columns.filter(({ name }) => name !== by);
  const variables: Variable[] = [];
  const omissions: Note[] = [];
  for (const column of new Set([...columns, ...averaged])) {
    const variable = averaged.includes(column) ? meanVariable(column) : variableOf(column, bins);
    if (typeof variable !== 'string') variables.push(variable);
    else if (chosen) throw new SpecError(['variables', chosen.indexOf(column.name)], variable);
    else
      omissions.push(
        noteOf('variable-omitted', `The table leaves out a column: ${variable}`, { columns: [column.name] }),
      );
  }
  if (variables.length === 0) throw new SpecError([], ['The table has no variable.', ...textsOf(omissions)].join(' '));
  return { variables, omissions };
};

/**
 * Splits the aggregates into as few statements as possible. Statements share the budget equally, so
 * they get equally many sums. Each also counts people.
 */
const inStatements = (aggregates: readonly string[]): string[][] => {
  const count = Math.ceil(aggregates.length / (MAX_SUMS - 1));
  return [...Map.groupBy(aggregates, (_, i) => Math.floor((i * count) / aggregates.length)).values()];
};

/** Returns a group's sums and an estimator of its size, or null if any statement suppresses it. */
const readGroup = (statements: readonly AnsweredStatement[], group: Group) => {
  const parts = statements.map((statement) => sumsIn(statement, group));
  if (!parts.every((part) => part !== null)) return null;
  const sums = parts.flatMap((part) => part.slice(1));
  // Each statement's count and each histogram's total measure the group's size independently.
  const sizeSums = [...parts.map((part) => part[0]!), ...sums.filter(({ edges }) => edges.length > 0)];
  const sizes = sizeSums.map(({ numbers }) => deltaMethod(numbers, total));
  return {
    sums,
    sizeWithout: (excluded?: ReleasedSum) => inverseVarianceMean(sizes.filter((_, i) => sizeSums[i] !== excluded)),
  };
};

const METHODS: Readonly<Record<Variable['kind'], readonly [estimate: string, difference: string]>> = {
  shares: [
    'Percentages are of the people with a value, and come from noised counts that were fitted to the size of their group.',
    'For more than two categories, it is the Mahalanobis distance, corrected for the noise.',
  ],
  median: [
    'Medians and quartiles were interpolated in noised histograms, and their intervals span whole bins.',
    'Beside a median, it is computed from the ranks of the bins.',
  ],
  mean: ['Means and standard deviations come from noised sums of the values and their squares.', ''],
};

const methodsOf = (variables: readonly Variable[], by: string | undefined): string[] => {
  const used = [...new Set(variables.map(({ kind }) => METHODS[kind]))];
  const compared = [
    "A standardised difference is the difference of two groups' means over the root of their mean variance.",
    ...used.map(([, difference]) => difference).filter(Boolean),
  ];
  return [
    ...used.map(([estimate]) => estimate),
    ...(by === undefined ? [] : compared),
    'The intervals of these descriptive figures cover the noise, and no sampling error.',
  ];
};

const coarseWarning = ({ kind, column: { name } }: Variable): Note =>
  kind === 'mean'
    ? noteOf(
        'noisy-deviation',
        `The standard deviation of ${name} is mostly noise. Narrow its limits in the cohort, or show its median.`,
        { columns: [name] },
      )
    : noteOf(
        'rough-median',
        `Most values of ${name} lie in one bin, so its median and quartiles are rough. Narrow its limits in the cohort, or raise the step's bins.`,
        { columns: [name] },
      );

/** Returns the table's SQL, and the function that reads its answer. Throws SpecError. */
export const planBaseline = (spec: BaselineSpec, cohort: Cohort): CohortAnalysis<BaselineTable> => {
  const by = spec.by === undefined ? undefined : columnNamed(cohort, spec.by, ['by']);
  if (!by && spec.reference !== undefined) throw new SpecError(['reference'], 'A reference needs groups. Add by.');
  const plannedGroups = by ? groupsOf(by, spec.reference) : [{ value: 'all', label: 'all' }];
  const { variables, omissions } = variablesOf(spec, cohort);
  const allAggregates = variables.flatMap(({ aggregates }) => aggregates);
  const byStatement = inStatements(allAggregates);
  const optional = variables.map(({ column }) => column);
  const sumCount = allAggregates.length + byStatement.length;
  return {
    sql: byStatement.map((aggregates) => groupedSql(cohort, { by, optional, aggregates })).join(';\n'),
    weight: Math.max(1, sumCount / SUMS_PER_WEIGHT),
    outputs: [
      by
        ? `the number of people for each value of ${by.name}, and all that follows for each too`
        : 'the number of people',
      ...variables.map(({ output }) => output),
    ],
    warnings: omissions,
    precision: ({ rho, draws, people = 1000 * plannedGroups.length }) => {
      const noise = Z95 * unitNoise(rho / sumCount, draws);
      const size = people / plannedGroups.length;
      return `counts ±${Math.ceil(noise)}, which is ±${formatRoughly((100 * noise) / size)} points in a group of ${formatRoughly(size)}`;
    },
    read: ({ statements }) => {
      const groupSums = plannedGroups.map((group) => readGroup(statements, group));
      const groups = plannedGroups.map((group, i) => ({
        ...group,
        people: groupSums[i] ? countOf(groupSums[i].sizeWithout()) : null,
      }));
      const rows = variables.map((variable) =>
        variable.read(
          inEach(groupSums, ({ sums, sizeWithout }) => {
            const variableSums = variable.aggregates.map((aggregate) => sums[allAggregates.indexOf(aggregate)]!);
            return { sums: variableSums, size: sizeWithout(variableSums[0]) };
          }),
        ),
      );
      const coarse = variables.filter((_, i) => rows[i]!.isCoarse);
      return {
        kind: 'baseline',
        by: spec.by,
        groups,
        variables: rows.map(({ isCoarse: _isCoarse, ...row }) => row),
        warnings: [...groupWarnings(statements, groups), ...omissions, ...coarse.map(coarseWarning)],
        methods: methodsOf(variables, spec.by),
      };
    },
  };
};
