/**
 * The words of headings and cells in exports of consents. A yes needs words that are all listed
 * here, so a word that is missing costs a question, and never a grant.
 */
import { wordsOf } from '../column-names.ts';

export const bare = (text: string): string => text.toLowerCase().replaceAll(/[^\p{L}\d]/gu, '');
const setOf = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/));

/**
 * `consents` and `objects` say so by themselves. `yes` and `no` take their meaning from the heading.
 * `silent` says that the person has not decided.
 */
export type CellMeaning = 'consents' | 'objects' | 'yes' | 'no' | 'silent';
const CELLS: readonly (readonly [CellMeaning, ReadonlySet<string>])[] = [
  ['consents', setOf('granted subscribed optin optedin consented')],
  [
    'objects',
    setOf(`revoked unsubscribed unsubscribe withdrawn optout optedout hardoptout optoutpending noconsent suppressed
      blacklisted blocklisted objected donotcontact donotemail donotmail dnc cleaned`),
  ],
  ['yes', setOf('true t yes y 1 active confirmed accepted given')],
  ['no', setOf('false f no n 0 inactive expired declined denied rejected refused notgiven')],
  [
    'silent',
    setOf(`neversubscribed notsubscribed nonsubscribed pending optinpending transactional archived alwaysactive seen
      notseen unknown`),
  ],
];
export const meaningOf = (cell: string): CellMeaning | undefined =>
  // Access writes true as -1, which must not pass for 1.
  /^\W\d/.test(cell) ? undefined : CELLS.find(([, words]) => words.has(bare(cell)))?.[0];

/** Matches a text in lower case that speaks of an objection. It must also work in DuckDB's RE2. */
export const OBJECTION = [
  'opt(ed)?[ _-]?out',
  "do[ _-]?not|\\bdon'?t",
  'no[ _-]?consent',
  'unsub|suppress|suspend|withdr[ae]w|revo[kc]|(black|block|deny)[ _-]?list|object(ion|ed)|\\bdn[cd]\\b|\\bcleaned\\b',
].join('|');
export const speaksOfObjection = (text: string): boolean => new RegExp(OBJECTION).test(wordsOf(text).join(' '));

const SWITCH_WORDS = setOf('x on off ja nein nee oui non si sí sim não wahr falsch checked unchecked');
const isSetting = (cell: string): boolean =>
  meaningOf(cell) !== undefined || SWITCH_WORDS.has(bare(cell)) || [-1, 0, 1].includes(Number(cell));
/** Whether a column's cells seem to switch something on and off. */
export const isSwitch = (cells: readonly string[]): boolean =>
  cells.length > 0 && 2 * cells.filter(isSetting).length >= cells.length;

const PERMISSION = setOf(`consent consents consented optin optedin subscribe subscribed subscription permission
  marketing newsletter newsletters advertising promotions promotional offers analytics research training`);
const OTHER_CHANNEL = setOf('sms phone call calls fax push whatsapp');
const NEUTRAL = setOf(`status state email emails mail e is has accepts accept to for of flag privacy gdpr given contact
  customer user data communication communications double`);
const OF_PURPOSE = setOf(`matching clean room cleanroom match and combine statistics statistical measurement machine
  learning model personal`);
const NEGATION = setOf('no not non never');
/** A switch under such a word is about something else. */
const UNRELATED = setOf(
  'id tax vip verified total count number orders spent rating score age gmtoff dstoff sex gender',
);

const headingWords = (text: string): readonly string[] =>
  wordsOf(text)
    .join(' ')
    .replaceAll(/\b(opt|opted) in\b/g, '$1in')
    .split(' ');
const isKnown = (word: string): boolean => PERMISSION.has(word) || OTHER_CHANNEL.has(word) || NEUTRAL.has(word);

/**
 * Under a `positive` heading a yes consents, and under a `negated` one it objects. A `neutral` one,
 * such as "Status", leaves the meaning to the cells.
 */
export type HeadingMeaning = 'positive' | 'negated' | 'neutral' | 'unrelated' | 'unknown';
export const headingMeaningOf = (heading: string): HeadingMeaning => {
  const words = headingWords(heading);
  const text = words.join(' ');
  if (speaksOfObjection(text)) {
    const rest = text.replaceAll(new RegExp(OBJECTION, 'g'), ' ').split(' ');
    // Everybody has a link with which to unsubscribe.
    if (rest.some((word) => /^(url|link|token|hash|key)$/.test(word))) return 'unrelated';
    // "Not unsubscribed" and "Opt in/out" may mean either.
    return rest.some((word) => NEGATION.has(word) || word === 'optin' || word === 'in') ? 'unknown' : 'negated';
  }
  const [first = '', ...others] = words;
  if (NEGATION.has(first) && others.length > 0 && others[0] !== 'of' && others.every(isKnown)) return 'negated';
  // In many CRMs, a set "privacy flag" asks to be left alone.
  if (words.includes('privacy') && !/consent|opt(ed)?in|permission|accept/.test(text)) return 'unknown';
  if (words.every(isKnown)) return words.some((word) => PERMISSION.has(word)) ? 'positive' : 'neutral';
  return words.some((word) => UNRELATED.has(word)) && !speaksOfPermission(heading) ? 'unrelated' : 'unknown';
};
export const speaksOfPermission = (heading: string): boolean =>
  headingWords(heading).some((word) => PERMISSION.has(word) || word === 'opt');
export const isOfOtherChannel = (heading: string): boolean => wordsOf(heading).some((word) => OTHER_CHANNEL.has(word));

/** Whether a yes to this purpose is known to permit it, unlike a yes to "Stop marketing". */
export const isPositivePurpose = (purpose: string): boolean =>
  headingWords(purpose).every((word) => isKnown(word) || OF_PURPOSE.has(word));
