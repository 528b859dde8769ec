/**
 * Warns of a mapping that names its people by only a part of their declared key. For example, the
 * key (shop_id, customer_id) has the scope `shop_id`. A mapping that takes `customer_id` alone as
 * the subject merges customer 17 of one shop with customer 17 of another.
 */
import { quoteLiteral } from '@scs/protocol/core';
import { partialKeyNote, personKeyOf, referringKey, type ImportNote, type PersonKey } from '@scs/ingest';
import { rulesOf } from '../import.ts';
import type { Engine } from './engine.ts';
import { remote, remoteRow, type Query } from './postgres-columns.ts';
import { columnsCalled } from './read-columns.ts';
import type { Reading } from './reader.ts';

interface DeclaredKey {
  /** The table of a primary key, or the one to which a foreign key leads. */
  readonly home: string;
  readonly columns: readonly string[];
  /** The names that `columns` have in the table `home`. */
  readonly to: readonly string[];
}

/** Turns an array of a table's column numbers into the array of their names. */
const columnNamesSql = (numbers: string, table: string): string =>
  `ARRAY(SELECT attname::text FROM unnest(${numbers}) WITH ORDINALITY u(attnum, place)
     JOIN pg_attribute USING (attnum) WHERE attrelid = ${table} ORDER BY place)`;

/** The composite keys of the tables whose names are words of the query. */
const compositeKeysSql = (query: string): string =>
  `SELECT home.relname::text AS home, ${columnNamesSql('conkey', 'conrelid')} AS columns,
       ${columnNamesSql('coalesce(confkey, conkey)', 'home.oid')} AS "to"
     FROM pg_constraint JOIN pg_class own ON own.oid = conrelid
       JOIN pg_class home ON home.oid = coalesce(nullif(confrelid, 0), conrelid)
     WHERE contype IN ('p', 'f') AND cardinality(conkey) > 1
       AND lower(own.relname) = ANY (regexp_split_to_array(lower(${quoteLiteral(query)}), '[^[:alnum:]_]+'))`;

/** Returns the position of the subject's column. Undefined if it is missing or is computed. */
const subjectPosition = ({ store, source }: Reading, domain: string, names: readonly string[]): number | undefined => {
  const { mapping } = source;
  const subject = rulesOf(store, domain, mapping).expected.find(({ name }) => name === 'subject');
  if (!subject) return undefined;
  const [position] = columnsCalled(subject.from, names);
  const isComputed = mapping?.computed?.some(({ column }) => columnsCalled(column, names)[0] === position);
  return isComputed ? undefined : position;
};

/** Returns undefined unless the key identifies people. */
const asPersonKey = (declared: DeclaredKey): PersonKey | undefined => {
  const homeKey = personKeyOf(declared.home, declared.to);
  return homeKey && referringKey(homeKey, declared);
};

/** Asks the server whether a value of the column at `position` occurs in more than one scope. */
const repeatsAcrossScopes = async (
  engine: Engine,
  { from, names }: Query,
  position: number,
  key: PersonKey,
): Promise<boolean> => {
  const subject = `c${position}`;
  const scope = key.scope.map((part) => `c${names.indexOf(part)}`).join();
  const repeated = `SELECT FROM ${from} WHERE ${subject} IS NOT NULL GROUP BY ${subject} HAVING count(DISTINCT (${scope})) > 1`;
  const { found } = await remoteRow(engine, `SELECT EXISTS (${repeated}) AS found`);
  return Boolean(found);
};

export const personKeyNotes = async (reading: Reading, engine: Engine, query: Query): Promise<ImportNote[]> => {
  const { domain, postgres } = reading.source;
  if (domain === undefined || !postgres) return [];
  const position = subjectPosition(reading, domain, query.names);
  if (position === undefined) return [];

  const declared = (await engine.rows(`FROM ${remote(compositeKeysSql(postgres.query))}`)) as unknown as DeclaredKey[];
  const key = declared.map(asPersonKey).find((candidate) => candidate?.person === query.names[position]);
  if (!key) return [];

  const selectsScope = key.scope.every((part) => query.names.includes(part));
  if (!selectsScope) return [partialKeyNote(key)];
  // The query may read one shop only, and ids may be unique across shops.
  return (await repeatsAcrossScopes(engine, query, position, key)) ? [partialKeyNote(key)] : [];
};
