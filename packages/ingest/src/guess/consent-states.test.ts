import { expect, test } from 'vitest';
import { isDoubtful, objectionIn, sortStates, stateColumnOf, type Column } from './consent-states.ts';
import { bare } from './consent-words.ts';

const listOf = (words = ''): string[] => words.match(/\S+/g) ?? [];
const aColumn = (name: string, cells: string): Column => ({ name, bare: bare(name), cells: listOf(cells) });
const numbered = (word: string, count: number): string => Array.from({ length: count }, (_, i) => word + i).join(' ');
const statesUnder = (name: string) => sortStates(aColumn(name, 'y n'), true);
/** Reads the lists in "granted | revoked | ignored | undecided". */
const statesOf = (lists: string) => {
  const [granted, revoked, ignored, undecided] = lists.split('|');
  return { granted: listOf(granted), revoked: listOf(revoked), ignored: listOf(ignored), undecided: listOf(undecided) };
};

test.each(['Marketing Privacy Flag', 'marketing_privacy', 'Privacy Flag'])(
  'C4: a yes under %s is asked about',
  (name) => {
    expect(statesUnder(name)).toMatchObject({ granted: [], undecided: ['y', 'n'] });
  },
);

test('a yes under a consent to privacy terms grants', () => {
  expect(statesUnder('PrivacyConsentStatus').granted).toEqual(['y']);
});

test.each([
  ['granted', 'granted | revoked'],
  ['SUBSCRIBED', 'SUBSCRIBED | UNSUBSCRIBED | NEVER_SUBSCRIBED'],
  ['subscribed', 'subscribed | unsubscribed cleaned | pending transactional nonsubscribed archived'],
  ['opted_in', 'opted_in | unsubscribed | subscribed'],
  ['ACTIVE', 'ACTIVE | WITHDRAWN EXPIRED OPT_OUT HARD_OPT_OUT NO_CONSENT | PENDING ALWAYS_ACTIVE'],
  ['OptIn', 'OptIn | OptOut OptOutPending | OptInPending Seen NotSeen'],
  ['TRUE', 'true | false'],
  ['Yes NO', 'yes | no'],
  ['N', 'y | n'],
  ['0', '1 | 0'],
])("C4: the cells %s bring their system's other states, which a later export may have", (cells, lists) => {
  expect(sortStates(aColumn('Consent', cells), false)).toEqual(statesOf(lists));
});

test.each([
  ['Consent', 'yes Accepted accepted Declined maybe Maybe', false, 'yes Accepted | Declined | | maybe'],
  ['Status', 'Active granted no revoked', false, 'granted | no revoked | | Active'],
  ['Status', 'Active granted no revoked', true, 'Active granted | no revoked'],
  ['Frozen', 'yes granted no revoked pending', true, '| revoked | pending | yes granted no'],
  ['email_subscribe', 'subscribed yes', false, 'yes | | subscribed'],
  ['push_subscribe', 'subscribed yes', false, 'yes | | subscribed'],
  ['Email Subscribed', 'subscribed yes', false, 'subscribed yes'],
  ['Customer Email Subscribe', 'subscribed yes', false, 'subscribed yes'],
])('C4: under %s, the cells %s (rows for purposes: %s) are %s', (name, cells, hasPurposes, lists) => {
  expect(sortStates(aColumn(name, cells), hasPurposes)).toEqual(statesOf(lists));
});

test('a list has no more values than a mapping may have', () => {
  const { undecided } = sortStates(aColumn('Consent', numbered('v', 51)), false);
  expect(undecided).toEqual(listOf(numbered('v', 50)));
});

test.each([
  ['Consent', 'maybe', true],
  ['Consent', '', false],
  ['Marketing Frozen', '1', true],
  ['Marketing Region', 'north', false],
  ['Status', 'granted', true],
  ['Account State', 'active', true],
  ['State', 'Ohio', false],
  ['Frozen', 'true', false],
  ['Unsubscribe Status', 'yes', false],
])('C4: the column %s with "%s" has the state: %s', (name, cells, expected) => {
  expect(stateColumnOf([aColumn(name, cells)])?.name).toBe(expected ? name : undefined);
});

test.each([
  ['Consent', 'Newsletter'],
  ['Email Marketing', 'Newsletter'],
  ['Newsletter', 'Email Status'],
  ['Status', 'SMS Consent'],
  ['Status', 'Double Opt-In'],
])('the state is in %s rather than in %s, in either order', (better, worse) => {
  const columns = [aColumn(worse, 'yes'), aColumn(better, 'yes')];
  expect([stateColumnOf(columns)?.name, stateColumnOf(columns.toReversed())?.name]).toEqual([better, better]);
});

test.each([
  ['Do Not Email', '', { isNot: listOf('false no n 0') }],
  ['Do Not Email', 'Yes No x of 10 01 fax unsubscribed', { isNot: listOf('false no n 0') }],
  [
    'Opt-out',
    'f 0.0 None Unknown subscribed opted_in OptIn NEVER_SUBSCRIBED',
    { isNot: listOf('false no n 0 f 0.0 None Unknown subscribed opted_in OptIn NEVER_SUBSCRIBED') },
  ],
  ['Newsletter', 'yes granted pending no revoked maybe', { isNot: listOf('yes granted pending') }],
  ['Newsletter', 'no', { isNot: ['yes'] }],
  ['Newsletter', 'declined', {}],
  ['Newsletter', '', undefined],
  ['Accepts SMS Marketing', 'no unsubscribed', { isNot: ['no'] }],
  ['Double Opt-In', 'no', { isNot: ['yes', 'no'] }],
  ['Tags', 'vip no vip;do-not-contact DoNotMail donotmail', { is: ['vip;do-not-contact', 'DoNotMail'] }],
  ['Tags', 'D.N.C.', { is: ['D.N.C.'] }],
  ['Tags', 'vip no', undefined],
  ['Unsubscribe URL', '/unsubscribe/7', undefined],
])('C4: the further column %s with "%s" objects by %j', (name, cells, values) => {
  expect(objectionIn(aColumn(name, cells))).toStrictEqual(values && { column: name, ...values });
});

test.each([
  ['Frozen', 'true false', true],
  ['Email Flag', 'Y', true],
  ['Status', 'gold', true],
  ['Status', 'Active Blocked', true],
  ['Status', 'Active granted revoked pending', false],
  ['Contact', 'Ann', false],
  ['Loyalty Status', 'gold', false],
  ['Frozen', '', false],
  ['Newsletter', 'true false', false],
  ['Do Not Email', 'true false', false],
  ['Tax Exempt', 'true false', false],
])('C4: the further column %s with "%s" is in doubt: %s', (name, cells, expected) => {
  expect(isDoubtful(aColumn(name, cells))).toBe(expected);
});

test('C4: a column with more kinds of objections than a mapping can list is in doubt', () => {
  const notes = [50, 51].map((count) => aColumn('Notes', `vip ${numbered('unsubscribed-', count)}`));
  expect(notes.map(isDoubtful)).toEqual([false, true]);
});
