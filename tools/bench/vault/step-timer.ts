/** Times the steps of a Vault's queries, less the work of masters that run in the same process. */
import { measureTiming, minus, NOTHING, plus, type Timing } from './measure.ts';

const timed = async <T>(work: () => Promise<T>): Promise<{ value: T; timing: Timing }> => {
  let value: T;
  const timing = await measureTiming(async () => {
    value = await work();
  });
  return { value: value!, timing };
};

export class StepTimer {
  #excluded = NOTHING;
  #currentQuery = NOTHING;
  readonly #totalsByStep = new Map<string, Timing>();

  /** Wraps a function, so that its time counts toward no step. */
  excluding<Args extends readonly unknown[], Result>(
    work: (...args: Args) => Promise<Result>,
  ): (...args: Args) => Promise<Result> {
    return async (...args: Args): Promise<Result> => {
      const excludedBefore = this.#excluded;
      const { value, timing } = await timed(() => work(...args));
      this.#excluded = plus(excludedBefore, timing);
      return value;
    };
  }

  async step<T>(name: string, work: () => Promise<T>): Promise<T> {
    const excludedBefore = this.#excluded;
    const { value, timing } = await timed(work);
    const own = minus(timing, minus(this.#excluded, excludedBefore));
    this.#totalsByStep.set(name, plus(this.#totalsByStep.get(name) ?? NOTHING, own));
    this.#currentQuery = plus(this.#currentQuery, own);
    return value;
  }

  /** Returns the time of all steps since the previous query ended. */
  endQuery(): Timing {
    const timing = this.#currentQuery;
    this.#currentQuery = NOTHING;
    return timing;
  }

  forgetSteps(): void {
    this.#totalsByStep.clear();
  }

  meansByStep(queries: number): Record<string, Timing> {
    const means: Record<string, Timing> = {};
    for (const [name, { wallMs, processorMs }] of this.#totalsByStep)
      means[name] = { wallMs: wallMs / queries, processorMs: processorMs / queries };
    return means;
  }
}
