/**
 * Rewrites a module so that it meters its own work, identically on every machine (X3).
 *
 *   fuel    Each basic block pays before it begins, and traps if it can't.
 *   stack   A function takes a slot per local and instruction, plus a frame. V8's own limit
 *           moves as it optimises, and so would leak information between subjects.
 *   memory  All pages exist from the start, since memory cannot shrink. Growth is only counted.
 */
import { utf8 } from '../../core/encoding/bytes.ts';
import { I32, encodeVector, signed, sized, unsigned } from './binary.ts';
import { EMPTY, Op, type Instruction } from './instructions.ts';
import type { ProgramLimits } from './limits.ts';
import { FUNCTION_TYPE, Kind, PREAMBLE, Section, type Global, type Module, type WasmFunction } from './module.ts';

/** A slot has 8 bytes, so this is half of Node's stack. */
const STACK_SLOTS = 65_536;
/**
 * Leaves room for code that V8 inlines into a frame. It also limits the call depth to under 128.
 */
const FRAME_SLOTS = 512;
/** Copying or filling 2^2 bytes costs one unit. */
const BULK_SHIFT = 2;

const op = (code: number, index: number): number[] => [code, ...unsigned(index)];
const constant = (value: number): number[] => [Op.i32Const, ...signed(value)];
const get = (global: number): number[] => op(Op.globalGet, global);
const set = (global: number): number[] => op(Op.globalSet, global);
const subtractFrom = (global: number, amount: readonly number[]): number[] => [
  ...get(global),
  ...amount,
  Op.subtract,
  ...set(global),
];
const trapIfSpent = (global: number): number[] => [
  ...get(global),
  ...constant(0),
  Op.lessSigned,
  Op.if,
  EMPTY,
  Op.unreachable,
  Op.end,
];

/** The indices of the added globals, and the real number of memory pages. */
interface Meters {
  readonly fuel: number;
  readonly stack: number;
  readonly pages: number;
  readonly mostPages: number;
}

/**
 * Returns the bytes that replace one instruction. Two locals are added after a function's own: the
 * remaining stack, and a temporary.
 */
const rewriteInstruction = (
  { code, bytes }: Instruction,
  locals: number,
  { fuel, stack, pages, mostPages }: Meters,
): number[] => {
  const saveOperand = op(Op.localTee, locals + 1);
  const savedOperand = op(Op.localGet, locals + 1);
  switch (code) {
    case Op.call:
    case Op.callIndirect:
      return [...op(Op.localGet, locals), ...set(stack), ...bytes];
    case Op.memoryCopy:
    case Op.memoryFill:
      return [
        ...saveOperand,
        ...subtractFrom(fuel, [...savedOperand, ...constant(BULK_SHIFT), Op.shiftRight]),
        ...trapIfSpent(fuel),
        ...bytes,
      ];
    case Op.memorySize:
      return get(pages);
    case Op.memoryGrow: {
      const tooMany = [...saveOperand, ...constant(mostPages), ...get(pages), Op.subtract, Op.greaterUnsigned];
      const grown = [...get(pages), ...get(pages), ...savedOperand, Op.add, ...set(pages)];
      return [...tooMany, Op.if, I32, ...constant(-1), Op.else, ...grown, Op.end];
    }
    default:
      return [...bytes];
  }
};

/** These instructions end a basic block, because the next one can be jumped to or skipped. */
const ENDS_BASIC_BLOCK = new Set<number>([Op.loop, Op.if, Op.else, Op.end, Op.br, Op.brIf, Op.brTable, Op.return]);

/** Returns the function's body, with a stack check at entry and a fuel check before each block. */
const meterFunction = ({ declared, locals, instructions }: WasmFunction, meters: Meters): number[] => {
  const { fuel, stack } = meters;
  const parts = [
    encodeVector([...declared.map(([count, type]) => [...unsigned(count), type]), [2, I32]]),
    subtractFrom(stack, constant(FRAME_SLOTS + locals + instructions.length)),
    [...trapIfSpent(stack), ...get(stack), ...op(Op.localSet, locals)],
  ];
  let block = { cost: 1 + locals, code: new Array<number[]>() };
  for (const instruction of instructions) {
    block.cost += instruction.cost;
    block.code.push(rewriteInstruction(instruction, locals, meters));
    if (!ENDS_BASIC_BLOCK.has(instruction.code)) continue;
    parts.push(
      block.cost > 0 ? [...subtractFrom(fuel, constant(block.cost)), ...trapIfSpent(fuel)] : [],
      block.code.flat(),
    );
    block = { cost: 0, code: [] };
  }
  return sized(parts.flat());
};

/** Builds the function `enter`. A start function runs again for each subject and uses fuel. */
const entryFunction = ({ start, run, sparse }: Module, globals: readonly Global[], { stack }: Meters): number[] =>
  sized([
    ...encodeVector([]),
    ...globals.flatMap(({ mutable, first }, index) => (mutable ? [...first, ...set(index)] : [])),
    ...(start === undefined ? [] : [...op(Op.call, start), ...constant(STACK_SLOTS), ...set(stack)]),
    ...op(Op.localGet, 0),
    ...op(Op.call, run),
    ...(sparse ? [] : constant(0)),
    Op.end,
  ]);

const exported = (name: string, kind: number, index: number): number[] => [
  ...sized(utf8(name)),
  kind,
  ...unsigned(index),
];

/** Returns the bytes of the metered module, which implements `Exports`. */
export const meter = (module: Module, { fuel, pages }: ProgramLimits): Uint8Array => {
  const { routines, sections, addresses } = module;
  const firstAdded = module.globals.length;
  const meters: Meters = { fuel: firstAdded, stack: firstAdded + 1, pages: firstAdded + 2, mostPages: pages };
  const counters = [fuel, STACK_SLOTS, module.pages].map((value) => ({
    type: I32,
    mutable: true,
    first: constant(value),
  }));
  const globals = [...module.globals, ...counters];
  const types = [...module.types, { parameters: [I32], results: [I32] }];
  const exports = [
    exported('memory', Kind.memory, 0),
    exported('enter', Kind.function, routines.length),
    exported('fuel', Kind.global, meters.fuel),
    exported('stack', Kind.global, meters.stack),
    ...addresses.map(([name, index]) => exported(name, Kind.global, index)),
  ];
  const contents = [
    [
      Section.type,
      encodeVector(types.map(({ parameters, results }) => [FUNCTION_TYPE, ...sized(parameters), ...sized(results)])),
    ],
    [Section.function, encodeVector([...routines.map(({ type }) => unsigned(type)), unsigned(types.length - 1)])],
    [Section.table, sections.get(Section.table)],
    [Section.memory, encodeVector([[1, ...unsigned(pages), ...unsigned(pages)]])],
    [
      Section.global,
      encodeVector(globals.map(({ type, mutable, first }) => [type, Number(mutable), ...first, Op.end])),
    ],
    [Section.export, encodeVector(exports)],
    [Section.element, sections.get(Section.element)],
    [
      Section.code,
      encodeVector([
        ...routines.map((routine) => meterFunction(routine, meters)),
        entryFunction(module, globals, meters),
      ]),
    ],
    [Section.data, sections.get(Section.data)],
  ] as const;
  return Uint8Array.from([
    ...PREAMBLE,
    ...contents.flatMap(([id, content]) => (content ? [id, ...sized(content)] : [])),
  ]);
};
