import { expect, test } from 'vitest';
import type { DatabaseTable } from '../files/declarations.ts';
import { LIKENESS } from '../names/link-names.ts';
import { aCopiedTable, declaring } from '../testing/tables.ts';
import type { Candidate } from './candidates.ts';
import { DECLARED, declaredLikeness, foreignKeysTo, keysToTry } from './declared.ts';

const namesOf = (columns: readonly Candidate[]) => columns.map(({ name }) => name).join();

test.each<[string, Partial<DatabaseTable>, object]>([
  ['tag', { primaryKey: ['other'] }, { stem: 'tag', isKeyLike: false }],
  ['tag', { primaryKey: ['tag'] }, { stem: '', isKeyLike: true, isPrimary: true }],
  ['tag', { primaryKey: ['tag', 'n'] }, { stem: 'tag', isKeyLike: true, isPrimary: false }],
  ['order_id', { primaryKey: ['order_id'] }, { stem: 'order', isPrimary: true }],
  ['tag', { origins: new Map([['tag', 'u.id']]) }, { stem: 'tag', isKeyLike: true, isPrimary: false, origin: 'u.id' }],
])('%s under %j', (name, keys, column) =>
  expect(aCopiedTable(`t(${name})`, declaring(keys)).columns).toMatchObject([column]),
);

test.each<[Partial<DatabaseTable>, string[]]>([
  [{ primaryKey: ['ID'] }, ['guess', 'id']],
  [{ primaryKey: ['a'], referredKeys: [['b']] }, ['b', 'a', 'guess', 'a']],
  [{ referredKeys: [['who'], ['who', 'a', 'b'], ['who', 'a', 'b', 'ID'], ['a', 'unread']] }, ['who,a,b', 'guess']],
])('under %j the keys are tried as %j', (keys, order) => {
  const table = aCopiedTable('t(who, guess, ID, a, b)', declaring(keys));
  expect(keysToTry<Candidate>(table, table.columns[0], [[table.columns[1]!]]).map(namesOf)).toEqual(order);
});

test('a foreign key counts only if both tables have its columns', () => {
  const key = { table: 'u', columns: ['b'], to: ['y'] };
  const foreignKeys = [key, { ...key, table: 'v' }, { ...key, columns: ['unread'] }, { ...key, to: ['unread'] }];
  expect(foreignKeysTo(aCopiedTable('t(a, b)', declaring({ foreignKeys })), aCopiedTable('u(x, y)'))).toMatchObject([
    { columns: [{ name: 'b' }], to: [{ name: 'y' }] },
  ]);
});

test.each([
  ['x', { origin: 'a' }, 'a', DECLARED],
  ['x', {}, undefined, undefined],
  ['x', { origin: 'b' }, undefined, LIKENESS.none],
  ['x', { isPrimary: true }, 'a', LIKENESS.none],
  ['shop_id', { origin: 'b' }, 'a', LIKENESS.none],
  ['shop_id', { origin: 'b' }, undefined, undefined],
  ['shop_id', {}, 'a', undefined],
  ['shop_id', { origin: 'b', isPrimary: true }, 'a', undefined],
  ['patient_id', { origin: 'b' }, undefined, undefined],
])('%s with %j beside a key of origin %s has the likeness %s', (name, more, origin, likeness) => {
  const shop = aCopiedTable('shop(id)');
  expect(
    declaredLikeness({ ...aCopiedTable(`t(${name})`).columns[0]!, ...more }, shop, { ...shop.columns[0]!, origin }),
  ).toBe(likeness);
});
