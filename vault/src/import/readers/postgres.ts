/**
 * Reads the rows of a SELECT from PostgreSQL, in a read-only transaction. With a cursor a read
 * takes the rows from a floor on, and without one it takes all and replaces what the source had.
 */
import { randomUUID } from 'node:crypto';
import { quoteIdentifier, quoteLiteral } from '@scs/protocol/core';
import type { PostgresSource } from '@scs/protocol/resources';
import {
  formatColumnNames,
  hasFractions,
  ImportError,
  importNote,
  isInteger,
  isTime,
  LOGGED,
  saySentence,
  sentence,
  type ImportNote,
} from '@scs/ingest';
import { sleep } from '@scs/runtime';
import { contentOf } from '../content.ts';
import { sourceNameOf, tableReadName } from '../delivery/delivery.ts';
import { changeLogNote } from '../delivery/keys.ts';
import { heldBack } from '../delivery/losses.ts';
import { rulesOf, type Progress } from '../import.ts';
import { withCopy, type Engine, type EngineOptions } from './engine.ts';
import { positionAt, writeMarks } from './marks.ts';
import { assertCopyEqual, repeatsEarlierRow, rowSecurityOf, tallyBelow, type Tally } from './postgres-checks.ts';
import { copiedColumns, describeQuery, engineTypes, remote, remoteRow } from './postgres-columns.ts';
import type { CopiedColumn, Query } from './postgres-columns.ts';
import { advance, type CursorPosition } from './postgres-cursor.ts';
import { explainPostgres } from './postgres-errors.ts';
import { personKeyNotes } from './postgres-person-key.ts';
import { columnsCalled } from './read-columns.ts';
import { digestOf, secretEntry, secretPath, type Reading, type SourceReader } from './reader.ts';

interface Position extends CursorPosition {
  /** Identifies the last copy and its mapping, so that an equal one is not delivered. */
  readonly content?: string | undefined;
  /** The cursor's type. */
  readonly type?: string;
  /** The rows below the floor at the last copy. */
  readonly tally?: Tally | undefined;
  /** How many rows the last whole read saw, if row security filtered it. */
  readonly allowed?: 'some' | 'none' | undefined;
}
const DEFAULT_LOOK_BACK = 300;
/** Most transactions end within these pauses, and then nothing is read twice for them. */
const PAUSES_MS = [10, 40, 150, 800];
/**
 * Lists the other transactions in this database, even those that have not written yet. Every role
 * sees these columns. Autovacuum has no role. A prepared transaction has lost its first name, so
 * any of them counts as all that were open.
 */
const OPEN_TRANSACTIONS = `SELECT l.virtualxid AS id FROM pg_locks l JOIN pg_stat_activity a USING (pid)
  WHERE l.locktype = 'virtualxid' AND l.granted AND a.datname = current_database() AND a.usename IS NOT NULL AND pid <> pg_backend_pid()
  UNION SELECT 'prepared' FROM pg_prepared_xacts WHERE database = current_database()`;

/** Returns the options of an engine that connects to the database with the Secret's credentials. */
const engineFor = async ({ places }: Reading, postgres: PostgresSource): Promise<EngineOptions> => {
  const { host, port, database, secret, sslMode, channelBinding } = postgres;
  const [username, password, ca] = await Promise.all(
    ['username', 'password', 'ca.crt'].map((entry) => secretEntry(places, secret, entry)),
  );
  if (username === undefined || password === undefined)
    throw new ImportError(
      'DatabaseRefused',
      `the Vault has no username and password from Secret ${secret}; make it in the Vault's namespace with the label scp.symphony.foundation/source=true, and allow it two minutes to arrive`,
    );
  const keepalive = 'keepalives_idle=30 keepalives_interval=10 keepalives_count=3';
  return {
    extensions: ['postgres_scanner'],
    setup: [`ATTACH '${keepalive}' AS source (TYPE postgres, READ_ONLY)`],
    // The password is in no statement, so no message can quote it.
    environment: (authorities) => ({
      PGHOST: host,
      PGPORT: String(port),
      PGDATABASE: database,
      PGUSER: username,
      PGPASSWORD: password,
      // Anybody can get a certificate from a public authority, so its name is always checked.
      PGSSLMODE: sslMode === 'verify-ca' && ca === undefined ? 'verify-full' : sslMode,
      ...(sslMode.startsWith('verify') && { PGSSLROOTCERT: authorities }),
      ...(ca !== undefined && { PGSSLROOTCERT: secretPath(places, secret, 'ca.crt') }),
      ...(channelBinding && { PGCHANNELBINDING: channelBinding }),
      PGCLIENTENCODING: 'UTF8',
      PGCONNECT_TIMEOUT: '10',
      PGAPPNAME: 'scs-vault',
    }),
    explain: explainPostgres(postgres),
  };
};

