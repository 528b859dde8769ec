/** Recognizes the columns whose values must never be listed: names, addresses and free text. */
import { wordsOf, type CountedValue } from '@scs/ingest';

export interface Personal {
  /** It continues "the column seems to hold ...". */
  readonly holds: string;
  /** A column that is not left out becomes free text, which makes no value public. */
  readonly isLeftOut: boolean;
}
export const NAMES = 'names';
const CONTACTS = 'addresses or numbers that identify people';
const FREE_TEXT = 'free text';

const ROLES =
  'patient|customer|client|user|member|person|student|employee|contact|owner|author|doctor|physician|nurse|' +
  'surgeon|teacher|manager|agent|mother|father|parent|spouse|child|passenger|holder|recipient|sender';
const NAME_HEADING = new RegExp(
  `\\b(first|last|full|given|family|middle|maiden|sur|fore|nick|vor|nach|f|l|${ROLES})( s)? ?names?\\b|` +
    `^name (of )?(the )?(first|last|full|given|family|middle|${ROLES})$|^(maiden|pr[eé]nom|apellidos?|cognome)$`,
);
const CONTACT_HEADING =
  /(^| )(e ?mail|(tele)?phone|mobile|fax|address|addr|adresse|street|stra(ss|ß)e|ssn|nric|passport|iban|ip)( ?(address|number|no|line|name))?( ?\d)?$/;
const POSSIBLE_NAME_HEADING =
  /^(names?|nom|nombre|first|last|given|family|doctor|physician|surgeon|nurse|teacher|manager|author)$/;
const POSTCODE_HEADING = /(^| )(zip ?(code)?|post(al)? ?code|plz)$/;
const COMMENT_HEADING = /(^| )(comments?|notes?|remarks?|message|feedback|free ?text|narrative)$/;

export const personalByHeading = (heading: string): Personal | undefined => {
  const words = wordsOf(heading).join(' ');
  if (NAME_HEADING.test(words)) return { holds: NAMES, isLeftOut: true };
  if (CONTACT_HEADING.test(words)) return { holds: CONTACTS, isLeftOut: true };
  if (POSSIBLE_NAME_HEADING.test(words)) return { holds: NAMES, isLeftOut: false };
  if (POSTCODE_HEADING.test(words)) return { holds: 'parts of addresses', isLeftOut: false };
  if (COMMENT_HEADING.test(words)) return { holds: FREE_TEXT, isLeftOut: false };
  return undefined;
};

/** Common given names and surnames of several languages, without those that are also places. */
const COMMON_NAMES = new Set(
  `james john robert michael william david richard joseph thomas charles daniel matthew mark paul peter andrew mary
   patricia jennifer linda elizabeth barbara susan jessica sarah karen lisa nancy emily emma olivia anna anne laura
   julia alice bob maria jose juan carlos luis ana carmen jean pierre marie hans klaus ursula giuseppe ivan olga
   mohammed muhammad ahmed ali fatima aisha siti nur wei ming hui priya raj amit hiroshi yuki smith johnson williams
   jones miller davis wilson taylor garcia rodriguez martinez hernandez lopez gonzalez silva santos müller schmidt
   schneider rossi dubois wang li zhang liu chen tan lim lee ng wong kim nguyen tran singh kumar patel khan sato`.split(
    /\s+/,
  ),
);
const TITLED_NAME = /^(dr|mr|mrs|ms|prof)\.? \p{L}/iu;
const MAX_NAME_WORDS = 4;

const isName = (value: string): boolean => {
  if (TITLED_NAME.test(value)) return true;
  if (wordsOf(value).length > MAX_NAME_WORDS) return false;
  return wordsOf(value.replaceAll(/\d/g, '')).some((word) => COMMON_NAMES.has(word));
};

const CONTACT = [
  // E-mail addresses.
  /[^\s@]@[^\s@]+\.\p{L}{2}/u,
  // Phone, social security and IP numbers.
  /^(\+\d[\d ().-]{7,}|\(?\d{3}\)?[ .-]\d{3}[ .-]\d{4}|\d{3}-\d\d-\d{4}|\d{1,3}(\.\d{1,3}){3})$/,
  // Streets in English.
  /\d.* (street|st|road|rd|avenue|ave|lane|ln|drive|dr|boulevard|blvd|way|court|place)\b/i,
  // Streets in other languages.
  /(stra(ss|ß)e|str\.|weg|gasse|platz) \d|\b(rue|calle|via|jalan) .*\d|\d,? (rue|calle|via|jalan) /i,
];
const isContact = (value: string): boolean => CONTACT.some((pattern) => pattern.test(value));

const isSentence = (value: string): boolean => {
  const minWords = /[.!?]$/.test(value) ? 4 : 10;
  return wordsOf(value).length >= minWords;
};

/** A column is of the kind if at least this share of its distinct values is. */
const MIN_SHARE = { contacts: 0.5, sentences: 0.3, names: 0.15 };
const EXAMINED_VALUES = 300;

export const personalByContent = (values: readonly CountedValue[]): Personal | undefined => {
  const texts = values.slice(0, EXAMINED_VALUES).map(({ value }) => value);
  const hasShare = (matches: (value: string) => boolean, share: number): boolean =>
    texts.filter(matches).length >= share * texts.length;
  if (hasShare(isContact, MIN_SHARE.contacts)) return { holds: CONTACTS, isLeftOut: true };
  if (hasShare(isSentence, MIN_SHARE.sentences)) return { holds: FREE_TEXT, isLeftOut: false };
  if (hasShare(isName, MIN_SHARE.names)) return { holds: NAMES, isLeftOut: false };
  return undefined;
};

const MAX_LISTED_LENGTH = 64;
const CONTROL_CHARACTER = /\p{Cc}/u;

/** A stray address in a column of categories stays off the list too. */
export const mayBeListed = (value: string): boolean =>
  value.length <= MAX_LISTED_LENGTH && !isContact(value) && !CONTROL_CHARACTER.test(value);
