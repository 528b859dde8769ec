/**
 * Reads the rows of a SELECT from PostgreSQL, in a read-only transaction. The engine, a DuckDB in
 * its own process, copies them into a Parquet file, which is then imported.
 *
 * A source may name a cursor, a growing column such as `updated_at`. A read then skips the rows
 * below the floor, the cursor's value up to which all rows were read. Without a cursor, a read
 * takes all rows and replaces what the source had.
 */
import { randomUUID } from 'node:crypto';
import { quoteIdentifier } from '@scs/protocol/core';
import type { PostgresSource } from '@scs/protocol/resources';
import { cursorProblem, ImportError, importNote, LOGGED, passGate, type FilePlace, type ImportNote } from '@scs/ingest';
import { countSameRecords } from '../../store/imports/import-count.ts';
import { contentOf } from '../content.ts';
import { sourceNameOf, tableReadName } from '../delivery/delivery.ts';
import { changeLogNote } from '../delivery/keys.ts';
import { heldBack } from '../delivery/losses.ts';
import { rulesOf, type Delivery, type Progress } from '../import.ts';
import { withCopy, type Engine } from './engine.ts';
import { positionAt, writeMarks } from './marks.ts';
import { assertCopyEqual, repeatsEarlierRow, rowSecurityOf } from './postgres-checks.ts';
import { copiedColumns, describeQuery, remote, remoteRow } from './postgres-columns.ts';
import type { CopiedColumn, Query } from './postgres-columns.ts';
import { connectionOptions } from './postgres-connection.ts';
import { beginAtCursor, type Extent, type Position } from './postgres-extent.ts';
import { personKeyNotes } from './postgres-person-key.ts';
import { standbyFault, subscriptionFault, workingSubscriptions } from './postgres-replica.ts';
import { columnsCalled } from './read-columns.ts';
import { digestOf, type Reading, type ReadOutcome, type ReplicaBehind, type SourceReader } from './reader.ts';

/** Aurora's readers share the writer's storage, and refuse the questions about replay. */
const SERVER = `SELECT current_setting('is_superuser') = 'on' AS superuser, pg_is_in_recovery() AS standby,
  to_regproc('aurora_version') IS NOT NULL AS aurora,
  EXISTS (SELECT FROM pg_subscription s JOIN pg_database d ON d.oid = s.subdbid WHERE d.datname = current_database()) AS subscriber`;
type Server = Readonly<Record<'superuser' | 'standby' | 'aurora' | 'subscriber', boolean>>;
const sayRisks = ({ superuser, standby, subscriber }: Server, { cursor }: PostgresSource, say: Progress): void => {
  if (superuser) say('note: the role is a superuser; give the Vault one that only reads', LOGGED);
  if ((standby || subscriber) && cursor !== undefined)
    say(
      `note: a ${standby ? 'standby' : 'logical replica'} does not show the primary's transactions, so lookBack should cover the longest of them`,
      LOGGED,
    );
};

/**
 * Warns of a table that seems to be a change log, whose deletes repeat the key of an earlier row.
 * Reads by cursor overlap, so a repeat among the Vault's records proves nothing. The server is
 * asked instead whether a new row repeats an older one. With `changed: add`, all values must be
 * equal.
 */
const changeLogNotes = async (
  { store, source: { domain, mapping, schedule } }: Reading,
  engine: Engine,
  { from, names, columns }: Query & { readonly columns: readonly CopiedColumn[] },
  condition: string,
): Promise<ImportNote[]> => {
  if (domain === undefined || mapping?.key === undefined || mapping.deleted || schedule?.compareAfterHours === 0)
    return [];
  /** Returns the SQL expressions of the copied columns that a name in the mapping means. */
  const expressionsOf = (mappedName: string): string[] =>
    columnsCalled(mappedName, names).flatMap((i) => {
      const column = columns.find(({ name }) => name === quoteIdentifier(names[i]!));
      return column ? [column.value] : [];
    });
  const alike = rulesOf(store, domain, mapping)
    .expected.filter(({ name }) => mapping.changed === 'add' || name === 'subject' || name.startsWith('key/'))
    .flatMap((field) => expressionsOf(field.from));
  const [key] = expressionsOf(mapping.key);
  const isRepeated = key !== undefined && (await repeatsEarlierRow(engine, from, condition, { key, alike }));
  return isRepeated ? [changeLogNote(mapping.key)] : [];
};

