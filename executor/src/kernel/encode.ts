/**
 * Writes routines as a WebAssembly module (Core Specification 2.0, section 5). The module has no
 * global variable, and imports nothing but its memory.
 */
import { encodeVector, sized, unsigned } from '@scs/protocol/plan';
import { PlanError } from '@scs/protocol/sql';
import { ownSteps, type Assignment, type Block, type Loop, type Operand, type Routine } from './routine.ts';
import type { Register } from './words.ts';

type Code = readonly number[];

/**
 * A routine that is ready to be encoded. With `results`, it is a subroutine that maps i64 arguments
 * to those results. Without, it is exported: it takes i32s, such as a person's number, and returns
 * as an f64 the steps (units of cost) that it took.
 */
export interface Finished {
  readonly routine: Routine;
  readonly results?: readonly Operand[];
}

const TYPE = { i32: 0x7f, i64: 0x7e, f64: 0x7c, none: 0x40, function: 0x60 };
const OP = { block: 0x02, loop: 0x03, end: 0x0b, br: 0x0c, brIf: 0x0d, localGet: 0x20, localSet: 0x21 };
const I64 = { const: 0x42, geUnsigned: 0x5a, add: 0x7c, multiply: 0x7e, fromI32: 0xad, toF64: 0xb9 };
const MAGIC_AND_VERSION = '\0asm\x01\0\0\0';
const SECTION = { type: 1, import: 2, function: 3, export: 7, code: 10 };
/** The kinds of imports and exports. */
const KIND = { function: 0, memory: 2 };
/** The limits of a memory that has no maximum, and a minimum of 0 pages. */
const ANY_SIZE = [0, 0];
/** The targets of a branch, in a `loop` that is wrapped in a `block`. */
const LABEL = { repeat: 0, exit: 1 };

/** Encodes an integer as signed LEB128: 7 bits in a byte, whose top bit says that more follow. */
const signed = (value: bigint): number[] => {
  const lowBits = Number(value & 0x7fn);
  const isLastByte = value >= -64n && value < 64n;
  return isLastByte ? [lowBits] : [lowBits | 0x80, ...signed(value >> 7n)];
};

/**
 * Assigns a WebAssembly local to each register, from index `first` on. It walks the code backward,
 * so a register takes a local at its last use, and frees that local where it is computed. Each
 * depth of loops has its own free list, because a register from outside of a loop is needed in
 * every turn.
 */
class Locals {
  /** The number of locals, with those below `first`. */
  count: number;
  readonly #indices = new Map<Register, number>();
  readonly #freeByDepth: number[][] = [];

  constructor({ routine, results = [] }: Finished, first: number) {
    this.count = first;
    for (const operand of [...routine.parameters, ...results]) this.#assign(operand);
    this.#walkBackward(routine.block);
  }

  indexOf(register: Register): number {
    return this.#indices.get(register)!;
  }

  #walkBackward(block: Block): void {
    for (const line of block.toReversed()) {
      if ('body' in line) {
        this.#assign(line.index);
        this.#assign(line.count);
        this.#walkBackward(line.body);
      } else {
        for (const result of line.results) this.#assign(result);
        for (const result of line.results) this.#free(result);
        for (const arg of line.args) this.#assign(arg);
      }
    }
  }

  #assign(operand: Operand): void {
    if (typeof operand === 'bigint' || this.#indices.has(operand)) return;
    const reused = operand.isVariable ? undefined : this.#freeByDepth[operand.scope.depth]?.pop();
    this.#indices.set(operand, reused ?? this.count++);
  }

  #free(register: Register): void {
    if (register.isVariable) return;
    const { depth } = register.scope;
    this.#freeByDepth[depth] ??= [];
    this.#freeByDepth[depth].push(this.indexOf(register));
  }
}

/** V8 compiles no function with more local variables. Its parameters count too. */
const MAX_LOCALS = 50_000;

/**
 * Throws a PlanError if the routine needs more locals than V8 allows. That happens while the plan
 * is compiled, so a Vault refuses the plan for free.
 */
export const checkLocals = (routine: Routine): void => {
  const first = routine.parameters.length + 1;
  if (first + routine.registers > MAX_LOCALS && new Locals({ routine }, first).count > MAX_LOCALS)
    throw new PlanError('TooLarge', 'a statement needs too many values at once');
};

/** Collects the instructions of one function. Each block's steps are added to `stepCounter`. */
class BodyWriter {
  readonly code: number[] = [];
  readonly #locals: Locals;
  readonly #stepCounter: number;

