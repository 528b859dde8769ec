/**
 * Runs three real masters in one process, with a seeded network, chain, clocks and disks. Masters
 * can crash at any write, restart and lose their disks. Messages can be lost or repeated, and one
 * master may lie.
 */
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { committeeOf } from '@scs/protocol/log';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { masterKey } from '@scs/protocol/testing/keys.ts';
import type { Clock } from '@scs/runtime';
import { fakeClock, type FakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { AnchoredLog, type AnchoredLogOptions } from '../anchored-log.ts';
import { ClusterRegister } from '../cluster-register/cluster-register.ts';
import type { PeerTip } from '../peers.ts';
import type { OrderRegister } from '../register.ts';
import type { Disk, StoredBlock } from '../storage/disk.ts';
import type { Candidates, WitnessResult } from '../log.ts';
import type { Rules } from '../rules-port.ts';
import { openDisk } from '../storage/sqlite-disk.ts';
import { credulousWitness, withLateAnchoring, withShortExpiry, falseCandidates, withDoubleVotes } from './liar.ts';
import { seeded } from '@scs/runtime/testing/random.ts';
import { orSilence, SimulatedNetwork } from './simulated-network.ts';
import { SimulatedOrderChain, SimulatedNode } from './simulated-register.ts';
import { nameOf, toyRules } from './toy-rules.ts';
import { SimulatedSlots, withFickleSlot } from './simulated-slots.ts';

const noCandidates: Candidates = { take: () => [], refused: () => {} };

export type SimulatedInputs = Pick<AnchoredLogOptions, 'witness' | 'candidates'>;

/** The initial setup of the three masters. */
export interface SimulatedInstallation {
  readonly genesis: Genesis;
  readonly rules: Rules;
  /** The index of each master's durable key. */
  readonly keys: readonly number[];
  /** The initial time of their clocks, in milliseconds. */
  readonly time: number;
  readonly disks: readonly Disk[];
  /** Builds what a starting master observes, in place of the toy commands' witness. */
  readonly inputs?: (master: number) => SimulatedInputs;
  /** Returns the blocks that a master serves from a height on. The default is those on its disk. */
  readonly history?: (master: number, from: bigint) => Promise<readonly StoredBlock[]>;
}
export const newGroup = (genesis = aGenesis()): SimulatedInstallation => {
  const disks = [0, 1, 2].map((master) => openDisk({ file: ':memory:', genesis: genesisDigest(genesis), master }));
  return { genesis, rules: toyRules, keys: [0, 1, 2], time: genesis.time + 1_000, disks };
};

interface Running {
  readonly log: AnchoredLog;
  kill(): void;
}
/** The writes at which a master may crash. */
const WRITES: ReadonlySet<string | symbol> = new Set(['append', 'storeVote', 'keepSigned']);

export class SimulatedMasters {
  readonly genesis: Genesis;
  readonly random: () => number;
  readonly clock: FakeClock;
  readonly network: SimulatedNetwork;
  readonly chain: SimulatedOrderChain;
  readonly nodes: readonly SimulatedNode[];
  /** The register of a genesis without a chain. It is as slow or as absent as the nodes. */
  readonly configMap = new SimulatedSlots();
  readonly decided = new Map<bigint, string>();
  readonly heights = [0n, 0n, 0n];
  /** How far each master's clock is ahead of the true time. */
  readonly aheadMs = [0, 0, 0];
  /** Whether a master leaves a caller's requests unanswered. It still reports its height. */
  isSilent: (master: number, caller: number) => boolean = () => false;
  /** Alters a master's answers to polls, as another release or a liar would. */
  tipOf: (master: number, tip: PeerTip) => PeerTip = (_master, tip) => tip;
  readonly conflicts: string[] = [];
  readonly #installed: SimulatedInstallation;
  readonly #digest: string;
  readonly #disks: Disk[];
  readonly #liar: number | undefined;
  readonly #running: (Running | undefined)[] = [undefined, undefined, undefined];
  /** The number of writes until each master's next crash. */
  readonly #fuse = [Infinity, Infinity, Infinity];
  /** The result of each master's witness. */
  testify: (index: number, names: readonly string[]) => WitnessResult;

  /** `liar` is the faulty master's index. A new group's order has begun, but not `installed`'s. */
  constructor(seed: number, liar?: number, installed?: SimulatedInstallation) {
    this.#installed = installed ?? newGroup();
    this.genesis = this.#installed.genesis;
    this.clock = fakeClock(this.#installed.time);
    this.#digest = genesisDigest(this.genesis);
    this.#liar = liar;
    this.random = seeded(seed);
    this.network = new SimulatedNetwork(this.random);
    this.chain = new SimulatedOrderChain(
      this.#digest,
      () => committeeOf(this.genesis),
      () => this.clock.now(),
    );
    if (!installed) this.chain.start();
    this.nodes = [0, 1, 2].map(
      () => new SimulatedNode(this.chain, () => this.clock.sleep(this.random() * this.chain.slowMs)),
    );
    this.#disks = [...this.#installed.disks];
    this.testify = (_index, names) => {
      const command = names.findIndex((n) => n.startsWith('lie'));
      return command < 0 ? { kind: 'fits' } : { kind: 'refused', code: 'Untrue', message: 'not so', command };
    };
  }

  log(index: number): AnchoredLog | undefined {
    return this.#running[index]?.log;
  }
  running(): number[] {
    return [0, 1, 2].filter((i) => this.#running[i]);
  }

  start(index: number): void {
    if (this.#running[index]) return;
    let alive = true;
    const isAlive = (): boolean => alive;
    const dies = (): void => {
      alive = false;
      this.network.detach(index);
      this.#running[index] = undefined;
    };
    const disk = this.#disks[index]!;
    const clock = this.#clockOf(index, isAlive);
    const lies = index === this.#liar;
    const { rules, keys, history = async (_master: number, from: bigint) => disk.blocks(from, 100) } = this.#installed;
    const peers = [0, 1, 2]
      .filter((p) => p !== index)
      .map((to) => {
        const peer = this.network.peer(index, to, 0.05, isAlive);
        return orSilence(peer, () => this.isSilent(to, index), clock);
      });
    const register = this.#registerOf(index, clock);
    const log = new AnchoredLog({
      genesis: this.genesis,
      genesisDigest: this.#digest,
      index,
      seed: masterKey(keys[index]!).seed,
      rules,
      disk: this.#fused(index, isAlive, dies),
      register: lies ? withLateAnchoring(register, clock, this.random) : register,
      peers: lies ? peers.map((peer) => withShortExpiry(index, withDoubleVotes(index, peer), clock)) : peers,
      witness: lies ? credulousWitness : { check: async (block) => this.testify(index, block.commands.map(nameOf)) },
      candidates: lies ? falseCandidates(this.random) : noCandidates,
      ...this.#installed.inputs?.(index),
      clock,
      random: this.random,
      logger: silent,
    });
    log.onDecided(({ block, certificate }) => {
      if (lies) return;
      const known = this.decided.get(block.height);
      if (known !== undefined && known !== certificate.head.block)
        this.conflicts.push(`height ${block.height}: ${known} and ${certificate.head.block}`);
      this.decided.set(block.height, certificate.head.block);
      this.heights[index] = block.height;
    });
    this.network.attach(index, {
      ...bound(log),
      last: () => this.tipOf(index, log.last()),
      history: (from) => history(index, from),
    });
    this.#running[index] = { log, kill: dies };
    log.start();
  }
  /** Destroys the volume, so that the next start finds an empty one. */
  loseDisk(index: number): void {
    this.crash(index);
    this.#disks[index]!.close();
    this.#disks[index] = openDisk({ file: ':memory:', genesis: this.#digest, master: index });
    this.heights[index] = 0n;
  }
  crash(index: number): void {
    this.#running[index]?.kill();
  }
  crashAtWrite(index: number, writes: number): void {
    this.#fuse[index] = writes;
  }
  /** Ends all faults, except that a liar keeps lying. */
  heal(): void {
    this.#fuse.fill(Infinity);
    this.aheadMs.fill(0);
    this.network.heal();
    this.isSilent = (master) => master === this.#liar;
    Object.assign(this.chain, { away: false, slowMs: 60 });
    for (const node of this.nodes) Object.assign(node, { lag: 0, away: false, lies: false, hasGas: true });
  }

  /** Delivers one message or advances the clock a little. */
  async step(lossRate: number): Promise<void> {
    if (this.random() < 0.25 || !this.network.step(lossRate)) this.clock.advance(1 + Math.floor(this.random() * 50));
    await new Promise((resolve) => setImmediate(resolve));
  }
  close(): void {
    for (const i of this.running()) this.crash(i);
    for (const disk of this.#disks) disk.close();
  }

  #registerOf(index: number, clock: Clock): OrderRegister {
    const node = this.nodes[index]!;
    if (this.genesis.chain) return node;
    const store = this.configMap.storeOf(index, () => node.reach());
    const committee = committeeOf(this.genesis);
    const register = new ClusterRegister({ store, genesis: this.#digest, committee, index, clock });
    if (index !== this.#liar) return register;
    return withFickleSlot(register, (text) => this.configMap.write(index, text), this.random);
  }

  /** Returns a clock whose sleeps never end once the process is dead. */
  #clockOf(index: number, alive: () => boolean): Clock {
    return {
      now: () => this.clock.now() + this.aheadMs[index]!,
      monotonic: () => this.clock.monotonic(),
      sleep: async (ms, signal) => {
        await this.clock.sleep(ms, signal);
        if (!alive()) await new Promise(() => {});
      },
    };
  }

  /** Wraps the disk so that the process dies just before or after the chosen write. */
  #fused(index: number, alive: () => boolean, dies: () => void): Disk {
    const write = (work: () => void): void => {
      if (!alive()) throw new Error('dead');
      const left = this.#fuse[index]! - 1;
      this.#fuse[index] = left;
      if (left > 0) return work();
      this.#fuse[index] = Infinity;
      if (this.random() < 0.5) work();
      dies();
      throw new Error('dead');
    };
    return new Proxy(this.#disks[index]!, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name, target);
        if (typeof member !== 'function') return member;
        const call = member.bind(target) as (...args: unknown[]) => void;
        return WRITES.has(name) ? (...args: unknown[]) => write(() => call(...args)) : call;
      },
    });
  }
}
const bound = (log: AnchoredLog) => ({
  bring: log.bring.bind(log),
  sign: log.sign.bind(log),
  vote: log.vote.bind(log),
  body: log.body.bind(log),
  snapshot: log.snapshot.bind(log),
  part: log.part.bind(log),
});
