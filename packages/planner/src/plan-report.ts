/**
 * Plans a report. Each statement is split into the person's part, the private aggregates and the post-processing.
 * Planning asks no cluster, and follows from the text and the catalogue alone. Each phase has a folder, and imports
 * only the phases before it:
 *
 *   parse      text -> syntax trees
 *   bind       names -> the catalogue's tables and columns
 *   lower      SQL within one person -> relations and expressions of the plan
 *   split      aggregates across people -> cells, sums and post-processing
 *   assemble   trees and sums -> the plan that is signed
 *
 * docs/design/planner.md follows one statement through them.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { remembered } from '@scs/protocol/core';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { withColumnsLinkedIn } from './algebra/tables-read.ts';
import type { Postgres } from './postgres/postgres.ts';
import { reportJoin } from './bind/join-identifier.ts';
import { withDeclaredMeaning } from './bind/declared/statement.ts';
import { choicesWithOwners, withFurtherColumns } from './bind/further-columns.ts';
import { choicesWithLists } from './bind/site-column.ts';
import { tablesTogether } from './bind/several-tables.ts';
import { distinctAggregates, overOf, withAggregatesOver } from './assemble/sums-statements.ts';
import { checkAggregates, hasRoomForLosses } from './assemble/check-plan.ts';
import { preliminariesOf, type Block, type PlannedStatement, type Report } from './model.ts';
import { parseStatements, type ParsedStatement } from './parse/parse.ts';
import { withSideSearches } from './plan-side-searches.ts';
import { planStatement } from './plan-statement.ts';
import { Refusal, SqlError, type SqlSource } from './refusal.ts';
import type { Matching, TableRead } from './bind/scope.ts';
import { signedText } from './parse/signed-text.ts';
import { withNearestJoin } from './nearest-join.ts';
import { commonChoice, type TableChoices } from './parse/vault-choice.ts';
import { withCentredIndicators } from './assemble/indicators.ts';
import { plansBy } from './choose-plan.ts';
import { plannersFrom } from './version.ts';

/** A statement that was planned alone, with all that must agree with the other statements. */
interface ReportPart {
  readonly statement: PlannedStatement;
  readonly blocks: readonly Block[];
  readonly reads: readonly TableRead[];
  /** Set if the statement matches people across Vaults, by an identifier such as an email. */
  readonly matching: Matching | undefined;
  readonly choices: TableChoices;
  /** The byte of the text at which the statement begins. */
  readonly start: number;
}

const planPart = (
  parsed: ParsedStatement,
  { lookalike, planner }: SqlSource,
  tables: readonly Table[],
  catalogue: Catalogue,
  postgres: Postgres,
): ReportPart => {
  const rewritten = withDeclaredMeaning(parsed.select, tables, postgres);
  const {
    statement: plain,
    reads = [],
    matching,
    sites,
  } = planStatement({ ...parsed, ...rewritten }, { postgres, tables, planner, catalogue });
  const statement = withCentredIndicators(plain);
  const choices = choicesWithLists(parsed.choices, { reads, ...(sites && { sites }) });
  const read = (matching?.reads ?? reads).map(({ table }) => table);
  return {
    statement: lookalike ? { ...statement, lookalike } : statement,
    blocks: withItsPreliminaries(statement).flatMap(({ blocks }) => blocks),
    reads,
    matching,
    choices: choicesWithOwners(parsed, choices, read, matching !== undefined),
    start: parsed.tokens[0]!.start,
  };
};

const withItsPreliminaries = (statement: PlannedStatement): PlannedStatement[] => [
  statement,
  ...(statement.preliminary ?? []).flatMap((question) => (question.ofSide ? [] : question.statement)),
];

