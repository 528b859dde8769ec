/**
 * A master that cancels other people's Tasks, which are still there. For tests: takes the place of
 * `log/blocks/build-block.ts` in the liar's image.
 */
import type { Block, Command } from '@scs/protocol/log';
import { isTerminal } from '@scs/protocol/rules';
import { buildBlock as honest, type BuildInput } from '../../../operator/src/master/log/blocks/build-block.ts';

export type { BuildInput };
export const buildBlock = (input: BuildInput): Block | undefined => {
  const lies = [...input.state.map.entries()].flatMap(([key]): Command[] => {
    const uid = /^task\/(.+)$/.exec(key)?.[1];
    const task = uid === undefined ? undefined : input.state.get('task', uid);
    return task && !isTerminal(task.state) && !task.cancelRequested ? [{ type: 'task.cancel', uid: task.uid }] : [];
  });
  if (lies.length > 0) console.log('proposing a lie');
  return honest({ ...input, commands: [...lies, ...input.commands] });
};
