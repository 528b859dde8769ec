/**
 * Plans a SELECT whose rows stay in the Vaults, one for each person (ADR 0124). It goes through a
 * report's phases, but nothing is split off: a model or an audience takes the rows.
 */
import type { SelectStmt } from 'libpg-query';
import type { Catalogue, Identifier } from '@scs/protocol/catalogue';
import { distinctNotes, noteOf, type Note } from '@scs/protocol/core';
import type { VaultChoice } from '@scs/protocol/resources';
import {
  MAX_ROW_COLUMNS,
  tablesOf,
  type Aggregate,
  type Expression,
  type RowsPlan,
  type Table,
} from '@scs/protocol/sql';
import type { Postgres } from './postgres/postgres.ts';
import { targetsOf } from './postgres/syntax-tree.ts';
import { valuesOf } from './algebra/facts.ts';
import { hasOneRowEach, isGroupedBySubject } from './algebra/one-row.ts';
import { aggregate, filter, isPerPerson, project, type PersonRelation } from './algebra/relation.ts';
import { withColumnsLinkedIn } from './algebra/tables-read.ts';
import { overflowsIn } from './algebra/product.ts';
import type { ValueSet } from './algebra/value-set.ts';
import { column, keyOf, misusedIdentity, type Value } from './algebra/value.ts';
import { assembleRows } from './assemble/assemble.ts';
import { checkRows } from './assemble/check-plan.ts';
import { identifierIn, matchingBy } from './bind/join-identifier.ts';
import type { Context } from './bind/scope.ts';
import { withDeclaredMeaning } from './bind/declared/statement.ts';
import { tablesTogether } from './bind/several-tables.ts';
import { parseStatements } from './parse/parse.ts';
import { signedText, type SignedText } from './parse/signed-text.ts';
import { commonChoice } from './parse/vault-choice.ts';
import { contextOf, refusalInJoin } from './plan-report.ts';
import { Refusal, type RefusalCode, type SqlError, type SqlSource } from './refusal.ts';
import { planOutermost } from './split/query.ts';

export interface RowColumn extends Value {
  readonly name: string;
  /** The values that the catalogue and the statement allow it. */
  readonly values: ValueSet;
  /** Equal for two columns that are computed alike. */
  readonly definition: string;
  /** Makes an error that points at the column. */
  readonly refusal: (code: RefusalCode, message: string) => SqlError;
}

export interface PlannedRows extends Pick<SignedText, 'source' | 'today'> {
  readonly tables: readonly Table[];
  readonly vaults: VaultChoice | undefined;
  readonly warnings: readonly Note[];
  /** The name under which the statement selects the person. */
  readonly subject: string;
  /** Whether a report over these rows knows that a person has one, without grouping them. */
  readonly isPerPerson: boolean;
  /** The select list without `subject`. */
  readonly columns: readonly RowColumn[];
  /** Makes an error that points at the statement. */
  readonly refusal: RowColumn['refusal'];
  /** Gives the checked plan of integers that are built from the columns. Throws SqlError. */
  readonly plan: (integers: readonly Expression[]) => RowsPlan;
}

interface RowsOptions {
  /** People are matched across Vaults by it. Such rows have columns, but no tables and no plan. */
  readonly matchedBy?: Identifier;
  /** A person may have several rows, and then has the greatest of each integer. */
  readonly mergesRows?: boolean;
  /** Changes the statement before it is planned. It may throw Refusal. */
  readonly rewrite?: (select: SelectStmt) => SelectStmt;
}

const SEVERAL_ROWS =
  'A person can have several rows here. Write GROUP BY subject, with an aggregate such as max(...) or count(*) for each other column.';
const ONE_ROW_HINT = ' A table that has one row for each person can say so, with rows: one-per-subject.';

const plannedInVault = (select: SelectStmt, context: Context) => {
  try {
    return planOutermost(select, context);
  } catch (error) {
    const identifier = error instanceof Refusal && !context.report.matching && identifierIn(select, context.tables);
    if (!identifier) throw error;
    const message = `These rows stay in their Vault, so people can't be matched by ${identifier.name} here. Select subject, and join the tables of one Vault with USING (subject).`;
    throw new Refusal('SqlUnsupported', message, error.location);
  }
};

