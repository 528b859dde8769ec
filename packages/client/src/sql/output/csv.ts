/**
 * An answer as CSV (RFC 4180). Each row also says what is missing and clipped, so that it says
 * so wherever it goes. An empty line separates the statements of a report.
 */
import { isNumberColumn, type ResultColumn, type ResultValue } from '@scs/statistics/answer';
import { withoutFormulas } from '@scs/runtime';
import { boundPhrase } from './bounds.ts';
import type { PrintableAnswer, PrintableTable, PrintableTrial } from './printable-answer.ts';
import { distinctNames, figuresOf, mayBeBiased, plainText, shownRows } from './values.ts';
import { unsuppliedCsv } from '../../result/unsupplied.ts';

/**
 * Quotes a text as needed, and defuses formulas. Texts come from other people, and a spreadsheet
 * runs one that looks like a formula.
 */
export const textField = (text: string): string => {
  const inert = withoutFormulas(text);
  return /[",\r\n]/.test(inert) || inert === '' ? `"${inert.replaceAll('"', '""')}"` : inert;
};

const hasInterval = (column: ResultColumn): boolean => column.noised && isNumberColumn(column);

const fieldsOf = (column: ResultColumn, { text, interval }: ResultValue): string[] => {
  const unit = column.unit === undefined ? [] : [textField(column.unit)];
  if (!hasInterval(column))
    return [text === null ? '' : isNumberColumn(column) ? text : textField(plainText(column, text))];
  if (text === null || !interval) return ['', '', '', ...unit];
  const { value, low, high, decimals } = figuresOf(text, interval);
  return [...[value, low, high].map((number) => (Number.isFinite(number) ? number.toFixed(decimals) : '')), ...unit];
};

const FACTS = ['suppressed', 'cells_suppressed', 'people_scaled_down', 'vaults_answered', 'vaults_total'];
const JOIN_FACTS = ['people_clipped', 'matched_by'];
/** In a top list, this field says whether the row may not belong there. */
const UNCERTAIN = 'row_uncertain';
/** This field names the columns that may be biased in its row, with semicolons between them. */
const NOISE_ONLY = 'noise_only';

/** A trial's fields follow those that every answer has. */
const trialFields = (columns: readonly ResultColumn[], trial: PrintableTrial | undefined) => {
  if (!trial) return { heads: [], of: () => [] };
  const facts = (
    [
      ['truth', 'truth'],
      ['typical_error', 'typicalError'],
      ['coverage', 'coverage'],
    ] as const
  ).slice(0, trial.runs === undefined ? 1 : undefined);
  const noised = [...distinctNames(columns).entries()].filter(([i]) => hasInterval(columns[i]!));
  return {
    heads: [...noised.flatMap(([, name]) => facts.map(([ending]) => textField(`${name}_${ending}`))), 'dummy_data'],
    of: (values: readonly ResultValue[]) => [
      ...noised.flatMap(([i]) => facts.map(([, fact]) => values[i]?.trial?.[fact] ?? '')),
      trial.dummyData,
    ],
  };
};

/**
 * The fields of clipped values, and a repeated trial's widths. They come last, so that the other
 * fields keep their places if a number is clipped.
 */
const lastFields = (columns: readonly ResultColumn[], trial: PrintableTrial | undefined) => {
  const noised = [...distinctNames(columns).entries()].filter(([i]) => hasInterval(columns[i]!));
  const bounded = noised.filter(([i]) => columns[i]!.bounds);
  const repeated = trial?.runs === undefined ? [] : noised;
  return {
    heads: [
      ...bounded.flatMap(([, name]) =>
        ['clipped', 'clipped_low', 'clipped_high', 'bound'].map((ending) => `${name}_${ending}`),
      ),
      ...repeated.map(([, name]) => `${name}_typical_width`),
    ].map(textField),
    of: (values: readonly ResultValue[]) => [
      ...bounded.flatMap(([i]) => [
        ...fieldsOf({ ...columns[i]!, unit: undefined }, values[i]?.clipped ?? { text: null }),
        textField(boundPhrase(columns[i]!)),
      ]),
      ...repeated.map(([i]) => values[i]?.trial?.typicalWidth).map((width) => (Number.isFinite(width) ? width : '')),
    ],
  };
};

const tableCsv = (table: PrintableTable, trial: PrintableTrial | undefined): string => {
  const { columns, rows, suppressed: hidden, scaledDown, clipped, ranking } = table.result;
  const [taskOfFewestVaults] = table.tasks.toSorted((a, b) => a.vaults - b.vaults);
  const heads = distinctNames(columns).flatMap((name, i) =>
    hasInterval(columns[i]!)
      ? [name, `${name}_low`, `${name}_high`, ...(columns[i]!.unit === undefined ? [] : [`${name}_unit`])]
      : [name],
  );
  const facts = [
    hidden.length,
    scaledDown?.value ?? 0,
    taskOfFewestVaults?.vaults,
    taskOfFewestVaults?.coverage?.total ?? taskOfFewestVaults?.vaults,
  ];
  const identifier = taskOfFewestVaults?.join?.identifier;
  const ofJoin = identifier ? [clipped?.value ?? 0, textField(identifier)] : [];
  const biasedIn = (values: readonly ResultValue[]): string => {
    const names = distinctNames(columns).filter((_, i) => mayBeBiased(columns[i]!, values[i]!));
    return names.length > 0 ? textField(names.join(';')) : '';
  };
  const uncertain = ranking?.uncertainRows && new Set(ranking.uncertainRows.map((row) => rows[row]));
  const ofTrial = trialFields(columns, trial);
  const unsupplied = unsuppliedCsv(table.tasks.map(({ coverage }) => coverage));
  const atEnd = lastFields(columns, trial);
  const lines = shownRows(table).map(({ values, suppressed }) =>
    [
      ...values.flatMap((value, i) => fieldsOf(columns[i]!, value)),
      suppressed,
      ...facts,
      ...ofJoin,
      ...(uncertain ? [uncertain.has(values)] : []),
      biasedIn(values),
      ...unsupplied.fields.map(textField),
      ...ofTrial.of(values),
      ...atEnd.of(values),
    ].join(','),
  );
  return [
    [
      ...heads.map(textField),
      ...FACTS,
      ...(identifier ? JOIN_FACTS : []),
      ...(uncertain ? [UNCERTAIN] : []),
      NOISE_ONLY,
      ...unsupplied.heads,
      ...ofTrial.heads,
      ...atEnd.heads,
    ].join(','),
    ...lines,
  ].join('\n');
};

export const answerCsv = ({ files, tables, trial }: PrintableAnswer): string =>
  files?.csv() ?? tables.map((table) => tableCsv(table, trial)).join('\n\n');
