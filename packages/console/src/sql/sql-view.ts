/** Presents tables, quotes of SQL, and answers to the page. */
import { lineageOf, type Catalogue } from '@scs/protocol/catalogue';
import { budgetName } from '@scs/protocol/governance';
import { noteOf, textsOf, type Note } from '@scs/protocol/core';
import { ScsError } from '@scs/client/core';
import {
  boundLines,
  briefNotesOf,
  briefText,
  CLIPPED_COLUMN,
  clippingIn,
  generalNotes,
  granularityText,
  JOIN_QUESTIONS,
  JOIN_STARTERS,
  joinStarter,
  KEY_USE,
  liftText,
  messageIn,
  needsEarlierTasks,
  percentOfEpoch,
  showsClipped,
  withLeadingClipped,
  sqlTypeOf,
  tableCsv,
  taskNotes,
  textsIn,
  typeName,
  type PrintableAnswer,
  type PrintableTable,
  type Quote,
  type ReportQuote,
  type ShownTable,
  type Tool,
} from '@scs/client/sql';
import type { AnswerTable, AnswerView, ColumnView, JoinStarterView, SqlEstimate, TableView, Unit } from '../api-sql.ts';
import { lossView, priceText } from '../cost-view.ts';
import { answerRowsOf, listedRows } from './answer-rows.ts';

const CURRENCIES = [
  ['$', /\b(dollars?|USD)\b/i],
  ['€', /\b(euros?|EUR)\b/i],
] as const;
const isCents = (unit = ''): boolean => /\bcents$/i.test(unit);
const signsIn = (text: string): string[] => CURRENCIES.flatMap(([sign, words]) => (words.test(text) ? [sign] : []));

export type UnitReader = (unit: string | undefined) => Unit;
/**
 * Returns a function that finds the currency of a unit that ends in "cents". A unit such as "EUR
 * cents" names it. For plain "cents", the descriptions of the tables' money columns must name
 * exactly one currency. An unknown currency is the empty string.
 */
export const unitsIn = (catalogue: Catalogue, ...domains: readonly string[]): UnitReader => {
  const lineage = domains.flatMap((domain) => lineageOf(catalogue, domain));
  const amounts = catalogue.queryAttributes.filter((one) => lineage.includes(one.domain) && isCents(one.unit));
  const described = signsIn(amounts.map(({ description }) => description).join(' '));
  return (unit) => {
    if (!isCents(unit)) return { unit };
    const signs = unit === 'cents' ? described : signsIn(unit ?? '');
    return { unit, currency: signs.length === 1 ? signs[0] : '' };
  };
};

const columnView = (column: ShownTable['table']['columns'][number], quoted: (name: string) => string): ColumnView => {
  const { name, unit, values, range, groupable, attribute } = column;
  const description = `${attribute.state === 'deprecated' ? 'Deprecated. ' : ''}${attribute.description}`;
  const granularity = range ? `${range.low} to ${range.high}` : granularityText(column);
  return { name, sqlName: quoted(name), type: sqlTypeOf(column), unit, values, groupable, description, granularity };
};

const SUBJECT = { name: 'subject', sqlName: 'subject', type: 'key', description: 'The person or household.' };
export const tableView = ({ table, vaults, rules }: ShownTable, quoted: (name: string) => string): TableView => ({
  name: table.name,
  sqlName: quoted(table.name),
  description: table.description,
  columns: [
    ...(table.withoutPeople ? [] : [{ ...SUBJECT, groupable: false, granularity: '' }]),
    ...(table.identifiers ?? []).map(({ name, description }) => ({
      name,
      sqlName: quoted(name),
      type: 'identifier',
      description,
      groupable: false,
      granularity: KEY_USE,
    })),
    ...table.columns.map((column) => columnView(column, quoted)),
  ],
  vaults: vaults?.map(({ vault, period }) => ({ vault, period })),
  rules,
});

/** Returns example statements for the usual joins, except those that these tables don't allow. */
export const joinStarterViews = (
  catalogue: Catalogue,
  tables: readonly ShownTable[],
  quoted: (name: string) => string,
): JoinStarterView[] =>
  JOIN_STARTERS.flatMap((kind) => {
    try {
      return [{ kind, asks: JOIN_QUESTIONS[kind], sql: joinStarter(kind, catalogue, tables, { quoted }) }];
    } catch (error) {
      if (error instanceof ScsError) return [];
      throw error;
    }
  });

export const warningTexts = (warnings: readonly Note[]): string[] =>
  warnings.map((note) => briefText(note, { tool: 'console' }));

type CostView = Omit<SqlEstimate, 'findsBounds' | 'statements'>;
export const costView = ({ quoteContext, cost, obstacle, isStored }: Quote): CostView => ({
  price: priceText(cost.price),
  stored: isStored,
  quorum: quoteContext.quorum,
  budget: {
    of: budgetName(quoteContext.policy),
    takes: percentOfEpoch(cost.rho, quoteContext),
    left: percentOfEpoch(quoteContext.leftRho, quoteContext),
  },
  privacyLoss: lossView(cost.privacyLoss, Math.max(1, quoteContext.vaults.length)),
  suppressedBelow: quoteContext.setting.threshold,
  obstacle: obstacle && { code: obstacle.code, message: messageIn('console', obstacle.wording) },
});

