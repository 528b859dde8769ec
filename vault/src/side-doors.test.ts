/**
 * Tests side channels (B4, K1). Neighbouring data must give the same unsealed output, order, timing
 * and price, and the same size of sealed output.
 */
import { expect, onTestFinished, test } from 'vitest';
import { encodeCommand } from '@scs/protocol/log';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { GrpcClient, VaultNode } from '@scs/proto';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { certify, vaultClient, type Parties } from '@scs/proto/testing/parties.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { TaskFollower } from './tasks/follower.ts';
import { startHealth, type VaultProbes } from './health.ts';
import type { SealedPart } from './tasks/open-slice.ts';
import type { ReleaseContext } from './tasks/release.ts';
import { aGroup, genesisFor, OTHERS, OURS } from './testing/a-group.ts';
import { serveVault } from './testing/a-server.ts';
import { SliceEnclave } from './testing/a-slice.ts';
import { bought, fill, granted } from './testing/a-store.ts';
import { aStore } from './testing/store-for-test.ts';

/**
 * The Vault's own lines of /metrics: which steps and how often. How long one took is the machine's
 * doing; its classes are coarse for that.
 */
const metricsOf = async ({ port }: VaultProbes): Promise<readonly string[]> =>
  (await (await fetch(`http://127.0.0.1:${port}/metrics`)).text())
    .split('\n')
    .filter((line) => line.startsWith('scs_') && !/^scs_vault_step_seconds_(bucket|sum)/.test(line));

interface Vault {
  readonly masters: WorldMasters;
  readonly context: ReleaseContext;
  readonly follower: TaskFollower;
  readonly client: GrpcClient<typeof VaultNode>;
  readonly probes: VaultProbes;
}
/** Store, service and follower report to /metrics as in serve.ts. */
const aVault = async (tls: Parties, subjects: readonly string[], consenting: readonly string[]): Promise<Vault> => {
  const probes = await startHealth({
    host: '127.0.0.1',
    port: 0,
    health: () => ({ ready: true, reason: 'Serving', message: '' }),
    isAlive: () => true,
  });
  onTestFinished(() => probes.close());
  const { store } = await aStore({ vault: OURS, onDuration: probes.timeStep });
  await fill(store, subjects.map(bought), consenting.map(granted));
  const { masters, context } = aGroup(store, tls.genesis);
  const server = await serveVault(tls, context, { onCall: probes.countCall });
  onTestFinished(() => server.close());
  const client = vaultClient(tls, server);
  onTestFinished(() => client.close());
  return {
    masters,
    context,
    client,
    probes,
    follower: new TaskFollower({ ...context, masters, log: silent, onDone: probes.countTask }),
  };
};

/** A task from its answer to its release, asked for too early and twice. */
const released = async ({ masters, follower, client }: Vault, cells: readonly bigint[]): Promise<object> => {
  const { world } = masters;
  const uid = world.submit(aTask().asking());
  await follower.reconcile(world.task(uid));
  world.answer(uid, OTHERS);
  const enclave = await SliceEnclave.start(world.genesisDigest);
  world.block(enclave.ready(uid));
  const stream: SealedPart[] = [];
  for await (const part of client.openSlice({ task: uid, sealKey: enclave.sealKey, readsRanges: true }))
    stream.push(part);
  const { input } = await enclave.receive(stream, world.task(uid).envelope!);
  if (input.kind !== 'snapshot') throw new Error('stored before anything was released');
  const { output: _, ...asked } = await enclave.compute(uid, input, cells);
  const tooEarly = await client.release({ ...asked, task: 'unknown' });
  const first = await client.release(asked);
  const again = await client.release(asked);
  await follower.reconcile(world.task(uid));
  const { quote, parts, state } = world.task(uid);
  return {
    sealed: [stream.map(({ ciphertext }) => ciphertext.length), asked.sealedOutput.length, asked.evidence.length],
    tooEarly,
    first,
    again,
    state,
    quote,
    released: parts.find(({ vault }) => vault === OURS)!.release!.microRho,
  };
};
const cancelled = async ({ masters, follower }: Vault): Promise<void> => {
  const { world } = masters;
  const uid = world.submit(aTask().asking().named('cancelled'));
  await follower.reconcile(world.task(uid));
  world.block({ type: 'task.cancel', uid });
  world.followUp();
  await follower.reconcile(world.task(uid));
};

/** A task that is released and one that is cancelled, as everybody outside sees them. */
const seenOf = async (tls: Parties, subjects: readonly string[], consenting: readonly string[]): Promise<object> => {
  const vault = await aVault(tls, subjects, consenting);
  const task = await released(vault, [BigInt(consenting.length), 0n, 0n]);
  await cancelled(vault);
  return {
    ...task,
    commands: vault.masters.submitted.map((command) => [command.type, encodeCommand(command).length]),
    journal: (await vault.context.store.journal()).sequence,
    metrics: await metricsOf(vault.probes),
  };
};

test('B4, K1: answers, refusals, prices, sizes, journal and metrics are equal for neighbouring data', async () => {
  const tls = await certify(genesisFor(4));
  const all = await seenOf(tls, ['ann', 'bob'], ['ann', 'bob']);
  expect(all).toMatchObject({ first: { code: '' }, again: { code: '' }, tooEarly: { code: 'TaskUnknown' } });
  expect(all).toHaveProperty(
    'metrics',
    expect.arrayContaining([
      'scs_vault_calls_total{method="OpenSlice",code="OK"} 1',
      'scs_vault_calls_total{method="Release",code="OK"} 2',
      'scs_vault_step_seconds_count{step="reserve"} 2',
      'scs_vault_tasks_total{what="reserved"} 2',
    ]),
  );
  expect(await seenOf(tls, ['ann', 'bob', 'cem'], ['ann', 'bob', 'cem'])).toEqual(all);
  expect(await seenOf(tls, ['ann', 'bob'], ['ann'])).toEqual(all);
});
