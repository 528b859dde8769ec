/**
 * Plans a SELECT whose rows stay in the Vaults, one for each person (docs/design/models.md, "One row for each person").
 * It goes through a report's phases, but nothing is split off: a model or an audience takes the rows.
 */
import type { SelectStmt } from 'libpg-query';
import type { Catalogue, Identifier } from '@scs/protocol/catalogue';
import { distinctNotes, msg, noteOf, type Message, type Note } from '@scs/protocol/core';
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
import { longTextsOf } from './algebra/long-texts.ts';
import { checkUncountedMatches } from './algebra/overflows.ts';
import type { ValueSet } from './algebra/value-set.ts';
import { column, identifies, keyOf, misusedIdentity, type Value } from './algebra/value.ts';
import { assembleRows } from './assemble/assemble.ts';
import { checkRows } from './assemble/check-plan.ts';
import { identifierIn, matchingBy } from './bind/join-identifier.ts';
import type { Context, Query } from './bind/scope.ts';
import { withDeclaredMeaning } from './bind/declared/statement.ts';
import { choicesWithOwners, withFurtherColumns } from './bind/further-columns.ts';
import { tablesTogether } from './bind/several-tables.ts';
import { parseStatements, type ParsedStatement } from './parse/parse.ts';
import { signedText, type SignedText } from './parse/signed-text.ts';
import { commonChoice } from './parse/vault-choice.ts';
import { refusalInJoin } from './plan-join.ts';
import { contextOf } from './plan-statement.ts';
import { Refusal, SUBJECT, type RefusalCode, type SqlError, type SqlSource } from './refusal.ts';
import { planOutermost } from './split/query.ts';

/** Limits that fit a number in local files. Of the `people` with a value, `beyond` exceed them. */
export type MeasuredLimits = Readonly<Record<'low' | 'high' | 'people' | 'beyond', number>>;

export interface RowColumn extends Value {
  readonly name: string;
  /** The values that the catalogue and the statement allow it. */
  readonly values: ValueSet;
  /** A rehearsal adds these to a number without a range. Only advice reads them. */
  readonly measured?: MeasuredLimits | undefined;
  /** Equal for two columns that are computed alike. */
  readonly definition: string;
  /** Makes an error that points at the column. */
  readonly refusal: (code: RefusalCode, message: Message) => SqlError;
}

export interface PlannedRows extends Pick<SignedText, 'source' | 'today'> {
  readonly tables: readonly Table[];
  readonly vaults: VaultChoice | undefined;
  readonly warnings: readonly Note[];
  readonly relation: PersonRelation;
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
  /**
   * The identifier by which people are matched across Vaults. With it, the result's `tables` and
   * `plan` are of no use.
   */
  readonly matchedBy?: Identifier;
  /** Allows a person several rows. The plan merges them by taking the maximum of each integer. */
  readonly mergesRows?: boolean;
  /** Changes the statement before it is planned. It may throw Refusal. */
  readonly rewrite?: (select: SelectStmt) => SelectStmt;
}

const SEVERAL_ROWS = msg`A person can have several rows here. Write GROUP BY ${SUBJECT}, with an aggregate such as max(...) or count(*) for each other column.`;
const ONE_ROW_HINT = ' A table that has one row for each person can say so, with rows: one-per-subject.';

/** Turns refusals into errors that point into the user's text. */
class ErrorLocator {
  /** A refusal without a place of its own points at this byte. */
  statementStart = 0;
  readonly #locateInText: SignedText['locate'];
  readonly #matchedBy: Identifier | undefined;

  constructor(locateInText: SignedText['locate'], matchedBy: Identifier | undefined) {
    this.#locateInText = locateInText;
    this.#matchedBy = matchedBy;
  }

  /** Throws SqlError where the work throws Refusal. */
  run<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      throw error instanceof Refusal ? this.#locate(error) : error;
    }
  }

  refusalAt(at?: object): RowColumn['refusal'] {
    return (code, message) => this.#locate(new Refusal(code, message, at));
  }

  #locate(refusal: Refusal): SqlError {
    return this.#locateInText(this.#matchedBy ? refusalInJoin(refusal, this.#matchedBy) : refusal, this.statementStart);
  }
}

const parseOnlyStatement = (text: string, postgres: Postgres): ParsedStatement => {
  const [parsed, second] = parseStatements(text, postgres);
  if (!parsed || second) throw new Refusal('SqlInvalid', 'Write exactly one SELECT.', second?.tokens[0]?.start);
  return parsed;
};

/** The context for planning. Its `outermost` is the SELECT after all rewriting. */
const rowsContext = (
  parsed: ParsedStatement,
  tables: readonly Table[],
  postgres: Postgres,
  { matchedBy, rewrite }: RowsOptions,
): Context => {
  const declared = withDeclaredMeaning(parsed.select, tables, postgres);
  const select = rewrite ? rewrite(declared.select) : declared.select;
  const report = matchedBy ? { matching: matchingBy(matchedBy, { ...parsed, select }, tables) } : {};
  return contextOf({ ...parsed, ...declared, select }, { postgres, tables }, report);
};

