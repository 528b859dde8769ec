/** Finds the catalogue's words in what a till printed (rule S1). */
import type { Catalogue } from '@scs/protocol/catalogue';

const HAN = /\p{sc=Han}/u;
const ACCENTS = /\p{M}/gu;
/** A word is a run of digits, a run of letters, or one character of Han, which has no spaces. */
const WORD = /\p{sc=Han}|\p{N}+|(?:(?!\p{sc=Han})\p{L})+/gu;

const wordsOf = (text: string): readonly string[] =>
  text.normalize('NFD').replaceAll(ACCENTS, '').toLowerCase().match(WORD) ?? [];

/**
 * Finds the last occurrence of `value` in `words`, and returns the index of its final word, or -1.
 * Logos and OCR both lose spaces, so spaces within the value are ignored. The occurrence must still
 * begin and end at a word boundary. Its last word may be a plural.
 */
const endOf = (value: string, words: readonly string[]): number => {
  const wanted = wordsOf(value).join('');
  if (wanted === '') return -1;
  return words.findLastIndex((_, last) => {
    // Join the words backwards from `last`, until they are as long as the value.
    let joined = '';
    for (let i = last; i >= 0 && joined.length < wanted.length; i--) joined = words[i]! + joined;
    if (joined === wanted) return true;
    return joined === `${wanted}s` && !HAN.test(wanted);
  });
};

interface Occurrence {
  readonly value: string;
  readonly end: number;
}

/** Lists the values of the attribute that some query attribute tells apart. */
const knownValues = (attribute: string, { queryAttributes }: Catalogue): readonly string[] =>
  queryAttributes.flatMap(({ derivation }) => {
    if (derivation.from !== attribute) return [];
    if (derivation.kind === 'bucket') return derivation.buckets.flatMap(({ values }) => values);
    return derivation.kind === 'boolean' || derivation.kind === 'values' ? derivation.values : [];
  });

/** The catalogue's values for the texts of a receipt. */
export type Vocabulary = Readonly<Record<'merchant' | 'city' | 'item', readonly string[]>>;

export const vocabularyOf = (catalogue: Catalogue): Vocabulary => ({
  merchant: knownValues('receipt.merchant', catalogue),
  city: knownValues('receipt.city', catalogue),
  item: knownValues('receipt.item', catalogue),
});

/** Finds the values in the text, the longest first. */
const occurrences = (text: string, values: readonly string[]): readonly Occurrence[] => {
  const words = wordsOf(text);
  return values
    .map((value) => ({ value, end: endOf(value, words) }))
    .filter(({ end }) => end >= 0)
    .toSorted((a, b) => b.value.length - a.value.length);
};

/** Finds a name: `LUCKINCOFFEE PTE LTD` is `Luckin Coffee`. */
export const longestValueIn = (text: string, values: readonly string[]): string | undefined =>
  occurrences(text, values)[0]?.value;

/** Finds a kind. The last noun says what a thing is: `COFFEE MUG` is a `mug`. */
export const lastValueIn = (text: string, values: readonly string[]): string | undefined =>
  occurrences(text, values).toSorted((a, b) => b.end - a.end)[0]?.value;
