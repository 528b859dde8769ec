/**
 * The truth of a trial: the user's own statement, run in their database or on the pooled rows. Neither the planner nor
 * the executor computes it, so it can show their faults.
 */
import { noteOf, type Note } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import { OTHER_KEY, type PlannedStatement } from '@scs/client/planner';
import { PostgresError, type Postgres, type Row } from '@scs/client/postgres';
import type { StatementResult } from '@scs/client/sql';
import type { Scratch } from '../files/scratch.ts';
import type { StoredTable } from '../records.ts';
import { databaseTruth, type DatabaseTruth } from './database.ts';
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

/** SCS's result without noise and bounds, with the statement's LIMIT and without it. */
type OwnResults = readonly [limited: StatementResult, unlimited: StatementResult];

/** The statement's rows from an engine other than SCS. */
interface PlainAnswer {
  readonly engine: 'the database' | 'PostgreSQL' | 'DuckDB';
  /** If the statement has a LIMIT, its rows without that come second. */
  readonly results: readonly (readonly Row[])[];
  /** Set if the user's own database has answered. */
  readonly database?: DatabaseTruth['answer'];
  readonly notes: readonly Note[];
}

const DEPENDS_ON_ORDER = /\b(row_number|lag|lead|first_value|last_value|distinct\s+on)\b/i;

const groupsRareValues = ({ aggregates }: PlannedStatement): boolean =>
  aggregates.some(({ dimensions }) => dimensions.some(({ cells }) => cells.includes(OTHER_KEY)));

/** Sentences on the features of a plan that can make SCS differ from plain SQL. */
/** A join rounds a quotient to four places or more. A warning about its last digits would blame another cause. */
const toleranceOfRounding = ({ aggregates }: PlannedStatement): number | undefined =>
  aggregates.some(({ sums }) => sums.some(({ divisor = 1 }) => divisor >= 10_000)) ? 1e-3 : undefined;

const causesIn = (planned: PlannedStatement): string[] => {
  const causes: string[] = [];
  if (planned.blocks.some(({ measures }) => measures.some(({ statistic }) => statistic.kind === 'quantile')))
    causes.push('A percentile is read from a histogram.');
  if (planned.aggregates.some(({ clipped, isJoined }) => clipped && !isJoined))
    causes.push('A many-to-many join keeps a limited number of matches for each row.');
  if (planned.aggregates.some(({ clipped, isJoined }) => clipped && isJoined))
    causes.push("A join across Vaults reads only a limited number of each person's events.");
  if (planned.notes.some(({ code }) => code === 'cells-searched'))
    causes.push('The search for cells leaves out rare values.');
  if (DEPENDS_ON_ORDER.test(planned.text)) causes.push('If rows tie in ORDER BY, each engine may choose another.');
  if (groupsRareValues(planned)) causes.push(`Rare values of a free text are grouped as ${OTHER_KEY}.`);
  return causes;
};

/** Asks the user's database, or else runs the statement on the pool in PostgreSQL or DuckDB. */
const plainAnswer = async (
  statement: PlainStatement,
  pool: Pool,
  scsResult: StatementResult,
  { scratch: { sql }, postgres, stored }: Sources,
): Promise<PlainAnswer> => {
  const truth = await databaseTruth(statement, scsResult, { sql, postgres, stored });
  const notes = truth ? [truth.note] : [];
  if (truth?.answer) return { engine: 'the database', results: truth.answer.results, database: truth.answer, notes };
  try {
    const results = await inPostgres(statement, pool, sql, postgres);
    if (results) return { engine: 'PostgreSQL', results, notes };
  } catch (cause) {
    if (!(cause instanceof PostgresError)) throw cause;
    notes.push(
      noteOf('truth-by-duckdb', `PostgreSQL fails on this statement (${cause.message}), so the truth is DuckDB's.`),
    );
  }
  return { engine: 'DuckDB', results: await inDuckDb(statement, pool, sql, postgres), notes };
};

const differenceNote = async (
  difference: string,
  planned: PlannedStatement,
  pool: Pool,
  { engine, database }: PlainAnswer,
): Promise<Note> => {
  const known = [...(await pool.causes()), ...causesIn(planned)];
  const causes = database ? await database.causes(known) : known;
  const unknown = `The cause is not known, and the truth is ${engine}'s. The manual's page on SQL lists where SCS differs.`;
  const code = database ? 'differs-from-database' : 'differs-without-noise';
  return noteOf(code, `Even without noise, SCS would ${difference}. ${causes.join(' ') || unknown}`);
};

/** Keeps only the rows of rare values, which no plain engine has. */
const onlyRowsOfOthers = (result: StatementResult): StatementResult => ({
  ...result,
  rows: result.rows.filter(isOfOthers),
  groups: result.groups?.filter((_, i) => isOfOthers(result.rows[i]!)),
});

const independentTruth = async (planned: PlannedStatement, own: OwnResults, sources: Sources): Promise<Truth> => {
  const { scratch, postgres, tables, stored } = sources;
  const [ownLimited, ownUnlimited] = own;
  const statement = plainStatement(planned.text, tables, postgres);
  const notes = statement.ownWords.map((word) => noteOf('only-in-scs', `Only SCS has ${word}.`));
  await scratch.sql.run("SET memory_limit = '1GiB'");
  const pool = await poolOf(scratch.sql, statement, stored);
  const answer = await plainAnswer(statement, pool, ownUnlimited, sources);
  notes.push(...answer.notes);

  const [limitedRows = [], allRows = limitedRows] = answer.results;
  // Where rows tie at a LIMIT, the engines may keep different groups.
  const limited = shapedLike({ ...ownLimited, groups: undefined }, limitedRows);
  const unlimited = shapedLike(ownUnlimited, allRows);
  // An empty result has no row (other) that could stand for the missing ones.
  const findsAll = !groupsRareValues(planned) || ownUnlimited.rows.length === 0;
  const comparison = answer.database ? { engine: answer.engine, tolerance: answer.database.tolerance } : {};
  const tolerance = comparison.tolerance ?? toleranceOfRounding(planned);
  const difference = differenceOf(ownUnlimited, unlimited, findsAll, { ...comparison, tolerance });
  if (difference) notes.push(await differenceNote(difference, planned, pool, answer));

  if (ownLimited.rows.some(isOfOthers))
    notes.push(noteOf('only-in-scs', `Only SCS has the row ${OTHER_KEY}, whose truth is its own sum.`));
  return { results: [limited, unlimited, ...own.map(onlyRowsOfOthers)], notes };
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
