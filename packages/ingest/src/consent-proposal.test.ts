import { expect, test } from 'vitest';
import { proposeConsents } from './consent-proposal.ts';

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
