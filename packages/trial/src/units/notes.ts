/**
 * Notes the sites whose values or units differ for the rows that a statement asks. The truth can't
 * show that, because it mixes the same units.
 */
import type { SelectStmt } from 'libpg-query';
import { distinctNotes, noteOf, quoteIdentifier, type Note } from '@scs/protocol/core';
import type { Table } from '@scs/protocol/sql';
import type { Postgres } from '@scs/client/postgres';
import { allOf, as, conjuncts, findAll, lastName, walk } from '@scs/client/syntax-tree';
import { printable } from '@scs/ingest';
import type { Scratch } from '../files/scratch.ts';
import { inDuckDb } from '../plain/engines.ts';
import { poolOf, type Pool } from '../plain/pool.ts';
import { plainStatement, type PlainStatement } from '../plain/statement.ts';
import type { StoredTable } from '../records.ts';
import { amountsAmong, currencyNotes } from './currencies.ts';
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

/** Returns the query of the cells over the whole table, and over the asked rows. */
const queriesOf = (measure: Measure, root: SelectStmt, postgres: Postgres): Record<'whole' | 'asked', SelectStmt> => {
  const { read, select, alias, column, unit, strata } = measure;
  const qualified = (name: string): string => `${quoteIdentifier(alias)}.${quoteIdentifier(name)}`;
  const value = `try(${qualified(column)}::float8)`;
  const keys = [qualified('vault'), unit ? qualified(unit) : 'NULL::text', ...strata.map(qualified)].join();
  const text = `SELECT count(${value}), quantile_disc(${value}, ARRAY[0.25, 0.5, 0.75]), ${keys}
    FROM ${quoteIdentifier(read.name)} ${quoteIdentifier(alias)}
    GROUP BY ${keys} HAVING count(${value}) > 0 AND bool_and(isfinite(${value})) ORDER BY 1 DESC`;
  const whole = as('SelectStmt', postgres.parse(`SELECT * FROM (${text} LIMIT ${MAX_CELLS}) cells`)[0]?.stmt)!;
  const asked = structuredClone(whole);
  // A condition on the value would hide the site whose unit puts it out of range.
  const conditions = conjuncts(select.whereClause).filter((one) => !namesIn(one).has(column));
  Object.assign(findAll('SelectStmt', asked)[0]!, {
    fromClause: select.fromClause,
    ...(root.withClause && { withClause: root.withClause }),
    ...(conditions.length > 0 && { whereClause: allOf(conditions) }),
  });
  return { whole, asked };
};

/**
 * Keeps the strata that the statement's equalities choose. FILTER, CASE and outer queries choose
 * rows too, as by `test = 'sodium'`.
 */
const chosenCells = (cells: readonly Cell[], { strata }: Measure, root: SelectStmt): readonly Cell[] => {
  const equalities = findAll('A_Expr', root).filter(({ name }) => lastName(name) === '=');
  const uses = (name: string) => findAll('ColumnRef', root).filter(({ fields }) => lastName(fields) === name);
  return strata.reduce((kept, name, i) => {
    const tests = equalities.filter(({ lexpr }) => lastName(as('ColumnRef', lexpr)?.fields) === name);
    const constants = walk(findAll('A_Const', tests).map(({ sval, ival }) => sval ?? ival));
    const values = new Set(constants.flatMap((one) => Object.values(one).map(String)));
    const chosen = kept.filter(({ stratum }) => values.has(stratum[i] ?? ''));
    return chosen.length > 0 && tests.length === uses(name).length ? chosen : kept;
  }, cells);
};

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

