import { expect, onTestFinished, test } from 'vitest';
import { NewOffer } from '@scs/protocol/rules';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { CONSENTS_OVERDUE } from '../import/consent-deadlines.ts';
import type { Refusal } from '../refusal.ts';
import { offersFor } from '../store/offers.ts';
import { Issuer, openRights, rightsManifest, send } from '../testing/a-rights.ts';
import { bought, fill, granted } from '../testing/a-store.ts';
import { keepAudience } from '../testing/an-audience.ts';
import { aRestorableStore } from '../testing/restorable-store.ts';
import { withdrawAudience } from './activate.ts';
import { activationCommands, type ActivationOptions } from './commands.ts';

const PEOPLE = ['ann', 'bob', 'cem'];
const COFFEE = { text: 'A free <b>coffee</b>', code: 'BEANS' };
const issuer = await Issuer.make();
const manifest = rightsManifest(issuer.jwks);

/** Ann and Bob are in the audience. */
const aCampaign = async (start = Date.parse('2026-03-01T12:00:00Z')) => {
  const clock = { now: start };
  const now = () => clock.now;
  const vault = await aRestorableStore({ now });
  await fill(vault.store, PEOPLE.map(bought), PEOPLE.map(granted));
  await keepAudience(vault.store, 'coupon', ['ann', 'bob']);
  const owner = (more: Partial<ActivationOptions> = {}) =>
    activationCommands({ store: vault.store, manifest, keyFolder: undefined, log, now, ...more });
  const codes = () =>
    Promise.all(
      PEOPLE.map(async (name) => {
        await vault.store.recall(name);
        const offers = await vault.store.database.read((sql) => offersFor(sql, name, now()));
        return offers.map(({ code }) => code).join();
      }),
    );
  return { vault, clock, owner, codes };
};

test('T1, C4: members see an offer while they consent, until the end of its last day', async () => {
  const {
    vault: { store },
    clock,
    owner,
    codes,
  } = await aCampaign();
  const decide = (subject: string, state: 'granted' | 'revoked') =>
    store.consent({ subject, usage: 'marketing', state, time: clock.now });
  await expect(owner().offer('other', COFFEE)).rejects.toMatchObject({
    code: 'AudienceUnknown',
    message: expect.stringContaining('vault audiences'),
  });
  await expect(owner({ manifest: {} }).offer('coupon', COFFEE)).rejects.toThrow('spec.rights');
  expect(await owner({ refusal: async () => CONSENTS_OVERDUE }).offer('coupon', COFFEE)).toMatchObject({ ok: false });
  for (const until of ['2026-02-28', '2026-03-05'])
    await expect(owner().offer('coupon', { ...COFFEE, until })).rejects.toThrow('from 2026-03-01 to 2026-03-04');
  expect(await codes()).toEqual(['', '', '']);

  for (const until of [undefined, '2026-03-04'])
    expect(await owner().offer('coupon', { ...COFFEE, until })).toMatchObject({ expires: '2026-03-04T11:59:59.999Z' });
  await owner().offer('roastery/coupon', { ...COFFEE, code: 'NEW', until: '2026-03-01' });
  expect(await owner().list()).toEqual([expect.stringMatching(/coupon {2}offer NEW until 2026-03-01T23:59:59.999Z$/)]);
  expect(await codes()).toEqual(['NEW', 'NEW', '']);
  await decide('ann', 'revoked');
  expect(await codes()).toEqual(['', 'NEW', '']);
  await store.erase('bob');
  for (const subject of ['ann', 'bob']) await decide(subject, 'granted');
  clock.now = Date.parse('2026-03-01T23:59:59.999Z');
  expect(await codes()).toEqual(['NEW', '', '']);
  clock.now++;
  expect(await codes()).toEqual(['', '', '']);
});

test('B8, H3: after a lost volume, the page has the offer that stood, and none that was withdrawn', async () => {
  const { vault, clock, owner, codes } = await aCampaign(Date.now());
  for (const task of ['withdrawn', 'invalid']) await keepAudience(vault.store, task, ['ann', 'cem']);
  for (const task of ['coupon', 'withdrawn', 'invalid']) await owner().offer(task, COFFEE);
  await owner().withdraw('withdrawn');
  await expect(owner().withdraw('withdrawn')).rejects.toMatchObject({ code: 'NotFound' });
  await withdrawAudience(vault.store, 'invalid');
  await vault.restore();

  let refusal: Refusal | undefined = undefined;
  const server = await openRights(vault.importFolder, vault.store, manifest, { consentsRefusal: async () => refusal });
  onTestFinished(() => server.close());
  const headers = { authorization: `Bearer ${await issuer.token({ sub: 'ann' })}` };
  const shown = async () => (await send(server.port, { path: '/v1/offers', headers })).json;
  const expires = new Date(clock.now + 3 * 86_400_000 - 1).toISOString();
  expect(await shown()).toEqual({ offers: [{ task: 'coupon', submitter: { address: '0xabc' }, ...COFFEE, expires }] });
  expect(await codes()).toEqual(['BEANS', 'BEANS', '']);
  refusal = CONSENTS_OVERDUE;
  expect(await shown()).toEqual({ offers: [] });
});

test.each([
  { text: ' ' },
  { text: 'a\u001b[2J' },
  { code: 'a\u202eb' },
  { code: '\ud800' },
  { code: 'x'.repeat(65) },
  { until: '2026-02-30' },
])('an offer with %j is refused', (change) => expect(NewOffer.safeParse({ ...COFFEE, ...change }).success).toBe(false));
