/**
 * Turns an e-mail address, a phone number, a hash or a code into the digest by which joins match a person: the first
 * half of the SHA-256 of its normal form, written as a UUID. Stored digests and the partners' own hashes depend on
 * these rules (docs/design/joins.md, "Identifiers and consent"). The normal form follows one of three conventions:
 * `uid2` (Unified ID 2.0), `google` or `meta`. If a file's cells are hashes already, the mapping's `hashed` says by
 * which convention.
 */
import { hash } from 'node:crypto';
import type { IdentifierForm } from '@scs/protocol/catalogue';
import type { Mapping } from '@scs/protocol/resources';
import { isNationalNumber, readMexicanMobile } from './phone-numbers.ts';
import { DOUBTFUL_MARKERS, MARKERS, ROUNDED } from './spelling.ts';
import { asSeen, formerSubject, normalizeEmail, normalizeSubject } from './subject-names.ts';
import { importNote, type ImportNote } from './import-note.ts';
import type { RowFault } from './import-error.ts';

export interface IdentifierReading extends Pick<Mapping['attributes'][number], 'hashed' | 'countryCode'> {
  readonly identifier: IdentifierForm;
}
/** A cell that shows that the mapping is wrong, with what was expected of it. */
export interface Misread {
  readonly says: string;
}

/** The hosts at which a mailbox's dots, and a plus with all that follows it, don't count. */
const DOTLESS_HOSTS = { uid2: ['gmail.com'], google: ['gmail.com', 'googlemail.com'], meta: [] } as const;

/** Addresses and phone numbers have rules of spelling. A code or a hash has none to choose from. */
export const hasSpellingRules = ({ kind }: IdentifierForm): boolean => kind === 'email' || kind === 'phone';

const asUuid = (hex: string): string => hex.slice(0, 32).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
export const digestOf = (normal: string | Uint8Array): string => asUuid(hash('sha256', normal));

const UUID = /^(?:urn:uuid:)?\{?([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})\}?$/i;
/** Base64 of 128, 160, 256 or 512 bits. Only a SHA-256 may lack its padding, as it does in URLs and tokens. */
const BASE64_HASH = /^(?:[\w+/-]{22}==|[\w+/-]{27}=|[\w+/-]{42}[AEIMQUYcgkosw048]=?|[\w+/-]{86}==)$/;
const SHA256_DIGITS = 64;
const UUID_DIGITS = 32;
/** Returns a hash or a UUID as hex in lower case. Undefined for any other text. */
export const hexOf = (text: string): string | undefined =>
  normalizeSubject(UUID.exec(text)?.[1]!.replaceAll('-', '') ?? text, { kind: 'digest' }) ??
  (BASE64_HASH.test(text) ? Buffer.from(text, 'base64').toString('hex') : undefined);
export const isSha256 = (text: string): boolean => hexOf(text)?.length === SHA256_DIGITS;

const phoneFormOf = (number: string | undefined, { normalization }: IdentifierForm): string | undefined =>
  normalization === 'meta' ? number?.slice(1) : number;
const emailFormOf = (address: string, { normalization = 'uid2' }: IdentifierForm): string | undefined =>
  normalizeEmail(normalization === 'google' ? address.replaceAll(/\s/g, '') : address, DOTLESS_HOSTS[normalization]);
/** Partners hash a device's id as a UUID with its dashes, so 128 bits are written that way. */
const hashFormOf = (text: string): string => {
  const hex = hexOf(text);
  return hex?.length === UUID_DIGITS ? asUuid(hex) : (hex ?? text);
};

/** Returns the text that is hashed. Undefined if the cell is not of the identifier's kind. */
export const normalFormOf = (text: string, { identifier, countryCode }: IdentifierReading): string | undefined => {
  const { kind } = identifier;
  if (kind === 'code') return text;
  if (kind === 'hash') return hashFormOf(text);
  if (kind === 'email') return emailFormOf(asSeen(text), identifier);
  const number = normalizeSubject(text, { kind, countryCode }) ?? readMexicanMobile(text, countryCode);
  return phoneFormOf(number, identifier);
};

const PLACEHOLDER_WORDS = [
  '',
  ...MARKERS,
  ...DOUBTFUL_MARKERS,
  'unknown',
  'undefined',
  'anonymous',
  'guest',
  '0',
  '-1',
];
const MAILBOXES = 'none no na null unknown test guest noemail no-email no_email nomail noreply no-reply donotreply';
const HOSTS = 'none.com no.com na.com unknown.com test.com noemail.com nomail.com email.com example.com example.org';
const NUMBERS = ['10000000000', '11111111111', '11234567890', '15555555555', '19999999999'];
let placeholders: ReadonlySet<string> | undefined;
/**
 * Returns the digests of what tills and forms write for an unknown person, such as none@none.com.
 * Comparing digests also finds the placeholders in a file that is already hashed.
 */
export const placeholderDigests = (): ReadonlySet<string> => {
  if (placeholders) return placeholders;
  const words = PLACEHOLDER_WORDS.flatMap((word) => [word, word.toLowerCase(), word.toUpperCase()]);
  const addresses = MAILBOXES.split(' ').flatMap((mailbox) => HOSTS.split(' ').map((host) => `${mailbox}@${host}`));
  const phoneNumbers = NUMBERS.flatMap((number) => [number, `+${number}`]);
  placeholders = new Set([...words, ...addresses, ...phoneNumbers].map(digestOf));
  return placeholders;
};

const unlessPlaceholder = (digest: string): string | null => (placeholderDigests().has(digest) ? null : digest);

