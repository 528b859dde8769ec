/**
 * The masters' log, ordered by a register (docs/design/agreement.md). This file has
 * the main loop. A command passes through these steps:
 * 1. `waiting-commands` queues it.
 * 2. `block-proposer` puts it into a block, when `proposal-scheduler` gives this master the turn.
 * 3. `block-signer` gets two masters' signatures.
 * 4. `register-watch` anchors the block in the register on the chain.
 * 5. `voting` collects the votes.
 * 6. `replica` stores the decided block.
 *
 * The register accepts one block at each height, and that block is then called anchored. A
 * generation is the masters between two changes of their keys.
 */
import type { CertificateVote, Committee, Head, MerklePart } from '@scs/protocol/core';
import type { Genesis } from '@scs/protocol/governance';
import { committeeOf, type Command, type State } from '@scs/protocol/log';
import { errorFields, monotonic, WOKEN, type Clock, type Logger, type MasterLink } from '@scs/runtime';
import { catchUp } from './sync/catch-up.ts';
import { type MasterCondition, conditionOf, generationEndCondition } from './condition.ts';
import { DiskError, type Disk, type StoredBlock } from './storage/disk.ts';
import type { Candidates, CommandOutcome, Log, Witness } from './log.ts';
import { CatchUpScheduler } from './sync/catch-up-scheduler.ts';
import { ServedSnapshots } from './sync/served-snapshots.ts';
import { PeerMonitor, type PeerReport } from './peer-monitor.ts';
import type { VoteReply, PeerTip, Peer, PeerHandlers, BlockProposal, SignResult } from './peers.ts';
import { type SyncState, syncStateOf } from './sync/sync-state.ts';
import { BlockProposer } from './blocks/block-proposer.ts';
import type { AnchoredBlock, OrderRegister } from './register.ts';
import { RegisterWatch } from './register-watch.ts';
import { ReplicaError, type ReplicaOptions } from './replica.ts';
import { ReplicaLog } from './replica-log.ts';
import type { Rules } from './rules-port.ts';
import { BlockSigner } from './blocks/block-signer.ts';
import { signBeginning } from './blocks/sign-beginning.ts';
import { LogHealth } from './log-health.ts';
import { ProposalScheduler } from './proposal-scheduler.ts';
import { afterBlock, primaryAt, proposerOrderAt, recentBlocksAt, type RecentBlocks } from './turns.ts';
import { voteFor } from './voting.ts';
import { VotePool } from './vote-pool.ts';
import { WaitingCommands } from './blocks/waiting-commands.ts';

export interface AnchoredLogOptions extends Pick<ReplicaOptions, 'archiveBatches' | 'stored'> {
  readonly genesis: Genesis;
  readonly genesisDigest: string;
  readonly index: number;
  /** The seed of the durable key, in hex. */
  readonly seed: string;
  readonly rules: Rules;
  readonly disk: Disk;
  readonly register: OrderRegister;
  readonly peers: readonly Peer[];
  readonly witness: Witness;
  readonly candidates: Candidates;
  readonly clock: Clock;
  readonly random: () => number;
  readonly logger: Logger;
  /** Called when this master becomes the primary, which carries out the side effects. */
  readonly onPrimary?: () => void;
  /** Called when `isCurrent` or `isReadOnly` changes. */
  readonly onStanding?: () => void;
  /** Returns whether the group is idle, so that the register can be polled rarely. */
  readonly isIdle?: () => boolean;
  /** Returns a reason to sign no new block. The master still catches up, and serves. */
  readonly hold?: () => MasterCondition | undefined;
}

/** The second signer submits the block to the chain if the proposer has not done so by then. */
const SECOND_SUBMITS_MS = 2_000;
/** Only the oldest commands are revalidated after a block, as each takes up to a millisecond. */
const MAX_REVALIDATED = 100;
/** Commands, votes and readings wake the loop, so an idle one has only deadlines to look for. */
const PAUSE_MS = { busy: 50, idle: 250 } as const;

/** The allowed clock skew. The genesis has the policy until the state has one. */
const clockBoundMsIn = (state: State, genesis: Genesis): number => {
  const version = state.get('meta')?.policyVersion;
  const { policy } = state.get('policy', String(version)) ?? genesis;
  return policy.windows.clockBoundMs;
};

export class AnchoredLog extends ReplicaLog implements Log, PeerHandlers {
  readonly #options: AnchoredLogOptions;
  readonly #committee: Committee;
  readonly #commands: WaitingCommands;
  readonly #votes: VotePool;
  readonly #watch: RegisterWatch;
  readonly #peerMonitor: PeerMonitor;
  readonly #signer: BlockSigner;
  readonly #proposals: ProposalScheduler;
  readonly #health: LogHealth;
  readonly #stopping = new AbortController();
  readonly #snapshots: ServedSnapshots;
  readonly #catchUps: CatchUpScheduler;
  #recentBlocks: RecentBlocks;
  #woken = new AbortController();
  #running: Promise<unknown> | undefined;
  #halted: MasterCondition | undefined;
  /** A condition that clears with the next block. */
  #transientCondition: MasterCondition | undefined;
  #wasPrimary = false;
  #lastStepAt: number;

