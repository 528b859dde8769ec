/**
 * Writes an answer as CSV (RFC 4180). Each row repeats what is missing and clipped, so that a
 * copied row keeps its caveats. An empty line separates the statements of a report.
 */
import { isNumberColumn, type ResultColumn, type ResultValue } from '@scs/statistics/answer';
import { withoutFormulas } from '@scs/runtime';
import { boundPhrase } from './bounds.ts';
import type { PrintableAnswer, PrintableTable, PrintableTrial } from './printable-answer.ts';
import {
  distinctNames,
  figuresOf,
  isFaintRow,
  isMarked,
  mayBeBiased,
  plainText,
  shownRows,
  type ShownRow,
} from './values.ts';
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

type Field = string | number | boolean | undefined;

/** Adjacent columns of the file: their headings, not yet quoted, and their fields in a row. */
interface Section {
  readonly heads: readonly string[];
  readonly fieldsOf: (row: ShownRow) => readonly Field[];
}

/** A column of the result, with its place and its name from `distinctNames`. */
interface NamedColumn extends ResultColumn {
  readonly index: number;
  readonly hidesNoise: boolean;
}

const single = (head: string, fieldOf: (row: ShownRow) => Field): Section => ({
  heads: [head],
  fieldsOf: (row) => [fieldOf(row)],
});

const constant = (head: string, field: Field): Section => single(head, () => field);

/** A noised number and the two ends of its interval. An open end is empty. */
const withInterval = (
  name: string,
  hidesNoise: boolean,
  valueOf: (row: ShownRow) => ResultValue | undefined,
): Section => ({
  heads: [name, `${name}_low`, `${name}_high`],
  fieldsOf: (row) => {
    const noised = valueOf(row);
    if (!noised?.interval || noised.text === null) return ['', '', ''];
    const { value, low, high, decimals } = figuresOf(noised.text, noised.interval);
    const shown = hidesNoise && isMarked(noised) ? NaN : value;
    return [shown, low, high].map((number) => (Number.isFinite(number) ? number.toFixed(decimals) : ''));
  },
});

const plainField = (column: ResultColumn, { text }: ResultValue): string => {
  if (text === null) return '';
  return isNumberColumn(column) ? text : textField(plainText(column, text));
};

const valueSections = (column: NamedColumn): Section[] => {
  const { name, index, unit, hidesNoise } = column;
  if (!hasInterval(column)) return [single(name, ({ values }) => plainField(column, values[index]!))];
  const number = withInterval(name, hidesNoise, ({ values }) => values[index]);
  return unit === undefined ? [number] : [number, constant(`${name}_unit`, textField(unit))];
};

/** Says what is suppressed or clipped, and how many Vaults answered. */
const factSections = ({ result, tasks }: PrintableTable): Section[] => {
  const [taskOfFewestVaults] = tasks.toSorted((a, b) => a.vaults - b.vaults);
  const sections = [
    single('suppressed', (row) => row.suppressed),
    constant('cells_suppressed', result.suppressed.length),
    constant('people_scaled_down', result.scaledDown?.value ?? 0),
    constant('vaults_answered', taskOfFewestVaults?.vaults),
    constant('vaults_total', taskOfFewestVaults?.coverage?.total ?? taskOfFewestVaults?.vaults),
  ];
  const identifier = taskOfFewestVaults?.join?.identifier;
  if (identifier)
    sections.push(
      constant('people_clipped', result.clipped?.value ?? 0),
      constant('matched_by', textField(identifier)),
    );
  return sections;
};

/** Says whether the row may not belong in a top list, or may not pass a filter. */
const uncertaintySections = ({ result: { ranking, rows } }: PrintableTable): Section[] => {
  if (!ranking?.uncertainRows) return [];
  const uncertain = new Set(ranking.uncertainRows.map((row) => rows[row]));
  return [single('row_uncertain', ({ values }) => uncertain.has(values))];
};

/** Names the columns that may be biased in a row, with semicolons between them. */
const biasSection = (columns: readonly NamedColumn[]): Section =>
  single('noise_only', ({ values }) => {
    const names = columns.filter((column) => mayBeBiased(column, values[column.index]!)).map(({ name }) => name);
    return names.length > 0 ? textField(names.join(';')) : '';
  });

const unsuppliedSection = ({ tasks }: PrintableTable): Section => {
  const { heads, fields } = unsuppliedCsv(tasks.map(({ coverage }) => coverage));
  return { heads, fieldsOf: () => fields.map(textField) };
};

const trialSections = ({ name, index }: NamedColumn, { runs }: PrintableTrial): Section[] => {
  const truth = single(`${name}_truth`, ({ values }) => values[index]?.trial?.truth ?? '');
  if (runs === undefined) return [truth];
  return [
    truth,
    single(`${name}_typical_error`, ({ values }) => values[index]?.trial?.typicalError ?? ''),
    single(`${name}_coverage`, ({ values }) => values[index]?.trial?.coverage ?? ''),
  ];
};

const clippedSections = (column: NamedColumn): Section[] => [
  withInterval(`${column.name}_clipped`, column.hidesNoise, ({ values }) => values[column.index]?.clipped),
  constant(`${column.name}_bound`, textField(boundPhrase(column))),
];

const typicalWidthSection = ({ name, index }: NamedColumn): Section =>
  single(`${name}_typical_width`, ({ values }) => {
    const width = values[index]?.trial?.typicalWidth;
    return Number.isFinite(width) ? width : '';
  });

/** A script that reads fields by name must still find the user's own column named faint. */
const faintSection = (names: readonly string[], head = 'faint'): Section =>
  names.includes(head) ? faintSection(names, `${head}_`) : single(head, ({ values }) => isFaintRow(values));

type CsvStyle = Pick<PrintableAnswer, 'trial' | 'hidesNoise'>;

const sectionsOf = (table: PrintableTable, { trial, hidesNoise = false }: CsvStyle): Section[] => {
  const names = distinctNames(table.result.columns);
  const columns = table.result.columns.map((column, index) => ({ ...column, name: names[index]!, index, hidesNoise }));
  const noised = columns.filter(hasInterval);
  const isFiltered = table.result.ranking?.missedByFilter !== undefined;
  const sections = [
    ...columns.flatMap(valueSections),
    ...factSections(table),
    ...(isFiltered ? [] : uncertaintySections(table)),
    biasSection(columns),
    unsuppliedSection(table),
  ];
  // A trial's fields follow those that every answer has.
  if (trial)
    sections.push(...noised.flatMap((column) => trialSections(column, trial)), constant('dummy_data', trial.dummyData));
  // These come last, so that the other fields keep their places if a number is clipped.
  sections.push(...noised.filter(({ bounds }) => bounds).flatMap(clippedSections));
  if (trial?.runs !== undefined) sections.push(...noised.map(typicalWidthSection));
  if (isFiltered) sections.push(...uncertaintySections(table));
  if (table.result.rows.some(isFaintRow)) sections.push(faintSection(names));
  return sections;
};

export const tableCsv = (table: PrintableTable, style: CsvStyle, rows = shownRows(table)): string => {
  const sections = sectionsOf(table, style);
  const header = sections.flatMap(({ heads }) => heads.map(textField)).join(',');
  const lines = rows.map((row) => sections.flatMap(({ fieldsOf }) => fieldsOf(row)).join(','));
  return [header, ...lines].join('\n');
};

export const csvTables = (answer: PrintableAnswer): string[] =>
  answer.files ? [answer.files.csv(answer.hidesNoise)] : answer.tables.map((table) => tableCsv(table, answer));

export const answerCsv = (answer: PrintableAnswer): string => csvTables(answer).join('\n\n');
