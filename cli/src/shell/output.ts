/** Prints values and tables. */
import { printYaml } from '@scs/client/core';
import type { Invocation } from './command.ts';
import { formatOf } from './output-format.ts';

/**
 * Returns a printer for JSON, YAML or the lines of `text`. It validates `-o` before anything is
 * sent.
 */
export const printerOf = <T>(
  invocation: Invocation<'output'>,
  text: (value: T) => readonly string[],
): ((value: T) => void) => {
  const format = formatOf(invocation, ['text', 'json', 'yaml']);
  if (format === 'json') return (value) => invocation.out(JSON.stringify(value, null, 2));
  if (format === 'yaml') return (value) => invocation.out(printYaml(value));
  return (value) => {
    for (const line of text(value)) invocation.out(line);
  };
};
