/**
 * The truth of a trial: the user's own statement, run in their database or on the pooled rows
 * (ADR 0117). Neither the planner nor the executor computes it, so it can show their faults.
 */
import { noteOf, type Note } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import { OTHER_KEY, type PlannedStatement } from '@scs/client/planner';
import { PostgresError, type Postgres } from '@scs/client/postgres';
import type { StatementResult } from '@scs/client/sql';
import type { Scratch } from '../files/scratch.ts';
import type { StoredTable } from '../records.ts';
import { databaseTruth } from './database.ts';
import { differenceOf, isOfOthers, shapedLike } from './difference.ts';
import { inDuckDb, inPostgres } from './engines.ts';
import { poolOf, type Pool } from './pool.ts';
import { plainStatement, type PlainStatement } from './statement.ts';

export interface Truth {
  /** A row's truth is in the first of these that has the row. */
  readonly results: readonly StatementResult[];
  readonly notes: readonly Note[];
}

interface Sources {
  readonly scratch: Scratch;
  readonly postgres: Postgres;
  readonly tables: readonly Table[];
  readonly stored: readonly StoredTable[];
}

/** SCS's result without noise and bounds. */
type OwnResults = readonly [limited: StatementResult, unlimited: StatementResult];

const groupsRareValues = ({ aggregates }: PlannedStatement): boolean =>
  aggregates.some(({ dimensions }) => dimensions.some(({ cells }) => cells.includes(OTHER_KEY)));

/** Sentences on the features of a plan that can make SCS differ from plain SQL. */
const causesIn = (planned: PlannedStatement): string[] =>
  [
    planned.blocks.some(({ measures }) => measures.some(({ statistic }) => statistic.kind === 'quantile')) &&
      'A percentile is read from a histogram.',
    planned.aggregates.some(({ clipped }) => clipped) &&
      'A many-to-many join keeps a limited number of matches for each row.',
    planned.notes.some(({ code }) => code === 'cells-searched') && 'The search for cells leaves out rare values.',
    /\b(row_number|lag|lead|first_value|last_value|distinct\s+on)\b/i.test(planned.text) &&
      'If rows tie in ORDER BY, each engine may choose another.',
    groupsRareValues(planned) && `Rare values of a free text are grouped as ${OTHER_KEY}.`,
  ].filter((cause) => typeof cause === 'string');

/** The statement's rows from the pooled copies, with the name of the engine that gave them. */
const pooledAnswer = async (statement: PlainStatement, pool: Pool, { scratch, postgres }: Sources, notes: Note[]) => {
  const fromPostgres = await inPostgres(statement, pool, scratch.sql, postgres).catch((cause: unknown) => {
    if (!(cause instanceof PostgresError)) throw cause;
    notes.push(
      noteOf('truth-by-duckdb', `PostgreSQL fails on this statement (${cause.message}), so the truth is DuckDB's.`),
    );
  });
  return {
    results: fromPostgres ?? (await inDuckDb(statement, pool, scratch.sql, postgres)),
    engine: fromPostgres ? 'PostgreSQL' : 'DuckDB',
  };
};

const independentTruth = async (planned: PlannedStatement, own: OwnResults, sources: Sources): Promise<Truth> => {
  const { scratch, postgres, tables, stored } = sources;
  const statement = plainStatement(planned.text, tables, postgres);
  const notes = statement.ownWords.map((word) => noteOf('only-in-scs', `Only SCS has ${word}.`));
  await scratch.sql.run("SET memory_limit = '1GiB'");
  const pool = await poolOf(scratch.sql, statement, stored);
  const { note, answer } = (await databaseTruth(statement, own[1], { ...sources, sql: scratch.sql })) ?? {};
  if (note) notes.push(note);
  const { results, engine } = answer
    ? { ...answer, engine: 'the database' }
    : await pooledAnswer(statement, pool, sources, notes);
  const [limitedRows = [], allRows = limitedRows] = results;
  const limited = shapedLike(own[0], limitedRows);
  const unlimited = shapedLike(own[1], allRows);
  // An empty result has no row (other) that could stand for the missing ones.
  const findsAll = !groupsRareValues(planned) || own[1].rows.length === 0;
  const difference = differenceOf(own[1], unlimited, findsAll, answer && { ...answer, engine });
  if (difference) {
    const known = [...(await pool.causes()), ...causesIn(planned)];
    const causes = ((await answer?.causes(known)) ?? known).join(' ');
    const unknown = `The cause is not known, and the truth is ${engine}'s. The manual's page on SQL lists where SCS differs.`;
    notes.push(
      noteOf(
        answer ? 'differs-from-database' : 'differs-without-noise',
        `Even without noise, SCS would ${difference}. ${causes || unknown}`,
      ),
    );
  }
  const others = own.map((result) => ({ ...result, rows: result.rows.filter(isOfOthers) }));
  if (others[0]!.rows.length > 0)
    notes.push(noteOf('only-in-scs', `Only SCS has the row ${OTHER_KEY}, whose truth is its own sum.`));
  return { results: [limited, unlimited, ...others], notes };
};

/**
 * Returns a statement's truth. If no plain engine can run the statement, `own` stands in and a note
 * says so.
 */
export const plainTruth = async (planned: PlannedStatement, own: OwnResults, sources: Sources): Promise<Truth> => {
  if (planned.blocks.length === 0 || planned.lookalike) return { results: own, notes: [] };
  return independentTruth(planned, own, sources).catch((cause: unknown) => {
    sources.scratch.signal.throwIfAborted();
    if (!(cause instanceof Error)) throw cause;
    const [reason] = cause.message.split('\n');
    const note = noteOf(
      'truth-not-independent',
      `This truth is not independent: it is SCS's own result without noise, because plain SQL failed (${reason}).`,
    );
    return { results: own, notes: [note] };
  });
};
