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
/** Each pattern is matched against the heading's words, joined by spaces. */
const BY_HEADING: readonly (readonly [RegExp, Personal])[] = [
  [
    new RegExp(
      `\\b(first|last|full|given|family|middle|maiden|sur|fore|nick|vor|nach|f|l|${ROLES})( s)? ?names?\\b|` +
        `^name (of )?(the )?(first|last|full|given|family|middle|${ROLES})$|^(maiden|pr[eé]nom|apellidos?|cognome)$`,
    ),
    { holds: NAMES, isLeftOut: true },
  ],
  [
    /(^| )(e ?mail|(tele)?phone|mobile|fax|address|addr|adresse|street|stra(ss|ß)e|ssn|nric|passport|iban|ip)( ?(address|number|no|line|name))?( ?\d)?$/,
    { holds: CONTACTS, isLeftOut: true },
  ],
  [
    /^(names?|nom|nombre|first|last|given|family|doctor|physician|surgeon|nurse|teacher|manager|author)$/,
    { holds: NAMES, isLeftOut: false },
  ],
  [/(^| )(zip ?(code)?|post(al)? ?code|plz)$/, { holds: 'parts of addresses', isLeftOut: false }],
  [/(^| )(comments?|notes?|remarks?|message|feedback|free ?text|narrative)$/, { holds: FREE_TEXT, isLeftOut: false }],
];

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
const isName = (value: string): boolean =>
  /^(dr|mr|mrs|ms|prof)\.? \p{L}/iu.test(value) ||
  (wordsOf(value).length <= 4 && wordsOf(value.replaceAll(/\d/g, '')).some((word) => COMMON_NAMES.has(word)));
/** E-mail addresses; phone, social security and IP numbers; English streets; other streets. */
const CONTACT = [
  /[^\s@]@[^\s@]+\.\p{L}{2}/u,
  /^(\+\d[\d ().-]{7,}|\(?\d{3}\)?[ .-]\d{3}[ .-]\d{4}|\d{3}-\d\d-\d{4}|\d{1,3}(\.\d{1,3}){3})$/,
  /\d.* (street|st|road|rd|avenue|ave|lane|ln|drive|dr|boulevard|blvd|way|court|place)\b/i,
  /(stra(ss|ß)e|str\.|weg|gasse|platz) \d|\b(rue|calle|via|jalan) .*\d|\d,? (rue|calle|via|jalan) /i,
];
const isContact = (value: string): boolean => CONTACT.some((pattern) => pattern.test(value));
const isSentence = (value: string): boolean => wordsOf(value).length >= (/[.!?]$/.test(value) ? 4 : 10);

/** A column is of the kind if at least this share of its distinct values is. */
const BY_CONTENT: readonly (readonly [(value: string) => boolean, share: number, Personal])[] = [
  [isContact, 0.5, { holds: CONTACTS, isLeftOut: true }],
  [isSentence, 0.3, { holds: FREE_TEXT, isLeftOut: false }],
  [isName, 0.15, { holds: NAMES, isLeftOut: false }],
];
const EXAMINED_VALUES = 300;

export const personalByHeading = (heading: string): Personal | undefined =>
  BY_HEADING.find(([pattern]) => pattern.test(wordsOf(heading).join(' ')))?.[1];

export const personalByContent = (values: readonly CountedValue[]): Personal | undefined => {
  const texts = values.slice(0, EXAMINED_VALUES).map(({ value }) => value);
  return BY_CONTENT.find(([matches, share]) => texts.filter(matches).length >= share * texts.length)?.[2];
};

/** A stray address in a column of categories stays off the list too. */
export const mayBeListed = (value: string): boolean =>
  value.length <= 64 && !isContact(value) && !/\p{Cc}/u.test(value);
