/**
 * Takes one statement of a report through the phases that plan-report.ts lists. `planStatement`
 * first plans it within each Vault. If that is refused, it tries a join across Vaults, or another
 * way to join the tables that have one row for each person.
 */
import type { SelectStmt } from 'libpg-query';
import type { Catalogue, Identifier } from '@scs/protocol/catalogue';
import { distinctNotes } from '@scs/protocol/core';
import { MAX_JOINED_VAULTS, type Table } from '@scs/protocol/sql';
import { relationsIn } from './algebra/tables-read.ts';
import { PostgresError, type Postgres } from './postgres/postgres.ts';
import { approvedSides, identifierIn, identifierBetween, tablesOfSides } from './bind/join-identifier.ts';
import { columnWarnings } from './bind/column-warnings.ts';
import { siteUseIn } from './bind/site-column.ts';
import { withPlainIdentifier } from './bind/identifier-spellings.ts';
import { tablesNamedIn } from './bind/links.ts';
import type { Over } from './assemble/assemble.ts';
import { aggregatesOf, furtherOf, questionOver } from './assemble/sums-statements.ts';
import { checkAggregates } from './assemble/check-plan.ts';
import { translateExpression } from './lower/expression.ts';
import type { PlannedStatement } from './model.ts';
import type { ParsedStatement } from './parse/parse.ts';
import { requirePublic, withPositiveDivisors } from './split/post-processing.ts';
import { unmatchedTotalNotes } from './split/federated/unmatched-totals.ts';
import { planOutermost, planQuery } from './split/query.ts';
import { planJoin } from './plan-join.ts';
import { Refusal } from './refusal.ts';
import type { Context } from './bind/scope.ts';
import { PreliminaryQuestions } from './assemble/preliminary.ts';

type BaseContext = Pick<Context, 'postgres' | 'tables' | 'planner'> & { readonly catalogue?: Catalogue };

/** A planned statement, and the tables that it has read. */
type StatementWithReads = Context['report'] & { readonly statement: PlannedStatement };

const CHECK_PREFIX = 'SELECT FROM (';
/** A name, a quoted text or an operator. */
const FIRST_TOKEN = /^(\w+|'[^']*'|[^\w\s]+)/;

