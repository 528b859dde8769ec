/**
 * Checks the functions and the sums of free text (rules S2, B4).
 *
 * Free text, which messages call open text, is a column whose values the catalogue does not list.
 */
import { bitCount, type KeyBits } from '../key-search.ts';
import type { Traced } from '../lineage.ts';
import type { TextFunction } from '../functions.ts';
import {
  canSeek,
  floatingPlaces,
  isFreeText,
  MAX_FLOATING_PLACES,
  MAX_TEXT_CHARACTERS,
  patternParts,
} from '../free-text.ts';
import type { Statement } from '../plan.ts';
import { malformed, PlanError, type PlanPath } from '../problem.ts';
import type { TableColumn } from '../tables.ts';

/**
 * The fields of `Checked` that matter here. A text has `traces` if it comes from a listed column
 * that may only be asked in sets of several values.
 */
interface Text extends Traced {
  readonly type: string;
  readonly isAttribute: boolean;
  /** The columns whose values this value can have. */
  readonly shows: ReadonlySet<TableColumn>;
}

const showsFreeText = ({ shows }: Text): boolean => [...shows].some(isFreeText);

export const checkGroupable = (value: Text, path: PlanPath): void => {
  const hidden = [...value.shows].find(({ groupable }) => !groupable);
  if (hidden)
    throw new PlanError('NotGroupable', `${hidden.name} can't be grouped by; use it in WHERE or FILTER`, path);
};

const isPattern = (text: string): boolean => {
  const parts = patternParts(text);
  return parts !== undefined && floatingPlaces(parts) <= MAX_FLOATING_PLACES;
};

const isCount = (number: number | undefined, least: number): boolean =>
  number !== undefined && number >= least && number <= MAX_TEXT_CHARACTERS + 1;

/**
 * Checks a sum that searches for common texts (key-search.ts). `value` is the text that it reads.
 * Such a sum is refused in the joiner, which has no free text. It is also refused in a histogram of
 * norms, because the norm of a text's bits tells nothing new.
 */
export const checkKeyBits = (
  of: KeyBits,
  value: Text,
  statement: Statement,
  inJoiner: boolean,
  path: PlanPath,
): void => {
  const refuse = (problem: string): never => {
    throw malformed(`a ${of.fn} ${problem}`, path);
  };
  if (inJoiner || statement.kind !== 'sums' || statement.dimensions.length > 0)
    refuse('is a sum of one cell, and no part of a join');
  if (value.type !== 'text' || !showsFreeText(value) || value.traces.length > 0) refuse('takes open text alone');
  if (of.fn === 'spelling' && of.fingerprints.some((one, i) => one <= (of.fingerprints[i - 1] ?? -1)))
    refuse('takes fingerprints in ascending order');
  if (bitCount(of) === 0) refuse('has one byte at least');
  checkGroupable(value, path);
};

const acceptsConstants = (op: TextFunction, parameters: readonly Traced[]): boolean => {
  const [first, second] = parameters.map(({ constant }) => constant);
  if (op === 'like') return typeof first?.value === 'string' && isPattern(first.value);
  if (op === 'splitPart') return canSeek(first?.value) && isCount(second?.number, 1);
  if (op === 'replace') return canSeek(first?.value, second?.value ?? null);
  return parameters.every(({ constant }, i) => isCount(constant?.number, op === 'substring' && i === 0 ? 1 : 0));
};

/**
 * Checks a call of a text function whose types already fit. `result` is the value that any function
 * of these arguments would give, and is refined here.
 */
export const checkTextCall = <Checked extends Text>(
  op: TextFunction,
  [text, ...parameters]: readonly Checked[],
  result: Checked,
  path: PlanPath,
): Checked => {
  // A listed text may have a granularity, and only `in` and `lookup` tell how they cut it.
  if (!text || !showsFreeText(text) || text.traces.length > 0) throw malformed(`${op} takes open text alone`, path);
  if (!acceptsConstants(op, parameters)) throw malformed(`${op} does not take these constants`, path);
  // A part of an attribute is an attribute too, as a period of a date is.
  return result.type === 'text' ? { ...result, shows: text.shows, isAttribute: text.isAttribute } : result;
};
