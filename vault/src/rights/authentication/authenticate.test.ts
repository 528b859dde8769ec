/** C4, K6: who a request is from. */
import type { IncomingHttpHeaders } from 'node:http';
import { afterAll, expect, test, vi } from 'vitest';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { Issuer, rightsManifest, signed } from '../../testing/a-rights.ts';
import { aFolder, openStore } from '../../testing/a-store.ts';
import { RequestRefused } from '../../rights-api/problem.ts';
import { Authenticator, type AuthenticationHooks, type Caller } from './authenticate.ts';
import { Nonces } from './nonces.ts';

const issuer = await Issuer.make();
const { folder, remove } = await aFolder();
const store = await openStore(folder);
afterAll(() => store.close().then(remove));

/** This key is that of an auditor, of a subject and of a producer. */
const { address, publicKey } = actorKey('auditor');
await store.consent({ subject: address, usage: 'marketing', state: 'granted', time: Date.now() });
const dividends = { hasEarnings: (account: string) => Promise.resolve(account === address) };

const signedBy = (name: string, label?: 'new-key' | 'old-key') =>
  signed(
    { path: '/' },
    { seed: actorKey(name).seed, vaultKey: store.keys.publicKey, nonce: 'n'.repeat(16), now: Date.now() },
    label,
  );
const requestWith = (headers: IncomingHttpHeaders) => ({ method: 'GET', target: '/', headers, body: new Uint8Array() });

const aService = (rights: object = {}) => {
  let now = 0;
  const authenticator = new Authenticator(rightsManifest(issuer.jwks, rights).rights!, store, () => now, dividends);
  const callerOf = (
    headers: IncomingHttpHeaders,
    hooks: Partial<AuthenticationHooks> = {},
  ): Promise<Caller | string> => {
    now = Date.now();
    return authenticator
      .authenticate(requestWith(headers), {
        audience: 'subject',
        look: (work) => work(),
        admit: () => undefined,
        ...hooks,
      })
      .catch((error: RequestRefused) => error.code);
  };
  return { authenticator, callerOf };
};

test.each<[Caller['kind'], object, Caller]>([
  ['auditor', {}, { kind: 'auditor', publicKey }],
  ['subject', {}, { kind: 'subject', subject: address }],
  ['producer', {}, { kind: 'producer', account: address }],
  ['subject', { subjectKeys: false }, { kind: 'auditor', publicKey }],
  ['auditor', { auditorKeys: [] }, { kind: 'subject', subject: address }],
])('a key of all roles asks as %s, under %j', async (audience, rights, caller) => {
  expect(await aService(rights).callerOf(signedBy('auditor'), { audience })).toEqual(caller);
});

test('a key without a role is nobody', async () => {
  expect(await aService().callerOf(signedBy('stranger'))).toBe('Unauthenticated');
});

test.each<[string, IncomingHttpHeaders, object, Caller | string]>([
  ['bearer TOKEN', {}, {}, { kind: 'subject', subject: 'ann' }],
  ['Not Bearer TOKEN', {}, {}, 'Unauthenticated'],
  ['Bearer TOKEN more', {}, {}, 'Unauthenticated'],
  ['Bearer TOKEN', { signature: 'sig=' }, {}, 'Unauthenticated'],
  ['Bearer TOKEN', { 'signature-input': 'sig=' }, {}, 'Unauthenticated'],
  ['Bearer TOKEN', {}, { oidc: undefined }, 'Unauthenticated'],
])('"%s" with the headers %j, under %o', async (form, headers, rights, caller) => {
  const authorization = form.replace('TOKEN', await issuer.token({ sub: 'ann' }));
  expect(await aService(rights).callerOf({ ...headers, authorization })).toEqual(caller);
});

test('a caller who is not admitted keeps the nonce for one more try', async () => {
  const { callerOf } = aService();
  const headers = signedBy('auditor');
  const admit = (): void => {
    throw new RequestRefused('Busy');
  };
  const outcomes = [await callerOf(headers, { admit }), await callerOf(headers), await callerOf(headers)];
  expect(outcomes).toMatchObject(['Busy', { kind: 'subject' }, 'RequestReplayed']);
});

test('a request is refused as Busy while its nonce has no room', async () => {
  // Filling the cache would take 50,000 signatures.
  using take = vi.spyOn(Nonces.prototype, 'take');
  take.mockReturnValue('full');
  expect(await aService().callerOf(signedBy('auditor'))).toBe('Busy');
});

test.each([',', ', '])('a second signature behind "%s" proves its own key, once', async (comma) => {
  const { authenticator, callerOf } = aService();
  const own = signedBy('auditor');
  const added = signedBy('ann', 'new-key');
  const headers = {
    ...own,
    signature: own.signature + comma + added.signature,
    'signature-input': own['signature-input'] + comma + added['signature-input'],
  };
  const prove = (name: string, sent: IncomingHttpHeaders = headers) =>
    authenticator.checkNewKey(requestWith(sent), actorKey(name).publicKey);
  expect(await callerOf(headers)).toMatchObject({ subject: address });
  expect(() => prove('auditor', own)).toThrow('KeyNotProved');
  expect(() => prove('bob')).toThrow('KeyNotProved');
  prove('ann');
  expect(() => prove('ann')).toThrow('RequestReplayed');
});

test("K6: a change of wallet counts the caller's key and the old key as signers, and never the new key", async () => {
  const requestBy = (...signatures: ReturnType<typeof signedBy>[]) =>
    requestWith({
      ...signatures[0],
      signature: signatures.map(({ signature }) => signature).join(', '),
      'signature-input': signatures.map((one) => one['signature-input']).join(', '),
    });
  const [own, added, old] = [signedBy('auditor'), signedBy('ann', 'new-key'), signedBy('ben', 'old-key')];
  const { authenticator, callerOf } = aService();
  expect(await callerOf(own)).toMatchObject({ subject: address });
  expect(authenticator.signersOf(requestBy(added))).toEqual([]);
  expect(authenticator.signersOf(requestBy(own, added))).toEqual([address]);
  const forged = { ...old, signature: signedBy('ann', 'old-key').signature };
  expect(() => authenticator.signersOf(requestBy(added, forged))).toThrow(RequestRefused);
  expect(authenticator.signersOf(requestBy(own, added, old))).toEqual([address, actorKey('ben').address]);
  expect(() => authenticator.signersOf(requestBy(added, old))).toThrow(RequestRefused);
});

test("a request's key is the one that signed it or opened its session, and an issuer's token has none", async () => {
  const { authenticator, callerOf } = aService();
  const own = signedBy('auditor');
  await callerOf(own);
  const session = authenticator.openSession(requestWith(own));
  const others = [session, await issuer.token({ sub: 'ann' })].map((token) => ({ authorization: `Bearer ${token}` }));
  const keys = [own, ...others, {}].map((headers) => authenticator.keyOf(requestWith(headers)));
  expect(keys).toEqual([publicKey, publicKey, undefined, undefined]);
});

test('only a request with a token, and without a signature, ends that token', async () => {
  const { authenticator, callerOf } = aService();
  const bearer = { authorization: `Bearer ${await issuer.token({ sub: 'ann' })}` };
  for (const headers of [{}, { ...signedBy('auditor'), ...bearer }])
    expect(() => authenticator.endSession(requestWith(headers))).toThrow('NotPermitted');
  expect(await callerOf(bearer)).toEqual({ kind: 'subject', subject: 'ann' });
  authenticator.endSession(requestWith(bearer));
  expect(await callerOf(bearer)).toBe('Unauthenticated');
});
