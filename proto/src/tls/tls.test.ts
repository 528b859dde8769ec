import { randomBytes } from 'node:crypto';
import { credentials, Server, status, type ChannelCredentials } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { create } from '@bufbuild/protobuf';
import { createAuthority, issueCertificate, type Authority, type TlsIdentity } from './authority.ts';
import { Masters, StatusReplySchema } from '../gen/scs/v1/masters_pb.ts';
import { grpcClient, serviceDefinition } from '../grpc.ts';
import {
  callerIdentity,
  clientCredentials,
  enterpriseIdentity,
  masterIdentity,
  serverCredentials,
  type Authorities,
} from './tls.ts';
import { withoutExpiry } from './trust-anchor.ts';

const acme = enterpriseIdentity(`0x${'a'.repeat(64)}`);
const evil = enterpriseIdentity(`0x${'e'.repeat(64)}`);
const parts = new Map<string, { seed: string; authority: Authority; tls: TlsIdentity }>();
let server: Server;
let port: number;
const authorities = new Map<string, string>();
const now = new Date(Date.UTC(2026, 0, 1));

/** Starts a server that answers with its caller's identity. */
const serve = async (tls: TlsIdentity, known: Authorities): Promise<{ server: Server; port: number }> => {
  const started = new Server();
  started.addService(serviceDefinition(Masters), {
    status: (call: Parameters<typeof callerIdentity>[0], done: (error: null, reply: unknown) => void) =>
      done(null, create(StatusReplySchema, { genesis: callerIdentity(call, known) ?? 'nobody' })),
  });
  return await new Promise((resolve, reject) =>
    started.bindAsync('127.0.0.1:0', serverCredentials(tls, known), (error, bound) =>
      error ? reject(error) : resolve({ server: started, port: bound }),
    ),
  );
};

beforeAll(async () => {
  for (const identity of [masterIdentity(0), masterIdentity(1), acme, evil]) {
    const seed = randomBytes(32).toString('hex');
    const authority = await createAuthority(seed, identity, now, 10);
    parts.set(identity, { seed, authority, tls: await issueCertificate(authority, seed, identity, now, 10) });
    authorities.set(identity, authority.certificatePem);
  }
  ({ server, port } = await serve(parts.get(masterIdentity(0))!.tls, authorities));
});
afterAll(() => server.forceShutdown());

const askWith = async (channel: ChannelCredentials, at = port) => {
  const client = grpcClient(Masters, `127.0.0.1:${at}`, channel);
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

test("N10: an authority's own date ends nothing, so that its key can always issue a new certificate", async () => {
  const seed = randomBytes(32).toString('hex');
  const longAgo = new Date(Date.UTC(2010, 0));
  const authority = await createAuthority(seed, acme, longAgo, 10);
  const known = new Map([[acme, authority.certificatePem]]);
  const renewed = await issueCertificate(authority, seed, acme, now, Infinity);
  const vault = await serve(renewed, known);
  onTestFinished(() => vault.server.forceShutdown());
  const askVault = (tls: TlsIdentity) => askWith(clientCredentials(tls, known, acme), vault.port);
  expect(await askVault(renewed)).toBe(acme);

  // These callers trust the Vault, so it is the Vault that refuses them.
  const callAs = ({ certificatePem, keyPem }: TlsIdentity) => {
    const files = [withoutExpiry(authority.certificatePem), keyPem, certificatePem].map((pem) => Buffer.from(pem));
    return askWith(
      credentials.createSsl(files[0], files[1], files[2], { checkServerIdentity: () => undefined }),
      vault.port,
    );
  };
  expect(await callAs(renewed)).toBe(acme);
  await expect(callAs(await issueCertificate(authority, seed, acme, longAgo, 10))).rejects.toMatchObject(REFUSED);
  const otherSeed = randomBytes(32).toString('hex');
  const foreign = await issueCertificate(await createAuthority(otherSeed, acme, now, 10), otherSeed, acme, now, 10);
  await expect(callAs(foreign)).rejects.toMatchObject(REFUSED);
});

test('N10: a server refuses a caller without a certificate', async () => {
  const authority = Buffer.from(authorities.get(masterIdentity(0))!);
  const anonymous = credentials.createSsl(authority, null, null, { checkServerIdentity: () => undefined });
  await expect(askWith(anonymous)).rejects.toMatchObject(REFUSED);
});