/** Returns the cursor's name in PostgreSQL's SQL, and whether it has times. */
const cursorColumn = async (engine: Engine, { from, names }: Query, cursor: string) => {
  const [place, second] = columnsCalled(cursor, names);
  if (place === undefined)
    throw new ImportError(
      'ColumnMissing',
      `the cursor ${cursor} is missing; the query has ${formatColumnNames(names)}`,
    );
  if (second !== undefined)
    throw new ImportError(
      'ColumnTwice',
      `the cursor ${cursor} is in the query twice; select one, or rename the other by AS`,
    );
  const name = `c${place}`;
  const [type = ''] = await engineTypes(engine, from, [name]);
  if (!isTime(type) && !isInteger(type) && !hasFractions(type))
    throw new ImportError(
      'ColumnTypeInvalid',
      `the cursor ${cursor} is ${type.slice(0, 40)}; expected a time or a number`,
    );
  return { name, type, hasTimes: isTime(type) };
};

/** Returns the transactions that are open now and stay so for a moment. */
const lastingTransactions = async ({ rows }: Engine, before: Position, signal: AbortSignal) => {
  const list = async (): Promise<readonly string[]> => {
    const open = (await rows(`FROM ${remote(OPEN_TRANSACTIONS)}`)).map(({ id }) => String(id));
    return open.includes('prepared') ? [...new Set([...open, ...(before.pending?.open ?? [])])] : open;
  };
  let open = await list();
  for (const ms of PAUSES_MS) {
    if (open.length === 0) break;
    await sleep(ms, signal);
    const still = await list();
    open = still.includes('prepared') ? [...new Set([...open, 'prepared'])] : open.filter((id) => still.includes(id));
  }
  return open;
};

/** The rows that a read copies. Without a `condition` it copies all. */
interface Extent {
  readonly condition?: string | undefined;
  readonly next: Position;
  readonly notes: readonly ImportNote[];
}
/** Finds the rows that may be new, and begins the transaction in which they are copied. */
const beginAtCursor = async (
  reading: Reading,
  engine: Engine,
  query: Query,
  cursor: string,
  stored: Position,
): Promise<Extent> => {
  const { signal, isComparing, source } = reading;
  const { from } = query;
  const lookBack = source.postgres?.lookBack ?? DEFAULT_LOOK_BACK;
  const { name, type, hasTimes } = await cursorColumn(engine, query, cursor);
  const since = ({ floor }: Position): string => (floor === undefined ? 'true' : `${name} >= ${quoteLiteral(floor)}`);
  /** Returns the cursor's highest value from the floor on, less the look-back margin. */
  const highest = async (position: Position): Promise<string | undefined> => {
    // One row with a date in the future must not lift the floor above the rows that are to come.
    const [margin, isSane] = hasTimes
      ? [`interval '${lookBack} seconds'`, `${name} <= now()`]
      : [String(lookBack), `${name}::float8 < 'Infinity'`];
    const select = `SELECT to_json(max(${name}) - ${margin}) #>> '{}' AS reached FROM ${from} WHERE ${since(position)} AND ${isSane}`;
    return ((await remoteRow(engine, select))['reached'] as string | null) ?? undefined;
  };
  let before: Position = stored.type === type ? stored : {};
  let reached = await highest(before);
  // The table was put back or numbered again, if nothing is left above the floor.
  if (reached === undefined && before.floor !== undefined) reached = await highest((before = {}));
  const next = advance(before, { reached, open: await lastingTransactions(engine, before, signal) });

  await engine.rows('BEGIN');
  const { floor, tally } = before;
  const floors = { before: floor !== undefined && tally ? { floor, tally } : undefined, next: next.floor };
  const below = source.schedule?.compareAfterHours === 0 ? undefined : await tallyBelow(engine, from, name, floors);
  const missed = importNote('behind-cursor', {
    column: cursor,
  })`rows have come behind the cursor ${cursor}, so all rows are read; if this repeats, look for a value far above the others, or raise lookBack`;
  return {
    condition:
      floor === undefined || isComparing || below?.hasMissed ? undefined : `${since(before)} OR ${name} IS NULL`,
    next: { ...next, type, tally: below?.tally },
    notes: below?.hasMissed ? [missed] : [],
  };
};

