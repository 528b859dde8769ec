import { expect, test } from 'vitest';
import { storageFindings } from './vault-storage.ts';

const journalAt = (endpoint: string) => ({ backup: {}, journal: { s3: { endpoint } } });

test.each([
  ['has no backups yet', {}, ['data'], [/^waiting .*backup-vault-shop-0/]],
  ['has its default claim', {}, ['data', 'backup'], []],
  ['says where its backups go', { backup: {} }, ['data'], []],
  ['journals at Google', journalAt('https://storage.googleapis.com'), ['data'], [/^bad .*If-None-Match/]],
  ['journals elsewhere', journalAt('https://minio.example.org'), ['data'], []],
])('B8: what a Vault that %s needs before its upgrade', (_, spec, purposes, said) => {
  const claims = purposes.map((purpose) => ({ metadata: { name: `${purpose}-vault-shop-0` } }));
  const vault = { metadata: { namespace: 'alder', name: 'shop' }, spec };
  const findings = storageFindings(vault, { claims, pods: [], events: [] });
  expect(findings.map(({ mood, message }) => `${mood} ${message}`)).toEqual(
    said.map((pattern) => expect.stringMatching(pattern) as unknown),
  );
});
