/**
 * PGlite as a connection sees it: under its settings, and as a role that can only read. This file
 * talks to PGlite in PostgreSQL's wire protocol, so that rows can go to the client unchanged.
 */
import { equivalentOf } from '@scs/client/planner';
import { type Postgres, type Row } from '@scs/client/postgres';
import { quoteLiteral } from '@scs/protocol/core';
import { SqlStateError, sqlError, type Diagnostic, type Notice } from '../wire/errors.ts';
import {
  BodyReader,
  frame,
  int16,
  int32,
  list,
  messagesIn,
  NO_PARAMETERS,
  readDiagnostic,
  readFields,
  readRow,
  string,
  value,
  type Field,
  type Formats,
  type Message,
  type Parameters,
} from '../wire/messages.ts';
import { ROLE, type Description, type Output, type Settings } from './calls.ts';

const MAX_ROWS = 200_000;
const MAX_RESULT_BYTES = 32 * 1024 * 1024;
const UNNAMED = string('');

/** The types of the messages that PostgreSQL sends. */
const REPLY = {
  commandComplete: 'C',
  copyData: 'd',
  copyDone: 'c',
  copyOut: 'H',
  dataRow: 'D',
  emptyQuery: 'I',
  error: 'E',
  noData: 'n',
  notice: 'N',
  parameterDescription: 't',
  portalSuspended: 's',
  rowDescription: 'T',
};
const DATA = new Set([REPLY.dataRow, REPLY.copyOut, REPLY.copyData, REPLY.copyDone]);
/** Every successful exchange has at least one message of these types. */
const ANSWERS = new Set([
  REPLY.commandComplete,
  REPLY.emptyQuery,
  REPLY.portalSuspended,
  REPLY.rowDescription,
  REPLY.noData,
]);

const DESCRIBE_STATEMENT = frame('D', string('S'));
const DESCRIBE_PORTAL = frame('D', string('P'));
const EXECUTE = frame('E', UNNAMED, int32(MAX_ROWS + 1));
const SYNC = frame('S');

const simpleQuery = (sql: string): Buffer => frame('Q', string(sql));
const parse = (sql: string, types: readonly number[]): Buffer => frame('P', UNNAMED, string(sql), list(types, int32));
const bind = ({ formats, values }: Parameters, results: Formats): Buffer =>
  frame('B', UNNAMED, UNNAMED, list(formats, int16), list(values, value), list(results, int16));

const bodiesOf = (messages: readonly Message[], wanted: string): Buffer[] =>
  messages.filter(({ type }) => type === wanted).map(({ body }) => body);

/** Many clients show no hints, so the advice for another dialect's function joins the message. */
const withEquivalent = (error: Diagnostic): Diagnostic => {
  const name = /^function (\w+)\(.*\) does not exist$/.exec(error.message)?.[1];
  const instead = name === undefined ? undefined : equivalentOf(name);
  return instead === undefined ? error : { ...error, message: `${error.message}. Write ${instead}.`, hint: undefined };
};

/** Each method throws SqlStateError if PostgreSQL refuses. Any other error means that it broke. */
export class Database {
  readonly postgres: Postgres;
  readonly #typeNames = new Map<number, string>();
  searchPath = 'public';

  constructor(postgres: Postgres) {
    this.postgres = postgres;
  }

  #exchange(...frames: readonly Buffer[]): Message[] {
    const bytes = this.postgres.exchange(Buffer.concat(frames));
    if (bytes.length > MAX_RESULT_BYTES)
      throw sqlError('programLimitExceeded', `The result has more than ${MAX_RESULT_BYTES >> 20} MiB. Add a LIMIT.`);
    const messages = [...messagesIn(bytes)];
    const [error] = bodiesOf(messages, REPLY.error).map(readDiagnostic);
    if (error && error.severity !== 'ERROR') throw new Error(error.message);
    if (error) throw new SqlStateError(withEquivalent(error));
    // PGlite swallows a trap of its WebAssembly, and then leaves the statement without an answer.
    if (!messages.some(({ type }) => ANSWERS.has(type))) throw new Error('it gave no answer');
    return messages;
  }

  /** Runs statements as one transaction, and gives all their rows. */
  script(sql: string): Row[] {
    return bodiesOf(this.#exchange(simpleQuery(sql)), REPLY.dataRow).map(readRow);
  }

  /**
   * Resets the session, and applies a connection's settings. No state of one call may reach the
   * next, which can be another connection's.
   */
  use(settings: Settings): void {
    const all = { search_path: this.searchPath, ...settings, default_transaction_read_only: 'on' };
    this.script(`SET SESSION AUTHORIZATION ${ROLE}; RESET ALL;
      SELECT pg_catalog.set_config(key, value, false) FROM pg_catalog.json_each_text(${quoteLiteral(JSON.stringify(all))})`);
  }

  describe(sql: string, types: readonly number[]): Description {
    const messages = this.#exchange(parse(sql, types), DESCRIBE_STATEMENT, SYNC);
    const reader = new BodyReader(bodiesOf(messages, REPLY.parameterDescription)[0]!);
    return {
      parameters: reader.list(() => reader.int32()),
      fields: bodiesOf(messages, REPLY.rowDescription).map(readFields)[0],
    };
  }

  #execute(sql: string, parameters: Parameters, formats: Formats): Message[] {
    const messages = this.#exchange(
      parse(sql, parameters.types),
      bind(parameters, formats),
      DESCRIBE_PORTAL,
      EXECUTE,
      SYNC,
    );
    const hasRowsLeft = messages.some(({ type }) => type === REPLY.portalSuspended);
    if (hasRowsLeft) throw sqlError('programLimitExceeded', `The result has more than ${MAX_ROWS} rows. Add a LIMIT.`);
    return messages;
  }

  /** The rows come as frames for the client. */
  output(sql: string, parameters: Parameters, formats: Formats): Output {
    const messages = this.#execute(sql, parameters, formats);
    const notices = bodiesOf(messages, REPLY.notice)
      .map(readDiagnostic)
      .map((one): Notice => ({ ...one, severity: one.severity === 'WARNING' ? 'WARNING' : 'NOTICE' }));
    return {
      data: Buffer.concat(messages.filter(({ type }) => DATA.has(type)).map(({ type, body }) => frame(type, body))),
      tag: bodiesOf(messages, REPLY.commandComplete).map((body) => new BodyReader(body).string())[0] ?? '',
      notices,
    };
  }

  /** The rows come as text. */
  query(sql: string, parameters = NO_PARAMETERS): { fields: Field[]; rows: Row[] } {
    const messages = this.#execute(sql, parameters, []);
    return {
      fields: bodiesOf(messages, REPLY.rowDescription).flatMap(readFields),
      rows: bodiesOf(messages, REPLY.dataRow).map(readRow),
    };
  }

  typeName(oid: number): string {
    const name = this.#typeNames.get(oid) ?? this.script(`SELECT pg_catalog.format_type(${oid}, -1)`)[0]![0]!;
    this.#typeNames.set(oid, name);
    return name;
  }
}
