/** An invocation for tests that call one part of a command. */
import { settingsWith } from '@scs/client/testing/surroundings.ts';
import type { Invocation } from '../shell/command.ts';

/** `given` has options and variables by name. `printed` gathers standard output, and `said` standard error. */
export const anInvocation = (given: Parameters<typeof settingsWith>[0] = {}, more: Partial<Invocation> = {}) => {
  const printed: string[] = [];
  const invocation = { ...settingsWith(given), printed, out: (line: string) => void printed.push(line), ...more };
  return invocation as unknown as Invocation<string, string> & Record<'printed' | 'said', string[]>;
};
