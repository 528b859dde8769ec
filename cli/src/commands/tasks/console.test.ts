/** The console's server, by HTTP alone. test/integration/console.long.test.ts has the page. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { aCatalogueOfNumbers, aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { aCatalogueChange } from '@scs/protocol/testing/governance/catalogue-change.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { certifiedLeaf } from '@scs/protocol/testing/log.ts';
import { notFound, testApiServer, type FakeApiResponse } from '@scs/client/testing/api-server.ts';
import { submitterFolder } from '@scs/client/testing/settled-task.ts';
import { pageFiles } from '@scs/console/page-files';
import type { TaskSpec } from '@scs/protocol/resources';
import { resolveTerms } from '@scs/protocol/rules';
import { symphony } from '../../testing/cli.ts';

const folder = mkdtempSync(join(tmpdir(), 'scs-console-test-'));
const at = (name: string): string => join(folder, name);
const ending = new AsyncDisposableStack();
let link: URL;

const genesis = aGenesis({ policy: { ...aPolicy(), privacy: { ...aPolicy().privacy, replenishEpochs: 4 } } });
/** The proofs of two attributes that the masters added after the genesis. */
const [cents, spend] = (() => {
  const world = new World(genesis);
  const { canonicalAttributes, queryAttributes } = aCatalogueOfNumbers();
  world.block(
    aCatalogueChange(world, [
      { kind: 'addCanonical', attribute: { ...canonicalAttributes.at(-1)!, state: 'proposed' } },
      { kind: 'addQuery', attribute: { ...queryAttributes.at(-1)!, state: 'proposed' } },
      ...(['registered', 'active'] as const).map(
        (to) => ({ kind: 'move', layer: 'query', name: 'spend', to }) as const,
      ),
    ]),
  );
  world.advance(genesis.policy.epoch.lengthMs);
  return ['canonical/purchase.cents', 'attribute/spend'].map((key) => {
    const { certificate, ...leaf } = certifiedLeaf(world, key);
    const head = { ...certificate.head, generation: '0', height: String(certificate.head.height) };
    return { status: { proof: { ...leaf, head, votes: certificate.votes } } };
  });
})();
const full = { type: 'Ready', status: 'False', reason: 'StorageFull', message: 'Full.', lastTransitionTime: '' };
const LISTS: Readonly<Record<string, readonly object[]>> = {
  epochs: [{ spec: { number: 5, policyVersion: 1, start: '2026-01-01T05:00:00Z' } }],
  canonicalattributes: [cents!],
  queryattributes: [spend!],
  vaults: [
    { metadata: { namespace: 'alder', name: 'shoppers' }, status: { state: 'Degraded', conditions: [full] } },
    {
      metadata: { namespace: 'birch', name: 'orphan' },
      status: { state: 'Ready', lastHeartbeatTime: '2020-01-01T00:00:00Z' },
    },
    {
      metadata: { namespace: 'cedar', name: 'tended' },
      status: { state: 'Ready', lastHeartbeatTime: '2999-01-01T00:00:00Z' },
    },
  ],
};
let created: object | undefined;
const answer = (path: string, body: unknown): FakeApiResponse => {
  if (path.includes('scs-master-2')) return notFound('pods', 'scs-master-2-0');
  if (path.includes('scs-master-'))
    return { body: `scs_log_height 7\nscs_gas_low_below 9\nscs_gas_balance ${path.includes('-1-') ? 1 : 99}` };
  if (path.endsWith('/tasks') && body) return created ? { status: 409, body: {} } : { body: (created = body) };
  if (path.endsWith('/tasks/mine')) return { body: created ?? {} };
  return { body: { metadata: { resourceVersion: '1' }, items: LISTS[path.split('/').at(-1)!] ?? [] } };
};

