/**
 * Turns a join's circuit into the steps that the joiner runs on every batch of rows. The steps also
 * bound each person's part and add the parts up, as the executor's kernel does for a report
 * within one Vault (rule B7). Totals are whole numbers below 2^53, so no order of rows changes
 * them.
 */
import {
  DECIMAL_ONE,
  outputSize,
  outputVectors,
  parseDecimal,
  unitsOf,
  type Circuit,
  type Gate,
  type NormsStatement,
  type ResolvedJoin,
  type SumsStatement,
} from '@scs/protocol/sql';
import { joinRowBytes } from '@scs/protocol/task';
import { KERNELS, REGISTER_BYTES, STEP_WORDS, type Kernel } from './kernels.ts';

/** A number for each row. It has a register from the step that writes it to the last that reads. */
interface Value {
  readonly constant?: number;
  lastStep: number;
  address?: number;
}
type Argument = Value | number;

/** The memory begins with a pair of doubles for each number of the output. */
export const TOTAL_BYTES = 16;
const PERSON = Number(unitsOf('1').bound);
/** The factor that leaves a vector as it is. A bound has at most 25 bits in output units. */
const FULL_FACTOR = 2 ** 28;
/** Adding 2^13 large squares loses 2^-40 of their sum at most, which this margin covers. */
const BELOW_ONE = 1 - 2 ** -38;

class Steps {
  readonly list: { readonly kernel: Kernel; readonly args: readonly Argument[] }[] = [];
  readonly constants = new Map<number, Value>();
  /** The first address that is not taken. */
  end: number;
  constructor(outputs: number) {
    this.end = TOTAL_BYTES * outputs;
  }

  /** Reserves memory, and returns its address. */
  take(bytes: number): number {
    return (this.end += bytes) - bytes;
  }
  constant(constant: number): Value {
    if (!this.constants.has(constant)) this.constants.set(constant, { constant, lastStep: 0 });
    return this.constants.get(constant)!;
  }
  #push(kernel: Kernel, args: readonly Argument[]): void {
    for (const arg of args) if (typeof arg !== 'number') arg.lastStep = this.list.length;
    this.list.push({ kernel, args });
  }
  value(kernel: Kernel, ...args: readonly Argument[]): Value {
    const result = { lastStep: 0 };
    this.#push(kernel, [result, ...args]);
    return result;
  }
  tally(output: number, entry: Value, factor: Value): void {
    if (entry.constant !== 0) this.#push('tally', [TOTAL_BYTES * output, entry, factor]);
  }
  squaredLength(entries: readonly Value[]): Value {
    return entries.reduce(
      (sum, entry) => (entry.constant === 0 ? sum : this.value('addSquare', entry, sum)),
      this.constant(0),
    );
  }
}

/** Adds the steps that evaluate the circuit, and returns each gate's value. */
const valuesOf = (steps: Steps, gates: readonly Gate[]): readonly Value[] => {
  const values: Value[] = [];
  const valueOf = (gate: Gate): Value => {
    if (gate.op === 'constant') return steps.constant(gate.low);
    if (gate.op === 'input') {
      // The circuit and the noise rely on the field's range, which a broken slice may exceed.
      const field = steps.value('pick', joinRowBytes(gate.field), gate.member, steps.take(8));
      return steps.value('clamp', field, steps.constant(gate.low), steps.constant(gate.high));
    }
    const operands = gate.op === 'select' ? [gate.a, gate.b, gate.c] : [gate.a, gate.b];
    return steps.value(gate.op, ...operands.map((operand) => values[operand]!));
  };
  for (const gate of gates) values.push(valueOf(gate));
  return values;
};

interface TallyInput {
  readonly steps: Steps;
  readonly vectors: readonly (readonly Value[])[];
  /** Where each of the statement's vectors begins in the output. */
  readonly offsets: readonly number[];
  /** One person in output units at each person's last row, and else zero. */
  readonly person: Value;
}

