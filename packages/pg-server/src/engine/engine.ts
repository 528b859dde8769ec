/**
 * Everything that needs PostgreSQL. Its calls are synchronous and may take any time, so it runs in
 * a thread that can be ended. It keeps nothing of a connection, and can't pay.
 */
import type { Node, SelectStmt } from 'libpg-query';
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
  type Question,
  type Settings,
  type Shape,
  type Statement,
} from './calls.ts';
import { replaceTables, scannedRelation, setUp, tableNamed } from './catalogue.ts';
import { splitStatements } from './commands.ts';
import { TIMESTAMPTZ, withConstants } from './constants.ts';
import { Database } from './database.ts';
import { isEmpty, metadataAnswerOf, type MetadataAnswer } from './metadata-queries.ts';
import { planQuestion, takeChoicesOf } from './questions.ts';
import { parsedSelect } from './trees.ts';

const REMEMBERED_PLANS = 100;
/** Every submitter must get the same plan, so it never depends on a connection's settings. */
const PLANNER_SETTINGS: Settings = { search_path: 'public' };

/** The names that the statement gives to set_config(). Throws SqlStateError. */
const configuredNames = (node: Node): string[] =>
  findAll('FuncCall', node)
    .filter((call) => functionName(call) === 'set_config')
    .map(({ args = [] }) => {
      const name = as('A_Const', args[0])?.sval?.sval?.toLowerCase();
      const isLocal = as('A_Const', args[2])?.boolval;
      if (name !== undefined && !isWithheld(name) && isLocal && !isLocal.boolval) return name;
      throw sqlError('featureNotSupported', 'This call of set_config() would have no effect. Use SET or SET LOCAL.');
    });

/** Each method throws SqlStateError or ScsError. After any other error, the engine is unusable. */
export class Engine {
  readonly #database: Database;
  readonly #postgres: Postgres;
  readonly #plans = new BoundedMap<string, Question>(REMEMBERED_PLANS);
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
    [this.#catalogue, this.#tables] = [catalogue, tables];
    this.#plans.clear();
  }

  #use(settings: Settings): Database {
    this.#database.use(Object.fromEntries(Object.entries(settings).filter(([name]) => !isWithheld(name))));
    return this.#database;
  }

  #values(names: readonly string[], before = ''): Settings {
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
    return this.#values(names, statement);
  }

  describe(sql: string, types: readonly number[], settings: Settings): Description {
    return this.#use(settings).describe(/\b(vaults|events)\b/i.test(sql) ? this.#withoutChoices(sql).sql : sql, types);
  }

  /**
   * Takes out `vaults =>` and `events =>`, which PostgreSQL does not know. Throws SqlStateError.
   */
  #withoutChoices(sql: string): { sql: string; node: Node | undefined; choices: TableChoices } {
    const given = this.#postgres.parse(sql)[0]?.stmt;
    const { tree: node, choices } = takeChoicesOf(given);
    const isPlain = !node || findAll('RangeVar', node).length === findAll('RangeVar', given).length;
    return { sql: isPlain ? sql : this.#postgres.deparse(node), node, choices };
  }

  /** Answers what is free, and plans what is not. */
  run(given: Query): Outcome {
    const plain = this.#withoutChoices(given.sql);
    const node = plain.node!;
    const query = { ...given, sql: plain.sql };
    const shown = as('VariableShowStmt', node)?.name?.toLowerCase() ?? '';
    const withheld = isWithheld(shown) ? query.settings[shown] : undefined;
    const sql = withheld === undefined ? query.sql : `SELECT ${quoteLiteral(withheld)}`;
    const names = configuredNames(node);
    const database = this.#use(query.settings);
    try {
      // EXPLAIN starts no scan, so a probe that reads no row finds out if there is one.
      const explained = as('ExplainStmt', node)?.query;
      const probe =
        explained && `WITH probed AS MATERIALIZED (${this.#postgres.deparse(explained)}) TABLE probed LIMIT 0`;
      if (probe) database.query(probe, query.parameters);
      const output = database.output(sql, query.parameters, query.formats);
      return { kind: 'answered', output, ...(names.length > 0 && { changed: this.#values(names) }) };
    } catch (error) {
      const relation = scannedRelation(error);
      if (relation === undefined) throw error;
      const ranges = findAll('RangeVar', node).filter(({ relname }) => relname === relation);
      const [table] = ranges.flatMap((range) => tableNamed(range, this.#tables, database) ?? []);
      if (!table) throw sqlError('insufficientPrivilege', `The rows of ${relation} are private. Name it in FROM.`);
      return this.#runOnTable(node, table, query, plain.choices);
    }
  }

  /**
   * Answers a statement that scans a private table from the catalogue, or else plans a question.
   */
  #runOnTable(node: Node, table: Table, query: Query, choices: TableChoices): Outcome {
    const database = this.#database;
    const postgres = this.#postgres;
    const copy = as('CopyStmt', node);
    const explain = as('ExplainStmt', node);
    const given = as('SelectStmt', copy?.query ?? explain?.query ?? node)!;
    const described = copy ? postgres.deparse({ SelectStmt: given }) : query.sql;
    const fields = database.describe(described, query.parameters.types).fields ?? [];
    const shape = { types: fields.map(({ type }) => type), names: fields.map(({ name }) => name), copy };
    const select = withConstants(given, query.parameters, database);
    const period = query.periods[table.name];

    const metadata = isEmpty(select, database) ? {} : metadataAnswerOf(select, table, period, postgres);
    if (metadata)
      return { kind: 'answered', output: this.#answerFromMetadata(metadata, shape, query, explain !== undefined) };

    const text = select === as('SelectStmt', node) && choices.size === 0 ? query.sql : undefined;
    const read = findAll('RangeVar', select).flatMap((range) => tableNamed(range, this.#tables, database) ?? []);
    const tables = [...new Set([table, ...read])].map((one) => ({ table: one, period: query.periods[one.name] }));
    const adapts = query.settings['scs.adapt'] !== 'off';
    const key = JSON.stringify([
      text ?? postgres.deparse({ SelectStmt: withChoices(select, choices) }),
      tables.map((one) => [one.table.name, one.period]),
      adapts,
    ]);
    let question = this.#plans.get(key);
    if (!question) {
      this.#use(PLANNER_SETTINGS);
      question = planQuestion({ select, choices, text, tables, adapts }, this.#catalogue, postgres);
    }
    this.#plans.set(key, question);
    return { kind: explain ? 'explain' : 'ask', question, shape };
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
