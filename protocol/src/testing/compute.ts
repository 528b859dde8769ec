/** Compute tasks as a submitter would write them, and Vaults that take them. */
import type { z } from 'zod';
import type { Compute } from '../resources/compute.ts';
import type { VaultSpec } from '../resources/vault.ts';
import { moduleDigest } from '../rules/admission/modules.ts';
import { vaultNames } from './genesis.ts';
import { anOffer, registerCommand } from './statements.ts';
import { aTask, type TaskBuilder } from './task.ts';
import type { World } from './world.ts';

type Asked = z.input<typeof Compute>;
export type Computing = Omit<Asked, 'domain' | 'program'> & {
  readonly program?: Omit<NonNullable<Asked['program']>, 'digest'> & { readonly code: Uint8Array };
};

export const computing = ({ program, ...rest }: Computing, task: TaskBuilder = aTask()): TaskBuilder =>
  task.with({
    class: 'compute',
    query: undefined,
    compute: {
      domain: 'retail.purchase',
      ...rest,
      ...(program && { program: { ...program, digest: moduleDigest(program.code) } }),
    },
    ...(program && { module: Buffer.from(program.code).toString('base64') }),
  });

export const COMPUTE_OFFER: VaultSpec['domains'] = [
  { name: 'retail.purchase', usages: ['marketing', 'analytics'], classes: ['query', 'compute'] },
];
/** Registers each Vault again, adding the class compute. */
export const offerCompute = (world: World, sizeBand = 1, changes: Parameters<typeof anOffer>[1] = {}): World => {
  for (const vault of vaultNames) {
    const { publicKey, noiseKeyCommitment, revision } = world.state.must('vault', vault);
    world.block(
      registerCommand(
        world,
        anOffer(vault, {
          publicKey,
          noiseKeyCommitment,
          revision: revision + 1,
          domains: COMPUTE_OFFER,
          sizeBand,
          ...changes,
        }),
      ),
    );
  }
  return world;
};
