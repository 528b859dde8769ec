/** An account has its own wishes, and hears each no of a twin while it stands (rule C4). */
import { beforeEach, expect, test } from 'vitest';
import { rolledBackTables, type Rows } from '../../testing/subject-tables.ts';
import { everErasedSql, mayHaveNoSql, wishesSql } from './wishes.ts';

const { insert, lines } = await rolledBackTables();
/** Account 2 hears account 1, which has no records. */
beforeEach(() => insert({ name_keys: "(1, '~42'), (2, '~42')", twins: '(1, false), (2, true)' }));
const NO: Rows = { consents: "(1, 'marketing', false, 5)" };
const ERASED: Rows = { erasures: '(1, 1, 5, 0)' };

test.each<[string, Rows, string[]]>([
  ['a grant', { consents: "(1, 'marketing', true, 5)" }, []],
  ['a revocation', NO, ['false 5 false false']],
  ['her own revocation', { ...NO, own_revocations: "(1, 'marketing')" }, ['false 5 false true']],
  ['an erasure', ERASED, ['false 5 true true']],
  ['an erasure of both', { erasures: '(1, 1, 5, 0), (2, 2, 5, 0)' }, ['false 5 true false']],
  ['an end that has passed', { consent_ends: "(1, 'marketing', 3, 9)" }, ['false 9 false false']],
  ['an end to come', { consent_ends: "(1, 'marketing', 3, 10)" }, []],
])('at 9, %s of a twin is heard as (granted, time, erasure, firm)', async (_, rows, heard) => {
  await insert(rows);
  const wishes = `SELECT granted, time, is_erasure, is_firm FROM ${wishesSql('id = 2')} WHERE usage = 'marketing'`;
  expect(await lines(wishes, { clock: 9 })).toEqual(heard);
});

test('a firm no comes after a grant of any time, and an erasure is heard for every usage', async () => {
  await insert({ ...ERASED, consents: `(2, 'marketing', true, ${Number.MAX_SAFE_INTEGER})` });
  const latest = `SELECT usage, arg_max(granted, moment), max(moment) % 2 FROM ${wishesSql('id = 2')} GROUP BY usage`;
  expect(await lines(latest)).toEqual(
    ['analytics', 'marketing', 'matching', 'personal', 'training'].map((usage) => `${usage} false 1`),
  );
  expect(await lines(`FROM ${everErasedSql('true')}`)).toEqual(['1', '2']);
});

test('twins, and whoever has revoked, was erased or has a passed end, may have a no', async () => {
  await insert({
    consents: "(3, 'marketing', false, 5), (7, 'marketing', true, 5)",
    own_revocations: "(4, 'marketing')",
    erasures: '(5, 1, 5, 0)',
    consent_ends: "(6, 'marketing', 3, 9), (7, 'marketing', 5, 10)",
  });
  expect((await lines(`FROM ${mayHaveNoSql('true')}`, { clock: 9 })).join()).toBe('1,2,3,4,5,6');
});
