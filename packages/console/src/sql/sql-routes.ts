/** The routes of the console's SQL screen. A group's session or a trial answers them. */
import { nameQuoter } from '@scs/client/postgres';
import type { SqlApi } from '../api-sql.ts';
import { dashboardOf } from './dashboard.ts';
import { forgetQuestion, questionFolder, savedQuestions, saveQuestion } from './saved-questions.ts';
import { Askings, quoteOf, rowColumns, type SqlSources } from './sql-asking.ts';
import { joinStarterViews, tableView } from './sql-view.ts';

export type RoutesOf<Api extends { [Name in keyof Api]: (input: never) => unknown }> = {
  readonly [Name in keyof Api]: (input: unknown) => Promise<ReturnType<Api[Name]>>;
};

export const sqlRoutes = (sources: SqlSources, savedIn?: string): RoutesOf<SqlApi> => {
  const { session } = sources;
  const folder = questionFolder(sources.settings, savedIn);
  const askings = new Askings(sources);
  return {
    tables: async () => {
      const [tables, quoted] = await Promise.all([session.tables(), nameQuoter()]);
      return tables
        .map((table) => tableView(table, quoted))
        .toSorted((a, b) => (b.vaults?.length ?? 0) - (a.vaults?.length ?? 0));
    },
    joins: async () => {
      const [{ catalogue }, tables, quoted] = await Promise.all([session.rules(), session.tables(), nameQuoter()]);
      return joinStarterViews(catalogue, tables, quoted);
    },
    rowColumns: (input) => rowColumns(sources, input),
    quote: (input) => quoteOf(sources, input),
    ask: async (input) => askings.begin(input),
    asking: (input) => askings.find(input),
    dashboard: async (input) => dashboardOf(session, (await savedQuestions(folder)).questions, input),
    saved: () => savedQuestions(folder),
    save: (input) => saveQuestion(folder, input),
    forget: (input) => forgetQuestion(folder, input),
  };
};
