import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { VaultSpec } from '@scs/protocol/resources';
import { ENTERPRISE_ROWS } from './enterprise-rows.ts';
import { GROUP_ROWS } from './group-rows.ts';
import { MASTER_ROWS } from './master-rows.ts';
import { awaitsUpgrade, findingsOf } from './rows.ts';
import { changesItsTimes } from './schedules.ts';
import { SIGNER_ROWS } from './signer-rows.ts';
import { VAULT_ROWS } from './vault-rows.ts';

/** The checks in the folder above name these. */
const OTHER_ROWS = ['open-runs', 'shared-namespaces', 'budget-shares', 'vault-backup', 'journal-bucket'];

test('doctor checks exactly the rows of which the changelog says so', () => {
  const changelog = readFileSync(new URL('../../../../CHANGELOG.md', import.meta.url), 'utf8');
  const told = [...changelog.matchAll(/^\| (?:<a id="([\w-]+)">)?.* \| doctor \|$/gm)].map(([, anchor]) => anchor);
  const tables = [GROUP_ROWS, MASTER_ROWS, ENTERPRISE_ROWS, VAULT_ROWS, SIGNER_ROWS];
  expect(new Set(told)).toEqual(new Set([...tables.flatMap((rows) => Object.keys(rows)), ...OTHER_ROWS]));
});

test.each([
  ['0.9.0', true],
  ['0.10.0', true],
  ['0.11.0', false],
  ['1.0.0', false],
  [undefined, false],
])('a chart of version %s awaits the upgrade: %s', (version, awaits) => expect(awaitsUpgrade(version)).toBe(awaits));

test.each([
  ['0 6 * * 1', false],
  ['@daily', false],
  ['0 6 */1 * *', false],
  ['0 6 */2 * 1', false],
  ['0 6 */1 * 1', true],
  ['0 6 1 * *,2', true],
  ['0 6 * * SUN-SUN', true],
  ['0 6 * * 7', true],
  ['0 6 * * FRI-SUN', true],
  ['0 6 L * *', true],
])('the schedule %s changes: %s', (schedule, changes) => expect(changesItsTimes(schedule)).toBe(changes));

const TABLE = { name: 'shop.sale', usages: ['analytics'], classes: ['query'] };
const specWith = (more: object) => VaultSpec.parse({ enterprise: 'alder', domains: [TABLE], sizeBand: 1, ...more });
const rowsFor = (more: object, other?: object): string[] => {
  const others = other ? [{ name: 'old', spec: specWith(other) }] : [];
  return findingsOf(VAULT_ROWS, { name: 'shop', spec: specWith(more), others }).map(({ message }) =>
    message.replace(/.*#/, ''),
  );
};

const SALES = { domain: 'shop.sale', format: 'csv', path: 'sales/' };
const GRANTING = { ...SALES, path: 'web/', grant: ['analytics'], basis: 'A contract' };
const QUERY = { host: 'db', database: 'shop', query: 'SELECT * FROM sale', secret: 'db', cursor: 'at' };
const database = (more: object) => ({
  name: 'db',
  domain: 'shop.sale',
  postgres: { ...QUERY, ...more },
  mapping: { key: 'id' },
});
const consents = (source: object, mapping: object = {}) => ({
  sources: [{ format: 'csv', path: 'crm/', consents: { usages: [{ usage: 'analytics' }], ...mapping }, ...source }],
});
const MATCHING = { identifiers: ['person.email'], partners: ['birch/shop'], hosts: ['birch'] };

test.each<[string, object, string[]]>([
  ['nothing special', {}, []],
  ['a folder of consents', consents({}), ['consent-sources']],
  ['one file of consents', consents({ path: 'crm.csv' }), ['single-file-consents', 'consent-sources']],
  ['one whole file of consents', consents({ path: 'crm.csv', whole: true }), ['consent-sources']],
  ['consents that end', consents({}, { revokedAt: ['until'] }), ['consent-sources', 'ending-consents']],
  ['dated consents', consents({}, { time: ['at'] }), ['consent-sources', 'own-act']],
  ['one grant', { sources: [GRANTING] }, ['record-sources']],
  ['a grant beside none', { sources: [GRANTING, SALES] }, ['legal-basis', 'record-sources']],
  ['a cursor', { sources: [database({})] }, ['record-sources', 'deleted-rows']],
  ['a cursor that keeps rows', { sources: [database({ deletedRows: 'keep' })] }, ['record-sources']],
  ['weekday 7', { sources: [{ ...SALES, schedule: { cron: '0 6 * * 7' } }] }, ['record-sources', 'schedules']],
  ['codes as names', { subjects: { kind: 'code' } }, ['kind-code']],
  ['audiences by query', { domains: [{ ...TABLE, usages: ['marketing'] }] }, ['audience-class']],
  ['audiences by compute', { domains: [{ ...TABLE, usages: ['marketing'], classes: ['compute'] }] }, []],
  ['a partner as host', { matching: MATCHING }, ['neutral-host']],
  ['a chosen partner as host', { matching: { ...MATCHING, neutralHost: false } }, []],
  ['a third host', { matching: { ...MATCHING, hosts: ['cedar'] } }, []],
])('a Vault with %s is told its rows', (_, more, rows) => expect(rowsFor(more)).toEqual(rows));

test('two Vaults of one table are named, until one says that it replaces no other', () => {
  expect([rowsFor({}, {}), rowsFor({}, { notReplacing: ['shop'] })]).toEqual([['two-vaults'], []]);
});
