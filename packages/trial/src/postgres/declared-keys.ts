/** A database's primary and foreign keys, as far as they stay among the tables that are read. */
import type { DatabaseTable, ForeignKey } from '../files/declarations.ts';
import type { Relation } from './relations.ts';

export class DeclaredKeys {
  /** The foreign keys of each table, by its name. */
  readonly #foreignKeys = new Map<string, readonly ForeignKey[]>();
  /** Maps the `table.column` of a foreign key to the one that it refers to. */
  readonly #referredColumns = new Map<string, string>();

  /** The tables must have distinct names. */
  constructor(tables: readonly Relation[]) {
    const namesById = new Map(tables.map(({ id, name }) => [id, name]));
    for (const { name, keys } of tables) {
      const foreignKeys: ForeignKey[] = [];
      for (const { columns, target, to } of keys) {
        const table = target ? namesById.get(target) : undefined;
        if (table === undefined) continue;
        foreignKeys.push({ columns, table, to });
        for (const [i, column] of columns.entries())
          this.#referredColumns.set(`${name}.${column}`, `${table}.${to[i]}`);
      }
      this.#foreignKeys.set(name, foreignKeys);
    }
  }

  of(table: Relation): Pick<DatabaseTable, 'primaryKey' | 'foreignKeys' | 'referredKeys' | 'origins'> {
    const primaryKey = table.keys.find(({ target }) => target === null)?.columns ?? [];
    const foreignKeys = this.#foreignKeys.get(table.name)!;
    const referredKeys = this.#referredKeysOf(table);
    const linked = [...foreignKeys.map(({ columns }) => columns), ...referredKeys].flat();
    const origins = new Map(linked.map((column) => [column, this.#originOf(`${table.name}.${column}`)]));
    return { primaryKey, foreignKeys, referredKeys, origins };
  }

  /** The keys of the table to which other tables refer, the commonest first. */
  #referredKeysOf({ name }: Relation): DatabaseTable['referredKeys'] {
    const keysOfOthers = [...this.#foreignKeys].flatMap(([from, keys]) => (from === name ? [] : keys));
    const incoming = keysOfOthers.filter(({ table }) => table === name);
    return [...Map.groupBy(incoming, ({ to }) => to.join()).values()]
      .toSorted((a, b) => b.length - a.length)
      .map(([first]) => first!.to);
  }

  /** Follows the foreign keys from a `table.column` until they end, or would close a cycle. */
  #originOf(start: string): string {
    const visited = new Set<string>();
    let column = start;
    for (;;) {
      visited.add(column);
      const next = this.#referredColumns.get(column);
      if (next === undefined || visited.has(next)) return column;
      column = next;
    }
  }
}
