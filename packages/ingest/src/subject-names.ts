/**
 * The normal form of a person's name, so that all its spellings are one subject (rules B5, C4). E-mail addresses and
 * phone numbers follow "Normalization and Encoding" of Unified ID 2.0. Stored names and hashes depend on these rules. A
 * "name" is whatever identifies the person in a Vault: an e-mail address, a phone number, a hash or a code.
 */
import type { SubjectNaming } from '@scs/protocol/resources';
import { formerPhoneNumber } from './legacy/former-phone-numbers.ts';
import { readPhoneNumber } from './phone-numbers.ts';
import { normalizeName } from './spelling.ts';

/** The version of these rules. After it changes, a Vault reads its subjects' names again. */
export const NAMING_RULES = '2, libphonenumber-js 1.13.19';
/** A Vault that does not say how its subjects are named treats the names as codes. */
export const CODES: SubjectNaming = { kind: 'code' };

/** Each letter is folded alone. The dotted İ stays, or it would name another person's mailbox. */
const lowerCase = (text: string): string =>
  text.replaceAll(/\p{Lu}|\p{Lt}/gu, (letter) => (letter === 'İ' ? letter : letter.toLowerCase()));

const MAILBOX_AT_HOST = /^([^\s@<>,;:]+)@([^\s@<>,;:]+)$/;
/** At `dotless` hosts, a mailbox's dots and a plus with all that follows it don't count. */
export const normalizeEmail = (text: string, dotless: readonly string[]): string | undefined => {
  const [, mailbox, host = ''] = MAILBOX_AT_HOST.exec(lowerCase(text).normalize('NFC')) ?? [];
  const normalMailbox = dotless.includes(host) ? mailbox?.split('+')[0]!.replaceAll('.', '') : mailbox;
  return normalMailbox ? `${normalMailbox}@${host}` : undefined;
};
const normalizeUid2Email = (text: string): string | undefined => normalizeEmail(text, ['gmail.com']);

const VISIBLE_ASCII = /^[!-~]*$/;
const INVISIBLE = /\p{Cf}|\p{DI}|(?!\s)\p{Cc}|\u2800/gu;
const FULL_WIDTH = /[\uff01-\uff5e]/g;
const IDEOGRAPHIC_FULL_STOP = /[\u3002\uff61]/g;
/** Removes the invisible characters of pasted text, and narrows East Asian full-width ones. */
export const asSeen = (text: string): string => {
  if (VISIBLE_ASCII.test(text)) return text;
  const narrowed = text
    .replaceAll(INVISIBLE, '')
    .replaceAll(FULL_WIDTH, (wide) => wide.normalize('NFKC'))
    .replaceAll(IDEOGRAPHIC_FULL_STOP, '.');
  return normalizeName(narrowed);
};

const BASE64_SHA256 = /^[A-Za-z0-9+/_-]{43}=$/;
const HEX_HASH = /^(?:0x|\\x)?((?:[0-9a-f]{8}){4,16})$/i;
/**
 * Returns a hash of 128 to 512 bits in lower-case hex. UID2 writes a SHA-256 in Base64, SQL Server
 * puts 0x before it, and PostgreSQL \x.
 */
const normalizeDigest = (text: string): string | undefined => {
  if (BASE64_SHA256.test(text)) return Buffer.from(text, 'base64').toString('hex');
  return HEX_HASH.exec(text)?.[1]!.toLowerCase();
};

/** Returns the name's normal form, or undefined if it is no name of this kind. */
export const normalizeSubject = (text: string, { kind, countryCode }: SubjectNaming): string | undefined => {
  const name = normalizeName(text);
  if (kind === 'code') return name;
  if (kind === 'phone') return readPhoneNumber(name, countryCode);
  if (kind === 'email') return normalizeUid2Email(asSeen(name));
  return normalizeDigest(asSeen(name));
};
/** Returns the normal form of an address or a phone number in the stored accounts of release 4. */
export const formerSubject = (text: string, { kind, countryCode }: SubjectNaming): string | undefined => {
  if (kind === 'phone') return formerPhoneNumber(normalizeName(text), countryCode);
  return kind === 'email' ? normalizeUid2Email(normalizeName(text)) : undefined;
};

/** Describes the valid names, for error messages. */
export const describeSubjects = ({ kind, countryCode }: SubjectNaming): string => {
  const descriptions = {
    email: 'an e-mail address',
    phone:
      countryCode === undefined
        ? 'a possible phone number with its calling code, unless countryCode gives one'
        : 'a possible phone number',
    digest: 'a hash in hex or Base64',
    code: 'a code',
  };
  return `${descriptions[kind]}, as the Vault's spec.subjects says`;
};

/** Returns the kind that a name looks like. A phone number without a plus is taken for a code. */
export const guessSubjectKind = (text: string): SubjectNaming['kind'] => {
  const name = asSeen(normalizeName(text));
  if (normalizeUid2Email(name) !== undefined) return 'email';
  if (normalizeDigest(name) !== undefined) return 'digest';
  return name.startsWith('+') && readPhoneNumber(name, undefined) !== undefined ? 'phone' : 'code';
};
