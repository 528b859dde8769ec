/** The table of characteristics, by group or by site. */
import type { BaselineTable, BaselineVariable, Proportion } from '@scs/client/study';
import { EMPTY, endsText, inPercent, LIST, marginCell, marginText, numberText, TOO_FEW } from './cells.ts';
import { dataOf, longCsv, type Datum } from './csv.ts';
import type { Names } from './names.ts';
import { rowsBesideTruth, type Cell, type Row, type Section } from './section.ts';

const shareCell = (proportion: Proportion | null): Cell => {
  if (!proportion) return TOO_FEW;
  const percent = inPercent(proportion.share);
  const text = `${numberText(proportion.people.value)} (${numberText(percent.value, 1)})`;
  return { text, margin: marginText(percent, 1) };
};

/**
 * Writes each group's "mean (SD)" or "median (IQR)", and the centre's interval. The largest number
 * gets three digits, or four among means from 100. All share its decimals.
 */
const centreCells = (
  variable: Exclude<BaselineVariable, { kind: 'shares' }>,
): Record<'centre' | 'interval', Cell>[] => {
  const groups =
    variable.kind === 'mean'
      ? variable.groups.map((one) => one && { centre: one.mean, spread: [one.deviation] })
      : variable.groups.map((one) => one && { centre: one.median, spread: [one.lowerQuartile, one.upperQuartile] });
  const sizes = groups.flatMap((one) => (one ? [one.centre, ...one.spread] : [])).map(({ value }) => Math.abs(value));
  const largest = Math.max(0, ...sizes) || 1;
  const digits = variable.kind === 'mean' && largest >= 100 ? 4 : 3;
  const decimals = Math.min(9, Math.max(0, digits - 1 - Math.floor(Math.log10(largest))));
  return groups.map((one) => {
    if (!one) return { centre: TOO_FEW, interval: EMPTY };
    const [first] = one.spread;
    const hidesDeviation = variable.kind === 'mean' && first!.low === 0 && first!.high > 0;
    const spread = hidesDeviation
      ? `at most ${numberText(first!.high, decimals)}`
      : one.spread.map(({ value }) => numberText(value, decimals)).join(' to ');
    const margin = variable.kind === 'mean' ? marginText(one.centre, decimals) : undefined;
    return {
      centre: { text: `${numberText(one.centre.value, decimals)} (${spread})`, margin },
      interval: { text: endsText(one.centre, decimals) },
    };
  });
};

const SUMMARIES = { shares: 'n (%)', median: 'median (IQR)', mean: 'mean (SD)' };

const variableRows = (variable: BaselineVariable, name: string, differences: readonly Cell[]): Row[] => {
  const label = `${name}, ${SUMMARIES[variable.kind]}`;
  const headRow = (cells: readonly Cell[]): Row => ({ key: variable.name, label, cells: [...cells, ...differences] });
  if (variable.kind !== 'shares') {
    const groups = centreCells(variable);
    const centres = headRow(groups.map(({ centre }) => centre));
    if (variable.kind === 'mean') return [centres];
    // A median can lie at an end of its bins, where a ± would double the interval.
    const cells = groups.map(({ interval }) => interval);
    return [
      centres,
      { key: `${variable.name} interval`, label: '95 % interval of the median', isIndented: true, cells },
    ];
  }
  const levels = variable.levels.map(({ value, groups }) => ({
    key: `${variable.name} = ${value}`,
    label: value,
    isIndented: true,
    cells: groups.map(shareCell),
  }));
  const isBoolean = levels.length === 1 && levels[0]!.label === 'true';
  return isBoolean ? [headRow(levels[0]!.cells)] : [headRow(variable.differences.map(() => EMPTY)), ...levels];
};

const missingRow = ({ name, missing = [] }: BaselineVariable): Row => ({
  key: `${name} IS NULL`,
  label: 'Missing, n (%)',
  isIndented: true,
  cells: missing.map(shareCell),
});

