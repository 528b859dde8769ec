/**
 * A slice's rows of a join as the executor made them: one for each eligible subject, in ascending
 * order, under the digest of their identifier (rules B3, C2; ADR 0079).
 */
import { createHash } from 'node:crypto';
import type { SubjectSet } from '@scs/protocol/task';

interface RangeRows {
  readonly subjects: Uint32Array;
  readonly rows: Uint8Array;
  digest?: Buffer;
}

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
    this.#ranges[range] = { subjects, rows: rows.byteOffset % 8 === 0 ? rows : new Uint8Array(rows) };
  }

  /** Drops the rows of subjects who are not eligible. An unchanged range keeps its digest. */
  keep(eligible: SubjectSet): void {
    for (const [range, { subjects, rows }] of this.#ranges.entries()) {
      const dropped: number[] = [];
      for (let row = 0; row < subjects.length; row++) if (!eligible.has(subjects[row]!)) dropped.push(row);
      if (dropped.length === 0) continue;
      const kept = subjects.slice();
      for (const [droppedBefore, row] of dropped.entries()) {
        const next = dropped[droppedBefore + 1] ?? subjects.length;
        kept.copyWithin(row - droppedBefore, row + 1, next);
        rows.copyWithin((row - droppedBefore) * this.rowBytes, (row + 1) * this.rowBytes, next * this.rowBytes);
      }
      const count = subjects.length - dropped.length;
      rows.fill(0, count * this.rowBytes);
      this.#ranges[range] = { subjects: kept.subarray(0, count), rows: rows.subarray(0, count * this.rowBytes) };
    }
  }

  /**
   * Hashes all rows. The snapshot and the list of subjects determine them, so a replay gets the
   * same digest (rule H3).
   */
  digest(): string {
    const hash = createHash('sha256');
    for (const range of this.#ranges) hash.update((range.digest ??= createHash('sha256').update(range.rows).digest()));
    return hash.digest('hex');
  }
}
