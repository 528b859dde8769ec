import { expect, test } from 'vitest';
import type { SubjectNaming } from '@scs/protocol/resources';
import { guessSubjectKind, normalizeSubject } from './subject-names.ts';

const HASH = 'b4c9a289323b21a01c3e940f150eb9b8c542587f1abfd8f0e1cc1ffc5e475514';
type Case = [SubjectNaming['kind'], string, string | undefined, number?];
/** The examples in "Normalization and Encoding" of Unified ID 2.0. */
const UID2: Case[] = [
  ['email', 'MYEMAIL@example.com', 'myemail@example.com'],
  ['email', 'Jane.Saoirse@example.com', 'jane.saoirse@example.com'],
  ['email', 'JaneSaoirse+Work@example.com', 'janesaoirse+work@example.com'],
  ['email', 'JANE.SAOIRSE@gmail.com', 'janesaoirse@gmail.com'],
  ['email', 'JaneSaoirse+Work@gmail.com', 'janesaoirse@gmail.com'],
  ['phone', '1 (234) 567-8901', '+12345678901'],
  ['phone', '65 1243 5678', '+6512435678'],
  ['phone', '(02) 1234 5678', '+61212345678', 61],
  ['digest', 'tMmiiTI7IaAcPpQPFQ65uMVCWH8av9jw4cwf/F5HVRQ=', HASH],
];
test.each<Case>([
  ...UID2,
  ['email', ' ZOË@Example.org\u00a0', 'zoë@example.org'],
  ['email', 'mİke@example.org', 'mİke@example.org'],
  ['email', 'a.b@mail.gmail.com', 'a.b@mail.gmail.com'],
  ['email', '+x@gmail.com', undefined],
  ['email', 'Pat <pat@example.org>', undefined],
  ['email', '\u202a an\u00adn\u200b@example.net\u2060 \u202c', 'ann@example.net'],
  ['email', 'Ａｎｎ＠ｅｘａｍｐｌｅ．ｎｅｔ', 'ann@example.net'],
  ['email', 'ann＠example。net', 'ann@example.net'],
  ['email', '\u001bann@example.net\u0085\u2800\0', 'ann@example.net'],
  ['phone', '０９０ー１２３４−５６７８', '+819012345678', 81],
  ['phone', '٠١٠٠١٢٣٤٥٦٧', '+201001234567', 20],
  ['phone', '۰۹۱۲۳۴۵۶۷۸۹', '+989123456789', 98],
  ['phone', 'tel:+44 [0]7700-900123', '+447700900123'],
  ['phone', '4155550132,0', '+14155550132', 1],
  ['phone', '4155550132.0', '+14155550132', 1],
  ['phone', '14155550132.0', '+14155550132'],
  ['phone', '301234567.0', '+49301234567', 49],
  ['phone', '+44 07700 900123', '+447700900123'],
  ['phone', '44 (0)7700 900123', '+447700900123', 44],
  ['phone', '(+44) (0)7700 900123', '+447700900123', 44],
  ['phone', '+34 (0)912 345 678', '+34912345678'],
  ['phone', '＋４４ ７７００\u200b900123', '+447700900123'],
  ['phone', '1234', undefined, 49],
  ['phone', '555-0132', undefined, 1],
  ['phone', '000-000-0000', undefined, 1],
  ['phone', '447700900123', undefined, 1],
  ['phone', '+999 123 456 789', undefined],
  ['phone', '0044 7700 900123', '+447700900123', 1],
  ['phone', '011 44 7700 900123', '+447700900123', 1],
  ['phone', '0011 44 7700 900123', '+447700900123', 61],
  ['phone', '64 9 345 6789', '+6493456789', 64],
  ['phone', '64 9 123 4567', '+6491234567', 64],
  ['phone', '32 2 345 67 89', '+3223456789', 32],
  ['phone', '354 551 2345', '+3545512345', 354],
  ['phone', '07 01 23 45 67', '+2250701234567', 225],
  ['phone', '011 15-2345-6789', '+5491123456789', 54],
  ['phone', '312 555 0132', undefined],
  ['phone', '+44 (0)20 7946 0958', '+442079460958'],
  ['phone', '0044 20 7946 0958', '+442079460958', 49],
  ['phone', "'+1 234.567.8901", '+12345678901'],
  ['phone', '(234) 567-8901', '+12345678901', 1],
  ['phone', '(234) 567-8901', undefined],
  ['phone', '6512 3456', '+6565123456', 65],
  ['phone', '65 6512 3456', '+6565123456', 65],
  ['phone', '91234 56789', '+919123456789', 91],
  ['phone', '06 6988 1234', '+390669881234', 39],
  ['phone', '8 (912) 345-67-89', '+79123456789', 7],
  ['phone', '(55) 99123-4567', '+5555991234567', 55],
  ['phone', '020 7946 0958', undefined],
  ['phone', '+1 234 567 8901 x12', undefined],
  ['digest', `0x${HASH.toUpperCase()}`, HASH],
  ['digest', `\\x${HASH}`, HASH],
  ['digest', HASH.slice(1), undefined],
  ['code', '="00Ab"', '00Ab'],
])('C4: the %s %j is %j, and stays so', (kind, written, normal, countryCode) => {
  const naming = { kind, countryCode };
  expect(normalizeSubject(written, naming)).toBe(normal);
  if (normal !== undefined) expect(normalizeSubject(normal, naming)).toBe(normal);
});

test('a name shows its kind, and digits alone are a code', () => {
  const kinds = ['Pat@example.org', '+65 6123 4567', HASH, '6561234567'].map(guessSubjectKind);
  expect(kinds).toEqual(['email', 'phone', 'digest', 'code']);
});
