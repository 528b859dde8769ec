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

const inBytes = (pages: number): string => (pages < 32 ? `${pages * 64} KiB` : `${Math.round(pages / 16)} MiB`);

/**
 * Refuses a module whose input, output and parameters are misaligned, overlap or exceed its memory.
 */
const checkLayout = ({ input, output, parameters }: Exports, shape: ProgramShape, sparse: boolean): void => {
  if (shape.parameters > 0 && !parameters)
    refuse('The task has parameters, and the module exports no address named parameters.');
  const records = `input (${shape.mostRecords} records of ${shape.columns} numbers)`;
  const areas = [
    { name: records, at: input.value >>> 0, numbers: shape.mostRecords * shape.columns },
    {
      name: sparse ? 'output' : `output (${shape.outputs} numbers)`,
      at: output.value >>> 0,
      numbers: sparse ? 2 : shape.outputs,
    },
    ...(parameters
      ? [{ name: `parameters (${shape.parameters} numbers)`, at: parameters.value >>> 0, numbers: shape.parameters }]
      : []),
  ].toSorted((a, b) => a.at - b.at || a.numbers - b.numbers);
  areas.forEach(({ name, at, numbers }, i) => {
    const next = areas[i + 1] ?? { name: 'the end of the memory', at: shape.pages * PAGE_BYTES };
    if (at % 4 !== 0) refuse(`The address of ${name} is no multiple of 4.`);
    if (at + 4 * numbers > next.at)
      refuse(
        `There is no room for ${name} before ${next.name}. Reserve more in the program, or declare less in the task.`,
      );
  });
};

export class Sandbox {
  readonly #exports: Exports;
  readonly #shape: ProgramShape;
  readonly #memory: Int32Array;
  readonly #initialMemory: Int32Array;
  readonly #input: Int32Array;
  readonly #output: Int32Array;
  /** Buffers for the pairs of a sparse output. `slots` maps an output index to its pair. */
  readonly #pairs: Readonly<Record<'values' | 'places' | 'slots', Int32Array>> | undefined;

  /** Throws ModuleRefused, for reasons that depend only on the arguments. */
  constructor(bytes: Uint8Array, shape: ProgramShape, parameters: readonly number[] = []) {
    const module = readModule(bytes);
    if (module.pages > shape.pages)
      refuse(
        `The module begins with ${module.pages} pages of memory (${inBytes(module.pages)}), and the task declares ${shape.pages}. ` +
          'Build it with less memory, or declare more pages, up to 256.',
      );
    const exports = instantiateModule(compileModule(meter(module, shape)));
    checkLayout(exports, shape, module.sparse);
    const { buffer } = exports.memory;
    const numbers = (): Int32Array => new Int32Array(shape.outputs);
    this.#exports = exports;
    this.#shape = shape;
    this.#memory = new Int32Array(buffer);
    this.#input = new Int32Array(buffer, exports.input.value, shape.mostRecords * shape.columns);
    this.#output = new Int32Array(buffer, exports.output.value, module.sparse ? undefined : shape.outputs);
    this.#pairs = module.sparse ? { values: numbers(), places: numbers(), slots: numbers() } : undefined;
    if (exports.parameters) this.#memory.set(parameters, exports.parameters.value / 4);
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
      return this.#failed(stack.value < 0 ? 'calls nested too deeply' : trap instanceof Error ? trap.message : 'trap');
    }
    if (pairs < 0 || 2 * pairs > this.#output.length)
      return this.#failed('run returned more pairs than the memory holds');
    const used = this.#shape.fuel - fuel.value + OUTPUT_FUEL * (this.#pairs ? 2 * pairs : this.#output.length);
    if (used > this.#shape.fuel) return this.#failed(OUT_OF_FUEL);
    return this.#pairs ? this.#mergePairs(pairs, used) : { values: this.#output, fuel: used };
  }

  /**
   * Adds pairs with the same index, as i32.add does. Clipped separately, they could exceed the
   * bound.
   */
  #mergePairs(pairs: number, fuel: number): SubjectRun {
    const { values, places, slots } = this.#pairs!;
    let count = 0;
    for (let i = 0; i < pairs; i++) {
      const place = this.#output[2 * i]!;
      if (place < 0 || place >= slots.length) return this.#failed('a pair names a place outside the output');
      // A sparse set: `slots` is never cleared, so an entry counts only if `places` points back.
      if (slots[place]! >= count || places[slots[place]!] !== place) {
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
    return new Sandbox(bytes, shape, parameters).run(NONE, 0).failure === OUT_OF_FUEL
      ? `The program uses up its fuel of ${shape.fuel} on a subject without records. Look for an endless loop, or declare more fuel.`
      : undefined;
  } catch (error) {
    if (error instanceof ModuleRefused) return error.message;
    throw error;
  }
};
