/** Reports the progress of long steps on stderr. */

const TERMINAL_TICK_MS = 1000;
const LOG_TICK_MS = 10_000;
/** Moves a terminal's cursor to the start of its line, and erases the line. */
const ERASE_LINE = '\r\u001b[K';

const elapsedSince = (startMs: number): string => `${Math.round((Date.now() - startMs) / 1000)} s`;

/** One line for a person, on stderr: stdout is for results. */
export const say = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

interface Step {
  readonly title: string;
  readonly startMs: number;
}
/** Steps that run now, in the order of their start: some run side by side. */
const running = new Set<Step>();
/** One timer serves all running steps. */
let ticker: NodeJS.Timeout | undefined;
/** The most recently printed step, whose completion line needs no title. */
let lastPrinted: Step | undefined;

/** A title's details begin at a colon, a comma, a parenthesis, or a place such as "into /path". */
const TITLE_DETAILS = /[:,(].*| in(to)? \/.*/;
const shortTitle = (title: string): string => title.replace(TITLE_DETAILS, '').trim();

/** On a terminal, each tick overwrites the one before. */
const printTick = (): void => {
  const times = [...running].map(({ title, startMs }) =>
    running.size === 1 ? elapsedSince(startMs) : `${shortTitle(title)} ${elapsedSince(startMs)}`,
  );
  const line = times.join(', ');
  if (process.stderr.isTTY) process.stderr.write(`${ERASE_LINE}    ${line}`);
  else say(`    ... ${line}`);
};

const printStepLine = (current: Step, line: string): void => {
  say(process.stderr.isTTY ? ERASE_LINE + line : line);
  lastPrinted = current;
};

const startTicking = (current: Step): void => {
  running.add(current);
  ticker ??= setInterval(printTick, process.stderr.isTTY ? TERMINAL_TICK_MS : LOG_TICK_MS);
};

const stopTicking = (current: Step): void => {
  running.delete(current);
  if (running.size > 0) return;
  clearInterval(ticker);
  ticker = undefined;
};

/**
 * Runs a long step. It prints the title, then the elapsed time: every second on a terminal, and
 * every ten seconds otherwise. Steps may run concurrently.
 */
export const step = async <T>(title: string, work: () => Promise<T>): Promise<T> => {
  const current: Step = { title, startMs: Date.now() };
  printStepLine(current, `==> ${title}`);
  startTicking(current);
  try {
    const result = await work();
    const titleSuffix = lastPrinted === current ? '' : `: ${shortTitle(title)}`;
    printStepLine(current, `    done in ${elapsedSince(current.startMs)}${titleSuffix}`);
    return result;
  } finally {
    stopTicking(current);
  }
};
