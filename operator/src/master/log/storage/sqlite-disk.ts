/**
 * Implements `Disk` in SQLite, with WAL and `synchronous=FULL` so that votes survive power loss.
 */
import { decodeCanonical, encodeCanonical, sha3, type Certificate } from '@scs/protocol/core';
import {
  DiskError,
  type Disk,
  type SignedBlock,
  type StateChange,
  type StoredBlob,
  type StoredBlock,
  type StoredVote,
} from './disk.ts';
import { bytesOf, integerOf, type Row, SqliteFile, textOf } from './sqlite-file.ts';

export interface DiskOptions {
  /** A path, or `:memory:`. */
  readonly file: string;
  readonly genesis: string;
  readonly master: number;
}

const FORMAT = 1;
/** Deciding a block clears the block bytes of votes this far back, which covers the pipeline. */
const VOTES_CLEARED = 16n;
/** Limits the proofs per master. One is enough to expel it, and it could cause one per height. */
const MAX_OFFENCES = 64;
const SCHEMA = `
  CREATE TABLE IF NOT EXISTS about (key TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS blocks (height INTEGER PRIMARY KEY, bytes BLOB NOT NULL, certificate BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS votes (generation INTEGER NOT NULL, height INTEGER NOT NULL, state_root TEXT NOT NULL, block TEXT NOT NULL,
    bytes BLOB, PRIMARY KEY (generation, height)) STRICT, WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS entries (key TEXT PRIMARY KEY, value BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS fetched (key TEXT NOT NULL, digest BLOB NOT NULL, value BLOB NOT NULL, PRIMARY KEY (key, digest)) STRICT;
  CREATE TABLE IF NOT EXISTS blobs (task TEXT NOT NULL, name TEXT NOT NULL, bytes BLOB NOT NULL, PRIMARY KEY (task, name)) STRICT;
  CREATE TABLE IF NOT EXISTS signed (block TEXT PRIMARY KEY, height INTEGER NOT NULL, expires INTEGER NOT NULL, bytes BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS offences (id INTEGER PRIMARY KEY, master INTEGER NOT NULL, height INTEGER NOT NULL, proof BLOB NOT NULL,
    UNIQUE (master, height)) STRICT;
`;

const certificateOf = (row: Row): Certificate => {
  try {
    return decodeCanonical(bytesOf(row, 'certificate')) as Certificate;
  } catch (cause) {
    throw new DiskError('DiskCorrupt', `the certificate of block ${integerOf(row, 'height')} does not read back`, {
      cause,
    });
  }
};
const blockOf = (row: Row): StoredBlock => ({
  height: integerOf(row, 'height'),
  bytes: bytesOf(row, 'bytes'),
  certificate: certificateOf(row),
});

class SqliteDisk implements Disk {
  readonly #file: SqliteFile;
  #votesBelow: bigint | undefined;
  constructor(file: SqliteFile) {
    this.#file = file;
  }

  transaction(durable: boolean, work: () => void): void {
    this.#file.transaction(durable, work);
  }

  last(): StoredBlock | undefined {
    const row = this.#file.get('SELECT * FROM blocks ORDER BY height DESC LIMIT 1');
    return row && blockOf(row);
  }
  block(height: bigint): StoredBlock | undefined {
    const row = this.#file.get('SELECT * FROM blocks WHERE height = ?', height);
    return row && blockOf(row);
  }
  blocks(from: bigint, limit: number): readonly StoredBlock[] {
    return this.#file.all('SELECT * FROM blocks WHERE height >= ? ORDER BY height LIMIT ?', from, limit).map(blockOf);
  }
  *entries(): Iterable<readonly [string, Uint8Array]> {
    for (const row of this.#file.each('SELECT key, value FROM entries'))
      yield [textOf(row, 'key'), bytesOf(row, 'value')];
  }
  valuesOf(key: string): readonly Uint8Array[] {
    const rows = this.#file.all(
      'SELECT value FROM entries WHERE key = ?1 UNION ALL SELECT value FROM fetched WHERE key = ?1',
      key,
    );
    return rows.map((row) => bytesOf(row, 'value'));
  }
  keepFetched(entries: Iterable<readonly [string, Uint8Array]>): void {
    this.transaction(false, () => {
      for (const [key, value] of entries)
        this.#file.run('INSERT OR REPLACE INTO fetched (key, digest, value) VALUES (?, ?, ?)', key, sha3(value), value);
    });
  }
  forgetFetched(): void {
    this.#file.run('DELETE FROM fetched WHERE value = (SELECT value FROM entries WHERE entries.key = fetched.key)');
  }

