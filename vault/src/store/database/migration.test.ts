/** A store that an earlier version left is brought to this one's schema whole, and goes on. */
import { createCipheriv, hash, randomBytes } from 'node:crypto';
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { isWholeFile } from '@scs/protocol/task';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { activate } from '../../activation/activate.ts';
import type { WebhookBatch } from '../../activation/webhook.ts';
import { restoreBackup } from '../../backup/backup.ts';
import { FolderBackupStorage } from '../../backup/storage.ts';
import { EntrySeal } from '../../journal/copy.ts';
import { FolderCopy } from '../../journal/folder-copy.ts';
import { KeyManager } from '../../keys/key-file.ts';
import { SecretSource } from '../../keys/secret-source.ts';
import { aFolder, bought, copiedIn, DOMAIN, fill, granted, openStore, VAULT } from '../../testing/a-store.ts';
import { loadDump } from '../../testing/releases/load-dump.ts';
import { chargesOf, plainSegment, snapshotRows } from '../../testing/store-contents.ts';
import { CONSENTING } from '../subjects/consents.ts';
import { featuresOf } from '../snapshots/features.ts';
import { unreturnedImports } from '../imports/lost-imports.ts';
import { firstBrokenSequence } from '../journaling/table.ts';
import { SCHEMA_VERSION } from './schema.ts';
import { readSubjectRecords } from '../subjects/subject-view.ts';
import { subjectId } from '../subjects/subjects.ts';
import { commitmentsOf } from '../tasks/commitments.ts';
import type { VaultStore } from '../vault-store.ts';

const KEY = 'ab'.repeat(32);
let folder: string;
let remove: () => Promise<void>;
beforeEach(async () => {
  ({ folder, remove } = await aFolder());
  for (const name of ['data', 'copy']) await mkdir(join(folder, name));
});
afterEach(() => remove());

/** Commits that count as releases: docs/internals/engineering.md names them. */
const releases = ['ccbd9f1', '13c6d5d', '9573b453'] as const;
type Release = (typeof releases)[number];
/** The file as that version of the schema, or that release, wrote it, from its dump. */
const writeOld = (version: 1 | 9 | Release = 1): Promise<void> =>
  load(`store-${version}.sql`, join(folder, 'data', 'vault.db'), KEY);
const fixture = (name: string): URL => new URL(`../../testing/${name}`, import.meta.url);
const load = (dump: string, file: string, key: string): Promise<void> => loadDump(fixture(dump), file, key);
const ask = (task: string, amount: bigint) => ({
  task,
  submitter: '0x01',
  nonce: task,
  domain: DOMAIN,
  usage: 'marketing' as const,
  ask: amount,
  limit: 100n,
});

test('from version 1: keys, ledger, consents, reservations and journal are as they were, and the Vault goes on', async () => {
  await writeOld();
  let store = await openStore(folder, { key: KEY });
  const tables = await store.database.read((sql) => sql.rows('SELECT max(version) AS version FROM migrations'));
  expect(tables).toEqual([{ version: BigInt(SCHEMA_VERSION) }]);
  expect(store.keys.signSeed).toBe('6e4431bcd3af2478c983a8047bbc060e33085dcbf88290e598777c0a377c0540');
  expect(await store.reservation('t1')).toMatchObject({ state: 'committed', used: 7n });
  expect(await store.output('t1')).toMatchObject({ envelope: 'e1', height: 4n });
  const ledger = await store.database.read((sql) => sql.rows('SELECT id, reserved, spent FROM ledger ORDER BY id'));
  expect(ledger).toEqual([
    { id: 1n, reserved: 20n, spent: 7n },
    { id: 2n, reserved: 0n, spent: 7n },
    { id: 3n, reserved: 20n, spent: 7n },
  ]);
  expect(await store.database.read(firstBrokenSequence)).toBeUndefined();
  // Its sealed snapshot is not here: it gets a fresh one (C2).
  expect(await store.refresh('t2')).toMatchObject({ state: 'reserved', attempt: 3n });
  expect(await store.reserve(ask('t3', 74n))).toMatchObject({ ok: false, code: 'BudgetExhausted', left: 73n });
  expect(await store.reserve(ask('t3', 73n))).toMatchObject({ ok: true });
  // C4: an erased person who returns gets back the account of old, with what was spent.
  await store.consent({ subject: 'cem', usage: 'marketing', state: 'granted', time: Date.now() });
  await fill(store, [bought('cem')], []);
  const back = await store.database.read((sql) => sql.rows("SELECT id FROM subjects WHERE subject = 'cem'"));
  expect(back).toEqual([{ id: 3n }]);
  await store.close();
  store = await openStore(folder, { key: KEY });
  expect(await store.unfinished()).toHaveLength(3);
  await store.close();
});

