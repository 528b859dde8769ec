/**
 * Records which heights are archived (X1). A block is live while it is a row of the table `blocks`,
 * and archived once it is in a file that the table `archive` lists. Both tables share one SQLite
 * file, so one transaction both adds a range and deletes its live rows.
 */
import type { Disk } from '../storage/disk.ts';
import { integerOf, type Row, type SqliteFile, textOf } from '../storage/sqlite-file.ts';
import type { ArchivedRange } from './archive-file.ts';

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS archive (first INTEGER PRIMARY KEY, last INTEGER NOT NULL, name TEXT NOT NULL, size INTEGER NOT NULL,
    parent TEXT NOT NULL, head TEXT NOT NULL) STRICT;
`;
const rangeOf = (row: Row): ArchivedRange => ({
  first: integerOf(row, 'first'),
  last: integerOf(row, 'last'),
  name: textOf(row, 'name'),
  size: Number(integerOf(row, 'size')),
  parent: textOf(row, 'parent'),
  head: textOf(row, 'head'),
});

/** The heights from `first` to `last`, inclusive. */
export interface HeightRange {
  readonly first: bigint;
  readonly last: bigint;
}
export interface ArchiveStats {
  readonly files: number;
  readonly bytes: number;
  readonly blocks: number;
  /** The highest archived height, or 0 if the archive is empty. */
  readonly last: bigint;
}

export class ArchiveIndex {
  readonly #file: SqliteFile;
  readonly #disk: Disk;
  constructor(file: SqliteFile, disk: Disk) {
    this.#file = file;
    this.#disk = disk;
    file.schema(SCHEMA);
  }

  ranges(): readonly ArchivedRange[] {
    return this.#file.all('SELECT * FROM archive ORDER BY first').map(rangeOf);
  }
  /** Returns the range that contains the height. */
  at(height: bigint): ArchivedRange | undefined {
    const row = this.#file.get('SELECT * FROM archive WHERE first <= ? ORDER BY first DESC LIMIT 1', height);
    const range = row && rangeOf(row);
    return range && range.last >= height ? range : undefined;
  }
  /** Returns the lowest height in the live file. */
  firstLiveHeight(): bigint | undefined {
    return this.#firstLiveFrom(1n);
  }
  figures(): ArchiveStats {
    const row = this.#file.get(
      'SELECT count(*) AS files, coalesce(sum(size), 0) AS bytes, coalesce(sum(last - first + 1), 0) AS blocks, coalesce(max(last), 0) AS last FROM archive',
    )!;
    const count = (column: string): number => Number(integerOf(row, column));
    return { files: count('files'), bytes: count('bytes'), blocks: count('blocks'), last: integerOf(row, 'last') };
  }

  /** Durably records a written file and deletes its live rows. Throws DiskError. */
  add(range: ArchivedRange): void {
    const { first, last, name, size, parent, head } = range;
    this.#file.transaction(true, () => {
      this.#file.run('DELETE FROM archive WHERE first >= ? AND first <= ?', first, last);
      this.#file.run(
        'INSERT INTO archive (first, last, name, size, parent, head) VALUES (?, ?, ?, ?, ?, ?)',
        first,
        last,
        name,
        size,
        parent,
        head,
      );
      this.#disk.truncate(first, last);
    });
  }
  /** Drops a lost or damaged file, whose heights must then be fetched again. Throws DiskError. */
  forget({ first }: ArchivedRange): void {
    this.#file.run('DELETE FROM archive WHERE first = ?', first);
  }

  /** Returns the heights that are neither archived nor live, as after a start from a snapshot. */
  holes(upTo: bigint): readonly HeightRange[] {
    return this.#notArchived(upTo).flatMap((range) => this.#notLive(range));
  }
  #notArchived(upTo: bigint): readonly HeightRange[] {
    const gaps: HeightRange[] = [];
    let next = 1n;
    for (const { first, last } of this.ranges()) {
      if (first > upTo) break;
      if (next < first) gaps.push({ first: next, last: first - 1n });
      if (last >= next) next = last + 1n;
    }
    if (next <= upTo) gaps.push({ first: next, last: upTo });
    return gaps;
  }
  #notLive({ first, last }: HeightRange): readonly HeightRange[] {
    const gaps: HeightRange[] = [];
    let next = first;
    while (next <= last) {
      const live = this.#firstLiveFrom(next);
      if (live === undefined || live > last) break;
      if (next < live) gaps.push({ first: next, last: live - 1n });
      next = this.#endOfLiveRun(live) + 1n;
    }
    if (next <= last) gaps.push({ first: next, last });
    return gaps;
  }
  #firstLiveFrom(height: bigint): bigint | undefined {
    const row = this.#file.get('SELECT min(height) AS height FROM blocks WHERE height >= ?', height);
    return typeof row?.['height'] === 'bigint' ? row['height'] : undefined;
  }
  /** Returns the last height of the consecutive live blocks that start at `from`. */
  #endOfLiveRun(from: bigint): bigint {
    const row = this.#file.get(
      'SELECT min(height) AS height FROM blocks AS b WHERE height >= ? AND NOT EXISTS (SELECT 1 FROM blocks WHERE height = b.height + 1)',
      from,
    );
    return integerOf(row ?? {}, 'height');
  }
}
