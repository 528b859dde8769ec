/** A Vault gets a database's password only from a Secret that allows it. */
import { expect, test } from 'vitest';
import type { Vault } from '@scs/protocol/resources';
import { databaseEgress, ensureSourceSecret } from './source-objects.ts';

const postgres = { host: 'db.example.org', database: 'shop', secret: 'reader', query: 'SELECT 1' };
const spec = {
  enterprise: `0x${'a'.repeat(64)}`,
  domains: [{ name: 'retail.purchase', usages: ['analytics'], classes: ['query'] }],
  sizeBand: 1,
  sources: [{ name: 'shop', domain: 'retail.purchase', postgres }],
};

const optedIn = { 'scp.symphony.foundation/source': 'true' };
const login = { username: 'YQ==', password: 'Yg==' };
const copy = { 'reader.username': 'YQ==', 'reader.password': 'Yg==' };

/** Returns what the agent writes and reports, given the owner's Secret and the copy so far. */
const ensured = async (secret: object, found?: object) => {
  const written: { created?: object; replaced?: object } = {};
  const cluster = {
    get: ({ name }: { name: string }) => Promise.resolve(name === 'reader' ? secret : found),
    create: ({ data }: { data: object }) => Promise.resolve((written.created = data)),
    replace: ({ data }: { data: object }) => Promise.resolve((written.replaced = data)),
  };
  const diagnosis = await ensureSourceSecret(
    cluster as unknown as Parameters<typeof ensureSourceSecret>[0],
    { spec } as unknown as Vault,
    { name: 'vault-orders-sources', namespace: 'alder' },
    new AbortController().signal,
  );
  return { ...written, reason: diagnosis?.reason };
};

test.each([
  [optedIn, copy, undefined],
  [{ 'scp.symphony.foundation/source': 'false' }, {}, 'SecretMissing'],
  [undefined, {}, 'SecretMissing'],
])('of a Secret with the labels %j, the agent copies %j', async (labels, created, reason) => {
  expect(await ensured({ metadata: { labels }, data: login })).toEqual({ created, reason });
});

test.each([
  ['is unchanged', login, {}],
  ['has a new password', { ...login, password: 'Yw==' }, { replaced: { ...copy, 'reader.password': 'Yw==' } }],
  ['gains a certificate', { ...login, 'ca.crt': 'Yw==' }, { replaced: { ...copy, 'reader.ca.crt': 'Yw==' } }],
  ['gains an entry that no source needs', { ...login, other: 'Yw==' }, {}],
  ['has a token instead', { token: 'Yw==' }, { replaced: { 'reader.token': 'Yw==' } }],
  ['loses its password', { username: 'YQ==' }, { replaced: { 'reader.username': 'YQ==' }, reason: 'SecretMissing' }],
])("the Vault's copy follows a Secret that %s", async (_, data, outcome) => {
  const found = { metadata: { labels: { 'app.kubernetes.io/managed-by': 'scs-agent' } }, data: copy };
  expect(await ensured({ metadata: { labels: optedIn }, data }, found)).toEqual(outcome);
});

test("somebody else's Secret with the name of the copy is left alone", async () => {
  const secret = { metadata: { labels: optedIn }, data: login };
  expect(await ensured(secret, { metadata: {} })).toEqual({ reason: 'ObjectRefused' });
});

test('a Vault may reach the ports of a catalog and of the server that gives its token', () => {
  const catalog = {
    url: 'http://nessie.lake.svc:19120/iceberg',
    table: 'a.b',
    tokenUrl: 'https://id.example.org/token',
  };
  expect(databaseEgress({ sources: [{ format: 'iceberg', catalog }] })).toEqual([
    { ports: [443, 19_120].map((port) => ({ port, protocol: 'TCP' })) },
  ]);
});
