/**
 * Fake masters with alder's real Vault, both behind gRPC. The builders act for the other Vaults and
 * for the aggregator.
 */
import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { inspect } from 'node:util';
import { decodeCanonical } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { SignedSliceEvidence } from '@scs/protocol/task';
import { aggregateCommand } from '@scs/protocol/testing/statements.ts';
import { WorldGroup } from '@scs/proto/testing/group.ts';
import { certify } from '@scs/proto/testing/parties.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import type { ServerOptions } from '@scs/vault/internal/grpc-server.ts';
import type { OutputToStore } from '@scs/vault/internal/store/tasks/task-steps.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import { aGroupForAllClasses, OTHERS, OURS } from '@scs/vault/testing/a-group.ts';
import { serveVault } from '@scs/vault/testing/a-server.ts';

export const aServingVault = async (store: VaultStore, plain: Genesis, options: Pick<ServerOptions, 'bucket'> = {}) => {
  const parties = await certify(plain);
  const { masters, context } = aGroupForAllClasses(store, parties.genesis);
  const group = await new WorldGroup(parties, masters).serve();
  const { world } = group;
  const listening = group.use(await serveVault(group, context, { ...options, drainMs: 0 }));
  const memory = await mkdtemp('/dev/shm/scs-pods-');
  group.use({ [Symbol.dispose]: () => rmSync(memory, { recursive: true, force: true }) });
  const reconcile = (uid: string): Promise<unknown> =>
    new TaskFollower({ ...context, log: silent }).reconcile(world.task(uid));
  const serving = {
    group,
    world,
    context,
    listening,
    /** A memory-backed folder for the scratch of pods. */
    memory,
    /** The variables that every sidecar of this Vault needs. */
    environment: group.environmentOf(listening, memory),
    /** Runs before the Vault stores an output. If it throws, nothing is stored. */
    beforeOutput: (_given: OutputToStore): Promise<unknown> => Promise.resolve(),
    /** Lets all Vaults answer the task. */
    dispatch: async (uid: string): Promise<string> => {
      await reconcile(uid);
      if (!world.vaultsIn(uid, 'reserved').includes(OURS))
        throw new Error(`the Vault has not reserved: ${inspect(world.task(uid).parts, { depth: 3 })}`);
      world.answer(uid, OTHERS);
      masters.changed();
      return uid;
    },
    released: async (uid: string): Promise<void> => {
      await group.until(() => world.vaultsIn(uid, 'released').includes(OURS));
      // Kept features can be read only once the Vault has seen the release.
      await reconcile(uid);
    },
    /** Takes a task whose output this Vault has released to its result. */
    aggregate: async (uid: string): Promise<void> => {
      const evidence = SignedSliceEvidence.parse(decodeCanonical((await store.output(uid))!.evidence));
      world.ready(uid, OTHERS);
      world.release(uid, OTHERS);
      world.aggregatorReady(uid);
      world.block(aggregateCommand(world, world.task(uid), world.aggregator(uid).address, undefined, [evidence]));
      world.followUp();
    },
    [Symbol.asyncDispose]: () => group[Symbol.asyncDispose](),
  };
  const storeOutput = store.storeOutput.bind(store);
  store.storeOutput = (given) => serving.beforeOutput(given).then(() => storeOutput(given));
  return serving;
};
export type ServingVault = Awaited<ReturnType<typeof aServingVault>>;
