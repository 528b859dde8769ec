import { zstdDecompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { postgresFile } from './postgres-files.ts';

/** A fresh checkout runs initdb first. */
const INITDB_MS = 180_000;

// `make release-test` compares all bytes of two builds.
test('the data folder does not tell when it was made', { timeout: INITDB_MS }, async () => {
  const tar = zstdDecompressSync(await postgresFile('dataFolder'));
  const seconds = Date.UTC(2026, 0, 1) / 1000;
  const timesOfFirstEntry = [136, 476, 488].map((at) => Number.parseInt(tar.toString('latin1', at, at + 11), 8));
  expect(timesOfFirstEntry).toEqual([seconds, seconds, seconds]);
  // The control file shows PostgreSQL's own clock, 24 bytes after its header in the archive.
  expect(tar.readBigInt64LE(tar.indexOf('/global/pg_control') + 512 + 24)).toBe(BigInt(seconds));
});
