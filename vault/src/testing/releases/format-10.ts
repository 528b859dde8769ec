/** For tests: the Vault in `release-10a6ce59`, whose README says what it holds. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { VaultSpec } from '@scs/protocol/resources';
import type { World } from '@scs/protocol/testing/world.ts';
import type { ReleasedStore } from './released-stores.ts';
import { storeIn, type Producers } from './released-vault.ts';
import { worldAfter } from './released-world.ts';

const FOLDER = join(import.meta.dirname, '../release-10a6ce59');
export const WRITTEN_AT = Date.parse('2026-01-01T01:02:13Z');
export const PRODUCERS: Producers = {
  accounts: ['ben'],
  subjects: ['ben@example.org', 'Dora@example.org'],
  digestKeyFile: join(FOLDER, 'digest.key'),
};

export const recorded = <T>(file: string): T => JSON.parse(readFileSync(join(FOLDER, file), 'utf8')) as T;
export const manifest = (): VaultSpec => VaultSpec.parse(recorded('manifest.json'));
export const releasedWorld = (): World => worldAfter(join(FOLDER, 'log.gz'), WRITTEN_AT);

export const releasedStore = (world: World): ReleasedStore => {
  const { path, options } = storeIn(FOLDER, world, manifest());
  return { path, options: { ...options, subjects: manifest().subjects } };
};
