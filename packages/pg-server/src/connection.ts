/**
 * The flow of messages on a connection that has signed in: simple and extended queries.
 *
 * PostgreSQL's protocol names each message by one character:
 * - The client sends Q Query, P Parse, B Bind, D Describe, E Execute, C Close, H Flush, S Sync,
 *   F FunctionCall and X Terminate.
 * - The server sends 1 ParseComplete, 2 BindComplete, 3 CloseComplete, C CommandComplete,
 *   I EmptyQueryResponse, K BackendKeyData, S ParameterStatus, Z ReadyForQuery, n NoData,
 *   s PortalSuspended and t ParameterDescription.
 */
import { Backend, type Prepared, type Surroundings } from './backend.ts';
import { DATABASE, ROLE, type Settings, type Statement } from './engine/calls.ts';
import { takeRows, type Portal } from './portal.ts';
import { durationMs, REPORTED } from './settings.ts';
import { fatal, FatalError, type Channel } from './wire/channel.ts';
import { SqlStateError, sqlError, type Notice } from './wire/errors.ts';
import {
  BodyReader,
  diagnosticResponse,
  frame,
  int32,
  list,
  NO_PARAMETERS,
  rowDescription,
  string,
  type Formats,
  type Message,
} from './wire/messages.ts';

export const MAX_MESSAGE_BYTES = 1024 * 1024;
const MAX_PREPARED = 1000;
const MAX_SHOWN_QUERY = 1024;
const EMPTY: Statement = { text: '', offset: 0, command: { kind: 'empty' } };
/** The server answers Sync, Query and FunctionCall with ReadyForQuery. */
const CYCLE_ENDS = 'SQF';

const checkFormats = (formats: Formats, count: number): void => {
  if (formats.length > 1 && formats.length !== count)
    throw sqlError('protocolViolation', `The message has ${formats.length} formats for ${count} values.`);
  if (formats.some((format) => format !== 0 && format !== 1))
    throw sqlError('invalidParameterValue', 'A format is 0 for text, or 1 for binary.');
};

const describeRows = ({ fields }: Pick<Portal, 'fields'>, formats: Formats): Buffer =>
  fields ? rowDescription(fields, formats) : frame('n');

/** Counts the position of an error from the start of the client's message. */
const located = async <T>({ offset }: Statement, work: Promise<T>): Promise<T> => {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof SqlStateError) || error.diagnostic.position === undefined) throw error;
    throw new SqlStateError({ ...error.diagnostic, position: error.diagnostic.position + offset });
  }
};

export class Connection {
  readonly pid: number;
  readonly #channel: Channel;
  readonly #surroundings: Surroundings;
  readonly #backend: Backend;
  readonly #startedAt = new Date();
  #running: AbortController | undefined;
  #query = '';
  /** The values that the client has last heard, and the settings from which they came. */
  #reported: { readonly settings?: Settings; readonly values: Settings } = { values: {} };

