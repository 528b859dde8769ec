import { expect, test } from 'vitest';
import { each, evidenceOf, series } from '../testing/tables.ts';
import { mayBeListed, personalByContent, personalByHeading } from './personal.ts';

test.each([
  [
    "FirstName,surname,patient's name,name of the owner,Prénom,E-Mail,email,home phone number,address line 2,address2,Straße",
    true,
  ],
  ['name,names,doctor,zip,ZipCode,home postcode,postal code,comment,notes,staff remark,freetext', false],
  ['product name,name of shop,membership,email opened,doctor visits,unzip,zip size,banknotes,note count', undefined],
])('the headings %s are left out: %s', (headings, isLeftOut) => {
  for (const heading of headings.split(',')) expect(personalByHeading(heading)?.isLeftOut, heading).toBe(isLeftOut);
});

test.each([
  ['ann@example.com', 10, true],
  ['ann@example.com', 9, undefined],
  ['It came too late.', 6, false],
  ['It came too late.', 5, undefined],
  ['It came late.', 20, undefined],
  ['a b c d e f g h i j', 6, false],
  ['a. b c d e f g h i', 20, undefined],
  ['Dr. Xu', 3, false],
  ['Mrs Xu', 3, false],
  ['Dr. Xu', 2, undefined],
  ['two rooms free', 20, undefined],
  ['Mary12 van der Berg', 3, false],
  ['Saint Mary of the Hill', 20, undefined],
])('%s as %d of 20 values is left out: %s', (text, count, isLeftOut) => {
  const [personal, plain] = evidenceOf('x', each([text, 'tea'])).values;
  expect(personalByContent(series(20, (i) => (i < count ? personal! : plain!)))?.isLeftOut).toBe(isLeftOut);
});

test.each([
  'a@example.org',
  '+49 30 123456',
  '(415) 555-0123',
  '415.555.0123',
  '123-45-6789',
  '192.0.2.100',
  '12 Long Road',
  'Hauptstraße 5',
  'Via Roma 3',
  '3, rue Haute',
  '3 rue Haute',
  'a\tb',
  'x'.repeat(65),
])('%j is never listed', (value) => expect(mayBeListed(value)).toBe(false));
test.each(['2 @ 1.50', '+12', '1.2.3', 'v1.2.3.4', '1.2.3.4b', 'Long Road', '5 stars', 'via mail', 'x'.repeat(64)])(
  '%s may be listed',
  (value) => expect(mayBeListed(value)).toBe(true),
);
