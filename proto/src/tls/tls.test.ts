import { randomBytes } from 'node:crypto';
import { credentials, Server, status, type ChannelCredentials } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { create } from '@bufbuild/protobuf';
import { createAuthority, issueCertificate, type Authority, type TlsIdentity } from './authority.ts';
import { Masters, StatusReplySchema } from '../gen/scs/v1/masters_pb.ts';
import { grpcClient, serviceDefinition } from '../grpc.ts';
import { callerIdentity, clientCredentials, enterpriseIdentity, masterIdentity, serverCredentials } from './tls.ts';

const acme = enterpriseIdentity(`0x${'a'.repeat(64)}`);
const evil = enterpriseIdentity(`0x${'e'.repeat(64)}`);
const parts = new Map<string, { seed: string; authority: Authority; tls: TlsIdentity }>();
let server: Server;
let port: number;
const authorities = new Map<string, string>();
const now = new Date(Date.UTC(2026, 0, 1));

beforeAll(async () => {
  for (const identity of [masterIdentity(0), masterIdentity(1), acme, evil]) {
    const seed = randomBytes(32).toString('hex');
    const authority = await createAuthority(seed, identity, now, 10);
    parts.set(identity, { seed, authority, tls: await issueCertificate(authority, seed, identity, now, 10) });
    authorities.set(identity, authority.certificatePem);
  }
  server = new Server();
  server.addService(serviceDefinition(Masters), {
    status: (call: Parameters<typeof callerIdentity>[0], done: (error: null, reply: unknown) => void) =>
      done(null, create(StatusReplySchema, { genesis: callerIdentity(call, authorities) ?? 'nobody' })),
  });
  port = await new Promise((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', serverCredentials(parts.get(masterIdentity(0))!.tls, authorities), (error, bound) =>
      error ? reject(error) : resolve(bound),
    ),
  );
});
afterAll(() => server.forceShutdown());

const askWith = async (channel: ChannelCredentials) => {
  const client = grpcClient(Masters, `127.0.0.1:${port}`, channel);
  try {
    return (await client.status({}, { timeoutMs: 5_000 })).genesis;
  } finally {
    client.close();
  }
};
const ask = (tls: TlsIdentity, expected: string, known = authorities) =>
  askWith(clientCredentials(tls, known, expected));
const REFUSED = { code: status.UNAVAILABLE };

test('N10: the server learns which enterprise calls', async () =>
  expect(await ask(parts.get(acme)!.tls, masterIdentity(0))).toBe(acme));
test('N10: a client refuses a master other than the one it expects', async () =>
  await expect(ask(parts.get(acme)!.tls, masterIdentity(1))).rejects.toMatchObject(REFUSED));
test('N10: an enterprise can not vouch for another, or for a master', async () => {
  const { authority, seed } = parts.get(evil)!;
  expect(await ask(await issueCertificate(authority, seed, acme, now, 10), masterIdentity(0))).toBe('nobody');
  expect(await ask(await issueCertificate(authority, seed, masterIdentity(1), now, 10), masterIdentity(0))).toBe(
    'nobody',
  );
});

test("N10: a client checks the server's identity and its authority, each by itself", async () => {
  const { tls } = parts.get(acme)!;
  const zero = masterIdentity(0);
  const one = masterIdentity(1);
  const swapped = new Map([
    [zero, authorities.get(one)!],
    [one, authorities.get(zero)!],
  ]);
  await expect(ask(tls, one, swapped)).rejects.toThrow(`the server's certificate names ${zero}, expected ${one}`);
  await expect(ask(tls, zero, swapped)).rejects.toMatchObject(REFUSED);
  expect(() => clientCredentials(tls, swapped, evil)).toThrow('no authority is registered');
});

test('N10: a server refuses a certificate that has expired, or whose authority is not registered', async () => {
  const { authority, seed } = parts.get(acme)!;
  const expired = await issueCertificate(authority, seed, acme, new Date(Date.UTC(2020, 0)), 1);
  await expect(ask(expired, masterIdentity(0))).rejects.toMatchObject(REFUSED);

  const otherSeed = randomBytes(32).toString('hex');
  const foreign = await issueCertificate(await createAuthority(otherSeed, acme, now, 10), otherSeed, acme, now, 10);
  await expect(ask(foreign, masterIdentity(0))).rejects.toMatchObject(REFUSED);
});

test('N10: a server refuses a caller without a certificate', async () => {
  const authority = Buffer.from(authorities.get(masterIdentity(0))!);
  const anonymous = credentials.createSsl(authority, null, null, { checkServerIdentity: () => undefined });
  await expect(askWith(anonymous)).rejects.toMatchObject(REFUSED);
});
