/** Tests authentication and the operations of the subject rights service over HTTPS (C4). */
import { once } from 'node:events';
import https from 'node:https';
import net from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { addressOf } from '@scs/protocol/core';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import type { Logger } from '@scs/runtime';
import { Export, KeySession, Words } from '../rights-api/api.ts';
import { addDocument } from '../store/subjects/documents.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { ROASTERY } from '../testing/a-group.ts';
import {
  Issuer,
  ISSUER,
  openRights,
  rightsManifest,
  send,
  signed,
  type Answered,
  type Sent,
} from '../testing/a-rights.ts';
import { aFolder, bought, DOMAIN, fill, granted, openStore } from '../testing/a-store.ts';
import { writeFilledStore } from '../testing/filled-store.ts';
import type { RightsServer } from './server.ts';

const began = Date.UTC(2026, 5, 1);
let now = began;
let store: VaultStore;
let server: RightsServer;
let issuer: Issuer;
let folder: string;
let remove: () => Promise<void>;
let logged: string[];
let refusals: string[];
const note = (fields: object, message: string): void => void logged.push(JSON.stringify([fields, message]));
const log: Logger = { info: note, warn: note, error: note };

beforeEach(async () => {
  now = began;
  [logged, refusals] = [[], []];
  ({ folder, remove } = await aFolder());
  await writeFilledStore(folder, ['ann', 'ann', 'bob'].map(bought), ['ann', 'bob'].map(granted), { time: began });
  store = await openStore(folder, { now: () => now });
  issuer = await Issuer.make();
  server = await openRights(folder, store, rightsManifest(issuer.jwks), {
    now: () => now,
    log,
    onRefusal: (code) => refusals.push(code),
  });
  now += 60_000;
});
afterEach(async () => {
  await server.close();
  await store.close();
  await remove();
});

const claimsNow = () => ({ iat: Math.floor(now / 1000), exp: Math.floor(now / 1000) + 600 });
const token = (claims: object) => issuer.token({ ...claimsNow(), ...claims });
const as = async (subject: string, sent: Sent): Promise<Answered> =>
  send(server.port, {
    ...sent,
    headers: { authorization: `Bearer ${await token({ sub: subject })}`, ...sent.headers },
  });
let nonces = 0;
const byKey = (name: string, sent: Sent, nonce = `nonce-of-a-request-${++nonces}`): Promise<Answered> => {
  const { seed } = actorKey(name);
  return send(server.port, { ...sent, headers: signed(sent, { seed, vaultKey: store.keys.publicKey, nonce, now }) });
};
/** Builds a request to add a key, which that key also signs. */
const addKey = (name: string): Sent => {
  const { seed, publicKey } = actorKey(name);
  const sent = { method: 'POST', path: '/v1/keys', body: JSON.stringify({ publicKey }) };
  const signing = { seed, vaultKey: store.keys.publicKey, nonce: `nonce-of-a-new-key-${++nonces}`, now };
  return { ...sent, headers: signed(sent, signing, 'new-key') };
};
const put = (usage: string, state: string): Sent => ({
  method: 'PUT',
  path: `/v1/consents/${usage}`,
  body: JSON.stringify({ state }),
});
const reserve = (task: string) =>
  store.reserve({ task, submitter: ROASTERY, nonce: task, domain: DOMAIN, usage: 'marketing', ask: 10n, limit: 100n });

test('C4: a grant records the notice that was shown, and refuses another', async () => {
  const { notices } = Words.parse((await as('ann', { path: '/v1/words' })).json);
  const { text, digest } = notices.find(({ usage }) => usage === 'training')!;
  const decide = async (usage: string, state: string) =>
    (await as('ann', { ...put(usage, state), body: JSON.stringify({ state, notice: digest }) })).json;
  expect(await decide('analytics', 'granted')).toMatchObject({ code: 'NoticeChanged' });
  await decide('training', 'granted');
  now++;
  await decide('marketing', 'revoked');
  const { history } = Export.parse((await as('ann', { path: '/v1/export' })).json).consents;
  expect(history.slice(1).map(({ usage, state, notice }) => [usage, state, notice])).toEqual([
    ['training', 'granted', text],
    ['marketing', 'revoked', undefined],
  ]);
});

