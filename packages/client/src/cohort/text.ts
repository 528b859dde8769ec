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
  Proportion,
} from '@scs/statistics/cohort';
import { countText, estimateText, pText } from '../fit/output/figures.ts';
import { tableLines } from '../sql/output/text.ts';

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
        [
          '  IQR',
          ...cellsOf(variable.groups, (one) =>
            [one.lowerQuartile, one.upperQuartile].map(({ value }) => formatRoughly(value)).join(' to '),
          ),
        ],
      ];
  }
};

/** `layout` decides the rows and columns, so that the exact table lines up with the noised one. */
const baselineRows = ({ groups, variables }: BaselineTable, layout: BaselineTable): Rows => {
  const compared = layout.variables.some(({ differences }) => differences.some(Boolean)) ? groups.slice(1) : [];
  const sizes = groups.map(({ people }) => people);
  return [
    [
      '',
      ...groups.map(({ label }) => label),
      ...compared.map(({ label }) => (groups.length > 2 ? `SMD ${label}` : 'SMD')),
    ],
    ['people', ...cellsOf(sizes, countText)],
    ...variables.flatMap((variable, i) => {
      const [first = [], ...others] = summaryRows(variable);
      const differences = cellsOf(variable.differences.slice(1), (one) => marginText(one, 2));
      const missing = layout.variables[i]!.hasMissing
        ? [['  missing, %', ...cellsOf(variable.missing ?? [], shareText)]]
        : [];
      return [[...first, ...differences], ...others, ...missing];
    }),
  ];
};

const comparisonRows = ({ measure, outcome, unit, groups, contrasts }: Comparison): Rows => {
  const labelOf = (value: string): string => groups.find((group) => group.value === value)!.label;
  const scale = measure === 'risk' ? 100 : 1;
  const text = (estimate: Estimate | null): string =>
    estimate ? estimateText(mapped(estimate, (one) => scale * one)) : NONE;
  return [
    [
      [`${measure} of ${outcome}`, measure === 'risk' ? '%' : unit].filter(Boolean).join(', '),
      'estimate (95 %)',
      'people',
    ],
    ...groups.map(({ label, people, estimate }) => [label, text(estimate), people ? countText(people) : NONE]),
    ...contrasts.flatMap(({ group, reference, difference, ratio, pValue }) => {
      const rows: [string, string][] = [
        ['difference', text(difference)],
        ['ratio', ratio ? estimateText(ratio, true) : NONE],
        ['p', pValue === null ? NONE : pText(pValue)],
      ];
      if (contrasts.length === 1) return rows;
      return [[`${labelOf(group)} vs ${labelOf(reference)}`], ...rows.map(([name, cell]) => [`  ${name}`, cell])];
    }),
  ];
};

export const winsorisedNotes = ({ winsorised }: Comparison): string[] =>
  winsorised
    ? [`Values below ${decimalText(winsorised.low)} or above ${decimalText(winsorised.high)} count as those limits.`]
    : [];

const columnsOf = (rows: Rows) =>
  rows[0]!.map((_, i) => ({ cells: rows.map((row) => row[i] ?? ''), alignRight: i > 0 }));

/** The lines of the table, without its warnings. A rehearsal has the `exact` result beside it. */
export const cohortText = (result: BaselineTable | Comparison, exact?: BaselineTable | Comparison): string[] => {
  const rowsOf = (one: BaselineTable | Comparison): Rows =>
    one.kind === 'comparison' ? comparisonRows(one) : baselineRows(one, result.kind === 'baseline' ? result : one);
  const rows = rowsOf(result);
  const notes = result.kind === 'comparison' ? winsorisedNotes(result) : [];
  if (!exact) return [...tableLines(columnsOf(rows)), ...notes];
  const exactRows = rowsOf(exact).map((row, i) => row.with(0, i === 0 ? '| without noise' : '|'));
  return [...tableLines([...columnsOf(rows), ...columnsOf(exactRows)]), ...notes];
};
