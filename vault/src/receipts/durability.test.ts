/** A person's receipts, consents and keys, when the Vault loses its volume (B8, C4). */
import { cp, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DAY_MS, utf8 } from '@scs/protocol/core';
import { testKey } from '@scs/protocol/testing/keys.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { aReadingGenesis, aReceipt, sure } from '@scs/protocol/testing/parse.ts';
import { EntrySeal, JournalError } from '../journal/copy.ts';
import { FolderCopy } from '../journal/folder-copy.ts';
import { repairAttachments } from '../store/attachments/repair.ts';
import { payoutAccountOf } from '../store/dividends/payout-accounts.ts';
import type { StoreOptions } from '../store/store-options.ts';
import { addDocument, listDocuments, openDocument } from '../store/subjects/documents.ts';
import { requestWallet } from '../store/subjects/wallet-changes.ts';
import { subjectOfKey } from '../store/subjects/subject-keys.ts';
import { readSubjectConsents } from '../store/subjects/subject-view.ts';
import { subjectId } from '../store/subjects/subjects.ts';
import { OURS } from '../testing/a-group.ts';
import { aCannedReader, aReadingVault } from '../testing/a-reading-vault.ts';
import { copiedIn } from '../testing/a-store.ts';

const { publicKey, address } = testKey('phone');

/** A picture here is the receipt's total, as text. */
const aVault = async (receipts: object = {}) => {
  const vault = await aReadingVault(aReadingGenesis(), { receipts }, (folder) => copiedIn(folder, OURS));
  const at = (...path: string[]): string => join(vault.folder, ...path);
  const startReader = () =>
    aCannedReader(vault, (picture) => aReceipt({ total: sure(Number(Buffer.from(picture).toString())) }));
  const restart = async (meanwhile: () => Promise<unknown>, options?: Partial<StoreOptions>) => {
    await vault.restart(meanwhile, options);
    await startReader();
  };
  const keep = async (subject: string, picture: number, total = picture): Promise<string> => {
    const { document } = await vault.receipts.add({ subject, name: "it's $a.jpg", content: utf8(String(picture)) });
    await vault.receipts.keep(subject, document, {
      date: '2025-12-30',
      total,
      items: [{ name: '拿铁 "XL" \\', quantity: 1, cents: total }],
    });
    return document;
  };
  await startReader();
  return {
    vault,
    at,
    keep,
    restart,
    join: (subject: string) => vault.store.consent({ subject, usage: 'personal', state: 'granted', time: 1 }),
    backUp: () => restart(() => cp(at('data'), at('backup'), { recursive: true })),
    restore: (options?: Partial<StoreOptions>) =>
      restart(async () => {
        await rm(at('data'), { recursive: true });
        await cp(at('backup'), at('data'), { recursive: true });
      }, options),
    cents: (...subjects: string[]) =>
      Promise.all(
        subjects.map(async (name) =>
          (await vault.recordsOf(name))
            .map((record) => String(record['receipt.cents']))
            .toSorted()
            .join(),
        ),
      ),
    files: async (folder = 'copy/attachments') => (await readdir(at(folder))).length,
    holder: () => vault.store.database.read((sql) => subjectOfKey(sql, publicKey)),
  };
};

test('B8, C4: all that was confirmed comes back, and nothing that was removed or erased', async () => {
  const { vault, keep, join, backUp, restore, cents, files, holder } = await aVault();
  await keep('ann', 100);
  const removed = await keep('ann', 200);
  await keep('ben', 300);
  const lost = { subject: 'fay', publicKey: 'ab'.repeat(32), by: 'subject' } as const;
  await vault.store.addKey(lost);
  await backUp();

  for (const newcomer of ['Cleo@example.org', 'dan', 'eve']) await join(newcomer);
  await vault.store.addKey({ subject: 'fay', publicKey, by: 'subject' });
  await vault.store.write('key', (sql) => requestWallet(sql, vault.store, 'gil', { address, proved: true }));
  await vault.store.removeKey(lost);
  await keep('ann', 100, 101);
  await vault.receipts.remove('ann', removed);
  await keep('Cleo@example.org', 400);
  await vault.receipts.remove('Cleo@example.org', await keep('Cleo@example.org', 450));
  await keep('dan', 500);
  for (const name of ['ben', 'dan']) await vault.store.erase(name);
  await join('dan');
  await keep('dan', 600);
  vault.clock.now += 2 * DAY_MS;
  await vault.receipts.sendDueBatches();
  const everybody = ['ann', 'ben', 'Cleo@example.org', 'dan'];
  const tasks = () => vault.store.database.read((sql) => sql.rows('FROM parse_tasks ORDER BY id'));
  const before = {
    tasks: await tasks(),
    ann: await vault.receipts.list('ann'),
    dan: (await vault.receipts.list('dan')).receipts[0]!,
    records: await Promise.all(everybody.map(vault.recordsOf)),
  };
  // Three receipts, the tasks of two removed ones, Fay's name and Gil's wallet.
  expect([await files(), await files('data/documents')]).toEqual([7, 3]);

  await restore({ subjects: undefined });
  expect(await cents(...everybody)).toEqual(['101', '', '400', '600']);
  expect(await Promise.all(everybody.map(vault.recordsOf))).toEqual(before.records);
  expect(await tasks()).toEqual(before.tasks);
  expect(await vault.receipts.list('ann')).toEqual(before.ann);
  expect((await vault.receipts.list('dan')).receipts).toEqual([{ ...before.dan, picture: 'lost' }]);
  const picture = await openDocument(vault.store, 'ann', before.ann.receipts[0]!.document);
  expect(Buffer.concat(await Array.fromAsync(picture!.content)).toString()).toBe('100');
  expect([await holder(), await files('data/documents')]).toEqual(['fay', 1]);
  expect(await vault.store.database.read((sql) => subjectOfKey(sql, lost.publicKey))).toBeUndefined();
  for (const name of ['eve', 'gil', 'ben']) await vault.store.recall(name);
  const account = await vault.store.database.read(async (sql) => payoutAccountOf(sql, (await subjectId(sql, 'gil'))!));
  expect(account).toEqual({ address, proved: true });
  expect((await readSubjectConsents(vault.store, 'eve')).consents).toContainEqual({ usage: 'personal', granted: true });
  expect(await repairAttachments(vault.store)).toEqual({ written: 0, lost: 0 });

  for (const name of ['ann', 'cleo@example.org', 'fay', 'gil']) await vault.store.erase(name);
  expect(await files()).toBe(1);
  await restore();
  expect([await cents(...everybody), await holder()]).toEqual([['', '', '', '600'], undefined]);
  expect(await vault.store.database.read((sql) => sql.texts('SELECT subject FROM subjects'))).toEqual(['dan']);
});

