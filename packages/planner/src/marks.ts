/**
 * Writes the characters that could mislead a reader as their code points, such as \u{a0}. Ordinary
 * words of any script stay as they are. docs/design/studies.md has the reasons.
 */

/** Cyrillic, Greek and Armenian letters, each before the Latin one that it looks like (UTS #39). */
const PAIRS = [
  'аa сc ԁd еe һh іi јj ӏl оo рp ԛq ѕs ѵv ԝw хx уy үy',
  'АA ВB СC ЕE ԌG НH ІI ӀI ЈJ КK МM ОO РP ԚQ ЅS ТT ѴV ԜW ХX УY ҮY З3',
  'αa ϲc ιi ϳj οo ρp υu νv ΑA ΒB ϹC ΕE ϜF ΗH ΙI ͿJ ΚK ΜM ϺM ΝN ΟO ΡP ΤT ΧX ΥY ΖZ',
  'ցg հh ոn օo զq սu աw ՕO ՏS ՍU',
].flatMap((line) => line.split(' '));
const LATIN_TWIN = new Map(PAIRS.map((pair) => [pair.charAt(0), pair.charAt(1)]));
const HAS_TWIN = new Set([...LATIN_TWIN].flat());

const ALPHABETS = [/\p{sc=Latin}/u, /\p{sc=Cyrillic}/u, /\p{sc=Greek}/u, /\p{sc=Armenian}/u];
const EAST_ASIAN = /[\p{scx=Han}\p{scx=Hiragana}\p{scx=Katakana}\p{scx=Hangul}]/u;
/** These stand beside Latin letters in ordinary words, as in "B型" and "µg". */
const MIXES_FREELY = new RegExp(String.raw`${EAST_ASIAN.source}|[\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Common}]`, 'u');
/**
 * Matches the scripts in which nearly every letter resembles a Latin one, and those letters of
 * other scripts that look like a Latin stroke or ring.
 */
const LIKE_LATIN =
  /[\p{sc=Cherokee}\p{sc=Lisu}\p{sc=Coptic}\p{sc=Cans}\p{sc=Tifinagh}\u{10000}-\u{1ffff}\u05d5\u05df\u05e1\u0627\u0647\u0b20\u0d20\u101d\u10e7\u10ff\u1200\u12d0]/u;

const INVISIBLE = /[\p{C}\p{Zl}\p{Zp}\p{DI}\u2800]/gu;
/** Invisible characters that belong to a correct spelling, and so are not marked. */
const PART_OF_SPELLING = new RegExp(
  [
    // Persian: a non-joiner after a letter that would join the next one.
    String.raw`(?<=\p{sc=Arabic})(?<![\u0621-\u0625\u0627\u0629\u062f-\u0632\u0648\u0698])\u200c(?=\p{sc=Arabic})`,
    // Indic scripts: a joiner or non-joiner after a virama.
    String.raw`(?<=[\u094d\u09cd\u0a4d\u0acd\u0b4d\u0bcd\u0c4d\u0ccd\u0d4d\u0dca])(?:\u200c|\u200d)`,
    // Emoji.
    String.raw`(?<=\p{ExtPict})\ufe0f|(?<=\p{ExtPict}\ufe0f?)\u200d(?=\p{ExtPict})`,
  ].join('|'),
  'uy',
);

const OTHER_SPACE = /(?! )\p{Zs}/gu;
const QUOTE = String.raw`[´ʹ-ʽˈˊˋˮ՚‘-‟′″‵ꞌ＂＇]`;
/** An apostrophe inside a word can't pass for the end of a quoted text. */
const LIKE_A_QUOTE = new RegExp(String.raw`(?<!\p{L})${QUOTE}|${QUOTE}(?!\p{L})`, 'gu');
/** Dashes, strokes and dots, phonetic letters, and a dot on a letter that has one already. */
const LIKE_ASCII = /[\u2010-\u2013\u2043\u2044\u2212\u2215\u2217\u2223\u2236\ua4f8ǀǃɑɡᴄᴏꜱᴜᴠᴡᴢ]|(?<=[ijı])\u0307/gu;
/** Roman numerals, ligatures, and full-width and mathematical letters. */
const VARIANT_OF_ASCII =
  /[\u2024\u210a-\u2113\u212f-\u2134\u2160-\u217f\ufb00-\ufb06\uff01-\uff5e\u{1d400}-\u{1d7ff}]/gu;
