/**
 * The slices of a warm pod take turns with its executor and its scratch volume (rule A2). The pod
 * therefore holds the records of one task at a time, and needs no more memory for many tasks.
 */
import { randomInt } from 'node:crypto';
import { ChangeNotifier } from '../changes.ts';
import type { SliceSession } from '../slice/slice.ts';
import { ExecutorQueue, type ExecutorDesk } from '../slice/work-queue.ts';

export class Turns implements ExecutorDesk {
  readonly #tidy: () => Promise<void>;
  /**
   * The work queues (desks) of the slices that asked for a turn. The first in line has the turn.
   */
  readonly #line: ExecutorQueue[] = [];
  #current: ExecutorQueue | undefined;
  /**
   * The queue that the executor last asked for work, which gets the report of an overrun. It can
   * differ from `#current`, because a cancelled slice loses its turn before the executor stops.
   */
  #served: ExecutorQueue | undefined;
  readonly #changes = new ChangeNotifier();

  /** `tidy` removes the files of a turn. If it fails, no further turn begins. */
  constructor(tidy: () => Promise<void>) {
    this.#tidy = tidy;
  }

  /** Returns one slice's access to the executor. */
  join(): Required<Pick<SliceSession, 'desk' | 'takeTurn'>> {
    const desk = new ExecutorQueue(randomInt(1, 2 ** 31));
    return { desk, takeTurn: (wanted) => this.#take(desk, wanted) };
  }

  async #take(desk: ExecutorQueue, wanted: AbortSignal): Promise<AsyncDisposable | undefined> {
    const leaveLine = (): undefined => {
      this.#line.splice(this.#line.indexOf(desk), 1);
      this.#changes.announce();
    };
    this.#line.push(desk);
    while (this.#line[0] !== desk && !wanted.aborted) await this.#changes.next(wanted);
    if (wanted.aborted) return leaveLine();
    this.#current = desk;
    this.#changes.announce();
    return {
      [Symbol.asyncDispose]: async () => {
        this.#current = undefined;
        desk.close();
        await this.#tidy();
        leaveLine();
      },
    };
  }

  readonly getWork: ExecutorDesk['getWork'] = async (signal) => {
    while (!this.#current && !signal.aborted) await this.#changes.next(signal);
    this.#served = this.#current;
    return this.#current?.getWork(signal);
  };
  readonly finish: ExecutorDesk['finish'] = async (...call) =>
    this.#current ? this.#current.finish(...call) : { released: true, code: '', message: '' };
  readonly withdrawn: ExecutorDesk['withdrawn'] = async (...call) => this.#current?.withdrawn(...call);
  readonly reportOverrun: ExecutorDesk['reportOverrun'] = async (round) => this.#served?.reportOverrun(round);
}
