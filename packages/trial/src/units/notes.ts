/**
 * Notes the sites whose values or units differ for the rows that a statement asks. The exact result
 * can't show that, because it mixes the same units.
 *
 * For `avg(value) ... WHERE test = 'glucose'`, the measure is `value`, and each test is a stratum.
 * A query gives the quartiles of each cell: one site's rows with one unit and stratum. A note
 * follows if two cells of a stratum differ, as 5.4 mmol/L in the north and 97 mg/dL in the south.
 */
import type { SelectStmt } from 'libpg-query';
import { distinctNotes, noteOf, quoteIdentifier, type Note } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import type { Postgres, Row } from '@scs/client/postgres';
import { allOf, as, conjuncts, findAll, lastName, walk } from '@scs/client/syntax-tree';
import { printable } from '@scs/ingest';
import type { Scratch } from '../files/scratch.ts';
import { inDuckDb } from '../plain/engines.ts';
import { poolOf, type Pool } from '../plain/pool.ts';
import { plainStatement, type PlainStatement } from '../plain/statement.ts';
import type { StoredTable } from '../records.ts';
import { amountsAmong, currencyNotes, type Amount } from './currencies.ts';
import { measuresOf, namesIn, type Measure } from './measures.ts';
import { haveOtherScales, pairsOf, type Spread } from './scales.ts';

interface Sources {
  readonly scratch: Scratch;
  readonly postgres: Postgres;
  readonly tables: readonly Table[];
  readonly stored: readonly StoredTable[];
}
/** The asked rows of one site that agree in their unit and stratum. */
interface Cell extends Spread {
  readonly vault: string;
  readonly unit: string;
  readonly stratum: readonly (string | null)[];
}

const MIN_ROWS = 30;
const MAX_CELLS = 5000;
const MAX_SHOWN = 6;
/** Two names of one unit, such as mEq/L and mmol/L of sodium, have medians as close as this. */
const SAME_UNIT_RATIO = 1.05;
/** Beyond this, a statement's joins run again only if the table alone shows a difference. */
const MAX_JOINED_ROWS = 500_000;

/** The query of the cells over the measure's whole table. */
const wholeTableQuery = ({ read, alias, column, unit, strata }: Measure, postgres: Postgres): SelectStmt => {
  const qualified = (name: string): string => `${quoteIdentifier(alias)}.${quoteIdentifier(name)}`;
  const value = `try(${qualified(column)}::float8)`;
  const keys = [qualified('vault'), unit ? qualified(unit) : 'NULL::text', ...strata.map(qualified)].join();
  const text = `SELECT count(${value}), quantile_disc(${value}, ARRAY[0.25, 0.5, 0.75]), ${keys}
    FROM ${quoteIdentifier(read.name)} ${quoteIdentifier(alias)}
    GROUP BY ${keys} HAVING count(${value}) > 0 AND bool_and(isfinite(${value})) ORDER BY 1 DESC`;
  return as('SelectStmt', postgres.parse(`SELECT * FROM (${text} LIMIT ${MAX_CELLS}) cells`)[0]?.stmt)!;
};

/** Reads a row of that query. */
const cellOf = ([count, quartiles, vault, unit, ...stratum]: Row): Cell => {
  const [low = 0, median = 0, high = 0] = JSON.parse(quartiles!) as number[];
  return { rows: Number(count), low, median, high, vault: vault!, unit: unit ?? '', stratum };
};

/** Narrows that query to the asked rows, by the statement's own joins and conditions. */
const askedRowsQuery = (whole: SelectStmt, { select, column }: Measure, root: SelectStmt): SelectStmt => {
  const asked = structuredClone(whole);
  // A condition on the value would hide the site whose unit puts it out of range.
  const conditions = conjuncts(select.whereClause).filter((one) => !namesIn(one).has(column));
  Object.assign(findAll('SelectStmt', asked)[0]!, {
    fromClause: select.fromClause,
    ...(root.withClause && { withClause: root.withClause }),
    ...(conditions.length > 0 && { whereClause: allOf(conditions) }),
  });
  return asked;
};

/**
 * The constants that the statement equates a column with, as in `test = 'sodium'`. FILTER, CASE and
 * outer queries count too. Empty if the statement also uses the column in another way.
 */
const chosenValues = (column: string, root: SelectStmt): Set<string> => {
  const equalities = findAll('A_Expr', root).filter(
    ({ name, lexpr }) => lastName(name) === '=' && lastName(as('ColumnRef', lexpr)?.fields) === column,
  );
  const uses = findAll('ColumnRef', root).filter(({ fields }) => lastName(fields) === column);
  if (equalities.length !== uses.length) return new Set();
  // Each constant is a node such as { sval: 'sodium' } or { ival: 7 }.
  const constants = walk(findAll('A_Const', equalities).map(({ sval, ival }) => sval ?? ival));
  return new Set(constants.flatMap((node) => Object.values(node).map(String)));
};

/** Keeps the strata that the statement's equalities choose, unless none would be left. */
const chosenCells = (cells: readonly Cell[], { strata }: Measure, root: SelectStmt): readonly Cell[] => {
  let kept = cells;
  for (const [i, column] of strata.entries()) {
    const values = chosenValues(column, root);
    const chosen = kept.filter(({ stratum }) => values.has(stratum[i] ?? ''));
    if (chosen.length > 0) kept = chosen;
  }
  return kept;
};

/** Gives one spelling to "µg/L", "mcg/l" and "[ug/L]". */
const foldedUnit = ({ unit }: Cell): string =>
  unit
    .toLowerCase()
    .replace(/[µμ]|mc(?=g|mol)/, 'u')
    .replaceAll(/[\s[\].]/g, '');
