/** For tests: the Vault in `release-60317ccb`, whose README says what it holds, and its pilot. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { VaultSpec } from '@scs/protocol/resources';
import type { World } from '@scs/protocol/testing/world.ts';
import type { Objectors } from './objectors.ts';
import type { ReleasedStore } from './released-stores.ts';
import { storeIn } from './released-vault.ts';
import { worldAfter } from './released-world.ts';

const FORMAT_6 = join(import.meta.dirname, '../release-60317ccb');
const LOG = join(import.meta.dirname, '../../../../protocol/src/testing/sixth-pilot-log.gz');
/** Tasks, requests and budgets end after a time, so tests set the calendar to this one. */
export const WRITTEN_AT = Date.parse('2026-12-30T09:42:00Z');

/** Ida has revoked analytics. */
export const OBJECTORS: Objectors = [
  { subject: 'ida', usage: 'marketing', month: '2026-12' },
  { subject: 'ida', usage: 'training', month: '2026-12' },
];

export const recordedText = (file: string): string => readFileSync(join(FORMAT_6, file), 'utf8');
export const recorded = <T>(file: string): T => JSON.parse(recordedText(file)) as T;

export const manifest = (): VaultSpec => VaultSpec.parse(recorded('manifest.json'));

/** Returns the masters as they stood when the Vault stopped. */
export const releasedWorld = (): World => worldAfter(LOG, WRITTEN_AT);

export const releasedStore = (world: World): ReleasedStore => storeIn(FORMAT_6, world, manifest());
