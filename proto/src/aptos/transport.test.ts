import { createServer, validateHeaderValue } from 'node:http';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test } from 'vitest';
import { close, listen } from '@scs/runtime';
import { skippingClock } from '@scs/runtime/testing/fake-clock.ts';
import { connectAptos, senderOf } from './connect.ts';
import { Cookies } from './cookies.ts';
import { aptosTransport, type TransportOptions } from './transport.ts';

test.each([
  [['a=1; Path=/; HttpOnly', 'b="x=="'], 'a=1; b="x=="'],
  [['a=1', 'a=2'], 'a=2'],
  [['a=1', 'a=; Max-Age=0'], undefined],
  [['a=1; expires=Thu, 01 Jan 1970 00:00:00 GMT'], undefined],
  [['a=1; Expires=Thu, 01 Jan 1970 00:00:00 GMT; max-age=9'], 'a=1'],
  [['a=1; Max-Age=1', 'b=1;max-age=2', 'c=1; max-age=-10', 'd=1; max-age=10'], 'b=1; d=1'],
  [['a=1;Expires=Thu, 01 Jan 1970 00:00:02 GMT; Path=/', 'b=1; Expires=Thu, 01 Jan 1970 00:00:03 GMT'], 'b=1'],
  [['  a= 1 ; Expires=never', 'b c=1'], 'a=1'],
  [['nameless', '=1', `a=${'x'.repeat(5_000)}`], undefined],
])('cookies, case %#', (lines, header) => {
  const cookies = new Cookies();
  cookies.store(lines, 1_000);
  expect(cookies.header(2_000)).toBe(header);
});

test('the seventeenth cookie replaces the one that was set longest ago', () => {
  const cookies = new Cookies();
  cookies.store(
    Array.from('abcdefghijklmnopaq', (name) => `${name}=`),
    0,
  );
  expect(cookies.header(0)?.replaceAll(/\W/g, '')).toBe('cdefghijklmnopaq');
});

test('any cookies give a valid header of at most 16', async () => {
  const line = fc.tuple(fc.string({ maxLength: 3 }), fc.oneof(fc.string(), fc.string({ unit: 'binary' })));
  await fc.assert(
    fc.property(fc.array(line, { maxLength: 200, size: 'max' }), (pairs) => {
      const cookies = new Cookies();
      cookies.store(
        pairs.map((pair) => pair.join('=')),
        0,
      );
      const header = cookies.header(0) ?? '';
      validateHeaderValue('cookie', header);
      expect(header.split(';').length).toBeLessThanOrEqual(16);
    }),
  );
});

/** The answers show these versions in turn, and then the last one. */
const aBalancer = async (...versions: number[]) => {
  const clock = skippingClock();
  const cookies: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    const version = versions[cookies.length] ?? versions.at(-1);
    cookies.push(request.headers.cookie);
    const ledger = { 'x-aptos-ledger-version': version, 'x-aptos-ledger-timestampusec': clock.now() * 1_000 };
    response.writeHead(200, { ...ledger, 'set-cookie': `node=${version}` }).end(String(version));
  });
  const url = `http://127.0.0.1:${await listen(server, { host: '127.0.0.1', port: 0 })}/v1`;
  onTestFinished(() => close(server));
  const client = aptosTransport({ timeoutMs: 30_000, isPatient: false, clock });
  return { clock, cookies, read: async () => (await client.provider({ url, method: 'GET' })).data };
};

test('it keeps a cookie until that leads to an older ledger', async () => {
  const { read, cookies } = await aBalancer(7, 6, 8, 8);
  expect([await read(), await read(), await read()]).toEqual([7, 8, 8]);
  expect(cookies).toEqual([undefined, 'node=7', undefined, 'node=8']);
});

test('one false version blocks reads only until a much later ledger disproves it', async () => {
  const { read, clock } = await aBalancer(10 ** 15, 7);
  await read();
  await expect(read()).rejects.toThrow('stays behind');
  await clock.sleep(120_000);
  expect(await read()).toBe(7);
});

interface Reply {
  readonly status?: number;
  readonly version?: number;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  /** The server moves the clock by this much, and then breaks the connection. */
  readonly lostAfterMs?: number;
}

/** Gives these replies in turn, and then the last one. It notes the time of each request. */
const aNode = async (replies: readonly Reply[], options: Partial<TransportOptions> = {}) => {
  const clock = skippingClock(0);
  const times: number[] = [];
  const said: string[] = [];
  const authorizations: (string | undefined)[] = [];
  const server = createServer((request, response) => {
    const { status = 200, version, body = {}, headers, lostAfterMs } = replies[times.length] ?? replies.at(-1)!;
    times.push(clock.now());
    authorizations.push(request.headers.authorization);
    if (lostAfterMs !== undefined) return void clock.sleep(lostAfterMs).then(() => request.socket.destroy());
    response.writeHead(status, { ...headers, 'x-aptos-ledger-version': version ?? '' }).end(JSON.stringify(body));
  });
  const url = `http://127.0.0.1:${await listen(server, { host: '127.0.0.1', port: 0 })}/v1`;
  onTestFinished(() => close(server));
  const all = { timeoutMs: 30_000, isPatient: true, clock, say: (line: string) => said.push(line), ...options };
  const client = aptosTransport(all);
  const ask = (path = '', params = {}) => client.provider({ url: `${url}${path}`, method: 'GET', params });
  return { ask, times, said, authorizations, clock, options: { ...all, url } };
};