beforeAll(async () => {
  ending.defer(() => rmSync(folder, { recursive: true }));
  writeFileSync(at('kubeconfig'), ending.use(await testApiServer(answer)).kubeconfig);
  writeFileSync(at('genesis'), encodeGenesis(genesis));
  writeFileSync(at('browser'), `#!/bin/sh\nprintf %s "$*" > ${at('arguments')}`, { mode: 0o755 });
  await submitterFolder(at('keys'), 'roastery', { publicKey: digestOf('public'), seed: digestOf('seed') });
  const stop = new AbortController();
  const printed = Promise.withResolvers<string>();
  const environment = {
    SCS_GENESIS: at('genesis'),
    SCS_KEYS: at('keys'),
    BROWSER: at('browser'),
    XDG_DATA_HOME: folder,
  };
  const ran = symphony(['console', '--kubeconfig', at('kubeconfig')], {
    environment,
    signal: stop.signal,
    onOut: printed.resolve,
  });
  ending.defer(async () => {
    stop.abort();
    await ran;
  });
  link = new URL(await Promise.race([printed.promise, ran.then(({ err }) => err)]));
});
afterAll(() => ending.disposeAsync());

interface Sent {
  readonly path?: string;
  readonly method?: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}
const send = async ({ path = '/api/session', method = 'POST', body = '{}', headers }: Sent) => {
  const all = { origin: link.origin, authorization: link.hash.replace('#token=', 'Bearer '), ...headers };
  const sent = request(link, {
    path,
    method,
    agent: false,
    headers: Object.fromEntries(Object.entries(all).filter(([, value]) => value)),
  });
  const [response] = (await once(sent.end(method === 'POST' ? body : undefined), 'response')) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
};
const ask = async (name: string, input: unknown = {}) =>
  JSON.parse((await send({ path: `/api/${name}`, body: JSON.stringify(input) })).body);
const question = (task = aTask().asking()) => ({ namespace: 'retail', name: '', maxFee: '', spec: task.spec() });

test.each<[string, Sent, string]>([
  ['no token', { headers: { authorization: '' } }, 'TokenRefused'],
  ['another token', { headers: { authorization: `Bearer ${'0'.repeat(48)}` } }, 'TokenRefused'],
  ['another host name', { headers: { host: 'other.example' } }, 'HostRefused'],
  ['another host name, for the page', { method: 'GET', path: '/', headers: { host: 'other.example' } }, 'HostRefused'],
  ['the origin of another port', { headers: { origin: 'http://127.0.0.1:1' } }, 'OriginRefused'],
  ['no origin', { headers: { origin: '' } }, 'OriginRefused'],
  ['a preflight', { method: 'OPTIONS', headers: { origin: 'null' } }, 'OriginRefused'],
  ['GET', { method: 'GET' }, 'RouteUnknown'],
  ['a path outside the page', { method: 'GET', path: '/../package.json' }, 'RouteUnknown'],
  ['too much', { headers: { 'content-length': '999999' } }, 'RequestInvalid'],
  ['no JSON', { body: '{' }, 'RequestInvalid'],
  ['a path as a name', { path: '/api/task', body: '{"namespace":"..","name":"x"}' }, 'RequestInvalid'],
])('a request with %s is refused', async (_what, sent, code) => {
  const { body, headers } = await send(sent);
  expect(JSON.parse(body)).toEqual({ problem: { code, message: expect.any(String) } });
  expect(headers).not.toHaveProperty('access-control-allow-origin');
});

test('the page runs its own code alone, in no frame, and has less than 335 KB', async () => {
  const { headers } = await send({ method: 'GET', path: '/' });
  expect(headers['content-security-policy']).toMatch(/^default-src 'none'; script-src 'self';.*frame-ancestors 'none'/);
  expect((await pageFiles()).reduce((sum, [, gzip]) => sum + Buffer.byteLength(gzip, 'base64'), 0)).toBeLessThan(
    335_000,
  );
});

test("the browser's arguments name a private file, and not the token", async () => {
  const given = () => readFileSync(at('arguments'), 'utf8');
  await expect.poll(given).toMatch(/^\S+open\.html$/);
  expect(statSync(given()).mode & 0o077).toBe(0);
  expect(readFileSync(given(), 'utf8')).toContain(link.href);
});

test('a port that is taken or is none', async () => {
  const start = async (port: string) =>
    (await symphony(['console', '--no-open', '--kubeconfig', at('kubeconfig'), '--port', port])).err;
  expect([await start(link.port), await start('x')]).toEqual([
    expect.stringContaining('PortTaken'),
    expect.stringContaining('--port takes'),
  ]);
});

