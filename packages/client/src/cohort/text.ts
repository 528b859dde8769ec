/** A baseline table or a comparison for the terminal. */
import { decimalText } from '@scs/planner';
import { mapped } from '@scs/statistics/fit';
import { formatRoughly, formatRounded, roundUp } from '@scs/statistics/numbers';
import type {
  BaselineTable,
  BaselineVariable,
  ByGroup,
  Comparison,
  Estimate,
  GroupContrast,
  Proportion,
} from '@scs/statistics/cohort';
import { countText, estimateText, pText } from '../fit/output/figures.ts';
import { tableLines, type TextColumn } from '../sql/output/text.ts';

/** The first row has the headings, and the first cell of each row its label. */
type Rows = readonly (readonly string[])[];

const NONE = '-';
const cellsOf = <Item>(groups: ByGroup<Item>, text: (item: Item) => string): string[] =>
  groups.map((item) => (item === null ? NONE : text(item)));

/** Writes "12.3 ±0.4". The margin reaches to the farther end of the interval. */
const marginText = ({ value, low, high }: Estimate, decimals?: number): string => {
  const margin = Math.max(value - low, high - value);
  const format = (number: number): string =>
    decimals === undefined ? formatRoughly(number) : formatRounded(number, decimals);
  if (margin === Infinity) return `${format(value)} (unbounded)`;
  const roundedMargin = decimals === undefined ? margin : roundUp(margin * 10 ** decimals) / 10 ** decimals;
  return roundedMargin > 0 ? `${format(value)} ±${format(roundedMargin)}` : format(value);
};

const shareText = ({ share }: Proportion): string => {
  const percent = mapped(share, (part) => 100 * part);
  return marginText(percent, 1);
};

/** A median's interval spans whole bins, so the median may lie at one of its ends. */
const medianText = (median: Estimate): string =>
  median.low < median.high ? estimateText(median) : formatRoughly(median.value);

const quartilesText = (group: Record<'lowerQuartile' | 'upperQuartile', Estimate>): string =>
  `${formatRoughly(group.lowerQuartile.value)} to ${formatRoughly(group.upperQuartile.value)}`;

const summaryRows = (variable: BaselineVariable): Rows => {
  const { name } = variable;
  switch (variable.kind) {
    case 'shares':
      return variable.levels.map(({ value, groups }) => [
        variable.levels.length === 1 && value === 'true' ? `${name}, %` : `${name} ${value}, %`,
        ...cellsOf(groups, shareText),
      ]);
    case 'mean':
      return [
        [`${name}, mean`, ...cellsOf(variable.groups, ({ mean }) => marginText(mean))],
        ['  SD', ...cellsOf(variable.groups, ({ deviation }) => marginText(deviation))],
      ];
    case 'median':
      return [
        [`${name}, median (95 %)`, ...cellsOf(variable.groups, ({ median }) => medianText(median))],
        ['  IQR', ...cellsOf(variable.groups, quartilesText)],
      ];
  }
};

/** A variable's first row ends with its standardised mean differences (SMD). */
const variableRows = (variable: BaselineVariable, showsMissing: boolean): Rows => {
  const [firstRow = [], ...otherRows] = summaryRows(variable);
  const differences = cellsOf(variable.differences.slice(1), (difference) => marginText(difference, 2));
  const rows = [[...firstRow, ...differences], ...otherRows];
  if (showsMissing) rows.push(['  missing, %', ...cellsOf(variable.missing ?? [], shareText)]);
  return rows;
};

/** `layout` decides the rows and columns, so that the exact table lines up with the noised one. */
const baselineRows = ({ groups, variables }: BaselineTable, layout: BaselineTable): Rows => {
  const headings = ['', ...groups.map(({ label }) => label)];
  const hasDifferences = layout.variables.some(({ differences }) => differences.some(Boolean));
  if (hasDifferences)
    headings.push(...groups.slice(1).map(({ label }) => (groups.length > 2 ? `SMD ${label}` : 'SMD')));
  const sizes = groups.map(({ people }) => people);
  return [
    headings,
    ['people', ...cellsOf(sizes, countText)],
    ...variables.flatMap((variable, i) => variableRows(variable, layout.variables[i]!.hasMissing)),
  ];
};

/** A risk is shown in percent. */
const measureText = (measure: Comparison['measure'], estimate: Estimate | null): string => {
  if (!estimate) return NONE;
  const scale = measure === 'risk' ? 100 : 1;
  return estimateText(mapped(estimate, (value) => scale * value));
};

/** Among several contrasts, each is indented under a title. */
const contrastRows = ({ measure, groups, contrasts }: Comparison, contrast: GroupContrast): Rows => {
  const { difference, ratio, pValue } = contrast;
  const rows: [name: string, cell: string][] = [
    ['difference', measureText(measure, difference)],
    ['ratio', ratio ? estimateText(ratio, true) : NONE],
    ['p', pValue === null ? NONE : pText(pValue)],
  ];
  if (contrasts.length === 1) return rows;
  const labelOf = (value: string): string => groups.find((group) => group.value === value)!.label;
  const title = `${labelOf(contrast.group)} vs ${labelOf(contrast.reference)}`;
  return [[title], ...rows.map(([name, cell]) => [`  ${name}`, cell])];
};

const comparisonRows = (comparison: Comparison): Rows => {
  const { measure, outcome, groups, contrasts } = comparison;
  const unit = measure === 'risk' ? '%' : comparison.unit;
  const title = unit ? `${measure} of ${outcome}, ${unit}` : `${measure} of ${outcome}`;
  return [
    [title, 'estimate (95 %)', 'people'],
    ...groups.map(({ label, people, estimate }) => [
      label,
      measureText(measure, estimate),
      people ? countText(people) : NONE,
    ]),
    ...contrasts.flatMap((contrast) => contrastRows(comparison, contrast)),
  ];
};

const rowsOf = (result: BaselineTable | Comparison, layout: BaselineTable | Comparison = result): Rows => {
  if (result.kind === 'comparison') return comparisonRows(result);
  return baselineRows(result, layout.kind === 'baseline' ? layout : result);
};

export const winsorisedNotes = ({ winsorised }: Comparison): string[] =>
  winsorised
    ? [`Values below ${decimalText(winsorised.low)} or above ${decimalText(winsorised.high)} count as those limits.`]
    : [];

const columnsOf = (rows: Rows): TextColumn[] =>
  rows[0]!.map((_, i) => ({ cells: rows.map((row) => row[i] ?? ''), alignRight: i > 0 }));

/** The lines of the table, without its warnings. A rehearsal has the `exact` result beside it. */
export const cohortText = (result: BaselineTable | Comparison, exact?: BaselineTable | Comparison): string[] => {
  const rows = rowsOf(result);
  const notes = result.kind === 'comparison' ? winsorisedNotes(result) : [];
  if (!exact) return [...tableLines(columnsOf(rows)), ...notes];
  // A dividing line replaces the labels of the second table.
  const exactRows = rowsOf(exact, result).map((row, i) => row.with(0, i === 0 ? '| without noise' : '|'));
  return [...tableLines([...columnsOf(rows), ...columnsOf(exactRows)]), ...notes];
};
