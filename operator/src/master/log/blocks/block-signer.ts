/**
 * Signs blocks for the register, and answers peers' requests for the second signature (N7, N8).
 * The register orders the log. It takes two kinds of statement, each signed by two masters:
 * `anchor` appends a block, and `begin` starts a new generation of masters.
 */
import { unlessMalformed, type Committee } from '@scs/protocol/core';
import {
  blockDigest,
  decodeBlock,
  signAnchor,
  verifyAnchorSignature,
  type AnchorSignature,
  type AnchorStatement,
  type Block,
} from '@scs/protocol/log';
import type { Disk } from '../storage/disk.ts';
import { validateBlock, type ValidateBlockOptions } from './validate-block.ts';
import type { BlockProposal, SignResult } from '../peers.ts';
import type { SyncState } from '../sync/sync-state.ts';
import type { AnchoredBlock } from '../register.ts';
import type { EvaluatedBlock, Replica } from '../replica.ts';

export interface BlockSignerOptions extends ValidateBlockOptions {
  readonly replica: Replica;
  readonly disk: Disk;
  readonly genesis: string;
  readonly register: string;
  readonly committee: Committee;
  readonly index: number;
  /** The seed of the durable key, in hex. */
  readonly seed: string;
  /** The chain's time, in seconds. */
  readonly chainTime: () => number;
  /**
   * Returns how this master's log compares with the register: `level` means in sync, and `to-begin`
   * that the register has yet to begin this generation. Rereads the register first unless the log
   * is in sync.
   */
  readonly place: () => Promise<SyncState | undefined>;
  /** Returns whether it is that master's turn, or the masters before it let their turns lapse. */
  readonly mayPropose: (master: number) => boolean;
  /** Called when a block has two signatures. */
  readonly onSigned: (block: AnchoredBlock) => void;
}

/** Limits the signed, undecided blocks per proposer, because each one is stored on disk. */
const MAX_OPEN_BLOCKS = 4;
/**
 * A signature is valid for as long as its height has been attempted, within these bounds. Otherwise
 * a slow chain would let every proposal expire.
 */
export const VALIDITY_SECONDS = { least: 30, most: 600 } as const;
/**
 * A proposal must have this much validity left. With less, this master would wait for a block that
 * never reaches the chain.
 */
const MIN_REMAINING_SECONDS = 15;

/** A block that is signed and undecided. Its signatures expire at a chain time in seconds. */
type OpenBlock = Pick<AnchorStatement, 'height' | 'expires'>;

const decline = (code: string, message: string, command?: number): SignResult => ({
  ok: false,
  code,
  message,
  ...(command !== undefined && { command }),
});

export class BlockSigner {
  readonly #options: BlockSignerOptions;
  /** The masters with a proposal under validation. Each may have one at a time. */
  readonly #validating = new Set<number>();
  readonly #openByProposer = new Map<number, OpenBlock[]>();

  constructor(options: BlockSignerOptions) {
    this.#options = options;
  }

  /** Returns the statement that represents the block in the register. */
  statement(block: Block, expires: bigint): AnchorStatement {
    const { genesis, register } = this.#options;
    const { generation, height, parent } = block;
    return { register, genesis, generation, height, parent, block: blockDigest(block), expires };
  }
  /**
   * Stores the bytes before signing, so that an honest master has every block the chain accepts.
   */
  sign({ bytes }: Pick<EvaluatedBlock, 'bytes'>, statement: AnchorStatement): AnchorSignature {
    const { disk, seed, index } = this.#options;
    disk.keepSigned({ block: statement.block, height: statement.height, expires: statement.expires, bytes });
    return signAnchor(seed, index, 'anchor', statement);
  }

