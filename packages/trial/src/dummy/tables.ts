/** Makes up the tables of one Vault, with unique keys and with links that lead to rows. */
import type { Table } from '@scs/protocol/sql';
import type { TableWishes } from './conditions.ts';
import { pick, seededRandom } from './random.ts';
import { rowMaker } from './rows.ts';

export type RowsByPerson = ReadonlyMap<number, readonly ReadonlyMap<string, string | null>[]>;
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

/** The people are numbered from `first` on. A table without people is the same in every Vault. */
export const dummyTables = (wished: readonly Wished[], first: number): Map<Table, RowsByPerson> => {
  const made = new Map<Table, RowsByPerson>();
  const make = ({ table, wishes }: Wished): RowsByPerson => {
    if (made.has(table)) return made.get(table)!;
    const people = new Map<number, ReadonlyMap<string, string | null>[]>();
    made.set(table, people);
    // Make the linked tables first, so that a link can copy the key of one of their rows.
    const links = (table.links ?? []).flatMap((link) =>
      wished
        .filter((one) => one.table.name === link.table)
        .map((one) => ({ ...link, target: one.table, rows: make(one) })),
    );
    const random = seededRandom(table.withoutPeople ? table.name.length : first + made.size);
    const makeRow = rowMaker(wishes, random);
    const key = (table.key ?? []).filter((name) => name !== 'subject').map((name) => fieldOf(table, name));
    const soleKey = table.withoutPeople ? undefined : table.key?.join();
    const numbered = table.columns.filter(
      ({ name, type }) => type === 'key' || (name === soleKey && (type === 'integer' || type === 'text')),
    );
    const rowOf = (person: number, index: number) => {
      const row = makeRow();
      for (const { name } of numbered) {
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
    for (const person of table.withoutPeople ? [0] : Array.from({ length: PEOPLE }, (_, i) => first + i)) {
      // The cube gives most people few rows.
      const count = table.onePerSubject ? 1 : Math.ceil(MAX_ROWS_PER_PERSON * random() ** 3);
      const rows = Array.from({ length: table.withoutPeople ? SHARED_ROWS : count }, (_, i) => rowOf(person, i));
      // Keep one row for each key.
      const byKey = new Map(rows.map((row, i) => [table.key ? key.map((field) => row.get(field)).join() : i, row]));
      people.set(person, [...byKey.values()]);
    }
    return people;
  };
  for (const one of wished) make(one);
  return made;
};
