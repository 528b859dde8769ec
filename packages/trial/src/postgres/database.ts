/** Lists a PostgreSQL database as a site. A table's rows are copied only when it is opened. */
import { addAbortListener } from 'node:events';
import { TLSSocket } from 'node:tls';
import { DatabaseError, type Client } from 'pg';
import { ScsError } from '@scs/client/errors';
import { formatColumnNames, printable } from '@scs/ingest';
import type { PostgresSource } from '@scs/protocol/resources';
import type { TablePlace, Unread } from '../files/discovery.ts';
import { tableNameOf, wordsOfPath } from '../files/file-names.ts';
import type { Scratch } from '../files/scratch.ts';
import { unreadNotes, withNotes, type Site } from '../files/sites.ts';
import { addressOf, isSocket, serverOf, type Address } from './address.ts';
import { connect } from './connect.ts';
import { copyRows } from './copy.ts';
import type { DatabaseSession, DatabaseTable, ForeignKey } from '../files/declarations.ts';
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

/** Keeps the relations that the URL's `schema` and `tables` choose. Throws ScsError. */
const chosenBy = ({ parameter, database }: Address, all: readonly Relation[]): readonly Relation[] => {
  const namesOf = {
    schema: ({ schema }: Relation) => [schema],
    tables: (one: Relation) => [one.name, `${one.schema}.${one.name}`],
  };
  return (['schema', 'tables'] as const).reduce((relations, choice) => {
    const wanted = parameter(choice)?.split(',');
    if (!wanted) return relations;
    const unknown = wanted.find((name) => !relations.flatMap(namesOf[choice]).includes(name));
    const known = formatColumnNames([...new Set(relations.map((one) => namesOf[choice](one)[0]!))]);
    if (unknown !== undefined)
      throw new ScsError('TableUnclear', `The URL has ${choice}=${unknown}, but database ${database} has ${known}.`);
    return relations.filter((one) => namesOf[choice](one).some((name) => wanted.includes(name)));
  }, all);
};

const plainName = (name: string): string => tableNameOf(name.replaceAll(/[./]/g, '_'));
/** Among namesakes, the one on the search path keeps its name. The others get their schema's. */
const withTrialNames = (relations: readonly Relation[]): Relation[] => {
  const namesakes = Map.groupBy(relations, ({ name }) => plainName(name));
  return [...namesakes].flatMap(([name, own]) =>
    own.map((one) => ({ ...one, name: own[1] && !one.isVisible ? plainName(`${one.schema}_${name}`) : name })),
  );
};

/** A parent without its children is a table of its own. */
const withOnly = (relation: Relation): Relation[] => {
  const { id, name, select, selectOnly } = relation;
  if (!select || !selectOnly) return [relation];
  return [
    relation,
    { ...relation, id: `only ${id}`, name: `only_${name}`, select: selectOnly, isOnly: true, isPart: true },
  ];
};

/** Returns a function that gives a table's declared keys, as far as they stay among `tables`. */
const keysOf = (tables: readonly Relation[]) => {
  const names = new Map(tables.map(({ id, name }) => [id, name]));
  const foreignKeysOf = ({ keys }: Relation): ForeignKey[] =>
    keys.flatMap(({ columns, target, to }) =>
      target && names.has(target) ? { columns, table: names.get(target)!, to } : [],
    );
  const allForeignKeys = tables.flatMap((table) => foreignKeysOf(table).map((key) => ({ ...key, from: table.name })));
  const referredColumn = new Map<string, string>(
    allForeignKeys.flatMap(({ from, columns, table, to }) =>
      columns.map((one, i) => [`${from}.${one}`, `${table}.${to[i]}`]),
    ),
  );
  const originOf = (start: string): string => {
    const chain = new Set([start]);
    for (const place of chain) chain.add(referredColumn.get(place) ?? place);
    return [...chain].at(-1)!;
  };
  return (table: Relation): Omit<DatabaseTable, 'source' | 'copy' | 'relation' | 'session'> => {
    const primaryKey = table.keys.find(({ target }) => target === null)?.columns ?? [];
    const foreignKeys = foreignKeysOf(table);
    const incoming = allForeignKeys.filter((key) => key.table === table.name && key.from !== table.name);
    const referredKeys = [...Map.groupBy(incoming, ({ to }) => to.join()).values()]
      .toSorted((a, b) => b.length - a.length)
      .map(([first]) => first!.to);
    const linked = [...foreignKeys.map(({ columns }) => columns), ...referredKeys].flat();
    const origins = new Map(linked.map((column) => [column, originOf(`${table.name}.${column}`)]));
    return { primaryKey, foreignKeys, referredKeys, origins };
  };
};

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

