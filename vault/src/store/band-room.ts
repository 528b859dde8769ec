/**
 * Tells whether the Vault's public size band has room for a further person (rules K1, B4; docs/design/imports.md,
 * "The size band"). Strangers see what follows from the answer, so it must not turn on one person.
 */
import { randomInt } from 'node:crypto';
import type { Sql } from './database/database.ts';
import { recordsTable, storedDomains } from './database/schema.ts';
import type { SizeBand } from './store-options.ts';

/** The band closes at a secret number of people within its last sixteenth. */
const BLURRED_PART = 1 / 16;

export const mostPeopleIn = ({ band, sizes }: SizeBand): number => sizes[Math.min(band, sizes.length - 1)]!;

/** Selects the subject and the import of the records of all tables. */
export const allRecordsSql = async (sql: Sql): Promise<string> => {
  const tables = Array.from((await storedDomains(sql)).keys(), (domain) => recordsTable(domain));
  return `(${tables.map((table) => `SELECT subject, "import/id" FROM ${table}`).join(' UNION ALL ')})`;
};

export class BandRoom {
  readonly #places: number;
  /** A full band stays so until the next start. Otherwise a new receipt would show that somebody was erased. */
  #isFull = false;

  constructor(sizeBand: SizeBand | undefined) {
    const most = sizeBand && mostPeopleIn(sizeBand);
    this.#places = most === undefined ? Infinity : most - randomInt(1 + Math.floor(most * BLURRED_PART));
  }

  async hasRoom(sql: Sql): Promise<boolean> {
    // Counting the names is cheap, and spares most Vaults the pass over their records.
    if (!this.#isFull && Number(await sql.countRows('subjects')) >= this.#places) {
      const people = await sql.bigint(
        `SELECT count(DISTINCT subject) FROM ${await allRecordsSql(sql)} WHERE subject > 0`,
      );
      if (Number(people) >= this.#places) this.#isFull = true;
    }
    return !this.#isFull;
  }

  /** A person who has records has her place already. */
  async hasRoomFor(sql: Sql, subject: bigint): Promise<boolean> {
    if (Number(await sql.countRows('subjects')) < this.#places && !this.#isFull) return true;
    return (await sql.hasRows(`${await allRecordsSql(sql)} WHERE subject = ${subject}`)) || this.hasRoom(sql);
  }
}
