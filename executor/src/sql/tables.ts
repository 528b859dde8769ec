/**
 * The WITH clause of a statement. Tables and columns that nothing reads are left out, and groupings
 * of the records share a pass where they can. Both follow from the plan alone (rule B4).
 */
import { MAX_SUBJECT_PAIRS } from '@scs/protocol/sql';
import { groupsQuery, type Grouping, type NamedAggregate } from './grouping.ts';
import type { RowSource, Terms } from './terms.ts';

export type Table = { readonly name: string; readonly input: RowSource } & (
  | { readonly grouping: Grouping }
  /** The input's rows with further columns, as pairs of a window function and its name. */
  | { readonly windows: ReadonlyMap<string, string>; readonly rowNumber: string | undefined }
  /** The right side of a join, as pairs of an expression and its name. */
  | { readonly columns: ReadonlyMap<string, string>; readonly isKeyed: boolean; readonly cap?: Cap | undefined }
);

/** Keeps so many rows for each subject and each value of the columns `within`. */
interface Cap {
  readonly limit: number;
  /** The rows that the kept ones are paired with. A subject with very many of them keeps fewer. */
  readonly left: RowSource;
  readonly within: readonly string[];
  readonly live: string;
  /** The columns that are compared, in this order. The others only tell groups apart. */
  readonly order: readonly string[];
}

/** Rows that tie agree in every value, so each run keeps the same (rule X3). */
const cappedQuery = (terms: Terms, input: RowSource, columns: readonly (readonly [string, string])[], cap: Cap) => {
  const [subject, ...others] = columns.map(([, alias]) => alias);
  const order = ['is_live', ...cap.order.filter((name) => others.includes(name))];
  const rows = terms.select(input, [...columns.map(([sql, alias]) => `${sql} AS ${alias}`), `${cap.live} AS is_live`]);
  const window = `PARTITION BY ${[subject, ...cap.within].join(', ')} ORDER BY ${order.map((name) => `${name} DESC`).join(', ')}`;
  const limits = `SELECT subject AS ${subject}, least(${cap.limit}, ${MAX_SUBJECT_PAIRS} // count(*)) AS most FROM ${cap.left.from} GROUP BY 1`;
  const limited = `(${rows}) JOIN (${limits}) USING (${subject})`;
  return `SELECT ${[subject, ...others].join(', ')} FROM ${limited} QUALIFY row_number() OVER (${window}) <= most`;
};

interface RecordGroups {
  readonly name: string;
  readonly input: RowSource;
  readonly keys: readonly string[];
  readonly aggregates: readonly NamedAggregate[];
}

/** Tables are named g0, g1 and so on. */
const READS_A_TABLE = /\bg\d+\b/;
/** Carrying more aggregates through finer groups would cost more than a pass of their own. */
const MAX_CARRIED_AGGREGATES = 4;

/** The first grouping of each pass has the keys of all the others. */
const passesOf = (groupings: readonly RecordGroups[]): readonly (readonly RecordGroups[])[] => {
  const passes: RecordGroups[][] = [];
  for (const groups of groupings.toSorted((a, b) => b.keys.length - a.keys.length)) {
    const fits = ({ input, keys }: RecordGroups): boolean =>
      input.from === groups.input.from &&
      groups.keys.every((key) => keys.includes(key)) &&
      (groups.keys.length === keys.length || groups.aggregates.length <= MAX_CARRIED_AGGREGATES);
    const pass = passes.findLast(([finest]) => fits(finest!));
    if (pass) pass.push(groups);
    else passes.push([groups]);
  }
  return passes;
};

const passTables = (terms: Terms, pass: readonly RecordGroups[]): readonly string[] => {
  const finest = pass[0]!;
  const query = groupsQuery(
    terms,
    finest.input,
    finest.keys,
    pass.flatMap(({ aggregates }) => aggregates),
  );
  if (pass.length === 1) return [`${finest.name} AS (${query})`];
  const shared = { from: `${finest.name}_pass`, defined: new Set(finest.keys) };
  const part = ({ keys, aggregates }: RecordGroups): string => {
    if (keys.length === finest.keys.length)
      return terms.select(shared, ['subject', ...keys, ...aggregates.map(({ name }) => name)]);
    const again = aggregates.map((aggregate) => ({ ...aggregate, argument: aggregate.name }));
    return groupsQuery(terms, shared, keys, again);
  };
  return [`${shared.from} AS MATERIALIZED (${query})`, ...pass.map((groups) => `${groups.name} AS (${part(groups)})`)];
};

/** The definitions that `query` needs, in order. A table reads only earlier ones. */
export const definitionsFor = (terms: Terms, tables: readonly Table[], query: string): readonly string[] => {
  const read = new Set(query.match(/\w+/g));
  const definitions: string[] = [];
  const ofRecords: RecordGroups[] = [];
  const define = (name: string, sql: string): void => {
    for (const word of sql.match(/\w+/g) ?? []) read.add(word);
    definitions.unshift(`${name} AS (${sql})`);
  };
  for (const table of tables.toReversed()) {
    const { name, input } = table;
    if (!read.has(name)) continue;
    if ('windows' in table) {
      const calls = Array.from(table.windows, ([sql, alias]) => `${sql} AS ${alias}`);
      const rows = `SELECT *, ${calls.join(', ')} FROM ${input.from}`;
      define(name, table.rowNumber ? `SELECT *, row_number() OVER () AS ${table.rowNumber} FROM (${rows})` : rows);
      continue;
    }
    if ('columns' in table) {
      const needed = [...table.columns].filter(([, alias]) => read.has(alias));
      const columns = needed.map(([sql, alias]) => `${sql} AS ${alias}`);
      const rows = table.cap ? cappedQuery(terms, input, needed, table.cap) : terms.select(input, columns);
      // Without the offset, DuckDB would turn a join with a constant into a filter of the records.
      define(name, `${rows}${table.isKeyed ? ' OFFSET 0' : ''}`);
      continue;
    }
    const { keys } = table.grouping;
    const aggregates = table.grouping.aggregates.filter((aggregate) => read.has(aggregate.name));
    const sql = groupsQuery(terms, input, keys, aggregates);
    if (READS_A_TABLE.test(sql)) define(name, sql);
    else ofRecords.push({ name, input, keys, aggregates });
  }
  return [...passesOf(ofRecords).flatMap((pass) => passTables(terms, pass)), ...definitions];
};
