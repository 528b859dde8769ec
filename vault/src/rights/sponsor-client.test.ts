import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createAuthority, issueCertificate } from '@scs/proto';
import { close, listen } from '@scs/runtime';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { aFolder } from '../testing/a-store.ts';
import { sponsorClient } from './sponsor-client.ts';

const certificateOf = async (name: string, seed: string) => {
  const since = new Date('2026-01-01');
  return issueCertificate(await createAuthority(seed, name, since, 50), seed, name, since, 50);
};
const [vaults, own] = [await certificateOf('vaults', 'ab'.repeat(32)), await certificateOf('sponsor', 'cd'.repeat(32))];
const hash = `0x${'1'.repeat(64)}`;

/** The sponsor shows this certificate, and refuses each call. */
const aSponsor = async (shown: typeof own, refusal: object) => {
  const server = createServer({ cert: shown.certificatePem, key: shown.keyPem }, ({ method }, response) =>
    response.writeHead(409).end(method === 'POST' ? JSON.stringify(refusal) : ''),
  );
  const port = await listen(server, { host: '127.0.0.1', port: 0 });
  const { folder, remove } = await aFolder();
  onTestFinished(async () => void (await Promise.all([close(server), remove()])));
  const client = sponsorClient(`127.0.0.1:${port}`, vaults, folder, silent);
  return { file: join(folder, 'tls.crt'), call: () => client('submit', {} as never).catch((error: unknown) => error) };
};

test("the sponsor's own certificate counts once its file is there, and a broken file cuts off no other", async () => {
  const refusal = { code: 'TransactionRefused' };
  const [withOwn, withVaults] = [await aSponsor(own, refusal), await aSponsor(vaults, refusal)];
  expect(await withOwn.call()).toMatchObject({ code: 'TransactionUnconfirmed' });
  await Promise.all([writeFile(withOwn.file, own.certificatePem), writeFile(withVaults.file, 'broken')]);
  expect([await withOwn.call(), await withVaults.call()]).toMatchObject([refusal, refusal]);
});

test.each([
  ['TransactionRefused', undefined, false, false],
  ['TransactionRefused', hash, true, true],
  ['TransactionUnconfirmed', hash, false, true],
])("%s with the hash %s is only the node's word: %s", async (code, signed, ...expected) => {
  const { detail } = (await (await aSponsor(vaults, { code, hash: signed })).call()) as { detail: string };
  expect([detail.includes('node says'), detail.endsWith(`Its reference is ${hash}.`)]).toEqual(expected);
});
