/**
 * Reads phone numbers by the rules of libphonenumber. A number must be possible: it has a calling code that exists, and
 * a length that occurs there. It need not be in service.
 */
import {
  getCountries,
  getCountryCallingCode,
  Metadata,
  parseDigits,
  parsePhoneNumberFromString,
  type CountryCode,
  type NumberingPlan,
} from 'libphonenumber-js/min';

interface Plan {
  readonly lengths: readonly number[];
  /** The pattern of what is dialled before a national number, such as a trunk zero. */
  readonly trunk: string | undefined;
  readonly trunkPrefix: RegExp;
  /** Matches what is dialled before the calling code of another country. */
  readonly exitPrefix: RegExp;
}
/** The library's types omit this method, and that a calling code selects its main country. */
type FullPlan = NumberingPlan & { nationalPrefixForParsing(): string | undefined };
/** E.164 allows 15 digits. Fewer than 7 would reach only a service within a country. */
const isDiallable = (digits: number): boolean => digits >= 7 && digits <= 15;
const planOf = (code: string): Plan => {
  const metadata = new Metadata();
  metadata.selectNumberingPlan(code as CountryCode);
  const plan = metadata.numberingPlan as FullPlan;
  const trunk = plan.nationalPrefixForParsing() || undefined;
  return {
    lengths: plan.possibleLengths().filter((length) => isDiallable(code.length + length)),
    trunk,
    trunkPrefix: new RegExp(`^(?:${trunk ?? ''})`),
    exitPrefix: new RegExp(`^(?:${plan.IDDPrefix()})(?=[1-9])`),
  };
};

/** Matches a calling code and a national number of a possible length, without a leading zero. */
const possiblePattern = (code: string, { lengths }: Plan): string => {
  const furtherDigits = lengths.map((length) => `\\d{${length - 1}}`);
  return `${code}[1-9](?:${furtherDigits.join('|')})`;
};

interface PhoneTables {
  /** By calling code. */
  readonly plans: ReadonlyMap<string, Plan>;
  /** The texts of the two regular expressions below. */
  readonly patterns: { readonly possible: string; readonly prefixed: string };
  readonly possible: RegExp;
  /** Matches a calling code with its trunk prefix, where that is not a plain zero. */
  readonly prefixed: RegExp;
}

const loadTables = (): PhoneTables => {
  const callingCodes = getCountries().map((country) => getCountryCallingCode(country));
  const plans = new Map(callingCodes.map((code) => [code, planOf(code)]));
  const possible: string[] = [];
  const prefixed: string[] = [];
  for (const [code, plan] of plans) {
    possible.push(possiblePattern(code, plan));
    if (plan.trunk !== undefined && plan.trunk !== '0') prefixed.push(`${code}(?:${plan.trunk})`);
  }
  const patterns = { possible: `^\\+(?:${possible.join('|')})$`, prefixed: `^\\+(?:${prefixed.join('|')})` };
  return { plans, patterns, possible: new RegExp(patterns.possible), prefixed: new RegExp(patterns.prefixed) };
};
let loaded: PhoneTables | undefined;
const tables = (): PhoneTables => {
  loaded ??= loadTables();
  return loaded;
};

/**
 * Returns two patterns for a fast path, since the library's parser takes several times as long. A
 * number that matches `possible` and not `prefixed` is already in its normal form. Both patterns
 * come from the library's tables, and mean the same in DuckDB's RE2.
 */
export const plainPhonePatterns = (): { readonly possible: string; readonly prefixed: string } => tables().patterns;
const isPlain = (number: string): boolean => tables().possible.test(number) && !tables().prefixed.test(number);

/**
 * The fewest digits of a number that has its calling code but no plus. Fewer are likelier a
 * national number. Denmark, Norway and Singapore have short numbers, and Brazil has an area code
 * that equals its calling code.
 */
const leastDigits = (digits: string): number => {
  if (/^(45|47|65)/.test(digits)) return 10;
  return digits.startsWith('55') ? 12 : 11;
};
const hasCallingCode = (digits: string): boolean =>
  /^(\+|00)/.test(digits) || (!digits.startsWith('0') && digits.length >= leastDigits(digits));

