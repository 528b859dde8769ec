/**
 * A whole group in memory, for tests. The real rules apply its blocks, its Vaults and enclaves make
 * real signatures, and its chain accepts everything. A test advances step by step (`submit`,
 * `answer`, `ready`, `release`, `aggregate`, `settle`), or to a state (`runTo`).
 */
import { blockDigest, type Block } from '../log/block.ts';
import type { Command, EconomyReading } from '../log/commands.ts';
import { parseSym } from '../core/amounts.ts';
import { decodeDividendRoot, dividendKey } from '../economy/dividends.ts';
import type { SignedSliceEvidence } from '../task/evidence.ts';
import { genesisDigest, type Genesis } from '../governance/genesis.ts';
import { batchKey, decodeBatch } from '../economy/settlement-layout.ts';
import type { State } from '../log/state.ts';
import type { TaskRecord, VaultPart } from '../task/task-record.ts';
import { apply, applyBlock, nextCommands } from '../rules/apply.ts';
import { policyInForce } from '../rules/common/context.ts';
import type { Applied } from '../rules/common/rule-set.ts';
import { economyIn } from '../rules/settlement/chain-leaves.ts';
import { initialState } from '../rules/genesis-state.ts';
import { aGenesis, submitters, vaultNames } from './genesis.ts';
import { actorKey, digestOf } from './keys.ts';
import { nextDue } from './next-due.ts';
import {
  aggregateCommand,
  anOffer,
  answerCommand,
  readyCommand,
  registerCommand,
  releaseCommand,
  sliceReadyCommand,
} from './statements.ts';
import type { AdmitCommand, TaskBuilder } from './task.ts';

/**
 * The maximum number of follow-ups that one step may cause. More would mean that the rules loop.
 */
const MAX_ROUNDS = 10_000;