/** Describes the first stratum whose cells differ in their unit or scale. */
const noteOn = (cells: readonly Cell[], { column, unit, strata }: Measure): Note[] => {
  const groups = [...Map.groupBy(cells, ({ stratum }) => JSON.stringify(stratum)).values()];
  const [first, ...others] = groups.filter((own) => pairsOf(own).some(differ));
  if (!first) return [];
  const pair = pairsOf(first).find(differ)!;
  const shown = [...new Set([...pair, ...first])].slice(0, MAX_SHOWN);
  const medians = shown
    .toSorted((a, b) => a.vault.localeCompare(b.vault, 'en') || a.median - b.median)
    .map((cell) => `${`${Number(cell.median.toPrecision(3))} ${cell.unit}`.trim()} in ${cell.vault}`);
  const conditions = strata.map((name, i) => `${name} is ${pair[0].stratum[i] ?? 'NULL'}`).join(' and ');
  const where = `${conditions && ` where ${conditions}`}${others.length > 0 ? `, and in ${others.length} more of its groups` : ''}`;
  const finding = haveOtherUnits(...pair)
    ? `The asked rows mix units of ${column}${where}: its median is ${medians.join(', ')}. Convert ${column} and ${unit}`
    : `The sites differ in ${column}${where}: its median is ${medians.join(', ')}. If their units differ, convert it`;
  const text = printable(
    `${finding} by a mapping such as computed: [{ column: ${column}, sql: "${column} / FACTOR" }].`,
  );
  return [noteOf('units-differ', text, { columns: [column], sites: [...new Set(pair.map(({ vault }) => vault))] })];
};

const notesOn = async (measure: Measure, statement: PlainStatement, pool: Pool, { scratch, postgres }: Sources) => {
  const { whole, asked } = queriesOf(measure, statement.select, postgres);
  const notesFrom = async (select: SelectStmt, tables = pool.tables): Promise<Note[]> => {
    const [rows = []] = await inDuckDb({ ...statement, select }, { ...pool, tables }, scratch.sql, postgres);
    const cells = rows.map(([count, quartiles, vault, unit, ...stratum]): Cell => {
      const [low = 0, median = 0, high = 0] = JSON.parse(quartiles!) as number[];
      return { rows: Number(count), low, median, high, vault: vault!, unit: unit ?? '', stratum };
    });
    return noteOn(chosenCells(cells, measure, statement.select), measure);
  };
  const alone = pool.tables.filter(({ name }) => name === measure.read.name);
  if (pool.rows > MAX_JOINED_ROWS && pool.tables.length > 1 && (await notesFrom(whole, alone)).length === 0) return [];
  // A correlated subquery can't run on its own.
  return notesFrom(asked).catch(() => notesFrom(whole, alone));
};

/** `text` is one statement that the planner has accepted. */
export const unitNotes = async (text: string, sources: Sources): Promise<Note[]> => {
  const { scratch, postgres, tables, stored } = sources;
  const notes: Note[] = [];
  try {
    const statement = plainStatement(text, tables, postgres);
    const allMeasures = measuresOf(statement);
    const amounts = amountsAmong(allMeasures, statement);
    const measures = allMeasures.filter(
      ({ unit, read }) => unit ?? stored.filter(({ table }) => table === read.table.name).length > 1,
    );
    if (measures.length + amounts.length === 0) return [];
    const needsColumn = (name: string) =>
      statement.needsColumn(name) ||
      measures.some(({ unit }) => unit === name) ||
      amounts.some(({ currency }) => currency.name === name);
    // The pool has the column `vault` for a text that names it.
    const pool = await poolOf(scratch.sql, { ...statement, text: `${statement.text} -- vault`, needsColumn }, stored);
    for (const amount of amounts)
      notes.push(...(await currencyNotes(amount, statement, { pool, sql: scratch.sql, postgres })));
    for (const measure of measures) notes.push(...(await notesOn(measure, statement, pool, sources)));
  } catch (cause) {
    scratch.signal.throwIfAborted();
    if (!(cause instanceof Error)) throw cause;
    notes.push(
      noteOf('units-not-compared', `The sites' units could not be compared (${cause.message.split('\n')[0]}).`),
    );
  }
  return distinctNotes(notes);
};
