/**
 * Builds one function of a compiled plan. The function has only instructions, and loops whose
 * length (a `Size`) depends on no value. So its steps, the units of its running time, follow from
 * the person's numbers of records alone (rule B4).
 *
 * Callers describe values as expression trees (`Word`). `operand` emits a tree's instructions, and
 * returns a constant or the register that holds the result.
 */
import { PlanError } from '@scs/protocol/sql';
import type { Access, Region } from './memory.ts';
import type { Size } from './sizes.ts';
import { indexUpTo, UNCACHED, type Instruction, type Register, type Subroutine, type Word } from './words.ts';

export type Operand = bigint | Register;
export interface Assignment {
  readonly instruction: Instruction;
  readonly args: readonly Operand[];
  readonly results: readonly Register[];
}
export interface Loop {
  readonly size: Size;
  readonly count: Operand;
  readonly index: Register;
  readonly body: Block;
}
export type Block = (Assignment | Loop)[];

export interface Variable {
  readonly get: () => Word;
  readonly set: (value: Word) => void;
}

/** The parts that the routines of one program share. */
export interface Linker {
  readonly table: (entries: readonly bigint[]) => Region;
  readonly callOf: (subroutine: Subroutine, args: number) => { instruction: Instruction; results: number };
}

/** With more, a routine could exceed V8's limit on the size of a function. */
const MAX_REGISTERS = 400_000;

const MOVE: Instruction = { code: () => [], conversions: [], steps: 0 };
/** The steps to count one turn of a loop, and to enter and leave the loop. */
const TURN_STEPS = 4;
const LOOP_STEPS = 30;

/** The steps of one turn through a block, without the turns of its own loops. */
export const ownSteps = (block: Block): number =>
  block.reduce((sum, line) => sum + ('body' in line ? LOOP_STEPS : line.instruction.steps), TURN_STEPS);

/** The cache misses of one turn through a block. Each `UNCACHED` instruction marks one miss. */
export const ownMisses = (block: Block): number =>
  block.filter((line) => 'instruction' in line && line.instruction === UNCACHED).length;

/** All steps or misses of a block, for a person who has so many records in each table. */
export const stepsOf = (block: Block, count = ownSteps): ((records: number) => number) => {
  const ownCost = count(block);
  const loops = block.filter((line) => 'body' in line).map(({ size, body }) => ({ size, turn: stepsOf(body, count) }));
  return (records) => loops.reduce((sum, { size, turn }) => sum + size.at(records) * turn(records), ownCost);
};

const newScope = (depth: number): Register['scope'] & { readonly block: Block } => ({ depth, block: [] });

export class Routine {
  readonly parameters: readonly Register[];
  readonly #linker: Linker;
  /** The prologue, the body, and the loops that are being built. */
  readonly #scopes = [newScope(0), newScope(1)];
  readonly #operands = new WeakMap<object, Operand>();
  readonly #computed = new Map<Instruction, Map<string, readonly Register[]>>();
  #registers = 0;

  constructor(linker: Linker, parameters: number) {
    this.#linker = linker;
    this.parameters = Array.from({ length: parameters }, () => this.register(0, true));
  }

  get block(): Block {
    return this.#scopes.flatMap(({ block }) => block);
  }

  get registers(): number {
    return this.#registers;
  }

  get #depth(): number {
    return this.#scopes.length - 1;
  }

  register(depth: number, isVariable: boolean): Register {
    if (this.#registers === MAX_REGISTERS) throw new PlanError('TooLarge', 'a statement needs too many instructions');
    return { kind: 'register', id: this.#registers++, scope: this.#scopes[depth]!, isVariable };
  }

  /** Computes a word once, outside of all loops on which it does not depend. */
  operand(word: Word): Operand {
    if (typeof word !== 'object') return BigInt.asIntN(64, BigInt(word));
    const operand = this.#operands.get(word) ?? this.#compute(word);
    this.#operands.set(word, operand);
    // After its loop, a register's local variable may hold another word, even a kernel's total.
    if (typeof operand === 'object' && this.#scopes[operand.scope.depth] !== operand.scope)
      throw new RangeError('a word is used outside of its loop');
    return operand;
  }

  /** Loads at this very point, for memory that still changes. */
  read({ instruction, args }: Access): Word {
    const result = this.register(this.#depth, false);
    this.#append(instruction, args, [result], this.#depth);
    return result;
  }

  write({ instruction, args }: Access, depth = this.#depth): void {
    this.#append(instruction, args, [], depth);
  }

  assign(register: Register, value: Word, depth = this.#depth): void {
    this.#append(MOVE, [value], [register], depth);
  }

  variable(initial: Word): Variable {
    const register = this.register(this.#depth, true);
    this.assign(register, initial);
    return {
      get: () => this.read({ kind: 'apply', instruction: MOVE, args: [register] }),
      set: (value) => this.assign(register, value),
    };
  }

  loop(size: Size, build: (index: Word) => void): void {
    const count = this.operand(size.word);
    const scope = newScope(this.#depth + 1);
    this.#scopes.push(scope);
    const index = this.register(scope.depth, true);
    build(index);
    this.#scopes.pop();
    this.#scopes.at(-1)!.block.push({ size, count, index, body: scope.block });
  }

  #append(instruction: Instruction, words: readonly Word[], results: readonly Register[], depth: number): void {
    const args = words.map((word) => this.operand(word));
    this.#scopes[depth]!.block.push({ instruction, args, results });
  }

  #compute(word: Exclude<Word, number | bigint>): Operand {
    switch (word.kind) {
      case 'register':
        return word;
      case 'deferred':
        return this.operand(word.make());
      case 'lookup': {
        const region = this.#linker.table(word.table);
        return this.operand(region.load(indexUpTo(word.index, region.length - 1)));
      }
      case 'apply':
        return this.#once(word.instruction, word.args, 1)[0]!;
      case 'call': {
        const { instruction, results } = this.#linker.callOf(word.subroutine, word.args.length);
        return this.#once(instruction, word.args, results)[word.result]!;
      }
    }
  }

  /**
   * Emits an instruction in the outermost scope that has all its arguments. The same instruction on
   * the same arguments reuses the earlier results.
   */
  #once(instruction: Instruction, words: readonly Word[], count: number): readonly Register[] {
    const args: Operand[] = [];
    for (const word of words) args.push(this.operand(word));
    const key = args.map((arg) => (typeof arg === 'bigint' ? arg : `r${arg.id}`)).join();
    const computed = this.#computed.get(instruction) ?? new Map<string, readonly Register[]>();
    const cached = computed.get(key);
    if (cached) return cached;

    const depth = Math.max(0, ...args.map((arg) => (typeof arg === 'bigint' ? 0 : arg.scope.depth)));
    const results = Array.from({ length: count }, () => this.register(depth, false));
    this.#scopes[depth]!.block.push({ instruction, args, results });
    this.#computed.set(instruction, computed.set(key, results));
    return results;
  }
}
