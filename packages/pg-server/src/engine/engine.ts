/**
 * Everything that needs PostgreSQL. Its calls are synchronous and may take any time, so it runs in
 * a thread that can be ended. It keeps nothing of a connection, and can't pay.
 *
 * The private tables exist here without rows, and PostgreSQL refuses to scan them (catalogue.ts).
 * So `run` first tries each statement. After such a refusal, it answers from the catalogue if it
 * can, and otherwise plans a question to the Vaults.
 */
import type { Node, RangeVar, SelectStmt } from 'libpg-query';
import type { Catalogue } from '@scs/protocol/catalogue';
import { withChoices, type TableChoices } from '@scs/client/planner';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import { tablesOf, type Table } from '@scs/protocol/sql';
import { statementResult, type DerivableAnswer, type PrintableStatement, type StatementResult } from '@scs/client/sql';
import { as, findAll, functionName } from '@scs/client/syntax-tree';
import { type Postgres, type Row } from '@scs/client/postgres';
import { BoundedMap } from '@scs/runtime';
import { sqlError } from '../wire/errors.ts';
import { NO_PARAMETERS, type Formats } from '../wire/messages.ts';
import {
  isWithheld,
  JSON_TYPE,
  type Description,
  type Outcome,
  type Output,
  type Query,
  type ServedReport,
  type Settings,
  type Shape,
  type Statement,
} from './calls.ts';
import { replaceTables, scannedRelation, setUp, tableNamed } from './catalogue.ts';
import { splitStatements } from './commands.ts';
import { TIMESTAMPTZ, withConstants } from './constants.ts';
import { Database } from './database.ts';
import { isEmpty, metadataAnswerOf, type MetadataAnswer } from './metadata-queries.ts';
import { planQuestion, takeChoicesOf, type Draft } from './questions.ts';
import { parsedSelect } from './trees.ts';

const REMEMBERED_PLANS = 100;
/** Every submitter must get the same plan, so it never depends on a connection's settings. */
const PLANNER_SETTINGS: Settings = { search_path: 'public' };
const NO_ROWS: MetadataAnswer = {};

/** The names that the statement gives to set_config(). Throws SqlStateError. */
const configuredNames = (node: Node): string[] =>
  findAll('FuncCall', node)
    .filter((call) => functionName(call) === 'set_config')
    .map(({ args = [] }) => {
      const name = as('A_Const', args[0])?.sval?.sval?.toLowerCase();
      const localArgument = as('A_Const', args[2])?.boolval;
      const isForSession = localArgument !== undefined && !localArgument.boolval;
      if (name !== undefined && !isWithheld(name) && isForSession) return name;
      throw sqlError('featureNotSupported', 'This call of set_config() would have no effect. Use SET or SET LOCAL.');
    });

/** PGlite never gets a withheld setting, so SHOW of one becomes a SELECT of its value. */
const sqlToRun = (node: Node, { sql, settings }: Query): string => {
  const shownName = as('VariableShowStmt', node)?.name?.toLowerCase() ?? '';
  const withheldValue = isWithheld(shownName) ? settings[shownName] : undefined;
  return withheldValue === undefined ? sql : `SELECT ${quoteLiteral(withheldValue)}`;
};

/** Each method throws SqlStateError or ScsError. After any other error, the engine is unusable. */
export class Engine {
  readonly #database: Database;
  readonly #postgres: Postgres;
  readonly #plans = new BoundedMap<string, ServedReport>(REMEMBERED_PLANS);
  #catalogue: Catalogue = { domains: [], canonicalAttributes: [], queryAttributes: [] };
  #tables: readonly Table[] = [];

