/** Builds the next block and gets the second signature for it (N2, N7). */
import type { Committee } from '@scs/protocol/core';
import {
  encodeBlock,
  verifyAnchorSignature,
  type AnchorSignature,
  type AnchorStatement,
  type Block,
  type Command,
} from '@scs/protocol/log';
import { AGAIN, backoffMs, monotonic, retry } from '@scs/runtime';
import { buildBlock } from './build-block.ts';
import { validateBlock, type ValidateBlockOptions, UNAVAILABLE, type BlockVerdict } from './validate-block.ts';
import { Backlog } from '../backlog.ts';
import type { Candidates } from '../log.ts';
import type { Peer, SignResult } from '../peers.ts';
import type { AnchoredBlock } from '../register.ts';
import type { EvaluatedBlock, Replica } from '../replica.ts';
import type { Rules } from '../rules-port.ts';
import { VALIDITY_SECONDS, type BlockSigner } from './block-signer.ts';
import type { WaitingCommands } from './waiting-commands.ts';

export interface BlockProposerOptions extends ValidateBlockOptions {
  readonly replica: Replica;
  readonly rules: Rules;
  readonly commands: WaitingCommands;
  readonly candidates: Candidates;
  readonly signing: BlockSigner;
  /** The chain's time, in seconds. */
  readonly chainTime: () => number;
  readonly peers: readonly Peer[];
  readonly index: number;
  readonly committee: Committee;
  readonly random: () => number;
  readonly onSigned: (block: AnchoredBlock) => void;
  /** Returns whether the chain has a block at this height or this master is stopping. */
  readonly isOver: () => boolean;
}
/** `refused` means that no peer signed the block, and that a retry may succeed. */
export type ProposalOutcome = 'nothing' | 'signed' | 'refused';

/** Bad commands are dropped one at a time. After this many, the block waits for the next try. */
const MAX_REBUILDS = 8;
/** A peer may lag or be validating another block, so the same block is offered for this long. */
const OFFERED_MS = 1_500;
const SIGN_BACKOFF = { baseMs: 50, capMs: 400 };
/** A command is dropped after a peer has been unable to check it this many times. */
const MAX_UNAVAILABLE_TRIES = 4;

/** After a large block, the next waits `eachMs` per command beyond `from`, up to `mostMs`. */
const LINGER = { mostMs: 400, from: 4, eachMs: 50 } as const;
/** Blocks are `eachMs` apart for each task of a backlog. A turn lapses only after two seconds. */
const PACE = { mostMs: 800, eachMs: 100 } as const;

