/**
 * Turns a join's circuit into the steps that the joiner runs on every batch of rows. The circuit
 * computes each person's vectors. Further steps clip each vector to a bound on its L2 norm, and add
 * the vectors up, as the executor does for a report within one Vault (rule B7).
 *
 * Totals are counted in output units: a value times a power of two that `unitsOf` chooses from the
 * bound. They are whole numbers below 2^53, so no order of rows changes them.
 *
 * A person has one row for each Vault that holds them. `pick` carries their fields on to the last
 * of those rows, and `atLastRow` is zero at the others, so that the person counts once.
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
  type Sum,
  type SumsStatement,
} from '@scs/protocol/sql';
import { joinRowBytes } from '@scs/protocol/task';
import { KERNELS, REGISTER_BYTES, STEP_WORDS, type Kernel } from './kernels.ts';

/**
 * A number for each row of a batch. It occupies a register (an array at `address`) from the step
 * that writes it until `lastStep`, the last step that reads it.
 */
interface Value {
  readonly constant?: number;
  lastStep: number;
  address?: number;
}
type Argument = Value | number;

/** The memory begins with a pair of doubles for each number of the output. */
export const TOTAL_BYTES = 16;
const ALIGNMENT_BYTES = 64;
/** One person in output units. */
const PERSON = Number(unitsOf('1').bound);
/**
 * Clipping factors are fixed-point numbers in which this value means 1. A bound has at most 25 bits
 * in output units, so its product with a factor fits a double's 53 bits.
 */
const FULL_FACTOR = 2 ** 28;
/**
 * Shrinks a clipping factor slightly, so that rounding can't leave a vector above its bound. Adding
 * 2^13 large squares loses at most 2^-40 of their sum.
 */
const BELOW_ONE = 1 - 2 ** -38;

/** Collects a program's steps. Each is a call of a kernel (kernels.ts) on values or numbers. */
class Steps {
  readonly list: { readonly kernel: Kernel; readonly args: readonly Argument[] }[] = [];
  readonly constants = new Map<number, Value>();
  /** The first address that is not taken. */
  end: number;
  constructor(outputs: number) {
    this.end = TOTAL_BYTES * outputs;
  }

  /** Reserves memory, and returns its address. */
  reserve(bytes: number): number {
    const address = this.end;
    this.end += bytes;
    return address;
  }

  constant(constant: number): Value {
    if (!this.constants.has(constant)) this.constants.set(constant, { constant, lastStep: 0 });
    return this.constants.get(constant)!;
  }

  #push(kernel: Kernel, args: readonly Argument[]): void {
    for (const arg of args) if (typeof arg !== 'number') arg.lastStep = this.list.length;
    this.list.push({ kernel, args });
  }

  /** Adds a step, and returns the value that it computes. */
  emit(kernel: Kernel, ...args: readonly Argument[]): Value {
    const result = { lastStep: 0 };
    this.#push(kernel, [result, ...args]);
    return result;
  }

  /** Adds a step that sums `entry * factor` over all rows into one number of the output. */
  tally(output: number, entry: Value, factor: Value): void {
    if (entry.constant !== 0) this.#push('tally', [TOTAL_BYTES * output, entry, factor]);
  }

  /** The product, rounded toward zero. */
  scale(entry: Value, factor: Value): Value {
    return entry.constant === 0 ? entry : this.emit('scale', entry, factor);
  }

  squaredLength(entries: readonly Value[]): Value {
    let sum = this.constant(0);
    for (const entry of entries) {
      if (entry.constant !== 0) sum = this.emit('addSquare', entry, sum);
    }
    return sum;
  }

  minimum(values: readonly Value[]): Value {
    return values.reduce((a, b) => this.emit('min', a, b));
  }
}

