/**
 * Turns a failure in computing one person's vector into a vector of zeros (rules B4, B7). All code
 * outside the kernel computes a person's vector through this guard.
 *
 * Others can see whether a Vault's part of a task (its slice) fails, and that fact gets no noise.
 * So one person's records must never be able to cause the failure.
 */

interface Computed {
  readonly values: Int32Array | Float64Array;
  /** Set if the person adds zeros. It may quote a record, so it never leaves a slice's executor. */
  readonly failure?: string;
}

/** A sparse vector without any entry. */
interface Zeros {
  readonly values: Int32Array;
  readonly places: Int32Array;
  readonly failure: string;
}

/** It is called once for each person who adds zeros because their vector failed. */
export type OnFailure = (failure: string) => void;

const NONE = new Int32Array();
const zeros = (failure: string): Zeros => ({ values: NONE, places: NONE, failure });

/** Whether no value is NaN or has a magnitude above 2^31. */
const areInRange = (values: Computed['values']): boolean => {
  let inRange = 0;
  for (let i = 0; i < values.length; i++) inRange += Number(Math.abs(values[i]!) <= 2 ** 31);
  return inRange === values.length;
};

/** Gives an array that holds zeros whenever a person begins. Call it before the first person. */
export type Scratch = (length: number) => Float64Array;

/** Nobody wipes these arrays, so they are for code that meets no private row. */
export const unguardedScratch: Scratch = (length) => new Float64Array(length);

/** Owns a computation's working arrays, and wipes them so that no value reaches the next person. */
export class PersonGuard {
  readonly #arrays: Float64Array[] = [];

  readonly scratch: Scratch = (length) => {
    const array = new Float64Array(length);
    this.#arrays.push(array);
    return array;
  };

  /**
   * Computes a person's vector, or zeros if that fails. Never throws. `compute` must have no access
   * to the totals, so that a person who fails halfway leaves nothing in them.
   */
  vectorOrZeros<Person, Vector extends Computed>(compute: (person: Person) => Vector, person: Person): Vector | Zeros {
    // Most arrays are short, and for those a loop is faster than a call of `fill`.
    for (const array of this.#arrays) for (let i = 0; i < array.length; i++) array[i] = 0;
    try {
      const vector = compute(person);
      return areInRange(vector.values) ? vector : zeros('a value is not finite, or exceeds 32 bits');
    } catch (thrown) {
      return zeros(thrown instanceof Error ? thrown.message : 'an exception');
    }
  }
}