test("C4: a key's session lasts twelve hours, can't renew itself, and ends with the key", async () => {
  const open = { method: 'POST', path: '/v1/session' };
  const opened = async () => KeySession.parse((await byKey('phone', open)).json).token;
  const statusWith = async (session: string, sent: Sent = { path: '/v1/keys' }) =>
    (await send(server.port, { ...sent, headers: { authorization: `Bearer ${session}` } })).status;
  expect((await byKey('phone', open)).status).toBe(401);
  expect((await byKey('auditor', open)).status).toBe(403);
  await as('ann', addKey('phone'));
  await as('bob', addKey('tablet'));
  const { publicKey } = actorKey('phone');
  const first = await opened();
  expect(await statusWith(first, open)).toBe(403);
  expect(await statusWith(first.replace(publicKey, actorKey('tablet').publicKey))).toBe(401);
  now += 12 * 3_600_000 - 1;
  expect(await statusWith(first)).toBe(200);
  now++;
  expect(await statusWith(first)).toBe(401);
  const second = await opened();
  const removal = { method: 'DELETE', path: `/v1/keys/${publicKey}` };
  expect(await statusWith(second, removal)).toBe(409);
  await as('ann', addKey('laptop'));
  expect(await statusWith(second, removal)).toBe(200);
  expect(await statusWith(second)).toBe(401);
});

test("C4: signing out ends that session alone, by a key's token or the issuer's", async () => {
  await as('ann', addKey('phone'));
  const opened = async () =>
    KeySession.parse((await byKey('phone', { method: 'POST', path: '/v1/session' })).json).token;
  const [one, other, issued] = [await opened(), await opened(), await token({ sub: 'ann' })];
  const ask = (session: string, sent: Sent) =>
    send(server.port, { ...sent, headers: { authorization: `Bearer ${session}` } });
  const signOut = { method: 'DELETE', path: '/v1/session' };
  for (const session of [one, issued]) expect((await ask(session, signOut)).status).toBe(200);
  const answers = await Promise.all([one, other, issued].map((session) => ask(session, { path: '/v1/keys' })));
  expect(answers.map(({ status }) => status)).toEqual([401, 200, 401]);
  expect((await byKey('phone', signOut)).status).toBe(403);
});

