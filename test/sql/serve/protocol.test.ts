/** The wire protocol under clients that are wrong, slow or broken. */
import * as fc from 'fast-check';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { frame, int16, int32, list, string, value } from '@scs/pg-server/internal/wire/messages.ts';
import { beginExchange, verifierOf } from '@scs/pg-server/internal/wire/scram.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { cancel, outline, query, RawClient, signedIn, startup, untyped } from './raw-client.ts';
import { connectTo, serveSimulated, type Served, type TestClient } from './served.ts';

const ending = new AsyncDisposableStack();
let served: Served;
let bystander: TestClient;
beforeAll(async () => {
  served = await serveSimulated(ending, 10);
  bystander = await served.connect();
});
const expectNoHarm = async (): Promise<void> => {
  expect(await bystander.rows('SELECT 1')).toEqual([[1]]);
  expect([served.logged, served.requests]).toEqual([[], []]);
};
afterEach(expectNoHarm);
afterAll(() => ending.disposeAsync());

const parse = (sql: string, name = ''): Buffer => frame('P', string(name), string(sql), int16(0));
const bind = (values: readonly string[] = [], portal = '', statement = ''): Buffer =>
  frame(
    'B',
    string(portal),
    string(statement),
    int16(0),
    list(values, (text) => value(Buffer.from(text))),
    int16(0),
  );
const execute = (rows = 0, portal = ''): Buffer => frame('E', string(portal), int32(rows));
const SYNC = frame('S');
const GOODBYE = frame('X');
const stateOf = async (pid: number): Promise<unknown> =>
  (await bystander.rows('SELECT state FROM pg_stat_activity WHERE pid = $1', pid))[0]?.[0];

describe('signing in', () => {
  test('the example of RFC 7677', () => {
    const verifier = verifierOf('pencil', Buffer.from('W22ZaJ0SNY7soEsUEjb6gQ==', 'base64'));
    const client = 'rOprNGfwEbeRWgbNEkqO';
    const server = '%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0';
    const { finish } = beginExchange(verifier, `n,,n=user,r=${client}`, server);
    const proof = 'p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=';
    expect(finish(`c=biws,r=${client}${server},${proof}`)).toBe('v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=');
    expect(() => finish(`c=biws,r=${client},${proof}`)).toThrow('not valid');
  });

  test.each([
    [{ password: 'a-guess' }, '28P01'],
    [{ options: '-c TimeZone=Mars/Olympus' }, '22023'],
    [{ options: '-c role=postgres' }, '42501'],
    [{ options: '-c scs.cap=1000' }, '42704'],
  ])('%o gives %s', (config, code) => expect(served.connect(config)).rejects.toMatchObject({ code }));

  test.each([
    ['a query before the password', [startup(), query('SELECT 1')], 'RE(08P01)'],
    ['protocol 2', [startup(2 << 16)], 'E(0A000)'],
    ['a request of a browser', [Buffer.from('GET / HTTP/1.1\r\n\r\n')], 'E(08P01)'],
  ])('%s', async (_, bytes, expected) => {
    using client = new RawClient(served.port);
    expect(outline(await client.send(...bytes).until())).toBe(expected);
  });

  test('TLS is declined, and a newer protocol is negotiated down', async () => {
    using client = new RawClient(served.port);
    expect(String(await client.send(untyped(int32(80_877_103))).take(1))).toBe('N');
    expect(outline(await client.signIn(startup((3 << 16) + 2, '_pq_.novelty', 'on')))).toMatch(/^vRRS+KZ$/);
  });

  test('silent sockets make room for a client, and one client too many is told so', async () => {
    const port = await served.listen({ connections: 1 });
    using silent = new RawClient(port);
    await silent.send(startup()).until('R');
    using _ = await signedIn(port);
    expect(outline(await silent.until())).toBe('E(57014)');
    await expect(connectTo(ending, served.url, { port })).rejects.toMatchObject({ code: '53300' });
  });
});

