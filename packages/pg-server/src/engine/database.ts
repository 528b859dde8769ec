/** PGlite as a connection sees it: under its settings, and as a role that can only read. */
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
/** Rows, and the three messages of COPY TO. */
const DATA = new Set('DHdc');

const parse = (sql: string, types: readonly number[]): Buffer => frame('P', UNNAMED, string(sql), list(types, int32));
const bind = ({ formats, values }: Parameters, results: Formats): Buffer =>
  frame('B', UNNAMED, UNNAMED, list(formats, int16), list(values, value), list(results, int16));

const ofType = (messages: readonly Message[], wanted: string): Buffer[] =>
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
    const [error] = ofType(messages, 'E').map(readDiagnostic);
    if (error && error.severity !== 'ERROR') throw new Error(error.message);
    if (error) throw new SqlStateError(withEquivalent(error));
    // PGlite swallows a trap of its WebAssembly, and then leaves the statement without an answer:
    // no CommandComplete, EmptyQueryResponse, PortalSuspended, RowDescription or NoData.
    if (!messages.some(({ type }) => 'CIsTn'.includes(type))) throw new Error('it gave no answer');
    return messages;
  }

  /** Runs statements as one transaction, and gives all their rows. */
  script(sql: string): Row[] {
    return ofType(this.#exchange(frame('Q', string(sql))), 'D').map(readRow);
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
    const messages = this.#exchange(parse(sql, types), frame('D', string('S')), frame('S'));
    const reader = new BodyReader(ofType(messages, 't')[0]!);
    return { parameters: reader.list(() => reader.int32()), fields: ofType(messages, 'T').map(readFields)[0] };
  }

  #execute(sql: string, parameters: Parameters, formats: Formats): Message[] {
    const messages = this.#exchange(
      parse(sql, parameters.types),
      bind(parameters, formats),
      frame('D', string('P')),
      frame('E', UNNAMED, int32(MAX_ROWS + 1)),
      frame('S'),
    );
    // PortalSuspended means that rows are left.
    if (messages.some(({ type }) => type === 's'))
      throw sqlError('programLimitExceeded', `The result has more than ${MAX_ROWS} rows. Add a LIMIT.`);
    return messages;
  }

  /** The rows come as frames for the client. */
  output(sql: string, parameters: Parameters, formats: Formats): Output {
    const messages = this.#execute(sql, parameters, formats);
    const notices = ofType(messages, 'N')
      .map(readDiagnostic)
      .map((one): Notice => ({ ...one, severity: one.severity === 'WARNING' ? 'WARNING' : 'NOTICE' }));
    return {
      data: Buffer.concat(messages.filter(({ type }) => DATA.has(type)).map(({ type, body }) => frame(type, body))),
      tag: ofType(messages, 'C').map((body) => new BodyReader(body).string())[0] ?? '',
      notices,
    };
  }

  /** The rows come as text. */
  query(sql: string, parameters = NO_PARAMETERS): { fields: Field[]; rows: Row[] } {
    const messages = this.#execute(sql, parameters, []);
    return { fields: ofType(messages, 'T').flatMap(readFields), rows: ofType(messages, 'D').map(readRow) };
  }

  typeName(oid: number): string {
    const name = this.#typeNames.get(oid) ?? this.script(`SELECT pg_catalog.format_type(${oid}, -1)`)[0]![0]!;
    this.#typeNames.set(oid, name);
    return name;
  }
}
