/**
 * Plans and reads a cohort's baseline table: "Table 1" of a clinical paper, with a column for each
 * group and rows such as the median age. docs/design/studies.md explains the estimators.
 */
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
  type Noised,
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
import type { CohortAnalysis, ExpectedSetting } from './analysis.ts';
import { groupWarnings, sumsIn } from './sums.ts';
import {
  mapGroups,
  meanVariable,
  medianVariable,
  sharesVariable,
  type Variable,
  type VariableSums,
} from './variables.ts';

/** More rows for one variable would fill a printed page. */
const MAX_LEVELS = 30;
/** A number with more possible values is shown by its median. */
const MAX_NUMBERED_LEVELS = 6;
/**
 * A table's `weight` is its need for budget, where a comparison of risks has 1. This many sums make
 * a weight of 1.
 */
const SUMS_PER_WEIGHT = 5;
/** A forecast assumes so many people in each group, where nothing tells their number. */
const ASSUMED_GROUP_SIZE = 1000;

interface TableDesign {
  /** The name of the column that forms the groups. */
  readonly by: string | undefined;
  readonly groups: readonly Group[];
  readonly variables: readonly Variable[];
  /** One note for each column that the table can't show. */
  readonly omissions: readonly Note[];
  /** The SQL of all variables' aggregates, in the order in which the statements select them. */
  readonly aggregates: readonly string[];
}

/** Chooses shares or a median for a column, or returns the reason why it can't be shown. */
const variableOrProblem = (column: RowColumn, bins: number, isFiner: boolean): Variable | string => {
  if (column.type === 'boolean') return sharesVariable(column, ['false', 'true']);
  const levels = levelsOf(column, isNumber(column.type) ? MAX_NUMBERED_LEVELS : MAX_LEVELS);
  if (levels?.length) return sharesVariable(column, levels);
  if (isNumber(column.type)) return rangeProblem(column) ?? medianVariable(column, bins, isFiner);
  return `${column.name} is no number, and has no list of up to ${MAX_LEVELS} values. Group its values with CASE in the cohort.`;
};

