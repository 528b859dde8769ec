/** The options of `make mutate`. */
import { parseArgs } from 'node:util';

export interface Options {
  /** Named targets, folders or files. Without any, all guards count, or all that changed. */
  readonly targets: readonly string[];
  /** Tries only the mutants on lines that changed after this commit. */
  readonly since: string | undefined;
  /** Without a size, all mutants are tried. */
  readonly sampleSize: number | undefined;
  readonly seed: string;
  readonly limitSeconds: number;
  /** Tries only the mutants that switch off a reason to refuse. */
  readonly onlyRefusals: boolean;
  /** Skips the mutants that an earlier run has killed. */
  readonly resume: boolean;
}

const positiveInteger = (name: string, text: string): number => {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`${name} takes a whole number.`);
  return Number(text);
};

export const readOptions = (): Options => {
  const { values, positionals } = parseArgs({
    options: {
      since: { type: 'string' },
      sample: { type: 'string' },
      seed: { type: 'string', default: '1' },
      limit: { type: 'string', default: '20' },
      refusals: { type: 'boolean', default: false },
      resume: { type: 'boolean', default: false },
    },
    allowPositionals: true,
  });
  return {
    targets: positionals,
    since: values.since,
    sampleSize: values.sample === undefined ? undefined : positiveInteger('SAMPLE', values.sample),
    seed: values.seed,
    limitSeconds: positiveInteger('LIMIT', values.limit),
    onlyRefusals: values.refusals,
    resume: values.resume,
  };
};