/** Adds the steps that evaluate the circuit, and returns each gate's value. */
const valuesOf = (steps: Steps, gates: readonly Gate[]): readonly Value[] => {
  const values: Value[] = [];
  const valueOf = (gate: Gate): Value => {
    if (gate.op === 'constant') return steps.constant(gate.low);
    if (gate.op === 'input') {
      const fieldOffset = joinRowBytes(gate.field);
      const carryAddress = steps.reserve(Float64Array.BYTES_PER_ELEMENT);
      const field = steps.emit('pick', fieldOffset, gate.member, carryAddress);
      // The circuit and the noise rely on the field's range, which a broken slice may exceed.
      return steps.emit('clamp', field, steps.constant(gate.low), steps.constant(gate.high));
    }
    const operands = gate.op === 'select' ? [gate.a, gate.b, gate.c] : [gate.a, gate.b];
    return steps.emit(gate.op, ...operands.map((operand) => values[operand]!));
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

interface ScaledVector {
  /** The entries in whole output units. */
  readonly entries: readonly Value[];
  /** The clipping factor min(1, bound / norm), where `FULL_FACTOR` stands for 1. */
  readonly factor: Value;
}

/** Adds the steps that convert vectors to output units, and find the factor that clips them as one. */
const scaleTogether = (steps: Steps, vectors: readonly (readonly Value[])[], decimalBound: string): ScaledVector[] => {
  const units = unitsOf(decimalBound);
  const bound = Number(units.bound);
  const unit = steps.constant(2 ** units.shift);
  const inUnits = vectors.map((vector) => vector.map((entry) => steps.scale(entry, unit)));
  const squaredNorm = steps.squaredLength(inUnits.flat());
  const divisor = steps.emit('max', steps.emit('root', squaredNorm), steps.constant(bound));
  const factorIfClipped = steps.emit('divide', steps.constant(bound * FULL_FACTOR * BELOW_ONE), divisor);
  const exceedsBound = steps.emit('less', steps.constant(bound ** 2), squaredNorm);
  const factor = steps.emit('select', exceedsBound, factorIfClipped, steps.constant(FULL_FACTOR));
  return inUnits.map((entries) => ({ entries, factor }));
};

/** Scales each sum's vector alone, or with those that share its bound. */
const scaleSums = (steps: Steps, sums: readonly Sum[], vectors: TallyInput['vectors']): ScaledVector[] => {
  const scaled: ScaledVector[] = [];
  for (const group of Map.groupBy(sums.keys(), (sum) => sums[sum]!.sharedBound ?? -1 - sum).values()) {
    const members = group.map((sum) => vectors[sum]!);
    for (const [i, vector] of scaleTogether(steps, members, sums[group[0]!]!.length).entries())
      scaled[group[i]!] = vector;
  }
  return scaled;
};

const fractionOf = (steps: Steps, factor: Value): Value =>
  steps.emit('multiply', factor, steps.constant(1 / FULL_FACTOR));

interface ClippedSum extends ScaledVector, Pick<Sum, 'length'> {}

/**
 * Clips a sum, and cuts each entry to that of its clipped count, as `Sum.limitedBy` defines it. The cut comes after all
 * rounding, and its product has at most 50 bits, so no entry exceeds the limit by a single unit.
 */
const limitedEntries = (steps: Steps, sum: ClippedSum, count: ClippedSum): Value[] => {
  const boundOf = ({ length }: ClippedSum): Value => steps.constant(Number(unitsOf(length).bound));
  const ofSum = fractionOf(steps, sum.factor);
  const ofCount = fractionOf(steps, count.factor);
  return sum.entries.map((entry, i) => {
    if (entry.constant === 0) return entry;
    const counted = steps.scale(count.entries[i]!, ofCount);
    const limit = steps.emit('divide', steps.emit('multiply', counted, boundOf(sum)), boundOf(count));
    return steps.emit('clamp', steps.scale(entry, ofSum), steps.emit('subtract', steps.constant(0), limit), limit);
  });
};

/** The factor of a person's entries in a loss, as `SumsStatement.losses` defines it. It lies from -kept to kept. */
const centredLossFactor = (steps: Steps, kept: Value): Value => {
  const lost = steps.emit('min', steps.emit('subtract', steps.constant(FULL_FACTOR), kept), kept);
  return steps.emit('subtract', steps.emit('add', lost, lost), kept);
};

/**
 * Adds the steps that clip each person's vectors and sum them. A sum's `length` is its bound. Each
 * counter in `scaledDown` counts the people who were clipped in any of the sums that it lists.
 */
const tallySums = (statement: SumsStatement, { steps, vectors, offsets, person }: TallyInput): void => {
  const { sums, scaledDown, losses = [] } = statement;
  const full = steps.constant(FULL_FACTOR);
  const scaled = scaleSums(steps, sums, vectors);
  // Vectors that share a factor all take the smallest of theirs.
  const factors = sums.map(({ sharedFactor }, sum) => {
    if (sharedFactor === undefined) return scaled[sum]!.factor;
    const sharing = scaled.filter((_, other) => sums[other]!.sharedFactor === sharedFactor);
    return steps.minimum(sharing.map(({ factor }) => factor));
  });
  const tallyScaled = (offset: number, entries: readonly Value[], factor: Value): void => {
    const oncePerPerson = steps.emit('atLastRow', fractionOf(steps, factor));
    for (const [i, entry] of entries.entries()) steps.tally(offset + i, entry, oncePerPerson);
  };
  const clipped = sums.map(({ length }, sum) => ({ entries: scaled[sum]!.entries, factor: factors[sum]!, length }));
  for (const [i, sum] of clipped.entries()) {
    const { limitedBy } = sums[i]!;
    if (limitedBy === undefined) tallyScaled(offsets[i]!, sum.entries, sum.factor);
    else tallyScaled(offsets[i]!, limitedEntries(steps, sum, clipped[limitedBy]!), full);
  }
  for (const [i, counter] of scaledDown.entries()) {
    const smallestFactor = steps.minimum(counter.sums.map((sum) => factors[sum]!));
    const isClipped = steps.emit('less', smallestFactor, full);
    steps.tally(offsets[sums.length + i]!, isClipped, person);
  }
  for (const [i, { sum }] of losses.entries())
    tallyScaled(
      offsets[sums.length + scaledDown.length + i]!,
      scaled[sum]!.entries,
      centredLossFactor(steps, factors[sum]!),
    );
};

/** Adds the steps that count people in a histogram by the length of their vector. */
const tallyNorms = ({ histograms }: NormsStatement, { steps, vectors, offsets, person }: TallyInput): void => {
  for (const [histogram, { edges }] of histograms.entries()) {
    const length = steps.emit('root', steps.squaredLength(vectors[histogram]!));
    const bounds = [0, ...edges.map((edge) => Number(parseDecimal(edge)) / Number(DECIMAL_ONE))];
    const isAbove = bounds.map((bound) => steps.emit('less', steps.constant(bound), length));
    for (const [bin, isAboveLower] of isAbove.entries()) {
      const isAboveUpper = isAbove[bin + 1] ?? steps.constant(0);
      const isInBin = steps.emit('subtract', isAboveLower, isAboveUpper);
      steps.tally(offsets[histogram]! + bin, isInBin, person);
    }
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
  steps.end = ALIGNMENT_BYTES * Math.ceil(steps.end / ALIGNMENT_BYTES);
  const constants = Array.from(steps.constants, ([constant, value]) => {
    value.address = steps.reserve(REGISTER_BYTES);
    return { address: value.address, constant };
  });
  const free: number[] = [];
  const encodeArgument = (arg: Argument): number => {
    if (typeof arg === 'number') return arg;
    arg.address ??= free.pop() ?? steps.reserve(REGISTER_BYTES);
    return arg.address;
  };
  const words = new Int32Array(STEP_WORDS * steps.list.length);
  for (const [step, { kernel, args }] of steps.list.entries()) {
    words.set([KERNELS.indexOf(kernel), ...args.map(encodeArgument)], STEP_WORDS * step);
    for (const arg of new Set(args))
      if (typeof arg !== 'number' && arg.constant === undefined && arg.lastStep === step) free.push(arg.address!);
  }
  return { steps: words, constants, end: steps.end };
};

export const programOf = (plan: ResolvedJoin, circuit: Circuit): Program => {
  const outputs = outputSize(plan);
  const steps = new Steps(outputs);
  const values = valuesOf(steps, circuit.gates);
  const person = steps.emit('atLastRow', steps.constant(PERSON));
  for (const [index, statement] of plan.statements.entries()) {
    const { vectors, clipped } = circuit.statements[index]!;
    const offsets = outputVectors(plan)
      .filter((vector) => vector.statement === index)
      .map(({ offset }) => offset);
    const tallyInput = { steps, vectors: vectors.map((gates) => gates.map((gate) => values[gate]!)), offsets, person };
    if (statement.kind === 'sums') tallySums(statement, tallyInput);
    else tallyNorms(statement, tallyInput);
    if (clipped !== undefined) steps.tally(offsets.at(-1)!, values[clipped]!, person);
  }
  return { outputs, ...allocateRegisters(steps) };
};
