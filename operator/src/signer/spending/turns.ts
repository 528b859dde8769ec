/**
 * Lets one Task at a time sign, in the order of their first tries. A Task that must wait leaves its worker free, so that
 * finished answers and cancellations don't queue behind new signatures.
 */

/** Ends a reconcile. The Task is woken when its turn has come. */
export class NotItsTurn extends Error {}

export class Turns {
  readonly #wake: (name: string) => void;
  readonly #waiting = new Set<string>();
  /** The Task that works now, or that was woken to. */
  #holder: string | undefined;

  constructor(wake: (name: string) => void) {
    this.#wake = wake;
  }

  /**
   * Throws NotItsTurn if another Task has the turn. A Task whose work fails keeps it until its reconcile ends.
   * Two refused schedules would otherwise queue again for their reviews, and wake each other for ever.
   */
  async run<T>(name: string, work: () => Promise<T>): Promise<T> {
    if (this.#holder !== undefined && this.#holder !== name) {
      this.#waiting.add(name);
      throw new NotItsTurn();
    }
    this.#holder = name;
    const result = await work();
    this.pass(name);
    return result;
  }

  /** Call it after each reconcile. A woken Task may no longer need its turn, and would keep it forever. */
  pass(name: string): void {
    if (this.#holder !== name) return;
    [this.#holder] = this.#waiting;
    if (this.#holder === undefined) return;
    this.#waiting.delete(this.#holder);
    this.#wake(this.#holder);
  }
}
