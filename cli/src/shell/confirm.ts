import { ScsError } from '@scs/client/core';
import type { Invocation } from './command.ts';

/** Asks if there is a terminal, and throws ScsError with `otherwise` unless the answer is yes. */
export const confirm = async ({ ask }: Invocation, question: string, otherwise: string): Promise<void> => {
  if (ask && !/^y(es)?$/i.test((await ask(`${question} [y/N] `)).trim())) throw new ScsError('NotConfirmed', otherwise);
};
