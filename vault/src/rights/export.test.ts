/** An export is complete at any size, and blocks nobody while it is downloaded (C4). */
import { once } from 'node:events';
import https from 'node:https';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { importRecords } from '../import/import.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { Issuer, openRights, rightsManifest, send, type Answered } from '../testing/a-rights.ts';
import { bought, DOMAIN, granted, parquetOf, PRODUCER } from '../testing/a-store.ts';
import { aFilledStore } from '../testing/store-for-test.ts';
import { Export } from '../rights-api/api.ts';
import type { RightsServer } from './server.ts';

const RECORDS = 100_500;
const LISTED = 10_500;
let store: VaultStore;
let server: RightsServer;
let issuer: Issuer;
let folder: string;
let refusals: string[];
beforeEach(async () => {
  refusals = [];
  ({ store, folder } = await aFilledStore(['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted)));
  issuer = await Issuer.make();
  server = await openRights(folder, store, rightsManifest(issuer.jwks), { onRefusal: (code) => refusals.push(code) });
  onTestFinished(() => server.close());
});
const authorization = async (subject: string): Promise<string> => `Bearer ${await issuer.token({ sub: subject })}`;
const as = async (subject: string, path: string): Promise<Answered> =>
  send(server.port, { path, headers: { authorization: await authorization(subject) } });

/** Creates the history that years of tasks leave for one subject. */
const muchOf = async (subject: string, count: number): Promise<void> => {
  const records = `SELECT '${subject}' AS subject, DATE '2017-03-01' AS "purchase.day", 'c' || i AS "purchase.commodity", NULL::VARCHAR AS "household.age",
    '${PRODUCER}' AS producer FROM range(${count - 1}) t(i)`;
  await importRecords(store, DOMAIN, { path: await parquetOf(store, records), format: 'parquet' }, () => undefined, {
    preset: { accept: ['beyond-record-cap'] },
  });
  const account = `(SELECT id FROM subjects WHERE subject = '${subject}')`;
  const many = `range(1, ${LISTED + 1}) t(i)`;
  await store.write('learn', async (sql) => {
    await sql.run(`INSERT INTO consents SELECT ${account}, 'training', i % 2 = 1, 1000 + i FROM ${many}`);
    await sql.run(`INSERT INTO access SELECT 1000 + i, 'exported', NULL, ${account}, 'subject' FROM ${many}`);
    await sql.run(`INSERT INTO cohort_steps SELECT 0, i, 'marketing', '${DOMAIN}' FROM range(${LISTED + 1}) t(i)`);
    await sql.run(`INSERT INTO cohort_changes VALUES (0, 0, 0, 1 << ${account}, 0)`);
    await sql.run(
      `INSERT INTO reservations (id, task, domain, usage, submitter, nonce, ask, used, state, attempt, snapshot, consent_version,
         consent_nonce, receipt, first_snapshot, first_consent, ended)
       SELECT i, 't' || i, '${DOMAIN}', 'marketing', '0xabc', 't' || i, 1, 1, 'committed', 1, 0, 0, '', ''::BLOB, '', '', true FROM ${many}`,
    );
  });
};

if (LONG_RUN)
  test('C4: more than 100,000 records, and more than 10,000 tasks, consents and looks: all of them, in their order', async () => {
    await muchOf('ann', RECORDS);
    const whole = Export.parse((await as('ann', '/v1/export')).json);
    expect(whole.domains).toMatchObject([{ domain: DOMAIN, total: String(RECORDS) }]);
    expect(new Set(whole.domains[0]!.records.map((record) => record['purchase.commodity'])).size).toBe(RECORDS);
    expect(whole.uses.uses.map(({ task }) => task)).toEqual(Array.from({ length: LISTED }, (_, i) => `t${i + 1}`));
    expect(whole.uses.accesses).toHaveLength(LISTED);
    expect(whole.consents.history).toHaveLength(LISTED + 1);
    const csv = await as('ann', `/v1/export?format=csv&domain=${DOMAIN}`);
    expect(csv.text.split('\r\n')).toHaveLength(RECORDS + 2);
    expect(refusals).toEqual([]);
  });

test('C4: of who is not known, an export says that nothing is held', async () => {
  expect(Export.parse((await as('nobody', '/v1/export')).json)).toMatchObject({
    consents: { history: [] },
    uses: { uses: [], accesses: [] },
    domains: [{ domain: DOMAIN, total: '0', records: [] }],
  });
});

if (LONG_RUN)
  test('who takes an export slowly keeps nobody else waiting, nor a new data key; few do so at once', async () => {
    await muchOf('ann', 40_000);
    const taking = Array.from({ length: 4 }, async () => {
      const headers = { authorization: await authorization('ann') };
      const request = https.get({
        host: '127.0.0.1',
        port: server.port,
        path: '/v1/export',
        agent: false,
        rejectUnauthorized: false,
        headers,
      });
      const [response] = (await once(request, 'response')) as [import('node:http').IncomingMessage];
      expect(response.statusCode).toBe(200);
      return response;
    });
    const slow = await Promise.all(taking);
    expect((await as('bob', '/v1/export')).json).toMatchObject({ code: 'Busy' });
    expect((await as('bob', '/v1/held')).json).toMatchObject({ domains: [{ total: '1' }] });
    await store.rekey('cd'.repeat(32), () => Promise.resolve());
    const [kept, ...gone] = slow;
    for (const response of gone) response.destroy();
    let text = '';
    for await (const chunk of kept!) text += String(chunk);
    expect(Export.parse(JSON.parse(text)).domains[0]!.records).toHaveLength(40_000);
    await expect.poll(async () => (await as('bob', '/v1/export')).status).toBe(200);
  });