  /** Signs the proposal of master `from`, or says why not. */
  async answer(from: number, proposal: BlockProposal): Promise<SignResult> {
    if (this.#validating.has(from)) return decline('Busy', 'a proposal of yours is being judged');
    this.#validating.add(from);
    try {
      const beginsGeneration = proposal.bytes.length === 0;
      if (beginsGeneration) return await this.#cosignBeginning(from, proposal);
      return await this.#cosignBlock(from, proposal);
    } finally {
      this.#validating.delete(from);
    }
  }

  async #cosignBlock(from: number, { statement, signature, bytes }: BlockProposal): Promise<SignResult> {
    const arrived = this.#options.clock.now();
    const { replica, committee, onSigned } = this.#options;
    const refusal = this.#checkStatement(from, statement, bytes) ?? (await this.#checkTiming(from, statement));
    if (refusal) return refusal;
    const proposerSignature = { master: from, signature };
    if (!verifyAnchorSignature(committee.keys, 'anchor', statement, proposerSignature))
      return decline('BadSignature', 'the proposal is not signed by you');
    const verdict = await validateBlock(this.#options, bytes, arrived);
    if (!verdict.ok) return decline(verdict.code, verdict.message, verdict.command);
    if (replica.parent() !== statement.parent) return decline('AlreadyDecided', 'another block was decided meanwhile');
    const ownSignature = this.sign(verdict.evaluated, statement);
    this.#openByProposer.set(from, [...this.#openBlocksOf(from), statement]);
    onSigned({ ...statement, signatures: [proposerSignature, ownSignature].toSorted((a, b) => a.master - b.master) });
    return { ok: true, signature: ownSignature.signature };
  }

  #openBlocksOf(from: number): OpenBlock[] {
    const now = BigInt(Math.floor(this.#options.chainTime()));
    return (this.#openByProposer.get(from) ?? []).filter(
      ({ height, expires }) => height > this.#options.replica.height() && expires >= now,
    );
  }

  /** Runs the checks that do not depend on the log's height. */
  #checkStatement(from: number, statement: AnchorStatement, bytes: Uint8Array): SignResult | undefined {
    const block = unlessMalformed(() => decodeBlock(bytes));
    if (!block) return decline('BlockMalformed', 'the proposal is not a block');
    const expected = this.statement(block, statement.expires);
    const isSame = (Object.keys(expected) as (keyof AnchorStatement)[]).every(
      (key) => expected[key] === statement[key],
    );
    if (!isSame || block.proposer !== from)
      return decline('StatementMisfit', 'what you signed is not said of this block');
    const secondsLeft = Number(statement.expires) - this.#options.chainTime();
    if (secondsLeft > VALIDITY_SECONDS.most + MIN_REMAINING_SECONDS)
      return decline('StatementMisfit', 'it would hold for too long');
    if (secondsLeft < MIN_REMAINING_SECONDS) return decline('StatementMisfit', 'it would not hold for long enough');
    return undefined;
  }

  /** Checks that the block is the next one, and that its proposer may propose at present. */
  async #checkTiming(from: number, { height, parent }: AnchorStatement): Promise<SignResult | undefined> {
    const { replica, mayPropose } = this.#options;
    if (height <= replica.height()) return decline('AlreadyDecided', 'that height is decided');
    if (parent !== replica.parent()) return decline('Behind', 'blocks before it are not decided here');
    if (!mayPropose(from)) return decline('NotYourTurn', 'another master has yet to let its turn lapse');
    if (this.#openBlocksOf(from).length >= MAX_OPEN_BLOCKS) return decline('Busy', 'blocks of yours wait to be taken');
    const isInSync = (await this.#options.place()) === 'level';
    if (!isInSync) return decline('Behind', 'the chain node of this master does not show the block before it');
    return undefined;
  }

  /** A generation's first block is fixed by the genesis file, so it only needs to match. */
  async #cosignBeginning(from: number, { statement, signature }: BlockProposal): Promise<SignResult> {
    const expected = this.beginning();
    if (!expected || (await this.#options.place()) !== 'to-begin')
      return decline('Behind', 'this master does not begin an order');
    const isSame = expected.height === statement.height && expected.block === statement.block;
    const proposerSignature = { master: from, signature };
    if (!isSame || !verifyAnchorSignature(this.#options.committee.keys, 'begin', expected, proposerSignature))
      return decline('StatementMisfit', 'it begins elsewhere');
    return { ok: true, signature: signAnchor(this.#options.seed, this.#options.index, 'begin', expected).signature };
  }
  /** Returns the statement that begins this generation, if this master is at that block. */
  beginning(): AnchorStatement | undefined {
    const { replica, committee, genesis, register } = this.#options;
    const height = replica.height();
    if (committee.base?.height !== height) return undefined;
    return {
      register,
      genesis,
      generation: committee.generation,
      height,
      parent: '',
      block: replica.parent(),
      expires: 0n,
    };
  }
}