interface CopiedRows {
  /** The copy has all rows of the query, and not only those from a floor on. */
  readonly isWhole: boolean;
  readonly next: Position;
  readonly notes: readonly ImportNote[];
  /** A sentence that says so, if row security filters the query. */
  readonly rowSecurity: string | undefined;
  /** For consents: the server is a replica that may lack rows of its primary. */
  readonly behind: ReplicaBehind | undefined;
}

const allowedByRowSecurity = (rowSecurity: string | undefined, rowCount: number): Position['allowed'] => {
  if (rowSecurity === undefined) return undefined;
  return rowCount === 0 ? 'none' : 'some';
};

/** Copies the rows, compares the copy with the server's totals, and returns their number. */
const copyAndVerify = async (engine: Engine, rows: string, columns: readonly CopiedColumn[]): Promise<number> => {
  const selectList = columns.map(({ name, value }) => `${value} AS ${name}`).join(', ');
  const select = `SELECT ${selectList} FROM ${rows}`;
  const rowCount = await engine.copy(`FROM ${remote(select)}`);
  await assertCopyEqual(engine, rows, columns);
  return rowCount;
};

/** Copies and checks the rows in one transaction of PostgreSQL, which sees one state of them. */
const copyRows = async (
  reading: Reading,
  engine: Engine,
  postgres: PostgresSource,
  position: Position,
  { standby, aurora, subscriber }: Server,
): Promise<CopiedRows> => {
  // A replica is judged before the copy, because one that catches up meanwhile leaves the copy stale.
  const { consents } = reading.source;
  let behind = consents && standby && !aurora ? await standbyFault(engine, reading) : undefined;
  // A subscriber's standby runs no workers of its own.
  const working = consents && subscriber && !standby ? await workingSubscriptions(engine, reading) : undefined;
  const query = await describeQuery(engine, postgres.query);
  const columns = await copiedColumns(reading, engine, query);
  const rowSecurity = await rowSecurityOf(engine, query.from);

  let extent: Extent = { next: {}, notes: [] };
  if (postgres.cursor === undefined) await engine.rows('BEGIN');
  else extent = await beginAtCursor(reading, engine, query, postgres.cursor, position);
  const { condition } = extent;
  const isWhole = condition === undefined;
  const rowCount = await copyAndVerify(engine, `${query.from} WHERE ${condition ?? 'true'}`, columns);
  const keyNotes = isWhole
    ? await personKeyNotes(reading, engine, query)
    : await changeLogNotes(reading, engine, { ...query, columns }, condition);
  if (working) behind = await subscriptionFault(engine, working);
  await engine.rows('COMMIT');

  const allowed = allowedByRowSecurity(rowSecurity, rowCount);
  // If row security newly hides all rows, the read fails until the operator confirms it.
  if (allowed === 'none' && position.allowed !== 'none' && !reading.isConfirmed)
    throw heldBack(sourceNameOf(reading.source), `${rowSecurity}, and it sees none`);
  const next: Position = { ...extent.next, allowed: isWhole ? allowed : position.allowed };
  return { isWhole, next, notes: [...extent.notes, ...keyNotes], rowSecurity, behind };
};

/** One read of a query, with the place where the last read ended. */
interface QueryRead {
  readonly reading: Reading;
  readonly postgres: PostgresSource;
  readonly say: Progress;
  readonly position: Position;
  /** Builds the step that stores the next position. */
  readonly moveTo: (next: Position) => NonNullable<Delivery['commit']>;
}

