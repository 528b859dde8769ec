/**
 * Parses a module and rejects anything that a program may not use. V8 validates the bytes first, so
 * every index is within the module, and none can reach what `meter.ts` appends.
 */
import { I32, WasmReader, refuse } from './binary.ts';
import { compileModule, printable } from './engine.ts';
import { integerType, Op, readInstruction, type Instruction } from './instructions.ts';
import { MAX_MODULE_BYTES } from './limits.ts';

export const Section = {
  type: 1,
  import: 2,
  function: 3,
  table: 4,
  memory: 5,
  global: 6,
  export: 7,
  start: 8,
  element: 9,
  code: 10,
  data: 11,
  tag: 13,
} as const;
export const Kind = { function: 0, memory: 2, global: 3 } as const;
export const PREAMBLE = [0, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
export const FUNCTION_TYPE = 0x60;
const FUNCTION_REFERENCE = 0x70;

const MAX_LOCALS = 1_000;
const MAX_INSTRUCTIONS = 30_000;
const MAX_GLOBALS = 1_000;
const MAX_TABLE_ENTRIES = 10_000;

export interface FunctionSignature {
  readonly parameters: readonly number[];
  readonly results: readonly number[];
}
export interface Global {
  readonly type: number;
  readonly mutable: boolean;
  /** The instruction that gives its initial value. */
  readonly first: readonly number[];
}
export interface WasmFunction {
  readonly type: number;
  readonly declared: readonly (readonly [count: number, type: number])[];
  /** The number of locals, including parameters. */
  readonly locals: number;
  readonly instructions: readonly Instruction[];
}
export interface Module {
  readonly sections: ReadonlyMap<number, Uint8Array>;
  readonly types: readonly FunctionSignature[];
  readonly globals: readonly Global[];
  readonly routines: readonly WasmFunction[];
  /** The initial number of memory pages. */
  readonly pages: number;
  readonly start: number | undefined;
  readonly run: number;
  /** Whether `run` returns a number of pairs. */
  readonly sparse: boolean;
  /** The globals that hold the addresses of input, output and parameters. */
  readonly addresses: readonly (readonly [name: string, global: number])[];
}

const sectionsOf = (bytes: Uint8Array): Module['sections'] => {
  if (bytes.length > MAX_MODULE_BYTES)
    refuse(
      `The module has ${Math.ceil(bytes.length / 1024)} KiB, and a program has at most ${MAX_MODULE_BYTES / 1024}. Build it optimised and without debug information.`,
    );
  if (PREAMBLE.some((byte, i) => bytes[i] !== byte))
    refuse('This is no WebAssembly module. Name the .wasm file that the build makes.');
  compileModule(bytes);
  const reader = new WasmReader(bytes.subarray(PREAMBLE.length));
  const sections = new Map<number, Uint8Array>();
  while (!reader.done) sections.set(reader.byte(), reader.sized());
  return sections;
};

const nameOf = (reader: WasmReader): string => printable(String.fromCodePoint(...reader.sized().subarray(0, 64)), 64);

const signatureOf = (reader: WasmReader): FunctionSignature => {
  if (reader.byte() !== FUNCTION_TYPE) refuse('The module has garbage-collected types. A program has integers only.');
  const types = (): number[] => reader.list(() => integerType(reader.byte(), 'The signature of a function'));
  const parameters = types();
  const results = types();
  if (results.length > 1) refuse('A function returns several values. Build the module without multi-value.');
  return { parameters, results };
};

/** Reads the minimum size of a memory or a table. */
const sizeOf = (reader: WasmReader, what: string): number => {
  const flags = reader.byte();
  if (flags > 1) refuse(`The module's ${what} is shared or has 64 bits. Build it for wasm32, without threads.`);
  const least = reader.number();
  if (flags === 1) reader.number();
  return least;
};
const checkTable = (reader: WasmReader, index: number): void => {
  if (index > 0 || reader.byte() !== FUNCTION_REFERENCE || sizeOf(reader, 'table') > MAX_TABLE_ENTRIES)
    refuse(`A program has at most one table, of at most ${MAX_TABLE_ENTRIES} functions.`);
};

const globalOf = (reader: WasmReader, index: number): Global => {
  if (index >= MAX_GLOBALS) refuse(`The module has more than ${MAX_GLOBALS} globals.`);
  const place = `Global ${index}`;
  const type = integerType(reader.byte(), place);
  const mutable = reader.byte() === 1;
  const { code, bytes } = readInstruction(reader, place);
  if ((code !== Op.i32Const && code !== Op.i64Const) || reader.byte() !== Op.end)
    refuse(`${place} does not begin as a constant.`);
  return { type, mutable, first: [...bytes] };
};

const readFunction = (
  body: WasmReader,
  place: string,
  type: number,
  { parameters }: FunctionSignature,
): WasmFunction => {
  const declared = body.list(() => [body.number(), integerType(body.byte(), place)] as const);
  const locals = declared.reduce((sum, [count]) => sum + count, parameters.length);
  if (locals > MAX_LOCALS) refuse(`${place} has more than ${MAX_LOCALS} locals. Build it optimised.`);
  const instructions: Instruction[] = [];
  while (!body.done) instructions.push(readInstruction(body, place));
  if (instructions.length > MAX_INSTRUCTIONS)
    refuse(`${place} has more than ${MAX_INSTRUCTIONS} instructions. Split it.`);
  return { type, declared, locals, instructions };
};

interface Export {
  readonly name: string;
  readonly kind: number;
  readonly index: number;
}

/** Checks the exports that every program needs, and returns their indices. */
const contractOf = (
  exports: readonly Export[],
  { types, routines, globals }: Pick<Module, 'types' | 'routines' | 'globals'>,
) => {
  const exported = (wanted: string, as: keyof typeof Kind): number =>
    exports.find(({ name, kind }) => name === wanted && kind === Kind[as])?.index ??
    refuse(`The module exports no ${as} named ${wanted}. A program exports memory, input, output and run.`);
  exported('memory', 'memory');
  const run = exported('run', 'function');
  const { parameters, results } = types[routines[run]!.type]!;
  if (parameters.length !== 1 || [...parameters, ...results].some((type) => type !== I32))
    refuse('The function run must take one i32, the number of records, and return nothing or an i32.');
  const names = ['input', 'output', ...(exports.some(({ name }) => name === 'parameters') ? ['parameters'] : [])];
  const addresses = names.map((name) => [name, exported(name, 'global')] as const);
  for (const [name, index] of addresses)
    if (globals[index]!.type !== I32 || globals[index]!.mutable)
      refuse(`The export ${name} must be a constant address in the memory.`);
  return { run, sparse: results.length === 1, addresses };
};

/** Parses a module. Throws ModuleRefused if a program may not use something in it. */
export const readModule = (bytes: Uint8Array): Module => {
  const sections = sectionsOf(bytes);
  const section = (id: number): WasmReader => new WasmReader(sections.get(id) ?? Uint8Array.of(0));
  // A missing section reads as an empty list. So any import or tag at all is refused.
  section(Section.import).list((reader) =>
    refuse(
      `The module imports ${nameOf(reader)}.${nameOf(reader)}. A program imports nothing: it has no clock, files or network.`,
    ),
  );
  section(Section.tag).list(() => refuse('The module uses exceptions. Build it to trap instead.'));
  section(Section.table).list(checkTable);
  const memories = section(Section.memory).list((reader) => sizeOf(reader, 'memory'));
  if (memories.length !== 1) refuse(`The module has ${memories.length} memories, and a program has one.`);
  const types = section(Section.type).list(signatureOf);
  const globals = section(Section.global).list(globalOf);
  const exports = section(Section.export).list((reader) => ({
    name: nameOf(reader),
    kind: reader.byte(),
    index: reader.number(),
  }));
  const names = new Map(exports.filter(({ kind }) => kind === Kind.function).map(({ index, name }) => [index, name]));
  const typeOf = section(Section.function).list((reader) => reader.number());
  const routines = section(Section.code).list((reader, i) =>
    readFunction(new WasmReader(reader.sized()), `Function ${names.get(i) ?? i}`, typeOf[i]!, types[typeOf[i]!]!),
  );
  const start = sections.has(Section.start) ? section(Section.start).number() : undefined;
  return {
    sections,
    types,
    globals,
    routines,
    pages: memories[0]!,
    start,
    ...contractOf(exports, { types, routines, globals }),
  };
};
