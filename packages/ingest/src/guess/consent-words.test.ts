/** The words of real exports mean what docs/reference/consents.md says, and no other word is a yes (rule C4). */
import { expect, test } from 'vitest';
import {
  bare,
  headingMeaningOf,
  isOfOtherChannel,
  isPositivePurpose,
  isSwitch,
  meaningOf,
  speaksOfObjection,
  speaksOfPermission,
} from './consent-words.ts';

/** Returns the examples, given with commas between them, for which `judge` has another result. */
const misjudged = <T>(examples: string, judge: (text: string) => T, expected: T): string[] =>
  examples.split(/,\s+/).filter((example) => judge(example) !== expected);

test('a bare text keeps the letters of all languages, and digits', () => {
  expect(bare('E-Mail_2 (Größe)')).toBe('email2größe');
});

test.each([
  ['consents', 'granted, SUBSCRIBED, Opt-In, opted_in, Consented'],
  [
    'objects',
    `revoked, Unsubscribed, unsubscribe, WITHDRAWN, OptOut, Opted out, HARD_OPT_OUT, OptOutPending, NO_CONSENT,
      suppressed, Blacklisted, block-listed, objected, Do not contact, Do Not Email, do_not_mail, DNC, cleaned`,
  ],
  ['yes', 'TRUE, t, Yes, Y, 1, ACTIVE, confirmed, Accepted, given, (yes)'],
  ['no', 'FALSE, f, No, N, 0, inactive, EXPIRED, declined, Denied, rejected, refused, Not given'],
  [
    'silent',
    `NEVER_SUBSCRIBED, Not subscribed, non-subscribed, pending, OptInPending, transactional, archived, ALWAYS_ACTIVE,
      Seen, NotSeen, Unknown`,
  ],
  [undefined, '-1, .1, 2, ?, ja, maybe, not granted'],
])('C4: cells that mean %s', (meaning, cells) => {
  expect(misjudged<string | undefined>(cells, meaningOf, meaning)).toEqual([]);
});

test.each([
  [
    true,
    `optout, HasOptedOut, opt_out, DoNotCall, dont call, No consent, UNSUB_REASON, suppressed, Suspended, withdrew,
      Withdrawal, revoked, Revocation, blacklist, Block list, deny-list, Objection, objected, vip;DNC, DND, cleaned`,
  ],
  [false, 'Opt in, Consent, orthodontist, Object ID, dncx, uncleaned, Playlist'],
])('C4: texts that speak of an objection: %s', (expected, texts) => {
  expect(misjudged(texts, speaksOfObjection, expected)).toEqual([]);
});

test.each([
  [
    'positive',
    `Consent, Consents, Consented, Opt In, opted_in, email_subscribe, Is Subscribed, Subscription State, GDPR permission,
      acceptsMarketing, Newsletter, Newsletters, Accept Advertising, Promotions, Promotional Emails, Offers Flag,
      Consent to Analytics, Data for Research, Training, Has Given Consent, SMS Consent, Customer E-Mail Consent,
      User Communications Consent, Double Opt-In, Privacy Consent, Privacy Opt In, Privacy Opted In, Privacy Permission`,
  ],
  ['neutral', 'Status, Email State, Contact Flag, Status of Communication, Accepts Privacy'],
  [
    'negated',
    `Do Not Email, Unsubscribed, No Marketing, Not Subscribed, Non-marketing contact, Never Call, Opt-out keyword,
      Unsubscribed by hyperlink`,
  ],
  [
    'unrelated',
    `Unsubscribe URL, opt_out_link, UnsubToken, Unsubscribe hash, Suppression Key, Shop ID, Tax Exempt, VIP,
      Verified Email, Total, Visit Count, Card Number, Orders, Spent, MEMBER_RATING, Score, Age, GMTOFF, DSTOFF, Sex, Gender`,
  ],
  [
    'unknown',
    `Frozen, Marketing Frozen, Not Unsubscribed, NOTUNSUBSCRIBED, Opt In/Out, Opt out/in, Opt-in or opt-out, No,
      No of Emails, No Marketing Budget, Stop Marketing, Privacy Flag, Marketing Privacy, Verified Consent, Opt ID, #`,
  ],
])('C4: headings that are %s', (meaning, headings) => {
  expect(misjudged<string>(headings, headingMeaningOf, meaning)).toEqual([]);
});

test.each([
  [['yes', 'no'], true],
  [['-1'], true],
  [['0.0'], true],
  [['1.0'], true],
  [['yes', 'later'], true],
  [['yes', 'later', 'soon'], false],
  [['2'], false],
  [[], false],
])('a column of %j is a switch: %s', (cells, expected) => {
  expect(isSwitch(cells)).toBe(expected);
});

test('a switch is noticed in other languages too', () => {
  const cells = 'X, on, Off, Ja, nein, nee, Oui, non, si, Sí, sim, Não, WAHR, FALSCH, checked, unchecked';
  expect(misjudged(cells, (cell) => isSwitch([cell]), true)).toEqual([]);
});

test.each([
  [speaksOfPermission, 'Marketing Frozen, Opt Status, Opted in twice', 'Frozen, Email Status, Option'],
  [isOfOtherChannel, 'SMS Consent, Phone, DoNotCall, Sales calls, Fax, push_subscribe, WHATSAPP', 'Email, Recall'],
  [
    isPositivePurpose,
    `Marketing Emails, matching, Clean room, Cleanroom, Match and combine, Statistics, Statistical research,
      Measurement, Machine learning, Model training, personal`,
    'Stop marketing, Marketing opt-out, Profiling',
  ],
])('C4: %o holds for "%s", and not for "%s"', (judge, holding, others) => {
  expect([misjudged(holding, judge, true), misjudged(others, judge, false)]).toEqual([[], []]);
});
