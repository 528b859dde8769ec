/**
 * Writes routines as a WebAssembly module (Core Specification 2.0, section 5). The module has no
 * global variable, and imports nothing but its memory.
 */
import { encodeVector, sized, unsigned } from '@scs/protocol/plan';
import { PlanError } from '@scs/protocol/sql';
import { ownSteps, type Block, type Operand, type Routine } from './routine.ts';
import type { Register } from './words.ts';

type Code = readonly number[];

/**
 * A subroutine maps words to its `results`. Any other routine takes i32s, such as a person's
 * number, and returns as an f64 the steps that it took.
 */
export interface Finished {
  readonly routine: Routine;
  readonly results?: readonly Operand[];
}

const TYPE = { i32: 0x7f, i64: 0x7e, f64: 0x7c, none: 0x40, function: 0x60 };
const OP = { block: 0x02, loop: 0x03, end: 0x0b, br: 0x0c, brIf: 0x0d, localGet: 0x20, localSet: 0x21 };
const I64 = { const: 0x42, geUnsigned: 0x5a, add: 0x7c, fromI32: 0xad, toF64: 0xb9 };

/** Encodes an integer as signed LEB128. */
const signed = (value: bigint): number[] =>
  value >= -64n && value < 64n ? [Number(value & 127n)] : [Number(value & 127n) | 128, ...signed(value >> 7n)];

/**
 * Gives each register a local variable from `first` on. It walks backward, so a register takes one
 * at its last use and frees it where it is computed. Each depth has locals of its own, because a
 * register from outside of a loop is needed in every turn.
 */
const allocate = ({ routine, results = [] }: Finished, first: number) => {
  const locals = new Map<Register, number>();
  const free: number[][] = [];
  let count = first;
  const assignLocal = (operand: Operand): void => {
    if (typeof operand === 'bigint' || locals.has(operand)) return;
    const reused = operand.isVariable ? undefined : free[operand.scope.depth]?.pop();
    locals.set(operand, reused ?? count++);
  };
  const walk = (block: Block): void => {
    for (const line of block.toReversed())
      if ('body' in line) {
        assignLocal(line.index);
        assignLocal(line.count);
        walk(line.body);
      } else {
        line.results.forEach(assignLocal);
        for (const result of line.results)
          if (!result.isVariable) (free[result.scope.depth] ??= []).push(locals.get(result)!);
        line.args.forEach(assignLocal);
      }
  };
  [...routine.parameters, ...results].forEach(assignLocal);
  walk(routine.block);
  return { locals, count };
};

/** V8 compiles no function with more local variables. Its parameters count too. */
const MAX_LOCALS = 50_000;

/**
 * Throws a PlanError if the routine needs more locals than V8 allows. That happens while the plan
 * is compiled, so a Vault refuses the plan for free.
 */
export const checkLocals = (routine: Routine): void => {
  const first = routine.parameters.length + 1;
  if (first + routine.registers > MAX_LOCALS && allocate({ routine }, first).count > MAX_LOCALS)
    throw new PlanError('TooLarge', 'a statement needs too many values at once');
};

/** Encodes a function's body. The first local after the parameters counts the steps. */
const bodyOf = (finished: Finished): Code => {
  const { routine, results } = finished;
  const stepCounter = routine.parameters.length;
  const { locals, count } = allocate(finished, stepCounter + 1);
  const code = [1, ...unsigned(count - stepCounter), TYPE.i64];
  const push = (operand: Operand): Code =>
    typeof operand === 'bigint' ? [I64.const, ...signed(operand)] : [OP.localGet, ...unsigned(locals.get(operand)!)];
  const pop = (register: Register): Code => [OP.localSet, ...unsigned(locals.get(register)!)];
  const write = (block: Block): void => {
    code.push(OP.localGet, stepCounter, ...push(BigInt(ownSteps(block))), I64.add, OP.localSet, stepCounter);
    for (const line of block)
      if ('body' in line) {
        code.push(...push(0n), ...pop(line.index), OP.block, TYPE.none, OP.loop, TYPE.none);
        code.push(...push(line.index), ...push(line.count), I64.geUnsigned, OP.brIf, 1);
        write(line.body);
        code.push(...push(line.index), ...push(1n), I64.add, ...pop(line.index), OP.br, 0, OP.end, OP.end);
      } else {
        for (const [i, arg] of line.args.entries()) code.push(...push(arg), ...(line.instruction.conversions[i] ?? []));
        code.push(...line.instruction.code(), ...line.results.toReversed().flatMap(pop));
      }
  };
  for (const [i, parameter] of routine.parameters.entries())
    code.push(OP.localGet, i, ...(results ? [] : [I64.fromI32]), ...pop(parameter));
  write(routine.block);
  code.push(...(results?.flatMap(push) ?? [OP.localGet, stepCounter, I64.toF64]), OP.end);
  return sized(code);
};

const signatureOf = ({ routine, results }: Finished): Code => [
  TYPE.function,
  ...sized(routine.parameters.map(() => (results ? TYPE.i64 : TYPE.i32))),
  ...sized(results ? results.map(() => TYPE.i64) : [TYPE.f64]),
];

const section = (id: number, items: readonly Code[]): Code => [id, ...sized(encodeVector(items))];
const name = (text: string): Code => sized(Buffer.from(text));

/** The module imports `kernel.memory`, and exports each routine that is no subroutine. */
export const encodeModule = (functions: readonly Finished[]): Uint8Array<ArrayBuffer> => {
  const signatures = functions.map((_, index) => unsigned(index));
  const exported = functions.flatMap(({ results }, i) => (results ? [] : [[...name(String(i)), 0, ...unsigned(i)]]));
  return Uint8Array.from([
    // The header, then the sections: type (1), import (2), function (3), export (7), code (10).
    ...Buffer.from('\0asm\x01\0\0\0'),
    ...section(1, functions.map(signatureOf)),
    ...section(2, [[...name('kernel'), ...name('memory'), 2, 0, 0]]),
    ...section(3, signatures),
    ...section(7, exported),
    ...section(10, functions.map(bodyOf)),
  ]);
};
