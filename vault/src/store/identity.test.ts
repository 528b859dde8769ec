import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { aFolder, copiedIn, openStore } from '../testing/a-store.ts';
import { EMAIL_STORE, PHONE_STORE } from '../testing/releases/format-4.ts';
import * as fifth from '../testing/releases/format-5.ts';
import * as sixth from '../testing/releases/format-6.ts';
import { loadDump } from '../testing/releases/load-dump.ts';
import { openVolume, type ReleasedStore } from '../testing/releases/released-stores.ts';
import { readIdentity } from './identity.ts';
import type { StoreOptions } from './store-options.ts';
import { readRequests } from './statement-requests.ts';
import { CONSENTING } from './subjects/consents.ts';
import type { VaultStore } from './vault-store.ts';

const promisesOf = (store: VaultStore) =>
  store.database.read(async (sql) => ({
    keys: store.keys,
    ledger: await sql.rows(
      'SELECT hash, usage, reserved, spent FROM ledger JOIN accounts USING (id) WHERE reserved + spent > 0 ORDER BY ALL',
    ),
    marketing: await sql.rows(`FROM ${CONSENTING} ORDER BY ALL`, { usage: 'marketing' }),
    analytics: await sql.rows(`FROM ${CONSENTING} ORDER BY ALL`, { usage: 'analytics' }),
    erased: await sql.rows('SELECT id, sequence FROM erasures ORDER BY ALL'),
    requests: await readRequests(sql),
    suspended: store.suspensions.submitters,
  }));

type Opener = (folder: string) => Promise<readonly [VaultStore, Partial<StoreOptions>]>;
const volume =
  (released: () => ReleasedStore): Opener =>
  async (folder) => {
    const store = released();
    return [await openVolume(store, folder), store.options];
  };
const dump =
  (commit: string): Opener =>
  async (folder) => {
    const options = { key: 'ab'.repeat(32), folder };
    await loadDump(new URL(`../testing/store-${commit}.sql`, import.meta.url), join(folder, 'vault.db'), options.key);
    return [await openStore(folder, { ...options, ...copiedIn(folder) }), {}];
  };

const RELEASES: [string, Opener][] = [
  ['1', dump('ccbd9f1')],
  ['2', dump('13c6d5d')],
  ['4, with e-mail addresses', volume(() => EMAIL_STORE)],
  ['4, with phone numbers', volume(() => PHONE_STORE)],
  ['5', volume(() => fifth.releasedStore(fifth.releasedWorld()))],
  ['6', volume(() => sixth.releasedStore(sixth.releasedWorld()))],
];

test.each(soak({ short: RELEASES.slice(-1), long: RELEASES }))(
  'B8: identity and journal give back every promise of a Vault of release %s',
  async (_, open) => {
    const { folder, remove } = await aFolder();
    onTestFinished(remove);
    const [old, options] = await open(folder);
    const identity = await old.database.read(readIdentity);
    const promised = await promisesOf(old);
    await old.close();
    const rebuilt = await openStore(join(folder, 'new'), { ...options, identity, ...copiedIn(folder, old.vault) });
    onTestFinished(() => rebuilt.close());
    expect(promised.ledger).not.toEqual([]);
    expect(await promisesOf(rebuilt)).toEqual(promised);
  },
);