test('C4: what is held, who used it for what and when, and what is left of the budget', async () => {
  await reserve('t1');
  const held = await as('ann', { path: '/v1/held' });
  expect(held).toMatchObject({
    status: 200,
    json: {
      domains: [
        { domain: DOMAIN, total: '2', records: [{ 'purchase.day': '2017-03-01', 'purchase.commodity': 'coffee' }, {}] },
      ],
    },
  });
  expect(held.headers).toMatchObject({ 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' });
  const at = new Date(now).toISOString();
  expect((await as('ann', { path: '/v1/uses' })).json).toMatchObject({
    uses: [
      {
        task: 't1',
        usage: 'marketing',
        submitter: { address: ROASTERY, name: 'roastery' },
        microRho: '10',
        reservedAt: at,
      },
    ],
    budgets: [
      { domain: DOMAIN, usage: 'marketing', limit: '500000', reserved: '10', spent: '0' },
      { usage: 'analytics', reserved: '0' },
    ],
  });
  expect((await as('nobody', { path: '/v1/held' })).json).toMatchObject({ domains: [{ total: '0', records: [] }] });
});

test('C1, C4: a revocation is recorded though there was no consent: an older file grants nothing after it', async () => {
  await as('eve', put('marketing', 'revoked'));
  await fill(store, [bought('eve')], [granted('eve')]);
  expect((await as('eve', { path: '/v1/consents' })).json).toMatchObject({
    consents: [{}, { usage: 'marketing', state: 'revoked' }, {}, {}],
  });
});

test('C4: granted and revoked per usage', async () => {
  expect((await as('ann', put('training', 'granted'))).json).toMatchObject({
    consents: [
      { state: 'revoked' },
      { usage: 'marketing', state: 'granted' },
      { state: 'revoked' },
      { usage: 'training', state: 'granted' },
    ],
  });
  await as('ann', put('marketing', 'revoked'));
  await reserve('t1');
  expect((await as('ann', { path: '/v1/uses' })).json).toMatchObject({ uses: [] });
  expect((await as('bob', { path: '/v1/uses' })).json).toMatchObject({ uses: [{ task: 't1' }] });
});

test('C4: exported as JSON and CSV, and noted for the subject', async () => {
  const json = await as('ann', { path: '/v1/export' });
  expect(json.headers['content-disposition']).toContain('export.json');
  expect(json.json).toMatchObject({
    subject: 'ann',
    domains: [{ total: '2' }],
    consents: { history: [{ usage: 'marketing' }] },
  });
  const csv = await as('ann', { path: `/v1/export?format=csv&domain=${DOMAIN}` });
  expect(csv.headers['content-type']).toContain('text/csv');
  expect(csv.text.split('\r\n').slice(0, 2)).toEqual([
    '"household.age","purchase.commodity","purchase.day","producer","importedAt","importedFrom","attributesFilled","daysOld"',
    expect.stringMatching(
      new RegExp(`^"25-34","coffee","2017-03-01","0x${'77'.repeat(32)}","20[^"]*Z",,"3/3","\\d+"$`),
    ),
  ]);
  expect((await as('ann', { path: '/v1/uses' })).json).toMatchObject({
    accesses: [{ what: 'exported', by: 'subject' }, { what: 'exported' }],
  });
  expect((await as('ann', { path: '/v1/export?format=csv&domain=health.visit' })).status).toBe(404);
  expect((await as('ann', { path: '/v1/export?format=csv' })).status).toBe(400);
});

if (LONG_RUN)
  test('C4: a change of who counts as a subject or an auditor is a look that each subject sees, once', async () => {
    const seen = async () => ((await as('bob', { path: '/v1/uses' })).json as { accesses: object[] }).accesses;
    const restart = async (jwks: string, more?: object) => {
      await server.close();
      server = await openRights(folder, store, rightsManifest(jwks, more), { now: () => now });
    };
    await restart(issuer.jwks);
    expect(await seen()).toEqual([]);
    // Anyone who can edit the manifest could install their own issuer, sign in as anybody, and
    // restore the real one.
    await restart((await Issuer.make()).jwks);
    await restart(issuer.jwks, { auditorKeys: [] });
    const time = new Date(now).toISOString();
    const changed = { time, what: 'sign-in changed', by: 'operator' };
    expect(await seen()).toEqual(
      expect.arrayContaining([changed, changed, { time, what: 'auditors changed', by: 'operator' }]),
    );
    expect(await seen()).toHaveLength(3);
  });

test('C4: documents are listed with what is held, and taken one by one, by their subject alone', async () => {
  const content = Buffer.from('%PDF-1.7 a receipt');
  const added = await addDocument(store, { subject: 'ann', name: 'März "1".pdf', content, time: now });
  const { document } = added as Extract<typeof added, { ok: true }>;
  const listed = { documents: [{ document, name: 'März "1".pdf', bytes: content.length, of: null }] };
  expect((await as('ann', { path: '/v1/held' })).json).toMatchObject(listed);
  expect((await as('ann', { path: '/v1/export' })).json).toMatchObject(listed);
  const taken = await as('ann', { path: `/v1/documents/${document}` });
  expect(taken).toMatchObject({ status: 200, text: content.toString() });
  expect(taken.headers).toMatchObject({
    'content-type': 'application/octet-stream',
    'content-disposition': 'attachment; filename="M_rz__1_.pdf"',
    'x-content-type-options': 'nosniff',
  });
  expect((await as('bob', { path: `/v1/documents/${document}` })).status).toBe(404);
  expect((await as('bob', { path: '/v1/held' })).json).toMatchObject({ documents: [] });
});

test('C4: erased means gone; the charge outlives it', async () => {
  await reserve('t1');
  expect((await as('ann', { method: 'POST', path: '/v1/erase', body: '{}' })).status).toBe(400);
  expect((await as('ann', { method: 'POST', path: '/v1/erase', body: '{"confirm":"erase"}' })).json).toEqual({
    erased: true,
  });
  expect((await as('ann', { path: '/v1/held' })).json).toMatchObject({ domains: [{ total: '0' }] });
  expect((await as('bob', { path: '/v1/held' })).json).toMatchObject({ domains: [{ total: '1' }] });
  // No file undoes her own erasure, even with a later time.
  await fill(store, [{ ...bought('ann'), day: '2017-03-02' }], [{ ...granted('ann'), time: new Date().toISOString() }]);
  expect((await as('ann', { path: '/v1/consents' })).json).toMatchObject({ history: [] });
  await store.consent({ subject: 'ann', usage: 'marketing', state: 'granted', time: Date.now() });
  expect((await as('ann', { path: '/v1/uses' })).json).toMatchObject({
    budgets: [{ usage: 'marketing', reserved: '10' }, {}],
  });
});

test('C4: a key, once the subject let it, signs for them; each request once', async () => {
  const { publicKey } = actorKey('phone');
  expect((await byKey('phone', { path: '/v1/held' })).status).toBe(401);
  expect((await as('ann', addKey('phone'))).json).toMatchObject({ keys: [{ publicKey }] });
  expect((await byKey('phone', { path: '/v1/held' })).json).toMatchObject({ domains: [{ total: '2' }] });
  const revoke = put('marketing', 'revoked');
  expect((await byKey('phone', revoke, 'one-nonce-for-two')).status).toBe(200);
  await as('ann', put('marketing', 'granted'));
  expect((await byKey('phone', revoke, 'one-nonce-for-two')).json).toMatchObject({ code: 'RequestReplayed' });
  expect((await as('ann', { path: '/v1/consents' })).json).toMatchObject({
    consents: [{}, { state: 'granted' }, {}, {}],
  });
  expect((await as('bob', addKey('phone'))).json).toMatchObject({ code: 'KeyTaken' });
  expect((await as('bob', { method: 'DELETE', path: `/v1/keys/${publicKey}` })).status).toBe(404);
  expect((await byKey('phone', { method: 'DELETE', path: `/v1/keys/${publicKey}` })).json).toMatchObject({
    code: 'LastKey',
  });
  expect((await as('ann', { method: 'DELETE', path: `/v1/keys/${publicKey}` })).json).toEqual({ keys: [] });
  expect((await byKey('phone', { path: '/v1/held' })).status).toBe(401);
});

test('C4: whoever names a key that they do not hold gets nothing by it, and learns nothing of its owner', async () => {
  const customer = actorKey('a customer').publicKey;
  await fill(store, [bought(addressOf(customer))], []);
  const answers = [];
  for (const name of ['a customer', 'no customer']) {
    const { publicKey } = actorKey(name);
    const body = JSON.stringify({ publicKey });
    answers.push(await as('eve', { method: 'POST', path: '/v1/keys', body }));
    // With the signature of a key of her own.
    answers.push(await as('eve', { ...addKey('eve'), body }));
  }
  for (const { json } of answers) expect(json).toEqual(answers[0]!.json);
  expect(answers[0]!.json).toMatchObject({ status: 403, code: 'KeyNotProved' });
  expect((await as('eve', { path: '/v1/keys' })).json).toEqual({ keys: [] });
});

test('C4: who signs in by a key adds another with both signatures', async () => {
  await as('ann', addKey('phone'));
  const tablet = addKey('tablet');
  const by = { seed: actorKey('phone').seed, vaultKey: store.keys.publicKey, nonce: 'nonce-of-the-phone', now };
  const own = signed(tablet, by);
  const both = Object.fromEntries(
    (['signature', 'signature-input'] as const).map((name) => [name, `${own[name]}, ${tablet.headers![name]}`]),
  );
  expect((await send(server.port, { ...tablet, headers: { ...own, ...both } })).json).toMatchObject({ keys: [{}, {}] });
  expect((await byKey('tablet', { path: '/v1/held' })).json).toMatchObject({ domains: [{ total: '2' }] });
});

test('C4: what was answered before a restart is answered to nobody after it', async () => {
  await store.addKey({ subject: 'ann', publicKey: actorKey('phone').publicKey, by: 'operator' });
  await server.close();
  server = await openRights(folder, store, rightsManifest(issuer.jwks), { now: () => now });
  expect((await byKey('phone', { path: '/v1/held' })).json).toMatchObject({ code: 'RequestReplayed' });
  now += 6_000;
  expect((await byKey('phone', { path: '/v1/held' })).status).toBe(200);
});

test('B4: an auditor sees limits, odometers and tasks, and nothing of a subject', async () => {
  await reserve('t1');
  await reserve('t2');
  await store.release('t2');
  const audit = await byKey('auditor', { path: '/v1/audit' });
  expect(audit.json).toMatchObject({
    scopes: [
      { domain: DOMAIN, usage: 'marketing', limit: '500000', reserved: '10', spent: '0', left: '499990' },
      { usage: 'analytics' },
    ],
    tasks: [
      { task: 't2', state: 'released' },
      { task: 't1', state: 'reserved', submitter: { name: 'roastery' } },
    ],
  });
  expect(audit.text).not.toMatch(/ann|bob|coffee|2017-03-01/);
  await store.commit('t1', 8n, 1n);
  await store.replenish('marketing', 1);
  expect((await byKey('auditor', { path: '/v1/audit' })).json).toMatchObject({
    scopes: [{ usage: 'marketing', reserved: '0', spent: '0', left: '500000' }, {}],
    tasks: [{}, { task: 't1', state: 'committed', microRho: '8' }],
  });
  expect((await byKey('auditor', { path: '/v1/held' })).status).toBe(403);
  expect((await as('ann', { path: '/v1/audit' })).status).toBe(403);
});

const WRONG_CLAIMS: readonly (readonly [wrong: string, claims: object])[] = [
  ['another issuer', { iss: 'https://evil.example' }],
  ['another audience', { aud: 'other' }],
  ['an expired token', { exp: Math.floor(began / 1000) }],
  ['a token of last week', { iat: Math.floor(began / 1000) - 7 * 86_400 }],
  ['a token for later', { nbf: Math.floor(began / 1000) + 3_600 }],
  ['a token without end', { exp: undefined }],
  ['no subject', { sub: undefined }],
  ['a subject that is a list', { sub: ['ann', 'bob'] }],
  ['an empty subject', { sub: '' }],
  ['a subject too long', { sub: 'a'.repeat(257) }],
];
test('C4: a token with a wrong claim is nobody', async () => {
  for (const [wrong, claims] of WRONG_CLAIMS) {
    const authorization = `Bearer ${await token({ sub: 'ann', ...claims })}`;
    const { json } = await send(server.port, { path: '/v1/held', headers: { authorization } });
    expect.soft(json, wrong).toMatchObject({ status: 401, code: 'Unauthenticated' });
  }
});

test('C4: tokens of others, unsigned ones, none, and a broken one are all nobody', async () => {
  const foreign = await (await Issuer.make()).token({ sub: 'ann', ...claimsNow() });
  const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const unsigned = `${part({ alg: 'none' })}.${part({ iss: ISSUER, aud: 'vault-alder', sub: 'ann', ...claimsNow() })}.`;
  for (const authorization of [`Bearer ${foreign}`, `Bearer ${unsigned}`, 'Bearer x.y.z', 'Basic YW5uOnB3', ''])
    expect((await send(server.port, { path: '/v1/held', headers: { authorization } })).status).toBe(401);
});

const BAD_REQUESTS: readonly (readonly [what: string, sent: Sent, code: string])[] = [
  ['an unknown path', { path: '/v1/everything' }, 'NotFound'],
  ['a path outside', { path: '/../etc/passwd' }, 'NotFound'],
  ['another method', { method: 'POST', path: '/v1/held' }, 'MethodNotAllowed'],
  ['an unknown usage', put('spying', 'granted'), 'RequestInvalid'],
  ['an unknown state', put('training', 'perhaps'), 'RequestInvalid'],
  [
    'more than is asked',
    { ...put('training', 'granted'), body: '{"state":"granted","subject":"bob"}' },
    'RequestInvalid',
  ],
  ['no JSON', { ...put('training', 'granted'), body: '{' }, 'RequestInvalid'],
  [
    'no JSON by its type',
    { ...put('training', 'granted'), headers: { 'content-type': 'text/plain' } },
    'MediaTypeUnsupported',
  ],
  ['a body too large', { ...put('training', 'granted'), body: ' '.repeat(5_000) }, 'BodyTooLarge'],
  ['a query twice', { path: '/v1/export?format=json&format=csv' }, 'RequestInvalid'],
  ['a query of its own', { path: '/v1/held?subject=bob' }, 'RequestInvalid'],
  ['a key that is none', { method: 'POST', path: '/v1/keys', body: '{"publicKey":"x"}' }, 'RequestInvalid'],
  ['a target too long', { path: `/${'a'.repeat(3_000)}` }, 'RequestInvalid'],
];
test('a bad request is refused with its code, which is counted once', async () => {
  for (const [what, sent, code] of BAD_REQUESTS) {
    expect.soft((await as('ann', sent)).json, what).toMatchObject({ code, type: 'about:blank' });
    expect.soft(refusals.splice(0), what).toEqual([code]);
  }
});

test('a caller who asks too often waits, and keeps no other waiting', async () => {
  const authorization = `Bearer ${await token({ sub: 'ann' })}`;
  const body = JSON.stringify({ state: 'granted' });
  const codes: number[] = [];
  for (let i = 0; i < 21; i++)
    codes.push(
      (await send(server.port, { method: 'PUT', path: '/v1/consents/marketing', body, headers: { authorization } }))
        .status,
    );
  expect(codes).toEqual([...Array<number>(20).fill(200), 429]);
  expect((await as('bob', put('marketing', 'granted'))).status).toBe(200);
  now += 10_000;
  expect((await as('ann', put('marketing', 'granted'))).status).toBe(200);
});

if (LONG_RUN)
  test('a signed request that was refused for its rate takes no nonce: one subject can not use up those of all', async () => {
    await store.addKey({ subject: 'ann', publicKey: actorKey('phone').publicKey, by: 'operator' });
    const sent = { path: '/v1/consents' };
    for (let i = 0; i < 60; i++) expect((await byKey('phone', sent)).status).toBe(200);
    const by = { seed: actorKey('phone').seed, vaultKey: store.keys.publicKey, nonce: 'nonce-of-one-too-many', now };
    const headers = signed(sent, by);
    expect((await send(server.port, { ...sent, headers })).status).toBe(429);
    now += 2_000;
    expect((await send(server.port, { ...sent, headers })).status).toBe(200);
    expect((await send(server.port, { ...sent, headers })).json).toMatchObject({ code: 'RequestReplayed' });
  });

if (LONG_RUN)
  test('strangers wait for a lane of their own: keys that somebody made up keep no subject out, and no revocation', async () => {
    await store.addKey({ subject: 'ann', publicKey: actorKey('phone').publicKey, by: 'operator' });
    const held = Promise.withResolvers<boolean>();
    let inside = 0;
    const hasEarnings = () => {
      inside++;
      return held.promise;
    };
    const dividends = {
      hasEarnings,
      earnedBy: () => Promise.reject(new Error('nobody earned')),
      ofPerson: () => Promise.resolve({ pending: 0n, held: 0n, deferred: 0n, lapsed: 0n, wallets: [] }),
      terms: () => Promise.resolve(undefined),
    };
    const crowded = await openRights(folder, store, rightsManifest(issuer.jwks), { now: () => now, dividends });
    now += 60_000;
    const asked = (name: string, sent: Sent) => {
      const by = {
        seed: actorKey(name).seed,
        vaultKey: store.keys.publicKey,
        nonce: `nonce-of-stranger-${++nonces}`,
        now,
      };
      return send(crowded.port, { ...sent, headers: signed(sent, by) });
    };
    try {
      const knocking = Array.from({ length: 321 }, (_, i) => asked(`stranger-${i}`, { path: '/v1/held' }));
      expect(await Promise.race(knocking)).toMatchObject({ status: 503 });
      expect(inside).toBe(1);
      const authorization = `Bearer ${await token({ sub: 'ann' })}`;
      expect((await send(crowded.port, { path: '/v1/held', headers: { authorization } })).status).toBe(200);
      expect((await asked('phone', put('marketing', 'revoked'))).status).toBe(200);
      held.resolve(false);
      const codes = (await Promise.all(knocking)).map(({ status }) => status);
      expect(codes.toSorted((a, b) => a - b)).toEqual([...Array<number>(320).fill(401), 503]);
    } finally {
      held.resolve(false);
      await crowded.close();
    }
  });

if (LONG_RUN)
  test('C4: where all callers have one address, one who connects and says nothing, or asks too often, keeps no subject out', async () => {
    const silent = await Promise.all(
      Array.from({ length: 512 }, async () => {
        const socket = net.connect(server.port, '127.0.0.1').on('error', () => undefined);
        await once(socket, 'connect');
        return socket;
      }),
    );
    const agent = new https.Agent({ keepAlive: true });
    try {
      for (let i = 0; i < 400; i++) await byKey('stranger', { path: '/v1/held', agent });
      expect((await byKey('stranger', { path: '/v1/held' })).status).toBe(429);
      expect((await send(server.port, { path: '/v1/service' })).status).toBe(200);
      expect((await as('ann', put('marketing', 'revoked'))).status).toBe(200);
    } finally {
      agent.destroy();
      for (const socket of silent) socket.destroy();
    }
  });

test('no subject, record or token is in the log', async () => {
  await as('ann', { path: '/v1/held' });
  await as('ann', put('training', 'granted'));
  await as('ann', { path: '/v1/nothing' });
  await store.database.write((sql) => sql.run('ALTER TABLE consents RENAME TO away'));
  expect((await as('ann', { method: 'PUT', path: '/v1/consents/training', body: '{"state":"revoked"}' })).status).toBe(
    503,
  );
  expect(logged).toHaveLength(1);
  expect(logged.join('')).not.toMatch(/ann|coffee|Bearer|eyJ/);
});
