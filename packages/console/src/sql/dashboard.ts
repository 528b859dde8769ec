/** Writes saved questions as one report, limited to a period. */
import * as z from 'zod';
import { formatDay, parseDay, tablesOf, type Table } from '@scs/protocol/sql';
import { ScsError, UsageError } from '@scs/client/core';
import { Refusal, SqlError, withConditions, type Report } from '@scs/client/planner';
import { loadPostgres, nameQuoter } from '@scs/client/postgres';
import { messageIn } from '@scs/client/sql';
import type { Dashboard, SavedQuestion } from '../api-sql.ts';
import { typedInput } from '../field-problems.ts';
import { SqlForm, type SqlSources } from './sql-asking.ts';

type Planner = Pick<SqlSources['session'], 'rules' | 'catalogueFor' | 'plan' | 'quote'>;

const day = z.string().refine((text) => text === '' || parseDay(text) !== undefined);
/** The questions to leave out, the period's first and last day, the preferred date column, and whom to ask. */
const Choice = SqlForm.pick({ namespace: true, usage: true, vaults: true }).extend({
  without: z.array(z.string()),
  first: day,
  last: day,
  column: z.string(),
});
type Choice = z.infer<typeof Choice>;

const dateColumnsOf = ({ columns }: Table): string[] =>
  columns.flatMap(({ name, type }) => (type === 'date' || type === 'timestamp' ? [name] : []));
const periodColumnOf = (table: Table, { column }: Choice): string | undefined =>
  dateColumnsOf(table).find((name) => name === column) ?? dateColumnsOf(table)[0];

/**
 * Returns the period's condition. The period ends before the next day, so that it holds the last
 * day's timestamps too.
 */
const conditionOf = (column: string, { first, last }: Choice): string | undefined => {
  const lastDay = parseDay(last);
  const ends: string[] = [];
  if (first) ends.push(`${column} >= '${first}'`);
  if (lastDay !== undefined) ends.push(`${column} < '${formatDay(lastDay + 1)}'`);
  return ends.join(' AND ') || undefined;
};

const periodText = ({ first, last }: Choice): string => {
  if (first && last) return `${first} to ${last}`;
  if (first) return `from ${first}`;
  return last ? `until ${last}` : 'all time';
};

/**
 * Adds the period's condition to each table that has a date. This happens before planning, because
 * a statement that groups by date may take its range of days from that condition.
 */