test.each([
  ['an empty query', [query(' -- nothing')], 'IZ'],
  ['rows in pieces', [parse('VALUES (1), (2), (3)'), bind(), execute(2), execute(2), SYNC], '12DDsDCZ'],
  ['nothing counts between an error and Sync', [parse('SELEC'), bind(), query('SELECT 1'), SYNC], 'E(42601)Z'],
  ['a missing parameter', [parse('SELECT $1::int'), bind(), SYNC], '1E(08P01)Z'],
  ['a wrong parameter', [parse('SELECT $1::int'), bind(['x']), execute(), SYNC], '12E(22P02)Z'],
  ['a name twice', [parse('SELECT 1', 'a'), parse('SELECT 2', 'a'), SYNC], '1E(42P05)Z'],
  ['an unknown portal', [execute(0, 'none'), SYNC], 'E(34000)Z'],
  ['a text that is not UTF-8', [frame('Q', Buffer.from([0xe9, 0]))], 'E(22021)Z'],
  ['Describe never pays', [parse('SELECT count(*) FROM purchase'), bind(), frame('D', string('P')), SYNC], '12TZ'],
  ['an unknown type', [frame('?')], 'E(08P01)'],
  ['a message of a gigabyte', [Buffer.from('Q'), int32(2 ** 30), Buffer.alloc(200_000)], 'E(08P01)'],
  ['a negative length', [Buffer.from('Q'), int32(-1)], 'E(08P01)'],
])('%s', async (_, bytes, expected) => {
  using client = await signedIn(served.port);
  expect(outline(await client.send(...bytes, GOODBYE).until())).toBe(expected);
});

