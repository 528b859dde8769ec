import { Readable } from 'node:stream';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { SubjectSet, type SnapshotInput } from '@scs/protocol/task';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { authoritiesOf, grpcClient, VaultNode, type GrpcClient } from '@scs/proto';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import {
  anotherCertificate,
  certify,
  trustingCredentials,
  vaultClient,
  type Parties,
} from '@scs/proto/testing/parties.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { TaskFollower } from './tasks/follower.ts';
import type { VaultStore } from './store/vault-store.ts';
import { aGroup, genesisFor, OTHERS, OURS } from './testing/a-group.ts';
import { serveVault, type ServedVault } from './testing/a-server.ts';
import { SliceEnclave } from './testing/a-slice.ts';
import { aFolder, bought, granted, openStore } from './testing/a-store.ts';
import { writeFilledStore } from './testing/filled-store.ts';

const SUBJECTS = Array.from({ length: 500 }, (_, i) => `household-${i}`);
let store: VaultStore;
let masters: WorldMasters;
let server: ServedVault;
let tls: Parties;
let remove: () => Promise<void>;
const calls: string[] = [];
const clients: GrpcClient<typeof VaultNode>[] = [];

beforeEach(async () => {
  const { folder, remove: removeFolder } = await aFolder();
  remove = removeFolder;
  tls = await certify(genesisFor(4));
  await writeFilledStore(folder, SUBJECTS.map(bought), SUBJECTS.map(granted), { vault: OURS });
  store = await openStore(folder, { vault: OURS });
  const group = aGroup(store, tls.genesis);
  ({ masters } = group);
  server = await serveVault(tls, group.context, { onCall: (method, code) => calls.push(`${method} ${code}`) });
  const uid = masters.world.submit(aTask().asking().named('served'));
  await new TaskFollower({ ...group.context, masters, log: silent }).reconcile(masters.world.task(uid));
  masters.world.answer(uid, OTHERS);
});
afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await server.close();
  await store.close();
  await remove();
  calls.length = 0;
});
const uid = aTask().asking().named('served').uid;
const clientOf = (name: 'alder' | 'birch'): GrpcClient<typeof VaultNode> => {
  const client = vaultClient(tls, server, name);
  clients.push(client);
  return client;
};

test('A2: over mutual TLS, a slice is opened in chunks and released, by its own enterprise', async () => {
  const enclave = await SliceEnclave.start(masters.world.genesisDigest);
  masters.world.block(enclave.ready(uid));
  const client = clientOf('alder');
  const { input, files } = await enclave.receive(
    client.openSlice({ task: uid, sealKey: enclave.sealKey, readsRanges: true }),
    masters.world.task(uid).envelope!,
  );
  const snapshot = input as SnapshotInput;
  expect(SubjectSet.fromBytes(files).size).toBe(SUBJECTS.length);
  const { output: _, ...request } = await enclave.compute(uid, snapshot, [1n, 2n, 3n]);
  const reply = await client.release(request);
  expect(reply).toMatchObject({ code: '', height: masters.world.height });
  expect(calls).toEqual(['OpenSlice OK', 'Release OK']);
  for (const task of [uid, 'unknown']) expect(await client.sizeSlice({ task })).toMatchObject({ pods: 1 });
  expect(await client.health({})).toMatchObject({ ready: true, publicKey: store.keys.publicKey });
});

test('B8: a Vault that waits for its records opens no slice', async () => {
  const enclave = await SliceEnclave.start(masters.world.genesisDigest);
  masters.world.block(enclave.ready(uid));
  await using restored = await serveVault(
    tls,
    { ...aGroup(store, tls.genesis).context, masters },
    { lacksRecords: () => true },
  );
  const client = vaultClient(tls, restored);
  clients.push(client);
  const opening = client.openSlice({ task: uid, sealKey: enclave.sealKey, readsRanges: true });
  await expect(Readable.from(opening).toArray()).rejects.toThrow('NotReady');
});

test('S1: a health reply names changed sources only together with their loading', async () => {
  let digest = 'before';
  const changing = await serveVault(tls, aGroup(store, tls.genesis).context, {
    health: () => {
      const reason = digest === 'before' ? 'Serving' : 'Importing';
      queueMicrotask(() => (digest = 'after'));
      return { ready: true, reason, message: '' };
    },
    sources: () => ({ digest, sources: [] }),
  });
  const client = vaultClient(tls, changing, 'alder');
  const { reason, sources } = await client.health({});
  client.close();
  await changing.close();
  expect([reason, JSON.parse(sources).digest]).toEqual(['Serving', 'before']);
});

