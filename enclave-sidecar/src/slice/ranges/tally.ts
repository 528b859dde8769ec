/**
 * The exact, not yet noised result of a slice (rules B7, C2; docs/design/storage.md, "Revocations during a task").
 * Every number of a plan is a sum of whole numbers over subjects, and each subject's term depends on that subject
 * alone. So the sums of ranges add up to the same result in any order, and a subject's part can be subtracted.
 */
import { hasThreshold, featuresToKeep, keepsInVault, outputLength, type Plan } from '@scs/protocol/plan';
import { joinRowBytes, SubjectSet, type SnapshotRange } from '@scs/protocol/task';
import { EnclaveFault } from '../../fault.ts';
import { fieldCount } from '../../join/side.ts';
import { SubjectRows } from '../../join/subject-rows.ts';

/** The executor's result for `subjects`, whose IDs ascend. */
export interface ExactSum {
  readonly subjects: Uint32Array;
  readonly cells: readonly bigint[];
  /** A bit for each of `subjects`, if the plan leaves an audience or features in the Vault. */
  readonly audience: Uint8Array;
  /** A row for each of `subjects`, if the plan has any: their features, score or row of a join. */
  readonly features: Uint8Array;
  /** The digest of the executor. */
  readonly program: string;
}
export interface RangeSum extends ExactSum {
  readonly range: number;
}
export interface ExactResult extends Omit<ExactSum, 'subjects'> {
  /** Set for a join. Its cells are zeros, except for the count of people above the record cap. */
  readonly rows?: SubjectRows;
}

const VALUE_BYTES = Int32Array.BYTES_PER_ELEMENT;
/** The bitmap of counted subjects grows by this factor beyond its need, to be copied less often. */
const BITMAP_HEADROOM = 1.25;

/** The bytes of one subject's features. A plan with a threshold has one value, the score. */
const featureBytes = (plan: Plan): number => {
  if (hasThreshold(plan)) return VALUE_BYTES;
  return VALUE_BYTES * (featuresToKeep(plan)?.names.length ?? 0);
};

const liesWithin = (subjects: Uint32Array, { from, below }: SnapshotRange): boolean => {
  const first = subjects[0] ?? from;
  const last = subjects.at(-1) ?? 0;
  return first >= from && last < below;
};

const unfit = (problem: string): EnclaveFault => new EnclaveFault('ExecutorFaulty', `A partial sum ${problem}.`);

export class Tally {
  readonly #plan: Plan;
  readonly #ranges: readonly SnapshotRange[];
  readonly #cells: bigint[];
  /** The ranges that were added, with their rows if the Vault keeps something of each subject. */
  readonly #added = new Map<number, ExactSum | undefined>();
  /** A bit for each subject whose part is in `#cells`. */
  #counted = new Uint8Array();
  #program: string | undefined;
  readonly #joinRows: SubjectRows | undefined;

  /** The ranges must cover everybody exactly once. */
  constructor(plan: Plan, vault: string, ranges: readonly SnapshotRange[]) {
    this.#joinRows = plan.kind === 'join' ? new SubjectRows(joinRowBytes(fieldCount(plan, vault))) : undefined;
    this.#plan = plan;
    this.#ranges = ranges;
    this.#cells = Array.from({ length: outputLength(plan) }, () => 0n);
  }

