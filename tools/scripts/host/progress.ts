/** Reports the progress of long steps on stderr. */
import { createInterface } from 'node:readline';

const TICK_MS = 1000;
/** A log gets a progress line after this long without any line. */
const LOG_SILENCE_MS = 10_000;
/** Moves a terminal's cursor to the start of its line, and erases the line. */
const ERASE_LINE = '\r\u001b[K';

const elapsedSince = (startMs: number): string => `${Math.round((Date.now() - startMs) / 1000)} s`;

interface Step {
  readonly title: string;
  readonly startMs: number;
}
/** Steps that run now, in the order of their start: some run side by side. */
const running = new Set<Step>();
/** The work of `foldSteps`, while it runs. */
let folding: Step | undefined;
/** One timer serves all running steps. */
let ticker: NodeJS.Timeout | undefined;
/** The most recently printed step, whose completion line needs no title. */
let lastPrinted: Step | undefined;
let lastLineMs = 0;
/** A tick would overwrite the question. */
let isAsking = false;

const eraseTick = (): void => {
  if (ticker && process.stderr.isTTY) process.stderr.write(ERASE_LINE);
};

/** Prints a line without mixing it into a terminal's progress line. */
export const printLine = (stream: NodeJS.WriteStream, line: string): void => {
  eraseTick();
  stream.write(`${line}\n`);
  lastLineMs = Date.now();
};

/** One line for a person, on stderr: stdout is for results. */
export const say = (line: string): void => printLine(process.stderr, line);

/** Returns the line that the user types, which is empty at the end of the input. */
export const ask = async (question: string): Promise<string> => {
  eraseTick();
  isAsking = true;
  process.stderr.write(question);
  const lines = createInterface({ input: process.stdin });
  const first = await lines[Symbol.asyncIterator]().next();
  lines.close();
  isAsking = false;
  return first.done ? '' : first.value;
};

/** A title's details begin at a colon, a comma, a parenthesis, or a place such as "into /path". */
const TITLE_DETAILS = /[:,(].*| in(to)? \/.*/;
const shortTitle = (title: string): string => title.replace(TITLE_DETAILS, '').trim();

/** Folded steps have printed no title, so the line names the one that has run longest. */
const tickText = (): string => {
  const steps = [...running].filter((one) => one !== folding);
  const shown = folding ? [steps[0] ?? folding] : steps;
  return shown.map(({ title, startMs }) => `${shortTitle(title)} ${elapsedSince(startMs)}`).join(', ');
};

/** On a terminal, each tick overwrites the one before. A line that wrapped could not be erased. */
const printTick = (): void => {
  if (isAsking) return;
  const { isTTY, columns } = process.stderr;
  const line = `    ... ${tickText()}`;
  if (isTTY) process.stderr.write(ERASE_LINE + line.slice(0, columns || undefined));
  else if (Date.now() - lastLineMs >= LOG_SILENCE_MS) say(line);
};

const printStepLine = (current: Step, line: string): void => {
  if (folding) return;
  say(line);
  lastPrinted = current;
};

const whileTicking = async <T>(current: Step, work: () => Promise<T>): Promise<T> => {
  running.add(current);
  ticker ??= setInterval(printTick, TICK_MS);
  try {
    return await work();
  } finally {
    running.delete(current);
    eraseTick();
    if (running.size === 0) {
      clearInterval(ticker);
      ticker = undefined;
    }
  }
};

/**
 * Runs a long step. It prints the title, then the elapsed time: every second on a terminal, and
 * otherwise after ten silent seconds. Steps may run concurrently.
 */
export const step = async <T>(title: string, work: () => Promise<T>): Promise<T> => {
  const current: Step = { title, startMs: Date.now() };
  printStepLine(current, `==> ${title}`);
  const result = await whileTicking(current, work);
  const titleSuffix = lastPrinted === current ? '' : `: ${shortTitle(title)}`;
  printStepLine(current, `    done in ${elapsedSince(current.startMs)}${titleSuffix}`);
  return result;
};

/**
 * Runs work that prints its own headings. Its steps appear only in the progress line, which shows
 * `title` while none of them runs.
 */
export const foldSteps = <T>(title: string, work: () => Promise<T>): Promise<T> => {
  folding = { title, startMs: Date.now() };
  lastLineMs = folding.startMs;
  return whileTicking(folding, work).finally(() => {
    folding = undefined;
  });
};
