/** Checks the texts of a statement against the values that the catalogue lists for a column. */
import { nearestName, noteOf, quoteLiteral } from '@scs/protocol/core';
import type { TableColumn } from '@scs/protocol/sql';
import { Refusal } from '../refusal.ts';
import type { Scope } from '../bind/scope.ts';
import { constantIn, type Value } from '../algebra/value.ts';

const SHOWN_VALUES = 12;
const SHOWN_UNLISTED = 3;

const nearestValue = (text: string, values: readonly string[]): string | undefined => {
  const folded = values.map((value) => value.toLowerCase());
  const nearest =
    nearestName(text.toLowerCase(), folded) ??
    folded.find((value) => text !== '' && value.includes(text.toLowerCase()));
  return nearest === undefined ? undefined : quoteLiteral(values[folded.indexOf(nearest)]!);
};

/**
 * The items that the value can equal. A published list of codes has some that no Vault has, and
 * these get a warning. If no item remains, it is a mistake, and is refused before anything is paid.
 */
export const listedItems = (
  { source }: Value,
  items: readonly Value[],
  { context }: Pick<Scope, 'context'>,
  places: readonly object[],
): readonly Value[] => {
  if (!source?.values) return items;
  const { name, values } = source;
  const listed = new Set(values);
  const asLiteral = source.type === 'text' ? quoteLiteral : String;
  const unlistedText = ({ expression }: Value): string | undefined => {
    const text = constantIn(expression);
    return typeof text === 'string' && !listed.has(text) ? text : undefined;
  };
  const unlisted = [...new Set(items.flatMap((item) => unlistedText(item) ?? []))];
  const [first] = unlisted;
  if (first === undefined) return items;
  const kept = items.filter((item) => unlistedText(item) === undefined);
  const nearest = source.type === 'text' ? nearestValue(first, values) : undefined;
  const more = unlisted.length > SHOWN_UNLISTED ? ` and ${unlisted.length - SHOWN_UNLISTED} more` : '';
  const lacks = `${name} has no value ${unlisted.slice(0, SHOWN_UNLISTED).map(asLiteral).join(', ')}${more}`;
  // A subquery's placeholder or noised result is no misspelling.
  if (context.preliminary?.mayBeBiased && source.type !== 'text') return kept;
  if (kept.some(({ expression }) => constantIn(expression) !== null)) {
    const hint = nearest === undefined || unlisted.length > 1 ? '' : ` Did you mean ${nearest}?`;
    context.warnings.push(
      noteOf(
        'value-matches-nothing',
        `${lacks}, so ${unlisted.length > 1 ? 'these match' : 'it matches'} nothing.${hint}`,
        { columns: [source.name] },
      ),
    );
    return kept;
  }
  const listHint =
    values.length <= SHOWN_VALUES
      ? `It has ${values.map(asLiteral).join(', ')}.`
      : 'kubectl symphony describe lists its values.';
  const at = places[items.findIndex((item) => unlistedText(item) === first)] ?? places[0];
  throw new Refusal('SqlUnknownName', `${lacks}. ${nearest === undefined ? listHint : `Did you mean ${nearest}?`}`, at);
};

const isDigits = (text: unknown): text is string => typeof text === 'string' && /^-?\d+$/.test(text);
const isMisplaced = (value: string, limit: string): boolean =>
  BigInt(value) < BigInt(limit) ? value > limit : value < limit;

/** The cast that reads all of a column's digits. */
export const asNumberText = ({ name, values = [] }: TableColumn): string =>
  `${name}::${values.some((value) => value.length > 9) ? 'bigint' : 'int'}`;

/**
 * Release 4 lists integers as texts, so `grade > '9'` misses 10. This warns if the two orders put a
 * value on different sides of a limit. `advice` writes the condition for the column as a number.
 */
export const warnOfTextOrder = (
  { source }: Value,
  limits: readonly unknown[],
  advice: (column: string) => string,
  { context }: Pick<Scope, 'context'>,
): void => {
  if (source?.type !== 'text' || !source.values?.every(isDigits) || !limits.every(isDigits)) return;
  for (const limit of limits) {
    const misplaced = source.values.find((value) => isMisplaced(value, limit));
    if (misplaced === undefined) continue;
    const order = `'${misplaced}' comes ${misplaced < limit ? 'before' : 'after'} '${limit}'`;
    context.warnings.push(
      noteOf(
        'digits-ordered-as-text',
        `${source.name} holds digits as text, where ${order}. To compare numbers, write ${advice(asNumberText(source))}.`,
        { columns: [source.name] },
      ),
    );
    return;
  }
};
