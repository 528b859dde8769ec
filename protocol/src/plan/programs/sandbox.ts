/**
 * Runs a submitter's module on one subject at a time (rules B7, X3; docs/guides/compute.md).
 * Memory and globals are reset for each subject, so its output depends only on its own records.
 */
import { ModuleRefused, refuse } from './binary.ts';
import { compileModule, instantiateModule, type Exports } from './engine.ts';
import { PAGE_BYTES, type ProgramShape } from './limits.ts';
import { meter } from './meter.ts';
import { readModule } from './module.ts';

/**
 * A subject's numbers. In a sparse output, `places` holds each value's unique index, and all other
 * numbers are zero.
 */
export interface SubjectOutput {
  readonly values: Int32Array;
  readonly places?: Int32Array;
}
/**
 * Valid until the next run. Fuel and failure are for the author's tests, and no slice reveals them.
 */
export interface SubjectRun extends SubjectOutput {
  readonly fuel: number;
  readonly failure?: string;
}

/** The fuel per output number, since the host must clip and add it. */
const OUTPUT_FUEL = 8;
const OUT_OF_FUEL = 'out of fuel';
const NONE = new Int32Array();
const INT32_BYTES = 4;

/** A page has 64 KiB. From 2 MiB on, the text is in MiB. */
const sizeText = (pages: number): string => (pages < 32 ? `${pages * 64} KiB` : `${Math.round(pages / 16)} MiB`);

/** A part of the program's memory that the host writes or reads. */
interface MemoryArea {
  readonly name: string;
  readonly address: number;
  readonly numbers: number;
}

/** JavaScript reads an i32 as signed, but an address is unsigned. */
const addressIn = ({ value }: Exports['input']): number => value >>> 0;

/** Lists the areas by address. A sparse output needs room for at least one pair. */
const memoryAreas = ({ input, output, parameters }: Exports, shape: ProgramShape, sparse: boolean): MemoryArea[] => {
  const areas: MemoryArea[] = [
    {
      name: `input (${shape.mostRecords} records of ${shape.columns} numbers)`,
      address: addressIn(input),
      numbers: shape.mostRecords * shape.columns,
    },
    {
      name: sparse ? 'output' : `output (${shape.outputs} numbers)`,
      address: addressIn(output),
      numbers: sparse ? 2 : shape.outputs,
    },
  ];
  if (parameters)
    areas.push({
      name: `parameters (${shape.parameters} numbers)`,
      address: addressIn(parameters),
      numbers: shape.parameters,
    });
  return areas.toSorted((a, b) => a.address - b.address || a.numbers - b.numbers);
};

/**
 * Refuses a module whose input, output and parameters are misaligned, overlap or exceed its memory.
 */
const checkLayout = (exports: Exports, shape: ProgramShape, sparse: boolean): void => {
  if (shape.parameters > 0 && !exports.parameters)
    refuse('The task has parameters, and the module exports no address named parameters.');
  const areas = memoryAreas(exports, shape, sparse);
  for (const [i, { name, address, numbers }] of areas.entries()) {
    const next = areas[i + 1] ?? { name: 'the end of the memory', address: shape.pages * PAGE_BYTES };
    if (address % INT32_BYTES !== 0) refuse(`The address of ${name} is no multiple of 4.`);
    if (address + INT32_BYTES * numbers > next.address)
      refuse(
        `There is no room for ${name} before ${next.name}. Reserve more in the program, or declare less in the task.`,
      );
  }
};

/** A sparse program writes pairs of an output index and a value. They are merged in these. */
interface PairBuffers {
  readonly values: Int32Array;
  readonly places: Int32Array;
  /** Maps an output index to its position in `values` and `places`. */
  readonly slots: Int32Array;
}

const newPairBuffers = (outputs: number): PairBuffers => ({
  values: new Int32Array(outputs),
  places: new Int32Array(outputs),
  slots: new Int32Array(outputs),
});

export class Sandbox {
  readonly #exports: Exports;
  readonly #shape: ProgramShape;
  readonly #memory: Int32Array;
  readonly #initialMemory: Int32Array;
  readonly #input: Int32Array;
  readonly #output: Int32Array;
  /** Present if the output is sparse. */
  readonly #pairBuffers: PairBuffers | undefined;