const RISKS = `SELECT current_setting('is_superuser') = 'on' AS superuser, pg_is_in_recovery() AS standby,
  EXISTS (SELECT FROM pg_subscription s JOIN pg_database d ON d.oid = s.subdbid WHERE d.datname = current_database()) AS subscriber`;
const sayRisks = async (engine: Engine, { cursor }: PostgresSource, say: Progress): Promise<void> => {
  const { superuser, standby, subscriber } = await remoteRow(engine, RISKS);
  if (superuser) say('note: the role is a superuser; give the Vault one that only reads', LOGGED);
  if ((standby || subscriber) && cursor !== undefined)
    say(
      `note: a ${standby ? 'standby' : 'logical replica'} does not show the primary's transactions, so lookBack should cover the longest of them`,
      LOGGED,
    );
};

/**
 * Warns of a table that seems to be a change log. A read takes some rows twice, so the records
 * can't show that a log's delete repeats an earlier row. The server can. With `changed: add`, only
 * a row that is equal in all values is a repeat.
 */
const changeLogNotes = async (
  { store, source: { domain, mapping, schedule } }: Reading,
  engine: Engine,
  { from, names, columns }: Query & { readonly columns: readonly CopiedColumn[] },
  condition: string,
): Promise<ImportNote[]> => {
  if (domain === undefined || mapping?.key === undefined || mapping.deleted || schedule?.compareAfterHours === 0)
    return [];
  const valuesOf = (called: string): string[] =>
    columnsCalled(called, names).flatMap(
      (i) => columns.find(({ name }) => name === quoteIdentifier(names[i]!))?.value ?? [],
    );
  const alike = rulesOf(store, domain, mapping)
    .expected.filter(({ name }) => mapping.changed === 'add' || name === 'subject' || name.startsWith('key/'))
    .flatMap((field) => valuesOf(field.from));
  const [key] = valuesOf(mapping.key);
  const isRepeated = key !== undefined && (await repeatsEarlierRow(engine, from, condition, { key, alike }));
  return isRepeated ? [changeLogNote(mapping.key)] : [];
};