const haveOtherUnits = (a: Cell, b: Cell): boolean => {
  const isClose = Math.abs(a.median - b.median) < (SAME_UNIT_RATIO - 1) * Math.abs(a.median);
  return a.unit !== '' && b.unit !== '' && foldedUnit(a) !== foldedUnit(b) && !isClose;
};
const differ = ([a, b]: readonly [Cell, Cell]): boolean =>
  haveOtherUnits(a, b) || (a.vault !== b.vault && Math.min(a.rows, b.rows) >= MIN_ROWS && haveOtherScales(a, b));

const mediansText = (cells: readonly Cell[]): string =>
  cells
    .toSorted((a, b) => a.vault.localeCompare(b.vault, 'en') || a.median - b.median)
    .map(({ median, unit, vault }) => {
      const quantity = `${Number(median.toPrecision(3))} ${unit}`.trim();
      return `${quantity} in ${vault}`;
    })
    .join(', ');

/** Reads as " where test is sodium, and in 2 more of its groups". Either part may be absent. */
const stratumText = (strata: Measure['strata'], { stratum }: Cell, moreStrata: number): string => {
  const conditions = strata.map((name, i) => `${name} is ${stratum[i] ?? 'NULL'}`);
  const where = conditions.length > 0 ? ` where ${conditions.join(' and ')}` : '';
  return moreStrata > 0 ? `${where}, and in ${moreStrata} more of its groups` : where;
};

/** Describes the first stratum whose cells differ in their unit or scale. */
const differenceNotes = (cells: readonly Cell[], { column, unit, strata }: Measure): Note[] => {
  const groups = [...Map.groupBy(cells, ({ stratum }) => JSON.stringify(stratum)).values()];
  const [first, ...others] = groups.filter((group) => pairsOf(group).some(differ));
  if (!first) return [];
  const pair = pairsOf(first).find(differ)!;
  const shown = [...new Set([...pair, ...first])].slice(0, MAX_SHOWN);
  const details = `${column}${stratumText(strata, pair[0], others.length)}: its median is ${mediansText(shown)}`;
  const finding = haveOtherUnits(...pair)
    ? `The asked rows mix units of ${details}. Convert ${column} and ${unit}`
    : `The sites differ in ${details}. If their units differ, convert it`;
  const text = printable(
    `${finding} by a mapping such as computed: [{ column: ${column}, sql: "${column} / FACTOR" }].`,
  );
  return [noteOf('units-differ', text, { columns: [column], sites: [...new Set(pair.map(({ vault }) => vault))] })];
};

const measureNotes = async (
  measure: Measure,
  statement: PlainStatement,
  pool: Pool,
  { scratch, postgres }: Sources,
): Promise<Note[]> => {
  const whole = wholeTableQuery(measure, postgres);
  const asked = askedRowsQuery(whole, measure, statement.select);
  const notesFrom = async (select: SelectStmt, tables: Pool['tables']): Promise<Note[]> => {
    const [rows = []] = await inDuckDb({ ...statement, select }, { ...pool, tables }, scratch.sql, postgres);
    return differenceNotes(chosenCells(rows.map(cellOf), measure, statement.select), measure);
  };
  const ownTable = pool.tables.filter(({ name }) => name === measure.read.name);
  const hasLargeJoin = pool.rows > MAX_JOINED_ROWS && pool.tables.length > 1;
  if (hasLargeJoin && (await notesFrom(whole, ownTable)).length === 0) return [];
  // A correlated subquery can't run on its own.
  return notesFrom(asked, pool.tables).catch(() => notesFrom(whole, ownTable));
};

/** Units can differ only if a column names them, or if several sites have the table. */
const mayMixUnits = ({ unit, read }: Measure, stored: readonly StoredTable[]): boolean =>
  unit !== undefined || stored.filter(({ table }) => table === read.table.name).length > 1;

/** Makes the statement's pool also have the columns of units and currencies, and `vault`. */
const withUnitColumns = (
  statement: PlainStatement,
  measures: readonly Measure[],
  amounts: readonly Amount[],
): PlainStatement => {
  const needsColumn = (name: string): boolean =>
    statement.needsColumn(name) ||
    measures.some(({ unit }) => unit === name) ||
    amounts.some(({ currency }) => currency.name === name);
  // `poolOf` adds the column `vault` only if the text has that word, so a SQL comment supplies it.
  return { ...statement, text: `${statement.text} -- vault`, needsColumn };
};

/** `text` is one statement that the planner has accepted. */
export const unitNotes = async (text: string, sources: Sources): Promise<Note[]> => {
  const { scratch, postgres, tables, stored } = sources;
  const notes: Note[] = [];
  try {
    const statement = plainStatement(text, tables, postgres);
    const allMeasures = measuresOf(statement);
    const amounts = amountsAmong(allMeasures, statement);
    const measures = allMeasures.filter((measure) => mayMixUnits(measure, stored));
    if (measures.length + amounts.length === 0) return [];
    const pool = await poolOf(scratch.sql, withUnitColumns(statement, measures, amounts), stored);
    for (const amount of amounts)
      notes.push(...(await currencyNotes(amount, statement, { pool, sql: scratch.sql, postgres })));
    for (const measure of measures) notes.push(...(await measureNotes(measure, statement, pool, sources)));
  } catch (cause) {
    scratch.signal.throwIfAborted();
    if (!(cause instanceof Error)) throw cause;
    notes.push(
      noteOf('units-not-compared', `The sites' units could not be compared (${cause.message.split('\n')[0]}).`),
    );
  }
  return distinctNotes(notes);
};