const plannedInVault = (select: SelectStmt, context: Context): Query => {
  try {
    return planOutermost(select, context);
  } catch (error) {
    if (!(error instanceof Refusal) || context.report.matching) throw error;
    const identifier = identifierIn(select, context.tables);
    if (!identifier) throw error;
    const message = `These rows stay in their Vault, so people can't be matched by ${identifier.name} here. Select subject, and join the tables of one Vault with USING (subject).`;
    throw new Refusal('SqlUnsupported', message, error.location);
  }
};

/** The rows of the SELECT, and its whole select list. */
interface People {
  readonly relation: PersonRelation;
  readonly columns: readonly { readonly name: string; readonly value: Value & Pick<RowColumn, 'definition'> }[];
}

const planPeople = (select: SelectStmt, context: Context): People => {
  const query = plannedInVault(select, context);
  const subject = query.kind === 'private' && query.columns.find(({ value }) => value.type === 'subject');
  if (!subject) {
    const message = msg`This needs the rows of people. Begin with SELECT ${SUBJECT}, and aggregate only with GROUP BY ${SUBJECT}.`;
    throw new Refusal('SqlInvalid', message, select.targetList);
  }
  const limit = select.limitCount ?? select.limitOffset;
  if (limit)
    throw new Refusal('SqlMixesPeople', 'LIMIT would choose among people. Choose them with WHERE or HAVING.', limit);
  // The expression of a subject says whether it is not NULL. An outer join can leave it NULL, and
  // such a row belongs to nobody.
  const rows = filter(query.relation, subject.value.expression);
  // A caller may use a column many times, and the plan holds its expression once.
  const named = query.columns.map(({ value }, i) => ({ name: `_column${i}`, value: value.expression }));
  const columns = query.columns.map(({ name, value }, i) => ({
    name,
    value: { ...value, expression: column(named[i]!.name), definition: keyOf(value.expression) },
  }));
  return { relation: project(rows, named), columns };
};

const checkOneRowEach = (
  relation: PersonRelation,
  select: SelectStmt,
  { mergesRows, matchedBy }: RowsOptions,
): void => {
  if (mergesRows || hasOneRowEach(relation)) return;
  const hint = matchedBy ? '' : ONE_ROW_HINT;
  throw new Refusal('SqlInvalid', msg`${SEVERAL_ROWS}${hint}`, select.groupClause ?? select.fromClause);
};

const rowColumnsOf = ({ relation, columns }: People, select: SelectStmt, errors: ErrorLocator): RowColumn[] => {
  const targets = targetsOf(select);
  return columns.flatMap(({ name, value }, i) => {
    // A star stands for several columns.
    const at = targets.length === columns.length ? targets[i]! : targets;
    if (value.type === 'key' && at !== targets) throw misusedIdentity(value, at);
    if (identifies(value)) return [];
    return { ...value, name, values: valuesOf(value.expression, relation.facts), refusal: errors.refusalAt(at) };
  });
};

const keyWarnings = ({ columns }: People): Note[] =>
  columns
    .filter(({ value }) => value.type === 'key')
    .map(({ name }) => noteOf('column-unused', `${name} is a key, so it is left out.`, { columns: [name] }));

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
  options: RowsOptions = {},
): PlannedRows => {
  const { locate, ...signed } = signedText(given, catalogue, postgres, today);
  const errors = new ErrorLocator(locate, options.matchedBy);
  const parse = (): ParsedStatement => parseOnlyStatement(signed.source.text, postgres);
  const planOver = (known: readonly Table[]): PlannedRows => {
    const parsed = parse();
    errors.statementStart = parsed.tokens[0]!.start;
    const context = rowsContext(parsed, known, postgres, options);
    const select = context.outermost;
    const people = planPeople(select, context);
    const { relation, columns } = people;
    checkOneRowEach(relation, select, options);
    const longTexts = longTextsOf(context.tables);
    longTexts?.checkRows(relation);
    const tables = tablesTogether(context.report.reads ?? [], catalogue);
    const choices = choicesWithOwners(parsed, parsed.choices, tables, false);
    return {
      ...signed,
      tables: withColumnsLinkedIn([relation], tables, context.tables),
      vaults: options.matchedBy ? undefined : commonChoice([{ choices, start: errors.statementStart }]),
      warnings: distinctNotes([...context.warnings, ...keyWarnings(people), ...checkUncountedMatches(relation)]),
      relation,
      subject: columns.find(({ value }) => value.type === 'subject')!.name,
      isPerPerson: isPerPerson(relation),
      columns: rowColumnsOf(people, select, errors),
      refusal: errors.refusalAt(),
      plan: (integers) =>
        errors.run(() => {
          for (const value of integers) longTexts?.read(value, relation);
          const plan = rowsPlan(tables, relation, integers);
          checkRows(plan, context.tables);
          return plan;
        }),
    };
  };
  return errors.run(() => withFurtherColumns(tablesOf(catalogue), () => [parse()], planOver));
};
