/** Lists a PostgreSQL database as a site. A table's rows are copied only when it is opened. */
import { addAbortListener } from 'node:events';
import { TLSSocket } from 'node:tls';
import { DatabaseError, type Client } from 'pg';
import { ScsError } from '@scs/client/errors';
import { printable } from '@scs/ingest';
import type { PostgresSource } from '@scs/protocol/resources';
import type { DatabaseSession, DatabaseTable } from '../files/declarations.ts';
import type { TablePlace } from '../files/discovery.ts';
import { wordsOfPath } from '../files/file-names.ts';
import type { Scratch } from '../files/scratch.ts';
import { unreadNotes, withNotes, type Site } from '../files/sites.ts';
import { addressOf, isSocket, serverOf, type Address } from './address.ts';
import { chooseRelations, plainName } from './choose-relations.ts';
import { connect } from './connect.ts';
import { copyRows } from './copy.ts';
import { DeclaredKeys } from './declared-keys.ts';
import { relationsOf, type Relation } from './relations.ts';
import { Snapshot } from './snapshot.ts';
import { authorityOf } from './tls.ts';

export interface OpenDatabase extends Site, Disposable {
  readonly tables: readonly (TablePlace & { readonly database: DatabaseTable })[];
}
interface DatabaseSearch {
  /** A view or a partition is read only if it is wanted, because it repeats other tables. */
  readonly isWanted: (view: string) => boolean;
  /** The owners of the earlier sites. */
  readonly taken?: readonly string[];
}
interface Connection {
  readonly address: Address;
  readonly client: Client;
  readonly snapshot: Snapshot;
  readonly scratch: Scratch;
}

/**
 * Returns the session's time zone. A zone in POSIX's form has no name that an import knows, so its
 * instants count in UTC.
 */
const timeZoneOf = async (client: Client): Promise<string> => {
  const { TimeZone: timeZone } = (await client.query<{ TimeZone: string }>('SHOW TimeZone')).rows[0]!;
  try {
    const known = new Intl.DateTimeFormat('en', { timeZone }).resolvedOptions().timeZone;
    return known === 'UTC' || /^[+-]/.test(known) ? 'UTC' : timeZone;
  } catch {
    return 'UTC';
  }
};

/** For `catch`: throws an error of the server as a ScsError that says `what` can't be read. */
const whileReading =
  (what: string, { address, client, scratch }: Connection) =>
  (cause: unknown): never => {
    scratch.signal.throwIfAborted();
    const start = `${what} can't be read: ${serverOf(address)}`;
    if (cause instanceof DatabaseError)
      throw new ScsError('QueryFailed', printable(`${start} says: ${cause.message}.`));
    throw client.connection.stream.destroyed ? new ScsError('SourceUnavailable', `${start} went away.`) : cause;
  };

/** Begins the snapshot, and reads the catalog in it. */
const readCatalog = async ({
  address,
  client,
  snapshot,
}: Connection): Promise<{ listed: Relation[]; timeZone: string }> => {
  await snapshot.begin({ search_path: address.parameter('currentSchema'), TimeZone: address.parameter('timezone') });
  return { listed: await relationsOf(client), timeZone: await timeZoneOf(client) };
};

/** Names the site's enterprise after its database. */
const ownerOf = ({ database }: Address, taken: readonly string[]): string => {
  const name = wordsOfPath(plainName(database)).join('-');
  return taken.includes(name) ? `${name}-${taken.length + 1}` : name;
};

const pathOf = (owner: string, { name }: Relation): string => `${owner}/${name}`;

/**
 * Chooses the `sslMode` for a Vault's source. A Vault checks the certificate, unless the URL or the
 * server rules that out.
 */
const sslModeFor = (address: Address, { connection }: Client): PostgresSource['sslMode'] => {
  const { sslMode } = address;
  const hasAuthority = authorityOf(address) !== undefined;
  if (sslMode === 'require' && hasAuthority) return 'verify-ca';
  if (sslMode === 'verify-ca' && !hasAuthority) return 'verify-full';
  if (sslMode !== 'prefer' && sslMode !== 'allow') return sslMode;
  return isSocket(address) || connection.stream instanceof TLSSocket ? 'verify-full' : 'disable';
};

/** The settings by which a Vault would connect to the same database. */
const sourceOf = ({ address, client }: Connection, owner: string): Omit<PostgresSource, 'query'> => ({
  host: isSocket(address) ? 'localhost' : address.host,
  port: address.port,
  database: address.database,
  secret: `${owner}-reader`,
  sslMode: sslModeFor(address, client),
  ...(address.parameter('channel_binding') === 'require' && { channelBinding: 'require' as const }),
});

const asTables = (
  readable: readonly Relation[],
  owner: string,
  session: DatabaseSession,
  connection: Connection,
): OpenDatabase['tables'] => {
  const { client, snapshot, scratch } = connection;
  const keys = new DeclaredKeys(readable);
  const source = sourceOf(connection, owner);
  return readable.map((relation) => {
    const path = pathOf(owner, relation);
    const select = relation.select!;
    const copy: DatabaseTable['copy'] = (query = select) =>
      snapshot
        .read(() => copyRows(client, scratch, query, { timeZone: session.timeZone, times: relation.times }))
        .catch(whileReading(query === select ? path : 'The query', connection));
    const database = { ...keys.of(relation), relation, session, source: { ...source, query: select }, copy };
    return { name: relation.name, path, headings: relation.columns, database };
  });
};

/** Connects, and lists the tables to read. The caller closes the result. Throws ScsError. */
export const openDatabase = async (
  scratch: Scratch,
  url: string,
  { isWanted, taken = [] }: DatabaseSearch,
): Promise<OpenDatabase> => {
  const address = addressOf(url);
  const { database } = address;
  const client = await connect(address, scratch.signal);
  using closing = new DisposableStack();
  const snapshot = closing.use(new Snapshot(client));
  closing.use(addAbortListener(scratch.signal, () => void client.end()));
  const connection = { address, client, snapshot, scratch };

  const { listed, timeZone } = await readCatalog(connection).catch(whileReading(`Database ${database}`, connection));
  const owner = ownerOf(address, taken);
  const { all, readable, unread } = chooseRelations(listed, {
    address,
    isWanted,
    pathOf: (relation) => pathOf(owner, relation),
  });
  if (readable.length === 0)
    throw withNotes(new ScsError('NoRecords', `Database ${database} has no table to read.`), unreadNotes(unread));

  const session: DatabaseSession = { relations: all, timeZone, read: (reader) => snapshot.read(reader) };
  const tables = asTables(readable, owner, session, connection);
  const open = closing.move();
  return {
    owner,
    tables,
    isAlone: false,
    unread,
    closeWhenIdle: () => snapshot.closeWhenIdle(),
    [Symbol.dispose]: () => open.dispose(),
  };
};
