/**
 * A circuit is a list of gates that runs from top to bottom, the same for every person. Each gate
 * means what its operation means for doubles in IEEE 754. It gives a whole number, except for the code
 * of a Vault's name, which is only compared and selected, and for a centred sum (centring.ts).
 */
import { tooLarge, type PlanError } from '../problem.ts';

export const MAX_GATES = 2 ** 17;
/** Limits the work of building a circuit, which each master does. Simplified gates count too. */
const MAX_STEPS = 2 ** 19;

/** `divide` rounds toward zero, and never meets a divisor of 0. `less` and `equal` give 0 or 1. */
type Operation = 'add' | 'subtract' | 'multiply' | 'divide' | 'less' | 'equal' | 'min' | 'max';

interface Range {
  readonly low: number;
  readonly high: number;
}

/** `a`, `b` and `c` are indices of earlier gates. The value lies between `low` and `high`. */
export type Gate = Range &
  (
    | /** Its value is `low`. */ { readonly op: 'constant' }
    /** A field of the row of one of the join's Vaults. */
    | { readonly op: 'input'; readonly member: number; readonly field: number }
    | { readonly op: Operation; readonly a: number; readonly b: number }
    /** `b` where `a` is 1, and `c` where it is 0. */
    | { readonly op: 'select'; readonly a: number; readonly b: number; readonly c: number }
  );

/** The least range that holds all these numbers. `+ 0` turns -0 into 0. */
const spanning = (...ends: readonly number[]): Range => ({ low: Math.min(...ends) + 0, high: Math.max(...ends) + 0 });
const corners = (a: Range, b: Range, of: (x: number, y: number) => number): Range =>
  spanning(of(a.low, b.low), of(a.low, b.high), of(a.high, b.low), of(a.high, b.high));

/** The range of each operation's result, from the ranges of its operands. */
const RANGES: Readonly<Record<Operation, (a: Range, b: Range) => Range>> = {
  add: (a, b) => spanning(a.low + b.low, a.high + b.high),
  subtract: (a, b) => spanning(a.low - b.high, a.high - b.low),
  multiply: (a, b) => corners(a, b, (x, y) => x * y),
  divide: (a, b) =>
    b.low > 0 || b.high < 0 ? corners(a, b, (x, y) => Math.trunc(x / y)) : spanning(a.low, a.high, -a.low, -a.high),
  // A comparison's low end is 1 if it always holds, and its high end is 1 if it can hold.
  less: (a, b) => spanning(Number(a.high < b.low), Number(a.low < b.high)),
  equal: (a, b) => spanning(Number(a.low === b.high && a.high === b.low), Number(a.low <= b.high && b.low <= a.high)),
  min: (a, b) => spanning(Math.min(a.low, b.low), Math.min(a.high, b.high)),
  max: (a, b) => spanning(Math.max(a.low, b.low), Math.max(a.high, b.high)),
};
const COMMUTATIVE = new Set<Operation>(['add', 'multiply', 'equal', 'min', 'max']);

export const tooMuchWork = (): PlanError =>
  tooLarge(
    `the joiner would need more than ${MAX_GATES} steps for each person; ask for fewer cells, Vaults or events`,
    [],
    { kind: 'tooManyEvents' },
  );

const withNewOperands = (gate: Gate, newIndices: Int32Array): Gate => {
  if (!('a' in gate)) return gate;
  const a = newIndices[gate.a]!;
  const b = newIndices[gate.b]!;
  if (gate.op === 'select') return { ...gate, a, b, c: newIndices[gate.c]! };
  return { ...gate, a, b };
};

/**
 * Builds a circuit in which equal gates are shared, and those with a known value are constants.
 * Methods take and return gates by their index.
 */
export class Gates {
  readonly #gates: Gate[] = [];
  readonly #indexByKey = new Map<string, number>();
  #steps = 0;
  readonly zero = this.constant(0);
  readonly one = this.constant(1);
  /** Whether the plan is `revised`. */
  readonly isRevised: boolean;

  constructor(isRevised = true) {
    this.isRevised = isRevised;
  }

  /** Counts work that may add no gate. */
  spend(steps: number): void {
    this.#steps += steps;
    if (this.#steps > MAX_STEPS) throw tooMuchWork();
  }

  /** Adds the gate unless one with this key exists, and returns the index. */
  #shared(key: string, gate: Gate): number {
    const existing = this.#indexByKey.get(key);
    if (existing !== undefined) return existing;
    const index = this.#gates.length;
    this.#gates.push(gate);
    this.#indexByKey.set(key, index);
    return index;
  }

