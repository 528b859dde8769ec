/**
 * Gets a trial's truth from the user's own database. The truth is the statement's exact result,
 * with which the trial compares SCS's result.
 */
import { noteOf, type Note } from '@scs/protocol/core';
import type { TableColumn } from '@scs/protocol/sql';
import type { Postgres, Row } from '@scs/client/postgres';
import type { StatementResult } from '@scs/client/sql';
import type { Sql } from '@scs/ingest/staging';
import { askDatabase, changedColumns, NotAsked } from '../postgres/ask.ts';
import type { CopiedTable } from '../postgres/kept-rows.ts';
import type { StoredTable } from '../records.ts';
import { unlimited } from './engines.ts';
import type { PlainStatement } from './statement.ts';

export interface DatabaseTruth {
  /** It says where the truth comes from. */
  readonly note: Note;
  /** Absent if the database could not answer. */
  readonly answer?: {
    readonly results: readonly (readonly Row[])[];
    readonly tolerance: number | undefined;
    /** Adds the likely column to the `known` causes of a difference. */
    causes(known: readonly string[]): Promise<readonly string[]>;
  };
}
interface Sources {
  readonly sql: Sql;
  readonly postgres: Postgres;
  readonly stored: readonly StoredTable[];
}

/** PostgreSQL adds reals with 24 bits, and so loses about this share of a long sum. */
const TOLERANCE_OF_REALS = 1e-3;

/** Says why SCS may compute otherwise with the column than its database does. */
const doubtAbout = ({ attribute: { sqlType, collation, timeZone } }: TableColumn): string | undefined => {
  if (sqlType === 'real' || sqlType === 'float8') return 'it is a float, and SCS computes with decimals';
  if (timeZone) return `it holds instants, which SCS stores on the clock of ${timeZone}`;
  if (sqlType === 'other') return 'SCS reads its type as text';
  return collation && `it has the collation ${collation}, and SCS orders texts by their bytes`;
};

const guessedCauses = (columns: readonly TableColumn[]): string[] => {
  const doubtful = columns
    .filter(doubtAbout)
    .map((column) => `The likely column is ${column.name}: ${doubtAbout(column)}.`);
  if (doubtful.length > 0 || columns.length === 0) return doubtful;
  return [
    `The likely column is ${columns.map(({ name }) => name).join(' or ')}: compare its type in the database with that in SCS.`,
  ];
};

/**
 * Lower-cases the database's texts where SCS has them only in lower case. For a group of a
 * case-insensitive column (citext), the database may show any of its spellings.
 */
const spelledAs = (scsResult: StatementResult, rows: readonly Row[]): Row[] => {
  const textsByColumn = scsResult.columns.map((_, i) => new Set(scsResult.rows.map((row) => row[i]!.text)));
  const respelled = (text: string | null, column: number): string | null => {
    const scsTexts = textsByColumn[column];
    if (!text || !scsTexts || scsTexts.has(text)) return text;
    return scsTexts.has(text.toLowerCase()) ? text.toLowerCase() : text;
  };
  return rows.map((row) => row.map(respelled));
};

const answered = async (
  statement: PlainStatement,
  scsResult: StatementResult,
  copies: readonly CopiedTable[],
  sources: Sources,
): Promise<DatabaseTruth> => {
  const { sql, postgres } = sources;
  const { asWritten, needsColumn: isNamed } = statement;
  const texts = [{ SelectStmt: asWritten }, ...unlimited(asWritten)].map((node) => postgres.deparse(node));
  const { results, hasLeftOutRows, hasReals } = await askDatabase(texts, copies, { sql, postgres, isNamed });
  const columns = copies.flatMap(({ table }) => table.columns).filter(({ name }) => isNamed(name));
  const isCaseless = columns.some(({ attribute }) => attribute.sqlType === 'citext');
  const causes = async (known: readonly string[]): Promise<string[]> => {
    // A failed count is ignored, because the counts only help to explain a difference.
    const counted = await Promise.allSettled(copies.map((copied) => changedColumns(copied, sql, isNamed)));
    const found = [...known, ...counted.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))];
    return found.length > 0 ? found : guessedCauses(columns);
  };
  return {
    note: noteOf(
      'truth-by-database',
      `The truth is the database's own answer${hasLeftOutRows ? ', without the rows that the trial left out' : ''}.`,
    ),
    answer: {
      results: isCaseless ? results.map((rows) => spelledAs(scsResult, rows)) : results,
      tolerance: hasReals ? TOLERANCE_OF_REALS : undefined,
      causes,
    },
  };
};

const notAsked = (reason: string): DatabaseTruth => ({
  note: noteOf('database-not-asked', `The truth comes from the copy, and the database has not checked it: ${reason}.`),
});

/**
 * Runs the statement in the user's database. Undefined if no table of the statement comes from a
 * database.
 */
export const databaseTruth = async (
  statement: PlainStatement,
  scsResult: StatementResult,
  sources: Sources,
): Promise<DatabaseTruth | undefined> => {
  const tables = [...new Set(statement.reads.map(({ table }) => table))];
  const read = tables.flatMap((table) =>
    sources.stored.filter((one) => one.table === table.name).map((one) => ({ ...one, table })),
  );
  const copies = read.flatMap(({ origin, table, path }) => (origin ? { ...origin, table, path } : []));
  if (copies.length === 0) return undefined;
  if (new Set(read.map(({ vault }) => vault)).size > 1)
    return notAsked('the statement reads several sites; try each one alone');
  return answered(statement, scsResult, copies, sources).catch((cause: unknown) => {
    if (cause instanceof NotAsked) return notAsked(cause.message);
    throw cause;
  });
};