const parse = (digits: string, defaultCallingCode?: string): string | undefined => {
  const parsed = parsePhoneNumberFromString(digits, {
    extract: false,
    ...(defaultCallingCode && { defaultCallingCode }),
  });
  if (!parsed?.isPossible() || !isDiallable(parsed.number.length - 1)) return undefined;
  // A zero after the calling code belongs to the number in a few countries only, such as Italy.
  return !parsed.nationalNumber.startsWith('0') || parsed.isValid() ? parsed.number : undefined;
};
const readInternational = (digits: string): string | undefined =>
  isPlain(`+${digits}`) ? `+${digits}` : parse(`+${digits}`);
/** Reads a number without a plus, as dialled in the country with the calling code `code`. */
const readDialled = (digits: string, code: string): string | undefined => {
  const plan = tables().plans.get(code);
  const exit = plan?.exitPrefix.exec(digits) ?? /^00/.exec(digits);
  // The library would read 4915123456789 in Germany as a national number, which may be as long.
  if (exit || (digits.startsWith(code) && hasCallingCode(digits))) {
    const international = readInternational(exit ? digits.slice(exit[0].length) : digits);
    if (international !== undefined) return international;
  }
  if (!plan) return undefined;

  const hasTrunkDigit = plan.trunkPrefix.exec(digits)?.[0].length === 1;
  const nationalNumber = hasTrunkDigit ? digits.slice(1) : digits;
  const guess = `+${code}${nationalNumber}`;
  const isClearlyNational = hasTrunkDigit || !digits.startsWith(code);
  return isClearlyNational && isPlain(guess) ? guess : parse(digits, code);
};

const INVISIBLE = /\p{Cf}|\p{DI}/gu;
const ARABIC_DIGIT = /[\u0660-\u0669\u06f0-\u06f9]/g;
const NUMBER_AS_FLOAT = /^(\+?\d{7,})[.,]0{1,2}$/;
const SEPARATOR = /[\s()[\]./\p{Pd}\u2212\u30fc]/gu;
/**
 * Strips a number's formatting. Spreadsheets keep the plus by an apostrophe, and data frames turn
 * numbers into floats. Arabic and Persian keyboards have other digits, and Japanese ones other
 * dashes.
 */
const digitsOf = (text: string): string =>
  text
    .normalize('NFKC')
    .replaceAll(INVISIBLE, '')
    .replaceAll(ARABIC_DIGIT, (digit) => parseDigits(digit))
    .replace(/^('|tel:)/i, '')
    .replace(NUMBER_AS_FLOAT, '$1')
    .replaceAll(SEPARATOR, '');
const read = (digits: string, countryCode: number | undefined): string | undefined => {
  // A number with an extension is refused. The library would drop the extension, and everybody
  // behind one switchboard would become one person.
  if (!/^\+?\d{4,20}$/.test(digits)) return undefined;
  if (countryCode !== undefined && !digits.startsWith('+')) return readDialled(digits, String(countryCode));
  return hasCallingCode(digits) ? readInternational(digits.replace(/^(\+|00)/, '')) : undefined;
};

/** Returns the number in E.164, or undefined if it is impossible. */
export const readPhoneNumber = (text: string, countryCode: number | undefined): string | undefined =>
  read(digitsOf(text), countryCode) ??
  // "+34 (0)91" shows a trunk zero, although Spain has none.
  (text.includes('(0)') ? read(digitsOf(text.replace('(0)', '')), countryCode) : undefined);

const MEXICO = 52;
/**
 * Reads a Mexican mobile number with a 1 after its calling code. Nobody dials that digit since 2019, but WhatsApp
 * still writes it. Undefined for any number that `readPhoneNumber` reads.
 */
export const readMexicanMobile = (text: string, countryCode: number | undefined): string | undefined => {
  if (!text.includes('52')) return undefined;
  const national = /^(?:\+|00)?521(\d{10})$/.exec(digitsOf(text))?.[1];
  if (national === undefined || readPhoneNumber(text, countryCode) !== undefined) return undefined;
  return readInternational(`${MEXICO}${national}`);
};

/** The calling codes of all countries. */
export const callingCodes = (): number[] => [...tables().plans.keys()].map(Number);

/** Checks whether a text looks like a phone number without its calling code. */
export const isNationalNumber = (text: string): boolean => {
  const digits = digitsOf(text);
  return /^\d{6,14}$/.test(digits) && !hasCallingCode(digits);
};
