/**
 * Buffers a transaction's new rows and appends them in bulk. Flush the buffer before running a
 * statement that may read them.
 */
import type { SqlCell } from '@scs/ingest/staging';
import type { Sql } from './database.ts';

export class AppendBuffer {
  readonly #sql: Sql;
  readonly #rows = new Map<string, (readonly SqlCell[])[]>();
  constructor(sql: Sql) {
    this.#sql = sql;
  }

  add(table: string, row: readonly SqlCell[]): void {
    const rows = this.#rows.get(table) ?? [];
    rows.push(row);
    this.#rows.set(table, rows);
  }

  async flush(): Promise<void> {
    for (const [table, rows] of this.#rows) await this.#sql.append(table, rows);
    this.#rows.clear();
  }
}