export const estimateView = (quote: ReportQuote, catalogue: Catalogue): SqlEstimate => {
  const { preparation, forecasts } = quote;
  const { tables } = preparation.report;
  const unitOf = unitsIn(catalogue, ...tables.map(({ name }) => name));
  return {
    ...costView(quote),
    findsBounds: needsEarlierTasks(preparation),
    statements: forecasts.map(({ statement, cells, columns, warnings, lifts }, i) => ({
      title: statement.title,
      cells,
      lifts: lifts?.map((lift) => liftText(lift, quote.quoteContext, 'console')),
      warnings: warningTexts(i === 0 ? [...generalNotes(quote), ...warnings] : warnings),
      errors: columns.flatMap(({ name, isSum, sums }) =>
        sums.map(({ label, unit, halfWidth, timesBound, percent }) => ({
          column: name,
          from: isSum ? undefined : label,
          halfWidth,
          timesBound,
          percent,
          ...unitOf(unit),
        })),
      ),
    })),
  };
};

/** The page always shows the `brief` notes and those on `clipping`, and shows `all` on request. */
export const notesView = (
  brief: readonly Note[],
  clipping: readonly string[],
  all: readonly Note[],
): Pick<AnswerTable, 'notes' | 'criticalNotes' | 'allNotes'> => {
  const criticalNotes = brief.flatMap(({ severity }, i) => (severity === 'critical' ? [i] : []));
  return {
    notes: [...textsOf(brief), ...clipping],
    allNotes: textsIn('console', all),
    ...(criticalNotes.length > 0 && { criticalNotes }),
  };
};

/**
 * Splits the notes on an answer's Tasks into `costs`, which the page folds away, and `origin`,
 * which stays visible. A reader must always see that an answer is old or provisional.
 */
export const originOf = (answer: PrintableAnswer, now: Date): Pick<AnswerView, 'origin' | 'provisional' | 'costs'> => {
  const notes = taskNotes(answer, now, 'console');
  const costs = textsOf(notes.filter(({ code }) => code === 'task-cost'));
  const [oldest] = answer.tasks.flatMap((task) => (task.stored ? task.createdAt.toISOString() : [])).toSorted();
  const stored = oldest ? [`This uses a stored result of ${oldest.slice(0, 16).replace('T', ' ')} UTC.`] : [];
  const provisional = notes.find(({ code }) => code === 'provisional-result');
  const lasting = notes.filter((note) => note.code !== 'task-cost' && note !== provisional);
  return { origin: [...stored, ...textsOf(lasting)], provisional: provisional?.text, costs };
};

/**
 * Adds a column "x clipped" for each column x whose intervals are far wider than when clipped. A
 * clipped value counts each person only up to the contribution bound.
 */
const withClippedColumns = (result: PrintableTable['result']): PrintableTable['result'] => {
  const { columns, rows } = result;
  const wideIndexes = [...columns.keys()].filter((i) => showsClipped(result, i));
  const clippedColumns = wideIndexes.map((i) => ({ ...columns[i]!, name: `${columns[i]!.name} clipped` }));
  return {
    ...result,
    columns: [...columns, ...clippedColumns],
    rows: rows.map((row) => [...row, ...wideIndexes.map((i) => row[i]!.clipped ?? { text: null })]),
  };
};

const noIntervalNotes = ({ columns }: PrintableTable['result']): Note[] => {
  const withoutInterval = columns.filter((column) => column.noised && typeName(column) !== 'number');
  const names = withoutInterval.map(({ name }) => name).join(', ');
  if (!names) return [];
  return [noteOf('no-interval', `These columns follow from noised numbers and have no interval: ${names}.`)];
};

const answerTableView = (
  answer: PrintableAnswer,
  table: PrintableTable,
  unitOf: UnitReader,
  tool: Tool,
): AnswerTable => {
  const led = withLeadingClipped(table.result);
  const result = withClippedColumns(led);
  const intervalNotes = noIntervalNotes(result);
  const boundNotes = boundLines(table.result).map((text) => noteOf('stated-bounds', text));
  const hasClippedColumns = result.columns.length > led.columns.length;
  const clippedNotes = hasClippedColumns ? [noteOf('stated-bounds', CLIPPED_COLUMN)] : [];
  const briefNotes = [...intervalNotes, ...briefNotesOf(table, tool), ...clippedNotes];
  const allNotes = [...intervalNotes, ...table.notes, ...boundNotes, ...clippedNotes];
  return {
    title: table.title,
    sql: table.sql,
    csv: answer.files?.csv() ?? tableCsv(table, answer, listedRows(table)),
    columns: result.columns.map((column) => ({
      name: column.name,
      type: typeName(column),
      noised: column.noised,
      ...unitOf(column.unit),
    })),
    rows: answerRowsOf({ ...table, result }),
    ...notesView(briefNotes, clippingIn([table]), allNotes),
  };
};

export const answerView = (
  answer: PrintableAnswer,
  catalogue: Catalogue,
  now: Date,
  tool: Tool = 'console',
): AnswerView => {
  const answering = answer.tables.flatMap(({ tasks }) => tasks);
  const unitOf = unitsIn(catalogue, ...answering.flatMap(({ domains }) => domains));
  return {
    warnings: warningTexts(answer.warnings),
    tables: answer.tables.map((table) => answerTableView(answer, table, unitOf, tool)),
    ...originOf(answer, now),
    tasks: answer.trial ? [] : [...new Set(answering.map(({ task }) => task))],
  };
};
