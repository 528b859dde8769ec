import { createServer } from 'node:http';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { commitmentsOf } from '../store/tasks/commitments.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { CONSENTS_OVERDUE } from '../import/consent-deadlines.ts';
import { isBitmapOfSize } from '../store/audiences.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aFolder, bought, copiedIn, DOMAIN, fill, granted, openStore, VAULT } from '../testing/a-store.ts';
import { writeFilledStore } from '../testing/filled-store.ts';
import { activate, listReadyAudiences } from './activate.ts';
import { activationRefusal } from './activation-check.ts';
import { activationCommands } from './commands.ts';
import { httpWebhook, signatureOf, webhookUrl, WebhookError, type WebhookBatch, type Webhook } from './webhook.ts';

const START = 1_767_225_600_000;
const people = ['ann', 'bob', 'cem', 'dua', 'eve', 'fay', 'gil', 'hal', 'ida', 'jon'];
let time = START;
const now = (): number => time;
let folder: string;
let remove: () => Promise<void>;
let store: VaultStore;
const logs: string[] = [];
const log = pino({ level: 'info' }, { write: (line: string) => void logs.push(line) });
const open = (place: string): Promise<VaultStore> =>
  openStore(join(folder, place), {
    now,
    ...copiedIn(folder),
  });
beforeEach(async () => {
  time = START;
  logs.length = 0;
  ({ folder, remove } = await aFolder());
  await writeFilledStore(join(folder, 'a'), people.map(bought), people.map(granted), {
    time: START,
    journalIn: folder,
  });
  store = await open('a');
});
afterEach(async () => {
  await store.close();
  await remove();
});

/** A task whose slice selected the subjects at these places. */
const stored = async (task: string, places: readonly number[], bytes = 2): Promise<string> => {
  const reserved = await store.reserve({
    task,
    submitter: '0xabc',
    nonce: task,
    domain: DOMAIN,
    usage: 'marketing',
    ask: 10n,
    limit: 100n,
  });
  if (!reserved.ok) throw new Error(reserved.code);
  const { reservation } = reserved;
  const bitmap = new Uint8Array(bytes);
  for (const place of places) bitmap[place >> 3]! |= 1 << (place & 7);
  const { snapshot, consent } = commitmentsOf(reservation, await store.snapshot(reservation.snapshot));
  const result = await store.storeOutput({
    task,
    envelope: 'e',
    snapshotCommitment: snapshot,
    consentCommitment: consent,
    output: Uint8Array.of(1),
    evidence: Uint8Array.of(2),
    audience: { bitmap, expiresSeconds: 3600, name: 'roastery/coupon' },
  });
  return result.ok ? 'stored' : result.code;
};
class Recorder implements Webhook {
  readonly batches: WebhookBatch[] = [];
  fails = 0;
  send(batch: WebhookBatch): Promise<void> {
    if (this.fails-- > 0) return Promise.reject(new WebhookError('WebhookUnreachable', 'away'));
    this.batches.push(batch);
    return Promise.resolve();
  }
  get subjects(): readonly string[] {
    return this.batches.flatMap(({ subjects }) => subjects);
  }
}
const run = (task: string, webhook: Webhook) => activate(task, 'A coupon for coffee', { store, webhook, log, now });

test('T1: those selected, once; nobody else, and nothing before the release is decided', async () => {
  const webhook = new Recorder();
  expect(await stored('t1', [0, 2, 9])).toBe('stored');
  expect(await run('t1', webhook)).toMatchObject({ ok: false, code: 'AudienceUnknown' });
  await store.commit('t1', 10n, 3n);
  expect(await listReadyAudiences({ store, now })).toEqual([
    { task: 't1', name: 'roastery/coupon', submitter: '0xabc', expires: BigInt(START + 3_600_000) },
  ]);
  expect(await run('t1', webhook)).toEqual({ ok: true, activated: 3 });
  expect(await run('t1', webhook)).toEqual({ ok: true, activated: 0 });
  expect(webhook.batches).toHaveLength(1);
  expect(webhook.batches[0]).toMatchObject({ vault: VAULT, task: 't1', message: 'A coupon for coffee' });
  expect(webhook.subjects).toHaveLength(3);
  const log1 = await store.database.read((sql) => sql.rows('SELECT task, "by" FROM access WHERE what = \'activated\''));
  expect(log1).toEqual(Array.from({ length: 3 }, () => ({ task: 't1', by: 'operator' })));
  for (const subject of people) expect(logs.join('')).not.toContain(`"${subject}"`);
});

