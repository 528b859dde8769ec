/**
 * Plans a report (ADR 0065). Each statement is split into the person's part, the private aggregates
 * and the post-processing. Planning asks no cluster, and follows from the text and the catalogue
 * alone. Each phase has a folder, and imports only the phases before it:
 *
 *   parse      text -> syntax trees
 *   bind       names -> the catalogue's tables and columns
 *   lower      SQL within one person -> relations and expressions of the plan
 *   split      aggregates across people -> cells, sums and post-processing
 *   assemble   trees and sums -> the plan that is signed
 *
 * docs/design/planner.md follows one statement through them.
 */
import type { SelectStmt } from 'libpg-query';
import type { Catalogue, Identifier } from '@scs/protocol/catalogue';
import { distinctNotes } from '@scs/protocol/core';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { relationsIn, withColumnsLinkedIn } from './algebra/tables-read.ts';
import { PostgresError, type Postgres } from './postgres/postgres.ts';
import { identifierIn, matchingBy, reportJoin, tablesOfSides } from './bind/join-identifier.ts';
import { withDeclaredMeaning } from './bind/declared/statement.ts';
import { columnWarnings } from './bind/column-warnings.ts';
import { tablesNamedIn } from './bind/links.ts';
import { tablesTogether } from './bind/several-tables.ts';
import type { Over } from './assemble/assemble.ts';
import { aggregatesOf, distinctAggregates, furtherOf, overOf } from './assemble/sums-statements.ts';
import { checkAggregates } from './assemble/check-plan.ts';
import { translateExpression } from './lower/expression.ts';
import { preliminariesOf, type PlannedStatement, type Report } from './model.ts';
import { parseStatements, type ParsedStatement } from './parse/parse.ts';
import { requirePublic, withPositiveDivisors } from './split/post-processing.ts';
import { planOutermost, planQuery } from './split/query.ts';
import { Refusal, type SqlSource } from './refusal.ts';
import type { Context } from './bind/scope.ts';
import { signedText } from './parse/signed-text.ts';
import { commonChoice } from './parse/vault-choice.ts';
import { PreliminaryQuestions } from './assemble/preliminary.ts';

