/** For tests: the Vault in `release-c2e230c1/receipts`, whose README says what it holds. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { VaultSpec } from '@scs/protocol/resources';
import type { World } from '@scs/protocol/testing/world.ts';
import type { ReleasedStore } from './released-stores.ts';
import { storeIn, type Producers } from './released-vault.ts';
import { worldAfter } from './released-world.ts';

const FOLDER = join(import.meta.dirname, '../release-c2e230c1/receipts');
export const WRITTEN_AT = Date.parse('2026-01-01T02:01:00Z');
export const PRODUCERS: Producers = {
  accounts: ['ann-phone', 'ann-laptop', 'ben', 'cem', 'dora'],
  subjects: ['ann', 'Ben', 'Dora'],
  digestKeyFile: join(FOLDER, 'digest.key'),
};

export const recorded = <T>(file: string): T => JSON.parse(readFileSync(join(FOLDER, file), 'utf8')) as T;
export const manifest = (): VaultSpec => VaultSpec.parse(recorded('manifest.json'));
export const releasedWorld = (): World => worldAfter(join(FOLDER, 'log.gz'), WRITTEN_AT);
export const releasedStore = (world: World): ReleasedStore => storeIn(FOLDER, world, manifest());
