/** One read-only transaction, in which the copy and all later checks see the same rows. */
import type { Client } from 'pg';

/** Fixes the output formats, so that the role's own settings can't change how they spell values. */
const BEGIN = `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL DateStyle = ISO; SET LOCAL IntervalStyle = postgres;
  SET LOCAL standard_conforming_strings = on; SET LOCAL extra_float_digits = 3; SET LOCAL lock_timeout = '30s'`;
/** An open snapshot keeps VACUUM from removing rows, and a console may stay open for days. */
export const IDLE_MINUTES = 5;

export class Snapshot implements Disposable {
  readonly #client: Client;
  #last: Promise<unknown> = Promise.resolve();
  #expiry: NodeJS.Timeout | undefined;
  #expires = false;

  constructor(client: Client) {
    this.#client = client;
  }

  /** `settings` hold for the whole transaction. */
  async begin(settings: Readonly<Record<string, string | undefined>>): Promise<void> {
    await this.#client.query(BEGIN);
    for (const [name, value] of Object.entries(settings))
      if (value !== undefined) await this.#client.query('SELECT set_config($1, $2, true)', [name, value]);
    await this.#client.query('SAVEPOINT untouched');
  }

  /**
   * Runs readers one after another. After each, a rollback to the savepoint releases its locks and
   * undoes its settings and errors.
   */
  read<T>(reader: (client: Client) => Promise<T>): Promise<T> {
    const result = this.#last.then(() => {
      clearTimeout(this.#expiry);
      return reader(this.#client);
    });
    const tidy = async (): Promise<void> => {
      await this.#client.query('ROLLBACK TO untouched');
      if (this.#expires) this.closeWhenIdle();
    };
    // A broken connection fails the next reader.
    this.#last = result.then(tidy, tidy).catch(() => undefined);
    return this.#last.then(() => result);
  }

  closeWhenIdle(): void {
    this.#expires = true;
    this.#expiry = setTimeout(() => this[Symbol.dispose](), IDLE_MINUTES * 60_000).unref();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#expiry);
    void this.#client.end();
  }
}