describe('a lagging node', () => {
  const committed = (version: number) => ({ type: 'user_transaction', version });

  test.each<[string, Reply, Reply, object, boolean]>([
    ['the same version', { version: 7 }, { version: 7 }, {}, false],
    ['no version', { version: 7 }, {}, {}, false],
    ['an older state', { version: 7 }, { version: 6 }, {}, true],
    ['an older abort', { version: 7 }, { version: 6, status: 400 }, {}, true],
    ['an older absence', { version: 7 }, { version: 6, status: 404 }, {}, true],
    ['an acceptance', { version: 7 }, { version: 6, status: 202 }, {}, false],
    ['an older ledger in its body', { version: 7 }, { version: 7, body: { ledger_version: '6' } }, {}, true],
    ['a named version', { version: 7 }, { version: 6 }, { ledger_version: 5 }, false],
    ['no such version', {}, { status: 404, body: { error_code: 'version_not_found' } }, { ledger_version: 5 }, true],
    ['a committed transaction', { version: 7 }, { version: 6, body: committed(5) }, {}, false],
    ['a state before a known commit', { version: 5, body: committed(7) }, { version: 6 }, {}, true],
    ['a state before some other number', { version: 5, body: { version: 7 } }, { version: 6 }, {}, false],
  ])('that shows %s', async (_, first, second, params, isAskedAgain) => {
    const { ask, times } = await aNode([first, second, { version: 9 }]);
    await ask();
    await ask('', params);
    expect(times).toHaveLength(isAskedAgain ? 3 : 2);
  });

  test.each([
    [false, [0, 0, 50, 150, 350, 750, 1_550], 0],
    [true, [0, 0, 50, 150, 350, 750, 1_550, 3_050, 6_050, 9_050, 15_050, 21_050, 30_050], 6],
  ])('is given up, with the patience %s, after requests at %j', async (isPatient, expected, lines) => {
    const { ask, times, said } = await aNode([{ version: 7 }, { version: 6 }], { isPatient });
    await ask();
    await expect(ask()).rejects.toMatchObject({ name: 'TransportError', message: expect.stringMatching(/version 7$/) });
    expect([times.slice(1), said.length]).toEqual([expected, lines]);
  });

  test.each([
    [120_000, 200_000, 3],
    [120_001, 200_000, 2],
    [200_000, 120_000, 3],
  ])('whose ledger is %i ms later, by the clock %i ms, takes %i requests', async (chainMs, clockMs, requests) => {
    const later = { version: 6, body: { ledger_timestamp: `${chainMs * 1_000}` } };
    const { ask, times, clock } = await aNode([{ version: 7 }, later, { version: 7 }]);
    await ask();
    await clock.sleep(clockMs);
    await ask();
    expect(times).toHaveLength(requests);
  });
});

describe('a failing node', () => {
  test.each([408, 500, 502, 503, 504])('is asked again after %i', async (status) => {
    const { ask, times } = await aNode([{ status }, {}]);
    expect([(await ask()).status, times]).toEqual([200, [0, 100]]);
  });

  const limit = (seconds: number): Reply => ({ status: 429, headers: { 'retry-after': `${seconds}` } });
  test.each<[string, boolean, string, Reply[], number | string, number[], number]>([
    ['502', true, '', [{ status: 502 }], 502, [0, 100, 400, 1_400, 3_400], 2],
    ['502', false, '', [{ status: 502 }], 502, [0], 0],
    ['502', true, '/transactions', [{ status: 502 }], 502, [0], 0],
    ['501', true, '', [{ status: 501 }], 501, [0], 0],
    ['a reset', true, '', [{ lostAfterMs: 0 }, {}], 200, [0, 100], 0],
    ['a reset', true, '/transactions', [{ lostAfterMs: 0 }, {}], 'TransportError', [0], 0],
    ['a reset before two timeouts', true, '', [{ lostAfterMs: 59_999 }, {}], 200, [0, 60_099], 1],
    ['a reset after two timeouts', true, '', [{ lostAfterMs: 60_000 }, {}], 'TransportError', [0], 0],
    ['a redirect', true, '', [{ status: 307 }, {}], 'TransportError', [0], 0],
    ['a pause of 45 s', true, '', [limit(45), {}], 200, [0, 45_000], 1],
    ['a pause of 46 s', true, '', [limit(46), {}], 'RateLimited', [0], 0],
    ['a pause', false, '', [limit(1), {}], 429, [0], 0],
    ['a pause', true, '/transactions', [limit(1), {}], 429, [0], 0],
  ])('with %s, the patience %s and the path %j', async (_, isPatient, path, replies, expected, asked, lines) => {
    const { ask, times, said } = await aNode(replies, { isPatient });
    const outcome = await ask(path).then(
      ({ status }) => status,
      ({ name }: Error) => name,
    );
    expect([outcome, times, said.length]).toEqual([expected, asked, lines]);
  });
});

test('a client sends its API key, and keeps one sender', async () => {
  const { options, authorizations } = await aNode([{}]);
  const clients = [connectAptos({ ...options, apiKey: 'key' }), connectAptos(options)];
  for (const aptos of clients) await aptos.getLedgerInfo();
  expect(authorizations).toEqual(['Bearer key', undefined]);
  expect(new Set([...clients, ...clients].map(senderOf)).size).toBe(2);
});