if (LONG_RUN)
  test('from version 9: where a record of before came from nobody noted; where one of now does, is', async () => {
    await writeOld(9);
    const store = await openStore(folder, { key: KEY });
    await fill(store, [{ ...bought('ann'), commodity: 'tea' }], []);
    const [held] = await readSubjectRecords(store, 'ann', 10);
    expect(held!.records).toMatchObject([
      { 'purchase.commodity': 'coffee', importedAt: null, attributesFilled: '3/3', daysOld: null },
      { 'purchase.commodity': 'tea', importedAt: expect.stringMatching(/^20/) as unknown, attributesFilled: '3/3' },
    ]);
    expect(await store.database.read(firstBrokenSequence)).toBeUndefined();
    await store.close();
  });

test('B8: a journal that version 1 wrote is replayed, and its copy opens with the key derived then', async () => {
  await writeOld();
  const journalCopy = ({ journalKey }: { readonly journalKey: string }): FolderCopy =>
    new FolderCopy(join(folder, 'copy'), new EntrySeal(journalKey, 'enterprise-a/main'));
  let store = await openStore(folder, { key: KEY, journalCopy });
  const { journalKey } = store.keys;
  const head = await store.journal();
  await store.close();
  // The same data key and subject key give the same journal key again.
  await writeOldAgain();
  store = await openStore(folder, { key: KEY, journalCopy });
  expect(store.keys.journalKey).toBe(journalKey);
  expect(await store.journal()).toEqual(head);
  await store.close();
});
const writeOldAgain = async (): Promise<void> => {
  await rm(join(folder, 'data'), { recursive: true });
  await mkdir(join(folder, 'data'));
  await writeOld();
};

test.each(releases)(
  'from release %s: nothing is lost, nobody is charged less, and revocations stand',
  async (release) => {
    if (release === '9573b453') return expectWhole(await openFormat3('volume'));
    await writeOld(release);
    await expectWhole(await openStore(folder, { key: KEY }));
  },
);

if (LONG_RUN)
  test.each(['ccbd9f1', '13c6d5d'] as const)(
    'H5, C2: tasks under way in release %s keep their one file until they end',
    async (release) => {
      await writeOld(release);
      const row = /"snapshots" VALUES \(65, .*from_hex\('(\w+)'\), '(\w+)', '(\w+)', (\d+)\)/;
      const [, key = '', nonce, commitment, bytes] = row.exec(await readFile(fixture(`store-${release}.sql`), 'utf8'))!;
      const plain = randomBytes(Number(bytes));
      const cipher = createCipheriv('aes-256-gcm', Buffer.from(key, 'hex'), new Uint8Array(12));
      await mkdir(join(folder, 'data', 'snapshots'));
      await writeFile(join(folder, 'data', 'snapshots', '65.sealed'), [
        cipher.update(plain),
        cipher.final(),
        cipher.getAuthTag(),
      ]);
      const store = await openStore(folder, { key: KEY });
      await store.compact();
      const released = (await store.reservation('t1'))!;
      const running = (await store.refresh('t2'))!;
      expect([released.snapshot, running.snapshot]).toEqual([65n, 65n]);
      expect([(await store.eligible(released)).size, (await store.eligible(running)).size]).toEqual([3, 1]);
      const snapshot = await store.snapshot(65n);
      expect(snapshot).toMatchObject({ nonce, commitment });
      expect(isWholeFile(snapshot.ranges)).toBe(true);
      expect(await plainSegment(store, snapshot.ranges[0]!.segments[0]!)).toEqual(plain);
      const { consent } = commitmentsOf(running, snapshot);
      const output = { task: 't2', envelope: 'e2', output: Uint8Array.of(1), evidence: Uint8Array.of(2) };
      expect(
        await store.storeOutput({ ...output, snapshotCommitment: commitment!, consentCommitment: consent }),
      ).toMatchObject({ ok: true });
      await store.commit('t2', 20n, 5n);
      await store.reserve(ask('t3', 1n));
      expect(await snapshotRows(store, (await store.reservation('t3'))!.snapshot)).toHaveLength(2);
      for (const task of ['t1', 't2']) await store.end(task);
      await store.cleanUp();
      expect(await readdir(store.folders.sealed)).not.toContain('65.sealed');
      await store.close();
    },
  );

