/**
 * Plans the SELECT of a client as a question to the Vaults. Dashboards write statements that the
 * planner refuses, so a refused one is adapted to the nearest that can be asked, with a notice.
 */
import { isDeepStrictEqual } from 'node:util';
import type { SelectStmt } from 'libpg-query';
import type { Catalogue } from '@scs/protocol/catalogue';
import { tablesOf, type Table } from '@scs/protocol/sql';
import {
  checkLimits,
  findTable,
  planReport,
  preliminariesOf,
  Refusal,
  SqlError,
  takeChoices,
  withChoices,
  type RefusalCode,
  type Report,
  type TableChoices,
} from '@scs/client/planner';
import { findAll } from '@scs/client/syntax-tree';
import { PostgresError, type Postgres } from '@scs/client/postgres';
import { messageIn } from '@scs/client/sql';
import { sqlError, SQLSTATE, SqlStateError, type Notice } from '../wire/errors.ts';
import type { Period, ServedReport } from './calls.ts';
import { placeOf } from './catalogue.ts';
import { takeIntervalEnds } from './interval-ends.ts';
import { adaptSeries } from './series.ts';
import { adaptDistinctCounts, adaptTimeBuckets } from './tool-idioms.ts';

const STATES: Readonly<Record<RefusalCode, keyof typeof SQLSTATE>> = {
  SqlInvalid: 'syntaxErrorOrAccessRuleViolation',
  SqlUnknownName: 'undefinedObject',
  SqlUnsupported: 'featureNotSupported',
  SqlCellsUnknown: 'featureNotSupported',
  SqlTooLarge: 'programLimitExceeded',
  SqlTooManyCells: 'programLimitExceeded',
  SqlShowsRows: 'insufficientPrivilege',
  SqlNamesPerson: 'insufficientPrivilege',
  SqlMixesPeople: 'insufficientPrivilege',
  SqlTooFine: 'insufficientPrivilege',
};
const SERIES_REFUSALS: ReadonlySet<string> = new Set<RefusalCode>(['SqlCellsUnknown', 'SqlTooFine']);

export interface Draft {
  /** Planning changes this tree in place. */
  readonly select: SelectStmt;
  /** The arguments `vaults =>` and `events =>` that were taken out of the SELECT's tables. */
  readonly choices: TableChoices;
  /** The client's text, if the SELECT is all of it and has not been changed yet. */
  readonly text: string | undefined;
  /** The tables that it reads, each with the days that its Vaults say they cover. */
  readonly tables: readonly { readonly table: Table; readonly period: Period | undefined }[];
  /** Whether the statement may be adapted, as the setting scs.adapt says. */
  readonly adapts: boolean;
}

/** Throws SqlStateError. */
export const takeChoicesOf: typeof takeChoices = (tree) => {
  try {
    return takeChoices(tree);
  } catch (error) {
    throw error instanceof Refusal ? sqlError(STATES[error.code], error.message) : error;
  }
};

/**
 * Rewrites each mention of the table into a name that the planner finds. Tools also name the
 * database, or rely on search_path. The planner knows only the catalogue's names (domains), such as
 * retail.purchase.
 */
const nameDomain = (select: SelectStmt, table: Table, tables: readonly Table[]): void => {
  const { schema, relation } = placeOf(table);
  for (const range of findAll('RangeVar', select)) {
    if (range.relname !== relation || (range.schemaname ?? schema) !== schema) continue;
    delete range.catalogname;
    const writtenName = range.schemaname === undefined ? relation : `${range.schemaname}.${relation}`;
    const plannerFindsIt = typeof findTable(writtenName, tables) !== 'string';
    if (plannerFindsIt) continue;
    if (table.name === relation) delete range.schemaname;
    else range.schemaname = schema;
  }
};

/**
 * Turns the planner's error into PostgreSQL's form. A position is of use only in the client's own
 * text.
 */
const refusalOf = (
  { code, reason, reasonWording, position, message }: SqlError,
  ownText: string | undefined,
): SqlStateError => {
  const diagnostic = {
    code: SQLSTATE[STATES[code as RefusalCode]],
    message: `${messageIn('serve', reasonWording)} (${code})`,
  };
  if (ownText === undefined) {
    const excerpt = message.slice(0, -reason.length).trimEnd();
    return new SqlStateError({ ...diagnostic, detail: excerpt });
  }
  const charactersBefore = Array.from(ownText.slice(0, position)).length;
  return new SqlStateError({ ...diagnostic, position: charactersBefore + 1 });
};

/**
 * Changes a refused SELECT into the nearest that can be asked, and returns notices of the changes.
 * No notice means that nothing was changed.
 */
const adapt = ({ select, tables }: Draft, { code }: Pick<SqlError, 'code'>, postgres: Postgres): Notice[] => {
  const idioms = [...adaptTimeBuckets(select, postgres), ...adaptDistinctCounts(select, postgres)];
  if (idioms.length === 0 && !SERIES_REFUSALS.has(code)) return [];
  return [...idioms, ...tables.flatMap(({ table, period }) => adaptSeries(select, table, period, postgres))];
};

/** `plan` plans the draft as it stands. It is called again after the draft has been adapted. */
const planOrAdapt = (
  draft: Draft,
  plan: () => ServedReport['report'],
  postgres: Postgres,
): Omit<ServedReport, 'ends'> => {
  if (!draft.adapts) return { report: plan(), notices: [] };
  try {
    const report = plan();
    // A search for the values of a GROUP BY key is a paid Task of its own. Limiting the series to
    // the days that the Vaults say they cover can avoid it.
    const needsSearch = preliminariesOf(report).some(({ purpose }) => purpose === 'keys');
    const notices = needsSearch ? adapt(draft, { code: 'SqlCellsUnknown' }, postgres) : [];
    return { report: notices.length > 0 ? plan() : report, notices };
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    const notices = adapt(draft, error, postgres);
    if (notices.length === 0) throw error;
    return { report: plan(), notices };
  }
};

/** Plans the older forms now, since only data passes between threads. Equal statements are sent only once. */
const forOtherThread = (report: Report): Report => {
  const older = [...report.older].reduceRight<Report[]>((before, form) => {
    const { statements } = isDeepStrictEqual(form.statements, report.statements) ? report : form;
    return [{ ...form, statements, older: before }, ...before];
  }, []);
  return { ...report, older };
};

/**
 * Plans the draft, and adapts it if it is refused or would need a search. PostgreSQL must have the
 * planner's settings. Throws SqlStateError.
 */
export const planQuestion = (draft: Draft, catalogue: Catalogue, postgres: Postgres): ServedReport => {
  const { select, tables } = draft;
  const originalTree = JSON.stringify(select);
  const textIfUnchanged = (): string | undefined => (JSON.stringify(select) === originalTree ? draft.text : undefined);
  const plan = (): ServedReport['report'] => {
    const text = textIfUnchanged() ?? postgres.deparse({ SelectStmt: withChoices(select, draft.choices) });
    return forOtherThread(planReport({ text, name: 'As the server wrote it' }, catalogue, postgres));
  };
  for (const { table } of tables) nameDomain(select, table, tablesOf(catalogue));
  const ends = takeIntervalEnds(select);
  try {
    const { report, notices } = planOrAdapt(draft, plan, postgres);
    checkLimits(report, postgres);
    return { report, ends, notices };
  } catch (error) {
    if (error instanceof PostgresError) throw sqlError('dataException', error.message);
    throw error instanceof SqlError ? refusalOf(error, textIfUnchanged()) : error;
  }
};
