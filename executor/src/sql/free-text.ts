/**
 * Free text and keys (rule B4; docs/design/plans.md, "Free text"). No operator ever holds a text. A value only points
 * to one, by the index of its origin and a row there. The scan computes each number that the plan needs of a text, for
 * every record and before any condition.
 *
 * So for `lower(CASE WHEN c THEN a ELSE b END) LIKE 'x%'`, the scan matches both `lower(a)` and
 * `lower(b)`, and the condition chooses between two flags.
 *
 * A free text or a key has `open` set, which lists its origins. An origin is a column or a list of
 * public texts (`of`), with the functions applied to it (`steps`). A listed text has `texts`
 * instead, and its number is its place there, from 1 on.
 */
import {
  DECIMAL_ONE,
  MAX_TEXT_CHARACTERS,
  PlanError,
  UNNAMED_TEXT,
  type Constant,
  type TextFunction,
} from '@scs/protocol/sql';
import { BILLIONTHS_OFFSET, word, type TextStep, type TextView, type Word } from '../kernel/for-operators.ts';
import { lookUp } from './search.ts';
import { boolean, saturated, sortedTexts, type TextOrigin, type Value } from './values.ts';
import { literal, masked, minus, ONE_WORD, plus, times, whole, wordOf, type Range, type Whole } from './whole.ts';

/** A pointer has the row in these lower bits, and the origin's index above them. */
const ROW_BITS = 31;
/** Origins can grow exponentially: each `CASE WHEN c THEN f(t) ELSE t END` can double them. */
const MAX_ORIGINS = 256;

export const pointerRange = (origins: number): Range => ({ low: 0n, high: (BigInt(origins) << BigInt(ROW_BITS)) - 1n });
const originOf = (text: Value): Word => word.shiftRight(wordOf(text), ROW_BITS);
const rowOf = (text: Value): Word => word.and(wordOf(text), 2 ** ROW_BITS - 1);

/** Returns a number that the scan derives from the text, such as its length, or 0 for NULL. */
export const viewOf = (text: Value, view: TextView, range: Range = ONE_WORD): Whole => {
  const { person, origins } = text.open!;
  const row = origins.length === 1 ? wordOf(text) : rowOf(text);
  const number = origins
    .map(({ of, steps }) =>
      'texts' in of
        ? person.publicColumn({ ...of, steps, view }, row)
        : person.column({ ...of, steps, view }, row).number,
    )
    .reduce((others, candidate, index) => word.select(word.isEqual(originOf(text), index), candidate, others));
  return masked(whole([number], range), text.known);
};

/** A number that orders values as SQL does. */
export const orderOf = (value: Value): Whole =>
  value.open ? viewOf(value, { kind: 'rank' }, { low: 0n, high: 2n ** 53n }) : value;

const IDENTITIES: Range = { low: -(2n ** 95n), high: 2n ** 95n - 1n };

/** A number that is equal for equal values. The scan computes it faster than an order. */
export const identityOf = (value: Value): Whole => {
  if (!value.open) return value;
  if (value.type === 'key') return viewOf(value, { kind: 'digest' });
  return whole([viewOf(value, { kind: 'identity' }), viewOf(value, { kind: 'identityEnd' })].map(wordOf), IDENTITIES);
};

/** Gives texts the same origins. One of them at least is free, and the others share one list. */
export const withSameOrigins = (values: readonly Value[]): readonly Value[] => {
  const { person } = values.find(({ open }) => open)!.open!;
  const originsOf = ({ open, texts = [] }: Value): readonly TextOrigin[] =>
    open?.origins ?? [{ of: { texts: ['', ...texts] }, steps: [] }];
  const byName = new Map(values.flatMap(originsOf).map((origin) => [JSON.stringify(origin), origin]));
  if (byName.size > MAX_ORIGINS)
    throw new PlanError('TooLarge', `a text has more than ${MAX_ORIGINS} possible sources`);
  const names = [...byName.keys()];
  const open = { person, origins: [...byName.values()] };
  return values.map((value) => {
    const indices = originsOf(value).map((origin) => BigInt(names.indexOf(JSON.stringify(origin))));
    const pointer = word.or(word.shiftLeft(wordOf(lookUp(originOf(value), indices)), ROW_BITS), rowOf(value));
    return { type: value.type, ...whole([pointer], pointerRange(names.length)), known: value.known, open };
  });
};

/** Converts a free text to a listed text. Any text outside `names` becomes `UNNAMED_TEXT`. */
export const named = (value: Value, names: readonly Constant[]): Value => {
  if (!value.open) return value;
  const texts = sortedTexts(names.flatMap((name) => (typeof name === 'string' && name !== UNNAMED_TEXT ? [name] : [])));
  const place = wordOf(viewOf(value, { kind: 'place', texts }));
  const code = whole([word.select(word.isEqual(place, 0), texts.length + 1, place)], {
    low: 0n,
    high: BigInt(texts.length + 1),
  });
  return { type: 'text', ...masked(code, value.known), known: value.known, texts: [...texts, UNNAMED_TEXT] };
};

type Compile = (args: readonly Value[]) => Value;

/** Compiles a function from text to text, by adding it as a step to each origin. */
const ofText =
  (name: TextStep[0]): Compile =>
  ([text, ...constants]) => {
    const step: TextStep = [name, ...constants.map(({ low, texts }) => texts?.[0] ?? Number(low))];
    const { person, origins } = text!.open!;
    return { ...text!, open: { person, origins: origins.map(({ of, steps }) => ({ of, steps: [...steps, step] })) } };
  };

/**
 * Parses a text as a decimal. The scan adds `BILLIONTHS_OFFSET` to the fraction to make it
 * positive, so that 0 can stand for a text that is no number.
 */
const toNumber: Compile = ([text]) => {
  const units = viewOf(text!, { kind: 'units' });
  const billionths = viewOf(text!, { kind: 'billionths' }, { low: 0n, high: 2n * BILLIONTHS_OFFSET });
  const known = word.isLess(0, wordOf(billionths));
  const number = plus(times(units, literal(DECIMAL_ONE)), minus(billionths, literal(BILLIONTHS_OFFSET)));
  return saturated('decimal', masked(number, known), known);
};

export const TEXT_FUNCTIONS: Readonly<Record<TextFunction, Compile>> = {
  lower: ofText('lower'),
  upper: ofText('upper'),
  trim: ofText('trim'),
  substring: ofText('substring'),
  right: ofText('right'),
  splitPart: ofText('split_part'),
  replace: ofText('replace'),
  toNumber,
  length: ([text]) => ({
    type: 'integer',
    ...viewOf(text!, { kind: 'length' }, { low: 0n, high: BigInt(MAX_TEXT_CHARACTERS) }),
    known: text!.known,
  }),
  like: ([text, pattern]) =>
    boolean(wordOf(viewOf(text!, { kind: 'like', pattern: pattern!.texts![0]! })), text!.known),
};