test('C4, C5: nothing is sent to a replaced webhook, or while consents are overdue', async () => {
  const webhook = new Recorder();
  await stored('t1', [0, 2]);
  await store.commit('t1', 10n, 3n);
  const runWith = ({ isEnforced = true, isOverdue = false }) => {
    const refusal = () =>
      activationRefusal({
        store,
        masters: { getLeaf: async () => undefined },
        enforcement: { enforces: () => isEnforced },
        sources: { refusal: async () => (isOverdue ? CONSENTS_OVERDUE : undefined) },
      });
    return activate('t1', 'A coupon', { store, webhook, log, now, refusal });
  };
  expect(await runWith({ isEnforced: false })).toMatchObject({ code: 'ManifestNotApplied' });
  expect(await runWith({ isOverdue: true })).toMatchObject({ code: 'ConsentsOverdue' });
  expect(webhook.batches).toEqual([]);
  expect(await runWith({})).toEqual({ ok: true, activated: 2 });
});

test('T1, C2: who revoked or was erased meanwhile is left out; who consents again is not forgotten', async () => {
  const webhook = new Recorder();
  await stored('t1', [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  await store.commit('t1', 10n, 3n);
  const say = (subject: string, state: 'granted' | 'revoked') =>
    store.consent({ subject, usage: 'marketing', state, time: START });
  await say('bob', 'revoked');
  await say('cem', 'revoked');
  await store.erase('dua');
  await run('t1', webhook);
  expect(webhook.subjects.toSorted()).toEqual(people.filter((s) => !['bob', 'cem', 'dua'].includes(s)));
  await say('cem', 'granted');
  await run('t1', webhook);
  expect(webhook.subjects.at(-1)).toBe('cem');
});

test('T1: it expires with its task’s time, and goes with a reservation that is given back', async () => {
  await stored('t1', [1]);
  await store.commit('t1', 10n, 3n);
  await stored('t2', [1]);
  await store.release('t2');
  const rows = () => store.database.read((sql) => sql.rows('SELECT DISTINCT task FROM audience_members'));
  await store.cleanUp();
  expect(await rows()).toEqual([{ task: 't1' }]);
  time += 3_600_000;
  expect(await run('t1', new Recorder())).toMatchObject({ code: 'AudienceUnknown' });
  await store.cleanUp();
  expect(await rows()).toEqual([]);
});

test('a webhook that fails loses nobody', async () => {
  const webhook = new Recorder();
  webhook.fails = 1;
  await stored('t1', [4, 5]);
  await store.commit('t1', 10n, 3n);
  await expect(run('t1', webhook)).rejects.toMatchObject({ code: 'WebhookUnreachable' });
  expect(await run('t1', webhook)).toEqual({ ok: true, activated: 2 });
});

/** Accepts each key once, as a webhook must, and drops responses on request. */
class Taker implements Webhook {
  readonly asked: WebhookBatch[] = [];
  readonly reached: string[] = [];
  loses = 0;
  send(batch: WebhookBatch): Promise<void> {
    if (!this.asked.some(({ key }) => key === batch.key)) this.reached.push(...batch.subjects);
    this.asked.push(batch);
    return this.loses-- > 0 ? Promise.reject(new WebhookError('WebhookUnreachable', 'away')) : Promise.resolve();
  }
}
if (LONG_RUN)
  test('T1, C2: an answer that was lost has nobody activated twice, whoever revoked and whatever the message is since', async () => {
    const webhook = new Taker();
    webhook.loses = 1;
    await stored('t1', [0, 1, 2, 3]);
    await store.commit('t1', 10n, 3n);
    await expect(run('t1', webhook)).rejects.toMatchObject({ code: 'WebhookUnreachable' });
    const [first] = webhook.reached;
    const say = (state: 'granted' | 'revoked') =>
      store.consent({ subject: first!, usage: 'marketing', state, time: START });
    await say('revoked');
    expect(await activate('t1', 'Another coupon', { store, webhook, log, now })).toEqual({ ok: true, activated: 3 });
    expect(webhook.asked[1]!.subjects).not.toContain(first);
    await say('granted');
    expect(await run('t1', webhook)).toEqual({ ok: true, activated: 0 });
    expect(webhook.reached).toHaveLength(4);
    expect(new Set(webhook.reached).size).toBe(4);
  });

if (LONG_RUN)
  test('T1, C2: while all of a batch have revoked, it waits; the others are reached', async () => {
    const webhook = new Taker();
    webhook.loses = 1;
    await stored('t1', [0]);
    await store.commit('t1', 10n, 3n);
    await expect(run('t1', webhook)).rejects.toMatchObject({ code: 'WebhookUnreachable' });
    const [only] = webhook.reached;
    const say = (state: 'granted' | 'revoked') =>
      store.consent({ subject: only!, usage: 'marketing', state, time: START });
    await say('revoked');
    expect(await run('t1', webhook)).toEqual({ ok: true, activated: 0 });
    expect(webhook.asked).toHaveLength(1);
    await say('granted');
    await run('t1', webhook);
    expect(webhook.reached).toEqual([only]);
  });

test('A3: an audience that is not of the charged subjects is refused, and nothing is stored', async () => {
  expect(await stored('t1', [1], 3)).toBe('AudienceUnfit');
  expect(await stored('t1', [10])).toBe('AudienceUnfit');
  expect(await store.output('t1')).toBeUndefined();
  expect(await stored('t1', [])).toBe('stored');
  expect([
    isBitmapOfSize(Uint8Array.of(3, 1), 9),
    isBitmapOfSize(Uint8Array.of(0, 2), 9),
    isBitmapOfSize(new Uint8Array(2), 16),
  ]).toEqual([true, false, true]);
});

if (LONG_RUN)
  test('B8: a restored Vault knows the audience, and whom it activated', async () => {
    const webhook = new Recorder();
    await store.close();
    await cp(join(folder, 'a'), join(folder, 'backup'), { recursive: true });
    store = await open('a');
    await stored('t1', [0, 1]);
    await store.commit('t1', 10n, 3n);
    await run('t1', webhook);
    await stored('t2', [3]);
    await store.commit('t2', 10n, 4n);
    await store.close();
    store = await open('backup');
    expect(await run('t1', webhook)).toEqual({ ok: true, activated: 0 });
    expect((await listReadyAudiences({ store, now })).map(({ task }) => task)).toEqual(['t1', 't2']);
  });

if (LONG_RUN)
  test('B8: a Vault that was restored between a batch and its answer repeats it under the same key', async () => {
    const webhook = new Taker();
    webhook.loses = 1;
    await store.close();
    await cp(join(folder, 'a'), join(folder, 'backup'), { recursive: true });
    store = await open('a');
    await stored('t1', [0, 1]);
    await store.commit('t1', 10n, 3n);
    await expect(run('t1', webhook)).rejects.toMatchObject({ code: 'WebhookUnreachable' });
    await store.close();
    store = await open('backup');
    await fill(store, people.map(bought), []);
    await run('t1', webhook);
    expect(webhook.asked[1]).toEqual(webhook.asked[0]);
  });

test('over HTTP: signed, no redirects, only https beyond this machine', async () => {
  const came: { body: string; headers: NodeJS.Dict<string | string[]> }[] = [];
  let answer = 204;
  const server = createServer((request, response) => {
    let body = '';
    request.on('data', (chunk: Buffer) => (body += chunk.toString()));
    request.on('end', () => {
      came.push({ body, headers: request.headers });
      response.writeHead(answer, { location: '/elsewhere' }).end();
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const key = new Uint8Array(32).fill(7);
  const webhook = httpWebhook(
    webhookUrl(`http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`),
    { key },
    now,
  );
  const { key: idempotencyKey, ...content } = {
    key: 'batch-1',
    vault: VAULT,
    task: 't1',
    message: 'm',
    subjects: ['ann'],
  };
  const batch: WebhookBatch = { key: idempotencyKey, ...content };
  await webhook.send(batch);
  await webhook.send(batch);
  const [first, second] = came;
  expect(JSON.parse(first!.body)).toEqual({ version: 1, ...content });
  expect(first!.headers['scs-signature']).toBe(signatureOf(key, String(START), first!.body));
  expect(first!.headers['scs-signature-2']).toBe(signatureOf(key, `${START}.batch-1`, first!.body));
  expect([first, second].map((request) => request!.headers['idempotency-key'])).toEqual(['batch-1', 'batch-1']);
  answer = 500;
  await expect(webhook.send(batch)).rejects.toMatchObject({ code: 'WebhookRefused' });
  answer = 302;
  await expect(webhook.send(batch)).rejects.toMatchObject({ code: 'WebhookRefused' });
  expect(came).toHaveLength(4);
  expect(() => webhookUrl('http://example.org/')).toThrow('must be https');
  expect(() => webhookUrl('https://user:secret@example.org/')).toThrow('no password');
  expect(() => httpWebhook(webhookUrl('https://example.org/'), { key: new Uint8Array(8) }, now)).toThrow(
    'fewer than 32',
  );
});

test.each(['key', 'ca.crt'])('an entry %s that is unreadable is not taken for absent', async (entry) => {
  await mkdir(join(folder, entry));
  if (entry !== 'key') await writeFile(join(folder, 'key'), new Uint8Array(32).fill(7));
  const manifest = { activation: { url: 'https://127.0.0.1:1/', keySecret: 'coupons' } };
  const commands = activationCommands({ store, manifest, keyFolder: folder, log, now });
  await expect(commands.activate('t1', 'm')).rejects.toThrow(
    `the entry "${entry}" of the Secret coupons can't be read (EISDIR)`,
  );
});

test('the local door says what is missing', async () => {
  const activation = { url: 'https://127.0.0.1:1/', keySecret: 'coupons' };
  const door = (manifest: object, keyFolder?: string) => activationCommands({ store, manifest, keyFolder, log, now });
  await expect(door({}).activate('t1', 'm')).rejects.toMatchObject({ code: 'ActivationNotConfigured' });
  await expect(door({ activation }, folder).activate('t1', 'm')).rejects.toMatchObject({
    code: 'ActivationKeyMissing',
  });
  await writeFile(join(folder, 'key'), new Uint8Array(32).fill(7));
  expect(await door({ activation }, folder).activate('t1', 'm')).toMatchObject({ code: 'AudienceUnknown' });
  await stored('t1', [1]);
  await store.commit('t1', 10n, 3n);
  expect(await door({ activation }, folder).list()).toEqual([
    't1  of 0xabc  until 2026-01-01T01:00:00.000Z  task roastery/coupon',
  ]);
  for (const task of ['t1', 'coupon', 'roastery/coupon'])
    await expect(door({ activation }, folder).activate(task, 'm')).rejects.toMatchObject({
      code: 'WebhookUnreachable',
    });
  await stored('t2', [1]);
  await store.commit('t2', 10n, 4n);
  await expect(door({ activation }, folder).activate('coupon', 'm')).rejects.toMatchObject({
    code: 'AudienceAmbiguous',
  });
});