/** Runs the post-processing over no cells, so that its mistakes show before anything is paid. */
const checkPostProcessing = (
  { postProcessing: { sql: postProcessing }, blocks }: PlannedStatement,
  { tokens }: ParsedStatement,
  postgres: Postgres,
): void => {
  try {
    const noCells = blocks.map(() => '[]');
    postgres.query(`${CHECK_PREFIX}${postProcessing}) checked LIMIT 0`, noCells);
  } catch (error) {
    if (!(error instanceof PostgresError)) throw error;
    // PostgreSQL saw the rewritten statement, so the word that it points at is sought in the text.
    const position = Math.max(0, (error.position ?? 0) - CHECK_PREFIX.length);
    const word = FIRST_TOKEN.exec(postProcessing.slice(position))?.[0]?.toLowerCase();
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

const withoutLimit = (select: SelectStmt): SelectStmt => {
  const { limitCount: _count, limitOffset: _offset, limitOption: _option, ...unlimited } = select;
  return unlimited;
};

/**
 * The context in which a statement begins. Earlier phases can't import later ones, so it hands them
 * `planQuery` and `translate`.
 */
export const contextOf = (
  { choices, select, warnings = [] }: ParsedStatement,
  base: BaseContext,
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

/** The tables that the statement's plan runs over, or the sides of its join. */
const overOfStatement = ({ report: { matching, reads = [] }, blocks }: Context, catalogue?: Catalogue): Over => {
  if (!matching) return [...new Set(reads.map(({ table }) => table.name))];
  const sides = tablesOfSides([{ matching, blocks }]);
  const areTooMany = sides.length > MAX_JOINED_VAULTS && catalogue;
  return {
    identifier: matching.identifier.column,
    domains: [],
    further: furtherOf(areTooMany ? approvedSides([{ matching, blocks }], matching.identifier, catalogue) : sides),
  };
};

/** Refuses `events =>` on a table where it would limit nothing. */
const checkEventsApply = ({ choices, blocks, report }: Context): void => {
  const [location] = [...choices].find(([, { events }]) => events !== undefined) ?? [];
  if (location === undefined || report.matching) return;
  const trees = blocks.flatMap(({ groupings }) => groupings.map(({ relation }) => relation));
  if (relationsIn(trees).some(({ operator }) => operator.op === 'product')) return;
  const message =
    'Only a join limits the events of a person, and only if several rows match several. Leave out events.';
  throw new Refusal('SqlInvalid', message, location);
};

/** Makes one attempt to plan the statement. `report` collects the tables that it reads. */
const runPhases = (parsed: ParsedStatement, base: BaseContext, report: Context['report']): PlannedStatement => {
  const { matching } = report;
  const questions = new PreliminaryQuestions(
    parsed.text,
    matching && { identifier: matching.identifier.column, domains: [] },
  );
  const context = {
    ...contextOf(parsed, base, report),
    preliminary: matching && !matching.asksFirst ? undefined : questions,
    sideSearches: questions,
  };
  const { select: whole, columns } = requirePublic(planOutermost(parsed.select, context), parsed.select.targetList);
  const { select, blocks } = questions.remaining(context.blocks, whole, columns);
  checkEventsApply(context);

  const over = overOfStatement(context, base.catalogue);
  const columnNotes = [
    ...columnWarnings(parsed.select, base.tables),
    ...(matching ? unmatchedTotalNotes(blocks, base.tables, matching.identifier) : []),
  ];
  const statement = {
    text: parsed.text,
    title: parsed.title,
    blocks,
    aggregates: blocks.flatMap((block) => aggregatesOf(over, block)),
    columns,
    postProcessing: postProcessingOf(select, base.postgres),
    unlimitedPostProcessing: postProcessingOf(withoutLimit(select), base.postgres),
    aggregatesChosenRows: context.selection.isAggregated,
    warnings: distinctNotes([...context.warnings, ...columnNotes]),
    preliminary: [...questions.open.values()].map((one) => (matching ? questionOver(over, one) : one)),
    ...(questions.openSearches.size > 0 && {
      sideSearches: Array.from(questions.openSearches, ([id, texts]) => ({ id, texts })),
    }),
    notes: distinctNotes([...questions.notes, ...columnNotes]),
    mayBeBiased: questions.mayBeBiased,
  };

  if (blocks.length > 0) checkAggregates(statement.aggregates, over, base.tables, parsed.text);
  for (const question of statement.preliminary)
    checkAggregates(question.statement.aggregates, over, base.tables, parsed.text);
  checkPostProcessing(statement, parsed, base.postgres);
  return statement;
};

const isUnknownColumn = ({ detail }: Refusal, name: string): boolean =>
  detail?.kind === 'unknownColumn' && detail.column === name;

/** Sources are planned once for each node, so a second attempt needs a tree of its own. */
const withFreshTree = (parsed: ParsedStatement): ParsedStatement => ({
  ...parsed,
  select: structuredClone(parsed.select),
});

const hasKeyInSingleRow = ({ onePerSubject, columns }: Table): boolean =>
  onePerSubject === true && columns.some(({ type }) => type === 'key');

const withPairedRows = (table: Table): Table => {
  const { onePerSubject: _, ...paired } = table;
  return hasKeyInSingleRow(table) ? { ...paired, maxRows: 1 } : table;
};

/**
 * Plans again with `maxRows: 1` in place of `onePerSubject`. A join normally reads a table of one
 * row per person through an aggregate, after which its key columns can't be counted or joined on.
 * With `maxRows: 1` the join pairs the rows directly, and the keys stay usable. Returns undefined
 * if the statement is refused that way too.
 */
const planWithPairedRows = (
  parsed: ParsedStatement,
  base: BaseContext,
  report: Context['report'],
): StatementWithReads | undefined => {
  if (!base.tables.some(hasKeyInSingleRow)) return undefined;
  const tables = base.tables.map(withPairedRows);
  try {
    const statement = runPhases(withFreshTree(parsed), { ...base, tables }, report);
    const declared = ({ name }: Table): Table => base.tables.find((table) => table.name === name)!;
    return {
      ...report,
      statement,
      reads: (report.reads ?? []).map((read) => ({ ...read, table: declared(read.table) })),
    };
  } catch (error) {
    if (error instanceof Refusal) return undefined;
    throw error;
  }
};

const planAcrossVaults = (parsed: ParsedStatement, base: BaseContext, identifier: Identifier): StatementWithReads => {
  const select = withPlainIdentifier(parsed.select, identifier, base.tables);
  const plain = { ...parsed, select };
  return planJoin(plain, base, identifier, (matching) => runPhases(withFreshTree(plain), base, { matching }));
};

/**
 * Plans a statement, within each Vault if possible. Naming an identifier such as `email` does not
 * prove that it joins across Vaults, since the name could be an alias. Throws Refusal.
 */
export const planStatement = (parsed: ParsedStatement, base: BaseContext, hasSites = false): StatementWithReads => {
  const between = identifierBetween(parsed, base.tables, base.catalogue);
  if (between) return planAcrossVaults(parsed, base, between);
  const newReport = (): Context['report'] => (hasSites ? { sites: siteUseIn(parsed.select) } : {});
  const report = newReport();
  try {
    const statement = runPhases(parsed, base, report);
    return { ...report, statement };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const identifier = identifierIn(parsed.select, base.tables);
    if (identifier) return planAcrossVaults(parsed, base, identifier);
    // The column comes only now, so that it hides no name of the statement's own, and changes no star.
    if (!hasSites && isUnknownColumn(error, 'vault')) return planStatement(withFreshTree(parsed), base, true);
    const paired = error.detail?.kind === 'joinedKey' ? planWithPairedRows(parsed, base, newReport()) : undefined;
    if (!paired) throw error;
    return paired;
  }
};
