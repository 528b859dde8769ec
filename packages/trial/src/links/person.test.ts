import { expect, test } from 'vitest';
import { Mentions } from '../names/mentions.ts';
import { aCopiedTable, aFile, declaring } from '../testing/tables.ts';
import type { CopiedTable } from './candidates.ts';
import { likelyPerson, personColumns, withSubjectOfTable } from './person.ts';

const tablesOf = (layouts: string) => layouts.split('; ').map((layout) => aCopiedTable(layout));
const found = (tables: CopiedTable[], option?: string, text?: string) =>
  Array.from(personColumns(tables, option, new Mentions(text)), ([table, { name }]) => `${table.name}.${name}`).join(
    ' ',
  );

test.each<[string, string, string?, string?]>([
  ['visits(id, patient_id); patients(id); wards(id)', 'patients.id visits.patient_id'],
  ['people(id); visits(id, person_id)', 'people.id visits.person_id'],
  ['customers(code, customer_id); sales(customer_id)', 'customers.customer_id sales.customer_id'],
  ['patients(id); labs(id, x)', 'patients.id labs.id'],
  ['a(x, subject); b(subject)', 'a.subject b.subject'],
  ['a(x); b(y)', ''],
  ['a(patient_id); b(person_id)', ''],
  ['a(card, patient_id); b(card); c(x)', 'a.card b.card', 'card'],
  ['a(patient_id)', '', 'card'],
  ['visits(id, patient_id); patients(id)', 'patients.id visits.patient_id', 'id'],
  ['patients(id); doctors(id)', 'doctors.id', 'id', 'FROM doctors'],
  ['patients(id); stores(id)', 'patients.id', 'id'],
  ['patients(person_id); employees(person_id)', 'patients.person_id', undefined, 'FROM patients'],
  ['users(user_id); posts(owner_user_id)', 'users.user_id posts.owner_user_id', 'user_id'],
] as [string, string, string?, string?][])('the people of %s are %j', (layouts, people, option, text) =>
  expect(found(tablesOf(layouts), option, text)).toBe(people),
);

test.each<[string, RegExp, string?, string?]>([
  ['patients(id); doctors(id)', /--subject patients\.id/, 'id'],
  ['patients(id); doctors(id)', /patients\.id.*doctors\.id/, 'id', 'FROM other'],
  ['cards(id); swipes(id, card_id)', /--subject cards\.id/, 'id'],
  ['a(patient_id); b(customer_id)', /--subject a\.patient_id/],
  ['a(patient_id); b(person_id); c(x)', /--subject a\.patient_id/],
  ['users(user_id); mails(from_user_id, to_user_id)', /mails\.csv=subject: from_user_id/, 'user_id'],
])('%s leaves a choice', (layouts, advice, option, text) =>
  expect(() => found(tablesOf(layouts), option, text)).toThrow(
    expect.objectContaining({ code: 'NoSubjectColumn', message: expect.stringMatching(advice) }),
  ),
);

test('other Vaults, empty columns and foreign keys', () => {
  expect(found([aCopiedTable('a(patient_id)'), aCopiedTable('b(customer_id)', { vault: 'south/main' })])).toBe('');
  expect(found([aCopiedTable('a(card)', { settings: { subject: 'card' } }), aCopiedTable('b(card)', {}, 0)])).toBe(
    'a.card',
  );
  const keyed = (layout: string, column: string) =>
    aCopiedTable(layout, declaring({ origins: new Map([[column, 'users.id']]) }));
  expect(found([keyed('users(id)', 'id'), keyed('posts(id, writer)', 'writer'), aCopiedTable('tags(id)')])).toBe(
    'users.id posts.writer',
  );
});

test.each([
  ['t(id, email, patient, patient_id)', 'patient_id'],
  ['t(id, patient, subject)', 'subject'],
  ['t(id, email, patient)', 'patient'],
  ['t(x, id)', 'id'],
  ['t(x)', undefined],
])('%s alone takes %s', (layout, name) => expect(likelyPerson(aCopiedTable(layout))?.name).toBe(name));

test('TABLE.COLUMN moves into the settings of that table, unless it is a heading', () => {
  const files = [aFile('cards(No, x)'), aFile('b(No, cards.ref)')];
  expect(withSubjectOfTable(files, 'Cards.no')).toEqual({
    files: [{ ...files[0], settings: { subject: 'No' } }, files[1]],
  });
  for (const subject of [undefined, 'no', 'other.no', 'cards.ref'])
    expect(withSubjectOfTable(files, subject)).toEqual({ files, subject });
  expect(() => withSubjectOfTable(files, 'cards.absent')).toThrow(expect.objectContaining({ code: 'ColumnMissing' }));
});
