import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { createAuthority, issueCertificate, pinnedHttps } from '@scs/proto';
import { PreparedTransaction } from '@scs/protocol/economy';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { httpRequest } from '@scs/runtime';
import { memoryLogger } from '@scs/runtime/testing/loggers.ts';
import { serveSponsor } from './server.ts';
import { aSponsor, signatureOn } from './testing/a-sponsor.ts';

const { seed } = actorKey('alder');
const SPONSOR_SEED = 'ab'.repeat(32);
const IDENTITY = 'scs://enterprise/test';
const SINCE = new Date('2026-01-01');
const authority = await createAuthority(seed, IDENTITY, SINCE, 50);
const vaults = await issueCertificate(authority, seed, IDENTITY, SINCE, 50);
const own = await issueCertificate(
  await createAuthority(SPONSOR_SEED, 'sponsor', SINCE, 50),
  SPONSOR_SEED,
  'sponsor',
  SINCE,
  50,
);
const other = await issueCertificate(authority, seed, IDENTITY, SINCE, 50);

const serve = async () => {
  const { sponsor, owner } = aSponsor();
  const log = memoryLogger();
  const { port, close } = await serveSponsor(
    sponsor,
    { ...own, vaultsPem: vaults.certificatePem },
    { host: '127.0.0.1', port: 0 },
    log,
  );
  onTestFinished(close);
  const post = async (path: string, body: object, { identity = {}, padding = 0 } = {}) => {
    const options = { ...pinnedHttps(vaults, [own.certificatePem]).client, ...identity, method: 'POST', agent: false };
    const reply = await httpRequest(`https://127.0.0.1:${port}${path}`, options, JSON.stringify(body).padEnd(padding));
    expect(reply.headers['content-type']).toBe('application/json');
    return { status: reply.statusCode, body: await json(reply) };
  };
  return { post, log, owner: owner() };
};

test('a Vault reads a wallet with years of proofs, prepares and submits', async () => {
  const { post, owner } = await serve();
  expect(await post('/wallet', owner, { padding: 2 ** 20 })).toMatchObject({ status: 200, body: { balance: '77' } });
  const { body } = await post('/prepare', { ...owner, asked: { action: 'stake' } });
  const signature = signatureOn(PreparedTransaction.parse(body));
  expect(await post('/submit', signature)).toEqual({ status: 200, body: { hash: expect.stringMatching(/^0x/) } });
});

test.each([
  ['/prepare', 'collect', 'BelowSponsorMinimum', 'the amount is too small'],
  ['/prepare', 'mint', 'SponsorAway', 'a request failed'],
  ['/other', 'stake', 'SponsorAway', 'a Vault made an unknown call'],
])('%s for "%s" gives only the code %s, and the log names nobody', async (path, action, code, message) => {
  const { post, owner, log } = await serve();
  expect(await post(path, { ...owner, asked: { action } })).toEqual({ status: 409, body: { code } });
  expect(log.lines).toEqual([{ level: 'warn', fields: { code: expect.any(String) }, message }]);
});

test.each([
  ['another certificate of the enterprise', { cert: other.certificatePem, key: other.keyPem }],
  ["the sponsor's own certificate", { cert: own.certificatePem, key: own.keyPem }],
  ['no certificate', { cert: undefined, key: undefined }],
])('a caller with %s gets nothing', async (_, identity) => {
  const { post, owner } = await serve();
  expect(await post('/wallet', owner, { identity })).toEqual({ status: 403, body: {} });
});
