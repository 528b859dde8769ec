/** Makes up the tables of one Vault, with unique keys and with links that lead to rows. */
import type { Table } from '@scs/protocol/sql';
import type { TableWishes } from './conditions.ts';
import { pick, seededRandom, type Random } from './random.ts';
import { rowMaker } from './rows.ts';

/** The value of each canonical attribute. */
type Row = ReadonlyMap<string, string | null>;
export type RowsByPerson = ReadonlyMap<number, readonly Row[]>;

interface Wished {
  readonly table: Table;
  readonly wishes: TableWishes;
}

export const PEOPLE = 10_000;
const MAX_ROWS_PER_PERSON = 12;
const KEYS_OF_A_PERSON = 5;
/** A table without people has at most so many rows, which are kept as those of person 0. */
const SHARED_ROWS = 100;

/** Returns the canonical attribute that stores a column. */
const fieldOf = ({ columns }: Table, name = ''): string =>
  columns.find((column) => column.name === name)?.attribute.derivation.from ?? name;

/** A foreign key, whose `columns` hold the `key` of one of the target's rows. */
interface Link {
  readonly columns: readonly string[];
  readonly key: readonly string[];
  readonly target: Table;
  readonly rows: RowsByPerson;
}

/**
 * The columns whose values no two people may share: those of the type `key`, and a primary key of a
 * single column.
 */
const numberedColumns = (table: Table): Table['columns'] => {
  const soleKey = table.withoutPeople ? undefined : table.key?.join();
  return table.columns.filter(
    ({ name, type }) => type === 'key' || (name === soleKey && (type === 'integer' || type === 'text')),
  );
};

/** Makes the row at `index` among those of one person. */
type PersonRowMaker = (person: number, index: number) => Row;

/** Each row is drawn at random, and then gets its keys and its foreign keys. */
const linkedRowMaker = ({ table, wishes }: Wished, links: readonly Link[], random: Random): PersonRowMaker => {
  const makeRow = rowMaker(wishes, random);
  const numbered = numberedColumns(table);
  return (person, index) => {
    const row = makeRow();
    for (const { name } of numbered) {
      // Each person has their own block of numbers. A primary key takes the row's index in it. Any
      // other key takes one of a few numbers, so that it repeats among the person's rows.
      const number = table.key?.includes(name) ? index : Math.floor(KEYS_OF_A_PERSON * random());
      row.set(fieldOf(table, name), String(person * MAX_ROWS_PER_PERSON + number));
    }
    for (const { columns, key: targetKey, target, rows } of links) {
      const targetRow = pick(rows.get(target.withoutPeople ? 0 : person) ?? [row], random);
      for (const [i, name] of columns.entries())
        row.set(fieldOf(table, name), targetRow.get(fieldOf(target, targetKey[i])) ?? null);
    }
    return row;
  };
};

/** Returns a function that draws one person's rows, of which it keeps one for each key. */
const personMaker = (wished: Wished, links: readonly Link[], random: Random): ((person: number) => Row[]) => {
  const { table } = wished;
  const rowOf = linkedRowMaker(wished, links, random);
  const keyFields = (table.key ?? []).filter((name) => name !== 'subject').map((name) => fieldOf(table, name));
  return (person) => {
    // The cube gives most people few rows.
    const count = table.onePerSubject ? 1 : Math.ceil(MAX_ROWS_PER_PERSON * random() ** 3);
    const rows = Array.from({ length: table.withoutPeople ? SHARED_ROWS : count }, (_, i) => rowOf(person, i));
    if (!table.key) return rows;
    const byKey = new Map(rows.map((row) => [keyFields.map((field) => row.get(field)).join(), row]));
    return [...byKey.values()];
  };
};

/** Adds one table to `made`, unless it is there. Links may lead to any table of `all`. */
const makeTable = (
  wished: Wished,
  all: readonly Wished[],
  firstPerson: number,
  made: Map<Table, RowsByPerson>,
): RowsByPerson => {
  const { table } = wished;
  if (made.has(table)) return made.get(table)!;
  // The table is entered while it is still empty, so that a cycle of links ends here.
  const rowsByPerson = new Map<number, Row[]>();
  made.set(table, rowsByPerson);

  // Make the linked tables first, so that a link can copy the key of one of their rows.
  const links: Link[] = [];
  for (const link of table.links ?? [])
    for (const target of all.filter((one) => one.table.name === link.table))
      links.push({ ...link, target: target.table, rows: makeTable(target, all, firstPerson, made) });

  const seed = table.withoutPeople ? table.name.length : firstPerson + made.size;
  const rowsOf = personMaker(wished, links, seededRandom(seed));
  const people = table.withoutPeople ? [0] : Array.from({ length: PEOPLE }, (_, i) => firstPerson + i);
  for (const person of people) rowsByPerson.set(person, rowsOf(person));
  return rowsByPerson;
};

/** The people are numbered from `first` on. A table without people is the same in every Vault. */
export const dummyTables = (wished: readonly Wished[], first: number): Map<Table, RowsByPerson> => {
  const made = new Map<Table, RowsByPerson>();
  for (const one of wished) makeTable(one, wished, first, made);
  return made;
};