test('whatever a field holds, the answer is a value or a problem', async () => {
  const decimal = fc.oneof(
    fc.stringMatching(/^\d{1,2}(\.\d{1,9})?$/),
    fc.constantFrom('0', '0.000001', '0.0000001'),
    fc.jsonValue(),
  );
  const answered = fc.property(decimal, fc.oneof(fc.constant(''), decimal), async (epsilon, maxFee) => {
    const body = JSON.stringify({
      ...question(),
      maxFee,
      spec: { ...aTask().asking().spec(), privacy: { epsilon, minimumResultCardinality: 10 } },
    });
    expect((await send({ path: '/api/preview', body })).status).toBe(200);
  });
  await fc.assert(answered, { seed: 47, numRuns: 30 });
});

test('a name follows from the question and not from the fee; another question never passes for the first', async () => {
  const nameOf = async (asked: object) => (await ask('preview', asked)).value.question.name;
  const other = question(aTask().asking().epsilon('0.1'));
  expect(await nameOf({ ...question(), maxFee: '99' })).toBe(await nameOf(question()));
  expect(await nameOf(other)).not.toBe(await nameOf(question()));
  const submit = (asked: object) => ask('submit', { ...asked, name: 'mine', maxFee: '9' });
  const taken = { value: { namespace: 'retail', name: 'mine' } };
  expect([await submit(question()), await submit(question()), await submit(other)]).toMatchObject([
    taken,
    taken,
    { problem: { code: 'AlreadyExists' } },
  ]);
});

test("the form's audience is a Task of SQL, unless it has groups or the planner refuses it", async () => {
  const preview = async (changes: object) => {
    const audience = { expiresSeconds: 3600 };
    return (await ask('preview', question(aTask().asking({ audience, groupBy: undefined, ...changes })))).value;
  };
  const { question: asked, yaml, outlook } = await preview({});
  expect(asked.name).toMatch(/^audience-coffee-/);
  expect(asked.spec).toMatchObject({ class: 'compute', audience: { expiresSeconds: 3600 } });
  expect(outlook.value.noise).toHaveLength(1);
  expect(yaml).toMatch(/-- Audience for coffee\n +SELECT subject/);
  expect(yaml).not.toMatch(/sqlPlan|query/);
  const resolved = await symphony(['resolve', '-f', '-', '--genesis', at('genesis')], { input: yaml });
  expect(resolved).toMatchObject({ code: 0, err: '' });

  created = undefined;
  await ask('submit', asked);
  const { spec } = created as unknown as { spec: TaskSpec };
  expect(resolveTerms(spec, genesis.catalogue, genesis.policy, 0).ok).toBe(true);

  expect((await preview({ groupBy: 'age_group' })).question.spec.query.groupBy).toBe('age_group');
  const where = [{ attribute: 'purchase_day', from: '2017-03-01', until: '2017-03-03' }];
  expect((await preview({ where })).outlook.problem.message).toContain('at least 7 days');
});

test('a question is saved as a file, is replaced only on request, and stays in its folder', async () => {
  const save = (name: string, sql: string, replace = false) => ask('save', { name, sql, replace });
  const file = (name: string): string => at(`symphony/questions/${name}.sql`);
  expect((await ask('saved')).value.questions).toEqual([]);
  await save('Käse: by age', 'SELECT 1');
  expect(await save('Käse: by age', 'SELECT 1')).toHaveProperty('value');
  expect(await save('Käse: by age', 'SELECT 2')).toMatchObject({ problem: { code: 'AlreadyExists' } });
  await save('Käse: by age', 'SELECT 3', true);
  expect(readFileSync(file('Käse: by age'), 'utf8')).toBe('SELECT 3\n');
  for (const name of ['', '../up', 'a/b', 'a\0', 'ä'.repeat(101)])
    expect([await save(name, ''), await ask('forget', { name })]).toMatchObject([
      { problem: { code: 'NameInvalid' } },
      { problem: { code: 'NameInvalid' } },
    ]);
  writeFileSync(file('notepad'), Buffer.from('\uFEFFSELECT 4', 'utf16le'));
  writeFileSync(file('latin'), Buffer.from('-- Käse', 'latin1'));
  expect((await ask('forget', { name: 'Käse: by age' })).value).toMatchObject({
    questions: [{ name: 'notepad', sql: 'SELECT 4' }],
    unreadable: [expect.stringContaining('latin.sql is not in UTF-8')],
  });
});

