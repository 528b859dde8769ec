/** N7: real gRPC calls on loopback fail in each way, because only their texts tell the causes apart. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import {
  authoritiesOf,
  createAuthority,
  issueCertificate,
  masterIdentity,
  Peers,
  serverCredentials,
  type TlsIdentity,
} from '@scs/proto';
import { certify } from '@scs/proto/testing/parties.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import { errorFields } from '@scs/runtime';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { freePort } from '@scs/runtime/testing/ports.ts';
import { connectPeer, peersService, type PeersApi } from '../api/peers.ts';
import { serve } from '../api/serve.ts';
import { linkFaultOf } from './link-fault.ts';
import type { PeerTip } from './peers.ts';

const { genesis, identities } = await certify(aGenesis());
const authorities = authoritiesOf(genesis);
const tlsOf = (master: number): TlsIdentity => identities.get(masterIdentity(master))!;
const LINKS = [
  { to: 1, state: 'heard' },
  { to: 2, state: 'refused' },
];

/** Master 1 polls master 0 at this port. */
const poll = (port: number, tls = tlsOf(1)): Promise<PeerTip> => {
  const peer = connectPeer(0, `127.0.0.1:${port}`, tls, authorities);
  onTestFinished(() => peer.close());
  return peer.last();
};

const aMaster = async (master: number, admits = true): Promise<number> => {
  const api = {
    log: { last: (): PeerTip => ({ certificate: undefined, time: 1, condition: '', links: LINKS }) },
  } as PeersApi;
  const methods = peersService(api, { authorities, admits: () => admits, withinRate: () => true, logger: silent });
  const server = await serve('127.0.0.1:0', serverCredentials(tlsOf(master), authorities), authorities, 64, [
    { service: Peers, methods },
  ]);
  onTestFinished(() => server.stop());
  return server.port;
};

const aSocket = async (onConnection: (socket: Socket) => void): Promise<number> => {
  const server = createServer((socket) => onConnection(socket.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
};

const aStranger = async (): Promise<TlsIdentity> => {
  const { seed } = masterKey(7);
  const since = new Date(Date.now() - 60_000);
  return issueCertificate(await createAuthority(seed, masterIdentity(1), since, 1), seed, masterIdentity(1), since, 1);
};

test("a poll's answer has the peer's links", async () =>
  expect(await poll(await aMaster(0))).toMatchObject({ links: LINKS }));

test.each<[string, string, () => Promise<PeerTip>]>([
  ['nothing listens', 'refused', async () => poll(await freePort())],
  ['a load balancer has no backend', 'closed', async () => poll(await aSocket((socket) => socket.destroy()))],
  ['the traffic is dropped', 'timeout', async () => poll(await aSocket((socket) => socket.resume()))],
  ["the address is another master's", 'wrong_certificate', async () => poll(await aMaster(2))],
  ['the caller is not let in', 'not_accepted', async () => poll(await aMaster(0, false))],
  ["the caller's key is not in the genesis", 'closed', async () => poll(await aMaster(0), await aStranger())],
])('%s: %s', async (_, fault, call) => {
  const message = await call().then(
    () => 'it answers',
    (error: unknown) => errorFields(error).message,
  );
  expect(linkFaultOf(message), message).toBe(fault);
});

test.each([
  ['14 UNAVAILABLE: Name resolution failed for target dns:master-0.north.example:443', 'name_unknown'],
  ['14 UNAVAILABLE: No connection established. Last error: Error: connect EHOSTUNREACH 192.0.2.1:443', 'no_route'],
  ['13 INTERNAL: Response message parsing error', 'failed'],
])('a text that loopback does not give: %s', (message, fault) => expect(linkFaultOf(message)).toBe(fault));