export class BlockProposer {
  readonly #options: BlockProposerOptions;
  readonly #backlog: Backlog;
  #lastCommands = 0;
  constructor(options: BlockProposerOptions) {
    this.#options = options;
    this.#backlog = new Backlog(options.replica, options.clock);
    options.replica.onDecided(({ block }) => (this.#lastCommands = block.commands.length));
  }

  /** Returns this master's own candidates and the follow-ups, which peers may not have seen. */
  due(): readonly Command[] {
    const { rules, replica, candidates, clock } = this.#options;
    const now = Math.max(clock.now(), replica.time());
    return [...rules.next(replica.state(), now), ...candidates.take(replica.state(), now)];
  }

  /**
   * Returns whether to wait for more commands. Each block costs a transaction, and a command that
   * just misses it waits until the chain accepts the block. `dueMs` is how long work has been
   * pending.
   */
  shouldLinger(due: readonly Command[], dueMs: number): boolean {
    const { rules, replica, commands, clock } = this.#options;
    // The waits count from the last block's time, so a slow chain has already used them up.
    const sinceMs = Math.abs(clock.now() - replica.time());
    if (Math.max(dueMs, sinceMs) < Math.min(PACE.mostMs, this.#backlog.size() * PACE.eachMs)) return true;
    if (dueMs >= LINGER.mostMs) return false;
    const crowdedMs = Math.min(LINGER.mostMs, (this.#lastCommands - LINGER.from) * LINGER.eachMs);
    if (sinceMs < crowdedMs) return true;
    return rules.awaitsMore(replica.state(), [...due, ...commands.all()]);
  }

  /** Proposes the next block. `triedMs` is how long this height has been attempted. */
  async next(triedMs: number): Promise<ProposalOutcome> {
    const { replica, clock } = this.#options;
    for (let rebuilds = 0; rebuilds <= MAX_REBUILDS; rebuilds += 1) {
      const height = replica.height();
      const block = this.#build();
      if (!block) return 'nothing';
      const verdict = await validateBlock(this.#options, encodeBlock(block), clock.now());
      if (replica.height() !== height || this.#options.isOver()) return 'refused';
      if (verdict.ok) return this.#collect(verdict.evaluated, triedMs);
      if (!this.#leaveOut(block, verdict)) return 'refused';
    }
    return 'refused';
  }

  #build(): Block | undefined {
    const { replica, rules, commands, candidates, clock, index, committee } = this.#options;
    const state = replica.state();
    const time = Math.max(clock.now(), replica.time());
    const waiting = commands.ready().map(({ command }) => command);
    return buildBlock({
      rules,
      state,
      base: {
        height: replica.height() + 1n,
        generation: committee.generation,
        parent: replica.parent(),
        time,
        proposer: index,
      },
      commands: [...waiting, ...candidates.take(state, time)],
      refused: (command, { code, message }) => {
        commands.refused(command, code, message);
        candidates.refused(command, code, message);
      },
    });
  }

  /** Drops the blamed command. Returns false if the block as a whole was refused. */
  #leaveOut(
    { commands }: Block,
    { command: index, code, message }: Extract<BlockVerdict | SignResult, { ok: false }>,
  ): boolean {
    const command = index === undefined ? undefined : commands[index];
    if (!command) return false;
    const { commands: waiting, candidates } = this.#options;
    candidates.refused(command, code, message);
    waiting.markDisputed(command);
    return true;
  }

  /** Signs the block, and asks both peers at once for the second signature. */
  async #collect(evaluated: EvaluatedBlock, triedMs: number): Promise<ProposalOutcome> {
    const { signing, peers, clock, chainTime } = this.#options;
    const { block, bytes } = evaluated;
    const validitySeconds = Math.min(
      VALIDITY_SECONDS.most,
      Math.max(VALIDITY_SECONDS.least, Math.ceil(triedMs / 1_000)),
    );
    const statement = signing.statement(block, BigInt(Math.floor(chainTime()) + validitySeconds));
    const own = signing.sign(evaluated, statement);
    const firstOutcome = Promise.withResolvers<ProposalOutcome>();
    const until = monotonic(clock) + OFFERED_MS;
    let isSettled = false;
    const settle = (outcome: ProposalOutcome): void => {
      isSettled = true;
      firstOutcome.resolve(outcome);
    };
    const shouldRetry = (): boolean => !isSettled && !this.#options.isOver() && monotonic(clock) < until;
    const asked = peers.map((peer) => this.#ask(peer, { block, bytes, statement, own }, settle, shouldRetry));
    void Promise.all(asked).then(() => settle('refused'));
    void clock.sleep(OFFERED_MS).then(() => settle('refused')); // A silent peer must not delay the next attempt.
    return firstOutcome.promise;
  }
  async #ask(
    peer: Peer,
    { block, bytes, statement, own }: Offer,
    settle: (outcome: ProposalOutcome) => void,
    shouldRetry: () => boolean,
  ) {
    const { committee, clock, random, onSigned } = this.#options;
    const proposal = { statement, signature: own.signature, bytes };
    await retry({ clock, delayMs: (tries) => backoffMs(tries, SIGN_BACKOFF, random) }, async (tries) => {
      const answer = await peer
        .sign(proposal)
        .catch((): SignResult => ({ ok: false, code: UNAVAILABLE, message: 'it did not answer' }));
      if (answer.ok) {
        const signed = { master: peer.index, signature: answer.signature };
        if (!verifyAnchorSignature(committee.keys, 'anchor', statement, signed)) return undefined;
        onSigned({ ...statement, signatures: [own, signed].toSorted((a, b) => a.master - b.master) });
        return settle('signed');
      }
      const blamesCommand = answer.code !== UNAVAILABLE || tries >= MAX_UNAVAILABLE_TRIES;
      if (blamesCommand && this.#leaveOut(block, answer)) return settle('refused');
      return shouldRetry() ? AGAIN : undefined;
    });
  }
}
interface Offer {
  readonly block: Block;
  readonly bytes: Uint8Array;
  readonly statement: AnchorStatement;
  readonly own: AnchorSignature;
}