  /** Restores the log from disk. Throws DiskError or ReplicaError. */
  constructor({ stored, ...options }: AnchoredLogOptions) {
    const { genesis: group, genesisDigest: genesis, logger, clock, register, index } = options;
    const committee = committeeOf(group);
    super({ ...options, stored, committee, genesis, genesisTime: group.time });
    this.#options = options;
    this.#committee = committee;
    this.#lastStepAt = clock.now();
    this.#snapshots = new ServedSnapshots(clock);
    this.#commands = new WaitingCommands(index, () => monotonic(clock));
    const shared = {
      ...options,
      replica: this.replica,
      committee,
      genesis,
      register: register.address,
      clockBoundMs: () => clockBoundMsIn(this.state(), group),
      chainTime: () => this.#watch.seconds(),
    };
    this.#votes = new VotePool({
      ...shared,
      height: () => this.height(),
      onOffence: (master, height) =>
        logger.error({ master, height: Number(height) }, 'a master voted for two blocks at one height (G4)'),
    });
    this.#watch = new RegisterWatch({
      ...options,
      committee,
      decided: () => this.height(),
      onReading: () => this.#onRegisterRead(),
    });
    this.#peerMonitor = new PeerMonitor({
      ...shared,
      holds: (c) => this.#votes.verifyCertificate(c),
      onAhead: () => this.wake(),
    });
    this.#signer = new BlockSigner({
      ...shared,
      place: () => this.#freshSyncState(),
      mayPropose: (master) => this.#proposals.mayPropose(master),
      onSigned: (block) => this.#submit(block, SECOND_SUBMITS_MS),
    });
    const proposer = new BlockProposer({
      ...shared,
      commands: this.#commands,
      signing: this.#signer,
      onSigned: (block) => this.#submit(block, 0),
      isOver: () => this.#stopping.signal.aborted || this.#halted !== undefined || this.#syncState() !== 'level',
    });
    const sources = { ...options, replica: this.replica, watch: this.#watch, peerMonitor: this.#peerMonitor };
    this.#proposals = new ProposalScheduler({
      ...sources,
      proposer,
      commands: this.#commands,
      signal: this.#stopping.signal,
      turnOrder: () => this.#turnOrder(),
      onFailure: (thrown) => this.#failed(thrown),
    });
    this.#health = new LogHealth({
      ...sources,
      syncState: () => this.#syncState(),
      hold: () => this.#options.hold?.(),
      ownFault: () => this.#halted ?? this.#transientCondition,
    });
    this.#catchUps = new CatchUpScheduler({
      clock,
      follow: (peer) => catchUp({ replica: this.replica, logger, signal: this.#stopping.signal }, peer),
      onEnd: () => this.wake(),
      onFailure: (thrown) => this.#failed(thrown),
    });
    this.#recentBlocks = recentBlocksAt(this.height(), (height) => this.block(height));
    this.replica.onDecided(({ block }) => {
      this.#recentBlocks = afterBlock(this.#recentBlocks, block);
      this.#commands.decided(block);
      this.#blockDecided();
    });
  }

  start(): void {
    const { signal } = this.#stopping;
    this.#running ??= Promise.all([this.#watch.run(signal), this.#peerMonitor.run(signal), this.#run(signal)]);
  }
  /** The caller must close the disk. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.wake();
    this.#commands.close();
    await this.#running;
  }

  // The main loop.

  async #run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    while (!signal.aborted) {
      this.#lastStepAt = clock.now();
      this.#commands.expire();
      let hasMoreWork = false;
      try {
        this.#health.trackStanding();
        hasMoreWork = !this.#halted && (await this.#step());
      } catch (thrown) {
        this.#failed(thrown);
      }
      if (!hasMoreWork) await clock.sleep(this.#isIdle() ? PAUSE_MS.idle : PAUSE_MS.busy, this.#woken.signal);
      if (this.#woken.signal.aborted) this.#woken = new AbortController();
    }
  }
  #isIdle(): boolean {
    const wasDue = this.#proposals.wasDueWithin(PAUSE_MS.idle);
    return !wasDue && this.#isUpToDate() && this.#commands.size() === 0;
  }
  #isUpToDate(): boolean {
    return this.#syncState() === 'level' && this.#peerMonitor.ahead(this.height()).length === 0;
  }
  wake(): void {
    this.#woken.abort(WOKEN);
  }
  #failed(thrown: unknown): void {
    if (thrown instanceof DiskError && thrown.code === 'VoteExists')
      this.#transientCondition = conditionOf(thrown.code, thrown.message);
    else if (thrown instanceof DiskError || (thrown instanceof ReplicaError && this.replica.halted()))
      this.#halt(thrown);
    else this.#options.logger.error(errorFields(thrown), 'a step of the log failed; it is tried again');
  }
  #halt({ code, message }: { readonly code: string; readonly message: string }): void {
    this.#halted = conditionOf(code, message);
    this.#options.logger.error({ code }, message);
  }

  /**
   * Runs one step, which depends on what the register shows: the last decided block (`level`), the
   * one after it (`next`), or a later one (`behind`). Returns true if a step can follow at once.
   */
  async #step(): Promise<boolean> {
    // An ended generation still answers requests, but signs nothing (P5).
    const ended = generationEndCondition(this.state(), this.#committee.generation, this.#options.index);
    if (ended) this.#halted = ended;
    this.#trackPrimary();
    this.#health.logCondition();
    if (ended) return false;
    const syncState = this.#syncState();
    const ahead = this.#peerMonitor.ahead(this.height());
    // If only the register shows later blocks, any peer may have them.
    this.#catchUps.next(syncState === 'behind' && ahead.length === 0 ? this.#options.peers : ahead);
    if (syncState === 'next') return this.#vote(this.#watch.latest()!.head!);
    if (this.#options.hold?.()) return false;
    if (syncState === 'level' && ahead.length === 0) this.#proposals.proposeIfDue();
    if (syncState === 'to-begin') await this.#begin();
    return false;
  }
  #syncState(): SyncState | undefined {
    const reading = this.#watch.latest();
    return (
      reading && syncStateOf({ height: this.height(), block: this.replica.parent() }, this.#committee, reading.head)
    );
  }
  async #freshSyncState(): Promise<SyncState | undefined> {
    if (this.#options.hold?.()) return undefined;
    const syncState = this.#syncState();
    if (syncState === 'level' || syncState === 'to-begin') return syncState;
    await this.#watch.poll();
    return this.#syncState();
  }

  async #vote(anchored: AnchoredBlock): Promise<boolean> {
    const round = await voteFor({ ...this.#options, replica: this.replica, votes: this.#votes }, anchored);
    if (round.kind !== 'refused') return round.kind === 'decided';
    const { code, message } = round.fault;
    this.#halt({
      code: code === 'ProtocolVersionUnknown' ? code : 'DecidedInvalid',
      message: `Block ${anchored.height}, which two masters signed, is refused here: ${code}: ${message}.`,
    });
    return false;
  }

  #submit(block: AnchoredBlock, delayMs: number): void {
    this.#watch.submit(block, delayMs, this.#stopping.signal);
  }

  /** Begins this generation's order at the block in its genesis file. This needs two signatures. */
  async #begin(): Promise<void> {
    const statement = this.#signer.beginning();
    if (!statement || this.#watch.expects(statement.height)) return;
    const signed = await signBeginning(this.#options, this.#committee, statement);
    if (signed) this.#submit(signed, 0);
  }

  #onRegisterRead(): void {
    const { head, seconds } = this.#watch.latest()!;
    this.#options.disk.forgetSigned(this.height(), { height: head?.height ?? 0n, seconds });
    this.wake();
  }
  #blockDecided(): void {
    this.#proposals.blockDecided();
    this.#transientCondition = undefined;
    this.#votes.prune();
    this.#snapshots.dropIdle();
    this.#watch.ask(this.height());
    const withCallers = this.#commands.withCallers().slice(0, MAX_REVALIDATED);
    this.#rejectInvalid(withCallers.map(({ command }) => command));
    this.wake();
  }
  /** Fails the callers of commands that the rules reject in the current state. */
  #rejectInvalid(commands: readonly Command[]): void {
    const at = { time: Math.max(this.#options.clock.now(), this.time()), height: this.height() + 1n };
    for (const command of commands) {
      const applied = this.#options.rules.apply(this.state(), command, at);
      if (!applied.ok) this.#commands.refused(command, applied.fault.code, applied.fault.message);
    }
  }
  #trackPrimary(): void {
    const isPrimary = this.isPrimary();
    if (isPrimary && !this.#wasPrimary) this.#options.onPrimary?.();
    this.#wasPrimary = isPrimary;
  }

  // The port `Log`.

  async propose(command: Command): Promise<CommandOutcome> {
    if (this.#halted) return { ok: false, code: 'Unavailable', message: this.#halted.message };
    if (this.#stopping.signal.aborted) return { ok: false, code: 'Unavailable', message: 'this master is stopping' };
    try {
      const { decision, fresh } = this.#commands.addLocal(command);
      if (fresh) this.#rejectOrForward(command);
      return await decision;
    } catch (thrown) {
      if (!(thrown instanceof RangeError)) throw thrown;
      return {
        ok: false,
        code: 'CommandMalformed',
        message: 'it has no canonical form, or more bytes than a command may have',
      };
    }
  }
  /**
   * Rejects an invalid command at once, unless this master may lack a block that the caller saw.
   */
  #rejectOrForward(command: Command): void {
    if (this.#isUpToDate()) this.#rejectInvalid([command]);
    if (!this.#commands.has(command)) return;
    this.#peerMonitor.forwardSoon(command);
    this.wake();
  }
  /** Offers a candidate that only this master has to the next proposer. */
  forward(command: Command): void {
    this.#peerMonitor.forwardSoon(command);
  }
  primary(): number {
    return primaryAt(this.#recentBlocks, this.height());
  }
  isPrimary(): boolean {
    return !this.#halted && this.primary() === this.#options.index;
  }

  // Requests from other masters.

  bring(from: number, commands: readonly Uint8Array[]): void {
    const isNew = commands.map((bytes) => this.#commands.addFromPeer(bytes, from));
    if (isNew.includes(true)) this.wake();
  }
  async sign(from: number, proposal: BlockProposal): Promise<SignResult> {
    if (this.#halted) return { ok: false, code: 'Unavailable', message: this.#halted.message };
    return this.#signer.answer(from, proposal);
  }
  vote(from: number, head: Head, vote: CertificateVote): VoteReply {
    const isNew = vote.master === from && this.#votes.add(head, vote);
    const last = this.certificate();
    const certificate = head.height < this.height() ? this.#options.disk.block(head.height)?.certificate : last;
    if (certificate?.head.height === head.height) return { certificate };
    if (isNew) {
      this.#watch.ask(head.height);
      this.wake();
    }
    const own = this.#votes.own(head.height);
    return own ? { vote: own } : {};
  }
  body(block: string): Uint8Array | undefined {
    return this.#options.disk.signed(block);
  }
  last(): PeerTip {
    return {
      certificate: this.certificate(),
      time: this.#options.clock.now(),
      condition: this.#health.ownCode(),
      links: this.#peerMonitor.ownLinks(),
    };
  }
  snapshot(from: number): StoredBlock | undefined {
    const last = this.#options.disk.block(this.height());
    if (last) this.#snapshots.keep(from, last.height, this.state().map);
    return last;
  }
  part(from: number, height: bigint, prefix: string): MerklePart | undefined {
    return this.#snapshots.part(from, height, prefix);
  }

  // Health and metrics.

  /** Returns all waiting commands, including those from other masters. */
  pending(): readonly Command[] {
    return this.#commands.all();
  }
  lastProgressAt(): number {
    return this.#lastStepAt;
  }
  /** Returns why this master has stopped deciding and needs an operator. */
  halted(): MasterCondition | undefined {
    return this.#halted;
  }
  /** Returns why this master is not taking part normally. */
  condition(): MasterCondition | undefined {
    return this.#health.condition();
  }
  /**
   * Returns whether this master takes part. A condition takes seconds to show after a start, so the
   * master must also have heard a peer and read the register.
   */
  isReady(): boolean {
    return this.#peerMonitor.hasHeard() && this.#watch.latest() !== undefined && this.condition() === undefined;
  }
  /** Returns whether this master has caught up. Otherwise it would publish outdated state. */
  isCurrent(): boolean {
    return this.#health.standing().isCurrent;
  }
  isInStep(): boolean {
    return this.#health.isInStep();
  }
  /** Returns whether too few masters take part for a block, as far as this one can tell. */
  isReadOnly(): boolean {
    return this.#health.standing().isReadOnly;
  }
  /** Returns a problem that the other two masters make up for. This master stays ready. */
  warning(): MasterCondition | undefined {
    return this.#health.warning();
  }
  reportOf(peer: number): PeerReport | undefined {
    return this.#peerMonitor.reportOf(peer);
  }
  /** Returns the links between the masters, as far as this one knows them. */
  links(): readonly MasterLink[] {
    return this.#peerMonitor.links();
  }
  /** Returns how many blocks a peer is behind, by its last report. */
  lagOf(peer: number): number {
    return Math.max(0, Number(this.height() - this.#peerMonitor.heightOf(peer)));
  }
  /** Returns the height that the chain node shows, or undefined before its first answer. */
  registerHeight(): bigint | undefined {
    return this.#watch.latest()?.head?.height;
  }
  /** Returns the master that proposes the next block. */
  nextProposer(): number {
    return this.#turnOrder()[0]!;
  }
  #turnOrder(): readonly number[] {
    return proposerOrderAt(this.#recentBlocks, this.height() + 1n);
  }
}
