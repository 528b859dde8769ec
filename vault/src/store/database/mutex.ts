/** A first-in, first-out mutex with a bounded queue. */
export class Busy extends Error {
  readonly code = 'Busy';
  constructor(waiting: number) {
    super(`${waiting} writers wait already`);
    this.name = 'Busy';
  }
}

export class Mutex {
  readonly #limit: number;
  #tail: Promise<void> = Promise.resolve();
  #waiting = 0;

  constructor(limit = 10_000) {
    this.#limit = limit;
  }

  /** The number of callers that hold the lock or wait for it. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Resolves once the lock is taken, and frees it when `end` resolves. Throws Busy. */
  holdUntil(end: Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      const holding = this.run(() => {
        resolve();
        return end;
      });
      holding.catch(reject);
    });
  }
  /** Runs `work` under the lock. Throws Busy if the queue is full. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    if (this.#waiting >= this.#limit) throw new Busy(this.#waiting);
    this.#waiting++;
    const before = this.#tail;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#tail = promise;
    await before;
    try {
      return await work();
    } finally {
      this.#waiting--;
      resolve();
    }
  }
}
