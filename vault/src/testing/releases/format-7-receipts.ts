/** For tests: the Vault in `release-c2e230c1/receipts`, whose README says what it holds. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { VaultSpec } from '@scs/protocol/resources';
import { testKey } from '@scs/protocol/testing/keys.ts';
import type { World } from '@scs/protocol/testing/world.ts';
import { Dividends } from '../../dividends/dividends.ts';
import { Receipts } from '../../receipts/receipts.ts';
import { readSubjectRecords } from '../../store/subjects/subject-view.ts';
import type { ReleasedStore } from './released-stores.ts';
import { storeIn, type ReleasedVault } from './released-vault.ts';
import { worldAfter } from './released-world.ts';
import { asJson } from '../store-contents.ts';

const FOLDER = join(import.meta.dirname, '../release-c2e230c1/receipts');
export const WRITTEN_AT = Date.parse('2026-01-01T02:01:00Z');
/** `testKey` gives each account's key from its name. */
const ACCOUNTS = ['ann-phone', 'ann-laptop', 'ben', 'cem', 'dora'];

export const recorded = <T>(file: string): T => JSON.parse(readFileSync(join(FOLDER, file), 'utf8')) as T;
export const manifest = (): VaultSpec => VaultSpec.parse(recorded('manifest.json'));
export const releasedWorld = (): World => worldAfter(join(FOLDER, 'log.gz'), WRITTEN_AT);
export const releasedStore = (world: World): ReleasedStore => storeIn(FOLDER, world, manifest());

const receiptsOf = (vault: ReleasedVault): Receipts =>
  new Receipts({ ...vault, digestKeyFile: join(FOLDER, 'digest.key'), now: Date.now });

/** Publishes what is due. Returns as JSON each account's proofs, and each person's receipts. */
export const shownToProducers = async (vault: ReleasedVault): Promise<Record<string, unknown>> => {
  const dividends = new Dividends(vault);
  await dividends.runOnce();
  const earnings: Record<string, unknown> = {};
  for (const name of ACCOUNTS) earnings[name] = await dividends.earnedBy(testKey(name).address);
  const receipts: Record<string, unknown> = {};
  const records: Record<string, unknown> = {};
  for (const subject of ['ann', 'Ben', 'Dora']) {
    receipts[subject] = await receiptsOf(vault).list(subject);
    records[subject] = await readSubjectRecords(vault.store, subject, 100);
  }
  return asJson({ earnings, receipts, records });
};
