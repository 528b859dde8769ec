const tickMs = 10_000;

const seconds = (sinceMs: number): string => `${Math.round((Date.now() - sinceMs) / 1000)} s`;

/** One line for a person, on stderr: stdout is for results. */
export const say = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

interface Running {
  readonly title: string;
  readonly start: number;
}
/** Steps that run now, in the order of their start: some run side by side. */
const running = new Set<Running>();
let ticks: NodeJS.Timeout | undefined;
/** The most recently printed step, whose completion line needs no title. */
let latest: Running | undefined;

/** Shortens a step's title for later lines. */
const shortTitle = (title: string): string => title.replace(/[:,(].*| in(to)? \/.*/, '').trim();

const tick = (): void => {
  const steps = [...running].map(({ title, start }) =>
    running.size === 1 ? seconds(start) : `${shortTitle(title)} ${seconds(start)}`,
  );
  process.stderr.write(process.stderr.isTTY ? `\r\u001b[K    ${steps.join(', ')}` : `    ... ${steps.join(', ')}\n`);
};

/**
 * Runs a long step. It prints the title, then the elapsed time: every second on a terminal, and
 * every ten seconds otherwise. Steps may run concurrently.
 */
export const step = async <T>(title: string, work: () => Promise<T>): Promise<T> => {
  const current: Running = { title, start: Date.now() };
  const terminal = process.stderr.isTTY;
  const clear = terminal ? '\r\u001b[K' : '';
  say(`${clear}==> ${title}`);
  running.add(current);
  latest = current;
  ticks ??= setInterval(tick, terminal ? 1000 : tickMs);
  try {
    const result = await work();
    say(`${clear}    done in ${seconds(current.start)}${latest === current ? '' : `: ${shortTitle(title)}`}`);
    latest = current;
    return result;
  } finally {
    running.delete(current);
    if (running.size === 0) {
      clearInterval(ticks);
      ticks = undefined;
    }
  }
};
