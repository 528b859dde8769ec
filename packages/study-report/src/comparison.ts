/** The unadjusted comparison of two groups. */
import type { Estimate } from '@scs/client';
import type { Comparison } from '@scs/client/study';
import { EMPTY, inPercent, intervalCell, LIST, MARGIN_NOTE, marginCell, NOISE_AND_SAMPLING, pCell } from './cells.ts';
import { dataOf, longCsv, type Datum } from './csv.ts';
import type { Names } from './names.ts';
import { rowsBesideTruth, type Cell, type Row, type Section } from './section.ts';

const NAMES = {
  risk: { estimate: 'Risk, %', difference: 'Risk difference, percentage points', ratio: 'Risk ratio' },
  rate: { estimate: 'Rate', difference: 'Rate difference', ratio: 'Rate ratio' },
  mean: { estimate: 'Mean', difference: 'Difference of means', ratio: 'Ratio of means' },
};

const comparisonData = ({ outcome: variable, measure, groups, difference, ratio, pValue }: Comparison): Datum[] => [
  ...groups.flatMap(({ value: group, people, events, time, estimate }) =>
    dataOf({ variable, group }, { people, events, time, [measure]: estimate }),
  ),
  ...dataOf({ variable }, { difference, ratio, p: pValue }),
];

const methodOf = ({ measure, outcome, by, time }: Comparison, { quoted }: Names): string => {
  const known = LIST.format([by, outcome, time ?? []].flat().map(quoted));
  return `We compared the ${measure}s of ${quoted(outcome)} by ${quoted(by)} without adjustment, among people with values of ${known}.`;
};

export const comparisonSection = (answer: Comparison, truth: Comparison | undefined, columns: Names): Section => {
  const { labelOf, groupOf } = columns;
  const { measure, unit, by, outcome, time } = answer;
  const names = NAMES[measure];
  const withUnit = (name: string): string => (unit && measure !== 'risk' ? `${name}, ${unit}` : name);
  const cellOf = (figure: Estimate | null): Cell =>
    intervalCell(figure && measure === 'risk' ? inPercent(figure) : figure);
  const counted = (
    [
      ['people', 'People'],
      ['events', 'Events'],
      ['time', 'Time at risk'],
    ] as const
  ).filter(([field]) => answer.groups[0][field] !== undefined);
  const groupRows = ({ groups }: Comparison): Row[] =>
    groups.map((group) => ({
      label: groupOf(by, group.value),
      cells: [...counted.map(([field]) => marginCell(group[field])), cellOf(group.estimate)],
    }));
  const contrastRows = ({ difference, ratio, pValue }: Comparison): Row[] => [
    { label: withUnit(names.difference), cells: [cellOf(difference), pCell(pValue)] },
    { label: names.ratio, cells: [intervalCell(ratio, true), EMPTY] },
  ];
  const contrasts = rowsBesideTruth(contrastRows, answer, truth);
  const [reference, other] = answer.groups;
  const exposure = other.value === 'true' ? labelOf(by) : `${labelOf(by)}: ${other.value} vs ${reference.value}`;
  const exhibit = {
    caption: `${labelOf(outcome)}: unadjusted ${measure}s by group (${labelOf(by)})`,
    headings: ['Group', ...counted.map(([, heading]) => heading), `${withUnit(names.estimate)} (95 % CI)`, 'p'],
    rows: [
      ...rowsBesideTruth(groupRows, answer, truth),
      ...contrasts.map((row) => ({ ...row, cells: [...counted.map(() => EMPTY), ...row.cells] })),
    ],
    notes: [
      'The second group is compared with the first.',
      ...(time === undefined ? [] : [`Time at risk is the sum of “${columns.withUnit(time)}”.`]),
      NOISE_AND_SAMPLING,
      MARGIN_NOTE,
    ],
  };
  return {
    exhibits: [exhibit],
    outcome: labelOf(outcome),
    findings: contrasts.map((row) => ({ ...row, label: `${row.label} (${exposure})` })),
    methods: [methodOf(answer, columns), ...answer.methods],
    csv: longCsv(comparisonData, answer, truth),
  };
};