const withinPeriod = async (planner: Planner, sql: string, choice: Choice): Promise<string> => {
  const [postgres, quoted] = await Promise.all([loadPostgres(), nameQuoter()]);
  const catalogue = (await planner.catalogueFor?.(sql)) ?? (await planner.rules()).catalogue;
  const conditionOn = (table: Table): string | undefined => {
    const column = periodColumnOf(table, choice);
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
  const hasPeriod = choice.first !== '' || choice.last !== '';
  const texts = report.statements.map(async ({ text, title = name.replaceAll(/\s/g, ' ') }) => {
    const ignoresPeriod = hasPeriod && (await withinPeriod(planner, text, choice)) === text;
    const heading = ignoresPeriod ? `${title} (all time)` : title;
    const firstToken = postgres.scan(text).find(({ tokenName }) => !tokenName.endsWith('_COMMENT'));
    // The scanner's offsets count bytes.
    const withoutLeadingComments = Buffer.from(text).toString('utf8', firstToken?.start);
    return `-- ${heading}\n${withoutLeadingComments};`;
  });
  return (await Promise.all(texts)).join('\n\n');
};

const refusalOf = (error: unknown): string => {
  if (error instanceof Refusal) return error.message;
  if (!(error instanceof ScsError) || !error.code.startsWith('Sql')) throw error;
  return error instanceof SqlError ? error.reason : error.message;
};

interface PlannedQuestion {
  readonly name: string;
  readonly text: string;
  readonly report: Report;
}
interface Selection {
  readonly included: PlannedQuestion[];
  readonly leftOut: { name: string; why: string }[];
}

const plan = (planner: Planner, text: string): Promise<Report> => planner.plan({ text, name: 'The dashboard' });

const reportSql = (questions: readonly PlannedQuestion[], choice: Choice): string =>
  [`-- Dashboard, ${periodText(choice)}`, ...questions.map(({ text }) => text)].join('\n\n');

/** A question that was saved with its own purpose or Vaults is never asked under the dashboard's. */
const whyOtherSettings = ({ fit, usage, vaults }: SavedQuestion, choice: Choice): string | undefined => {
  if (fit) return 'It fits a model, and a dashboard shows only tables.';
  if (usage && usage !== choice.usage) return `It is saved for ${usage}. To ask it, choose that under "Purpose".`;
  if (vaults && vaults !== choice.vaults.trim())
    return `It is saved for the Vaults ${vaults}. To ask it, write that under "Vaults".`;
  return undefined;
};

const planEachAlone = async (
  planner: Planner,
  questions: readonly SavedQuestion[],
  choice: Choice,
): Promise<Selection> => {
  const selection: Selection = { included: [], leftOut: [] };
  for (const question of questions) {
    const { name, sql } = question;
    const why = whyOtherSettings(question, choice);
    if (why !== undefined) {
      selection.leftOut.push({ name, why });
      continue;
    }
    try {
      const report = await plan(planner, await withinPeriod(planner, sql, choice));
      selection.included.push({ name, report, text: await statementsOf(planner, name, report, choice) });
    } catch (error) {
      selection.leftOut.push({ name, why: refusalOf(error) });
    }
  }
  return selection;
};

const ABOUT_VAULTS = /^(QuorumUnreachable|MatchingNotOffered|PartnerNotPermitted|ChoiceFitsNoVault)$/;

/**
 * Says why no Vault can answer these questions as one report. Any other trouble, such as an outage or a spent budget,
 * leaves no question out. The page shows it beside the price.
 */
const whyRefused = async (
  planner: Planner,
  questions: readonly PlannedQuestion[],
  choice: Choice,
): Promise<string | undefined> => {
  const { namespace, usage, vaults } = choice;
  const source = { text: reportSql(questions, choice), name: 'The dashboard' };
  try {
    const { obstacle, quoteContext } = await planner.quote(source, { namespace, usage, vaults });
    if (obstacle?.code === 'TableUnclear') return obstacle.message;
    if (obstacle?.code !== 'QuorumUnreachable' || quoteContext.availability?.able.length !== 0) return undefined;
    return `No Vault offers ${questions.length > 1 ? 'all their tables' : 'its tables'} for ${usage}.`;
  } catch (error) {
    if (!(error instanceof ScsError) || error.code.startsWith('Sql')) return refusalOf(error);
    return ABOUT_VAULTS.test(error.code) ? messageIn('console', error.wording) : undefined;
  }
};

/** The planner blames the statement that matches nobody, even if that is an earlier question's. */
const whyOtherKind = (question: PlannedQuestion, earlier: PlannedQuestion): string | undefined => {
  const [matching, other] = question.report.join ? [question, earlier] : [earlier, question];
  const identifier = matching.report.join?.identifier.name;
  if (identifier === undefined || other.report.join) return undefined;
  return `${matching.name} matches people across Vaults by ${identifier}, and ${other.name} does not.`;
};

/** If the whole report is refused, adds the questions one by one to find those that fit. */
const planTogether = async (planner: Planner, questions: PlannedQuestion[], choice: Choice): Promise<Selection> => {
  const allFit = questions.length === 0 || (await whyRefused(planner, questions, choice)) === undefined;
  if (allFit) return { included: questions, leftOut: [] };

  const included: PlannedQuestion[] = [];
  const whyLeftOut = async (question: PlannedQuestion): Promise<string | undefined> => {
    const alone = await whyRefused(planner, [question], choice);
    if (alone !== undefined || included.length === 0) return alone;
    const together = await whyRefused(planner, [...included, question], choice);
    if (together === undefined) return undefined;
    const others = included.map(({ name }) => name).join(', ');
    return `It can't be in one report with ${others}. ${whyOtherKind(question, included[0]!) ?? together}`;
  };
  const leftOut: Selection['leftOut'] = [];
  for (const question of questions) {
    const why = await whyLeftOut(question);
    if (why === undefined) included.push(question);
    else leftOut.push({ name: question.name, why });
  }
  return { included, leftOut };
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
  const choice = typedInput(Choice, input);
  if (choice.first && choice.last && choice.last < choice.first)
    throw new UsageError('The period ends before it begins.');
  const chosen = saved.filter(({ name }) => !choice.without.includes(name));
  const alone = await planEachAlone(planner, chosen, choice);
  const together = await planTogether(planner, alone.included, choice);
  const tables = together.included.flatMap(({ report }) => report.tables);
  return {
    sql: together.included.length > 0 ? reportSql(together.included, choice) : '',
    leftOut: [...alone.leftOut, ...together.leftOut],
    tables: [...new Set(tables.map(({ name }) => name))],
    dates: [...new Set(tables.flatMap(dateColumnsOf))],
    filtered: [...new Set(tables.flatMap((table) => periodColumnOf(table, choice) ?? []))],
  };
};
