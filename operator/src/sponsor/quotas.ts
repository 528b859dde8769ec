/**
 * The sponsor's spending, on disk. A transaction counts at its highest possible fee before it is
 * signed, so neither a crash nor concurrent requests can exceed a quota.
 */
import { DatabaseSync } from 'node:sqlite';
import { SponsorError } from './refusal.ts';

export interface QuotaLimits {
  /** For each person, within any 365 days. */
  readonly transactionsPerYear: number;
  /** For everybody together, within any 24 hours. An octa is 10^-8 APT. */
  readonly octasPerDay: bigint;
}
/**
 * A quota counts by person and by account, so neither a new account nor a new sign-in renews it.
 */
export interface Sender {
  readonly person: string;
  readonly account: string;
}

const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;
const SCHEMA = `
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA synchronous = FULL;
  CREATE TABLE IF NOT EXISTS fees (
    id INTEGER PRIMARY KEY, time INTEGER NOT NULL, person TEXT NOT NULL, account TEXT NOT NULL, octas INTEGER NOT NULL);
  CREATE INDEX IF NOT EXISTS fees_by_time ON fees (time);
  CREATE INDEX IF NOT EXISTS fees_by_person ON fees (person);
  CREATE INDEX IF NOT EXISTS fees_by_account ON fees (account);`;

export class Quotas implements Disposable {
  readonly #database: DatabaseSync;
  readonly #limits: QuotaLimits;
  readonly #now: () => number;

  constructor(file: string, limits: QuotaLimits, now: () => number) {
    this.#database = new DatabaseSync(file);
    this.#database.exec(SCHEMA);
    this.#limits = limits;
    this.#now = now;
  }

  transactionsLeft({ person, account }: Sender): number {
    const { used } = this.#database
      .prepare('SELECT count(*) AS used FROM fees WHERE (person = ? OR account = ?) AND time > ?')
      .get(person, account, this.#now() - YEAR_MS) as { used: number };
    return Math.max(0, this.#limits.transactionsPerYear - used);
  }

  /** Returns the reservation's ID. Throws SponsorError. */
  reserve(sender: Sender, octas: bigint): number {
    if (this.transactionsLeft(sender) === 0) throw new SponsorError('SponsorQuotaUsed', "a person's quota is used up");
    const now = this.#now();
    const { spent } = this.#database
      .prepare('SELECT coalesce(sum(octas), 0) AS spent FROM fees WHERE time > ?')
      .get(now - DAY_MS) as { spent: number };
    if (BigInt(spent) + octas > this.#limits.octasPerDay)
      throw new SponsorError('SponsorExhausted', 'the daily total is spent: raise sponsor.aptPerDay');
    this.#database.prepare('DELETE FROM fees WHERE time <= ?').run(now - YEAR_MS);
    const insert = this.#database.prepare('INSERT INTO fees (time, person, account, octas) VALUES (?, ?, ?, ?)');
    return Number(insert.run(now, sender.person, sender.account, octas).lastInsertRowid);
  }

  /** Lowers a reservation to the fee that the chain has charged. */
  settle(reservation: number, octas: bigint): void {
    this.#database.prepare('UPDATE fees SET octas = min(octas, ?) WHERE id = ?').run(octas, reservation);
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }
}