describe('one connection holds up no other', () => {
  const ENDLESS = 'SELECT pg_sleep(3600)';

  if (LONG_RUN)
    test('a statement that computes without end, until it is cancelled with the right key', async () => {
      using slow = await signedIn(served.port);
      const pid = slow.send(query(ENDLESS)).key.readInt32BE();
      await expect.poll(() => stateOf(pid)).toBe('active');
      await cancel(served.port, Buffer.concat([int32(pid), int32(~slow.key.readInt32BE(4))]));
      expect(await stateOf(pid)).toBe('active');
      await cancel(served.port, slow.key);
      expect(outline(await slow.until('Z'))).toBe('E(57014)Z');
      expect(outline(await slow.send(query('SELECT 1')).until('Z'))).toBe('TDCZ');
    });

  if (LONG_RUN)
    test('statement_timeout ends it too', async () => {
      const client = await served.connect({ statement_timeout: 200 });
      expect((await client.refusal(ENDLESS)).code).toBe('57014');
    });

  test("Superset's Stop ends the connection that it names", async () => {
    using client = await signedIn(served.port);
    const pid = client.key.readInt32BE();
    const [, row] = await client
      .send(query('BEGIN'), query('SELECT pg_backend_pid()'))
      .until('Z')
      .then(() => client.until('Z'));
    expect([row!.body.toString('utf8', 6), await stateOf(pid)]).toEqual([String(pid), 'idle in transaction']);
    expect(await bystander.rows(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE pid='${pid}'`)).toEqual([
      [true],
    ]);
    expect(outline(await client.until())).toBe('E(57P01)');
  });

  test('a client that stops reading loses its connection, and finds out why when it reads again', async () => {
    const port = await served.listen({ stallMs: 100 });
    const observer = await connectTo(ending, served.url, { port });
    using deaf = await signedIn(port);
    deaf.send(...Array.from({ length: 200 }, () => query(`SELECT repeat('x', 500000)`)));
    await expect.poll(() => observer.rows('SELECT count(*)::int FROM pg_stat_activity')).toEqual([[1]]);
    expect(outline(await deaf.until())).toMatch(/^(TDCZ){1,150}E\(08006\)$/);
  });

  test('a statement that is too deep for the parser', async () => {
    const client = await served.connect();
    expect((await client.refusal(`SELECT ${'1+'.repeat(200_000)}1`)).code).toMatch(/^(54|42)/);
    expect(await client.rows('SELECT 2')).toEqual([[2]]);
  });
});

if (LONG_RUN)
  describe('fuzzing', () => {
    const numRuns = Number(process.env['SCS_TEST_FUZZ_RUNS'] ?? 100);
    const name = fc.constantFrom('', '', 'a');
    const statements = `|SELECT 1|SELECT $1::int|SELECT 1/0|VALUES (1), (2)|SELECT * FROM purchase LIMIT $1|SELECT 1; SELECT 2|
    BEGIN|COMMIT|ROLLBACK|SAVEPOINT s|ROLLBACK TO s|DECLARE a CURSOR WITH HOLD FOR SELECT 1|FETCH a|CLOSE ALL|
    DISCARD ALL|SET TIME ZONE 3|COPY (SELECT 1) TO STDOUT|SHOW nothing`;
    const sql = fc.constantFrom(...statements.split('|'));
    const valid = fc.oneof(
      sql.map(query),
      fc.tuple(sql, name).map(([text, as]) => parse(text, as)),
      fc.tuple(fc.array(fc.constantFrom('1', 'x'), { maxLength: 1 }), name, name).map((args) => bind(...args)),
      fc.tuple(fc.integer({ min: -1, max: 2 }), name).map((args) => execute(...args)),
      fc
        .tuple(fc.constantFrom('D', 'C'), fc.constantFrom('S', 'P'), name)
        .map(([type, kind, as]) => frame(type, string(kind + as))),
      fc.constantFrom(SYNC, frame('H'), frame('F'), frame('d')),
    );
    const edits = fc.array(fc.tuple(fc.nat(), fc.oneof(fc.constantFrom(0, 1, 127, 255), fc.nat(255))), {
      maxLength: 2,
    });
    const damaged = (bytes: Buffer, changes: readonly (readonly [number, number])[], from: number): Buffer => {
      const copy = Buffer.from(bytes);
      for (const [at, byte] of copy.length > from ? changes : []) copy[from + (at % (copy.length - from))] = byte;
      return copy;
    };

    test('messages in any order, with damaged bodies, get whole answers and leave the connection usable', () =>
      fc.assert(
        fc.property(
          fc.array(fc.tuple(valid, fc.oneof(fc.constant([]), edits)), { minLength: 4, maxLength: 16 }),
          async (script) => {
            using client = await signedIn(served.port);
            const bytes = script.map(([message, changes]) => damaged(message, changes, 5));
            const answers = outline(
              await client.send(...bytes, SYNC, query('ROLLBACK'), query('SELECT 1'), GOODBYE).until(),
            );
            expect(answers).toMatch(/ZCS*ZTDCZ$/);
            expect(answers).not.toMatch(/XX000|54000/);
          },
        ),
        { numRuns },
      ));

    test('damaged frames and sign-ins end one connection, and nobody gets in', () => {
      const first = frame('p', string('SCRAM-SHA-256'), value(Buffer.from('n,,n=,r=nonce')));
      const signIn = Buffer.concat([
        startup(),
        first,
        frame('p', Buffer.from(`c=biws,r=nonce,p=${btoa('x'.repeat(32))}`)),
      ]);
      return fc.assert(
        fc.property(edits, fc.array(valid, { minLength: 1 }), edits, async (early, messages, late) => {
          using stranger = new RawClient(served.port);
          stranger.socket.end(Buffer.concat([damaged(signIn, early, 0), query('SELECT 1')]));
          expect(outline(await stranger.until())).not.toMatch(/[KZ]|XX000/);
          using client = await signedIn(served.port);
          client.socket.end(damaged(Buffer.concat(messages), late, 0));
          expect(outline(await client.until())).not.toContain('XX000');
        }),
        { numRuns },
      );
    });
  });
