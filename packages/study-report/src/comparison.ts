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
import { rowsBesideTruth, type Findings, type Row, type Section, type Table } from './section.ts';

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
  const columns = time === undefined ? [by, outcome] : [by, outcome, time];
  const known = LIST.format(columns.map(quoted));
  return `We compared the ${measure}s of ${quoted(outcome)} by ${quoted(by)} without adjustment, among people with values of ${known}.`;
};

type MaybeEstimate = Estimate | null | undefined;

/** Risks are shown in percent, and rates and means as they are. */
const asShown = (estimate: MaybeEstimate, measure: Comparison['measure']): MaybeEstimate =>
  estimate && measure === 'risk' ? inPercent(estimate) : estimate;

const SUBJECTS = { risk: 'The share with', rate: 'The rate of', mean: 'The mean of' };

const findingsOf = (
  answer: Comparison,
  truth: Comparison | undefined,
  { quoted, groupOf, versus }: Names,
): Findings => {
  const { measure, by, outcome, unit, groups, contrasts } = answer;
  const isRisk = measure === 'risk';
  const suffix = isRisk ? '\u00A0%' : '';
  const levelOf = (value: string): string => {
    const estimate = asShown(groups.find((group) => group.value === value)?.estimate, measure);
    return estimate ? withMinus(estimateTexts(estimate).value) + suffix : '';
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
      estimate: asShown(difference, measure),
      truth: asShown(truth?.contrasts[i]?.difference, measure),
    })),
    notes: winsorisedNotes(answer),
  };
};

interface CountColumn {
  readonly field: 'people' | 'events' | 'time';
  readonly heading: string;
}

const COUNT_COLUMNS: readonly CountColumn[] = [
  { field: 'people', heading: 'People' },
  { field: 'events', heading: 'Events' },
  { field: 'time', heading: 'Time at risk' },
];

/** The answer decides the table's form, which the rows without noise take too. */
interface Layout extends Pick<Comparison, 'measure' | 'unit'> {
  readonly countColumns: readonly CountColumn[];
  readonly groupName: (value: string) => string;
}

const nameWithUnit = (figure: 'estimate' | 'difference', { measure, unit }: Layout): string => {
  const name = NAMES[measure][figure];
  return unit && measure !== 'risk' ? `${name}, ${unit}` : name;
};

const groupRows = ({ groups }: Comparison, { measure, countColumns, groupName }: Layout): Row[] =>
  groups.map((group) => {
    const counts = countColumns.map(({ field }) => marginCell(group[field]));
    return { label: groupName(group.value), cells: [...counts, intervalCell(asShown(group.estimate, measure))] };
  });

const leftOutRows = ({ leftOut }: Comparison): Row[] =>
  leftOut ? [{ label: 'Left out for a missing value', cells: [marginCell(leftOut)] }] : [];

/** Each contrast has two rows. Several contrasts are indented, each under its own heading. */
const contrastRows = ({ contrasts }: Comparison, layout: Layout): Row[] => {
  const { measure, countColumns, groupName } = layout;
  const blanks = countColumns.map(() => EMPTY);
  return contrasts.flatMap(({ group, reference, difference, ratio, pValue }, i): Row[] => {
    const rows = [
      {
        key: `difference ${i}`,
        label: nameWithUnit('difference', layout),
        cells: [...blanks, intervalCell(asShown(difference, measure)), pCell(pValue)],
      },
      { key: `ratio ${i}`, label: NAMES[measure].ratio, cells: [...blanks, intervalCell(ratio, true), EMPTY] },
    ];
    if (contrasts.length === 1) return rows;
    const heading = { label: `${groupName(group)} vs ${groupName(reference)}`, cells: [] };
    return [heading, ...rows.map((row) => ({ ...row, isIndented: true }))];
  });
};

const tableNotes = (answer: Comparison, { withUnit }: Names): string[] => {
  const notes: string[] = [];
  if (answer.groups.length === 2) notes.push('The second group is compared with the first.');
  if (answer.leftOut === null) notes.push('People with a missing value, if any, were too few to count.');
  notes.push(...winsorisedNotes(answer));
  if (answer.time !== undefined) notes.push(`Time at risk is the sum of “${withUnit(answer.time)}”.`);
  return [...notes, NOISE_AND_SAMPLING, MARGIN_NOTE];
};

const comparisonTable = (answer: Comparison, truth: Comparison | undefined, names: Names): Table => {
  const { labelOf, groupOf } = names;
  const { measure, unit, by, outcome } = answer;
  const countColumns = COUNT_COLUMNS.filter(({ field }) => answer.groups[0]![field] !== undefined);
  const layout: Layout = { measure, unit, countColumns, groupName: (value) => groupOf(by, value) };
  return {
    caption: `${labelOf(outcome)}: unadjusted ${measure}s by group (${labelOf(by)})`,
    headings: [
      'Group',
      ...countColumns.map(({ heading }) => heading),
      `${nameWithUnit('estimate', layout)} (95 % CI)`,
      'p',
    ],
    rows: [
      ...rowsBesideTruth((from: Comparison) => groupRows(from, layout), answer, truth),
      ...rowsBesideTruth(leftOutRows, answer, truth),
      ...rowsBesideTruth((from: Comparison) => contrastRows(from, layout), answer, truth),
    ],
    notes: tableNotes(answer, names),
  };
};

export const comparisonSection = (answer: Comparison, truth: Comparison | undefined, names: Names): Section => ({
  exhibits: [comparisonTable(answer, truth, names)],
  findings: findingsOf(answer, truth, names),
  methods: [methodOf(answer, names), ...answer.methods],
  csv: longCsv(comparisonData, answer, truth),
});