  get added(): number[] {
    return [...this.#added.keys()];
  }
  has(range: number): boolean {
    return this.#added.has(range);
  }
  get missing(): number[] {
    return [...this.#ranges.keys()].filter((range) => !this.#added.has(range));
  }
  get counted(): SubjectSet {
    return SubjectSet.fromBytes(this.#counted.slice());
  }

  /**
   * Adds a range's sum. Ignores a range that it has already. Throws EnclaveFault if the sum does
   * not fit.
   */
  add(sum: RangeSum): void {
    if (this.#added.has(sum.range)) return;
    const bounds = this.#ranges[sum.range];
    if (!bounds || !liesWithin(sum.subjects, bounds)) throw unfit('has subjects outside of its range');
    if (!this.#hasRowForEachSubject(sum)) throw unfit('has not one row for each subject');
    this.#apply(sum, 1n);
    this.#joinRows?.add(sum.range, sum.subjects, sum.features);
    this.#added.set(sum.range, keepsInVault(this.#plan) ? sum : undefined);
  }

  #hasRowForEachSubject({ subjects, audience, features }: ExactSum): boolean {
    const count = subjects.length;
    if (this.#joinRows && features.length !== count * this.#joinRows.rowBytes) return false;
    if (!keepsInVault(this.#plan)) return true;
    return audience.length === Math.ceil(count / 8) && features.length === count * featureBytes(this.#plan);
  }

  /** Takes the part of some counted subjects out again. Throws EnclaveFault as `add` does. */
  subtract(sum: ExactSum): void {
    this.#apply(sum, -1n);
  }

  /** Adds (`sign` 1) or subtracts (-1) a sum, and flips its subjects' bits in `#counted`. */
  #apply({ subjects, cells, program }: ExactSum, sign: bigint): void {
    if (cells.length !== this.#cells.length) throw unfit('has another number of cells than the plan');
    this.#program ??= program;
    if (program !== this.#program) throw unfit('is of another executor than the others');
    this.#flipCounted(subjects, sign < 0n);
    for (let i = 0; i < cells.length; i++) this.#cells[i]! += sign * cells[i]!;
  }

  /** Flips the subjects' bits. Throws if a bit was not as `wereCounted` says. */
  #flipCounted(subjects: Uint32Array, wereCounted: boolean): void {
    const neededBytes = ((subjects.at(-1) ?? 0) >>> 3) + 1;
    if (neededBytes > this.#counted.length) {
      const grown = new Uint8Array(Math.ceil(BITMAP_HEADROOM * neededBytes));
      grown.set(this.#counted);
      this.#counted = grown;
    }
    const bits = this.#counted;
    const expectedBit = Number(wereCounted);
    for (let i = 0; i < subjects.length; i++) {
      const id = subjects[i]!;
      const bit = (bits[id >>> 3]! >> (id & 7)) & 1;
      if (bit !== expectedBit) throw unfit('would count a subject other than once');
      bits[id >>> 3]! ^= 1 << (id & 7);
    }
  }

  /** Throws EnclaveFault unless exactly the eligible subjects are counted, each of them once. */
  result(eligible: SubjectSet): ExactResult {
    if (this.missing.length > 0 || Buffer.compare(this.counted.bytes, eligible.bytes) !== 0)
      throw new EnclaveFault('VaultFaulty', 'The sums of the ranges do not cover the eligible subjects exactly once.');
    const rows = this.#joinRows;
    rows?.keep(eligible);
    return {
      cells: [...this.#cells],
      ...this.#audienceAndFeatures(eligible),
      program: this.#program!,
      ...(rows && { rows }),
    };
  }

  /** Concatenates the ranges' rows, without those of the subjects who were subtracted. */
  #audienceAndFeatures(eligible: SubjectSet): Pick<ExactResult, 'audience' | 'features'> {
    const count = keepsInVault(this.#plan) ? eligible.size : 0;
    const width = featureBytes(this.#plan);
    const audience = new Uint8Array(Math.ceil(count / 8));
    const features = new Uint8Array(count * width);
    let place = 0;
    for (const range of this.#ranges.keys()) {
      const sum = this.#added.get(range);
      if (!sum) continue;
      for (let row = 0; row < sum.subjects.length; row++) {
        if (!eligible.has(sum.subjects[row]!)) continue;
        const isMember = (sum.audience[row >>> 3]! >> (row & 7)) & 1;
        audience[place >>> 3]! |= isMember << (place & 7);
        for (let byte = 0; byte < width; byte++) features[place * width + byte] = sum.features[row * width + byte]!;
        place++;
      }
    }
    return { audience, features };
  }
}
