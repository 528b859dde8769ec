import { expect, test } from 'vitest';
import type { Quote } from '@scs/client/sql';
import { advisingNote, MORE_BUDGET } from '@scs/protocol/core';
import { printQuote } from './notes-option.ts';

const warnings = [advisingNote('too-few-people', { fault: 'Too few.', remedies: MORE_BUDGET, remedy: MORE_BUDGET })];

test.each([
  [undefined, 'text', '--budget'],
  [undefined, 'json', '--budget'],
  ['python', 'text', '`budget`'],
  ['python', 'json', '`budget`'],
] as const)("a quote's advice to %s with the output %s names %s", (tool, output, setting) => {
  const said: string[] = [];
  const invocation = { text: () => output, flag: () => false, err: (line: string) => void said.push(line) };
  printQuote(invocation as never, { warnings, isStored: false } as unknown as Quote, undefined, tool);
  expect(said).toEqual([`Warning: Too few. Give a larger ${setting}.`]);
});
