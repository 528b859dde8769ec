/** For tests: the Vault in `release-a9ba7116`, whose README says what it holds. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { VAULT } from '../a-store.ts';
import type { ReleasedStore } from './released-stores.ts';

export const RELEASED: ReleasedStore = {
  path: join(import.meta.dirname, '../release-a9ba7116'),
  options: { vault: VAULT },
};
export const WRITTEN_AT = Date.parse('2026-03-03T03:00:00Z');

export const recorded = <T>(file: string): T => JSON.parse(readFileSync(join(RELEASED.path, file), 'utf8')) as T;
