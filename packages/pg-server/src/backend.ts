/**
 * Carries out the statements of one connection. It knows nothing of the order of messages.
 *
 * As in PostgreSQL, a portal is a statement with bound parameters. It runs once, and `rest` holds
 * the output that the client has yet to fetch. An engine is an embedded PostgreSQL in a thread.
 */
import type { Answerer } from './answerer.ts';
import type { EnginePool } from './engine-pool.ts';
import { SIGNALS, type Command, type Description, type Output, type Settings, type Statement } from './engine/calls.ts';
import { takeRows, type Portal } from './portal.ts';
import { checkedSetting, isOwnSetting } from './settings.ts';
import { Transaction } from './transaction.ts';
import { sqlError, type Notice } from './wire/errors.ts';

/** The server around a connection. */
export interface Surroundings {
  readonly engines: EnginePool;
  readonly answerer: Answerer;
  /** The rows of pg_stat_activity. */
  readonly activity: () => readonly object[];
  readonly signal: (pid: number, kind: 'cancel' | 'terminate') => void;
}

export interface Prepared extends Description {
  readonly statement: Statement;
}

const MAX_PORTALS = 100;
/** The commands that a failed transaction still accepts. */
const ENDS_FAILURE: ReadonlySet<Command['kind']> = new Set(['commit', 'rollback', 'rollbackTo', 'empty']);
/** The wire protocol's codes for the status of a transaction, and for the format of a column. */
const IDLE = 'I';
const FAILED = 'E';
const BINARY_FORMAT = 1;
/** Matches the statements that need the list of connections, such as pg_cancel_backend(). */
const NEEDS_ACTIVITY = /pg_stat_activity|_backend\b/i;
const NO_DATA = new Uint8Array();

const done = (tag: string, data: Uint8Array = NO_DATA): Output => ({ data, tag, notices: [] });

/** Each method throws SqlStateError, or the signal's reason. */
export class Backend {
  readonly transaction: Transaction;
  readonly prepared = new Map<string, Prepared>();
  /** Cursors are portals too. */
  readonly portals = new Map<string, Portal>();
  readonly #pid: number;
  readonly #server: Surroundings;
  readonly #defaults: Settings;
  readonly #notify: (notice: Notice) => void;

  constructor(pid: number, defaults: Settings, server: Surroundings, notify: (notice: Notice) => void) {
    this.#pid = pid;
    this.#defaults = defaults;
    this.#server = server;
    this.#notify = notify;
    this.transaction = new Transaction(defaults);
  }

  portal(name: string): Portal {
    const portal = this.portals.get(name);
    if (!portal) throw sqlError('invalidCursorName', `There is no portal or cursor "${name}".`);
    return portal;
  }

  open(name: string, portal: Portal): void {
    if (name !== '' && this.portals.has(name))
      throw sqlError('duplicateCursor', `The cursor "${name}" exists already.`);
    if (name !== '' && this.portals.size >= MAX_PORTALS)
      throw sqlError('programLimitExceeded', `A connection has at most ${MAX_PORTALS} open cursors. Close some.`);
    this.portals.set(name, portal);
  }

  /** Outside of a transaction, only cursors WITH HOLD exist. */
  closeFinishedPortals(): void {
    if (this.transaction.status !== IDLE) return;
    for (const [name, { isHeld }] of this.portals) if (!isHeld) this.portals.delete(name);
  }

