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
const MAX_NAME_LENGTH = 64;

export interface FunctionSignature {
  readonly parameters: readonly number[];
  readonly results: readonly number[];
}
export interface Global {
  readonly type: number;
  readonly mutable: boolean;
  /** The instruction that gives its initial value. */
  readonly initializer: readonly number[];
}
export interface WasmFunction {
  readonly type: number;
  /** The function's own locals, in runs of one type. */
  readonly declaredLocals: readonly { readonly count: number; readonly type: number }[];
  /** The number of locals, including parameters. */
  readonly locals: number;
  readonly instructions: readonly Instruction[];
}
export interface Module {
  readonly sections: ReadonlyMap<number, Uint8Array>;
  readonly types: readonly FunctionSignature[];
  readonly globals: readonly Global[];
  readonly functions: readonly WasmFunction[];
  /** The initial number of memory pages. */
  readonly pages: number;
  readonly start: number | undefined;
  readonly run: number;
  /** Whether the program writes pairs of an output index and a value. `run` returns how many. */
  readonly sparse: boolean;
  /** The globals that hold the addresses of input, output and parameters. */
  readonly addresses: readonly { readonly name: string; readonly index: number }[];
}

const readSections = (bytes: Uint8Array): Module['sections'] => {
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

const readName = (reader: WasmReader): string => {
  const bytes = reader.sized().subarray(0, MAX_NAME_LENGTH);
  return printable(String.fromCodePoint(...bytes), MAX_NAME_LENGTH);
};

const readSignature = (reader: WasmReader): FunctionSignature => {
  if (reader.byte() !== FUNCTION_TYPE) refuse('The module has garbage-collected types. A program has integers only.');
  const types = (): number[] => reader.list(() => integerType(reader.byte(), 'The signature of a function'));
  const parameters = types();
  const results = types();
  if (results.length > 1) refuse('A function returns several values. Build the module without multi-value.');
  return { parameters, results };
};

/** The only flag that the limits of a memory or a table may have. */
export const HAS_MAXIMUM = 1;

/** Reads the minimum size of a memory or a table. */
const readMinimumSize = (reader: WasmReader, what: string): number => {
  const flags = reader.byte();
  if (flags > HAS_MAXIMUM)
    refuse(`The module's ${what} is shared or has 64 bits. Build it for wasm32, without threads.`);
  const least = reader.number();
  if (flags === HAS_MAXIMUM) reader.number();
  return least;
};
const checkTable = (reader: WasmReader, index: number): void => {
  if (index > 0 || reader.byte() !== FUNCTION_REFERENCE || readMinimumSize(reader, 'table') > MAX_TABLE_ENTRIES)
    refuse(`A program has at most one table, of at most ${MAX_TABLE_ENTRIES} functions.`);
};

const readGlobal = (reader: WasmReader, index: number): Global => {
  if (index >= MAX_GLOBALS) refuse(`The module has more than ${MAX_GLOBALS} globals.`);
  const place = `Global ${index}`;
  const type = integerType(reader.byte(), place);
  const mutable = reader.byte() === 1;
  const { code, bytes } = readInstruction(reader, place);
  if ((code !== Op.i32Const && code !== Op.i64Const) || reader.byte() !== Op.end)
    refuse(`${place} does not begin as a constant.`);
  return { type, mutable, initializer: [...bytes] };
};

const readFunction = (
  body: WasmReader,
  place: string,
  type: number,
  { parameters }: FunctionSignature,
): WasmFunction => {
  const declaredLocals = body.list(() => ({ count: body.number(), type: integerType(body.byte(), place) }));
  const locals = declaredLocals.reduce((sum, { count }) => sum + count, parameters.length);
  if (locals > MAX_LOCALS) refuse(`${place} has more than ${MAX_LOCALS} locals. Build it optimised.`);
  const instructions: Instruction[] = [];
  while (!body.done) instructions.push(readInstruction(body, place));
  if (instructions.length > MAX_INSTRUCTIONS)
    refuse(`${place} has more than ${MAX_INSTRUCTIONS} instructions. Split it.`);
  return { type, declaredLocals, locals, instructions };
};

interface Export {
  readonly name: string;
  readonly kind: number;
  readonly index: number;
}

const readExport = (reader: WasmReader): Export => ({
  name: readName(reader),
  kind: reader.byte(),
  index: reader.number(),
});

/** Returns the index of an export that the program must have. */
const requireExport = (exports: readonly Export[], name: string, kind: keyof typeof Kind): number => {
  const found = exports.find((entry) => entry.name === name && entry.kind === Kind[kind]);
  if (found) return found.index;
  return refuse(`The module exports no ${kind} named ${name}. A program exports memory, input, output and run.`);
};

const checkRunSignature = ({ parameters, results }: FunctionSignature): void => {
  if (parameters.length !== 1 || [...parameters, ...results].some((type) => type !== I32))
    refuse('The function run must take one i32, the number of records, and return nothing or an i32.');
};

const requireAddresses = (exports: readonly Export[], globals: readonly Global[]): Module['addresses'] => {
  const names = ['input', 'output'];
  if (exports.some(({ name }) => name === 'parameters')) names.push('parameters');
  const addresses = names.map((name) => ({ name, index: requireExport(exports, name, 'global') }));
  for (const { name, index } of addresses) {
    const { type, mutable } = globals[index]!;
    if (type !== I32 || mutable) refuse(`The export ${name} must be a constant address in the memory.`);
  }
  return addresses;
};

/** A missing section reads as an empty list. */
const openSection = (sections: Module['sections'], id: number): WasmReader =>
  new WasmReader(sections.get(id) ?? Uint8Array.of(0));

const refuseImportsAndExceptions = (sections: Module['sections']): void => {
  const imports = openSection(sections, Section.import);
  const importCount = imports.number();
  if (importCount > 0)
    refuse(
      `The module imports ${readName(imports)}.${readName(imports)}. A program imports nothing: it has no clock, files or network.`,
    );
  const tagCount = openSection(sections, Section.tag).number();
  if (tagCount > 0) refuse('The module uses exceptions. Build it to trap instead.');
};

const readInitialPages = (sections: Module['sections']): number => {
  const memories = openSection(sections, Section.memory).list((reader) => readMinimumSize(reader, 'memory'));
  if (memories.length !== 1) refuse(`The module has ${memories.length} memories, and a program has one.`);
  return memories[0]!;
};

/** `exports` only give the functions their names in error messages. */
const readFunctions = (
  sections: Module['sections'],
  types: readonly FunctionSignature[],
  exports: readonly Export[],
): WasmFunction[] => {
  const names = new Map(exports.filter(({ kind }) => kind === Kind.function).map(({ index, name }) => [index, name]));
  const typeIndices = openSection(sections, Section.function).list((reader) => reader.number());
  return openSection(sections, Section.code).list((reader, i) => {
    const type = typeIndices[i]!;
    return readFunction(new WasmReader(reader.sized()), `Function ${names.get(i) ?? i}`, type, types[type]!);
  });
};

/** Parses a module. Throws ModuleRefused if a program may not use something in it. */
export const readModule = (bytes: Uint8Array): Module => {
  const sections = readSections(bytes);
  refuseImportsAndExceptions(sections);
  openSection(sections, Section.table).list(checkTable);
  const pages = readInitialPages(sections);
  const types = openSection(sections, Section.type).list(readSignature);
  const globals = openSection(sections, Section.global).list(readGlobal);
  const exports = openSection(sections, Section.export).list(readExport);
  const functions = readFunctions(sections, types, exports);
  const start = sections.has(Section.start) ? openSection(sections, Section.start).number() : undefined;

  requireExport(exports, 'memory', 'memory');
  const run = requireExport(exports, 'run', 'function');
  const runSignature = types[functions[run]!.type]!;
  checkRunSignature(runSignature);
  const sparse = runSignature.results.length === 1;
  const addresses = requireAddresses(exports, globals);
  return { sections, types, globals, functions, pages, start, run, sparse, addresses };
};
