/** Reads the option -o. It has its own file, so that `version` loads neither zod nor YAML. */
import { UsageError } from '@scs/client/errors';
import type { Invocation } from './command.ts';

/** Reads `-o`, which must be one of `formats`. Throws UsageError. */
export const formatOf = <F extends string>(invocation: Invocation<'output'>, formats: readonly F[]): F => {
  const given = invocation.text('output');
  const format = formats.find((f) => f === given);
  if (format === undefined) throw new UsageError(`-o takes ${formats.join(', ')}, not ${given}.`);
  return format;
};