/** Opens the volume or the backup of format 3, by its wrapped key and with its journal's copy. */
const openFormat3 = async (from: 'volume' | 'backup'): Promise<VaultStore> => {
  const data = join(folder, 'data');
  await cp(fixture('release-9573b453/copy'), join(folder, 'copy'), { recursive: true });
  await writeFile(join(folder, 'key'), KEY);
  const keeper = new KeyManager(data, { preferred: new SecretSource(join(folder, 'key'), VAULT), others: [] });
  if (from === 'volume') {
    await cp(fixture('release-9573b453/keys.txt'), join(data, 'keys.json'));
    await load('store-9573b453.sql', join(data, 'vault.db'), (await keeper.open()).dataKey);
  } else {
    const backup = join(folder, 'backups', '20261226T042550Z');
    await mkdir(backup, { recursive: true });
    const description = JSON.parse(await readFile(fixture('release-9573b453/backup.txt'), 'utf8')) as {
      source: 'secret';
      wrapped: string;
    };
    await load('release-9573b453/backup.sql', join(backup, 'vault.db'), await keeper.unwrap(description));
    const file = await readFile(join(backup, 'vault.db'));
    await writeFile(
      join(backup, 'backup.json'),
      JSON.stringify({ ...description, bytes: file.length, sha256: hash('sha256', file) }),
    );
    await restoreBackup(
      { folder: data, vault: VAULT },
      keeper,
      new FolderBackupStorage(join(folder, 'backups')),
      'latest',
    );
  }
  const { dataKey, file } = await keeper.open();
  const store = await openStore(folder, { key: dataKey, file, ...copiedIn(folder) });
  const kept = await store.database.read(async (sql) => featuresOf(sql, (await subjectId(sql, 'ann'))!));
  expect(kept).toMatchObject([{ name: 'habits', task: 't1', values: { visits: 12, trend: -5 } }]);
  expect(await store.database.read((sql) => sql.rows('SELECT count(*) AS n FROM feature_values'))).toEqual([{ n: 2n }]);
  return store;
};
test("from a backup of release 9573b453: the journal's copy brings the later charge, revocation and erasure", async () => {
  await expectWhole(await openFormat3('backup'));
});

const expectWhole = async (store: VaultStore): Promise<void> => {
  expect(await store.database.read(unreturnedImports)).toEqual([]);
  expect(await store.database.read(firstBrokenSequence)).toBeUndefined();
  expect(await store.reservation('t1')).toMatchObject({ state: 'committed', used: 7n });
  expect(await store.output('t1')).toMatchObject({ envelope: 'e1', height: 4n });
  expect((await store.unfinished()).map(({ task, state }) => [task, state])).toEqual([
    ['t1', 'committed'],
    ['t2', 'reserved'],
  ]);
  expect(await store.reserve(ask('t3', 74n))).toMatchObject({ ok: false, code: 'BudgetExhausted', left: 73n });
  // Bob's own word counts more than a later file, and Cem's own grant brings back the account with its charge.
  await store.consent({ subject: 'cem', usage: 'marketing', state: 'granted', time: Date.now() });
  await fill(
    store,
    [bought('cem')],
    ['bob', 'cem'].map((subject) => ({ ...granted(subject), time: new Date().toISOString() })),
  );
  expect(await consenting(store)).toEqual(['ann', 'cem']);
  expect(await chargesOf(store)).toEqual([27n, 27n, 27n]);
  const sent: string[] = [];
  const webhook = { send: async (batch: WebhookBatch) => void sent.push(...batch.subjects) };
  expect(await activate('t1', 'A coupon', { store, webhook, log: silent, now: Date.now })).toEqual({
    ok: true,
    activated: 1,
  });
  expect(sent).toEqual(['ann']);
  await store.close();
};
const consenting = async (store: VaultStore): Promise<readonly unknown[]> => {
  const rows = await store.database.read((sql) =>
    sql.rows(`SELECT subject FROM subjects JOIN ${CONSENTING} USING (id) ORDER BY 1`, { usage: 'marketing' }),
  );
  return rows.map(({ subject }) => subject);
};

if (LONG_RUN)
  test('B2: a replenishment also returns the budget that version 1 summed up for each subject', async () => {
    await writeOld();
    const store = await openStore(folder, { key: KEY });
    await store.replenish('marketing', 1);
    const charged = await store.database.read((sql) =>
      sql.rows('SELECT id, reserved, spent FROM ledger WHERE reserved + spent > 0 ORDER BY id'),
    );
    await store.close();
    expect(charged).toEqual([
      { id: 1n, reserved: 20n, spent: 0n },
      { id: 3n, reserved: 20n, spent: 0n },
    ]);
  });
