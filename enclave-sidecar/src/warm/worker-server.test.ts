import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { status } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import {
  clientCredentials,
  createAuthority,
  enterpriseIdentity,
  grpcClient,
  issueCertificate,
  Worker,
} from '@scs/proto';
import { EnclaveFault } from '../fault.ts';
import { SharedPlaces } from './places.ts';
import { serveWorker, type WorkerOptions } from './worker-server.ts';

const [ours, other] = ['a', 'b'].map((letter) => enterpriseIdentity(`0x${letter.repeat(64)}`)) as [string, string];

/** A warm pod of `ours`, and calls to it by either enterprise. */
const setUp = async (startReport?: WorkerOptions['startReport']) => {
  const now = new Date();
  const authorities = new Map<string, string>();
  const tls = new Map<string, Awaited<ReturnType<typeof issueCertificate>>>();
  for (const identity of [ours, other]) {
    const seed = randomBytes(32).toString('hex');
    const authority = await createAuthority(seed, identity, now, 1);
    authorities.set(identity, authority.certificatePem);
    tls.set(identity, await issueCertificate(authority, seed, identity, now, 1));
  }
  const left: string[] = [];
  const places = new SharedPlaces(async (task, signal) => {
    if (task === 'bad') throw new EnclaveFault('ProgramRefused', 'The module has imports.');
    if (task === 'dead') throw new Error('household-7');
    await once(signal, 'abort');
    left.push(task);
  });
  const server = await serveWorker(places, { listen: '127.0.0.1:0', tls: tls.get(ours)!, authorities, startReport });
  const callerOf = (identity: string) => {
    const client = grpcClient(
      Worker,
      `127.0.0.1:${server.port}`,
      clientCredentials(tls.get(identity)!, authorities, ours),
    );
    onTestFinished(() => client.close());
    return client;
  };
  onTestFinished(() => server.close());
  return { callerOf, left };
};

test('N10: the agent of its enterprise gives a pod several tasks, and takes each away', async () => {
  const { callerOf, left } = await setUp();
  const agent = callerOf(ours);
  expect((await agent.serve({})).task).toBe('');
  expect((await agent.serve({ task: 'aa-1' })).task).toBe('aa-1');
  await agent.serve({ task: 'bb-2' });
  expect((await agent.serve({ task: 'bb-2' })).tasks).toMatchObject([{ task: 'aa-1' }, { task: 'bb-2' }]);
  await agent.leave({ task: 'aa-1' });
  expect(left).toEqual(['aa-1']);
  expect((await agent.serve({})).tasks).toMatchObject([{ task: 'bb-2' }]);
});

test('a task that fails ends alone, and the pod says why until it leaves', async () => {
  const agent = (await setUp()).callerOf(ours);
  for (const task of ['aa-1', 'bad', 'dead']) await agent.serve({ task });
  expect((await agent.serve({})).tasks).toMatchObject([
    { task: 'aa-1', code: '' },
    { task: 'bad', code: 'ProgramRefused', message: 'The module has imports.' },
    { task: 'dead', code: 'Unexpected', message: expect.not.stringContaining('household') },
  ]);
  await agent.leave({ task: 'bad' });
  expect((await agent.serve({})).tasks).toHaveLength(2);
});

test('N10: nobody else does, and a task has a uid', async () => {
  const { callerOf } = await setUp();
  await expect(callerOf(other).serve({ task: 'aa-1' })).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
  await expect(callerOf(ours).serve({ task: '../x' })).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
});

test('A2: only its agent gets a start report, only for a nonce, and only on hardware', async () => {
  const nonce = 'ab'.repeat(32);
  const { callerOf } = await setUp((given) => Promise.resolve({ fault: { code: 'Asked', message: given } }));
  expect((await callerOf(ours).attest({ nonce })).report).toContain(nonce);
  await expect(callerOf(other).attest({ nonce })).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
  await expect(callerOf(ours).attest({ nonce: '' })).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
  const simulated = (await setUp()).callerOf(ours);
  await expect(simulated.attest({ nonce })).rejects.toMatchObject({ code: status.UNIMPLEMENTED });
});
