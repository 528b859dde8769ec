/**
 * The limits that an owner sets for the constants of one column
 * (docs/design/governance.md, "Rules and approved statements").
 */
import type { Parameter } from '../../resources/vault-approvals.ts';
import type { Comparison } from './term.ts';

const isNumber = (text: string): boolean => /^-?\d+(\.\d+)?$/.test(text);
/** Dates and times are ordered as their texts are. */
const isAtMost = (a: string, b: string): boolean =>
  isNumber(a) || isNumber(b) ? Number(a) <= Number(b) : a.slice(0, b.length) <= b;

/**
 * Whether the text reaches a lower limit. A prefix of the limit lies below it, as E1 below E11. But
 * a day is not below its midnight.
 */
const isAtLeast = (text: string, from: string): boolean => {
  if (text === from || isNumber(from) || !from.startsWith(text)) return isAtMost(from, text);
  return /^\d{4}-\d\d-\d\d/.test(text) && !/[1-9]/.test(from.slice(text.length));
};

export const allows = ({ column, values, from, to }: Parameter, asked: Comparison): boolean =>
  column === asked.column &&
  asked.constants.length > 0 &&
  asked.constants.every((value) => {
    const text = String(value);
    const isInRange = (from === undefined || isAtLeast(text, from)) && (to === undefined || isAtMost(text, to));
    return value !== null && isInRange && (values?.includes(text) ?? true);
  });
