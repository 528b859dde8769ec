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
import {
  FUNCTION_TYPE,
  HAS_MAXIMUM,
  Kind,
  PREAMBLE,
  Section,
  type FunctionSignature,
  type Global,
  type Module,
  type WasmFunction,
} from './module.ts';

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

/** Two locals are added after a function's own: the stack left for its callees, and a temporary. */
const ADDED_LOCALS = { count: 2, type: I32 };
const stackLocal = (ownLocals: number): number => ownLocals;
const temporaryLocal = (ownLocals: number): number => ownLocals + 1;

/** Returns the bytes that replace one instruction. */
const rewriteInstruction = (
  { code, bytes }: Instruction,
  locals: number,
  { fuel, stack, pages, mostPages }: Meters,
): number[] => {
  const saveOperand = op(Op.localTee, temporaryLocal(locals));
  const savedOperand = op(Op.localGet, temporaryLocal(locals));
  switch (code) {
    case Op.call:
    case Op.callIndirect:
      // A callee never gives its slots back, so each call starts from the caller's own count.
      return [...op(Op.localGet, stackLocal(locals)), ...set(stack), ...bytes];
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
      // As memory.grow does, this gives -1 or the earlier number of pages.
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

/** Takes the function's slots from the stack, and remembers how many are left. */
const stackCheck = ({ locals, instructions }: WasmFunction, { stack }: Meters): number[] => [
  ...subtractFrom(stack, constant(FRAME_SLOTS + locals + instructions.length)),
  ...trapIfSpent(stack),
  ...get(stack),
  ...op(Op.localSet, stackLocal(locals)),
];

/** Returns the function's instructions, with a fuel check before each basic block. */
const meteredBlocks = ({ locals, instructions }: WasmFunction, meters: Meters): number[] => {
  const code: number[][] = [];
  let block: number[][] = [];
  // The first block also pays for the entry, and for each local.
  let cost = 1 + locals;
  for (const instruction of instructions) {
    cost += instruction.cost;
    block.push(rewriteInstruction(instruction, locals, meters));
    if (!ENDS_BASIC_BLOCK.has(instruction.code)) continue;
    if (cost > 0) code.push(subtractFrom(meters.fuel, constant(cost)), trapIfSpent(meters.fuel));
    code.push(block.flat());
    block = [];
    cost = 0;
  }
  return code.flat();
};

const meterFunction = (original: WasmFunction, meters: Meters): number[] => {
  const locals = [...original.declaredLocals, ADDED_LOCALS].map(({ count, type }) => [...unsigned(count), type]);
  return sized([...encodeVector(locals), ...stackCheck(original, meters), ...meteredBlocks(original, meters)]);
};

/**
 * Builds the function `enter`, which resets the globals and calls `run`. A start function runs
 * again for each subject and uses fuel.
 */
const entryFunction = ({ start, run, sparse }: Module, globals: readonly Global[], { stack }: Meters): number[] => {
  const code: number[] = [];
  for (const [index, { mutable, initializer }] of globals.entries()) {
    if (mutable) code.push(...initializer, ...set(index));
  }
  if (start !== undefined) code.push(...op(Op.call, start), ...constant(STACK_SLOTS), ...set(stack));
  code.push(...op(Op.localGet, 0), ...op(Op.call, run));
  // `enter` always returns a number of pairs.
  if (!sparse) code.push(...constant(0));
  const noLocals = encodeVector([]);
  return sized([...noLocals, ...code, Op.end]);
};

const encodeExport = (name: string, kind: number, index: number): number[] => [
  ...sized(utf8(name)),
  kind,
  ...unsigned(index),
];

const encodeExports = ({ functions, addresses }: Module, { fuel, stack }: Meters): number[] =>
  encodeVector([
    encodeExport('memory', Kind.memory, 0),
    encodeExport('enter', Kind.function, functions.length),
    encodeExport('fuel', Kind.global, fuel),
    encodeExport('stack', Kind.global, stack),
    ...addresses.map(({ name, index }) => encodeExport(name, Kind.global, index)),
  ]);

const encodeSignature = ({ parameters, results }: FunctionSignature): number[] => [
  FUNCTION_TYPE,
  ...sized(parameters),
  ...sized(results),
];
const encodeGlobal = ({ type, mutable, initializer }: Global): number[] => [
  type,
  Number(mutable),
  ...initializer,
  Op.end,
];
const encodeFixedMemory = (pages: number): number[] => [HAS_MAXIMUM, ...unsigned(pages), ...unsigned(pages)];

const section = (id: number, content: Uint8Array | readonly number[]): number[] => [id, ...sized(content)];
const copiedSection = (id: number, { sections }: Module): number[] => {
  const content = sections.get(id);
  return content ? section(id, content) : [];
};

const counter = (initial: number): Global => ({ type: I32, mutable: true, initializer: constant(initial) });
const ENTRY_SIGNATURE: FunctionSignature = { parameters: [I32], results: [I32] };

/**
 * Returns the bytes of the metered module, which implements `Exports`. The counters and `enter` are
 * appended, so the module's own indices stay valid.
 */
export const meter = (module: Module, { fuel, pages }: ProgramLimits): Uint8Array => {
  const firstAdded = module.globals.length;
  const meters: Meters = { fuel: firstAdded, stack: firstAdded + 1, pages: firstAdded + 2, mostPages: pages };
  const globals = [...module.globals, counter(fuel), counter(STACK_SLOTS), counter(module.pages)];
  const types = [...module.types, ENTRY_SIGNATURE];
  const typeIndices = [...module.functions.map(({ type }) => type), types.length - 1];
  const bodies = [
    ...module.functions.map((original) => meterFunction(original, meters)),
    entryFunction(module, globals, meters),
  ];
  return Uint8Array.from([
    ...PREAMBLE,
    ...section(Section.type, encodeVector(types.map(encodeSignature))),
    ...section(Section.function, encodeVector(typeIndices.map(unsigned))),
    ...copiedSection(Section.table, module),
    ...section(Section.memory, encodeVector([encodeFixedMemory(pages)])),
    ...section(Section.global, encodeVector(globals.map(encodeGlobal))),
    ...section(Section.export, encodeExports(module, meters)),
    ...copiedSection(Section.element, module),
    ...section(Section.code, encodeVector(bodies)),
    ...copiedSection(Section.data, module),
  ]);
};