const hiddenParts = ({ hasRowSecurity, forbidden }: Relation, path: string): Unread[] =>
  [
    ...(hasRowSecurity ? ['row security decides which rows the role sees'] : []),
    ...(forbidden.length > 0 ? [`the role lacks SELECT on ${formatColumnNames(forbidden)}`] : []),
  ].map((reason) => ({ path: `Part of ${path}`, reason }));

/** Connects, and lists the tables to read. The caller closes the result. Throws ScsError. */
export const openDatabase = async (
  scratch: Scratch,
  url: string,
  { isWanted, taken = [] }: DatabaseSearch,
): Promise<OpenDatabase> => {
  const address = addressOf(url);
  const { host, port, database } = address;
  const client = await connect(address, scratch.signal);
  using closing = new DisposableStack();
  const snapshot = closing.use(new Snapshot(client));
  closing.use(addAbortListener(scratch.signal, () => void client.end()));
  const explained = (what: string) => (cause: unknown) => {
    scratch.signal.throwIfAborted();
    const start = `${what} can't be read: ${serverOf(address)}`;
    if (cause instanceof DatabaseError)
      throw new ScsError('QueryFailed', printable(`${start} says: ${cause.message}.`));
    throw client.connection.stream.destroyed ? new ScsError('SourceUnavailable', `${start} went away.`) : cause;
  };
  const { listed, timeZone } = await snapshot
    .begin({ search_path: address.parameter('currentSchema'), TimeZone: address.parameter('timezone') })
    .then(async () => ({ listed: await relationsOf(client), timeZone: await timeZoneOf(client) }))
    .catch(explained(`Database ${database}`));
  const chosen = chosenBy(address, listed);
  const named = withTrialNames(chosen).flatMap(withOnly);
  const isListed = ({ isOnly }: Relation): boolean => !isOnly && address.parameter('tables') !== undefined;
  const relations = named.filter((one) => !one.isPart || isListed(one) || isWanted(one.name));
  const session: DatabaseSession = {
    relations: [...named, ...listed.filter((one) => !chosen.includes(one)).map((one) => ({ ...one, name: '' }))],
    timeZone,
    read: (reader) => snapshot.read(reader),
  };

  const plain = wordsOfPath(plainName(database)).join('-');
  const owner = taken.includes(plain) ? `${plain}-${taken.length + 1}` : plain;
  const pathOf = ({ name }: Relation): string => `${owner}/${name}`;
  // Decide which relations are read, and give a reason for each of the others.
  const readsViews = address.parameter('tables') !== undefined || relations.every((one) => one.isView || !one.select);
  const reasonAgainst = (relation: Relation): string | undefined => {
    const { select, isView, name } = relation;
    if (!select) return 'the role lacks SELECT on it, or USAGE on its schema';
    if (relations.some((other) => other !== relation && other.name === name))
      return 'two tables have this name; choose one in the URL by ?tables=A,B';
    return isView && !readsViews && !isWanted(name) ? 'it is a view; name it in the URL by ?tables=A,B' : undefined;
  };
  const unread = relations.flatMap((relation) => {
    const reason = reasonAgainst(relation);
    return reason === undefined ? hiddenParts(relation, pathOf(relation)) : { path: pathOf(relation), reason };
  });
  const readable = relations.filter((relation) => reasonAgainst(relation) === undefined);
  if (readable.length === 0)
    throw withNotes(new ScsError('NoRecords', `Database ${database} has no table to read.`), unreadNotes(unread));

  const declaredIn = keysOf(readable);
  const sslMode = sslModeFor(address, client);
  const binding = address.parameter('channel_binding') === 'require' && ({ channelBinding: 'require' } as const);
  const server = {
    host: isSocket(address) ? 'localhost' : host,
    port,
    database,
    secret: `${owner}-reader`,
    sslMode,
    ...binding,
  };
  const tables = readable.map((relation) => ({
    name: relation.name,
    path: pathOf(relation),
    headings: relation.columns,
    database: {
      ...declaredIn(relation),
      relation,
      session,
      source: { ...server, query: relation.select! },
      copy: (query = relation.select!) =>
        snapshot
          .read(() => copyRows(client, scratch, query, { timeZone, times: relation.times }))
          .catch(explained(pathOf(relation))),
    },
  }));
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
