/** The sidecar's tests begin here: fake masters have dispatched one task to fake Vaults. */
import type { Genesis } from '@scs/protocol/governance';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { generateSealKey, type SealKeyPair } from '@scs/proto';
import { WorldGroup } from '@scs/proto/testing/group.ts';
import { certify, type CertifiedParties } from '@scs/proto/testing/parties.ts';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import type { Tee } from '../attestation/tee.ts';
import {
  cannedExecutor,
  eagerClock,
  startEnclave,
  type CannedAnswer,
  type SliceOptions,
  type TestEnclave,
} from './enclave.ts';
import { FakeVault } from './fake-vault.ts';

interface Overrides extends Partial<CannedAnswer>, Pick<SliceOptions, 'run'> {
  readonly role?: 'slice' | 'review';
  readonly tee?: Tee;
  readonly joinBuckets?: readonly string[];
  /** If true, no executor connects. */
  readonly idle?: boolean;
}

export class TestGroup extends WorldGroup {
  readonly uid: string;
  readonly resultKey: SealKeyPair;
  readonly vaults = new Map<string, FakeVault>();
  /** All that the enclaves logged. */
  readonly logs: string[] = [];

  private constructor(parties: CertifiedParties, world: World, uid: string, resultKey: SealKeyPair) {
    super(parties, new WorldMasters(world));
    this.uid = uid;
    this.resultKey = resultKey;
  }

  static async start(
    shape: (task: TaskBuilder, world: World) => TaskBuilder = (task) => task,
    alter: (genesis: Genesis) => Genesis = (genesis) => genesis,
  ): Promise<TestGroup> {
    const parties = await certify(alter(aGenesis()));
    const world = World.ready(parties.genesis);
    const resultKey = await generateSealKey();
    const uid = world.submit(shape(aTask().asking().with({ resultKey: resultKey.publicKey }), world));
    world.runTo(uid, 'dispatched');
    const group = await new TestGroup(parties, world, uid, resultKey).serve();
    for (const { vault } of world.task(uid).parts)
      group.vaults.set(vault, group.use(await new FakeVault(vault, group.masters).serve(group)));
    return group;
  }

  /** Writes an enclave process's files to `folder`, and returns the environment that names them. */
  writeEnclaveFiles(folder: string, enterprise: string, vault?: string): Record<string, string> {
    return { ...this.environmentOf(this.vaults.get(vault ?? '') ?? enterprise, folder), SCS_TASK: this.uid };
  }

  /** Tests use up an aggregator's patience by the log's time. A slice's phases take 100 ms each. */
  #watched(isAggregator: boolean) {
    let phases = 0;
    const monotonic = (): number => (isAggregator ? this.world.time : 100 * phases);
    return {
      task: this.uid,
      clock: { ...eagerClock, now: () => this.world.time, monotonic },
      onLog: (line: string) => void this.logs.push(line),
      onPhase: () => {
        phases++;
        this.masters.changed();
      },
    };
  }

  async slice(vault: string, { role = 'slice', tee, idle, run, ...answer }: Overrides = {}): Promise<TestEnclave> {
    const executor = idle ? undefined : cannedExecutor({ cells: () => [100n, 50n, 3n], ...answer });
    const options = { role, tee, run, vault: this.vaults.get(vault)!, executor, executorMemoryBytes: 100_000_000n };
    return this.use(await startEnclave(this, { ...this.#watched(false), ...options }));
  }

  /** Starts an aggregator enclave for the current enterprise, or one that replays a joiner. */
  async aggregator(
    { role, tee, joinBuckets = [] }: Overrides = {},
    { name: enterprise } = this.world.aggregator(this.uid),
  ): Promise<TestEnclave> {
    const options = { role: role === 'review' ? role : ('aggregator' as const), tee, enterprise, joinBuckets };
    return this.use(await startEnclave(this, { ...this.#watched(role === undefined), ...options }));
  }
}
