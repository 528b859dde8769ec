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

test.each([
  [{ 'scp.symphony.foundation/source': 'true' }, ['reader.username', 'reader.password'], undefined],
  [{ 'scp.symphony.foundation/source': 'false' }, [], 'SecretMissing'],
  [undefined, [], 'SecretMissing'],
])('of a Secret with the labels %j, the agent copies %j', async (labels, entries, reason) => {
  const secret = { metadata: { labels }, data: { username: 'YQ==', password: 'Yg==' } };
  const copied: string[] = [];
  const cluster = {
    get: ({ name }: { name: string }) => Promise.resolve(name === 'reader' ? secret : undefined),
    create: ({ data }: { data: object }) => Promise.resolve(copied.push(...Object.keys(data))),
  };
  const diagnosis = await ensureSourceSecret(
    cluster as unknown as Parameters<typeof ensureSourceSecret>[0],
    { spec } as unknown as Vault,
    { name: 'vault-orders-sources', namespace: 'alder' },
    new AbortController().signal,
  );
  expect([copied, diagnosis?.reason]).toEqual([entries, reason]);
});

test('a Vault may reach the ports of a catalog and of the server that gives its token', () => {
  const catalog = {
    url: 'http://nessie.lake.svc:19120/iceberg',
    table: 'a.b',
    tokenUrl: 'https://id.example.org/token',
  };
  expect(databaseEgress({ sources: [{ catalog }] })).toEqual([
    { ports: [443, 19_120].map((port) => ({ port, protocol: 'TCP' })) },
  ]);
});
