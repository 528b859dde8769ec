import { expect, test } from 'vitest';
import { personKeyOf, referringKey } from './person-key.ts';

test.each<[table: string, key: string, whole: string | undefined, chosen?: string]>([
  ['customers', 'shop_id customer_id', 'shop_id/customer_id'],
  ['dim_users', 'id realm', 'realm/id'],
  ['customer', 'c_w_id c_d_id c_id', 'c_w_id/c_d_id/c_id'],
  ['loyalty_members', 'card tenantId', 'tenantId/card'],
  ['cards', 'store_no card_no', 'store_no/card_no', 'CardNo'],
  ['customers', 'shop_id customer_id valid_from', 'shop_id/customer_id'],
  ['customers', 'customer_id version', undefined],
  ['customers', 'customer_id', undefined],
  ['orders', 'shop_id order_id', undefined],
  ['visits', 'patient_id visit_no', undefined, 'patient_id'],
  ['campaign_members', 'campaign_id user_id', undefined],
])('in %s, the key (%s) names people as %s', (table, key, whole, chosen) => {
  const found = personKeyOf(table, key.split(' '), chosen);
  expect(found && [...found.scope, found.person].join('/')).toBe(whole);
});

test('a foreign key may name and order the parts in its own way, and needs all of them', () => {
  const key = { scope: ['shop'], person: 'id' };
  expect(referringKey(key, { columns: ['buyer', 'seller'], to: ['id', 'shop'] })).toEqual({
    scope: ['seller'],
    person: 'buyer',
  });
  expect(referringKey(key, { columns: ['buyer'], to: ['id'] })).toBeUndefined();
});
