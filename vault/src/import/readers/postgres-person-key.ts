/** Warns of a mapping that names its people by only a part of their declared key. */
import { quoteLiteral } from '@scs/protocol/core';
import { partialKeyNote, personKeyOf, referringKey, type ImportNote } from '@scs/ingest';
import { rulesOf } from '../import.ts';
import type { Engine } from './engine.ts';
import { remote, remoteRow, type Query } from './postgres-columns.ts';
import { columnsCalled } from './read-columns.ts';
import type { Reading } from './reader.ts';

interface DeclaredKey {
  /** The table of a primary key, or the one to which a foreign key leads. */
  readonly home: string;
  readonly columns: readonly string[];
  readonly to: readonly string[];
}

const namesSql = (numbers: string, table: string): string =>
  `ARRAY(SELECT attname::text FROM unnest(${numbers}) WITH ORDINALITY u(attnum, place)
     JOIN pg_attribute USING (attnum) WHERE attrelid = ${table} ORDER BY place)`;

/** The composite keys of the tables whose names are words of the query. */
const keysSql = (query: string): string =>
  `SELECT home.relname::text AS home, ${namesSql('conkey', 'conrelid')} AS columns,
       ${namesSql('coalesce(confkey, conkey)', 'home.oid')} AS "to"
     FROM pg_constraint JOIN pg_class own ON own.oid = conrelid
       JOIN pg_class home ON home.oid = coalesce(nullif(confrelid, 0), conrelid)
     WHERE contype IN ('p', 'f') AND cardinality(conkey) > 1
       AND lower(own.relname) = ANY (regexp_split_to_array(lower(${quoteLiteral(query)}), '[^[:alnum:]_]+'))`;

export const personKeyNotes = async (
  { store, source: { domain, mapping, postgres } }: Reading,
  engine: Engine,
  { from, names }: Query,
): Promise<ImportNote[]> => {
  if (domain === undefined || !postgres) return [];
  const subject = rulesOf(store, domain, mapping).expected.find(({ name }) => name === 'subject');
  const [place] = subject ? columnsCalled(subject.from, names) : [];
  const isComputed = mapping?.computed?.some(({ column }) => columnsCalled(column, names)[0] === place);
  if (place === undefined || isComputed) return [];
  const declared = (await engine.rows(`FROM ${remote(keysSql(postgres.query))}`)) as unknown as DeclaredKey[];
  const key = declared
    .map((one) => {
      const ofHome = personKeyOf(one.home, one.to);
      return ofHome && referringKey(ofHome, one);
    })
    .find((one) => one?.person === names[place]);
  if (!key) return [];
  if (!key.scope.every((part) => names.includes(part))) return [partialKeyNote(key)];
  // The query may read one shop only, and ids may be unique across shops.
  const scope = key.scope.map((part) => `c${names.indexOf(part)}`).join();
  const merged = `SELECT FROM ${from} WHERE c${place} IS NOT NULL GROUP BY c${place} HAVING count(DISTINCT (${scope})) > 1`;
  const { found } = await remoteRow(engine, `SELECT EXISTS (${merged}) AS found`);
  return found ? [partialKeyNote(key)] : [];
};