/** A device that may not be tracked has the UUID of zeros. The others are the empty text's hashes. */
const EMPTY_HASHES = new Set(
  ['0'.repeat(UUID_DIGITS), ...['md5', 'sha1', 'sha512'].map((algorithm) => hash(algorithm, ''))].map(hashFormOf),
);

const NOT_HASHED = 'a SHA-256 in hex or Base64, as hashed says; MD5, SHA-1 and plain values would match nobody';
const rounded = new RegExp(`^(?:${ROUNDED})$`);
/** Says what was expected, if an unreadable cell points to a wrong mapping rather than a typo. */
const misreadPlain = (text: string, { identifier: { kind }, countryCode }: IdentifierReading): string | undefined => {
  if (normalizeSubject(text, { kind: 'digest' }) !== undefined)
    return `a plain ${kind === 'email' ? 'address' : 'number'}; for hashes, give the attribute hashed: uid2, google or meta`;
  return kind === 'phone' && countryCode === undefined && isNationalNumber(text)
    ? 'a phone number with its calling code; for numbers without one, give the attribute a countryCode'
    : undefined;
};

/**
 * Returns the digest of a tidy cell. A placeholder or a garbled value gives null, because a typing
 * error in an address is no reason to lose a purchase.
 */
export const readIdentifier = (text: string, reading: IdentifierReading): string | null | Misread => {
  const isHash = reading.identifier.kind === 'hash';
  if (reading.hashed || isHash) {
    const hex = hexOf(text);
    if (hex?.length === SHA256_DIGITS) return unlessPlaceholder(asUuid(hex));
    if (reading.hashed) return { says: NOT_HASHED };
  }
  if (rounded.test(text)) return { says: 'a number with all its digits; export the column as text' };
  const normal = normalFormOf(text, reading);
  if (normal !== undefined) return isHash && EMPTY_HASHES.has(normal) ? null : unlessPlaceholder(digestOf(normal));
  const says = misreadPlain(text, reading);
  return says === undefined ? null : { says };
};

/**
 * Returns the digests that stored records may have for a tidy cell: one of formats 1 to 4, and one of formats 5 to 10.
 * Undefined if both are `digest`.
 */
export const formerIdentifiers = (
  text: string,
  { identifier, countryCode, hashed }: IdentifierReading,
  digest: string | null,
): readonly (string | null)[] | undefined => {
  const { kind } = identifier;
  if (hashed || (kind !== 'email' && kind !== 'phone')) return undefined;
  const normal =
    kind === 'email'
      ? emailFormOf(text, identifier)
      : phoneFormOf(formerSubject(text, { kind, countryCode }), identifier);
  const oldest = normal === undefined ? null : unlessPlaceholder(digestOf(normal));
  const wasImpossible = kind === 'phone' && readMexicanMobile(text, countryCode) !== undefined;
  return oldest === digest && !wasImpossible ? undefined : [oldest, wasImpossible ? null : digest];
};

/** Says why a mapping can't be right for its attribute, as the end of a sentence. */
export const identifierMappingProblem = (
  identifier: IdentifierForm | undefined,
  { hashed, countryCode, values }: Mapping['attributes'][number],
): string | undefined => {
  if (!identifier) {
    const hasIdentifierSettings = hashed !== undefined || countryCode !== undefined;
    return hasIdentifierSettings ? 'is no identifier, so it takes neither hashed nor countryCode' : undefined;
  }
  const { kind, normalization = 'uid2' } = identifier;
  if (values.length > 0) return 'is an identifier, so it takes no values';
  if (countryCode !== undefined && (kind !== 'phone' || hashed))
    return 'takes a countryCode only for plain phone numbers';
  if (hashed === undefined) return undefined;
  if (!hasSpellingRules(identifier))
    return hashed === 'exact' ? undefined : `is a ${kind}, which has no rules of spelling: write hashed: exact`;
  if (hashed === 'exact') return 'needs the rules by which it was spelled before hashing: uid2, google or meta';
  const disagreesOnPlus = (hashed === 'meta') !== (normalization === 'meta');
  return kind === 'phone' && disagreesOnPlus
    ? `is hashed by the rules of ${normalization}, and only meta leaves out the plus, so no hash of ${hashed} would match; import the plain numbers, or propose an identifier with normalization: ${hashed}`
    : undefined;
};

/** Warns of hashed addresses whose rules differ from the catalogue's for some hosts. */
export const otherRulesNote = (column: string, { identifier, hashed }: IdentifierReading): ImportNote | undefined => {
  const { kind, normalization = 'uid2' } = identifier;
  if (kind !== 'email' || hashed === undefined || hashed === 'exact' || hashed === normalization) return undefined;
  const hosts = new Set<string>(DOTLESS_HOSTS[hashed]).symmetricDifference(new Set(DOTLESS_HOSTS[normalization]));
  return importNote('other-hash-rules', {
    column,
  })`column ${column} is hashed by the rules of ${hashed}, and the catalogue's are those of ${normalization}: addresses at ${[...hosts].join(' or ')} with a dot or a plus will match nobody`;
};

/** If more people of one file share an identifier, it is a placeholder and not a household's. */
export const MAX_SHARING_SUBJECTS = 100;
export const sharedIdentifierFault = (column: string, row: bigint | number): RowFault => ({
  column,
  row: Number(row),
  problem: `more than ${MAX_SHARING_SUBJECTS} subjects have this identifier, and a join would take them for one person; if it stands for nobody, list it in mapping.missing`,
});