/** Matches ordinary words that mix Latin and Greek letters, such as TNFα, ΔT and μg. */
const WITH_GREEK_SYMBOL = /^(?:[A-Z]+α|[A-Za-zβγδεκλμπστωΔΣΩ]+)$/;
const WORD = /[\p{L}\p{M}]+/gu;

export const asCodePoints = (text: string): string =>
  text.replaceAll(/./gsu, (one) => `\\u{${one.codePointAt(0)!.toString(16)}}`);

export const markBeyondAscii = (text: string): string => text.replaceAll(/\P{ASCII}/gu, asCodePoints);

export const hasMarks = (text: string): boolean => /\\u\{[\da-f]+\}/.test(text);

export const MARKS_EXPLAINED =
  'A code such as \\u{a0} stands for a character that is invisible or looks like another. Ask the submitter why it is there.';

export const markInvisible = (text: string): string =>
  text.replaceAll(INVISIBLE, (one, at: number) => {
    PART_OF_SPELLING.lastIndex = at;
    return PART_OF_SPELLING.test(text) ? one : asCodePoints(one);
  });

const looksLikeAnother = (letter: string): boolean => HAS_TWIN.has(letter) || LIKE_LATIN.test(letter);

const couldAllPassForOthers = (letters: readonly string[]): boolean => letters.every(looksLikeAnother);

/** A word's main script has an unmistakable letter. In a tie, it is the one with more letters. */
const mainScriptFirst = (a: readonly string[], b: readonly string[]): number =>
  Number(couldAllPassForOthers(a)) - Number(couldAllPassForOthers(b)) || b.length - a.length;

/** Marks the letters of a script that could all pass for those of the word's other script. */
const markMixedScripts = (word: string): string => {
  if (WITH_GREEK_SYMBOL.test(word)) return word;
  const letters = word.match(/\p{L}/gu)?.filter((letter) => !MIXES_FREELY.test(letter)) ?? [];
  const byScript = Map.groupBy(letters, (letter) => ALPHABETS.findIndex((alphabet) => alphabet.test(letter)));
  const otherScripts = [...byScript.values()].toSorted(mainScriptFirst).slice(1);
  const strangers = new Set(otherScripts.filter(couldAllPassForOthers).flat());
  return word.replaceAll(/./gu, (letter) => (strangers.has(letter) ? asCodePoints(letter) : letter));
};

/** An accent that is written apart from its letter looks the same, and compares as different. */
const markDecomposed = (text: string): string =>
  text.replaceAll(/[\p{sc=Latin}\p{sc=Cyrillic}\p{sc=Greek}\p{sc=Hira}\p{sc=Kana}]\p{M}*/gu, (letter) =>
    letter === letter.normalize('NFC') ? letter : markBeyondAscii(letter),
  );

/** Applies every kind of mark. Use it where each character counts: in SQL, a name or a value. */
export const markConfusable = (text: string): string => {
  let marked = text.replaceAll(WORD, markMixedScripts);
  marked = markInvisible(markDecomposed(marked));
  for (const pattern of [OTHER_SPACE, LIKE_A_QUOTE, LIKE_ASCII]) marked = marked.replaceAll(pattern, asCodePoints);
  // Full-width letters are usual in East Asian text.
  return EAST_ASIAN.test(text) ? marked : marked.replaceAll(VARIANT_OF_ASCII, asCodePoints);
};

/** Marks a quoted text. It also marks repeated spaces, which a web page would collapse. */
export const markQuoted = (text: string): string => markConfusable(text).replaceAll(/(?<= ) /g, asCodePoints);

/** The ASCII text that this one passes for, as Cyrillic "С50" does. */
export const asciiTwin = (text: string): string | undefined => {
  if (WITH_GREEK_SYMBOL.test(text)) return undefined;
  const twin = text.replaceAll(/./gu, (one) => LATIN_TWIN.get(one) ?? one);
  return twin !== text && /^\p{ASCII}*$/u.test(twin) ? twin : undefined;
};
