/**
 * Guesses which kind of identifier the columns of a join hold, and how each file writes it. `table new` and trials ask
 * both questions, and `table check` only the second.
 */
import type { IdentifierForm } from '@scs/protocol/catalogue';
import { noteOf, type Note } from '@scs/protocol/core';
import { wordsOf } from '../column-names.ts';
import { hasSpellingRules, hexOf, isSha256, normalFormOf, readIdentifier } from '../identifiers.ts';
import { callingCodes, isNationalNumber } from '../phone-numbers.ts';
import type { Spelling } from './settings.ts';

export type IdentifierFormat = Pick<Spelling, 'hashed' | 'countryCode'>;
/** One file's column. */
export interface IdentifierCells {
  /** Some of the cells that are not missing. */
  readonly cells: readonly string[];
  /** The user's own settings. */
  readonly given?: IdentifierFormat | undefined;
}

/** `em` and `ph` are Meta's names, and `hem` is the trade's for a hashed e-mail address. */
const EMAIL_WORD = /mail|^h?em$/;
const PHONE_WORD = /phone|mobile?$|^(ph|tel|telefon\w*|cell|handy|msisdn|whatsapp|sms|e164)$/;
/** The digits of `cell_id` are no phone number. */
const ID_WORD = /^(id|key|code)$/;
/** Only phone numbers are written like these: +44..., tel:..., (312) 200-1000, 312-200-1000 and 07700 900123. */
const WRITTEN_AS_PHONE = /^('?\+|tel:)|\(\d+\)|^(1[-. ])?\d{3}[-. ]\d{3}[-. ]\d{4}$|^0[1-9]\d{0,3}([ .]\d{2,8}){1,4}$/i;
/** Many calling codes suit a national number, so these are tried first. */
const LIKELY_CODES = [1, 44, 49, 33, 65, 91];
/** A calling code is taken if it makes this share of the national numbers possible. */
const POSSIBLE_SHARE = 0.9;

const mostly = (cells: readonly string[], test: (cell: string) => boolean): boolean =>
  2 * cells.filter(test).length > cells.length;
const asPhone = (cell: string, countryCode?: number): string | undefined =>
  normalFormOf(cell, { identifier: { kind: 'phone' }, countryCode });
const isAddress = (cell: string): boolean => normalFormOf(cell, { identifier: { kind: 'email' } }) !== undefined;
const isHash = (cell: string): boolean => hexOf(cell) !== undefined;

/** Returns the calling code of the national numbers, if one suits them. That of most numbers `nearby` comes first. */
const countryCodeOf = (national: readonly string[], nearby: readonly string[]): number | undefined => {
  const codes = callingCodes();
  const international = nearby.flatMap((cell) => asPhone(cell) ?? []);
  const byCode = Map.groupBy(international, (number) => codes.find((code) => number.startsWith(`+${code}`))!);
  const seen = [...byCode].toSorted(([, a], [, b]) => b.length - a.length).map(([code]) => code);
  const suits = (code: number): boolean =>
    national.filter((cell) => asPhone(cell, code)).length >= POSSIBLE_SHARE * national.length;
  return [...new Set([...seen, ...LIKELY_CODES, ...codes])].find(suits);
};

/**
 * Returns the settings that read most cells. Undefined if none do. `nearby` are the cells of all files of the join,
 * whose phone numbers may show the country.
 */
export const identifierFormatOf = (
  identifier: IdentifierForm,
  cells: readonly string[],
  nearby = cells,
): IdentifierFormat | undefined => {
  const { kind, normalization = 'uid2' } = identifier;
  const hashed = hasSpellingRules(identifier) ? normalization : 'exact';
  if (kind !== 'hash' && mostly(cells, isSha256)) return { hashed };
  const national = kind === 'phone' ? cells.filter(isNationalNumber) : [];
  // One national number without a calling code refuses the file, even if it is garbled.
  const countryCode = national.length > 0 ? (countryCodeOf(national, nearby) ?? LIKELY_CODES[0]) : undefined;
  const format = countryCode === undefined ? {} : { countryCode };
  const reads = (cell: string): boolean => typeof readIdentifier(cell, { ...format, identifier }) === 'string';
  return mostly(cells, reads) ? format : undefined;
};

const kindOf = (heading: string, files: readonly IdentifierCells[]): IdentifierForm['kind'] => {
  const any = (test: (cell: string) => boolean): boolean => files.some(({ cells }) => mostly(cells, test));
  const isNamed = (word: RegExp): boolean => wordsOf(heading).some((one) => word.test(one));
  if (files.some(({ given }) => given?.hashed === 'exact')) return 'code';
  if (files.some(({ given }) => given?.countryCode !== undefined)) return 'phone';
  if (any(isAddress)) return 'email';

  const isPhoneHeading = isNamed(PHONE_WORD);
  const holdsPhones = ({ cells }: IdentifierCells): boolean =>
    !mostly(cells, isHash) &&
    ((isPhoneHeading && !isNamed(ID_WORD)) || mostly(cells, (cell) => WRITTEN_AS_PHONE.test(cell))) &&
    identifierFormatOf({ kind: 'phone' }, cells) !== undefined;
  if (files.some(holdsPhones)) return 'phone';

  // A partner who comes later may have the plain values, and only these kinds bring them into one spelling.
  const areAllHashed = files.every(({ cells }) => cells.length === 0 || mostly(cells, isSha256));
  const hasGivenRules = files.some(({ given }) => given?.hashed);
  if (areAllHashed && isNamed(EMAIL_WORD)) return 'email';
  if (areAllHashed && isPhoneHeading) return 'phone';
  if (areAllHashed && hasGivenRules) return 'email';
  return any(isHash) ? 'hash' : 'code';
};

/** Chooses one form for all files of a join. The first `hashed` that the user gave chooses the normalization. */
export const identifierFormOf = (heading: string, files: readonly IdentifierCells[]): IdentifierForm => {
  const kind = kindOf(heading, files);
  const rules = files.map(({ given }) => given?.hashed).find(Boolean);
  const isOtherThanDefault = rules === 'google' || rules === 'meta';
  return isOtherThanDefault && hasSpellingRules({ kind }) ? { kind, normalization: rules } : { kind };
};

/** Asks about the settings that can only be guessed. Each note continues the sentence "column x ...". */
export const identifierDoubts = ({ countryCode, hashed }: IdentifierFormat): Note[] => {
  if (countryCode !== undefined) {
    const text = `has numbers without a calling code, which get countryCode ${countryCode}; if that is not theirs, give the attribute another`;
    return [noteOf('calling-code-guessed', text)];
  }
  if (hashed === undefined) return [];
  const text = `has hashes, which are taken to be made by the rules "${hashed}", without a salt; kubectl symphony table hashing tests that`;
  return [noteOf('hash-rules-guessed', text)];
};

/** Warns that a table compares a column's hashes or UUIDs letter by letter. It continues "column x ...". */
export const asWrittenDoubts = (
  { kind }: IdentifierForm,
  { hashed }: IdentifierFormat,
  cells: readonly string[],
): Note[] => {
  if (kind !== 'code' || hashed || !mostly(cells, isHash)) return [];
  const text =
    'has hashes or UUIDs, and the table compares a code as it is written, so all partners must spell them alike; with identifier: hash, their spelling would not count';
  return [noteOf('compared-as-written', text)];
};