  /** Throws ModuleRefused, for reasons that depend only on the arguments. */
  constructor(bytes: Uint8Array, shape: ProgramShape, parameters: readonly number[] = []) {
    const module = readModule(bytes);
    if (module.pages > shape.pages)
      refuse(
        `The module begins with ${module.pages} pages of memory (${sizeText(module.pages)}), and the task declares ${shape.pages}. ` +
          'Build it with less memory, or declare more pages, up to 256.',
      );
    const exports = instantiateModule(compileModule(meter(module, shape)));
    checkLayout(exports, shape, module.sparse);
    const { buffer } = exports.memory;
    this.#exports = exports;
    this.#shape = shape;
    this.#memory = new Int32Array(buffer);
    this.#input = new Int32Array(buffer, exports.input.value, shape.mostRecords * shape.columns);
    // A sparse output may reach to the end of the memory.
    this.#output = new Int32Array(buffer, exports.output.value, module.sparse ? undefined : shape.outputs);
    this.#pairBuffers = module.sparse ? newPairBuffers(shape.outputs) : undefined;
    if (exports.parameters) this.#memory.set(parameters, exports.parameters.value / INT32_BYTES);
    this.#initialMemory = this.#memory.slice();
  }

  /** `numbers` has at most `mostRecords` records, row by row. A program that fails gives zeros. */
  run(numbers: ArrayLike<number>, records: number): SubjectRun {
    const { enter, fuel, stack } = this.#exports;
    this.#memory.set(this.#initialMemory);
    this.#input.set(numbers);
    let pairs: number;
    try {
      pairs = enter(records);
    } catch (trap) {
      if (fuel.value < 0) return this.#failed(OUT_OF_FUEL);
      if (stack.value < 0) return this.#failed('calls nested too deeply');
      return this.#failed(trap instanceof Error ? trap.message : 'trap');
    }
    if (pairs < 0 || 2 * pairs > this.#output.length)
      return this.#failed('run returned more pairs than the memory holds');
    const outputNumbers = this.#pairBuffers ? 2 * pairs : this.#output.length;
    const fuelUsed = this.#shape.fuel - fuel.value + OUTPUT_FUEL * outputNumbers;
    if (fuelUsed > this.#shape.fuel) return this.#failed(OUT_OF_FUEL);
    return this.#pairBuffers ? this.#mergePairs(pairs, fuelUsed) : { values: this.#output, fuel: fuelUsed };
  }

  /**
   * Adds pairs with the same index, as i32.add does. Clipped separately, they could exceed the
   * bound.
   */
  #mergePairs(pairs: number, fuel: number): SubjectRun {
    const { values, places, slots } = this.#pairBuffers!;
    let count = 0;
    for (let i = 0; i < pairs; i++) {
      const place = this.#output[2 * i]!;
      if (place < 0 || place >= slots.length) return this.#failed('a pair names a place outside the output');
      // A sparse set: `slots` is never cleared, so an entry counts only if `places` points back.
      const isNewPlace = slots[place]! >= count || places[slots[place]!] !== place;
      if (isNewPlace) {
        slots[place] = count;
        places[count] = place;
        values[count++] = 0;
      }
      values[slots[place]!]! += this.#output[2 * i + 1]!;
    }
    return { values: values.subarray(0, count), places: places.subarray(0, count), fuel };
  }

  #failed(failure: string): SubjectRun {
    const { fuel } = this.#shape;
    return {
      values: NONE,
      places: NONE,
      failure,
      fuel: failure === OUT_OF_FUEL ? fuel : Math.min(fuel, fuel - this.#exports.fuel.value),
    };
  }
}

/**
 * Explains to its author why a module is not a valid program of this shape. It also runs the module
 * on a subject without records, which finds the simplest endless loops. The text comes partly from
 * V8, so no replayed rule may use it.
 */
export const moduleProblem = (
  bytes: Uint8Array,
  shape: ProgramShape,
  parameters: readonly number[] = [],
): string | undefined => {
  try {
    const { failure } = new Sandbox(bytes, shape, parameters).run(NONE, 0);
    if (failure !== OUT_OF_FUEL) return undefined;
    return `The program uses up its fuel of ${shape.fuel} on a subject without records. Look for an endless loop, or declare more fuel.`;
  } catch (error) {
    if (error instanceof ModuleRefused) return error.message;
    throw error;
  }
};