  constructor(locals: Locals, stepCounter: number) {
    this.#locals = locals;
    this.#stepCounter = stepCounter;
  }

  emit(...bytes: Code): void {
    this.code.push(...bytes);
  }

  /** Puts an operand on WebAssembly's stack. */
  push(operand: Operand): void {
    if (typeof operand === 'bigint') this.emit(I64.const, ...signed(operand));
    else this.emit(OP.localGet, ...unsigned(this.#locals.indexOf(operand)));
  }

  popInto(register: Register): void {
    this.emit(OP.localSet, ...unsigned(this.#locals.indexOf(register)));
  }

  /** Counts all turns of a block at once, because a counter would take a register in each turn. */
  countSteps(block: Block, turns: Operand): void {
    this.emit(OP.localGet, this.#stepCounter);
    this.push(BigInt(ownSteps(block)));
    this.push(turns);
    this.emit(I64.multiply, I64.add, OP.localSet, this.#stepCounter);
  }

  block(block: Block): void {
    for (const line of block) {
      if ('body' in line) this.#loop(line);
      else this.#assignment(line);
    }
  }

  /** Writes `for (index = 0; index < count; index++) body`. */
  #loop({ index, count, body }: Loop): void {
    this.countSteps(body, count);
    this.push(0n);
    this.popInto(index);
    this.emit(OP.block, TYPE.none, OP.loop, TYPE.none);

    this.push(index);
    this.push(count);
    this.emit(I64.geUnsigned, OP.brIf, LABEL.exit);

    this.block(body);

    this.push(index);
    this.push(1n);
    this.emit(I64.add);
    this.popInto(index);
    this.emit(OP.br, LABEL.repeat, OP.end, OP.end);
  }

  #assignment({ instruction, args, results }: Assignment): void {
    for (const [i, arg] of args.entries()) {
      this.push(arg);
      this.emit(...(instruction.conversions[i] ?? []));
    }
    this.emit(...instruction.code());
    for (const result of results.toReversed()) this.popInto(result);
  }
}

/** Encodes a function's body. The first local after the parameters counts the steps. */
const bodyOf = (finished: Finished): Code => {
  const { routine, results } = finished;
  const stepCounter = routine.parameters.length;
  const locals = new Locals(finished, stepCounter + 1);
  const writer = new BodyWriter(locals, stepCounter);
  // Declare the locals behind the parameters as one group of i64.
  writer.emit(1, ...unsigned(locals.count - stepCounter), TYPE.i64);
  for (const [i, parameter] of routine.parameters.entries()) {
    writer.emit(OP.localGet, i);
    if (!results) writer.emit(I64.fromI32);
    writer.popInto(parameter);
  }
  writer.countSteps(routine.block, 1n);
  writer.block(routine.block);
  if (results) {
    for (const result of results) writer.push(result);
  } else {
    writer.emit(OP.localGet, stepCounter, I64.toF64);
  }
  writer.emit(OP.end);
  return sized(writer.code);
};

const signatureOf = ({ routine, results }: Finished): Code => {
  const parameterTypes = routine.parameters.map(() => (results ? TYPE.i64 : TYPE.i32));
  const resultTypes = results ? results.map(() => TYPE.i64) : [TYPE.f64];
  return [TYPE.function, ...sized(parameterTypes), ...sized(resultTypes)];
};

const section = (id: number, items: readonly Code[]): Code => [id, ...sized(encodeVector(items))];
const name = (text: string): Code => sized(Buffer.from(text));

/** The module imports `kernel.memory`, and exports each routine that is no subroutine. */
export const encodeModule = (functions: readonly Finished[]): Uint8Array<ArrayBuffer> => {
  const typeIndices = functions.map((_, index) => unsigned(index));
  const memoryImport = [...name('kernel'), ...name('memory'), KIND.memory, ...ANY_SIZE];
  const exported: Code[] = [];
  for (const [index, { results }] of functions.entries()) {
    if (!results) exported.push([...name(String(index)), KIND.function, ...unsigned(index)]);
  }
  return Uint8Array.from([
    ...Buffer.from(MAGIC_AND_VERSION),
    ...section(SECTION.type, functions.map(signatureOf)),
    ...section(SECTION.import, [memoryImport]),
    ...section(SECTION.function, typeIndices),
    ...section(SECTION.export, exported),
    ...section(SECTION.code, functions.map(bodyOf)),
  ]);
};
