/** Limits how much work runs concurrently. The rest waits in order. */
export class ConcurrencyLimiter {
  readonly #width: number;
  readonly #waiting: (() => void)[] = [];
  #busy = 0;
  constructor(width: number) {
    this.#width = width;
  }

  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#busy >= this.#width) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#busy += 1;
    try {
      return await work();
    } finally {
      const next = this.#waiting.shift();
      if (next) next();
      else this.#busy -= 1;
    }
  }
}
