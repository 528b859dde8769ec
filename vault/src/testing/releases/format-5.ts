/** For tests: the Vault in `release-a8b99ffa`, whose README says what it holds, and its group. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { decodeGenesis } from '@scs/protocol/governance';
import { decodeBlock } from '@scs/protocol/log';
import { VaultSpec } from '@scs/protocol/resources';
import { World } from '@scs/protocol/testing/world.ts';
import type { Objectors } from './objectors.ts';
import type { ReleasedStore } from './released-stores.ts';
import { storeIn } from './released-vault.ts';

export const FORMAT_5 = join(import.meta.dirname, '../release-a8b99ffa');
/** Rules, requests and some history end after a time, so tests set the calendar to this one. */
export const WRITTEN_AT = Date.parse('2026-10-01T12:00:00Z');

/** Cem has revoked marketing, Fay training, and Ida analytics. Their own grants are not affected. */
export const OBJECTORS: Objectors = [
  { subject: 'cem', usage: 'analytics', month: '2026-01' },
  { subject: 'cem', usage: 'training', month: '2026-01' },
  { subject: 'fay', usage: 'analytics', month: '2026-01' },
  { subject: 'ida', usage: 'training', month: '2026-01' },
];

export const recordedText = (file: string): string => readFileSync(join(FORMAT_5, file), 'utf8');
export const recorded = <T>(file: string): T => JSON.parse(recordedText(file)) as T;

export const manifest = (): VaultSpec => VaultSpec.parse(recorded('manifest.json'));

/** Returns the masters as they stood when the Vault stopped. */
export const releasedWorld = (): World => {
  const text = gunzipSync(readFileSync(join(FORMAT_5, 'blocks.gz'))).toString('utf8');
  const [genesis, ...blocks] = text.trimEnd().split('\n');
  const world = new World(decodeGenesis(Buffer.from(genesis!)));
  for (const line of blocks) {
    const { time, commands } = decodeBlock(Buffer.from(line));
    world.time = time;
    world.block(...commands);
  }
  return world;
};

export const releasedStore = (world: World): ReleasedStore => storeIn(FORMAT_5, world, manifest());