/** Finds the tables and Vaults of all statements, and checks that one Task can ask them. */
const combineParts = (
  parts: readonly ReportPart[],
  text: string,
  catalogue: Catalogue,
  knownTables: readonly Table[],
): Omit<Report, 'source' | 'today' | 'planner' | 'older'> => {
  const askingParts = parts.filter(({ blocks }) => blocks.length > 0);
  const join = reportJoin(askingParts, catalogue);
  const reads = parts.flatMap((part) => part.reads);
  const tables = join?.sides.flatMap(({ table, further }) => [table, ...further]) ?? tablesTogether(reads, catalogue);
  const over = overOf({ tables, join });

  // A side of a join is a set of tables that a Vault reads together. One statement can merge two
  // sides of another statement. The hashes of that statement's aggregates must then be computed
  // again.
  const hasSharedSide = join !== undefined && tables.length > join.sides.length;
  const statements = parts.map(({ statement }) =>
    hasSharedSide ? withCentredIndicators(withAggregatesOver(over, statement)) : statement,
  );
  const aggregates = distinctAggregates(statements);
  if (aggregates.length > 0) checkAggregates(aggregates, over, knownTables, text);

  const vaults = join ? undefined : commonChoice(askingParts);
  const trees = distinctAggregates(statements.flatMap(withItsPreliminaries)).map(({ relation }) => relation);
  return { table: tables[0], tables: withColumnsLinkedIn(trees, tables, knownTables), join, vaults, statements };
};

const planOnce = (
  given: SqlSource,
  catalogue: Catalogue,
  postgres: Postgres,
  today?: string,
  advises = false,
): Report => {
  const tables = tablesOf(catalogue);
  const signed = signedText(given, catalogue, postgres, today);
  const { lookalike, planner } = given;
  const source = { ...signed.source, ...(lookalike && { lookalike }), ...(planner !== undefined && { planner }) };
  // A refusal without a place of its own points at the start of the latest statement.
  let start = 0;
  const planAlone = (text: string): Report => planOnce({ text, name: given.name, planner }, catalogue, postgres);
  let latest: ParsedStatement | undefined;
  const parse = (): ParsedStatement[] => parseStatements(source.text, postgres);
  const planOver = (knownTables: readonly Table[]): Report => {
    const parts: ReportPart[] = [];
    for (const parsed of parse()) {
      start = parsed.tokens[0]!.start;
      latest = parsed;
      const part = planPart(parsed, given, knownTables, catalogue, postgres);
      parts.push({ ...part, statement: withSideSearches(part.statement, planAlone) });
    }
    const combined = combineParts(parts, source.text, catalogue, knownTables);
    const asked = distinctAggregates(combined.statements.flatMap(withItsPreliminaries));
    const measuresLosses = hasRoomForLosses(asked, overOf(combined), knownTables, source.text);
    const planned = { source, today: signed.today, planner: plannersFrom(planner)[0]!, older: [] };
    const report = { ...planned, ...combined, measuresLosses };
    return preliminariesOf(report).length > 0 ? { ...report, catalogue } : report;
  };
  try {
    return withFurtherColumns(tables, parse, planOver);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const runs = (text: string): boolean => isPlannedAsJoin(text, catalogue, postgres);
    const advised = advises && latest ? withNearestJoin(error, latest, { tables, postgres }, runs) : error;
    throw signed.locate(advised, start);
  }
};

const isPlannedAsJoin = (text: string, catalogue: Catalogue, postgres: Postgres): boolean => {
  try {
    return planOnce({ text, name: '' }, catalogue, postgres).join !== undefined;
  } catch (error) {
    if (error instanceof SqlError) return false;
    throw error;
  }
};

/**
 * `today` is the date for current_date. Without it, as for a text that was signed, current_date is
 * refused. Throws SqlError.
 */
export const planReport = (given: SqlSource, catalogue: Catalogue, postgres: Postgres, today?: string): Report => {
  const planners = plannersFrom(given.planner);
  const refusals = new Map<number, SqlError>();
  const planOf = remembered((planner: number): Report | undefined => {
    if (refusals.has(planner)) return undefined;
    const isNewest = planner === planners[0];
    try {
      const source = isNewest ? given : { ...given, planner };
      const report = postgres.limited(() => planOnce(source, catalogue, postgres, today, isNewest));
      return { ...report, older: plansBy(plannersFrom(planner).slice(1), planOf) };
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      refusals.set(planner, error);
      return undefined;
    }
  });
  // An older planner's plans can be smaller, and may still fit into a Task.
  const [report] = plansBy(planners, planOf);
  if (!report) throw refusals.get(planners[0]!)!;
  return report;
};
