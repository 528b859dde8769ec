/**
 * A connection's settings and its transaction. Nothing is ever written, so a transaction holds no
 * lock and no engine. It only decides which SET lasts. A payment is never rolled back.
 */
import type { Settings } from './engine/calls.ts';
import { sqlError } from './wire/errors.ts';

interface Snapshot {
  /** These stay after COMMIT. */
  readonly lasting: Settings;
  /** These include SET LOCAL. */
  readonly current: Settings;
}

export class Transaction {
  #now: Snapshot;
  /** BEGIN is the first, and has no name. */
  #savepoints: (Snapshot & { readonly name?: string })[] = [];
  #hasFailed = false;

  constructor(settings: Settings) {
    this.#now = { lasting: settings, current: settings };
  }

  get settings(): Settings {
    return this.#now.current;
  }

  /** As ReadyForQuery gives it: idle, in a transaction, or in a failed one. */
  get status(): 'I' | 'T' | 'E' {
    if (this.#savepoints.length === 0) return 'I';
    return this.#hasFailed ? 'E' : 'T';
  }

  change(change: (settings: Settings) => Settings, isLocal: boolean): void {
    const { lasting, current } = this.#now;
    if (!isLocal) this.#now = { lasting: change(lasting), current: change(current) };
    else if (this.status !== 'I') this.#now = { lasting, current: change(current) };
  }

  begin(): void {
    if (this.status === 'I') this.#savepoints = [this.#now];
  }

  fail(): void {
    this.#hasFailed = this.status !== 'I';
  }

  /** Gives whether it was committed, which a failed transaction never is. */
  end(commits: boolean): boolean {
    const isCommitted = commits && !this.#hasFailed;
    const atBegin = this.#savepoints[0] ?? this.#now;
    const { lasting } = isCommitted ? this.#now : atBegin;
    this.#now = { lasting, current: lasting };
    this.#savepoints = [];
    this.#hasFailed = false;
    return isCommitted;
  }

  /** This and the following methods throw SqlStateError. */
  save(name: string): void {
    this.requireOpen('SAVEPOINT');
    this.#savepoints.push({ ...this.#now, name });
  }

  release(name: string): void {
    this.#savepoints.length = this.#indexOf(name);
  }

  rollBackTo(name: string): void {
    this.#savepoints.length = this.#indexOf(name) + 1;
    const { lasting, current } = this.#savepoints.at(-1)!;
    this.#now = { lasting, current };
    this.#hasFailed = false;
  }

  requireOpen(command: string): void {
    if (this.status === 'I')
      throw sqlError('noActiveSqlTransaction', `${command} needs a transaction. Send BEGIN first.`);
  }

  #indexOf(name: string): number {
    this.requireOpen('A savepoint');
    const index = this.#savepoints.findLastIndex((savepoint) => savepoint.name === name);
    if (index < 0) throw sqlError('invalidSavepointSpecification', `There is no savepoint "${name}".`);
    return index;
  }
}