/** A column that can't be shown is an error if the spec lists it, and is otherwise left out. */
const variablesOf = (
  spec: BaselineSpec,
  cohort: Cohort,
  isFiner: boolean,
): Pick<TableDesign, 'variables' | 'omissions'> => {
  const { by, variables: chosen, means = [], bins = COARSE_BINS } = spec;
  const averaged = means.map((name, i) => rangedColumn(cohort, name, ['means', i]));
  const columns =
    chosen?.map((name, i) => columnNamed(cohort, name, ['variables', i])) ??
    cohort.columns.filter(({ name }) => name !== by);
  const variables: Variable[] = [];
  const omissions: Note[] = [];
  for (const column of new Set([...columns, ...averaged])) {
    const variable = averaged.includes(column) ? meanVariable(column) : variableOrProblem(column, bins, isFiner);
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

interface GroupSums {
  /** One for each of the design's aggregates. */
  readonly aggregates: readonly ReleasedSum[];
  /** The statements' counts and the histograms. Each measures the group's size independently. */
  readonly sizeMeasurements: readonly ReleasedSum[];
}

/** Collects a group's sums from all statements. Null if any statement suppresses the group. */
const readGroup = (statements: readonly AnsweredStatement[], group: Group): GroupSums | null => {
  const byStatement = statements.map((statement) => sumsIn(statement, group));
  if (!byStatement.every((sums) => sums !== null)) return null;
  const counts = byStatement.map((sums) => sums[0]!);
  const aggregates = byStatement.flatMap((sums) => sums.slice(1));
  const histograms = aggregates.filter(({ edges }) => edges.length > 0);
  return { aggregates, sizeMeasurements: [...counts, ...histograms] };
};

const estimateSize = (measurements: readonly ReleasedSum[]): Noised =>
  inverseVarianceMean(measurements.map(({ numbers }) => deltaMethod(numbers, total)));

const sumsOfVariable = (design: TableDesign, variable: Variable, group: GroupSums): VariableSums => {
  const sums = variable.aggregates.map((sql) => group.aggregates[design.aggregates.indexOf(sql)]!);
  // The size must be independent of the variable's own histogram.
  const otherMeasurements = group.sizeMeasurements.filter((measurement) => measurement !== sums[0]);
  return { sums, size: estimateSize(otherMeasurements) };
};

/** The sentences for a paper's methods section, on each kind's estimate and on its difference. */
const METHODS: Readonly<Record<Variable['kind'], { readonly estimate: string; readonly difference?: string }>> = {
  shares: {
    estimate:
      'Percentages are of the people with a value, and come from noised counts that were fitted to the size of their group.',
    difference: 'For more than two categories, it is the Mahalanobis distance, corrected for the noise.',
  },
  median: {
    estimate: 'Medians and quartiles were interpolated in noised histograms, and their intervals span whole bins.',
    difference: 'Beside a median, it is computed from the ranks of the bins.',
  },
  mean: { estimate: 'Means and standard deviations come from noised sums of the values and their squares.' },
};

const methodsOf = ({ variables, by }: TableDesign): string[] => {
  const used = [...new Set(variables.map(({ kind }) => METHODS[kind]))];
  const sentences = used.map(({ estimate }) => estimate);
  if (by !== undefined) {
    sentences.push(
      "A standardised difference is the difference of two groups' means over the root of their mean variance.",
    );
    sentences.push(...used.flatMap(({ difference }) => difference ?? []));
  }
  sentences.push('The intervals of these descriptive figures cover the noise, and no sampling error.');
  return sentences;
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

const readTable = (design: TableDesign, statements: readonly AnsweredStatement[]): BaselineTable => {
  const { by, variables, omissions } = design;
  const sumsByGroup = design.groups.map((group) => readGroup(statements, group));
  const sizes = mapGroups(sumsByGroup, ({ sizeMeasurements }) => countOf(estimateSize(sizeMeasurements)));
  const groups = design.groups.map((group, i) => ({ ...group, people: sizes[i] ?? null }));
  const rows = variables.map((variable) =>
    variable.read(mapGroups(sumsByGroup, (sums) => sumsOfVariable(design, variable, sums))),
  );
  const coarse = variables.filter((_, i) => rows[i]!.isCoarse);
  return {
    kind: 'baseline',
    by,
    groups,
    variables: rows.map(({ isCoarse: _isCoarse, ...row }) => row),
    warnings: [...groupWarnings(statements, groups), ...omissions, ...coarse.map(coarseWarning)],
    methods: methodsOf(design),
  };
};

/**
 * Forecasts the 95 % margin of a count. The sums share the budget `rho` equally, and `unitNoise`
 * gives the standard deviation of the noise that `draws` Vaults add to a count.
 */
const precisionText = (sumCount: number, groupCount: number, setting: ExpectedSetting): string => {
  const { rho, draws, people = ASSUMED_GROUP_SIZE * groupCount } = setting;
  const margin = Z95 * unitNoise(rho / sumCount, draws);
  const size = people / groupCount;
  return `counts ±${Math.ceil(margin)}, which is ±${formatRoughly((100 * margin) / size)} points in a group of ${formatRoughly(size)}`;
};

/**
 * Returns the table's SQL, and the function that reads its answer. Without `isFiner`, medians have the bins that a
 * study's stored runs of release 8 have. Throws SpecError.
 */
export const planBaseline = (spec: BaselineSpec, cohort: Cohort, isFiner = true): CohortAnalysis<BaselineTable> => {
  const by = spec.by === undefined ? undefined : columnNamed(cohort, spec.by, ['by']);
  if (!by && spec.reference !== undefined) throw new SpecError(['reference'], 'A reference needs groups. Add by.');
  const groups = by ? groupsOf(by, spec.reference) : [{ value: 'all', label: 'all' }];
  const { variables, omissions } = variablesOf(spec, cohort, isFiner);
  const allAggregates = variables.flatMap(({ aggregates }) => aggregates);
  const design: TableDesign = { by: spec.by, groups, variables, omissions, aggregates: allAggregates };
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
    precision: (setting) => precisionText(sumCount, groups.length, setting),
    read: ({ statements }) => readTable(design, statements),
  };
};