  constructor(pid: number, channel: Channel, settings: Settings, surroundings: Surroundings) {
    this.pid = pid;
    this.#channel = channel;
    this.#surroundings = surroundings;
    this.#backend = new Backend(pid, settings, surroundings, (notice) => this.#notify(notice));
    channel.signal.addEventListener('abort', () => this.#running?.abort(channel.signal.reason));
  }

  /** Its row of pg_stat_activity. */
  get activity(): object {
    const idleState = this.#backend.transaction.status === 'I' ? 'idle' : 'idle in transaction';
    return {
      pid: this.pid,
      datname: DATABASE,
      usename: ROLE,
      application_name: this.#reported.values['application_name'],
      backend_start: this.#startedAt,
      backend_type: 'client backend',
      state: this.#running ? 'active' : idleState,
      query: this.#query.slice(0, MAX_SHOWN_QUERY).toWellFormed(),
    };
  }

  cancel(why = 'The statement was cancelled.'): void {
    const hint = 'A Task that has begun goes on, and asking again fetches its result for free.';
    this.#running?.abort(sqlError('queryCanceled', why, hint));
  }

  /** Ends when the client says goodbye. Throws SqlStateError if the connection can't go on. */
  async serve(secret: Buffer): Promise<void> {
    await this.#reportSettings();
    this.#channel.send(frame('K', int32(this.pid), secret));
    await this.#sendReady();
    // After an error in an extended query, nothing counts until Sync.
    let isSkipping = false;
    for (;;) {
      const message = await this.#channel.receive(MAX_MESSAGE_BYTES);
      if (message.type === 'X') return;
      const isSync = message.type === 'S';
      if (isSkipping && !isSync) continue;
      let hasFailed = false;
      if (!isSync) hasFailed = !(await this.#attempt(message));
      const endsCycle = CYCLE_ENDS.includes(message.type);
      isSkipping = hasFailed && !endsCycle;
      if (endsCycle) await this.#sendReady();
      else if (hasFailed) await this.#channel.flush();
    }
  }

  #notify(notice: Notice): void {
    const least = this.#backend.transaction.settings['client_min_messages'];
    if (least === 'error' || (least === 'warning' && notice.severity === 'NOTICE')) return;
    this.#channel.send(diagnosticResponse(notice.severity, notice));
    this.#channel.push();
  }

  /** Tells the client of each reported setting that has changed. */
  async #reportSettings(): Promise<void> {
    const { settings } = this.#backend.transaction;
    if (settings === this.#reported.settings) return;
    const shown = await this.#surroundings.engines.call(this.#channel.signal, 'show', REPORTED, settings);
    const values = { ...shown, client_encoding: settings['client_encoding']! };
    for (const [name, value] of Object.entries(values))
      if (value !== this.#reported.values[name]) this.#channel.send(frame('S', string(name), string(value)));
    this.#reported = { settings, values };
  }

  async #sendReady(): Promise<void> {
    this.#backend.closeFinishedPortals();
    await this.#reportSettings();
    this.#channel.send(frame('Z', Buffer.from(this.#backend.transaction.status)));
    await this.#channel.flush();
  }

  /** Handles a message under the statement timeout, and returns whether it succeeded. */
  async #attempt({ type, body }: Message): Promise<boolean> {
    const { transaction } = this.#backend;
    this.#running = new AbortController();
    const { signal } = this.#running;
    const timeoutMs = durationMs(transaction.settings['statement_timeout']);
    using _ = timeoutMs > 0 ? setTimeout(() => this.cancel('The statement_timeout has passed.'), timeoutMs) : undefined;
    try {
      await this.#handle(type, new BodyReader(body), signal);
      return true;
    } catch (error) {
      if (error instanceof FatalError || !(error instanceof SqlStateError)) throw error;
      transaction.fail();
      this.#channel.send(diagnosticResponse('ERROR', error.diagnostic));
      return false;
    } finally {
      this.#running = undefined;
    }
  }

  async #handle(type: string, reader: BodyReader, signal: AbortSignal): Promise<void> {
    switch (type) {
      case 'Q':
        return this.#simpleQuery(reader, signal);
      case 'P':
        return this.#parse(reader, signal);
      case 'B':
        return this.#bind(reader);
      case 'D':
      case 'C':
        return this.#describeOrClose(type, reader);
      case 'E': {
        const name = reader.string();
        const count = reader.int32();
        reader.end();
        const portal = this.#backend.portal(name);
        await located(portal.statement, this.#backend.run(portal, signal));
        return this.#sendRows(portal, count);
      }
      case 'H':
        return this.#channel.flush();
      case 'F':
        throw sqlError('featureNotSupported', 'Call the function in a SELECT.');
      // PostgreSQL too drops the data of a COPY FROM that it has refused.
      case 'd':
      case 'c':
      case 'f':
        return undefined;
      default:
        throw fatal('protocolViolation', `There is no message of type ${type.codePointAt(0)}.`);
    }
  }

