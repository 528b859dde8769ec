/** A real person with several spellings of her name. She knows only what she did. This file imports nothing of the product. */

export type Act =
  | { readonly does: 'buys' }
  | { readonly does: 'granted' | 'revoked'; readonly where: 'page' | 'form' }
  /** She grants on a form, until `TERM_MS` later. */
  | { readonly does: 'grants for a term' }
  /** A list without a column of ends names her as granting. */
  | { readonly does: 'is listed' }
  | { readonly does: 'erases'; readonly by: 'subject' | 'operator' };
export const TERM_MS = 30 * 3_600_000;

export class SpelledPerson {
  /** The shop's records have the first `recorded` of these. Her other acts may have any. */
  readonly names: readonly string[];
  readonly recorded: number;
  /** Only her own grant ends a firm no. */
  #isFirm = false;
  #outFrom = Infinity;
  #hasSaidNo = false;
  #wasFirm = false;

  constructor(names: readonly string[], recorded: number) {
    this.names = names;
    this.recorded = recorded;
  }

  nameFor(act: Act, choice: number): string {
    return this.names[choice % (act.does === 'buys' ? this.recorded : this.names.length)]!;
  }

  acts(act: Act, now: number): void {
    if (act.does === 'buys') return;
    if (act.does === 'is listed') {
      if (now > this.#outFrom) this.#outFrom = Infinity;
      return;
    }
    if (act.does === 'granted') {
      if (act.where === 'page') this.#isFirm = false;
      this.#outFrom = Infinity;
      return;
    }
    this.#hasSaidNo = true;
    // A form's grant, with its term, may be void under a name that she has revoked herself.
    if (act.does === 'grants for a term') this.#outFrom = this.#wasFirm ? Infinity : now + TERM_MS;
    else if (act.does === 'revoked' && act.where === 'form') this.#outFrom = now;
    else this.#isFirm = this.#wasFirm = true;
  }

  /** Judges the names that a Task reads, once the Vault has had all forms. */
  complaint(counted: ReadonlySet<string>, now: number): string | undefined {
    const isCounted = this.names.some((name) => counted.has(name));
    if (isCounted && (this.#isFirm || now >= this.#outFrom)) return `${this.names[0]} said no, and counts`;
    if (!isCounted && !this.#hasSaidNo) return `${this.names[0]} never said no, and is left out`;
    return undefined;
  }
}