test('C4: a full copy takes no receipt, and a copy that refuses deletions stops no erasure', async () => {
  const { vault, keep, restart, cents, files } = await aVault();
  const document = await keep('ann', 100);
  const copy = vault.store.attachmentFiles!;
  copy.hasRoom = () => Promise.resolve(false);
  await expect(keep('ben', 200)).rejects.toThrow('spec.journal.size');
  await vault.receipts.remove('ann', document);
  copy.remove = () => Promise.reject(new JournalError('JournalUnavailable', 'refused'));
  expect(await vault.store.erase('ann')).toBe(true);
  await expect(vault.store.deleteDiscardedAttachments()).rejects.toThrow('refused');
  expect([await cents('ann', 'ben'), await files()]).toEqual([['', ''], 1]);
  await restart(() => Promise.resolve());
  expect(await files()).toBe(0);
});

test("a picture expires while its records stay, and the owner's limit holds", async () => {
  const { vault, keep, cents, files } = await aVault({ pictureDays: 2, limit: 2 });
  const { store, receipts, clock } = vault;
  await addDocument(store, { subject: 'ann', name: 'contract', content: utf8('x'), time: clock.now });
  const old = await keep('ann', 100);
  clock.now += DAY_MS;
  await keep('ann', 200);
  clock.now += DAY_MS;
  await receipts.expirePictures();
  expect((await receipts.list('ann')).receipts.map(({ picture }) => picture)).toEqual([undefined, 'expired']);
  expect([await files('data/documents'), (await listDocuments(store, 'ann')).length]).toEqual([2, 2]);
  expect(await openDocument(store, 'ann', old)).toBeUndefined();
  await keep('ann', 100, 101);
  expect(await cents('ann')).toEqual(['101,200']);
  await expect(keep('ben', 300)).rejects.toThrow('QuotaExceeded');
  await receipts.remove('ann', old);
  await keep('ben', 300);
});

test('B8: lacking attachments are written again, and reach a backup that lacks a column', async () => {
  const { vault, at, keep, restart, backUp, restore, cents, files, holder } = await aVault();
  await keep('ben', 50);
  await backUp();
  await vault.store.erase('ben');
  await restart(() => Promise.resolve(), { attributes: [{ domain: 'retail.receipt', local: 'till', type: 'string' }] });
  await keep('ann', 100);
  await vault.store.addKey({ subject: 'fay', publicKey, by: 'subject' });
  await rm(at('copy/attachments'), { recursive: true });
  await vault.store.attachmentFiles!.put('7', utf8('left by a crash'));
  expect(await repairAttachments(vault.store)).toEqual({ written: 2, lost: 0 });
  await vault.store.deleteDiscardedAttachments();
  expect(await files()).toBe(2);
  await restore();
  expect([await cents('ann', 'ben'), await holder()]).toEqual([['100', ''], 'fay']);
});

if (LONG_RUN) {
  test('B8: attachments move with the copy; an altered one is named, and counts as lost once deleted', async () => {
    const { vault, at, keep, backUp, restore, cents, files } = await aVault();
    await backUp();
    await keep('ann', 100);
    const moved = copiedIn(at('far'), OURS);
    await restore({
      ...moved,
      formerJournalCopy: ({ journalKey }) => new FolderCopy(at('copy'), new EntrySeal(journalKey, OURS)),
    });
    expect([await cents('ann'), await files()]).toEqual([['100'], 0]);
    const [id] = await readdir(at('far/copy/attachments'));
    await writeFile(at('far/copy/attachments', id!), 'altered');
    await expect(restore(moved)).rejects.toThrow(`attachments/${id}`);
    await rm(at('far/copy/attachments', id!));
    await restore(moved);
    expect(await repairAttachments(vault.store)).toEqual({ written: 0, lost: 1 });
  });

  test.each(['erase:uncommitted', 'erase:after'])(
    'C4: an erasure that breaks off at %s ends at the next start',
    async (point) => {
      const { vault, keep, restart, cents, files } = await aVault();
      await keep('ann', 100);
      const onStep = (step: string): void => {
        if (step === point) throw new JournalError('JournalUnavailable', 'crash');
      };
      await restart(() => Promise.resolve(), { onStep });
      await expect(vault.store.erase('ann')).rejects.toThrow('crash');
      await restart(() => Promise.resolve());
      expect([await cents('ann'), await files(), await files('data/documents')]).toEqual([[''], 0, 0]);
    },
  );
}
