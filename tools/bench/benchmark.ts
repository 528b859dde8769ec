/** An entry in the table of benchmarks, and the options that change its size. */
import type { BenchReport } from './report.ts';

type Size = Readonly<Record<string, number | readonly number[] | boolean>>;

export interface Benchmark<S extends Size = Size> {
  readonly name: string;
  readonly summary: string;
  /** A benchmark of times needs an idle machine. One that starts a cluster needs that too. */
  readonly needs: 'nothing' | 'idle machine' | 'cluster';
  readonly full: S;
  /** The size of `--quick` and of the long tests. */
  readonly quick: S;
  /** With `attach`, a benchmark uses the demo that is running instead of starting a new one. */
  run(size: S, attach: boolean): Promise<BenchReport>;
}

/** Lets the compiler check that both sizes fit `run`. */
export const benchmark = <S extends Size>(entry: Benchmark<S>): Benchmark => entry;

const NUMBERS = { type: 'string' } as const;
/** Each replaces the field of that name in a size. */
export const SIZE_OPTIONS = {
  tasks: NUMBERS,
  records: NUMBERS,
  people: NUMBERS,
  producers: NUMBERS,
  questions: NUMBERS,
  scale: NUMBERS,
  runs: NUMBERS,
  seed: NUMBERS,
  scenarios: NUMBERS,
};

const numbersOf = (option: string, text: string): number[] => {
  const numbers = text.split(',').map(Number);
  const takesFractions = option === 'scale';
  const isValid = takesFractions ? Number.isFinite : Number.isSafeInteger;
  if (numbers.every((number) => number > 0 && isValid(number))) return numbers;
  const example = takesFractions ? '0.1' : '100,1000';
  throw new Error(`--${option} takes numbers such as ${example}`);
};

/** Applies the command line's options to a size. A field of one number takes the last of a list. */
export const resized = (size: Size, options: Readonly<Partial<Record<string, string>>>): Size =>
  Object.fromEntries(
    Object.entries(size).map(([field, usual]) => {
      const text = options[field];
      if (text === undefined) return [field, usual];
      const numbers = numbersOf(field, text);
      return [field, Array.isArray(usual) ? numbers : numbers.at(-1)!];
    }),
  );

const NAME_WIDTH = 18;

export const usageOf = ({ name, summary, needs, full }: Benchmark): string => {
  const details = Object.entries(full)
    .filter(([field]) => field in SIZE_OPTIONS)
    .map(([field, value]) => `--${field} ${String(value)}`);
  if (needs === 'cluster') details.push('(starts a cluster)');
  const firstLine = `  ${name}`.padEnd(NAME_WIDTH) + summary;
  const secondLine = ' '.repeat(NAME_WIDTH) + details.join(' ');
  return `${firstLine}\n${secondLine}`.trimEnd();
};