  append(block: StoredBlock, changes: Iterable<StateChange>): void {
    this.transaction(false, () => {
      this.#storeBlock(block);
      for (const [key, value] of changes) this.#change(key, value);
    });
  }
  #storeBlock({ height, bytes, certificate }: StoredBlock): void {
    this.#file.run(
      'INSERT INTO blocks (height, bytes, certificate) VALUES (?, ?, ?)',
      height,
      bytes,
      encodeCanonical(certificate),
    );
    const { generation } = certificate.head;
    const below = height - VOTES_CLEARED; // Use a primary key range, because the table has a row for every block.
    this.#file.run(
      'UPDATE votes SET bytes = NULL WHERE generation = ? AND height > ? AND height <= ?',
      generation,
      below,
      height,
    );
  }
  #change(key: string, value: Uint8Array | undefined): void {
    if (value)
      this.#file.run(
        'INSERT INTO entries (key, value) VALUES (?, ?) ON CONFLICT (key) DO UPDATE SET value = excluded.value',
        key,
        value,
      );
    else this.#file.run('DELETE FROM entries WHERE key = ?', key);
  }
  truncate(first: bigint, last: bigint): void {
    this.transaction(true, () => {
      this.#file.run('DELETE FROM blocks WHERE height >= ? AND height <= ?', first, last);
      this.#file.run('DELETE FROM votes WHERE height >= ? AND height <= ?', first, last);
      if (last > this.votesBelow())
        this.#file.run("INSERT OR REPLACE INTO about (key, value) VALUES ('votes-below', ?)", String(last));
    });
    this.#votesBelow = undefined;
  }
  votesBelow(): bigint {
    if (this.#votesBelow !== undefined) return this.#votesBelow;
    const row = this.#file.get("SELECT value FROM about WHERE key = 'votes-below'");
    this.#votesBelow = row ? BigInt(textOf(row, 'value')) : 0n;
    return this.#votesBelow;
  }
  replaceEntries(entries: Iterable<readonly [string, Uint8Array]>): void {
    this.transaction(true, () => {
      this.#file.run('DELETE FROM entries');
      for (const [key, value] of entries) this.#change(key, value);
    });
  }

  vote(generation: bigint, height: bigint): StoredVote | undefined {
    const row = this.#file.get(
      'SELECT * FROM votes WHERE generation = ? AND height = ? AND bytes IS NOT NULL',
      generation,
      height,
    );
    return (
      row && {
        generation,
        height,
        stateRoot: textOf(row, 'state_root'),
        block: textOf(row, 'block'),
        bytes: bytesOf(row, 'bytes'),
      }
    );
  }
  storeVote(vote: StoredVote): void {
    if (!this.#isStored(vote)) this.#insertVote(vote);
  }
  /**
   * Returns whether this very vote is stored. Throws `VoteExists` if another vote is stored for its
   * height, or if the votes of that height have been deleted.
   */
  #isStored({ generation, height, stateRoot, block }: StoredVote): boolean {
    if (height <= this.votesBelow())
      throw new DiskError(
        'VoteExists',
        `votes up to height ${this.votesBelow()} are given and their blocks in the archive; not one more at ${height}`,
      );
    const known = this.#file.get(
      'SELECT state_root, block FROM votes WHERE generation = ? AND height = ?',
      generation,
      height,
    );
    if (known && (known['state_root'] !== stateRoot || known['block'] !== block))
      throw new DiskError(
        'VoteExists',
        `a vote for another block is stored at generation ${generation}, height ${height}`,
      );
    return known !== undefined;
  }
  #insertVote({ generation, height, stateRoot, block, bytes }: StoredVote): void {
    this.#file.run(
      'INSERT INTO votes (generation, height, state_root, block, bytes) VALUES (?, ?, ?, ?, ?)',
      generation,
      height,
      stateRoot,
      block,
      bytes,
    );
  }

  keepSigned({ block, height, expires, bytes }: SignedBlock): void {
    this.#file.run(
      'INSERT OR REPLACE INTO signed (block, height, expires, bytes) VALUES (?, ?, ?, ?)',
      block,
      height,
      expires,
      bytes,
    );
  }
  signed(block: string): Uint8Array | undefined {
    const row = this.#file.get('SELECT bytes FROM signed WHERE block = ?', block);
    return row && bytesOf(row, 'bytes');
  }
  forgetSigned(decided: bigint, register?: { readonly height: bigint; readonly seconds: bigint }): void {
    this.transaction(false, () => {
      this.#file.run('DELETE FROM signed WHERE height <= ?', decided);
      if (register)
        this.#file.run('DELETE FROM signed WHERE expires < ? AND height > ?', register.seconds, register.height);
    });
  }

  storeOffence({ master, height, proof }: { master: number; height: bigint; proof: Uint8Array }): void {
    this.#file.run(
      `INSERT OR IGNORE INTO offences (master, height, proof) SELECT ?1, ?2, ?3 WHERE (SELECT count(*) FROM offences WHERE master = ?1) < ${MAX_OFFENCES}`,
      master,
      height,
      proof,
    );
  }
  offences(): number {
    return Number(integerOf(this.#file.get('SELECT count(*) AS n FROM offences') ?? {}, 'n'));
  }

  offenceProofs(limit: number): readonly { readonly master: number; readonly proof: Uint8Array }[] {
    const rows = this.#file.all('SELECT master, proof FROM offences ORDER BY id LIMIT ?', limit);
    return rows.map((row) => ({ master: Number(integerOf(row, 'master')), proof: bytesOf(row, 'proof') }));
  }

  putBlob({ task, name, bytes }: StoredBlob): void {
    this.#file.run('INSERT OR REPLACE INTO blobs (task, name, bytes) VALUES (?, ?, ?)', task, name, bytes);
  }
  blob(task: string, name: string): Uint8Array | undefined {
    const row = this.#file.get('SELECT bytes FROM blobs WHERE task = ? AND name = ?', task, name);
    return row && bytesOf(row, 'bytes');
  }
  blobSizes(task: string): readonly { name: string; size: number }[] {
    const rows = this.#file.all('SELECT name, length(bytes) AS size FROM blobs WHERE task = ?', task);
    return rows.map((row) => ({ name: textOf(row, 'name'), size: Number(integerOf(row, 'size')) }));
  }
  blobTasks(): readonly string[] {
    return this.#file.all('SELECT DISTINCT task FROM blobs').map((row) => textOf(row, 'task'));
  }
  dropBlobs(task: string, prefix = ''): void {
    this.#file.run('DELETE FROM blobs WHERE task = ? AND substr(name, 1, length(?)) = ?', task, prefix, prefix);
  }

  close(): void {
    this.#file.close();
  }

  /** Marks a new file as ours. Rejects a file of another group or master, or of a newer format. */
  claim(genesis: string, master: number): void {
    this.#file.schema(SCHEMA);
    const about = new Map(
      this.#file.all('SELECT key, value FROM about').map((row) => [textOf(row, 'key'), textOf(row, 'value')]),
    );
    const format = about.get('format');
    if (format !== undefined && Number(format) > FORMAT)
      throw new DiskError('DiskFormat', `${this.#file.path} has format ${format}`);
    for (const [key, mine] of Object.entries({ format: String(FORMAT), genesis, master: String(master) })) {
      const stored = about.get(key);
      if (stored === undefined) this.#file.run('INSERT INTO about (key, value) VALUES (?, ?)', key, mine);
      else if (stored !== mine)
        throw new DiskError('DiskForeign', `${this.#file.path} has ${key} ${stored}, this master ${mine}`);
    }
  }
}

/** Also returns the file, so that other tables can share its transactions. Throws DiskError. */
export const openMasterFile = ({
  file: path,
  genesis,
  master,
}: DiskOptions): { readonly disk: Disk; readonly file: SqliteFile } => {
  const file = new SqliteFile(path);
  try {
    const disk = new SqliteDisk(file);
    disk.claim(genesis, master);
    return { disk, file };
  } catch (error) {
    file.close();
    throw error;
  }
};

/** Opens or creates the file and locks it for this process. Throws DiskError. */
export const openDisk = (options: DiskOptions): Disk => openMasterFile(options).disk;