  range(gate: number): Range {
    return this.#gates[gate]!;
  }

  constant(value: number): number {
    return this.#shared(String(value), { op: 'constant', low: value + 0, high: value + 0 });
  }

  input(member: number, field: number, { low, high }: Range): number {
    return this.#shared(`input ${member} ${field}`, { op: 'input', member, field, low, high });
  }

  /** An existing gate that the result always equals, as x does for x + 0 and for min(x, x). */
  #simplified(op: Operation, a: number, b: number): number | undefined {
    if (op === 'less') return a === b ? this.zero : undefined;
    if (op === 'equal') return a === b ? this.one : undefined;
    const x = this.range(a);
    const y = this.range(b);
    if (op === 'min') {
      if (a === b || x.high <= y.low) return a;
      return y.high <= x.low ? b : undefined;
    }
    if (op === 'max') {
      if (a === b || x.low >= y.high) return a;
      return y.low >= x.high ? b : undefined;
    }
    const neutral = op === 'add' || op === 'subtract' ? this.zero : this.one;
    if (b === neutral) return a;
    return a === neutral && COMMUTATIVE.has(op) ? b : undefined;
  }

  apply(op: Operation, first: number, second: number): number {
    this.spend(1);
    // With the operands in order, x + y and y + x share a gate.
    const swaps = COMMUTATIVE.has(op) && first > second;
    const a = swaps ? second : first;
    const b = swaps ? first : second;
    const simplified = this.#simplified(op, a, b);
    if (simplified !== undefined) return simplified;
    const range = RANGES[op](this.range(a), this.range(b));
    return range.low === range.high
      ? this.constant(range.low)
      : this.#shared(`${op} ${a} ${b}`, { op, a, b, ...range });
  }

  /** As `apply`, with a fixed number as the second operand. */
  by(op: Operation, a: number, number: number): number {
    return this.apply(op, a, this.constant(number));
  }

  /** Gives `b` where the flag `a` is 1, and `c` where it is 0. */
  select(a: number, b: number, c: number): number {
    this.spend(1);
    if (a === this.one || b === c) return b;
    if (a === this.zero) return c;
    const x = this.range(b);
    const y = this.range(c);
    if (c === this.zero && x.low >= 0 && x.high <= 1) return this.and(a, b);
    return this.#shared(`select ${a} ${b} ${c}`, { op: 'select', a, b, c, ...spanning(x.low, x.high, y.low, y.high) });
  }

  and(...flags: readonly number[]): number {
    return flags.reduce((all, flag) => this.apply('min', all, flag), this.one);
  }

  or(flags: readonly number[]): number {
    return flags.reduce((any, flag) => this.apply('max', any, flag), this.zero);
  }

  not(flag: number): number {
    return this.apply('subtract', this.one, flag);
  }

  total(numbers: readonly number[]): number {
    return numbers.reduce((sum, number) => this.apply('add', sum, number), this.zero);
  }

  clamp(gate: number, low: number, high: number): number {
    return this.by('min', this.by('max', gate, low), high);
  }

  /** Marks the outputs and all gates that they read. Operands come first, so one pass is enough. */
  #markNeeded(outputs: Iterable<number>): Uint8Array {
    const isNeeded = new Uint8Array(this.#gates.length);
    for (const output of outputs) isNeeded[output] = 1;
    for (let index = isNeeded.length - 1; index >= 0; index--) {
      const gate = this.#gates[index]!;
      if (!isNeeded[index] || !('a' in gate)) continue;
      isNeeded[gate.a] = 1;
      isNeeded[gate.b] = 1;
      if (gate.op === 'select') isNeeded[gate.c] = 1;
    }
    return isNeeded;
  }

  /** The gates that `outputs` need, and the new index of each. */
  needed(outputs: Iterable<number>): { gates: readonly Gate[]; indexOf: (gate: number) => number } {
    const isNeeded = this.#markNeeded(outputs);
    const newIndices = new Int32Array(isNeeded.length);
    const gates: Gate[] = [];
    for (const [index, gate] of this.#gates.entries()) {
      if (!isNeeded[index]) continue;
      newIndices[index] = gates.length;
      gates.push(withNewOperands(gate, newIndices));
    }
    if (gates.length > MAX_GATES) throw tooMuchWork();
    return { gates, indexOf: (gate) => newIndices[gate]! };
  }
}
