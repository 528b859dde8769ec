/**
 * Alder's real Vault behind its gRPC service, with the masters' real rules in memory behind theirs.
 * The builders act for the other Vaults and for the aggregator.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { decodeCanonical } from '@scs/protocol/core';
import { encodeGenesis, type Genesis } from '@scs/protocol/governance';
import type { VaultSpec } from '@scs/protocol/resources';
import { SignedSliceEvidence } from '@scs/protocol/task';
import { chipOf, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { aggregateCommand, anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { authoritiesOf, enterpriseIdentity, masterIdentity, type TlsFiles } from '@scs/proto';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { certified } from '@scs/enclave-sidecar/testing/group.ts';
import { MastersServer } from '@scs/enclave-sidecar/testing/masters-server.ts';
import { startServer, type ServerOptions } from '@scs/vault/internal/grpc-server.ts';
import type { OutputToStore } from '@scs/vault/internal/store/task-steps.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { TaskFollower } from '@scs/vault/internal/tasks/follower.ts';
import type { ReleaseContext } from '@scs/vault/internal/tasks/release.ts';
import { aGroup, ENTERPRISE, manifestOf, OTHERS, OURS } from '@scs/vault/testing/a-group.ts';

const OFFER: VaultSpec['domains'] = [
  { name: 'retail.purchase', usages: ['marketing', 'training'], classes: ['query', 'compute', 'train'] },
];

export interface ServingVault extends AsyncDisposable {
  readonly world: World;
  readonly context: ReleaseContext;
  readonly tls: TlsFiles;
  readonly address: string;
  readonly masters: readonly string[];
  /** A memory-backed folder for the scratch of pods. */
  readonly memory: string;
  /** The variables that every sidecar of this Vault needs. */
  readonly environment: Readonly<Record<string, string>>;
  /** Runs before the Vault stores an output. If it throws, nothing is stored. */
  beforeOutput: (given: OutputToStore) => Promise<unknown>;
  /** Lets all Vaults answer the task. */
  dispatch(uid: string): Promise<string>;
  /** Resolves once the masters have decided a command after which `holds` is true. */
  until(holds: () => boolean): Promise<void>;
  released(uid: string): Promise<void>;
  /** Takes a task whose output this Vault has released to its result. */
  aggregate(uid: string): Promise<void>;
}

const writeEnclaveFiles = async (folder: string, genesis: Genesis, tls: TlsFiles): Promise<Record<string, string>> => {
  const files = {
    'genesis.bin': encodeGenesis(genesis),
    'tls.crt': tls.certificatePem,
    'tls.key': tls.keyPem,
    'chip.json': JSON.stringify(chipOf('alder')),
  };
  for (const [name, content] of Object.entries(files)) await writeFile(join(folder, name), content, { mode: 0o600 });
  return { SCS_GENESIS: join(folder, 'genesis.bin'), SCS_TLS: folder, SCS_CHIP: join(folder, 'chip.json') };
};

export const serveVault = async (
  store: VaultStore,
  plain: Genesis,
  options: Pick<ServerOptions, 'bucket' | 'onCall' | 'pace'> = {},
): Promise<ServingVault> => {
  const { genesis, tls: all } = await certified(plain);
  const tls = all.get(enterpriseIdentity(ENTERPRISE))!;
  const { masters, context } = aGroup(store, genesis, manifestOf({ domains: OFFER, programs: { allow: 'all' } }));
  const { world } = masters;
  for (const vault of vaultNames) {
    const { publicKey, noiseKeyCommitment } = world.state.must('vault', vault);
    world.block(registerCommand(world, anOffer(vault, { publicKey, noiseKeyCommitment, revision: 1, domains: OFFER })));
  }
  const services = new MastersServer(world);
  masters.after = () => services.notifyWatchers();
  const addresses = await services.listen([0, 1, 2].map((i) => all.get(masterIdentity(i))!));
  const health = () => ({ ready: true, reason: 'Serving', message: '' });
  const authorities = authoritiesOf(genesis);
  const listening = { listen: '127.0.0.1:0', tls, authorities, log: silent, health, drainMs: 0 };
  const server = await startServer({ ...context, ...options, ...listening });
  const [address, memory] = [`127.0.0.1:${server.port}`, await mkdtemp('/dev/shm/scs-pods-')];
  const until = async (holds: () => boolean): Promise<void> => {
    while (!holds()) await services.changes.next();
  };
  const reconcile = (uid: string): Promise<unknown> =>
    new TaskFollower({ ...context, log: silent }).reconcile(world.task(uid));
  const serving: ServingVault = {
    world,
    context,
    tls,
    address,
    masters: addresses,
    memory,
    environment: {
      ...(await writeEnclaveFiles(memory, genesis, tls)),
      SCS_SUBJECT: OURS,
      SCS_MASTERS: addresses.join(','),
      SCS_VAULT_ADDRESS: address,
      SCS_HEALTH_LISTEN: '127.0.0.1:0',
    },
    beforeOutput: () => Promise.resolve(),
    dispatch: async (uid) => {
      await reconcile(uid);
      if (!world.vaultsIn(uid, 'reserved').includes(OURS))
        throw new Error(`the Vault has not reserved: ${inspect(world.task(uid).parts, { depth: 3 })}`);
      world.answer(uid, OTHERS);
      services.notifyWatchers();
      return uid;
    },
    until,
    released: async (uid) => {
      await until(() => world.vaultsIn(uid, 'released').includes(OURS));
      // Kept features can be read only once the Vault has seen the release.
      await reconcile(uid);
    },
    aggregate: async (uid) => {
      const evidence = SignedSliceEvidence.parse(decodeCanonical((await store.output(uid))!.evidence));
      world.ready(uid, OTHERS);
      world.release(uid, OTHERS);
      world.aggregatorReady(uid);
      world.block(aggregateCommand(world, world.task(uid), world.aggregator(uid).address, undefined, [evidence]));
      world.followUp();
    },
    [Symbol.asyncDispose]: async () => {
      await server.close();
      services.close();
      await rm(memory, { recursive: true, force: true });
    },
  };
  const storeOutput = store.storeOutput.bind(store);
  store.storeOutput = (given) => serving.beforeOutput(given).then(() => storeOutput(given));
  return serving;
};
