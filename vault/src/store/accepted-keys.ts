/** Remembers submitters' key changes, so that an old manifest revives no replaced key (rule C5). */
import * as z from 'zod';
import { utf8 } from '@scs/protocol/core';
import { KeyChange } from '@scs/protocol/resources';
import type { Sql } from './database/database.ts';

const KEY = 'key-changes';

/** Stores the key changes. `changes` must be all that the Vault has ever seen. */
export const recordKeyChanges = (sql: Sql, changes: readonly KeyChange[]): Promise<void> =>
  sql.run('INSERT OR REPLACE INTO meta VALUES ($key, $value)', { key: KEY, value: utf8(JSON.stringify(changes)) });

const without = (changes: readonly KeyChange[], others: readonly KeyChange[]): KeyChange[] =>
  changes.filter(({ from, to }) => !others.some((other) => other.from === from && other.to === to));

type Save = (changes: readonly KeyChange[]) => Promise<void>;

/** Each method takes `declared`, the changes that the manifest lists today. */
export class AcceptedKeys {
  readonly #save: Save;
  #journaled: readonly KeyChange[] = [];

  constructor(save: Save) {
    this.#save = save;
  }

  async load(sql: Sql): Promise<void> {
    const [json = '[]'] = await sql.texts('SELECT decode(value) FROM meta WHERE key = $key', { key: KEY });
    this.#journaled = z.array(KeyChange).parse(JSON.parse(json));
  }

  /** The manifest's changes come last, so that it can correct a mistyped new address. */
  changes(declared: readonly KeyChange[] = []): KeyChange[] {
    return [...without(this.#journaled, declared), ...declared];
  }

  /** Returns the change that has ended this key, if any. */
  replacementOf(address: string, declared: readonly KeyChange[] = []): KeyChange | undefined {
    return this.changes(declared).findLast(({ from, to }) => from === address && to !== address);
  }

  hasJournaled(declared: readonly KeyChange[] = []): boolean {
    return without(declared, this.#journaled).length === 0;
  }

  /** Journals the declared changes, if any is new. Throws StoreError. */
  async journal(declared: readonly KeyChange[] = []): Promise<void> {
    if (this.hasJournaled(declared)) return;
    const changes = this.changes(declared);
    await this.#save(changes);
    this.#journaled = changes;
  }
}
