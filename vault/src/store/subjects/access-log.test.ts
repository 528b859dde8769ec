import { expect, test } from 'vitest';
import type { RightsSpec } from '@scs/protocol/resources';
import { rolledBackTables } from '../../testing/subject-tables.ts';
import { appendAccessLog, pruneAccessLog } from './access-log.ts';
import { recordSignInChanges } from './sign-in.ts';

const { sql, lines } = await rolledBackTables();

test("C4: entries about subjects go after 1,098 days, and a task's stay", async () => {
  for (const time of [9, 10]) {
    await appendAccessLog(sql, { time, what: 'seen', account: 1n, by: 'subject' });
    await appendAccessLog(sql, { time, what: 'activated', task: 't', account: 1n, by: 'operator' });
    await appendAccessLog(sql, { time, what: 'auditors changed', by: 'operator' });
    await appendAccessLog(sql, { time, what: 'opened', task: 't', by: 'x' });
  }
  await pruneAccessLog(sql, 94_867_200_010);
  expect(await lines('FROM access')).toEqual([
    '10 activated t 1 operator',
    '10 auditors changed null null operator',
    '10 opened t null x',
    '10 seen null 1 subject',
    '9 opened t null x',
  ]);
});

const login = { clientId: 'c', authorizationEndpoint: 'e', tokenEndpoint: 't' };
const oidc = { issuer: 'i', audience: 'a', subjectClaim: 'sub', subjectPrefix: '', login };
const RIGHTS: RightsSpec = { tlsSecret: 'tls', subjectKeys: false, oidc, auditorKeys: ['k1', 'k2'] };
const SIGN_IN = ['2 sign-in changed operator'];

type Change = [what: string, change: Partial<RightsSpec>, logged: string[]];
test.each<Change>([
  ['the certificate', { tlsSecret: 'other' }, []],
  ["the auditors' order", { auditorKeys: ['k2', 'k1'] }, []],
  ['an auditor', { auditorKeys: ['k1', 'k3'] }, ['2 auditors changed operator']],
  ['subjectKeys', { subjectKeys: true }, SIGN_IN],
  ...['issuer', 'audience', 'jwksUrl', 'jwks', 'subjectClaim', 'subjectPrefix'].map((field): Change => [
    field,
    { oidc: { ...oidc, [field]: 'other' } },
    SIGN_IN,
  ]),
  ...['clientId', 'authorizationEndpoint', 'tokenEndpoint'].map((field): Change => [
    field,
    { oidc: { ...oidc, login: { ...login, [field]: 'other' } } },
    SIGN_IN,
  ]),
])('C4: the log after a change of %s and two starts', async (_, change, logged) => {
  await recordSignInChanges(sql, RIGHTS, 1);
  for (const time of [2, 3]) await recordSignInChanges(sql, { ...RIGHTS, ...change }, time);
  expect(await lines('SELECT time, what, "by" FROM access')).toEqual(logged);
});

test('the settings keep their stored form, or an upgrade would count as a change', async () => {
  await recordSignInChanges(sql, { tlsSecret: 'tls', subjectKeys: true, auditorKeys: [] }, 1);
  expect(await lines("SELECT key, decode(value) FROM meta WHERE key LIKE 'rights%'")).toEqual([
    'rights: auditors changed []',
    'rights: sign-in changed [true]',
  ]);
});