/**
 * Whether a cursor's records can be compared with all rows, to find the deleted ones. With
 * `changed: add`, the records are a history that the table does not keep.
 */
const isComparable = ({ reading, postgres }: QueryRead): boolean =>
  postgres.cursor !== undefined && reading.source.mapping?.changed !== 'add';

/** Tells the import how to treat the copy. */
const deliveryOf = (read: QueryRead, { isWhole, notes, rowSecurity }: CopiedRows): Delivery => {
  const { reading, position } = read;
  const { cursor, deletedRows } = read.postgres;
  const findsDeleted = isComparable(read) && isWhole;
  return {
    name: tableReadName(sourceNameOf(reading.source), new Date()),
    version: randomUUID(),
    whole: cursor === undefined || (findsDeleted && deletedRows === 'remove'),
    // The cursor gives no order either, because the rows of one transaction may share a time.
    isUnordered: true,
    isComplete: isWhole,
    isRepeated: reading.isComparing,
    // Row security that is new since the last whole read makes hidden rows look deleted.
    doubt: isWhole && position.allowed === undefined ? rowSecurity : undefined,
    notes: rowSecurity === undefined ? notes : [...notes, importNote('row-security')`${rowSecurity}`],
  };
};

/** Imports the copy at `path` unless it equals the last one, and stores the next position. */
const importCopy = async (read: QueryRead, path: FilePlace, copied: CopiedRows): Promise<ReadOutcome> => {
  const { reading, say, position, moveTo } = read;
  const { store, source, isComparing } = reading;
  const content = digestOf([(await contentOf(path)).digest, source.mapping]);
  // A comparison of all rows keeps the stored digest, so that the next ordinary read is checked
  // against the last ordinary one.
  const commit = moveTo({ ...copied.next, content: isComparing ? position.content : content });
  if (content === position.content && !isComparing) {
    // The stored rows may come from an import that did not ask about them.
    passGate(copied.notes, source.mapping ?? {});
    await writeMarks(store, commit);
    if (source.domain !== undefined) await countSameRecords(store);
    say('done: the rows are the same as before, nothing changed', LOGGED);
    return { isPartial: isComparable(read) };
  }

  const delivery = { ...deliveryOf(read, copied), commit };
  await reading.deliver({ path, format: 'parquet' }, say, delivery);
  return { isPartial: isComparable(read) && !copied.isWhole };
};

/** Names the mark that stores the position. Another server, query or cursor begins without one. */
const markName = ({ source, scope }: Reading, { host, port, database, query, cursor }: PostgresSource): string =>
  `postgres ${digestOf([sourceNameOf(source), scope, host, port, database, query, cursor])}`;

const readQuery = async (reading: Reading, postgres: PostgresSource, say: Progress): Promise<ReadOutcome> => {
  const { store, source } = reading;
  const problem = source.domain === undefined ? undefined : cursorProblem(postgres, source.mapping);
  if (problem !== undefined) throw new ImportError('MappingInvalid', problem);
  const { position = {}, moveTo } = await positionAt<Position>(store, markName(reading, postgres), source);
  const read: QueryRead = { reading, postgres, say, position, moveTo };
  const copy = async (engine: Engine): Promise<CopiedRows> => {
    const server = (await remoteRow(engine, SERVER)) as Server;
    sayRisks(server, postgres, say);
    return copyRows(reading, engine, postgres, position, server);
  };
  say('copying from the database', LOGGED);
  const options = await connectionOptions(reading, postgres);
  return withCopy(reading, options, say, copy, async (path, copied) => {
    // The revocations that a stalled replica does have take effect.
    const outcome = await importCopy(read, path, copied);
    return { ...outcome, behind: copied.behind };
  });
};

export const readPostgres =
  (postgres: PostgresSource): SourceReader =>
  (reading) =>
    reading.named(sourceNameOf(reading.source), (say) => readQuery(reading, postgres, say));