/** Adds the steps that clip each person's vectors, sum them, and count who was clipped. */
const tallySums = ({ sums, scaledDown }: SumsStatement, { steps, vectors, offsets, person }: TallyInput): void => {
  const full = steps.constant(FULL_FACTOR);
  const scaled = sums.map(({ length }, s) => {
    const units = unitsOf(length);
    const bound = Number(units.bound);
    const unit = steps.constant(2 ** units.shift);
    const entries = vectors[s]!.map((entry) => (entry.constant === 0 ? entry : steps.value('scale', entry, unit)));
    const squares = steps.squaredLength(entries);
    const longer = steps.value('max', steps.value('root', squares), steps.constant(bound));
    const factor = steps.value('divide', steps.constant(bound * FULL_FACTOR * BELOW_ONE), longer);
    return {
      entries,
      factor: steps.value('select', steps.value('less', steps.constant(bound ** 2), squares), factor, full),
    };
  });
  const factors = sums.map(({ sharedFactor }, s) =>
    scaled
      .filter((_, other) => other === s || (sharedFactor !== undefined && sums[other]!.sharedFactor === sharedFactor))
      .map(({ factor }) => factor)
      .reduce((a, b) => steps.value('min', a, b)),
  );
  for (const [s, { entries }] of scaled.entries()) {
    const factor = steps.value('atLastRow', steps.value('multiply', factors[s]!, steps.constant(1 / FULL_FACTOR)));
    for (const [i, entry] of entries.entries()) steps.tally(offsets[s]! + i, entry, factor);
  }
  for (const [c, counted] of scaledDown.entries()) {
    const least = counted.sums.map((s) => factors[s]!).reduce((a, b) => steps.value('min', a, b));
    steps.tally(offsets[sums.length + c]!, steps.value('less', least, full), person);
  }
};

/** Adds the steps that count people in a histogram by the length of their vector. */
const tallyNorms = ({ histograms }: NormsStatement, { steps, vectors, offsets, person }: TallyInput): void => {
  for (const [h, { edges }] of histograms.entries()) {
    const length = steps.value('root', steps.squaredLength(vectors[h]!));
    const bounds = [0, ...edges.map((edge) => Number(parseDecimal(edge)) / Number(DECIMAL_ONE))];
    const isAbove = bounds.map((bound) => steps.value('less', steps.constant(bound), length));
    for (const [bin, above] of isAbove.entries())
      steps.tally(offsets[h]! + bin, steps.value('subtract', above, isAbove[bin + 1] ?? steps.constant(0)), person);
  }
};

export interface Program {
  readonly outputs: number;
  /** `STEP_WORDS` words for each step. */
  readonly steps: Int32Array;
  /** The registers to fill before the first batch. */
  readonly constants: readonly { readonly address: number; readonly constant: number }[];
  /** The program uses the memory below this address. */
  readonly end: number;
}

/**
 * Assigns a register to each value, and encodes the steps. A register that is free again is reused
 * first, so that most steps work within the cache.
 */
const allocateRegisters = (steps: Steps): Omit<Program, 'outputs'> => {
  // Align the registers to 64 bytes.
  steps.take(-steps.end & 63);
  const constants = Array.from(steps.constants, ([constant, value]) => ({
    address: (value.address = steps.take(REGISTER_BYTES)),
    constant,
  }));
  const free: number[] = [];
  const words = new Int32Array(STEP_WORDS * steps.list.length);
  for (const [step, { kernel, args }] of steps.list.entries()) {
    const addresses = args.map((arg) =>
      typeof arg === 'number' ? arg : (arg.address ??= free.pop() ?? steps.take(REGISTER_BYTES)),
    );
    words.set([KERNELS.indexOf(kernel), ...addresses], STEP_WORDS * step);
    for (const arg of new Set(args))
      if (typeof arg !== 'number' && arg.constant === undefined && arg.lastStep === step) free.push(arg.address!);
  }
  return { steps: words, constants, end: steps.end };
};

export const programOf = (plan: ResolvedJoin, circuit: Circuit): Program => {
  const outputs = outputSize(plan);
  const steps = new Steps(outputs);
  const values = valuesOf(steps, circuit.gates);
  const person = steps.value('atLastRow', steps.constant(PERSON));
  for (const [index, statement] of plan.statements.entries()) {
    const { vectors, clipped } = circuit.statements[index]!;
    const offsets = outputVectors(plan).flatMap((vector) => (vector.statement === index ? [vector.offset] : []));
    const tallyInput = { steps, vectors: vectors.map((gates) => gates.map((gate) => values[gate]!)), offsets, person };
    if (statement.kind === 'sums') tallySums(statement, tallyInput);
    else tallyNorms(statement, tallyInput);
    if (clipped !== undefined) steps.tally(offsets.at(-1)!, values[clipped]!, person);
  }
  return { outputs, ...allocateRegisters(steps) };
};
