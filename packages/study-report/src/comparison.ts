/** The unadjusted comparison of groups. */
import type { Estimate } from '@scs/client';
import { estimateTexts } from '@scs/client/fit';
import { winsorisedNotes, type Comparison } from '@scs/client/study';
import {
  EMPTY,
  inPercent,
  intervalCell,
  LIST,
  MARGIN_NOTE,
  marginCell,
  NOISE_AND_SAMPLING,
  pCell,
  withMinus,
} from './cells.ts';
import { dataOf, longCsv, type Datum } from './csv.ts';
import type { Names } from './names.ts';
import { rowsBesideTruth, type Cell, type Findings, type Row, type Section } from './section.ts';

const NAMES = {
  risk: { estimate: 'Risk, %', difference: 'Risk difference, percentage points', ratio: 'Risk ratio' },
  rate: { estimate: 'Rate', difference: 'Rate difference', ratio: 'Rate ratio' },
  mean: { estimate: 'Mean', difference: 'Difference of means', ratio: 'Ratio of means' },
};

const comparisonData = ({ outcome: variable, measure, groups, contrasts, leftOut }: Comparison): Datum[] => [
  ...groups.flatMap(({ value: group, people, events, time, estimate }) =>
    dataOf({ variable, group }, { people, events, time, [measure]: estimate }),
  ),
  // Among several contrasts, `level` names the group that is compared with.
  ...contrasts.flatMap(({ group, reference, difference, ratio, pValue }) =>
    dataOf({ variable, ...(contrasts.length > 1 && { group, level: reference }) }, { difference, ratio, p: pValue }),
  ),
  ...dataOf({ variable }, { incomplete: leftOut }),
];

const methodOf = ({ measure, outcome, by, time }: Comparison, { quoted }: Names): string => {
  const known = LIST.format([by, outcome, time ?? []].flat().map(quoted));
  return `We compared the ${measure}s of ${quoted(outcome)} by ${quoted(by)} without adjustment, among people with values of ${known}.`;
};

const SUBJECTS = { risk: 'The share with', rate: 'The rate of', mean: 'The mean of' };

const findingsOf = (
  answer: Comparison,
  truth: Comparison | undefined,
  { quoted, groupOf, versus }: Names,
): Findings => {
  const { measure, by, outcome, unit, groups, contrasts } = answer;
  const isRisk = measure === 'risk';
  const scaled = (estimate: Estimate | null | undefined) => (estimate && isRisk ? inPercent(estimate) : estimate);
  const levelOf = (value: string): string => {
    const estimate = scaled(groups.find((group) => group.value === value)?.estimate);
    return estimate ? `${withMinus(estimateTexts(estimate).value)}${isRisk ? '\u00A0%' : ''}` : '';
  };
  return {
    subject: `${SUBJECTS[measure]} ${quoted(outcome)}`,
    measure: 'difference',
    unit: isRisk ? 'percentage points' : unit,
    isRatio: false,
    items: contrasts.map(({ group, reference, difference }, i) => ({
      label: `${groupOf(by, group)} vs ${groupOf(by, reference)}`,
      where: versus(by, group, reference),
      levels: `${levelOf(group)} against ${levelOf(reference)}`,
      estimate: scaled(difference),
      truth: scaled(truth?.contrasts[i]?.difference),
    })),
    notes: winsorisedNotes(answer),
  };
};

export const comparisonSection = (answer: Comparison, truth: Comparison | undefined, names: Names): Section => {
  const { labelOf, groupOf } = names;
  const { measure, unit, by, outcome, time } = answer;
  const measureNames = NAMES[measure];
  const withUnit = (name: string): string => (unit && measure !== 'risk' ? `${name}, ${unit}` : name);
  const cellOf = (figure: Estimate | null): Cell =>
    intervalCell(figure && measure === 'risk' ? inPercent(figure) : figure);
  const countColumns = (
    [
      ['people', 'People'],
      ['events', 'Events'],
      ['time', 'Time at risk'],
    ] as const
  ).filter(([field]) => answer.groups[0]![field] !== undefined);
  const groupRows = ({ groups }: Comparison): Row[] =>
    groups.map((group) => ({
      label: groupOf(by, group.value),
      cells: [...countColumns.map(([field]) => marginCell(group[field])), cellOf(group.estimate)],
    }));
  const blanks = countColumns.map(() => EMPTY);
  const contrastRows = ({ contrasts }: Comparison): Row[] =>
    contrasts.flatMap(({ group, reference, difference, ratio, pValue }, i): Row[] => {
      const rows = [
        {
          key: `difference ${i}`,
          label: withUnit(measureNames.difference),
          cells: [...blanks, cellOf(difference), pCell(pValue)],
        },
        { key: `ratio ${i}`, label: measureNames.ratio, cells: [...blanks, intervalCell(ratio, true), EMPTY] },
      ];
      if (contrasts.length === 1) return rows;
      const heading = { label: `${groupOf(by, group)} vs ${groupOf(by, reference)}`, cells: [] };
      return [heading, ...rows.map((row) => ({ ...row, isIndented: true }))];
    });
  const leftOutRows = ({ leftOut }: Comparison): Row[] =>
    leftOut ? [{ label: 'Left out for a missing value', cells: [marginCell(leftOut)] }] : [];
  const exhibit = {
    caption: `${labelOf(outcome)}: unadjusted ${measure}s by group (${labelOf(by)})`,
    headings: [
      'Group',
      ...countColumns.map(([, heading]) => heading),
      `${withUnit(measureNames.estimate)} (95 % CI)`,
      'p',
    ],
    rows: [
      ...rowsBesideTruth(groupRows, answer, truth),
      ...rowsBesideTruth(leftOutRows, answer, truth),
      ...rowsBesideTruth(contrastRows, answer, truth),
    ],
    notes: [
      ...(answer.groups.length === 2 ? ['The second group is compared with the first.'] : []),
      ...(answer.leftOut === null ? ['People with a missing value, if any, were too few to count.'] : []),
      ...winsorisedNotes(answer),
      ...(time === undefined ? [] : [`Time at risk is the sum of “${names.withUnit(time)}”.`]),
      NOISE_AND_SAMPLING,
      MARGIN_NOTE,
    ],
  };
  return {
    exhibits: [exhibit],
    findings: findingsOf(answer, truth, names),
    methods: [methodOf(answer, names), ...answer.methods],
    csv: longCsv(comparisonData, answer, truth),
  };
};