  #split(text: string, signal: AbortSignal): Promise<Statement[]> {
    this.#query = text;
    return this.#surroundings.engines.call(signal, 'split', text);
  }

  async #simpleQuery(reader: BodyReader, signal: AbortSignal): Promise<void> {
    const text = reader.string();
    reader.end();
    const statements = await this.#split(text, signal);
    for (const statement of statements.length > 0 ? statements : [EMPTY]) {
      const { fields } = await located(statement, this.#backend.prepare(statement, [], signal));
      const { command } = statement;
      // FETCH and MOVE take the formats of their cursor.
      const formats = 'count' in command ? this.#backend.portal(command.name).formats : [];
      const portal: Portal = { statement, parameters: NO_PARAMETERS, fields, formats };
      await located(statement, this.#backend.run(portal, signal));
      if (fields) this.#channel.send(rowDescription(fields, formats));
      this.#sendRows(portal, 0);
      if (statement !== statements.at(-1)) await this.#channel.flush();
    }
  }

  async #parse(reader: BodyReader, signal: AbortSignal): Promise<void> {
    const name = reader.string();
    const text = reader.string();
    const types = reader.list(() => reader.int32());
    reader.end();
    const { prepared } = this.#backend;
    if (name === '') prepared.delete(name);
    if (prepared.has(name)) throw sqlError('duplicatePreparedStatement', `The statement "${name}" exists already.`);
    if (name !== '' && prepared.size >= MAX_PREPARED)
      throw sqlError('programLimitExceeded', `A connection has at most ${MAX_PREPARED} prepared statements.`);
    const [statement = EMPTY, second] = await this.#split(text, signal);
    if (second) throw sqlError('syntaxError', 'A prepared statement is a single statement.');
    prepared.set(name, await located(statement, this.#backend.prepare(statement, types, signal)));
    this.#channel.send(frame('1'));
  }

  #prepared(name: string): Prepared {
    const prepared = this.#backend.prepared.get(name);
    if (!prepared) throw sqlError('invalidSqlStatementName', `There is no prepared statement "${name}".`);
    return prepared;
  }

  #bind(reader: BodyReader): void {
    const name = reader.string();
    const source = reader.string();
    const readFormats = (): Formats => reader.list(() => reader.int16());
    const formats = readFormats();
    const values = reader.list(() => reader.value());
    const results = readFormats();
    reader.end();
    const { statement, parameters: types, fields } = this.#prepared(source);
    if (values.length !== types.length)
      throw sqlError('protocolViolation', `The statement takes ${types.length} parameters, and got ${values.length}.`);
    checkFormats(formats, values.length);
    if (fields) checkFormats(results, fields.length);
    this.#backend.open(name, { statement, parameters: { types, formats, values }, fields, formats: results });
    this.#channel.send(frame('2'));
  }

  #describeOrClose(type: 'D' | 'C', reader: BodyReader): void {
    const kind = reader.letter();
    const name = reader.string();
    reader.end();
    if (kind !== 'S' && kind !== 'P') throw sqlError('protocolViolation', 'The message names no statement or portal.');
    if (type === 'C') {
      const byName = kind === 'S' ? this.#backend.prepared : this.#backend.portals;
      byName.delete(name);
      this.#channel.send(frame('3'));
    } else if (kind === 'S') {
      const prepared = this.#prepared(name);
      this.#channel.send(frame('t', list(prepared.parameters, int32)), describeRows(prepared, []));
    } else {
      const portal = this.#backend.portal(name);
      this.#channel.send(describeRows(portal, portal.formats));
    }
  }

  #sendRows(portal: Portal, count: number): void {
    if (portal.statement.command.kind === 'empty') return this.#channel.send(frame('I'));
    const { data, isDone } = takeRows(portal, count);
    this.#channel.send(data, isDone ? frame('C', string(portal.rest!.tag)) : frame('s'));
  }
}
