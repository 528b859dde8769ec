import { expect, test } from 'vitest';
import { identifierKind, identifierSpelling } from './identifier.ts';

const HASH = 'ab'.repeat(32);

test.each([
  ['x', ['a@example.com', 'b@example.com', '7'], 'email', {}],
  ['email', ['a@example.com', '7'], 'code', {}],
  ['x', ['+14155550123'], 'phone', {}],
  ['phone', ['A7'], 'code', {}],
  ['email_sha', [HASH], 'email', { hashed: 'uid2' }],
  ['mobile', [HASH], 'phone', { hashed: 'uid2' }],
  ['card', [HASH], 'code', {}],
] as const)('%s with %j is of the kind %s', (name, cells, kind, spelling) => {
  expect(identifierKind(name, cells)).toBe(kind);
  expect(identifierSpelling(kind, cells)).toEqual(spelling);
});
