/**
 * Explores every state that three masters and the register can reach with a few blocks
 * (docs/design/agreement.md). The real code decides what a master may do next. Messages may be
 * lost, repeated or delayed, since any message can be used at any later step.
 */
import type { Committee } from '@scs/protocol/core';
import { syncStateOf, type SyncState } from '../sync/sync-state.ts';
import type { AnchoredBlock } from '../register.ts';

const ROOT = 0;
const QUORUM = 2;
const committee: Committee = { generation: 0n, keys: [] };

interface Block {
  readonly parent: number;
  readonly valid: boolean;
  readonly expired: boolean;
  /**
   * Bit sets of the correct masters that have signed and stored the block, and that have voted for
   * it.
   */
  readonly signed: number;
  readonly voted: number;
}
interface State {
  /** Block n is at index n - 1; 0 is the genesis. */
  readonly blocks: readonly Block[];
  /** The last block that the chain accepted. */
  readonly head: number;
  /** The head that each correct master's chain node shows, which may be stale. */
  readonly shown: readonly number[];
  /** The last block that each correct master holds a certificate of. */
  readonly decided: readonly number[];
}
/** Rules that a variant breaks, to see that the checker would notice. */
export type BrokenRule =
  | 'votes before the chain took it'
  | 'the last one wins'
  | 'one signature is enough'
  | 'signs what is untrue';
export interface ModelOptions {
  /**
   * Whether one master lies. It signs and votes for everything, makes invalid blocks, and sends
   * anything to anyone.
   */
  readonly liar: boolean;
  /** Blocks that are made in all. */
  readonly blocks: number;
  readonly broken?: BrokenRule;
}

const blockAt = (state: State, n: number): Block => state.blocks[n - 1]!;
const heightOf = (state: State, n: number): number => (n === ROOT ? 0 : 1 + heightOf(state, blockAt(state, n).parent));
const isAbove = (state: State, n: number, below: number): boolean =>
  n === below || (n !== ROOT && isAbove(state, blockAt(state, n).parent, below));
const digests = Array.from({ length: 10 }, (_, n) => String(n).padStart(64, '0'));
const countOf = (bits: number): number => (bits & 1) + ((bits >> 1) & 1) + ((bits >> 2) & 1);
const spelled = ({ blocks, head, shown, decided }: State): string => {
  const told = blocks.map((b) => `${b.parent}${Number(b.valid)}${Number(b.expired)}${b.signed}${b.voted}`);
  return `${told.join(',')}/${head}${shown.join('')}${decided.join('')}`;
};

class Model {
  readonly #o: ModelOptions;
  readonly #liar: number;
  readonly #honest: readonly number[];
  constructor(options: ModelOptions) {
    this.#o = options;
    this.#liar = Number(options.liar);
    this.#honest = options.liar ? [0, 1] : [0, 1, 2];
  }
  start(): State {
    const nothing = this.#honest.map(() => ROOT);
    return { blocks: [], head: ROOT, shown: nothing, decided: nothing };
  }

