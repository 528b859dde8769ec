/** C4: the issuer's keys, fetched over HTTP and not, and what a token becomes. */
import { once } from 'node:events';
import http from 'node:http';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { MAX_SUBJECT_LENGTH } from '../../store/subjects/subjects.ts';
import { AUDIENCE, Issuer, ISSUER } from '../../testing/a-rights.ts';
import { IssuerUnavailable, isKeySet, tokenReader } from './tokens.ts';

let issuer: Issuer;
let answer: { readonly status: number; readonly body: string };
let asked: number;
let server: http.Server;
let jwksUrl: string;
beforeEach(async () => {
  issuer = await Issuer.make();
  answer = { status: 200, body: issuer.jwks };
  asked = 0;
  server = http.createServer((_, response) => {
    asked++;
    response.writeHead(answer.status, { 'content-type': 'application/json' }).end(answer.body);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  jwksUrl = `http://127.0.0.1:${typeof address === 'object' && address !== null ? address.port : 0}/keys`;
});
afterEach(async () => {
  server.closeAllConnections();
  server.close();
  await once(server, 'close');
});
const oidc = (more: object = {}) => ({
  issuer: ISSUER,
  audience: AUDIENCE,
  subjectClaim: 'sub',
  subjectPrefix: '',
  jwksUrl,
  ...more,
});

test('keys are fetched once for many tokens; a token of a key they lack is nobody', async () => {
  const read = tokenReader(oidc(), Date.now);
  expect(await read(await issuer.token({ sub: 'ann' }))).toBe('ann');
  expect(await read(await issuer.token({ sub: 'bob' }))).toBe('bob');
  expect(await read(await (await Issuer.make()).token({ sub: 'ann' }))).toBeUndefined();
  expect(asked).toBe(1);
});

test.each`
  what                        | status | body
  ${'an error'}               | ${500} | ${'{}'}
  ${'no key set'}             | ${200} | ${'{"keys":"none"}'}
  ${'no JSON'}                | ${200} | ${'<html>'}
  ${'more than a key set is'} | ${200} | ${`{"keys":[],"x":"${'x'.repeat(70_000)}"}`}
`(
  'an issuer that answers with $what is away, and nobody is refused for it',
  async ({ status, body }: { status: number; body: string }) => {
    answer = { status, body };
    await expect(tokenReader(oidc(), Date.now)(await issuer.token({ sub: 'ann' }))).rejects.toThrow(IssuerUnavailable);
  },
);

test('the claim of the manifest, behind its prefix, names the subject', async () => {
  const read = tokenReader(
    oidc({ jwks: issuer.jwks, subjectClaim: 'https://id.example/household', subjectPrefix: 'household-' }),
    Date.now,
  );
  expect(await read(await issuer.token({ 'https://id.example/household': '12', sub: 'ann' }))).toBe('household-12');
  expect(await read(await issuer.token({ sub: 'ann' }))).toBeUndefined();
  expect(asked).toBe(0);
});

test.each([
  ['{"keys":[{"kty":"EC"}]}', true],
  ['{"keys":[]}', false],
  ['{"keys":[{}]}', false],
  ['{"keys":[{"kty":"EC"},{"kty":"RSA"}]}', true],
  ['[]', false],
  ['', false],
])('%s as a key set: %s', (text, is) => expect(isKeySet(text)).toBe(is));

test('C4: an address that the issuer calls unverified is nobody', async () => {
  const read = tokenReader(oidc({ subjectClaim: 'email' }), Date.now);
  const subjectOf = async (verified: unknown) =>
    read(await issuer.token({ email: 'ann@example.com', email_verified: verified }));
  expect(await Promise.all([true, undefined, false, 'false'].map(subjectOf))).toEqual([
    'ann@example.com',
    'ann@example.com',
    undefined,
    undefined,
  ]);
});

const NOW = 1_000_000;
const CLAIMS = { iss: ISSUER, aud: AUDIENCE, sub: 'ann', iat: NOW, exp: NOW + 60 };
const readAtNow = (jwks: string, token: string) =>
  tokenReader(oidc({ jwks, subjectPrefix: '#' }), () => 1000 * NOW)(token);

test.each<[string, object, boolean]>([
  ['an expiry 4 s ago', { exp: NOW - 4 }, true],
  ['an expiry 5 s ago', { exp: NOW - 5 }, false],
  ['another issuer', { iss: 'https://other.example' }, false],
  ['another audience', { aud: 'other' }, false],
  ['no time of issue', { iat: undefined }, false],
  ['no expiry', { exp: undefined }, false],
  ['an age of a day', { iat: NOW - 86_400 }, true],
  ['an age above a day', { iat: NOW - 86_406 }, false],
  ['an empty subject', { sub: '' }, false],
  ['a number for a subject', { sub: 7 }, false],
  ['the longest subject', { sub: 'a'.repeat(MAX_SUBJECT_LENGTH - 1) }, true],
  ['a subject that its prefix makes too long', { sub: 'a'.repeat(MAX_SUBJECT_LENGTH) }, false],
  ['an unverified address that names nobody', { email_verified: false }, true],
  ['more than 8 KB', { note: 'a'.repeat(6_200) }, false],
])('C4: a token with %s', async (_, claims, isValid) => {
  const all = { ...CLAIMS, ...claims };
  expect(await readAtNow(issuer.jwks, await issuer.token(all))).toBe(isValid ? `#${all.sub}` : undefined);
});

test.each([
  ['RS256', '#ann'],
  ['PS256', '#ann'],
  ['ES384', '#ann'],
  ['EdDSA', '#ann'],
  ['Ed25519', '#ann'],
  ['ES512', undefined],
])('C4: a token that is signed with %s names %s', async (alg, subject) => {
  const { publicKey, privateKey } = await generateKeyPair(alg);
  const token = await new SignJWT(CLAIMS).setProtectedHeader({ alg }).sign(privateKey);
  expect(await readAtNow(JSON.stringify({ keys: [await exportJWK(publicKey)] }), token)).toBe(subject);
});

test('keys that come with the status of an error are not used', async () => {
  answer = { status: 503, body: issuer.jwks };
  await expect(tokenReader(oidc(), Date.now)(await issuer.token({ sub: 'ann' }))).rejects.toMatchObject({
    code: 'IssuerUnavailable',
    cause: expect.any(Error),
  });
});