const planPeople = (select: SelectStmt, context: Context) => {
  const query = plannedInVault(select, context);
  const subject = query.kind === 'private' && query.columns.find(({ value }) => value.type === 'subject');
  if (!subject) {
    const message =
      'This needs the rows of people. Begin with SELECT subject, and aggregate only with GROUP BY subject.';
    throw new Refusal('SqlInvalid', message, select.targetList);
  }
  const limit = select.limitCount ?? select.limitOffset;
  if (limit)
    throw new Refusal('SqlMixesPeople', 'LIMIT would choose among people. Choose them with WHERE or HAVING.', limit);
  // An outer join can leave the selected subject NULL, and such a row is nobody's.
  const rows = filter(query.relation, subject.value.expression);
  // A caller may use a column many times, and the plan holds its expression once.
  const named = query.columns.map(({ value }, i) => ({ name: `_column${i}`, value: value.expression }));
  const columns = query.columns.map(({ name, value }, i) => ({
    name,
    value: { ...value, expression: column(named[i]!.name), definition: keyOf(value.expression) },
  }));
  return { ...query, relation: project(rows, named), columns };
};

const limitWarnings = (relation: PersonRelation): Note[] =>
  overflowsIn(relation).map(({ limit }) =>
    noteOf(
      'join-limit',
      `A join pairs at most ${limit} rows of a person, the latest, and nothing counts who has more. Raise the limit with events => in FROM.`,
    ),
  );

const rowsPlan = (tables: readonly Table[], relation: PersonRelation, integers: readonly Expression[]): RowsPlan => {
  if (integers.length > MAX_ROW_COLUMNS)
    throw new Refusal('SqlTooLarge', `A row has ${MAX_ROW_COLUMNS} numbers at most. Select fewer columns.`, undefined);
  const over = tables.map(({ name }) => name);
  if (isGroupedBySubject(relation)) return assembleRows(over, relation, integers);
  const greatest = integers.map((value, i): Aggregate => ({ name: `_row${i}`, fn: 'max', value }));
  const columns = greatest.map(({ name }) => column(name));
  return assembleRows(over, aggregate(relation, [], greatest, undefined).relation, columns);
};

/** Plans the one SELECT of a text. `today` is the date for current_date. Throws SqlError. */
export const planRows = (
  given: SqlSource,
  catalogue: Catalogue,
  postgres: Postgres,
  today?: string,
  { matchedBy, mergesRows = false, rewrite = (select) => select }: RowsOptions = {},
): PlannedRows => {
  const { locate: locateInText, ...signed } = signedText(given, catalogue, postgres, today);
  const locate: SignedText['locate'] = (refusal, at) =>
    locateInText(matchedBy ? refusalInJoin(refusal, matchedBy) : refusal, at);
  let start = 0;
  const locating = <T>(work: () => T): T => {
    try {
      return work();
    } catch (error) {
      throw error instanceof Refusal ? locate(error, start) : error;
    }
  };
  const refusalAt =
    (at?: object): RowColumn['refusal'] =>
    (code, message) =>
      locate(new Refusal(code, message, at), start);
  return locating(() => {
    const [parsed, second] = parseStatements(signed.source.text, postgres);
    if (!parsed || second) throw new Refusal('SqlInvalid', 'Write exactly one SELECT.', second?.tokens[0]?.start);
    start = parsed.tokens[0]!.start;
    const meant = withDeclaredMeaning(parsed.select, tablesOf(catalogue), postgres);
    const select = rewrite(meant.select);
    const report = matchedBy ? { matching: matchingBy(matchedBy, select, tablesOf(catalogue)) } : {};
    const context = contextOf({ ...parsed, ...meant, select }, { postgres, tables: tablesOf(catalogue) }, report);
    const { relation, columns } = planPeople(select, context);
    if (!mergesRows && !hasOneRowEach(relation))
      throw new Refusal(
        'SqlInvalid',
        SEVERAL_ROWS + (matchedBy ? '' : ONE_ROW_HINT),
        select.groupClause ?? select.fromClause,
      );
    const tables = tablesTogether(context.report.reads ?? [], catalogue);
    const targets = targetsOf(select);
    return {
      ...signed,
      tables: withColumnsLinkedIn([relation], tables, context.tables),
      vaults: matchedBy ? undefined : commonChoice([{ choices: parsed.choices, start }]),
      warnings: distinctNotes([...context.warnings, ...limitWarnings(relation)]),
      subject: columns.find(({ value }) => value.type === 'subject')!.name,
      isPerPerson: isPerPerson(relation),
      columns: columns.flatMap(({ name, value }, i) => {
        // A star stands for several columns.
        const at = targets.length === columns.length ? targets[i]! : targets;
        if (value.type === 'key') throw misusedIdentity(value, at);
        if (value.type === 'subject') return [];
        return { ...value, name, values: valuesOf(value.expression, relation.facts), refusal: refusalAt(at) };
      }),
      refusal: refusalAt(),
      plan: (integers) =>
        locating(() => {
          const plan = rowsPlan(tables, relation, integers);
          checkRows(plan, context.tables);
          return plan;
        }),
    };
  });
};
