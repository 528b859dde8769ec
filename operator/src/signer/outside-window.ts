import type { Warning } from './records.ts';

/** Finds the planner's note on days that the Vaults don't cover. It quotes no answer. */
export const outsideWindow = (notes: readonly Warning[]): { text: string; isWhole: boolean } | undefined => {
  const text = notes.find(({ code }) => code === 'outside-period')?.text;
  return text === undefined ? undefined : { text, isWhole: text.endsWith('none of those days.') };
};