test.each([
  { budget: '2,5' },
  { budget: '101' },
  { within: '0' },
  { within: '101%' },
  { questions: '1.5' },
  { quorum: '1.5' },
])('the setting %j asks nothing', async (setting) => {
  const usual = {
    sql: '',
    namespace: 'retail',
    usage: 'analytics',
    budget: '',
    within: '',
    quorum: '',
    fresh: false,
  };
  expect(await ask('ask', { ...usual, ...setting, id: 'a', maxFee: '1' })).toMatchObject({
    problem: { code: 'Usage' },
  });
  expect(await ask('asking', { id: 'a' })).toEqual({ value: null });
});

test.each<[object, object, string]>([
  [{ namespace: 'My team' }, {}, '"Namespace" takes'],
  [{ name: 'Coffee!' }, {}, '"Name" takes'],
  [{ maxFee: 'ten' }, {}, 'highest fee'],
  [{}, { privacy: { epsilon: '0.5', minimumResultCardinality: 0 } }, '"Smallest group"'],
  [{}, { coordination: { quorum: 1.5 } }, '"Fewest Vaults"'],
  [{}, { query: { domain: 'retail.purchase', audience: { expiresSeconds: 91 * 86_400 } } }, '1 to 90 days'],
  [{}, { query: { domain: 'retail.purchase', where: [{ attribute: 'day', from: '20170-01-01' }] } }, 'two days'],
])("the form's fault %j %j is worded by its field", async (fields, spec, words) => {
  const { problem } = await ask('preview', { ...question(), ...fields, spec: { ...question().spec, ...spec } });
  expect(problem).toEqual({ code: 'Usage', message: expect.stringContaining(words) });
});

test("the masters' refusals name the form's fields", async () => {
  const audience = aTask().asking({ audience: { expiresSeconds: 3600 } });
  const refusalOf = async (asked: object) => (await ask('preview', asked)).value.outlook.problem.message;
  expect(await refusalOf({ ...question(audience), maxFee: '0.1' })).toMatch(
    /above "Highest fee" 0.1 SYM. Raise "Highest/,
  );
  expect(await refusalOf(question(audience.usage('analytics')))).toBe(
    'The question is not valid: an audience is for usage marketing, not analytics.',
  );
});

test('the editor quotes an error in percent and the questions to come', async () => {
  const usual = {
    sql: 'SELECT count(*) FROM purchase',
    namespace: 'retail',
    usage: 'analytics',
    quorum: '',
    fresh: false,
  };
  const quoted = async (settings: object) =>
    (await ask('quote', { ...usual, budget: '', within: '', ...settings })).value.estimate;
  const people = { sql: 'SELECT count(DISTINCT subject) FROM purchase' };
  expect((await quoted(people)).findsBounds).toBe(false);
  expect((await quoted({ ...people, within: '2 %' })).findsBounds).toBe(true);
  const takes = async (settings: object): Promise<number> => Number.parseFloat((await quoted(settings)).budget.takes);
  expect(await takes({})).toBe(10);
  expect(await takes({ questions: '200' })).toBeLessThanOrEqual(2);
});

test('S1: the form offers an attribute that came after the genesis', async () =>
  expect((await ask('choices')).value.domains[0].attributes.at(-1)).toMatchObject({ name: 'spend', kind: 'number' }));

test('B2: the budget comes back at the end of every fourth epoch', async () =>
  expect((await ask('preview', question())).value.outlook.value.budget.value.returnsAt).toBe(
    '2026-01-01T08:00:00.000Z',
  ));

test.each([
  [
    'masters',
    [
      { message: expect.stringContaining('Two of three') },
      { mood: 'good' },
      { mood: 'good' },
      { reason: 'MasterAway' },
    ],
  ],
  ['settlement', [{ name: 'Master 1', reason: 'GasLow' }]],
  [
    'vaults',
    [
      { name: 'alder/shoppers', mood: 'bad', reason: 'StorageFull' },
      { name: 'birch/orphan', mood: 'bad', reason: 'AgentStopped' },
      { name: 'cedar/tended', mood: 'good' },
    ],
  ],
])('what is wrong with the %s comes with its reason', async (route, value) =>
  expect(await ask(route)).toMatchObject({ value }),
);
