/** Spells the commands that the demo prints for its reader. */
import { shellWord } from '@scs/runtime/escapes';
import { repository } from './folders.ts';

/** Names the clone, because the demo's shell works in another folder. Leaves out variables without a value. */
export const makeCommand = (target: string, variables: Readonly<Record<string, string | undefined>> = {}): string => {
  const settings = Object.entries(variables).flatMap(([name, value]) => (value ? [`${name}=${value}`] : []));
  return ['make', '-C', repository, target, ...settings].map(shellWord).join(' ');
};
