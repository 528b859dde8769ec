/**
 * A slice's rows of a join as the executor made them: one for each eligible subject, in ascending order, under the
 * digest of their identifier (rules B3, C2).
 */
import { createHash } from 'node:crypto';
import type { SubjectSet } from '@scs/protocol/task';

interface RangeRows {
  readonly subjects: Uint32Array;
  readonly rows: Uint8Array;
  digest?: Buffer;
}

/**
 * Removes the rows at the ascending indices `dropped`. It moves the other rows together in place,
 * and wipes the bytes that become free.
 */
const removeRows = ({ subjects, rows }: RangeRows, dropped: readonly number[], rowBytes: number): RangeRows => {
  const keptSubjects = subjects.slice();
  for (const [droppedBefore, row] of dropped.entries()) {
    // Move the run of kept rows that lies between this dropped row and the next.
    const runStart = row + 1;
    const runEnd = dropped[droppedBefore + 1] ?? subjects.length;
    const target = row - droppedBefore;
    keptSubjects.copyWithin(target, runStart, runEnd);
    rows.copyWithin(target * rowBytes, runStart * rowBytes, runEnd * rowBytes);
  }
  const count = subjects.length - dropped.length;
  rows.fill(0, count * rowBytes);
  return { subjects: keptSubjects.subarray(0, count), rows: rows.subarray(0, count * rowBytes) };
};

export class SubjectRows {
  readonly rowBytes: number;
  readonly #ranges: RangeRows[] = [];
  constructor(rowBytes: number) {
    this.rowBytes = rowBytes;
  }

  get count(): number {
    return this.#ranges.reduce((sum, { subjects }) => sum + subjects.length, 0);
  }
  /** The rows of each range. Their doubles are aligned. */
  get ranges(): readonly Uint8Array[] {
    return this.#ranges.map(({ rows }) => rows);
  }

  /** Stores a range. It may keep and change `rows`, which is a view of a larger message. */
  add(range: number, subjects: Uint32Array, rows: Uint8Array): void {
    const isAligned = rows.byteOffset % Float64Array.BYTES_PER_ELEMENT === 0;
    this.#ranges[range] = { subjects, rows: isAligned ? rows : new Uint8Array(rows) };
  }

  /** Drops the rows of subjects who are not eligible. An unchanged range keeps its digest. */
  keep(eligible: SubjectSet): void {
    for (const [range, stored] of this.#ranges.entries()) {
      const { subjects } = stored;
      const dropped: number[] = [];
      for (let row = 0; row < subjects.length; row++) if (!eligible.has(subjects[row]!)) dropped.push(row);
      if (dropped.length > 0) this.#ranges[range] = removeRows(stored, dropped, this.rowBytes);
    }
  }

  /**
   * Hashes all rows. The snapshot and the list of subjects determine them, so a replay gets the
   * same digest (rule H3).
   */
  digest(): string {
    const hash = createHash('sha256');
    for (const range of this.#ranges) {
      range.digest ??= createHash('sha256').update(range.rows).digest();
      hash.update(range.digest);
    }
    return hash.digest('hex');
  }
}