/** STROBE asks for the missing values of each variable, also where they are too few for a row. */
const fewMissingNote = (variables: readonly BaselineVariable[], { quoted }: Names): string | false => {
  const limits = variables.flatMap(({ name, missing = [], hasMissing }) => {
    const highs = missing.flatMap((one) => one?.people.high ?? []);
    return hasMissing || highs.length === 0 ? [] : `${numberText(Math.ceil(Math.max(...highs)))} for ${quoted(name)}`;
  });
  return (
    limits.length > 0 &&
    `Missing values without a row do not stand out from the noise. In each group, their number is at most about ${LIST.format(limits)}.`
  );
};

const variableData = (variable: BaselineVariable, group: string, i: number): Datum[] => {
  const place = { variable: variable.name, group };
  if (variable.kind === 'shares')
    return variable.levels.flatMap(({ value: level, groups: { [i]: one } }) =>
      dataOf({ ...place, level }, { people: one && one.people, share: one && one.share }),
    );
  if (variable.kind === 'mean') return dataOf(place, variable.groups[i] ?? { mean: null });
  const one = variable.groups[i];
  return dataOf(place, {
    median: one && one.median,
    lower_quartile: one?.lowerQuartile,
    upper_quartile: one?.upperQuartile,
  });
};

const baselineData = ({ groups, variables }: BaselineTable): Datum[] =>
  groups.flatMap(({ value: group, people }, i) => [
    ...dataOf({ group }, { people }),
    ...variables.flatMap((variable) => {
      const missing = variable.missing?.[i];
      const others = {
        missing: missing && missing.people,
        missing_share: missing && missing.share,
        standardised_difference: variable.differences[i] ?? undefined,
      };
      return [...variableData(variable, group, i), ...dataOf({ variable: variable.name, group }, others)];
    }),
  ]);

export const baselineSection = (table: BaselineTable, truth: BaselineTable | undefined, names: Names): Section => {
  const { labelOf, groupOf, withUnit, quoted } = names;
  const { by, groups, variables } = table;
  const headings = groups.map(({ value, label }) => (by === undefined ? label : groupOf(by, value)));
  const compared = [...groups.keys()].filter((i) => variables.some(({ differences }) => differences[i]));
  const rowsOf = (from: BaselineTable): Row[] => [
    { key: '', label: 'People, n', cells: from.groups.map(({ people }) => marginCell(people)) },
    ...from.variables.flatMap((variable, at) => {
      const differences = compared.map((i) =>
        variable.differences[i] ? marginCell(variable.differences[i], 2) : EMPTY,
      );
      const missing = variables[at]?.hasMissing ? [missingRow(variable)] : [];
      return [...variableRows(variable, withUnit(variable.name, variable.unit), differences), ...missing];
    }),
  ];
  const notes = [
    '± is the 95 % margin of the noise in the percentage, mean or single number before it. It leaves out sampling error. The CSV file has the intervals of all numbers.',
    "A value's percentage is of the people who have any value.",
    fewMissingNote(variables, names),
    variables.some(({ kind }) => kind === 'median') &&
      `IQR: interquartile range. Medians and quartiles are interpolated within bins${truth ? ', also without noise' : ''}. A median's interval covers the noise and the bins' width, and no sampling error.`,
    variables.some(({ kind }) => kind === 'mean') && 'SD: standard deviation.',
    compared.length > 0 && 'SMD: standardised difference from the first group.',
  ];
  const exhibit = {
    caption: by === undefined ? 'Characteristics' : `Characteristics by group (${labelOf(by)})`,
    headings: [
      'Characteristic',
      ...headings,
      ...compared.map((i) => (groups.length > 2 ? `SMD, ${headings[i]}` : 'SMD')),
    ],
    rows: rowsBesideTruth(rowsOf, table, truth),
    notes: notes.filter((note) => note !== false),
  };
  const methods = [...table.methods];
  if (by !== undefined && by !== 'vault')
    methods.push(`The table by ${quoted(by)} leaves out people without that value.`);
  return { exhibits: [exhibit], methods, csv: longCsv(baselineData, table, truth) };
};