  constructor(postgres: Postgres) {
    this.#postgres = postgres;
    this.#database = new Database(postgres);
    setUp(this.#database);
  }

  install(catalogue: Catalogue): void {
    const tables = tablesOf(catalogue);
    replaceTables(this.#database, this.#tables, tables);
    this.#catalogue = catalogue;
    this.#tables = tables;
    this.#plans.clear();
  }

  #use(settings: Settings): Database {
    this.#database.use(Object.fromEntries(Object.entries(settings).filter(([name]) => !isWithheld(name))));
    return this.#database;
  }

  #readSettings(names: readonly string[], before = ''): Settings {
    const reads = names.map((name) => `pg_catalog.current_setting(${quoteLiteral(name)})`);
    const values = this.#database.script(`${before}\n;SELECT ${reads.join()}`)[0]!;
    return Object.fromEntries(names.map((name, i) => [name, values[i]!]));
  }

  split(text: string): Statement[] {
    return splitStatements(text, this.#postgres);
  }

  /** The values of these settings, after the SET in `statement` if there is one. */
  show(names: readonly string[], settings: Settings, statement?: string): Settings {
    this.#use(settings);
    return this.#readSettings(names, statement);
  }

  describe(sql: string, types: readonly number[], settings: Settings): Description {
    const database = this.#use(settings);
    const mayHaveChoices = /\b(vaults|events)\b/i.test(sql);
    return database.describe(mayHaveChoices ? this.#withoutChoices(sql).sql : sql, types);
  }

  /**
   * Takes out `vaults =>` and `events =>`, which PostgreSQL does not know. Throws SqlStateError.
   */
  #withoutChoices(sql: string): { sql: string; node: Node | undefined; choices: TableChoices } {
    const given = this.#postgres.parse(sql)[0]?.stmt;
    const { tree: node, choices } = takeChoicesOf(given);
    // A table with a choice parses as a function, so taking a choice out adds a RangeVar.
    const isPlain = !node || findAll('RangeVar', node).length === findAll('RangeVar', given).length;
    return { sql: isPlain ? sql : this.#postgres.deparse(node), node, choices };
  }

  /**
   * Answers a statement that needs no private rows. Plans any other as a question to the Vaults.
   */
  run(given: Query): Outcome {
    const plain = this.#withoutChoices(given.sql);
    const node = plain.node!;
    const query = { ...given, sql: plain.sql };
    const sql = sqlToRun(node, query);
    const changedNames = configuredNames(node);
    const database = this.#use(query.settings);
    try {
      this.#probeIfExplain(node, query);
      const output = database.output(sql, query.parameters, query.formats);
      if (changedNames.length === 0) return { kind: 'answered', output };
      return { kind: 'answered', output, changed: this.#readSettings(changedNames) };
    } catch (error) {
      const relation = scannedRelation(error);
      if (relation === undefined) throw error;
      return this.#runOnTable(node, this.#scannedTable(node, relation), query, plain.choices);
    }
  }

  /**
   * Throws PostgreSQL's refusal if an explained query scans a private table. EXPLAIN itself starts
   * no scan, so the query is run with LIMIT 0.
   */
  #probeIfExplain(node: Node, { parameters }: Query): void {
    const explained = as('ExplainStmt', node)?.query;
    if (!explained) return;
    const probe = `WITH probed AS MATERIALIZED (${this.#postgres.deparse(explained)}) TABLE probed LIMIT 0`;
    this.#database.query(probe, parameters);
  }

  #tablesNamed(ranges: readonly RangeVar[]): Table[] {
    return ranges.flatMap((range) => tableNamed(range, this.#tables, this.#database) ?? []);
  }

  #scannedTable(node: Node, relation: string): Table {
    const [table] = this.#tablesNamed(findAll('RangeVar', node).filter(({ relname }) => relname === relation));
    if (!table) throw sqlError('insufficientPrivilege', `The rows of ${relation} are private. Name it in FROM.`);
    return table;
  }

  /**
   * Answers a statement that scans a private table from the catalogue, or else plans a question.
   */
  #runOnTable(node: Node, table: Table, query: Query, choices: TableChoices): Outcome {
    const copy = as('CopyStmt', node);
    const explain = as('ExplainStmt', node);
    const given = as('SelectStmt', copy?.query ?? explain?.query ?? node)!;
    const shape = this.#shapeOf(given, copy, query);
    const select = withConstants(given, query.parameters, this.#database);

    const metadata = isEmpty(select, this.#database)
      ? NO_ROWS
      : metadataAnswerOf(select, table, query.periods[table.name], this.#postgres);
    if (metadata)
      return { kind: 'answered', output: this.#answerFromMetadata(metadata, shape, query, explain !== undefined) };

    const isAsWritten = select === as('SelectStmt', node) && choices.size === 0;
    const tablesRead = new Set([table, ...this.#tablesNamed(findAll('RangeVar', select))]);
    const question = this.#planOnce({
      select,
      choices,
      text: isAsWritten ? query.sql : undefined,
      tables: [...tablesRead].map((one) => ({ table: one, period: query.periods[one.name] })),
      adapts: query.settings['scs.adapt'] !== 'off',
    });
    return { kind: explain ? 'explain' : 'ask', question, shape };
  }

  #shapeOf(select: SelectStmt, copy: Shape['copy'], query: Query): Shape {
    const sql = copy ? this.#postgres.deparse({ SelectStmt: select }) : query.sql;
    const fields = this.#database.describe(sql, query.parameters.types).fields ?? [];
    return { types: fields.map(({ type }) => type), names: fields.map(({ name }) => name), copy };
  }

  /** Plans the draft, unless the plan of an equal one is remembered. */
  #planOnce(draft: Draft): ServedReport {
    const { select, choices, text, tables, adapts } = draft;
    const key = JSON.stringify([
      text ?? this.#postgres.deparse({ SelectStmt: withChoices(select, choices) }),
      tables.map((one) => [one.table.name, one.period]),
      adapts,
    ]);
    let question = this.#plans.get(key);
    if (!question) {
      this.#use(PLANNER_SETTINGS);
      question = planQuestion(draft, this.#catalogue, this.#postgres);
    }
    this.#plans.set(key, question);
    return question;
  }

  #answerFromMetadata(
    { select, notice }: MetadataAnswer,
    shape: Shape,
    { formats, settings }: Query,
    explains: boolean,
  ): Output {
    if (explains) {
      const line = `Free. ${notice?.message ?? 'It gives no rows.'}`;
      return this.render([[shape.types[0] === JSON_TYPE ? JSON.stringify(line) : line]], shape, formats, settings);
    }
    const output = select
      ? this.#use(settings).output(this.#sqlOf(select, shape), NO_PARAMETERS, formats)
      : this.render([], shape, formats, settings);
    return { ...output, notices: notice ? [notice] : [] };
  }

  #sqlOf(select: SelectStmt, { copy }: Shape): string {
    const query = { SelectStmt: select };
    return this.#postgres.deparse(copy ? { CopyStmt: { ...copy, query } } : query);
  }

  /** Runs the post-processing of a statement over its noised cells. */
  result(statement: PrintableStatement, answers: readonly DerivableAnswer[]): StatementResult {
    this.#use(PLANNER_SETTINGS);
    return statementResult(statement, answers, this.#postgres);
  }

  /** Lets PostgreSQL encode the rows, so that binary formats and styles of dates are its own. */
  render(rows: readonly Row[], shape: Shape, formats: Formats, settings: Settings): Output {
    const database = this.#use(settings);
    const columns = shape.types.map((type, i) => {
      const text = type === TIMESTAMPTZ ? `(cells ->> ${i})::timestamp` : `cells ->> ${i}`;
      return `CAST(${text} AS ${database.typeName(type)}) AS ${quoteIdentifier(shape.names[i]!)}`;
    });
    const select = `SELECT ${columns.join()} FROM pg_catalog.jsonb_array_elements(${quoteLiteral(JSON.stringify(rows))}) cells`;
    const sql = shape.copy ? this.#sqlOf(parsedSelect(select, this.#postgres), shape) : select;
    return database.output(sql, NO_PARAMETERS, formats);
  }
}
