import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { aFolder } from '../testing/surroundings.ts';
import { kindWithArticle, readPublicFile, readSeed, writeKeyFolder } from './key-folder.ts';

const { publicKey, address, seed } = testKey('ada');
const PUBLIC = { kind: 'submitter', name: 'ada', publicKey, address } as const;

test('a folder is written once, and only its owner can read its secrets', async () => {
  const folder = join(aFolder(), 'keys');
  const content = { public: PUBLIC, secrets: { 'actor.key': `${seed}\n` }, certificatePem: 'pem' };
  await expect(writeKeyFolder(join(folder, 'below'), content)).rejects.toMatchObject({ code: 'FolderMissing' });
  await writeKeyFolder(folder, content);
  await expect(writeKeyFolder(folder, content)).rejects.toMatchObject({ code: 'KeyFolderExists' });
  expect(readdirSync(folder)).toEqual(['actor.key', 'public.json', 'tls.crt']);
  expect(statSync(join(folder, 'actor.key')).mode & 0o777).toBe(0o600);
  expect([await readPublicFile(join(folder, 'public.json')), await readSeed(folder, 'actor.key')]).toEqual([
    PUBLIC,
    seed,
  ]);
  await expect(readSeed(folder, 'gas.key')).rejects.toMatchObject({ code: 'KeyFolderKind' });
  await expect(readSeed(aFolder(), 'gas.key')).rejects.toThrow('gas.key');
});

test.each([
  { address: testKey('other').address },
  { name: '' },
  { resultKey: `${seed}0` },
  { gasAddress: ` ${address}` },
  { gasAddress: `${address}0` },
])('damaged files are refused (%#)', async (change) => {
  const folder = aFolder({ 'public.json': JSON.stringify({ ...PUBLIC, ...change }), 'actor.key': `${seed}0` });
  await expect(readPublicFile(folder)).rejects.toMatchObject({ code: 'KeyFileInvalid' });
  await expect(readSeed(folder, 'actor.key')).rejects.toMatchObject({ code: 'KeyFileInvalid' });
});

test.each(['a master', 'an enterprise', 'an agent', 'a producer', 'a publisher', 'a recovery', 'a simulated-root'])(
  'the folder of %s is read',
  async (named) => {
    const folder = aFolder({
      'public.json': JSON.stringify({ ...PUBLIC, kind: named.split(' ')[1], tlsAuthority: 'pem' }),
    });
    expect(kindWithArticle((await readPublicFile(folder)).kind)).toBe(named);
  },
);
