/** C4: the Vault redeems a code with its client's secret, and hands on only the identity token. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { aFolder } from '../../testing/a-store.ts';
import { publicLogin, redeemCode } from './sign-in.ts';

const CODE = { code: 'c', verifier: 'v', redirectUri: 'page' };
const TOKENS = '{"id_token":"identity","access_token":"access"}';

const anIssuer = async (status = 200, answer = TOKENS) => {
  const requests: object[] = [];
  const server = http.createServer((request, response) => {
    void text(request).then((body) => {
      requests.push({ method: request.method, ...request.headers, body });
      return response.writeHead(status, { location: '/elsewhere', connection: 'close' }).end(answer);
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server[Symbol.asyncDispose]());
  const { folder, remove } = await aFolder();
  onTestFinished(remove);
  await writeFile(join(folder, 'clientSecret'), 'a:b\n');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const open = { clientId: 'vault', authorizationEndpoint: url, tokenEndpoint: url };
  return { requests, folder, open, login: { ...open, clientSecret: 'name' } };
};

test('the request is that of RFC 6749, 4.1.3', async () => {
  const { login, folder, requests } = await anIssuer();
  expect(await redeemCode(login, folder, CODE)).toEqual({ token: 'identity' });
  expect(requests).toMatchObject([
    {
      method: 'POST',
      authorization: `Basic ${btoa('vault:a%3Ab')}`,
      accept: 'application/json',
      body: 'grant_type=authorization_code&code=c&code_verifier=v&redirect_uri=page',
    },
  ]);
});

test.each([
  [400, '{"error":"invalid_grant"}', 'Unauthenticated'],
  [400, '{"error":"invalid_client"}', 'ClientRefused'],
  [200, '{"access_token":"access"}', 'ClientRefused'],
  [502, '<html>', 'IssuerUnavailable'],
  [307, TOKENS, 'IssuerUnavailable'],
])('the answer %i %s gives %s, and the secret is sent once', async (status, answer, code) => {
  const { login, folder, requests } = await anIssuer(status, answer);
  await expect(redeemCode(login, folder, CODE)).rejects.toMatchObject({ code });
  expect(requests).toHaveLength(1);
});

test('without a secret, the issuer is not asked', async () => {
  const { login, open, folder, requests } = await anIssuer();
  await expect(redeemCode(undefined, folder, CODE)).rejects.toMatchObject({ code: 'NotFound' });
  await expect(redeemCode(open, folder, CODE)).rejects.toMatchObject({ code: 'NotFound' });
  await expect(redeemCode(login, undefined, CODE)).rejects.toMatchObject({ code: 'NotFound' });
  await expect(redeemCode(login, join(folder, 'empty'), CODE)).rejects.toMatchObject({ code: 'ClientSecretMissing' });
  expect(requests).toEqual([]);
});

test('the page learns only whether there is a secret', async () => {
  const { login, open } = await anIssuer();
  expect([publicLogin(login), publicLogin(open)]).toEqual([{ ...open, throughVault: true }, open]);
});