  #checkUsable({ command }: Statement): void {
    if (this.transaction.status === FAILED && !ENDS_FAILURE.has(command.kind))
      throw sqlError('inFailedSqlTransaction', 'A statement of this transaction has failed. Send ROLLBACK first.');
    if (command.kind === 'refused') throw sqlError(command.state, command.message);
  }

  /**
   * Finds the types of a statement's parameters and columns. It asks no Vault, and costs nothing.
   */
  async prepare(statement: Statement, types: readonly number[], signal: AbortSignal): Promise<Prepared> {
    const { command, text } = statement;
    this.#checkUsable(statement);
    if (command.kind !== 'query' && command.kind !== 'declare') {
      const fields = command.kind === 'fetch' ? this.portals.get(command.name)?.fields : undefined;
      return { statement, parameters: types, fields };
    }
    return {
      statement,
      ...(await this.#server.engines.call(signal, 'describe', text, types, this.transaction.settings)),
    };
  }

  /** Runs the portal's statement, unless it has run. */
  async run(portal: Portal, signal: AbortSignal): Promise<void> {
    this.#checkUsable(portal.statement);
    portal.rest ??= await this.#carryOut(portal, signal);
  }

  async #carryOut(portal: Portal, signal: AbortSignal): Promise<Output> {
    const { transaction } = this;
    const { command, text } = portal.statement;
    switch (command.kind) {
      case 'query':
        return this.#query(portal, signal);
      case 'begin':
        transaction.begin();
        return done('BEGIN');
      case 'commit':
      case 'rollback': {
        const isCommitted = transaction.end(command.kind === 'commit');
        this.closeFinishedPortals();
        return done(isCommitted ? 'COMMIT' : 'ROLLBACK');
      }
      case 'savepoint':
        transaction.save(command.name);
        return done('SAVEPOINT');
      case 'release':
        transaction.release(command.name);
        return done('RELEASE');
      case 'rollbackTo':
        transaction.rollBackTo(command.name);
        return done('ROLLBACK');
      case 'set': {
        const { name, value, isLocal } = command;
        const changed = isOwnSetting(name)
          ? { [name]: value }
          : await this.#server.engines.call(signal, 'show', [name], transaction.settings, text);
        this.#set(changed, isLocal);
        return done('SET');
      }
      case 'reset':
        transaction.change((settings) => this.#reset(settings, command.name), command.isLocal);
        return done(command.tag);
      case 'discardAll':
        transaction.change(() => this.#defaults, false);
        this.prepared.clear();
        this.portals.clear();
        return done('DISCARD ALL');
      case 'deallocate':
      case 'close':
        return this.#forget(command);
      case 'declare':
        return this.#declare(command, portal, signal);
      case 'fetch':
      case 'move':
        return this.#fetch(command, portal, signal);
      default:
        return done(command.kind === 'ignored' ? command.tag : '');
    }
  }

  #set(changed: Settings, isLocal: boolean): void {
    const checked = Object.fromEntries(
      Object.entries(changed).map(([name, text]) => [name, checkedSetting(name, text)]),
    );
    this.#server.answerer.checkSettings({ ...this.transaction.settings, ...checked });
    this.transaction.change((settings) => ({ ...settings, ...checked }), isLocal);
  }

  /** Without a name, it resets all settings. */
  #reset(settings: Settings, name: string | undefined): Settings {
    if (name === undefined) return { ...this.#defaults };
    const kept = Object.entries(settings).filter(([other]) => other !== name);
    return { ...this.#defaults, ...Object.fromEntries(kept) };
  }

  #forget({ kind, name }: Extract<Command, { kind: 'deallocate' | 'close' }>): Output {
    const isCursor = kind === 'close';
    const byName = isCursor ? this.portals : this.prepared;
    const tag = isCursor ? 'CLOSE CURSOR' : 'DEALLOCATE';
    if (name === undefined) {
      byName.clear();
      return done(`${tag} ALL`);
    }
    if (!byName.delete(name))
      throw sqlError(isCursor ? 'invalidCursorName' : 'invalidSqlStatementName', `"${name}" does not exist.`);
    return done(tag);
  }

  /** A cursor's query runs, and pays, at its first FETCH. */
  async #declare(
    { name, query, isHeld, isBinary }: Extract<Command, { kind: 'declare' }>,
    { parameters }: Portal,
    signal: AbortSignal,
  ): Promise<Output> {
    if (!isHeld) this.transaction.requireOpen('A cursor without WITH HOLD');
    const statement: Statement = { text: query, offset: 0, command: { kind: 'query' } };
    const { fields } = await this.prepare(statement, parameters.types, signal);
    this.open(name, { statement, parameters, fields, formats: isBinary ? [BINARY_FORMAT] : [], isHeld });
    return done('DECLARE CURSOR');
  }

  async #fetch(
    { kind, name, count }: Extract<Command, { kind: 'fetch' | 'move' }>,
    { formats }: Portal,
    signal: AbortSignal,
  ): Promise<Output> {
    const cursor = this.portal(name);
    if (cursor.statement.command.kind !== 'query') throw sqlError('invalidCursorName', `"${name}" gives no rows.`);
    if (!cursor.rest) cursor.formats = formats;
    else if (kind === 'fetch' && formats.includes(BINARY_FORMAT) !== cursor.formats.includes(BINARY_FORMAT))
      throw sqlError('featureNotSupported', 'Fetch all rows of a cursor in one format, text or binary.');
    await this.run(cursor, signal);
    const { data, rows } = takeRows(cursor, count);
    return done(`${kind.toUpperCase()} ${rows}`, kind === 'fetch' ? data : NO_DATA);
  }

  /**
   * Runs a query in an engine. If it needs private rows, the answerer asks the Vaults or explains.
   */
  async #query({ statement, parameters, formats }: Portal, signal: AbortSignal): Promise<Output> {
    const { engines, answerer, activity } = this.#server;
    const settings = {
      ...this.transaction.settings,
      'scs.pid': String(this.#pid),
      'scs.spending': JSON.stringify(answerer.spending()),
      'scs.activity': JSON.stringify(NEEDS_ACTIVITY.test(statement.text) ? activity() : []),
    };
    const query = { sql: statement.text, parameters, formats, settings, periods: answerer.periods() };
    const outcome = await engines.call(signal, 'run', query);
    if (outcome.kind !== 'answered') {
      const { kind, question, shape } = outcome;
      const asking = { question, settings: this.transaction.settings, signal, notify: this.#notify };
      const rows = await (kind === 'ask' ? answerer.ask(asking) : answerer.explain(asking, shape));
      const output = await engines.call(signal, 'render', rows, shape, formats, settings);
      return kind === 'explain' ? { ...output, tag: 'EXPLAIN' } : output;
    }
    if (outcome.changed) this.#set(outcome.changed, false);
    for (const notice of outcome.output.notices) this.#forward(notice);
    return outcome.output;
  }

  /** An engine signals another connection by a notice whose message is that connection's pid. */
  #forward(notice: Notice): void {
    if (Object.hasOwn(SIGNALS, notice.code))
      this.#server.signal(Number(notice.message), SIGNALS[notice.code as keyof typeof SIGNALS]);
    else this.#notify(notice);
  }
}