  /** Returns what this master may do, given the register's head and its own log. */
  #place(state: State, master: number): SyncState {
    const at = state.shown[master]!;
    const tip = state.decided[master]!;
    const parent = at === ROOT ? '' : digests[blockAt(state, at).parent]!;
    const head = { height: BigInt(heightOf(state, at)), block: digests[at]!, parent, generation: 0n } as AnchoredBlock;
    return syncStateOf({ height: BigInt(heightOf(state, tip)), block: digests[tip]! }, committee, head);
  }
  #isSigned(block: Block): boolean {
    return countOf(block.signed) + this.#liar >= (this.#o.broken === 'one signature is enough' ? 1 : QUORUM);
  }
  #isCertified(block: Block): boolean {
    return countOf(block.voted) + this.#liar >= QUORUM;
  }
  #hasVotedElse(state: State, bit: number, n: number): boolean {
    return state.blocks.some(
      (b, i) => i + 1 !== n && (b.voted & bit) !== 0 && heightOf(state, i + 1) === heightOf(state, n),
    );
  }

  *#made(state: State): Iterable<State> {
    if (state.blocks.length === this.#o.blocks) return;
    const add = (parent: number, valid: boolean, signed: number): State => ({
      ...state,
      blocks: [...state.blocks, { parent, valid, expired: false, signed, voted: 0 }],
    });
    for (const m of this.#honest) if (this.#place(state, m) === 'level') yield add(state.decided[m]!, true, 1 << m);
    if (this.#liar)
      for (let parent = 0; parent <= state.blocks.length; parent += 1)
        yield* [add(parent, true, 0), add(parent, false, 0)];
  }
  *#byMaster(state: State, m: number, n: number): Iterable<State> {
    const { broken } = this.#o;
    const block = blockAt(state, n);
    const bit = 1 << m;
    if (state.decided[m] !== block.parent) return;
    const change = (to: Partial<Block>): State => ({ ...state, blocks: state.blocks.with(n - 1, { ...block, ...to }) });
    const place = this.#place(state, m);
    const judged = block.valid || broken === 'signs what is untrue';
    if (!(block.signed & bit) && judged && place === 'level') yield change({ signed: block.signed | bit });
    const taken = (place === 'next' && state.shown[m] === n) || broken === 'votes before the chain took it';
    const free = !this.#hasVotedElse(state, bit, n);
    if (!(block.voted & bit) && taken && free && this.#isSigned(block)) yield change({ voted: block.voted | bit });
    if (this.#isCertified(block)) yield { ...state, decided: state.decided.with(m, n) };
  }
  #takes(state: State, n: number): State | undefined {
    const { parent, expired } = blockAt(state, n);
    const again =
      this.#o.broken === 'the last one wins' &&
      state.head !== ROOT &&
      n !== state.head &&
      parent === blockAt(state, state.head).parent;
    return this.#isSigned(blockAt(state, n)) && !expired && (parent === state.head || again)
      ? { ...state, head: n }
      : undefined;
  }
  /** Yields all successor states. */
  *next(state: State): Iterable<State> {
    yield* this.#made(state);
    for (let n = 1; n <= state.blocks.length; n += 1) {
      const taken = this.#takes(state, n);
      if (taken) yield taken;
      const block = blockAt(state, n);
      if (!block.expired && !isAbove(state, state.head, n))
        yield { ...state, blocks: state.blocks.with(n - 1, { ...block, expired: true }) };
      for (const m of this.#honest) yield* this.#byMaster(state, m, n);
    }
    // a node may lag, and fall back
    for (const m of this.#honest)
      for (let n = 0; n <= state.blocks.length; n += 1)
        if (n !== state.shown[m] && isAbove(state, state.head, n)) yield { ...state, shown: state.shown.with(m, n) };
  }

  /** Returns the invariant that this state violates, if any. */
  violation(state: State): string | undefined {
    const certified = state.blocks.flatMap((block, i) =>
      block.voted !== 0 && this.#isCertified(block) ? [i + 1] : [],
    );
    if (new Set(certified.map((n) => heightOf(state, n))).size < certified.length)
      return 'two certificates at one height';
    for (const n of [state.head, ...certified])
      if (n !== ROOT && (!blockAt(state, n).valid || blockAt(state, n).signed === 0))
        return 'no correct master has judged a block that was taken';
    return undefined;
  }
  /**
   * Whether the correct masters can decide one more block without the liar, by taking every step
   * they can.
   */
  canGoOn(state: State): boolean {
    const goal = Math.max(...state.decided.map((n) => heightOf(state, n))) + 1;
    const freely = new Model({ ...this.#o, blocks: state.blocks.length + 2 });
    let at: State | undefined = state;
    while (at) {
      const now: State = { ...at, shown: at.shown.map(() => at!.head) };
      if (now.decided.every((n) => heightOf(now, n) >= goal)) return true;
      at = freely.#together(now);
    }
    return false;
  }
  #together(state: State): State | undefined {
    for (let n = 1; n <= state.blocks.length; n += 1) {
      for (const m of this.#honest) for (const next of this.#byMaster(state, m, n)) return next;
      if (countOf(blockAt(state, n).signed) >= QUORUM) {
        const taken = this.#takes(state, n);
        if (taken) return taken;
      }
    }
    for (const next of this.#made(state)) return next;
    return undefined;
  }
}

export interface ModelCheckResult {
  readonly states: number;
  readonly violation?: string;
}
export const checkModel = (options: ModelOptions): ModelCheckResult => {
  const model = new Model(options);
  const start = model.start();
  const seen = new Set([spelled(start)]);
  const open = [start];
  for (let state = open.pop(); state; state = open.pop()) {
    const violation =
      model.violation(state) ??
      (options.broken || model.canGoOn(state) ? undefined : 'the correct masters stand for good');
    if (violation) return { states: seen.size, violation: `${violation}: ${spelled(state)}` };
    for (const next of model.next(state)) {
      const name = spelled(next);
      if (seen.has(name)) continue;
      seen.add(name);
      open.push(next);
    }
  }
  return { states: seen.size };
};
