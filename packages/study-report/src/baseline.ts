/**
 * The table of characteristics, by group or by site. In a rehearsal, which runs a study on local
 * files, `truth` is the same table without noise.
 */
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

type VariableOf<Kind> = Extract<BaselineVariable, { kind: Kind }>;

const MAX_DECIMALS = 9;

/**
 * Chooses a row's decimal places, so that its largest number shows three significant digits. A row
 * of means shows four if that number is 100 or more.
 */
const sharedDecimals = (figures: readonly { readonly value: number }[], kind: 'mean' | 'median'): number => {
  const largest = Math.max(0, ...figures.map(({ value }) => Math.abs(value))) || 1;
  const digits = kind === 'mean' && largest >= 100 ? 4 : 3;
  return Math.min(MAX_DECIMALS, Math.max(0, digits - 1 - Math.floor(Math.log10(largest))));
};

/** A variable's own row has one cell for each group. The rows of its details are indented. */
interface Summary {
  readonly cells: readonly Cell[];
  readonly details: readonly Row[];
}

const meanSummary = ({ groups }: VariableOf<'mean'>): Summary => {
  const figures = groups.flatMap((group) => (group ? [group.mean, group.deviation] : []));
  const decimals = sharedDecimals(figures, 'mean');
  const cells = groups.map((group): Cell => {
    if (!group) return TOO_FEW;
    const { mean, deviation } = group;
    const mayBeZero = deviation.low === 0 && deviation.high > 0;
    const spread = mayBeZero
      ? `at most ${numberText(deviation.high, decimals)}`
      : numberText(deviation.value, decimals);
    return { text: `${numberText(mean.value, decimals)} (${spread})`, margin: marginText(mean, decimals) };
  });
  return { cells, details: [] };
};

const medianSummary = ({ name, groups }: VariableOf<'median'>): Summary => {
  const figures = groups.flatMap((group) => (group ? [group.median, group.lowerQuartile, group.upperQuartile] : []));
  const decimals = sharedDecimals(figures, 'median');
  const cells = groups.map((group): Cell => {
    if (!group) return TOO_FEW;
    const quartiles = [group.lowerQuartile, group.upperQuartile].map(({ value }) => numberText(value, decimals));
    return { text: `${numberText(group.median.value, decimals)} (${quartiles.join(' to ')})`, margin: undefined };
  });
  // A median can lie at an end of its bins, where a ± would double the interval.
  const intervalRow = {
    key: `${name} interval`,
    label: '95 % interval of the median',
    isIndented: true,
    cells: groups.map((group) => (group ? { text: endsText(group.median, decimals) } : EMPTY)),
  };
  return { cells, details: [intervalRow] };
};

const sharesSummary = (variable: VariableOf<'shares'>): Summary => {
  const levels = variable.levels.map(({ value, groups }) => ({
    key: `${variable.name} = ${value}`,
    label: value,
    isIndented: true,
    cells: groups.map(shareCell),
  }));
  const isBoolean = levels.length === 1 && levels[0]!.label === 'true';
  if (isBoolean) return { cells: levels[0]!.cells, details: [] };
  return { cells: variable.differences.map(() => EMPTY), details: levels };
};

const summaryOf = (variable: BaselineVariable): Summary => {
  if (variable.kind === 'mean') return meanSummary(variable);
  if (variable.kind === 'median') return medianSummary(variable);
  return sharesSummary(variable);
};

const SUMMARIES = { shares: 'n (%)', median: 'median (IQR)', mean: 'mean (SD)' };

/** `compared` has the indices of the groups that get a column of standardised differences. */
const variableRows = (variable: BaselineVariable, compared: readonly number[], { withUnit }: Names): Row[] => {
  const label = `${withUnit(variable.name, variable.unit)}, ${SUMMARIES[variable.kind]}`;
  const { cells, details } = summaryOf(variable);
  const differences = compared.map((i) => (variable.differences[i] ? marginCell(variable.differences[i], 2) : EMPTY));
  return [{ key: variable.name, label, cells: [...cells, ...differences] }, ...details];
};

const missingRow = ({ name, missing = [] }: BaselineVariable): Row => ({
  key: `${name} IS NULL`,
  label: 'Missing, n (%)',
  isIndented: true,
  cells: missing.map(shareCell),
});

/** STROBE asks for the missing values of each variable, also where they are too few for a row. */
const fewMissingNotes = (variables: readonly BaselineVariable[], { quoted }: Names): string[] => {
  const limits = variables.flatMap(({ name, missing = [], hasMissing }) => {
    const highs = missing.flatMap((one) => one?.people.high ?? []);
    return hasMissing || highs.length === 0 ? [] : `${numberText(Math.ceil(Math.max(...highs)))} for ${quoted(name)}`;
  });
  if (limits.length === 0) return [];
  return [
    `Missing values without a row do not stand out from the noise. In each group, their number is at most about ${LIST.format(limits)}.`,
  ];
};

const tableNotes = (variables: readonly BaselineVariable[], hasTruth: boolean, names: Names): string[] => {
  const notes = [
    '± is the 95 % margin of the noise in the percentage, mean or single number before it. It leaves out sampling error. The CSV file has the intervals of all numbers.',
    "A value's percentage is of the people who have any value.",
    ...fewMissingNotes(variables, names),
  ];
  if (variables.some(({ kind }) => kind === 'median'))
    notes.push(
      `IQR: interquartile range. Medians and quartiles are interpolated within bins${hasTruth ? ', also without noise' : ''}. A median's interval covers the noise and the bins' width, and no sampling error.`,
    );
  if (variables.some(({ kind }) => kind === 'mean')) notes.push('SD: standard deviation.');
  return notes;
};

/** The CSV rows of a variable in the group at index `i`. A suppressed number stays null. */
const variableData = (variable: BaselineVariable, group: string, i: number): Datum[] => {
  const place = { variable: variable.name, group };
  if (variable.kind === 'shares')
    return variable.levels.flatMap(({ value: level, groups }) => {
      const one = groups[i];
      return dataOf({ ...place, level }, { people: one && one.people, share: one && one.share });
    });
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
  const { labelOf, groupOf, quoted } = names;
  const { by, groups, variables } = table;
  const headings = groups.map(({ value, label }) => (by === undefined ? label : groupOf(by, value)));
  const compared = [...groups.keys()].filter((i) => variables.some(({ differences }) => differences[i]));
  const rowsOf = (from: BaselineTable): Row[] => [
    { key: '', label: 'People, n', cells: from.groups.map(({ people }) => marginCell(people)) },
    ...from.variables.flatMap((variable, at) => {
      const missing = variables[at]?.hasMissing ? [missingRow(variable)] : [];
      return [...variableRows(variable, compared, names), ...missing];
    }),
  ];
  const notes = tableNotes(variables, Boolean(truth), names);
  if (compared.length > 0) notes.push('SMD: standardised difference from the first group.');
  const exhibit = {
    caption: by === undefined ? 'Characteristics' : `Characteristics by group (${labelOf(by)})`,
    headings: [
      'Characteristic',
      ...headings,
      ...compared.map((i) => (groups.length > 2 ? `SMD, ${headings[i]}` : 'SMD')),
    ],
    rows: rowsBesideTruth(rowsOf, table, truth),
    notes,
  };
  const methods = [...table.methods];
  if (by !== undefined && by !== 'vault')
    methods.push(`The table by ${quoted(by)} leaves out people without that value.`);
  return { exhibits: [exhibit], methods, csv: longCsv(baselineData, table, truth) };
};
