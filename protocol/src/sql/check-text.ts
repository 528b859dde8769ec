/** Checks a function of open text (rules S2, B4, ADR 0115). */
import type { Traced } from './lineage.ts';
import { isOpenText, MAX_TEXT_CHARACTERS, patternParts, type TextFunction } from './open-text.ts';
import { PlanError, type PlanPath } from './problem.ts';
import type { TableColumn } from './tables.ts';

/** The part of a checked value that matters here. */
interface Text extends Traced {
  readonly type: string;
  readonly isAttribute: boolean;
  readonly shows: ReadonlySet<TableColumn>;
}

export const isOpen = ({ shows }: Text): boolean => [...shows].some(isOpenText);

const isCount = (number: number | undefined, least: number): boolean =>
  number !== undefined && number >= least && number <= MAX_TEXT_CHARACTERS + 1;

/** `result` is the value as any function of these arguments gives it. The types fit already. */
export const checkTextCall = <Checked extends Text>(
  op: TextFunction,
  [text, ...parameters]: readonly Checked[],
  result: Checked,
  path: PlanPath,
): Checked => {
  // A listed text may have a granularity, and only `in` and `lookup` tell how they cut it.
  if (!text || !isOpen(text) || text.traces.length > 0)
    throw new PlanError('Malformed', `${op} takes open text alone`, path);
  const fits = parameters.every(({ constant }, i) =>
    op === 'like'
      ? typeof constant?.value === 'string' && patternParts(constant.value) !== undefined
      : isCount(constant?.number, op === 'substring' && i === 0 ? 1 : 0),
  );
  if (!fits) throw new PlanError('Malformed', `${op} does not take these constants`, path);
  // A part of an attribute is an attribute too, as a period of a date is.
  return result.type === 'text' ? { ...result, shows: text.shows, isAttribute: text.isAttribute } : result;
};
