/** For tests: the chain in `release-f44df17a`, whose README says who has which money. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { startDevnet, type TestDevnet } from '../devnet/testing/devnet.ts';

export const releasedFile = (name: string): string => join(import.meta.dirname, 'release-f44df17a', name);

/** Starts a copy. Its time goes on from its last transaction, whatever the day is. */
export const startReleasedDevnet = async (): Promise<TestDevnet> => {
  const dataDir = mkdtempSync(join(tmpdir(), 'scs-released-devnet-'));
  writeFileSync(join(dataDir, 'devnet.sqlite'), zstdDecompressSync(readFileSync(releasedFile('devnet.sqlite.zst'))));
  const devnet = await startDevnet({ dataDir, indexer: true });
  devnet.chain.advanceTime(Math.ceil(devnet.chain.tip().timeUs / 1_000_000 - Date.now() / 1000));
  return { ...devnet, stop: () => devnet.stop().then(() => rmSync(dataDir, { recursive: true })) };
};
