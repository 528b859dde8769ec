/** Writes saved questions as one report, limited to a period (ADR 0121). */
import * as z from 'zod';
import { formatDay, parseDay, tablesOf, type Table } from '@scs/protocol/sql';
import { ScsError, UsageError } from '@scs/client/core';
import { Refusal, SqlError, withConditions, type Report } from '@scs/client/planner';
import { loadPostgres, nameQuoter } from '@scs/client/postgres';
import type { Dashboard, SavedQuestion } from '../api-sql.ts';
import { request } from '../requests.ts';
import type { SqlSources } from './sql-asking.ts';

type Planner = Pick<SqlSources['session'], 'rules' | 'catalogueFor' | 'plan'>;

const day = z.string().refine((text) => text === '' || parseDay(text) !== undefined, 'is a day such as 2017-03-01');
const Choice = z.object({ without: z.array(z.string()), first: day, last: day, column: z.string() });
type Choice = z.infer<typeof Choice>;

const datesOf = ({ columns }: Table): string[] =>
  columns.flatMap(({ name, type }) => (type === 'date' || type === 'timestamp' ? [name] : []));
const dateOf = (table: Table, { column }: Choice): string | undefined =>
  datesOf(table).find((name) => name === column) ?? datesOf(table)[0];

/**
 * Returns the period's condition. The period ends before the next day, so that it holds the last
 * day's timestamps too.
 */
const conditionOf = (column: string, { first, last }: Choice): string | undefined => {
  const lastDay = parseDay(last);
  const ends = [
    ...(first ? [`${column} >= '${first}'`] : []),
    ...(lastDay === undefined ? [] : [`${column} < '${formatDay(lastDay + 1)}'`]),
  ];
  return ends.join(' AND ') || undefined;
};

const periodText = ({ first, last }: Choice): string => {
  if (first && last) return `${first} to ${last}`;
  return first ? `from ${first}` : last ? `until ${last}` : 'all time';
};

/**
 * Adds the period's condition to each table that has a date. The period is written in before
 * planning, because a series may take its days from it.
 */
const withinPeriod = async (planner: Planner, sql: string, choice: Choice): Promise<string> => {
  const [postgres, quoted] = await Promise.all([loadPostgres(), nameQuoter()]);
  const catalogue = (await planner.catalogueFor?.(sql)) ?? (await planner.rules()).catalogue;
  const conditionOn = (table: Table): string | undefined => {
    const column = dateOf(table, choice);
    return column === undefined ? undefined : conditionOf(quoted(column), choice);
  };
  return withConditions(sql, tablesOf(catalogue), conditionOn, postgres);
};

/**
 * Returns a question's statements as text. Every statement gets a title, so that none takes the
 * dashboard's own. The title says if the period does not apply, because the statement's tables have
 * no date.
 */
const statementsOf = async (planner: Planner, name: string, report: Report, choice: Choice): Promise<string> => {
  const postgres = await loadPostgres();
  const texts = report.statements.map(async ({ text, title = name.replaceAll(/\s/g, ' ') }) => {
    const lacksPeriod = choice.first + choice.last !== '' && (await withinPeriod(planner, text, choice)) === text;
    const start = postgres.scan(text).find(({ tokenName }) => !tokenName.endsWith('_COMMENT'))?.start;
    return `-- ${title}${lacksPeriod ? ' (all time)' : ''}\n${Buffer.from(text).toString('utf8', start)};`;
  });
  return (await Promise.all(texts)).join('\n\n');
};

const refusalOf = (error: unknown): string => {
  if (error instanceof Refusal) return error.message;
  if (!(error instanceof ScsError) || !error.code.startsWith('Sql')) throw error;
  return error instanceof SqlError ? error.reason : error.message;
};

/**
 * Builds the dashboard's report. A question that is refused, alone or beside the earlier ones, is
 * left out. Throws ScsError.
 */
export const dashboardOf = async (
  planner: Planner,
  saved: readonly SavedQuestion[],
  input: unknown,
): Promise<Dashboard> => {
  const choice = request(Choice, input);
  if (choice.first && choice.last && choice.last < choice.first)
    throw new UsageError('The period ends before it begins.');
  const plan = (text: string): Promise<Report> => planner.plan({ text, name: 'The dashboard' });
  const title = `Dashboard, ${periodText(choice)}`;
  const reportOf = (texts: readonly string[]): string => [`-- ${title}`, ...texts].join('\n\n');

  const parts: { name: string; text: string; tables: readonly Table[] }[] = [];
  const leftOut: { name: string; why: string }[] = [];
  for (const { name, sql } of saved.filter((one) => !choice.without.includes(one.name)))
    try {
      const report = await plan(await withinPeriod(planner, sql, choice));
      parts.push({ name, text: await statementsOf(planner, name, report, choice), tables: report.tables });
    } catch (error) {
      leftOut.push({ name, why: refusalOf(error) });
    }

  const refusalTo = (candidates: typeof parts): Promise<string | undefined> =>
    plan(reportOf(candidates.map(({ text }) => text))).then(() => undefined, refusalOf);
  // If the whole report is refused, add the questions one by one to find those that fit.
  const fitTogether = parts.length === 0 || (await refusalTo(parts)) === undefined;
  const included = fitTogether ? parts : [];
  for (const part of fitTogether ? [] : parts) {
    const why = await refusalTo([...included, part]);
    if (why === undefined) included.push(part);
    else leftOut.push({ name: part.name, why });
  }
  const tables = included.flatMap((part) => part.tables);
  return {
    sql: included.length > 0 ? reportOf(included.map(({ text }) => text)) : '',
    leftOut,
    dates: [...new Set(tables.flatMap(datesOf))],
    filtered: [...new Set(tables.flatMap((table) => dateOf(table, choice) ?? []))],
  };
};
