import { describe, expect, test } from 'vitest';
import { ConsentMapping } from '@scs/protocol/resources';
import { overlookedObjections, proposeConsents, unusedColumns } from './consent-proposal.ts';

const propose = (cells: Readonly<Record<string, string>>, given?: string) => {
  const row = { ...cells, status: 'granted' };
  return proposeConsents(
    Object.entries(row).map(([name, value]) => ({ name, values: [value] })),
    undefined,
    given,
  );
};
const subjectAmong = (...names: string[]) =>
  propose(Object.fromEntries(names.map((name) => [name, 'x1']))).mapping.subject;

test.each([
  'Subject',
  'identifier',
  'Data Subject Identifier Value',
  'email',
  'Contact Email Address',
  'person_email',
  'customer',
  'member_no',
  'User ID',
  'ClientNumber',
  'party_id',
  'ContactPointId',
  'phone',
  'Mobile Number',
])('the column "%s" names the person, unlike a heading with more words', (name) => {
  expect(subjectAmong(`old ${name}`, `${name} source`, 'patient_id', name)).toBe(name);
});

test('a column of addresses comes after a heading that says so, and before a number', () => {
  const cells = { customer_id: '7', note: 'ann@example.org' };
  expect([cells, { ...cells, identifier: '7' }].map((one) => propose(one).mapping.subject)).toEqual([
    'note',
    'identifier',
  ]);
  expect([subjectAmong('order_id', 'patient_id'), subjectAmong('colour')]).toEqual(['patient_id', 'subject']);
});

test.each([
  [{ colour: 'red' }, undefined, 'subject', ['Which column names the person?']],
  [{ colour: 'red' }, 'who', 'who', []],
  [{ email: 'ann@example.org', Card: '7' }, 'card', 'card', []],
  [{ customer_id: '7', Login: 'ann@example.org' }, 'login', 'login', ['subjects: { kind: email }']],
])('among %j, the given column %s gives the subject %s', (cells, given, subject, asked) => {
  const { mapping, questions } = propose(cells, given);
  expect([mapping.subject, questions.filter((one) => /names the person|subjects:/.test(one))]).toEqual([
    subject,
    asked.map((words) => expect.stringContaining(words)),
  ]);
});

const TIME = '2026-02-05T10:00:00Z';
/** Each heading has its values, with a bar between them. */
type Export = Readonly<Record<string, string>>;
const columnsOf = (cells: Export) =>
  Object.entries({ 'Customer ID': '7', ...cells }).map(([name, values]) => ({ name, values: values.split('|') }));