/** Copies and checks the rows in one transaction of PostgreSQL, which sees one state of them. */
const copyRows = async (reading: Reading, engine: Engine, postgres: PostgresSource, position: Position) => {
  const { cursor } = postgres;
  const query = await describeQuery(engine, postgres.query);
  const columns = await copiedColumns(reading, engine, query);
  const rowSecurity = await rowSecurityOf(engine, query.from);
  let extent: Extent = { next: {}, notes: [] };
  if (cursor === undefined) await engine.rows('BEGIN');
  else extent = await beginAtCursor(reading, engine, query, cursor, position);
  const rows = `${query.from} WHERE ${extent.condition ?? 'true'}`;
  const count = await engine.copy(
    `FROM ${remote(`SELECT ${columns.map(({ name, value }) => `${value} AS ${name}`).join(', ')} FROM ${rows}`)}`,
  );
  await assertCopyEqual(engine, rows, columns);
  const logNotes =
    extent.condition === undefined
      ? []
      : await changeLogNotes(reading, engine, { ...query, columns }, extent.condition);
  const keyNotes = extent.condition === undefined ? await personKeyNotes(reading, engine, query) : [];
  await engine.rows('COMMIT');
  if (rowSecurity !== undefined && count === 0 && position.allowed !== 'none' && !reading.isConfirmed)
    throw heldBack(sourceNameOf(reading.source), `${rowSecurity}, and it sees none`);
  const allowed = count === 0 ? 'none' : 'some';
  const isWhole = extent.condition === undefined;
  const next: Position = {
    ...extent.next,
    allowed: isWhole ? (rowSecurity === undefined ? undefined : allowed) : position.allowed,
  };
  return { isWhole, next, notes: [...extent.notes, ...logNotes, ...keyNotes], rowSecurity };
};

const GONE = 'the Vault holds records whose rows are gone; say in postgres.deletedRows whether to keep or remove them';

export const readPostgres =
  (postgres: PostgresSource): SourceReader =>
  (reading) => {
    const { store, source, isComparing } = reading;
    const { host, port, database, query, cursor, deletedRows } = postgres;
    const name = sourceNameOf(source);
    return reading.named(name, async (say) => {
      if (cursor !== undefined && source.domain !== undefined && source.mapping?.key === undefined)
        throw new ImportError('MappingInvalid', 'a cursor needs mapping.key, because some rows are read twice');
      const place = `postgres ${digestOf([name, reading.scope, host, port, database, query, cursor])}`;
      const { position = {}, moveTo } = await positionAt<Position>(store, place, source);
      const copy = async (engine: Engine) => {
        await sayRisks(engine, postgres, say);
        return copyRows(reading, engine, postgres, position);
      };
      say('copying from the database', LOGGED);
      return withCopy(reading, await engineFor(reading, postgres), say, copy, async (path, copied) => {
        const { isWhole, next, notes, rowSecurity } = copied;
        // With `changed: add`, a cursor's records are a history that the table does not keep.
        const isComparable = cursor !== undefined && source.mapping?.changed !== 'add';
        const content = digestOf([(await contentOf(path)).digest, source.mapping]);
        // The next read compares its copy with the last one of its own extent.
        const commit = moveTo({ ...next, content: isComparing ? position.content : content });
        if (content === position.content && !isComparing) {
          await writeMarks(store, commit);
          // A Vault from an earlier release has never said this of its rows.
          for (const note of notes) if (note.code === 'person-key-partial') saySentence(say, sentence`note: ${note}`);
          say('done: the rows are the same as before, nothing changed', LOGGED);
          return { isPartial: isComparable };
        }
        const compares = isComparable && isWhole;
        const { gone = 0n } = await reading.deliver({ path, format: 'parquet' }, say, {
          name: tableReadName(name, new Date()),
          version: randomUUID(),
          whole: cursor === undefined || (compares && deletedRows === 'remove'),
          countsGone: compares && deletedRows === undefined,
          // The cursor gives no order either, because the rows of one transaction may share a time.
          isUnordered: true,
          isComplete: isWhole,
          isRepeated: isComparing,
          doubt: isWhole && position.allowed === undefined ? rowSecurity : undefined,
          notes: rowSecurity === undefined ? notes : [...notes, importNote('row-security')`${rowSecurity}`],
          commit,
        });
        if (gone > 0n) saySentence(say, sentence`note: ${gone} records stay, though their rows are gone`);
        return { isPartial: isComparable && !isWhole, differs: gone > 0n ? GONE : undefined };
      });
    });
  };