/** Runs the post-processing over no cells, so that its mistakes show before anything is paid. */
const checkPostProcessing = (
  { postProcessing: { sql: postProcessing }, blocks }: PlannedStatement,
  { tokens }: ParsedStatement,
  postgres: Postgres,
): void => {
  try {
    const noCells = blocks.map(() => '[]');
    postgres.query(`SELECT FROM (${postProcessing}) checked LIMIT 0`, noCells);
  } catch (error) {
    if (!(error instanceof PostgresError)) throw error;
    // PostgreSQL saw the rewritten statement, so the word that it points at is sought in the text.
    const position = (error.position ?? 0) - 'SELECT FROM ('.length;
    const word = /^(\w+|'[^']*'|[^\w\s]+)/.exec(postProcessing.slice(Math.max(0, position)))?.[0]?.toLowerCase();
    const at = tokens.find(({ text }) => text.toLowerCase() === word)?.start;
    const hint = /round\(double/.test(error.message) ? ' Cast the number with ::numeric.' : '';
    throw new Refusal('SqlInvalid', `PostgreSQL refuses this: ${error.message}.${hint}`, at);
  }
};

const postProcessingOf = (select: SelectStmt, postgres: Postgres): PlannedStatement['postProcessing'] => {
  const positive = withPositiveDivisors(select);
  return {
    sql: postgres.deparse({ SelectStmt: select }),
    positiveSql: positive && postgres.deparse({ SelectStmt: positive }),
  };
};

type Base = Pick<Context, 'postgres' | 'tables'>;

/** The context in which a statement begins. It hands the earlier phases their way back in. */
export const contextOf = (
  { choices, select, warnings = [] }: ParsedStatement,
  base: Base,
  report: Context['report'],
): Context => ({
  ...base,
  report,
  choices,
  hasDeclaredKeys: tablesNamedIn(select, base.tables).some(({ subject, key, links }) => subject ?? key ?? links),
  outermost: select,
  blocks: [],
  selection: { measures: [], isAggregated: false },
  warnings: [...warnings],
  named: new Map(),
  outer: [],
  planQuery,
  translate: translateExpression,
});

const overOfStatement = ({ report: { matching, reads = [] }, blocks }: Context): Over => {
  if (!matching) return [...new Set(reads.map(({ table }) => table.name))];
  return {
    identifier: matching.identifier.column,
    domains: [],
    further: furtherOf(tablesOfSides([{ matching, blocks }])),
  };
};

const checkEventsApply = ({ choices, blocks, report }: Context): void => {
  const [location] = [...choices].find(([, { events }]) => events !== undefined) ?? [];
  const trees = blocks.flatMap(({ groupings }) => groupings.map(({ relation }) => relation));
  if (location === undefined || report.matching || relationsIn(trees).some(({ operator }) => operator.op === 'product'))
    return;
  const message =
    'Only a join limits the events of a person, and only if several rows match several. Leave out events.';
  throw new Refusal('SqlInvalid', message, location);
};

const planIn = (parsed: ParsedStatement, base: Base, report: Context['report']): PlannedStatement => {
  const questions = new PreliminaryQuestions(parsed.text);
  const context = { ...contextOf(parsed, base, report), preliminary: report.matching ? undefined : questions };
  const { select: whole, columns } = requirePublic(planOutermost(parsed.select, context), parsed.select.targetList);
  const { select, blocks } = questions.remaining(context.blocks, whole, columns);
  const { limitCount: _count, limitOffset: _offset, limitOption: _option, ...unlimited } = select;
  const { postgres } = context;
  checkEventsApply(context);
  const over = overOfStatement(context);
  const ofColumns = columnWarnings(parsed.select, base.tables);
  const statement = {
    text: parsed.text,
    title: parsed.title,
    blocks,
    aggregates: blocks.flatMap((block) => aggregatesOf(over, block)),
    columns,
    postProcessing: postProcessingOf(select, postgres),
    unlimitedPostProcessing: postProcessingOf(unlimited, postgres),
    aggregatesChosenRows: context.selection.isAggregated,
    warnings: distinctNotes([...context.warnings, ...ofColumns]),
    preliminary: [...questions.open.values()],
    notes: distinctNotes([...questions.notes, ...ofColumns]),
    mayBeBiased: questions.mayBeBiased,
  };
  if (blocks.length > 0) checkAggregates(statement.aggregates, over, base.tables, parsed.text);
  for (const question of statement.preliminary)
    checkAggregates(question.statement.aggregates, over, base.tables, parsed.text);
  checkPostProcessing(statement, parsed, postgres);
  return statement;
};

const isUnknownColumn = ({ detail }: Refusal, name: string): boolean =>
  detail?.kind === 'unknownColumn' && detail.column === name;

/** The identifier takes the subject's place in a join, and so it does in all advice. */
export const refusalInJoin = (refusal: Refusal, { name }: Identifier): Refusal => {
  const { code, message, location, detail } = refusal;
  const instead = `write ${name} in place of subject.`;
  if (detail?.kind === 'subjectLeavesVault')
    return new Refusal(code, `${message} Outside of that subquery, ${instead}`, location);
  if (isUnknownColumn(refusal, 'subject'))
    return new Refusal(code, `This statement matches people by ${name}, so ${instead}`, location);
  // Such a table is joined within its Vault, where the subject stays.
  if (detail?.kind === 'lacksIdentifier') return refusal;
  return new Refusal(code, message.replaceAll(/\bsubject\b/g, name), location);
};

const planJoin = (parsed: ParsedStatement, base: Base, identifier: Identifier) => {
  const report: Context['report'] = { matching: matchingBy(identifier, parsed.select, base.tables) };
  try {
    // Sources are planned once for each node, so a second attempt needs a tree of its own.
    return { ...report, statement: planIn({ ...parsed, select: structuredClone(parsed.select) }, base, report) };
  } catch (error) {
    throw error instanceof Refusal ? refusalInJoin(error, identifier) : error;
  }
};

/** Only a join has the column `vault`. Elsewhere the Vaults' parts are masked and added up. */
const withAdviceOnVaults = (error: unknown, table: Table | undefined): unknown => {
  if (!(error instanceof Refusal) || !table || !isUnknownColumn(error, 'vault')) return error;
  const message = `Only a join has the column vault, because other answers are one sum over all Vaults. Ask each Vault in a question of its own, as in FROM ${table.name}(vaults => 'alder/main'). kubectl symphony describe ${table.name} lists them.`;
  return new Refusal(error.code, message, error.location);
};

const hasKeyInSingleRow = ({ onePerSubject, columns }: Table): boolean =>
  onePerSubject === true && columns.some(({ type }) => type === 'key');

const withPairedRows = (table: Table): Table => {
  const { onePerSubject: _, ...paired } = table;
  return hasKeyInSingleRow(table) ? { ...paired, maxRows: 1 } : table;
};

/**
 * A join looks a person's single row up through an aggregate, after which its keys can't be counted
 * or joined on. Pairing the rows keeps them. Undefined if the statement is refused that way too.
 */
const planWithPairedRows = (parsed: ParsedStatement, base: Base) => {
  if (!base.tables.some(hasKeyInSingleRow)) return undefined;
  const tables = base.tables.map(withPairedRows);
  const report: Context['report'] = {};
  try {
    const statement = planIn({ ...parsed, select: structuredClone(parsed.select) }, { ...base, tables }, report);
    const declared = ({ name }: Table): Table => base.tables.find((table) => table.name === name)!;
    return { statement, reads: (report.reads ?? []).map((read) => ({ ...read, table: declared(read.table) })) };
  } catch (error) {
    if (error instanceof Refusal) return undefined;
    throw error;
  }
};

/**
 * A statement is a join only if it can't be planned without an identifier, whose name could also be
 * an alias.
 */
const planStatement = (
  parsed: ParsedStatement,
  base: Base,
): Context['report'] & { readonly statement: PlannedStatement } => {
  const report: Context['report'] = {};
  try {
    const statement = planIn(parsed, base, report);
    return { ...report, statement };
  } catch (error) {
    const identifier = error instanceof Refusal ? identifierIn(parsed.select, base.tables) : undefined;
    if (identifier) return planJoin(parsed, base, identifier);
    const paired = error instanceof Refusal && error.detail?.kind === 'joinedKey' && planWithPairedRows(parsed, base);
    if (!paired) throw withAdviceOnVaults(error, report.table);
    return paired;
  }
};

/**
 * `today` is the date for current_date. Without it, as for a text that was signed, current_date is
 * refused. Throws SqlError.
 */
export const planReport = (given: SqlSource, catalogue: Catalogue, postgres: Postgres, today?: string): Report => {
  const base = { postgres, tables: tablesOf(catalogue) };
  let start = 0;
  const signed = signedText(given, catalogue, postgres, today);
  const design = given.lookalike && { lookalike: given.lookalike };
  const source = { ...signed.source, ...design };
  try {
    const planned = parseStatements(source.text, postgres).map((parsed) => {
      start = parsed.tokens[0]!.start;
      const meant = withDeclaredMeaning(parsed.select, base.tables, postgres);
      const { statement, reads = [], matching } = planStatement({ ...parsed, ...meant }, base);
      const { choices } = parsed;
      return { statement: { ...statement, ...design }, blocks: statement.blocks, reads, matching, choices, start };
    });
    const asking = planned.filter(({ statement }) => statement.blocks.length > 0);
    const join = reportJoin(asking, catalogue);
    const reads = planned.flatMap((one) => one.reads);
    const tables = join?.sides.flatMap(({ table, further }) => [table, ...further]) ?? tablesTogether(reads, catalogue);
    const over = overOf({ tables, join });
    // One statement can put two tables of another on the same side, which changes that one's keys.
    const statements = planned.map(({ statement }) =>
      join && tables.length > join.sides.length
        ? { ...statement, aggregates: statement.blocks.flatMap((block) => aggregatesOf(over, block)) }
        : statement,
    );
    const aggregates = distinctAggregates(statements);
    if (aggregates.length > 0) checkAggregates(aggregates, over, base.tables, source.text);
    const vaults = join ? undefined : commonChoice(asking);
    const asked = statements.flatMap((one) => [one, ...(one.preliminary ?? []).map(({ statement }) => statement)]);
    const trees = distinctAggregates(asked).map(({ relation }) => relation);
    const read = withColumnsLinkedIn(trees, tables, base.tables);
    const report = { source, today: signed.today, table: tables[0], tables: read, join, vaults, statements };
    return preliminariesOf(report).length > 0 ? { ...report, catalogue } : report;
  } catch (error) {
    throw error instanceof Refusal ? signed.locate(error, start) : error;
  }
};