test('N10: another enterprise gets nothing; a refusal says its code; rubbish is refused', async () => {
  const stranger = clientOf('birch');
  const read = async (client: GrpcClient<typeof VaultNode>, sealKey: string): Promise<unknown> => {
    try {
      for await (const chunk of client.openSlice({ task: uid, sealKey })) return chunk;
      return undefined;
    } catch (error) {
      return error;
    }
  };
  expect(await read(stranger, 'ab'.repeat(32))).toMatchObject({ code: 7 });
  await expect(stranger.release({ task: uid })).rejects.toMatchObject({ code: 7 });
  const own = clientOf('alder');
  expect(await read(own, 'ab'.repeat(32))).toMatchObject({
    code: 9,
    details: expect.stringContaining('EnclaveMissing') as unknown,
  });
  expect(await own.release({ task: 'x' })).toMatchObject({ code: 'TaskUnknown', height: 0n });
  const enclave = await SliceEnclave.start(masters.world.genesisDigest);
  masters.world.block(enclave.ready(uid));
  expect(await own.release({ task: uid, sealedOutput: new Uint8Array(12 * 1024 * 1024 + 1) })).toMatchObject({
    code: 'EvidenceInvalid',
  });
  expect(await own.release({ task: uid, sealedOutput: new Uint8Array(64), enc: new Uint8Array(32) })).toMatchObject({
    code: 'SealInvalid',
  });
});

test('C2: during a hold a revocation waits, so the output is stored first and the revocation after it', async () => {
  const enclave = await SliceEnclave.start(masters.world.genesisDigest);
  masters.world.block(enclave.ready(uid));
  const client = clientOf('alder');
  // The hold's timer stands still, so that a slow machine does not outlast it.
  const begin = store.holds.begin.bind(store.holds);
  const pass = store.holds.pass.bind(store.holds);
  const withoutTimer = <T>(work: () => T): T => {
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    try {
      return work();
    } finally {
      vi.useRealTimers();
    }
  };
  store.holds.begin = (task) => withoutTimer(() => begin(task));
  store.holds.pass = () => withoutTimer(pass);
  const { input } = await enclave.receive(
    client.openSlice({ task: uid, sealKey: enclave.sealKey, readsRanges: true, hold: true }),
    masters.world.task(uid).envelope!,
  );
  const revoked = store
    .consent({ subject: SUBJECTS[0]!, usage: 'marketing', state: 'revoked', time: Date.now() })
    .then(() => store.output(uid));
  const { output: _, ...request } = await enclave.compute(uid, input as SnapshotInput, [1n, 2n, 3n]);
  expect(await client.release(request)).toMatchObject({ code: '' });
  expect(await revoked).toMatchObject({ task: uid });
});

if (LONG_RUN)
  test('drain: a call in hand ends, a new one is refused, and then the server is gone', async () => {
    const enclave = await SliceEnclave.start(masters.world.genesisDigest);
    masters.world.block(enclave.ready(uid));
    const client = clientOf('alder');
    const { input } = await enclave.receive(
      client.openSlice({ task: uid, sealKey: enclave.sealKey, readsRanges: true }),
      masters.world.task(uid).envelope!,
    );
    const { output: _, ...request } = await enclave.compute(uid, input as SnapshotInput, [1n, 2n, 3n]);
    const stored = Promise.withResolvers<void>();
    const decided = Promise.withResolvers<void>();
    const submit = masters.submit.bind(masters);
    masters.submit = async (command) => {
      stored.resolve();
      await decided.promise;
      return submit(command);
    };
    const release = client.release(request);
    await stored.promise;
    const closed = server.close();
    await expect(clientOf('alder').health({})).rejects.toMatchObject({ code: 14 });
    decided.resolve();
    expect(await release).toMatchObject({ code: '', height: masters.world.height });
    await closed;
  });

test('N10: another certificate of the enterprise neither opens the Vault nor passes for it', async () => {
  const other = await anotherCertificate(tls.genesis, 'alder');
  const caller = grpcClient(VaultNode, server.address, trustingCredentials(other, authoritiesOf(tls.genesis)));
  const renewedPod = vaultClient({ ...tls, tlsOf: () => other }, server);
  clients.push(caller, renewedPod);
  await expect(caller.health({})).rejects.toThrow('PERMISSION_DENIED');
  await expect(Readable.from(caller.openSlice({ task: uid })).toArray()).rejects.toThrow('PERMISSION_DENIED');
  await expect(renewedPod.health({})).rejects.toThrow('server has another certificate');
});
