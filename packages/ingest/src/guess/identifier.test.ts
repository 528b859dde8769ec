import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import type { IdentifierForm } from '@scs/protocol/catalogue';
import { identifierFormatOf, identifierFormOf, type IdentifierFormat } from './identifier.ts';

const SHA = hash('sha256', 'a');
const UUID = '6D92078A-8246-4BA4-AE5B-76104861E7DC';

test.each<[string, string[], IdentifierForm['kind'], IdentifierFormat[]]>([
  ['x', ['a@example.com', SHA], 'email', [{}, { hashed: 'uid2' }]],
  ['em', [SHA, SHA], 'email', [{ hashed: 'uid2' }, { hashed: 'uid2' }]],
  ['Mobile SHA256', [SHA], 'phone', [{ hashed: 'uid2' }]],
  ['token', [SHA, hash('sha256', 'a', 'base64')], 'hash', [{}, {}]],
  ['email', [hash('md5', 'a')], 'hash', [{}]],
  ['mobile_id', [UUID], 'hash', [{}]],
  ['contact', ['+33 6 12 34 56 78', '06 12 34 56 78'], 'phone', [{}, { countryCode: 33 }]],
  ['contact', ["'+4915112345678", '4915112345678'], 'phone', [{}, {}]],
  ['contact', ['415.555.0132', '4155550132'], 'phone', [{ countryCode: 1 }, { countryCode: 1 }]],
  ['tel', ['07700 900123'], 'phone', [{ countryCode: 44 }]],
  ['card', ['4155550132'], 'code', [{}]],
  ['cell_id', ['4155550132'], 'code', [{}]],
  ['phone', ['A7'], 'code', [{}]],
])('%s with %j is of the kind %s', (heading, cells, kind, formats) => {
  const files = cells.map((cell) => ({ cells: [cell] }));
  expect(identifierFormOf(heading, files)).toEqual({ kind });
  expect(cells.map((cell) => identifierFormatOf({ kind }, [cell], cells))).toEqual(formats);
});

test.each<[IdentifierFormat, IdentifierForm]>([
  [{ hashed: 'meta' }, { kind: 'email', normalization: 'meta' }],
  [{ hashed: 'exact' }, { kind: 'code' }],
])('the setting %j chooses the form %j', (given, form) => {
  expect(identifierFormOf('x', [{ cells: ['a@example.com'] }, { cells: [SHA], given }])).toEqual(form);
});