const proposalFor = (cells: Export, timeZone?: string) => proposeConsents(columnsOf(cells), timeZone);
const timesUnder = (...names: string[]): Export => Object.fromEntries(names.map((name) => [name, TIME]));
const numbered = (word: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${word} ${i}`);
const CONSENT = { Consent: 'yes|no', Updated: TIME };

test('a column with one address among other texts, or with no value, does not name the person', () => {
  expect(proposalFor({ Email: ' |NULL', Note: 'ann@example.org|call back' }).mapping.subject).toBe('Customer ID');
});

describe('whole proposals', () => {
  const USAGE =
    'Is marketing the usage that these people consent to? The usages are marketing, analytics, training and personal.';
  const NO_TIME =
    'A grant needs a time. Write its column as time, or the time of this export as exportedAt: 2026-03-01T09:00:00Z.';
  const NO_STATE =
    'No column is known to have a state, so each row revokes. If one has, write it as state, with granted and revoked.';
  const NO_CONSENT =
    'Nobody is granted, because not having objected is no consent. If everybody in this file has objected, write defaultState: revoked.';
  const objecting = (columns: string): string =>
    `A row revokes if it has an objection in ${columns}. Is one of these about something else? Then take it out of objections.`;
  const heldBack = (doubts: string, grant: string): string =>
    `Nobody is granted yet, because the meaning of ${doubts} is not known. Add each column that holds objections to objections, as { column: NAME, is: [VALUE] }, and list only purposes that a yes permits. Then write ${grant}.`;
  const unplaced = (values: string): string =>
    `What does ${values} mean? Write each value under granted, revoked or ignored. A yes may be an objection, as in a column "Frozen".`;
  const unlessUnset = (column: string) => ({ column, isNot: ['false', 'no', 'n', '0'] });
  const STATES = { state: 'Consent', granted: ['yes'], revoked: ['no'], ignored: [] };
  const DATED = { ...STATES, time: ['Updated'] };

  test.each<[string, Export, Partial<ConsentMapping>, string[]]>([
    ['a state and its time', { ...CONSENT, Consent: ' yes |no||NULL', City: 'Rome' }, DATED, [USAGE]],
    [
      'unknown states',
      { ...CONSENT, Consent: 'yes|no|maybe|later' },
      DATED,
      [USAGE, unplaced('maybe, later in Consent')],
    ],
    [
      "an account's status",
      { Status: 'active|revoked', Frozen: 'true', Updated: TIME },
      { state: 'Status', granted: [], revoked: ['revoked'], ignored: [], time: ['Updated'] },
      [USAGE, unplaced('active in Status')],
    ],
    [
      'states without a time',
      { Consent: 'yes|no|declined' },
      { ...STATES, revoked: ['no', 'declined'] },
      [
        USAGE,
        NO_TIME,
        'Does no or declined in Consent revoke, even a consent that another source gave? If it only means that the person never signed up here, move it from revoked to ignored.',
      ],
    ],
    ['grants without a time', { Consent: 'given' }, { ...STATES, granted: ['given'], revoked: [] }, [USAGE, NO_TIME]],
    [
      'a start in place of a time',
      { Consent: 'yes', 'Valid From': TIME },
      { ...STATES, validFrom: ['Valid From'] },
      [USAGE],
    ],
    [
      'a time, a start and an end',
      { ...timesUnder('Expiry Date', 'Effective From Date', 'Date'), Consent: 'yes' },
      { ...STATES, time: ['Date'], validFrom: ['Effective From Date'], revokedAt: ['Expiry Date'] },
      [USAGE],
    ],
    [
      'further columns of objections',
      { ...CONSENT, UNSUB_FLAG: 'Yes', Tags: 'vip|unsubscribed' },
      { ...DATED, objections: [unlessUnset('UNSUB_FLAG'), { column: 'Tags', is: ['unsubscribed'] }] },
      [objecting('UNSUB_FLAG or Tags'), USAGE],
    ],
    [
      'a reason beside a state',
      { ...CONSENT, 'Suppression Reason': 'complaint' },
      { ...DATED, objections: [unlessUnset('Suppression Reason')] },
      [objecting('Suppression Reason'), USAGE],
    ],
    [
      'switches of unknown meaning',
      { ...CONSENT, Frozen: 'true', Locked: 'x' },
      { ...DATED, granted: [] },
      [USAGE, heldBack('the column Frozen, the column Locked', 'granted: ["yes"]')],
    ],
    [
      'a purpose that objects',
      { Purpose: 'Marketing|Stop marketing|Opt-out|Surveys', Status: 'active|revoked', Updated: TIME },
      {
        purpose: 'Purpose',
        usages: [{ usage: 'marketing', purposes: ['Marketing', 'Stop marketing'] }],
        state: 'Status',
        granted: [],
        revoked: ['revoked'],
        ignored: [],
        time: ['Updated'],
      },
      [
        'Which values of Purpose stand for which usage? Not recognised: Opt-out, Surveys.',
        heldBack('the purpose Stop marketing, the purpose Opt-out', 'granted: [active]'),
      ],
    ],
    [
      'the plain columns',
      { usage: 'training', state: 'granted', time: TIME },
      {
        purpose: 'usage',
        usages: [{ usage: 'training', purposes: ['training'] }],
        state: 'state',
        granted: ['granted'],
        revoked: ['revoked'],
        ignored: [],
        time: ['time'],
      },
      [],
    ],
    [
      'times in place of a state',
      { ...timesUnder('Updated', 'Opted in at', 'Subscribed on', 'Opted out at'), 'Unsub Reason': 'spam' },
      { grantedAt: ['Opted in at'], revokedAt: ['Opted out at'], objections: [unlessUnset('Unsub Reason')] },
      [objecting('Unsub Reason'), USAGE],
    ],
    [
      'a time of opting in beside a state',
      { Consent: 'yes', OPTIN_TIME: TIME },
      { ...STATES, time: ['OPTIN_TIME'] },
      [USAGE],
    ],
    [
      'a time of opting in, and a doubt',
      { 'Opted in at': TIME, Frozen: 'true' },
      { state: 'Opted in at', granted: [] },
      [USAGE, heldBack('the column Frozen', 'grantedAt: ["Opted in at"] in place of state and granted')],
    ],
    [
      "Mailchimp's files",
      {
        ...timesUnder('OPTIN_TIME', 'CONFIRM_TIME', 'UNSUB_TIME'),
        UNSUB_REASON: 'spam',
        CLEAN_X: '1',
        SMS_UNSUB_X: '',
      },
      {
        grantedAt: ['CONFIRM_TIME', 'OPTIN_TIME'],
        revokedAt: ['UNSUB_TIME', 'CLEAN_TIME'],
        objections: [unlessUnset('SMS_UNSUB_X')],
      },
      [
        objecting('SMS_UNSUB_X'),
        USAGE,
        'Is the file of non-subscribed contacts kept out of this source? Its times would grant.',
      ],
    ],
    [
      'objections alone',
      { 'Do Not Email': 'by phone|', City: 'Rome' },
      { objections: [unlessUnset('Do Not Email')] },
      [objecting('Do Not Email'), USAGE, NO_CONSENT],
    ],
    [
      'objections, and doubts',
      { 'Opt-out Type': 'yes', Frozen: 'true', Locked: 'x' },
      { objections: [unlessUnset('Opt-out Type')] },
      [
        objecting('Opt-out Type'),
        USAGE,
        NO_CONSENT,
        'Does the column Frozen, the column Locked hold objections too? Then add it to objections.',
      ],
    ],
    [
      'a list of suppressions',
      { 'Suppression Reason': 'complaint', 'Opt-out Note': 'called', City: 'Rome', Date: TIME },
      { defaultState: 'revoked', time: ['Date'] },
      [USAGE, NO_STATE],
    ],
  ])('C4: %s', (_, cells, settings, questions) => {
    const mapping = { subject: 'Customer ID', usages: [{ usage: 'marketing' }], ...settings, unmatched: 'refuse' };
    expect(proposalFor(cells)).toStrictEqual({ mapping, questions });
  });
});

describe('purposes', () => {
  test('each known purpose goes to its usage, and the others are asked about', () => {
    const usages = [
      { usage: 'matching', purposes: ['Matching', 'Cleanroom', 'Data clean room', 'Match and combine'] },
      { usage: 'marketing', purposes: ['Email Marketing', 'Newsletter', 'Advertising', 'Promotions', 'Offers'] },
      { usage: 'analytics', purposes: ['Analytics', 'Statistics', 'Research', 'Measurement'] },
      { usage: 'training', purposes: ['Model training', 'Machine learning'] },
      { usage: 'personal', purposes: ['Personal'] },
    ];
    const others = ['Job matching', 'Matching gifts', 'Personalisation', 'Not personal'];
    const Purpose = [...others, ...usages.flatMap(({ purposes }) => purposes)].join('|');
    expect(proposalFor({ ...CONSENT, Purpose })).toMatchObject({
      mapping: { usages, granted: ['yes'] },
      questions: [`Which values of Purpose stand for which usage? Not recognised: ${others.join(', ')}.`],
    });
  });

  test('C4: if no purpose is known, the first stands as an example, and nobody is granted', () => {
    expect(proposalFor({ ...CONSENT, Purpose: 'P1|P2' }).mapping).toMatchObject({
      usages: [{ usage: 'marketing', purposes: ['P1'] }],
      granted: [],
    });
  });

  test('a mapping lists 50 purposes of a usage, and a question ten', () => {
    const [known, unknown] = [numbered('Offers', 51), numbered('Survey', 11)];
    const { mapping, questions } = proposalFor({ ...CONSENT, Purpose: [...known, ...unknown].join('|') });
    expect(mapping.usages).toEqual([{ usage: 'marketing', purposes: known.slice(0, 50) }]);
    expect(questions).toEqual([
      expect.stringMatching(/, Survey 9\.$/),
      expect.stringContaining('the purpose Offers 9 is not known'),
    ]);
  });

  test.each([
    ['Usage', ['Purpose', 'Data Usage', 'Usage Note']],
    ['Purpose', ['Purpose ID', 'Purpose Note']],
    ['Purpose Name', ['Purpose ID']],
    ['DataUsePurposeLabel', ['PurposeGuid']],
    ['PurposeGuid', ['Purpose ID Type']],
  ])('the purpose is in %s rather than in %j', (purpose, others) => {
    const cells = Object.fromEntries([...others, purpose].map((name) => [name, 'Offers']));
    expect(proposalFor({ ...CONSENT, ...cells })).toMatchObject({
      mapping: { purpose },
      questions: purpose === 'Usage' ? [] : [`Which values of ${purpose} stand for which usage?`],
    });
  });

  test('without purposes, the heading of the state suggests the usage', () => {
    expect(proposalFor({ 'Research Consent': 'yes' }).mapping.usages).toEqual([{ usage: 'analytics' }]);
  });
});

describe('times', () => {
  test.each([
    ['Newsletter Date', 'Time'],
    ['Time', 'Last Transaction Date'],
    ['Last Transaction Date', 'Capture Date'],
    ['Capture Date', 'Modified At'],
    ['Date of Consent', 'Modified At'],
    ['Modified At', 'Signup Time'],
    ['Last Changed', 'Time of Signup'],
    ['Updated', 'Recapture Date'],
    ['Date', 'Created At'],
  ])('the time of a decision is in %s rather than in %s', (better, worse) => {
    expect(proposalFor({ Newsletter: 'yes', ...timesUnder(worse, better) }).mapping.time).toEqual([better]);
  });

  test.each([
    ['Unsubscribed At', TIME, true],
    ['Revoked On', TIME, true],
    ['Opt-out stamp', TIME, true],
    ['Opt-out changed', TIME, true],
    ['EffectiveTo', TIME, true],
    ['CLEAN_TIME', TIME, true],
    ['Expiry Date', `0|${TIME}`, true],
    ['Unsubscribed At', 'true', false],
    ['Opt out of updates', 'by phone', false],
    ['Unsubscribed On Site', 'shop', false],
    ['Opt-out changed by', 'Ann', false],
    ['Opt-out time zone', 'CET', false],
  ])('C4: the column %s with %s has the end of a consent: %s', (name, values, isEnd) => {
    expect(proposalFor({ ...CONSENT, [name]: values }).mapping.revokedAt).toEqual(isEnd ? [name] : undefined);
  });

  test.each([
    ['opt_in_date', true],
    ['Opted in at', true],
    ['SubscribedOn', true],
    ['Consented Time', true],
    ['Data Consent Given - Timestamp', true],
    ['Consent Date', false],
    ['Not subscribed at', false],
    ['Given At', false],
  ])('C4: without a state, a time under %s grants: %s', (name, grants) => {
    expect(proposalFor(timesUnder(name)).mapping.grantedAt).toEqual(grants ? [name] : undefined);
  });

  test('a mapping has at most four columns of starts, and four of ends', () => {
    const [starts, ends] = [numbered('Valid From', 5), numbered('Expiry Date', 5)];
    const { mapping } = proposalFor(timesUnder('OPTIN_TIME', 'Invalid From', ...starts, ...ends));
    expect([mapping.validFrom, mapping.revokedAt]).toEqual([starts.slice(0, 4), ends.slice(0, 4)]);
  });

  const ZONE = 'The times have no offset. In which timeZone are they?';
  test.each<[Export, string | undefined, string | undefined, string | undefined, string[]]>([
    [{ Updated: TIME, 'Expiry Date': 'never' }, 'Europe/Rome', undefined, undefined, []],
    [{ Updated: `${TIME}|2026-02-05 10:00` }, undefined, undefined, 'UTC', [ZONE]],
    [{ Updated: '2026-02-05' }, 'Europe/Rome', undefined, 'Europe/Rome', []],
    [{ Updated: '1770285600' }, undefined, 'unix-seconds', undefined, []],
    [{ 'Valid From': '1770285600000' }, undefined, 'unix-millis', undefined, []],
    [{ Updated: '', 'Expiry Date': '05/02/2026|25/02/2026' }, 'UTC', '%d/%m/%Y', 'UTC', []],
    [
      { Updated: '05/02/2026 10:00' },
      'UTC',
      '%m/%d/%Y %H:%M',
      'UTC',
      ['The times can also be read as %d/%m/%Y %H:%M. Which is right?'],
    ],
  ])(
    'the times %j, with the given zone %s, have the format %s and the zone %s',
    (times, given, format, zone, asked) => {
      const { mapping, questions } = proposalFor({ Consent: 'yes', ...times }, given);
      expect([mapping.timeFormat, mapping.timeZone, questions.slice(1)]).toEqual([format, zone, asked]);
    },
  );
});

describe("an owner's mapping", () => {
  const columns = columnsOf({ ...CONSENT, 'Do Not Email': 'Yes', Tags: 'vip| unsubscribed ', City: 'Rome' });
  const aMapping = (settings: object) =>
    ConsentMapping.parse({ subject: 'customer_id', usages: [{ usage: 'marketing' }], ...settings });
  const mapping = aMapping({ state: 'consent', time: ['Updated', 'Absent'], objections: [{ column: 'Do Not Email' }] });

  test('leaves columns unused, in whatever letter case it names the others', () => {
    expect(unusedColumns(columns, mapping).map(({ name }) => name)).toEqual(['Tags', 'City']);
  });

  test('C4: is asked about the objections that it does not read, unless each row revokes', () => {
    expect(overlookedObjections(columns, mapping)).toEqual([
      'Does Tags hold objections? Then add { column: Tags, is: [unsubscribed] } to objections.',
    ]);
    expect(overlookedObjections(columns, aMapping({ defaultState: 'revoked' }))).toEqual([]);
  });
});
