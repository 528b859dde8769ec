/**
 * Lays out the temporary arrays of one routine of a compiled plan (rules A2, B4). The methods emit
 * code, and a `Word` is a 64-bit expression in that code. A `Size` is a length that depends on the
 * person's number of records: `word` computes it at run time, and `at` in advance.
 *
 * The arrays are wiped before each person. Each has one spare item at its end, and any index out of
 * bounds leads to that item. So no array shows another's contents.
 */
import { Addresses, wipe, type Width } from './memory.ts';
import type { Routine } from './routine.ts';
import type { Size } from './sizes.ts';
import { add, indexUpTo, shiftLeft, type Register, type Word } from './words.ts';

/** An array in the workspace. All its items begin as 0. */
export interface WorkArray {
  readonly set: (index: Word, value: Word) => void;
  /** Reads at this point of the program. */
  readonly get: (index: Word) => Word;
  /** Reads wherever the word is first needed. Use it only after the last write to the array. */
  readonly at: (index: Word) => Word;
}

const WORD_BYTES = 8;
/** The words of one line of the processor's cache. */
const LINE_WORDS = 8;
const LINE_BYTES = WORD_BYTES * LINE_WORDS;
/** Depths of a routine's scopes. The prologue runs before the body. */
const DEPTH = { prologue: 0, body: 1 };

export class Workspace {
  readonly #routine: Routine;
  /** The address at which the workspace begins. It is known only once the program is complete. */
  readonly #base: () => number;
  readonly #addresses: Addresses[] = [];
  readonly #reserved: Size[] = [];
  /** The interleaved arrays that are reserved, and not yet in use. */
  readonly #unused = new Map<Size, WorkArray[]>();
  /**
   * A register that is always 0, and belongs to the routine's body. The routine computes each
   * expression as early as its inputs allow. Every index depends on this register, so that no load
   * moves into the prologue, ahead of the stores.
   */
  readonly #afterPrologue: Register;
  /** The offset of the first free byte. */
  #end: Word = 0;

  constructor(routine: Routine, base: () => number) {
    this.#routine = routine;
    this.#base = base;
    const isVariable = true;
    this.#afterPrologue = routine.register(DEPTH.body, isVariable);
  }

  /** Returns unchecked loads and stores that add an offset of `words` words to each address. */
  addresses(words = 0): Addresses {
    this.#addresses[words] ??= new Addresses(() => this.#base() + WORD_BYTES * words);
    return this.#addresses[words];
  }

  /** Makes room for so many items and the spare one. Returns their offset in the workspace. */
  reserve(items: Size, itemBytes: number): Word {
    const start = this.#end;
    const bytes = items.plus(1).times(itemBytes);
    this.#reserved.push(bytes);
    // `operand` keeps the sum in a register, so that later arrays don't compute it again.
    this.#end = this.#routine.operand(add(start, bytes.word));
    return start;
  }

  /** Returns the index if it lies within the items, and otherwise that of the spare item. */
  clamped(index: Word, items: Size): Word {
    return indexUpTo(index, add(items.word, this.#afterPrologue));
  }

  array(items: Size, width: Width): WorkArray {
    return this.#arrayAt(this.reserve(items, width), items, width, width, this.addresses());
  }

  /**
   * Returns an array of words. Up to eight arrays of the same size are interleaved, so that their
   * items at one index lie together and share cache misses.
   */
  interleaved(items: Size): WorkArray {
    if (!this.#unused.get(items)?.length) {
      const start = this.reserve(items, LINE_BYTES);
      const arrays = Array.from({ length: LINE_WORDS }, (_, i) =>
        this.#arrayAt(start, items, LINE_BYTES, WORD_BYTES, this.addresses(i)),
      );
      this.#unused.set(items, arrays);
    }
    return this.#unused.get(items)!.shift()!;
  }

  #arrayAt(start: Word, items: Size, stride: number, width: Width, addresses: Addresses): WorkArray {
    const address = (index: Word): Word => add(start, shiftLeft(this.clamped(index, items), Math.log2(stride)));
    const at = (index: Word) => addresses.load(address(index), width);
    return {
      set: (index, value) => this.#routine.write(addresses.store(address(index), width, value)),
      get: (index) => this.#routine.read(at(index)),
      at,
    };
  }

  /**
   * Emits the code that wipes all arrays. Call it once all are reserved. `base` is the workspace's
   * address, as the running code reads it.
   */
  wipeInPrologue(base: Word): void {
    if (this.#reserved.length === 0) return;
    this.#routine.assign(this.#afterPrologue, 0, DEPTH.prologue);
    this.#routine.write(wipe(base, this.#end), DEPTH.prologue);
  }

  /** The size for a person who has so many records in each table. */
  bytesAt(records: number): number {
    return this.#reserved.reduce((sum, bytes) => sum + bytes.at(records), 0);
  }
}
