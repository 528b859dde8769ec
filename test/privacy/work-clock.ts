/**
 * A clock that measures work. It advances by one for each statement of the Vault, and for each row
 * that a statement reads or returns. Two runs show the same time exactly if they do the same work.
 */
import type { ReplyDelayClock } from '@scs/vault/internal/tasks/reply-timing.ts';
import { Database } from '@scs/vault/internal/store/database/database.ts';
import type { Sql } from '@scs/ingest/staging';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';

type Step<T> = (sql: Sql) => Promise<T>;

export class WorkClock implements ReplyDelayClock {
  #done = 0;
  add(rows: number): void {
    this.#done += rows;
  }
  now(): number {
    return this.#done;
  }
  /** Padding is skipped, because the work itself is compared and not its time bucket. */
  sleep(): Promise<void> {
    return Promise.resolve();
  }

  /** Nothing else may run meanwhile. */
  async uncounted<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#done;
    const result = await work();
    this.#done = done;
    return result;
  }

  #counted(sql: Sql): Sql {
    const count = async <T>(statement: Promise<T>, rows: (result: T) => number = () => 0): Promise<T> => {
      const result = await statement;
      this.add(1 + rows(result));
      return result;
    };
    const length = (list: { readonly length: number }): number => list.length;
    return {
      run: (...given) => count(sql.run(...given)),
      rows: (...given) => count(sql.rows(...given), length),
      bigint: (...given) => count(sql.bigint(...given), () => 1),
      texts: (...given) => count(sql.texts(...given), length),
      hasRows: (...given) => count(sql.hasRows(...given), Number),
      countRows: (...given) => count(sql.countRows(...given), () => 1),
      deleteRows: (...given) => count(sql.deleteRows(...given), () => 1),
      dropTables: (...given) => count(sql.dropTables(...given)),
      numbers: (...given) => count(sql.numbers(...given), length),
      sums: (text, values, visit) => count(sql.sums(text, values, (number, sum) => (this.add(1), visit(number, sum)))),
      append: (table, rows) => count(sql.append(table, rows), () => rows.length),
    };
  }
  /** Counts all that the store does from now on. */
  watch({ database }: VaultStore): void {
    const { prototype: real } = Database;
    database.write = <T>(work: Step<T>) => real.write.call(database, (sql) => work(this.#counted(sql))) as Promise<T>;
    database.read = <T>(work: Step<T>, what?: string) =>
      real.read.call(database, (sql) => work(this.#counted(sql)), what) as Promise<T>;
    database.readOne = <T>(work: Step<T>, what?: string) =>
      real.readOne.call(database, (sql) => work(this.#counted(sql)), what) as Promise<T>;
  }
}