export class World {
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly blocks: Block[] = [];
  state: State;
  /** The log time of the next block, in milliseconds. */
  time: number;
  #ledger = {
    version: 100n,
    escrows: new Map<string, bigint>(),
    minted: 0n,
    pot: 0n,
    leaves: 0n,
    bonds: [] as EconomyReading['bonds'],
  };
  readonly #sequences = new Map<string, bigint>();

  constructor(genesis: Genesis = aGenesis()) {
    this.genesis = genesis;
    this.genesisDigest = genesisDigest(genesis);
    this.state = initialState(genesis);
    this.time = genesis.time;
  }
  /** Creates a world with all Vaults registered and 100 SYM in each submitter's escrow. */
  static ready(genesis: Genesis = aGenesis()): World {
    const world = new World(genesis);
    world.block(...vaultNames.map((vault) => registerCommand(world, anOffer(vault))));
    if (!genesis.chain) return world;
    for (const name of submitters) if (world.state.get('escrow', world.address(name))) world.fund(name, '100');
    world.observe();
    return world;
  }

  get height(): bigint {
    return this.state.must('meta').height;
  }
  task(uid: string): TaskRecord {
    return this.state.must('task', uid);
  }
  address(actor: string): string {
    return actorKey(actor).address;
  }

  /** Applies the command without changing the world. */
  try(command: Command): Applied {
    const { genesis, genesisDigest: digest, time } = this;
    return apply(this.state, command, { genesis, genesisDigest: digest, time, height: this.height + 1n });
  }
  /** Returns the code of the fault that the command would have, or undefined. */
  faultOf(command: Command): string | undefined {
    const applied = this.try(command);
    return applied.ok ? undefined : applied.fault.code;
  }
  /** Applies one block with these commands, and returns the touched keys. Throws on a fault. */
  block(...commands: Command[]): readonly string[] {
    const { height, block: parent } = this.state.must('meta');
    const block: Block = { height: height + 1n, generation: 0n, parent, time: this.time, proposer: 0, commands };
    const applied = applyBlock(this.state, block, this);
    if (!applied.ok)
      throw new Error(
        `${commands[applied.command ?? 0]?.type ?? 'block'}: ${applied.fault.code}: ${applied.fault.message}`,
      );
    this.state = applied.state;
    this.blocks.push(block);
    if (blockDigest(block) !== this.state.must('meta').block) throw new Error('the state names another block');
    return applied.touched;
  }
  /**
   * Applies a block of the valid commands, as an honest proposer would. Returns the other commands'
   * fault codes.
   */
  propose(...commands: Command[]): string[] {
    const faults: string[] = [];
    for (const command of commands) {
      const code = this.faultOf(command);
      if (code === undefined) this.block(command);
      else faults.push(code);
    }
    return faults;
  }
  /** Applies the masters' own follow-ups until none is due. */
  followUp(): void {
    for (let round = 0; round < MAX_ROUNDS; round++) {
      const commands = nextCommands(this.state, this.time, this.genesis);
      if (commands.length === 0) return;
      if (this.propose(...commands).length === commands.length) throw new Error('follow-ups with faults only');
    }
    throw new Error('follow-ups without end');
  }
  /** Advances time, stopping at each moment at which the rules have work. */
  advance(ms: number): void {
    const end = this.time + ms;
    this.followUp();
    for (
      let due = nextDue(this.state, this.genesis);
      due !== undefined && due <= end;
      due = nextDue(this.state, this.genesis)
    ) {
      this.time = Math.max(this.time, due);
      this.followUp();
    }
    this.time = end;
  }

  fund(actor: string, sym: string): void {
    const account = this.address(actor);
    this.#ledger.escrows.set(account, (this.#ledger.escrows.get(account) ?? 0n) + parseSym(sym));
  }
  /** Mints base units on the chain, as its schedule would. */
  mint(amount: bigint): void {
    this.#ledger.minted += amount;
  }
  /** Adds base units to the dividend pot, such as the remainder of an expired root. */
  leaveOver(amount: bigint): void {
    this.#ledger.pot += amount;
  }
  bond(reading: EconomyReading['bonds'][number]): void {
    this.#ledger.bonds = [...this.#ledger.bonds.filter(({ holder }) => holder !== reading.holder), reading];
  }
  /** Reports all decided leaves as landed. Returns undefined if the chain has nothing to report. */
  #economy(): EconomyReading | undefined {
    const { minted, bonds } = this.#ledger;
    const { next } = economyIn(this.state);
    for (; this.#ledger.leaves < next.dividends - 1n; this.#ledger.leaves += 1n)
      this.#ledger.pot -= decodeDividendRoot(this.state.map.get(dividendKey(this.#ledger.leaves + 1n))!).total;
    const landed = {
      'node-rewards': next['node-rewards'] - 1n,
      dividends: next.dividends - 1n,
      slash: next.slash - 1n,
      governance: next.governance - 1n,
    };
    const silent = minted === 0n && bonds.length === 0 && Object.values(landed).every((n) => n === 0n);
    return silent ? undefined : { minted, unpromised: this.#ledger.pot, bonds, landed };
  }
  /**
   * Records a reading of the chain, with current escrows and all decided batches and leaves landed.
   */
  observe(): void {
    const { chain, nextBatch } = this.state.must('meta');
    this.#ledger.version += 1n;
    const settled = [];
    for (let number = (chain?.settled ?? 0n) + 1n; number < nextBatch; number++) {
      const batch = decodeBatch(this.state.map.get(batchKey(number))!);
      for (const { account, amount } of batch.debits)
        this.#ledger.escrows.set(account, (this.#ledger.escrows.get(account) ?? 0n) - amount);
      this.#ledger.pot += batch.dividends;
      const transaction = `0x${digestOf(`transaction ${number}`)}`;
      settled.push({ batch: number, tasksRoot: batch.tasksRoot, transaction, version: this.#ledger.version });
    }
    const escrows = [...this.#ledger.escrows].map(([account, balance]) => ({ account, balance, withdrawing: 0n }));
    const economy = this.#economy();
    const reading = { ledgerVersion: this.#ledger.version, time: this.time, escrows, settled };
    this.block({ type: 'chain.observed', ...reading, ...(economy && { economy }) });
  }

  /** Admits and resolves the task, and returns its uid. */
  submit(task: TaskBuilder | AdmitCommand): string {
    const command = 'signed' in task ? task.signed(this.genesis) : task;
    this.block(command);
    this.followUp();
    return command.uid;
  }
  /** The next sequence of a Vault's journal. */
  sequence(vault: string): bigint {
    const next = (this.#sequences.get(vault) ?? 0n) + 1n;
    this.#sequences.set(vault, next);
    return next;
  }
  /** The Vaults whose part of the task is in that state. */
  vaultsIn(uid: string, state: VaultPart['state']): string[] {
    return this.task(uid).parts.flatMap((p) => (p.state === state ? [p.vault] : []));
  }
  answer(uid: string, vaults = this.vaultsIn(uid, 'asked')): void {
    for (const vault of vaults) {
      const { imports } = this.state.get('vault', vault) ?? {};
      const counted = imports === undefined ? {} : { imports };
      this.block(answerCommand(this, this.task(uid), vault, this.sequence(vault), counted));
    }
    this.followUp();
  }
  refuse(uid: string, vault: string, code = 'VaultBusy'): void {
    this.block(answerCommand(this, this.task(uid), vault, 0n, { code, message: 'not now' }));
    this.followUp();
  }
  ready(uid: string, vaults = this.vaultsIn(uid, 'reserved')): void {
    for (const vault of vaults) this.block(sliceReadyCommand(this, this.task(uid), vault));
  }
  release(uid: string, vaults = this.vaultsIn(uid, 'ready')): void {
    for (const vault of vaults) this.block(releaseCommand(this, this.task(uid), vault, this.sequence(vault)));
  }
  /** Returns the address and name of the enterprise that currently aggregates. */
  aggregator(uid: string): { address: string; name: string } {
    const { aggregators, aggregator } = this.task(uid);
    const address = aggregators![aggregator!]!;
    return { address, name: this.state.must('actor', address).enterprise!.namespace };
  }
  aggregatorReady(uid: string, start = 0): void {
    const { address, name } = this.aggregator(uid);
    this.block(readyCommand(this, this.task(uid), 'aggregator', address, name, start));
  }
  /** `others` is the evidence of Vaults that the builders don't simulate. */
  aggregate(uid: string, others: readonly SignedSliceEvidence[] = []): void {
    this.block(aggregateCommand(this, this.task(uid), this.aggregator(uid).address, undefined, others));
  }
  /** Lets the windows pass, closes the batch and lands it on the chain. */
  settle(): void {
    const { windows, settlement } = policyInForce(this);
    this.advance(windows.challengeMs + settlement.maxDelayMs + 1000);
    this.observe();
  }
  /** Advances the task without failures until it is in `state`. */
  runTo(uid: string, state: 'dispatched' | 'verifying' | 'awaiting_settlement' | 'completed'): TaskRecord {
    const execute = (): void => {
      this.ready(uid);
      this.release(uid);
      this.aggregatorReady(uid);
      this.aggregate(uid);
    };
    const steps = [
      ['resolving', () => this.answer(uid)],
      ['dispatched', execute],
      ['verifying', () => this.followUp()],
      ['awaiting_settlement', () => this.settle()],
    ] as const;
    for (const [from, step] of steps) {
      if (this.task(uid).state === state) break;
      if (this.task(uid).state === from) step();
    }
    return this.task(uid);
  }
}
